"""Tests that run a lab on the student's own earlier labs, and the layer that their failures blame.

A suite normally puts fakes below a lab, so that a bug in an earlier lab costs no points.
`on_own_layers` repeats such a test without changing it: the harness calls `uses_own_layers`, and then
starts the student's Raft where it would start the fake. `own_group.py` has that harness.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Coroutine
from functools import partial
from typing import Any, NamedTuple
from weakref import WeakSet

from msgspec.structs import replace

from autograder.base.verdict import NOT_ATTEMPTED
from autograder.cluster.runner.decorators import ON_OWN_LAYERS, citations_of
from autograder.cluster.runner.diagnosis import diagnose
from autograder.cluster.runner.ending import failure_message
from autograder.cluster.runner.task_report import is_timeout
from autograder.cluster.runner.violation import (
    attach_record,
    explained,
    mistake_then_symptom,
    record_of,
)
from autograder.suites.support.marks import needs_virtual_time
from autograder.testkit import Cluster, Failure, Kind, NodeFault, Violation, optional

Test = Callable[[Cluster], Coroutine[Any, Any, None]]
# Each layer's name in messages, and the files that its part of a test needs.
LAYERS = {
    "kv": ("key/value store", ("kv/server.py", "kv/clerk.py")),
    "raft": ("Raft", ("raft/raft.py",)),
    "replicated": ("Rsm", ("replicated/rsm.py",)),
}
# A group of one needs hardening. A group of two also stops when one server crashes, as tests expect.
MIN_OWN_SERVERS = 2
_GROUP_FILE = "replicated/clerk.py"  # one test of `shards` uses its class `Group`
_SOURCE = re.compile(r"\b((\w+)/\w+\.py):\d")  # the location of a node's exception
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


def lower_lab(failure: Failure | None, lab: str) -> str:
    """Return the lab below `lab` that has all the files that a failure blames, or ""."""
    labs = {file.partition("/")[0] for file in failure.files} if failure else set()
    return labs.pop() if len(labs) == 1 and labs <= LAYERS.keys() - {lab} else ""


class BrokenContract(Violation):
    """A failure of a lower layer, made from the error of the check that has found it."""

    def __init__(self, lab: str, error: Exception, file: str = "") -> None:
        name, files = LAYERS[lab]
        super().__init__(f"Your {'Group' if file == _GROUP_FILE else name} is at fault: {error}")
        failure = record_of(error) or Failure(Kind.ERROR, at_fault=getattr(error, "node", ""))
        attach_record(self, replace(failure, files=(file,) if file else files))


class Stall(NamedTuple):
    """A description of a Raft group's lack of progress, and the servers that it concerns."""

    sentence: str
    involved: list[str]


class Attribution:
    """The diagnosis that adds the responsible layer to a failure. The rule and the kind stay the check's.

    Attributes:
        labs: The student's lower labs that the run uses.
        monitored: Those among them whose contracts are checked during the run.
        diagnoses: Functions that find a lack of progress in a Raft group, or return None. They
            only explain a timeout, so they cannot fail a program that is slow but correct.
    """

    def __init__(self, cluster: Cluster) -> None:
        self.labs: list[str] = []
        self.monitored: list[str] = []
        self.diagnoses: list[Callable[[], Stall | None]] = []
        self._cluster = cluster

    def __call__(self, error: Exception) -> None:
        """Remember the run's own error, and attribute it once the lab's diagnoses have had their turn."""
        self._cluster.trace.diagnoses.append(partial(self._attribute, error))

    def _attribute(self, error: Exception, cause: Exception) -> Exception | None:
        record = record_of(error)
        if isinstance(error, BrokenContract) or (record and record.missing_file):
            return error
        source = _SOURCE.search(str(error).partition("\n")[0])
        if source and source[2] in self.labs:
            return BrokenContract(source[2], self._restate(error), source[1])
        if record and record.rule and record.rule.lab in self.labs:
            return BrokenContract(record.rule.lab, error)
        if isinstance(cause, NodeFault):
            return None
        if not self.monitored:
            lab = self.labs[0]
            return self._restate(
                cause,
                f"(This ran on your {lab}/. If the tests of {lab} pass, look first at this lab.)",
            )
        stalls = (find() for find in self.diagnoses) if is_timeout(error) else ()
        if stall := next(filter(None, stalls), None):
            message = mistake_then_symptom(stall.sentence, failure_message(error))
            return BrokenContract("raft", explained(error, message, (), involved=stall.involved))
        names = " and ".join(LAYERS[lab][0] for lab in self.monitored)
        return self._restate(
            cause, f"(The checks of your {names} found no fault, so look first at this lab.)"
        )

    def _restate(self, error: Exception, note: str = "") -> Violation:
        """Return a copy of an error with its complete record, and with a line added to its message."""
        message = f"{failure_message(error)}\n{note}".rstrip()
        restated = Violation(message, getattr(error, "evidence", ()), getattr(error, "cycle", ()))
        return restated.with_record(diagnose(self._cluster, error))


def use_labs(cluster: Cluster, *labs: str, monitored: bool = True) -> Attribution:
    """Declare the student's lower labs that a test is about to start, and fail if one is missing."""
    diagnoses = cluster.trace.diagnoses
    attribution = next((each for each in diagnoses if isinstance(each, Attribution)), None)
    if attribution is None:
        diagnoses.insert(0, attribution := Attribution(cluster))
    for lab in (lab for lab in labs if lab not in attribution.labs):
        for file in LAYERS[lab][1]:
            if not (cluster.root / file).is_file():
                record = Failure(Kind.UNCLASSIFIED, missing_file=file)
                raise Violation(f"{NOT_ATTEMPTED} {file} is missing").with_record(record)
        attribution.labs.append(lab)
        attribution.monitored += [lab] * monitored
    return attribution
