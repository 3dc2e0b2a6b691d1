"""The rules of the handout, and the requirements that the checks cite."""

from autograder.testing import Kind, Requirement, Rule

AGREEMENT = Rule("election", "Agreement", 1)
STABILITY = Rule("election", "Stability", 2)
REPLIES = Rule("election", "Replies", 3)

AGREES = Requirement(AGREEMENT, Kind.PROGRESS, "A group agrees on one of its members within 3 s.")
STAYS = Requirement(STABILITY, Kind.PROGRESS, "The leader changes only after a fault.")
ANSWERS = Requirement(REPLIES, Kind.PROGRESS, "A node answers GetLeader within 1 s.")
