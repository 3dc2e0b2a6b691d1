"""The entry point of a process forked by the zygote: enter the sandbox, load the node and run it."""

from __future__ import annotations

import faulthandler
import os
import signal
import sys
import warnings
from typing import Any, cast

from labs.node.hosts import (
    code_cache,
    control,
    determinism,
    landlock_compat,
    limits,
    load,
    node_logging,
    portable,
    torn_writes,
)
from labs.node.hosts.confinement import Confinement, confine
from labs.node.hosts.control import (
    Channel,
    Ended,
    Start,
)
from labs.node.hosts.process import build
from labs.node.hosts.real_time_process import WallProcess
from labs.node.hosts.virtual_loop import forbidden, running
from labs.node.hosts.virtual_process import VirtualProcess

_this_node: list[VirtualProcess | WallProcess] = []  # empty in the zygote
_real_time: list[node_logging.Patch] = []  # the patches that undo those for virtual time


def prepare_zygote() -> None:
    """Set up the interpreter for nodes in virtual time. Doing it in each node would cost a millisecond."""
    process = determinism.proxy(lambda: _this_node[0])

    def patch_once(module: object, name: str, value: object) -> None:
        setattr(module, name, determinism.like_builtin(module, value))

    def patch_for_virtual_time(module: object, name: str, value: object) -> None:
        _real_time.insert(0, (module, name, getattr(module, name)))
        patch_once(module, name, value)

    determinism.install(process, patch_once)
    determinism.patch_clocks(process, patch_for_virtual_time)
    determinism.forbid_threads(patch_for_virtual_time)
    for patch in node_logging.clock_patches(lambda: _this_node[0].now() + process.jump):
        patch_for_virtual_time(*patch)
    determinism.forbid_interactive_calls()
    sys.breakpointhook = forbidden("breakpoint() needs a terminal. Run the test with --host inline")
    torn_writes.install()
    warnings.simplefilter("default")
    sys.set_coroutine_origin_tracking_depth(1)


def main(channel: Channel, confinement: Confinement) -> None:
    """Run one program in this process and report its exit code."""
    start = control.decode_start(channel.receive())
    if not _enter_sandbox(channel, start, confinement):
        return
    if not start.virtual:
        node_logging.apply(_real_time)
    kind = VirtualProcess if start.virtual else WallProcess
    process = kind(channel, start)
    sys.stdout, sys.stderr = cast(Any, process.streams)
    code = run(process, start, confinement)
    for stream in process.streams:
        stream.finish()
    channel.send(control.encode(process.take_report(Ended(code))))


def _enter_sandbox(channel: Channel, start: Start, confinement: Confinement) -> bool:
    """Apply the limits and the sandbox, report success or the error, and return whether it worked.

    This report is the first frame and is sent before any student code runs, so it cannot be forged.
    """
    try:
        limits.apply_limits(limits.CPU_WHILE_RECORDED if start.recorded else limits.CPU)
        confine(confinement, _writable_directories(start), start.virtual)
        os.chdir(start.folder if start.shares else "/")
    except Exception as error:
        channel.send(f"{type(error).__name__}: {error}".encode())
        return False
    channel.send(control.CONFINED)
    return True


def _writable_directories(start: Start) -> tuple[str, ...]:
    return (start.folder,) if start.shares else ()


def run(process: VirtualProcess | WallProcess, start: Start, confinement: Confinement) -> int:
    """Set up the process, load and run the program, and return its exit code."""
    faulthandler.register(signal.SIGUSR1, file=2, all_threads=False)
    _install_patches(process, start, confinement)
    _configure_output(process, start)
    try:
        with running(process.loop):
            if start.precompile:
                load.prepare([start.root], start.given, start.own)
                process.channel.send(code_cache.record(start.precompile))
                return 0
            if start.code:
                code_cache.install(start.code)
            node_logging.apply(portable.patches(start, process.roots))
            node = build(process, start)
        return process.serve(node)
    except BaseException as problem:
        return process.exit_code(problem)


def _configure_output(process: VirtualProcess | WallProcess, start: Start) -> None:
    """Set up `logging`, and let the cluster fetch the output of a step that never ends."""
    if start.log_level is not None:
        node_logging.apply(node_logging.private_loggers(sys.stderr, start.log_level))
    if start.virtual and start.output > limits.OUTPUT:
        signal.signal(
            signal.SIGUSR2,
            lambda *_: process.channel.send(control.encode(process.take_report(None))),
        )


def _install_patches(
    process: VirtualProcess | WallProcess, start: Start, confinement: Confinement
) -> None:
    """Connect the zygote's patches to this node, and put file operations under the cluster's control."""
    _this_node.append(process)
    unwatched = determinism.install_audit_hook(process, start.folder, start.virtual)
    if confinement.files == "landlock":
        landlock_compat.install(confinement.landlock, unwatched)
