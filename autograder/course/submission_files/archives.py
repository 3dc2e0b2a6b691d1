"""In-memory reading of zip and tar archives. Nothing is extracted to disk.

This module parses tar files itself, because before Python 3.13.6 some headers keep `tarfile` busy
for hours or forever.
"""

from __future__ import annotations

import re
import stat
import zipfile
import zlib
from collections.abc import Callable, Iterator
from functools import partial
from io import BytesIO
from typing import NamedTuple

from autograder.course.submission_files.directory import MAX_ENTRIES, PathParts, ReadError

_ZIP_ENTRY_SIGNATURE = b"PK\x01\x02"  # starts each entry of a zip's central directory
# Other methods can expand a millionfold in a single read.
SAFE_COMPRESSION = (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED)
ZIP_ERRORS = (OSError, EOFError, ValueError, RuntimeError, zipfile.BadZipFile, zlib.error)
_ESCAPING_PATH = re.compile(r"[/\\]|[A-Za-z]:|(?:.*[/\\])?\.\.(?:[/\\]|\Z)", re.DOTALL)
_TAR_BLOCK_SIZE = 512  # bytes
_TAR_FILE_TYPES, _TAR_LINK_TYPES = (b"0", b"\0", b"7"), (b"1", b"2")
_TAR_LONG_NAME, _TAR_PAX_HEADER = b"L", b"x"
_PAX_PATH = re.compile(rb"\d{1,9} path=([^\n]*)\n")
_NOT_AN_ARCHIVE = "is not a readable archive"


class Member(NamedTuple):
    """A file or link in an archive.

    `read(limit)` returns its contents, or raises `ReadError` if they exceed `limit` bytes.
    """

    path: PathParts  # empty if the name points outside the archive
    name: str
    is_link: bool
    read: Callable[[int], bytes]


def list_members(data: bytes) -> Iterator[Member]:
    """Yield an archive's files and links. Raise `ReadError` if it is invalid or has too many."""
    if not data:
        raise ReadError("is empty")
    return _zip_members(data) if data.startswith(b"PK") else _tar_members(data)


def _tar_members(data: bytes) -> Iterator[Member]:
    for name, is_link, content in _tar_entries(data):
        yield Member(split_member_path(name), name, is_link, partial(_read_bounded, content))


def _read_bounded(content: memoryview, limit: int) -> bytes:
    if len(content) > limit:
        raise ReadError(f"has {len(content):,} bytes, more than the limit of {limit:,}")
    return bytes(content)


def _zip_members(data: bytes) -> Iterator[Member]:
    if data.count(_ZIP_ENTRY_SIGNATURE) > MAX_ENTRIES:
        raise ReadError(f"contains more than {MAX_ENTRIES:,} files")
    try:
        archive = zipfile.ZipFile(BytesIO(data))
    except ZIP_ERRORS:
        raise ReadError(_NOT_AN_ARCHIVE) from None
    for info in {info.filename: info for info in archive.infolist()}.values():
        name = zip_entry_name(info)
        if name.rstrip("/\\") == name != "":  # otherwise a directory or a damaged entry
            is_link = stat.S_ISLNK(info.external_attr >> 16)
            yield Member(
                split_member_path(name), name, is_link, partial(_read_zip_entry, archive, info)
            )


def zip_entry_name(info: zipfile.ZipInfo) -> str:
    """Decode an entry's name as UTF-8 if possible, even if the entry lacks the UTF-8 flag."""
    try:
        return info.filename.encode("cp437").decode()
    except UnicodeError:
        return info.filename


def split_member_path(name: str) -> PathParts:
    """Split a member's name into parts. Return () if it points outside the archive."""
    if _ESCAPING_PATH.match(name):
        return ()
    return tuple(part for part in re.split(r"[/\\]", name) if part not in ("", "."))


def _read_zip_entry(archive: zipfile.ZipFile, info: zipfile.ZipInfo, limit: int) -> bytes:
    if info.file_size > limit:
        raise ReadError(f"has {info.file_size:,} bytes, more than the limit of {limit:,}")
    if info.flag_bits & 1:
        raise ReadError("is protected by a password")
    if info.compress_type not in SAFE_COMPRESSION:
        raise ReadError("uses an unsupported compression method (create an ordinary zip)")
    try:
        with archive.open(info) as file:
            return file.read(limit)
    except ZIP_ERRORS:
        raise ReadError("is damaged and cannot be unpacked") from None


class TarEntry(NamedTuple):
    """A file or link in a tar archive. `content` is meaningful only for a file."""

    name: str
    is_link: bool
    content: memoryview


def gunzip(data: bytes, limit: int) -> bytes:
    """Decompress gzip data, or return other data unchanged.

    Raises:
        ReadError: If the data is damaged or expands to more than `limit` bytes.
    """
    if not data.startswith(b"\x1f\x8b"):
        return data
    try:
        whole = zlib.decompressobj(wbits=31).decompress(data, limit + 1)
    except zlib.error:
        raise ReadError(_NOT_AN_ARCHIVE) from None
    if len(whole) > limit:
        raise ReadError(f"expands to more than the limit of {limit:,} bytes")
    return whole


def _tar_entries(data: bytes) -> Iterator[TarEntry]:
    """Yield a tar archive's files and links. Raise `ReadError` at a damaged header."""
    offset, name, count, view = 0, b"", 0, memoryview(data)
    while (header := data[offset : offset + _TAR_BLOCK_SIZE]).strip(b"\0"):
        size, kind = _tar_entry_size(header), header[156:157]
        content = view[offset + _TAR_BLOCK_SIZE : offset + _TAR_BLOCK_SIZE + size]
        offset += _TAR_BLOCK_SIZE + -(-size // _TAR_BLOCK_SIZE) * _TAR_BLOCK_SIZE
        count += 1
        if count > MAX_ENTRIES:
            raise ReadError(f"contains more than {MAX_ENTRIES:,} files")
        if kind == _TAR_LONG_NAME:
            name = bytes(content).rstrip(b"\0")
        elif kind == _TAR_PAX_HEADER and (match := _PAX_PATH.search(content)):
            name = match[1]
        elif kind in (*_TAR_FILE_TYPES, *_TAR_LINK_TYPES):
            yield TarEntry(
                (name or _tar_entry_name(header)).decode("utf-8", "replace"),
                kind in _TAR_LINK_TYPES,
                content,
            )
            name = b""


def _tar_entry_size(header: bytes) -> int:
    digits = header[124:136].strip(b" \0")
    if len(header) < _TAR_BLOCK_SIZE or not re.fullmatch(rb"[0-7]+", digits):
        raise ReadError(_NOT_AN_ARCHIVE)
    return int(digits, 8)


def _tar_entry_name(header: bytes) -> bytes:
    """Return the name in a header. Only the ustar format has a prefix field."""
    parts = [header[345:500] if header[257:263] == b"ustar\0" else b"", header[:100]]
    return b"/".join(part.partition(b"\0")[0] for part in parts if part.strip(b"\0"))
