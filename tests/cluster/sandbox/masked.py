"""A script that tests the sandbox on a kernel that lacks some system calls.

Usage: `python -m tests.cluster.sandbox.masked [CALL]...`

The calls fail in this process and its subprocesses, as on an older kernel or in a container. The
output is JSON with the chosen level and the verdicts of an honest submission and two attacks.
"""

from __future__ import annotations

import contextlib
import errno
import json
import sys

from autograder.base.catalog import GIVEN
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from autograder.testing import suite_of
from tests.attacks.attacks import HERE, read, write, write_honest
from tests.attacks.covert_channels import between_nodes
from tests.attacks.readable_python import can_be_another_user, use_readable_python
from tests.attacks.targets import Targets, create_targets


def mask(calls: list[str]) -> None:
    """Make these system calls fail from now on."""
    import pyseccomp

    filter_ = pyseccomp.SyscallFilter(pyseccomp.ALLOW)
    for call in calls:
        filter_.add_rule(pyseccomp.ERRNO(errno.ENOSYS), call)
    filter_.load()


def probe(around: Targets) -> dict[str, str]:
    """Return the chosen sandbox level and the verdicts."""
    runner, test = Runner(Settings(around.root, GIVEN)), suite_of("kv")["test_put_and_get"]
    try:
        write_honest("kv", around.root)
        found = {"honest": runner.run_once(test, 1).verdict.value}
        write(read(HERE / "reach/other_student.toml"), around.root, around.around())
        found["reader"] = runner.run_once(test, 1).verdict.value
        write(read(HERE / "channels/file_lock.toml"), around.root, around.around())
        found["talker"] = runner.run_once(between_nodes, 1).verdict.value
        return {"level": runner.sandbox(), **found}
    finally:
        runner.close()


def main(calls: list[str]) -> None:
    """Print the results. If possible, run the nodes on a Python that another user can execute."""
    other = use_readable_python() if can_be_another_user() else contextlib.nullcontext()
    with create_targets() as around, other:
        mask(calls)
        print(json.dumps(probe(around)))


if __name__ == "__main__":
    main(sys.argv[1:])
