"""Every commit has its own version, in every kind of copy of the course."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
from pathlib import Path

import pytest
from click.testing import CliRunner
from packaging.version import Version

from autograder.__main__ import autograder
from autograder.base.catalog import REPOSITORY
from autograder.base.version import SERIES, STAMP_FILE, current_version, version_of
from autograder.course.distribution.export import exported_bytes
from autograder.grading import provenance, source_warnings

TEMPLATE = {"commit": "$Format:%ct %H tag: %(describe:tags=true,match=v[0-9]*.[0-9]*.[0-9]*)$"}
needs_git = pytest.mark.skipif(not shutil.which("git"), reason="Git is not installed")


def git(directory: Path, *arguments: str, date: str = "2027-01-02T03:04:05+01:00") -> str:
    env = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
    env |= {"GIT_COMMITTER_DATE": date, "GIT_CONFIG_GLOBAL": os.devnull}
    command = ["git", "-c", "user.name=Ann", "-c", "user.email=ann@example.org", *arguments]
    return subprocess.check_output(command, cwd=directory, env=env, text=True).strip()


@pytest.fixture
def clone(tmp_path: Path) -> Path:
    """A repository without tags that has the files from which the version is derived."""
    directory = tmp_path / "clone"
    (directory / "autograder").mkdir(parents=True)
    for name in (".gitattributes", "pyproject.toml"):
        shutil.copy(REPOSITORY / name, directory)
    (directory / STAMP_FILE).write_text(json.dumps(TEMPLATE))
    git(directory, "init", "-q")
    git(directory, "add", ".")
    git(directory, "commit", "-m", "First", date="2026-12-31T23:00:00Z")
    git(directory, "commit", "--allow-empty", "-m", "Second")
    return directory


@needs_git
def test_each_commit_has_a_distinct_and_later_version(clone: Path) -> None:
    first = version_of(clone)
    assert first == f"{SERIES}.20270102020405+g{git(clone, 'rev-parse', 'HEAD')[:8]}"
    git(clone, "commit", "--allow-empty", "-m", "In the same second")
    second = version_of(clone)
    git(clone, "commit", "--allow-empty", "-m", "Later", date="2027-01-01T21:04:06-05:00")
    assert first != second
    assert Version("0.1.0") < max(Version(first), Version(second)) < Version(version_of(clone))


def version_of_all_copies(clone: Path) -> str:
    """Return a clone's version, after checking that a shallow clone and an archive have the same."""
    copies = clone.parent / git(clone, "rev-parse", "HEAD")
    git(clone, "clone", "-q", "--depth", "1", clone.as_uri(), str(copies / "shallow"))
    git(clone, "archive", "HEAD", "-o", str(copies / "source.zip"))
    shutil.unpack_archive(copies / "source.zip", copies / "archive")
    assert version_of(copies / "shallow") == version_of(copies / "archive") == version_of(clone)
    return version_of(clone)


@needs_git
@pytest.mark.parametrize("annotation", [(), ("-m", "A release")], ids=["lightweight", "annotated"])
def test_versions_increase_across_releases_in_every_copy(
    clone: Path, monkeypatch: pytest.MonkeyPatch, annotation: tuple[str, ...]
) -> None:
    monkeypatch.setattr("autograder.base.version.SERIES", "0.3")
    versions = ["0.1.0", "0.2.20261226205649+gca305d57", "0.3.20261230023606+g2e497e52"]
    versions += ["0.3.20270101091220+gba1f809d", version_of_all_copies(clone)]
    for release in ("1.0.0", "1.0.1"):
        monkeypatch.setattr("autograder.base.version.SERIES", release)
        git(clone, "commit", "--allow-empty", "-m", "Release")
        git(clone, "tag", *annotation, f"v{release}")
        git(clone, "tag", "-m", "An instructor's tag", f"autumn-{release}")
        assert version_of_all_copies(clone) == release
        git(clone, "commit", "--allow-empty", "-m", "After the release")
        versions += [release, version_of_all_copies(clone)]
    assert versions == sorted(set(versions), key=Version)
    assert versions == sorted(set(versions), key=source_warnings._version_numbers)


@needs_git
@pytest.mark.parametrize("ref", ["tag v9.0.0", "tag v1.0.0-rc", "tag 1.0.0", "branch v1.0.0"])
def test_other_refs_make_no_release(clone: Path, monkeypatch: pytest.MonkeyPatch, ref: str) -> None:
    monkeypatch.setattr("autograder.base.version.SERIES", "1.0.0")
    git(clone, *ref.split())
    assert version_of_all_copies(clone).startswith("1.0.0.20270102020405+g")


@needs_git
def test_clone_ignores_the_version_at_installation(clone: Path) -> None:
    metadata = clone / "distributed_systems_course.egg-info"
    metadata.mkdir()
    (metadata / "PKG-INFO").write_text("Name: distributed-systems-course\nVersion: 0.2.7\n")
    assert version_of(clone).startswith(f"{SERIES}.2027")
    (clone / ".git").rename(clone / "history")
    assert version_of(clone) == "0.2.7"


@needs_git
def test_handout_ignores_a_students_repository(clone: Path) -> None:
    (clone / STAMP_FILE).write_bytes(exported_bytes(STAMP_FILE))
    assert version_of(clone) == current_version()


@needs_git
def test_copy_inside_another_repository_has_an_unknown_version(clone: Path) -> None:
    (clone / "copy").mkdir()
    shutil.copy(clone / "pyproject.toml", clone / "copy")
    assert version_of(clone / "copy") == f"{SERIES}.0+unknown"


def test_committed_stamp_is_the_template_for_git_archive() -> None:
    if not (REPOSITORY / ".git").exists():
        pytest.skip("not a Git clone")
    assert json.loads((REPOSITORY / STAMP_FILE).read_bytes()) == TEMPLATE


def test_version_option_prints_the_version() -> None:
    result = CliRunner().invoke(autograder, ["--version"])
    assert (result.exit_code, result.output) == (0, f"autograder {current_version()}\n")


def test_suite_version_does_not_depend_on_the_commit(monkeypatch: pytest.MonkeyPatch) -> None:
    before = provenance.suite_version.__wrapped__()
    monkeypatch.setattr(provenance, "current_version", lambda: "0.2.99+gabc")
    inputs = provenance.provenance(REPOSITORY / "labs", [], [])
    assert inputs.version == "0.2.99+gabc"
    assert provenance.suite_version.__wrapped__() == before
