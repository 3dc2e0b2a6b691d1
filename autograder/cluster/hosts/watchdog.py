"""The watchdog, which decides whether a slow step is the node's fault or the machine's."""

from __future__ import annotations

import time

from autograder.cluster.errors import MachineFault

CPU_LIMIT = 5.0  # CPU seconds that one step may use
IDLE_LIMIT = 2.0  # seconds that one step may block on anything but the control channel
REAL_TIME_LIMIT = 120.0  # real seconds after which a slow step is the machine's fault
BUSY_STATES = ("running", "disk-sleep", "waking")  # psutil's names; includes waiting for a CPU
_STOPPED_STATES = ("stopped", "tracing-stop")
_MAX_INTERVAL = 1.0  # seconds; a longer time between two checks means that the grader was suspended


def is_stopped(pid: int) -> bool:
    """Return whether a process is suspended, as by SIGSTOP."""
    import psutil  # unavailable in a browser

    try:
        return psutil.Process(pid).status() in _STOPPED_STATES
    except psutil.NoSuchProcess:
        return False


class Watchdog:
    """A monitor of the CPU use of a node that is late to respond, which detects if it is stuck."""

    def __init__(self, pid: int) -> None:
        import psutil  # unavailable in a browser

        self._process = psutil.Process(pid)
        self._began = self._last_check = self._last_busy = time.monotonic()
        self._cpu_at_start = self._last_cpu = self._cpu()
        self.exceeded_cpu_limit = False
        self.was_stopped = False  # at some time since it was last busy

    def _cpu(self) -> float:
        times = self._process.cpu_times()
        return float(times.user + times.system)

    def problem(self) -> str | None:
        """Return a description of the limit that the node has exceeded, or None.

        Raises:
            MachineFault: If the step is within its limits but exceeds `REAL_TIME_LIMIT`.
        """
        now, cpu, status = time.monotonic(), self._cpu(), self._process.status()
        self._last_busy += max(0.0, now - self._last_check - _MAX_INTERVAL)
        self._last_check = now
        if cpu > self._last_cpu or status in BUSY_STATES:
            self._last_busy, self._last_cpu, self.was_stopped = now, cpu, False
        self.was_stopped |= status in _STOPPED_STATES
        if cpu - self._cpu_at_start > CPU_LIMIT:
            self.exceeded_cpu_limit = True
            return (
                f"computed for over {CPU_LIMIT:g} s without yielding: "
                "it is in an infinite loop, or needs an await"
            )
        if now - self._last_busy > IDLE_LIMIT:
            return (
                f"blocked for over {IDLE_LIMIT:g} s outside the event loop: "
                "use await instead of a blocking call"
            )
        if now - self._began > REAL_TIME_LIMIT:
            raise MachineFault(f"a step took over {REAL_TIME_LIMIT:g} s: the machine is too busy")
        return None
