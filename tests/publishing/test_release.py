"""The owner's steps, in a small repository with copies of the files that they edit."""

from __future__ import annotations

import re
import runpy
import shutil
import tomllib
from pathlib import Path

import pytest
import yaml

from autograder.base.catalog import REPOSITORY
from tests.base.test_version import git, needs_git
from tests.publishing.project import URL

PAGES = ("README.md", "docs/install.md")
COPIED = (*PAGES, "CITATION.cff", "pyproject.toml", "autograder/base/version.py")
main = runpy.run_path(str(REPOSITORY / ".ci" / "release.py"))["main"]


@pytest.fixture(autouse=True)
def _project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for name in COPIED:
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(REPOSITORY / name, name)
    Path("CHANGELOG.md").write_text("## Unreleased (1.0.0)\n")
    edit("autograder/base/version.py", r'SERIES = ".*"', 'SERIES = "0.3"')
    edit("pyproject.toml", r'(?m)^"?(Repository|Documentation)"? = .*\n', "")


def edit(name: str, pattern: str, new: str) -> None:
    Path(name).write_text(re.sub(pattern, new, files()[name]), "utf-8")


def files() -> dict[str, str]:
    return {name: Path(name).read_text("utf-8") for name in (*COPIED, "CHANGELOG.md")}


def must_reject(*arguments: str, because: str) -> None:
    before = files()
    with pytest.raises(SystemExit, match=because):
        main(arguments)
    assert files() == before


def test_address_can_be_set_and_changed():
    main(["address", "https://github.com/OWNER/NAME.git"])
    repository, book = "https://github.com/OWNER/NAME", "https://owner.github.io/NAME/"
    urls = tomllib.loads(files()["pyproject.toml"])["project"]["urls"]
    assert urls == {"Repository": repository, "Documentation": book}
    assert f"]({book})" in files()["README.md"]
    assert yaml.safe_load(files()["CITATION.cff"])["repository-code"] == repository
    main(["address", URL])
    assert f"`pip install git+{URL}`" in files()["README.md"]
    assert not any("URL" in files()[page] for page in PAGES)
    assert not any("/NAME" in text for text in files().values())


@pytest.mark.parametrize("url", ["", "git@example.org:a", "https://a:b@example.org", f"{URL} x"])
def test_invalid_address_changes_nothing(url):
    must_reject("address", url, because="not an address")


def test_release_needs_an_address_a_later_version_and_notes():
    must_reject("prepare", "1.0.0", because="address is not set")
    main(["address", URL])
    for version in ("", "1.0", "v1.0.0", "1.00.0"):
        must_reject("prepare", version, because="not a version")
    must_reject("prepare", "0.3.1", because="does not come after")
    main(["prepare", "1.0.0"])
    assert files()["CHANGELOG.md"].startswith("## 1.0.0 (20")
    assert yaml.safe_load(files()["CITATION.cff"])["version"] == "1.0.0"
    must_reject("prepare", "1.0.0", because="does not come after")
    must_reject("prepare", "1.0.1", because="Unreleased")
    edit("pyproject.toml", URL, f"{URL}2")
    must_reject("prepare", "1.0.1", because="README.md lacks the address")


@needs_git
def test_only_the_commit_that_set_the_version_is_published(tmp_path):
    def commit_and_tag() -> None:
        git(tmp_path, "add", ".")
        git(tmp_path, "commit", "--allow-empty", "-m", "A commit")
        git(tmp_path, "tag", "-f", "v1.0.0")

    git(tmp_path, "init", "-q")
    main(["address", URL])
    commit_and_tag()
    must_reject("check", "v1.0.0", because="builds as 0.3.")
    main(["prepare", "1.0.0"])
    commit_and_tag()
    main(["check", "v1.0.0"])
    must_reject("check", "1.0.0", because="vX.Y.Z")
    commit_and_tag()
    must_reject("check", "v1.0.0", because="An earlier commit")
