"""The control protocol between a node's process and the cluster that simulates its environment.

The cluster owns the node's clock, network and disk.

A node's process is always either running or waiting. When it starts to wait, it sends a `Report` with
its output since the last one (messages and printed lines) and the event that it is waiting for. The
cluster replies with a `Resume` when it decides that the node should continue. A frame is a four-byte
length followed by JSON.

In virtual time, a node need not really wait for its disk. It runs ahead, and sends the reports that it
would have sent as `Report.earlier`. The cluster then applies them one by one at their times.
"""

from __future__ import annotations

import enum
import errno
import socket
import struct
from typing import Any

import msgspec

from labs.node.disk import DiskAnswer, DiskOperation
from labs.node.errors import NodeError
from labs.node.hosts.limits import OUTPUT

FRAME_LIMIT = 96 * 1024 * 1024  # bytes; fits a 10 MiB value even if every byte is escaped
CONFINED = b"confined"  # the first frame from a process, once it is sandboxed
DIED = -1  # the exit code of a process that ended without reporting one
NO_GAP = -1  # the `Resume.gap` that delivers all input before any task or timer runs
READ_SIZE = 4096  # bytes; few frames are larger
TOLD = "told"  # the kind of a `Note` that is addressed to the test
TIMERS, TASKS = "(timers)", "(tasks)"  # sections of a node's recorded state, next to its fields
# Each incarnation has its own range of message IDs, so that a late reply to an earlier one matches no call.
CALLS_PER_INCARNATION = 10_000_000

MAX_PREDICTED = 100  # the maximum length of `Report.earlier` in a frame
MAX_IO_TIME = 200  # the maximum duration of a disk or file operation, in microseconds
UNPREDICTABLE = -1  # the `Resume.disk_version` of a disk on which any operation may fail

_LENGTH = struct.Struct("<I")


class Sleep(msgspec.Struct, array_like=True, tag=True):
    """A node's notice to the cluster that it is blocked in `time.sleep` until the given time."""

    until: int


class FileOperation(msgspec.Struct, array_like=True, tag=True):
    """A node's request for permission to modify a shared file. The cluster may kill it instead."""

    event: str
    path: str


class Ended(msgspec.Struct, array_like=True, tag=True):
    """A node's notice to the cluster that its program has exited with this code."""

    code: int


class Frame(msgspec.Struct, array_like=True, frozen=True):
    """A frame of a traceback. `autograder.base.failure.Frame` describes the fields."""

    file: str
    line: int
    function: str
    source: str
    expression: str = ""
    omitted: int = 0


class Link(enum.StrEnum):
    """The relation of an exception to the next one in a chain."""

    NONE = ""  # it is the last
    CAUSE = "cause"  # `raise ... from`
    CONTEXT = "context"  # the next one was raised while it was being handled
    GROUP = "group"  # both are in one exception group


class Raised(msgspec.Struct, array_like=True):
    """An exception of a chain. `autograder.base.failure.Raised` describes the fields."""

    text: str
    frames: list[Frame]
    hint: str = ""
    link: Link = Link.NONE


class Note(msgspec.Struct, array_like=True):
    """An entry in a node's log.

    The `kind` is "out" or "err" for a printed line, "fault" for a bug that fails the test, "advice"
    for a warning, or "told" for JSON that a suite's program sends to the test. A fault's `chain` has
    the contents of its `traceback` as data.
    """

    now: int
    kind: str
    text: str
    traceback: str = ""
    chain: list[Raised] = []


class Invocation(msgspec.Struct, array_like=True):
    """A test's request to call a method of a client object (session) or of the node itself.

    `number` is the operation's index in the history. It is negative for a direct query
    (`Cluster.ask`), which is not recorded in the history.
    """

    number: int
    session: int
    name: str
    args: list[Any]


class Response(msgspec.Struct, array_like=True):
    """The result of an `Invocation`: a value, or the code and text of an `RPCError`.

    With a value, `text` is the name of its Python type, which JSON does not preserve. With an error,
    `frames` is its traceback.
    """

    number: int
    value: msgspec.Raw
    error: int | None = None
    text: str = ""
    frames: tuple[Frame, ...] = ()


class FailedTask(msgspec.Struct, array_like=True):
    """An exception that ended a task or a timer's callback at time `now`.

    It is `routine` if correct programs also abandon such exceptions, as they do RPC errors. It is also
    `minor` if a call failed outside any loop, so that the task was probably meant to try only once.
    """

    now: int
    summary: str
    traceback: str
    routine: bool
    chain: list[Raised] = []
    minor: bool = False
    exception: str = ""  # the name of its type


class WaitingTasks(msgspec.Struct, array_like=True):
    """The tasks that share a stack, innermost location first. `source` is that location's code."""

    count: int
    stack: list[str]
    source: str


class Tasks(msgspec.Struct, array_like=True):
    """A process's answer to a `Resume` with `inspect`."""

    failed: list[FailedTask]
    waiting: list[WaitingTasks]


class FieldKind(enum.IntEnum):
    """The role of a field in a node's recorded state."""

    VALUE = 0
    PART = 1  # an object whose fields are listed with the node's own
    ROUTINE = 2  # changes too often to be listed as a change, as a timer does


class Change(msgspec.Struct, array_like=True):
    """A field's new description, or None if the field is gone.

    `path` begins with the ID of a node or client. `line` is the location and source of the line that
    made the change, if it is known. `origin` is the number of that statement, or else of the step.
    """

    path: tuple[str, ...]
    text: str | None
    kind: FieldKind = FieldKind.VALUE
    line: str = ""
    origin: int = 0


class SourceFile(msgspec.Struct, array_like=True):
    """A file of the program, with the first and last line of each of its functions."""

    name: str
    lines: list[str]
    functions: list[tuple[int, int]] = []


class CallStart(msgspec.Struct, array_like=True):
    """A call of one of the program's functions. Numbers identify things until the node restarts.

    Attributes:
        number: The call's number.
        file: The name of a `SourceFile`.
        name: The function's name.
        first: The line of its `def`.
        last: Its last line.
        cause: The number of the statement that made or scheduled the call, or of the message for it.
        is_nested: Whether that statement is still running.
        invocation: The number of the `Invocation` that its task belongs to.
    """

    number: int
    file: str
    name: str
    first: int
    last: int
    cause: int = 0
    is_nested: bool = False
    invocation: int | None = None


class Value(msgspec.Struct, array_like=True, gc=False):
    """The description of a variable or a field.

    Attributes:
        name: The expression, without `self`.
        text: The value, or None for a field that was removed.
        origin: The number of the statement, call or step that the value came from. For a change, that
            is the origin of the old value.
        old: The value that a change has replaced.
    """

    name: str
    text: str | None
    origin: int = 0
    old: str | None = None


class Ending(enum.IntEnum):
    """The way in which a statement ended."""

    DONE = 0
    TRUE = 1  # a condition
    FALSE = 2
    RETURNED = 3
    RAISED = 4
    WAITS = 5
    EXHAUSTED = 6  # a `for` without a further item


class Visit(msgspec.Struct, array_like=True, gc=False):
    """One run of a statement, until it ends or waits. After a wait, it gets another visit.

    Attributes:
        number: Its number.
        call: The number of its `CallStart`.
        first: The statement's first line.
        last: Its last line, or that of its header.
        waker: If it `resumes`, the number of the message or the statement that ended the wait.
        read: The values that it read.
        bound: The variables that it bound.
        changed: The fields that it changed.
        result: The value that it returned, or the class of its exception.
        is_last: Whether the call ended here.
        stores: Whether it assigned or modified an attribute, even if that has changed nothing.
    """

    number: int
    call: int
    first: int
    last: int
    waker: int = 0
    resumes: bool = False
    read: list[Value] = []
    bound: list[Value] = []
    changed: list[Value] = []
    ending: Ending = Ending.DONE
    result: str = ""
    is_last: bool = False
    stores: bool = False


class StepState(msgspec.Struct, array_like=True):
    """The program's code that ran since the last report, and the changes to its state.

    Attributes:
        ran: The handlers and tasks, each with its location.
        changes: The changes to the fields.
        number: The number of the step.
        is_traced: Whether the step's statements are recorded.
        sources: The files that have not been reported before.
        calls: The calls that have not been reported before.
        visits: The statements, in the order in which they began.
        inputs: The number of each delivered message, and its position in `Resume.messages`.
        senders: The cause of each message in `Report.sent`.
        responders: The cause of each of `Report.responses`.
        tellers: The cause of each note of the kind `TOLD`.
        current: The cause of `Report.waits`.
    """

    ran: list[str]
    changes: list[Change]
    number: int = 0
    is_traced: bool = True
    sources: list[SourceFile] = []
    calls: list[CallStart] = []
    visits: list[Visit] = []
    inputs: list[tuple[int, int]] = []
    senders: list[int] = []
    responders: list[int] = []
    tellers: list[int] = []
    current: int = 0


Waits = int | None | Sleep | FileOperation | DiskOperation | Ended


class Report(msgspec.Struct, array_like=True):
    """A process's output since its last report, and the event that it is now waiting for.

    Attributes:
        now: The node's time in microseconds.
        waits: The event. An int means a message or that time, whichever is first, and None means a
            message.
        sent: The messages that the node sent.
        notes: The new log entries.
        responses: The results of the invocations that completed.
        asked: For each message in `sent`, the number of the invocation that sent it.
        failed: The incarnation's tasks with unretrieved exceptions, or None if they have not changed.
        earlier: The reports of this step that the node has not sent yet, oldest first.
        state: The changes to the node's state, if `Start.recorded` asks for them.
        files: The files in `Start.own` that the node has imported, or None if they have not changed.
        ended: The spawned tasks and callbacks that an `RPCError` has ended, once for each traceback.
    """

    now: int
    waits: Waits
    sent: list[msgspec.Raw]
    notes: list[Note]
    responses: list[Response] = []
    asked: list[int | None] = []
    failed: list[FailedTask] | None = None
    earlier: list[Report] = []
    state: StepState | None = None
    files: list[str] | None = None
    ended: list[FailedTask] | None = None

    @property
    def continues_at(self) -> int:
        """The time at which the sleep or the operation that the node is waiting for ends.

        An operation's duration looks random but depends only on its time, so both sides can compute it.
        """
        if isinstance(self.waits, Sleep):
            return max(self.waits.until, self.now)
        return self.now + 1 + (self.now * 2_654_435_761 >> 13) % MAX_IO_TIME


class Resume(msgspec.Struct, array_like=True):
    """An instruction to continue at time `now`, with new messages or the awaited answer.

    `jump` is the offset of the node's wall clock in microseconds; its monotonic clock never jumps.
    If `file_size` is set, the node is killed when it writes a file past that many bytes. If `inspect`
    is set, the process only sends its `Tasks` and continues to wait.

    Unless `gap` is `NO_GAP`, the input that arrived last is delivered that many turns of the event loop
    after the other input and the due timers. It is a message, or an invocation if `call_is_last`.

    `disk_version` changes whenever the test changes the node's files; see `DiskForecast`.
    """

    now: int
    messages: list[msgspec.Raw]
    answer: DiskAnswer | None = None
    answers: bool = False
    invocations: list[Invocation] = []
    jump: int = 0
    file_size: int | None = None
    inspect: bool = False
    gap: int = NO_GAP
    call_is_last: bool = False
    disk_version: int = UNPREDICTABLE


class SessionSpec(msgspec.Struct):
    """The client objects (sessions) that a process must create for the test to call.

    There are `number` instances of the class `program`, each created with the node and `options`.
    """

    program: str
    number: int
    options: dict[str, Any]


class Start(msgspec.Struct):
    """The first frame that a process receives, with the program to run and the node's identity."""

    id: str
    peers: tuple[str, ...]
    program: str  # empty for a client process, which has `sessions`
    options: dict[str, Any]
    root: str
    given: str
    own: tuple[str, ...]  # the student's files, such as `kv/server.py`; all others are provided
    folder: str
    shares: bool  # whether the node may write to `folder`
    seed: int
    pid: int
    life: int  # the incarnation: 1 for a node's first start, 2 after a restart, and so on
    now: int
    origin: float  # the machine's monotonic clock when the cluster started
    virtual: bool
    sessions: SessionSpec | None = None
    precompile: tuple[str, ...] = ()  # if set, compile these programs instead of running a node
    code: bytes = b""  # the result of precompiling; see `code_cache`
    output: int = OUTPUT  # characters that the node may print to each stream
    log_level: int | None = None  # the initial level of `logging`, if not Python's default
    recorded: tuple[str, ...] = ()  # to record the state: the ID of the node, or of its sessions
    # The periods in which that record includes the statements that ran. It does for every start.
    traced: tuple[tuple[int, int], ...] = ()
    recorded_from: int = 0  # the time before which it has no fields
    portable_salt: int | None = None  # for `hash`, if the node gets the patches of `portable`


_OUT_OF_MEMORY = (errno.ENOMEM, errno.ENOBUFS)  # the other end is still open after these errors


class ChannelClosed(NodeError):
    """The other end closed the channel."""


def frame(data: bytes) -> bytes:
    """Prefix `data` with its length, as `Channel.send` does."""
    return _LENGTH.pack(len(data)) + data


class Channel:
    """A blocking, framed connection. Raises `TimeoutError` if the socket's timeout expires.

    It sends on `socket` and receives on `incoming`. A node uses two sockets, because Linux wakes a
    process that waits on one whenever the other side reads, which doubles the context switches.
    """

    def __init__(self, sock: socket.socket, incoming: socket.socket | None = None) -> None:
        self.socket, self.incoming = sock, incoming or sock
        self._buffer = b""

    @classmethod
    def pair(cls) -> tuple[Channel, Channel]:
        """Return the two ends of a new connection, on which each socket works in one direction only."""
        ours, their_input = socket.socketpair()
        try:
            theirs, our_input = socket.socketpair()
        except OSError:  # this process is out of descriptors
            cls(ours, their_input).close()
            raise
        for sock in (ours, theirs):
            sock.shutdown(socket.SHUT_RD)
        return cls(ours, our_input), cls(theirs, their_input)

    def close(self) -> None:
        """Close this end."""
        self.socket.close()
        self.incoming.close()

    def send(self, data: bytes) -> None:
        """Send one frame. The socket must not have a timeout."""
        try:
            self.socket.sendall(_LENGTH.pack(len(data)) + data)
        except OSError:
            raise ChannelClosed from None

    def push(self, data: bytes | memoryview) -> int:
        """Send as much of `data` as the socket accepts, and return the number of bytes sent."""
        try:
            return self.socket.send(data)
        except BlockingIOError:
            raise TimeoutError from None
        except OSError as error:
            if error.errno in _OUT_OF_MEMORY:
                raise
            raise ChannelClosed from None

    def receive(self) -> bytes:
        """Return the next frame. Raise `ValueError`, without reading it, if it is too large."""
        while len(self._buffer) < 4:
            self._buffer += self._read(READ_SIZE)
        buffer = self._buffer
        end = 4 + _LENGTH.unpack_from(buffer)[0]
        if end > FRAME_LIMIT:
            raise ValueError(f"a frame of {end} bytes is over the limit of {FRAME_LIMIT}")
        if len(buffer) < end:
            self._fill_to(end)
            buffer = self._buffer
        self._buffer = buffer[end:]
        return buffer[4:end]

    def has_frame(self) -> bool:
        """Return whether a whole frame is already buffered, which polling would not reveal."""
        buffer = self._buffer
        return len(buffer) >= 4 and len(buffer) >= 4 + _LENGTH.unpack_from(buffer)[0]

    def _fill_to(self, size: int) -> None:
        """Read until the buffer holds `size` bytes, in linear time."""
        parts, have = [self._buffer], len(self._buffer)
        try:
            while have < size:
                parts.append(self._read(min(size - have, 1 << 20)))
                have += len(parts[-1])
        finally:
            self._buffer = b"".join(parts)

    def _read(self, size: int) -> bytes:
        try:
            data = self.incoming.recv(size)
        except BlockingIOError:
            raise TimeoutError from None
        except OSError:
            raise ChannelClosed from None
        if not data:
            raise ChannelClosed
        return data


encode = msgspec.json.Encoder().encode
decode_report = msgspec.json.Decoder(Report).decode
decode_resume = msgspec.json.Decoder(Resume).decode
decode_start = msgspec.json.Decoder(Start).decode
decode_tasks = msgspec.json.Decoder(Tasks).decode
