"""A kernel manager that does not compete for TCP ports.

Jupyter picks five free ports, releases them, and starts a kernel that binds them seconds later. The
kernel dies if another process, such as the kernel of another chapter, has taken one in between.
"""

from __future__ import annotations

import os
import secrets
import tempfile
from pathlib import Path
from typing import Any

from jupyter_client.manager import AsyncKernelManager

_MAX_PREFIX = 100  # bytes; Jupyter appends two, and macOS limits a socket's path to 103


def socket_options() -> dict[str, str]:
    """Return the settings that give one kernel Unix sockets, or none where it must use TCP."""
    prefix = Path(tempfile.gettempdir(), f"kernel-{secrets.token_hex(8)}")
    if os.name != "posix" or len(bytes(prefix)) > _MAX_PREFIX:
        return {}
    return {"transport": "ipc", "ip": str(prefix)}


class UnixSocketKernelManager(AsyncKernelManager):
    """A manager whose kernel listens on Unix sockets, where possible."""

    def __init__(self, **options: Any) -> None:
        super().__init__(**socket_options(), **options)
