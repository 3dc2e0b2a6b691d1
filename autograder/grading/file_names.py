"""Recovery of a file's original name after a platform, browser, file manager or editor changed it.

For example, `annalee_LATE_48214_5530123_lock-1.py`, `lock (2).py`, `Copy of lock.py` and
`lock.py.txt` are all recognized as `lock.py`.
"""

from __future__ import annotations

import re
import unicodedata
from typing import NamedTuple

from autograder.base.catalog import LABS

_COPY_WORDS = "copy|kopie|kopia|kopi|kopio|kopya|copie|copia|cópia|копия|副本|コピー|복사본"
_ENDING = re.compile(
    r"(?:\.(?P<kind>py|ipynb)"
    r"|\.(?:txt|text|json)"  # lock.py.txt, lock.ipynb.json: browsers
    r"|[ _]?\((?P<bracket>\d{1,4})\)"  # lock(1).py, lock (1).py: browsers
    r"|[- .](?P<number>\d{1,3})"  # lock-1.py: Canvas; lock 2.py: macOS; lock.py.1: wget
    # lock - Copy.py, lock copy 2.py, lock-Copy1.py: file managers and editors, with any dash
    rf"|(?: ?[-\u2013\u2014] ?| ?\(| )(?:{_COPY_WORDS})\)? ?(?P<copy>\d{{0,3}})"
    r")\Z",
    re.IGNORECASE,
)
_PLATFORM_PREFIX = re.compile(
    r"(?P<canvas>.*_\d+_|anon_(?:LATE_)?[^_]+_)(?P<upload>\d+)_"  # student ID, then file ID
    r"|.*_assignsubmission_file_"  # Moodle
    r"|.*_attempt_(?P<date>\d{4}(?:-\d\d){5})_",  # Blackboard
    re.DOTALL,
)
_COPY_OF = re.compile(r"(?:copy|kopie|kopia|copie|copia|cópia)[ _](?:of|von|van|de|di)[ _]", re.I)
_ARCHIVE = re.compile(r"\.(?:zip|tar|tgz|tar\.gz)\Z", re.IGNORECASE)
_MAX_NAME_LENGTH, _MAX_ENDINGS = 255, 20  # limits on the work spent on one name


class Affixes(NamedTuple):
    """The upload ID, copy number and owner that a platform or browser added to a file's name.

    Later copies have larger numbers.
    """

    upload: int = 0  # the platform's file ID, or the time of the attempt
    copy: int = 0  # the copy number, such as the 2 in `lock (2).py`
    owner: str = ""  # the prefix shared by all files of the student's upload


def match_name(name: str, file: str) -> Affixes | None:
    """Return what was added to `file` to get `name`, as in `lock (2).py`, or None if they don't match."""
    stem, _, kind = file.rpartition(".")
    core, extension, copy = _strip_endings(name)
    head = core[: -len(stem)]
    if extension != kind or core[len(head) :].lower() != stem:
        return None
    platform = _PLATFORM_PREFIX.match(head)
    rest = head[platform.end() :] if platform else head
    if rest and not _COPY_OF.fullmatch(rest):
        return None
    if platform is None:
        return Affixes(copy=copy)
    upload = platform["upload"] or (platform["date"] or "0").replace("-", "")
    return Affixes(int(upload), copy, platform["canvas"] or platform[0])


def _strip_endings(name: str) -> tuple[str, str, int]:
    """Split a name into its stem, its extension ("py", "ipynb" or "") and its copy number."""
    core, kind, copy = unicodedata.normalize("NFC", name[:_MAX_NAME_LENGTH]), "", 0
    for _ in range(_MAX_ENDINGS):
        if (end := _ENDING.search(core)) is None:
            break
        core, kind = core[: end.start()], (end["kind"] or kind).lower()
        copy = copy or int(end["bracket"] or end["number"] or end["copy"] or 0)
    return core, kind, copy


def original_name(name: str, owner: str) -> str:
    """Return a Python file's name without the prefix and suffix that uploading or copying added.

    `owner` is the platform's prefix, as found on another file of the same upload.
    """
    name = unicodedata.normalize("NFC", name)
    if owner and name.startswith(owner):
        name = re.sub(r"\A\d+_", "", name.removeprefix(owner))
    return f"{_strip_endings(name)[0]}.py"


def is_python(name: str) -> bool:
    """Return whether the name originally ended in `.py`."""
    return _strip_endings(name)[1] == "py"


def is_notebook(name: str) -> bool:
    """Return whether the name originally ended in `.ipynb`."""
    return _strip_endings(name)[1] == "ipynb"


def is_archive(name: str) -> bool:
    """Return whether the name has a zip or tar extension."""
    return _ARCHIVE.search(name) is not None


def lab_named(name: str) -> str | None:
    """Return the lab that a name such as `kv`, `kv (1)` or `kv-1.zip` refers to, or None."""
    if name in LABS:
        return name
    core = f"{_ARCHIVE.sub('', name)}.py"
    return next(
        (lab for lab in LABS if lab in core.lower() and match_name(core, f"{lab}.py")), None
    )
