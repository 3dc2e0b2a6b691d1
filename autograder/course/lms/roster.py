"""The students of a course, read from a roster or gradebook that was exported or typed.

Columns are recognized by their labels, in any order. A column of email addresses is also recognized by
its content. Rows above the header and rows that describe no student are skipped.
"""

from __future__ import annotations

import hashlib
import re
from collections import Counter, defaultdict
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from autograder.course.lms.moodle_status import late_remark, unknown_state
from autograder.course.lms.worksheet import time_column
from autograder.course.spreadsheets.column_labels import (
    IDS,
    LATE,
    NAMES,
    NO,
    POINTS_POSSIBLE,
    SECONDARY,
    kind_of,
    normalize_id,
    normalize_name,
    unaccented_name,
)
from autograder.course.spreadsheets.csv_table import (
    Row,
    Rows,
    TableError,
    read_tables,
    require_fit,
    too_many_cells,
)

CANVAS = {"student", "sisloginid"}  # its gradebook has at least one of these columns
GRADESCOPE = {"submissionid", "latenesshms"}  # the same for its scores file
TITLES = 20  # the maximum number of lines above the header
TEST_STUDENTS = {"student, test", "test student"}  # added by Canvas
# Matches `Participant 812300` in any language, often without the space: Teilnehmer/in812300,
# 参加者812300. A login such as alee12, a student number such as AB812300, or Johnson12 among other
# logins is not a participant ID.
NUMBERED = re.compile(
    r"(?P<word>[^\W\d_]{4}\D*\s|[A-Z][a-z]{6}\D*|[^\x00-\x7f]+ ?)(?P<number>\d+)\Z"
)
IN_BRACKETS = re.compile(r"(?P<name>.*?)\s*\((?P<login>[^\s()]+)\)\Z")
EMAIL = re.compile(r"[^\s@<>,;]+@[^\s@<>,;]+")
_MAX_CELL = 500  # the maximum length of a name or an identifier
_MAX_NAME_BYTES = 255  # the limit of common file systems


@dataclass(eq=False)
class Person:
    """A student on the roster.

    Attributes:
        key: The name of the student's directory, unique within the roster.
        name: The full name, or an empty string.
        ids: Identifiers by kind, as in `column_labels.IDS`.
        short_name: The name without a middle name or a second surname.
        groups: The student's teams.
        late: The roster's note on a late submission, or an empty string.
        status: The submission's status on the platform.
        modified: The submission's time, for which Moodle writes `-` if there is none.
        lateness: Gradescope's delay, as in `26:05:00`.
        section: The student's sections, in the roster's words.
        due: The student's due date, which Moodle lists if anyone has an override.
        is_locked: Whether Moodle ignores a new grade for the student.
        is_english: Whether the roster is Moodle's worksheet in English.
        platform: "Moodle" or "Gradescope" if the roster describes one assignment's submissions.
        is_untimed: Whether Moodle lists upload times, but for nobody in this student's state.
    """

    key: str
    name: str
    ids: dict[str, str]
    short_name: str = ""
    groups: list[str] = field(default_factory=list)
    late: str = ""
    status: str = ""
    modified: str = ""
    lateness: str = ""
    section: str = ""
    due: str = ""
    is_locked: bool = False
    is_english: bool = False
    platform: str = ""
    is_untimed: bool = False

    @property
    def shown(self) -> str:
        """The name and the key, for messages."""
        return f"{self.name} ({self.key})" if self.name not in ("", self.key) else self.key


def read_roster(file: Path) -> tuple[list[Person], str]:
    """Return the students on the first sheet that has any, and that sheet's name.

    Raises:
        TableError: The file cannot be read, or lists no students.
    """
    labels: Sequence[str] = []
    for sheet, rows in read_tables(file):
        if people := read_people(file, rows):
            return list(dict.fromkeys(people.values())), sheet
        labels = labels or (rows[max(header_of(rows), 0)] if rows else [])
    if not labels:
        raise TableError(f"{file} is empty.")
    raise TableError(
        f"{file} lists no students: it needs a column labeled Username, Email or Name, and a row "
        f"for each student. Its labels are {', '.join(map(repr, labels[:10]))}."
    )


def read_people(file: Path, rows: Sequence[Row]) -> dict[int, Person]:
    """Return `people_in(rows)`, or raise `TableError` if a student's row does not fit the header."""
    people, at = people_in(rows), header_of(rows)
    if at < 0 or not kinds_of(rows[at]):  # the students are known by their addresses alone
        return people
    kinds = column_kinds(rows, at)
    header = Row([*rows[at].raw, *[""] * (max(kinds) + 1 - len(rows[at]))])
    has_only_names = _width(header) == 1 and [*kinds.values()] == ["full"]
    for row in (rows[n] for n in people):
        require_fit(file, header, row)
        if has_only_names and any(row[max(kinds) + 1 :]):  # a spreadsheet has padded the header
            raise too_many_cells(file, row)
    return people


def people_in(rows: Rows) -> dict[int, Person]:
    """Return the students in a table by row number. A student in two sections may have two rows."""
    at = header_of(rows)
    header = rows[at] if at >= 0 else []
    kinds = column_kinds(rows, at)
    if (column := time_column(header)) is not None:
        kinds[column] = "modified"
    labels = [unaccented_name(label[:_MAX_CELL]) for label in header]
    kinds |= {n: SECONDARY[label] for n, label in enumerate(labels) if label in SECONDARY}
    is_gradescope = "status" in labels and not GRADESCOPE.isdisjoint(labels)
    if is_gradescope and "submissiontime" in labels:
        kinds[labels.index("submissiontime")] = "modified"
    found = {
        n: _read_person(kinds, row)
        for n, row in enumerate(rows)
        if n > at and not _is_label_row(row, header, kinds)
    }
    is_numbered = detect_participant_ids([person.ids for person in found.values()])
    if is_gradescope:
        for person in found.values():
            person.platform = "Gradescope"
    elif column is not None or is_numbered:
        _mark_as_worksheet(found.values())
    identified = {normalize_name(person.name) for person in found.values() if person.ids}
    # Among rows with identifiers, a row with only a name is usually a remark. It is kept if it could be
    # confused with a namesake, or in a GitHub roster, where a student may have no account yet.
    names_suffice = not identified or "github" in kinds.values()
    people = {
        n: person
        for n, person in found.items()
        if person.ids
        or (person.name and (names_suffice or normalize_name(person.name) in identified))
        if person.name.casefold() not in TEST_STUDENTS
    }
    forget_shared(people.values())
    people = _merge_repeated(people)
    _assign_keys(list(dict.fromkeys(people.values())))
    return people


def _mark_as_worksheet(people: Collection[Person]) -> None:
    is_english = any(person.status.startswith("Submitted") for person in people)
    timed = {unknown_state(person.status) for person in people if person.modified.strip("'-")}
    for person in people:
        person.platform, person.is_english = "Moodle", is_english
        person.is_untimed = bool(timed) and unknown_state(person.status) not in timed
        person.late = person.status if late_remark(person.status) else ""


def detect_participant_ids(people: Collection[dict[str, str]]) -> bool:
    """Treat a column as Moodle participant IDs if all its values are the same word plus a number.

    The label is not enough: in French and German, it is also used for logins or student numbers.
    Returns whether there is such a column.
    """
    is_numbered = False
    for kind in ("participant", "login", "sid"):
        matches = [NUMBERED.match(ids[kind]) for ids in people if kind in ids]
        if len({found and found["word"] for found in matches} - {None}) == 1 and all(matches):
            is_numbered = True
            for ids in people:
                if found := NUMBERED.match(ids.pop(kind, "")):
                    ids["participant"] = found["number"]
    return is_numbered


def forget_shared(people: Collection[Person]) -> None:
    """Remove identifiers that people with different names share, such as a group's number."""
    names: dict[tuple[str, str], set[str]] = defaultdict(set)
    for person in people:
        for each in person.ids.items():
            names[each].add(normalize_name(person.name))
    for person in people:
        person.ids = {
            kind: value for kind, value in person.ids.items() if len(names[kind, value]) == 1
        }


def _merge_repeated(people: Mapping[int, Person]) -> dict[int, Person]:
    """Give rows with identical identifiers one `Person`. Equal names alone never merge two rows."""
    first: dict[object, Person] = {}
    merged = {}
    for row, person in people.items():
        identity = frozenset((kind, normalize_id(value)) for kind, value in person.ids.items())
        merged[row] = kept = first.setdefault(identity or row, person)
        if kept is not person:
            kept.groups += person.groups
    return merged


def _assign_keys(people: Sequence[Person]) -> None:
    """Name each student's directory after their first identifier that no other student has."""
    options = {person: _key_options(person) for person in people}
    taken: set[str] = set()
    # A login takes precedence over the same word in another student's email address.
    rounds = [([person for person in people if "login" in person.ids], 0)]
    rounds += [(list(people), rank) for rank in range(len(IDS) + 2)]
    for group, rank in rounds:
        preferred = {p: options[p][rank] for p in group if not p.key and rank < len(options[p])}
        counts = Counter(normalize_id(folder_name(key)) for key in preferred.values())
        for person, key in preferred.items():
            name = normalize_id(folder_name(key))
            if counts[name] == 1 and name not in taken:
                person.key = key
                taken.add(name)
    numbers: Counter[str] = Counter()
    for person in people:
        base = person.name or next(iter(options[person]), "student")
        while not person.key:
            numbers[base] += 1
            key = f"{base} ({numbers[base]})"
            person.key = "" if normalize_id(folder_name(key)) in taken else key
        taken.add(normalize_id(folder_name(person.key)))


def _key_options(person: Person) -> list[str]:
    user = "" if "login" in person.ids else person.ids.get("email", "").partition("@")[0]
    return [key for key in (user, *person.ids.values(), person.name) if key]


def header_of(rows: Rows) -> int:
    """Return the number of the row with the column labels, or -1 if the table has none."""
    top = rows[:TITLES]
    first_data = next((n for n, row in enumerate(top) if any(map(_is_email, row))), len(top))
    scores = [len(kinds_of(row)) for row in top]
    # An address may also be part of a title, so a row with several labels is a header anywhere.
    candidates = [n for n, score in enumerate(scores) if score > (n >= first_data)]
    best = max(candidates, key=lambda n: (scores[n], _width(top[n])), default=None)
    if best is not None and scores[best] > 1:
        return best
    if first_data < len(top) and (best is None or _width(top[best]) < _width(top[first_data])):
        return max((n for n in range(first_data) if any(top[n])), default=-1)
    if best is None:
        return 0 if rows else -1
    # A lone label with a wider row below it is a title such as `Name: Distributed systems`.
    below = next((n for n in range(best + 1, len(top)) if any(top[n])), best)
    return below if top[best][0].endswith(":") and _width(top[below]) > 1 else best


def _width(row: Sequence[str]) -> int:
    return sum(map(bool, row))


def _is_email(cell: str) -> bool:
    return len(cell) < _MAX_CELL and EMAIL.fullmatch(cell) is not None


def kinds_of(header: Sequence[str]) -> dict[int, str]:
    """Map the index of each recognized header cell to what its column holds, such as "email"."""
    kinds = {n: kind for n, cell in enumerate(header) if (kind := kind_of(cell[:_MAX_CELL]))}
    if "number" not in kinds.values():
        return kinds
    # In a Canvas gradebook, the Student column has the name. In other lists, ID is a student
    # number.
    labels = [normalize_name(cell) for cell in header]
    is_canvas = CANVAS & set(labels) or any(re.search(r"\bSIS\b", cell) for cell in header)
    other = {"student": "full"} if is_canvas else {"id": "sid"}
    return {n: other.get(labels[n], kind) for n, kind in kinds.items()}


def column_kinds(rows: Rows, header: int) -> dict[int, str]:
    """Return the kinds of a table's labeled columns, and of an unlabeled one with addresses."""
    kinds = kinds_of(rows[header] if header >= 0 else [])
    return kinds if "email" in kinds.values() else kinds | _email_column(rows[header + 1 :], kinds)


def _email_column(rows: Rows, known: Mapping[int, str]) -> dict[int, str]:
    """Find an unlabeled column of email addresses, most of them different."""
    addresses: dict[int, set[str]] = defaultdict(set)
    for row in rows:
        for n, cell in enumerate(row):
            if "@" in cell and n not in known and _is_email(cell):
                addresses[n].add(cell)
    filled = sum(map(any, rows))
    columns = [n for n, found in sorted(addresses.items()) if 2 * len(found) >= filled]
    return {columns[0]: "email"} if columns else {}


def _is_label_row(row: Sequence[str], header: Sequence[str], kinds: Mapping[int, str]) -> bool:
    """Return whether a row repeats or translates the header, or holds the maximum points."""
    cells = [(row[n][:_MAX_CELL], kind) for n, kind in kinds.items() if n < len(row) and row[n]]
    if len(cells) == 1 and unaccented_name(cells[0][0]) in POINTS_POSSIBLE:
        return True
    return row == header or sum(kind_of(cell) == kind for cell, kind in cells) > 1


def _read_person(kinds: Mapping[int, str], row: Sequence[str]) -> Person:
    last_first = sorted(kinds.items(), reverse=True)  # the first of two such columns is used
    cells = {kind: clean(row[n][:_MAX_CELL]) for n, kind in last_first if n < len(row) and row[n]}
    if "github" in kinds.values():
        cells = {**parse_description(cells.pop("participant", "")), **cells}
    address = EMAIL.search(cells.get("email", ""))  # also in `Ann Lee <alee@uni.example>`
    cells["email"] = address[0].removeprefix("mailto:") if address else ""
    ids = {kind: cells[kind] for kind in IDS if cells.get(kind, "") not in ("", "-")}
    group = cells.get("group", "")
    groups = [group, *group.split(", ")] if group else []
    short_name = _name(cells, ("first", "last"))
    return Person(
        "",
        _name(cells, NAMES),
        ids,
        short_name,
        groups,
        late=_lateness(cells),
        status=cells.get("status", ""),
        modified=cells.get("modified", ""),
        lateness=cells.get("lateness", ""),
        section=cells.get("section", ""),
        due=cells.get("due", ""),
        is_locked=unaccented_name(cells.get("changeable", "")) in NO,
    )


def _name(cells: Mapping[str, str], kinds: Collection[str]) -> str:
    """Return a student's full name from the name columns of a roster row.

    If there is a first-name column, the column `Name` may hold only the surname.
    """
    parts = [cells[kind] for kind in kinds if kind != "full" and cells.get(kind)]
    full = cells.get("full", "")
    if full and ("first" in cells) == ("last" in cells):
        return full
    if full and set(re.findall(r"\w+", " ".join(parts))) < set(re.findall(r"\w+", full)):
        return full
    return " ".join(filter(None, [*parts, full] if "first" in cells else [full, *parts]))


def _lateness(cells: Mapping[str, str]) -> str:
    if re.search(r"[1-9]", cells.get("lateness", "")):
        return f"{cells['lateness']} late"
    status = cells.get("status", "")
    return status if LATE.search(status) else ""


def clean(cell: str) -> str:
    """Remove spreadsheet escaping from a cell, such as Canvas's `="Ann"` or Brightspace's `#ann`."""
    cell = re.sub(r"\A'?(\d+)(?:[.,]0{1,2})?\Z", r"\1", re.sub("[\u200b\ufeff]", "", cell))
    return " ".join(re.sub(r'\A="(.*)"\Z', r"\1", cell).removeprefix("#").split())


def parse_description(text: str) -> dict[str, str]:
    """Parse an instructor's description of a student: a name, a login, or `Ann Lee (alee)`."""
    if not text:
        return {}
    if found := IN_BRACKETS.match(text):
        return {"full": found["name"], "login": found["login"]}
    if "@" in text:
        return {"email": text}
    return {"full" if re.search(r"\s", text) else "login": text}


def folder_name(key: str) -> str:
    """Return a directory name for a student that is valid on every system, and not hidden."""
    return shortened(re.sub(r'[/\\:*?"<>|\x00-\x1f\x7f]', "_", key).strip(" .") or "_")


def shortened(name: str) -> str:
    """Return the name, or a unique shorter one with the same ending if it is too long for a file."""
    data = name.encode("utf-8", "replace")
    if len(data) <= _MAX_NAME_BYTES:
        return name
    head, tail = (part.decode("utf-8", "ignore") for part in (data[:100], data[-40:]))
    return f"{head}~{hashlib.sha256(data).hexdigest()[:8]}~{tail}"
