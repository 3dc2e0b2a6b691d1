"""The Python files in a submission that grading does not use, such as `clerk_v2.py`.

One of them may be the version that the student meant to submit, so the report names them.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress

from autograder.base.catalog import LABS, Lab, given_file
from autograder.course.submission_files.candidates import Candidate, Candidates
from autograder.course.submission_files.contents import Contents
from autograder.course.submission_files.directory import PathParts, ReadError, format_paths
from autograder.course.submission_files.python_files import imported_names
from autograder.grading.file_names import is_python, lab_named, original_name
from autograder.grading.fingerprints import is_handout_version
from autograder.grading.source_text import normalize
from autograder.grading.validation import SIZE_LIMIT

_MAX_READ = 40  # files; the rest are named without a look at their contents
# The directories of a clone or a handout in which a student does not work.
_COURSE_DIRECTORIES = frozenset({"autograder", "book", "docs", "solutions", "tests"})
_TOOLING = frozenset(
    {
        "__init__.py",
        "_compat.py",  # in the directories of earlier releases
        "nbgrader_config.py",
        "pytest_distributed_systems_course.py",
        "setup.py",
    }
)


def without_course_files(
    paths: Iterable[PathParts], contents: Contents, lab: Lab
) -> list[PathParts]:
    """Drop the paths in the course's own directories, if a whole clone or handout was submitted."""
    roots = {path[:-3] for path in contents.files if path[-3:-1] == ("labs", lab.name)}
    directories = {(*root, name) for root in roots for name in _COURSE_DIRECTORIES}
    return [path for path in paths if directories.isdisjoint(path[:n] for n in range(len(path)))]


def describe_unused(
    contents: Contents, lab: Lab, found: Candidates, chosen: Mapping[str, Candidate]
) -> Iterator[str]:
    """Yield a warning that names the student's Python files that are neither graded nor imported.

    Other warnings explain the choice among the versions of a used file, and any change to a provided one.
    """
    used = _used_files(lab, chosen)
    versions = [each for file in used for each in found.files.get(file, [])]
    known = {*found.scripts, *found.unreadable, *(each.rank.path for each in versions)}
    owners = {"", *(each.rank.owner for each in versions)}
    paths = [
        path
        for path in without_course_files(contents.files, contents, lab)
        if is_python(path[-1]) and path not in known and not _is_handed_out(path, lab, owners)
    ]
    texts = {chosen[file].text.strip() for file in used}
    unused = [path for path in paths[:_MAX_READ] if _has_own_code(contents, path, texts)]
    if unused := unused + paths[_MAX_READ:]:
        yield f"Not part of the lab and not imported by it, so not used: {format_paths(unused)}."


def _used_files(lab: Lab, chosen: Mapping[str, Candidate]) -> list[str]:
    """Return the labs' own files, and the helper modules that they import, directly or indirectly."""
    used = [file for file in chosen if file in lab.files or not file.startswith(f"{lab.name}/")]
    for file in used if len(used) < len(chosen) else ():  # most submissions have no helper
        helpers = (f"{lab.name}/{name}" for name in imported_names(chosen[file].text))
        used += [each for each in helpers if each in chosen and each not in used]
    return used


def _is_handed_out(path: PathParts, lab: Lab, owners: set[str]) -> bool:
    """Return whether a file configures a tool, is provided, or belongs to the library or another lab."""
    places = [name if name == "node" else lab_named(name) for name in path[:-1]]
    if path[-1] in _TOOLING or (lab.name not in places and {"node", *LABS} & {*places}):
        return True
    names = {original_name(path[-1], owner) for owner in owners}
    provided = (f"{lab.name}/{name}" for name in names)
    return any(file not in lab.files and given_file(file).is_file() for file in provided)


def _has_own_code(contents: Contents, path: PathParts, graded: set[bytes]) -> bool:
    """Return whether a file differs from the graded ones and from those in the handout."""
    with suppress(ReadError):
        text = normalize(contents.read(path, SIZE_LIMIT))[0]
        return text.strip() not in graded and not is_handout_version(text.decode(errors="replace"))
    return True
