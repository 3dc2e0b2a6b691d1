"""A chat channel in which each member broadcasts its posts to all other members."""

import asyncio
from collections.abc import Mapping
from dataclasses import dataclass, field

from labs.node import Message, Node, Request, handler

START_DELAY = 0.0005  # seconds until a member sends its opening post


@dataclass(frozen=True)
class Post(Message):
    """A chat message and its timestamp, from a physical or logical clock."""

    author: str
    text: str
    stamp: float


@dataclass(frozen=True)
class Screen(Message):
    """The lines on a member's screen, from top to bottom."""

    lines: list[str] = field(default_factory=list)


@dataclass(frozen=True)
class Look(Request[Screen]):
    """A request for the contents of a member's screen."""


class Member(Node):
    """A member that displays posts in arrival order."""

    def __init__(self, opens: str = "", answers: Mapping[str, str] | None = None) -> None:
        self.opens = opens
        self.answers = answers or {}  # maps a received post to this member's reply
        self.posts: list[Post] = []

    async def main(self) -> None:
        await asyncio.sleep(START_DELAY)
        if self.opens:
            self.broadcast(self.opens)
        await super().main()

    def broadcast(self, text: str) -> None:
        post = self.write(text)
        self.posts.append(post)
        for peer in self.peers:
            if peer != self.id:
                self.send(peer, post)

    @handler
    async def on_post(self, post: Post) -> None:
        self.posts.append(post)
        if post.text in self.answers:
            self.broadcast(self.answers[post.text])

    @handler
    async def look(self, request: Look) -> Screen:
        return Screen([self.line(post) for post in self.ordered()])

    def write(self, text: str) -> Post:
        return Post(self.id, text, stamp=0)

    def ordered(self) -> list[Post]:
        return self.posts

    def line(self, post: Post) -> str:
        return post.text
