"""A test for reads whose result no write can explain, which takes one pass and no search.

    1  write(3)
    2  write(4)         invoked after 1 returned
    3  read() -> 3      invoked after 2 returned

A read needs a *source*: an overwrite, or the initial state, that can lead to its result and was not
certainly overwritten before the read began. Here 2 hides the only source. The search would first try
every combination of the earlier operations with unknown outcomes, although none of them matters.

This is Lamport's condition for a regular register ("On interprocess communication", 1986). It is weaker
than linearizability, so a history that passes still needs the search.
"""

from __future__ import annotations

from bisect import bisect_right
from operator import itemgetter

from autograder.checkers.calls import Call
from autograder.checkers.model import ANY, Model, TaggedHook
from autograder.checkers.timeline import FOREVER


def find_stale_read(calls: list[Call], model: Model) -> list[int] | None:
    """Return a counterexample around the first read without a source, as timeline indexes.

    It has the read, the overwrite that hides its sources, and every write that could lead to its result.
    The test relies on `Model.leads` and `Model.anew`, and finds nothing without them.
    """
    if not isinstance(model.leads, TaggedHook) or not model.anew:
        return None
    leads, anew = model.leads.function, model.anew
    # Each source is its first slot, its last slot and the state that it writes.
    sources = [(-1, -1, model.initial)] + [
        (call.first, call.last, call.operation.args[anew[call.operation.name]])
        for call in calls
        if call.operation.name in anew and not call.pure
    ]
    ends = sorted(((last, first) for first, last, _ in sources if last < FOREVER), reverse=True)
    hiding = -1  # the latest invocation among the overwrites that precede the read
    first, last, state = sources[0]  # the source of the previous read, which is the likeliest
    for read in calls:
        if read.operation.name not in model.reads or read.response is ANY:
            continue
        while ends and ends[-1][0] < read.first:
            hiding = max(hiding, ends.pop()[1])
        if last >= hiding and first <= read.last and leads(state, read.response):
            continue
        for at in reversed(range(bisect_right(sources, read.last, key=itemgetter(0)))):
            first, last, state = sources[at]
            if last >= hiding and leads(state, read.response):
                break
        else:
            writes = [each[0] for each in reversed(sources) if leads(each[2], read.response)]
            return [i for i in dict.fromkeys([read.first, hiding, *writes]) if i >= 0]
    return None
