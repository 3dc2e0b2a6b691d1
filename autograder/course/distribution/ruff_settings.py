"""The settings file that lets ruff lint and format a student's files, and no others."""

from pathlib import Path

from autograder.base.catalog import own_files
from autograder.base.project import ENTRY_MODULE
from autograder.grading.fingerprints import provided_files
from autograder.grading.instructor_tests import STUDENT_DIR

RUFF_FILE = Path("ruff.toml")
_TEMPLATE = """\
# Settings for `ruff check` and `ruff format`, and for editors that run them.
line-length = 100
target-version = "py311"
src = ["labs"]

# Leave the course's files alone, even if an editor names one. `autograder update` would treat a
# reformatted file as your work, and stop replacing it.
force-exclude = true
extend-exclude = [
{excluded}]

[lint]
select = [
    "ASYNC",  # blocking calls in coroutines
    "B",      # likely bugs
    "E4",     # misplaced imports
    "E7",     # error-prone statements
    "F",      # undefined and unused names
    "I",      # import order
    "RUF006", # tasks that may be garbage collected
]
ignore = [
    "ASYNC109", # the node library's calls take a timeout
    "ASYNC230", # a node may block on its files
    "ASYNC240", # the same, for `Path` methods
]

[lint.isort]
known-first-party = ["autograder", "labs"]
force-to-top = ["labs.node"] # if you run a file directly, this import finds the labs

# A stub already imports the names that your solution will need.
[lint.per-file-ignores]
{stubs}"""


def ruff_settings() -> str:
    """Return the text of `RUFF_FILE`. It covers every lab, so adding a lab does not change it."""
    provided = ["__init__.py", "node/**", f"*/{STUDENT_DIR}/**", *provided_files()]
    excluded = [
        "*.ipynb",
        "*.md",
        "autograder/**",
        ENTRY_MODULE,
        *(f"labs/{name}" for name in provided),
    ]
    return _TEMPLATE.format(
        excluded="".join(f'    "{pattern}",\n' for pattern in excluded),
        stubs="".join(f'"labs/{name}" = ["F401"]\n' for name in sorted(own_files())),
    )
