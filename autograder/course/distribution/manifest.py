"""The record of the files that the course has written into a student's directory.

`autograder update` uses it to distinguish unedited files from the student's work. Releases 6d18388 and
dedae34 wrote no manifest, so `released_files.json` has the digests of their files, including the
top-level README for all labs and for each single lab.
"""

from __future__ import annotations

import hashlib
from collections.abc import Mapping
from pathlib import Path

import msgspec

from autograder.base.catalog import REPOSITORY
from autograder.base.steps import Mode
from autograder.base.version import current_version
from autograder.course.errors import CourseError
from autograder.course.settings.course_toml import CourseSettings
from autograder.course.stubs.guidance import Guidance, installed_guidance, with_mode

MANIFEST_FILE = Path("labs", "manifest.json")
_RELEASED_FILES = Path(__file__).with_name("released_files.json")
_FORMAT = 1


class Manifest(msgspec.Struct, frozen=True):
    """The contents of `MANIFEST_FILE`.

    Attributes:
        version: The version of the course that last wrote the directory.
        files: By path, the digest of each version of the file that was delivered, oldest first. It is
            the digest in the mode "guided", so that a change of mode does not look like an edit.
        outlines: False if a course's settings left the outlines out of the hints.
        approaches: False if they left out the approaches.
        default_mode: The mode in those settings, if they have one.
        mode: The mode that the student chose, which overrides the default.
    """

    version: str = ""
    files: dict[str, list[str]] = {}
    format: int = _FORMAT
    outlines: bool = True
    approaches: bool = True
    default_mode: Mode | None = None
    mode: Mode | None = None

    @property
    def guidance(self) -> Guidance:
        """The help that the directory's files should have."""
        mode = self.mode or self.default_mode
        return installed_guidance().for_course(self.outlines, self.approaches, mode)

    def for_course(self, settings: CourseSettings | None, mode: Mode | None = None) -> Manifest:
        """Return a copy that follows `settings` or else the running handout, and the student's `mode`."""
        source = settings or read_manifest(REPOSITORY) or self
        return msgspec.structs.replace(
            self,
            outlines=source.outlines,
            approaches=source.approaches,
            default_mode=source.default_mode if isinstance(source, Manifest) else source.mode,
            mode=mode or self.mode,
        )

    def digests(self, path: Path) -> list[str]:
        return self.files.get(path.as_posix(), [])

    def before_delivery(self, files: Mapping[Path, bytes]) -> Manifest:
        """Return the manifest that accepts `files` as unedited, but does not count them as delivered."""
        recorded = {
            path.as_posix(): [digest(data), *self.digests(path)]
            for path, data in with_mode(files, "guided").items()
            if digest(data) not in self.digests(path)
        }
        return msgspec.structs.replace(self, files=self.files | recorded)

    def after_delivery(self, files: Mapping[Path, bytes]) -> Manifest:
        """Return the manifest that also records `files`, which come from the running version."""
        # If the running code is a handout, a student may have worked in it. Its own manifest has the
        # digests of the unedited files.
        source = read_manifest(REPOSITORY) or Manifest()
        recorded = dict(self.files)
        for path, data in with_mode(files, "guided").items():
            originals = source.digests(path) if path.parts[0] == "labs" else []
            latest = originals[-1] if originals else digest(data)
            recorded[path.as_posix()] = [*(d for d in self.digests(path) if d != latest), latest]
        return msgspec.structs.replace(
            self, version=current_version(), files=recorded, format=_FORMAT
        )

    def encode(self) -> bytes:
        return msgspec.json.encode(self, order="sorted") + b"\n"


def digest(data: bytes) -> str:
    """Return a short hash of a file's contents. It ignores the line endings, which Git may convert."""
    return hashlib.sha256(data.replace(b"\r\n", b"\n")).hexdigest()[:16]


def read_manifest(directory: Path, file: Path = MANIFEST_FILE) -> Manifest | None:
    """Return a directory's manifest, or None if it has none.

    Raises:
        CourseError: If the manifest is damaged or has a later format.
    """
    path = directory / file
    if not path.is_file():
        return None
    try:
        manifest = msgspec.json.decode(path.read_bytes(), type=Manifest)
    except ValueError as error:
        raise CourseError(
            f"{path} is damaged: {error}. Restore or delete it, then run the command again. "
            "Without it, files that differ from the current version may be treated as edited."
        ) from None
    if manifest.format > _FORMAT:
        raise CourseError(f"{path} was written by a later version. Upgrade the autograder first.")
    return manifest


def released_manifest() -> Manifest:
    """Return the manifest to assume for a directory that has none."""
    return msgspec.json.decode(_RELEASED_FILES.read_bytes(), type=Manifest)
