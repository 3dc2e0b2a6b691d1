"""`autograder store recover`: rebuild a server's data directory from its group."""

from __future__ import annotations

import asyncio
from pathlib import Path

import click

from autograder.cli.options import Number, option_with_default
from autograder.cli.runtime import InputError, RunError
from autograder.cli.store.options import (
    check_member,
    folder_option,
    id_option,
    new_addresses_option,
    peers_option,
)
from autograder.services.store.client import run_client
from autograder.services.store.directory import locked
from autograder.services.store.errors import DirectoryRejected
from autograder.services.store.recovery import RecoveryFailed, fetch, install
from labs.node.hosts.tcp import Address


@click.command()
@peers_option
@id_option
@folder_option
@new_addresses_option
@click.option(
    "--stopped",
    multiple=True,
    metavar="NAME",
    help="Another server whose process you know is not running. Can be repeated.",
)
@option_with_default(
    "--timeout", Number(0, 86_400, min_open=True), 10.0, "Seconds to wait for a leader."
)
def recover(
    peers: dict[str, Address],
    name: str,
    folder: Path,
    new_addresses: bool,
    stopped: tuple[str, ...],
    timeout: float,
) -> None:
    """Rebuild a damaged or lost data directory from the leader.

    Stop the damaged server, keep the others running, and pass the --id, --peers and --folder that you
    pass to `serve`. The old files are moved to a directory next to the server's. Then start the server
    as usual.

    Never start a server on a backup instead. It would forget votes and acknowledged entries, and the
    group could lose writes.

    Exit codes: 0 recovered, 1 no safe copy was available or it could not be written, 2 invalid arguments.
    """
    for each in (name, *stopped):
        check_member(each, peers)
    if len(peers) < 3:
        raise InputError("recovery needs a majority without this server, so at least three servers")
    directory = folder / name
    try:
        with locked(directory):
            copy = asyncio.run(
                run_client(peers, lambda node: fetch(node, name, peers, stopped, timeout))
            )
            backup = install(directory, name, peers, copy, new_addresses)
    except DirectoryRejected as error:
        raise InputError(str(error)) from None
    except RecoveryFailed as error:
        raise RunError(f"cannot recover {name}: {error}. Nothing was changed.") from None
    except OSError as error:
        raise RunError(f"cannot write {directory}: {error.strerror}. Fix that and retry.") from None
    click.echo(f"Recovered {directory} from {copy.source.name}, the leader of term {copy.term}.")
    if backup is not None:
        click.echo(f"The old files are in {backup}.")
    click.echo(f"You can start {name} now.")
