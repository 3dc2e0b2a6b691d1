"""Fake nodes that write arbitrary scripted lines, in the test's process and in virtual time."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from pathlib import Path
from random import Random
from typing import Any

import msgspec

from autograder.cluster import Cluster
from autograder.cluster.engine import VirtualEngine
from autograder.cluster.hosts.base import ExitStatus, ReportHandler
from autograder.cluster.runner.ending import Ending, judge
from autograder.maelstrom.driver import drive
from autograder.maelstrom.load_config import Load
from autograder.maelstrom.workload import Workload
from autograder.maelstrom.workloads.echo import Echo
from labs.node.disk import Perform
from labs.node.hosts.control import Report, Resume, Start

# A function from a node's name and an incoming message to the lines that the node writes.
Script = Callable[[str, dict[str, Any]], Iterable[bytes]]
SHORT = Load(nodes=2, rate=20, time_limit=0.5, calm=0.1, timeout=0.2)


class ScriptedHost:
    """A `Host` whose nodes follow a script."""

    name = "scripted"
    virtual = True
    faults = True

    def __init__(self, script: Script) -> None:
        self._script = script

    def spawn(self, start: Start, absorb: ReportHandler, perform: Perform) -> ScriptedHandle:
        return ScriptedHandle(self._script, start, absorb)

    def close(self) -> None:
        pass


class ScriptedHandle:
    """The handle of a scripted node."""

    pid: int | None = None
    ready = True

    def __init__(self, script: Script, start: Start, absorb: ReportHandler) -> None:
        self._script = script
        self._start = start
        self._absorb = absorb

    def begin(self) -> None:
        self._absorb(Report(self._start.now, None, [], []))

    def resume(self, resume: Resume) -> None:
        messages = map(msgspec.json.decode, resume.messages)
        lines = [
            msgspec.Raw(line) for each in messages for line in self._script(self._start.id, each)
        ]
        self._absorb(Report(resume.now, None, lines, []))

    def end(self) -> ExitStatus:
        return ExitStatus(0, None)

    def pause(self) -> None:
        pass

    def go_on(self) -> None:
        pass

    def limit_file_size(self, size: int) -> None:
        pass


def run_script(script: Script, workload: Workload | None = None) -> Ending:
    """Run a workload (echo by default) on nodes that follow a script."""
    engine = VirtualEngine(Random(1), 60, 100_000)
    cluster = Cluster(ScriptedHost(script), engine, 1, Path("/"), Path("/"), Path("/"))

    async def test(cluster: Cluster) -> None:
        run = await drive(cluster, workload or Echo(), "scripted", SHORT)
        run.check()

    outcome = judge(cluster, test)
    cluster.close()
    return outcome


def echoed(id: str, message: dict[str, Any]) -> dict[str, Any]:
    """Return the correct reply to an echo request."""
    request = message["body"]
    body = {"type": "echo_ok", "in_reply_to": request["msg_id"], "echo": request["echo"]}
    return {"src": id, "dest": message["src"], "body": body}
