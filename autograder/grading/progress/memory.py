"""The memory of a student's runs of one lab: each test's latest result, and the code that produced it.

A result counts only for the code and the tests that produced it. With other code it is *old*, which is
still enough to know where the student is, and which edit broke a test. The code of a result is
only the files that `used_files` names.

The record is stored in the lab's `__pycache__`, which Git and the grader ignore and anyone may delete.
A missing, damaged or unwritable record only means that tests run again.
"""

from __future__ import annotations

import functools
import hashlib
import os
from collections.abc import Iterable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import TypeVar

import msgspec

from autograder.base.atomic_files import replace_file
from autograder.base.steps import Step, steps_of
from autograder.base.verdict import TestVerdict
from autograder.base.version import current_version
from autograder.grading import instructor_tests
from autograder.grading.progress.changes import Edit
from autograder.grading.progress.checklist import Checklist
from autograder.grading.progress.page_cache import PageCache
from autograder.grading.progress.unwritten import find_stubs
from autograder.grading.progress.used_files import used_files
from autograder.grading.sources import read_program
from autograder.report.progress import Stage
from autograder.report.summary import has_failure, is_stub

CACHE_DIR = "__pycache__"
_Value = TypeVar("_Value")


class Result(msgspec.Struct, frozen=True):
    """A test's verdict, with the digests of the student's `code` and of the `suite`.

    Attributes:
        advice: The warnings about lines of the student's code.
        round: The number of the round of fresh seeds in which it ran, or 0 for the usual seeds.
        loaded: The lab files that its nodes loaded.
    """

    verdict: TestVerdict
    code: str
    suite: str
    advice: Sequence[str] = ()
    round: int = 0
    loaded: Sequence[str] = ()


class Visit(msgspec.Struct, frozen=True):
    """The last stop of `autograder next` at a step.

    Attributes:
        code: The digest of the student's code.
        step_code: The digest of only the files that the step edits.
        test: The test whose failure was chosen.
    """

    stage: Stage
    code: str
    step_code: str
    test: str = ""


class Record(msgspec.Struct):
    """The stored data. A version of the student's code is named by its digest.

    Attributes:
        place: The digest of the solution directory's path, so that a copy starts afresh.
        results: The latest result of each test.
        passes: The version with which each test last passed.
        finished: The version with which each step first passed.
        first: The first version that was tested.
        seeds: For each test that failed on a fresh seed, that seed, until it passes.
        visits: The last stop at each step.
        seen: The steps that the student has been shown, even before starting over.
        stops: By checklist, the step at which `autograder next` stopped, or "" if it reached the end.
        stubs: The stubs in the latest version.
        versions: For each of those versions, the digest of each file's text.
        texts: The text for each of those digests.
    """

    place: str
    results: dict[str, Result] = {}
    passes: dict[str, str] = {}
    finished: dict[str, str] = {}
    first: str = ""
    seeds: dict[str, int] = {}
    visits: dict[str, Visit] = {}
    seen: set[str] = set()
    stops: dict[str, str] = {}
    stubs: set[str] = set()
    versions: dict[str, dict[str, str]] = {}
    texts: dict[str, str] = {}


class Memory:
    """A lab's record, as it applies to a checklist and to the student's present code.

    Attributes:
        files: The directory to test, which is a copy of `root` if a notebook's cell counts.
        program: The texts of the lab's modules there, and of the labs that they import.
        code: Their digest.
        stubs: The line of each stub that remains.
        pages: The pages of the present code's failures.
    """

    def __init__(self, checklist: Checklist, root: Path, files: Path | None = None) -> None:
        self.checklist, self.root, self.files = checklist, root, files or root
        self.program = read_program(self.files, [checklist.lab.name])
        self.code = _digest(msgspec.json.encode(self.program, order="sorted"))
        self.stubs = find_stubs(self.files, checklist.lab.files)
        self._digests = {file: _digest(text.encode()) for file, text in self.program.items()}
        self._path = root / checklist.lab.name / CACHE_DIR / "progress.json"
        self.pages = PageCache(self._path.parent, self.program)
        self.record = Record(_digest(os.fsencode(os.path.realpath(root))))
        with suppress(OSError, ValueError):
            stored = msgspec.json.decode(self._path.read_bytes(), type=Record)
            self.record = stored if stored.place == self.record.place else self.record
        self._forget_restarted_steps()

    @functools.cached_property
    def suite(self) -> str:
        """The digest of the autograder's version and of the lab's tests, including the instructor's."""
        lab = self.checklist.lab
        directories = lab.suite_dir, *instructor_tests.directories(lab)
        paths = sorted(path for directory in directories for path in directory.rglob("*.py"))
        own = {self.root / file for file in self.program}  # an own lab keeps its tests beside them
        tests = (path.read_bytes() for path in paths if path not in own and path.is_file())
        return _digest(b"\0".join([current_version().encode(), *tests]))

    @property
    def stop(self) -> str | None:
        """The step at which `autograder next` last stopped, "" for the end, or None if it never ran."""
        return self.record.stops.get(self.checklist.name)

    def is_edited(self) -> bool:
        """Return whether the files have changed since this object read them."""
        return read_program(self.files, [self.checklist.lab.name]) != self.program

    def lacks_files_of(self, step: Step) -> bool:
        """Return whether one of the files that a step edits is missing."""
        return not self.program.keys() >= {*step.files}

    def current(self, name: str) -> Result | None:
        """Return a test's result, unless it is missing or old."""
        result = self.record.results.get(name)
        is_same_code = result and result.code == self._used_code(result.verdict, result.loaded)
        return result if result and is_same_code and result.suite == self.suite else None

    def verdicts(self) -> dict[str, TestVerdict]:
        """Return the current verdicts by test."""
        results = filter(None, map(self.current, self.record.results))
        return {result.verdict.name: result.verdict for result in results}

    def has_failed(self, name: str) -> bool:
        """Return whether a required test failed when it last ran, or has a seed that has not passed."""
        result = self.record.results.get(name)
        is_failure = name in self.record.seeds or bool(result and has_failure(result.verdict))
        return is_failure and name in self.checklist.required

    def is_open(self, step: Step) -> bool:
        """Return whether a step has never passed, or has failed since."""
        is_known = self.record.results.keys() >= self.checklist.required.intersection(step.tests)
        has_passed = is_known and step.name in self.record.finished
        return not has_passed or any(map(self.has_failed, step.tests))

    def passes_now(self, step: Step) -> bool:
        """Return whether a step has passed with the present code and tests."""
        required = self.checklist.required.intersection(step.tests)
        return all(self.current(name) and not self.has_failed(name) for name in required)

    def rounds(self) -> int:
        """Return the number of rounds of fresh seeds in which the present code has passed every test."""
        results = ((name, self.current(name)) for name in self.checklist.required)
        return min(each.round if each and not self.has_failed(n) else 0 for n, each in results)

    def add(
        self,
        verdict: TestVerdict,
        advice: Sequence[str] = (),
        loaded: Sequence[str] = (),
        round: int = 0,
    ) -> None:
        """Record a verdict on the present code. `loaded` has the files that the test's nodes loaded."""
        record, name = self.record, verdict.name
        code = self._used_code(verdict, loaded)
        record.results[name] = Result(verdict, code, self.suite, advice, round, loaded)
        if not has_failure(verdict):
            record.passes[name] = self.code
        elif round and verdict.failure and verdict.counts and not is_stub(verdict):
            record.seeds.setdefault(name, verdict.seed)
        self.note_finished_steps()

    def code_of(self, step: Step) -> str:
        """Return the digest of the files that a step edits."""
        return _digest(msgspec.json.encode([self.program.get(file) for file in step.files]))

    def stop_at(self, step: Step, stage: Stage, test: str = "") -> None:
        """Record that the student is shown a step as the first unfinished one."""
        self.record.visits[step.name] = Visit(stage, self.code, self.code_of(step), test)
        self.record.seen.add(step.name)
        self.record.stops[self.checklist.name] = step.name

    def distrust_results(self) -> None:
        """Make all results old, so that their tests run again."""
        results = self.record.results
        results.update({name: msgspec.structs.replace(results[name], suite="") for name in results})

    def note_finished_steps(self) -> None:
        """Keep the present code for each step that passes for the first time."""
        for step in self.checklist.steps:
            if step.name not in self.record.finished and self.passes_now(step):
                self.record.finished[step.name] = self.code

    def edit_before(self, test: TestVerdict) -> Edit | None:
        """Return the edit since a failing test last passed, or else since the step before it did."""
        if is_stub(test) or not test.failure:
            return None
        if version := self.record.passes.get(test.name):
            return self._edit(version, is_regression=True)
        step = next((step for step in self.checklist.steps if test.name in step.tests), None)
        return self.edit_in(step) if step else None

    def edit_in(self, step: Step) -> Edit | None:
        """Return the edit since the nearest earlier step first passed."""
        steps, finished = self.checklist.steps, self.record.finished
        for earlier in reversed(steps[: steps.index(step)]):
            if earlier.name in finished:
                return self._edit(finished[earlier.name], earlier.name)
        return None

    def whole_edit(self) -> Edit | None:
        """Return the edit since the first run."""
        return self._edit(self.record.first)

    def save(self) -> None:
        """Store the record with the versions that it names, if the directory is writable."""
        record, digests = self.record, self._digests
        record.first, record.stubs = record.first or self.code, {*self.stubs}
        named = {record.first, *record.passes.values(), *record.finished.values()}
        record.versions = _only(record.versions | {self.code: digests}, named)
        texts = record.texts | {digests[file]: text for file, text in self.program.items()}
        record.texts = _only(texts, (d for each in record.versions.values() for d in each.values()))
        with suppress(OSError):
            self._path.parent.mkdir(exist_ok=True)
            replace_file(self._path, msgspec.json.encode(record))

    def _used_code(self, verdict: TestVerdict, loaded: Sequence[str]) -> str:
        files = used_files(verdict, loaded, self.program)
        return _digest(msgspec.json.encode({file: self._digests[file] for file in files}))

    def _edit(self, version: str, step: str = "", is_regression: bool = False) -> Edit | None:
        digests = self.record.versions.get(version)
        if version == self.code or digests is None:
            return None
        old = {file: self.record.texts.get(digest, "") for file, digest in digests.items()}
        return Edit(old, self.program, step, is_regression)

    def _forget_restarted_steps(self) -> None:
        """Forget a step whose stub has come back, as when the student starts over, and all later ones."""
        record, steps = self.record, steps_of(self.checklist.lab)
        returned = self.stubs.keys() - record.stubs
        start = next((n for n, step in enumerate(steps) if returned & {*step.stubs}), len(steps))
        earlier = {name for step in steps[:start] for name in step.tests}
        for step in steps[start:]:
            record.finished.pop(step.name, None)
            record.visits.pop(step.name, None)
            for name in {*step.tests} - earlier:
                for table in (record.results, record.passes):
                    table.pop(name, None)


def _digest(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()[:16]


def _only(table: dict[str, _Value], keys: Iterable[str]) -> dict[str, _Value]:
    return {key: table[key] for key in keys if key in table}
