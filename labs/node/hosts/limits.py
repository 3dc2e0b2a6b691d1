"""The resource limits that a node's process sets before loading student code (see labs/LIMITS.md)."""

from __future__ import annotations

MEMORY = 1 << 30  # bytes of address space
OPEN_FILES = 1_024
FILE_SIZE = 1 << 28  # bytes
CPU = 20  # seconds per incarnation
CPU_WHILE_RECORDED = 200  # in the replay that records state, since the recorder needs time too
OUTPUT = 1 << 20  # characters that a node may print before the rest is dropped


def apply_limits(cpu: int = CPU) -> None:
    """Limit memory, open files, file sizes, core dumps and CPU time."""
    import resource  # POSIX only; on other systems nodes run inline, without limits

    try:
        lower_limit(resource.RLIMIT_AS, MEMORY)
    except ValueError:  # macOS defines this limit but rejects every value
        if hasattr(resource, "prlimit"):  # Linux
            raise
    lower_limit(resource.RLIMIT_NOFILE, OPEN_FILES)
    lower_limit(resource.RLIMIT_FSIZE, FILE_SIZE)
    lower_limit(resource.RLIMIT_CORE, 0)
    # SIGXCPU comes first and shows the cause
    resource.setrlimit(resource.RLIMIT_CPU, (cpu, cpu + 1))


def lower_limit(what: int, limit: int) -> None:
    """Permanently lower a resource limit of this process, unless it is already lower."""
    import resource

    _, hard = resource.getrlimit(what)
    bound = limit if hard == resource.RLIM_INFINITY else min(limit, hard)
    resource.setrlimit(what, (bound, bound))


def limit_file_size(size: int) -> None:
    """Make the kernel kill this process when it writes past `size`, if the zygote cannot do so."""
    import resource

    if not hasattr(resource, "prlimit"):
        lower_limit(resource.RLIMIT_FSIZE, size)
