"""The list of labs, with the files that students submit, each suite's location and the default safety cap.

`LABS` starts as the built-in labs, and `own_labs.py` adds an instructor's own.
"""

from __future__ import annotations

import importlib
import re
from dataclasses import dataclass, replace
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from autograder.base.failure import Rule

REPOSITORY = Path(__file__).resolve().parents[2]
SUITES = REPOSITORY / "autograder" / "suites"
GIVEN = REPOSITORY / "labs"  # the provided files and the stubs
DEFAULT_CAP = 80  # the `safety_cap` of a course that sets none
NO_CAP = 100  # the `safety_cap` that limits no score
# By lab, each former test name and the test that replaced it, or None if the test was removed.
# A replacement that was removed later keeps both entries, because stored verdicts still have it.
RENAMED_TESTS: dict[str, dict[str, str | None]] = {
    "mapreduce": {
        "test_inputs_as_they_are": None,
        "test_large_input_in_bounded_memory": None,
        "test_many_inputs": None,
        "test_repeated_input": None,
        "test_values_keep_their_emitted_order": None,
        "test_values_stand_in_the_order_of_the_inputs": None,
    },
    "kv": {
        "test_given_up": "test_clerks_of_different_servers",
        "test_clerks_of_different_servers": None,
        "test_large_values": None,
        "test_memory_of_missing_keys": None,
        "test_nonsense": None,
    },
    "lock": {"test_stores_are_independent": None},
    "replicated": {"test_given_up_on_own_layers": None},
    "shards": {"test_memory_is_freed": None},
}


class MissingSuite(LookupError):
    """The tests of a lab are not part of this copy of the course."""


class LabError(Exception):
    """An instructor's own lab is unusable. The message gives the reason."""


@dataclass(frozen=True)
class Lab:
    """A lab of the course.

    Attributes:
        name: The name of the lab's directory and of its suite.
        title: The name to display.
        promise: A phrase that summarizes the guarantee that a solution provides.
        files: The files that the student writes, relative to the solution directory. They may
            import the provided files of earlier labs in `LABS`.
        milestone: The part of the lab that is graded, or "" for all of it. This and the attributes up
            to `safety_cap` come from a course's settings. An own lab brings its `hidden_tests`.
        milestones: The names of all of the lab's milestones.
        selected: The names of the tests to run, or None for all.
        weights: Pairs of a test's name and the points that replace its own.
        visible_tests: The directory of the instructor's tests that students receive, or "".
        hidden_tests: The directory of the instructor's other tests, or "".
        own_layers: Whether to repeat the group tests on the student's own lower layers, as optional
            tests. Those that have an entry in `weights` run in any case.
        left_out: The optional tests that do not run.
        safety_cap: The highest percentage of the points that an unsafe solution can get.
        directory: The directory of an instructor's own lab, or "" for a built-in lab.
        modules: The names of an own lab's visible test modules.
        uses_errors_of: The earlier labs whose errors a built-in lab's programs also raise or receive.
        provided: The other files that students of a built-in lab get from `solutions/LAB/`, relative to
            that directory. The handout needs no entry, and any other file stays private.
    """

    name: str
    title: str
    promise: str
    files: tuple[str, ...]
    milestone: str = ""
    milestones: tuple[str, ...] = ()
    selected: tuple[str, ...] | None = None
    weights: tuple[tuple[str, int], ...] = ()
    visible_tests: str = ""
    hidden_tests: str = ""
    own_layers: bool = False
    left_out: tuple[str, ...] = ()
    safety_cap: float = DEFAULT_CAP
    directory: str = ""
    modules: tuple[str, ...] = ()
    uses_errors_of: tuple[str, ...] = ()
    provided: tuple[str, ...] = ()

    @property
    def given_dir(self) -> Path:
        """The directory of the handout, the stubs and the provided files."""
        return Path(self.directory) if self.directory else GIVEN / self.name

    @property
    def suite_dir(self) -> Path:
        """The directory of the test modules and their helpers."""
        return Path(self.directory) if self.directory else SUITES / self.name

    @property
    def assignment(self) -> str:
        """The name under which work is submitted and graded, such as `raft` or `raft-elections`."""
        return f"{self.name}-{self.milestone}" if self.milestone else self.name

    @property
    def has_suite(self) -> bool:
        """Whether the lab's tests are present. `autograder handout --lab` omits those of other labs."""
        return any(self.suite_dir.glob("test_*.py"))

    @property
    def package(self) -> ModuleType:
        """The package of a built-in suite, whose `__init__.py` lists its modules and its long tests.

        Raises:
            MissingSuite: If the lab was not handed out.
        """
        if not self.has_suite:
            raise MissingSuite(f"the tests of lab {self.name} were not handed out in {REPOSITORY}.")
        return importlib.import_module(f"autograder.suites.{self.name}")

    @property
    def rules(self) -> list[Rule]:
        """The rules of the lab's handout that its suite checks, in the handout's order.

        Raises:
            MissingSuite: If the lab was not handed out.
        """
        from autograder.base.failure import Rule  # msgspec is slow to import

        if self.has_suite and not (self.suite_dir / "requirements.py").is_file():
            return []
        module = self.module("requirements")
        return [r for r in vars(module).values() if isinstance(r, Rule) and r.lab == self.name]

    @property
    def suite(self) -> list[Path]:
        """The paths of the lab's test modules, in the order of the suite's `MODULES`.

        Raises:
            MissingSuite: If the lab was not handed out.
        """
        return [self.suite_dir / f"{name}.py" for name in self.modules or self.package.MODULES]

    def module(self, name: str) -> ModuleType:
        """Import a module of the lab's suite, such as `test_losses`."""
        if self.directory:
            return self.load(self.suite_dir / f"{name}.py")
        return importlib.import_module(f"{self.package.__name__}.{name}")

    def load(self, path: Path) -> ModuleType:
        """Import a test module that an instructor wrote for the lab."""
        from autograder.base.directory_import import load  # slow to import

        return load(path, self.suite_dir if self.directory else None)


def given_file(file: str) -> Path:
    """Return the path of a stub or provided file, such as `kv/messages.py`. It may not exist."""
    name, _, rest = file.partition("/")
    return LABS[name].given_dir / rest if name in LABS else GIVEN / file


def assignment_named(name: str) -> Lab | None:
    """Return the lab for a name of the form `LAB` or `LAB-MILESTONE`, without a course's settings."""
    match = re.fullmatch(r"(\w+)(?:-([a-z0-9][a-z0-9_-]*))?", name)
    return replace(LABS[match[1]], milestone=match[2] or "") if match and match[1] in LABS else None


def current_name(lab: str, test: str) -> str:
    """Return a test's current name, or its last name if it was removed."""
    return RENAMED_TESTS.get(lab, {}).get(test) or test


def is_removed(lab: str, test: str) -> bool:
    """Return whether a test of an earlier release has left the suite without a replacement."""
    return RENAMED_TESTS.get(lab, {}).get(current_name(lab, test), test) is None


def own_files() -> tuple[str, ...]:
    """Return the files that students write, across all labs."""
    return tuple(file for lab in LABS.values() for file in lab.files)


def apps() -> list[Path]:
    """Return the directories of the suites' helper programs, which run in nodes with student code."""
    return sorted(SUITES.glob("*/apps"))


def diagram_modules() -> dict[str, str]:
    """Return, by lab, the name of the module that adds the lab's own detail to message diagrams."""
    return {
        lab: f"autograder.suites.{lab}.pictures.{module.replace('/', '.')}"
        for lab in BUILT_IN
        for module in ("diagram", "diagram/timeline")
        if (SUITES / lab / "pictures" / f"{module}.py").is_file()
    }


BUILT_IN = {
    lab.name: lab
    for lab in (
        Lab(
            "mapreduce",
            "MapReduce",
            "a job produces the correct output despite crashes",
            ("mapreduce/messages.py", "mapreduce/coordinator.py", "mapreduce/worker.py"),
            provided=(
                "app.py",
                "apps/inverted_index.py",
                "apps/word_count.py",
                "apps/word_search.py",
                "apps/words.py",
                "runner.py",
                "runner_checks.py",
                "sequential.py",
            ),
        ),
        Lab(
            "kv",
            "Versioned key/value store",
            "each put is applied at most once, and the store is linearizable",
            ("kv/server.py", "kv/clerk.py"),
            provided=("messages.py",),
        ),
        Lab(
            "lock",
            "Lock",
            "mutual exclusion, even when a put's outcome is unknown",
            ("lock/lock.py",),
            uses_errors_of=("kv",),
        ),
        Lab(
            "lease",
            "Lease, an extension of the lock",
            "an extension: a crashed holder does not block other clients forever",
            ("lease/lease.py",),
            uses_errors_of=("kv",),
        ),
        Lab(
            "exactly_once",
            "Exactly once",
            "each operation is applied exactly once, using bounded memory",
            ("exactly_once/server.py", "exactly_once/clerk.py"),
            provided=("messages.py",),
        ),
        Lab(
            "storage",
            "Storage",
            "acknowledged writes survive crashes and power failures",
            ("storage/file.py",),
            uses_errors_of=("kv",),
            provided=("database.py", "memory.py", "server.py", "storage.py"),
        ),
        Lab(
            "gossip",
            "Gossip",
            "broadcast, counters, logs and transactions converge on all nodes",
            (
                "gossip/echo.py",
                "gossip/unique_ids.py",
                "gossip/broadcast.py",
                "gossip/broadcast_fast.py",
                "gossip/broadcast_few.py",
                "gossip/counter.py",
                "gossip/counter_crdt.py",
                "gossip/pn_counter.py",
                "gossip/log.py",
                "gossip/log_on_lin_kv.py",
                "gossip/log_efficient.py",
                "gossip/transactions.py",
                "gossip/read_uncommitted.py",
                "gossip/read_committed.py",
            ),
            provided=("journal.py", "services.py"),
        ),
        Lab(
            "quorum",
            "Quorum store",
            "linearizable reads and writes without a leader, while a minority is down",
            ("quorum/replica.py", "quorum/clerk.py"),
            provided=("messages.py",),
        ),
        Lab(
            "raft",
            "Raft",
            "a replicated log that tolerates the failure of any minority",
            ("raft/raft.py", "raft/log.py"),
            provided=("journal.py", "machine.py", "messages.py"),
        ),
        Lab(
            "replicated",
            "Replicated store",
            "a store that stays available while a minority of its servers is down",
            (
                "replicated/rsm.py",
                "replicated/server.py",
                "replicated/clerk.py",
                "replicated/once.py",
            ),
            uses_errors_of=("kv", "exactly_once"),
            provided=("state.py",),
        ),
        Lab(
            "shards",
            "Shards",
            "keys move between replica groups while clients keep writing",
            ("shards/spread.py", "shards/server.py", "shards/clerk.py", "shards/mover.py"),
            uses_errors_of=("replicated",),
            provided=("config.py", "messages.py", "parts.py"),
        ),
        Lab(
            "twopc",
            "Two-phase commit",
            "a transaction takes effect at all of its replica groups or at none",
            ("twopc/participant.py", "twopc/coordinator.py", "twopc/clerk.py"),
            uses_errors_of=("replicated",),
            provided=("bank.py", "config.py", "messages.py"),
        ),
    )
}
LABS = dict(BUILT_IN)
