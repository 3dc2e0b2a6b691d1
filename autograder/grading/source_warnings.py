"""Warnings about deleted files, and about code that has no effect, such as a misspelled assignment.

A warning never changes a verdict. The files are untrusted, so they are only searched and parsed.
"""

from __future__ import annotations

import ast
import os
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import islice
from pathlib import Path

import msgspec

from autograder.base.catalog import GIVEN, LABS, SUITES, given_file, own_files
from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.base.version import current_version
from autograder.grading.fingerprints import fingerprint, is_handout_version, provided_files
from autograder.grading.misspellings import find_misspellings
from autograder.grading.sources import parse, read_program, read_source

OUTDATED = "Your labs are older than the installed autograder. Run `autograder update`."
_MAX_NOTICES = 10
_LAB = "|".join(LABS)
_IMPORT_LINE = re.compile(r"[ \t]*(?:from|import)[ \t][^#]{0,300}")
_THROUGH_LABS = re.compile(
    rf"(?<![\w.])labs(?:\.| +import +\(?)({_LAB})\b(?:\.(\w+)| +import +(\w+))?"
)
_STARTS_WITH_COMPARISON = re.compile(r"^[ \t]*\w[\w.]{0,200}(?:\[.{0,200})? ?==", re.MULTILINE)
_MAX_PARSED, _MAX_QUOTED = 200_000, 80  # characters of a file, and of a line


def find_notices(root: Path, labs: Iterable[str], tests: Sequence[Path] = ()) -> list[str]:
    """Return one-line warnings about these labs in `root` and the labs that they import.

    The likeliest causes of a failure come first, because `autograder next` shows only two warnings.

    Args:
        root: The solution directory.
        labs: The names of the labs under test.
        tests: The student's own test files, which are searched for imports too.
    """
    labs = list(labs)
    sources = read_program(root, labs)
    used = {name.partition("/")[0] for name in sources}
    programs = dict(sources)  # a test may compare values only to see whether that raises
    for test in tests:
        name = test.relative_to(root).as_posix() if test.is_relative_to(root) else test.name
        sources[name] = read_source(test.parent, test.name)
    is_given = root.resolve() == GIVEN  # as in a clone or handout, where `labs` is the student's
    notices = [*_deleted_files(root, labs)]
    for name, text in sources.items():
        notices += islice(_imports_through_labs(name, text, is_given), _MAX_NOTICES)
    for name, text in programs.items():
        notices += islice(_unused_comparisons(name, text), _MAX_NOTICES)
    own_tests = [text for name, text in sources.items() if name not in programs]
    notices += islice(_misspelled_attributes(programs, used, own_tests), _MAX_NOTICES)
    notices += _edited_files(root, used, is_given)
    shown = [line(notice, MAX_SENTENCE) for notice in notices[:_MAX_NOTICES]]
    return shown + (["further warnings are not shown"] if notices[_MAX_NOTICES:] else [])


def _deleted_files(root: Path, labs: Iterable[str]) -> Iterator[str]:
    """Yield a warning for each lab that lacks a file which `autograder update` would restore."""
    delivered = _read_manifest(root).files
    for lab in (LABS[name] for name in labs if name in LABS):
        files = [file for file in lab.files if f"labs/{file}" in delivered]
        if missing := [file for file in files if not os.path.lexists(root / file)]:
            subject = f"and {len(missing) - 1} more of the lab's files are" if missing[1:] else "is"
            stubs = "their stubs" if missing[1:] else "its stub"
            yield f"{missing[0]} {subject} missing. To get {stubs} back, run `autograder update`."


def _edited_files(root: Path, labs: set[str], is_given: bool) -> Iterator[str]:
    """Yield a warning for each provided file that matches no version that was handed out."""
    delivered = _node_library_digests(root)
    files = [file for file in provided_files() if file.partition("/")[0] in labs]
    edited = [
        file
        for file in (*files, *delivered)
        if (text := read_source(root, file))
        and not is_handout_version(text, file)
        and not fingerprint(text).startswith(delivered.get(file, ()))
        and (is_given or text != read_source(GIVEN, file))
    ]
    for file in edited:
        effect = (
            "Your changes apply here, but grading uses the original."
            if is_given or given_file(file).resolve() == (root / file).resolve()
            else "Your changes have no effect, because the tests use the original."
        )
        yield f"You edited {file}, which is a provided file. {effect} Move your code to your own files."


class _Manifest(msgspec.Struct):
    files: dict[str, tuple[str, ...]] = {}
    version: str = ""


def _read_manifest(root: Path) -> _Manifest:
    try:
        return msgspec.json.decode(read_source(root, "manifest.json"), type=_Manifest)
    except (ValueError, RecursionError):
        return _Manifest()


def is_outdated(root: Path) -> bool:
    """Return whether an earlier version than the running one last wrote the labs in `root`."""
    written = _version_numbers(_read_manifest(root).version)
    return bool(written) and written < _version_numbers(current_version())


def _version_numbers(version: str) -> list[int]:
    return [int(number) for number in re.findall(r"[0-9]{1,20}", version.partition("+")[0])]


def _node_library_digests(root: Path) -> dict[str, tuple[str, ...]]:
    """Return the digests of the node library's files that `labs/manifest.json` records, if any.

    For these files, a digest is a prefix of the fingerprint.
    """
    recorded = _read_manifest(root).files
    files = sorted(path.relative_to(GIVEN).as_posix() for path in (GIVEN / "node").rglob("*.py"))
    return {file: recorded[f"labs/{file}"] for file in files if f"labs/{file}" in recorded}


def _imports_through_labs(file: str, text: str, is_given: bool) -> Iterator[str]:
    """Yield a warning for each statement such as `from labs.kv.server import KVServer`."""
    for number, source in enumerate(text.split("\n"), 1):
        statement = _IMPORT_LINE.match(source)
        if not statement or not (found := _THROUGH_LABS.search(statement[0])):
            continue
        lab, module = found[1], found[2] or found[3]
        target = f"{lab}/{module}.py"
        if target in provided_files():
            effect = f"a second copy of {target}, with different classes"
        else:
            yours = target if target in own_files() else "files"
            effect = f"the course's stub{' during grading' if is_given else ''}, not your {yours}"
        fixed = re.sub(rf"\blabs\.(?={_LAB})|from +labs +(?=import)", "", statement[0]).strip()
        yield f"{file}:{number} imports through `labs.`, which loads {effect}. Write `{fixed}`."


def _unused_comparisons(file: str, text: str) -> Iterator[str]:
    """Yield a warning for each statement such as `self.tasks[n] == "done"`."""
    if len(text) > _MAX_PARSED or not _STARTS_WITH_COMPARISON.search(text):
        return
    if (tree := parse(text)) is None:
        return
    for node in ast.walk(tree):
        match node:
            case ast.Expr(
                ast.Compare(ast.Name() | ast.Attribute() | ast.Subscript(), [ast.Eq()]),
                lineno=number,
            ):
                source = line(text.split("\n")[number - 1].strip(), _MAX_QUOTED)
                yield f"{file}:{number} compares and discards the result: `{source}`. To assign, write `=`."


def _misspelled_attributes(
    programs: Mapping[str, str], labs: set[str], tests: Sequence[str]
) -> Iterator[str]:
    """Yield a warning for each statement such as `self.commit_idx = n`."""
    provided = set(provided_files())
    own = {file: text for file, text in programs.items() if file not in provided}

    def other_code() -> str:
        paths = [*(GIVEN / "node").glob("*.py")]
        paths += [given_file(file) for file in provided if file.partition("/")[0] in labs]
        suites = SUITES / "support", *(lab.suite_dir for lab in LABS.values() if lab.name in labs)
        paths += [path for suite in suites for path in suite.glob("apps/*.py")]
        return "\n".join([*tests, *(read_source(path.parent, path.name) for path in paths)])

    for file, number, name, intended in find_misspellings(own, other_code):
        yield f"{file}:{number} assigns `{name}`, which is never read. Did you mean `{intended}`?"
