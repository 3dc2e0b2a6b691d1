"""Random Raft games, and a comparison of each of their pictures with the servers' memory."""

from dataclasses import dataclass, field
from functools import partial
from random import Random
from unittest.mock import patch

from autograder.cluster.member import State
from autograder.play import replay
from autograder.play.replay import Question
from autograder.report.viewer.picture import Actor
from autograder.suites.raft.pictures.play import Game

MOVES = {
    "submit": 6, "crash": 2, "restart": 4, "isolate": 1.5, "heal": 4, "time_out": 2,
    "drop_message": 2, "hold_message": 2, "release_message": 2,
}  # fmt: skip
WAITS = 0.0003, 0.002, 0.0045, 0.006, 0.012, 0.05, 0.15, 0.4
OMISSION = "an entry is not shown"


@dataclass
class Comparison:
    """The result of comparing pictures with memory.

    Attributes:
        pictures: The number of pictures.
        incomplete: The number of those that omit an entry, which no message may have revealed yet.
        errors: For each false picture, its first error.
    """

    pictures: int = 0
    incomplete: int = 0
    errors: list[str] = field(default_factory=list)


def run_script(script, root, seed=1, **options):
    """Follow a script, as Show me does. Return the recording and the run's outcome."""
    run = replay._new_run(Question("raft", seed=seed, options=options))
    with replay._runner(root) as runner:
        outcome = runner.run_once(partial(run.follow, script), seed)
    assert not run.missed
    return run.recording, outcome


def random_game(root, seed, comparison, length=70, without=()):
    """Play random moves, add every picture to `comparison`, and return the run's outcome."""
    random, picture = Random(seed), Game.picture

    def compared_picture(game):
        parts = [*picture(game)]
        errors = [error for part in parts for error in _errors(game, part)]
        comparison.pictures += 1
        comparison.incomplete += OMISSION in errors
        errors = [each for each in errors if each != OMISSION]
        comparison.errors += [f"seed {seed}, {game.cluster.now} s: {e}" for e in errors[:1]]
        return parts

    async def script(game, director):
        weights = {n: w * random.choice([0.3, 1, 2]) for n, w in MOVES.items() if n not in without}
        for name in random.choices([*weights], [*weights.values()], k=length):
            if move := _choose(name, game, random):
                await director.move(*move)
            await director.move("wait", random.choice(WAITS))

    snapshots = seed % 2 == 1 and "snapshots" not in without
    with patch.object(Game, "picture", compared_picture):
        servers = 5 if seed % 4 == 2 else 3
        return run_script(script, root, seed, servers=servers, snapshots=snapshots)[1]


def _choose(name, game, random):
    """Return a move with random arguments, most of which suit it."""
    if name.endswith("_message"):
        is_release = name == "release_message"
        flying = [m for m in game.in_flight.messages() if game.in_flight.is_held(m) == is_release]
        return flying and (name, (each := random.choice(flying)).src, each.dest, each.type)
    members = game.cluster.members
    suitable = {
        "submit": [id for id, each in game.observer.servers.items() if each.role == "leader"],
        "restart": [id for id in members if not members[id].running],
        "heal": sorted(game.isolated),
    }.get(name)
    server = random.choice(suitable if suitable and random.random() < 0.9 else sorted(members))
    if name in ("submit", "time_out") or suitable is None or server in suitable:
        return (name, server, random.choice("abc0?")) if name == "submit" else (name, server)
    return (name, server) if random.random() < 0.3 else None


def _errors(game, part):
    """Yield the differences between an actor or a row and its server, unless that is in a step."""
    id = part.id if isinstance(part, Actor) else part.label
    member = game.cluster.members[id]
    if not member.running:
        if any("unconfirmed" not in chip.look for chip in part.chips):
            yield f"{id} is down, but has confirmed entries"
    elif member.state is State.IDLE and not member.has_work:
        node = member.handle._node
        compare = _status_errors if isinstance(part, Actor) else _log_errors
        yield from (f"{id} {error}" for error in compare(part, node))
        if not isinstance(part, Actor) and _omits_entry(part, node.raft):
            yield OMISSION


def _status_errors(actor, node):
    raft, role = node.raft, actor.status.partition(",")[0]
    if role == "starting":
        return
    true_role = raft._role.name.lower() if hasattr(raft, "_role") else getattr(raft, "state", role)
    if (actor.note, role == "leader", role) != (f"term {raft.term}", raft.leads, true_role):
        yield f"is a {role} in {actor.note}, but has term={raft.term}, leads={raft.leads}, {true_role}"


def _log_errors(row, node):
    snapshot, entries = log_of(node.raft)
    for chip in row.chips:
        if "unconfirmed" in chip.look:
            continue
        if not chip.note:
            if chip.span != snapshot:
                yield f"shows a snapshot up to {chip.span}, but has one up to {snapshot}"
            continue
        term, command = entries.get(chip.column, (None, None))
        if chip.note != f"t{term}" or chip.text not in ("?", command or "∅"):
            yield f"shows {chip.title}, but has {command} of term {term}"
        if "done" in chip.look and command not in node.commands:
            yield f"has not applied {chip.title}"


def _omits_entry(row, raft):
    shown = {n for chip in row.chips for n in range(chip.column, chip.column + chip.span)}
    unsent = (raft.term, None) if raft.leads else None  # a new leader's no-op
    return any(n not in shown and entry != unsent for n, entry in log_of(raft)[1].items())


def log_of(raft):
    """Return the last index of the snapshot, and the later entries, in any of our designs."""
    log = getattr(raft, "_log", None) or raft.log
    if isinstance(log, list):
        base, entries = raft.base, log[1:]
    elif hasattr(log, "first"):
        base, entries = log.first, log.entries[1:]
    elif hasattr(log, "terms"):
        base, entries = log.base, [*zip(log.terms, log.commands, strict=True)]
    else:
        names = [each for each in ("snapshot_index", "base", "start") if hasattr(log, each)]
        base = getattr(log, names[0]) if names else 0  # before Lab 3D
        entries = getattr(log, "_entries", None) or getattr(log, "entries", [])
    entries = entries.values() if isinstance(entries, dict) else entries
    pairs = [(e.term, e.command) if hasattr(e, "term") else tuple(e) for e in entries]
    if leader := getattr(raft, "leader", None):  # it collects commands before it writes them
        pairs += [(leader.term, command) for command in getattr(leader, "batch", ())]
    return base, dict(enumerate(pairs, base + 1))
