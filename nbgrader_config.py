"""nbgrader's configuration: `nbgrader autograde LAB` runs the lab's test suite instead of a kernel."""

import sys
from pathlib import Path

COURSE = Path(__file__).resolve().parent
sys.path.insert(0, str(COURSE))  # for a clone that is not installed

try:
    from autograder.course.nbgrader.config import configure
except Exception as error:  # nbgrader would log it and continue
    raise SystemExit(f"{__file__} needs the package distributed-systems-course: {error}") from None

configure(get_config(), COURSE)  # type: ignore[name-defined]  # noqa: F821
