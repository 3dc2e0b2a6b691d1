"""Starting of programs without address space randomization.

Object addresses decide the order of some sets, so a run can be repeated only if they are fixed.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress

from labs.node.hosts.confinement import libc

_ADDR_NO_RANDOMIZE = 0x0040000
_QUERY = 0xFFFFFFFF


@contextmanager
def fixed_addresses() -> Iterator[None]:
    """Give fixed addresses to the programs that the block starts. Other threads are unaffected."""
    with ExitStack() as undo:
        with suppress(OSError, AttributeError):  # only Linux has the call
            personality = libc().personality
            before = personality(_QUERY)
            personality(before | _ADDR_NO_RANDOMIZE)
            undo.callback(personality, before)
        yield
