"""The sandbox that a node's process applies to itself: namespaces, Landlock, mounts and seccomp.

`autograder.cluster.sandbox` chooses the policy. This module enforces it before any student code runs.
A missing kernel feature is an error here, because the autograder has already probed for it.
"""

from __future__ import annotations

import ctypes
import functools
import os
import signal
import struct
import sys
from collections.abc import Iterable, Sequence
from typing import Literal

import msgspec

Files = Literal["landlock", "mounts", "uid", ""]

# Landlock's system call numbers, which are the same on every architecture.
CREATE_RULESET, ADD_RULE, RESTRICT_SELF = 444, 445, 446
PATH_BENEATH = 1
EXECUTE, WRITE_FILE, READ_FILE, READ_DIR, REMOVE_DIR, REMOVE_FILE = (1 << n for n in range(6))
MAKE_CHAR, MAKE_DIR, MAKE_REG, MAKE_SOCK, MAKE_FIFO, MAKE_BLOCK, MAKE_SYM = (
    1 << n for n in range(6, 13)
)
REFER, TRUNCATE, IOCTL_DEV = 1 << 13, 1 << 14, 1 << 15
V1_RIGHTS = (1 << 13) - 1  # the access rights of Landlock version 1
LATER_RIGHTS = ((2, REFER), (3, TRUNCATE), (5, IOCTL_DEV))
READ = READ_FILE | READ_DIR
WRITE = READ | WRITE_FILE | REMOVE_DIR | REMOVE_FILE | MAKE_DIR | MAKE_REG | REFER | TRUNCATE
FILE_RIGHTS = READ_FILE | WRITE_FILE | TRUNCATE  # the rights that apply to non-directories
REFER_SINCE, TRUNCATE_SINCE = 2, 3  # the first versions with these rights
TCP, TCP_SINCE = 0b11, 4  # bind and connect
SCOPES, SCOPES_SINCE = 0b11, 6  # abstract sockets, and signals

PR_SET_SECCOMP, SECCOMP_MODE_FILTER = 22, 2
PR_SET_NO_NEW_PRIVS, PR_CAPBSET_DROP, PR_SET_PDEATHSIG = 38, 24, 1
CAPABILITY_VERSION = 0x20080522

CLONE_NEWNS, CLONE_NEWUTS, CLONE_NEWIPC = 0x0002_0000, 0x0400_0000, 0x0800_0000
CLONE_NEWUSER, CLONE_NEWNET = 0x1000_0000, 0x4000_0000
MS_REC, MS_BIND, MS_PRIVATE = 0x4000, 0x1000, 1 << 18
MS_NOSUID, MS_NODEV = 2, 4
MOUNT_SETATTR, AT_RECURSIVE, AT_FDCWD = 442, 0x8000, -100
ATTR_RDONLY, ATTR_NOSUID, ATTR_NODEV = 1, 2, 4
PIVOT_ROOT = {"x86_64": 155, "aarch64": 41}
MNT_DETACH = 2
OLD_ROOT = "/.host"  # mount point of the old root while the new one is built

PID_PLACEHOLDER = 0x5EED_F1D0  # replaced by the process's PID in a seccomp filter

# The signals with which other programs end or stop a process: SIGHUP, SIGINT, SIGQUIT, SIGKILL, SIGTERM,
# and Linux's signals for job control. A sandboxed node cannot send them, even to itself.
OUTSIDE_SIGNALS = frozenset(
    (1, 2, 3, 9, 15, *((18, 19, 20, 21, 22) if sys.platform == "linux" else ()))
)

# The ruleset that the zygote built for nodes that write no files. Each node closes its descriptor.
_read_only_ruleset: list[int] = []


class Confinement(msgspec.Struct, frozen=True):
    """The sandbox settings for a zygote's nodes. The default value restricts nothing.

    Attributes:
        namespaces: Whether the zygote gets its own user, network and IPC namespaces, and a file
            system with only `readable`, `roots` and `runs`.
        files: The mechanism that keeps each node away from the files of other nodes.
        readable: The paths of the Python installation.
        roots: The directories of the submission and the provided files.
        runs: The parent of the nodes' shared directories and disks.
        uid: The user that nodes run as if `files` is "uid".
        filters: The seccomp filters for nodes in virtual time and in real time.
        landlock: The kernel's Landlock version, or 0 if it has no Landlock.
        possible: False if these settings are already known not to work on this machine.
    """

    namespaces: bool = False
    files: Files = ""
    readable: tuple[str, ...] = ()
    roots: tuple[str, ...] = ()
    runs: str = ""
    uid: int = 0
    filters: tuple[bytes, bytes] = (b"", b"")
    landlock: int = 0
    possible: bool = True


class Filter(ctypes.Structure):
    """The C `struct sock_fprog`, which passes a seccomp filter's BPF program to the kernel."""

    _fields_ = (("length", ctypes.c_ushort), ("program", ctypes.c_char_p))


@functools.cache
def libc() -> ctypes.CDLL:
    """Load the C library with `errno` capture. The zygote does so once, before it forks."""
    return ctypes.CDLL(None, use_errno=True)


def check(result: int, what: str) -> int:
    """Return the result of a C library call, or raise `OSError` if it failed."""
    if result < 0:
        number = ctypes.get_errno()
        raise OSError(number, f"{what}: {os.strerror(number)}")
    return result


def choose(confinements: Sequence[Confinement]) -> int:
    """Return the index of the first confinement that works on this machine, or -1.

    Each one is probed in a short-lived child process. Those for which `is_second_choice` is true are
    tried last.
    """
    order = sorted(range(len(confinements)), key=lambda n: is_second_choice(confinements[n]))
    return next((n for n in order if is_supported(confinements[n])), -1)


def is_second_choice(confinement: Confinement) -> bool:
    """Return whether to try this confinement last, because it relies on Landlock version 1.

    That version cannot move files between directories, whereas per-node mounts can. This is true
    only for a confinement with namespaces, which are all that the mounts need.
    """
    old = confinement.files == "landlock" and confinement.landlock < REFER_SINCE
    return old and confinement.namespaces


def is_supported(confinement: Confinement) -> bool:
    """Return whether a process can apply this confinement and still read Python and the labs.

    If that process is killed from outside, this one exits, so that it never picks a weaker confinement.
    """
    if not confinement.possible:
        return False
    child = os.fork()
    if child == 0:
        try:
            prepare(confinement)
            confine(confinement, (confinement.runs,), virtual=True)
            for path in (*confinement.readable, *confinement.roots):
                os.listdir(path) if os.path.isdir(path) else open(path).close()
            os._exit(0)
        finally:
            os._exit(1)
    code = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    if -code in OUTSIDE_SIGNALS:
        os._exit(1)
    return code == 0


def prepare(confinement: Confinement) -> None:
    """Apply the part of the confinement that all nodes inherit from the zygote."""
    for name in ("syscall", "prctl", "capset", "getpid"):
        getattr(libc(), name, None)  # ctypes looks up each function once
    if confinement.namespaces:
        enter_namespaces()
        if confinement.files != "mounts":
            mount_files((*confinement.readable, *confinement.roots), (confinement.runs,))
        if confinement.files == "landlock":  # the mounts keep each path's directory the same
            readable = (*confinement.readable, *confinement.roots)
            _read_only_ruleset.append(create_ruleset(readable, (), confinement.landlock))
    if confinement.files:
        empty_bounding_set()


def enter_namespaces() -> None:
    """Move this process into new user, network, IPC, UTS and mount namespaces."""
    uid, gid = os.getuid(), os.getgid()
    flags = CLONE_NEWUSER | CLONE_NEWNET | CLONE_NEWIPC | CLONE_NEWUTS | CLONE_NEWNS
    check(libc().unshare(flags), "unshare")
    for name, line in (
        ("setgroups", "deny"),
        ("uid_map", f"{uid} {uid} 1"),
        ("gid_map", f"{gid} {gid} 1"),
    ):
        with open(f"/proc/self/{name}", "w") as file:
            file.write(line)


def confine(confinement: Confinement, writable: Sequence[str], virtual: bool) -> None:
    """Permanently restrict this process's file access, privileges and system calls."""
    readable = (*confinement.readable, *confinement.roots)
    match confinement.files:
        case "landlock" if _read_only_ruleset and not writable:
            apply_ruleset(_read_only_ruleset.pop())
        case "landlock":
            while _read_only_ruleset:
                os.close(_read_only_ruleset.pop())
            restrict_files(readable, writable, confinement.landlock)
        case "mounts":
            mount_files(readable, writable)
        case "uid":
            switch_user(confinement.uid)
    if confinement.files:
        drop_privileges()
    if program := confinement.filters[0 if virtual else 1]:
        install_seccomp_filter(program)


def landlock_version() -> int:
    """Return the kernel's Landlock version, or 0 if it has no Landlock."""
    if sys.platform != "linux":
        return 0  # on other systems, the number belongs to a different system call
    return max(0, int(libc().syscall(CREATE_RULESET, None, ctypes.c_size_t(0), 1)))


def restrict_files(readable: Iterable[str], writable: Iterable[str], version: int) -> None:
    """Restrict this process to the given paths with Landlock (Linux 5.13 and later)."""
    apply_ruleset(create_ruleset(readable, writable, version))


def create_ruleset(readable: Iterable[str], writable: Iterable[str], version: int) -> int:
    """Return the descriptor of a Landlock ruleset that allows only the given paths."""
    call = libc().syscall
    handled = V1_RIGHTS | sum(right for since, right in LATER_RIGHTS if version >= since)
    tcp = TCP if version >= TCP_SINCE else 0
    scopes = SCOPES if version >= SCOPES_SINCE else 0
    attributes = struct.pack("QQQ", handled, tcp, scopes)[: 24 if scopes else 16 if tcp else 8]
    ruleset = check(
        call(CREATE_RULESET, attributes, ctypes.c_size_t(len(attributes)), 0), "landlock"
    )
    for path, rights in (
        *((path, READ) for path in readable),
        *((path, WRITE) for path in writable),
        (os.devnull, READ_FILE | WRITE_FILE),
    ):
        try:
            beneath = os.open(path, os.O_PATH | os.O_CLOEXEC)
        except FileNotFoundError:
            continue
        allowed = rights & handled & (~0 if os.path.isdir(path) else FILE_RIGHTS)
        rule = struct.pack("=Qi", allowed, beneath)
        check(call(ADD_RULE, ruleset, PATH_BENEATH, rule, 0), "landlock")
        os.close(beneath)
    return ruleset


def apply_ruleset(ruleset: int) -> None:
    """Restrict this process with a Landlock ruleset, and close its descriptor."""
    set_no_new_privs()
    check(libc().syscall(RESTRICT_SELF, ruleset, 0), "landlock")
    os.close(ruleset)


def mount_files(readable: Iterable[str], writable: Iterable[str]) -> None:
    """Switch this process to a private file system that contains only the given paths."""
    mounts = [
        *((path, os.path.realpath(path), ATTR_RDONLY) for path in readable),
        *((path, os.path.realpath(path), 0) for path in (*writable, os.devnull)),
    ]
    c, top = libc(), "/tmp"  # any existing directory will do
    check(c.unshare(CLONE_NEWNS), "unshare")
    check(c.mount(None, b"/", None, MS_REC | MS_PRIVATE, None), "mount")
    check(c.mount(b"tmpfs", top.encode(), b"tmpfs", MS_NOSUID | MS_NODEV, b"size=1m"), "mount")
    os.mkdir(f"{top}{OLD_ROOT}")
    pivot = PIVOT_ROOT[os.uname().machine]
    check(c.syscall(pivot, top.encode(), f"{top}{OLD_ROOT}".encode()), "pivot_root")
    os.chdir("/")
    for path, source, attributes in mounts:
        bind_mount(OLD_ROOT + source, path, attributes)
    check(c.umount2(OLD_ROOT.encode(), MNT_DETACH), "umount")
    os.rmdir(OLD_ROOT)
    set_mount_attributes("/", ATTR_RDONLY)


def bind_mount(source: str, path: str, attributes: int) -> None:
    """Bind-mount a file or directory from the old root into the new one."""
    if not os.path.exists(source):
        return
    if os.path.isdir(source):
        os.makedirs(path, exist_ok=True)
    else:
        os.makedirs(os.path.dirname(path), exist_ok=True)
        open(path, "a").close()
    check(libc().mount(source.encode(), path.encode(), None, MS_BIND | MS_REC, None), "mount")
    no_devices = 0 if path == os.devnull else ATTR_NODEV
    set_mount_attributes(path, attributes | ATTR_NOSUID | no_devices, AT_RECURSIVE)


def set_mount_attributes(path: str, attributes: int, flags: int = 0) -> None:
    """Call `mount_setattr` (Linux 5.12 and later)."""
    data = struct.pack("QQQQ", attributes, 0, 0, 0)
    size = ctypes.c_size_t(len(data))
    check(
        libc().syscall(MOUNT_SETATTR, AT_FDCWD, path.encode(), flags, data, size), "mount_setattr"
    )


def switch_user(uid: int) -> None:
    """Switch to an unprivileged user that owns no files."""
    os.setgroups([])
    os.setresgid(uid, uid, uid)
    os.setresuid(uid, uid, uid)
    # Changing the user clears the parent-death signal.
    check(libc().prctl(PR_SET_PDEATHSIG, signal.SIGKILL), "pdeathsig")


@functools.cache
def empty_bounding_set() -> None:
    """Keep this process and its children from ever gaining a capability. It keeps those that it has."""
    for capability in range(64):
        if libc().prctl(PR_CAPBSET_DROP, capability, 0, 0, 0) < 0:
            break


def drop_privileges() -> None:
    """Drop all capabilities, whatever the user ID and whether or not there is a user namespace."""
    empty_bounding_set()
    header = struct.pack("Ii", CAPABILITY_VERSION, 0)
    check(libc().capset(header, bytes(24)), "capset")
    set_no_new_privs()


def set_no_new_privs() -> None:
    """Set `no_new_privs`, which an unprivileged process needs in order to restrict itself."""
    check(libc().prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), "no_new_privs")


def install_seccomp_filter(program: bytes) -> None:
    """Make the kernel reject every system call that the classic BPF `program` does not allow."""
    own = program.replace(struct.pack("I", PID_PLACEHOLDER), struct.pack("I", real_pid()))
    filter_ = Filter(len(own) // 8, own)
    check(libc().prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, ctypes.byref(filter_)), "seccomp")


def real_pid() -> int:
    """Return the actual PID, even if `os.getpid` has been patched."""
    return int(libc().getpid())
