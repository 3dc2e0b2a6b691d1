"""Extraction of a student's source files from a submission.

The code may be in `.py` files at any depth, in the `%%labfile` cells of notebooks, or in both.
Those may be inside archives, and may have been renamed by a learning platform, a browser or an
editor. Submissions are untrusted: no link is followed, no code is run, and the number and size of
the files that are read are limited.

Start with `collect` in `selection.py`. It lists the submission's `Contents`, gathers the `Candidates`
for each of the lab's files, and selects one of them. If a student edited both a file and its cell, the
file is graded, because the student's own checks ran on it.
"""

from autograder.course.submission_files.selection import Submission, collect, write

__all__ = ["Submission", "collect", "write"]
