"""The identity file, which records the server name, peers and `--sharded` mode of a data directory."""

from __future__ import annotations

from binascii import crc32
from collections.abc import Mapping
from pathlib import Path

import msgspec

from autograder.base.atomic_files import replace_file
from autograder.services.store.errors import DirectoryDamaged, DirectoryRejected
from labs.node.hosts.tcp import Address

FILE = "store.identity"
FORMAT = 1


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


class _Version(msgspec.Struct):
    format: int


class _Stored(_Version):
    identity: Identity
    checksum: int


def format_peers(peers: Mapping[str, Address]) -> str:
    """Format addresses as the value of `--peers`."""
    return ",".join(
        f"{name}=[{host}]:{port}" if ":" in host else f"{name}={host}:{port}"
        for name, (host, port) in peers.items()
    )


def read_identity(directory: Path) -> Identity | None:
    """Return the directory's identity, or None if it has none yet."""
    try:
        data = (directory / FILE).read_bytes()
        version = msgspec.json.decode(data, type=_Version).format
        if version > FORMAT:
            raise DirectoryRejected(
                f"{directory / FILE} has format {version}, but this version reads formats up to "
                f"{FORMAT}. Upgrade the autograder. If no later version has used the directory, this "
                "file is damaged: delete it, and start the server with its original arguments. "
                "Nothing was changed."
            )
        stored = msgspec.json.decode(data, type=_Stored)
    except FileNotFoundError:
        return None
    except (msgspec.DecodeError, UnicodeDecodeError) as error:
        raise DirectoryDamaged(f"{FILE} cannot be parsed ({error})") from None
    if stored != _seal(stored.identity):
        raise DirectoryDamaged(f"{FILE} does not match its checksum")
    return stored.identity


def write_identity(directory: Path, identity: Identity) -> None:
    """Store the identity atomically and durably."""
    replace_file(directory / FILE, msgspec.json.encode(_seal(identity)) + b"\n", durable=True)


def _seal(identity: Identity) -> _Stored:
    return _Stored(FORMAT, identity, crc32(msgspec.json.encode(identity)))
