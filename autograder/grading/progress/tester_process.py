"""A `Tester` in a process of its own, which can be started before a save and killed at the next one."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

import msgspec

from autograder.base.verdict import TestVerdict
from autograder.grading.child_process import ChildProcess, connect_to_parent
from autograder.grading.grade import GradingRequest
from autograder.grading.progress.tester import Job, Receiver, Tester

_JobLine = tuple[str, list[list[str]], list[str]]
_ResultLine = tuple[TestVerdict, list[str], list[str]] | None  # None ends a job


class TesterProcess(ChildProcess):
    """The process. It gets ready for jobs like `example` at once, without running that one."""

    __test__ = False

    def __init__(self, example: Job) -> None:
        # A killed process cannot remove its temporary files.
        self._temporary = tempfile.TemporaryDirectory(prefix="watch-", ignore_cleanup_errors=True)
        if os.stat(self._temporary.name).st_uid == 0:  # only root's nodes may run as another user
            os.chmod(self._temporary.name, 0o711)
        super().__init__(__name__, TMPDIR=self._temporary.name)
        self._jobs = 0  # that have not ended
        request = replace(example.request, jobs=1)  # forked workers would run the tests
        self._start(Job(request, example.batches, ["--collect-only"]))

    def run(self, job: Job, receive: Receiver) -> None:
        """See `RunsJobs`. Raise `RunnerCrashed` if the process has exited or was killed."""
        self._start(job)
        lines = self.lines()
        while self._jobs:
            if result := msgspec.json.decode(next(lines), type=_ResultLine):
                receive(*result)
            else:
                self._jobs -= 1

    def close(self) -> None:
        """Kill the processes, and remove their files."""
        super().close()
        self._temporary.cleanup()

    def _start(self, job: Job) -> None:
        self._jobs += 1
        with suppress(OSError):  # `lines` reports a dead process
            self.send(msgspec.json.encode([job.request.to_json(), job.batches, job.options]))


def main() -> None:
    """Run jobs until the parent exits."""
    receive, send = connect_to_parent()
    tester = Tester()

    def send_result(verdict: TestVerdict, advice: Sequence[str], loaded: Sequence[str]) -> None:
        send(msgspec.json.encode([verdict, advice, loaded]))

    while True:
        request, batches, options = msgspec.json.decode(receive(), type=_JobLine)
        tester.run(Job(GradingRequest.from_json(request), batches, options), send_result)
        send(b"null")


if __name__ == "__main__":
    main()
