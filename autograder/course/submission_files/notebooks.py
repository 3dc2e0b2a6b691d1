"""Search for a lab's files in the cells of submitted notebooks, including ones exported as scripts."""

from __future__ import annotations

import ast
import functools
import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence

from autograder.base.catalog import LABS, Lab
from autograder.base.sanitize import line
from autograder.course.submission_files.candidates import (
    Candidate,
    Candidates,
    Rank,
    is_usual_path,
    rank_path,
)
from autograder.course.submission_files.contents import Contents
from autograder.course.submission_files.directory import (
    PathParts,
    ReadError,
    format_path,
    format_paths,
)
from autograder.grading import instructor_tests
from autograder.grading.file_names import Affixes, is_notebook, match_name
from autograder.grading.notebook import cells
from autograder.grading.notebook.cells import (
    MAX_NOTEBOOK_BYTES,
    MAX_NOTEBOOKS,
    Cell,
    Notebook,
    file_id,
    split_header,
)
from autograder.grading.source_text import normalize
from autograder.grading.tests import tests_of
from autograder.grading.validation import SIZE_LIMIT

_MAX_FILES_PER_NOTEBOOK = 30
# Match only the string literals that `repr` can produce.
_ESCAPE = r"\\(?:[nrt'\"\\]|x[0-9a-f]{2}|u[0-9a-f]{4}|U00(?:0[0-9a-f]|10)[0-9a-f]{4})"
_STRING = rf"'(?:[^'\\\n]|{_ESCAPE})*'|\"(?:[^\"\\\n]|{_ESCAPE})*\""
_JUPYTER_CELL = re.compile(
    rf"^get_ipython\(\)\.run_cell_magic\('(?:write|lab)?file', ({_STRING}), ({_STRING})\)",
    re.MULTILINE,
)
_COLAB_CELL = re.compile(r"^# Commented out IPython magic.*\n((?:#.*(?:\n|\Z))+)", re.MULTILINE)


def rank_notebooks(files: Iterable[PathParts], lab: Lab) -> list[PathParts]:
    """Return the notebooks to search, best first, except those named after another lab."""
    ranked: list[tuple[bool, Rank]] = []
    for path in files:
        affixes = _match_notebook_name(path, lab)
        if affixes or (
            is_notebook(path[-1])
            and not any(_match_notebook_name(path, other) for other in LABS.values())
        ):
            ranked.append(
                (affixes is None, rank_path(path, f"{lab.name}.ipynb", affixes or Affixes()))
            )
    return [rank.path for _, rank in sorted(ranked)]


def _match_notebook_name(path: PathParts, lab: Lab) -> Affixes | None:
    """Match a file's name against the lab's notebook, as `match_name` does. `kv.json` also matches."""
    name = f"{path[-1]}.ipynb" if path[-1].lower().endswith(".json") else path[-1]
    return match_name(name, f"{lab.name}.ipynb") if lab.name in name.lower() else None


def read_notebooks(
    folder: Contents, lab: Lab, notebooks: Sequence[PathParts], found: Candidates
) -> None:
    """Read the first `MAX_NOTEBOOKS` notebooks, and add the files that their cells write to `found`."""
    for number, path in enumerate(notebooks[:MAX_NOTEBOOKS]):
        _read_notebook(folder, lab, path, found, is_main=number == 0)
    if notebooks[MAX_NOTEBOOKS:]:
        found.warnings.append(
            f"Too many notebooks. These were not read: {format_paths(notebooks[MAX_NOTEBOOKS:])}."
        )


def _read_notebook(
    contents: Contents, lab: Lab, path: PathParts, candidates: Candidates, is_main: bool
) -> None:
    """Add the files that one notebook's cells write to `candidates`.

    For the main notebook, also add warnings about its cells.
    """
    place = format_path(path)
    try:
        notebook = cells.parse(contents.read(path, MAX_NOTEBOOK_BYTES))
    except (ReadError, cells.InvalidNotebook) as problem:
        candidates.warnings.append(line(f"{place} {problem}; its cells were not read.", 300))
        candidates.unreadable.append(path)
        return
    read_cells(
        notebook,
        lab,
        rank_path(path, f"{lab.name}.ipynb", _match_notebook_name(path, lab) or Affixes()),
        candidates,
    )
    candidates.answers = _answers(notebook, lab) | candidates.answers
    if is_main:
        candidates.warnings += _cell_warnings(notebook, lab, path)


def _answers(notebook: Notebook, lab: Lab) -> dict[str, str]:
    """Return the text of the cells with an ID that are neither files nor checks. The longest wins."""
    own = {"", *cells.expected_ids(LABS[lab.name]), cells.check_id(instructor_tests.PART)}
    by_length = sorted(notebook.cells, key=lambda cell: len(cell.source))
    return {cell.id: cell.source for cell in by_length if cell.source and cell.id not in own}


def read_scripts(folder: Contents, lab: Lab, found: Candidates) -> None:
    """Add to `found` the files in notebooks that the student exported as the script `<lab>.py`."""
    name = f"{lab.name}.py"
    named = [
        (path, match_name(path[-1], name)) for path in folder.files if lab.name in path[-1].lower()
    ]
    for path, affixes in [pair for pair in named if pair[1]][:MAX_NOTEBOOKS]:
        try:
            text = normalize(folder.read(path, SIZE_LIMIT))[0].decode("utf-8", "replace")
        except ReadError:
            continue
        if affixes and (notebook := parse_exported_script(text)):
            found.scripts.add(path)
            read_cells(notebook, lab, rank_path(path, name, affixes), found)


def read_cells(notebook: cells.Notebook, lab: Lab, ranked: Rank, found: Candidates) -> None:
    """Add the files that a notebook's cells write to `found`. Later cells are preferred."""
    texts: dict[str, list[Candidate]] = defaultdict(list)
    for written in cells.written_files(notebook, lab):
        text, notes = normalize(written.text.encode("utf-8", "replace"))
        if len(text) > SIZE_LIMIT:
            place = format_path(ranked.path)
            found.warnings.append(
                f"A cell for {written.file} in {place} is too long, so it was not used."
            )
        elif len(texts) < _MAX_FILES_PER_NOTEBOOK or written.file in texts:
            notes = (*written.notes, *notes)
            texts[written.file].append(Candidate(text, ranked, notes, written.is_loaded))
    for file, sources in texts.items():
        found.cells.setdefault(file, []).extend(reversed(sources))
    for file, text in _unlabeled_cells(notebook, lab):
        found.unlabeled.setdefault(file, []).insert(0, Candidate(text, ranked))


def _unlabeled_cells(notebook: cells.Notebook, lab: Lab) -> Iterator[tuple[str, bytes]]:
    for file, text in cells.unlabeled_cells(notebook, lab):
        yield file, normalize(text.encode("utf-8", "replace"))[0]


def _is_reordered(order: list[str], lab: Lab) -> bool:
    """Return whether cells were moved. The place of a check without points varies between releases."""
    free = {cells.check_id(path.stem) for path in lab.suite if not tests_of(lab, path.stem)}
    found = [cell_id for cell_id in cells.files_first(order) if cell_id not in free]
    return found != [cell_id for cell_id in cells.expected_ids(lab) if cell_id in found]


def _cell_warnings(notebook: cells.Notebook, lab: Lab, path: PathParts) -> Iterator[str]:
    """Yield warnings about changes to a notebook's structure. They do not affect the score."""
    expected = cells.expected_ids(lab)
    count = Counter(cell.id for cell in notebook.cells if cell.id)
    kept = [cell.id for cell in notebook.cells if cell.id in expected]
    known = {*expected, *_handout_cell_ids(lab), cells.check_id(instructor_tests.PART)}
    known.update(cell.id for cell in notebook.cells if cell.is_released)
    extra = [cell.id for cell in notebook.cells if cell.graded and cell.id not in known]
    place = format_path(path)
    if not is_usual_path(path, lab.name, f"{lab.name}.ipynb"):
        yield f"The notebook is {place}, not {lab.name}.ipynb."
    if notebook.total > len(notebook.cells):
        yield f"{place} has {notebook.total:,} cells: the first {len(notebook.cells):,} were read."
    if missing := [cell_id for cell_id in expected if not count[cell_id]]:
        yield f"Cells were deleted or lost their ID: {_format_ids(missing)}."
    if duplicated := [cell_id for cell_id in expected if count[cell_id] > 1]:
        yield f"Cells appear more than once: {_format_ids(duplicated)}."
    order = list(dict.fromkeys(kept))
    if _is_reordered(order, lab):
        yield f"Cells were moved. Their order is now {_format_ids(order)}."
    if extra:
        yield f"Graded cells that are not part of the lab are worth nothing: {_format_ids(extra)}."
    if notebook.language and "python" not in notebook.language.lower():
        yield f"{place} specifies another kernel, {line(notebook.language, 40)}. Grading uses no kernel."


@functools.cache
def _handout_cell_ids(lab: Lab) -> frozenset[str]:
    """Return the cell IDs of the lab's notebook, including cells that an instructor added."""
    path = lab.given_dir / f"{lab.name}.ipynb"
    known = cells.parse(path.read_bytes()).cells if path.is_file() else []
    return frozenset(cell.id for cell in known)


def _format_ids(ids: Iterable[str]) -> str:
    return format_paths([(cell_id,) for cell_id in dict.fromkeys(ids)])


def parse_exported_script(script: str) -> Notebook | None:
    """Recover the `%%labfile` cells from an exported notebook, or return None if there are none.

    Jupyter and VS Code export such a cell as `get_ipython().run_cell_magic('writefile', 'lock.py',
    '...')`. Colab comments out its lines, below a fixed notice.
    """
    texts = [tuple(map(ast.literal_eval, literals)) for literals in _JUPYTER_CELL.findall(script)]
    for block in _COLAB_CELL.findall(script):
        header, text = split_header(re.sub(r"^# ?", "", block, flags=re.MULTILINE))
        texts += [(header.name, text)] if header else []
    cells = [
        Cell(True, f"%%writefile {name}\n{text}", file_id(name), graded=False, has_outputs=False)
        for name, text in texts
    ]
    return Notebook(cells, len(cells), "", {}) if cells else None
