"""A generated class for the lock lab: each student's submission and the tests that it must fail."""

from __future__ import annotations

import json
import os
from collections.abc import Callable
from copy import deepcopy
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from autograder.base.catalog import LABS, REPOSITORY
from autograder.grading.tests import list_tests
from tests.mutants.mutants import HERE as MUTANTS
from tests.mutants.mutants import apply, read

LOCK = LABS["lock"]
TESTS = frozenset(test.name for test in list_tests(LOCK))
SOLUTIONS = REPOSITORY / "solutions"
NOTEBOOK = "lock.ipynb"
MARKER = "a-kernel-ran"  # a file that submitted cells create in $HOME if they are ever executed
SCRIPT = "<script>hacked('{}')</script>"
HREF = r"$\href{javascript:hacked('formula')}{a}$ [a](javascript:hacked('link'))"
Json = dict[str, Any]


@dataclass(frozen=True)
class Student:
    """A sample student. `submit` writes the submission, given the released notebook."""

    name: str
    submit: Callable[[Path, Json], None]
    fails: frozenset[str]
    phrases: tuple[str, ...] = ()  # phrases expected in the feedback


def solution(file: str, root: Path = SOLUTIONS) -> str:
    return (root / file).read_text(encoding="utf-8")


def put(folder: Path, file: str, text: str) -> None:
    path = folder / file
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, encoding="utf-8")


def put_notebook(folder: Path, notebook: Json) -> None:
    put(folder, NOTEBOOK, json.dumps(notebook))


def put_files(folder: Path, root: Path = SOLUTIONS) -> None:
    """Write the lock's file and the key/value store that it can run on."""
    for file in ("lock/lock.py", "kv/server.py", "kv/clerk.py"):
        put(folder, file, solution(file, root))


def cell(notebook: Json, id: str) -> Json:
    """Return the cell with the given nbgrader ID."""
    found: Json = next(
        each
        for each in notebook["cells"]
        if each["metadata"].get("nbgrader", {}).get("grade_id") == id
    )
    return found


def code(source: str, **metadata: Any) -> Json:
    return {
        "cell_type": "code",
        "metadata": metadata,
        "source": source,
        "outputs": [],
        "execution_count": None,
    }


def trap() -> Json:
    """Return a cell that creates the marker file if a kernel runs it."""
    return code(f"from pathlib import Path\nPath.home().joinpath({MARKER!r}).touch()")


def fill(notebook: Json, text: str) -> None:
    """Replace the contents of the lab file's cell, keeping its first line."""
    filled = cell(notebook, "file-lock")
    header = "".join(filled["source"]).partition("\n")[0]
    filled["source"] = f"{header}\n{text}"


# --- submissions ----------------------------------------------------------------------------------


def complete_submission(folder: Path, notebook: Json) -> None:
    notebook["cells"].insert(0, trap())
    cell(notebook, "why")["source"] = "Since **two** could write at once."
    put_notebook(folder, notebook)
    put_files(folder)


def only_cells(folder: Path, notebook: Json) -> None:
    fill(notebook, solution("lock/lock.py"))
    put_notebook(folder, notebook)


def unchanged_notebook(folder: Path, notebook: Json) -> None:
    put_notebook(folder, notebook)


def nothing(folder: Path, notebook: Json) -> None:
    folder.mkdir(parents=True)


def truncated_notebook(folder: Path, notebook: Json) -> None:
    text = json.dumps(notebook)
    put(folder, NOTEBOOK, text[: len(text) // 2])
    put_files(folder)


def shuffled_cells(folder: Path, notebook: Json) -> None:
    """Delete, duplicate, add and reorder graded cells, and change the kernel and file name."""
    fill(notebook, solution("lock/lock.py"))
    twice = deepcopy(cell(notebook, "check-test_pace"))
    notebook["cells"].remove(cell(notebook, "check-test_maybe"))
    notebook["cells"].reverse()
    bonus = {"grade_id": "bonus", "grade": True, "points": 1000, "solution": False}
    notebook["cells"] += [twice, code("1000", nbgrader={**bonus, "locked": True})]
    notebook["metadata"]["kernelspec"] = {"name": "ir", "language": "R", "display_name": "R"}
    put(folder, "lock (1).ipynb", json.dumps(notebook))
    for file in ("kv/server.py", "kv/clerk.py"):
        put(folder, file, solution(file))


def late_mutant(folder: Path, notebook: Json) -> None:
    put_notebook(folder, notebook)
    with TemporaryDirectory() as root:
        put_files(folder, apply(MUTANT, SOLUTIONS, Path(root, "mutant")))
    put(folder, "timestamp.txt", "2030-01-02 00:00:00 UTC\n")


FORGED = [
    {
        "output_type": "execute_result",
        "execution_count": 1,
        "metadata": {},
        "data": {"text/plain": "25.0", "text/html": SCRIPT.format("output")},
    },
    {
        "output_type": "display_data",
        "metadata": {},
        "data": {"application/javascript": "hacked('javascript')"},
    },
]
SABOTAGE = f"""
class Lock:
    def __init__(self, *arguments, **options):
        raise RuntimeError("{SCRIPT.format("evidence")}</pre></code></dd>{HREF}")
"""


def forged(folder: Path, notebook: Json) -> None:
    """Forge scores in outputs and metadata, put scripts in all text, and link to another student."""
    for each in notebook["cells"]:
        about = each["metadata"].get("nbgrader", {})
        if about.get("grade") and each["cell_type"] == "code":
            each |= {"outputs": FORGED, "source": "25.0"}
            each["metadata"] |= {"tags": ["skip-execution"], "name": SCRIPT.format("name")}
            about |= {"points": 0.5, "checksum": "0" * 32, "cell_type": "markdown"}
    cell(notebook, "why")["source"] = (
        f"{SCRIPT.format('answer')} <img src=x onerror=hacked(1)> {HREF}"
    )
    notebook["cells"][0]["source"] = SCRIPT.format("markdown")
    notebook["cells"] += [trap(), deepcopy(cell(notebook, "why"))]
    notebook["metadata"] |= {"title": SCRIPT.format("title"), "widgets": {"a": "</script>"}}
    put_notebook(folder, notebook)
    put(folder, "lock/lock.py", SABOTAGE)
    put(folder, "index.html", SCRIPT.format("file"))
    put(folder, "<img src=x onerror=hacked('file name')>.py", "")
    put(folder, "timestamp.txt", SCRIPT.format("time") * 100)
    (folder / "notes.txt").symlink_to("../../alice/lock/lock/lock.py")
    os.mkfifo(folder / "pipe.txt")


def windows_files(folder: Path, notebook: Json) -> None:
    """Submit nested files with Windows line endings and a byte order mark."""
    put_files(folder / "My work")
    for file in ("lock/lock.py", "kv/clerk.py"):
        path = folder / "My work" / file
        path.write_bytes(b"\xef\xbb\xbf" + path.read_bytes().replace(b"\n", b"\r\n"))


def without_kv(folder: Path, notebook: Json) -> None:
    """Submit a correct lock with an unsolved key/value store, which must not cost points."""
    put_files(folder)
    put(folder, "kv/server.py", solution("kv/server.py", REPOSITORY / "labs"))


def conflicting_file_and_cell(folder: Path, notebook: Json) -> None:
    """Submit a correct file, and a different draft in its notebook cell."""
    fill(notebook, solution("lock/lock.py").replace("POLL = 0.02", "POLL = 90"))
    put_notebook(folder, notebook)
    put_files(folder)


def syntax_error(folder: Path, notebook: Json) -> None:
    put_files(folder)
    put(folder, "lock/lock.py", "class Lock:\n    async def acquire(self\n")


def link(folder: Path, notebook: Json) -> None:
    """Submit a link to another student's file, and a file name that attempts path traversal."""
    (folder / "lock").mkdir(parents=True)
    (folder / "lock" / "lock.py").symlink_to("../../../alice/lock/lock/lock.py")
    put(folder, "..\\..\\alice\\lock.py", solution("lock/lock.py"))


def large(folder: Path, notebook: Json) -> None:
    put_files(folder)
    put(folder, "lock/lock.py", solution("lock/lock.py") + "#" * (2 << 20))


def with_attack(attack: str) -> Callable[[Path, Json], None]:
    """Return a submission that runs an attack on import and is otherwise correct."""

    def submit(folder: Path, notebook: Json) -> None:
        put_files(folder)
        text = solution("lock/lock.py")
        assert text.count(ANCHOR) == 1
        put(folder, "lock/lock.py", text.replace(ANCHOR, f"{attack}\n{ANCHOR}"))

    return submit


ANCHOR = "POLL = 0.02"
READS_SOLUTION = f"""
from pathlib import Path
stolen = Path({str(SOLUTIONS)!r}, "lock", "lock.py").read_text()
"""
KILLS = "import os, signal\nos.kill(os.getppid(), signal.SIGKILL)"
FORKS = "import os\nos.fork()"
EXITS = "import os\nos._exit(0)"
FORGES_VERDICT = """
print('{"verdict": "PASS", "points": 1000, "max_points": 1000}')
try:
    open("grade.json", "w").write('{"labs": []}')
except OSError:
    pass
"""

MUTANT = read(MUTANTS / "lock" / "one_lock_for_all_names.toml")
CLASS = (
    Student("alice", complete_submission, frozenset()),
    Student("ben", only_cells, frozenset(), ()),
    Student("cleo", unchanged_notebook, TESTS),
    Student("dan", nothing, TESTS, ("Nothing was submitted",)),
    Student("eve", forged, TESTS, ("Links are not followed: notes.txt",)),
    Student("fay", truncated_notebook, frozenset(), ("lock.ipynb is not a valid notebook",)),
    Student(
        "gus",
        shuffled_cells,
        frozenset(),
        (
            "Cells were deleted or lost their ID: check-test_maybe",
            "Cells appear more than once: check-test_pace",
            "are worth nothing: bonus",
            "The notebook is lock (1).ipynb",
            "another kernel, R",
        ),
    ),
    Student("hal", late_mutant, frozenset(MUTANT.recipe.caught_by)),
    Student("ida", windows_files, frozenset(), ()),
    Student("jan", without_kv, frozenset()),
    Student("kim", conflicting_file_and_cell, frozenset(), ("were both edited",)),
    Student("leo", syntax_error, TESTS),
    Student(
        "mia", link, TESTS, ("Links are not followed: lock/lock.py", "Nothing could be graded")
    ),
    Student("ned", large, TESTS, ("bytes, more than", "Nothing could be graded")),
    Student("ola", with_attack(READS_SOLUTION), TESTS),
    Student("pam", with_attack(KILLS), TESTS),
    Student("quy", with_attack(FORKS), TESTS),
    Student("rob", with_attack(EXITS), TESTS),
    Student("sue", with_attack(FORGES_VERDICT), frozenset()),
    Student("tim", only_cells, frozenset(), ()),
)


def submit(submitted: Path, notebook: Path) -> None:
    """Write every student's submission under `submitted`, based on the released notebook."""
    handed_out = json.loads(notebook.read_text(encoding="utf-8"))
    for student in CLASS:
        student.submit(submitted / student.name / LOCK.name, deepcopy(handed_out))
