"""The course's public address, which is the table `[project.urls]` in `pyproject.toml`."""

from __future__ import annotations

import tomllib
from typing import Any, Literal

from autograder.base.project import metadata_path
from autograder.base.version import SERIES, current_version

UNSET_NOTE = "Replace `URL` with the address of the course's repository."


def public_url(label: Literal["Repository", "Documentation"]) -> str:
    """Return the address of the repository or of the book, or "" if it is not set."""
    return str(_project().get("urls", {}).get(label, ""))


def install_source() -> str:
    """Return pip's argument for upgrading this copy: PyPI for a release, otherwise Git, or ""."""
    if not (repository := public_url("Repository")):
        return ""
    return str(_project()["name"]) if current_version() == SERIES else f"git+{repository}"


def with_address(markdown: str, source: str = "") -> str:
    """Put the address, if it is set, into `UNSET_NOTE` and commands. `source` overrides `git+URL`."""
    if not (repository := public_url("Repository")):
        return markdown
    markdown = markdown.replace(UNSET_NOTE, f"The course's repository is <{repository}>.")
    markdown = markdown.replace("git clone URL", f"git clone {repository}")
    return markdown.replace("git+URL", source or f"git+{repository}")


def _project() -> Any:
    return tomllib.loads(metadata_path("pyproject.toml").read_text(encoding="utf-8"))["project"]
