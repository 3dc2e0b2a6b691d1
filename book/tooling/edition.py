"""A Sphinx extension for an instructor's own edition: its title, its labs and its hints.

The setting `book_labs` in `_config.yml` selects the labs. A link to a page that exists but is not in
the edition becomes plain text, whereas a link to a missing page is still a warning.
If `book_outlines` is false, the site omits the most detailed hint of each step. It is the dropdown
"Hint: an outline", and is also removed from the page's copy in `_sources` and from the labs' notebooks.
A dropdown "Answer: an outline" and each lab's "After you pass" are omitted with it.
If `book_approaches` is false, the site omits each `{approach}` as well. `book_mode` is the mode in which
a reader starts; see `modes.py`.

The table of contents and the links are filtered during the build, so chapters need no conditional text.
"""

from __future__ import annotations

import re
import string
from collections.abc import Collection, Mapping
from pathlib import Path
from typing import Any

import yaml
from docutils import nodes
from sphinx import addnodes
from sphinx.application import Sphinx
from sphinx.config import Config
from sphinx.errors import ConfigError

from autograder.base.catalog import LABS
from autograder.base.main_path import WARM_UP_PAGE
from autograder.course.stubs.guidance import DESIGN_TITLE, Guidance, edition_guidance, rewrite_in
from autograder.course.stubs.markers import StubsError
from autograder.course.stubs.notebook import pages_in
from book.tooling.contents import main_path_first, read_contents, without_pages
from book.tooling.prerequisites import with_prerequisites

ALWAYS_INCLUDED = "Foundations"  # a caption in `_toc.yml`
_HEADING = re.compile(r"^# (.+)$", re.MULTILINE)
_LABEL = re.compile(r"^\(([\w-]+)\)=\n#+ (.+)$", re.MULTILINE)
_MENUS = {"course-map", "ways-in"}  # the classes of the front page's lists of links
_HTML_LINK = re.compile(
    r'<a\s[^>]*?\bhref="(?P<page>[\w-]+)\.html(?:[#?][^"]*)?"[^>]*>(?P<text>.*?)</a>', re.DOTALL
)
_DIRECTIVE = (  # the placeholder takes a pattern for the text after the opening fence
    r"^ *(?P<fence>(?P<mark>[:`~])(?P=mark){2,}) *%s *\n(?s:.*?)^ *(?P=fence)(?P=mark)* *$"
)
_OUTLINE = re.compile(_DIRECTIVE % r"\{dropdown\} +(?:Hint|Answer): an outline", re.MULTILINE)
_NOTES = re.compile(
    rf"(?:^#+ {DESIGN_TITLE}\n(?:(?!#|\+\+\+).*\n)*?)?" + _DIRECTIVE % r"\{after-you-pass\}.*",
    re.MULTILINE,
)
_APPROACH = re.compile(_DIRECTIVE % r"\{approach\}", re.MULTILINE)


def setup(app: Sphinx) -> dict[str, bool]:
    """Register the extension."""
    app.add_config_value("book_labs", [], "env", list)
    # With `bool` as the only type, Sphinx would convert a string such as "false" to True.
    app.add_config_value("book_outlines", True, "env", (bool, str))
    app.add_config_value("book_approaches", True, "env", (bool, str))
    app.add_config_value("book_mode", Guidance().mode, "env", str)
    app.add_config_value("omitted_titles", {}, "env", dict)
    app.connect("config-inited", lambda app, config: _guidance(config))
    app.connect("config-inited", _configure)
    app.connect("source-read", _set_front_page_title)
    app.connect("source-read", _omit_from_page)
    app.connect("doctree-read", _unlink_omitted_pages)
    app.connect("html-page-context", _unlink_in_html)
    app.connect("build-finished", _edit_copies)
    return {"parallel_read_safe": True, "parallel_write_safe": True}


def select_labs(contents: Mapping[str, Any], labs: Collection[str]) -> dict[str, Any]:
    """Return a table of contents without the pages of other labs. No `labs` means all of them.

    The chapter of another lab stays if a remaining page builds on it, but without its sections.
    """
    if not isinstance(labs, list | tuple) or any(str(lab) not in LABS for lab in labs):
        raise ConfigError(
            f"book_labs in _config.yml is {labs!r}, but must be a list of labs, such as "
            f"[kv, lock]. The labs are {', '.join(LABS)}."
        )
    others = tuple(f"{lab}_" for lab in LABS if labs and lab not in labs)
    wanted = {WARM_UP_PAGE}
    for part in contents.get("parts", []):
        for chapter in part["chapters"]:
            if part["caption"] == ALWAYS_INCLUDED or not f"{chapter['file']}_".startswith(others):
                wanted |= {chapter["file"], *pages_in(chapter)}
    return without_pages(contents, set(pages_in(contents)) - with_prerequisites(wanted))


def remove_outlines(source: str) -> str:
    """Remove a page's outline hints, and its design notes with their heading."""
    return _blank_out(_NOTES, _blank_out(_OUTLINE, source))


def _blank_out(pattern: re.Pattern[str], source: str) -> str:
    """Replace each match with blank lines, so that warnings keep their line numbers."""
    return pattern.sub(lambda match: "\n" * match[0].count("\n"), source)


def _guidance(config: Config) -> Guidance:
    try:
        return edition_guidance({setting.name: setting.value for setting in config})
    except StubsError as error:
        raise ConfigError(str(error)) from None


def _published(source: str, config: Config) -> str:
    """Return a page without the help that the edition omits. An outline gives away the approach too."""
    if not config.book_approaches:
        return remove_outlines(_blank_out(_APPROACH, source))
    return source if config.book_outlines else remove_outlines(source)


def _omit_from_page(app: Sphinx, name: str, source: list[str]) -> None:
    source[0] = _published(source[0], app.config)


def _edit_copies(app: Sphinx, error: Exception | None) -> None:
    """Edit the downloadable page sources and notebooks, which Sphinx copies directly from the disk."""
    config = app.config
    guidance = _guidance(config)
    if guidance == Guidance():
        return
    rewrite_in(Path(app.outdir, "_downloads"), guidance.apply)
    for copy in Path(app.outdir, "_sources").rglob("*.md"):
        copy.write_text(_published(copy.read_text(encoding="utf-8"), config), encoding="utf-8")


def _configure(app: Sphinx, config: Config) -> None:
    book = Path(app.srcdir)
    complete = read_contents(book / "_toc.yml")
    contents = main_path_first(select_labs(complete, config.book_labs))
    if contents != complete:
        path = Path(app.outdir).parent / "_toc.yml"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(yaml.safe_dump(contents), encoding="utf-8")
        config.external_toc_path = path.as_posix()
    included = {contents["root"], *pages_in(contents)}
    config.omitted_titles = {
        target: title
        for page in sorted(book.glob("*.md"))
        if page.stem not in included
        for target, title in _link_targets(page).items()
    } | {f"workspace-{lab}": lab for lab in LABS if lab not in (config.book_labs or LABS)}
    config.html_theme_options.setdefault("logo", {})["text"] = config.html_title


def _link_targets(page: Path) -> dict[str, str]:
    """Return the titles of a page and of its labeled sections, by the names that links use."""
    text = page.read_text(encoding="utf-8")
    heading = _HEADING.search(text)
    return {page.stem: heading[1] if heading else page.stem, **dict(_LABEL.findall(text))}


def _set_front_page_title(app: Sphinx, name: str, source: list[str]) -> None:
    if name == app.config.root_doc:
        title = "".join(f"\\{c}" if c in string.punctuation else c for c in app.config.html_title)
        source[0] = _HEADING.sub(lambda _: f"# {title}", source[0], count=1)


def _unlink_omitted_pages(app: Sphinx, tree: nodes.document) -> None:
    titles = app.config.omitted_titles
    for link in list(tree.findall(addnodes.pending_xref)):
        if link["reftarget"] not in titles or link["reftype"] not in ("myst", "doc", "ref"):
            continue
        if entry := _menu_entry(link):
            entry.parent.remove(entry)
        elif link.get("refexplicit"):
            link.replace_self(nodes.inline("", "", *link[0].children))
        else:
            link.replace_self(nodes.emphasis("", titles[link["reftarget"]]))
    for column in list(tree.findall(nodes.container)):
        lists = list(column.findall(nodes.bullet_list)) if "sd-col" in column["classes"] else []
        if lists and not any(each.children for each in lists):
            column.parent.remove(column)


def _unlink_in_html(
    app: Sphinx, name: str, template: str, context: dict[str, Any], tree: nodes.document | None
) -> None:
    """Unlink omitted pages in raw HTML, such as a cell's output, which Sphinx does not parse."""
    if "body" in context:
        context["body"] = _HTML_LINK.sub(
            lambda link: link["text"] if link["page"] in app.config.omitted_titles else link[0],
            context["body"],
        )


def _menu_entry(link: nodes.Element) -> nodes.Element | None:
    """Return the item of a menu on the front page that contains a link, if there is one."""
    item, node = None, link.parent
    while node is not None:
        if isinstance(node, nodes.list_item):
            item = node
        if _MENUS.intersection(node["classes"]):
            return item
        node = node.parent
    return None
