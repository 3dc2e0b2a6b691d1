"""The student's code in a recording: its statements, the nodes' fields, and the links between them.

`scripts/debugger/types.js` mirrors this module. Strings repeat, so all but the source are indexes into
`Code.texts`, where 0 means none. A *link* is the index of a visit, -1 for none, or `-2 - n` for the
message with the number n.
"""

from __future__ import annotations

import enum
from collections.abc import Iterable, Iterator
from itertools import chain

import msgspec

from autograder.base.sanitize import line
from autograder.cluster.execution import Call, Origin, Value, Visit
from autograder.cluster.states import SECTIONS, Field, States
from autograder.report.diagram_input import Scene
from autograder.report.states.calls import nested_calls, owner_of
from autograder.report.states.edits import Edits
from autograder.report.states.opening import openings, with_source
from autograder.report.states.origins import file_writers, handed_back, inputs, saved_by
from autograder.report.viewer.code_extent import Extent
from autograder.report.viewer.code_messages import MessageRow, message_rows

PAGE_SIZE, EMBEDDED_SIZE = 40_000, 3_000  # statements and versions of fields
_MAX_CALLEES = 4  # that one statement links to
_MAX_EVENT = 200  # characters


class Role(enum.IntEnum):
    """The part that a value plays in a statement."""

    READ = 0
    BOUND = 1
    CHANGED = 2  # its link is the origin of the old value
    CALLED = 3  # a function without a result; the link is its last statement
    SENT = 4
    WOKEN = 5  # the link is the message or the statement that ended a wait
    SAVED = 6  # a value from the disk or a snapshot; the link is the statement that saved it
    WOKE = 7  # the link is the statement whose wait this one ended


class StepKind(enum.IntEnum):
    """What a node does in a step."""

    RUNS = 0
    STARTS = 1
    RESTARTS = 2
    CRASHES = 3
    EXITS = 4


class VisitRow(msgspec.Struct, array_like=True):
    """A `Visit`. Each value is five numbers: its `Role`, name, text, link and old text."""

    step: int
    call: int
    first: int
    last: int
    ending: int
    resumes: bool
    result: int
    values: list[int]


class CallRow(msgspec.Struct, array_like=True):
    """A `Call`. `owner` is its client or node, and `cause` is a link."""

    file: int
    name: int
    first: int
    last: int
    owner: int
    cause: int
    is_nested: bool


class StepRow(msgspec.Struct, array_like=True):
    """A `Step`. `has_code` is false if its statements are not recorded, or not in this page."""

    node: int
    begin: int
    end: int
    kind: StepKind
    has_code: bool
    received: list[int]


class FileRow(msgspec.Struct):
    """A source file, with its functions' first and last lines, and its changed lines."""

    name: str
    lines: list[str]
    functions: list[tuple[int, int]]
    changed: list[int]


class Code(msgspec.Struct):
    """The data of the code panel and the fields panel.

    Attributes:
        texts: The strings.
        files: The student's files.
        steps: The steps.
        calls: The calls.
        visits: The beginning of each step, followed by its statements.
        fields: For each field, its parent's index or -1 and its name, and then four numbers for each
            version: its step, text, `FieldKind` and link.
        processes: The node in which each node or client runs.
        messages: The messages that those statements sent or received, by number.
        openings: The visits at which to begin, each with its event in words.
        since: The moment since which lines have changed, such as "3B.4 passed".
        begin: The time from which `fields` has every change.
        notice: An explanation if anything is missing, or "".
    """

    texts: list[str | None]
    files: list[FileRow]
    steps: list[StepRow]
    calls: list[CallRow]
    visits: list[VisitRow]
    fields: list[list[int]]
    processes: dict[str, str]
    messages: dict[int, MessageRow]
    openings: list[tuple[int, str]]
    since: str
    begin: int
    notice: str


def code_of(scene: Scene, edits: Edits | None = None, is_embedded: bool = False) -> Code | None:
    """Return the code of a run, if its state was recorded. A report with several runs has less of each."""
    if (states := scene.states) is None or not states.steps:
        return None
    starts = with_source(states, openings(scene)) if scene.seen or scene.failure else []
    size = EMBEDDED_SIZE if is_embedded else PAGE_SIZE
    encoder = _Encoder(scene, states, Extent(states, [each.visit for each in starts], size))
    edits = edits or Edits("", {})
    files = [
        FileRow(name, source.lines, source.functions, sorted(edits.lines.get(name, ())))
        for name, source in states.execution.files.items()
    ]
    visits = [*map(encoder.visit, encoder.visits)]
    calls, steps = [*map(encoder.call, encoder.calls)], [*map(encoder.step, encoder.steps)]
    fields = [*encoder.fields(states.owners.values())]
    return Code(
        [*encoder.texts], files, steps, calls, visits, fields, states.processes,
        message_rows(scene, encoder.messages, encoder.link),
        [(encoder.link(each.visit), line(each.event, _MAX_EVENT)) for each in starts],
        edits.since if any(each.changed for each in files) else "", encoder.extent.begin,
        " ".join(filter(None, [encoder.extent.notice, states.notice])),
    )  # fmt: skip


class _Encoder:
    """The numbering of everything that a page has room for."""

    def __init__(self, scene: Scene, states: States, extent: Extent) -> None:
        self._scene, self._states, self.extent = scene, states, extent
        self.texts: dict[str | None, int] = {None: 0}
        self.messages: set[int] = set()
        self.steps = {step: index for index, step in enumerate(extent.steps)}
        visits = chain.from_iterable(map(extent.visits, extent.steps))
        self.visits = {visit: index for index, visit in enumerate(visits)}
        calls = dict.fromkeys(each.call for each in self.visits if each.call)
        self.calls = {call: index for index, call in enumerate(calls)}
        self._files = {name: index for index, name in enumerate(states.execution.files)}
        self._fields = 0
        self._saved: dict[Visit, list[Value]] = {}
        for field, restorer, saver in saved_by(states):
            if field.parent and field.parent.is_part(restorer.step):
                self._saved.setdefault(restorer, []).append(Value(field.name, None, saver, None))
        for name, header, saver in handed_back(states):
            self._saved.setdefault(header, []).append(Value(name, None, saver, None))
        for reader, saver in file_writers(states).items():
            self._saved.setdefault(reader, [Value("the file", None, saver, None)])
        self._woken = {_waker(each): each for each in reversed(self.visits) if each.raw.waker}

    def text(self, text: str | None) -> int:
        return self.texts.setdefault(text, len(self.texts))

    def link(self, origin: Origin) -> int:
        """Return a link. A statement that is not in the page is replaced by its step, if that is."""
        if isinstance(origin, Visit):
            beginning = self._states.steps[origin.step].visits[0]
            return self.visits.get(origin, self.visits.get(beginning, -1))
        if origin is not None:
            self.messages.add(origin)
        return -1 if origin is None else -2 - origin

    def step(self, index: int) -> StepRow:
        step, kind = self._states.steps[index], StepKind.RUNS
        if step.is_start:
            kind = StepKind.RESTARTS if self._states.is_restart(index) else StepKind.STARTS
        elif step.is_down:
            kind = StepKind.EXITS if step.is_exit else StepKind.CRASHES
        self.messages.update(step.received)
        has_code = step.is_traced and len(self.extent.visits(index)) == len(step.visits)
        return StepRow(self.text(step.node), step.begin, step.end, kind, has_code, step.received)

    def call(self, call: Call) -> CallRow:
        file, name, first, last = call.function
        owner = self.text(owner_of(call, self._scene.operations))
        cause = self.link(call.cause)
        return CallRow(
            self._files[file], self.text(name), first, last, owner, cause, call.is_nested
        )

    def visit(self, visit: Visit) -> VisitRow:
        values: list[int] = []
        for role, each in self._values(visit):
            link = self.link(each.origin)
            values += role, self.text(each.name), self.text(each.text), link, self.text(each.old)
        return VisitRow(
            self.steps[visit.step], self.calls[visit.call] if visit.call else -1, visit.first,
            visit.last, visit.ending, visit.raw.resumes, self.text(visit.result or None), values,
        )  # fmt: skip

    def _values(self, visit: Visit) -> Iterator[tuple[Role, Value]]:
        raw, parts = visit.raw, visit.whole()
        yield from ((Role.CHANGED, each) for each in (visit.changed if raw.changed else ()))
        yield from ((Role.BOUND, each) for each in (visit.bound if raw.bound else ()))
        yield from ((Role.SAVED, each) for each in self._saved.get(visit, ()))
        read = inputs(visit)
        yield from ((Role.READ, each) for each in read)
        callees = [call for part in parts for call in part.callees]
        names = {each.name.removesuffix("()") for each in read}
        for call in [each for each in callees if each.function.name not in names][-_MAX_CALLEES:]:
            yield Role.CALLED, Value(f"{call.function.name}()", None, call.visits[-1], None)
        for number in [each for part in parts for each in part.sent][-_MAX_CALLEES:]:
            yield Role.SENT, Value("", None, number, None)
        if (waker := _waker(visit)) is not None:
            yield Role.WOKEN, Value("", None, waker, None)
        if woken := self._woken.get(visit):
            yield Role.WOKE, Value("", None, woken, None)

    def fields(self, fields: Iterable[Field], parent: int = -1) -> Iterator[list[int]]:
        for field in fields:
            row = [parent, self.text(field.name)]
            for step, text, kind, _, origin in self.extent.versions(field):
                row += self.steps[step], self.text(text), kind, self.link(origin)
            if len(row) > 2 or parent < 0 or field.name in SECTIONS:
                index, self._fields = self._fields, self._fields + 1
                yield row
                yield from self.fields(field.children.values(), index)


def _waker(visit: Visit) -> Origin:
    """Return what has ended a statement's own wait. If it waits in a callee, that has the link."""
    if visit.waker is None or any(call.visits[0].step < visit.step for call in nested_calls(visit)):
        return None
    return visit.waker
