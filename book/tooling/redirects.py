"""A Sphinx extension that sends a link to a moved section or page on to its new address."""

from __future__ import annotations

from html import escape
from pathlib import Path
from typing import Any

from sphinx.application import Sphinx

from autograder.sanitize import script_json

# For each page that was split: the new page, and the anchors that were renamed in the move.
MOVED = {
    "raft": ("raft_lab", {"overview": "handout"}),
    "raft_log": ("raft_log_lab", {}),
    "raft_crashes": ("raft_crashes_lab", {}),
    "raft_snapshots": ("raft_snapshots_lab", {}),
    "working": ("after_passing", {}),
    "case_studies": ("spanner", {"spanner-waiting-out-the-clock-s-error": "why-wait"}),
}
# For each page that no longer exists: the page that has its content, and the section if it is only one.
MOVED_PAGES = {
    "references": "readings",
    "instructors_handout": "instructors_collect#hand-out-a-lab",
    "instructors_milestones": "instructors_deadlines#milestones",
    "instructors_grades": "instructors_grading#return-the-grades",
}
# The sections of `references` that only a chapter's Sources cover. These follow its key terms.
MOVED_SOURCES = {
    "system-models-and-failure-detectors": "failure_models",
    "ordered-broadcast-and-causal-consistency": "causal",
    "exactly-once": "exactly_once",
    "storage": "storage",
    "partitioning": "partitioning",
    "byzantine-faults": "byzantine",
}
SCRIPT = """for (const type of ["DOMContentLoaded", "hashchange"]) addEventListener(type, () => {
  const address = new Map(%s).get(location.hash.slice(1));
  if (address) location.replace(address);
});"""
# The script keeps the anchor, which a refresh would drop.
FORWARDING_PAGE = """<!doctype html>
<html lang="en"><head><meta charset="utf-8"><title>{title}</title>
<script>location.replace("{address}" + location.search + (location.hash || "{anchor}"));</script>
<noscript><meta http-equiv="refresh" content="0; url={address}{anchor}"></noscript>
</head><body><p>This page has moved to <a href="{address}{anchor}">{title}</a>.</p></body></html>
"""


def setup(app: Sphinx) -> dict[str, bool]:
    """Register the extension."""
    app.connect("html-page-context", _add_script)
    app.connect("build-finished", _write_forwarding_pages)
    return {"parallel_read_safe": True, "parallel_write_safe": True}


def _write_forwarding_pages(app: Sphinx, error: Exception | None) -> None:
    if error is not None or app.builder.name != "html":
        return
    for page, target in MOVED_PAGES.items():
        new_page, mark, section = target.partition("#")
        if page in app.env.found_docs:  # an edition has its own page with this name
            continue
        file = Path(app.outdir, f"{page}.html")
        if new_page in app.env.found_docs:
            title = escape(app.env.titles[new_page].astext())
            address = app.builder.get_relative_uri(page, new_page)
            text = FORWARDING_PAGE.format(title=title, address=address, anchor=mark + section)
            file.write_text(text, encoding="utf-8")
        else:
            file.unlink(missing_ok=True)  # from an earlier build


def _add_script(app: Sphinx, page: str, template: str, context: dict[str, Any], tree: Any) -> None:
    links = [
        (old, f"{app.builder.get_relative_uri(page, new_page)}#{new}")
        for old, new_page, new in _moved_sections(app, page, tree)
    ]
    if links:
        script = f"<script>{SCRIPT % script_json(links)}</script>\n"
        context["metatags"] = context.get("metatags", "") + script


def _moved_sections(app: Sphinx, page: str, tree: Any) -> list[tuple[str, str, str]]:
    """Return the old anchor, new page and new anchor of each section that the edition still has."""
    pages = app.env.found_docs
    if page == MOVED_PAGES["references"]:
        return [(old, new, "key-terms") for old, new in MOVED_SOURCES.items() if new in pages]
    new_page, renamed = MOVED.get(page, ("", {}))
    if new_page not in pages:
        return []
    moved = app.env.get_doctree(new_page).ids.keys() - tree.ids.keys()
    anchors = {anchor: anchor for anchor in sorted(moved)} | renamed
    return [(old, new_page, new) for old, new in anchors.items()]
