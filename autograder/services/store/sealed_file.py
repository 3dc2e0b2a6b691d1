"""The small JSON files of a data directory, each of which has a format, one value and its checksum."""

from __future__ import annotations

from binascii import crc32
from dataclasses import dataclass
from pathlib import Path
from typing import Generic, TypeVar

import msgspec

from autograder.base.atomic_files import replace_file
from autograder.services.store.errors import DirectoryDamaged, DirectoryRejected

ValueT = TypeVar("ValueT")


class _Version(msgspec.Struct):
    format: int


@dataclass(frozen=True)
class SealedFile(Generic[ValueT]):
    """One kind of such a file.

    Attributes:
        name: The file's name.
        key: The JSON key of its value.
        value_type: The value's type.
        format: The format that this version writes, which is the latest that it reads.
        remedy: The advice for a file that is damaged.
    """

    name: str
    key: str
    value_type: type[ValueT]
    format: int
    remedy: str

    def read(self, directory: Path) -> ValueT | None:
        """Return the value, or None if the directory has no such file."""
        fields = [(self.key, self.value_type), ("checksum", int)]
        layout = msgspec.defstruct("Stored", fields, bases=(_Version,))
        try:
            data = (directory / self.name).read_bytes()
            self._reject_later(msgspec.json.decode(data, type=_Version).format, directory)
            stored = msgspec.structs.asdict(msgspec.json.decode(data, type=layout))
        except FileNotFoundError:
            return None
        except (msgspec.DecodeError, UnicodeDecodeError) as error:
            raise DirectoryDamaged(f"{self.name} cannot be parsed ({error})") from None
        value: ValueT = stored[self.key]
        if stored != self._seal(value):
            raise DirectoryDamaged(f"{self.name} does not match its checksum")
        return value

    def write(self, directory: Path, value: ValueT) -> None:
        """Store the value atomically and durably."""
        data = msgspec.json.encode(self._seal(value)) + b"\n"
        replace_file(directory / self.name, data, durable=True)

    def _seal(self, value: ValueT) -> dict[str, object]:
        checksum = crc32(msgspec.json.encode(value))
        return {"format": self.format, self.key: value, "checksum": checksum}

    def _reject_later(self, format: int, directory: Path) -> None:
        if format > self.format:
            raise DirectoryRejected(
                f"{directory / self.name} has format {format}, but this version reads formats up to "
                f"{self.format}. Upgrade the autograder. If no later version has used the directory, "
                f"this file is damaged: {self.remedy}. Nothing was changed."
            )
