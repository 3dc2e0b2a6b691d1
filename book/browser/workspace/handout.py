"""A lab's handout as HTML, with an anchor for each section, rule and clause that a test can cite."""

from __future__ import annotations

from pathlib import Path
from urllib.parse import urlsplit

from bs4 import BeautifulSoup, Tag
from docutils.nodes import make_id
from markdown_it import MarkdownIt

from autograder.cluster.runner.decorators import Citation
from autograder.grading.handout_rules import rule_label, rules_in, section_title, with_budgets

LIMITS = "LIMITS.md"  # in `labs/`; every handout links to it
WARM_UP_SECTIONS = ("Echo", "Unique ids", "General rules")


def anchors(citation: Citation) -> list[str]:
    """Return the anchors of the cited rules, or of the whole section if no rule is cited."""
    section = _anchor(citation.section)
    return [f"{section}-{number}" for number in citation.rules] or [section]


def render_handout(labs: Path, lab: str) -> str:
    """Render a lab's handout, followed by the limits. Sections and rules have a `data-label`."""
    text = (labs / lab / "README.md").read_text("utf-8")
    handout, limits = (
        _render_marked(with_budgets(text)),
        _render((labs / LIMITS).read_text("utf-8")),
    )
    for link in [*handout.find_all("a"), *limits.find_all("a")]:
        target = str(link["href"])
        if target.endswith(LIMITS):
            link["href"] = "#limits"
        elif urlsplit(target).scheme:
            link["target"] = "_blank"
        else:
            link.unwrap()  # a file of the repository, which the site does not have
    for heading in [*handout.find_all("h1"), *limits.find_all("h1")]:
        heading.name = "h2"
    return f'{handout}<section id="limits">{limits}</section>'


def render_warm_up_handout(labs: Path, lab: str) -> str:
    """Render only the sections of a handout that the warm-up's tests can cite."""
    parts = rules_in((labs / lab / "README.md").read_text("utf-8"))
    texts = {part.section: part.text for part in parts if part.number is None}
    sections = (f"## {title}\n\n{texts[title]}" for title in WARM_UP_SECTIONS)
    return str(_render_marked("\n\n".join(sections)))


def _render_marked(markdown: str) -> BeautifulSoup:
    handout = _render(markdown)
    for heading in handout.find_all(("h2", "h3")):
        _mark_section(handout, heading)
    for table in handout.select("li > table:has(th:-soup-contains(budget))"):
        table["class"] = "rule-budget"
    return handout


def _render(markdown: str) -> BeautifulSoup:
    html = MarkdownIt("commonmark").enable("table").render(markdown)
    return BeautifulSoup(html, "html.parser")


def _anchor(title: str) -> str:
    return str(make_id(f"handout {title}"))


def _mark_section(handout: BeautifulSoup, heading: Tag) -> None:
    title = section_title(heading.get_text())
    attributes = {"id": _anchor(title), "data-label": rule_label(title)}
    section = handout.new_tag("section", attrs=attributes)
    heading.insert_after(section)
    while (part := section.find_next_sibling()) and part.name not in ("h2", "h3"):
        section.append(part)
    for rules in section.find_all("ol", recursive=False):
        start = int(str(rules.get("start", "1")))
        for number, rule in enumerate(rules.find_all("li", recursive=False), start):
            bold = rule.strong.get_text() if rule.strong else ""
            name = bold if rule.get_text().lstrip().startswith(bold) else ""
            label = rule_label(title, number, name)
            rule.attrs |= {"id": f"{_anchor(title)}-{number}", "data-label": label}
            _mark_clauses(rule)


def _mark_clauses(rule: Tag) -> None:
    for clause in rule.select(":scope > ul > li"):
        bold = clause.strong.get_text() if clause.strong else ""
        if bold.endswith(".") and clause.get_text().lstrip().startswith(bold):
            clause["id"] = make_id(f"{rule['id']} {bold}")
