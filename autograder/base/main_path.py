"""The main path of the course, which leads through the five labs of MIT 6.824.

This is its only declaration. The book's front page, sidebar and Next buttons, the workspaces,
`autograder labs` and the students' README all derive from it. Every other chapter or lab is an extra.
A chapter comes directly before the first lab that needs it, so that a reader soon has a test to pass.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from autograder.base.catalog import LABS, Lab

# The warm-up consists of the first two challenges of a lab that is otherwise an extra.
WARM_UP, WARM_UP_PAGE, WARM_UP_LAB = "warm-up", "gossip_begin", "gossip"


@dataclass(frozen=True)
class Chapter:
    """A chapter on the main path.

    Attributes:
        page: The name of its file in `book/`, without the suffix.
        title: A title that fits one line of the sidebar.
        lab_link: The text of the link to its lab page, or "" if no lab page is on the path.
    """

    page: str
    title: str
    lab_link: str = ""

    @property
    def lab_page(self) -> str:
        """The page that follows the chapter with the steps of its lab, or ""."""
        return f"{self.page}_lab" if self.lab_link else ""


@dataclass(frozen=True)
class Stage:
    """One of MIT's labs with the chapters that it needs, or the beginning or end of the path.

    Attributes:
        title: The name to display.
        chapters: The chapters, in reading order.
        number: The number of MIT's lab, or 0.
        labs: The labs of the catalog that correspond to MIT's lab.
        hours: The lowest and highest estimate of the time for those labs.
    """

    title: str
    chapters: tuple[Chapter, ...]
    number: int = 0
    labs: tuple[str, ...] = ()
    hours: tuple[int, int] | None = None

    @property
    def heading(self) -> str:
        """The title with the lab's number, if there is one."""
        return f"Lab {self.number}: {self.title}" if self.number else self.title

    @property
    def pages(self) -> list[str]:
        """The chapters and their lab pages, in reading order."""
        return [page for each in self.chapters for page in (each.page, each.lab_page) if page]

    @property
    def all_labs(self) -> list[str]:
        """MIT's labs, and any others whose lab pages an instructor has added, in reading order."""
        linked = (each.page for each in self.chapters if each.lab_page and each.page in LABS)
        return [*dict.fromkeys([*linked, *self.labs])]


MAIN_PATH = (
    Stage(
        "Foundations",
        (Chapter(WARM_UP_PAGE, "Warm-up"), Chapter("asyncio", "An asyncio primer")),
    ),
    Stage(
        "MapReduce",
        (Chapter("mapreduce", "MapReduce", "lab"),),
        number=1,
        labs=("mapreduce",),
        hours=(8, 15),
    ),
    Stage(
        "Key/value server and lock",
        (
            Chapter("why_distribute", "Why distribute?"),
            Chapter("networks", "Unreliable networks"),
            Chapter("linearizability", "Linearizability"),
            Chapter("kv", "Key/value store", "lab"),
            Chapter("failure_models", "Failure models"),
            Chapter("lock", "Distributed lock", "lab"),
            Chapter("lease", "Leases and fencing"),
        ),
        number=2,
        labs=("kv", "lock"),
        hours=(5, 9),
    ),
    Stage(
        "Raft",
        (
            Chapter("raft", "Leader election", "lab 3A"),
            Chapter("raft_log", "Log replication", "lab 3B"),
            Chapter("storage", "Crash-safe storage"),
            Chapter("raft_crashes", "Persistence", "lab 3C"),
            Chapter("raft_snapshots", "Snapshots", "lab 3D"),
        ),
        number=3,
        labs=("raft",),
        hours=(30, 50),
    ),
    Stage(
        "Replicated store",
        (
            Chapter("exactly_once", "Exactly-once operations"),
            Chapter("replicated", "A store on Raft", "lab"),
        ),
        number=4,
        labs=("replicated",),
        hours=(15, 25),
    ),
    Stage(
        "Sharded store",
        (Chapter("shards", "Sharding", "lab"),),
        number=5,
        labs=("shards",),
        hours=(20, 35),
    ),
    Stage(
        "Your own database",
        (
            Chapter("production_raft", "Raft in production"),
            Chapter("real_store", "Run it for real"),
            Chapter("project", "Final project"),
        ),
    ),
)
MAIN_LABS = {lab: stage for stage in MAIN_PATH for lab in stage.all_labs}


def lab_label(lab: Lab) -> str:
    """Return a lab's place: "Lab 1" to "Lab 5", "Lab" if it was added to the path, or "Extra"."""
    if not (stage := MAIN_LABS.get(lab.name)):
        return "your own" if lab.directory else "Extra"
    return f"Lab {stage.number}" if stage.number and lab.name in stage.labs else "Lab"


def chapters_before(lab_page: str) -> list[str]:
    """Return the titles of the chapters between a lab page and the previous one, if it is on the path."""
    titles: list[str] = []
    for chapter in (chapter for stage in MAIN_PATH for chapter in stage.chapters):
        titles.append(chapter.title)
        if chapter.lab_page and chapter.lab_page == lab_page:
            return titles
        if chapter.lab_page or chapter.page == WARM_UP_PAGE:
            titles = []
    return []


def in_path_order(labs: Iterable[Lab]) -> list[Lab]:
    """Return the main labs in the path's order, followed by the extras in their given order."""
    positions = {name: position for position, name in enumerate(MAIN_LABS)}
    return sorted(labs, key=lambda lab: positions.get(lab.name, len(positions)))
