"""Patches that give an inline node the environment of a node's process, but only while it runs.

Other code keeps the real functions. That includes other threads, because those of a notebook kernel read
the clock at arbitrary times, and each read would advance a node's time. This module is part of the node
library so that its frames, like the library's others, are left out of a program's tracebacks.
"""

from __future__ import annotations

import bdb
import builtins
import cmd
import functools
import gc
import inspect
import sys
import warnings
from collections.abc import Callable
from types import FrameType
from typing import Any

from labs.node.hosts import determinism

AuditHook = Callable[[str, tuple[Any, ...]], None]
# A debugger runs on the node's stack, and needs real input, threads, sockets and sleep.
_DEBUGGERS = ("bdb", "pdb", "pydevd", "_pydev", "debugpy", "IPython.core.debugger")
NATIVE_FILE_EVENTS = ("mmap.__new__", "sqlite3.connect", "fcntl.flock", "fcntl.lockf")
_WATCHED_EVENTS = frozenset(
    {"open", *NATIVE_FILE_EVENTS, *determinism.FILE_EVENTS, *determinism.FORBIDDEN_EVENTS}
)


class DebuggerQuit(SystemExit):
    """The user has quit a debugger inside a node. Neither asyncio nor `except Exception` stops this."""


class InterpreterPatches:
    """The changes that the inline host makes to this process, until `undo`.

    Args:
        current: A function that returns the node that is running in this thread, or None.
        folder: The run's directory.
    """

    def __init__(self, current: Callable[[], Any], folder: str) -> None:
        self._current = current
        self._undo: list[Callable[[], None]] = []
        self.is_collecting = False
        node = determinism.proxy(current)
        warn = vars(warnings)["_warn_unawaited_coroutine"]
        determinism.install(node, self.replace_in_nodes)
        determinism.patch_clocks(node, self.replace_in_nodes)
        self.replace_in_nodes(builtins, "id", lambda thing: current().id_of(thing))
        determinism.forbid_threads(self._forbid)
        determinism.forbid_interactive_calls(self._forbid)
        determinism.install_audit_hook(node, folder, True, self.add_audit_hook)
        self._release_terminal_to_debugger()
        self._end_run_when_debugger_quits()
        self._blame_no_node_for_garbage(warn)

    def replace(self, module: Any, name: str, value: object) -> None:
        """Set an attribute for all code, until `undo`."""
        old = vars(module).get(name, getattr(module, name))
        setattr(module, name, determinism.like_builtin(module, value))
        self._undo.append(lambda: setattr(module, name, old))

    def on_undo(self, action: Callable[[], None]) -> None:
        """Register an action for `undo`, which runs the actions in reverse order."""
        self._undo.append(action)

    def undo(self) -> None:
        """Undo every change."""
        while self._undo:
            self._undo.pop()()

    def replace_in_nodes(self, module: Any, name: str, replacement: Any) -> None:
        """Patch a function to call `replacement` inside a node, and the original everywhere else."""
        real, current = getattr(module, name), self._current

        def call_in_node(*args: Any, **options: Any) -> Any:  # see `determinism.DISPATCHER`
            return (real if current() is None else replacement)(*args, **options)

        if isinstance(replacement, staticmethod):
            self.replace(module, name, staticmethod(call_in_node))
        else:  # a class stays a class, and reads the clock through a patched function
            self.replace(
                module, name, call_in_node if inspect.isroutine(replacement) else replacement
            )

    def _forbid(self, module: Any, name: str, refuse: Callable[..., Any]) -> None:
        real = getattr(module, name)

        def refuse_program(*args: Any, **options: Any) -> Any:
            return (real if in_debugger() else refuse)(*args, **options)

        self.replace_in_nodes(module, name, refuse_program)

    def add_audit_hook(self, hook: AuditHook) -> None:
        """Call a hook for the events of nodes that concern files, processes and sockets."""

        def in_nodes(event: str, args: tuple[Any, ...]) -> None:
            if self._current() is not None and not in_debugger():
                hook(event, args)

        _audit_hooks().append(in_nodes)
        self.on_undo(lambda: _audit_hooks().remove(in_nodes))

    def _release_terminal_to_debugger(self) -> None:
        """Stop capturing a step's output when `pdb` starts, because its prompt would be captured too."""
        initialize, terminal = cmd.Cmd.__init__, sys.stdout

        def release_and_initialize(*args: Any, **options: Any) -> None:
            node = self._current()
            if node is not None and sys.stdout is node.streams[0]:
                sys.stdout = terminal
            initialize(*args, **options)

        self.replace(cmd.Cmd, "__init__", release_and_initialize)

    def _end_run_when_debugger_quits(self) -> None:
        """Raise `DebuggerQuit` on `q`, because the debugger's own exception would look like a bug."""
        set_quit = bdb.Bdb.set_quit

        def end_run(debugger: bdb.Bdb) -> None:
            set_quit(debugger)
            raise DebuggerQuit

        self.replace_in_nodes(bdb.Bdb, "set_quit", end_run)

    def _blame_no_node_for_garbage(self, warn: Callable[[object], None]) -> None:
        """Report no unawaited coroutine that the garbage collector finds: it may be from another run."""
        report = vars(warnings)["_warn_unawaited_coroutine"]

        def track(phase: str, info: object) -> None:
            self.is_collecting = phase == "start"

        def report_unless_garbage(coroutine: object) -> None:
            (warn if self.is_collecting else report)(coroutine)

        gc.callbacks.append(track)
        self.on_undo(lambda: gc.callbacks.remove(track))
        self.replace(warnings, "_warn_unawaited_coroutine", report_unless_garbage)


def in_debugger() -> bool:
    """Return whether the running node's stack, as opposed to the test's, includes a debugger."""
    frame: FrameType | None = sys._getframe()
    while frame is not None:
        module = str(frame.f_globals.get("__name__"))
        if module.startswith(_DEBUGGERS):
            return True
        # Reading `f_code` is slow, because it runs the audit hooks.
        if module.endswith(".inline") and frame.f_code.co_name == "run_as":
            return False
        frame = frame.f_back
    return False


@functools.cache
def _audit_hooks() -> list[AuditHook]:
    """Return the active hooks. Python cannot remove an audit hook, so one permanent hook calls them."""
    hooks: list[AuditHook] = []

    def call_hooks(event: str, args: tuple[Any, ...]) -> None:
        if event in _WATCHED_EVENTS:
            for hook in hooks:
                hook(event, args)

    sys.addaudithook(call_hooks)
    return hooks
