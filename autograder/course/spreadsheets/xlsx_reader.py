"""Reading of `.xlsx` workbooks in bounded time and memory.

Even in read-only mode, openpyxl builds an object for every style and every empty cell of a row, which can
take a hundred times the unpacked size. This reader streams the XML and keeps only the cells that have a
value. Unless `formatted` is set, it ignores number formats, so a date is its serial number.
"""

from __future__ import annotations

import posixpath
import re
import zipfile
from collections.abc import Iterator
from io import BytesIO
from typing import NamedTuple
from xml.parsers import expat

from autograder.course.spreadsheets.number_formats import BUILT_IN, EPOCH, EPOCH_1904, apply_format
from autograder.course.submission_files.archives import SAFE_COMPRESSION, ZIP_ERRORS

MAX_XML_BYTES = 64 << 20
MAX_ELEMENTS = 3_000_000
MAX_CELLS = 2_000_000  # non-empty rows times non-empty columns, for one sheet
MAX_CHARACTERS = 16 << 20  # in one sheet, counting a shared string at every use
_MAX_DEPTH = 32
_MAX_TEXT = 1_000  # characters kept of one cell
_MAX_FORMAT = 255  # characters, as in Excel
_CHUNK = 1 << 16
_MAX_TAG_BYTES = 1 << 20
_COLUMN = re.compile(r"[A-Z]{1,3}")
_ESCAPE = re.compile(r"_x(00[0-9A-Fa-f]{2})_")  # such as `_x000D_` for a carriage return


class WorkbookError(Exception):
    """A workbook is damaged or exceeds a limit. The message follows the file's name."""


class _Element(NamedTuple):
    tag: str  # without a namespace prefix
    attributes: dict[str, str]
    text: str
    parent: str


def read_sheets(data: bytes, formatted: bool = False) -> Iterator[tuple[str, list[list[str]]]]:
    """Yield the name and the rows of each visible sheet, without empty rows and columns.

    Raises:
        WorkbookError: The workbook is damaged or exceeds a limit.
    """
    try:
        with zipfile.ZipFile(BytesIO(data)) as archive:
            yield from _Workbook(archive).sheets(formatted)
    except (*ZIP_ERRORS, LookupError, expat.ExpatError):
        raise WorkbookError("is not a readable .xlsx workbook") from None


class _Workbook:
    def __init__(self, archive: zipfile.ZipFile) -> None:
        self._archive = archive
        self._bytes_left = MAX_XML_BYTES
        self._elements_left = MAX_ELEMENTS
        self._formats: list[str] = []  # by the number of a cell's style
        self._epoch = EPOCH

    def sheets(self, formatted: bool) -> Iterator[tuple[str, list[list[str]]]]:
        paths, strings = {}, []
        for link in self._parse("xl/_rels/workbook.xml.rels", "Relationship"):
            path = posixpath.normpath(posixpath.join("/xl", link.attributes["Target"]))[1:]
            paths[link.attributes["Id"]] = path
            if link.attributes["Type"].endswith("/sharedStrings"):
                strings = list(self._strings(path))
            elif formatted and link.attributes["Type"].endswith("/styles"):
                self._read_formats(path)
        for sheet in self._parse("xl/workbook.xml", "sheet"):
            if sheet.attributes.get("state", "visible") == "visible":
                ids = [value for key, value in sheet.attributes.items() if key.endswith(":id")]
                yield sheet.attributes["name"], self._rows(paths[ids[0]], strings)

    def _read_formats(self, path: str) -> None:
        codes = dict(BUILT_IN)
        for _, attributes, _, parent in self._parse(path, "numFmt", "xf"):
            if parent == "numFmts":
                codes[attributes["numFmtId"]] = attributes["formatCode"][:_MAX_FORMAT]
            elif parent == "cellXfs":
                self._formats.append(codes.get(attributes.get("numFmtId", ""), ""))
        for properties in self._parse("xl/workbook.xml", "workbookPr"):
            if properties.attributes.get("date1904") in ("1", "true"):
                self._epoch = EPOCH_1904

    def _strings(self, path: str) -> Iterator[str]:
        text = ""
        for element in self._parse(path, "si", "t"):
            if element.tag == "si":
                yield text
                text = ""
            elif element.parent != "rPh":  # a Japanese reading aid, not part of the text
                text = (text + element.text)[:_MAX_TEXT]

    def _rows(self, path: str, strings: list[str]) -> list[list[str]]:
        rows: list[dict[int, str]] = [{}]
        columns: set[int] = set()
        text, column, characters = "", 0, 0
        for element in self._parse(path, "row", "c", "v", "t"):
            if element.tag == "row":
                column = 0
                rows += [{}] if rows[-1] else []
            elif element.tag == "c":
                column = _column_number(element.attributes.get("r", "")) or column + 1
                kind = element.attributes.get("t", "n")
                if text := text and _value(text, kind, strings):
                    if self._formats and kind in ("n", "d"):
                        code = self._formats[int(element.attributes.get("s", 0))]
                        text = apply_format(text, code, self._epoch)
                    rows[-1][column] = text
                    columns.add(column)
                    if len(rows) * len(columns) > MAX_CELLS:
                        raise WorkbookError(f"has a sheet with more than {MAX_CELLS:,} cells")
                    if (characters := characters + len(text)) > MAX_CHARACTERS:
                        raise WorkbookError(f"has more than {MAX_CHARACTERS:,} characters")
                text = ""
            elif element.parent in ("c", "is", "r"):
                text = (text + element.text)[:_MAX_TEXT]
        order = sorted(columns)
        return [[row.get(column, "") for column in order] for row in rows if row]

    def _parse(self, path: str, *tags: str) -> Iterator[_Element]:
        """Yield the elements with these tags from one part of the workbook, as each one ends."""
        info = self._archive.getinfo(path)
        self._bytes_left -= info.file_size
        if self._bytes_left < 0:
            raise WorkbookError(f"unpacks to more than {MAX_XML_BYTES >> 20} MiB")
        if info.compress_type not in SAFE_COMPRESSION:
            raise ValueError("unsupported compression")
        stream, fed = _Stream(tags), 0
        with self._archive.open(info) as part:
            while chunk := part.read(_CHUNK):
                stream.parser.Parse(chunk)
                fed += len(chunk)
                if fed - stream.parser.CurrentByteIndex > _MAX_TAG_BYTES:
                    raise ValueError("oversized tag")
                self._elements_left -= stream.count
                if self._elements_left < 0:
                    raise WorkbookError(f"has more than {MAX_ELEMENTS:,} XML elements")
                yield from stream.finished
                stream.finished, stream.count = [], 0
        stream.parser.Parse(b"", True)
        yield from stream.finished


class _Stream:
    """An XML parser that collects elements with the given tags and keeps no tree."""

    def __init__(self, tags: tuple[str, ...]) -> None:
        self.finished: list[_Element] = []
        self.count = 0
        self._tags = tags
        self._open: list[tuple[str, dict[str, str]]] = [("", {})]
        self._text = ""
        self.parser = expat.ParserCreate()
        self.parser.buffer_text = True
        self.parser.StartElementHandler = self._start
        self.parser.EndElementHandler = self._end
        self.parser.CharacterDataHandler = self._characters
        self.parser.StartDoctypeDeclHandler = self._reject_doctype

    def _start(self, name: str, attributes: dict[str, str]) -> None:
        if len(self._open) > _MAX_DEPTH:
            raise ValueError("nested too deeply")
        self._open.append((name.rpartition(":")[2], attributes))
        self._text = ""
        self.count += 1

    def _end(self, name: str) -> None:
        tag, attributes = self._open.pop()
        if tag in self._tags:
            self.finished.append(_Element(tag, attributes, self._text, self._open[-1][0]))

    def _characters(self, text: str) -> None:
        self._text = (self._text + text)[:_MAX_TEXT]

    def _reject_doctype(self, *_: object) -> None:
        raise ValueError("entities could expand without bound")


def _value(text: str, kind: str, strings: list[str]) -> str:
    """Return a cell's text, given its stored value and its type."""
    if kind == "s":
        text = strings[int(text)]
    elif kind == "b":
        return "FALSE" if text == "0" else "TRUE"
    elif kind == "n" and "E" in text.upper():  # some programs store the id 20417001 as 2.0417001E7
        return str(float(text)).removesuffix(".0")
    return _ESCAPE.sub(lambda escape: chr(int(escape[1], 16)), text).strip()


def _column_number(reference: str) -> int:
    """Return the column of a cell such as `AB7`, counting from 1, or 0 if there is none."""
    number = 0
    for letter in match[0] if (match := _COLUMN.match(reference)) else "":
        number = number * 26 + ord(letter) - ord("A") + 1
    return number
