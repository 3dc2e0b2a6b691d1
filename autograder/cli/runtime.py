"""Errors, address parsing and signal handling that several commands share."""

from __future__ import annotations

import signal
import socket
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import NoReturn

import click

from labs.node.hosts.tcp import Address, listen


class InputError(click.ClickException):
    """An argument or an input file is invalid."""

    exit_code = 2


class RunError(click.ClickException):
    """The command started its work, but failed."""

    exit_code = 1


@contextmanager
def input_errors(*kinds: type[Exception], writing: Path | None = None) -> Iterator[None]:
    """Report these exceptions as an `InputError`, and also a failure to write the given path."""
    try:
        yield
    except kinds as error:
        raise InputError(str(error)) from None
    except OSError as error:
        if writing is None:
            raise
        raise InputError(f"{writing} cannot be written: {error.strerror}.") from None


def parse_address(place: str) -> Address:
    """Parse `HOST:PORT`, or raise `InputError`. An empty host means all interfaces."""
    host, colon, port = place.rpartition(":")
    is_port = port.isdecimal() and len(port) <= 5 and int(port) <= 65535
    if not colon or not is_port or not _is_valid_host(host):
        raise InputError(f"{place!r:.80} is not a valid HOST:PORT, such as 127.0.0.1:6824")
    return host.strip("[]") or "0.0.0.0", int(port)


def _is_valid_host(name: str) -> bool:
    """Return whether the `socket` module can encode a host name."""
    try:
        name.encode("idna")
    except UnicodeError:
        return False
    return True


def open_listener(place: str) -> socket.socket:
    """Return a socket that listens on `HOST:PORT`, or raise `InputError`."""
    try:
        return listen(parse_address(place))
    except OSError as error:
        raise InputError(f"cannot listen on {place}: {error.strerror or error}") from None


@contextmanager
def interruptible() -> Iterator[None]:
    """Make Ctrl-C and SIGTERM raise `SystemExit` immediately, so that cleanup code runs.

    By default, asyncio acts on Ctrl-C only at the next `await`, which a CPU-bound node never reaches.
    """

    def interrupt(number: int, frame: object) -> NoReturn:
        raise SystemExit(128 + number)

    signals = (signal.SIGINT, signal.SIGTERM)
    previous = [signal.signal(number, interrupt) for number in signals]
    try:
        yield
    except SystemExit as error:
        if isinstance(error.code, int) and error.code - 128 in signals:
            click.echo("interrupted", err=True)
        raise
    finally:
        for number, handler in zip(signals, previous, strict=True):
            signal.signal(number, handler)
