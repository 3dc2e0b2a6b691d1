"""The message that lists a submission's files when none of them contains usable code for the lab.

Such a submission gets 0 points, so the instructor should see its contents.
"""

from __future__ import annotations

import os
from collections import deque
from collections.abc import Container
from itertools import islice
from pathlib import Path

from autograder.base.catalog import Lab
from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.course.submissions.students import is_real_directory, other_uploads
from autograder.grading.file_names import is_notebook

# Stored results are recognized by this prefix, so it must not change.
UNREADABLE_PREFIX = "Nothing could be read of "
_MAX_NAMES = 3
MAX_DIRECTORIES = 100  # to search
_MAX_ENTRIES = 1_000  # to examine in each directory
_IGNORED_NAMES = frozenset({"timestamp.txt", "submission_secret.txt", "__MACOSX", "Thumbs.db"})


def describe_unreadable(student: Path, lab: Lab) -> str:
    """Return a message that names the files of an unusable submission, or "" if it has no files.

    Look in nbgrader's `<student>/<lab>/` first, then everywhere except the directories of labs.
    """
    lab_dir = student / lab.assignment
    names = (_find_files(lab_dir) if is_real_directory(lab_dir) else []) or _find_files(
        student, other_uploads(student, lab)
    )
    names.sort(key=lambda name: not is_notebook(name))  # it may come with the handout's other files
    more = " and more" if len(names) > _MAX_NAMES else ""
    return (
        line(f"{UNREADABLE_PREFIX}{', '.join(names[:_MAX_NAMES])}{more}", MAX_SENTENCE)
        if names
        else ""
    )


def _find_files(top: Path, excluded: Container[str] = ()) -> list[str]:
    """List some files and links under a directory, skipping the top-level directories in `excluded`."""
    names: list[str] = []
    queue = deque([top])
    for _ in range(MAX_DIRECTORIES):
        if not queue or len(names) > _MAX_NAMES:
            break
        directory = queue.popleft()
        for entry in _list_directory(directory):
            if entry.name.startswith(".") or entry.name in _IGNORED_NAMES:
                continue
            if not entry.is_dir(follow_symlinks=False):
                names.append(os.path.relpath(entry, top))
            elif directory != top or entry.name not in excluded:
                queue.append(Path(entry))
    return names


def _list_directory(directory: Path) -> list[os.DirEntry[str]]:
    """Return a directory's entries sorted by name, or an empty list if it is unreadable."""
    try:
        with os.scandir(directory) as entries:
            return sorted(islice(entries, _MAX_ENTRIES), key=lambda entry: entry.name)
    except OSError:
        return []
