"""Helpers that compare the pictures of `replicated` and `shards` with the servers' memory."""

import asyncio
import inspect
from contextlib import closing
from random import Random

from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from autograder.play.replay import Question, answer, game_of
from autograder.report.viewer.picture import Row
from autograder.testing import GIVEN, Verdict, run_test

KEYS = "z", "z", "x", "e"
_ARGUMENTS = {
    "client": ["c1", "c2"],
    "server": ["n1", "n2", "n3"],
    "group": "ABC",
    "key": KEYS,
    "value": ["a", "b", "0", "get"],
    "version": [None, None, None, 1],
}
_WEIGHTS = {"get": 4, "put": 5, "restart": 3, "heal": 2, "join": 2, "restart_mover": 2}
_WAITS = 0, 0, 0.004, 0.02, 0.05, 0.3, 1
_STILLNESS = 300  # microseconds without an event, after which every node has reported its step


def random_moves(lab, seed, number=40):
    random, game = Random(seed), game_of(lab)
    for name in random.choices(game.MOVES, [_WEIGHTS.get(e, 1) for e in game.MOVES], k=number):
        _, *parameters = inspect.signature(getattr(game, name)).parameters
        yield name, *(random.choice(_ARGUMENTS[each]) for each in parameters)
        yield "wait", random.choice(_WAITS)


def watch(lab, moves, root, seed, compare):
    """Play, and call `compare(cluster, chips by table and label)` in each pause between events.

    Return the run's verdict, and everything that those calls have yielded.
    """
    findings = []

    async def play(cluster):
        def look(when):
            now = cluster.engine.now
            if when - now > _STILLNESS and all(m.clock <= now for m in cluster.members.values()):
                game.update()
                rows = {(p.table, p.label): p.chips for p in game.picture() if isinstance(p, Row)}
                findings.extend(compare(cluster, rows))

        game = await game_of(lab).start(cluster)
        cluster.engine.before_jump = look
        try:
            for name, *arguments in moves:
                await getattr(game, name)(*arguments)
            await asyncio.sleep(0.2)
        finally:
            cluster.engine.before_jump = None

    with closing(Runner(Settings(root, GIVEN, "inline"))) as runner:
        outcome = runner.run_once(play, seed)
    assert outcome.verdict in (Verdict.PASS, Verdict.FAIL), outcome.seen
    return outcome.verdict, findings


def part_of(member, *class_names):
    """Return the object of one of these classes that is nearest to a running node."""
    objects = [member.handle._node]
    for each in objects:
        if type(each).__name__ in class_names:
            return each
        objects += [e for e in vars(each).values() if hasattr(e, "__dict__") and e not in objects]
    raise LookupError(class_names)


def verdicts_of_saved_test(lab, moves, *roots):
    exec(answer(Question(lab, moves, wants="test"), roots[0]).text, module := {"__name__": "saved"})
    return [run_test(module["test_my_game"], root).verdict for root in roots]
