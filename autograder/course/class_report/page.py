"""The class report as a self-contained HTML page, with large type and one topic per screen."""

from __future__ import annotations

import re
from collections import Counter
from statistics import mean, median

from autograder.base.catalog import Lab
from autograder.base.sanitize import escaped
from autograder.base.wording import counted
from autograder.cluster.runner.decorators import RULES, Citation
from autograder.course.class_report.statistics import MAX_EXAMPLES, BrokenRule, Statistics
from autograder.report.render.html import document, render_failure
from autograder.report.render.svg import render_svg

_MAX_TESTS = 10  # rows that fit on a screen
_STYLE = """
body.run-page { font-size: clamp(15px, 1.6vw, 32px); }
.run-main { max-width: 60em; padding: 0 1em; }
.run-page h1, .run-page h2 { font-size: 1.5em; margin: 0 0 .4em; }
.run-page p { margin: .4em 0; }
section { min-height: 100vh; padding: 1em 0; break-after: page; }
.note { color: var(--quiet); font-size: .8em; }
.bars { width: 100%; border-spacing: 0 .3em; }
.bars th { font-weight: 400; text-align: right; padding-right: .6em; width: 1%; white-space: nowrap; }
.bars.rules th { width: 45%; white-space: normal; }
.bars span { display: inline-block; height: 1.2em; vertical-align: middle; background: var(--accent); }
section .run-finding { font-size: .85em; }
section .run-svg { width: 100%; height: auto; max-height: 62vh; }
@media print { section { min-height: 0; } }
"""


def render_class_report(statistics: Statistics, lab: Lab) -> str:
    """Render the score distribution, the ranking of broken rules, and an example of the top ones."""
    handout = (lab.given_dir / "README.md").read_text(encoding="utf-8")
    title = f"{lab.title} ({lab.milestone})" if lab.milestone else lab.title
    sections = [f"<h1>{escaped(title)}: scores</h1>{_scores(statistics)}"]
    total = sum(score > 0 for score in statistics.scores)
    if statistics.rules:
        sections.append(_ranking(statistics.rules, total, handout))
        sections += [_rule(rule, total, handout) for rule in statistics.rules[:MAX_EXAMPLES]]
    if statistics.unattributed:
        sections.append(_unattributed(statistics.unattributed, total))
    body = "".join(f"<section>{section}</section>" for section in sections)
    return document(f"Class report: {title}", body, _STYLE, script="")


def _scores(statistics: Statistics) -> str:
    scores, most = statistics.scores, statistics.max_points
    note = "These are the points of the tests, before penalties and manual grading."
    if statistics.omitted:
        omitted = counted(statistics.omitted, "submission")
        note += (
            f" Not included: {omitted} without code, with undecided tests or with outdated results."
        )
    if not scores or not most:
        return f'<p>There are no scores yet.</p><p class="note">{note}</p>'
    tenths = Counter(10 * score // most for score in scores)
    rows = [("100%", tenths[10])]
    rows += [(f"{10 * n} to {10 * n + 9}%", tenths[n]) for n in reversed(range(10))]
    return (
        f"<p>{counted(len(scores), 'submission')}: median <b>{median(scores):g}</b> and mean "
        f"<b>{mean(scores):.1f}</b> of {most} points.</p>"
        f'{_bars(rows, max(tenths.values()), "scores")}<p class="note">{note}</p>'
    )


def _bars(rows: list[tuple[str, int]], longest: int, look: str) -> str:
    """Render a bar chart as a table. The labels are HTML."""
    cells = "".join(
        f'<tr><th scope="row">{label}</th>'
        f'<td><span style="width: {85 * count / longest:.1f}%"></span> {count}</td></tr>'
        for label, count in rows
    )
    return f'<table class="bars {look}">{cells}</table>'


def _ranking(rules: list[BrokenRule], total: int, handout: str) -> str:
    rows = [(describe_rule(rule.citation, handout)[0], rule.submissions) for rule in rules]
    return (
        f"<h2>Rules broken most often</h2><p>Out of {counted(total, 'submission')} that earned "
        f"points, this many broke each rule.</p>{_bars(rows, total, 'rules')}"
        '<p class="note">A failure counts only if it points to a single rule.</p>'
    )


def _unattributed(tests: Counter[str], total: int) -> str:
    rows = [(escaped(test), count) for test, count in tests.most_common(_MAX_TESTS)]
    more = len(tests) - len(rows)
    rest = f" Not shown: {counted(more, 'more test')}." if more else ""
    return (
        f"<h2>Failures that point to no single rule</h2><p>Out of {counted(total, 'submission')} "
        f"that earned points, this many had such a failure in each test.</p>"
        f'{_bars(rows, total, "tests")}<p class="note">The code crashed or timed out, or the '
        f"failure fits several rules.{rest}</p>"
    )


def _rule(rule: BrokenRule, total: int, handout: str) -> str:
    title, text = describe_rule(rule.citation, handout)
    heading = f"<h2>{title} ({rule.submissions} of {total})</h2><p>{text}</p>"
    if (example := rule.example) is None:
        return f'{heading}<p class="note">No diagram of these failures was stored.</p>'
    board = example.drawing.board
    return (
        f"{heading}{render_failure(example.expected, example.observed, '')}"
        f'{render_svg(example.drawing)}<p class="note">One run of {escaped(example.test)}. '
        "Placeholders such as #1 replace words that a student may have chosen. "
        f"{escaped(board.note) if board else ''}</p>"
    )


def describe_rule(citation: Citation, handout: str) -> tuple[str, str]:
    """Return a rule's title, and its first paragraph and budgets in the handout, as HTML."""
    if not citation.rules:
        item = rf"^- \*\*{re.escape(citation.section)}(?:\.\*\* |(\*\*))(.*(?:\n +\S.*)*)"
        found = re.search(item, handout, re.MULTILINE)
        text = citation.section * bool(found[1]) + found[2] if found else ""
        return _inline(citation.section), _inline(text)
    number = citation.rules[0]
    title = f"Rule {number}" if citation.section == RULES else f"{citation.section}, rule {number}"
    heading = rf"^#+ (?:\d+\. )?{re.escape(citation.section)}\n"
    section = re.search(rf"{heading}(.*?)(?=^## |\Z)", handout, re.MULTILINE | re.DOTALL)
    item = rf"^{number}\. (?:\*\*(.+?)\.?\*\*)?(.*(?:\n +[^-|\s].*)*)"
    if not (rule := section and re.search(item, section[1], re.MULTILINE)):
        return escaped(title), ""
    text = " ".join(rule[2].split())
    if rule[1] and not rule[0].partition(rule[1])[2].startswith("."):
        text = f"{rule[1]} {text}"  # the bold words begin the first sentence
    for budget, limit in re.findall(rf"(?m)^\| {number} \| ([^|\n]+) \| ([^|\n]+) \|$", handout):
        text += f" {budget}: {limit}."
    return _inline(f"{title}: {rule[1]}" if rule[1] else title), _inline(text)


def _inline(markdown: str) -> str:
    """Convert code spans to HTML, and drop the markup of links and bold text."""
    text = re.sub(r"\[([^]]+)\]\([^)]+\)", r"\1", markdown).replace("**", "")
    return re.sub(r"`([^`]+)`", r"<code>\1</code>", escaped(text))
