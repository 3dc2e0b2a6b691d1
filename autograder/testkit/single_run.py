"""One run of a test, outside pytest."""

from pathlib import Path

from autograder.base.catalog import GIVEN
from autograder.cluster.runner.cpu_affinity import CAN_FORK
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.recording import with_states
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import CLOCKS, Settings
from autograder.cluster.runner.variants import Test


def run_test(
    test: Test, root: str | Path, *, seed: int = 1, host: str = "process", states: bool = False
) -> Outcome:
    """Run a test with one seed and return its outcome. A failing test does not raise an exception.

    Args:
        test: A coroutine function that takes a `Cluster`.
        root: The solution directory, such as `labs`. Programs such as `"kv/server.py:KVServer"`
            are relative to it.
        seed: The seed of all random choices. In virtual time, the same seed repeats the same run.
        host: How nodes run, as with `pytest --host`. `"process"` gives each node its own process,
            as grading does. `"inline"` runs the nodes in this process without a sandbox, and is
            always used where there is no `fork`, as in a browser. `"thread"` and `"command"` run
            in real time.
        states: Whether to run the test a second time, and record the nodes' fields in `Outcome.states`.

    Raises:
        NotADirectoryError: If `root` is not a directory.
        ValueError: If there is no such host.
    """
    if not Path(root).is_dir():
        raise NotADirectoryError(f"the solution directory {root} is not a directory")
    if host not in CLOCKS:
        raise ValueError(f"unknown host {host!r}; expected one of {', '.join(CLOCKS)}")
    host = host if CAN_FORK else "inline"
    runner = Runner(Settings(Path(root).resolve(), GIVEN, host, CLOCKS[host][0]))
    try:
        outcome = runner.run_once(test, seed)
        return with_states(runner, test, outcome, around=None) if states else outcome
    finally:
        runner.close()
