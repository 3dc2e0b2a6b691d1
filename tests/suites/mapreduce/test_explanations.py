"""The MapReduce suite names the mistake behind a symptom, and charges for a deviation only once."""

from pathlib import Path

import pytest

from autograder.base.verdict import Verdict
from autograder.cluster.runner.outcome import Outcome
from autograder.testing import suite_of
from tests.helpers import run_on
from tests.mutants.mutants import SOLUTIONS, Edit, Mutant, Recipe, apply

COORDINATOR, WORKER = "mapreduce/coordinator.py", "mapreduce/worker.py"
ASSIGN = "        return self.assignment\n"
OLD_TIMER = """\
        def expire():
            if self.state is _State.IN_PROGRESS:
                self.state = _State.IDLE
        asyncio.get_running_loop().call_later(TASK_TIMEOUT + 1, expire)
"""
REPORT = "await self._call_with_retries(MapDone(self._name, task.number))"
OVER = "await self._job_is_over.wait()"
RIDE, PUSH = "mapreduce_reports_ride_along", "mapreduce_pushes_tasks"


def run(folder: Path, edit: Edit, test: str, design: str = "") -> Outcome:
    mutant = Mutant("mapreduce", "edited", Recipe("", [test], [edit], design=design))
    root = apply(mutant, SOLUTIONS, folder / "root")
    return run_on(root, suite_of("mapreduce", optional=True)[f"test_{test}"], host="inline")


@pytest.mark.slow_variations
@pytest.mark.parametrize(
    ("edit", "test", "cause"),
    [
        (
            Edit(COORDINATOR, ASSIGN, OLD_TIMER + ASSIGN),
            "tasks_that_take_longer",
            "after assigning it",
        ),
        (Edit(COORDINATOR, "len(files))", "len(files) - 1)"), "word_count", "expected n_map=8"),
        (
            Edit(WORKER, "range(task.n_map)", "range(1, task.n_map)"),
            "word_count",
            "pairs of map task 0",
        ),
        (
            Edit(WORKER, "MapDone(self._name, task.number)", "MapDone(self._name, 5)"),
            "one_input",
            "it had received map task 0",
        ),
        (Edit(WORKER, REPORT, "await asyncio.sleep(9)"), "one_input", "without reporting it"),
        (
            Edit(WORKER, "GetTask(self._name)", "GetTask('w')"),
            "each_task_runs_once",
            "both sent the name",
        ),
        (Edit(WORKER, "POLL = 0.1", "POLL = 20"), "task_is_reassigned_after_ten_seconds", "Wait"),
        (
            Edit(WORKER, "in _decode_lines(lines)", "in dict(_decode_lines(lines)).items()"),
            "any_text",
            "received 1 value",
        ),
        (
            Edit(WORKER, "TIMEOUT = 0.3", "TIMEOUT = 2"),
            "worker_gives_up_without_coordinator",
            "times from",
        ),
        (
            Edit(WORKER, "self._map(task)", "self._map(task); self._map(task)"),
            "each_task_runs_once",
            "a single assignment",
        ),
    ],
)
def test_the_provided_messages_identify_the_program(
    edit: Edit, test: str, cause: str, tmp_path: Path
) -> None:
    outcome = run(tmp_path, edit, test)
    assert cause in outcome.seen.partition("\n")[0]
    assert outcome.failure.files[0] == edit.file


@pytest.mark.parametrize(
    ("design", "edit", "test", "rule", "is_blamed"),
    [
        (RIDE, Edit(COORDINATOR, "now + 10.0", "now + 5"), "task_is_kept_for_ten_seconds", 5, True),
        (RIDE, Edit(WORKER, "str(uuid4())", "'w'"), "task_is_kept_for_ten_seconds", 5, False),
        (RIDE, Edit(WORKER, '== "exit"', 'in ("exit", "wait")'), "nobody_exits_early", 7, False),
        (RIDE, Edit(COORDINATOR, '"wait"', '"exit"'), "nobody_exits_early", 7, False),
        (PUSH, Edit(COORDINATOR, "+ 10]", "+ 999]"), "workers_share_nothing", 5, False),
        (PUSH, Edit(WORKER, "< 116", "< 6"), "long_silence", 7, True),
    ],
)
def test_other_messages_are_not_interpreted(
    design: str, edit: Edit, test: str, rule: int, is_blamed: bool, tmp_path: Path
) -> None:
    failure = run(tmp_path, edit, test, design).failure
    assert failure.rule.number == rule
    assert failure.files[:1] == ((edit.file,) if is_blamed else ())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("edit", "test"),
    [
        (Edit(WORKER, 'f".{name}', 'f"{name}'), "killed_before_renaming"),
        (
            Edit(WORKER, "reduced = (", "if not groups: return\n        reduced = ("),
            "workers_crash",
        ),
        (Edit(WORKER, "in sorted(groups)", "in groups"), "each_task_runs_once"),
        (Edit(COORDINATOR, OVER, f"{OVER}; await asyncio.sleep(35)"), "workers_crash"),
    ],
)
def test_a_deviation_passes_other_tests(edit: Edit, test: str, tmp_path: Path) -> None:
    assert run(tmp_path, edit, test).verdict is Verdict.PASS


@pytest.mark.slow
def test_a_worker_may_rest_before_it_tries_for_a_minute(tmp_path: Path) -> None:
    edit = Edit(COORDINATOR, "LINGER = 29.0", "LINGER = 0.01")
    outcome = run(tmp_path, edit, "everybody_ends", "mapreduce_near_limits")
    assert outcome.verdict is Verdict.PASS, outcome.seen


@pytest.mark.slow
@pytest.mark.parametrize(
    ("old", "new", "test"),
    [
        ("ReduceDone(self._name, task.number)", "MapDone(self._name, 5)", "one_input"),
        ('f".{name}.{self._name}"', 'f".{name}"', "output_is_never_torn"),
    ],
)
def test_a_crash_with_intact_files_has_no_safety_label(
    old: str, new: str, test: str, tmp_path: Path
) -> None:
    outcome = run(tmp_path, Edit(WORKER, old, new), test)
    assert (outcome.verdict, outcome.is_unsafe) == (Verdict.FAIL, False), outcome.seen


PARTS = "[bytearray() for _ in range(task.n_reduce)]"
MAP, FULL_PATH = "map(task.file, contents)", "map(str(self._folder / task.file), contents)"
READ = "file.read()"
READ_ALL = 'b"".join(path.read_bytes() for path in self._folder.glob(f"mr-{x}-*"))'
DATA_BUGS = [
    (MAP, "map(contents, task.file)", "received the file name"),
    (MAP, "map(task.file, contents[:99])", ": 99 characters"),
    (PARTS, "[bytearray()] * task.n_reduce", "identical contents"),
    (PARTS, f"vars(self).setdefault('parts', {PARTS})", "emits for another input"),
    ("_partition(key, task", "_partition(key + self.id, task", "two workers"),
    ("_partition(key, task", "_partition(key + value, task", "the same worker"),
    ("_encode_into((", "part.clear(); _encode_into((", "missing, such as"),
    ("mr-{x}-{task.number}", "mr-{x}-0", "only to mr-*-0"),
    (READ, READ_ALL, "in the output of reduce task 0"),
    ("list[str]] = {}", "list[str]] = vars(self).setdefault('groups', {})", "ran after reduce"),
    ("groups.setdefault(key, []).append(value)", "groups[key] = [value]", "pairs, but reduce on"),
    ("in sorted(groups)", "in sorted(groups)[:-1]", "never called"),
    ("format_line(*pair)", "format_line(pair[0], repr(pair[1]))", "returned"),
]


@pytest.mark.slow_variations
@pytest.mark.parametrize(("old", "new", "stage"), DATA_BUGS)
def test_wrong_output_names_its_stage(old: str, new: str, stage: str, tmp_path: Path) -> None:
    outcome = run(tmp_path, Edit(WORKER, old, new), "word_count")
    assert stage in outcome.seen.partition("\n")[0]
    assert outcome.is_unsafe
    assert outcome.failure.files == (WORKER,)


@pytest.mark.parametrize(("old", "new", "stage"), DATA_BUGS[-2:])
def test_wrong_reduce_rejects_its_output(old: str, new: str, stage: str, tmp_path: Path) -> None:
    outcome = run(tmp_path, Edit(WORKER, old, new), "word_count")
    [rejected] = outcome.failure.rejected
    assert outcome.trace.events[rejected.event].access.path.startswith(".mr-out-0")


@pytest.mark.parametrize(
    ("old", "new", "task"),
    [(MAP, FULL_PATH, "map_task"), ("in sorted(groups)", "in groups", "reduce_task")],
)
def test_wrong_data_has_the_moment_of_its_phase(
    old: str, new: str, task: str, tmp_path: Path
) -> None:
    outcome = run(
        tmp_path, Edit(WORKER, old, new), "inverted_index" if old == MAP else "word_count"
    )
    arrivals = (e for e in outcome.trace.events if e.kind == "deliver" and e.message.type == task)
    events = (e for e in reversed(outcome.trace.events) if e.now <= outcome.failure.moment)
    assert next(e for e in events if e.kind == "deliver") is next(arrivals)


def test_wrong_values_name_the_worker_of_their_call(tmp_path: Path) -> None:
    edit = Edit(WORKER, "groups[key])", "groups[key][:1])")
    outcome = run(tmp_path, edit, "more_reduces_than_keys")
    assert f"reduce on {outcome.failure.at_fault} received" in outcome.seen


def test_an_early_reduce_has_the_moment_of_a_miscounted_report(tmp_path: Path) -> None:
    latest = "[x for x, task in enumerate(self._maps.tasks) if task.worker == request.worker][-1]"
    edit = Edit(
        COORDINATOR, "self._maps.complete(request.number)", f"self._maps.complete({latest})"
    )
    outcome = run(tmp_path, edit, "duplicated_messages")
    arrivals = {e.now: e.message.type for e in outcome.trace.events if e.kind == "deliver"}
    assert arrivals[outcome.failure.moment] == "map_done"


def test_a_wrong_file_name_is_not_an_early_reduce(tmp_path: Path) -> None:
    outcome = run(tmp_path, Edit(WORKER, MAP, FULL_PATH), "reduces_wait_for_all_maps")
    assert (outcome.failure.rule.number, outcome.is_unsafe) == (1, False)
    assert "; expected 'book-0.txt'" in outcome.seen


def test_an_ignored_report_is_described_as_late(tmp_path: Path) -> None:
    done, task = "self._maps.complete(request.number)", "self._maps.tasks[request.number]"
    edit = Edit(COORDINATOR, done, f"if not {task}.is_assignable(): {done}")
    seen = run(tmp_path, edit, "tasks_that_take_longer").seen
    assert seen.startswith("coordinator2 assigned")
    assert "report was late" in seen
    assert "no longer running" not in seen


def test_an_exception_is_explained_but_cites_no_rule(tmp_path: Path) -> None:
    commit = 'self._commit(f"mr-{task.number}-{y}"'
    outcome = run(tmp_path, Edit(WORKER, commit, f"if part: {commit}"), "empty_inputs")
    assert "but there was no file mr-0-0" in outcome.seen
    assert (outcome.failure.rule, outcome.is_unsafe) == (None, False)


def test_an_early_reduce_is_explained_in_any_design(tmp_path: Path) -> None:
    edit = Edit(COORDINATOR, "self.done] or", "self.given] or")
    outcome = run(tmp_path, edit, "nobody_exits_early", PUSH)
    assert outcome.seen.startswith("a reduce task began")
    assert outcome.failure.files == ()


def test_a_restarted_worker_is_not_blamed_for_its_interrupted_task(tmp_path: Path) -> None:
    edit = Edit(COORDINATOR, "_now() >= self.assigned_at + TASK_TIMEOUT", "False")
    failure = run(tmp_path, edit, "restarted_worker").failure
    assert failure.rule.number == 5
    assert not failure.at_fault.startswith("w")
