"""A Sphinx extension that puts the repository's public address into the pages and their header.

It also corrects the addresses of the launch buttons, so that a chapter opens as a notebook.
"""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from sphinx.application import Sphinx
from sphinx.config import Config

from autograder.course.distribution.address import public_url, with_address

BUTTON_HOSTS = ("github.com", "gitlab.com")  # the theme rejects hosts that it does not know
_MARKDOWN_PATH = re.compile(r"(?<=[?&]urlpath=)tree/([^&]+\.md)(?=&|$)")


def setup(app: Sphinx) -> dict[str, bool]:
    """Register the extension."""
    # When this value changes, Sphinx reads every page again.
    app.add_config_value("public_repository", public_url("Repository"), "env", str)
    app.connect("config-inited", _add_repository_button)
    app.connect("source-read", _fill_in_address)
    app.connect("html-page-context", _launch_as_notebook, priority=900)  # after the theme
    app.connect("build-finished", _fill_in_notebooks)
    return {"parallel_read_safe": True, "parallel_write_safe": True}


def _add_repository_button(app: Sphinx, config: Config) -> None:
    options, repository = config.html_theme_options, config.public_repository
    if not options.get("repository_url") and urlsplit(repository).hostname in BUTTON_HOSTS:
        options.update(repository_url=repository, use_repository_button=True)


def _launch_as_notebook(
    app: Sphinx, page: str, template: str, context: dict[str, Any], tree: Any
) -> None:
    """Select the notebook editor in the launch links, because Jupyter opens Markdown as plain text.

    Binder and nbgitpuller append `urlpath`, with its query, to the server's address. Jupyter Notebook
    reads the query `factory=Notebook`. JupyterLab has no equivalent, so its links stay unchanged.
    """
    for group in context.get("header_buttons", ()):
        for link in group.get("buttons", ()):
            if "url" in link:
                link["url"] = _MARKDOWN_PATH.sub(r"notebooks/\1%3Ffactory%3DNotebook", link["url"])


def _fill_in_address(app: Sphinx, page: str, source: list[str]) -> None:
    source[0] = with_address(source[0])


def _fill_in_notebooks(app: Sphinx, error: Exception | None) -> None:
    for file in Path(app.outdir, "_downloads").rglob("*.ipynb"):
        file.write_bytes(with_address(file.read_bytes().decode()).encode())
