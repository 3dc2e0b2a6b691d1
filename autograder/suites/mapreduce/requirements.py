"""The rules of the `mapreduce` handout, and the requirements that the suite's checks cite."""

from autograder.failure import INVARIANTS, Rule

TASKS = Rule("mapreduce", "Tasks", 1)
FILES = Rule("mapreduce", "Files", 2)
ATOMIC_OUTPUT = Rule("mapreduce", "Atomic output", 3)
ORDER = Rule("mapreduce", "Order", 4)
TASK_TIMEOUT = Rule("mapreduce", "Task timeout", 5)
UNRELIABLE_NETWORK = Rule("mapreduce", "Unreliable network", 6)
SHUTDOWN = Rule("mapreduce", "Shutdown", 7)
MEMORY = Rule("mapreduce", "Memory", 8)
PARTITIONING_IS_DETERMINISTIC = Rule(
    "mapreduce", "Partitioning is deterministic", section=INVARIANTS
)
COMPLETED_TASKS_HAVE_THEIR_FILES = Rule(
    "mapreduce", "Completed tasks have their files", section=INVARIANTS
)
FILES_APPEAR_ATOMICALLY = Rule("mapreduce", "Files appear atomically", section=INVARIANTS)
REPORTS_IDENTIFY_THEIR_TASK = Rule("mapreduce", "Reports identify their task", section=INVARIANTS)
WORKERS_SHARE_ONLY_FILES = Rule("mapreduce", "Workers share only files", section=INVARIANTS)
