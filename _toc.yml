# The table of contents is book/_toc.yml. `jupyter-book build .` only starts if this file exists too.
# book/tooling/sphinx.py then switches to book/, so the result is that of `jupyter-book build book`.
format: jb-book
root: book/intro
