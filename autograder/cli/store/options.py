"""Options shared by the `autograder store` commands."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import click

from autograder.base.catalog import LABS
from autograder.cli.options import (
    directory_option,
    option_with_default,
    solution_dir,
    solution_dir_option,
)
from autograder.cli.runtime import InputError, parse_address
from labs.node.hosts.tcp import Address

_DEFAULT_PEERS = "n1=127.0.0.1:7101,n2=127.0.0.1:7102,n3=127.0.0.1:7103"


class Peers(click.ParamType):  # type: ignore[type-arg]  # generic only since click 8.4
    """A comma-separated list of servers, each written as `NAME=HOST:PORT`."""

    name = "n1=HOST:PORT,n2=..."

    def convert(
        self, value: Any, parameter: click.Parameter | None, context: click.Context | None
    ) -> dict[str, Address]:
        """See `click.ParamType.convert`."""
        if isinstance(value, dict):
            return value
        peers: dict[str, Address] = {}
        for entry in filter(None, (part.strip() for part in value.split(","))):
            name, equals, address = entry.partition("=")
            if not equals or not name.isidentifier() or name in peers:
                raise InputError(f"{entry!r:.80} is not a valid NAME=HOST:PORT, or repeats a name")
            peers[name] = parse_address(address)
        if len(set(peers.values())) < len(peers) or not peers:
            raise InputError("--peers must list each server once, with a distinct address")
        return peers


def check_member(name: str, peers: dict[str, Address]) -> None:
    """Reject a server name that is not in `--peers`."""
    if name not in peers:
        raise InputError(f"{name!r:.40} is not in --peers, which lists {', '.join(peers)}")


def store_dir(root: Path | None, sharded: bool) -> Path:
    """See `solution_dir`. Clients decide by the same labs as servers, so that both run one solution."""
    labs = ("raft", "replicated", "shards") if sharded else ("raft", "replicated")
    return solution_dir(root, [file for lab in labs for file in LABS[lab].files])


id_option = click.option("--id", "name", required=True, help="This server's name in --peers.")
folder_option = directory_option(
    "--folder", "store-data", "The server keeps its data in FOLDER/ID."
)
group_commit_option = click.option(
    "--group-commit/--no-group-commit",
    default=True,
    show_default=True,
    help="Let concurrent operations share an fsync, or perform each fsync of the solution at once.",
)
new_addresses_option = click.option(
    "--new-addresses",
    is_flag=True,
    help="Accept and remember new addresses in --peers for the same servers.",
)
root_option = solution_dir_option("server, Raft and clerk")
sharded_option = click.option(
    "--sharded",
    is_flag=True,
    help="Use a sharded store. --peers is then the group that stores the configuration.",
)
peers_option = option_with_default("--peers", Peers(), _DEFAULT_PEERS, "All servers of the group.")
