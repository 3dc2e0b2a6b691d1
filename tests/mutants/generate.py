"""Generates mutants by deleting each statement of a solution and making each condition constant.

    python -m tests.mutants.generate kv

This prints the mutants that still earn every point, in the format of `tests/mutants/kv/*.toml`. Run it
when a lab is new or its solution has changed; it takes a minute or more per lab.

A survivor either exposes a gap in the suite or is correct by the handout. For a gap, write a test and
keep the edit as a mutant. Otherwise, record the edit and the reason in `harmless/LAB.toml`, so that it
is not printed again.
"""

from __future__ import annotations

import os
import resource
import shutil
import signal
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import msgspec

from autograder.base.catalog import LABS
from autograder.base.verdict import Verdict
from autograder.course.checkoff.mutations import Kind, Mutation, Source
from autograder.testing import suite_of
from tests.mutants.mutants import HERE, SOLUTIONS, Edit
from tests.mutants.runner import HybridRunner

HARMLESS = HERE / "harmless"
_CPU_LIMIT = 60  # CPU seconds, after which a mutant counts as caught in an infinite loop
SEED = 1
_KINDS = (Kind.DELETION, Kind.CONDITION, Kind.LOOP)


class HarmlessEdit(msgspec.Struct, forbid_unknown_fields=True):
    """An edit that survives, with the reason that the result is still correct."""

    file: str
    old: str
    new: str
    why: str


def as_edit(change: Mutation, source: str) -> Edit:
    """Express a change as an edit of whole lines, adding earlier lines until it is unique."""
    first = source.rfind("\n", 0, change.start) + 1
    last = source.find("\n", change.end) + 1 or len(source)
    while source.count(source[first:last]) > 1 and first > 0:
        first = source.rfind("\n", 0, first - 1) + 1
    new = source[first : change.start] + change.new + source[change.end : last]
    return Edit(change.file, source[first:last], new)


def survives(lab: str, root: Path) -> bool:
    """Return whether a solution directory passes every test of a lab on one seed."""
    child = os.fork()
    if child == 0:
        resource.setrlimit(resource.RLIMIT_CPU, (_CPU_LIMIT, _CPU_LIMIT))
        sys.stdout = sys.stderr = open(os.devnull, "w")  # noqa: SIM115 - open until the process exits
        runner = HybridRunner(root.parent, None)
        try:
            runs = (runner.run(test, SEED, root, inline=True) for test in suite_of(lab).values())
            passed = all(run.verdict is Verdict.PASS or run.is_excused for run in runs)
            runner.close()
        finally:
            os._exit(0 if passed else 1)
    _, status = os.waitpid(child, 0)
    return os.WIFEXITED(status) and os.WEXITSTATUS(status) == 0


def _harmless_edits(lab: str) -> list[HarmlessEdit]:
    path = HARMLESS / f"{lab}.toml"
    if not path.exists():
        return []
    return msgspec.toml.decode(path.read_bytes(), type=dict[str, list[HarmlessEdit]])["harmless"]


def survivors(lab: str) -> Iterator[Edit]:
    """Yield the edits of a lab's solution that earn every point and are not recorded as harmless."""
    harmless = {(each.file, each.old, each.new) for each in _harmless_edits(lab)}
    with tempfile.TemporaryDirectory(prefix="mutants-") as directory:
        root = Path(directory, "root")
        shutil.copytree(SOLUTIONS, root, ignore=shutil.ignore_patterns("__pycache__"))
        for file in LABS[lab].files:
            source = (SOLUTIONS / file).read_text(encoding="utf-8")
            for change in (m for m in Source(file, source).mutations() if m.kind in _KINDS):
                edit = as_edit(change, source)
                if (edit.file, edit.old, edit.new) in harmless or edit.old == edit.new:
                    continue
                (root / file).write_text(change.apply(source), encoding="utf-8")
                if survives(lab, root):
                    yield edit
            (root / file).write_text(source, encoding="utf-8")


def main(labs: list[str]) -> None:
    signal.signal(signal.SIGXCPU, signal.SIG_DFL)
    if not labs or {*labs} - {*LABS}:
        raise SystemExit(f"name one or more labs: {', '.join(LABS)}")
    for lab in labs:
        for edit in survivors(lab):
            print(f"\n# {lab}\n[[edits]]\nfile = {edit.file!r}")
            print(f"old = '''\n{edit.old}'''\nnew = '''\n{edit.new}'''", flush=True)


if __name__ == "__main__":
    main(sys.argv[1:])
