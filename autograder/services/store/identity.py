"""The identity file, which records the server name, peers and `--sharded` mode of a data directory."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

import msgspec

from autograder.services.store.errors import DirectoryRejected
from autograder.services.store.sealed_file import SealedFile
from labs.node.hosts.tcp import Address

FILE = "store.identity"


class Identity(msgspec.Struct, frozen=True):
    """The arguments of `store serve` that must stay the same from one start to the next."""

    name: str
    peers: dict[str, Address]
    sharded: bool

    def check(self, requested: Identity, directory: Path, new_addresses: bool = False) -> None:
        """Raise `DirectoryRejected` if the `requested` name, peers or mode differ from the stored ones.

        `new_addresses` allows the same peers to have different addresses.
        """
        group = f"{directory} belongs to the group {format_peers(self.peers)}"
        given = f"--peers is {format_peers(requested.peers)}"
        if requested.name != self.name:
            problem = f"{directory} belongs to server {self.name}, but --id is {requested.name}."
        elif requested.peers.keys() != self.peers.keys():
            problem = f"{group}, but {given}. A group's members cannot change."
        elif requested.peers != self.peers and not new_addresses:
            problem = f"{group}, but {given}. If the same servers have moved, add --new-addresses."
        elif requested.sharded != self.sharded:
            how = "with" if self.sharded else "without"
            problem = (
                f"{directory} was first started {how} --sharded, and must be started {how} it."
            )
        else:
            return
        raise DirectoryRejected(f"{problem} Nothing was changed.")


_STORED = SealedFile(
    FILE,
    "identity",
    Identity,
    format=1,
    remedy="delete it, and start the server with its original arguments",
)


def format_peers(peers: Mapping[str, Address]) -> str:
    """Format addresses as the value of `--peers`."""
    return ",".join(
        f"{name}=[{host}]:{port}" if ":" in host else f"{name}={host}:{port}"
        for name, (host, port) in peers.items()
    )


def read_identity(directory: Path) -> Identity | None:
    """Return the directory's identity, or None if it has none yet."""
    return _STORED.read(directory)


def write_identity(directory: Path, identity: Identity) -> None:
    """Store the identity atomically and durably."""
    _STORED.write(directory, identity)
