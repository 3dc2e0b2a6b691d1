"""Cuts a built page into the sections of a lab's listed steps, and the lab's ending."""

from __future__ import annotations

import copy
from collections.abc import Iterator, Sequence
from urllib.parse import urljoin

import msgspec
from bs4 import BeautifulSoup, Tag

from autograder.base import steps
from autograder.base.catalog import LABS, LabError

_HEADINGS = ("h1", "h2", "h3", "h4")
_ENDING = "finish-the-lab"  # the anchor of the section after a lab's steps
_AFTER_ENDING = ("after-you-pass", "what-comes-next")  # the sections that the workspace adds to it
_KEPT_CLASSES = ("when-design", "step-rule")  # of a dropdown
_HINT = "Hint: "  # the start of a dropdown's title


class Check(msgspec.Struct):
    """The record that `marks.py` wrote for a `check` cell."""

    lab: str
    part: str
    runnable: list[str]
    terminal: list[str]  # the tests that need processes

    @property
    def tests(self) -> list[str]:
        return self.runnable + self.terminal


class Step(msgspec.Struct):
    """One item of a workspace's checklist."""

    id: str  # the section's anchor, in the chapter and in the workspace
    title: str
    group: str  # the title of the enclosing section, if that is not the whole page
    page: str
    chapter: str  # the page's title
    text: str  # HTML, with an empty `<div class="check">` for each check
    hints: str  # HTML
    aliases: Sequence[str] = ()  # the section's other anchors, such as those of earlier releases
    name: str = ""  # this, `tests`, `files` and `stubs` come from the lab's list of steps
    tests: Sequence[str] = ()
    checks: Sequence[Check] = ()
    page_files: Sequence[str] = ()  # the stubs that the page shows
    files: Sequence[str] = ()
    stubs: Sequence[str] = ()


def steps_of(name: str, page: BeautifulSoup) -> Iterator[Step]:
    """Yield the steps of the page with this file name, or raise `LabError` if their list is stale."""
    [article] = page.select("article.bd-article")
    lessons = article.select("p.lessons")
    page_files = [str(mark["data-file"]) for mark in article.select(".lab-file")]
    introduced: set[str] = set()
    for listed, section in _sections_of_steps(name, article):
        group = section.find_parent("section")
        enclosing = [group] if group and group.find_parent("section") else []
        # The first step of a group begins with the group's introduction.
        first = [each for each in enclosing if each["id"] not in introduced]
        introduced |= {str(each["id"]) for each in (section, *enclosing)}
        text = _text(name, lessons, [*first, section])
        hints = [each.extract() for each in text.select("details.hint")]
        yield Step(
            id=str(section["id"]),
            title=_title(section),
            group="".join(map(_title, enclosing)),
            page=name,
            chapter=_title(article),
            text=text.decode_contents(),
            hints="".join(map(str, hints)),
            aliases=[
                str(each["id"]) for each in section.find_all("span", id=True, recursive=False)
            ],
            name=listed.name,
            tests=listed.tests,
            checks=_checks(section),
            page_files=page_files,
            files=listed.files,
            stubs=listed.stubs,
        )


def _sections_of_steps(name: str, article: Tag) -> list[tuple[steps.Step, Tag]]:
    """Pair each listed step of a page with its section."""
    sections = [each for each in article.find_all("section") if _own(each, ".lab-check")]
    lab = LABS[_checks(sections[0])[0].lab]
    listed = [step for step in steps.steps_of(lab) if f"{step.page}.html" == name]
    checked = [{test for check in _checks(each) for test in check.tests} for each in sections]
    if checked != [{*step.tests} for step in listed]:
        raise LabError(
            f"The checks on {name} differ from the steps in labs/{lab.name}. Run `autograder stubs`."
        )
    return list(zip(listed, sections, strict=True))


def _checks(section: Tag) -> list[Check]:
    marks = _own(section, ".lab-check")
    return [msgspec.json.decode(str(mark["data-record"]), type=Check) for mark in marks]


def ending_of(name: str, page: BeautifulSoup) -> Step | None:
    """Return the lab's ending, up to its handout, as a step without checks, if this page has it."""
    [article] = page.select("article.bd-article")
    if (found := article.select_one(f"section#{_ENDING}")) is None:
        return None
    section = copy.copy(found)
    section.extend([copy.copy(s) for s in found.find_next_siblings("section", id=_AFTER_ENDING)])
    for heading in section.select(":scope > section > h2"):
        heading.name = "h3"
    for subsection in section.select("section"):
        subsection.name = "div"
    for anchor in section.select(".headerlink"):
        anchor.extract()
    text = _text(name, [], [section]).decode_contents()
    return Step(_ENDING, _title(section), "", name, _title(article), text, "")


def mode_switch_of(page: BeautifulSoup) -> str:
    """Return the HTML of the page's choice of mode, or "" if nothing on the page depends on it."""
    if (found := page.select_one(".mode-switch")) is None:
        return ""
    switch = copy.copy(found)
    switch.select("#mode-effect")[0].string = "Show or fold our approach."  # the pane is narrow
    return str(switch)


def _own(section: Tag, selector: str) -> list[Tag]:
    """Return the matching elements of a section, except those of its subsections."""
    return [each for each in section.select(selector) if each.find_parent("section") is section]


def _title(section: Tag) -> str:
    [heading] = section.find_all(_HEADINGS, limit=1)
    return heading.get_text().removesuffix("#").strip()


def _text(page: str, lessons: list[Tag], sections: list[Tag]) -> Tag:
    """Copy the links to the lessons and the sections' prose, without subsections, stubs and figures."""
    soup = BeautifulSoup("", "html.parser")
    text = soup.new_tag("div")
    text.extend([copy.copy(each) for each in lessons])
    for section in sections:
        for part in section.find_all(recursive=False):
            if part.name not in ("section", *_HEADINGS) and part not in lessons:
                text.append(copy.copy(part))
    _replace_runnable_cells(text, soup)
    for cell in text.select(".cell:has(.cell_output)"):
        link = soup.new_tag(
            "a", href=f"#{sections[-1]['id']}", string="See the figure in the chapter."
        )
        cell.replace_with(link)
        link.wrap(soup.new_tag("p"))
    for unused in text.select(
        ".lab-check, .lab-file, .lab-file + *, .cell-needs, .lab-explore, .cell, .step-file, "
        ".terminal-commands"
    ):
        unused.extract()
    for dropdown in text.select("details.sd-dropdown"):
        _simplify_dropdown(dropdown)
    for link in text.select("a[href]"):  # in a new tab, so that Python stays loaded
        link.attrs |= {"href": urljoin(page, str(link["href"])), "target": "_blank"}
    return text


def _replace_runnable_cells(text: Tag, soup: BeautifulSoup) -> None:
    """Replace checks, demos and games with the elements to which `steps.js` adds buttons."""
    for cell in text.select(".lab-check + *"):
        cell.replace_with(soup.new_tag("div", attrs={"class": "check"}))
    for cell in text.select(".cell.tag_demo"):  # its output in the book is the reference's
        demo = soup.new_tag("div", attrs={"class": "demo"})
        demo.extend(cell.select(".cell_input .highlight"))
        cell.replace_with(demo)
    for cell in text.select(".cell.tag_play"):
        cell.replace_with(soup.new_tag("p", attrs={"class": "play-offer"}))


def _simplify_dropdown(dropdown: Tag) -> None:
    [summary] = dropdown.find_all("summary", recursive=False)
    title = summary.get_text().strip()
    classes = [each for each in _KEPT_CLASSES if each in dropdown["class"]]
    classes += ["hint"] if title.startswith(_HINT) else []
    is_open = dropdown.has_attr("open") and "step-rule" in classes
    dropdown.attrs = {"class": " ".join(classes)} if classes else {}
    if is_open:
        dropdown["open"] = ""
    title = title.removeprefix(_HINT)
    summary.attrs, summary.string = {}, title[0].upper() + title[1:]
