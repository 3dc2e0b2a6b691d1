"""A world-readable Python for the `uid` sandbox level, at which nodes run as another user."""

from __future__ import annotations

import os
import subprocess
import sys
import sysconfig
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.cluster.hosts import zygote
from autograder.cluster.sandbox import levels


def is_world_readable(path: Path) -> bool:
    """Return whether every user can reach and read a path."""
    path = path.resolve()
    way = all(parent.stat().st_mode & 0o001 for parent in path.parents)
    return way and bool(path.stat().st_mode & 0o004)


def readable_python() -> Path | None:
    """Return a Python of this version that every user can run, or None."""
    name = f"python{sys.version_info.major}.{sys.version_info.minor}"
    for folder in (Path(sys.base_prefix) / "bin", Path("/usr/bin"), Path("/usr/local/bin")):
        if (folder / name).exists() and is_world_readable(folder / name):
            return folder / name
    return None


def can_be_another_user() -> bool:
    """Return whether nodes can run as another user here and still read Python and the project."""
    needed = (Path(sysconfig.get_path("purelib")), REPOSITORY)
    root = os.name == "posix" and os.geteuid() == 0
    return root and readable_python() is not None and all(map(is_world_readable, needed))


@contextmanager
def use_readable_python() -> Iterator[None]:
    """Run nodes on a world-readable Python, or skip the test if there is none."""
    base_python, packages = readable_python(), Path(sysconfig.get_path("purelib"))
    if base_python is None or not can_be_another_user():
        pytest.skip("needs root, and a world-readable Python of this version with its packages")
    with tempfile.TemporaryDirectory(prefix="python-") as folder, pytest.MonkeyPatch.context() as m:
        os.chmod(folder, 0o755)
        venv = Path(folder) / "python"
        subprocess.run([base_python, "-m", "venv", "--without-pip", venv], check=True)
        [site] = venv.glob("lib/python*/site-packages")
        (site / "packages.pth").write_text(f"{packages}\n")
        python = venv / "bin" / "python"
        script = "from autograder.cluster.sandbox.levels import python_paths as p; print('\\n'.join(p()))"
        result = subprocess.run(
            [python, "-c", script], cwd=REPOSITORY, capture_output=True, text=True, check=True
        )
        paths = (*result.stdout.split("\n")[:-1], str(packages))
        m.setattr(zygote, "sys", SimpleNamespace(executable=str(python)))
        m.setattr(levels, "python_paths", lambda: paths)
        yield
