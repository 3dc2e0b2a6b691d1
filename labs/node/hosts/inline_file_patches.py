"""Patches that send an inline node's calls to its `NodeFiles`. All other code keeps the real functions."""

from __future__ import annotations

import atexit
import builtins
import errno
import glob
import io
import os
import re
import shutil
import stat
import sys
import tempfile
from collections.abc import Callable
from functools import partial
from typing import Any, Protocol

from labs.node.hosts.determinism import FILE_EVENTS, WRITE_FLAGS
from labs.node.hosts.error_reports import Roots
from labs.node.hosts.inline_files import NodeFiles, fail
from labs.node.hosts.portable import is_program_call, salted_hash
from labs.node.hosts.shared_interpreter import NATIVE_FILE_EVENTS, InterpreterPatches, in_debugger

# These fail outside the shared directory, as they do in the sandbox.
_CHANGING = "rmdir remove unlink rename replace link symlink truncate chmod chown utime mkfifo"
_OTHERS = """stat lstat fstat access listdir scandir dup close fsync fdatasync lseek read pread write
    pwrite writev pwritev ftruncate fchmod"""
_FILE_PARAMETERS = ("path", "file", "src", "fd")
_SYSTEM_TEMPORARY = ("/tmp", "/var/tmp", "/usr/tmp")  # a process tries these first, in vain
# SQLite's temporary databases, and source names such as "<string>". Python tries to open the latter at
# each syntax error, including those that `traceback` catches while it formats another exception.
_NOT_A_FILE = re.compile(r"|:memory:|<.*>")


class SharingNode(Protocol):
    """The parts of a node that the patches use."""

    files: NodeFiles
    roots: Roots
    hash_salt: int
    temporary_directory: str | None

    def request(self, verb: str, *args: Any) -> Any:
        """See `FileHost`."""

    def repeatable_id(self, thing: object) -> int:
        """Return a replacement for `id(thing)` that is the same when the program runs again."""


class FilePatches:
    """The patches for one run.

    Args:
        patches: The record that undoes them.
        current: A function that returns the node whose program is running in this thread, or None.
    """

    def __init__(
        self, patches: InterpreterPatches, current: Callable[[], SharingNode | None]
    ) -> None:
        self._patches, self._current = patches, current
        if not hasattr(os, "link"):  # as in a browser, but a correct program may use it
            vars(os)["link"] = lambda *args, **options: fail(errno.ENOSYS)
            patches.on_undo(partial(delattr, os, "link"))
        for name in _CHANGING.split():
            self._redirect(os, name, name, lambda *args, **options: True)
        for name in _OTHERS.split():
            self._redirect(os, name, name)
        self._redirect(os, "mkdir", "mkdir", lambda path, *_, **__: not os.path.exists(path))
        self._redirect(os, "open", "open", lambda path, flags, *_, **__: flags & WRITE_FLAGS)
        for module in (builtins, io):
            self._redirect(module, "open", "open_file", _mode_writes)
        self._update_saved_references()
        self._avoid_native_shortcuts()
        self._in_nodes(tempfile, "_candidate_tempdir_list", _temporary_candidates)
        self._in_nodes(tempfile, "_gettempdir", _temporary_directory)
        self._in_programs(builtins, "hash", _salted_hash)
        self._in_programs(builtins, "id", lambda node, thing: node.repeatable_id(thing))
        self._in_programs(atexit, "register", lambda node, function, *args, **options: function)
        for name in ("copymode", "copystat"):  # a suite's program may wrap them, as in a process
            patches.replace(shutil, name, getattr(shutil, name))
        patches.add_audit_hook(self._refuse_native_access)

    def _redirect(
        self, module: Any, name: str, method: str, writes: Callable[..., object] | None = None
    ) -> None:
        """Use a node's `method` for shared files, and for others if `writes` accepts the arguments."""
        if not hasattr(module, name):
            return
        real, current, patches = getattr(module, name), self._current, self._patches

        def dispatch(*args: Any, **options: Any) -> Any:
            if (node := current()) is None:
                return real(*args, **options)
            if args and method in ("fsync", "fdatasync") and hasattr(args[0], "fileno"):
                args = (args[0].fileno(),)
            file = next(iter([*args, *(options[n] for n in _FILE_PARAMETERS if n in options)]), ".")
            is_redirected = node.files.is_shared(file) or (
                writes is not None
                and not (patches.is_collecting or isinstance(file, int) or str(file) == os.devnull)
                and writes(*args, **options)
            )
            function = getattr(node.files, method) if is_redirected and not in_debugger() else real
            return function(*args, **options)

        patches.replace(module, name, dispatch)

    def _in_nodes(self, module: Any, name: str, replacement: Callable[..., Any]) -> None:
        """Patch a function, if it exists. The replacement's first argument is the node."""
        real: Any = getattr(module, name, None)

        def dispatch(*args: Any, **options: Any) -> Any:
            if (node := self._current()) is None or in_debugger():
                return real(*args, **options)
            return replacement(node, *args, **options)

        if real is not None:
            self._patches.replace(module, name, dispatch)

    def _in_programs(self, module: Any, name: str, replacement: Callable[..., Any]) -> None:
        """Patch a function as `_in_nodes` does, but not for libraries, whose state outlives a node."""
        real = getattr(module, name)

        def dispatch(*args: Any, **options: Any) -> Any:
            node = self._current()
            if node is not None and is_program_call(sys._getframe(1), node.roots):
                return replacement(node, *args, **options)
            return real(*args, **options)

        self._patches.replace(module, name, dispatch)

    def _update_saved_references(self) -> None:
        """Patch the references to file functions that the standard library saves at import."""
        replace = self._patches.replace
        for module, name in (("bz2", "_builtin_open"), ("tarfile", "bltn_open")):
            if module in sys.modules:
                self._redirect(sys.modules[module], name, "open_file", _mode_writes)
        if sys.version_info[:2] == (3, 13):
            for name in vars(globber := vars(glob)["_StringGlobber"]).keys() & {"scandir", "lstat"}:
                replace(globber, name, staticmethod(getattr(os, name)))
        for method in vars(vars(tempfile)["_TemporaryFileCloser"]).values():
            if getattr(method, "__defaults__", None) and callable(method.__defaults__[-1]):
                replace(method, "__defaults__", (*method.__defaults__[:-1], os.unlink))

    def _avoid_native_shortcuts(self) -> None:
        """Replace the functions that bypass `os` on some systems."""

        def give_up(*args: object) -> None:
            raise vars(shutil)["_GiveupOnFastCopy"]

        for name in ("sendfile", "fcopyfile", "copy_file_range"):
            self._in_nodes(shutil, f"_fastcopy_{name}", give_up)
        if "_winapi" in sys.modules:
            self._in_nodes(sys.modules["_winapi"], "CopyFile2", _copy_file)
            tests = {"exists": bool, "lexists": bool, "isfile": stat.S_ISREG, "isdir": stat.S_ISDIR}
            for name, accepts in tests.items():
                self._in_nodes(os.path, name, partial(_has_mode, accepts))
        for name in ("sendfile", "copy_file_range", "posix_fallocate", "readv", "preadv"):
            self._in_nodes(os, name, partial(_refuse, f"os.{name}"))
        self._in_nodes(os, "listxattr", lambda *args, **options: [])

    def _refuse_native_access(self, event: str, args: tuple[Any, ...]) -> None:
        """Stop an access that has bypassed the patches, because a crash could not prevent it."""
        is_access = event == "open" or event in FILE_EVENTS or event in NATIVE_FILE_EVENTS
        node = self._current()
        if not (node and is_access and node.files.is_shared(args[0])):
            return
        if not (isinstance(args[0], str) and _NOT_A_FILE.fullmatch(args[0])):
            _refuse("io.FileIO" if event == "open" else event.removesuffix(".__new__"), node)


def _refuse(function: str, node: SharingNode, *args: object, **options: object) -> None:
    node.request("unsupported", function)
    fail(errno.ENOSYS)


def _mode_writes(file: object, mode: str = "r", *args: object, **options: object) -> bool:
    return not set(mode).isdisjoint("wax+")


def _copy_file(node: SharingNode, source: str, target: str, flags: int) -> None:
    shutil.copyfile(source, target)
    shutil.copystat(source, target)


def _has_mode(accepts: Any, node: SharingNode, path: Any) -> bool:
    try:
        return bool(accepts(os.stat(path).st_mode))
    except (OSError, ValueError):
        return False


def _temporary_candidates(node: SharingNode) -> list[str]:
    return [*_SYSTEM_TEMPORARY, os.getcwd()]


def _temporary_directory(node: SharingNode) -> str | None:
    if node.temporary_directory is None:
        node.temporary_directory = vars(tempfile)["_get_default_tempdir"]()
    return node.temporary_directory


def _salted_hash(node: SharingNode, value: object) -> int:
    return salted_hash(value, node.hash_salt, lambda thing: node.repeatable_id(thing) >> 4)
