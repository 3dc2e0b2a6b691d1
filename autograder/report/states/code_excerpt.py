"""The calls of the student's functions that a failure report quotes.

After an exception, they are the calls on its stack. After a timer has fired too early, they are the
handling of the message that should have restarted it.

Otherwise two are chosen, of which the first ran at the moment of the violation. A function is relevant if
it ran recently, changed a field, had just reached a new statement (code that has worked many times is
rarely the cause), uses the words of the failure's message, or is waiting in a run that is too slow. The
short helpers that the first one called come last. The excerpt is evidence, and blames no line.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from statistics import median_high

from msgspec.structs import replace

from autograder.base.failure import Failure, Frame, Kind, Traceback
from autograder.base.sanitize import MAX_EVIDENCE, line
from autograder.base.verdict import Function, Line
from autograder.cluster.states import States
from autograder.report.code_text import bounded, format_excerpt, without_comments
from autograder.report.states.assignments import last_assignment
from autograder.report.states.calls import Call
from labs.node.hosts.control import CodePath, FunctionSource, Visit

_MAX_FUNCTIONS = 4
_MAX_HELPER_LINES = 8  # of code
_GETTER_VISITS = 2  # its `def` and its `return`
_MAX_VALUES = 200  # characters
_PLACE = re.compile(r"([\w/]+\.py):([0-9]{1,9})")
_STRING = re.compile(r"(?<!\w)'[^']*'")
_WORD = re.compile(r"[A-Z][a-z]{2,}|[a-z]{3,}|[A-Z]{3,}")
_CONTINUATION = re.compile(r" *(else|finally|\).*):")


@dataclass(eq=False)
class _Candidate:
    """A function, with the two of its calls that may be quoted."""

    source: FunctionSource
    latest: Call
    unusual: Call  # the latest call that ran `newest`
    seen: set[tuple[int, bool]] = field(default_factory=set)  # a line, and whether it raised
    newest: set[tuple[int, bool]] = field(default_factory=set)
    newest_step: int = 0
    matches: int = 0  # the failure's keys and values among the arguments of `latest`

    def add(self, call: Call, subjects: set[str]) -> None:
        lines = {(each.first, each.has_raised) for each in call.path.visits}
        if new := lines - self.seen:
            self.seen, self.newest, self.newest_step = self.seen | new, new, call.step
        if call.continues(self.unusual) or self.newest <= lines:
            self.unusual = call
        matches = sum(each in call.path.visits[0].effects for each in subjects)
        if call.step > self.latest.step or matches >= self.matches:  # a step may run a whole batch
            self.latest, self.matches = call, matches

    def has_new_error_path(self) -> bool:
        texts = dict(enumerate(self.source.lines, self.source.first))
        return any(
            texts.get(n, "").lstrip().startswith(("except", "raise")) for n, _ in self.newest
        )

    def focus(self, path: CodePath) -> int:
        """Return the line at which a call waits or failed, or else the middle of its new lines."""
        if not path.is_over or path.visits[-1].has_raised:
            return path.visits[-1].first
        ran = sorted(each.first for each in path.visits)
        return median_high([number for number, _ in self.newest if number in ran] or ran)


def stack_excerpt(states: States, calls: list[Call], traceback: Traceback) -> tuple[Function, ...]:
    """Quote those of a node's calls that an exception has passed through, innermost first.

    The mistake behind an `RPCError` is a missing `except`, so its outermost call comes first.
    """
    raising = [each for each in calls if any(visit.has_raised for visit in each.path.visits)]
    raising = [each for each in raising if states.steps[each.step].begin <= traceback.time]
    quoted: dict[tuple[str, int], Function] = {}
    order = 1 if traceback.is_routine else -1
    for frame in (each for raised in traceback.chain[::-1] for each in raised.frames[::order]):
        call = next((each for each in reversed(raising) if _raised_at(each, frame)), None)
        if call and call.path.function not in quoted:
            function = _quote(states, call, frame.line, call.step, traceback.time)
            end = max(each.last for each in call.path.visits)  # the lines below cannot be the cause
            lines = tuple(
                each for each in function.lines if each.number <= end or traceback.is_routine
            )
            origin = None if quoted else last_assignment(states, calls, call, frame.line)
            quoted[call.path.function] = replace(function, lines=lines, assignment=origin)
    return _within_limits([*quoted.values()])


def _raised_at(call: Call, frame: Frame) -> bool:
    visits = call.path.visits if call.path.function[0] == frame.file else []
    return any(each.has_raised and each.first <= frame.line <= each.last for each in visits)


def handling_excerpt(states: States, calls: list[Call]) -> tuple[Function, ...]:
    """Quote the handler among the calls of a step that received a message, and then its helpers.

    A helper is a plain function in the same file that does more than return a value.
    """

    def is_async(call: Call) -> bool:
        return states.functions[call.path.function].lines[0].startswith("async ")

    calls = sorted(calls, key=lambda each: each.path.call)
    if (handler := next(filter(is_async, calls), None)) is None:
        return ()
    chosen = {handler.path.function: handler}
    for each in calls[calls.index(handler) + 1 :]:
        path = each.path
        is_getter = len(path.visits) <= _GETTER_VISITS and path.visits[-1].has_returned
        if path.function[0] == handler.path.function[0] and not (is_getter or is_async(each)):
            chosen.setdefault(path.function, each)
    return _within_limits(
        [
            _quote(states, each, median_high(e.first for e in each.path.visits), each.step)
            for each in chosen.values()
        ]
    )


def code_excerpt(
    states: States, calls: list[Call], last_step: int, message: str, failure: Failure
) -> tuple[Function, ...]:
    """Quote the most relevant of the calls up to a step, for a failure with this message."""
    functions: dict[tuple[str, int], _Candidate] = {}
    subjects = set(_STRING.findall(message.partition("\n")[0]))
    for call in calls:
        if (key := call.path.function) not in functions:
            functions[key] = _Candidate(states.functions[key], call, call)
        functions[key].add(call, subjects)
    chosen = _choose(states, [*functions.values()], message, failure) if functions else []
    quoted: list[Function] = []
    shown: list[Call] = []
    for each in chosen:
        now = chosen[0].latest.step
        is_latest = each.latest.step == now and (each.matches or each.unusual.step < now)
        call = each.latest if is_latest else each.unusual
        is_earlier = bool(quoted) and call.step < now and call.path.is_over
        focus = _cited_line(each.source, message) or each.focus(call.path)
        quoted.append(_quote(states, call, focus, last_step, failure.moment, is_earlier))
        shown.append(call)
    excerpt = _within_limits(quoted)
    for helper in _helpers(states, calls, shown, quoted[0].focus) if excerpt else ():
        if len(excerpt) < _MAX_FUNCTIONS and len(format_excerpt([*excerpt, helper])) < MAX_EVIDENCE:
            excerpt += (helper,)
    return excerpt


def _helpers(states: States, calls: list[Call], shown: list[Call], focus: int) -> list[Function]:
    """Quote the short functions that the first shown call called, without their comments.

    Those that changed a field come first, and then those that were called nearest to the focus. A
    function that only returns a value and has no argument, such as a property, is left out.
    """
    first, latest = shown[0], {}
    node, name = states.steps[first.step].node, states.functions[first.path.function].name
    steps = enumerate(states.steps[: first.step + 1])
    start = max((n for n, each in steps if each.node == node and each.is_start), default=0)
    for each in calls:  # a node numbers its calls from its last start
        is_near = start <= each.step <= first.step and states.steps[each.step].node == node
        if is_near and each.path.caller and each.path.caller[0] == first.path.call:
            latest[each.path.function] = each, each.path.caller[1]
    ranked = []
    for key, (call, number) in latest.items():
        source, visits = states.functions[key], call.path.visits
        code = [n for n, text in enumerate(without_comments(source.lines), source.first) if text]
        is_getter = len(visits) <= _GETTER_VISITS and visits[-1].has_returned
        is_shown = any(each.path.function == key for each in shown)
        if is_shown or (is_getter and not visits[0].effects) or len(code) > _MAX_HELPER_LINES:
            continue
        lines = _lines(source, call.path, _position(states, call, first.step))
        heading = f"for line {number} of {name}, {call.owner} ran {source.name} in {source.file}"
        kept = tuple(each for each in lines if each.number in code)
        rank = not any(each.has_changed for each in visits), abs(number - focus)
        ranked.append((rank, Function(source.file, heading, kept, source.first, is_helper=True)))
    return [each for _, each in sorted(ranked, key=lambda entry: entry[0]) if each.lines]


def _quote(
    states: States,
    call: Call,
    focus: int,
    last_step: int,
    moment: int | None = None,
    is_earlier: bool = False,
) -> Function:
    source, end = states.functions[call.path.function], states.steps[call.step].end
    when = f"{'earlier, ' * is_earlier}at {min(end, moment or end) / 1e6:.3f} s"
    heading = f"{when}, {call.owner} ran {source.name} in {source.file}"
    lines = tuple(_lines(source, call.path, _position(states, call, last_step)))
    return Function(source.file, heading, lines, focus, is_earlier)


def _within_limits(functions: list[Function]) -> tuple[Function, ...]:
    functions = [each for each in functions if each.lines][:_MAX_FUNCTIONS]
    return tuple(bounded(each, MAX_EVIDENCE // max(len(functions), 2)) for each in functions)


def _choose(
    states: States, functions: Sequence[_Candidate], message: str, failure: Failure
) -> list[_Candidate]:
    """Return the most relevant function of the last step, and the most relevant other one."""
    is_late = failure.kind is Kind.PROGRESS
    ranked = _ranked(functions, message, is_slow=is_late or failure.kind is Kind.COST)
    now = max(each.latest.step for each in ranked)
    first = next(e for e in ranked if e.latest.step == now or _cited_line(e.source, message))
    if failure.kind is Kind.ERROR and _cited_line(first.source, message):
        return [first]  # the library has named the line, as it does for a missing `await`
    ranked.remove(first)
    if is_late and failure.moment is not None and not states.steps[now].received:
        # A timer expired, which the handler of an earlier message may have failed to reset.
        ranked.sort(key=lambda each: not states.steps[each.latest.step].received)
    return [first, *ranked[:1]]


def _ranked(functions: Sequence[_Candidate], message: str, is_slow: bool) -> list[_Candidate]:
    """Sort functions by relevance. The weights were fitted to mutants of the main labs."""
    asked = _words(message)
    shared = [_words(" ".join(without_comments(each.source.lines))) & asked for each in functions]
    uses = Counter(word for words in shared for word in words)
    overlaps = [sum(1 / uses[word] for word in sorted(words)) for words in shared]
    ran = _recency([each.latest.step for each in functions])
    new = _recency([each.newest_step for each in functions])

    def relevance(index: int) -> tuple[bool, float]:
        each = functions[index]
        name = _words(each.source.name)
        score = 1.5 * ran[index] + (3.5 if each.has_new_error_path() else 2) * new[index]
        score += 2 * overlaps[index] / max(*overlaps, 1) + len(name & asked) / max(len(name), 1)
        score += 0 if each.latest.path.is_over else 0.5 if is_slow else -0.5
        score += 0.7 * any(visit.has_changed for visit in each.latest.path.visits)
        return bool(_cited_line(each.source, message)), score

    return [functions[each] for each in sorted(range(len(functions)), key=relevance, reverse=True)]


def _recency(steps: Sequence[int]) -> list[float]:
    """Return 1 for the latest step, 1/2 for the one before it, and so on."""
    order = sorted(set(steps), reverse=True)
    return [1 / (1 + order.index(step)) for step in steps]


def _words(text: str) -> set[str]:
    """Return the stems of the words in prose or in identifiers."""
    return {word[:5].lower().rstrip("s") for word in _WORD.findall(text)}


def _cited_line(source: FunctionSource, message: str) -> int:
    """Return the message's first location, such as an exception's, if it is in the function, or 0."""
    place = _PLACE.search(message)
    number = int(place[2]) if place and place[1] == source.file else 0
    is_inside = number and -1 <= number - source.first < len(source.lines)  # or is its decorator
    return max(number, source.first) if is_inside else 0


def _position(states: States, call: Call, last_step: int) -> str:
    """Return the remark for the last statement of an unfinished call."""
    node = states.steps[call.step].node
    for step in states.steps[call.step : last_step + 1]:
        if step.node == node and step.is_down:
            return f"was here when the node {'exited' if step.is_exit else 'went down'}"
    source, last = states.functions[call.path.function], call.path.visits[-1]
    statement = " ".join(source.lines[last.first - source.first : last.last - source.first + 1])
    return "waiting here" if re.search(r"\b(await|async)\b", statement) else "still running here"


def _lines(source: FunctionSource, path: CodePath, position: str) -> Iterator[Line]:
    code = dict(enumerate(without_comments(source.lines), source.first))
    visits = {n: each for each in path.visits for n in code if each.first <= n <= each.last}
    for number, text in enumerate(source.lines, source.first):
        visit, values, is_notable = visits.get(number), "", False
        if visit and number == visit.last:
            is_current = visit is path.visits[-1] and not path.is_over
            effects = "" if _is_obvious(visit.effects, text) else visit.effects
            values = "; ".join(filter(None, [position * is_current, effects]))
            is_notable = is_current or visit.has_changed or visit.has_raised or visit.has_waited
            values = values and _iteration(path, visit) + values
        if not visit and _CONTINUATION.match(text):  # Python has no event for it
            visit = visits.get(next((n for n in code if n > number and code[n]), 0))
        yield Line(number, text, visit is not None, line(values, _MAX_VALUES), is_notable)


def _iteration(path: CodePath, visit: Visit) -> str:
    """Return a prefix for values in a loop, which may be older than those on the lines above."""
    later = path.visits[path.visits.index(visit) :]
    if any(each.effects and each.first < visit.first for each in later):
        return "earlier: "
    return f"last of {visit.times}: " if visit.times > 1 else ""


def _is_obvious(effects: str, text: str) -> bool:
    """Return whether a line such as `count = 0` or `raise Maybe(...)` already states its effects."""
    text = text.strip().replace('"', "'").replace("return ", "returned ")
    return effects in (text, text.partition("(")[0].replace("raise ", "raised "))
