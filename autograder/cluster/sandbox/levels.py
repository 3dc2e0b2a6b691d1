"""The sandbox levels, strongest first, and the mechanisms that each one uses."""

from __future__ import annotations

import functools
import os
import sys
import sysconfig
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path

from autograder.cluster.hosts.machine import trouble_behind
from autograder.cluster.sandbox.syscalls import compile_filter
from labs.node.hosts.confinement import TRUNCATE_SINCE, Confinement, Files, landlock_version

BEST = "best"  # the strongest level that this machine supports
_FIRST_UID = 1_900_000_000  # the start of a range of user IDs that own no files
_LIBRARIES = ("/lib", "/lib64", "/usr/lib", "/usr/lib64", "/etc/ld.so.cache", "/usr/share/zoneinfo")


@dataclass(frozen=True)
class SandboxLevel:
    """One combination of isolation mechanisms.

    `what` describes it in reports. See `Confinement` for `namespaces` and `files`.
    """

    name: str
    what: str
    namespaces: bool = False
    files: Files = ""

    def confinement(self, roots: Sequence[str], runs: str) -> Confinement:
        """Build the sandbox settings: `roots` are read-only, directories in `runs` are writable."""
        if not self.files:
            return Confinement()
        landlock = landlock_version()
        programs = seccomp_filters(self.files != "landlock" or landlock >= TRUNCATE_SINCE)
        if programs is None:
            return Confinement(possible=False)
        return Confinement(
            namespaces=self.namespaces,
            files=self.files,
            readable=python_paths(),
            roots=tuple(roots),
            runs=runs,
            uid=_FIRST_UID + os.getpid() % 100_000_000,
            filters=programs,
            landlock=landlock,
        )


SANDBOX_LEVELS = {
    level.name: level
    for level in (
        SandboxLevel("namespaces", "namespaces, Landlock and seccomp", True, "landlock"),
        SandboxLevel("mounts", "namespaces, per-node mounts and seccomp", True, "mounts"),
        SandboxLevel("landlock", "Landlock and seccomp", False, "landlock"),
        SandboxLevel("uid", "a separate user and seccomp", False, "uid"),
        SandboxLevel("none", "resource limits only"),
    )
}


def confinements(names: Iterable[str], roots: Sequence[str], runs: str) -> list[Confinement]:
    """Build the sandbox settings for the named levels, in order."""
    return [SANDBOX_LEVELS[name].confinement(roots, runs) for name in names]


@functools.cache
def seccomp_filters(emptying: bool = True) -> tuple[bytes, bytes] | None:
    """Return the seccomp filters for virtual time and real time, or None if unsupported."""
    try:
        return compile_filter(threads=False, emptying=emptying), compile_filter(
            threads=True, emptying=emptying
        )
    except (ImportError, OSError, RuntimeError) as error:  # no Linux, or no libseccomp
        if trouble_behind(error):  # a full disk is no reason to do without a sandbox
            raise
        return None


@functools.cache
def python_paths() -> tuple[str, ...]:
    """Return the paths of this Python's modules and time zones, and of the system libraries."""
    kinds = ("stdlib", "platstdlib", "purelib", "platlib")
    own = {sysconfig.get_path(kind) for kind in kinds}
    own |= {os.path.join(sys.base_prefix, name) for name in ("lib", "share/zoneinfo")}
    present = [path for path in dict.fromkeys([*sorted(own), *_LIBRARIES]) if Path(path).exists()]
    return tuple(path for path in present if not _is_inside_another(path, present))


def _is_inside_another(path: str, paths: Iterable[str]) -> bool:
    """Return whether one of `paths` is an ancestor of `path`."""
    return any(other != path and path.startswith(os.path.join(other, "")) for other in paths)
