"""`pytest -s` and `pytest --logs`, as a student uses them."""

from __future__ import annotations

import re
import shutil
from pathlib import Path

import pytest

from autograder.base.catalog import REPOSITORY
from tests.recordings import unpacked
from tests.warm import run_pytest as run

ECHO = ("labs/gossip::test_echo", "--host", "inline")


def write_echo(directory: Path, reply: str) -> None:
    """Write an echo node that prints and logs each request, and replies with an expression."""
    shutil.copytree(REPOSITORY / "solutions" / "gossip", directory / "labs" / "gossip")
    path = directory / "labs" / "gossip" / "echo.py"
    handler = f"print('got', request); __import__('logging').info('hi'); return EchoOk({reply})"
    path.write_text(path.read_text().replace("return EchoOk(request.echo)", handler))


def test_a_passing_run_is_shown_and_saved(tmp_path: Path) -> None:
    write_echo(tmp_path, "request.echo")
    result = run(*ECHO, "--seed", "1", "-s", "--logs", "out", "--log-level=INFO", cwd=tmp_path)
    assert "--- test_echo, seed 1: PASS ---" in result.stdout
    shown = re.findall(r"^ +([\d.]+) s  n1 +(got Echo.*)$", result.stdout, re.MULTILINE)
    log = (tmp_path / "out" / "gossip.test_echo.1.log").read_text()
    assert shown == re.findall(r"^ +([\d.]+) n1 +print +(.*)$", log, re.MULTILINE)
    assert len(shown) == log.count(" n1     recv ") == result.stdout.count("INFO:root:hi") > 8
    assert "got Echo(" in unpacked((tmp_path / "out" / "gossip.test_echo.1.html").read_text())


def test_a_failure_names_the_log_of_the_reported_run(tmp_path: Path) -> None:
    write_echo(tmp_path, "'wrong'")
    result = run(*ECHO, "--seed", "1", "--logs", "out", cwd=tmp_path)
    [command] = re.findall(r"^repeat +(.*)$", result.stdout, re.MULTILINE)
    [path] = re.findall(r"^log +(\S+)", result.stdout, re.MULTILINE)
    assert f"# repeat: {command}\n" in (tmp_path / path).read_text()
    assert "--- test_echo" not in result.stdout


def test_the_debugger_has_the_terminal_while_output_is_shown(tmp_path: Path) -> None:
    write_echo(tmp_path, "breakpoint() or request.echo")
    result = run(*ECHO, "--seed", "1", "--minimize", "0", "-s", cwd=tmp_path)
    assert re.search(r"^\(Pdb\)", result.stdout, re.MULTILINE)


def test_an_unusable_directory_is_a_usage_error(tmp_path: Path) -> None:
    (tmp_path / "file").write_text("kept")
    result = run("solutions/gossip::test_echo", "--logs", tmp_path / "file")
    assert result.returncode == pytest.ExitCode.USAGE_ERROR
    assert "--logs: cannot create the directory" in result.stderr
    assert (tmp_path / "file").read_text() == "kept"
