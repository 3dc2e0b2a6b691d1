"""The subprocess that generates one sheet: `python -m autograder.course.checkoff.worker WORK_DIR`.

It parses the submission and runs it in the sandbox. The work directory holds the request and the
solution directory, and receives the sheet.
"""

from __future__ import annotations

import sys
from contextlib import closing
from importlib.util import decode_source
from pathlib import Path

import msgspec

from autograder.base.catalog import LABS, Lab
from autograder.cluster.errors import HarnessFault
from autograder.course.checkoff.mutations import Source
from autograder.course.checkoff.search import Search, Unsuitable
from autograder.course.checkoff.sheet import QUESTIONS, Sheet, fill_from_bank, shuffled
from autograder.course.checkoff.topics import Topic, read_topics
from autograder.course.checkoff.trials import Trials
from autograder.course.runner.grader_main import exit_with_parent
from autograder.course.runner.grader_process import REQUEST_FILE
from autograder.grading.tests import tests_of

ROOT, SHEET_FILE = "root", "sheet.json"  # in the work directory


class Request(msgspec.Struct, frozen=True):
    """The inputs of a sheet, apart from the submission.

    Attributes:
        lab: The name of the lab.
        seed: The seed of all choices.
        sandbox: The sandbox level.
        skipped: The tests that the course does not use.
    """

    lab: str
    seed: int
    sandbox: str
    skipped: list[str] = []

    def order(self) -> list[Topic]:
        """Return the topics that the course covers, in this student's order."""
        topics = read_topics(LABS[self.lab]).topics
        return shuffled((topic for topic in topics if self._covers(topic)), self.seed)

    def _covers(self, topic: Topic) -> bool:
        tests = {target.name for target in topic.tests}
        if topic.module:
            tests |= {test.name for test in tests_of(LABS[self.lab], topic.module)}
        return not tests or not tests.issubset(self.skipped)


def generate(request: Request, root: Path) -> Sheet:
    """Generate the sheet for a solution directory, whose files are overwritten with mutants."""
    lab = LABS[request.lab]
    topics = read_topics(lab)
    order = request.order()
    count = min(QUESTIONS, sum(bool(topic.tests) for topic in order))
    try:
        sources = _parse(lab, root) if count else []
        trials = Trials(lab, root, sources, request.seed, request.sandbox, topics.budget)
        with closing(trials):
            search = Search(lab, topics, request.skipped, trials, request.seed)
            try:
                found = search.questions(order) if count else []
                note = "" if len(found) == count else "The search found no more suitable changes."
            except Unsuitable as reason:
                found, note = [], str(reason)
            questions = fill_from_bank(found, order)
            asked = [topic for topic in order if any(q.topic == topic.name for q in questions)]
            return Sheet(questions, note, failed_tests=_failed_tests(asked, request, trials))
    except Unsuitable as reason:
        return Sheet(fill_from_bank([], order), str(reason))
    except RecursionError:
        return Sheet(fill_from_bank([], order), "The code is nested too deeply to analyze.")
    except HarnessFault as fault:
        return Sheet(fill_from_bank([], order), f"A test was undecided: {fault}", failed=True)


def _failed_tests(topics: list[Topic], request: Request, trials: Trials) -> dict[str, str]:
    """Return the first test of each topic that the submission fails."""
    failed = {}
    for topic in topics:
        for test in (*(target.name for target in topic.tests), *topic.related):
            if test not in request.skipped and trials.fails(test):
                failed[topic.name] = test
                break
    return failed


def _parse(lab: Lab, root: Path) -> list[Source]:
    """Parse the lab's files and the modules next to them, or raise `Unsuitable`."""
    sources = []
    for path in sorted((root / lab.name).glob("*.py")):
        file = f"{lab.name}/{path.name}"
        try:
            sources.append(Source(file, decode_source(path.read_bytes())))
        except (SyntaxError, ValueError, LookupError, MemoryError) as error:
            if file in lab.files:
                raise Unsuitable(f"{file} cannot be parsed: {error}.") from None
    return sources


def main() -> None:
    """Generate the sheet for the work directory that is named on the command line."""
    work_dir = Path(sys.argv[1])
    request = msgspec.json.decode((work_dir / REQUEST_FILE).read_bytes(), type=Request)
    exit_with_parent(work_dir)
    (work_dir / SHEET_FILE).write_bytes(msgspec.json.encode(generate(request, work_dir / ROOT)))


if __name__ == "__main__":
    main()
