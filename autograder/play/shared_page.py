"""A game as one HTML file, which plays offline and which a student may post."""

from __future__ import annotations

from msgspec.structs import replace

from autograder.base.sanitize import escaped, script_json
from autograder.report.render.html import content_security_policy
from autograder.report.viewer import scripts
from autograder.report.viewer.recording import Recording, Stop

_PAGE = """\
<!doctype html>
<html lang="en">
<meta charset="utf-8">
{policy}
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>{title}</title>
<style>
:root {{ color-scheme: light dark; font-family: system-ui, sans-serif; }}
main {{ max-width: 760px; margin: auto; }}
h1 {{ margin: 0.5em 0; font-size: 1.3em; }}
{style}</style>
<main>
<h1>{title}</h1>
<div id="game"><noscript>This recording needs JavaScript.</noscript></div>
<p>Every message comes from a run of the player's own program in <i>Distributed systems, in Python</i>.
This file contains none of that program's code.</p>
</main>
<script type="application/json" id="recording">{recording}</script>
<script type="module">{script}</script>
</html>
"""
_START = """
const recording = JSON.parse(document.getElementById("recording").textContent);
showRecording(document.getElementById("game"), recording, { plays: true });
"""


def without_code(recording: Recording) -> Recording:
    """Return a recording without the program's output, and without the report, which quotes its lines.

    Nobody can make a move in such a recording, so it has no buttons either.
    """
    actors = [
        [(time, e and replace(e, buttons=())) for time, e in each] for each in recording.actors
    ]
    stop = recording.stop
    if stop is not None:
        stop = Stop(
            stop.kind, "Stopped at unwritten code." if stop.kind == "stub" else stop.headline
        )
    return replace(recording, actors=actors, prints=[], stop=stop, notice="", details=None)


def shared_page(recording: Recording) -> str:
    """Return the page."""
    script = scripts.script(scripts.VIEWER) + _START
    return _PAGE.format(
        policy=content_security_policy(script),
        title=escaped(f"{recording.title}: a recorded game"),
        style=scripts.style(),
        recording=script_json(without_code(recording)),
        script=script,
    )
