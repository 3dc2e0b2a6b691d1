"""The modules that every package may import, and that import no other package of the autograder.

| Subject | Modules |
|---|---|
| the labs | `catalog`, `own_labs`, `main_path`, `steps`, `error_codes` |
| results | `verdict`, `failure` |
| text | `wording`, `sanitize`, `shell`, `text_files` |
| files | `atomic_files` |
| the installation and its process | `project`, `version`, `directory_import`, `garbage` |
"""
