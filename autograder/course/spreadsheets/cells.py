"""The text of a spreadsheet's cells: safe for writing, and normalized after reading."""

import re
import unicodedata

from autograder.base.sanitize import line

MAX_CELL_LENGTH = 1_000  # characters
# A spreadsheet treats a cell as a formula if it starts with one of these (ASCII or full-width).
_FORMULA_PREFIXES = ("=", "+", "-", "@", "|", "%", "\uff1d", "\uff0b", "\uff0d", "\uff20")
_TIME = re.compile(
    r"(\d{1,4})([-./])(\d\d?)\2(\d{1,4})(?:,? (\d\d?)(:\d\d(?::\d\d)?) ?([AP]M)?)?", re.ASCII
)
_NUMBER = re.compile(r"[+-]?(?:\d+[.,]?\d*|[.,]\d+)(?:e[+-]?\d\d?)?", re.ASCII | re.IGNORECASE)
_DATE = re.compile(r"\w+(?:[-./ ]+\w+){1,2}")


def number_in(cell: str) -> float | None:
    """Return the number in a cell, with either decimal sign, or None if it has none."""
    text = unicodedata.normalize("NFKC", cell).removeprefix("'").strip()
    return float(text.replace(",", ".")) if _NUMBER.fullmatch(text) else None


def is_same_number(cell: str, written: str) -> bool:
    """Return whether a cell still has the value that was written, in any spreadsheet's format.

    Where the decimal sign is a comma, a spreadsheet reads 8.5 as a date, and saves it as `08. Mai`.
    """
    found, value = number_in(cell), number_in(written)
    if value is None:
        return cell == written
    if found is not None:
        return abs(found - value) < 1e-6
    whole, _, month = written.partition(".")
    is_date = 1 <= (number_in(month) or 0) <= 12 and _DATE.fullmatch(cell)
    return bool(is_date) and whole in re.findall("0*([0-9]+)", cell)


def escape_cell(text: str) -> str:
    """Return the text as one printable line that a spreadsheet will not evaluate as a formula."""
    cell = line(text, MAX_CELL_LENGTH)
    return f"'{cell}" if cell.lstrip().startswith(_FORMULA_PREFIXES) else cell


def iso_time(cell: str) -> str:
    """Rewrite a time from a spreadsheet's regional format as ISO text, and return other text as it is.

    Raises:
        ValueError: If the order of the day, month and year is unclear.
    """
    cell = " ".join(cell.split())
    if not (match := _TIME.fullmatch(cell.upper())):
        return cell
    first, separator, second, third, hour, minutes, half = match.groups()
    low, high = sorted((int(first), int(second)))
    if len(first) == 4:
        day = f"{first}-{second:0>2}-{third:0>2}"
    elif len(third) == 4 and separator == ".":
        day = f"{third}-{second:0>2}-{first:0>2}"
    elif len(third) == 4 and (high > 12 or high == low):
        day = f"{third}-{low:02}-{high:02}"
    else:
        raise ValueError(
            f"the date {cell} is ambiguous. Write YYYY-MM-DD, or use date cells in an .xlsx file"
        )
    if half and int(hour) <= 12:
        hour = str(int(hour) % 12 + 12 * (half == "PM"))
    return f"{day} {hour:0>2}{minutes}" if hour else day
