"""A Sphinx extension that sends a link to a moved section or page on to its new address."""

from __future__ import annotations

from html import escape
from pathlib import Path
from typing import Any

from docutils import nodes
from sphinx.application import Sphinx

from autograder.base.sanitize import script_json

# For each page that was split: the new page, and the anchors that were renamed in the move.
MOVED = {
    "raft": ("raft_lab", {"overview": "handout"}),
    "raft_log": ("raft_log_lab", {}),
    "raft_crashes": ("raft_crashes_lab", {}),
    "raft_snapshots": ("raft_snapshots_lab", {}),
    "working": ("after_passing", {}),
    "case_studies": ("spanner", {"spanner-waiting-out-the-clock-s-error": "why-wait"}),
}
# For each page with steps that have a new title: the number in a step's heading, and its released anchor.
RETITLED = {
    "lock_lab": {"Step 3": "step-3-crashes-and-misuse"},
    "mapreduce_lab": {"Step 3": "step-3-worker-crashes", "Step 4": "step-4-an-unreliable-network"},
    "raft_log_lab": {"Step 3B.7": "step-3b-7-send-commands-at-once"},
    "raft_crashes_lab": {"Step 3C.3": "step-3c-3-survive-a-full-disk"},
    "raft_snapshots_lab": {"Step 3D.4": "step-3d-4-manage-disk-space"},
    "storage_lab": {"Step 3": "step-3-crashes-and-disk-failures"},
}
# For each page with renumbered sections: the number in a section's heading, and its released anchor.
RENUMBERED = {
    "mapreduce_lab": {"Step 2a": "step-2-map-tasks-and-reduce-tasks"},
    "raft_lab": {
        "Part 3A": "step-1-elections",
        "Step 3A.1": "a-start-elections",
        "Step 3A.2": "b-vote",
        "Step 3A.3": "c-follow-a-leader",
        "Step 3A.4": "d-win-and-send-heartbeats",
        "Step 3A.5": "e-step-down",
        "Step 3A.6": "f-elect-leaders-in-a-group",
    },
    "raft_log_lab": {
        "Part 3B": "step-2-the-log",
        "Step 3B.1": "a-store-and-apply-entries",
        "Step 3B.2": "b-compare-logs-before-voting",
        "Step 3B.3": "c-resolve-conflicts",
        "Step 3B.4": "d-send-entries",
        "Step 3B.5": "e-commit-with-a-majority",
        "Step 3B.6": "f-commit-old-entries-safely",
        "Step 3B.7": "g-send-commands-at-once",
        "Step 3B.8": "h-handle-late-and-lost-replies",
        "Step 3B.9": "i-agree-in-a-group",
    },
    "raft_crashes_lab": {
        "Part 3C": "step-3-crashes",
        "Step 3C.1": "a-save-the-term-and-vote",
        "Step 3C.2": "b-save-the-log",
        "Step 3C.3": "c-survive-a-full-disk",
        "Step 3C.4": "d-restart-whole-groups",
    },
    "raft_snapshots_lab": {
        "Part 3D": "step-4-snapshots",
        "Step 3D.1": "a-compact-the-log",
        "Step 3D.2": "b-install-a-snapshot",
        "Step 3D.3": "c-send-a-snapshot",
        "Step 3D.4": "d-manage-disk-space",
        "Step 3D.5": "e-pass-the-whole-lab",
    },
    "shards_lab": {
        "Step 12": "check-the-whole-store",
        "Step 13": "step-12-run-controllers-concurrently",
    },
}
# For each page that no longer exists: the page that has its content, and the section if it is only one.
MOVED_PAGES = {
    "references": "readings",
    "instructors_handout": "instructors_collect#hand-out-a-lab",
    "instructors_milestones": "instructors_deadlines#milestones",
    "instructors_grades": "instructors_grading#return-the-grades",
    "instructors_canvas": "instructors_platforms",
    "instructors_moodle": "instructors_platforms",
    "instructors_git": "instructors_platforms",
    "instructors_directories": "instructors_platforms",
    "instructors_messages": "instructors_weekly#held-grades",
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
    app.connect("doctree-read", _keep_old_anchors)
    app.connect("html-page-context", _add_script)
    app.connect("build-finished", _write_forwarding_pages)
    return {"parallel_read_safe": True, "parallel_write_safe": True}


def _keep_old_anchors(app: Sphinx, tree: nodes.document) -> None:
    """Give a renumbered or retitled section its old anchors, which links and saved steps name."""
    for section in tree.findall(nodes.section):
        number = section[0].astext().partition(":")[0]
        for table in (RENUMBERED, RETITLED):
            if old := table.get(app.env.docname, {}).get(number):
                section["ids"].append(old)
                tree.ids[old] = section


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
