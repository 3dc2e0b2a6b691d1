"""Tests that the wire shows which program is wrong when the student's server and clerk both run."""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.catalog import REPOSITORY
from autograder.cluster import Cluster
from autograder.suites.kv import requirements as req
from autograder.suites.kv.harness import start
from autograder.testing import First, Requirement, is_request
from tests.helpers import run_on, write_root

SERVER, CLERK = "kv/server.py", "kv/clerk.py"
GET = "return self._entries[request.key]"
SLEEP = "await __import__('asyncio').sleep"


@pytest.mark.parametrize(
    ("file", "old", "new", "broken"),
    [
        (SERVER, GET, "return GetOk('A', 1)", req.SAME_STRINGS),
        (CLERK, "return entry.value", "return 'A'", req.SAME_STRINGS),
        (SERVER, GET, "raise PreconditionFailed('no')", req.DOCUMENTED_OUTCOME),
        (SERVER, GET, f"{SLEEP}(99)", req.SERVER_REPLIES),
        (CLERK, "return entry.value, entry.version", f"{SLEEP}(99)", req.FINISHES),
        # In the next three cases, the put raises Maybe.
        (SERVER, "return PutOk()", f"return {SLEEP}(0.3, PutOk())", req.SERVER_REPLIES),
        (SERVER, "request.version != version", "True", req.VERSION_CHECK),
        (CLERK, "  return\n", "  raise Maybe('retried')\n", req.NO_MAYBE_AFTER_SUCCESS),
    ],
)
def test_edited_program_is_blamed(
    file: str, old: str, new: str, broken: Requirement, tmp_path: Path
) -> None:
    async def test(cluster: Cluster) -> None:
        [clerk] = (await start(cluster)).clerks
        cluster.network.rule(First(1, is_request))
        await clerk.must_put("x", "a", 0)
        await clerk.must_get("x", "a", 1)

    files = {name: (REPOSITORY / "solutions" / name).read_text() for name in (SERVER, CLERK)}
    files[file] = files[file].replace(old, new)
    failure = run_on(write_root(tmp_path, files), test, host="inline").failure
    assert failure is not None
    assert (failure.files, failure.expected) == ((file,), broken.expected)
