"""The rules of the `mapreduce` handout, and the requirements that the suite's checks cite.

A safety requirement is one whose violation a check observes directly. A job that merely stalls or raises an
exception gets no safety label, whatever the cause.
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
PARTITIONING = Rule("mapreduce", "Partitioning is deterministic", section=INVARIANTS)
COMPLETION = Rule("mapreduce", "Completed tasks have their files", section=INVARIANTS)
REPORTS = Rule("mapreduce", "Reports identify their task", section=INVARIANTS)

COORDINATOR_FILES = ("mapreduce/coordinator.py",)
WORKER_FILES = ("mapreduce/worker.py",)
EARLIEST_GIVE_UP = 15.0  # seconds without a reply, after which a worker may exit
_CORRECTNESS = "the correctness of the output"
_DURABILITY = "the durability of completed tasks"


PROGRESSES = Requirement(
    TASKS, Kind.PROGRESS, "The workers keep running tasks until every output file exists."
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
    FILES,
    Kind.DEVIATION,
    "The files of a completed map task exist until the job is complete.",
    clause="No early cleanup",
)

ATOMIC_FILES = Requirement(
    ATOMIC_OUTPUT,
    Kind.SAFETY,
    "An intermediate or output file is complete from the moment it exists.",
    "atomic output",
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

RECOVERS = Requirement(
    TASK_TIMEOUT,
    Kind.PROGRESS,
    "If a worker crashes or is slow, the other workers take over its task and finish the job.",
)
REASSIGNS = Requirement(
    TASK_TIMEOUT,
    Kind.PROGRESS,
    "If a task is not reported complete within ten seconds, an idle worker receives it within 15 more.",
    clause="Idle workers",
)
REASSIGNS_PROMPTLY = Requirement(
    TASK_TIMEOUT,
    Kind.PROGRESS,
    "If a task is not reported complete within ten seconds, an idle worker receives it within five more.",
    clause="Prompt takeover",
)
FINISHES_LONG_TASKS = Requirement(
    TASK_TIMEOUT,
    Kind.PROGRESS,
    "The job finishes even if a task takes longer than ten seconds on every worker.",
    clause="Long tasks",
)
RUNS_ONCE = Requirement(
    TASK_TIMEOUT,
    Kind.COST,
    "A task runs again only if it has not been reported complete, "
    "and ten seconds have passed since its latest assignment.",
)


TOLERATES_NETWORK = Requirement(
    NETWORK,
    Kind.PROGRESS,
    "The job finishes although the network loses, delays, duplicates and reorders messages.",
    clause="Lossy network",
)
RETRIES = Requirement(
    NETWORK, Kind.PROGRESS, "A worker tries again if a request gets no reply.", clause="Retries"
)

STAYS = Requirement(
    SHUTDOWN, Kind.PROGRESS, "The coordinator and the workers run until the job is complete."
)
KEEPS_TRYING = Requirement(
    SHUTDOWN,
    Kind.PROGRESS,
    "A worker leaves an unfinished job only after trying for 15 s without a reply.",
    clause="Brief silence",
)
WORKER_EXITS = Requirement(
    SHUTDOWN,
    Kind.PROGRESS,
    "A worker's `main` returns within 60 s if its coordinator does not reply.",
    clause="Silent coordinator",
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
