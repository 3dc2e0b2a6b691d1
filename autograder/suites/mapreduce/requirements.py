"""The rules of the `mapreduce` handout, and the requirements that the suite's checks cite.

A safety requirement is one whose violation a run shows directly. Any other mistake gets a safety label
only when it explains such a violation; see `explanations/causes.py`.
"""

from autograder.base.failure import INVARIANTS
from autograder.testkit import Kind, Requirement, Rule

TASKS = Rule("mapreduce", "Tasks", 1)
FILES = Rule("mapreduce", "Files", 2)
ATOMIC_OUTPUT = Rule("mapreduce", "Atomic output", 3)
ORDER = Rule("mapreduce", "Order", 4)
TASK_TIMEOUT = Rule("mapreduce", "Task timeout", 5)
NETWORK = Rule("mapreduce", "Unreliable network", 6)
SHUTDOWN = Rule("mapreduce", "Shutdown", 7)
MEMORY = Rule("mapreduce", "Memory", 8)
PARTITIONING = Rule("mapreduce", "Partitioning is deterministic", section=INVARIANTS)
COMPLETION = Rule("mapreduce", "Completed tasks have their files", section=INVARIANTS)
REPORTS = Rule("mapreduce", "Reports identify their task", section=INVARIANTS)

COORDINATOR_FILES = ("mapreduce/coordinator.py",)
WORKER_FILES = ("mapreduce/worker.py",)
EARLIEST_GIVE_UP = 15.0  # seconds without a reply, after which a worker may exit
_CORRECTNESS = "the correctness of the output"
_DURABILITY = "the durability of completed tasks"

PROGRESSES = Requirement(
    None, Kind.PROGRESS, "The workers keep running tasks until every output file exists."
)

VALID_TASKS = Requirement(
    TASKS,
    Kind.PROGRESS,
    "There is one map task per input, in the order of `files`, "
    "and there are `n_reduce` reduce tasks. Both are numbered from 0.",
)
MAPS_EVERY_INPUT = Requirement(TASKS, Kind.DEVIATION, "The app's `map` is called for every input.")
MAP_ARGUMENTS = Requirement(
    TASKS,
    Kind.DEVIATION,
    "`map` receives the file name exactly as in `files`, and the unchanged result of `read_input`.",
    clause="Reading an input",
)
RIGHT_VALUES = Requirement(
    TASKS,
    Kind.SAFETY,
    "Every pair from `map` reaches `reduce` once and unchanged, and every result reaches the output.",
    _CORRECTNESS,
)
ORDERED_VALUES = Requirement(
    TASKS,
    Kind.DEVIATION,
    "`reduce` receives the values of a key in the order of the inputs.",
    clause="Order of values",
)

OUTPUT_FORMAT = Requirement(
    FILES,
    Kind.SAFETY,
    "An output file has one line per key from `format_line`, which escapes tabs and line breaks.",
    _CORRECTNESS,
)
OWN_PARTITION = Requirement(
    FILES,
    Kind.SAFETY,
    "Map task X writes each pair to one file mr-X-Y, and mr-out-Y has only the keys in the files mr-*-Y.",
    _CORRECTNESS,
)
ONE_OUTPUT_FILE = Requirement(
    TASKS,
    Kind.SAFETY,
    "Each key is in one output file: every worker assigns it to the same reduce task, and no other "
    "reduce task outputs it.",
    _CORRECTNESS,
)
SORTED_OUTPUT = Requirement(FILES, Kind.DEVIATION, "The lines of an output file are sorted by key.")
FILE_NAMES = Requirement(
    FILES,
    Kind.DEVIATION,
    "Map task X writes mr-X-Y, reduce task Y writes mr-out-Y, and no other name begins with mr-.",
)
MAP_FILES = Requirement(
    FILES, Kind.DEVIATION, "Map task X writes its pairs for reduce task Y to mr-X-Y in `folder`."
)
EMPTY_OUTPUTS = Requirement(
    FILES,
    Kind.DEVIATION,
    "A reduce task with no output still creates an empty file.",
    clause="Empty output",
)
FILES_REMAIN = Requirement(
    FILES,
    Kind.SAFETY,
    "Files remain in `folder`, because another task, or a second run of one, may need them.",
    _DURABILITY,
)
KEEPS_INTERMEDIATES = Requirement(
    COMPLETION, Kind.DEVIATION, "The files of a completed map task exist until the job is complete."
)

ATOMIC_FILES = Requirement(
    ATOMIC_OUTPUT,
    Kind.SAFETY,
    "An intermediate or output file is complete from the moment it exists.",
    "atomic output",
)
OWN_TEMPORARY = Requirement(
    ATOMIC_OUTPUT,
    Kind.PROGRESS,
    "A worker's unfinished file is safe from other workers, even if they run the same task.",
)
TEMPORARY_NAMES = Requirement(
    ATOMIC_OUTPUT,
    Kind.DEVIATION,
    "A killed worker leaves no temporary file whose name begins with mr-.",
    clause="Leftover files",
)

MAPS_FIRST = Requirement(
    ORDER,
    Kind.SAFETY,
    "No reduce task starts until all map tasks have completed.",
    "the order of the phases",
)
PARALLEL = Requirement(
    ORDER,
    Kind.PROGRESS,
    "The tasks of the current phase run on all available workers, including those that join later.",
)
SPREADS_KEYS = Requirement(
    ORDER, Kind.PROGRESS, "Keys are spread over all reduce tasks, so that these run in parallel."
)

REASSIGNS = Requirement(
    TASK_TIMEOUT,
    Kind.PROGRESS,
    "If a task is not reported complete within ten seconds, an idle worker receives it within five more.",
    clause="Idle workers",
)
RUNS_ONCE = Requirement(
    TASK_TIMEOUT,
    Kind.COST,
    "A task runs again only if it has not been reported complete, "
    "and ten seconds have passed since its latest assignment.",
)
ACCEPTS_LATE_REPORTS = Requirement(
    TASK_TIMEOUT,
    Kind.COST,
    "A task that has been reported complete does not run again, however long it took.",
)
REPORTS_TASKS = Requirement(
    TASK_TIMEOUT,
    Kind.PROGRESS,
    "A worker reports each task that it completes, so that the task does not run again.",
)

RETRIES = Requirement(
    NETWORK, Kind.PROGRESS, "A worker soon tries again if a request gets no reply."
)

STAYS = Requirement(
    SHUTDOWN,
    Kind.PROGRESS,
    "The coordinator and the workers run until the job is complete. "
    "A worker may give up earlier only after trying for 15 s without a reply.",
)
COMPLETE_AT_EXIT = Requirement(
    SHUTDOWN,
    Kind.SAFETY,
    "The coordinator ends the job only after each of the `n_reduce` reduce tasks has completed.",
    "the completeness of the output",
)
COORDINATOR_EXITS = Requirement(
    SHUTDOWN,
    Kind.PROGRESS,
    "The coordinator's `main` returns within 30 s after the job is complete.",
)
WORKER_EXITS = Requirement(
    SHUTDOWN,
    Kind.PROGRESS,
    "A worker's `main` returns once the job is complete, or within 60 s if its coordinator does not reply.",
)
OBEYS_EXIT = Requirement(
    SHUTDOWN,
    Kind.DEVIATION,
    "A worker's `main` returns when the worker is notified that the job is complete.",
)

BOUNDED_MEMORY = Requirement(
    MEMORY, Kind.COST, "For an input of 4 MB, a worker's memory grows by at most 40 MiB."
)

ONE_PARTITION = Requirement(
    PARTITIONING,
    Kind.SAFETY,
    "All map tasks write a key to the same single partition, and only that reduce task outputs it.",
    _CORRECTNESS,
)
FILES_BEFORE_REPORT = Requirement(
    COMPLETION,
    Kind.SAFETY,
    "A worker reports a task only after all of the task's files exist.",
    _DURABILITY,
)
WRITES_FILES = Requirement(
    COMPLETION,
    Kind.PROGRESS,
    "Map task X writes mr-X-Y for reduce task Y, which writes mr-out-Y, all in `folder` (rule 2).",
)
EMPTY_BEFORE_REPORT = Requirement(
    COMPLETION,
    Kind.DEVIATION,
    "A reduce task creates its file before it is reported, even if it has no output (rule 2).",
)
REPORTS_OWN_TASK = Requirement(
    REPORTS,
    Kind.PROGRESS,
    "A report has the kind and the number of the task that the worker completed.",
)
