"""The documented limits are the enforced ones, and every handout links to `labs/LIMITS.md`."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from autograder.base.catalog import GIVEN, LABS, REPOSITORY
from autograder.cluster import disk, execution_log, simulation, state_log, transcript
from autograder.cluster.hosts import quotas, watchdog
from autograder.cluster.runner import recording, settings, task_report
from autograder.course.distribution import export
from autograder.course.settings import grading_config
from autograder.grading import node_states
from autograder.grading.notebook import play_process
from autograder.maelstrom import services, validation
from autograder.play import moves, replay, run
from autograder.report.logs import rows
from autograder.report.viewer import code, pages
from labs.node.hosts import (
    call_recorder,
    control,
    limits,
    output,
    state_recorder,
    state_tree,
    state_values,
    virtual_loop,
)
from labs.node.hosts.tracebacks import MAX_FRAMES

PAGE = GIVEN / "LIMITS.md"
TOOL_LIMITS = REPOSITORY / "book" / "debugging_reference.md"
ROW = re.compile(r"^\| (.+?) \| ([\d,]+) ?(s|MiB|GiB|) \|", re.MULTILINE)
UNITS = {"": 1, "s": 1, "MiB": 1 << 20, "GiB": 1 << 30}
PYTHON_RECURSION_LIMIT = 1_000

# Each row of the two pages, by its first words.
ENFORCED = {
    "Memory": limits.MEMORY,
    "Open files": limits.OPEN_FILES,
    "Size of one file": limits.FILE_SIZE,
    "Size of the node's `Disk`": disk.CAPACITY,
    "CPU time in total": limits.CPU,
    "CPU time in one step": watchdog.CPU_LIMIT,
    "Real time that one step is blocked": watchdog.IDLE_LIMIT,
    "Consecutive turns": virtual_loop.TURNS_PER_STEP * virtual_loop.MAX_BUSY_STEPS,
    "Size of one message": control.FRAME_LIMIT,
    "Nested function calls": PYTHON_RECURSION_LIMIT,
    "Characters printed": limits.OUTPUT,
    "Virtual time": settings.TIME_LIMIT,
    "Real time, with": settings.WALL_LIMIT,
    "Real time for a node to start": simulation.START_LIMIT,
    "Events": settings.EVENT_LIMIT,
    "Data that nodes send": quotas.MAX_REPORT_BYTES,
    "Total size of the files": quotas.MAX_STORED_BYTES,
    "Number of files": quotas.MAX_FILES,
    "Characters that a node prints": transcript.NODE_LIMIT,
    "Lines that a node prints": output.MAX_LINES,
    "Characters that all nodes": transcript.RUN_LIMIT,
    "Characters of one message": rows.MAX_DETAIL,
    "Characters in a page's Log": pages.PAGE_LOG,
    "Frames of an exception and its causes": MAX_FRAMES,
    "Different exceptions of background tasks": task_report.MAX_EXCEPTIONS,
    "Characters of each traceback": task_report.MAX_TRACEBACK_CHARS,
    "Different places": task_report.MAX_STACKS,
    "Characters about waiting tasks": task_report.MAX_WAITING_CHARS,
    "Real time for all nodes": task_report.COLLECTION_LIMIT,
    "Messages that nodes may send": validation.BASE_LIMIT,
    "Additional messages": validation.PER_OPERATION,
    "Messages in one run": validation.MAX_MESSAGES,
    "Size of one key or value": services.MAX_VALUE_BYTES,
    "Size of all keys and values": services.MAX_STORE_BYTES,
    "Length of a replayed run in events": node_states.REPLAY_EVENTS,
    "Items of a collection": state_values.MAX_ITEMS,
    "Fields and items": state_tree.MAX_FIELDS,
    "Depth of nested fields": state_tree.MAX_DEPTH,
    "Clients in one process": state_log.MAX_CLIENTS,
    "Files on a disk": state_log.MAX_FILES,
    "Lines of each file": state_log.MAX_FILE_LINES,
    "Bytes of each line": state_log.MAX_TEXT,
    "Nearby events": recording.MAX_TRACED_EVENTS,
    "Statements between two waits": call_recorder.MAX_VISITS,
    "Statements in one run": execution_log.MAX_VISITS,
    "Values that one statement": call_recorder.MAX_VALUES,
    "Lines of one source file": call_recorder.MAX_SOURCE_LINES,
    "Statements and changes on a page": code.PAGE_SIZE,
    "The same, in a report": code.EMBEDDED_SIZE,
    "Modifying lines": state_recorder.MAX_TRACED_LINES,
    "Items that a node's": state_recorder.MAX_TRACED_ITEMS,
    "CPU time of a recorded node": limits.CPU_WHILE_RECORDED,
    "Changes in one run": state_log.MAX_VERSIONS,
    "Moves in one game": run.MAX_MOVES,
    "Length of a game, in virtual time": run.MAX_SECONDS,
    "Length of a game, in events": replay.MAX_EVENTS,
    "Typed characters": moves.MAX_TEXT,
    "Real time for a notebook": play_process.TIME_LIMIT,
    "Real time to grade": grading_config.TIME_LIMIT,
}


def test_the_stated_limits_equal_the_enforced_limits() -> None:
    text = PAGE.read_text("utf-8") + TOOL_LIMITS.read_text("utf-8")
    stated = {}
    for resource, number, unit in ROW.findall(text):
        name = next((name for name in ENFORCED if resource.startswith(name)), resource)
        stated[name] = int(number.replace(",", "")) * UNITS[unit]
    assert stated == ENFORCED


@pytest.mark.parametrize("lab", LABS)
def test_every_handout_links_to_the_limits(lab: str) -> None:
    handout = (GIVEN / lab / "README.md").read_text(encoding="utf-8")
    links = re.findall(r"\]\((\S*LIMITS\.md)\)", handout)
    assert {(GIVEN / lab / link).resolve() for link in links} == {PAGE.resolve()}


@pytest.mark.slow
def test_students_receive_the_page(tmp_path: Path) -> None:
    for write in (export.write_workspace, export.write_handout):
        folder = tmp_path / write.__name__
        write(folder, [LABS["lock"]])
        assert (folder / "labs" / "LIMITS.md").read_bytes() == PAGE.read_bytes()
