"""A recorded game of Raft, in which the reader presses one highlighted button after another."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

from msgspec.structs import replace

from autograder.play.replay import Request, replay
from autograder.play.screen import STYLE, Element, static_html
from book.figures.page import Figure, assets, element, text

# Each frame's caption and the button to press. The first two leaders depend on the code.
_SCRIPT = (
    ("Three servers have elected {0}. Submit a command to it.", "Submit {0}"),
    ("Only {0} has the entry so far. Let a second pass.", "+1 s"),
    ("All three servers have applied it. Now crash the leader.", "Crash {0}"),
    ("The heartbeats have stopped. Let a second pass.", "+1 s"),
    ("{1} has won an election. Submit another command.", "Submit {1}"),
    ("Can two servers commit it? Let a second pass.", "+1 s"),
    ("They can, because they are a majority. Restart {0}.", "Restart {0}"),
    ("{0} has its old log from its disk. Let a second pass.", "+1 s"),
    ("{0} has caught up, and no command was lost.", "Reset"),
)
_LEFT_OUT = ("goals", "log", "run", "next", "undo", "save")


def guided_game(root: Path) -> Figure:
    """Record the crash of a leader, with the Raft in the solution directory `root`."""
    request = Request("raft", [("wait", 1)])
    leaders: list[str] = []
    frames, captions = [], []
    for caption, label in _SCRIPT:
        [screen] = replay(request, root)
        assert not screen.is_over, f"the game failed after the moves {request.moves}"
        parts = {part.key: part for part in _parts(screen.tree)}
        leading = (key.split()[0] for key, part in parts.items() if "is-leader" in part.look)
        leaders = [*dict.fromkeys([*leaders, *leading])]
        [button] = (p for p in parts.values() if (p.title or p.text) == label.format(*leaders))
        request.moves.append((*button.move, *(parts[key].text for key in button.fields)))
        captions.append(caption.format(*leaders))
        frames.append(static_html(_with_only(button, screen.tree)))
    assert frames[-1].count("is-done") == 6, "all three servers should have applied both commands"
    html = "".join(
        f'<div{" inert" * (n > 1)} role="group" aria-label="{text(caption)}">'
        f"<p><small>{n} of {len(frames)}</small> {text(caption)}</p>{frame}</div>"
        for n, (caption, frame) in enumerate(zip(captions, frames, strict=True), 1)
    )
    styles = element(STYLE), *assets("guided_game")
    return Figure(f'<div class="guided-game">{html}</div>', "\n".join(captions), styles)


def _parts(tree: Element) -> Iterator[Element]:
    yield tree
    for child in tree.children:
        yield from _parts(child)


def _with_only(button: Element, part: Element) -> Element:
    """Return a part of a screen with real buttons, of which only one is enabled."""
    if part.kind == "button":
        state = "" if part is button else " disabled"
        html = f'<button class="play-button"{state}>{text(part.text)}</button>'
        return Element("html", part.key, text=html)
    kept = (child for child in part.children if child.key not in _LEFT_OUT)
    return replace(part, children=[_with_only(button, child) for child in kept])
