"""A report names the Python files that nothing used, and code that may be in an unreadable file."""

import pytest

from autograder.base.catalog import GIVEN, LABS
from autograder.course.submission_files import collect
from tests.helpers import write_root

STUBS = {name: (GIVEN / "kv" / name).read_text() for name in ("server.py", "clerk.py")}
SOLVED = {"server.py": "server = 1", "clerk.py": "clerk = 1"}


def collected(directory, files):
    write_root(directory, files)
    return collect(directory, LABS["kv"])


@pytest.mark.parametrize("name", ["clerk_v2.py", "clerk final.py", "new/try.py", "test_mine.py"])
@pytest.mark.parametrize("clerk", ["# copied from clerk_v2", "def broken(:"])
def test_an_unused_file_is_named(tmp_path, name, clerk):
    [warning] = collected(tmp_path, SOLVED | {"clerk.py": clerk, name: "other = 1"}).warnings
    assert warning.endswith(f"not used: {name}.")


@pytest.mark.parametrize(
    "code",
    [
        "from kv.retry import again",
        "from kv import (\n    messages,\n    retry,\n)",
        "from . import \\\n    retry",
        "def get():\n    import kv.retry",
        "try: from .retry import again\nfinally: pass",
        "retry = importlib.import_module('kv.retry')",
    ],
)
def test_an_imported_helper_is_not_named(tmp_path, code):
    helpers = {"retry.py": "from kv import timing", "timing.py": "from kv import retry"}
    assert collected(tmp_path, SOLVED | helpers | {"clerk.py": code}).warnings == []


def test_a_helper_of_an_unused_file_is_unused(tmp_path):
    files = SOLVED | {"clerk_v2.py": "import kv.retry", "retry.py": "again = 1"}
    assert collected(tmp_path, files).warnings[0].endswith("clerk_v2.py, retry.py.")


@pytest.mark.parametrize("top", ["", "labs/"])
def test_the_handouts_files_are_not_named(tmp_path, top):
    handout = {f"{top}{path.relative_to(GIVEN)}": path.read_text() for path in GIVEN.rglob("*.py")}
    solved = {f"{top}kv/{name}": text for name, text in SOLVED.items()}
    assert collected(tmp_path, handout | solved).warnings == []


def test_only_the_students_files_in_a_clone_matter(tmp_path):
    course = {"setup.py": "x", "autograder/cli.py": "x", "book/runtime/kv.json": "{}"}
    stubs = {f"labs/kv/{name}": text for name, text in STUBS.items()}
    submission = collected(tmp_path, course | stubs | {"drafts/clerk_v2.py": "x"})
    assert (len(submission.files), submission.unreadable) == (2, ())
    assert submission.warnings[0].endswith("not used: drafts/clerk_v2.py.")


@pytest.mark.parametrize("name", ["kv.ipynb", "work.zip"])
def test_stubs_beside_an_unreadable_file_are_no_submission(tmp_path, name):
    submission = collected(tmp_path, STUBS | {name: "<<<<<<< HEAD"})
    assert submission.files == {}
    assert f"{name} could not be read" in submission.warnings[0]


@pytest.mark.parametrize(("clerk", "unreadable"), [(STUBS, ("kv.ipynb",)), (SOLVED, ())])
def test_an_unreadable_notebook_matters_while_a_stub_remains(tmp_path, clerk, unreadable):
    submission = collected(tmp_path, SOLVED | {"clerk.py": clerk["clerk.py"], "kv.ipynb": "{"})
    assert (submission.files["kv/server.py"].strip(), submission.unreadable) == (
        b"server = 1",
        unreadable,
    )
