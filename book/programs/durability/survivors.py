"""Tables of the states in which a power failure can leave a note, at each step of a save."""

from __future__ import annotations

import json
from pathlib import Path
from random import Random
from typing import Any

from autograder.cluster import Cluster
from autograder.cluster.disk import SimulatedDisk
from autograder.suites.storage.harness.crash_simulation import power_failures, record_steps
from book.figures.drawing import Tone, captioned
from book.figures.page import Figure
from book.figures.runs import PROGRAMS, run
from book.figures.steps import Step, steps
from book.figures.table import WRONG, table
from labs.node import Disk

OLD, NEW = "call the bank.", "the bank has called."
LOSSES = 200  # simulated power failures per step
WORDS = {  # the tables' wording for disk operations
    "during": "while",
    "the creation of": "opening",
    "the write to": "writing",
    "the fsync of": "syncing",
    "the rename of": "renaming",
    "the directory sync": "syncing the directory",
}
ORDER = ("old", "new", "lost", "empty", "torn")

Moments = list[tuple[SimulatedDisk, str]]


def survivors(program: str) -> Figure:
    """Return the table for a note server, with one row per step of a save."""
    saves = [{"type": "save", "text": text} for text in (OLD, NEW)]
    moments = moments_of(program, saves, PROGRAMS)
    return captioned(
        f"{program.rpartition(':')[2]}: crashes in a save",
        steps([_crash_point(disk, when) for disk, when in moments]),
        f"{WRONG} marks a note that may be empty, torn (partly written) or lost (still old after "
        "the reply).",
    )


def _crash_point(disk: SimulatedDisk, when: str) -> Step:
    """Return the files as the running server sees them, and the note after each kind of crash."""
    files = (f"{name}: {state_of(disk, name)}" for name in sorted(disk.files()))
    state = {"page cache": "\n".join(files)}
    tones: dict[str, Tone] = {}
    for crash, left in (
        ("after a kill", state_of(disk, "note")),
        ("after a power failure", _possible_states(disk, "note", when)),
    ):
        state[crash] = left if _is_intact(left) else f"{WRONG} {left}"
        tones[crash] = "plain" if _is_intact(left) else "wrong"
    return Step(when.capitalize(), state, tones)


def _is_intact(states: object) -> bool:
    return set(str(states).split(" or ")) <= {"old", "new"}


def survivors_of_storage(root: Path) -> Figure:
    """Return the table for the `FileStorage` in `root`, without naming its operations."""
    key = {"type": "put", "key": "note"}
    puts = [{**key, "value": text, "version": n} for n, text in enumerate((OLD, NEW))]
    storage = {"$class": "storage/file.py:FileStorage"}
    server = "storage/server.py:StorageServer"
    *during, (last, final_step) = moments_of(server, puts, root, storage=storage)
    unnamed = [(disk, f"step {n}") for n, (disk, _) in enumerate(during, 1)]
    title = "Our solution: a power failure at each step of a save"
    return _table(title, [*unnamed, (last, final_step)], "store.json")


def moments_of(program: str, bodies: list[dict[str, Any]], root: Path, **options: Any) -> Moments:
    """Send two requests, and return a copy of the disk at each step of the second one."""
    found: Moments = []

    async def send_both(cluster: Cluster) -> None:
        server = await cluster.start(program, **options)
        await cluster.call(server, bodies[0])
        make_durable(server.disk)
        with record_steps(server.disk) as copies:
            await cluster.call(server, bodies[1])
        found.extend((disk, in_words(str(when))) for disk, when in copies)
        found.append((server.disk.copy(), "after the reply"))

    run(send_both, root=root).must_pass()
    return found


def in_words(moment: str) -> str:
    """Return "while writing note" for "during the write to note"."""
    for phrase, word in WORDS.items():
        moment = moment.replace(phrase, word)
    return moment


def make_durable(disk: SimulatedDisk) -> None:
    """Sync every file and the directory."""
    files = Disk(disk.perform)
    for name in files.names():
        files.open(name, "ab").fsync()
    files.sync()


def _table(title: str, moments: Moments, name: str) -> Figure:
    """Return a table with one row per step."""
    rows = {
        when: {"note after restart": _possible_states(disk, name, when)} for disk, when in moments
    }
    return table(rows, title, _is_intact)


def _possible_states(disk: SimulatedDisk, name: str, when: str) -> str:
    """Return the states in which a power failure at this step can leave the file."""
    found = {state_of(left, name) for left in power_failures(disk, Random(1), LOSSES)}
    if when == "after the reply" and "old" in found:
        found = found - {"old"} | {"lost"}
    return " or ".join(sorted(found, key=ORDER.index))


def state_of(disk: SimulatedDisk, name: str) -> str:
    """Classify the file's contents as old, new, empty or torn."""
    files = Disk(disk.perform)
    text = text_in(files.open(name).read()) if files.exists(name) else ""
    return {OLD: "old", NEW: "new", "": "empty"}.get(text, "torn")


def text_in(data: bytes) -> str:
    """Extract the note from the lab's JSON format or from plain text."""
    try:
        return str(json.loads(data)["note"]["value"])
    except ValueError:
        return data.decode()
