"""Generation of `labs/<lab>/` from `solutions/<lab>/`, by removing the code that students write.

In a solution's Python file, a region consists of the statements between two marker comments:

    async def get_task(self, request: GetTask) -> Task:
        '''Assign a task, or reply that none is available yet.'''
        # BEGIN SOLUTION: A task is idle, in progress or completed.
        ...
        # END SOLUTION

Inside a function, a region is replaced by a `NotImplementedError` that names the function. In a
class or module, it is replaced by a comment. The hint after the colon also becomes a comment.
Everything outside regions is copied unchanged. A region may not hide a public signature or docstring.

Some public names are only the solution's design, such as a message that no test sends. A region that
opens with `# BEGIN SOLUTION AND INTERFACE` may hide them, so that a stub leaves that design open.

Start with `build` in `generate.py`, which also generates each lab's notebook, hints and steps. The result
is committed, and a test regenerates it.
"""

from autograder.course.stubs.generate import Change, build, check, undeclared_files
from autograder.course.stubs.markers import MarkerError, StubsError
from autograder.course.stubs.source import stub_source

__all__ = [
    "Change",
    "MarkerError",
    "StubsError",
    "build",
    "check",
    "stub_source",
    "undeclared_files",
]
