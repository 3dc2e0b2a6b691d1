"""The course secret is random and private, and only its fingerprint is ever printed."""

from __future__ import annotations

import re
import stat
from pathlib import Path

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.cluster.runner.secret import PUBLIC, course_secret, fingerprint, new_secret
from tests.course.classes import PRELOAD, autograder, environment
from tests.course.fork_server import run_python


def test_new_secret_is_long_random_and_private(tmp_path: Path) -> None:
    files = [tmp_path / name for name in ("spring", "autumn")]
    fingerprints = [new_secret(file) for file in files]
    secrets = [course_secret({"AUTOGRADER_SECRET_FILE": str(file)}) for file in files]
    assert len(set(secrets)) == len(set(fingerprints)) == 2
    for file, secret, printed in zip(files, secrets, fingerprints, strict=True):
        assert stat.S_IMODE(file.stat().st_mode) == 0o600
        assert len(bytes.fromhex(secret)) == 32
        assert fingerprint(secret) == printed
        assert printed not in secret


def test_existing_file_is_not_overwritten(tmp_path: Path) -> None:
    (tmp_path / "old").write_text("precious")
    (tmp_path / "link").symlink_to(tmp_path / "nowhere")
    for name in ("old", "link"):
        with pytest.raises(FileExistsError):
            new_secret(tmp_path / name)
    assert (tmp_path / "old").read_text() == "precious"
    assert not (tmp_path / "nowhere").exists()


def test_secret_is_read_in_common_encodings(tmp_path: Path) -> None:
    named = {"AUTOGRADER_SECRET_FILE": str(tmp_path / "secret")}
    for saved in ("mellon\r\n".encode("utf-16"), b"mellon\r\n", b"mellon"):
        (tmp_path / "secret").write_bytes(saved)
        assert course_secret(named) == "mellon"
    (tmp_path / "secret").write_bytes(b"m\xe9llon")
    with pytest.raises(ValueError, match="secret: line 1 is not UTF-8 text: save"):
        course_secret(named)


def test_byte_order_mark_is_part_of_the_secret_and_reported(tmp_path: Path) -> None:
    (tmp_path / "secret").write_bytes("\ufeffmellon".encode())
    done = autograder("secret", "show", tmp_path / "secret")
    assert done.stdout.strip() == fingerprint("\ufeffmellon") != fingerprint("mellon")
    assert "begins with a byte order mark" in done.stderr


def test_default_secret_has_the_fingerprint_public() -> None:
    assert fingerprint(course_secret({})) == fingerprint(PUBLIC) == "public"
    assert fingerprint("mellon") != fingerprint("melon")


def test_commands_print_only_the_fingerprint(tmp_path: Path) -> None:
    file = tmp_path / "secret"
    done = autograder("secret", "new", file)
    assert done.returncode == 0
    printed = autograder("secret", "show", file).stdout.strip()
    assert printed in done.stdout
    assert file.read_text().strip() not in done.stdout + printed
    rerun = autograder("secret", "new", file)
    assert (rerun.returncode, rerun.stdout) == (2, "")
    assert "already exists" in rerun.stderr


@pytest.mark.parametrize("name", ["missing/secret", "empty"])
def test_unusable_file_is_reported_without_a_traceback(name: str, tmp_path: Path) -> None:
    (tmp_path / "empty").write_text("")
    verb = "new" if "/" in name else "show"
    done = autograder("secret", verb, tmp_path / name)
    assert done.returncode == 2
    assert "Traceback" not in done.stderr


@pytest.mark.slow
def test_tests_of_the_same_name_in_two_labs_get_different_seeds() -> None:
    def seed(lab: str) -> str:
        arguments = ["-m", "pytest", f"labs/{lab}::test_acquire_and_release", "--host=inline", "-v"]
        env = environment(AUTOGRADER_SECRET="mellon")
        output = run_python(PRELOAD, arguments, REPOSITORY, env).stdout
        return re.findall(r"--seed (\d+)", output)[0]

    assert seed("lock") != seed("lease")
