"""The public part of this lab's test harness, available as `autograder.testing.mapreduce`."""

from autograder.suites.mapreduce.harness.inputs import alice_chapters
from autograder.suites.mapreduce.harness.job import Job
from autograder.suites.mapreduce.pictures.play import Game

__all__ = ["Game", "Job", "alice_chapters"]
