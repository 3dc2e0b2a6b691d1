"""A lab's own files earn all of its points, even if the student's other labs are missing or wrong."""

from __future__ import annotations

import shutil
from dataclasses import replace
from pathlib import Path

import pytest

from autograder.base.catalog import LABS, REPOSITORY, SUITES
from autograder.base.verdict import Verdict
from autograder.cluster.runner.decorators import fallback_of
from autograder.cluster.runner.variants import Test
from autograder.grading.grade import GradingRequest, grade
from autograder.grading.tests import list_tests
from autograder.suites.lock import test_own_store as own_store
from labs.node.hosts.load import module_name
from tests.helpers import USUAL_SEED, run_on
from tests.mutants.mutants import DESIGNS, SOLUTIONS, apply, mutants_of

OVER_OWN_STORE = (own_store.test_own_store, own_store.test_own_store_and_an_unreliable_network)
WRONG_STORES = ("refused_put_is_written", "clerk_gives_up_early", "others_between_check_and_write")

over_own_store = pytest.mark.parametrize("test", OVER_OWN_STORE, ids=lambda test: test.__name__)


def copy_lab(lab: str, root: Path, source: Path = SOLUTIONS) -> Path:
    """Copy only the files that students write for a lab from `source` to `root`."""
    for file in LABS[lab].files:
        (root / file).parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(source / file, root / file)
    return root


def run_lock_test(test: Test, root: Path) -> tuple[Verdict, bool]:
    """Return a run's verdict, and whether that run used the student's own key/value store."""
    outcome = run_on(root, test, USUAL_SEED)
    programs = {event.detail for event in outcome.trace.events if event.kind == "start"}
    return outcome.verdict, own_store.SERVER in programs


def refers_to_other_labs(lab: str) -> bool:
    """Return whether a lab's suite or solution mentions a file that students write for another lab."""
    others = [file for other in LABS.values() if other.name != lab for file in other.files]
    names = [name for file in others for name in (file, module_name(file))]
    sources = [*(SUITES / lab).rglob("*.py"), *(SOLUTIONS / file for file in LABS[lab].files)]
    return any(name in source.read_text(encoding="utf-8") for source in sources for name in names)


@pytest.mark.parametrize("lab", [*filter(refers_to_other_labs, LABS)])
def test_the_files_of_one_lab_get_their_points(lab: str, tmp_path: Path) -> None:
    """An alternative solution already runs every test alone, so grade only those that start other labs."""
    assert any([path.name for path in root.iterdir()] == [lab] for root in DESIGNS.iterdir())
    first, *others = list_tests(LABS[lab])
    tests = [first, *(test for test in others if fallback_of(test.function))]
    part = replace(LABS[lab], selected=tuple(test.name for test in tests))
    (found,) = grade(GradingRequest(copy_lab(lab, tmp_path), [part], seeds=1)).labs
    assert [test for test in found.tests if test.verdict is not Verdict.PASS] == []
    assert found.points == sum(test.points for test in tests)


@over_own_store
def test_a_lock_runs_over_the_students_store(test: Test) -> None:
    assert run_lock_test(test, SOLUTIONS) == (Verdict.PASS, True)


@over_own_store
def test_a_store_that_is_still_the_stub_costs_the_lock_nothing(test: Test, tmp_path: Path) -> None:
    copy_lab("kv", copy_lab("lock", tmp_path), REPOSITORY / "labs")
    assert run_lock_test(test, tmp_path) == (Verdict.PASS, False)


@pytest.mark.parametrize("name", WRONG_STORES)
def test_a_wrong_store_costs_the_lock_nothing(name: str, tmp_path: Path) -> None:
    (wrong,) = [mutant for mutant in mutants_of("kv") if mutant.name == name]
    root = apply(wrong, SOLUTIONS, tmp_path / "root")
    if name == "clerk_gives_up_early":  # the reference lock retries, which hides this bug
        copy_lab("lock", root, DESIGNS / "lock_with_tickets")
    found = [run_lock_test(test, root) for test in OVER_OWN_STORE]
    assert {verdict for verdict, _ in found} == {Verdict.PASS}
    assert (Verdict.PASS, False) in found  # the store's bug triggered the fallback at least once


@over_own_store
def test_a_wrong_lock_fails_without_a_store(test: Test, tmp_path: Path) -> None:
    (wrong,) = [
        mutant for mutant in mutants_of("lock") if mutant.name == "one_name_for_all_holders"
    ]
    root = copy_lab("lock", tmp_path / "alone", apply(wrong, SOLUTIONS, tmp_path / "wrong"))
    assert run_lock_test(test, root) == (Verdict.FAIL, False)
