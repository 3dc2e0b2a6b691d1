"""The text of a failure report, and its wrapping."""

from __future__ import annotations

import pytest

from autograder.report.wrapping import format_fields, wrap, wrap_fields

PROSE = "n1 committed an entry of an earlier term by counting replicas"


def test_prose_wraps_under_its_label() -> None:
    report = format_fields(("observed", f"{PROSE}\n\n  {PROSE}"), ("handout", ""), ("runs", "3"))
    assert wrap_fields(report, 50).split("\n") == [
        "observed  n1 committed an entry of an earlier term",
        "          by counting replicas",
        "          ",
        "            n1 committed an entry of an earlier",
        "              term by counting replicas",
        "runs      3",
    ]


@pytest.mark.parametrize("label", ["repeat", "replay", "debugger", "log"])
def test_commands_and_paths_stay_on_one_line(label: str) -> None:
    report = format_fields((label, PROSE))
    assert wrap_fields(report, 40) == report


@pytest.mark.parametrize(
    "whole",
    [
        "`from exactly_once.server import ExactlyOnceServer`",
        'File "/home/a student/distributed-systems/labs/kv/clerk.py", line 7',
        "/home/student/distributed-systems/labs/exactly-once/server.py",
        "\n    reply = await self.call(self.server, request, timeout)\n    ^^^^^",
    ],
)
def test_code_is_broken_only_if_strict(whole: str) -> None:
    text = f"{PROSE} {whole}"
    assert whole in wrap(text, 30)
    assert max(map(len, wrap(text, 30, strict=True).split("\n"))) <= 30


def test_width_defaults_to_the_terminal(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COLUMNS", "40")
    assert wrap(PROSE) == "n1 committed an entry of an earlier term\nby counting replicas"


def test_tiny_width_loses_no_words() -> None:
    assert wrap(f"{' ' * 30}{PROSE}", 1, label="observed  ").split()[1:] == PROSE.split()
