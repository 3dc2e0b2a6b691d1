"""Parsing and validation of the options of `autograder gossip test`."""

from __future__ import annotations

import importlib
import inspect
import os
import re
import shlex
import shutil
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from autograder.base.catalog import LABS
from autograder.maelstrom.latency import is_client
from autograder.maelstrom.load_config import Load
from autograder.maelstrom.nemesis import FAULTS
from autograder.maelstrom.partitions import PARTITIONS
from autograder.maelstrom.services import Services
from autograder.maelstrom.workload import Workload

_PACKAGE = "autograder.maelstrom.workloads"
WORKLOADS = {
    "echo": f"{_PACKAGE}.echo:Echo",
    "unique-ids": f"{_PACKAGE}.unique_ids:UniqueIds",
    "broadcast": f"{_PACKAGE}.broadcast:Broadcast",
    "g-set": f"{_PACKAGE}.g_set:GSet",
    "g-counter": f"{_PACKAGE}.counters:GCounter",
    "pn-counter": f"{_PACKAGE}.counters:PNCounter",
    "kafka": f"{_PACKAGE}.kafka:Kafka",
    "lin-kv": f"{_PACKAGE}.lin_kv:LinKV",
    "txn-list-append": f"{_PACKAGE}.txn_list_append:TxnListAppend",
    "txn-rw-register": f"{_PACKAGE}.txn_rw_register:TxnRwRegister",
    "lock": f"{_PACKAGE}.lock:Lock",
}
SETTINGS = {  # command options, and the workload parameters that they can set
    "consistency_models": ("model",),
    "key_count": ("keys",),
    "max_txn_length": ("length",),
    "max_writes_per_key": ("writes", "messages_per_key"),
}
_CLASS_DEFINITION = re.compile(r"^class (\w+)", re.MULTILINE)
_MIN_LIN_KV_TIMEOUT = 1.0  # seconds; otherwise ten times the mean latency
_TOTAL = "total"
_DASHES = "\u2010\u2011\u2012\u2013\u2014\u2015\u2212"
WITHOUT_FINAL_READS = {"echo", "unique-ids", "lin-kv", "lock"}
MAX_NODES = 200


class BadOption(ValueError):
    """An invalid option. The message explains the problem to the user."""


@dataclass(frozen=True)
class Program:
    """A program to test: a command line, or a node class in a file under `root`."""

    name: str
    root: Path = Path("/")
    host: str = "command"
    clock: str = "wall"

    @property
    def foreign(self) -> bool:
        """Whether this is an executable, which may have been written for Maelstrom."""
        return self.host == "command"


@dataclass(frozen=True)
class RunConfig:
    """The configuration of one run."""

    workload: str
    program: Program
    load: Load
    faults: tuple[str, ...]
    seed: int
    availability: float | None = None  # the fraction of operations that must succeed
    settings: Mapping[str, Any] = field(default_factory=dict)  # workload arguments
    command: str = ""  # the command that reproduces the run
    warnings: tuple[str, ...] = ()  # about options that have no effect

    def make(self) -> Workload:
        """Create a fresh workload."""
        workload: Workload = workload_class(self.workload)(**self.settings)
        return workload


def workload_class(name: str) -> Any:
    """Import and return the class of the named workload."""
    module, _, cls = WORKLOADS[name].partition(":")
    return getattr(importlib.import_module(module), cls)


def unused_settings(workload: str, given: Iterable[str]) -> list[str]:
    """Return the command-line options in `given` that do not apply to this workload."""
    known = inspect.signature(workload_class(workload)).parameters
    return [option for option in given if known.keys().isdisjoint(SETTINGS[option])]


def parse_settings(workload: str, given: Mapping[str, Any]) -> dict[str, Any]:
    """Convert options to workload arguments. Raises `BadOption` if the workload rejects one."""
    known = inspect.signature(workload_class(workload)).parameters
    settings = {}
    for option, value in given.items():
        name = next((name for name in SETTINGS[option] if name in known), None)
        if name is None:
            flag = option.replace("_", "-")
            raise BadOption(f"--{flag} does not apply to the {workload} workload.")
        settings[name] = value
    try:
        workload_class(workload)(**settings)
    except ValueError as error:
        raise BadOption(f"{error}.") from None
    return settings


def parse_concurrency(text: str, nodes: int) -> int:
    """Parse a number of clients, such as `10`, or `4n` for four per node."""
    number = text.removesuffix("n")
    if not (number.isdecimal() and 1 <= int(number) <= 10_000):
        raise BadOption(
            f"--concurrency {text}: expected a number from 1 to 10000, or 4n for four per node."
        )
    return int(number) * (nodes if text.endswith("n") else 1)


def parse_availability(text: str | None) -> float | None:
    """Parse the fraction of operations that must succeed."""
    if text is None:
        return None
    try:
        fraction = 1.0 if text == _TOTAL else float(text)
    except ValueError:
        fraction = -1.0
    if not 0 <= fraction <= 1:
        raise BadOption(f"--availability {text}: expected total or a fraction from 0 to 1.")
    return fraction


def reject_long_dashes(words: Iterable[str]) -> None:
    """Raise `BadOption` for a word that starts with a typographic dash instead of `--`.

    Word processors make that substitution, and the option would then be taken for an argument.
    """
    for word in words:
        if word[:1] in _DASHES:
            plain = word.lstrip(f"{_DASHES}-")
            raise BadOption(f"{word} begins with a typographic dash; type --{plain} instead.")


def parse_list(text: str | None) -> tuple[str, ...]:
    """Split a comma-separated list, dropping duplicates and empty items."""
    words = (word.strip() for word in (text or "").split(","))
    return tuple(dict.fromkeys(word for word in words if word))


def parse_faults(text: str | None, nodes: int) -> tuple[str, ...]:
    """Parse the requested faults, and check that they are possible with this many nodes."""
    wanted = tuple(word for word in parse_list(text) if word != "none")
    for word in wanted:
        if word not in FAULTS:
            raise BadOption(
                f"--nemesis {word}: unknown fault. Choose from {', '.join(sorted(FAULTS))}."
            )
        if word in PARTITIONS and nodes == 1:
            raise BadOption(f"--nemesis {word}: a partition needs at least two nodes.")
    return wanted


def parse_node_names(
    text: str | None, one_by_one: Sequence[str], count: int | None
) -> tuple[str, ...]:
    """Return the node names. As in Maelstrom, a count takes precedence and means n0, n1, ..."""
    if count is not None:
        return tuple(f"n{number}" for number in range(count))
    names = tuple(dict.fromkeys(one_by_one)) or parse_list(text)
    taken = {"test", *Services.names}
    for name in names:
        if is_client(name) or name in taken or not name.isprintable() or "/" in name:
            raise BadOption(f"--nodes {name}: reserved or invalid node name. Use a name like n1.")
    if not 1 <= len(names) <= MAX_NODES:
        raise BadOption(f"--nodes {text}: expected 1 to {MAX_NODES} comma-separated names.")
    return names


def find_program(bin: str, arguments: Iterable[str], clock: str | None) -> Program:
    """Resolve `--bin`, which is either `FILE.py:Class` or an executable."""
    file, colon, name = bin.rpartition(":")
    if colon and file.endswith(".py") and name.isidentifier():
        return _find_class(file, name, arguments, clock)
    if clock == "virtual":
        raise BadOption(
            f"--clock virtual: only FILE.py:Class runs in virtual time, and {bin} is not a class."
        )
    # current directory, then PATH
    executable = shutil.which(os.path.abspath(bin)) or shutil.which(bin)
    if executable is None:
        raise BadOption(f"--bin {bin}: {_explain_missing_program(bin)}.")
    words = [os.path.abspath(executable), *map(_absolute_if_file, arguments)]
    return Program(shlex.join(words))


def _find_class(file: str, name: str, arguments: Iterable[str], clock: str | None) -> Program:
    """Resolve a node class in a Python file. It will run in the sandbox."""
    path = Path(os.path.abspath(file))
    if not path.is_file():
        raise BadOption(f"--bin {file}:{name}: there is no file {file}.")
    if any(arguments):
        raise BadOption(f"--bin {file}:{name}: a class takes no arguments.")
    text = path.read_text(encoding="utf-8", errors="replace")
    if name not in text:
        known = ", ".join(_CLASS_DEFINITION.findall(text)) or "none"
        raise BadOption(
            f"--bin {file}:{name}: the file does not define {name}. Its classes: {known}."
        )
    in_lab = path.parent.name in LABS
    root = path.parent.parent if in_lab else path.parent
    program = f"{path.relative_to(root)}:{name}"
    return Program(program, root, "process", clock or "virtual")


def _explain_missing_program(bin: str) -> str:
    if not bin:
        return "the program name is empty"
    if Path(bin).is_dir():
        return "this is a directory"
    if Path(bin).is_file():
        return f"this file is not executable: chmod +x {shlex.quote(bin)}"
    return "there is no such program"


def _absolute_if_file(word: str) -> str:
    """Make a file argument absolute, because nodes run in their own directory."""
    return os.path.abspath(word) if os.path.isfile(word) else word


def client_timeout(workload: str, latency: float) -> float:
    """Return the seconds that a client waits for a reply, the same as in Maelstrom."""
    return max(_MIN_LIN_KV_TIMEOUT, 10 * latency) if workload == "lin-kv" else Load.timeout
