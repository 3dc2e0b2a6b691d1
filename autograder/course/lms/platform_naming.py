"""The naming schemes of learning platforms: which files belong together, and who submitted them."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from pathlib import Path

from autograder.course.lms.download import DownloadError, Entry
from autograder.course.lms.roster_matching import Match, Who
from autograder.course.settings.platform_times import (
    BRIGHTSPACE_TIME,
    brightspace_date,
    gradescope_date,
)
from autograder.course.submission_files.archives import ZIP_ERRORS
from autograder.course.submission_files.directory import PathParts

CANVAS = re.compile(
    r"(?:(?:(?P<anonymous_late>LATE_anon|anon_LATE)|anon)_(?P<anonymous>[^_]+)"
    r"|(?P<name>.*?)(?P<late>_LATE|_late)?_(?P<number>\d+))"
    r"_(?:(?P<upload>\d{1,30})_(?P<file>.+)|(?P<text>(?:text|link)\.html))\Z",
    re.DOTALL,
)
MOODLE = re.compile(
    r"(?:(?P<login>[^_]+)_submission_)?(?P<name>.*?)_?(?:_(?P<number>\d+))?"
    r"_assignsubmission_(?P<kind>[a-z][a-z0-9]*)(?:_(?P<file>.*))?\Z",
    re.DOTALL,
)
BLACKBOARD = re.compile(
    r"(?P<who>.+?)_attempt_(?P<date>\d{4}(?:-\d\d){5})(?:\.txt|_(?P<file>.+))\Z", re.DOTALL
)
BRIGHTSPACE = re.compile(
    r"(?P<place>(?P<number>\d+)-\d+ - (?P<name>.+?) ?- "
    rf"(?P<date>{BRIGHTSPACE_TIME}))(?: - (?P<file>.+))?\Z",
    re.DOTALL,
)
GRADESCOPE = re.compile(r"submission_\d+\Z")
METADATA = "submission_metadata.yml"
FIELD = re.compile(r"(?P<indent>\s*)(?P<next>- )?:(?P<name>\w+): ?(?P<value>.*)\Z")
_MAX_METADATA_BYTES = 256 << 20


@dataclass(eq=False)
class Submission:
    """The files that a student or team uploaded together to a learning platform.

    Attributes:
        place: Its name in `whose.csv`. Stored answers depend on it, so its form must not change.
        location: The directory of the download that contains it.
        sender: The platform's ID for the student or team, which all their attempts share.
        owners: The platform's description of each submitter.
        moment: The time that orders the attempts, which is `date` in the course's zone.
        files: Each file, with the path that the student gave it.
        extras: Entries that are not imported, each with the reason.
        upload: Canvas's file id, which grows over time.
        download: The position of its download on the command line.
        match: The owners, if a directory name has already been matched against the roster.
        date: The platform's time in ISO 8601, or its text if that is unreadable.
        doubts: The reasons to hold its owners' grades, each a clause without a period.
    """

    place: str
    location: PathParts
    sender: str
    owners: list[Who] = field(default_factory=list)
    moment: datetime | None = None
    files: list[tuple[PathParts, Entry]] = field(default_factory=list)
    extras: list[tuple[Entry, str]] = field(default_factory=list)
    late: bool = False
    upload: int = 0
    download: int = 0
    platform: str = ""
    match: Match | None = None
    date: str = ""
    doubts: list[str] = field(default_factory=list)
    lacks_date: bool = False  # although the download dates its other submissions
    clone: Path | None = None  # its Git clone, unless that is in a zip

    @property
    def account(self) -> str:
        """The platform's name and its ID for the sender, or an empty string if there is no ID."""
        return f"{self.platform}: {self.sender}" if self.owners else ""

    @property
    def entries(self) -> list[Entry]:
        """The entries in `files`."""
        return [entry for _, entry in self.files]


class _Found(dict[tuple[PathParts, str], Submission]):
    """The submissions found so far in a download, keyed by their `location` and `place`."""

    def add(self, new: Submission) -> Submission:
        return self.setdefault((new.location, new.place), new)

    def with_texts(self, texts: _Found) -> list[Submission]:
        """Return these file submissions together with `texts`, the answers that were typed online.

        Such a text is used only if its submission has no uploaded file.
        """
        for text in texts.values():
            if (uploaded := self.add(text)) is not text:
                uploaded.extras += [
                    (e, "online text in a submission that also has files") for e in text.entries
                ]
        return list(self.values())


def _first_match(pattern: re.Pattern[str], entry: Entry) -> tuple[int, re.Match[str]] | None:
    """Return the outermost path component that matches, with its position."""
    matches = ((n, pattern.match(part)) for n, part in enumerate(entry.parts))
    return next(((n, match) for n, match in matches if match), None)


def _inner_path(entry: Entry, at: int, name: re.Match[str]) -> PathParts:
    """Return a file's path as the student uploaded it, without the platform's directory or prefix."""
    return (*([name["file"]] if name["file"] else []), *entry.parts[at + 1 :])


def gradescope(entries: Sequence[Entry]) -> list[Submission]:
    """Find the submissions in a Gradescope download: `submission_<number>/<file>`.

    A metadata file in the same directory names the students.
    """
    found = _Found()
    for entry in entries:
        if entry.parts[-1] == METADATA and not _first_match(GRADESCOPE, entry):
            described = [
                found.add(each) for each in _submitters(read_metadata(entry), entry.parts[:-1])
            ]
            for submission in described[:1]:
                submission.extras.append((entry, "Gradescope's list of submitters"))
    if not found:
        return []
    for entry in entries:
        if (hit := _first_match(GRADESCOPE, entry)) and hit[0] + 1 < len(entry.parts):
            at, name = hit
            submission = found.add(Submission(name[0], entry.parts[:at], name[0]))
            submission.files.append((entry.parts[at + 1 :], entry))
    return list(found.values())


def _submitters(text: str, location: PathParts) -> Iterator[Submission]:
    """Yield a submission, with its students and time, for each entry in Gradescope's metadata.

    The file is parsed line by line, because it is not always valid YAML.
    """
    has_dates = ":created_at:" in text
    for block in re.split(r"^(?=submission_\d+:)", text, flags=re.MULTILINE)[1:]:
        first, *lines = block.splitlines()
        owners: list[Who] = []
        date = key = ""
        fields = list(filter(None, map(FIELD.match, lines)))
        for found in fields:
            value = parse_yaml_scalar(found["value"])
            # Earlier attempts and the output of tests are indented further, and may have the same keys.
            if found["indent"] == fields[0]["indent"] and not found["next"]:
                key = found["name"]
                date = gradescope_date(value) if key == "created_at" else date
            elif key == "submitters" and found["name"] in ("name", "sid", "email"):  # in any order
                who = {} if found["next"] or not owners else owners.pop()
                owners.append({**who, found["name"]: value})
        place = first.rstrip(": ")
        sender = " ".join(sorted(who.get("email") or who.get("sid") or place for who in owners))
        submission = Submission(place, location, sender or place, owners, date=date)
        submission.lacks_date = has_dates and not date
        yield submission


def parse_yaml_scalar(text: str) -> str:
    """Parse a one-line YAML scalar."""
    text = text.strip()
    if text.startswith("'"):
        return text[1:-1].replace("''", "'")
    if text.startswith('"'):
        try:
            return str(json.loads(re.sub(r"\\x(..)", r"\\u00\1", text)))
        except ValueError:
            return text.strip('"')
    return "" if text in ("null", "~") else text


def moodle(entries: Sequence[Entry]) -> list[Submission]:
    """Find the submissions in a Moodle download.

    Paths are `<name>_<number>_assignsubmission_file/<file>`, or the same joined into one file name.

    Some universities put `<login>_submission_` in front. For a team, the name and the number are the
    team's.
    """
    found, texts = _Found(), _Found()
    for entry in entries:
        if (hit := _first_match(MOODLE, entry)) and (path := _inner_path(entry, *hit)):
            at, name = hit
            place = f"{name['name']}_{name['number'] or name['login'] or ''}"
            who = {"name": name["name"], "participant": name["number"] or ""}
            who |= {"login": name["login"]} if name["login"] else {}
            into = found if name["kind"] == "file" else texts
            into.add(Submission(place, entry.parts[:at], place, [who])).files.append((path, entry))
    return found.with_texts(texts)


def blackboard(entries: Sequence[Entry]) -> list[Submission]:
    """Find the submissions in a Blackboard download: `<assignment>_<login>_attempt_<date>_<file>`.

    A `.txt` receipt names the student and lists the files.
    """
    found = _Found()
    listed: dict[Submission, int] = {}
    for entry in entries:
        if not (name := BLACKBOARD.match(entry.parts[-1])):
            continue
        place = f"{name['who']}_attempt_{name['date']}"
        who = {"login": name["who"].rpartition("_")[2], "ends in login": name["who"]}
        date = "{}-{}-{} {}:{}:{}".format(*name["date"].split("-"))
        submission = found.add(Submission(place, entry.parts[:-1], name["who"], [who], date=date))
        if name["file"]:
            submission.files.append(((name["file"],), entry))
            continue
        submission.extras.append((entry, "Blackboard's receipt"))
        receipt = read_metadata(entry)
        listed[submission] = receipt.count(f"_attempt_{name['date']}_")
        first_line = receipt[:1_000].partition("\n")[0]
        if match := re.match(r"[^:]*:(.*)\(([^()]+)\)\s*$", first_line):
            submission.owners = [{"name": match[1].strip(), "login": match[2]}]
    for submission, count in listed.items():
        if count > len(submission.files):  # the names may differ, because their encodings do
            submission.doubts.append("Blackboard's receipt lists a file that the download lacks")
    return list(found.values())


def brightspace(entries: Sequence[Entry]) -> list[Submission]:
    """Find the submissions in a Brightspace download.

    Paths are `<number>-<number> - <name> - <date>/<file>`, or the same joined into one file name.
    """
    found = _Found()
    for entry in entries:
        if (hit := _first_match(BRIGHTSPACE, entry)) and (path := _inner_path(entry, *hit)):
            at, name = hit
            who = {"name": name["name"], "brightspace": name["number"]}
            date = brightspace_date(name["date"])
            new = Submission(name["place"], entry.parts[:at], name["number"], [who], date=date)
            found.add(new).files.append((path, entry))
    return list(found.values())


def canvas(entries: Sequence[Entry]) -> list[Submission]:
    """Find the submissions in a Canvas download: `<name>[_LATE]_<user id>_<file id>_<file>`."""
    names = [(name, entry) for entry in entries if (name := CANVAS.match(entry.parts[-1]))]
    found, texts, other_flag, older = _Found(), _Found(), _Found(), []
    seen: set[tuple[Submission, str]] = set()
    for name, entry in sorted(names, key=lambda each: -int(each[0]["upload"] or 0)):
        if re.search("_assignsubmission_|_attempt_| - ", name["name"] or ""):
            continue  # another platform's prefix, followed by a file name with numbers in it
        who = {"name": name["name"] or "", "number": name["number"] or ""}
        if name["anonymous"]:
            who = {"anonymous": name["anonymous"]}
        place, file = "_".join(filter(None, who.values())), name["file"] or name["text"]
        new = Submission(place, entry.parts[:-1], place, [who], upload=int(name["upload"] or 0))
        new.late = bool(name["late"] or name["anonymous_late"])
        submission = (texts if name["text"] else found).add(new)
        if new.late != submission.late and new.upload < submission.upload:  # an earlier attempt
            submission = other_flag.add(new)
        if (submission, file) in seen:  # uploaded again later, which Canvas renames to `lock-1.py`
            older.append(submission := new)
        seen |= {(submission, file), (submission, re.sub(r"-\d+(?=\.\w+\Z)", "", file))}
        submission.files.append(((file,), entry))
        submission.late |= new.late
    return [*found.with_texts(texts), *other_flag.values(), *older]


PLATFORMS: Mapping[str, Callable[[Sequence[Entry]], list[Submission]]] = {
    "Gradescope": gradescope,
    "Moodle": moodle,
    "Blackboard": blackboard,
    "Brightspace": brightspace,
    "Canvas": canvas,
}


def read_metadata(entry: Entry) -> str:
    """Read a platform's metadata file. Raises `DownloadError` if it is damaged."""
    try:
        with entry.open() as opened:
            data = opened.read(min(entry.size, _MAX_METADATA_BYTES))
    except PermissionError as error:
        raise DownloadError(f"{entry.path} cannot be read: {error.strerror}.") from None
    except ZIP_ERRORS:
        raise DownloadError(f"{entry.path} cannot be unpacked: download it again.") from None
    return data.decode("utf-8", "replace").removeprefix("\ufeff")
