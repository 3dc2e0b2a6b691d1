"""The settings of a `Runner`: its directories, host, clock and limits."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from autograder.cluster.sandbox import SANDBOX_LEVELS

TIME_LIMIT = 3_600.0  # virtual seconds
WALL_LIMIT = 120.0  # real seconds
EVENT_LIMIT = 2_000_000
CLOCKS = {  # the clocks that each host supports, default first
    "process": ("virtual", "wall"),
    "inline": ("virtual",),
    "thread": ("wall",),
    "command": ("wall",),
}


@dataclass(frozen=True)
class Settings:
    """The configuration of a `Runner`.

    Attributes:
        root: The solution directory.
        given: The directory of provided files.
        host: The name of the host, a key of `CLOCKS`.
        clock: `"virtual"`, or `"wall"` for real time.
        sandbox_levels: The sandbox levels to try. The first that works on this machine is used.
        around: A directory of solution directories that nodes may read, instead of only `root`.
        limit: The time limit of a run in seconds, or None for the clock's default.
        events: The maximum number of events in a run in virtual time.
        transcripts: Whether outcomes include transcripts, from which logs are written.
        log_level: The initial level of the nodes' `logging`, or None for Python's default.
        raises_output_limit: Whether nodes may print more if there are transcripts.
    """

    root: Path
    given: Path
    host: str = "process"
    clock: str = "virtual"
    sandbox_levels: tuple[str, ...] = tuple(SANDBOX_LEVELS)
    around: Path | None = None
    limit: float | None = None
    events: int = EVENT_LIMIT
    transcripts: bool = False
    log_level: int | None = None
    raises_output_limit: bool = True

    def problem(self) -> str | None:
        """Return an error message if the host does not support the clock, and otherwise None."""
        supported = CLOCKS[self.host]
        if self.clock in supported:
            return None
        return f"--host {self.host} supports only the {supported[0]} clock: omit --clock"
