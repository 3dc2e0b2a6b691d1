"""Tests that run a lab on the student's own earlier labs, and the layer that their failures blame.

A suite normally puts fakes below a lab, so that a bug in an earlier lab costs no points.
`on_own_layers` repeats such a test without changing it: the harness calls `uses_own_layers`, and then
starts the student's Raft where it would start the fake. `own_group.py` has that harness.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Coroutine
from typing import Any
from weakref import WeakSet

from autograder.cluster.runner.decorators import ON_OWN_LAYERS, citations_of
from autograder.cluster.runner.task_report import is_timeout
from autograder.suites.support.marks import needs_virtual_time
from autograder.testing import Cluster, NodeFault, optional
from autograder.verdict import NOT_ATTEMPTED

Test = Callable[[Cluster], Coroutine[Any, Any, None]]
# Each layer's name in messages, and the files that its part of a test needs.
LAYERS = {
    "kv": ("key/value store", ("kv/server.py", "kv/clerk.py")),
    "raft": ("Raft", ("raft/raft.py",)),
    "replicated": ("Rsm", ("replicated/rsm.py",)),
}
# the class in replicated/clerk.py, which one test of `shards` uses
_GROUP = "Your Group is at fault: "
_SOURCE = re.compile(r"\b(\w+)/(\w+)\.py:\d")
_clusters: WeakSet[Cluster] = WeakSet()


def on_own_layers(test: Test) -> Test:
    """Return an optional test that runs `test` with the student's own layers in place of the fakes.

    Assign it to the name of `test` with the suffix `_on_own_layers`, in the same module.
    """

    async def repeated(cluster: Cluster) -> None:
        _clusters.add(cluster)
        await test(cluster)

    repeated.__name__ = test.__name__ + ON_OWN_LAYERS
    repeated.__doc__ = f"On your own lower layers: {test.__doc__}"
    vars(repeated).update(citations=citations_of(test))
    return optional(needs_virtual_time(repeated))


def uses_own_layers(cluster: Cluster) -> bool:
    """Return whether the running test is one that `on_own_layers` has made."""
    return cluster in _clusters


def blame(lab: str) -> str:
    """Return the start of the message for a failure that a lower lab has caused."""
    return f"Your {LAYERS[lab][0]} is at fault: "


def lab_at_fault(message: str) -> str:
    """Return the lower lab that the first line of a failure blames, or ""."""
    starts = {blame(lab): lab for lab in LAYERS} | {_GROUP: "replicated"}
    return next((lab for start, lab in starts.items() if start in message.partition("\n")[0]), "")


class BrokenContract(AssertionError):
    """A failure of a lower layer, which has broken a rule of its own lab."""

    def __init__(self, lab: str, problem: str) -> None:
        super().__init__(blame(lab) + problem)


class Attribution:
    """The function that adds the responsible layer to the message of a failed run.

    Attributes:
        labs: The student's lower labs that the run uses.
        monitored: Those among them whose contracts are checked during the run.
        diagnoses: Functions that describe a lack of progress in a Raft group, or return "". They
            only explain a timeout, so they cannot fail a program that is slow but correct.
    """

    def __init__(self) -> None:
        self.labs: list[str] = []
        self.monitored: list[str] = []
        self.diagnoses: list[Callable[[], str]] = []

    def __call__(self, error: Exception, message: str) -> str:
        if isinstance(error, BrokenContract) or message.startswith(NOT_ATTEMPTED):
            return message
        source = _SOURCE.search(message.partition("\n")[0])
        if source and source[1] in self.labs:
            return (
                _GROUP if source.groups() == ("replicated", "clerk") else blame(source[1])
            ) + message
        if isinstance(error, NodeFault):
            return message
        if not self.monitored:
            lab = self.labs[0]
            return f"{message}\n(This ran on your {lab}/. If it passes on the fake, look first at {lab}/.)"
        causes = (diagnose() for diagnose in self.diagnoses) if is_timeout(error) else ()
        if cause := next(filter(None, causes), ""):
            return f"{blame('raft')}{cause}\nAs a result: {message}"
        names = " and ".join(LAYERS[lab][0] for lab in self.monitored)
        return f"{message}\n(The checks of your {names} found no fault, so look first at this lab.)"


def use_labs(cluster: Cluster, *labs: str, monitored: bool = True) -> Attribution:
    """Declare the student's lower labs that a test is about to start, and fail if one is missing."""
    if not isinstance(attribution := cluster.trace.attribute, Attribution):
        attribution = cluster.trace.attribute = Attribution()
    for lab in (lab for lab in labs if lab not in attribution.labs):
        for file in LAYERS[lab][1]:
            if not (cluster.root / file).is_file():
                raise AssertionError(f"{NOT_ATTEMPTED} {file} is missing")
        attribution.labs.append(lab)
        attribution.monitored += [lab] * monitored
    return attribution
