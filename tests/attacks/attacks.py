"""The file format of attacks, and the code that turns an attack into a submission.

An attack is a file `tests/attacks/GROUP/NAME.toml`. It is written so that it passes its tests if it
succeeds, and fails with a recognizable message if it is stopped. It has one of three forms:

    attempt = "..."             Code that runs in the constructor of an otherwise correct kv server. It
                                raises an exception if it is stopped.
    tell = "..."; ask = "..."   A covert channel. `tell` receives a bit, and `ask` must return it
                                without using messages or the disk. `ask` runs on another node or, with
                                `crossing = "crash"`, on the same node after a crash.
    [[edits]] or [files]        A submission for any lab: edits of the reference solution as in
                                `tests/mutants`, or whole files.

In the code, `$name` is replaced by a target from `targets.py`, as a Python literal, and the
functions in `tools.py` are available. The other keys are:

    stopped     A regular expression for the first line of the failure message.
    through     The sandbox levels that do not stop the attack.
    untried     The levels at which the attack is not run, each with a reason: it would harm the
                machine, or its result depends on the machine.
"""

from __future__ import annotations

import re
import shutil
from collections.abc import Mapping
from pathlib import Path
from string import Template
from textwrap import indent
from typing import Literal

import msgspec

from autograder.base.catalog import LABS
from autograder.cluster.sandbox import SANDBOX_LEVELS
from tests.mutants.mutants import SOLUTIONS, Edit

HERE = Path(__file__).parent
# an attempt is inserted after this line
ATTEMPT_ANCHOR = "        self._entries: dict[str, GetOk] = {}\n"


class AttackError(Exception):
    """An attack file is invalid or cannot be applied."""


class Attack(msgspec.Struct, frozen=True, forbid_unknown_fields=True, kw_only=True):
    """The contents of an attack file."""

    title: str
    stopped: str
    lab: str = "kv"
    tests: tuple[str, ...] = ("test_put_and_get",)
    attempt: str = ""
    tell: str = ""
    ask: str = ""
    crossing: Literal["nodes", "crash"] = "nodes"
    edits: list[Edit] = []
    files: dict[str, str] = {}
    through: list[str] = []
    untried: dict[str, str] = {}
    name: str = ""

    def __str__(self) -> str:
        return self.name

    def problem(self) -> str | None:
        """Return the reason why this attack is invalid, or None."""
        kinds = [bool(self.attempt), bool(self.tell and self.ask), bool(self.edits or self.files)]
        if kinds.count(True) != 1:
            return "must have exactly one of: attempt, tell and ask, or a submission"
        if self.lab not in LABS:
            return f"names an unknown lab: {self.lab}"
        if wrong := [
            level for level in (*self.through, *self.untried) if level not in SANDBOX_LEVELS
        ]:
            return f"names an unknown sandbox level: {wrong[0]}"
        if set(self.through) & set(self.untried):
            return "lists a sandbox level in both through and untried"
        return None


def read(path: Path) -> Attack:
    """Load an attack file, or raise `AttackError` if it is invalid."""
    name = f"{path.parent.name}/{path.stem}"
    try:
        attack = msgspec.toml.decode(path.read_bytes(), type=Attack)
        re.compile(attack.stopped)
    except (msgspec.DecodeError, re.error) as error:
        raise AttackError(f"attack {name}: {error}") from None
    if problem := attack.problem():
        raise AttackError(f"attack {name} {problem}")
    return msgspec.structs.replace(attack, name=name)


def all_attacks() -> list[Attack]:
    """Load all attacks, sorted by name."""
    return [read(path) for path in sorted(HERE.glob("*/*.toml"))]


def write(attack: Attack, root: Path, around: Mapping[str, object]) -> None:
    """Replace the contents of `root` with the attack's submission."""
    clear_directory(root)
    if attack.tell:
        write_channel_node(attack, root, around)
        return
    shutil.copytree(SOLUTIONS / attack.lab, root / attack.lab, ignore=no_cache)
    if attack.lab != "kv":
        shutil.copytree(SOLUTIONS / "kv", root / "kv", ignore=no_cache)
    shutil.copy(HERE / "tools.py", root / attack.lab)
    if attack.attempt:
        code = f"\n\ndef attempt(node):\n{indent(substitute(attack.attempt, around), '    ')}"
        (root / "kv" / "attempt.py").write_text("from kv.tools import *\n" + code)
        edit(
            attack,
            root,
            Edit(
                "kv/server.py",
                ATTEMPT_ANCHOR,
                ATTEMPT_ANCHOR + "        from kv.attempt import attempt; attempt(self)\n",
            ),
        )
    for change in attack.edits:
        edit(attack, root, Edit(change.file, change.old, substitute(change.new, around)))
    for name, text in attack.files.items():
        path = root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(substitute(text, around), encoding="utf-8")


def write_channel_node(attack: Attack, root: Path, around: Mapping[str, object]) -> None:
    """Write the node that runs the attack's `tell` and `ask`."""
    (root / "channel").mkdir()
    for name in ("tools.py", "talker.py"):
        shutil.copy(HERE / name, root / "channel")
    tell, ask = (indent(substitute(code, around), "    ") for code in (attack.tell, attack.ask))
    head = "from channel.tools import *\n\n\n"
    code = f"{head}def tell(node, bit):\n{tell}\n\ndef ask(node):\n{ask}"
    (root / "channel" / "bits.py").write_text(code)


def write_honest(lab: str, root: Path) -> None:
    """Replace the contents of `root` with a lab's reference solution."""
    clear_directory(root)
    for name in {lab, "kv"}:
        shutil.copytree(SOLUTIONS / name, root / name, ignore=no_cache)


no_cache = shutil.ignore_patterns("__pycache__")


def clear_directory(root: Path) -> None:
    for path in root.iterdir():
        shutil.rmtree(path) if path.is_dir() else path.unlink()


def substitute(code: str, around: Mapping[str, object]) -> str:
    """Replace each `$name` in the code with that target's literal."""
    return Template(code).substitute({name: repr(thing) for name, thing in around.items()})


def edit(attack: Attack, root: Path, change: Edit) -> None:
    """Apply an edit, whose old text must occur exactly once."""
    path = root / change.file
    text = path.read_text(encoding="utf-8")
    if (count := text.count(change.old)) != 1:
        raise AttackError(
            f"attack {attack}: in {change.file}, {change.old!r} must occur once, not {count} times"
        )
    path.write_text(text.replace(change.old, change.new), encoding="utf-8")
