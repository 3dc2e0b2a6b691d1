"""The pytest options that show or save the nodes' output: `-s`, `-rP`, `--logs` and `--log-level`."""

from __future__ import annotations

import logging
import os
import re
import sys
from pathlib import Path
from typing import cast

import pytest

from autograder.base.sanitize import escaped
from autograder.base.shell import display_path
from autograder.base.verdict import Verdict
from autograder.cluster.runner.outcome import Outcome
from autograder.grading.instructor_tests import lab_name
from autograder.grading.options import lab_options

MAX_PASSING_RUNS = 10  # with more runs per test, `--logs` saves only the failures
OUTPUT_PROPERTY = "printed"
_ATTACHED_LINES, _ATTACHED_LENGTH = 200, 300  # a run's last lines, and the characters of each
LOGS_HELP = (
    "save each run's printed lines, messages, faults and state in DIR, as text and as the debugger's page "
    f"(with over {MAX_PASSING_RUNS} seeds, only failed runs). -s shows the printed lines directly"
)


class RunLogs:
    """A pytest plugin that writes a session's logs to the terminal and to files.

    Raises:
        pytest.UsageError: If an option is invalid.
    """

    NAME = "autograder-logs"

    def __init__(self, config: pytest.Config) -> None:
        option = lab_options(config)
        self.level = _parse_level(getattr(option, "log_level", None))
        self._directory = None if option.logs is None else _create_directory(option.logs)
        self._is_live = getattr(option, "capture", "fd") in ("no", "tee-sys")
        self._reports_passes = bool({"P", "A"} & set(getattr(option, "reportchars", "")))
        self._is_worker = hasattr(config, "workerinput")
        self._saves_passes = (option.seeds or 0) <= MAX_PASSING_RUNS
        self._has_run = self._has_shown = False
        self.attaches_output = False  # to each test's report, for a notebook

    @property
    def enabled(self) -> bool:
        """Whether any option needs the runs' transcripts."""
        is_shown = self._is_live or self._reports_passes or self.attaches_output
        return is_shown or self._directory is not None

    def saves(self, outcome: Outcome) -> bool:
        """Return whether `record` writes a run to files."""
        is_included = self._saves_passes or outcome.verdict is not Verdict.PASS
        return self._directory is not None and is_included and bool(outcome.transcripts)

    def record(self, item: pytest.Item, outcome: Outcome, command: str, minimized: bool) -> None:
        """Show and save a finished run, as the options request. `command` repeats the run."""
        if not (self.enabled and outcome.transcripts):
            return
        from autograder.report.logs import text  # slow to import

        self._has_run = True
        passed = outcome.verdict is Verdict.PASS
        title = f"{item.name}, seed {outcome.seed}{', minimized' if minimized else ''}"
        is_shown = self._is_live or (self._reports_passes and passed)
        if is_shown and (printed := "".join(text.printed_lines(outcome))):
            self._show(f"\n--- {title}: {outcome.verdict.value} ---\n{printed}")
        if self._directory is not None and self.saves(outcome):
            log = text.build_log(title, command, outcome)
            page = _page(lab_name(item.path), title, command, outcome)
            stem = self._directory / _file_stem(item, outcome.seed, minimized)
            try:
                with open(f"{stem}.log", "w", encoding="utf-8") as file:
                    file.writelines(text.log_lines(log))
                Path(f"{stem}.html").write_text(page, "utf-8", "replace")
            except OSError as error:
                pytest.exit(f"--logs: cannot save {stem}: {error.strerror}", returncode=4)

    def attach_output(self, item: pytest.Item, outcome: Outcome) -> None:
        """Add the end of a run's printed output to the test's report, if that was requested."""
        if not self.attaches_output:
            return
        from autograder.report.logs import text  # slow to import

        lines = [each.rstrip()[:_ATTACHED_LENGTH] for each in text.printed_lines(outcome)]
        if (omitted := len(lines) - _ATTACHED_LINES) > 0:
            lines[:omitted] = [f"… {omitted:,} earlier lines; pytest -s shows them"]
        item.user_properties.append((OUTPUT_PROPERTY, "\n".join(lines)))

    def _show(self, text: str) -> None:
        # pytest-xdist discards a worker's standard output.
        stream = sys.stderr if self._is_worker and self._is_live else sys.stdout
        encoding = stream.encoding or "utf-8"
        stream.write(text.encode(encoding, "backslashreplace").decode(encoding))
        stream.flush()
        self._has_shown = True

    def describe_log(self, item: pytest.Item, outcome: Outcome, minimized: bool) -> str:
        """Return the field of a failure report that names the run's log, or "" if it has none."""
        if self._directory is None:
            return ""
        path = self._directory / f"{_file_stem(item, outcome.seed, minimized)}.log"
        return f"{display_path(path)} (and .html)" if path.exists() else ""

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        """Print where the logs are, and a hint if `-s` had nothing to show."""
        if self._is_live and self._has_run and not self._has_shown and self.level is None:
            terminalreporter.line(
                "the nodes printed nothing. To see logging.info and logging.debug, add --log-level=DEBUG"
            )
        if self._directory is not None:
            runs = "run" if self._saves_passes else f"failed run (over {MAX_PASSING_RUNS} seeds)"
            where = f"{display_path(self._directory)}{os.sep}"
            terminalreporter.line(f"logs: {where} has a .log and an .html file for each {runs}")


def run_logs(config: pytest.Config) -> RunLogs:
    """Return the `RunLogs` of a pytest run."""
    return cast(RunLogs, config.pluginmanager.get_plugin(RunLogs.NAME))


def _page(lab: str, title: str, command: str, outcome: Outcome) -> str:
    from autograder.report.diagram_files import outcome_page  # slow to import

    try:
        return outcome_page(lab, title, command, outcome)
    except Exception as error:  # it must not change the test's verdict
        return escaped(f"This run was not drawn, because of an internal error: {error!r}")


def _parse_level(name: str | None) -> int | None:
    if name is None:
        return None
    level = int(name) if name.isdecimal() else logging.getLevelNamesMapping().get(name.upper())
    if level is None:
        raise pytest.UsageError(f"--log-level: {name!r} is not a level, such as INFO or DEBUG")
    return level


def _create_directory(name: str) -> Path:
    directory = Path(os.path.abspath(name))
    try:
        directory.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        message = f"--logs: cannot create the directory {name}: {error.strerror}"
        raise pytest.UsageError(message) from None
    return directory


def _file_stem(item: pytest.Item, seed: int, minimized: bool) -> str:
    """Return `<lab>.<test>.<seed>`, with only characters that are safe in a file name."""
    test = re.sub(r"[^\w.=-]", "_", f"{lab_name(item.path)}.{item.name}")[:180]
    return f"{test}.{seed}{'.minimized' if minimized else ''}"
