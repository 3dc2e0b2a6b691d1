"""A failure's report shows the code and the values of the call that its message names."""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.report.code_text import format_excerpt
from autograder.report.states.failed_run import quote_calls
from autograder.testing import Outcome, run_test, suite_of
from tests.mutants.mutants import HERE, SOLUTIONS, apply, read

pytestmark = pytest.mark.lab("storage")


def failure_of(mutant: str, test: str, folder: Path, states: bool = False) -> Outcome:
    root = apply(read(HERE / f"storage/{mutant}.toml"), SOLUTIONS, folder / "root")
    test_function = suite_of("storage", optional=True)[test]
    return run_test(test_function, root, seed=7, host="inline", states=states)


def test_a_torn_file_is_shown_with_the_values_of_its_own_put(tmp_path: Path) -> None:
    outcome = failure_of("written_in_place", "test_whole_at_every_moment", tmp_path, states=True)
    first, *later = [each.args[1][:8] for each in outcome.history if each.name == "put"]
    report = outcome.seen + format_excerpt(quote_calls(outcome))
    assert " in put 1," in outcome.seen
    assert first in format_excerpt(quote_calls(outcome))
    assert [value for value in later if len(value) == 8 and value in report] == []


@pytest.mark.slow_variations
@pytest.mark.parametrize(
    ("mutant", "test", "words", "call"),
    [
        ("first_file_in_place", "test_killed_at_every_moment", "the first __init__", "open"),
        ("first_file_in_place", "test_whole_at_every_moment", "the first __init__", "open"),
        ("newline_changed_in_place", "test_written_by_others", "in __init__", "open"),
        ("rewritten_when_opened", "test_power_lost_while_it_opens", "in the recovery", "recover"),
        ("file_not_synced", "test_power_lost_while_it_opens", "in put 1", "put"),
        ("folder_not_synced", "test_failing", "the first put", "put"),
        ("on_one_line", "test_readable", "line 1", "put"),
    ],
)
def test_the_report_is_at_the_first_call_of_a_kind(
    mutant: str, test: str, words: str, call: str, tmp_path: Path
) -> None:
    outcome = failure_of(mutant, test, tmp_path)
    assert words in outcome.seen.partition("\n")[0]
    assert outcome.failure.moment == next(e for e in outcome.history if e.name == call).returned


@pytest.mark.parametrize(
    ("mutant", "test", "put"),
    [
        ("not_synced_when_opened", "test_what_was_read_stays", "put('c', '1111"),
        ("clean_close_after_failure", "test_after_a_failure", "put('k', 'two', 1)"),
    ],
)
def test_a_lost_read_lists_the_put_of_its_entry(
    mutant: str, test: str, put: str, tmp_path: Path
) -> None:
    assert f"Disk operations of {put}" in failure_of(mutant, test, tmp_path).seen


def test_a_put_that_a_kill_interrupted_is_shown_up_to_the_kill(tmp_path: Path) -> None:
    outcome = failure_of("written_in_place", "test_killed_again_and_again", tmp_path)
    *_, kill = [each for each in outcome.trace.events if each.kind == "crash"]
    assert "Disk operations of the interrupted put: create store.json." in outcome.seen
    assert outcome.failure.moment == kill.now
