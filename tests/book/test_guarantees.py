"""Every test in the guarantee table exists, passes, and injects the faults claimed for it."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Iterator, Sequence

import pytest

from autograder.catalog import GIVEN, LABS, REPOSITORY
from autograder.cluster.errors import Unsupported
from autograder.cluster.runner.runs import Runner, Settings, Test
from autograder.cluster.trace import Event
from autograder.testing import suite_of
from autograder.verdict import Verdict
from book.figures.guarantees import FAULTS, Claim, cells_of, claims, guarantees
from book.figures.matrix import NONE
from tests.helpers import USUAL_SEED

KEYS = [fault.key for fault in FAULTS]
MAX_NORMAL_DELAY = 1_000  # microseconds that a message can take without an injected delay
SERVERS = ("n", "c", "A", "B", "TC")  # name prefixes of servers and coordinators
CLIENTS = ("p", "w", "m")  # name prefixes of clients, workers and shard controllers

# ---- detecting faults ----------------------------------------------------------------------------


def has(kind: str, *starts: str) -> Callable[[Sequence[Event]], bool]:
    """Return a predicate for an event of this kind at a node with one of the name prefixes."""
    return lambda events: any(e.kind == kind and e.node.startswith(starts or ("",)) for e in events)


def lost(events: Sequence[Event]) -> bool:
    return any(event.kind == "drop" and event.detail == "lost" for event in events)


def duplicated(events: Sequence[Event]) -> bool:
    arrived = Counter(e.message.number for e in events if e.kind == "deliver" and e.message)
    return any(number > 1 for number in arrived.values())


def late(events: Sequence[Event]) -> bool:
    sent = {e.message.number: e.now for e in events if e.kind == "send" and e.message}
    arrived = [(e.message.number, e.now) for e in events if e.kind == "deliver" and e.message]
    return any(now - sent.get(number, now) > MAX_NORMAL_DELAY for number, now in arrived)


def partitioned(events: Sequence[Event]) -> bool:
    """Return whether a partition was installed and a message was lost."""
    return has("cut")(events) and lost(events)


def slow(events: Sequence[Event]) -> bool:
    return has("pause")(events) or has("slow")(events)


def never(events: Sequence[Event]) -> bool:
    """Substitute for the faults that traces do not record."""
    return False


OCCURRED: dict[str, Callable[[Sequence[Event]], bool]] = {
    "loss": lost,
    "duplication": duplicated,
    "delay": late,
    "partition": partitioned,
    "pause": slow,
    "client": has("crash", *CLIENTS),
    "server": has("crash", *SERVERS),
    "power": never,
    "disk": never,
    "clock": has("jump"),
}

# ---- the table -----------------------------------------------------------------------------------


@pytest.mark.parametrize("lab", LABS)
def test_every_cell_has_tests_or_a_reason(lab: str) -> None:
    for cells in cells_of(lab).values():
        assert sorted(cells) == sorted(KEYS)
        assert all(cell.tests or cell.note for cell in cells.values())
        assert all(len(set(cell.tests)) == len(cell.tests) for cell in cells.values())


def test_every_test_is_in_its_suite() -> None:
    missing = {
        (claim.lab, claim.test) for claim in claims() if claim.test not in suite_of(claim.lab)
    }
    assert not missing


@pytest.fixture(scope="module")
def runners() -> Iterator[list[Runner]]:
    """Yield runners for the reference: the fast inline host, and one that can kill a node mid-step."""
    root = REPOSITORY / "solutions"
    created = [Runner(Settings(root, GIVEN, host)) for host in ("inline", "process")]
    yield created
    for runner in created:
        runner.close()


@pytest.mark.parametrize(("lab", "test"), sorted({(claim.lab, claim.test) for claim in claims()}))
def test_claimed_faults_occur(runners: list[Runner], lab: str, test: str) -> None:
    """Each claimed fault appears in the trace, unless the table marks it as `unseen`."""
    test_claims = [claim for claim in claims() if (claim.lab, claim.test) == (lab, test)]
    assert any(claims_hold(test_claims, runner, suite_of(lab)[test]) for runner in runners), (
        test_claims
    )


def claims_hold(test_claims: list[Claim], runner: Runner, test: Test) -> bool:
    """Run a test, assert that it passes, and return whether its trace matches the claims."""
    try:
        outcome = runner.run_once(test, USUAL_SEED)
    except Unsupported:
        return False
    assert outcome.verdict is Verdict.PASS, outcome.seen
    return all(
        OCCURRED[each.fault](outcome.trace.events) is not bool(each.unseen) for each in test_claims
    )


# ---- rendering -----------------------------------------------------------------------------------


def page() -> str:
    """Return the HTML of the overview and of every lab's section."""
    return "".join(guarantees(lab).html for lab in (None, *LABS))


def test_every_link_has_a_target() -> None:
    ids = re.findall(r' id="([^"]+)"', page())
    assert len(set(ids)) == len(ids)
    assert set(re.findall(r'href="#([^"]+)"', page())) <= set(ids)


def test_published_anchors_still_exist() -> None:
    """Other sites may link to these anchors."""
    names = {"mapreduce", "the-key-value-store", "the-lock", "the-lease", "exactly-once"}
    titles = re.findall(r'<h2 id="([^"]+)"', page())
    assert names | {"storage", "gossip"} <= {*titles}


def test_every_cell_has_a_unique_accessible_label() -> None:
    cells = re.findall(r'<td class="(shown|none)"><a [^>]*aria-label="([^"]+)"', guarantees().html)
    assert len(cells) == len(FAULTS) * sum(len(cells_of(lab)) for lab in LABS)
    assert all((kind == "none") == label.startswith(NONE) for kind, label in cells)
    assert len({label for _, label in cells}) == len(cells)
