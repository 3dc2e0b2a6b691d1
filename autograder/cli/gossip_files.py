"""The output files of `autograder gossip test`: those of Maelstrom, and a few additional ones."""

from __future__ import annotations

import json
import os
import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from datetime import datetime
from pathlib import Path
from typing import Any

from autograder.base.verdict import Verdict
from autograder.checkers.histories import edn
from autograder.checkers.history import Operation
from autograder.cluster.trace import encode
from autograder.maelstrom.results import completion_type
from autograder.maelstrom.standalone import Trial
from autograder.report.diagram_input import Scene
from autograder.report.events.lanes import readable_names
from autograder.report.viewer.pages import run_page

STORE = Path("store")  # where Maelstrom keeps all runs


def output_directory(out: Path | None, workload: str, foreign: bool = False) -> Path | None:
    """Return the directory for a run's output files: `out`, or else a new one in `store/`.

    Return None if there is no `out` and no `store/`. For a `foreign` program, `store/` is created
    if needed, because scripts written for Maelstrom expect it.
    """
    if out is not None or not (STORE.is_dir() or (foreign and _can_create_store())):
        return out
    folder = STORE / workload / datetime.now().strftime("%Y%m%dT%H%M%S.%f")
    folder.mkdir(parents=True)
    for link in (STORE / "latest", STORE / "current", *([folder.parent / "latest"] * foreign)):
        with suppress(OSError):  # a concurrent run, or a file system without links
            if link.is_symlink():
                link.unlink()
            link.symlink_to(folder.relative_to(link.parent), target_is_directory=True)
    return folder


def _can_create_store() -> bool:
    return not os.path.lexists(STORE) and os.access(".", os.W_OK)


def write_files(folder: Path, result: Mapping[str, Any], trial: Trial) -> None:
    """Write a trial's results, history, node logs and messages to a directory."""
    logs = folder / "node-logs"
    logs.mkdir(parents=True, exist_ok=True)
    (folder / "results.json").write_text(as_json(result), encoding="utf-8")
    (folder / "results.edn").write_text(as_edn(result), encoding="utf-8", errors="replace")
    if trial.cluster is None:
        return
    _write_lines(folder / "history.txt", history_txt_lines(trial.cluster.history))
    _write_lines(folder / "history.edn", history_edn_lines(trial.cluster.history))
    for member in trial.cluster.members.values():
        _write_lines(logs / f"{member.id}.log", (note.text for note in member.log))
    with (folder / "messages.jsonl").open("wb") as file:
        file.writelines(encode(event) + b"\n" for event in trial.cluster.trace.events)


def _write_lines(path: Path, lines: Iterable[str]) -> None:
    """Write one line at a time, because the reads of a set can fill hundreds of megabytes."""
    with path.open("w", encoding="utf-8", errors="replace") as file:
        file.writelines(f"{line}\n" for line in lines)


def as_json(result: Mapping[str, Any]) -> str:
    """Format a result as JSON. The json module is used because replies can hold huge integers."""
    return json.dumps(result, indent=2, default=str) + "\n"


def as_edn(result: Mapping[str, Any]) -> str:
    """Format a result as Maelstrom does: `valid` becomes `:valid?`, and `:unknown` is a keyword."""
    if latencies := result.get("workload", {}).get("stable-latencies"):
        # Maelstrom has whole milliseconds, under the keys 0, 0.5, 0.95, 0.99 and 1.
        rounded = {int(q) if q in (0, 1) else q: round(ms) for q, ms in latencies.items()}
        result = {**result, "workload": {**result["workload"], "stable-latencies": rounded}}
    return edn.write(with_edn_keys(result)).replace(':valid? "unknown"', ":valid? :unknown") + "\n"


def with_edn_keys(value: Any) -> Any:
    """Recursively rename the key `valid` to `valid?`."""
    if isinstance(value, Mapping):
        named = {"valid?" if name == "valid" else name: item for name, item in value.items()}
        return {name: with_edn_keys(item) for name, item in named.items()}
    return [with_edn_keys(item) for item in value] if isinstance(value, list | tuple) else value


def history_txt_lines(history: Iterable[Operation]) -> Iterator[str]:
    """Yield the lines of history.txt: the client, the type of the event, the operation and the value."""
    for operation, kind, value in _events(history):
        error = "" if operation.error is None or kind == "invoke" else f"\t{operation.error}"
        yield f"{operation.client}\t:{kind}\t:{operation.name}\t{value}{error}"


def history_edn_lines(history: Iterable[Operation]) -> Iterator[str]:
    """Yield the lines of history.edn, which has the same events with their times in nanoseconds."""
    latest = 0
    for index, (operation, kind, value) in enumerate(_events(history)):
        latest = operation.invoked if kind == "invoke" else operation.returned or latest
        error = "" if operation.error is None or kind == "invoke" else f", :error {operation.error}"
        yield (
            f"{{:index {index}, :time {1_000 * latest}, :type :{kind}, "
            f":process {edn.write(operation.client)}, :f :{operation.name}, :value {value}{error}}}"
        )


def _events(history: Iterable[Operation]) -> Iterator[tuple[Operation, str, str]]:
    """Yield invocations and completions in order of time, each with its value as one line of EDN."""
    events: list[tuple[float, int, bool, Operation, Any]] = []
    for number, op in enumerate(history):
        bare = len(op.args) == 1 and op.name != "txn"  # a transaction is a list, even of one
        request = op.args[0] if bare else list(op.args) or None
        end = float("inf") if op.returned is None else op.returned
        events.append((op.invoked, number, False, op, request))
        events.append((end, number, True, op, request if op.result is None else op.result))
    for _, _, completes, operation, value in sorted(events, key=lambda event: event[:3]):
        kind = completion_type(operation) if completes else "invoke"
        yield operation, kind, re.sub(r"\n *", " ", edn.write(value))


def draw_failure(folder: Path, result: Mapping[str, Any], trial: Trial) -> Path | None:
    """Write the page of an invalid run to a directory and return its path, or None if not invalid."""
    if trial.cluster is None or result["valid"] is not False:
        return None
    scene = Scene(
        title=f"{trial.config.workload}, seed {trial.config.seed}",
        seen=result["sentence"],
        command=result["command"],
        verdict=Verdict.FAIL,
        events=trial.cluster.trace.events,
        operations=list(trial.cluster.history),
        evidence=trial.evidence,
        names=readable_names(trial.cluster.trace.names),
        cycle=trial.judgement.finding.cycle if not trial.ending.evidence else (),
        failure=trial.ending.failure,
        errors=trial.cluster.trace.errors,
    )
    folder.mkdir(parents=True, exist_ok=True)
    page = folder / "picture.html"
    page.write_text(run_page("", scene), encoding="utf-8", errors="replace")
    return page
