"""The public part of this lab's test harness, available as `autograder.testing.shards`."""

from autograder.suites.shards.harness.configs import SHARDS, fewest_moves, key_in, shard_of
from autograder.suites.shards.harness.deployment import Deployment, deploy
from autograder.suites.shards.harness.groups import Caller, start_group
from autograder.suites.shards.harness.spreader import SPREADER
from autograder.suites.shards.pictures.play import Game

__all__ = [
    "SHARDS",
    "SPREADER",
    "Caller",
    "Deployment",
    "Game",
    "deploy",
    "fewest_moves",
    "key_in",
    "shard_of",
    "start_group",
]
