"""How near a report and a page lead to a random mistake: `python -m tests.mutants.reach [COUNT] [SEED]`.

No earlier pass is known, so nothing is marked as changed. Only the code panel's links count.
"""

import multiprocessing
import re
import resource
import sys
import tempfile
from collections import Counter
from contextlib import redirect_stdout
from pathlib import Path

from autograder.report.code_text import fit_excerpt
from autograder.report.states.failed_run import quote_calls
from autograder.report.viewer.code import Role, code_of
from tests.mutants.planted import first_failing_test, plant
from tests.mutants.recorded import failed_run, scene_of

ROWS, COLUMNS, LINKS = 17, 86, 4  # the first two are the usual room in a terminal of 100 by 40
SECONDS, BYTES = 20, 4 << 30  # for one mistake, which may be an infinite loop


def is_quoted(outcome, file, lines):
    quoted = ""
    for row in fit_excerpt(quote_calls(outcome), ROWS, COLUMNS).splitlines():
        quoted = found[1] if (found := re.match(r"at .* in (\S+\.py):", row)) else quoted
        if (number := re.match(r">? *(\d+)\|", row)) and quoted == file and int(number[1]) in lines:
            return True
    return False


def shown_with(code, index):
    """Yield the visits whose values the page shows with one: a single pass through its call."""
    here = code.visits[index]
    own = [n for n, each in enumerate(code.visits) if each.call == here.call]
    for direction, others in ((-1, own[: own.index(index)][::-1]), (1, own[own.index(index) :])):
        line = here.first
        for n in others:
            if (code.visits[n].first - line) * direction >= (direction < 0):
                line = code.visits[n].first
                yield n


def targets(code, index):
    def target(link, is_sent=False):
        if link >= -1 or (message := code.messages.get(-2 - link)) is None:
            return link
        request = code.messages.get(message.request)
        source = request.sender if request and message.sender < 0 else message.sender
        return message.handler if is_sent else source

    yield target(code.calls[code.visits[index].call].cause)
    for each in shown_with(code, index):
        values = code.visits[each].values
        yield from (target(values[n + 3], values[n] == Role.SENT) for n in range(0, len(values), 5))


def is_reached(code, file, lines):
    first, *others = (link for link, _ in code.openings)
    seen, frontier = {first}, {first}
    for _ in range(LINKS + 1):
        frontier = {n for n in frontier if n >= 0 and code.visits[n].call >= 0}
        calls = (code.calls[code.visits[n].call] for n in frontier)
        if any(code.files[each.file].name == file and each.first in lines for each in calls):
            return True
        frontier = {*others, *(each for n in frontier for each in targets(code, n))} - seen
        seen |= frontier
    return False


def measure(seed, root, results):
    """Plant a mistake, and report the words that apply to it."""
    resource.setrlimit(resource.RLIMIT_CPU, (SECONDS, SECONDS))
    resource.setrlimit(resource.RLIMIT_AS, (BYTES, BYTES))
    lab, design, mistake = plant(seed, root)
    with redirect_stdout(None):
        if (name := first_failing_test(lab, design, root)) is None:
            results.put(["passes or raises"])
            return
        outcome = failed_run(lab, name, root)
    code = code_of(scene_of(name, outcome))
    place = mistake.file, range(mistake.function.lineno, mistake.function.end_lineno + 1)
    found = {
        "fails a check": True,
        "quoted": is_quoted(outcome, *place),
        f"within {LINKS} links": code is not None and is_reached(code, *place),
    }
    results.put([word for word, applies in found.items() if applies])


def main(count=400, first=0):
    counts, context = Counter(), multiprocessing.get_context("fork")
    results = context.SimpleQueue()
    for seed in range(first, first + count):
        with tempfile.TemporaryDirectory() as folder:
            child = context.Process(target=measure, args=(seed, Path(folder, "root"), results))
            child.start()
            child.join()
        counts.update(["unfinished"] if results.empty() else results.get())
    print(", ".join(f"{name}: {number}" for name, number in counts.items()))


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
