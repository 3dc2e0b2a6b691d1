"""A server that restarts from another working directory is refused, even if no peer remembers it."""

import shutil
import subprocess
import sys

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.services.store.errors import DirectoryRejected
from autograder.services.store.identity import FILE, Identity
from autograder.services.store.last_location import claim_location

N1 = Identity("n1", {"n1": ("127.0.0.1", 0)}, sharded=False)


@pytest.fixture
def used(tmp_path, monkeypatch):
    """A directory in which the server has run."""
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    directory = tmp_path / "first/store-data/n1"
    claim_location(directory, N1)
    directory.mkdir(parents=True)
    (directory / FILE).touch()
    return directory


def test_the_command_names_the_folder_with_the_data(used, tmp_path):
    arguments = ["--id", "n1", "--peers", "n1=127.0.0.1:0", "--root", REPOSITORY / "solutions"]
    done = subprocess.run(
        [sys.executable, "-m", "autograder", "store", "serve", *arguments],
        cwd=tmp_path, capture_output=True, text=True, timeout=120,
    )  # fmt: skip
    assert done.returncode == 2
    assert f"To use that data, pass --folder {used.parent}\n" in done.stderr
    claim_location(used, N1)  # the refusal has changed nothing


def test_the_record_follows_a_moved_directory(used, tmp_path):
    moved = shutil.move(used, tmp_path / "moved")
    claim_location(moved, N1)
    with pytest.raises(DirectoryRejected, match=r"has data in .*moved"):
        claim_location(used, N1)


def test_another_group_or_a_deleted_store_may_start_empty(used, tmp_path):
    claim_location(tmp_path / "other", Identity("n1", {"n1": ("127.0.0.1", 1)}, sharded=False))
    shutil.rmtree(used)
    claim_location(tmp_path / "second", N1)


def test_a_location_that_cannot_be_recorded_stops_the_server(tmp_path, monkeypatch):
    (tmp_path / "file").touch()
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "file"))
    with pytest.raises(DirectoryRejected, match="Pass an absolute --folder"):
        claim_location(tmp_path / "n1", N1)
