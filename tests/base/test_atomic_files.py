"""A file is replaced whole or not at all, and gets the right mode."""

import stat

import pytest

from autograder.base import atomic_files
from autograder.base.atomic_files import atomic_write, is_unfinished, replace_file


def mode_of(file):
    return stat.S_IMODE(file.stat().st_mode)


def test_a_private_file_is_private_while_it_is_written(tmp_path):
    with atomic_write(file := tmp_path / ("a" * 255), 0o660, durable=False):
        (staged,) = tmp_path.iterdir()
        assert (is_unfinished(staged.name), mode_of(staged)) == (True, 0o600)
    assert ([*tmp_path.iterdir()], mode_of(file)) == ([file], 0o660)


def test_a_replaced_file_keeps_its_mode(tmp_path):
    (plain := tmp_path / "plain").touch()
    replace_file(file := tmp_path / "new" / "file", b"old")
    assert mode_of(file) == mode_of(plain)
    file.chmod(0o444)
    replace_file(file, b"new")
    assert (file.read_bytes(), mode_of(file)) == (b"new", 0o444)


@pytest.mark.parametrize(("durable", "flushed"), [(True, [b"old", b"new"]), (False, [])])
def test_the_data_is_flushed_before_the_name(tmp_path, monkeypatch, durable, flushed):
    (file := tmp_path / "file").write_bytes(b"old")
    seen = []
    for name in "flush", "sync_path":
        monkeypatch.setattr(atomic_files, name, lambda target: seen.append(file.read_bytes()))
    replace_file(file, b"new", durable=durable)
    assert seen == flushed
