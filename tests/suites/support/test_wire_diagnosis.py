"""Tests that the wire shows which program is wrong when the student's server and clerk both run."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.cluster import Cluster
from autograder.report.failure_text import observed_text
from autograder.suites.kv import requirements as req
from autograder.suites.kv.harness.store import start
from autograder.suites.lock import requirements as lock
from autograder.testing import First, Kind, Requirement, is_request, suite_of
from tests.helpers import run_on, write_root
from tests.mutants.mutants import SOLUTIONS, apply, mutants_of

SERVER, CLERK = "kv/server.py", "kv/clerk.py"
GET = "return self._entries[request.key]"
SLEEP = "await __import__('asyncio').sleep"


@pytest.mark.parametrize(
    ("file", "old", "new", "broken"),
    [
        (SERVER, GET, "return GetOk('A', 1)", req.CURRENT_ENTRY),
        (CLERK, "return entry.value", "return 'A'", req.CURRENT_ENTRY),
        (SERVER, GET, "raise PreconditionFailed('no')", req.DOCUMENTED_OUTCOME),
        (SERVER, GET, f"{SLEEP}(99)", req.FINISHES),
        (CLERK, "return entry.value, entry.version", f"{SLEEP}(99)", req.FINISHES),
        # In the next three cases, the put raises Maybe.
        (SERVER, "return PutOk()", f"return {SLEEP}(0.3, PutOk())", req.NO_NEEDLESS_MAYBE),
        (SERVER, "request.version != version", "True", req.VERSION_CHECK),
        (CLERK, "  return\n", "  raise Maybe('retried')\n", req.NO_NEEDLESS_MAYBE),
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


LOCK = "lock/lock.py"
SEED = 251094126147090  # with which the unreliable network loses a put that is then rejected
PUT, FREE = "await self._try_put(self._holder_id, version)", "self._try_put(_FREE, version)"
TRUST_MAYBE = """try:
                    await self._clerk.put(self._name, self._holder_id, version)
                except PreconditionFailed:
                    continue
                except Maybe:
                    pass
                self._held = version + 1
                return"""
FACTS = {
    "missing_key": (
        SERVER,
        "if entry is None and",
        "self._entries.setdefault(request.key, GetOk('', 0))\n        if entry is None and",
        "for this key, latest first:\nc1's put('x', 'a', 1): KeyDoesNotExist",
    ),
    "clients_race_on_one_key": (
        SERVER,
        "version + 1",
        "version + 1 + (request.key == 'race 1')",
        "Accepted puts: 1 of this key, 5 of all keys",
    ),
    "many_want_a_lost_lease": (
        "lease/lease.py",
        "version != seen_version",
        "seen_version is None",
        "had stored as version 4, 0.201 s earlier",
    ),
    "killed_clients": (
        CLERK,
        "except CallTimeout:",
        f"except RPCError:\n                {SLEEP}(0.5)",
        "received KeyDoesNotExist.",
    ),
    "killed_holder": (LOCK, "holder == _FREE", "holder == _FREE or version", "on version 1: PutOk"),
    "failing": (
        "storage/file.py",
        "file.fsync()",
        "pass",
        "append store.json.new; replace store.json.new to store.json; sync the directory.",
    ),
    "power_lost_at_every_moment": (
        "storage/file.py",
        "file.fsync()",
        "pass",
        "bytes of store.json)",
    ),
    "pace": (
        CLERK,
        "request = Put",
        f"{SLEEP}(0.1); request = Put",
        "100.0 ms in the clerk before",
    ),
    "acquire_was_refused": (LOCK, PUT, TRUST_MAYBE, "raised Maybe. It then returned"),
    "own_store_and_an_unreliable_network_without_fallback": (
        LOCK,
        PUT,
        TRUST_MAYBE,
        "must raise Maybe",
    ),
    "nested": (
        LOCK,
        f"await {FREE}",
        f"self._task = asyncio.create_task({FREE})",
        "after that release had already returned",
    ),
    "wait_given_up": (LOCK, "uuid4().hex", "'me'", "after reading 'me', which"),
    "acquire_and_release": (LOCK, "put(_FREE", "put(self._holder_id", "left the value unchanged"),
    "strange_requests": (
        "exactly_once/server.py",
        "if last is not None and",
        "if False and",
        "(old)",
    ),
    "full": (
        "storage/file.py",
        " entries = {**",
        " entries = self._entries = {**",
        "raised Unavailable",
    ),
}


@pytest.mark.parametrize("test", FACTS)
def test_message_has_the_decisive_fact_and_no_provoked_warning(test: str, tmp_path: Path) -> None:
    file, old, new, fact = FACTS[test]
    lab, path = file.partition("/")[0], tmp_path / file
    for name in {"kv", lab}:
        shutil.copytree(REPOSITORY / "solutions" / name, tmp_path / name)
    path.write_text(path.read_text().replace(old, new))
    outcome = run_on(tmp_path, suite_of(lab, optional=True)[f"test_{test}"], SEED, host="inline")
    assert fact in outcome.seen
    assert outcome.failure is not None
    assert not outcome.failure.warning


READ = "if version and (await self.get(key))[1] != version: raise PreconditionFailed('no')"
READS_FIRST = CLERK, "request = Put", f"{READ}\n        request = Put"
FIVE_TRIES = CLERK, "TIMEOUT\n        while True", "TIMEOUT\n        for _ in range(5)"
REPEATS_PUT = LOCK, "Failed:\n                return", f"Failed:\n                {SLEEP}(POLL)"
GUESSES = (
    CLERK,
    "request = Put",
    "if version: raise PreconditionFailed('no')\n        request = Put",
)


@pytest.mark.slow_variations
@pytest.mark.parametrize(
    ("edit", "test", "kind", "rule", "fact"),
    [
        (READS_FIRST, "overtaken_put", Kind.DEVIATION, req.MAYBE, "sent no Put"),
        (READS_FIRST, "lost_reply", Kind.DEVIATION, req.MAYBE, "sent a Get"),
        (GUESSES, "lost_reply", Kind.SAFETY, req.OUTCOMES, "sent no Put"),
        (
            (LOCK, PUT, f"{PUT}; {SLEEP}(4.5)"),
            "pace",
            Kind.COST,
            lock.POLLING,
            "that acquire returned",
        ),
        (FIVE_TRIES, "silent_server_is_not_hammered", Kind.ERROR, None, "1 to 5 each"),
        (REPEATS_PUT, "nested", Kind.PROGRESS, lock.PROGRESS, "PreconditionFailed (2"),
    ],
)
def test_only_a_broken_rule_is_cited(edit, test, kind, rule, fact, tmp_path):
    file, old, new = edit
    lab, path = file.partition("/")[0], tmp_path / file
    for name in {"kv", lab}:
        shutil.copytree(REPOSITORY / "solutions" / name, tmp_path / name)
    path.write_text(path.read_text().replace(old, new))
    outcome = run_on(tmp_path, suite_of(lab)[f"test_{test}"], SEED, host="inline")
    assert (outcome.failure.kind, outcome.failure.rule) == (kind, rule)
    assert fact in observed_text(outcome.seen, outcome.failure)


@pytest.mark.parametrize(
    "test", ["busy_server", "clerks_of_one_node_are_apart", "server_is_heard_and_does_not_hear"]
)
def test_maybe_after_put_ok_passes_tests_of_other_subjects(test, tmp_path):
    [mutant] = [each for each in mutants_of("kv") if each.name == "maybe_for_a_retry_that_is_done"]
    root = apply(mutant, SOLUTIONS, tmp_path / "root")
    assert (
        run_on(root, suite_of("kv", optional=True)[f"test_{test}"], SEED, host="inline").seen == ""
    )


def test_a_final_read_takes_no_points_for_another_rule(tmp_path):
    [mutant] = [each for each in mutants_of("kv") if each.name == "refused_put_is_written"]
    root = apply(mutant, SOLUTIONS, tmp_path / "root")
    outcome = run_on(root, suite_of("kv")["test_pace"], SEED, host="inline")
    assert outcome.is_excused
    assert (outcome.failure.kind, outcome.failure.rule) == (Kind.SAFETY, req.CONDITIONAL_PUTS)
