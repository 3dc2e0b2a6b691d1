"""A chat channel that uses vector clocks to detect concurrent posts."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from event_order.member import Member, Post
from labs.node import handler

Vector = Mapping[str, int]  # number of posts, by author


class VectorClock:
    """A logical clock that counts the known posts of every member."""

    def __init__(self, own: str) -> None:
        self.own = own
        self.counts: dict[str, int] = {}

    def tick(self) -> Vector:
        self.counts[self.own] = self.counts.get(self.own, 0) + 1
        return dict(self.counts)

    def update(self, vector: Vector) -> None:
        for name, count in vector.items():
            self.counts[name] = max(count, self.counts.get(name, 0))


def before(one: Vector, other: Vector) -> bool:
    """Return whether the event with timestamp `one` happened before the event with `other`."""
    return one != other and all(count <= other.get(name, 0) for name, count in one.items())


@dataclass(frozen=True)
class Note(Post):
    """A post with a vector timestamp."""

    vector: dict[str, int]


class ByVector(Member):
    """A member that displays posts in causal order and marks concurrent posts."""

    def __init__(self, **script: Any) -> None:
        super().__init__(**script)
        self.clock = VectorClock(self.id)

    def write(self, text: str) -> Note:
        vector = dict(self.clock.tick())
        return Note(self.id, text, stamp=sum(vector.values()), vector=vector)

    @handler
    async def on_note(self, post: Note) -> None:
        self.clock.update(post.vector)
        await self.on_post(post)

    def ordered(self) -> list[Post]:
        return sorted(self.posts, key=lambda post: (post.stamp, post.author))

    def line(self, post: Post) -> str:
        above = self.ordered()[: self.ordered().index(post)]
        unread = ", ".join(other.text for other in above if concurrent(other, post))
        return f"{post.text}   (had not read: {unread})" if unread else post.text


def concurrent(one: Post, other: Post) -> bool:
    """Return whether neither post happened before the other."""
    if not isinstance(one, Note) or not isinstance(other, Note):
        return False
    return not before(one.vector, other.vector) and not before(other.vector, one.vector)
