"""Options and helpers shared by the `autograder kv` commands."""

from __future__ import annotations

from contextlib import AbstractContextManager

from autograder.base.catalog import LABS
from autograder.cli.options import solution_dir_option
from autograder.cli.runtime import input_errors
from autograder.services.kv.solution import LoadError

DEFAULT_ADDRESS = "127.0.0.1:6824"
CLERK_FILE = "kv/clerk.py"

root_option = solution_dir_option("server, clerk and backends")


def server_files(storage: str | None) -> tuple[str, ...]:
    """Return the student's files that a server may run, for a value of `--storage`."""
    if storage is None:
        return ("kv/server.py",)
    return () if storage in ("memory", "lmdb") else LABS["storage"].files


def load_errors() -> AbstractContextManager[None]:
    """Report a solution that cannot be loaded as invalid input."""
    return input_errors(LoadError)


def format_address(host: str, port: int) -> str:
    """Format `HOST:PORT`, with brackets around an IPv6 address."""
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"
