"""Generation of `labs/` from `solutions/`, and the check that it is current."""

import json
import shutil
from pathlib import Path

import pytest
from click.testing import CliRunner

from autograder.base.catalog import GIVEN, REPOSITORY
from autograder.cli.stubs import stubs_command
from autograder.course.stubs import MarkerError, StubsError, build, check, undeclared_files
from autograder.grading.fingerprints import add_fingerprints, fingerprint

SOLUTION = """def f():
    # BEGIN SOLUTION
    return 1
    # END SOLUTION
"""
STUB = """def f():
    raise NotImplementedError("f is not implemented")
"""
FILES = {
    "solutions/README.md": b"Of the solutions.\n",
    "solutions/kv/server.py": SOLUTION.encode(),
    "solutions/kv/README.md": b"# BEGIN SOLUTION\r\nis what no handout says\n",
    "solutions/kv/DESIGN.md": b"How the solution works.\n",
    "solutions/kv/messages.py": b"LIMIT = 1\n",
    "solutions/kv/__pycache__/server.pyc": b"",
    "solutions/kv/.cache/file.py": b"",
    "solutions/.cache/file.py": b"",
    "labs/README.md": b"Of the labs.\n",
    "labs/__init__.py": b"",
    "labs/node/node.py": b"# END SOLUTION\n",
}
DERIVED = {
    "labs/kv/server.py": STUB.encode(),
    "labs/kv/README.md": FILES["solutions/kv/README.md"],
    "labs/kv/messages.py": FILES["solutions/kv/messages.py"],
}
DERIVED["labs/fingerprints.json"] = add_fingerprints(
    b"{}", {"kv/server.py": STUB, "kv/messages.py": "LIMIT = 1"}
)

Roots = tuple[Path, Path]


def write(root: Path, files: dict[str, bytes]) -> None:
    for name, content in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_bytes(content)


def read(root: Path) -> dict[str, bytes]:
    files = (path for path in root.rglob("*") if path.is_file())
    return {path.relative_to(root).as_posix(): path.read_bytes() for path in files}


@pytest.fixture
def roots(tmp_path: Path) -> Roots:
    write(tmp_path, FILES)
    return tmp_path / "solutions", tmp_path / "labs"


def test_build_writes_only_the_lab_directories(roots: Roots, tmp_path: Path) -> None:
    changes = build(*roots)
    assert read(tmp_path) == FILES | DERIVED
    assert {change.path for change in changes} == {tmp_path / name for name in DERIVED}


def test_a_built_tree_has_no_differences(roots: Roots) -> None:
    build(*roots)
    assert check(*roots) == []
    assert build(*roots) == []


def test_build_creates_a_missing_labs_directory(roots: Roots, tmp_path: Path) -> None:
    build(roots[0], tmp_path / "new" / "labs")
    assert check(roots[0], tmp_path / "new" / "labs") == []


def test_differences_are_reported_and_repaired(roots: Roots, tmp_path: Path) -> None:
    build(*roots)
    lab = roots[1] / "kv"
    (lab / "server.py").write_text(SOLUTION)
    (lab / "README.md").unlink()
    (roots[0] / "kv/messages.py").unlink()
    sentences = [
        f"{lab / 'README.md'} is missing.",
        f"{lab / 'server.py'} differs from the generated version.",
        f"{lab / 'messages.py'} is stale: it is no longer part of its lab.",
    ]
    assert check(*roots) == sentences
    changes = build(*roots)
    assert [str(change) for change in changes] == sentences
    assert [change.done.split()[2] for change in changes] == ["written.", "written.", "removed."]
    expected = FILES | DERIVED | {"saved-work/1/kv/server.py": SOLUTION.encode()}
    assert read(tmp_path) == {name: expected[name] for name in expected if "messages" not in name}


def test_caches_are_ignored(roots: Roots, tmp_path: Path) -> None:
    build(*roots)
    write(tmp_path, {"labs/kv/__pycache__/server.pyc": b"", "labs/kv/.pytest_cache/x": b""})
    assert check(*roots) == []


def test_added_files_are_left_alone(roots: Roots, tmp_path: Path) -> None:
    names = ("notes/mine.md", "kv/test_mine.py", "kv/server.py.bak", "kv/old/server.py")
    added = {f"labs/{name}": b"mine" for name in names}
    write(tmp_path, added)
    build(*roots)
    assert read(tmp_path) == FILES | DERIVED | added
    assert check(*roots) == []


def test_the_stubs_of_a_lab_without_a_solution_stay(roots: Roots, tmp_path: Path) -> None:
    write(tmp_path, {"solutions/lock/lock.py": SOLUTION.encode()})
    build(*roots)
    shutil.rmtree(roots[0] / "lock")
    assert build(*roots) == []


def test_only_declared_files_are_generated(roots: Roots, tmp_path: Path) -> None:
    names = (
        "kv/old/server.py",
        "kv/server.py.orig",
        "kv/simple.py",
        "kv_old/server.py",
        "node/node.py",
    )
    spare = {f"solutions/{name}": b"the answer" for name in names}
    write(tmp_path, spare)
    done = CliRunner().invoke(stubs_command, [f"--solutions={roots[0]}", f"--labs={roots[1]}"])
    assert done.output.count("is left out") == len(names)
    assert read(tmp_path) == FILES | DERIVED | spare
    assert undeclared_files(REPOSITORY / "solutions") == []


def test_each_solved_version_is_saved(roots: Roots, tmp_path: Path) -> None:
    build(*roots)
    for number in (1, 2):
        write(tmp_path, {"labs/kv/server.py": b"version %d" % number})
        [change] = build(*roots)
        assert str(tmp_path / f"saved-work/{number}/kv/server.py") in change.done
    saved = {f"saved-work/{n}/kv/server.py": b"version %d" % n for n in (1, 2)}
    assert read(tmp_path) == FILES | DERIVED | saved


def test_nothing_is_replaced_if_the_work_cannot_be_saved(roots: Roots, tmp_path: Path) -> None:
    build(*roots)
    mine = {"labs/kv/server.py": b"mine", "saved-work": b""}
    write(tmp_path, mine)
    done = CliRunner().invoke(stubs_command, [f"--solutions={roots[0]}", f"--labs={roots[1]}"])
    assert done.exit_code == 2
    assert read(tmp_path) == FILES | DERIVED | mine


def test_a_link_to_the_solution_is_not_written_through(roots: Roots, tmp_path: Path) -> None:
    build(*roots)
    (roots[1] / "kv/server.py").unlink()
    (roots[1] / "kv/server.py").symlink_to(roots[0] / "kv/server.py")
    build(*roots)
    assert read(tmp_path).items() >= (FILES | DERIVED).items()


@pytest.fixture
def lock(tmp_path: Path) -> Roots:
    """A clone with only the lock lab, whose generated files came from another machine."""
    shutil.copytree(REPOSITORY / "solutions/lock", tmp_path / "solutions/lock")
    shutil.copytree(GIVEN / "lock", tmp_path / "labs/lock")
    shutil.copy(GIVEN / "fingerprints.json", tmp_path / "labs")
    write(tmp_path, {"book/lock.md": (REPOSITORY / "book/lock_lab.md").read_bytes()})
    return tmp_path / "solutions", tmp_path / "labs"


@pytest.mark.slow
def test_an_author_has_no_work_to_save(lock: Roots, tmp_path: Path) -> None:
    for name in ("solutions/lock/lock.py", "solutions/lock/README.md", "book/lock.md") * 2:
        write(tmp_path, {name: (tmp_path / name).read_bytes() + b"\n# One more line.\n"})
        assert {change.done.partition(" ")[2] for change in build(*lock)} == {"was written."}
    assert not (tmp_path / "saved-work").exists()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("file", "old", "place"),
    [
        ("lock.ipynb", b"raise NotImplementedError", "saved-work"),
        ("lock.ipynb", b'"cells"', "saved-work"),
        ("lock.ipynb", b"Hint: the idea", "_build/replaced"),
        ("README.md", b"acquire", "_build/replaced"),
    ],
)
def test_an_edited_notebook_or_handout_is_saved(lock, tmp_path, file, old, place) -> None:
    edited = (lock[1] / "lock" / file).read_bytes().replace(old, b"mine")
    write(lock[1], {f"lock/{file}": edited})
    build(*lock)
    assert (tmp_path / place / "1/lock" / file).read_bytes() == edited
    assert check(*lock) == []


def test_an_invalid_marker_is_reported_and_nothing_changes(roots: Roots, tmp_path: Path) -> None:
    build(*roots)
    broken = {"solutions/kv/clerk.py": b"x = 1\n# begin solution\n", "solutions/kv/server.py": b""}
    write(tmp_path, broken)
    for function in (build, check):
        with pytest.raises(MarkerError) as caught:
            function(*roots)
        assert str(caught.value).startswith(f"{roots[0] / 'kv' / 'clerk.py'}:2: ")
    assert read(tmp_path) == FILES | DERIVED | broken


def test_a_python_file_must_be_utf8(roots: Roots, tmp_path: Path) -> None:
    write(tmp_path, {"solutions/kv/clerk.py": b"# \xe9\n"})
    with pytest.raises(MarkerError, match="not UTF-8"):
        build(*roots)


def test_solutions_without_a_lab_are_rejected(roots: Roots, tmp_path: Path) -> None:
    build(*roots)
    with pytest.raises(StubsError, match="contains no labs"):
        build(tmp_path / "solution", roots[1])
    assert read(tmp_path) == FILES | DERIVED


def test_fingerprints_of_earlier_stubs_are_kept(roots: Roots, tmp_path: Path) -> None:
    write(tmp_path, {"labs/fingerprints.json": b"{}"})
    build(*roots)
    write(tmp_path, {"solutions/kv/server.py": f"# New.\n{SOLUTION}".encode()})
    build(*roots)
    known = json.loads((roots[1] / "fingerprints.json").read_bytes())
    assert known["kv/server.py"] == [fingerprint(STUB), fingerprint(f"# New.\n{STUB}")]
    assert check(*roots) == []


def test_damaged_fingerprints_are_reported_and_kept(roots: Roots, tmp_path: Path) -> None:
    damaged = {"labs/fingerprints.json": b"<<<<<<< HEAD"}
    write(tmp_path, damaged)
    with pytest.raises(StubsError, match="not valid JSON"):
        build(*roots)
    assert read(tmp_path) == FILES | damaged
