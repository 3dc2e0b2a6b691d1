"""A program's exceptions as data: each one's frames in the program, and the exceptions that led to it."""

from __future__ import annotations

import linecache
import os
import re
from collections.abc import Iterator, Sequence
from itertools import islice
from types import TracebackType

from msgspec.structs import replace

from labs.node.errors import RPCError
from labs.node.hosts.control import FailedTask, Frame, Link, Raised
from labs.node.hosts.error_reports import (
    Roots,
    describe_exception,
    program_traceback,
    stuck_frames,
    summarize,
)
from labs.node.hosts.exception_hints import hint_for
from labs.node.hosts.state_values import encodable
from labs.node.rpc import Wiring

MAX_CHAIN = 5  # exceptions
MAX_FRAMES = 30  # of one exception
MAX_TEXT = 300  # characters
# Correct programs often abandon these, for example the remaining calls once a majority has replied.
ROUTINE = (RPCError, TimeoutError)
_MAX_UNFOLDED = 8  # frames
_LOOP = re.compile(r"(while|for|async for)\b")
_DEFINITION = re.compile(r"(async )?def ")


def describe_chain(problem: BaseException, roots: Roots) -> list[Raised]:
    """Describe an exception, after those that led to it. This never fails."""
    try:
        return [*islice(_chain(problem, roots), MAX_CHAIN)][::-1]
    except Exception:  # for example, the program has used up its memory or its file descriptors
        return []


def describe_frames(problem: BaseException, roots: Roots) -> tuple[Frame, ...]:
    """Return only the frames of an exception. This never fails, and runs none of the program's code."""
    try:
        return tuple(_folded(_frames(_own(problem, roots), roots)))
    except Exception:
        return ()


def describe_task(problem: BaseException, roots: Roots, now: int) -> FailedTask:
    """Describe the exception that ended a task. This never fails, as the program may be correct."""
    try:
        summary, traceback = summarize(problem, roots), program_traceback(problem, roots)
        is_minor = _is_failed_call(problem) and not any(map(_is_in_loop, _own(problem, roots)))
    except Exception:  # for example, its chain of causes is too long
        summary, traceback = f"{type(problem).__name__} (its details are unavailable)", ""
        is_minor = False
    texts, name = (encodable(summary), encodable(traceback)), encodable(type(problem).__name__)
    chain = describe_chain(problem, roots)
    return FailedTask(now, *texts, isinstance(problem, ROUTINE), chain, is_minor, name)


def origin_of(problem: BaseException) -> object:
    """Return a value that is equal for exceptions of one type that were raised along one path."""
    path = ((each.tb_frame.f_code.co_filename, each.tb_lineno) for each in _entries(problem))
    return type(problem), *path


def describe_stack(places: Sequence[tuple[str, int, str]], roots: Roots) -> list[Raised]:
    """Describe a stuck program, given the file, line and function of each frame, outermost first."""
    frames = [
        Frame(roots.shorten(file), line, name, _source(file, line)) for file, line, name in places
    ]
    return [Raised("", _folded(frames))] if frames else []


def describe_dump(dump: str, roots: Roots) -> list[Raised]:
    """Describe a `faulthandler` dump. A node can forge one, so only the program's files are read."""
    places = [each for each in stuck_frames(dump, roots) if os.path.isfile(each[0])]
    return describe_stack([each for each in places if roots.own(os.path.realpath(each[0]))], roots)


def _chain(problem: BaseException | None, roots: Roots) -> Iterator[Raised]:
    """Yield an exception, the others of its group, and its causes, latest first."""
    link = Link.NONE
    seen: list[BaseException] = []
    while problem is not None and not any(problem is each for each in seen):
        seen.append(problem)
        (problem, outer), *others = islice(_members(problem, roots, []), MAX_CHAIN)
        yield _describe(problem, outer, roots, link)
        distinct = {origin_of(each): each for each, _ in others}
        distinct.pop(origin_of(problem), None)
        yield from (_describe(each, [], roots, Link.GROUP) for each in distinct.values())
        link = Link.CONTEXT if problem.__cause__ is None else Link.CAUSE
        problem = problem.__cause__ if problem.__suppress_context__ else problem.__context__


def _members(
    problem: BaseException, roots: Roots, outer: list[TracebackType]
) -> Iterator[tuple[BaseException, list[TracebackType]]]:
    """Yield each exception of a `TaskGroup`, with the frames through which the group has passed."""
    if isinstance(problem, BaseExceptionGroup):
        for each in problem.exceptions:
            yield from _members(each, roots, [*outer, *_own(problem, roots)])
    else:
        yield problem, outer


def _describe(
    problem: BaseException, outer: list[TracebackType], roots: Roots, link: Link
) -> Raised:
    own = _own(problem, roots)
    frames, hint = _frames([*outer, *own], roots), ""
    if isinstance(problem, SyntaxError) and roots.own(file := problem.filename or ""):
        line = problem.lineno or 0
        frames.append(Frame(_bounded(roots.shorten(file)), line, "<module>", _source(file, line)))
        hint = f"The error is at column {problem.offset}." if problem.offset else ""
    elif own and not isinstance(problem, ROUTINE):
        inner = own[-1].tb_next  # a module such as `asyncio` may raise from its `__getattr__`
        is_direct = inner is None or inner.tb_frame.f_code.co_name == "__getattr__"
        hint = hint_for(problem, own[-1].tb_frame, _expression(own[-1]), is_direct)
    text = describe_exception(problem, roots)
    return Raised(_bounded(text), _folded(frames), _bounded(hint), link)


def _entries(problem: BaseException) -> Iterator[TracebackType]:
    entry = problem.__traceback__
    while entry is not None:
        yield entry
        entry = entry.tb_next


def _own(problem: BaseException, roots: Roots) -> list[TracebackType]:
    return [each for each in _entries(problem) if roots.own(each.tb_frame.f_code.co_filename)]


def _frames(entries: list[TracebackType], roots: Roots) -> list[Frame]:
    known: dict[object, Frame] = {}  # a recursion has a thousand frames, but few different ones
    frames = []
    for entry in entries:
        code = entry.tb_frame.f_code
        if (key := (code.co_filename, code, entry.tb_lasti)) not in known:
            known[key] = _frame(entry, roots)
        frames.append(known[key])
    return frames


def _frame(entry: TracebackType, roots: Roots) -> Frame:
    code, line = entry.tb_frame.f_code, entry.tb_lineno or 0
    source, expression = _source(code.co_filename, line), _bounded(_expression(entry))
    if source.endswith(":") and expression.startswith(source):  # a whole `for` or `with` block
        expression = ""
    elif expression not in source:  # it has several lines
        source = _bounded(" ".join(_lines(entry)[0]))
    file = _bounded(roots.shorten(code.co_filename))
    return Frame(file, line, _bounded(code.co_name), source, expression)


def _source(file: str, line: int) -> str:
    linecache.checkcache(file)  # a notebook's process outlives edits to the file
    return _bounded(linecache.getline(file, line))


def _lines(entry: TracebackType) -> tuple[list[str], int | None, int | None]:
    """Return the lines of the instruction that raised, and its columns in the first and the last."""
    code = entry.tb_frame.f_code
    first, last, start, stop = next(islice(code.co_positions(), max(entry.tb_lasti, 0) // 2, None))
    return linecache.getlines(code.co_filename)[(first or 1) - 1 : last or 0], start, stop


def _expression(entry: TracebackType) -> str:
    """Return the code that Python's traceback underlines."""
    lines, start, stop = _lines(entry)
    if not lines or start is None:
        return ""
    encoded = [each.encode() for each in lines]  # the columns count bytes
    encoded[-1] = encoded[-1][:stop]
    return b"".join(encoded)[start:].decode(errors="replace")


def _bounded(text: str) -> str:
    return encodable(" ".join(each.strip() for each in text.strip().splitlines())[:MAX_TEXT])


def _folded(frames: list[Frame]) -> list[Frame]:
    """Omit the repeated frames of a deep stack, and then its middle. The last frame always stays."""
    if len(frames) <= _MAX_UNFOLDED:
        return frames
    first_uses: dict[Frame, int] = {}
    for index, frame in enumerate(frames[:-1]):
        first_uses.setdefault(frame, index)
    kept = [*first_uses.values(), len(frames) - 1]
    del kept[MAX_FRAMES // 2 : -MAX_FRAMES // 2]
    pairs = zip(kept, [*kept[1:], len(frames)], strict=True)
    return [replace(frames[index], omitted=following - index - 1) for index, following in pairs]


def _is_failed_call(problem: BaseException) -> bool:
    """Return whether an exception is a timeout, or the error with which a peer replied."""
    is_reply = any(each.tb_frame.f_code is Wiring.call.__code__ for each in _entries(problem))
    return isinstance(problem, TimeoutError) or (is_reply and isinstance(problem, RPCError))


def _is_in_loop(entry: TracebackType) -> bool:
    """Return whether a frame is inside a loop, to judge by the less indented lines above it."""
    depth = MAX_TEXT
    for line in reversed(linecache.getlines(entry.tb_frame.f_code.co_filename)[: entry.tb_lineno]):
        text = line.lstrip()
        if text and text[0] not in "#)" and len(line) - len(text) < depth:
            if _LOOP.match(text) or _DEFINITION.match(text):
                return bool(_LOOP.match(text))
            depth = len(line) - len(text)
    return False
