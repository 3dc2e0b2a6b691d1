"""Helpers for working on a lab in its Jupyter notebook.

Each lab's notebook starts with these lines::

    %load_ext autograder.notebook
    from autograder.notebook import check, open_lab

    open_lab("kv")

You write your code in `%%labfile` cells, or edit the `.py` files in the lab's directory, and call
`check` to test it. These helpers run only in your own kernel. Grading tests your code without
running the notebook.
"""

from __future__ import annotations

import pathlib
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from autograder.cluster.runner.variants import Test
    from autograder.explorer.report import Exploration
    from autograder.explorer.scenario import Scenario

__all__ = ["check", "demo", "explore", "load_ipython_extension", "open_lab", "play", "proxy"]


def open_lab(lab: str) -> None:
    """Choose the directory of a lab's files for cells, checks and imports, and change to it.

    For "kv", that is the current directory if it is named `kv`, or else `kv` next to your other labs,
    or else `labs/kv`. If the lab's files are not there yet, this adds the stubs, the provided files and
    the handout. The choice lasts until the kernel restarts, even after `%cd`.

    Args:
        lab: The lab's name, such as "kv".

    Raises:
        CannotCheck: If the lab does not exist, or its directory cannot be created.
    """
    from autograder.grading.notebook.kernel import current_shell
    from autograder.grading.notebook.lab_directory import choose_directory, require_lab

    choose_directory(require_lab(lab))
    if shell := current_shell():
        load_ipython_extension(shell)


def check(
    lab: str,
    part: str = "",
    *,
    tests: Sequence[str] = (),
    pictures: str = "",
    seed: int | None = None,
    seeds: int | None = None,
    output: bool = False,
) -> None:
    """Run a lab's tests on your files and display the results.

    The tests run on the files on disk, so run a `%%labfile` cell after you edit it. Only while a
    file is still the stub does its saved cell count instead, as it would in a submission.
    Without `open_lab`, the working directory must be the lab's directory or contain your labs.

    A notebook shows the score, a line for each problem, and the clearest failure with your code. Click
    the score to see every test. With ipywidgets, you can also select another failure, rerun the failed
    tests and try more seeds. Outside a notebook, the results are printed as text. The tests run in a
    separate process, and interrupting the kernel stops them.

    Args:
        lab: The lab's name, such as "kv".
        part: A test module, such as "losses" for `test_losses.py`, or a substring of test names,
            such as "lost_reply". "own_layers" runs the group tests on your own lower layers.
        tests: Full test names, as an alternative to `part`. A cell that uses this is not graded.
            With neither `part` nor `tests`, the whole suite runs.
        pictures: A directory in which to save the debugger's page of each failure. The debugger
            in the cell has room for only the last steps of a long run.
        seed: The seed of each test's first run, such as the `--seed` of a failure.
        seeds: The number of runs per test. The default is 3, or 1 with `seed`. Long tests run a third
            as often.
        output: Whether to show the last 200 lines that the nodes printed in the first run of each
            passing test.

    Raises:
        ChecksFailed: If a selected test does not pass, unless it is optional. The message
            describes the clearest failure for Validate, nbclient and nbval. In an open notebook,
            the exception stops *Run All Cells*, but does not display the failure again.
        CannotCheck: If the lab or the selected tests do not exist, both `part` and `tests` are
            given, a seed or the working directory is wrong, or the test process crashes.
        KeyboardInterrupt: If the run is interrupted.

    Example:
        >>> check("kv", "losses")  # doctest: +SKIP
        >>> check("lock", tests=["test_many_clients"], seeds=30)  # doctest: +SKIP
    """
    from autograder.grading.notebook.live_checks import show_checks

    names = [tests] if isinstance(tests, str) else tests
    show_checks(lab, part, names, str(pictures), seed, seeds, output)


def demo(scenario: Test, *, messages: bool = False, seed: int = 1) -> None:
    """Run a scenario on your files, and print its clients' results, its crashes and all `print` output.

    A demo earns no points, and prints a failure instead of raising it. It stops after 90 s of virtual
    time, or at an infinite loop in your files. On Windows, interrupt the kernel to stop such a loop.

    Args:
        scenario: A coroutine function that takes a `Cluster`, like a test.
        messages: Whether to print each message too.
        seed: The seed of all random choices.
    """
    from autograder.grading.notebook.demos import show_demo

    show_demo(scenario, messages, seed)


def proxy(client: Any, *args: Any) -> Any:
    """Return an object through which a demo calls your client's methods, as an application would.

    Your object runs in a client process. A method of the proxy takes the same arguments, by position,
    and returns the same result or raises the same `RPCError`. If the demo does not catch that
    exception, it stops. The proxy also has the client's `id`, and its process as `member`.

    Import a lab's own errors from its provided file, as in `from labs.kv.messages import Maybe`. With
    the prefix `labs.`, that works in any notebook and in the browser.

    Args:
        client: A `Session`, or a harness's handle of a client, such as `store.clerks[0]`.
        *args: Arguments to put first in every call. A client of the lab `lock` has a `Lock` for
            each name, so `proxy(client, "lane")` is its `Lock` with the name "lane".

    Raises:
        TypeError: If `client` is not a client.

    Example:
        >>> async def create(cluster):  # doctest: +SKIP
        ...     store = await kv.start(cluster)
        ...     clerk = proxy(store.clerks[0])
        ...     try:
        ...         await clerk.put("x", "a", 0)
        ...     except Maybe:
        ...         value, version = await clerk.get("x")
    """
    from autograder.grading.notebook.proxies import Proxy

    return Proxy(client, args)


def play(lab: str, *, seed: int | None = None, challenge: str = "") -> None:
    """Open a stage on which you send requests, cause faults and move time, and watch your code react.

    A game earns no points, and shows a failure instead of raising it. After you edit a file, the same
    moves run on the new code. Calling `play` again keeps the lab's game. It needs the package anywidget,
    and otherwise shows a recording. Your files run without a sandbox, so use this only on your own code.

    Args:
        lab: The name of a main lab, such as "raft".
        seed: The seed of all random choices. The default is the current game's seed, or 1 at first.
        challenge: The name of a challenge or suggestion to select, such as "stale-leader".

    Raises:
        CannotCheck: If the lab has no game or no such challenge, or the seed or the working directory
            is wrong.
    """
    from autograder.grading.notebook.live_play import show_game

    show_game(lab, seed, challenge)


def explore(
    lab: str | Scenario,
    scenario: str = "",
    *,
    faults: int | None = None,
    seconds: float = 10.0,
    random: bool = True,
    replay: str | None = None,
    seed: int = 1,
    root: str | pathlib.Path | None = None,
) -> Exploration:
    """Find the fewest faults that break your program in a small scenario, as `autograder explore` does.

    End a cell with this call to see the result. It earns no points, and a counterexample does not
    raise an exception. Your files run inside the kernel, without a sandbox, so use this only on your
    own code. If you interrupt the kernel, it returns the result so far.

    Args:
        lab: The lab's name, such as "kv", or your own function with the decorator `scenario`.
        scenario: The name of one of the lab's scenarios. The default is its first.
        faults: Every schedule with up to this many faults is tried. The default is the scenario's.
        seconds: The time budget.
        random: Whether to spend the remaining time on random schedules with more faults.
        replay: A schedule to run instead of searching, as printed with a counterexample. Its log
            is printed too.
        seed: The seed of the replayed run.
        root: The solution directory. The default is the one that contains the lab's directory.

    Raises:
        CannotExplore: If the lab, the scenario or the directory does not exist, or an argument is
            invalid.

    Example:
        >>> explore("kv", faults=3, seconds=60)  # doctest: +SKIP
    """
    from autograder.grading.notebook.live_explore import show_exploration

    return show_exploration(lab, scenario, root, faults, seconds, random, replay, seed)


def load_ipython_extension(shell: Any) -> None:
    """Add the magics `%%labfile` and `%keep`, and let cells import the labs' modules.

    IPython calls this function for `%load_ext autograder.notebook`. A cell that starts with
    `%%labfile server.py` then saves its text as that file. If you edited the file elsewhere, the cell
    never overwrites it:

    - If the cell is still the stub, it does nothing.
    - Otherwise it shows the difference and fails. Press a button, or run `%keep file server.py` or
      `%keep cell server.py`. The other version goes to a backup such as `server.py.backup-1`.

    `%%writefile` follows the same rule for Python files. An import such as
    `from kv.server import KVServer` gets the file's current code each time that you run it.

    Args:
        shell: The running IPython shell.
    """
    from autograder.grading.notebook.file_cells import install_magics, take_stock
    from autograder.grading.notebook.imports import install_imports
    from autograder.grading.notebook.lab_directory import lab_directory
    from autograder.grading.notebook.ungraded_cells import skip_when_validating

    install_magics(shell)
    install_imports(shell, lab_directory())
    take_stock(lab_directory())
    skip_when_validating(shell, lab_directory())
