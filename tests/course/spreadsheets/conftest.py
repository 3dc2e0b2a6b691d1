"""An empty working directory for each test's tables."""

from tests.course.lms.conftest import in_empty_directory

__all__ = ["in_empty_directory"]
