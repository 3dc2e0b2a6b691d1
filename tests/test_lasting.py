"""A pass is kept just as long as all is the same on which it rests."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import cast

import pytest

from autograder.catalog import REPOSITORY, SUITES
from autograder.sources import lab_files
from tests import lasting, reference, rests
from tests.book.rests import on_pages
from tests.mutants import test_mutants
from tests.mutants.mutants import mutants_of

pytest_plugins = ["pytester"]

LAB = "exactly_once"
MUTANT = next(mutant for mutant in mutants_of(LAB) if mutant.name == "no_table")
RESTS_ON = {  # a file of each kind on which a run rests
    "a solution": "solutions/exactly_once/server.py",
    "a given file": "labs/exactly_once/messages.py",
    "the suite": "autograder/suites/exactly_once/test_delays.py",
    "a helper of the suite": "autograder/suites/exactly_once/store.py",
    "a helper of all suites": "autograder/suites/limits.py",
    "the cluster": "autograder/cluster/rules.py",
    "a host": "autograder/cluster/hosts/process.py",
    "a checker": "autograder/checkers/search.py",
    "the node library": "labs/node/wiring.py",
    "what a node's process runs": "labs/node/hosts/stepped.py",
}
OTHERS = {
    "a report": "autograder/report/page.py",
    "a course": "autograder/course/batch.py",
    "prose": "book/exactly_once.md",
    "a notebook": "labs/exactly_once/exactly_once.ipynb",
    "a lab that comes later": "solutions/gossip/echo.py",
}

Key = Callable[[], str]


@pytest.fixture(params=["mutant", "solution"])
def key(request: pytest.FixtureRequest, pytestconfig: pytest.Config) -> Key:
    """What the pass of a mutant, or of a test on the solution, is kept under now."""
    item = SimpleNamespace(
        nodeid="test",
        config=pytestconfig,
        path=SUITES / LAB / "test_store.py",
        callspec=SimpleNamespace(params={"mutant": MUTANT}),
    )
    grounds = {"mutant": test_mutants.grounds, "solution": reference.grounds}[request.param]
    return lambda: lasting.key_of(cast("pytest.Item", item), grounds)


@pytest.fixture
def change(monkeypatch: pytest.MonkeyPatch) -> Iterator[Callable[[str], None]]:
    """Let a file of the project seem to have another line."""
    read = Path.read_bytes

    def changed(name: str) -> None:
        file = REPOSITORY / name
        assert file.exists()
        monkeypatch.setattr(Path, "read_bytes", lambda path: read(path) + b"\n" * (path == file))
        forget()

    yield changed
    forget()


def forget() -> None:
    """Have files read again."""
    lasting.summed.cache_clear()
    lasting.told.cache_clear()
    lasting.digest.cache_clear()
    lasting.libraries.cache_clear()


@pytest.mark.parametrize("name", RESTS_ON.values(), ids=RESTS_ON)
def test_a_run_comes_back_if_what_it_rests_on_has_changed(
    key: Key, change: Callable[[str], None], name: str
) -> None:
    before = key()
    change(name)
    assert key() != before


@pytest.mark.parametrize("name", OTHERS.values(), ids=OTHERS)
def test_a_run_does_not_come_back_for_anything_else(
    key: Key, change: Callable[[str], None], name: str
) -> None:
    before = key()
    change(name)
    assert key() == before


@pytest.mark.parametrize("key", ["mutant"], indirect=True)
def test_a_mutant_comes_back_if_it_has_changed(key: Key, change: Callable[[str], None]) -> None:
    before = key()
    change(f"tests/mutants/{LAB}/forgotten_after_a_minute.toml")
    assert key() == before
    change(f"tests/mutants/{MUTANT}.toml")
    assert key() != before


@pytest.mark.parametrize(
    ("library", "same"), [("msgspec", False), ("iniconfig", False), ("notebook", True)]
)
def test_a_run_comes_back_with_another_library_that_it_needs(
    key: Key,
    change: Callable[[str], None],
    monkeypatch: pytest.MonkeyPatch,
    tmp_path: Path,
    library: str,
    same: bool,
) -> None:
    """`iniconfig` is needed by pytest, and `notebook` by a course alone."""
    before, pinned = key(), lasting.PINNED.read_text(encoding="utf-8")
    assert f"\n{library}==" in pinned
    other = tmp_path / "requirements.txt"
    other.write_text(pinned.replace(f"\n{library}==", f"\n{library}==99."), encoding="utf-8")
    monkeypatch.setattr(lasting, "PINNED", other)
    forget()
    assert (key() == before) == same


def test_the_map_of_the_package_is_no_ground(
    key: Key, monkeypatch: pytest.MonkeyPatch, change: Callable[[str], None]
) -> None:
    before, read = key(), Path.read_bytes
    for old, new, same in [
        (b"catalog.py ", b"catalog.py, ", True),
        (b"sys.version_info", b"sys.version", False),
    ]:
        monkeypatch.setattr(
            Path,
            "read_bytes",
            lambda path, old=old, new=new: (
                read(path).replace(old, new) if path == lasting.MAP else read(path)
            ),
        )
        forget()
        assert (key() == before) == same


def test_every_run_comes_back_with_another_python(
    key: Key, monkeypatch: pytest.MonkeyPatch
) -> None:
    before = key()
    monkeypatch.setattr(sys, "version", "3.99")
    assert key() != before


# A file for each way in which a test can name what it rests on, and one that no such test names.
NAMED = {
    "an import": "autograder/report/text.py",
    "a command": "autograder/commands/grade.py",
    "a lab": "solutions/lock/lock.py",
    "a lab below it": "solutions/kv/clerk.py",
    "a mutant": "tests/mutants/lock/names_are_stripped.toml",
    "a helper of the tests": "tests/course/class_of.py",
    "a fixture": "tests/report/conftest.py",
    "a file": "nbgrader_config.py",
}


@pytest.mark.parametrize("name", [*NAMED.values(), "book/lock.md"], ids=[*NAMED, "prose"])
def test_other_tests_rest_on_what_they_name(name: str) -> None:
    found = rests.named_by(REPOSITORY / "tests" / "course" / "test_nbgrader_class.py")
    assert (REPOSITORY / name in found) == (name in NAMED.values())


@pytest.mark.parametrize("test", ["course/test_elsewhere.py", "store/test_groups.py"])
def test_slow_tests_rest_on_no_prose_that_they_do_not_read(test: str) -> None:
    found = rests.named_by(REPOSITORY / "tests" / test)
    assert not found & {REPOSITORY / "docs/design.md", REPOSITORY / "book/intro.md"}
    assert (REPOSITORY / "docs/instructors.md" in found) == test.startswith("course")


@pytest.mark.parametrize(
    ("test", "rests_on_it"),
    [
        ("course/test_nbgrader_class.py::test_everyone_has_the_expected_points[alice]", False),
        ("course/test_installed.py::test_a_class_is_served", False),  # copies all labs
        ("course/test_installed.py::test_it_holds_what_students_may_have_and_no_solution", True),
        ("course/test_handout.py::test_a_lab_is_graded_inside_of_it", True),  # by its module
        ("grading/test_grade.py::test_only_the_files_of_the_lab_are_needed", False),
        ("grading/test_grade.py::test_stubs_score_nothing_and_say_so[raft]", True),
        ("grading/test_grade.py::test_stubs_score_nothing_and_say_so[lease]", False),
        ("report/test_rules_in_words.py::test_every_rule_of_every_suite_has_words", True),
        ("report/test_figure_8.py::test_an_applied_entry_is_lost", True),  # by a figure
        ("store/test_groups.py::test_keys_move_between_groups", True),  # shards stand on it
    ],
)
def test_a_lab_counts_for_tests_that_use_it(test: str, rests_on_it: bool) -> None:
    file, _, name = test.partition("::")
    item = SimpleNamespace(path=REPOSITORY / "tests" / file, name=name)
    assert f"def {name.partition('[')[0]}(" in item.path.read_text(encoding="utf-8")
    assert (REPOSITORY / "solutions/raft/raft.py" in rests.on_names(item)) == rests_on_it


def test_the_chapters_do_not_count_for_a_test_that_only_copies_them() -> None:
    item = SimpleNamespace(path=REPOSITORY / "tests/course/test_class_instructions.py", name="")
    left_out = rests.on_names(item) - rests.on_names_but_chapters(item)
    assert left_out == {*(REPOSITORY / "book").glob("*.md")}


def test_a_parameter_brings_its_lab_and_no_other() -> None:
    test = REPOSITORY / "tests/suites/test_seeds.py"
    found = rests.on_lab(
        SimpleNamespace(path=test, callspec=SimpleNamespace(params={"lab": "raft"}))
    )
    assert {test, REPOSITORY / "solutions/raft/raft.py"} <= found
    assert REPOSITORY / "solutions/lease/lease.py" not in found


def test_what_runs_in_a_page_rests_on_that_page_and_on_code() -> None:
    item = SimpleNamespace(path=REPOSITORY / "tests/book/test_running.py")
    found = on_pages("kv_lab")(item)
    used = ("book/kv_lab.md", "book/browser/page.js", "labs/kv/server.py", "solutions/kv/clerk.py")
    others = ("book/intro.md", "labs/raft/raft.py")
    assert [name for name in (*used, *others) if REPOSITORY / name in found] == [*used]


# --- what becomes of a test -----------------------------------------------------------------------

ALONE = ("--disable-plugin-autoload", "-p", "tests.lasting")
TESTS = """
import pytest

@pytest.mark.lasting(on=lambda item: [{ground!r}])
@pytest.mark.parametrize("right", [True, False])
def test_it(right):
    assert right
"""


def test_passes_alone_are_kept(pytester: pytest.Pytester, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(lasting, "KEPT", pytester.path / "kept")

    def run(ground: str, *options: str) -> dict[str, int]:
        pytester.makepyfile(test_it=TESTS.format(ground=ground))
        return pytester.runpytest(*ALONE, *options).parseoutcomes()

    assert run("one") == {"passed": 1, "failed": 1}
    assert run("one") == {"failed": 1, "deselected": 1}
    assert run("one", "--all") == {"passed": 1, "failed": 1}
    assert run("two") == {"passed": 1, "failed": 1}


RUNS_A_LAB = """
import pytest
from autograder.grading.tests import suite_of
from tests import rests
from tests.helpers import run_on

@pytest.mark.lasting(on=rests.on_names)
@pytest.mark.parametrize("lab", ["kv", "lock"])
def test_it(lab):
    run_on(rests.SOLUTIONS, next(iter(suite_of(lab).values())), host="inline")
"""


def test_a_test_fails_that_runs_a_lab_on_which_it_does_not_rest(
    pytester: pytest.Pytester, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(lasting, "KEPT", pytester.path / "kept")
    monkeypatch.setattr(rests, "on_names", lambda item: lab_files("kv"))
    pytester.makepyfile(test_it=RUNS_A_LAB)
    result = pytester.runpytest(*ALONE, "-p", "tests.rests")
    result.assert_outcomes(passed=2, errors=1)
    result.stdout.fnmatch_lines(["E * it runs [[]'lock'[]]: name that*"])
    assert len([*lasting.KEPT.iterdir()]) == 1


@pytest.mark.parametrize(
    ("text", "is_same"),
    [
        (
            '"""Other words."""\n\n\nclass Two:\n    """And here."""\n\n    number = 2  # of all\n',
            True,
        ),
        ("class Two:\n    number = 2\n", True),
        ('"""Words."""\n\n\nclass Two:\n    number = 3\n', False),
        ('"""Words."""\n\n\nclass Two:\n    number = 2\n    "no docstring"\n', False),
    ],
)
def test_what_people_read_is_no_code(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, text: str, is_same: bool
) -> None:
    monkeypatch.setattr(lasting, "REPOSITORY", tmp_path)
    one, other = tmp_path / "1" / "two.py", tmp_path / "2" / "two.py"
    for path, content in ((one, '"""Words."""\n\n\nclass Two:\n    number = 2\n'), (other, text)):
        path.parent.mkdir()
        path.write_text(content)
    summed = [lasting.code_of(path).split()[1] for path in (one, other)]
    assert (summed[0] == summed[1]) is is_same
