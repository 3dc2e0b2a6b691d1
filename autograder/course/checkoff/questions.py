"""The wording, the code excerpt and the diagram of a generated question."""

from __future__ import annotations

import ast
from collections.abc import Iterator

import msgspec

from autograder.base.failure import Failure
from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.cluster.runner.outcome import Outcome
from autograder.course.checkoff.mutations import Kind, Mutation, Source
from autograder.course.checkoff.sheet import Evidence, Excerpt, Question
from autograder.course.checkoff.topics import Target
from autograder.grading.tests import ListedTest
from autograder.report.diagram import Scene, draw
from autograder.report.events.lanes import readable_names
from autograder.report.render.diagram_data import Drawing
from autograder.report.render.html import standalone_css
from autograder.report.render.svg import render_svg

EXCERPT_LINES = 10
_ROUTINE = {"disk", "file", "start"}  # the names of events that explain nothing when hidden


def build_question(
    topic: str,
    target: Target,
    mutation: Mutation,
    source: Source,
    test: ListedTest,
    outcome: Outcome,
) -> Question:
    """Build the question about a mutation, given the run in which it failed a test."""
    observed = line(outcome.seen.partition("\n")[0], MAX_SENTENCE)
    guarantee = _broken_guarantee(target, test, outcome.failure)
    diagram = _diagram(test.name, observed, outcome)
    evidence = Evidence(test.name, outcome.seed, guarantee, observed, diagram)
    text = f"Suppose {_describe(mutation)}. Which guarantee breaks, and in what scenario?"
    return Question(topic, text, target.why, _excerpt(mutation, source), evidence)


def _broken_guarantee(target: Target, test: ListedTest, failure: Failure | None) -> str:
    """Describe the requirement of the check that failed, which may differ from the test's subject."""
    text = target.guarantee or (failure and failure.expected) or test.promise
    return f"{text} See {failure.rule.citation}." if failure and failure.rule else text


def _describe(mutation: Mutation) -> str:
    where, value = f"on line {mutation.node.lineno}", str(mutation.constant).lower()
    match mutation.kind, mutation.node:
        case Kind.DELETION, _:
            return f"the marked statement {where} is removed"
        case Kind.RESULT, _:
            return f"the marked condition {where} is evaluated, but always counts as {value}"
        case Kind.HANDLER, _:
            return f"the `except` clause {where} no longer catches the marked exceptions"
        case Kind.RENAME, _:
            return f"the marked path {where} is replaced by the file's final path"
        case Kind.BOUND, ast.Call(ast.Name(name), [first, _]):
            is_first = ast.dump(ast.parse(mutation.new, mode="eval").body) == ast.dump(first)
            position = "first" if is_first else "second"
            return f"the marked `{name}` {where} always returns its {position} argument"
    return f"the marked condition {where} is always {value}"


def _excerpt(mutation: Mutation, source: Source) -> Excerpt:
    """Return the lines around a mutation, within its function and without common indentation."""
    function, first = mutation.function, mutation.node.lineno
    last = mutation.node.end_lineno or first
    code = [
        number
        for number in range(function.lineno, (function.end_lineno or last) + 1)
        if first <= number <= last or not _is_explanation(number, source, function)
    ]
    room = EXCERPT_LINES - (last - first + 1)
    begin = max(min(code.index(first) - (room + 1) // 2, len(code) - EXCERPT_LINES), 0)
    numbers = code[begin : begin + EXCERPT_LINES]
    texts = [source.lines[number - 1] for number in numbers]
    indent = min(len(text) - len(text.lstrip()) for text in texts if text.strip())
    lines = []
    for number, text in zip(numbers, texts, strict=True):
        offset = source.line_starts[number - 1]
        start, end = (max(edge - offset, indent) for edge in (mutation.start, mutation.end))
        lines.append((number, text[indent:start], text[start:end], text[end:]))
    return Excerpt(source.file, function.name, lines)


def _is_explanation(
    number: int, source: Source, function: ast.FunctionDef | ast.AsyncFunctionDef
) -> bool:
    """Return whether a line is blank, a comment or a docstring, which could give the answer away."""
    head = function.body[0]
    in_head = function.lineno < head.lineno <= number <= (head.end_lineno or 0)
    is_docstring = in_head and bool(ast.get_docstring(function))
    return is_docstring or source.lines[number - 1].lstrip()[:1] in ("", "#")


def _diagram(title: str, observed: str, outcome: Outcome) -> str:
    """Draw a run without the table of node states, which is inferred and may be wrong for a mutant."""
    scene = Scene(
        title,
        seen=observed,
        events=outcome.trace.events,
        operations=list(outcome.history),
        evidence=outcome.evidence,
        names=readable_names(outcome.trace.names),
        failure=outcome.failure,
        errors=outcome.trace.errors,
    )
    drawing = draw(scene).drawing
    drawing = msgspec.structs.replace(drawing, board=None, folds=list(_folds(drawing)))
    return render_svg(drawing, None, standalone_css())


def _folds(drawing: Drawing) -> Iterator[str]:
    """Yield the labels of the hidden rows, omitting those that hide only routine events."""
    begin = 0
    for label, end in zip(drawing.folds, [*drawing.open, len(drawing.rows)], strict=True):
        hidden = drawing.rows[begin:end]
        yield "" if hidden and all(row.name in _ROUTINE for row in hidden) else label
        begin = end + 1
