"""The seccomp filter, which allows only the system calls that Python needs to compute and use files.

Other calls fail with `EPERM`, or with `ENOSYS` if they are recent, so that the C library falls back
to older ones. A node cannot start processes, create sockets other than pairs, share memory or
locks, attach a debugger, use key rings, change the times or modes of files, or observe the
machine's load, because these would give nodes a covert channel. The names are those of Linux; see
seccomp(2).

A node that sends itself one of `OUTSIDE_SIGNALS` gets SIGSYS instead. It still dies, but a node that
dies of SIGKILL has then provably been killed by someone else.
"""

from __future__ import annotations

import ctypes
import errno
import os
import tempfile
from collections.abc import Iterator
from typing import TYPE_CHECKING

from labs.node.hosts.confinement import OUTSIDE_SIGNALS, PID_PLACEHOLDER

if TYPE_CHECKING:
    from pyseccomp import SyscallFilter

_ALLOWED = """
    read write readv writev pread64 pwrite64 preadv pwritev lseek close close_range
    open openat creat access faccessat faccessat2 stat lstat fstat newfstatat statx statfs fstatfs
    readlink readlinkat getcwd chdir fchdir getdents getdents64 umask
    mkdir mkdirat rmdir rename renameat renameat2 unlink unlinkat link linkat
    truncate ftruncate fallocate fsync fdatasync copy_file_range sendfile fadvise64
    dup dup2 dup3 pipe pipe2 eventfd eventfd2 epoll_create epoll_create1 epoll_ctl epoll_wait
    epoll_pwait epoll_pwait2 poll ppoll select pselect6
    sendto recvfrom sendmsg recvmsg shutdown getsockopt setsockopt getsockname getpeername
    mmap munmap mprotect mremap madvise brk
    rt_sigprocmask rt_sigreturn rt_sigpending sigaltstack restart_syscall
    nanosleep clock_nanosleep clock_gettime clock_getres gettimeofday time times
    getitimer setitimer alarm
    getpid getppid gettid getuid geteuid getgid getegid getgroups getresuid getresgid getpgid getpgrp
    getsid uname getrlimit getrusage sched_yield sched_getaffinity getcpu
    get_robust_list set_robust_list rseq arch_prctl membarrier
    getrandom exit exit_group wait4 waitid
"""
_TRUNCATING = ("truncate", "open", "openat")  # the calls that can truncate a file by path
_UNIMPLEMENTED = (
    "clone3",
    "openat2",
    "futex_waitv",
    "io_uring_setup",
    "map_shadow_stack",
    "cachestat",
)
# These are allowed only to the process itself. The numbers are the positions of the signal argument.
_OWN_SIGNALS = {"kill": 1, "tgkill": 2, "rt_sigqueueinfo": 1}
_CLONE_THREAD = 0x0001_0000
_F_DUPFD, _F_GETFD, _F_SETFD, _F_GETFL, _F_SETFL, _F_DUPFD_CLOEXEC = 0, 1, 2, 3, 4, 1030
_TCGETS, _FIONREAD, _FIONBIO, _FIONCLEX, _FIOCLEX = 0x5401, 0x541B, 0x5421, 0x5450, 0x5451
_AF_UNIX = 1
_FUTEX_WAIT, _FUTEX_WAIT_BITSET, _FUTEX_CLOCK_REALTIME, _FUTEX_PRIVATE = 0, 9, 256, 128
_SIGXFSZ, _MAX_SIGNAL = 25, 64
_LOW_32_BITS = 0xFFFF_FFFF  # the part of a 64-bit argument that an int occupies
_BINARY_TREE = 2  # libseccomp's layout of a filter as a search tree instead of a list
_TREE_SINCE = (2, 5, 4)  # the oldest libseccomp on which the two layouts were compared


def compile_filter(threads: bool, emptying: bool = True) -> bytes:
    """Compile the filter to a classic BPF program.

    Args:
        threads: Whether a node may start threads.
        emptying: If false, a node can truncate a file only by opening it for writing. This
            is needed before Landlock version 3, which does not restrict `truncate`, or
            `O_TRUNC` on a file that is opened read-only.
    """
    import pyseccomp  # slow to import, because it searches for the C library

    filter_ = pyseccomp.SyscallFilter(pyseccomp.ERRNO(errno.EPERM))
    if _library_version() >= _TREE_SINCE:
        # The kernel runs a new filter once for every call number, in every node that starts.
        filter_.set_attr(pyseccomp.Attr.CTL_OPTIMIZE, _BINARY_TREE)
    _allow_unconditional(filter_, emptying)
    for name in _UNIMPLEMENTED:
        _add_rule(filter_, pyseccomp.ERRNO(errno.ENOSYS), name)
    _allow_own_signals(filter_)
    for command in (_F_DUPFD, _F_GETFD, _F_SETFD, _F_GETFL, _F_SETFL, _F_DUPFD_CLOEXEC):
        allow(filter_, "fcntl", (1, command))
    for request in (_TCGETS, _FIONREAD, _FIONBIO, _FIONCLEX, _FIOCLEX):
        allow(filter_, "ioctl", (1, request))
    allow(filter_, "socketpair", (0, _AF_UNIX))
    allow(filter_, "prlimit64", (0, 0), (2, 0))
    for name in ("preadv2", "pwritev2"):
        allow(filter_, name, (5, 0))  # flags would reveal what other processes have read
    # shared futexes reach other processes
    _allow_bits(filter_, "futex", 1, _FUTEX_PRIVATE, _FUTEX_PRIVATE)
    if threads:
        _allow_bits(filter_, "clone", 0, _CLONE_THREAD, _CLONE_THREAD)
        for wait in (_FUTEX_WAIT, _FUTEX_WAIT_BITSET):  # needed to join a thread
            _allow_bits(filter_, "futex", 1, _LOW_32_BITS & ~_FUTEX_CLOCK_REALTIME, wait)
    for bit in range(_MAX_SIGNAL.bit_length()):  # all but SIGXFSZ, which ends a torn write
        _allow_bits(filter_, "rt_sigaction", 0, 1 << bit, ~_SIGXFSZ & 1 << bit)
    with tempfile.TemporaryFile() as file:
        filter_.export_bpf(file)
        file.seek(0)
        return file.read()


def _library_version() -> tuple[int, ...]:
    """Return the major, minor and micro version of libseccomp, or nothing if it is unknown."""
    try:
        version = ctypes.CDLL("libseccomp.so.2").seccomp_version
    except (OSError, AttributeError):
        return ()
    version.restype = ctypes.POINTER(ctypes.c_uint * 3)
    return tuple(version().contents)


def _allow_unconditional(filter_: SyscallFilter, emptying: bool) -> None:
    """Allow the calls in `_ALLOWED`, restricting truncation unless `emptying` is true."""
    for name in _ALLOWED.split():
        if emptying or name not in _TRUNCATING:
            allow(filter_, name)
    if not emptying:
        _allow_opening(filter_)


def _allow_own_signals(filter_: SyscallFilter) -> None:
    """Allow signals to the process itself, but turn `OUTSIDE_SIGNALS` into SIGSYS."""
    import pyseccomp

    itself = pyseccomp.Arg(0, pyseccomp.MASKED_EQ, _LOW_32_BITS, PID_PLACEHOLDER)
    for name, place in _OWN_SIGNALS.items():
        for block in _signal_blocks(range(2 * _MAX_SIGNAL)):
            action = pyseccomp.TRAP if block.start in OUTSIDE_SIGNALS else pyseccomp.ALLOW
            mask = _LOW_32_BITS & -len(block)
            number = pyseccomp.Arg(place, pyseccomp.MASKED_EQ, mask, block.start)
            _add_rule(filter_, action, name, itself, number)


def _signal_blocks(block: range) -> Iterator[range]:
    """Halve a range until each part is inside or outside `OUTSIDE_SIGNALS`. One mask matches a part."""
    if len({number in OUTSIDE_SIGNALS for number in block}) == 1:
        yield block
    else:
        yield from _signal_blocks(block[: len(block) // 2])
        yield from _signal_blocks(block[len(block) // 2 :])


def _allow_opening(filter_: SyscallFilter) -> None:
    """Allow opening files, except with `O_TRUNC` but without write access."""
    for name, position in (("open", 1), ("openat", 2)):  # the position of the flags argument
        _allow_bits(filter_, name, position, os.O_TRUNC, 0)
        for mode in (os.O_WRONLY, os.O_RDWR):
            _allow_bits(filter_, name, position, os.O_TRUNC | os.O_ACCMODE, os.O_TRUNC | mode)


def _allow_bits(filter_: SyscallFilter, name: str, place: int, mask: int, value: int) -> None:
    """Allow a call if argument number `place`, masked with `mask`, equals `value`."""
    import pyseccomp

    _add_rule(
        filter_, pyseccomp.ALLOW, name, pyseccomp.Arg(place, pyseccomp.MASKED_EQ, mask, value)
    )


def allow(filter_: SyscallFilter, name: str, *arguments: tuple[int, int]) -> None:
    """Allow a call if the low 32 bits of its arguments match these (position, value) pairs."""
    import pyseccomp

    conditions = [
        pyseccomp.Arg(position, pyseccomp.MASKED_EQ, _LOW_32_BITS, value)
        for position, value in arguments
    ]
    _add_rule(filter_, pyseccomp.ALLOW, name, *conditions)


def _add_rule(filter_: SyscallFilter, action: int, name: str, *arguments: object) -> None:
    """Add a rule, unless the call is unknown to this architecture or to libseccomp."""
    import pyseccomp

    if pyseccomp.resolve_syscall(pyseccomp.system_arch(), name) >= 0:
        filter_.add_rule(action, name, *arguments)
