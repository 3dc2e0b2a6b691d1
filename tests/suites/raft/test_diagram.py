"""Raft diagrams: the inference of terms and logs, and the labels."""

from __future__ import annotations

from typing import Any

import pytest
from msgspec.structs import replace
from syrupy.assertion import SnapshotAssertion

from autograder.report.diagram import draw
from autograder.report.render.diagram_data import Drawing
from autograder.suites.raft.pictures.diagram.periods import GroupHistory, history_of
from autograder.suites.raft.pictures.diagram.terms_and_logs import Cell, _views
from tests.report.scenes import ATTACKS, MS, RunBuilder, started

Entries = list[tuple[int, Any]]  # term and command of each


class Servers(RunBuilder):
    """A builder for a Raft run in which every message takes one millisecond."""

    def appends(
        self, at: float, src: str, dest: str, term: int, after: tuple[int, int], *new: tuple[int, Any],
        success: bool | None = True, commit: int = 0,
    ) -> None:  # fmt: skip
        """Add an `AppendEntries` and its reply, or no reply if `success` is None."""
        number = self.sent + 1
        entries = [{"term": each, "command": command} for each, command in new]
        self.sends(
            at, src, dest,
            {"type": "append_entries", "msg_id": number, "term": term, "leader_id": src,
             "prev_log_index": after[0], "prev_log_term": after[1], "entries": entries,
             "leader_commit": commit},
            at + 1,
        )  # fmt: skip
        if success is not None:
            answer = {"type": "appended", "in_reply_to": number, "term": term, "success": success}
            self.sends(at + 1, dest, src, answer, at + 2)

    def votes(
        self,
        at: float,
        src: str,
        dest: str,
        term: int,
        granted: bool = True,
        last: tuple[int, int] = (0, 0),
    ) -> None:
        """Add a `RequestVote` and its reply."""
        number = self.sent + 1
        request = {"type": "request_vote", "msg_id": number, "term": term, "candidate_id": src}
        request |= {"last_log_index": last[0], "last_log_term": last[1]}
        self.sends(at, src, dest, request, at + 1)
        answer = {"type": "vote", "in_reply_to": number, "term": term, "vote_granted": granted}
        self.sends(at + 1, dest, src, answer, at + 2)

    def applies(self, at: float, server: str, index: int, term: int, command: str) -> None:
        """Add a state machine's notification that it applied a command."""
        self.happens(at, "told", server, f'["applied",{index},{term},"{command}"]')

    def restarts(self, at: float, server: str) -> None:
        """Add a crash and a restart."""
        self.happens(at, "crash", server)
        self.happens(at, "start", server)

    def draw(self, seen: str = "") -> Drawing:
        return draw(self.scene("test", seen=seen)).drawing


def group_of(*servers: str) -> Servers:
    return Servers([replace(event, peers=servers) for event in started(*servers).events])


def log(group: GroupHistory, server: str, at: float) -> list[tuple[int, int, Any]]:
    """Return the index, term and command of each entry in a server's log at a time."""
    return [
        (held.index, held.entry.term, held.entry.command)
        for held in group.entries
        if held.server == server and held.begin <= at * MS and (held.end or 1e9) > at * MS
    ]


def labels(drawing: Drawing) -> list[str]:
    return [row.text for row in drawing.rows]


# ---- inference -----------------------------------------------------------------------------------


def test_follower_has_acknowledged_entries() -> None:
    story = group_of("n1", "n2", "n3")
    story.appends(1, "n1", "n2", 1, (0, 0), (1, "a"))
    story.appends(1, "n1", "n3", 1, (0, 0), (1, "a"), success=None)
    group = history_of(story.scene("test").events)
    assert log(group, "n1", 1) == [(1, 1, "a")]
    assert log(group, "n2", 1.5) == []
    assert log(group, "n2", 2) == [(1, 1, "a")]
    assert log(group, "n3", 9) == []


def test_a_conflict_deletes_all_that_follows() -> None:
    story = group_of("n1", "n2", "n3")
    story.appends(1, "n1", "n3", 1, (0, 0), (1, "a"), (1, "b"), (1, "c"))
    story.appends(5, "n2", "n3", 2, (1, 1), (2, "x"))
    group = history_of(story.scene("test").events)
    assert log(group, "n3", 5) == [(1, 1, "a"), (2, 1, "b"), (3, 1, "c")]
    assert log(group, "n3", 6) == [(1, 1, "a"), (2, 2, "x")]


def test_a_late_message_deletes_nothing() -> None:
    story = group_of("n1", "n2")
    story.appends(1, "n1", "n2", 1, (0, 0), (1, "a"), (1, "b"))
    story.appends(5, "n1", "n2", 1, (0, 0), (1, "a"))
    assert log(history_of(story.scene("test").events), "n2", 9) == [(1, 1, "a"), (2, 1, "b")]


def test_rejection_reveals_lost_entry() -> None:
    story = group_of("n1", "n2")
    story.appends(1, "n1", "n2", 1, (0, 0), (1, "a"), (1, "b"))
    story.restarts(4, "n2")
    story.appends(5, "n1", "n2", 1, (2, 1), success=False)
    assert log(history_of(story.scene("test").events), "n2", 9) == [(1, 1, "a")]


def cells(drawing: Drawing, lane: int) -> list[str]:
    """Return the texts of a server's log cells at the end of the run."""
    assert drawing.board is not None
    found = sorted(drawing.board.at(len(drawing.rows) - 1), key=lambda cell: cell.line)
    return [cell.text for cell in found if cell.lane == lane and cell.text]


def test_after_one_lost_entry_the_others_are_unknown_until_confirmed() -> None:
    story = group_of("n1", "n2")
    story.appends(1, "n1", "n2", 1, (0, 0), (1, "a"), (1, "b"), (1, "c"))
    story.restarts(4, "n2")
    story.appends(5, "n1", "n2", 1, (3, 1), success=False)
    assert cells(story.draw(), 1) == ["a t1?", "b t1?"]
    story.appends(9, "n1", "n2", 1, (1, 1))
    assert cells(story.draw(), 1) == ["a t1", "b t1?"]


def test_a_candidate_shows_where_its_log_ends() -> None:
    story = group_of("n1", "n2")
    story.appends(1, "n1", "n2", 1, (0, 0), (1, "a"), (1, "b"), (1, "c"))
    story.votes(5, "n2", "n1", 2, granted=False, last=(2, 1))
    assert cells(story.draw(), 1) == ["a t1", "b t1", "c t1?"], "its request may be wrong instead"
    story.restarts(8, "n2")
    story.votes(9, "n2", "n1", 3, granted=False, last=(1, 1))
    assert cells(story.draw(), 1) == ["a t1"]


def test_a_conflicting_snapshot_casts_doubt_on_the_entries_before_its_end() -> None:
    story = group_of("n1", "n2", "n3")
    story.appends(1, "n3", "n2", 1, (0, 0), (1, "a"), (1, "b"), (1, "c"))
    snapshot = {"type": "install_snapshot", "msg_id": 9, "term": 2, "leader_id": "n1", "data": "[]"}
    story.sends(5, "n1", "n2", snapshot | {"last_included_index": 2, "last_included_term": 2}, 6)
    story.happens(6, "told", "n2", '["restored",2,"[]"]')
    story.sends(6, "n2", "n1", {"type": "installed", "in_reply_to": 9, "term": 2}, 7)
    assert cells(story.draw(), 1) == ["a t1?", "? t2✓"]


def test_no_op_counts_as_applied_once_committed() -> None:
    story = group_of("n1", "n2")
    story.appends(1, "n1", "n2", 1, (0, 0), (1, None))
    assert [held.applied for held in history_of(story.scene("test").events).entries] == [
        None,
        None,
    ]
    story.appends(5, "n1", "n2", 1, (1, 1), commit=1)
    done = {held.server: held.applied for held in history_of(story.scene("test").events).entries}
    assert done == {"n1": 5 * MS, "n2": 6 * MS}


def test_leadership_ends_on_higher_term() -> None:
    story = group_of("n1", "n2", "n3")
    story.votes(1, "n1", "n2", 1)
    story.appends(4, "n1", "n2", 1, (0, 0))
    story.votes(8, "n3", "n1", 2)
    spells = [spell for spell in history_of(story.scene("test").events).periods if spell.leads]
    assert [(s.server, s.term, s.begin, s.end, s.voters) for s in spells] == [
        ("n1", 1, 4 * MS, 9 * MS, ["n2"])
    ]


# ---- labels --------------------------------------------------------------------------------------


def test_labels_use_the_terms_of_the_paper(snapshot: SnapshotAssertion) -> None:
    story = group_of("n1", "n2")
    story.votes(1, "n1", "n2", 4)
    story.votes(5, "n1", "n2", 5, granted=False)
    story.appends(9, "n1", "n2", 5, (2, 1), (2, "x"), (2, "y"), (5, "z"), success=False)
    story.appends(13, "n1", "n2", 5, (0, 0))
    assert labels(story.draw()) == snapshot


def test_entries_applied_together_share_a_row(snapshot: SnapshotAssertion) -> None:
    story = group_of("n1", "n2", "n3")
    story.appends(1, "n1", "n2", 1, (0, 0), (1, "a"), (1, "b"))
    for server, until in (("n1", 2), ("n2", 1)):
        for index, command in enumerate("ab"[:until], 1):
            story.applies(4, server, index, 1, command)
    texts = [text for text in labels(story.draw()) if text.startswith("applies")]
    assert texts == snapshot


def test_heartbeats_and_test_calls_are_folded() -> None:
    story = group_of("n1", "n2")
    story.appends(1, "n1", "n2", 1, (0, 0), (1, "a"))
    for n in range(200):
        story.appends(10 + 4 * n, "n1", "n2", 1, (1, 1))
        story.calls(11 + 4 * n, "n2", "look")
    drawing = story.draw("n2 fell silent")
    assert len(drawing.open) <= 12
    assert "200 calls by the test" in " ".join(drawing.folds)


def test_repeated_message_takes_one_row() -> None:
    story = group_of("n1", "n2", "n3")
    for n in range(40):
        for peer in ("n2", "n3"):
            story.appends(1 + 5 * n, "n1", peer, 1, (0, 0), (1, "a"), success=None)
    drawing = story.draw("n1 leads without a majority")
    shown = [drawing.rows[place].text for place in drawing.open]
    assert len([text for text in shown if "one of " in text]) == 1, shown


@pytest.mark.parametrize("real", [["n1"], ["n1", "n2"]])
def test_a_failure_does_not_begin_with_heartbeats(real: list[str]) -> None:
    story = group_of(*real)
    for n in range(3):
        story.appends(1 + 4 * n, "n1", "n2", 1, (0, 0))
    story.appends(20, "n1", "n2", 1, (0, 0), (1, "a"), success=None)
    story.applies(22, "n1", 1, 1, "a")
    drawing = story.draw("n1 applied entry 1 of term 1 too early")
    shown = [drawing.rows[place].text for place in drawing.open]
    assert [text for text in shown if text.startswith("heartbeat")] == [], shown


def test_leader_bars_show_term_and_color() -> None:
    story = group_of("n1", "n2")
    story.appends(1, "n1", "n2", 3, (0, 0), (3, "a"))
    story.appends(5, "n2", "n1", 7, (1, 3), (7, "b"))
    reigns = [span for span in story.draw().spans if span.look.startswith("reign")]
    assert [span.label for span in reigns] == ["3", "7"]
    assert len({span.look for span in reigns}) == 2


def test_logs_are_shown_before_a_new_leader() -> None:
    story = group_of("n1", "n2", "n3")
    story.appends(1, "n1", "n2", 1, (0, 0), (1, "a"))
    story.votes(5, "n2", "n3", 2, last=(1, 1))
    story.appends(9, "n2", "n3", 2, (0, 0), (1, "a"), (2, "b"))
    drawing = story.draw()
    assert drawing.board is not None
    (leads,) = [n for n, row in enumerate(drawing.rows) if "leader in term 2" in row.text]
    before = max(row for row in drawing.board.rows if row < leads)
    assert {cell.lane for cell in drawing.board.at(before)} == {0, 1}, "n3 has nothing yet"


def test_a_board_keeps_in_view_where_logs_end() -> None:
    story = group_of("n1", "n2", "n3")
    story.appends(1, "n1", "n2", 1, (0, 0), *((1, n) for n in range(40)))
    story.appends(1, "n1", "n3", 1, (0, 0), (1, 0), (1, 1))
    drawing = story.draw()
    assert drawing.board is not None
    lines = drawing.board.lines(len(drawing.rows) - 1)
    assert lines == [2, 37, 38, 39, 40]


# ---- untrusted input -----------------------------------------------------------------------------


@pytest.mark.parametrize("text", [*ATTACKS, "x" * 100_000])
def test_commands_and_names_are_escaped(text: str) -> None:
    sendable = text.encode(errors="replace").decode()
    story = group_of("n1", sendable)
    story.appends(1, "n1", sendable, 1, (0, 0), (1, sendable), (1, {sendable: [sendable]}))
    story.calls(4, "n1", "submit", text)
    story.happens(5, "told", "n1", text)
    page = draw(story.scene("test", seen=sendable)).page()
    assert "<script>hacked" not in page
    assert 'onerror="' not in page
    assert len(page) < 200_000


@pytest.mark.parametrize("number", [-1, 10**18, 2**70])
def test_implausible_indexes_are_ignored(number: int) -> None:
    story = group_of("n1", "n2")
    story.appends(1, "n1", "n2", 1, (number, 1), (1, "a"))
    story.happens(5, "told", "n1", f'["applied",{number},1,"a"]')
    assert draw(story.scene("test")).drawing.board is None


def test_a_silent_server_counts_toward_the_size_of_the_group() -> None:
    run = group_of("n1", "n2", "n3")
    run.votes(1, "n1", "n2", 1)
    run.appends(5, "n1", "n2", 1, (0, 0), (1, "a"))
    run.applies(9, "n1", 1, 1, "a")
    labels = "\n".join(row.text for row in run.draw().rows)
    assert "with 2 of 3 votes" in labels
    assert "stored on 2 of 3 servers" in labels


def test_entry_that_is_replaced_within_one_row_is_never_shown():
    cells = [
        Cell(0, 1, 0, -1, "", "", ""),
        Cell(1, 2, 3, 3, "", "", ""),
        Cell(1, 1, 4, -1, "", "", ""),
    ]
    assert [view.lines for view in _views(cells, set())] == [[1]]
