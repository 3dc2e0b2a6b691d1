"""Dating of downloads. The time of the import is no evidence, because a download may be weeks old."""

from __future__ import annotations

import os
from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime, timedelta
from pathlib import Path

from autograder.course.files import hash_files
from autograder.course.lms.download import Download, Entry
from autograder.course.lms.platform_naming import Submission
from autograder.course.submissions import collection_times
from autograder.course.submissions.collection_times import modified_at
from autograder.course.submissions.findings import DISTANT_PAST, Interval
from autograder.course.submissions.import_log import Dated
from autograder.course.submissions.timestamps import in_any_zone

_CLOCK_ERROR = timedelta(minutes=2)
_FIRST_YEAR = 2000  # zip tools write 1980 if they have no time


def is_after(upload: datetime | None, download: Interval) -> bool:
    """Return whether an upload happened too late to be in a download."""
    return bool(upload and download.latest + _CLOCK_ERROR < upload <= collection_times.now())


class DownloadTimes:
    """The times of one import's downloads. `known` has those of earlier imports, and is updated."""

    def __init__(self, downloads: Sequence[Download], known: dict[str, Dated], batch: Path) -> None:
        self._downloads = downloads
        place = hash_files({"": os.fsencode(batch.resolve())})
        self.whole = [_date(each, known, place) for each in downloads]
        self._packed = [_packed(each) for each in downloads]

    def of(self, submission: Submission) -> Interval:
        """Return the time at which a submission was taken from its platform."""
        download, whole = self._downloads[submission.download], self.whole[submission.download]
        earliest, packed = whole.earliest, self._packed[submission.download]
        if not download.is_zip:  # its parts may come from different downloads
            earliest = min(earliest, modified_at(_dated_files(download, submission.entries)))
        elif submission.platform == "Canvas" and packed and packed.latest < earliest:
            earliest = packed.earliest  # a copy, or a zip that Canvas has reused
        uploaded = min(submission.moment or DISTANT_PAST, whole.latest)
        return Interval(max(earliest, uploaded), whole.latest)


def _date(download: Download, known: dict[str, Dated], place: str) -> Interval:
    """Date a download by its files, unless their times come from copying the whole course."""
    entries = [each for each in download.entries if not each.skipped]
    files = {download.source} if download.is_zip else _dated_files(download, entries)
    unpacked = set() if download.is_zip else {download.source, *(each.parent for each in files)}
    earliest, latest = modified_at(files), modified_at(files | unpacked)
    saved = Interval(earliest, latest if latest.year >= _FIRST_YEAR else collection_times.now())
    digest = hash_files({each.path: f"{each.size} {each.packed}".encode() for each in entries})
    time, old = saved, known.get(digest)
    if old and (old.place != place or old.saved == saved):
        time = old.time
    known[digest] = Dated(time, saved, place)
    return time


def _dated_files(download: Download, entries: Sequence[Entry]) -> set[Path]:
    """Return some entries' paths, and the files that Git writes when it clones or pulls them."""
    parents = {each.parts[:depth] for each in entries for depth in range(1, len(each.parts))}
    logs = (
        download.source.joinpath(*parts, ".git", name)
        for parts in parents
        for name in ("HEAD", "FETCH_HEAD")
    )
    fetched = {each for each in logs if os.path.isfile(each) and each.stat().st_size}
    return fetched | {download.source.joinpath(*each.parts) for each in entries}


def _packed(download: Download) -> Interval | None:
    """Return the time of a zip's newest entry, whose zone is unknown."""
    newest = max((each.packed for each in download.entries if each.packed), default=None)
    with suppress(ValueError):
        if newest and newest[0] >= _FIRST_YEAR:
            return Interval(*in_any_zone(datetime(*newest)))
    return None
