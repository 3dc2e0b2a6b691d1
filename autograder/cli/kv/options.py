"""Options and helpers shared by the `autograder kv` commands."""

from __future__ import annotations

from contextlib import AbstractContextManager

from autograder.cli.options import solution_dir_option
from autograder.cli.runtime import input_errors
from autograder.services.kv.solution import LoadError

DEFAULT_ADDRESS = "127.0.0.1:6824"

root_option = solution_dir_option("server, clerk and backends")


def load_errors() -> AbstractContextManager[None]:
    """Report a solution that cannot be loaded as invalid input."""
    return input_errors(LoadError)


def format_address(host: str, port: int) -> str:
    """Format `HOST:PORT`, with brackets around an IPv6 address."""
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"
