"""A replacement for `subprocess.run([sys.executable, ...])` that imports slow modules only once.

A server imports the modules and forks a process for each command, with that command's directory,
environment and output files. `journeys/test_installed.py` runs commands in new interpreters.
"""

from __future__ import annotations

import atexit
import gc
import importlib
import json
import os
import runpy
import signal
import site
import socket
import subprocess
import sys
import tempfile
from collections.abc import Mapping, Sequence
from functools import cache
from pathlib import Path
from typing import IO, Any

TIME_LIMIT = 600  # seconds


def run_python(
    preload: str,
    arguments: Sequence[str | Path],
    cwd: Path,
    env: Mapping[str, str],
    merge_output: bool = False,
) -> subprocess.CompletedProcess[str]:
    """Run a script, `-m MODULE` or `-c CODE` in a process that has imported the module `preload`."""
    server = _connect(preload)
    with tempfile.NamedTemporaryFile("r") as stdout, tempfile.NamedTemporaryFile("r") as stderr:
        outputs = [stdout.name, stdout.name if merge_output else stderr.name]
        command = {"arguments": arguments, "cwd": cwd.absolute(), "env": env, "outputs": outputs}
        try:
            print(json.dumps(command, default=str), file=server, flush=True)
            code = int(server.readline())
        except BaseException:
            _connect.cache_clear()  # or the next command would get this one's exit code
            raise
        return subprocess.CompletedProcess(arguments, code, stdout.read(), stderr.read())


@cache
def _connect(preload: str) -> IO[str]:
    """Start a server, which exits when this process does."""
    env = {name: value for name, value in os.environ.items() if name != "PYTHONPATH"}
    ours, theirs = socket.socketpair()
    with ours, theirs:
        subprocess.run(
            [sys.executable, "-m", __name__, preload],
            cwd=Path(__file__).parents[2], env=env, stdin=theirs, stdout=theirs, check=True,
        )  # fmt: skip
        connection = ours.makefile("rw")
    atexit.register(connection.close)
    return connection


def _serve(preload: str) -> dict[str, Any]:
    """Fork for each command, and reply with its exit code. Only the forked processes return."""
    if os.fork():  # detaches the server, because some tests look for leftover child processes
        os._exit(0)
    gc.disable()
    importlib.import_module(preload)
    gc.freeze()
    gc.enable()
    for line in sys.stdin:
        if not (child := os.fork()):
            return json.loads(line)
        print(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]), flush=True)
    os._exit(0)


def _run(arguments: list[str], cwd: str, env: dict[str, str], outputs: list[str]) -> None:
    signal.alarm(TIME_LIMIT)
    for descriptor, name in enumerate([os.devnull, *outputs]):
        with open(name, "a+b") as file:
            os.dup2(file.fileno(), descriptor)
    os.chdir(cwd)
    os.environ.clear()
    os.environ.update(env)
    first = cwd if arguments[0] in ("-m", "-c") else os.path.dirname(arguments[0])
    sys.path[:1] = [first, *filter(None, env.get("PYTHONPATH", "").split(os.pathsep))]
    sys.modules.pop("sitecustomize", None)
    site.execsitecustomize()
    match arguments:
        case ["-m", module, *rest]:
            sys.argv = [module, *rest]
            runpy.run_module(module, run_name="__main__", alter_sys=True)
        case ["-c", code, *rest]:
            sys.argv = ["-c", *rest]
            exec(code, {"__name__": "__main__"})
        case _:
            sys.argv = arguments
            runpy.run_path(arguments[0], run_name="__main__")


if __name__ == "__main__":
    _run(**_serve(sys.argv[1]))
