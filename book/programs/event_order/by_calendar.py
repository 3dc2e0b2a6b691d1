"""A chat channel ordered by the members' wall clocks."""

import time

from event_order.member import Member, Post


class ByWallClock(Member):
    """A member that sorts posts by their authors' wall-clock timestamps."""

    def write(self, text: str) -> Post:
        return Post(self.id, text, stamp=time.time())

    def ordered(self) -> list[Post]:
        return sorted(self.posts, key=lambda post: post.stamp)
