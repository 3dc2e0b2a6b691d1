"""The function that those files call. The code for nbgrader is in `autograder.course.nbgrader`."""

from autograder.course.nbgrader.config import configure

__all__ = ["configure"]
