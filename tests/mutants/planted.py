"""Random mistakes in the alternative solutions, to measure reports on code that they were not made for."""

import random
import shutil
from collections import defaultdict
from contextlib import closing
from pathlib import Path

from autograder.base.catalog import GIVEN
from autograder.base.failure import Kind
from autograder.base.verdict import Verdict
from autograder.cluster.errors import Unsupported
from autograder.cluster.runner.runs import Runner, seeds_for
from autograder.cluster.runner.settings import Settings
from autograder.course.checkoff.mutations import Source
from tests.mutants.mutants import SOLUTIONS
from tests.suites.alternatives import TRIALS

TESTS = defaultdict(lambda: defaultdict(dict))  # by lab, solution and name
for _name, (_design, _lab, _test) in TRIALS.items():
    TESTS[_lab.name][_design][_name.removeprefix(f"{_design.name}-")] = _test


def plant(seed, root: Path):
    """Write a solution of a random lab with one mistake. Return the lab, the solution and the mistake."""
    rng = random.Random(seed)
    lab = rng.choice(sorted(TESTS))
    design = rng.choice(sorted(TESTS[lab]))
    files = {f"{lab}/{path.name}": path.read_text() for path in sorted(design.glob(f"{lab}/*.py"))}
    mistake = rng.choice(
        [m for file, text in files.items() for m in Source(file, text).mutations()]
    )
    for source in (SOLUTIONS, design):
        shutil.copytree(
            source, root, dirs_exist_ok=True, ignore=shutil.ignore_patterns("__pycache__")
        )
    (root / mistake.file).write_text(mistake.apply(files[mistake.file]))
    return lab, design, mistake


def first_failing_test(lab, design, root):
    """Return the name of the first test that fails inline, unless an exception's traceback explains it."""
    with closing(Runner(Settings(root, GIVEN, "inline"))) as runner:
        for name, test in TESTS[lab][design].items():
            try:
                outcome = runner.run_once(test, *seeds_for(name, None, 1))
            except Unsupported:
                continue
            if outcome.verdict is Verdict.FAIL:
                return name if outcome.failure.kind is not Kind.ERROR else None
    return None
