"""The book's Sphinx extension, which keeps pages self-contained, small and up to date.

- Formulas are converted to MathML during the build. Browsers render it without scripts or fonts,
  whereas MathJax would add megabytes or a network request.
- Cell outputs are cached under a key that covers the code they depend on. Jupyter's own cache looks
  only at the cells, so it would keep stale outputs after a library change.
- Chapters are read in parallel, because running their cells takes most of the build time.
- Pages omit assets that they do not use: the theme's icon script, unused CSS, and the search index.
"""

from __future__ import annotations

import os
import re
import shutil
from functools import partial
from pathlib import Path
from typing import Any, Protocol

from docutils import nodes
from jupyter_cache.executors import utils as executors
from latex2mathml.converter import convert
from sphinx.application import Sphinx
from sphinx.config import Config
from sphinx.errors import ConfigError
from sphinx.util import logging

from autograder.base.catalog import REPOSITORY
from autograder.base.garbage import collect_less_often
from autograder.base.sanitize import script_json
from autograder.course.distribution.export import require_unsolved
from autograder.course.errors import CourseError
from autograder.course.stubs.notebook import pages_in
from book.browser.marks import mark_cells, mark_files
from book.browser.needs import IMPORTABLE_VARIABLE, OUTPUT_VARIABLE, read_needs
from book.browser.pack import SITE_DIRECTORY, missing_files_notice, pack, write_importable
from book.browser.workspace.pages import find_workspaces, lab_index, write_workspaces
from book.tooling.cache_key import cache_key
from book.tooling.contents import built_contents
from book.tooling.kernel_manager import UnixSocketKernelManager
from book.tooling.styles import remove_unused_css

KERNEL = f"""
import os, sys
from autograder.base.garbage import collect_less_often
collect_less_often()
sys.modules["debugpy"] = None  # the kernel's debugger is optional, and slow to import
os.environ["GRPC_VERBOSITY"] = "ERROR"  # or it sometimes logs a server's GOAWAY
c = get_config()
c.IPKernelApp.log_level = "CRITICAL"  # or every kernel warns about its local sockets
c.HistoryManager.enabled = False
if "{OUTPUT_VARIABLE}" in os.environ:
    c.IPKernelApp.extensions = ["book.browser.needs"]
"""
KERNEL_TIMEOUT = 300  # seconds for a kernel to start on a busy machine
PROCESSES = 4  # maximum number of processes that read chapters
# This script has the icons as SVG and takes 1.5 MB. The theme also has them as a font a tenth
# that size.
ICONS = "_static/scripts/fontawesome.js"
SEARCH_SCRIPTS = re.compile(
    r'<script src="(?:_static/searchtools|_static/language_data|searchindex)\.js"></script>'
)
TABS_SCRIPT = re.compile(r'<script [^>]*src="_static/design-tabs\.js[^>]*></script>')
SMALL = 500  # characters; shorter scripts and styles are not deduplicated
# This adds a page's buttons, and the reader's progress in the sidebar.
LOADER = (
    f'<link rel="stylesheet" href="{SITE_DIRECTORY}/page.css">'
    f'<script type="module" src="{SITE_DIRECTORY}/main.js"></script>'
)
# The head that an earlier build added to a page that Sphinx did not rewrite.
OLD_HEAD = re.compile(rf'<script type="application/json" id="lab-index">.*?{re.escape(LOADER)}')
NEEDS = "needs.json"  # next to a chapter's cached outputs

LOGGER = logging.getLogger(__name__)


def setup(app: Sphinx) -> dict[str, bool]:
    """Register the extension with Sphinx."""
    collect_less_often()
    # A released `_config.yml` does not list these.
    for extension in ("navigation", "course_map", "lab_directives"):
        app.setup_extension(f"book.tooling.{extension}")
    app.connect("config-inited", select_book_directory, priority=0)
    app.connect("config-inited", reject_solved_labs)
    app.connect("config-inited", prepare_kernels)
    app.connect("env-get-outdated", find_stale_chapters)
    app.connect("source-read", select_output_cache)
    app.connect("builder-inited", read_in_parallel)
    app.connect("html-page-context", remove_thebe, priority=900)
    app.connect("doctree-read", mark_buttons)
    app.connect("build-finished", finish)
    app.add_html_math_renderer("mathml", (visit_math, None), (visit_math_block, None))
    return {"parallel_read_safe": True, "parallel_write_safe": True}


def select_book_directory(app: Sphinx, config: Config) -> None:
    """Make `jupyter-book build .` read `book/`, so that the pages' addresses do not start with `book/`."""
    book = Path(app.srcdir, "book")
    if (book / "_toc.yml").is_file():
        app.srcdir = app.confdir = type(app.srcdir)(book)  # a string in older Sphinx versions
        config.external_toc_path = (book / "_toc.yml").as_posix()


def reject_solved_labs(app: Sphinx, config: Config) -> None:
    """Stop if somebody has worked in `labs/`, whose files the pages show and offer for download."""
    try:
        require_unsolved(_project(app))
    except CourseError as error:
        raise ConfigError(str(error)) from None


def _project(app: Sphinx) -> Path:
    return Path(app.srcdir).parent


# --- outputs --------------------------------------------------------------------------------------


def output_cache(chapter: Path) -> Path:
    """Return the directory of a chapter's cached outputs, which does not depend on the site's location."""
    return chapter.parents[1] / "_build" / ".outputs" / chapter.stem / cache_key(chapter)


def find_stale_chapters(
    app: Sphinx, env: Any, added: set[str], changed: set[str], removed: set[str]
) -> list[str]:
    """Return the chapters whose cache key has changed, and delete their old outputs.

    All keys are computed here, before Sphinx forks, so that its processes do not each compute them.
    """
    before = getattr(env, "output_cache", {})
    env.output_cache = {name: output_cache(Path(env.doc2path(name))) for name in env.found_docs}
    for directory in (_project(app) / "_build" / ".outputs").glob("*/*"):
        if directory not in env.output_cache.values():
            shutil.rmtree(directory) if directory.is_dir() else directory.unlink()
    return [name for name, path in env.output_cache.items() if path != before.get(name)]


def select_output_cache(app: Sphinx, name: str, source: list[str]) -> None:
    """Point MyST-NB at the output cache of the chapter that is about to be read."""
    env: Any = app.env
    outputs = env.output_cache[name]
    outputs.mkdir(parents=True, exist_ok=True)
    env.mystnb_config = env.mystnb_config.copy(execution_cache_path=str(outputs))
    os.environ[OUTPUT_VARIABLE] = str(outputs / NEEDS)


def prepare_kernels(app: Sphinx, config: Config) -> None:
    """Make kernels import this project's code and ignore the user's IPython settings."""
    home = Path(app.outdir).parent / ".ipython"
    profile = home / "profile_default"
    profile.mkdir(parents=True, exist_ok=True)
    (profile / "ipython_kernel_config.py").write_text(KERNEL, encoding="utf-8")
    importable = home / "importable.txt"
    write_importable(REPOSITORY, importable)
    os.environ[IMPORTABLE_VARIABLE] = str(importable)
    # A kernel may send output in several chunks. Unless they are joined, each starts a new line.
    executors.executenb = partial(
        executors.executenb,
        kernel_manager_class=UnixSocketKernelManager,
        startup_timeout=KERNEL_TIMEOUT,
        coalesce_streams=True,
    )
    os.environ |= {"IPYTHONDIR": str(home), "PYTHONPATH": str(_project(app)), "BOOK_STATIC": "1"}


def read_in_parallel(app: Sphinx) -> None:
    """Enable parallel reading, for which jupyter-book has no option."""
    app.parallel = max(app.parallel, min(os.cpu_count() or 1, PROCESSES))
    # This extension only numbers chapters after they are read, but does not declare itself safe.
    app.extensions["sphinx_multitoc_numbering"].parallel_read_safe = True


def remove_thebe(app: Sphinx, page: str, template: str, context: dict[str, Any], tree: Any) -> None:
    """Remove Thebe, which jupyter-book adds to every page and which loads scripts from the network."""
    for name in ("script_files", "css_files"):
        context[name] = [file for file in context[name] if not _is_thebe_asset(file)]


def _is_thebe_asset(file: Any) -> bool:
    description = f"{getattr(file, 'filename', file)} {getattr(file, 'attributes', '')}"
    return "thebe" in description.lower()


def finish(app: Sphinx, error: Exception | None) -> None:
    """Remove unused assets from the pages, and add their scripts and the labs' workspaces."""
    html = Path(app.outdir)
    if error is not None or not (html / ICONS).exists():
        return
    (html / ICONS).write_text("", encoding="utf-8")
    if (_project(app) / "labs").is_dir():  # the small books in tests have no labs
        pack(_project(app), html)
    for stale in html.glob("workspace-*.html"):
        stale.unlink()
    pages = {page: page.read_text(encoding="utf-8") for page in sorted(html.glob("*.html"))}
    order = [f"{name}.html" for name in pages_in(built_contents(app))]
    workspaces = find_workspaces({name: pages[html / name] for name in order})
    write_workspaces(workspaces, _project(app) / "labs", html, app.config.html_title)
    data = script_json(lab_index(workspaces))
    head = f'<script type="application/json" id="lab-index">{data}</script>{LOADER}'
    notice = missing_files_notice()
    for page, text in pages.items():
        if page.name != "search.html":
            text = SEARCH_SCRIPTS.sub("", text)
        if "sd-tab-set" not in text:
            text = TABS_SCRIPT.sub("", text)
        text = _deduplicate(_deduplicate(text, "style"), "script", last=True)
        if 'class="main-path"' in text:  # a redirect has no sidebar
            text = OLD_HEAD.sub("", text).replace("</head>", f"{head}</head>", 1)
            if notice not in text:
                text = text.replace("<title>", f"{notice}<title>", 1)
        page.write_text(text, encoding="utf-8")
    remove_unused_css(html)


def _deduplicate(text: str, tag: str, last: bool = False) -> str:
    """Keep one copy of each inline style or script; every figure includes its own.

    Scripts keep the `last` copy, because a script initializes all the figures above it.
    """
    matches = list(re.finditer(rf"<{tag}>.+?</{tag}>", text, re.DOTALL))
    kept = {match[0]: match.start() for match in (matches if last else reversed(matches))}
    for match in reversed(matches):
        if len(match[0]) > SMALL and match.start() != kept[match[0]]:
            text = text[: match.start()] + text[match.end() :]
    return text


def mark_buttons(app: Sphinx, tree: nodes.document) -> None:
    """Mark the lab files, cells and checks that get a button."""
    env: Any = app.env
    mark_files(tree, _project(app) / "labs")
    mark_cells(tree, read_needs(env.output_cache[env.docname] / NEEDS))


# --- formulas -------------------------------------------------------------------------------------


class Translator(Protocol):
    """The part of Sphinx's HTML writer that this module uses."""

    body: list[str]

    def starttag(self, node: nodes.Node, tagname: str, suffix: str = "", **attributes: Any) -> str:
        """Return the opening tag of a node."""
        ...


def visit_math(self: Translator, node: nodes.math) -> None:
    """Write an inline formula."""
    tag = self.starttag(node, "span", "", CLASS="math")
    self.body.append(f"{tag}{_to_mathml(node, 'inline')}</span>")
    raise nodes.SkipNode


def visit_math_block(self: Translator, node: nodes.math_block) -> None:
    """Write a displayed formula."""
    tag = self.starttag(node, "div", "", CLASS="math")
    self.body.append(f"{tag}{_to_mathml(node, 'block')}</div>\n")
    raise nodes.SkipNode


def _to_mathml(node: nodes.math | nodes.math_block, display: str) -> str:
    """Convert a formula to MathML, and warn if it has an unsupported command."""
    formula = node.astext()
    mathml: str = convert(formula, display=display)
    if "\\" in mathml:
        LOGGER.warning("Cannot convert this formula to MathML: %s", formula, location=node)
    return mathml
