"""A student's own tests, the commands that work in their directory, and the warnings about their files."""

from __future__ import annotations

import argparse
import os
import re
import shlex
import shutil
import sys
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from autograder.base.catalog import GIVEN, LABS, REPOSITORY, SUITES
from autograder.cli.grade import grade_command
from autograder.course.distribution.export import write_workspace
from autograder.grading.fingerprints import fingerprint
from autograder.grading.grade import GradingRequest
from autograder.grading.own_tests import with_error_locations
from autograder.grading.selection import substitute_suites
from autograder.grading.source_warnings import find_notices
from autograder.testing import Cluster, Kind, Requirement, run_test
from labs.node.errors import CallTimeout
from tests.grading.test_plugin import NO_MINIMIZING
from tests.warm import run_module
from tests.warm import run_pytest as run

SOLUTIONS = REPOSITORY / "solutions"
MINE = """\
import pytest

import helper
from autograder.testing import kv
from kv.server import KVServer


def test_plain():
    assert KVServer() and helper.LAB == "kv"


@pytest.mark.parametrize("key", ["a b"])
async def test_fails(cluster, key):
    store = await kv.start(cluster)
    await store.clerks[0].must_put(key, "a", 0)
    assert False, "mine"


async def test_typo(cluster):
    await kv.strat(cluster)
"""


@pytest.fixture(scope="module")
def template(tmp_path_factory: pytest.TempPathFactory) -> Path:
    directory = tmp_path_factory.mktemp("template")
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("autograder.course.distribution.export._check_stubs", lambda: None)  # slow
        write_workspace(directory, [LABS["kv"], LABS["exactly_once"], LABS["raft"]])
    for file in LABS["kv"].files:
        shutil.copy(SOLUTIONS / file, directory / "labs" / file)
    (directory / "labs/kv/test_mine.py").write_text(MINE)
    (directory / "labs/kv/helper.py").write_text("LAB = 'kv'\n")
    return directory


@pytest.fixture
def work(template: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A student's directory, in which `kv` is solved and has tests. It is the current directory."""
    shutil.copytree(template, tmp_path / "my labs")
    monkeypatch.chdir(tmp_path / "my labs")
    return Path.cwd()


def select(*named: str, root: str | None = None) -> tuple[Path | None, list[str]]:
    """Return the solution directory and the tests, as `lab/file`, that these arguments select."""
    options = argparse.Namespace(file_or_dir=list(named), root=root)
    found = substitute_suites(options, list(named))
    return found, ["/".join(Path(test).parts[-2:]) for test in options.file_or_dir]


def prepend(file: Path, text: str) -> None:
    file.write_text(f"{text}\n{file.read_text()}")


@pytest.mark.parametrize(
    ("directory", "named"),
    [(".", ()), (".", (".",)), (".", ("labs/kv",)), (".", ("kv",)), (".", ("labs/kv/server.py",)),
     ("labs", ()), ("labs/kv", ()), ("labs/kv", ("labs/kv",))],
)  # fmt: skip
def test_obvious_arguments_select_the_suite_and_own_tests(
    work: Path, directory: str, named: tuple[str, ...]
) -> None:
    os.chdir(directory)
    root, tests = select(*named)
    assert root == work / "labs"
    assert {"kv/test_losses.py", "kv/test_mine.py"} <= set(tests)


@pytest.mark.parametrize("named", ["labs/kv", "labs/kv::test_lost_refusal"])
def test_a_repeated_argument_selects_its_tests_once(work: Path, named: str) -> None:
    assert select(named, named) == select(named)


@pytest.mark.parametrize(
    ("named", "test"),
    [
        ("kv/test_losses.py", "kv/test_losses.py"),
        ("labs/kv/test_losses.py", "kv/test_losses.py"),
        ("kv/test_doubt.py::test_lost_refusal", "kv/test_doubt.py::test_lost_refusal"),
        ("test_copies.py", "exactly_once/test_copies.py"),
        ("labs/kv::test_typo", "kv/test_mine.py::test_typo"),
    ],
)
def test_printed_names_select_their_tests(work: Path, named: str, test: str) -> None:
    assert select(named) == (work / "labs", [test])


def test_copy_of_a_suites_test_does_not_take_its_repeat_command(work: Path) -> None:
    prepend(work / "labs/kv/test_mine.py", "async def test_lost_refusal(cluster): ...")
    assert select("labs/kv::test_lost_refusal")[1] == ["kv/test_doubt.py::test_lost_refusal"]


def test_ambiguous_module_name_lists_the_choices(work: Path) -> None:
    with pytest.raises(pytest.UsageError, match=r"kv/test_losses\.py or "):
        select("test_losses.py")


def test_unrelated_project_is_left_to_pytest(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "kv").mkdir()
    (tmp_path / "kv" / "server.py").touch()
    (tmp_path / "test_it.py").touch()
    monkeypatch.chdir(tmp_path)
    assert select() == (None, [])
    assert select("test_it.py") == (None, ["test_it.py"])


def test_bare_pytest_in_the_clone_runs_the_projects_tests(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(REPOSITORY)
    assert select() == (None, [])


@pytest.mark.parametrize("named", ["my labs", "my labs/labs", "my labs/labs/kv"])
def test_tests_in_a_submission_are_not_selected(work: Path, named: str) -> None:
    os.chdir(work.parent)
    root, tests = select(named)
    assert root == work / "labs"
    assert "kv/test_losses.py" in tests
    assert "kv/test_mine.py" not in tests


@pytest.mark.slow
def test_instructors_test_imports_only_labs_from_a_submission(work: Path) -> None:
    (work / "labs/wave").mkdir()
    test = work.parent / "test_extra.py"
    test.write_text("import kv.server, wave\n\ndef test_it():\n    assert wave.open\n")
    assert "1 passed" in run(test, "--root", work / "labs", cwd=work.parent).stdout


def test_grading_selects_only_suites_even_in_the_students_directory(work: Path) -> None:
    arguments = GradingRequest(Path("labs"), [LABS["kv"]]).arguments()
    named = [argument for argument in arguments if argument.startswith(str(SUITES))]
    assert select(*named, root="labs")[1] == [f"kv/{module.name}" for module in LABS["kv"].suite]


@pytest.mark.slow
def test_own_tests_run_and_print_commands_that_repeat_them(work: Path) -> None:
    (work / "labs/raft/helper.py").write_text("LAB = 'raft'\n")
    (work / "labs/raft/test_mine.py").write_text(
        "import helper\nimport labs.raft.log\n\ndef test_it():\n    assert helper.LAB == 'raft'\n"
    )
    (work / "test_mine.py").write_text("def test_top():\n    from kv.clerk import Clerk\n")
    output = run("-k", "test_mine", "--seeds", "1", *NO_MINIMIZING, cwd=work).stdout
    assert "2 failed, 3 passed" in output
    assert "observed  test_mine.py:16: mine" in output
    assert "observed  test_mine.py:20: the test itself raised AttributeError" in output
    assert "raft/test_mine.py:2 imports through `labs.`" in output
    command = re.findall(r"^repeat +pytest (.+)$", output, re.MULTILINE)[0]
    rerun = run(*shlex.split(command), "--host", "inline", *NO_MINIMIZING, cwd=work).stdout
    assert "observed  test_mine.py:16: mine" in rerun
    assert "1 failed in" in rerun


@pytest.mark.slow
def test_examples_in_the_book_have_the_verdicts_that_it_describes() -> None:
    page = (REPOSITORY / "book" / "own_tests.md").read_text(encoding="utf-8")
    names: dict[str, Any] = {}
    code = r"```{code-cell} ipython3\n(?::tags:[^\n]*\n)?(.*?)```"
    setup, *cells = re.findall(code, page, re.DOTALL)
    verdicts = []
    for cell in cells:
        exec(setup + cell, names)
        verdicts.append(names["run"](names[re.findall(r"def (\w+)", cell)[0]]).outcome.verdict.name)
    assert verdicts == ["PASS", "FAIL", "PASS", "FAIL", "PASS"]
    exec(re.findall(r"```python\n(.*?)```", page, re.DOTALL)[0], names)
    assert run_test(names["test_partitioned_leader"], SOLUTIONS, host="inline").seen == ""


def test_unit_test_in_the_book_passes_only_if_the_log_is_durable(work: Path) -> None:
    page = (REPOSITORY / "book" / "own_tests.md").read_text(encoding="utf-8")
    (example,) = re.findall(r"`labs/raft/test_log.py`:\n\n```python\n(.*?)```", page, re.DOTALL)
    (work / "labs/raft/test_log.py").write_text(example)
    log = Path(shutil.copy(SOLUTIONS / "raft/log.py", work / "labs/raft"))
    assert "1 passed" in run("labs/raft/test_log.py", cwd=work).stdout
    no_fsync = "\nimport labs.node\nlabs.node.DiskFile.fsync = lambda self: None\n"
    log.write_text(log.read_text() + no_fsync)
    assert "assert (0, None) == (1, 'n1')" in run("labs/raft/test_log.py", cwd=work).stdout


@pytest.mark.slow
@pytest.mark.usefixtures("short_lock_suite")
def test_grade_of_a_lab_directory_ignores_own_tests_and_only_warns(work: Path) -> None:
    lock = work / "labs" / "lock"
    shutil.copytree(SOLUTIONS / "lock", lock)
    for name in ("test_mine.py", "conftest.py"):
        (lock / name).write_text(f"open({str(work / 'loaded')!r}, 'w')\n")
    with (lock / "lock.py").open("a") as file:
        file.write("import labs.kv.messages\n")
    prepend(work / "labs/kv/messages.py", "raise SystemExit")
    done = run_module("autograder", "grade", "labs/lock", "--seeds=1", "--jobs=1", cwd=work)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "warning  You edited kv/messages.py" in done.stdout
    assert "Write `import kv.messages`" in done.stdout
    assert not (work / "loaded").exists()


@pytest.mark.parametrize(
    ("directory", "arguments", "root"),
    [(".", ["labs/kv"], "labs"), (".", [".", "--lab", "kv"], "labs"), ("labs/kv", [], "..")],
)
def test_grade_finds_the_solution_directory(
    work: Path, monkeypatch: pytest.MonkeyPatch, directory: str, arguments: list[str], root: str
) -> None:
    requests: list[GradingRequest] = []
    monkeypatch.setattr(
        "autograder.cli.grade.grade_with_advice",
        lambda request, _: sys.exit(requests.append(request)),
    )
    os.chdir(directory)
    CliRunner().invoke(grade_command, arguments)
    assert [(request.root, request.labs) for request in requests] == [(Path(root), [LABS["kv"]])]


def test_untouched_files_get_no_warning(work: Path) -> None:
    file = work / "labs/kv/messages.py"
    file.write_bytes(b"\xef\xbb\xbf" + file.read_bytes().replace(b"\n", b"\r\n"))
    for root in (work / "labs", SOLUTIONS, GIVEN):
        assert find_notices(root, LABS) == []


def test_provided_file_of_an_earlier_release_is_not_an_edit(
    work: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (work / "labs/kv/messages.py").write_text("OLD = 1\n")
    assert len(find_notices(work / "labs", ["kv"])) == 1
    known = {"kv/messages.py": [fingerprint("OLD = 1\n"), fingerprint("NEW = 1\n")]}
    monkeypatch.setattr("autograder.grading.fingerprints._known_fingerprints", lambda: known)
    assert find_notices(work / "labs", ["kv"]) == []


def test_node_library_of_an_earlier_version_is_not_an_edit(
    work: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "upgraded/node").mkdir(parents=True)
    (tmp_path / "upgraded/node/rpc.py").write_text("NEW = 1\n")
    monkeypatch.setattr("autograder.grading.source_warnings.GIVEN", tmp_path / "upgraded")
    assert find_notices(work / "labs", ["kv"]) == []


@pytest.mark.parametrize("file", ["raft/messages.py", "node/rpc.py"])
def test_edited_provided_file_is_named(work: Path, file: str) -> None:
    prepend(work / "labs" / file, "EDITED = True")
    (notice,) = find_notices(work / "labs", ["raft"])
    assert notice.startswith(f"You edited {file}, which is a provided file. Your changes have no")


@pytest.mark.parametrize(
    ("statement", "effect", "fixed"),
    [
        ("from labs.raft.log import Log", "not your raft/log.py", "from raft.log import Log"),
        ("from labs.raft import log  # mine", "not your raft/log.py", "from raft import log"),
        ("import os, labs.raft.messages", "a second copy", "import os, raft.messages"),
        ("from labs import raft", "not your files", "import raft"),
    ],
)
def test_import_through_labs_is_named(work: Path, statement: str, effect: str, fixed: str) -> None:
    prepend(work / "labs/raft/raft.py", f"# from labs.raft import log\n{statement}")
    (notice,) = find_notices(work / "labs", ["raft"])
    assert notice.startswith("raft/raft.py:2 imports through `labs.`")
    assert effect in notice
    assert notice.endswith(f"Write `{fixed}`.")


def test_deleted_file_is_named_with_the_command_that_restores_it(work: Path) -> None:
    (work / "labs/raft/log.py").unlink()
    shutil.rmtree(work / "labs/kv")
    raft, kv = find_notices(work / "labs", ["raft", "kv", "lock"])  # `lock` was not handed out
    assert raft == "raft/log.py is missing. To get its stub back, run `autograder update`."
    assert kv.startswith("kv/server.py and 1 more of the lab's files are missing.")
    (work / "labs/manifest.json").unlink()  # as in a submission
    assert find_notices(work / "labs", ["raft"]) == []


def test_comparison_in_place_of_an_assignment_is_named(work: Path) -> None:
    prepend(work / "labs/raft/raft.py", 'both = (\n    role == "leader"\n)\nrole == "leader"')
    (notice,) = find_notices(work / "labs", ["raft"])
    assert notice.startswith('raft/raft.py:4 compares and discards the result: `role == "leader"`')


@pytest.mark.slow
def test_failure_in_a_stub_imported_through_labs_explains_itself(work: Path) -> None:
    (work / "labs/kv/server.py").write_text("from labs.kv.server import KVServer\n")

    async def start(cluster: Cluster) -> None:
        await cluster.start("kv/server.py:KVServer")
        await cluster.call("n1", {"type": "get", "key": "x"})

    seen = run_test(start, work / "labs").seen
    assert "imported as labs.kv.server, so it may be the course's copy. Import kv.server" in seen


def test_an_error_reply_keeps_its_requirement(tmp_path: Path) -> None:
    async def test(cluster: Cluster) -> None:
        with Requirement(None, Kind.PROGRESS, "The server replies.").checking():
            raise CallTimeout("no reply")

    outcome = run_test(with_error_locations(test, Path(__file__)), tmp_path, host="inline")
    assert outcome.failure.expected == "The server replies."
