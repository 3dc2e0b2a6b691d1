"""The state in failure reports, `--state-at` and `--break-at`, as a student uses them."""

import random
import re
from dataclasses import replace

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.grading import node_states
from autograder.grading.failure_pages import FailurePages
from autograder.report.states.moments import parse_moment
from autograder.testing import suite_of
from tests.grading.test_plugin import run_in_new_interpreter
from tests.helpers import runner, write_root
from tests.warm import run_pytest as run

RACE = ("book/programs/first/kv::test_clients_race_on_one_key", "--seed", "7")


def debug(keys, *arguments):
    return run_in_new_interpreter(*arguments, keys=keys).stdout


@pytest.mark.slow
def test_a_report_has_the_state_and_more_is_printed_on_request():
    moments = ("n1@end", "#1", "#999", "n9@0", "99")
    output = run(*RACE, "-v", *(f"--state-at={each}" for each in moments)).stdout
    assert re.search(r"^state +n1 at the violation:\n +entries = \{'race 0': GetOk", output, re.M)
    assert re.search(r"^code +at [\d.]+ s, n1 ran \w+ in kv/server\.py:", output, re.M)
    assert "The repeat command prints a link" in output
    assert re.search(r"entries = \{'race 0'.*\[0\.\d+ s, kv/server\.py:27\]", output)
    assert re.search(r"--- at #1 ---\nn1 received #1.*\n  ran put, kv/server\.py:21", output)
    assert "The run has no message #999." in output
    assert "n9 did not run your code" in output
    assert "The run ended at" in output


@pytest.mark.slow
def test_a_report_without_code_says_that_the_replay_differed(tmp_path):
    code = (REPOSITORY / "solutions/lock/lock.py").read_text()
    write_root(tmp_path, {"lock/lock.py": f"{code}\nimport sys\nassert sys.gettrace()\n"})
    output = run(f"{tmp_path}/lock::test_acquire_and_release", "--seed", "3").stdout
    assert "no code   The replay that records state ran differently" in output


@pytest.mark.slow
def test_a_picture_that_fails_does_not_hide_the_failure(tmp_path):
    plugin = (
        "import autograder.report.diagram_files as files\nfiles.failure_scene = lambda *_: {}[4]\n"
    )
    write_root(tmp_path, {"breaks_pictures.py": plugin, "file": ""})
    race = f"{REPOSITORY}/{RACE[0]}", *RACE[1:]
    undrawn = run(*race, "--pictures=out", "-p", "breaks_pictures", cwd=tmp_path).stdout
    unwritten = run(*race, "--pictures=file/out", cwd=tmp_path).stdout
    assert "debugger  not drawn, because of an internal error: KeyError(4)" in undrawn
    assert "debugger  not written:" in unwritten
    assert all("\nobserved " in each and "\nrepeat " in each for each in (undrawn, unwritten))


def test_an_error_in_the_excerpt_does_not_hide_the_failure(tmp_path):
    plugin = "import autograder.grading.cluster_runs as runs\nruns.quote_calls = lambda *_: {}[4]\n"
    write_root(tmp_path, {"breaks_code.py": plugin})
    report = run(
        f"{REPOSITORY}/{RACE[0]}", *RACE[1:], "-v", "-p", "breaks_code", cwd=tmp_path
    ).stdout
    assert "Not shown, because of an internal error: KeyError(4)" in report
    assert "\nobserved " in report
    assert "\nrepeat " in report


def test_a_stub_is_replayed_only_on_request(tmp_path):
    stub = ("labs/kv::test_missing_key", "--seed", "7", "--host", "inline", "-v")
    plain, requested = run(*stub).stdout, run(*stub, f"--pictures={tmp_path}").stdout
    assert "is not implemented" in plain
    assert "\nstate " not in plain
    assert "\nstate " in requested


@pytest.mark.parametrize(
    ("budget", "is_own", "notice"),
    [(600, False, ""), (0, False, node_states.NOT_RECORDED), (0, True, "")],
)
def test_the_budget_decides_about_a_replay_in_grading_and_not_the_runs_real_time(
    pytestconfig, monkeypatch, budget, is_own, notice
):
    monkeypatch.setattr(FailurePages, "is_own", is_own)
    monkeypatch.setattr(node_states, "REPLAY_EVENTS", budget)
    test = suite_of("kv")["test_missing_key"]
    with runner(REPOSITORY / "book/programs/first", "inline") as active:
        stalled = replace(active.run_once(test, 7), real_seconds=3_600)
        states = node_states.NodeStates(pytestconfig).record(active, test, stalled, None).states
    assert (bool(states.steps), states.notice) == (not notice, notice)


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ([RACE[0], "--state-at", "end"], "--state-at needs one run"),
        ([*RACE, "--break-at", "soon"], "--break-at: 'soon' is not a moment"),
        ([*RACE, "--state-at", "end", "--clock", "wall"], "needs virtual time"),
    ],
)
def test_an_unusable_option_is_explained(options, message):
    result = run(*options)
    assert result.returncode == pytest.ExitCode.USAGE_ERROR
    assert message in result.stderr


def test_the_debugger_opens_in_the_node_and_one_q_quits():
    output = debug("p request.key, self.id, self.entries\nq\n", *RACE, "--break-at", "#1")
    assert "('race 0', 'n1', {})" in output
    assert output.count("(Pdb)") == 2
    assert "FAILED" not in output


def test_the_debugger_accepts_the_paths_of_reports_and_stays_in_the_program():
    keys = "b kv/server.py:25\nw\n" + "s\n" * 12 + "q\n"
    output = debug(keys, *RACE, "--break-at", "#1")
    assert re.search(r"Breakpoint 1 at .*first/kv/server.py:25", output)
    assert set(re.findall(r"(\w+/\w+\.py)\(\d+\)", output)) == {"kv/server.py"}


def test_the_guides_expression_for_pdb_gives_the_failed_run():
    guide = (REPOSITORY / "book/working.md").read_text()
    run_name = re.findall(r"`(\S+)\.trace\.events`", guide)[0]
    keys = f"p {run_name}.verdict.name, bool({run_name}.trace.events)\nq\n"
    assert "('FAIL', True)" in debug(keys, *RACE, "--host", "inline", "--pdb")


def test_q_at_a_breakpoint_reports_no_failure(tmp_path):
    (tmp_path / "gossip").mkdir()
    source = (REPOSITORY / "solutions/gossip/echo.py").read_text()
    source = source.replace("EchoOk(request.echo)", "EchoOk(breakpoint() or request.echo)")
    (tmp_path / "gossip/echo.py").write_text(source)
    output = debug("q\n" * 20, f"{tmp_path}/gossip::test_echo", "--host", "inline")
    assert output.count("(Pdb)") == 1
    assert "observed" not in output


@pytest.mark.parametrize(
    ("text", "parts"),
    [
        ("1.6869", (None, 1_686_900, None)),
        (" .5 s", (None, 500_000, None)),
        ("#36", (None, None, 36)),
        ("g1-2@end", ("g1-2", None, None)),
    ],
)
def test_moments_are_parsed(text, parts):
    assert parse_moment(text)[1:] == parts


def test_any_text_is_a_moment_or_a_clear_error():
    chance, parsed = random.Random(1), 0
    pieces = ["n1", "@", "#", "end", "1", "9" * 400, ".", "s", " ", "-", "e9", "\n", "\u0663", "\0"]
    for _ in range(5_000):
        text = "".join(chance.choices(pieces, k=chance.randrange(5)))
        try:
            moment = parse_moment(text)
        except ValueError as problem:
            assert "is not a moment" in str(problem)  # noqa: PT017
        else:
            parsed += 1
            assert parse_moment(moment.text) == moment
    assert parsed > 100
