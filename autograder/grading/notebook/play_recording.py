"""A finished recording as a cell's output, which needs neither a kernel nor widgets."""

from __future__ import annotations

from autograder.base.sanitize import escaped, script_json
from autograder.report.viewer import scripts

# Front ends run an output's script in different places, so it cannot find its own output. Instead it
# shows every recording that is still waiting. Showing one replaces the element that holds its data.
_SHOW_ALL = """
for (const data of document.querySelectorAll(".play-recording > script")) {
  const { recording, label } = JSON.parse(data.textContent);
  showRecording(data.parentElement, recording, { label });
}
"""


def recording_output(recording: object, label: str, text: str) -> dict[str, str]:
    """Return an output that shows a recording below `label`, or only `text` where scripts do not run."""
    data = script_json({"recording": recording, "label": label})
    html = (
        f'<style>{scripts.style()}</style><div class="play-recording"><p>{escaped(text)}</p>'
        f'<script type="application/json">{data}</script></div>'
        f'<script type="module">{scripts.script(scripts.VIEWER)}{_SHOW_ALL}</script>'
    )
    return {"text/html": html, "text/plain": text}
