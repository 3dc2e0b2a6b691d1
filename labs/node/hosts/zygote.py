"""The zygote: a process with preloaded modules, from which nodes are forked.

It imports provided code but never a student's (see `preload`). It forks on request and retains nothing
about its children except their PIDs, so the thousandth child starts with the same heap as the first.

Only the cluster's process holds the other end of its socket. The cluster first sends a `ZygoteConfig`
in a frame. After that, fixed-size requests and answers alternate.
"""

from __future__ import annotations

import ctypes
import os
import signal
import socket
import struct
import sys
from contextlib import suppress

import msgspec

from labs.node.hosts import limits
from labs.node.hosts.confinement import Confinement, choose, libc, prepare, switch_user
from labs.node.hosts.control import Channel, ChannelClosed
from labs.node.hosts.preload import ProvidedFiles, preload_modules

SPAWN, END, EXAMINE, LIMIT = b"S", b"E", b"X", b"L"
REQUEST = struct.Struct("<cii")  # command, PID or CPU number, file size limit in bytes
ANSWER = struct.Struct("<i")  # PID or wait status; -1 on failure
CANNOT_FORK = -2  # the first answer, in place of a confinement's index, if none could be probed


class ZygoteConfig(msgspec.Struct):
    """The confinements to try, in order of preference, and the provided files."""

    confinements: list[Confinement]
    given: ProvidedFiles


decode_config = msgspec.json.Decoder(ZygoteConfig).decode

_CHILD_MAIN = "labs.node.hosts.child_main"  # imported by `preload_modules`
_HEAP_BLOCK = 16 << 10  # bytes
_USUAL_FREE_BLOCKS = 32  # about the free heap of a zygote with cached bytecode
_MAX_BLOCKS = 1024
PR_SET_PDEATHSIG = 1
PR_SET_THP_DISABLE = 41


def die_with_parent() -> bool:
    """Ask the kernel to kill this process when its parent exits. Return False if unsupported."""
    try:
        return bool(libc().prctl(PR_SET_PDEATHSIG, signal.SIGKILL) == 0)
    except (OSError, AttributeError):
        return False


def disable_huge_pages() -> None:
    """Disable transparent huge pages, which many kernels enable and which hide freed memory."""
    try:
        libc().prctl(PR_SET_THP_DISABLE, *map(ctypes.c_ulong, (1, 0, 0, 0)))
    except (OSError, AttributeError):
        pass


def fill_free_heap() -> None:
    """Occupy the heap's free space beyond the usual amount, because a leak could grow there unmeasured.

    Without cached bytecode, compiling the preloaded modules leaves 1.6 MB free. Returning those pages
    to the system would be wrong too: a node's temporary objects would touch them, and count as growth.
    """
    if sys.platform != "linux":
        return
    malloc, sbrk, free = libc().malloc, libc().sbrk, libc().free
    malloc.restype = sbrk.restype = ctypes.c_size_t
    end = sbrk(ctypes.c_ssize_t(0))
    blocks = [malloc(_HEAP_BLOCK)]
    while blocks[-1] < end and len(blocks) < _MAX_BLOCKS:
        blocks.append(malloc(_HEAP_BLOCK))
    for block in blocks[-_USUAL_FREE_BLOCKS:]:
        free(ctypes.c_void_p(block))


def raise_oom_score() -> None:
    """Make the kernel kill a node instead of the autograder if the machine runs out of memory."""
    try:
        with open("/proc/self/oom_score_adj", "w") as file:
            file.write("1000")
    except OSError:
        pass


def serve(link: socket.socket, confinement: Confinement, nodes: set[int] | None) -> None:
    """Handle requests until the cluster disconnects. `nodes` tracks the running children's PIDs."""
    request = bytearray(REQUEST.size)
    space = socket.CMSG_SPACE(3 * 4)  # for the three descriptors that come with a request
    while True:
        try:
            read, ancillary, _, _ = link.recvmsg_into([request], space, socket.MSG_WAITALL)
        except ConnectionResetError:  # the cluster exited while we were answering
            return
        if read < len(request):
            return
        command, number, size = REQUEST.unpack(request)
        if command == SPAWN:
            child = spawn(link, ancillary, number, confinement)
            if nodes is not None and child > 0:
                nodes.add(child)
            link.send(ANSWER.pack(child))
        elif command == LIMIT:
            link.send(ANSWER.pack(limit_file_size(number, size, confinement)))
        else:
            link.send(ANSWER.pack(examine(number) if command == EXAMINE else kill_and_reap(number)))
            if nodes is not None:
                nodes.discard(number)


def spawn(
    link: socket.socket,
    ancillary: list[tuple[int, int, bytes]],
    processor: int,
    confinement: Confinement,
) -> int:
    """Fork a node that uses the descriptors in `ancillary`. Return its PID, or -1 on failure."""
    control, incoming, output = struct.unpack("iii", ancillary[0][2])
    try:
        child = os.fork()
    except OSError:
        child = -1
    if child == 0:
        link.close()
        run_child(control, incoming, output, processor, confinement)
    for descriptor in (control, incoming, output):
        os.close(descriptor)
    return child


def run_child(
    control: int, incoming: int, output: int, processor: int, confinement: Confinement
) -> None:
    """Run the node in the forked child. This function never returns."""
    try:
        os.setpgid(0, 0)
        # a KeyboardInterrupt would look like the program's own exception
        signal.signal(signal.SIGINT, signal.SIG_DFL)
        # this signal kills the node after a torn write
        signal.signal(signal.SIGXFSZ, signal.SIG_DFL)
        die_with_parent()
        if processor >= 0:
            os.sched_setaffinity(0, {processor})
        os.dup2(output, 1)
        os.dup2(output, 2)
        os.close(output)
        # opened here: a shared descriptor shares its flags
        os.dup2(os.open(os.devnull, os.O_RDWR), 0)
        child_main = sys.modules[_CHILD_MAIN]
        channel = Channel(socket.socket(fileno=control), socket.socket(fileno=incoming))
        child_main.main(channel, confinement)
    finally:
        os._exit(0)


def limit_file_size(pid: int, size: int, confinement: Confinement) -> int:
    """Make the kernel kill a node when it writes past `size`. Return 0 on success.

    In some containers even root cannot set the limits of another user's process, so a child switches to
    the node's user first. On systems without `prlimit`, such as macOS, the node limits itself (see
    `Resume.file_size`).
    """
    import resource  # only POSIX has it

    if not hasattr(resource, "prlimit"):
        return 0
    try:
        child = os.fork()
    except OSError:
        return -1
    if child == 0:
        try:
            if confinement.files == "uid":
                switch_user(confinement.uid)
            resource.prlimit(pid, resource.RLIMIT_FSIZE, (size, size))
            os._exit(0)
        finally:
            os._exit(1)
    return os.waitpid(child, 0)[1]


def kill_and_reap(pid: int) -> int:
    """Kill a child and its process group, reap it, and return its wait status."""
    for kill in (os.killpg, os.kill):  # a new child may not lead its own group yet
        try:
            kill(pid, signal.SIGKILL)
        except (ProcessLookupError, PermissionError):
            pass
    try:
        return os.waitpid(pid, 0)[1]
    except ChildProcessError:
        return -1


def examine(pid: int) -> int:
    """End a child that has closed its channel, and return its wait status from before that.

    Killing it first would hide whether someone else had. So it is stopped instead, which has no effect
    on a dying process. The status of a stopped process therefore means that it was still alive.
    """
    with suppress(ProcessLookupError, PermissionError):  # some systems cannot signal a zombie
        os.kill(pid, signal.SIGSTOP)
    _, status, usage = os.wait4(pid, os.WUNTRACED)
    if os.WIFSTOPPED(status):
        kill_and_reap(pid)
        return status
    with suppress(ProcessLookupError, PermissionError):
        os.killpg(pid, signal.SIGKILL)
    # The kernel sends SIGKILL to a process that ignores SIGXCPU.
    is_over_limit = status == signal.SIGKILL and usage.ru_utime + usage.ru_stime >= limits.CPU
    return signal.SIGXCPU if is_over_limit else status


def main() -> None:
    """Run the zygote: `python -m labs.node.hosts.zygote DESCRIPTOR`."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # on Ctrl-C, the cluster closes the link
    # If the kernel cannot kill orphaned nodes, as on macOS, the zygote kills them when it exits.
    nodes: set[int] | None = None if die_with_parent() else set()
    disable_huge_pages()
    raise_oom_score()
    link = socket.socket(fileno=int(sys.argv[1]))
    link.setblocking(True)
    try:
        config = decode_config(Channel(link).receive())
        confinements = config.confinements
        preload_modules(config.given)
        try:
            chosen = choose(confinements)
        except BlockingIOError:
            link.send(ANSWER.pack(CANNOT_FORK))
            os._exit(1)
        if chosen >= 0:
            prepare(confinements[chosen])
        sys.modules[_CHILD_MAIN].prepare_zygote()
        fill_free_heap()
        link.send(ANSWER.pack(chosen))
    except (BrokenPipeError, ChannelClosed):  # the cluster has exited
        link.close()
        return
    try:
        serve(link, confinements[chosen], nodes)
    except BrokenPipeError:  # as above
        pass
    finally:
        for node in nodes or ():
            kill_and_reap(node)
    os._exit(0)  # there is nothing to flush, and finalizing every module is slow


if __name__ == "__main__":
    main()
