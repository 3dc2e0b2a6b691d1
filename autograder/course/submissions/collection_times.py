"""The times at which a whole class was collected, by assignment, as in `.submitted.collected.json`.

`nbgrader collect` records them, and so did `import` in earlier releases.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path

from autograder.course.files import read_json, write_json
from autograder.course.submissions.findings import DISTANT_PAST, Moment, is_older

_Times = dict[str, Moment]


def now() -> datetime:
    """Return the current time."""
    return datetime.now(UTC)


def modified_at(paths: Iterable[Path]) -> datetime:
    """Return the time of the last change to some files. A time in the future proves nothing."""
    return _newest(paths, "st_mtime")


def placed_at(paths: Iterable[Path]) -> datetime:
    """Return the time by which some files were on this disk. `cp -p` and `unzip` cannot backdate it."""
    return _newest(paths, "st_ctime")


def _newest(paths: Iterable[Path], field: str) -> datetime:
    present, times = now(), [DISTANT_PAST]
    for path in paths:
        with suppress(OSError, ValueError, OverflowError):
            times.append(datetime.fromtimestamp(getattr(path.stat(), field), UTC))
    return min(present, max(time for time in times if not is_older(present, time)))


def record_collection(batch: Path, assignment: str, downloads: Sequence[Path] = ()) -> None:
    """Record that a batch is complete up to the present, or to the time of some saved files."""
    times, time = _read(batch), modified_at(downloads) if downloads else now()
    times[assignment] = max(time, times.get(assignment, time))
    write_json(_file(batch), times)


def last_collected(batches: Iterable[Path], assignment: str) -> datetime:
    """Return the latest recorded time, or `DISTANT_PAST`."""
    return max([DISTANT_PAST, *(_read(each).get(assignment, DISTANT_PAST) for each in batches)])


def _file(batch: Path) -> Path:
    real = batch.resolve()
    return real.parent / f".{real.name}.collected.json"


def _read(batch: Path) -> _Times:
    return read_json(_file(batch), _Times, "import or collect again")
