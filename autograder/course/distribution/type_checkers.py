"""The settings files that let mypy and pyright check the labs in a student's directory."""

_MYPY = """\
# Settings for `mypy labs/LAB`. The labs import each other from labs/, as in `from kv.messages import Get`.
[mypy]
mypy_path = $MYPY_CONFIG_FILE_DIR/labs
explicit_package_bases = True
check_untyped_defs = True
exclude = ^(autograder|labs/node|labs/__init__.py)

# The course's own code, and libraries that the environment of mypy may lack.
[mypy-autograder.*,labs.*]
follow_imports = silent

[mypy-lmdb.*,msgspec.*]
ignore_missing_imports = True
"""

_PYRIGHT = """\
{
  "exclude": ["autograder", "labs/node", "**/.*", "**/*.ipynb"],
  "extraPaths": ["labs"]
}
"""

TYPE_CHECKER_SETTINGS = {"mypy.ini": _MYPY, "pyrightconfig.json": _PYRIGHT}
