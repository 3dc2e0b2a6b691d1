"""Patches with which a program's run does not depend on the hashes of the Python that runs it.

A game is played in a browser or a notebook, and its saved test runs under pytest on any host. All of
them must give the same run, so a game's nodes get these patches. The nodes of a suite's test do not,
because a program that relies on the order of a set should fail there.
"""

from __future__ import annotations

import builtins
import sys
from collections.abc import Callable
from hashlib import blake2b
from types import CodeType, FrameType

from labs.node.hosts.control import Start
from labs.node.hosts.error_reports import Roots
from labs.node.hosts.load import SourceOnlyLoader
from labs.node.hosts.node_logging import Patch
from labs.node.hosts.set_order import compile_in_order

_real_hash, _real_id = hash, id


def patches(start: Start, roots: Roots) -> list[Patch]:
    """Return the patches that sort a node's sets and salt its calls of `hash`, if it is to have them."""
    if (salt := start.portable_salt) is None:
        return []
    compiler = SourceOnlyLoader.compiler
    numbered: dict[int, tuple[int, object]] = {}  # it keeps the objects, so no address is reused

    def compile_program(source: str | bytes, filename: str) -> CodeType:
        code = compiler(source, filename)  # with the usual errors and warnings
        return compile_in_order(source, filename) if roots.own(filename) else code

    def number_of(thing: object) -> int:
        return numbered.setdefault(_real_id(thing), (len(numbered), thing))[0]

    def portable_hash(value: object) -> int:
        is_salted = is_program_call(sys._getframe(1), roots)
        return salted_hash(value, salt, number_of) if is_salted else _real_hash(value)

    return [(SourceOnlyLoader, "compiler", compile_program), (builtins, "hash", portable_hash)]


def is_program_call(caller: FrameType, roots: Roots) -> bool:
    """Return whether the program calls, outside a `__hash__`, which must agree with dictionaries."""
    code = caller.f_code
    return roots.own(code.co_filename) and code.co_name != "__hash__"


def salted_hash(value: object, salt: int, number_of: Callable[[object], int]) -> int:
    """Hash text differently for each salt, as separate processes do, and an object by its number."""
    if value is None:
        return 0
    if type(value).__hash__ is object.__hash__:  # derived from its address
        return number_of(value)
    if isinstance(value, tuple):
        value = repr([salted_hash(item, salt, number_of) for item in value])
    if isinstance(value, str):
        value = value.encode(errors="surrogatepass")
    if isinstance(value, bytes) and value:
        return int.from_bytes(blake2b(value, digest_size=8, salt=bytes([salt])).digest())
    return _real_hash(value)
