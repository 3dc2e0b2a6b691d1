"""A Sphinx extension that makes a search for a subject find the chapter that teaches it.

Sphinx gives the same score to every page that has any word of the query in any heading. This
extension gives `static/search.js` the evidence for a better score, all of it taken from the book:
each page's title and headings, its names on the front page and in MIT's course, and the glossary's terms
that link to it. It also keeps the text of figures out of the index and the excerpts.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from docutils import nodes
from sphinx import addnodes
from sphinx.application import Sphinx
from sphinx.environment import BuildEnvironment

from autograder.base.sanitize import script_json

GLOSSARY = "glossary"


class Unindexed(nodes.comment):  # type: ignore[misc]  # docutils has no types
    """A wrapper whose children are written as usual. The indexer skips it, as it does any comment."""


def setup(app: Sphinx) -> dict[str, bool]:
    """Register the extension."""
    app.add_node(Unindexed, html=(_write_nothing, _write_nothing))
    app.connect("doctree-resolved", _hide_figures)
    app.connect("html-page-context", _add_scorer)
    return {"parallel_read_safe": True, "parallel_write_safe": True}


def _write_nothing(translator: object, node: Unindexed) -> None:
    pass


def _hide_figures(app: Sphinx, tree: nodes.document, page: str) -> None:
    if app.builder.format != "html":
        return
    for output in list(tree.findall(nodes.raw)):
        if "text_html" in output["classes"]:  # MyST-NB's class for a cell's HTML output
            wrapper = Unindexed()
            output.parent.replace(output, wrapper)
            wrapper.append(output)


def _add_scorer(app: Sphinx, page: str, template: str, context: dict[str, Any], tree: Any) -> None:
    if page == "search":
        app.add_js_file("search.js", loading_method="defer")
        data = script_json(_subjects(app.env))
        script = f'<script type="application/json" id="search-subjects">{data}</script>\n'
        context["metatags"] = context.get("metatags", "") + script


def _subjects(env: BuildEnvironment) -> dict[str, dict[str, Any]]:
    """Return the phrases that describe each page, and the page's position in the book."""
    pages: dict[str, dict[str, Any]] = {
        page: {
            "position": position,
            "title": env.titles[page].astext(),
            "headings": [link.astext() for link in env.tocs[page].findall(nodes.reference)][1:],
            "names": [*_names_at_mit(env, page)],
            "terms": [],
        }
        for position, page in enumerate(env.collect_relations())
    }
    for link in _page_links(env.get_doctree(env.config.root_doc)):
        if link["reftarget"] in pages and link.astext():
            pages[link["reftarget"]]["names"].append(link.astext())
    if GLOSSARY in pages:
        for entry in env.get_doctree(GLOSSARY).findall(nodes.definition_list_item):
            first = next(_page_links(entry), None)
            if first is not None and first["reftarget"] in pages:
                terms = (term.astext() for term in entry.findall(nodes.term))
                pages[first["reftarget"]]["terms"].extend(terms)
    return pages


def _names_at_mit(env: BuildEnvironment, page: str) -> Iterator[str]:
    """Yield "MIT's Lab 4" for a page of that lab, and its parts that the page mentions, as "Lab 4A"."""
    if lab := re.match(r"Lab (\d)", env.titles[page].astext()):
        yield f"MIT's {lab[0]}"
        parts = re.findall(rf"\b{lab[1]}[A-D]\b", env.get_doctree(page).astext())
        yield from (f"Lab {part}" for part in sorted(set(parts)))


def _page_links(node: nodes.Element) -> Iterator[addnodes.pending_xref]:
    return (link for link in node.findall(addnodes.pending_xref) if link.get("refdomain") == "doc")
