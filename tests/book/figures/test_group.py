"""Raft group figures: the recording, its player, and the figures about elections."""

from __future__ import annotations

import base64
import json
import zlib
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from random import Random
from typing import TYPE_CHECKING, Any

import msgspec
import pytest

from autograder.base.catalog import REPOSITORY
from autograder.cluster import Cluster
from book.figures import Figure, run
from book.figures.group import (
    CUSTOMERS,
    NAMES,
    PARTITION,
    SIZE,
    Caption,
    Frame,
    Moment,
    named,
    reordered,
)
from book.figures.guess import Option, guess
from book.figures.page import assets
from book.figures.seat.lockstep import MAJORITY, Lockstep
from book.programs.raft_group.votes import voters_for, votes_needed, winners
from tests.book.figures.samples import LOOKS, opened, violations
from tests.book.site import Site
from tests.report.conftest import Reader

if TYPE_CHECKING:
    from playwright.sync_api import Page

REFERENCE = "raft/raft.py:Raft", REPOSITORY / "solutions"
CAPTION, ANSWER = ".group-said", ".group-said.answer"
STEP = "Step"  # a move is this, "Partition", or the name of a server to crash
# Make each move, and return what the figure shows before the first and after each one.
PLAY = """(moves) => {
  const all = (selector) => [...document.querySelectorAll(selector)];
  const press = (label) => (document.querySelector(`.group-server.${label.split(" ")[0]}`)
    ?? all("button").find((button) => button.textContent === label)).click();
  return ["Start over", ...moves].map((move) => {
    press(move);
    return {
      servers: all(".group-server").map((server) => server.ariaLabel.replace("Crash ", "")),
      messages: all(".group-packet").map((packet) => `${packet.classList[1]} ${packet.style.cssText}`),
      customers: all(".group-customer").map((customer) => customer.dataset.status),
      seat: document.querySelector(".group-seat span").textContent,
    };
  });
}"""


@pytest.fixture(scope="module")
def figure(site: Site) -> Figure:
    """The front page's figure. Recording it again would take hundreds of runs."""
    return Figure(str(site.page("intro").select_one(".book-group")), "", assets("group"))


@pytest.fixture(scope="module")
def moments(site: Site) -> list[Moment]:
    """The recording that the front page plays."""
    [script] = site.page("intro").select(".group-data")
    data = json.loads(zlib.decompress(base64.b64decode(str(script.string))))
    values, found = data["values"], []
    for n, (servers, packets, rest, caption, following, *faults) in enumerate(data["moments"]):
        lists = ([values[each] for each in values[part]] for part in (servers, packets))
        frame = msgspec.convert([*lists, *values[rest]], Frame)
        edges = {fault: n + offset for fault, offset in enumerate(faults) if offset}
        found.append(Moment(frame, n + following, Caption(*values[caption]), edges))
    return found


@contextmanager
def paused(reader: Reader, figure: Figure, *others: Figure, **options: Any) -> Iterator[Page]:
    """Open the figure for a reader who prefers reduced motion, so that it moves only on request."""
    with opened(reader, figure, *others, reduced_motion="reduce", **options) as watched:
        watched.page.locator(".group-disc").first.wait_for()
        yield watched.page


def press(page: Page, name: str, times: int = 1) -> None:
    for _ in range(times):
        page.get_by_role("button", name=name).click()


# ---- the recording -------------------------------------------------------------------------------


def by_name(frame: Frame, order: Sequence[str]) -> tuple[dict[str, Any], set[tuple[str, ...]]]:
    """Return a frame's running servers and its messages, with names instead of places."""
    names = [*order, *CUSTOMERS]
    servers = {name: each for name, each in zip(order, frame.servers, strict=True) if each}
    return servers, {(names[src], names[dest], *rest) for src, dest, *rest in frame.packets}


def test_no_fault_at_any_moment_changes_the_past(moments: list[Moment]) -> None:
    assert {fault for moment in moments for fault in moment.faults} == {*range(SIZE), PARTITION}
    for before, _, _, faults in moments:
        servers, messages = by_name(before, NAMES)
        for fault, target in faults.items():
            after, order, victim = moments[target].frame, list(NAMES), None
            if fault != PARTITION:
                victim = NAMES[fault]
                order = reordered(NAMES, {victim} | ({*NAMES} - servers.keys()))
            assert by_name(after, order) == (
                {name: each for name, each in servers.items() if name != victim},
                {message for message in messages if message[1] != victim},
            )
            assert (after.customers, after.owner) == (before.customers, before.owner)
            assert after.is_cut == (before.is_cut or fault == PARTITION)


def test_no_step_takes_back_a_committed_sale(moments: list[Moment]) -> None:
    assert {moment.frame.owner for moment in moments} == {"", *CUSTOMERS}
    for moment in moments:
        before, after = moment.frame, moments[moment.next].frame
        assert before.owner in ("", after.owner)
        for customer, status in zip(CUSTOMERS, after.customers, strict=True):
            assert status != "granted" or customer == after.owner
        for old, new in zip(before.servers, after.servers, strict=True):
            assert (old is None) == (new is None)
            if old and new:
                assert old.term <= new.term
                assert {entry for entry in old.log if entry.committed} <= {*new.log}


def test_every_run_ends_with_the_answer(moments: list[Moment]) -> None:
    for start in moments:
        moment = start
        for _ in range(30):
            moment = moment if moment.caption.is_answer else moments[moment.next]
        frame, (words, is_answer) = moment.frame, moment.caption
        assert is_answer
        if SIZE - frame.servers.count(None) >= MAJORITY:
            assert words.startswith(f"No. The seat is {frame.owner}'s alone.")
            sales = {server.log[-1].said for server in frame.servers if server}
            assert sales == {f"12A {frame.owner}"}
        else:
            assert "Raft can commit nothing" in words


def test_the_chapter_has_the_same_recording(site: Site) -> None:
    [front], [chapter] = (site.page(name).select(".group-data") for name in ("intro", "raft"))
    assert front.string == chapter.string


# ---- in a browser --------------------------------------------------------------------------------


def random_run(seed: int) -> tuple[list[str], list[tuple[Frame, list[str]]]]:
    """Make random moves on a new cluster. Return them, and the frame and order after each."""
    random, moves, frames = Random(seed), [], []

    async def scenario(cluster: Cluster) -> None:
        group = Lockstep(cluster)
        await group.start(REFERENCE[0])
        for _ in range(30):
            if (faults := group.state().faults) and random.random() < 0.2:
                fault = random.choice([*faults, faults[-1]])
                moves.append("Partition" if fault == PARTITION else group.order[fault])
                await group.inject(fault)
            else:
                moves.append(STEP)
                await group.step()
            frames.append((group.state().frame, group.order))

    run(scenario, seed, REFERENCE[1]).must_pass()
    return moves, frames


def test_the_figure_shows_what_real_servers_do(reader: Reader, figure: Figure) -> None:
    """The recording joins runs at equal states, so compare it with runs that were never joined."""
    with paused(reader, figure) as page:
        for seed in range(12):
            moves, frames = random_run(seed)
            screens = page.evaluate(PLAY, moves)[1:]
            for move, (frame, order), shown in zip(moves, frames, screens, strict=True):
                servers, _ = by_name(frame, order)
                for name, label in zip(NAMES, shown["servers"], strict=True):
                    expected = f"{name}: crashed"
                    if server := servers.get(name):
                        log = [e.said + ", not committed" * (not e.committed) for e in server.log]
                        expected = (
                            f"{name}: {server.role}, term {server.term}. Log: {'; '.join(log)}"
                        )
                    assert (label if server else label.partition(",")[0]) == expected, moves
                assert tuple(shown["customers"]) == frame.customers, moves
                if move == STEP:
                    kinds = [message.split()[0] for message in shown["messages"]]
                    assert kinds == [packet.kind for packet in frame.packets], moves


def test_a_fault_changes_only_its_victim_on_the_screen(reader: Reader, figure: Figure) -> None:
    with paused(reader, figure) as page:
        for steps in range(9):
            for fault in (*NAMES, "Partition"):
                *_, before, after = page.evaluate(PLAY, [*[STEP] * steps, fault])
                before["servers"] = [
                    f"{fault}: crashed,{label.partition(',')[2]}" if label[:2] == fault else label
                    for label in before["servers"]
                ]
                assert after == before, (steps, fault)


def test_ann_keeps_the_seat_if_the_leader_crashes_after_the_commit(
    reader: Reader, figure: Figure
) -> None:
    with paused(reader, figure) as page:
        press(page, STEP, 3)
        assert "so it is committed. Ann gets the ticket." in page.inner_text(CAPTION)
        sales = page.locator(".group-entry.Ann.committed")
        press(page, "Crash n1")
        assert page.inner_text(CAPTION) == "n1 crashes."
        for _ in range(8):
            assert sales.count() == SIZE
            press(page, STEP)
        assert page.locator(".group-server.leader b").all_inner_texts() == ["n2"]
        assert page.inner_text(ANSWER).startswith("No. The seat is Ann's alone.")
        assert page.locator(".group-customer span").all_inner_texts() == ["has a ticket", "refused"]


def test_it_plays_pauses_and_crashes_by_keyboard(reader: Reader, figure: Figure) -> None:
    with opened(reader, figure, reduced_motion="no-preference") as watched:
        page = watched.page
        page.locator(".group-packet").wait_for()
        page.get_by_role("button", name="Pause").focus()
        watched.press("Space")
        still = page.inner_html(".group-stage")
        page.wait_for_timeout(200)
        assert page.inner_html(".group-stage") == still
        for key in ("Shift+Tab", "Enter"):
            watched.press(key)
        assert page.inner_text(CAPTION) == "n5 crashes."
        assert page.locator(".group-server.crashed:focus").count() == 1
        for key in ("Tab", "Enter"):
            watched.press(key)
        page.locator(".group-packet.append").first.wait_for()


def test_nothing_moves_with_reduced_motion(reader: Reader, figure: Figure) -> None:
    with paused(reader, figure) as page:
        still = page.inner_html(".group-stage")
        press(page, "Play")
        page.wait_for_timeout(200)
        assert page.inner_html(".group-stage") == still
        page.locator(".group-packet.append").first.wait_for()


def test_a_fault_beyond_the_recording_is_explained(reader: Reader, figure: Figure) -> None:
    with paused(reader, figure) as page:
        *_, before, after = page.evaluate(PLAY, ["n1", "n2", "Partition"])
        assert after == before
        assert page.locator(".group-stage.cut").count() == 0
        assert "Start over to try others" in page.inner_text(".figure-note")


@pytest.mark.parametrize("width", [390, 520, 720])
def test_no_caption_moves_the_controls(
    reader: Reader, figure: Figure, moments: list[Moment], width: int
) -> None:
    captions = sorted({named(moment.caption.words) for moment in moments})
    measure = "(box, all) => all.map((words) => (box.textContent = words, box.offsetHeight))"
    with paused(reader, figure, width=width) as page:
        assert len({*page.locator(CAPTION).evaluate(measure, captions)}) == 1


def test_one_run_is_told_without_scripts(reader: Reader, figure: Figure) -> None:
    with opened(reader, figure, java_script_enabled=False) as watched:
        story = watched.page.inner_text(".group-told")
    assert "n3 wins a majority and leads term 2" in story
    assert "The seat is Bob's alone" in story
    assert "{" not in story


@pytest.mark.parametrize(("theme", "width"), LOOKS)
def test_figures_are_accessible_and_fit(
    reader: Reader, figure: Figure, theme: str, width: int
) -> None:
    asked = guess("Which?", [Option("this", True, "it is"), Option("that", False, "it is not")])
    with paused(reader, figure, asked, width=width, theme=theme) as page:
        page.evaluate(PLAY, ["Partition", STEP, STEP, "n2", *[STEP] * 6])
        page.locator(".book-guess summary").click()
        assert violations(page) == []
        assert page.evaluate("document.documentElement.scrollWidth") <= width


def test_a_wrong_guess_is_marked_once_the_answer_is_open(reader: Reader) -> None:
    options = [Option("this", True, "it is"), Option("that", False, "it is not")]
    color = "row => getComputedStyle(row).backgroundColor"
    with opened(reader, guess("Which?", options)) as watched:
        this, that = watched.page.locator(".guess-row").all()
        for row in (this, that):
            row.click()
        watched.page.mouse.move(0, 0)
        assert this.evaluate(color) == that.evaluate(color)
        watched.page.locator("summary").click()
        assert this.evaluate(color) != that.evaluate(color)


# ---- elections -----------------------------------------------------------------------------------


def is_less_up_to_date(log: Sequence[int], other: Sequence[int]) -> bool:
    """Return whether `log` is less up-to-date than `other` (§5.4.1). Logs are lists of terms."""
    return (log[-1:], len(log)) < (other[-1:], len(other))


def test_votes_follow_the_election_restriction() -> None:
    random = Random(1)
    for _ in range(3):
        logs = {id: sorted(random.choices((1, 2, 3), k=random.randint(1, 5))) for id in NAMES}
        for name, log in logs.items():
            right = [id for id in NAMES if id != name and not is_less_up_to_date(log, logs[id])]
            assert voters_for(name, *REFERENCE, logs) == right, (name, logs)


def test_an_answer_counts_the_votes() -> None:
    words = repr(winners(*REFERENCE, {"n1": (1, 2), "n2": (1, 1, 1), "n3": (1,)}))
    assert "n1: can win: n2 and n3 vote for it; with its own vote, it has 3 of 3" in words
    assert "n3: cannot win: nobody votes for it; with its own vote, it has 1 of 3" in words


def test_only_a_majority_of_votes_is_right_in_both_rows() -> None:
    frames = repr(votes_needed(*REFERENCE)).split("votes that a leader needs: ")[1:]
    assert [frame[0] for frame in frames if "\N{BALLOT X}" not in frame] == ["3"]
