"""Every mutant is caught by the tests that it names, and every test catches a mutant."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path

import pytest

from autograder.base.catalog import LABS
from autograder.base.verdict import AuditFinding
from autograder.grading.suite_session import worker_cpu
from autograder.grading.tests import enforced_rules
from autograder.testing import Action, Failure, Kind, Outcome, Rejected, Rule, Verdict, suite_of
from tests.mutants import runner
from tests.mutants.diagnosis import misdiagnosis
from tests.mutants.mutants import (
    SOLUTIONS,
    Edit,
    Mutant,
    MutantError,
    Recipe,
    all_mutants,
    apply,
    edited_files,
    mutants_of,
    read,
)
from tests.mutants.runner import HybridRunner

by_mutant = pytest.mark.parametrize("mutant", all_mutants(), ids=str)
by_lab = pytest.mark.parametrize("lab", LABS)


@pytest.fixture(scope="module")
def hybrid_runner(
    request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[HybridRunner]:
    """A runner that all mutants share, so that the zygotes start only once."""
    hybrid = HybridRunner(tmp_path_factory.getbasetemp(), worker_cpu(request.config))
    yield hybrid
    hybrid.close()


@pytest.mark.slow
@by_mutant
def test_a_mutant_is_caught(mutant: Mutant, hybrid_runner: HybridRunner, tmp_path: Path) -> None:
    root = apply(mutant, SOLUTIONS, tmp_path / "root")
    survivals = list(hybrid_runner.survivals(mutant, root))
    assert not survivals, f"{mutant} ({mutant.recipe.title}) survived:\n" + "\n".join(survivals)


@by_lab
def test_every_test_catches_a_mutant(lab: str) -> None:
    failed = {name for mutant in mutants_of(lab) for name in mutant.recipe.caught_by}
    assert sorted(suite_of(lab, optional=True).keys() - failed) == []


@by_lab
def test_every_edit_still_applies(lab: str) -> None:
    for mutant in mutants_of(lab):
        assert edited_files(mutant, SOLUTIONS)


@by_lab
def test_every_mutant_names_the_rules_that_it_breaks(lab: str) -> None:
    keys = {rule.key for rule in LABS[lab].rules}
    keys |= {f"{rule.lab}: {rule.key}" for other in LABS.values() for rule in other.rules}
    for mutant in mutants_of(lab):
        assert mutant.recipe.breaks or mutant.recipe.crashes, str(mutant)
        assert keys.issuperset(mutant.recipe.breaks), str(mutant)


@by_lab
def test_every_mutant_fails_a_test_of_a_rule_that_it_breaks(lab: str) -> None:
    declared = {
        name: enforced_rules(test, lab) for name, test in suite_of(lab, optional=True).items()
    }
    for mutant in mutants_of(lab):
        if broken := {rule.key for rule in LABS[lab].rules}.intersection(mutant.recipe.breaks):
            assert any(broken.intersection(declared[name]) for name in mutant.recipe.caught_by), (
                mutant
            )


# --- the mutation tools -----------------------------------------------------------------------


def spin() -> None:
    while True:
        pass


def spin_and_swallow_interrupts() -> None:
    with suppress(BaseException):
        spin()


def spin_before_a_coroutine_begins() -> None:
    # Collecting this coroutine emits a warning, which would fail a test.
    begins_later = asyncio.sleep(0)
    spin()
    asyncio.run(begins_later)


@pytest.mark.parametrize(
    "program", [spin, spin_and_swallow_interrupts, spin_before_a_coroutine_begins]
)
def test_an_infinite_inline_run_is_interrupted(
    program: Callable[[], None], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(runner, "INLINE_TIME_LIMIT", 0.05)
    assert runner.run_with_time_limit(lambda: program() or "result") is None


def test_a_run_within_the_time_limit_returns_its_result() -> None:
    assert runner.run_with_time_limit(lambda: "result") == "result"


def mutant_with(*edits: Edit) -> Mutant:
    return Mutant("mapreduce", "odd", Recipe("It is odd.", ["test_word_count"], list(edits)))


@pytest.fixture
def solutions(tmp_path: Path) -> Path:
    """A solution directory with one tiny file."""
    (tmp_path / "solutions" / "mapreduce").mkdir(parents=True)
    (tmp_path / "solutions" / "mapreduce" / "worker.py").write_text("a = 1\nb = 1\n")
    return tmp_path / "solutions"


def test_an_edit_changes_one_place(solutions: Path, tmp_path: Path) -> None:
    root = apply(
        mutant_with(Edit("mapreduce/worker.py", "b = 1", "b = 2")), solutions, tmp_path / "r"
    )
    assert (root / "mapreduce" / "worker.py").read_text() == "a = 1\nb = 2\n"
    assert (solutions / "mapreduce" / "worker.py").read_text() == "a = 1\nb = 1\n"


@pytest.mark.parametrize(
    ("edit", "why"),
    [
        (Edit("mapreduce/worker.py", "= 1", ""), "occurs 2 times: '= 1'. Has the solution changed"),
        (Edit("mapreduce/worker.py", "\n  c\nd", ""), "must occur once, and occurs 0 times: 'c'"),
        (Edit("mapreduce/worker.py", "", "c"), "must occur once"),
        (
            Edit("mapreduce/worker.py", "b = 1", "b ="),
            "causes a syntax error in mapreduce/worker.py",
        ),
        (Edit("mapreduce/app.py", "b = 1", "b ="), "which students do not write"),
    ],
)
def test_an_invalid_edit_names_its_mutant(
    edit: Edit, why: str, solutions: Path, tmp_path: Path
) -> None:
    with pytest.raises(MutantError) as raised:
        apply(mutant_with(edit), solutions, tmp_path / "root")
    assert "mutant mapreduce/odd " in str(raised.value)
    assert why in str(raised.value)


@pytest.mark.parametrize(
    ("text", "why"),
    [
        ("title = 1\ncaught_by = []\nedits = []", "Expected `str`, got `int` - at `$.title`"),
        ("title = ''\ncaught_by = []\nedits = []\nold = ''", "unknown field `old`"),
        ("title = 'Odd.'\ncaught_by = []\nedits = []", "needs a title, a test in caught_by"),
        ("title", "mutant mapreduce/odd: "),
    ],
)
def test_a_malformed_mutant_file_is_rejected(text: str, why: str, tmp_path: Path) -> None:
    file = tmp_path / "mapreduce" / "odd.toml"
    file.parent.mkdir()
    file.write_text(text)
    with pytest.raises(MutantError) as raised:
        read(file)
    assert "mutant mapreduce/odd" in str(raised.value)
    assert why in str(raised.value)


RETRIES = Rule("kv", "Retries", 3)


@pytest.mark.parametrize(
    ("failure", "flaw"),
    [
        (Failure(Kind.PROGRESS, RETRIES, at_fault="c1", files=("kv/clerk.py",)), ""),
        (Failure(Kind.ERROR, exception="KeyError"), ""),
        (Failure(Kind.PROGRESS, RETRIES, at_fault="n1", files=("kv/server.py",)), "blames n1"),
        (Failure(Kind.PROGRESS, Rule("kv", "Maybe", 4)), "cites 4"),
        (Failure(Kind.UNCLASSIFIED), "cites no rule"),
        (Failure(Kind.PROGRESS, RETRIES, rejected=(Rejected(Action.SENT, "n1", 0, 1),)), "rejects"),
        (Failure(Kind.SAFETY, RETRIES), "calls a safe mutant unsafe"),
        (Failure(Kind.ERROR, exception="AttributeError"), "crashed"),
        (Failure(Kind.PROGRESS, RETRIES, exception="AttributeError"), "crashed"),
    ],
)
def test_a_wrong_diagnosis_is_noticed(failure: Failure, flaw: str) -> None:
    edits = [Edit("kv/clerk.py", "a", "b")]
    recipe = Recipe("Odd.", ["test"], edits, breaks=["3"], safe=True, crashes=["KeyError"])
    outcome = Outcome(1, Verdict.FAIL, "", 0, 0.0, 0.0, failure=failure)
    found = misdiagnosis(Mutant("kv", "odd", recipe), outcome)
    assert found.startswith(flaw) if flaw else not found


def test_an_unsafe_finding_beside_a_harmless_failure_is_noticed() -> None:
    recipe = Recipe("Odd.", ["test"], [], breaks=["3"], safe=True)
    failure, finding = Failure(Kind.PROGRESS, RETRIES), AuditFinding(Failure(Kind.SAFETY), "")
    outcome = Outcome(1, Verdict.FAIL, "", 0, 0.0, 0.0, failure=failure, findings=(finding,))
    assert misdiagnosis(Mutant("kv", "odd", recipe), outcome) == "calls a safe mutant unsafe"


def test_an_excused_run_catches_no_mutant() -> None:
    failure = Failure(Kind.PROGRESS, RETRIES)
    outcome = Outcome(1, Verdict.FAIL, "", 0, 0.0, 0.0, failure=failure, is_excused=True)
    assert misdiagnosis(mutant_with(), outcome).startswith("only an audit")
