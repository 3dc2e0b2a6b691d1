"""Puzzles: their best scores are right, their fixes work, and a reader can play and share them."""

from __future__ import annotations

import functools
import json
import re
import shutil
from dataclasses import replace
from random import Random

import pytest

from autograder.explorer.search import search
from autograder.explorer.simulator import Simulator
from book.figures.puzzle import puzzle
from book.figures.puzzle_runs import Puzzle
from book.figures.puzzle_tree import game_tree
from book.figures.runs import PROGRAMS
from book.programs.puzzles import several_servers, single_server
from tests.book.figures.samples import LOOKS, opened, violations
from tests.book.site import BOOK
from tests.explorer.conftest import frozen_heap
from tests.keyboard import PRINTABLE
from tests.report.conftest import Reader

__all__ = ["frozen_heap"]  # a fixture

CONSTANTS = {
    name: value
    for module in (single_server, several_servers)
    for name, value in vars(module).items()
    if isinstance(value, Puzzle)
}
PUZZLES = {each.scenario.name: each for each in CONSTANTS.values()}
# For each puzzle, a best solution and its number of faults.
SOLUTIONS = {
    "double_charge": ("dxdd", 1),
    "late_request": ("hdda0d", 1),
    "old_duplicate": ("cda0d", 1),
    "volatile_table": ("dxkd", 2),
    "lost_write": ("dxdkdd", 2),
    "stale_vote": ("ddxhdb3ddd", 2),
    "figure_8": ("xxxxdx", 5),
    "counted_twice": ("txxdd", 3),
    "impatient_participant": ("dddddxdxdd", 2),
}
# The fix that each puzzle describes: a file, and replacements in it.
FIXES = {
    "double_charge": ("checkout", {
        "    dollars: int\n": "    dollars: int\n    id: int = 1\n",
        "    charged = 0\n": "    charged = 0\n    seen = ()\n",
        "self.charged += request.dollars":
            "self.charged += request.dollars * (request.id not in self.seen)\n"
            "        self.seen += (request.id,)",
    }),
    "late_request": ("thermostat", {
        "    degrees: int\n": "    degrees: int\n    number: int\n",
        "    degrees = 15\n": "    degrees, last = 15, 0\n",
        "self.degrees = request.degrees":
            "if request.number >= self.last:\n"
            "            self.degrees, self.last = request.degrees, request.number",
        "    shown = 15\n": "    shown, number = 15, 0\n",
        "        while self.shown": "        self.number += 1\n        while self.shown",
        "Set(degrees)": "Set(degrees, self.number)",
    }),
    "old_duplicate": ("payments", {"!= self.last": "> self.last"}),
    "volatile_table": ("payments", {
        'f"{request.dollars}\\n"': 'f"{request.number} {request.dollars}\\n"',
        "self.charged = sum(map(int, self.read_ledger()))":
            "paid = dict(map(int, line.split()) for line in self.read_ledger())\n"
            "        self.seen, self.charged = set(paid), sum(paid.values())",
    }),
    "lost_write": ("standby", {
        'print("stops waiting for the backup")': "return await self.save(request)",
    }),
    "stale_vote": ("election", {'== "candidate":': '== "candidate" and vote.term == self.term:'}),
    "figure_8": ("commit_rule", {
        "self.committed = list(self.log)":
            "if self.rank()[0] == self.term:\n            self.committed = list(self.log)",
    }),
    "counted_twice": ("acks", {"len(self.acks) >= W": "len(set(self.acks)) >= W"}),
    "impatient_participant": ("transfer", {
        "asyncio.get_running_loop().call_later(1.5, self.give_up)": "pass",
    }),
}  # fmt: skip
PROMPT, SCORE, MARK = ".puzzle-prompt", ".puzzle-score", ".puzzle-mark"


@functools.cache
def figure(name):
    return puzzle(PUZZLES[name])


def data(name):
    return json.loads(re.search(r'class="puzzle-data">(.*)</script>', figure(name).html)[1])


def press(page, label):
    page.get_by_role("button", name=label, exact=True).click()


def play(page, moves):
    for move in re.findall(r"\D\d*", moves):
        page.locator(f"[data-move='{move}']").click()


def follow(page, fragment):
    """Change the address's fragment, and wait until the page has reacted."""
    page.evaluate(
        """(fragment) => new Promise((done) => {
          addEventListener("hashchange", () => done(), { once: true });
          location.hash = fragment;
        })""",
        fragment,
    )


# ---- trees ---------------------------------------------------------------------------------------


@pytest.mark.slow
# In Figure 8 the explorer would also drop the replies, which the reader does not control.
@pytest.mark.parametrize("name", [name for name in PUZZLES if not PUZZLES[name].controlled])
def test_best_score_matches_the_explorer(name):
    """The explorer also combines several faults at one message, which the reader cannot."""
    with Simulator(PUZZLES[name].scenario, PROGRAMS) as simulator:
        fewest = len(search(simulator).failure.schedule)
    assert data(name)["best"] == fewest == SOLUTIONS[name][1]


@pytest.mark.slow
@pytest.mark.parametrize("name", PUZZLES)
def test_described_fix_survives_every_game(name, tmp_path):
    file, replacements = FIXES[name]
    shutil.copytree(PROGRAMS / "puzzles", tmp_path / "puzzles")
    path = tmp_path / "puzzles" / f"{file}.py"
    source = path.read_text(encoding="utf-8")
    for old, new in replacements.items():
        assert source.count(old) == 1, old
        source = source.replace(old, new)
    path.write_text(source, encoding="utf-8")
    tree = game_tree(PUZZLES[name], tmp_path)
    assert tree.wins == {}
    assert tree.runs[SOLUTIONS[name][1]] > 0


def test_unsolvable_puzzle_is_rejected():
    original = PUZZLES["volatile_table"]
    with pytest.raises(ValueError, match="volatile_table has no solution"):
        puzzle(replace(original, scenario=replace(original.scenario, faults=1)))


def test_broken_program_does_not_count_as_a_win(tmp_path):
    (tmp_path / "puzzles").mkdir()
    source = (PROGRAMS / "puzzles/checkout.py").read_text(encoding="utf-8")
    (tmp_path / "puzzles/checkout.py").write_text(source.replace("print(", "prnt("), "utf-8")
    with pytest.raises(RuntimeError, match="prnt"):
        game_tree(PUZZLES["double_charge"], tmp_path)


@pytest.mark.parametrize("constant", CONSTANTS)
def test_puzzle_is_on_one_page_and_in_the_list(constant):
    pages = {path.stem: path.read_text(encoding="utf-8") for path in BOOK.glob("*.md")}
    label = CONSTANTS[constant].scenario.name.replace("_", "-")
    [page] = [text for text in pages.values() if f"\npuzzle({constant})\n" in text]
    assert f"\n({label})=\n" in page
    assert f"\n{CONSTANTS[constant].scenario.name}: " in pages["puzzles"]


# ---- in a browser --------------------------------------------------------------------------------


@pytest.mark.parametrize(("theme", "width"), LOOKS)
def test_every_puzzle_can_be_solved_with_its_buttons(reader, theme, width):
    with opened(reader, *map(figure, PUZZLES), width=width, theme=theme) as watched:
        page = watched.page
        for name, shown in zip(PUZZLES, page.locator(".book-puzzle").all(), strict=True):
            moves, score = SOLUTIONS[name]
            assert not shown.locator(".puzzle-answer").is_visible()
            shown.evaluate(
                "(figure, moves) => moves.forEach((move) =>"
                " figure.querySelector(`[data-move='${move}']`).click())",
                re.findall(r"\D\d*", moves),
            )
            result = shown.locator(PROMPT).text_content()
            assert result.startswith(f"You broke it with {score} fault"), name
            assert "the best possible score" in result
            assert "The fix:" in shown.locator(".puzzle-answer").inner_text()
        assert page.evaluate("document.documentElement.scrollWidth") <= width
        assert violations(page) == []


def test_keyboard_play_is_announced_and_can_be_undone(reader):
    with opened(reader, figure("double_charge")) as watched:
        page = watched.page
        for key in ("Tab", "Tab", "Enter", "Tab", "Enter"):  # the diagram, Deliver, and Drop
            watched.press(key)
        assert page.get_by_role("status").text_content() == (
            "Done from Bank to Shop is lost. Shop gets no reply and retries. 1 fault used. "
            "Charge(dollars=20) is on its way from Shop to Bank. You decide."
        )
        for _ in range(2):
            watched.press("Enter")
        assert "Ann was charged $40" in page.evaluate("document.activeElement.textContent")
        for _ in range(3):
            press(page, "Undo")
        assert page.text_content(SCORE).startswith("Faults used: 0 ")
        press(page, "Deliver all")
        assert page.text_content(PROMPT).startswith("The program survived.")


def test_budget_limits_faults_and_dropped_messages_stay_lost(reader):
    with opened(reader, figure("late_request")) as watched:
        page = watched.page
        press(page, "Drop")
        assert page.locator(".puzzle-tray button").count() == 0
        press(page, "Delay")
        assert page.locator(".puzzle-moves button").all_text_contents() == ["Deliver"]
        assert page.locator(".puzzle-tray button").count() == 2
        assert violations(page) == []


def test_shared_link_replays_the_solution(browser, tmp_path):
    reader = Reader(browser, tmp_path)  # the shared tab would keep the fake clock
    with opened(reader, figure("late_request"), figure("double_charge")) as watched:
        page, shown = watched.page, watched.page.locator(".book-puzzle").last
        for label in ("Drop", "Deliver", "Drop", "Deliver all", "Share the solution"):
            press(shown, label)
        result, link = shown.locator(PROMPT).text_content(), shown.locator("input").input_value()
        assert result.endswith("Can you do it with 1?")
        assert link.endswith("#puzzle-double_charge-xdxdd")
        page.keyboard.type(PRINTABLE)  # into the link's field, which is read-only
        assert shown.locator("input:focus").input_value() == link
        page.goto("about:blank")
        page.clock.install()
        page.goto(link)
        page.clock.run_for(10_000)
        assert shown.locator(PROMPT).text_content() == result
        assert page.locator(SCORE).first.text_content().startswith("Faults used: 0 ")


def test_challenge_shows_the_score_but_no_moves(reader):
    with opened(reader, figure("double_charge"), reduced_motion="reduce") as watched:
        page = watched.page
        play(page, "xdxdd")
        press(page, "Challenge a friend")
        link = page.locator("input").input_value()
        assert link.endswith(".html#challenge-double_charge-2")
        page.goto("about:blank")
        page.goto(link)
        assert "with 2 faults. Can you beat that?" in page.inner_text(".puzzle-challenge")
        assert page.locator(".puzzle-rows li").count() == 1  # the first message, in flight
        assert not page.locator(".puzzle-answer").is_visible()
        assert violations(page) == []
        for moves, result in {
            "dxdd": "You beat your friend.",
            "xdxdd": "You matched your friend.",
            "xxdxdd": "Your friend needed only 2.",
        }.items():
            play(page, moves)
            assert result in page.text_content(PROMPT)
            press(page, "Restart")
        for score in ("0", "4", "", "1.5", "<b>"):
            follow(page, f"challenge-double_charge-{score}")
            assert page.text_content(PROMPT).startswith("The link does not match"), score
            assert not page.locator(".puzzle-challenge").is_visible()


def test_best_own_score_is_saved_and_replays_do_not_count(reader):
    with opened(reader, figure("double_charge"), reduced_motion="reduce") as watched:
        page = watched.page
        press(page, "Hint")
        press(page, "Show a solution")
        press(page, "Undo")
        press(page, "Deliver")
        assert page.text_content(PROMPT).startswith("You broke it")
        assert page.text_content(MARK) == ""
        press(page, "Try it yourself")
        for moves, saved in (("xdxdd", "2 faults"), ("dxdd", "1 fault"), ("xdxdd", "1 fault")):
            play(page, moves)
            page.reload()
            assert page.text_content(MARK) == f"✓ Solved with {saved}"


def test_puzzle_works_without_storage(browser, tmp_path):
    reader = Reader(browser, tmp_path)  # the shared tab would keep the script
    with opened(reader, figure("double_charge"), reduced_motion="reduce") as watched:
        page = watched.page
        page.add_init_script(
            "Object.defineProperty(window, 'localStorage', { get() { throw new Error('denied'); } })"
        )
        page.reload()
        play(page, "dxdd")
        assert "could not save your score" in page.inner_text(".puzzle-onward")


def test_invalid_links_are_rejected(reader):
    invalid = ["", "xxx", "k", "cd", "xa0", "ha7", "d" * 5, "d" * 9999, "<img src=x>", "%", "d-d"]
    random = Random(1)
    fuzzed = ["".join(random.choices("dddxhtckab012<%_", k=n % 7 + 1)) for n in range(60)]
    with opened(reader, figure("late_request"), reduced_motion="reduce") as watched:
        page = watched.page
        for text in dict.fromkeys(invalid + fuzzed):
            follow(page, f"puzzle-late_request-{text}")
            if text in invalid:
                assert page.text_content(PROMPT).startswith("The link does not match"), text
                assert page.text_content(SCORE).startswith("Faults used: 0 ")
        follow(page, f"puzzle-late_request-{data('late_request')['solution']}")
        assert page.text_content(PROMPT).startswith("You broke it with 1 fault,")


def test_answer_is_available_without_scripts(reader):
    with opened(reader, figure("double_charge"), java_script_enabled=False) as watched:
        watched.page.click("summary")
        assert "Give each payment an ID" in watched.page.inner_text(".puzzle-answer")
