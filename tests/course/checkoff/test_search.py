"""Tests of each lab's topics, and of the questions that they yield for the reference solutions."""

from __future__ import annotations

import re
import shutil
import tempfile
from pathlib import Path

import pytest

from autograder.base.catalog import LABS, REPOSITORY
from autograder.base.sanitize import MAX_SENTENCE
from autograder.cluster.errors import HarnessFault
from autograder.cluster.runner.decorators import fallback_of
from autograder.course.checkoff.search import Search
from autograder.course.checkoff.sheet import QUESTIONS
from autograder.course.checkoff.topics import question_inputs, read_topics
from autograder.course.checkoff.worker import Request, generate
from autograder.course.settings.grading_config import GradingConfig
from autograder.testing import suite_of
from tests.mutants import mutants


@pytest.mark.parametrize("lab", LABS.values(), ids=LABS)
def test_topics_fill_a_sheet_and_name_existing_tests(lab):
    topics, suite = read_topics(lab), suite_of(lab.name)
    assert len({topic.name for topic in topics.topics}) == len(topics.topics) > QUESTIONS
    assert len({topic.question for topic in topics.topics}) == len(topics.topics)
    assert b"\nrelated" not in question_inputs(lab)
    assert bool(topics.smoke) == any(topic.tests for topic in topics.topics)
    assert set(topics.smoke) <= suite.keys()
    for topic in topics.topics:
        assert set(topic.related) <= suite.keys()
        assert topic.tests or topic.related
        assert topic.file in ("", *lab.files)
        assert topic.module in ("", *(path.stem for path in lab.suite))
        for text in (topic.question, topic.answer, *(target.why for target in topic.tests)):
            assert 0 < len(text) <= MAX_SENTENCE
        for target in topic.tests:
            assert fallback_of(suite[target.name]) is None
            assert not target.explains(lab, None, "")
            assert not target.shows


@pytest.fixture(scope="module")
def sandbox():
    return GradingConfig(unconfined=True).resolved().sandbox


def mutant_sheet(mutant, sandbox, skipped=()):
    with tempfile.TemporaryDirectory() as directory:
        Path(directory).chmod(0o755)
        root = mutants.apply(mutant, mutants.SOLUTIONS, Path(directory, "root"))
        return generate(Request(mutant.lab, 1, sandbox, list(skipped)), root)


def reference_sheet(lab, sandbox, skipped=()):
    with tempfile.TemporaryDirectory() as directory:
        Path(directory).chmod(0o755)
        shutil.copytree(REPOSITORY / "solutions" / lab, Path(directory, lab))
        return generate(Request(lab, 1, sandbox, list(skipped)), Path(directory))


@pytest.mark.parametrize(
    ("name", "topic", "test"),
    [
        ("quorum/no_write_back", "Write-back", "test_write_back_after_the_writer_crashed"),
        ("lock/maybe_taken_for_acquired", "Ambiguous acquire", "test_acquire_was_refused"),
    ],
)
def test_a_topic_that_the_submission_gets_wrong_is_recorded(name, topic, test, sandbox):
    mutant = mutants.read(mutants.HERE / f"{name}.toml")
    skipped = suite_of(mutant.lab).keys() - {test, "test_many_clients", "test_later_put_wins"}
    assert mutant_sheet(mutant, sandbox, skipped).failed_tests == {topic: test}


def test_a_finding_is_not_recorded_against_other_topics(sandbox):
    mutant = mutants.read(mutants.HERE / "mapreduce/intermediates_written_in_place.toml")
    sheet = mutant_sheet(mutant, sandbox)
    assert sheet.failed_tests == {"Atomic output": "test_killed_while_writing"}
    assert "fails most" not in sheet.note


def test_sandbox_failure_is_not_recorded_as_a_clean_check(monkeypatch):
    monkeypatch.setattr("autograder.cluster.sandbox.levels.seccomp_filters", lambda _: None)
    sheet = reference_sheet("lock", "landlock")
    assert (sheet.failed, sheet.failed_tests) == (True, None)
    assert "cannot sandbox nodes" in sheet.note


def test_sandbox_failure_during_the_search_fails_the_sheet(sandbox, monkeypatch):
    def refuse(*_):
        raise HarnessFault("n1 could not be sandboxed")

    def probe_and_break(search, probe=Search._probe):
        probe(search)
        monkeypatch.setattr("autograder.cluster.hosts.process.require_confined", refuse)

    monkeypatch.setattr(Search, "_probe", probe_and_break)
    skipped = suite_of("quorum").keys() - {"test_write_back_after_the_writer_crashed"}
    sheet = reference_sheet("quorum", sandbox, skipped)
    assert sheet.failed
    assert "could not be sandboxed" in sheet.note


def test_mapreduce_asks_about_both_programs(sandbox):
    questions = reference_sheet("mapreduce", sandbox).questions
    assert {q.topic for q in questions if q.evidence} >= {"Atomic output", "Task timeouts"}


@pytest.mark.nightly
def test_raft_questions_have_different_topics_and_functions(sandbox):
    questions = reference_sheet("raft", sandbox).questions
    assert len({question.topic for question in questions}) == QUESTIONS
    assert len({question.excerpt.function for question in questions}) == QUESTIONS
    for question in questions:
        assert "<svg" in question.evidence.diagram
        assert not re.search(r"hidden events: \d+ disk operations<", question.evidence.diagram)


@pytest.mark.parametrize(
    ("lab", "test", "file"),
    [
        ("mapreduce", "test_killed_while_writing", "worker.py"),
        ("replicated", "test_what_is_a_maybe", "clerk.py"),
        ("shards", "test_put_across_a_move", "clerk.py"),
        ("twopc", "test_stale_version_gets_no", "participant.py"),
    ],
)
@pytest.mark.nightly
def test_only_the_tests_of_the_course_yield_questions(lab, test, file, sandbox):
    used = {test, *read_topics(LABS[lab]).smoke}
    [question] = reference_sheet(lab, sandbox, suite_of(lab).keys() - used).questions[:1]
    assert (question.evidence.test, question.excerpt.file) == (test, f"{lab}/{file}")
    assert question.evidence.guarantee.endswith(f"in labs/{lab}/README.md.")
    if lab == "shards":  # this test's docstring describes another of its checks
        assert question.evidence.guarantee.startswith("The clerk follows a shard")
