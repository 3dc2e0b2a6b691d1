"""Writes the workspaces of a built site, and describes them for the book's pages."""

from __future__ import annotations

import hashlib
import re
import shutil
from collections.abc import Mapping
from dataclasses import dataclass, field
from html import escape
from pathlib import Path
from string import Template

import msgspec
from bs4 import BeautifulSoup

from autograder.base.catalog import LABS, RENAMED_TESTS, SUITES, own_files
from autograder.base.main_path import MAIN_LABS, WARM_UP_PAGE, lab_label
from autograder.base.sanitize import script_json
from autograder.cluster.runner.decorators import Citation, citations_of
from autograder.grading.tests import all_tests
from autograder.play.examples import example_path
from autograder.play.replay import game_of, playable_labs
from autograder.play.scripts import PLAYER
from autograder.report.viewer import scripts
from book.browser.pack import SITE_DIRECTORY, missing_files_notice
from book.browser.workspace.handout import anchors, render_handout, render_warm_up_handout
from book.browser.workspace.steps import Step, ending_of, mode_switch_of, steps_of

HERE = Path(__file__).parent
SCRIPTS = tuple(sorted(path for path in HERE.iterdir() if path.suffix in (".js", ".css")))
FIRST_PAGE, FIRST = f"{WARM_UP_PAGE}.html", "first"  # the warm-up has a workspace of its own
_REFERENCES = {"api_node.html": "Node API", "working.html": "Debugging"}
_IMPORT = re.compile(r"^from (\w+)\.(\w+) import", re.MULTILINE)


@dataclass
class Workspace:
    """The steps of a lab. `name` is the lab's name, or `FIRST`."""

    name: str
    lab: str
    steps: list[Step] = field(default_factory=list)
    ending: Step | None = None
    next: dict[str, str] | None = None  # the title and address of the page after the lab
    mode_switch: str = ""  # HTML

    @property
    def title(self) -> str:
        lab = LABS[self.lab]
        return self.steps[0].chapter if self.name == FIRST else f"{lab_label(lab)}: {lab.title}"

    @property
    def address(self) -> str:
        return f"workspace-{self.name}.html"

    @property
    def files(self) -> list[str]:
        return [*dict.fromkeys(file for step in self.steps for file in step.page_files)]

    @property
    def names(self) -> list[str]:
        """All tests, in the order of the steps."""
        return [*dict.fromkeys(name for step in self.steps for name in step.tests)]

    @property
    def runnable(self) -> list[str]:
        """The tests that a browser can run."""
        checks = (check for step in self.steps for check in step.checks)
        return [*dict.fromkeys(name for check in checks for name in check.runnable)]

    @property
    def terminal(self) -> list[str]:
        """The tests that need processes."""
        return sorted({*self.names} - {*self.runnable})

    @property
    def optional(self) -> list[str]:
        """The tests that don't count toward the reader's progress."""
        names = self.names
        return [t.name for t in all_tests(LABS[self.lab]) if t.name in names and not t.counts]

    @property
    def uncounted(self) -> list[str]:
        """The optional tests, and the former ones whose passes a browser may have saved."""
        return [*self.optional, *RENAMED_TESTS.get(self.lab, ())]

    @property
    def tests(self) -> list[str]:
        """The tests that count."""
        optional = self.optional
        return [name for name in self.names if name not in optional]

    @property
    def suite(self) -> str:
        """A hash of the lab's tests, so that results become old when the site gets new tests."""
        paths = (path for name in (self.lab, "support") for path in (SUITES / name).rglob("*.py"))
        sources = (path.read_text("utf-8") for path in sorted(paths))
        return hashlib.sha256("".join(sources).encode()).hexdigest()[:8]

    @property
    def parts(self) -> dict[str, list[str]]:
        """The tests that each page adds, if this is a main lab with several pages."""
        remaining = set(self.tests)
        parts: dict[str, list[str]] = {}
        for step in self.steps:
            added = remaining & {*step.tests}
            parts.setdefault(step.page, []).extend(sorted(added))
            remaining -= added
        return parts if self.lab in MAIN_LABS and len(parts) > 1 else {}


def find_workspaces(pages: Mapping[str, str]) -> list[Workspace]:
    """Collect the steps of each lab. `pages` maps file names to HTML, in book order."""
    workspaces: dict[str, Workspace] = {}
    for page, html in pages.items():
        if 'class="lab-check"' not in html:
            continue
        soup = BeautifulSoup(html[html.index("<article") :], "html.parser")
        following, ending = _next_page(soup), ending_of(page, soup)
        for step in steps_of(page, soup):
            lab = step.checks[0].lab
            name = FIRST if page == FIRST_PAGE else lab
            workspace = workspaces.setdefault(name, Workspace(name, lab))
            workspace.steps.append(step)
            workspace.next, workspace.ending = following, ending
            workspace.mode_switch = workspace.mode_switch or mode_switch_of(soup)
    return list(workspaces.values())


def _next_page(page: BeautifulSoup) -> dict[str, str] | None:
    title = page.select_one("a.right-next .prev-next-title")
    link = title and title.find_parent("a")
    return {"title": title.get_text(), "address": str(link["href"])} if title and link else None


def lab_index(workspaces: list[Workspace]) -> dict[str, object]:
    """Describe the workspaces for `records.js`, and give the address of each file's editor."""
    first_tests = {each.lab: each.tests for each in workspaces if each.name == FIRST}
    described = [
        {
            "title": each.title,
            "lab": each.lab,
            "address": each.address,
            "pages": [*dict.fromkeys(step.page for step in each.steps)],
            "files": each.files,
            "labFiles": LABS[each.lab].files,
            "suite": each.suite,
            "total": len(each.tests),
            "terminal": each.terminal,
            "parts": each.parts,
            "isMain": each.name in (FIRST, *MAIN_LABS),
            "next": each.next,
            # Progress is saved per lab. Listing every workspace's tests would enlarge all pages.
            "only" if each.name == FIRST else "except": first_tests.get(each.lab, each.uncounted),
        }
        for each in workspaces
    ]
    editors = {file: each.address for each in workspaces for file in each.files}
    for each in workspaces:
        for step in reversed(each.steps):
            editors |= dict.fromkeys(step.files, f"{each.address}#{step.id}")
    return {"workspaces": described, "editors": editors}


def write_workspaces(workspaces: list[Workspace], labs: Path, html: Path, book_title: str) -> None:
    """Write the pages and their scripts into the site at `html`."""
    directory = html / SITE_DIRECTORY / HERE.name
    directory.mkdir(parents=True, exist_ok=True)
    for file in SCRIPTS:
        shutil.copyfile(file, directory / file.name)
    (directory / "stage.js").write_text(scripts.script(PLAYER) + "export { Player };\n", "utf-8")
    (directory / "stage.css").write_text(scripts.style(), "utf-8")
    template = Template((HERE / "page.html").read_text(encoding="utf-8"))
    for workspace in workspaces:
        for goal, address in _recordings(workspace.lab).items():
            (html / address).parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(example_path(workspace.lab, goal), html / address)
        render = render_warm_up_handout if workspace.name == FIRST else render_handout
        page = template.substitute(
            title=escape(workspace.title),
            book_title=escape(book_title),
            scripts=SITE_DIRECTORY,
            missing_files_notice=missing_files_notice(),
            references="".join(
                f'<a href="{page}" target="_blank">{title}</a>'
                for page, title in _REFERENCES.items()
                if (html / page).exists()  # an edition may omit it
            ),
            play_tab="" if workspace.lab in playable_labs() else "hidden",
            mode_switch=workspace.mode_switch,
            handout=render(labs, workspace.lab),
            data=script_json(_describe(workspace, labs) | _next_lab(workspace, workspaces)),
        )
        (html / workspace.address).write_text(page, encoding="utf-8")


def _describe(workspace: Workspace, labs: Path) -> dict[str, object]:
    lab = LABS[workspace.lab]
    listed = {test.name: test for test in all_tests(lab)}
    tests = {
        name: {
            "guarantee": listed[name].promise,
            "rules": [a for each in citations_of(listed[name].function) for a in anchors(each)],
            "optional": not listed[name].counts,
            "hardening": listed[name].is_hardening,
        }
        for name in workspace.names
    }
    given = (f"{each.name}/{name}" for each in LABS.values() for name in each.provided)
    return {
        "name": workspace.name,
        "title": workspace.title,
        "lab": lab.name,
        "labFiles": lab.files,
        "suite": workspace.suite,
        "terminal": workspace.terminal,
        "files": workspace.files,
        "given": sorted(name for name in given if name.endswith(".py")),
        "provided": {file: (labs / file).read_text("utf-8") for file in _provided(workspace, labs)},
        "steps": msgspec.to_builtins(workspace.steps),
        "ending": msgspec.to_builtins(workspace.ending),
        "play": _describe_game(lab.name) if lab.name in playable_labs() else None,
        "tests": tests,
        "rules": {
            rule.key: anchors(Citation(rule.section, (rule.number,) if rule.number else ()))[0]
            for rule in lab.rules
        },
        "next": workspace.next,
    }


def _next_lab(workspace: Workspace, workspaces: list[Workspace]) -> dict[str, object]:
    later = workspaces[workspaces.index(workspace) + 1 :]
    found = next((each for each in later if each.name in MAIN_LABS), None)
    return {"nextLab": found and {"title": LABS[found.lab].title, "address": found.address}}


def _describe_game(lab: str) -> dict[str, object]:
    example = {"seed": 1, "options": {}, "moves": game_of(lab).EXAMPLE, "time": 0, "horizon": 0}
    return {"example": example, "recordings": _recordings(lab)}


def _recordings(lab: str) -> dict[str, str]:
    """Return the address of each stored recording by its goal, which is "" for the lab's example."""
    goals = ["", *(goal.id for goal in game_of(lab).GOALS)] if lab in playable_labs() else []
    return {
        goal: f"{SITE_DIRECTORY}/recordings/{lab}/{file.name}"
        for goal in goals
        if (file := example_path(lab, goal)).exists()
    }


def _provided(workspace: Workspace, labs: Path) -> list[str]:
    """Return the files that students only read: those of the lab, and those that its stubs import."""
    provided = () if workspace.name == FIRST else LABS[workspace.lab].provided
    beside = [labs / workspace.lab / name for name in provided if re.fullmatch(r"\w+\.py", name)]
    imported = [
        labs / package / f"{module}.py"
        for file in workspace.files
        for package, module in _IMPORT.findall((labs / file).read_text(encoding="utf-8"))
    ]
    names = (path.relative_to(labs).as_posix() for path in (*beside, *imported) if path.is_file())
    return [name for name in dict.fromkeys(names) if name not in own_files()]
