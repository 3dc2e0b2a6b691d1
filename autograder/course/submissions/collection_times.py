"""The times up to which a batch is complete, which tell "not collected yet" from "never submitted".

They are kept by assignment beside the batch, as in `.submitted.collected.json`.
"""

from __future__ import annotations

from collections.abc import Iterable
from datetime import UTC, datetime
from pathlib import Path
from typing import Annotated

import msgspec

from autograder.course.errors import CourseError
from autograder.course.files import write_json

_Times = dict[str, Annotated[datetime, msgspec.Meta(tz=True)]]


def now() -> datetime:
    """Return the current time."""
    return datetime.now(UTC)


def record_collection(batch: Path, assignment: str, downloads: Iterable[Path] = ()) -> None:
    """Record the time at which the newest zip among `downloads` was saved, or else the present."""
    saved = [
        datetime.fromtimestamp(each.stat().st_mtime, UTC) for each in downloads if each.is_file()
    ]
    times, time = _read(batch), min(now(), max(saved, default=now()))
    times[assignment] = max(time, times.get(assignment, time))
    write_json(_file(batch), times)


def last_collected(batches: Iterable[Path], assignment: str) -> datetime:
    """Return the latest recorded time. Batches that are filled by other means count as current."""
    return max(filter(None, (_read(each).get(assignment) for each in batches)), default=now())


def _file(batch: Path) -> Path:
    real = batch.resolve()
    return real.parent / f".{real.name}.collected.json"


def _read(batch: Path) -> _Times:
    try:
        return msgspec.json.decode(_file(batch).read_bytes(), type=_Times)
    except (FileNotFoundError, NotADirectoryError):
        return {}
    except (OSError, ValueError):
        raise CourseError(f"{_file(batch)} is damaged: delete it, and import again.") from None
