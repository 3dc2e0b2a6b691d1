"""The conditions of a real job: its inputs are UTF-8 text, and its directory is its own."""

import codecs
import os
import sys
from collections.abc import Iterable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import NamedTuple

import labs.node  # prints how to run the tests if you run this file
from mapreduce.app import App

LOCK = ".mr-lock"  # locked by the job that is using its directory
CHUNK = 1 << 20  # bytes of an input that are checked at a time


class Unusable(ValueError):
    """The job cannot start. The message is suitable for showing to the user."""


class WithoutBom(NamedTuple):  # a tuple, so that the process host finds the class of `app`
    """An app that does not receive the byte order mark with which some editors begin a file."""

    app: App

    def map(self, filename: str, contents: str) -> Iterable[tuple[str, str]]:
        """See `App`."""
        return self.app.map(filename, contents.removeprefix("\ufeff"))

    def reduce(self, key: str, values: list[str]) -> str:
        """See `App`."""
        return self.app.reduce(key, values)


@contextmanager
def claim(files: Sequence[str], folder: Path, n_reduce: int, workers: int) -> Iterator[None]:
    """Check a job's arguments, create `folder` if necessary, and keep other jobs out of it.

    Raises:
        Unusable: The job cannot start.
    """
    if n_reduce < 1 or workers < 1:
        raise Unusable("a job needs at least one reduce task and at least one worker")
    for file in files:
        check_input(folder / file)
    with ExitStack() as stack:
        try:
            folder.mkdir(parents=True, exist_ok=True)
            if not _lock(folder / LOCK, stack):
                raise Unusable(f"another job is using {folder}: use another directory")
            leftover = next(iter(sorted(folder.glob("mr-*"))), None)
        except OSError as error:
            raise Unusable(f"cannot use {folder}: {error.strerror}") from None
        if leftover is not None:
            raise Unusable(
                f"{folder} contains {leftover.name} from another job: remove mr-* or use another directory"
            )
        yield


def _lock(path: Path, stack: ExitStack) -> bool:
    """Try to lock a file until `stack` closes. The operating system unlocks it after a kill."""
    if sys.platform == "win32":
        try:  # Windows deletes the file when it is closed
            stack.callback(os.close, os.open(path, os.O_CREAT | os.O_EXCL | os.O_TEMPORARY))
        except FileExistsError:
            return False
    else:
        import fcntl

        file = stack.enter_context(path.open("ab"))
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            if not os.path.samestat(os.fstat(file.fileno()), path.stat()):
                return False  # a job has removed the file since we opened it
        except (BlockingIOError, FileNotFoundError):
            return False
        stack.callback(path.unlink, missing_ok=True)
    return True


def check_input(path: Path) -> None:
    """Raise `Unusable` unless a file is UTF-8 text. `read_input` would garble any other file."""
    if not os.access(path, os.R_OK) or not path.is_file():
        raise Unusable(f"cannot read {path}: not a readable file")
    if problem := _first_non_text(path):
        raise Unusable(
            f"{path} is not UTF-8 text: it has {problem}. If it is compressed, decompress it. "
            "If it has another encoding, such as Latin-1 or UTF-16, convert it to UTF-8"
        )


def _first_non_text(path: Path) -> str:
    decoder = codecs.getincrementaldecoder("utf-8")()
    with path.open("rb") as file:
        try:
            while chunk := file.read(CHUNK):
                decoder.decode(chunk)
                if 0 in chunk:  # valid in UTF-8, but so is most English text in UTF-16
                    return f"a null byte at offset {file.tell() - len(chunk) + chunk.index(0)}"
            decoder.decode(b"", final=True)
        except UnicodeDecodeError as error:
            rest = error.object[error.start :]
            return f"the invalid byte 0x{rest[0]:02X} at offset {file.tell() - len(rest)}"
    return ""
