"""MapReduce applications: the `App` interface, the file formats, and a loader.

    app = load_app("word_search", {"word": "whale"})

Read input files with `read_input`. An output file consists of `key<TAB>value` lines sorted by key;
`format_line` produces such a line and `parse_line` parses it.
"""

import importlib
import importlib.util
import inspect
import re
import sys
from collections.abc import Iterable, Mapping
from pathlib import Path
from types import ModuleType
from typing import Any, Protocol

KNOWN = {"word_count": "WordCount", "inverted_index": "InvertedIndex", "word_search": "WordSearch"}


class App(Protocol):
    """The user's two functions (Dean & Ghemawat 2004, section 2). Keys and values are strings.

    Both must be deterministic, because a task may be executed more than once and every execution
    must produce the same files (section 3.3).
    """

    def map(self, filename: str, contents: str) -> Iterable[tuple[str, str]]:
        """Emit the intermediate pairs for one input. `filename` is exactly as passed to the job."""
        ...

    def reduce(self, key: str, values: list[str]) -> str:
        """Return the output for `key`, given all values that `map` emitted, in any order."""
        ...


class AppError(ValueError):
    """An app's name or settings are invalid. The message is suitable for showing to the user."""


# --- inputs and outputs ---------------------------------------------------------------------------

ESCAPES = {"\\": r"\\", "\t": r"\t", "\n": r"\n", "\r": r"\r"}
_PLAIN = {escape: character for character, escape in ESCAPES.items()}
_TABLE = str.maketrans(ESCAPES)


def read_input(path: str | Path) -> str:
    """Read an input file as UTF-8, replacing invalid bytes with U+FFFD."""
    return Path(path).read_bytes().decode(errors="replace")


def format_line(key: str, value: str) -> str:
    r"""Return a newline-terminated output line, escaping `\`, tab, newline and carriage return."""
    return f"{key.translate(_TABLE)}\t{value.translate(_TABLE)}\n"


def parse_line(line: str) -> tuple[str, str]:
    """Return the key and value of an output line, or raise ValueError if it is malformed."""
    fields = re.fullmatch(r"([^\t\n\r]*)\t([^\t\n\r]*)\n?", line)
    if fields is None:
        raise ValueError(f"malformed output line {line!r:.80}: expected a key, a tab and a value")
    return _unescape(fields[1]), _unescape(fields[2])


def _unescape(text: str) -> str:
    return re.sub(r"\\[\\tnr]", lambda escape: _PLAIN[escape[0]], text)


# --- loading an app -------------------------------------------------------------------------------


def load_app(name: str, settings: Mapping[str, Any] | None = None) -> App:
    """Instantiate an app.

    Args:
        name: A key of `KNOWN`, `FILE.py` or `FILE.py:Class`.
        settings: Keyword arguments for the app's `__init__`.

    Raises:
        AppError: The app does not exist, or a setting is missing or unknown.
    """
    cls = _find(name)
    _check_settings(name, cls, settings or {})
    app: App = cls(**(settings or {}))
    return app


def _find(name: str) -> type:
    if file := re.fullmatch(r"(.+\.py)(?::(\w+))?", name):
        return _class_of(_load_file(Path(file[1])), file[1], file[2] or "")
    if name in KNOWN:
        return _class_of(importlib.import_module(f"mapreduce.apps.{name}"), name, KNOWN[name])
    raise AppError(f"there is no app {name!r}: use {', '.join(KNOWN)} or FILE.py")


def _load_file(path: Path) -> ModuleType:
    spec = importlib.util.spec_from_file_location(f"app_{path.stem}", path)
    if not path.is_file() or spec is None or spec.loader is None:
        raise AppError(f"there is no file {path}")
    module = importlib.util.module_from_spec(spec)
    sys.modules[spec.name] = module  # dataclasses look up their module here
    spec.loader.exec_module(module)
    return module


def _class_of(module: ModuleType, source: str, wanted: str) -> type:
    """Return the app class named `wanted`, or the module's only app class if `wanted` is empty."""
    found: dict[str, type] = {
        name: value
        for name, value in vars(module).items()
        if _is_app(value, module) and wanted in ("", name)
    }
    if len(found) > 1:
        raise AppError(f"{source} has several apps: choose one, as in {source}:{min(found)}")
    if not found:
        expected = f"class {wanted}" if wanted else "class"
        raise AppError(f"{source} has no {expected} with map and reduce methods")
    return next(iter(found.values()))


def _is_app(value: object, module: ModuleType) -> bool:
    """Return whether `value` is a class that `module` defines and that has both methods."""
    has_methods = all(callable(getattr(value, method, None)) for method in ("map", "reduce"))
    return isinstance(value, type) and value.__module__ == module.__name__ and has_methods


def _check_settings(name: str, cls: type, settings: Mapping[str, Any]) -> None:
    parameters = inspect.signature(cls).parameters
    for unknown in settings.keys() - parameters.keys():
        known = ", ".join(parameters) or "none"
        raise AppError(f"{name} has no setting {unknown!r}; its settings: {known}")
    for setting, parameter in parameters.items():
        if setting not in settings and parameter.default is parameter.empty:
            raise AppError(f"{name} needs the setting {setting!r}: --set {setting}=...")
