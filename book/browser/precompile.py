"""Compiles the library modules that a test run imports. `fetch.py` runs this in Pyodide.

Compiling them in the browser would take most of Python's startup time, and bytecode for all modules
would make the download too large. The bytecode is never checked against its source, because both are
published in one archive. For the course's own code, see `bytecode.py`.
"""

from __future__ import annotations

import importlib
import py_compile
import sys
from importlib.util import cache_from_source
from pathlib import Path

# Besides these and their imports, the modules that Pyodide itself has loaded are compiled.
MODULES = """
    _pytest._argcomplete _pytest.helpconfig _pytest.setuponly _pytest.setupplan _pytest.skipping
    _pytest.warnings bdb cmd ctypes._layout decimal difflib encodings.cp437 graphlib html
    importlib.readers importlib.resources._adapters msgspec multiprocessing.connection
    packaging.version pytest secrets tomllib uuid
""".split()  # noqa: SIM905
# No traceback or completion shows these packages' code, so bytecode replaces their source.
WITHOUT_SOURCE = ("_pytest", "pygments")
LIBRARY = Path("/library")  # an unpacked copy of the standard library's archive
PACKAGES = Path("/course")  # as in the browser, because bytecode contains its source's path


def main() -> None:
    """Write bytecode into `LIBRARY` and `PACKAGES`."""
    sys.path.insert(0, str(PACKAGES))
    for name in MODULES:
        importlib.import_module(name)
    archive = Path(importlib.__file__).parents[1]
    specs = [getattr(module, "__spec__", None) for module in sys.modules.values()]
    for path in sorted({Path(spec.origin) for spec in specs if spec and spec.has_location}):
        if path.is_relative_to(archive):  # zipimport ignores `__pycache__`
            source = LIBRARY / path.relative_to(archive)
            _compile(source, f"{source}c", path)
        elif path.relative_to(PACKAGES).parts[0] in WITHOUT_SOURCE:
            _compile(path, f"{path}c", path)
            path.unlink()
        elif path.suffix == ".py":
            _compile(path, cache_from_source(path), path)


def _compile(source: Path, target: str, shown: Path) -> None:
    mode = py_compile.PycInvalidationMode.UNCHECKED_HASH
    py_compile.compile(str(source), target, str(shown), doraise=True, invalidation_mode=mode)


if __name__ == "__main__":
    main()
