"""How near a report and a page lead to a mutant's edit: `python -m tests.mutants.reach [COUNT] [SEED]`.

No earlier pass is known, so nothing is marked as changed. Only the code panel's links count.
"""

import random
import re
import sys
import tempfile
from collections import Counter
from pathlib import Path

from autograder.grading.progress.changes import Edit
from autograder.report.code_text import fit_excerpt
from autograder.report.states.failed_run import quote_calls
from autograder.report.viewer.code import Role, code_of
from tests.mutants.mutants import DESIGNS, SOLUTIONS, all_mutants, apply, edited_files
from tests.mutants.recorded import failed_run, scene_of

ROWS, COLUMNS, LINKS = 17, 86, 4  # the first two are the usual room in a terminal of 100 by 40


def edited_functions(mutant, files):
    """Return the file and the lines of each function that a mutant edits, or whose constant it edits."""
    new, design = edited_files(mutant, SOLUTIONS), DESIGNS / (mutant.recipe.design or "none")
    old = {f: (design / f if (design / f).exists() else SOLUTIONS / f).read_text() for f in new}
    for name, numbers in Edit(old, new).marks().lines.items():
        lines = dict(enumerate(new[name].splitlines(), 1))
        constants = [m[1] for n in numbers if (m := re.match(r"([A-Z_]+)\b.*=", lines.get(n, "")))]
        wanted = {*numbers, *(n for n in lines if any(each in lines[n] for each in constants))}
        for first, last in files[name].functions if name in files else ():
            if any(first <= n <= last for n in wanted):
                yield name, range(first, last + 1)


def is_quoted(outcome, functions):
    file = ""
    for row in fit_excerpt(quote_calls(outcome), ROWS, COLUMNS).splitlines():
        file = found[1] if (found := re.match(r"at .* in (\S+\.py):", row)) else file
        number = re.match(r">? *(\d+)\|", row)
        if number and any(file == name and int(number[1]) in lines for name, lines in functions):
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


def is_reached(code, functions):
    first, *others = (link for link, _ in code.openings)
    seen, frontier = {first}, {first}
    for _ in range(LINKS + 1):
        frontier = {n for n in frontier if n >= 0 and code.visits[n].call >= 0}
        calls = (code.calls[code.visits[n].call] for n in frontier)
        if any((code.files[e.file].name, range(e.first, e.last + 1)) in functions for e in calls):
            return True
        frontier = {*others, *(each for n in frontier for each in targets(code, n))} - seen
        seen |= frontier
    return False


def main(count=100, seed=1):
    counts = Counter()
    for mutant in random.Random(seed).sample(all_mutants(), count):
        name = mutant.recipe.caught_by[0]
        with tempfile.TemporaryDirectory() as folder:
            root = apply(mutant, SOLUTIONS, Path(folder, "root"))
            outcome = failed_run(mutant.lab, name, root, mutant.recipe.processes)
        if (code := code_of(scene_of(name, outcome))) is None:
            counts["without recorded code"] += 1
            continue
        functions = [*edited_functions(mutant, outcome.states.execution.files)]
        counts["recorded"] += 1
        counts["quoted"] += is_quoted(outcome, functions)
        counts[f"within {LINKS} links"] += is_reached(code, functions)
    print(", ".join(f"{name}: {number}" for name, number in counts.items()))


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
