"""Evidence that the machine, and not a program, has spoiled a run.

Everything here is a result of the grader's own system calls. A node's report is never evidence,
because a program can raise any exception. `runner/machine_trouble.py` decides what follows.
"""

from __future__ import annotations

import errno
import signal
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from autograder.cluster.errors import MachineFault
from labs.node.hosts import limits

TEMPORARY = "the temporary directory (TMPDIR)"
REMOVED = f"another program removed files from {TEMPORARY}"
NO_PROCESSES = "no process could be started: the machine is out of processes or memory"
PROC = Path("/proc")
_SHORTAGES = {  # the errors that no file's name, mode or contents can cause
    number
    for number, name in errno.errorcode.items()
    if name
    in ("ENOSPC", "EDQUOT", "EROFS", "EIO", "ESTALE", "EMFILE", "ENFILE", "ENOMEM", "ENOBUFS")
}


@dataclass
class Trouble:
    """The machine's trouble during one run. Each text is a clause, or "" if nothing was observed.

    Attributes:
        interruption: An event that stopped the run before it had a verdict.
        shortage: A lack of resources, which may have caused a failure.
        risk: A resource that was low enough to have run out unobserved.
        may_be_own: Whether the interruption is a signal that a node without a sandbox could have sent.
    """

    interruption: str = ""
    shortage: str = ""
    risk: str = ""
    may_be_own: bool = False

    def note_signal(self, node: str, number: int, is_confined: bool) -> None:
        """Record that a node got one of `OUTSIDE_SIGNALS` from someone other than the grader."""
        if not self.interruption:
            self.interruption = f"the process of {node} got {describe_signal(number)}"
            self.may_be_own = not is_confined


def describe_signal(number: int) -> str:
    """Name a signal that the grader did not send, with its usual cause."""
    cause = ", as happens when the machine runs out of memory" if number == signal.SIGKILL else ""
    return f"{signal.Signals(number).name} from outside{cause}"


def is_shortage(error: OSError) -> bool:
    """Return whether an error means that the machine lacks a resource, or that its disk has failed."""
    return error.errno in _SHORTAGES


def trouble_behind(error: BaseException | None) -> str:
    """Describe the trouble that caused an exception in the grader's own code, or return "".

    It may be an earlier exception, as when a check that cannot open a file blames the file's author.
    """
    while error is not None:
        if isinstance(error, MachineFault):
            return str(error)
        if isinstance(error, MemoryError):
            return "the autograder ran out of memory"
        if isinstance(error, OSError) and is_shortage(error):
            place = f" in {TEMPORARY}" if error.errno == errno.ENOSPC else ""
            return f'the autograder got the error "{error.strerror}"{place}'
        error = error.__context__
    return ""


@contextmanager
def starting_process() -> Iterator[None]:
    """Raise `MachineFault` if the block cannot fork. Its error, `EAGAIN`, is routine anywhere else."""
    try:
        yield
    except BlockingIOError:
        raise MachineFault(NO_PROCESSES) from None


def lowered_limit(pid: int, *, is_node: bool, skips_file_size: bool = False) -> str:
    """Describe a limit of a node, or of the zygote, that is below labs/LIMITS.md, or return "".

    A node raises its soft limits to the hard ones that it inherits, so only those count for the zygote.
    """
    import resource  # only POSIX has it

    if not hasattr(resource, "prlimit"):
        return ""
    for kind, flag, unit, needed in (
        (resource.RLIMIT_AS, "v", "bytes of memory", limits.MEMORY),
        (resource.RLIMIT_DATA, "d", "bytes of memory", limits.MEMORY),
        (resource.RLIMIT_NOFILE, "n", "open files", limits.OPEN_FILES),
        (resource.RLIMIT_FSIZE, "f", "bytes per file", 0 if skips_file_size else limits.FILE_SIZE),
        (resource.RLIMIT_CPU, "t", "CPU seconds", limits.CPU),
    ):
        with suppress(PermissionError, ProcessLookupError):  # see `zygote.limit_file_size`
            limit = resource.prlimit(pid, kind)[0 if is_node else 1]
            if limit != resource.RLIM_INFINITY and limit < needed:
                return (
                    f"a node was limited to {limit:,} {unit} instead of {needed:,} (ulimit -{flag})"
                )
    return ""


def kernel_shortage() -> str:
    """Describe a resource of which Linux could not give a node its whole allowance now, or return ""."""
    try:
        used, _, most = map(int, (PROC / "sys/fs/file-nr").read_text().split())
        is_strict = (PROC / "sys/vm/overcommit_memory").read_text().strip() == "2"
        lines = (PROC / "meminfo").read_text().splitlines() if is_strict else []
    except OSError as error:  # other systems lack these files, and some containers hide them
        return trouble_behind(error)
    if 0 < most < used + limits.OPEN_FILES:
        return f"the machine had {used:,} open files, and allows {most:,} (fs.file-max)"
    if not is_strict:  # the kernel then kills a process instead of refusing memory
        return ""
    sizes = {name: int(size) << 10 for name, size, *_ in map(str.split, lines)}
    left = max(0, sizes["CommitLimit:"] - sizes["Committed_AS:"])
    return (
        f"the machine could commit only {left >> 20} MiB of memory" if left < limits.MEMORY else ""
    )


def thread_shortage() -> str:
    """Describe the lack of threads if this process cannot start one now, or return ""."""
    thread = threading.Thread()
    try:
        thread.start()
    except RuntimeError:
        return "no thread could be started: the machine is out of processes or memory"
    thread.join()
    return ""
