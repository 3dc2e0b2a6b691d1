"""A Sphinx extension that puts the repository's public address into the pages and their header."""

from __future__ import annotations

from pathlib import Path
from urllib.parse import urlsplit

from sphinx.application import Sphinx
from sphinx.config import Config

from autograder.course.distribution.address import public_url, with_address

BUTTON_HOSTS = ("github.com", "gitlab.com")  # the theme rejects hosts that it does not know


def setup(app: Sphinx) -> dict[str, bool]:
    """Register the extension."""
    # When this value changes, Sphinx reads every page again.
    app.add_config_value("public_repository", public_url("Repository"), "env", str)
    app.connect("config-inited", _add_repository_button)
    app.connect("source-read", _fill_in_address)
    app.connect("build-finished", _fill_in_notebooks)
    return {"parallel_read_safe": True, "parallel_write_safe": True}


def _add_repository_button(app: Sphinx, config: Config) -> None:
    options, repository = config.html_theme_options, config.public_repository
    if not options.get("repository_url") and urlsplit(repository).hostname in BUTTON_HOSTS:
        options.update(repository_url=repository, use_repository_button=True)


def _fill_in_address(app: Sphinx, page: str, source: list[str]) -> None:
    source[0] = with_address(source[0])


def _fill_in_notebooks(app: Sphinx, error: Exception | None) -> None:
    for file in Path(app.outdir, "_downloads").rglob("*.ipynb"):
        file.write_bytes(with_address(file.read_bytes().decode()).encode())
