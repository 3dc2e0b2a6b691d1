"""Raft's steps keep their addresses and link to their lessons, and its figures match the captions."""

from __future__ import annotations

from bs4 import BeautifulSoup

from book.browser.workspace.steps import steps_of
from book.figures.figure_8 import RAFT
from book.figures.mutants import SOLUTIONS, mutant
from book.programs.raft_group.persistence import crash_after_voting
from book.programs.raft_group.replication import progress

# By lesson. These IDs are in links to the lessons and the workspace, and in a reader's saved step.
RELEASED_STEPS = {
    "raft": """a-start-elections b-vote c-follow-a-leader d-win-and-send-heartbeats e-step-down
        f-elect-leaders-in-a-group""",
    "raft_log": """a-store-and-apply-entries b-compare-logs-before-voting c-resolve-conflicts
        d-send-entries e-commit-with-a-majority f-commit-old-entries-safely g-send-commands-at-once
        h-handle-late-and-lost-replies i-agree-in-a-group""",
    "raft_crashes": """a-save-the-term-and-vote b-save-the-log c-survive-a-full-disk
        d-restart-whole-groups""",
    "raft_snapshots": """a-compact-the-log b-install-a-snapshot c-send-a-snapshot
        d-manage-disk-space e-pass-the-whole-lab""",
}


def test_steps_keep_their_released_ids_and_link_to_their_lessons(site):
    for lesson, released in RELEASED_STEPS.items():
        steps = list(steps_of(f"{lesson}_lab.html", site.page(f"{lesson}_lab")))
        numbered = [step for step in steps if step.id != "optional-hardening"]
        assert [step.aliases[0] for step in numbered] == released.split()
        assert not site.page(lesson).select(".lab-check")
        expected = ["storage.html"] * (lesson == "raft_crashes") + [f"{lesson}.html"]
        for step in steps:
            links = BeautifulSoup(step.text, "html.parser").select(".lessons a")
            assert [link["href"] for link in links] == expected


def test_leader_commits_before_the_slow_follower_has_the_entry():
    assert progress(RAFT, SOLUTIONS, "", "commit", "", "", "", "").words.splitlines()[2:] == [
        "n1: no-op t1, 12A t1; commit 2",
        "n2: no-op t1, 12A t1; commit 1, next 3, match 2",
        "n3: no-op t1; commit 0, next 2, match 1",
    ]


def test_only_a_vote_that_was_persisted_before_the_reply_survives():
    correct = crash_after_voting(SOLUTIONS)
    with mutant("raft/answer_before_the_disk") as root:
        faulty = crash_after_voting(root)
    assert correct[-5:-3] == faulty[-5:-3] == [("granted", "n1"), ("crash", "")]
    assert correct[-3:] == [("read", "term 1, vote n1"), ("RequestVote", "n2"), ("denied", "n2")]
    assert faulty[-3:] == [("read", "term 1, no vote"), ("RequestVote", "n2"), ("granted", "n2")]
