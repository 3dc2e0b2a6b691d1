"""The member list, which records the data directory with which each server takes part in its group.

Raft assumes that a server never forgets its votes and its log. A server that starts on the wrong
directory has forgotten both, and cannot tell that from its first start. Its peers can: every
directory gets a unique ID, and every server stores the IDs that it has learned. `admission` exchanges
the lists, and this module has the rules and the file.
"""

from __future__ import annotations

import secrets
import time
from collections.abc import Collection, Iterable, Mapping
from pathlib import Path
from typing import NamedTuple

from autograder.services.store.sealed_file import SealedFile

FILE = "store.members"


class Member(NamedTuple):
    """A data directory's ID, and how often it was recovered. A recovery outdates all earlier copies."""

    id: str
    recoveries: int = 0


Members = dict[str, Member]  # by the server's name


def new_member() -> Member:
    """Return the entry of a new directory. IDs sort by age."""
    return Member(f"{time.time_ns():016x}-{secrets.token_hex(8)}")


def implied_members(names: Iterable[str]) -> Members:
    """Return the list of a server from a release without lists. Any of its peers may have data."""
    return dict.fromkeys(names, Member(""))


def after_recovery(members: Members, name: str) -> Members:
    """Return the list for the server `name` when it is rebuilt from a leader with this list."""
    lost = members.get(name) or new_member()
    return members | {name: Member(lost.id, lost.recoveries + 1)}


def disputed(ours: Members, theirs: Members) -> list[str]:
    """Return the servers for which two lists have different IDs.

    A server that has exchanged Raft messages lists a majority, and any two majorities overlap. Two
    stores with the same names and addresses therefore always have a dispute.
    """
    return [name for name in ours if name in theirs and ours[name].id != theirs[name].id]


def merged(ours: Members, theirs: Members) -> Members:
    """Combine two lists that have no dispute."""
    return theirs | {name: max(member, theirs.get(name, member)) for name, member in ours.items()}


def is_replaced(name: str, ours: Members, peer: str, theirs: Members) -> bool:
    """Return whether a peer's list shows that the server `name` runs on the wrong directory.

    Of two directories, the later one is taken for the mistake. A peer that is itself on the wrong
    directory proves nothing, or one stray server could stop a healthy group. Neither choice affects
    safety, because servers with a dispute never exchange Raft messages.
    """
    if name not in theirs or peer in disputed(ours, theirs):
        return False
    own, known = ours.get(name), theirs[name]
    if own is None:
        return True
    return own.recoveries < known.recoveries if own.id == known.id else own.id > known.id


def is_first_start(peers: Collection[str], lists: Mapping[str, Members], waited: bool) -> bool:
    """Return whether an empty server is new, given the lists of some peers, of which none names it.

    A server exchanges Raft messages only once a majority lists it, so any majority of servers with
    lists includes one that would know it. A new group has no lists yet. It starts with a mere majority,
    but only after it has `waited` for the other servers, which may know better.
    """
    majority = (len(peers) + 1) // 2 + 1
    if len(lists) == len(peers) or sum(map(bool, lists.values())) >= majority:
        return True
    has_begun = any(len(members) >= majority for members in lists.values())
    return waited and not has_begun and len(lists) + 1 >= majority


# ---- the file ------------------------------------------------------------------------------------


_STORED = SealedFile(
    FILE, "members", Members, format=1, remedy="see `autograder store recover --help`"
)


def read_members(directory: Path, names: Iterable[str]) -> Members:
    """Return the list of a directory in a group of these servers. It is empty if the directory is."""
    if (members := _STORED.read(directory)) is not None:
        return members
    files = (path for path in directory.glob("[!.]*") if path.name != f"{FILE}.new")
    return implied_members(names) if any(path.is_file() for path in files) else {}


def write_members(directory: Path, members: Members) -> None:
    """Store the list atomically and durably."""
    _STORED.write(directory, members)
