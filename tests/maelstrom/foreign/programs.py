"""Small nodes in other languages, written using only docs/protocol.md.

The environment variable `WRONG` selects a buggy variant, as described at the top of each program.
"""

from __future__ import annotations

import shutil
import subprocess
from dataclasses import dataclass, replace
from pathlib import Path

import pytest

from autograder.maelstrom.load_config import Load
from autograder.maelstrom.options import Program, RunConfig

HERE = Path(__file__).parent
QUICK = Load(nodes=3, concurrency=6, rate=150, time_limit=0.8, calm=0.1)
CUT = replace(QUICK, calm=1.2, timeout=0.5, interval=0.05)  # leaves time to converge
LINE = replace(CUT, topology="line")
PARTITION = ("partition",)


@dataclass(frozen=True)
class Foreign:
    """A program, its interpreter or compiler, and its test load. `wrong` names its buggy variants."""

    workload: str
    tool: str
    file: str
    wrong: tuple[str, ...]
    faults: tuple[str, ...] = ()
    load: Load = QUICK

    def order(self, folder: Path) -> RunConfig:
        """Return the run configuration, or skip the test if the tool is not installed."""
        tool = shutil.which(self.tool)
        if tool is None:
            pytest.skip(f"there is no {self.tool} on this machine")
        program = f"{tool} {HERE / self.file}"
        if self.file.endswith(".c"):
            program = str(folder / "program")
            subprocess.run([tool, "-O2", "-o", program, HERE / self.file], check=True)
        return RunConfig(self.workload, Program(program), self.load, self.faults, 1)


PROGRAMS = (
    Foreign("echo", "cc", "c/echo.c", ("late",)),
    Foreign("unique-ids", "bash", "shell/unique_ids.sh", ("alone",), PARTITION, CUT),
    Foreign("broadcast", "node", "javascript/broadcast.js", ("forgetful",), PARTITION, LINE),
    Foreign("g-set", "perl", "perl/g_set.pl", ("forgetful",), PARTITION, CUT),
    Foreign("g-counter", "perl", "perl/counter.pl", ("twice",), PARTITION, CUT),
    Foreign("pn-counter", "perl", "perl/counter.pl", ("twice",), PARTITION, CUT),
    Foreign("kafka", "node", "javascript/kafka.js", ("reuse", "commits")),
    Foreign("lin-kv", "node", "javascript/lin_kv.js", ("apart",)),
    Foreign("txn-list-append", "node", "javascript/transactions.js", ("apart", "lost")),
    Foreign("txn-rw-register", "node", "javascript/transactions.js", ("apart", "lost")),
    Foreign("lock", "node", "javascript/lock.js", ("apart", "thief")),
)
