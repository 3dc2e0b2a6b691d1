"""The command host, which runs any executable that speaks the protocol on its standard streams.

As in Maelstrom, an `init` message gives the node its ID and its peers. The node may send and
receive other messages before it replies. Its standard error is kept as its output. A lab program
such as `kv/server.py:KVServer` also runs as an executable. See `docs/protocol.md` for the messages.
"""

from __future__ import annotations

import itertools
import os
import shlex
import signal
import subprocess
import sys
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Any, Literal

import msgspec

from autograder.cluster import protocol_errors
from autograder.cluster.engine import WallEngine
from autograder.cluster.errors import ClusterError, NodeFault, Unsupported
from autograder.cluster.hosts.base import ExitStatus, NodeHandle, ReportHandler
from autograder.cluster.hosts.machine import starting_process
from autograder.cluster.hosts.message_ids import MessageIdMapper, with_envelope_id
from autograder.cluster.hosts.pipes import LineReader, LineWriter
from autograder.cluster.hosts.quotas import MAX_REPORT_BYTES
from labs.node.disk import Perform
from labs.node.hosts.control import DIED, FRAME_LIMIT, Ended, Note, Report, Resume, Start
from labs.node.hosts.limits import OUTPUT
from labs.node.hosts.load import split_program
from labs.node.hosts.output import describe_cut
from labs.node.messages import DECODE_ERRORS

REPOSITORY = Path(__file__).resolve().parents[3]
INIT_SENDER = "c0"
INIT_TIMEOUT = 10.0  # seconds
EXIT_TIMEOUT = 1.0  # seconds for a program to exit after it has closed its output


class CannotStart(NodeFault):
    """The operating system could not run the executable."""


class OutputLimit(NodeFault):
    """The nodes sent more than the harness can store."""


class InitTimeout(NodeFault):
    """A node did not answer `init` in time. `starved` is the time that it spent waiting for a CPU."""

    starved = 0.0


class CommandHost:
    """A host that runs executables in real time."""

    name = "command"
    virtual = False
    faults = True

    def __init__(self, engine: WallEngine) -> None:
        self.engine = engine
        self._left = MAX_REPORT_BYTES  # bytes that nodes may still send
        self.envelope_ids = itertools.count()

    def spawn(self, start: Start, absorb: ReportHandler, perform: Perform) -> CommandHandle:
        """Create a node; see `Host.spawn`. An executable has no simulated disk."""
        if start.sessions is not None:
            raise Unsupported("an executable cannot host client sessions: omit --host")
        return CommandHandle(self, start, absorb)

    def count(self, node: str, size: int) -> None:
        """Count the bytes that a node has sent, and raise `OutputLimit` once the total is too high."""
        self._left -= size
        if self._left < 0:
            raise OutputLimit(
                node, f"the nodes have sent over {MAX_REPORT_BYTES >> 20} MiB in total"
            )

    def close(self) -> None:
        """Do nothing, because the host holds no resources besides its nodes."""


def _build_command(start: Start) -> list[str]:
    """Return the command line for a node's program, which is a command or a lab's node class."""
    path, name = split_program(start.program)
    # With a space in it, `file.py:Class` is only the last argument of a command.
    if path.endswith(".py") and name.isidentifier() and " " not in path:
        roots = [word for root in (start.root, start.given) for word in ("--root", root)]
        options = [
            word
            for name, value in start.options.items()
            for word in ("--set", f"{name}={msgspec.json.encode(value).decode()}")
        ]
        return [sys.executable, "-m", "labs.node", *roots, *options, start.program]
    if start.options:
        raise NodeFault(
            start.id, "the test passes options, but an executable accepts only arguments"
        )
    words = shlex.split(start.program)
    own = Path(start.root) / words[0]
    return [str(own) if own.is_file() else words[0], *words[1:]]


def environment() -> dict[str, str]:
    """Return this process's environment with the node library on `PYTHONPATH`."""
    path = os.pathsep.join(filter(None, (str(REPOSITORY), os.environ.get("PYTHONPATH"))))
    return {**os.environ, "PYTHONPATH": path}


class CommandHandle(NodeHandle):
    """The handle of a running executable."""

    ready = False  # whether it has answered `init`

    def __init__(self, host: CommandHost, start: Start, absorb: ReportHandler) -> None:
        self._host = host
        self._engine = host.engine
        self._start = start
        self._absorb = absorb
        self._calls = MessageIdMapper(start.life, start.id)
        self._notes: list[Note] = []
        self._errors_left = start.output
        self._process: subprocess.Popen[bytes] | None = None

    def begin(self) -> None:
        try:
            with starting_process():
                self._process = process = subprocess.Popen(
                    _build_command(self._start),
                    stdin=subprocess.PIPE,
                    stdout=subprocess.PIPE,
                    stderr=subprocess.PIPE,
                    cwd=self._start.folder,
                    env=environment(),
                    start_new_session=True,
                )
        except (OSError, ValueError) as error:
            raise CannotStart(self._start.id, f"cannot be started: {error}") from None
        self.pid = process.pid
        assert process.stdin is not None
        assert process.stdout is not None
        assert process.stderr is not None
        loop = self._engine.loop
        self._input = LineWriter(loop, process.stdin)
        self._output = LineReader(loop, process.stdout, FRAME_LIMIT, self._on_stdout, self._finish)
        self._errors = LineReader(
            loop, process.stderr, OUTPUT, self._on_stderr, lambda problem: None, cuts=True
        )
        self._timer = loop.call_later(INIT_TIMEOUT, self._on_init_timeout)
        self._deliver([encode_init(self._start)])

    def _deliver(self, lines: Iterable[bytes]) -> None:
        ids = self._host.envelope_ids
        self._input.write_all(with_envelope_id(line, next(ids)) for line in lines)

    def _on_stdout(self, line: bytes) -> None:
        """Handle a line of standard output: the reply to `init`, or a message."""
        if self.ready or _is_other_message(line, self._start.id):
            self._report(None, [self._calls.outgoing(line)])
        elif is_init_ok(line, self._start.id):
            self.ready = True
            self._timer.cancel()
            self._report(None)
        else:
            self._fail_init(f"answered init with {protocol_errors.excerpt(line)}")

    def _on_stderr(self, line: bytes) -> None:
        """Record a line of standard error, up to the output limit."""
        if self._errors_left > 0:
            line = line[: self._errors_left]
            self._errors_left -= len(line) + 1
            self._notes.append(Note(self._engine.now, "err", line.decode(errors="replace")))
            if self._errors_left <= 0:
                notice = describe_cut(self._start.output, "bytes", "err")
                self._notes.append(Note(self._engine.now, "advice", notice))
            if self.ready:
                self._report(None)

    def _finish(self, problem: str | None) -> None:
        """Handle the end of standard output: the process has exited or is about to."""
        if problem is not None:
            self._fail(problem)
            return
        self._timer.cancel()
        code = self._wait(EXIT_TIMEOUT)
        self._errors.drain()
        if not self.ready:
            how = "" if code is None else f" ({_describe_exit(code)})"
            self._fail_init(f"exited before it answered init with init_ok{how}")
            return
        self._report(Ended(DIED if code is None or code < 0 else code))

    def _report(self, waits: Ended | None, sent: Sequence[msgspec.Raw] = ()) -> None:
        notes, self._notes = self._notes, []
        try:
            for line in sent:
                self._host.count(self._start.id, len(memoryview(line)))
            self._absorb(Report(self._engine.now, waits, list(sent), notes))
        except ClusterError as error:
            self._engine.fail(error)

    def _on_init_timeout(self) -> None:
        partial = self._output.partial_line()
        wrote = (
            f", but wrote an unterminated line: {protocol_errors.excerpt(partial)}"
            if partial
            else ""
        )
        what = f"did not answer init within {INIT_TIMEOUT:g} s{wrote}"
        node, output = self._start.id, "\n".join(note.text for note in self._notes)
        timeout = InitTimeout(node, protocol_errors.no_init_ok(node, what), output)
        timeout.starved = _time_without_processor(self.pid)
        self._engine.fail(timeout)

    def _fail_init(self, what: str) -> None:
        self._fail(protocol_errors.no_init_ok(self._start.id, what))

    def _fail(self, what: str) -> None:
        self._engine.fail(NodeFault(self._start.id, what, "\n".join(n.text for n in self._notes)))

    def _wait(self, seconds: float) -> int | None:
        """Return the exit code, or None if the process does not exit in time."""
        assert self._process is not None
        try:
            return self._process.wait(seconds)
        except subprocess.TimeoutExpired:
            return None

    def input_progress(self) -> tuple[int, int]:
        """Return how many bytes were sent to the process, and how many of them it has read."""
        return self._input.progress()

    def resume(self, resume: Resume) -> None:
        lines = (self._calls.incoming(message) for message in resume.messages)
        self._deliver(line for line in lines if line is not None)

    def end(self) -> ExitStatus:
        """Kill the process and its whole process group."""
        if self._process is None:
            return ExitStatus(None, signal.SIGKILL)
        self._timer.cancel()
        self._signal(signal.SIGKILL)
        code = self._process.wait()
        for pipe in (self._input, self._output, self._errors):
            pipe.close()
        return ExitStatus(code, None) if code >= 0 else ExitStatus(None, -code)

    def _signal(self, number: signal.Signals) -> None:
        if self._process is not None:
            try:
                os.killpg(self._process.pid, number)
            except (ProcessLookupError, PermissionError):
                pass  # every process in the group has exited

    def pause(self) -> None:
        self._signal(signal.SIGSTOP)

    def go_on(self) -> None:
        self._signal(signal.SIGCONT)


def _time_without_processor(pid: int | None) -> float:
    """Return the longest time that a thread of a process was runnable but not running (Linux only)."""
    try:
        files = Path(f"/proc/{pid}/task").glob("*/schedstat")
        return max(int(file.read_bytes().split()[1]) for file in files) / 1e9
    except (OSError, ValueError, IndexError):
        return 0.0


class InitOk(msgspec.Struct, tag_field="type", tag="init_ok"):
    """The body of the reply to `init`."""

    in_reply_to: Literal[1]


class InitReply(msgspec.Struct):
    """The reply to `init`."""

    src: str
    dest: str
    body: InitOk


class AnyMessage(msgspec.Struct):
    """A message of any type, with an unvalidated body. The network validates the body later."""

    src: str
    dest: str
    body: Any = None


def encode_init(start: Start) -> bytes:
    """Encode the `init` message, the first that a node receives."""
    names = sorted({start.id, *start.peers}, key=_natural_order)
    body = {"type": "init", "msg_id": 1, "node_id": start.id, "node_ids": names}
    return msgspec.json.encode({"src": INIT_SENDER, "dest": start.id, "body": body})


def _natural_order(name: str) -> tuple[int, str]:
    """Return a sort key that puts n2 before n10."""
    return len(name), name


def _is_other_message(line: bytes, id: str) -> bool:
    """Return whether a line is a message from node `id` other than a reply to `init`."""
    try:
        other = msgspec.json.decode(line, type=AnyMessage)
    except DECODE_ERRORS:
        return False
    answers_init = isinstance(other.body, dict) and other.body.get("type") == "init_ok"
    return other.src == id and other.dest != INIT_SENDER and not answers_init


def _describe_exit(code: int) -> str:
    """Describe a process's return code."""
    return f"exit code {code}" if code >= 0 else f"killed by {signal.Signals(-code).name}"


def is_init_ok(line: bytes, id: str) -> bool:
    """Return whether a line is a valid reply to `init` from node `id`."""
    try:
        answer = msgspec.json.decode(line, type=InitReply)
    except DECODE_ERRORS:
        return False
    return answer.src == id and answer.dest == INIT_SENDER
