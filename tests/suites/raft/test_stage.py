"""The stage of a Raft test: its picture agrees with the servers' memory, and shows the failure."""

from contextlib import closing
from functools import partial

import msgspec
import pytest

from autograder.base.catalog import GIVEN
from autograder.base.failure import Failure, Kind
from autograder.base.verdict import Verdict
from autograder.cluster.member import State
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from autograder.cluster.runner.variants import variants_of
from autograder.report.diagram_input import Scene
from autograder.report.viewer.observing import observe
from autograder.testing import suite_of
from tests.helpers import write_root
from tests.mutants.mutants import SOLUTIONS
from tests.mutants.recorded import failed_run, scene_of
from tests.play.raft_games import log_of
from tests.report.scenes import MS
from tests.report.viewer.stages import actors_at, rows_at, sentences
from tests.suites.raft.test_diagram import group_of


def log_at(recording, server, ms):
    [row] = (each for each in rows_at(recording, ms * MS) if each.label == server)
    return {chip.column: (chip.text, *chip.look.split()[1:]) for chip in row.chips}


def failing(story, **details):
    failure = Failure(Kind.SAFETY, at_fault="n1", details=details)
    return observe("raft", story.scene("test", seen="wrong", failure=failure))


def test_a_scripted_peer_has_no_role_and_its_log_is_what_it_confirms():
    story = group_of("n1")
    story.appends(1, "n1", "n2", 1, (0, 0), (1, "a"), (1, "b"))
    recording = failing(story)
    n1, n2 = actors_at(recording, 9 * MS)
    assert (n1.status, n1.note, n2.look, n2.note) == ("leader", "term 1", "scripted", "scripted")
    assert log_at(recording, "n2", 1.5) == {}
    assert log_at(recording, "n2", 2) == {1: ("a", "open"), 2: ("b", "open")}
    assert [each.text for each in recording.labels] == [
        "entries 1\N{EN DASH}2",
        "ok, 1\N{EN DASH}2",
    ]
    assert "n2 confirms entries 1 and 2" in sentences(recording)


def test_a_role_is_in_doubt_after_a_message_of_a_later_term():
    story = group_of("n1")
    story.appends(1, "n1", "n2", 1, (0, 0))
    story.appends(5, "n2", "n1", 2, (0, 0), success=None)
    n1, _ = actors_at(failing(story), 9 * MS)
    assert (n1.status, n1.note, n1.look) == ("leader?", "term 1?", "")


def test_a_leader_that_ignores_a_later_term_is_not_drawn_as_a_follower(tmp_path):
    files = {f"raft/{e.name}": e.read_text() for e in SOLUTIONS.glob("raft/*.py")}
    files["raft/raft.py"] = files["raft/raft.py"].replace(
        "        return self._role is Role.LEADER", "        return bool(self._match_index)"
    )
    name = "test_leader_hears_of_a_later_term"
    scene = scene_of(name, failed_run("raft", name, write_root(tmp_path, files)))
    reply = next(e for e in reversed(scene.events) if (e.kind, e.node) == ("send", "n1"))
    n1 = actors_at(observe("raft", scene), reply.now)[0]
    assert "leads=True" in scene.seen
    assert (reply.message.type, n1.status) == ("vote", "leader")


def test_a_command_appears_when_it_is_submitted_if_the_leader_later_shows_it():
    story = group_of("n1")
    story.appends(1, "n1", "n2", 1, (0, 0))
    story.calls(4, "n1", "submit", "a")
    story.calls(5, "n1", "submit", "never seen")
    story.applies(8, "n1", 1, 1, "a")
    recording = failing(story)
    assert log_at(recording, "n1", 6) == {1: ("a", "open")}
    assert log_at(recording, "n1", 8) == {1: ("a", "done")}


def test_the_table_is_a_window_around_the_failure():
    story = group_of("n1", "n2", "n3")
    story.appends(1, "n1", "n3", 1, (0, 0), (1, "x"))
    story.appends(4, "n1", "n2", 1, (0, 0), *((1, "x") for _ in range(5_000)))
    recording = failing(story, index=2_000)
    log = log_at(recording, "n1", 9)
    assert [*log] == [*range(1_994, 2_004)]
    assert [index for index, looks in log.items() if "bad" in looks] == [2_000]
    assert log[2_003] == ("→ 5000",)
    assert "bad" not in log_at(recording, "n2", 9)[2_000]
    assert log_at(recording, "n3", 9) == {1_994: ("← 1",)}
    assert len(msgspec.json.encode(recording)) < 10_000


def test_entries_that_are_applied_at_once_share_a_sentence():
    story = group_of("n1")
    story.appends(1, "n1", "n2", 1, (0, 0), (1, "a"), (1, "b"), (1, "c"))
    for index, command in enumerate("abc", 1):
        story.applies(5, "n1", index, 1, command)
    assert sentences(failing(story))[-2:] == [
        "n2 confirms entries 1 to 3",
        "n1 applies entries 1 to 3",
    ]


def sample_memory(cluster, samples, when):
    """Note the state of each idle server. The engine calls this before time moves on."""
    for id, member in cluster.members.items() if when > cluster.engine.now else ():
        if member.running and member.state is State.IDLE and not member.has_work:
            raft = member.handle._node.raft
            samples.append((cluster.engine.now, id, raft.term, raft.leads, log_of(raft)))


def falsehoods(recording, samples):
    for now, id, term, leads, (snapshot, entries) in samples:
        [actor] = (each for each in actors_at(recording, now) if each.id == id)
        is_claim = actor.note.startswith("term") and not actor.note.endswith("?")
        if is_claim and (actor.note, "leader" in actor.look) != (f"term {term}", leads):
            yield f"{now}: {id} is drawn as {actor.status}, {actor.note}, but has {term=}, {leads=}"
        chips = (chip for row in rows_at(recording, now) if row.label == id for chip in row.chips)
        for chip in chips:
            is_claim = chip.note and "unconfirmed" not in chip.look and chip.column > snapshot
            if is_claim and chip.note != f"t{entries.get(chip.column, [None])[0]}":
                yield f"{now}: {id} is drawn with {chip}, but has {entries.get(chip.column)}"


@pytest.mark.slow
@pytest.mark.parametrize("name", suite_of("raft"))
def test_the_picture_agrees_with_memory(name):
    (_, test), samples = variants_of(suite_of("raft")[name])[-1], []

    async def sampled(cluster):
        cluster.engine.before_jump = partial(sample_memory, cluster, samples)
        await test(cluster)

    with closing(Runner(Settings(SOLUTIONS, GIVEN, "inline"))) as runner:
        outcome = runner.run_once(sampled, 1)
    assert outcome.verdict is Verdict.PASS, outcome.seen
    recording = observe("raft", Scene(name, events=outcome.trace.events))
    assert [*falsehoods(recording, samples[-3_000:])][:3] == []
