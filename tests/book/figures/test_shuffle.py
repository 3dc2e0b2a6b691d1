"""The MapReduce figure survives every crash, and redoes the tasks that its design loses."""

from __future__ import annotations

from collections import Counter

import pytest

from book.figures.drawing import captioned
from book.figures.mapreduce_model import WORKERS, Job
from book.figures.shuffle import shuffle
from tests.book.figures.samples import opened, violations
from tests.report.conftest import Reader

BOOKS = ["the whale and the boat", "a boat", "the whale"]


def words(text: str) -> list[tuple[str, str]]:
    return [(word, "1") for word in text.split()]


def count(_key: str, values: list[str]) -> str:
    return str(len(values))


@pytest.mark.parametrize("local_disks", [True, False])
@pytest.mark.parametrize("worker", WORKERS)
def test_any_crash_redoes_only_lost_work(local_disks: bool, worker: str) -> None:
    counts = sorted((word, str(n)) for word, n in Counter(" ".join(BOOKS).split()).items())
    for job in Job.start(BOOKS, words, count, local_disks).history()[:-1]:
        end = job.after_kill(worker).history()[-1]
        assert sorted(pair for task in end.reduces for pair in task.output) == counts
        for before, after in zip(job.tasks, end.tasks, strict=True):
            safe = before.state == "completed" and (before.phase == "reduce" or not local_disks)
            assert after.was_lost == (before.worker == worker and not safe)
            assert (after.worker == worker) == (before.worker == worker and safe)


@pytest.mark.parametrize("local_disks", [True, False])
def test_only_the_paper_shuffles_during_the_map_phase(local_disks: bool) -> None:
    history = Job.start(BOOKS, words, count, local_disks).history()
    mapping = [job for job in history if any(task.state != "completed" for task in job.maps)]
    assert any(task.files for job in mapping for task in job.reduces) == local_disks


def test_inputs_that_do_not_fit_are_rejected() -> None:
    with pytest.raises(ValueError, match="needs 3 inputs, but got 1"):
        shuffle(["the whale"], words, count)


def test_buttons_answer_the_question_of_the_chapter(reader: Reader) -> None:
    figure = captioned("Word count", shuffle(BOOKS, words, count), "A job.")
    with opened(reader, figure, width=390, reduced_motion="reduce") as watched:
        page = watched.page
        for design, steps, redone in (("Lab", 2, "nothing"), ("Paper", 4, "map 0")):
            for label in (design, "Kill B", "Back", "Kill A", *["Step"] * steps):
                page.get_by_role("button", name=label).press("Enter")
            assert f"Redone: {redone}." in page.get_by_role("status").inner_text()
            assert "whale 2" in str(page.locator("svg").text_content())
        assert violations(page) == []
