"""A chat channel ordered by Lamport clocks."""

from typing import Any

from event_order.member import Member, Post
from labs.node import handler


class LamportClock:
    """A logical clock that gives every event a higher timestamp than its causes."""

    def __init__(self) -> None:
        self.time = 0

    def tick(self) -> int:
        self.time += 1
        return self.time

    def update(self, stamp: int) -> None:
        self.time = max(self.time, stamp)


class ByLamport(Member):
    """A member that sorts posts by Lamport timestamp and breaks ties by author."""

    def __init__(self, **script: Any) -> None:
        super().__init__(**script)
        self.clock = LamportClock()

    def write(self, text: str) -> Post:
        return Post(self.id, text, stamp=self.clock.tick())

    @handler
    async def on_post(self, post: Post) -> None:
        self.clock.update(int(post.stamp))
        await super().on_post(post)

    def ordered(self) -> list[Post]:
        return sorted(self.posts, key=lambda post: (post.stamp, post.author))
