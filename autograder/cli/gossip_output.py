"""The terminal output of `autograder gossip test`."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from rich import box
from rich.console import Console
from rich.table import Table
from rich.text import Text

from autograder.base.sanitize import MAX_EVIDENCE, block, line
from autograder.base.wording import counted
from autograder.checkers import labels
from autograder.maelstrom.standalone import Trial
from autograder.report.summary import confinement
from autograder.report.wrapping import wrap

_STYLES = {True: "bold green", False: "bold red"}  # by the value of `valid`
_VERDICT_WORDS = {True: "valid", False: "INVALID"}
_MAX_VALUE_CHARS = 300
_MAX_EVIDENCE = 8  # operations
_FAULT_NOUNS = {"partition": "partition", "kill": "kill", "pause": "pause", "power": "power cut"}


def headline(result: Mapping[str, Any]) -> str:
    """Return the `verdict: ...` line that starts the output.

    Scripts also rely on the last line, which `print_result` prints.
    """
    return f"verdict: {_VERDICT_WORDS.get(result['valid'], 'UNKNOWN')}"


def print_result(
    result: Mapping[str, Any], trial: Trial, picture: Path | None, console: Console
) -> None:
    """Print the details of a result, and end with the workload and its verdict."""
    console.print(_operations_table(result))
    console.print(_net_table(result["net"]))
    fields = _summary_fields(result)
    if sentence := result["sentence"]:
        fields["reason"] = Text(block(sentence, MAX_EVIDENCE))
        for number, text in enumerate(_evidence_lines(trial)[:_MAX_EVIDENCE]):
            fields[f"evidence {number + 1}"] = Text(text)
    details = _new_grid()
    for name, value in fields.items():
        details.add_row(Text(name, "dim"), value)
    console.print(details)
    for warning in result["warnings"]:
        console.print(
            Text(wrap(line(warning, MAX_EVIDENCE), label="warning: "), "yellow"), soft_wrap=True
        )
    if result["valid"] is not True and result["command"]:
        console.print(Text(f"reproduce: {result['command']}"), soft_wrap=True)
        if trial.config.program.clock == "wall":
            console.print(
                "(In real time, the same faults recur but the timing may differ.)", style="dim"
            )
    if picture is not None:
        console.print(Text(f"diagram: {picture}"), soft_wrap=True)
    if (sandbox := confinement(trial.sandbox)) and trial.config.program.host == "process":
        console.print(sandbox, style="dim")
    valid = result["valid"]
    word = _VERDICT_WORDS.get(valid, "UNKNOWN")
    faults = summarize_faults(result) if valid is True else ""
    verdict = f"{result['workload']['name']}: {word}{faults}"
    console.print(Text(verdict, _STYLES.get(valid, "bold yellow")))


def summarize_faults(result: Mapping[str, Any]) -> str:
    """Summarize the faults for the verdict line, such as `; 1 partition, overlapping 14 operations`."""
    overlaps = {name: counted(number, "operation") for name, number in result["met"].items()}
    parts = (
        f"{counted(times, _FAULT_NOUNS.get(name, f'{name} fault'))}, overlapping {overlaps[name]}"
        for name, times in result["faults"].items()
    )
    return "".join(f"; {part}" for part in parts)


def _new_grid() -> Table:
    table = Table.grid(padding=(0, 2))
    table.add_column(no_wrap=True)
    table.add_column(overflow="fold")
    return table


def _summary_fields(result: Mapping[str, Any]) -> dict[str, Text]:
    fraction = result["availability"]["ok-fraction"]
    workload = {k: v for k, v in result["workload"].items() if k not in ("name", "valid")}
    fields = {
        "availability": "no operations" if fraction is None else f"ok-fraction {fraction:.6g}",
        **{
            f"workload {name}": line(str(value), _MAX_VALUE_CHARS)
            for name, value in workload.items()
        },
        "faults": ", ".join(f"{name} {times}" for name, times in result["faults"].items())
        or "none",
        "seed": str(result["seed"]),
    }
    return {name: Text(value) for name, value in fields.items()}


def _operations_table(result: Mapping[str, Any]) -> Table:
    stats = result["stats"]
    table = _new_table("stats", "count", "ok", "fail", "info")
    for name, counts in {**stats["by-f"], "all": stats}.items():
        numbers = (counts[key] for key in ("count", "ok-count", "fail-count", "info-count"))
        table.add_row(Text(line(name, _MAX_VALUE_CHARS)), *map(str, numbers))
    return table


def _net_table(net: Mapping[str, Any]) -> Table:
    table = _new_table("net", "send-count", "msgs-per-op")
    for group in ("all", "clients", "servers"):
        counts = net.get(group, {"send-count": 0, "msgs-per-op": None})
        per = counts["msgs-per-op"]
        table.add_row(group, str(counts["send-count"]), "" if per is None else f"{per:.4g}")
    return table


def _new_table(*headings: str) -> Table:
    """Create a table with a column of names followed by columns of numbers."""
    table = Table(box=box.SIMPLE_HEAD, pad_edge=False)
    for number, heading in enumerate(headings):
        table.add_column(heading, justify="right" if number else "left", overflow="fold")
    return table


def _evidence_lines(trial: Trial) -> list[str]:
    return [
        f"{op.client} at {op.node or '?'}: {labels.describe(op)}  ({_span(op.invoked, op.returned)})"
        for op in trial.evidence
    ]


def _span(invoked: int, returned: int | None) -> str:
    end = "..." if returned is None else f"{returned / 1e6:.3f}"
    return f"{invoked / 1e6:.3f} to {end} s"
