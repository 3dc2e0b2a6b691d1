"""Ways in which a file's cell may be edited, and formats in which its notebook may be submitted."""

from __future__ import annotations

import copy
from pathlib import Path
from typing import Any

import nbformat
import pytest
from hypothesis import given
from hypothesis import strategies as st

from autograder.course.submission_files import Submission
from autograder.grading.notebook.magics import split_cell
from tests.course.submission_files.helpers import (
    OTHER,
    SERVER,
    SOLVED,
    STUBS,
    cell,
    code,
    collect_checked,
    filled,
    json_of,
    save,
    warned,
    write,
)

TEXT = SOLVED[SERVER].decode()


def indented(text: str) -> str:
    return "".join(f"    {line}" for line in text.splitlines(keepends=True))


def plain(result: Submission) -> dict[str, bytes]:
    """Return the files without surrounding whitespace."""
    return {file: text.strip() for file, text in result.files.items()}


WAYS = {
    "blank lines": f"\n\n%%writefile server.py\n{TEXT}",
    "code above": f"print('scratch')\n%%writefile server.py\n{TEXT}",
    "magics above": f"%%time\n!ls\n%load_ext x\n%%writefile server.py\n{TEXT}",
    "indented line": f"  %%writefile server.py\n{TEXT}",
    "indented cell": indented(f"%%writefile server.py\n{TEXT}"),
    "doubled": f"%%writefile server.py\n%%writefile server.py\n{TEXT}",
    "doubled below": f"%%writefile server.py\n\n%%writefile server.py\n{TEXT}",
    "appending": f"%%writefile -a server.py\n{TEXT}",
    "relative": f"%%writefile ./server.py\n{TEXT}",
    "quoted": f'%%writefile "server.py"\n{TEXT}',
    "in capitals": f"%%writefile Server.py\n{TEXT}",
    "explained": f"%%writefile server.py  # mine\n{TEXT}",
    "one sign": f"%writefile server.py\n{TEXT}",
    "other name": f"%%file server.py\n{TEXT}",
    "a comment": f"# %%writefile server.py\n{TEXT}",
    "cat": f"!cat > server.py\n{TEXT}",
    "shell": f"%%bash\ncat > server.py <<'EOF'\n{TEXT}EOF\necho done\n",
    "shell, the other way": f"%%sh\ncat << EOF >server.py\n{TEXT}EOF\n",
    "Windows": f"\n%%writefile server.py\n{TEXT}".replace("\n", "\r\n"),
}


@pytest.mark.parametrize("keeps_id", [True, False])
@pytest.mark.parametrize("way", WAYS)
def test_variants_of_the_writefile_line_are_recognized_and_removed(
    tmp_path: Path, way: str, keeps_id: bool
) -> None:
    notebook = filled()
    server = cell(notebook, "file-server")
    server["source"] = WAYS[way]
    server["metadata"] = server["metadata"] if keeps_id else {}
    save(tmp_path, notebook)
    assert plain(collect_checked(tmp_path)) == plain(Submission(SOLVED, []))


def test_comments_and_imports_above_writefile_are_kept(tmp_path: Path) -> None:
    notebook = filled()
    text = '"""Mine."""\nfrom __future__ import annotations\nX = random.random()\n'
    server = cell(notebook, "file-server")
    server["source"] = f"# my answer\nimport random\n%%writefile server.py\n{text}"
    save(tmp_path, notebook)
    result = collect_checked(tmp_path)
    assert result.files[SERVER].decode() == text.replace("X =", "# my answer\nimport random\nX =")
    assert warned(result, SERVER, "above its %% line")


def test_merged_cells_are_two_files(tmp_path: Path) -> None:
    notebook = filled()
    server, clerk = (cell(notebook, id) for id in ("file-server", "file-clerk"))
    server["source"] = "\n\n".join("".join(each["source"]) for each in (server, clerk))
    notebook["cells"].remove(clerk)
    save(tmp_path, notebook)
    assert plain(collect_checked(tmp_path)) == plain(Submission(SOLVED, []))


@pytest.mark.parametrize("kind", ["markdown", "raw"])
@pytest.mark.parametrize("keeps_id", [True, False])
@pytest.mark.parametrize("fence", ["", "```"])
def test_a_cell_whose_type_was_changed_is_used(
    tmp_path: Path, kind: str, keeps_id: bool, fence: str
) -> None:
    notebook = filled()
    for name in ("file-server", "file-clerk"):
        each = cell(notebook, name)
        each["cell_type"] = kind
        source = "".join(each["source"])
        each["source"] = f"{fence}python\n{source}\n{fence}\n" if fence else source
        each["metadata"] = each["metadata"] if keeps_id else {}
    save(tmp_path, notebook)
    result = collect_checked(tmp_path)
    assert result.files == SOLVED
    assert warned(result, SERVER, "is not a code cell")


@pytest.mark.parametrize("changed", [SOLVED, STUBS])
def test_a_code_cell_wins_over_disabled_cells(tmp_path: Path, changed: dict[str, bytes]) -> None:
    notebook = filled(changed)
    for kind, above in (("raw", ""), ("code", "# ")):
        old = copy.deepcopy(cell(notebook, "file-server"))
        old |= {
            "cell_type": kind,
            "source": f"{above}%%writefile server.py\n{OTHER[SERVER].decode()}",
        }
        notebook["cells"].append(old | {"id": kind})
    save(tmp_path, notebook)
    assert (
        collect_checked(tmp_path).files[SERVER] == (SOLVED if changed is SOLVED else OTHER)[SERVER]
    )


def test_prose_about_writefile_is_not_a_file(tmp_path: Path) -> None:
    notebook = filled()
    prose = "The cell with %%writefile server.py holds\n%%writefile as its first line."
    notebook["cells"] += [{"cell_type": "markdown", "metadata": {}, "source": prose}]
    notebook["cells"] += [code("# %%writefile is a magic\nprint(1)")]
    save(tmp_path, notebook)
    assert collect_checked(tmp_path).files == SOLVED


# --- formats --------------------------------------------------------------------------------------


def test_a_notebook_of_version_3_is_read(tmp_path: Path) -> None:
    older = nbformat.reads(json_of(filled()).decode(), as_version=3)
    assert "cells" not in older
    write(tmp_path, {"kv.ipynb": nbformat.writes(older, version=3).encode()})
    result = collect_checked(tmp_path)
    assert result.files == SOLVED
    assert not warned(result, "lost")


def test_a_notebook_of_version_2_is_read(tmp_path: Path) -> None:
    sources = ["".join(each["source"]) for each in filled()["cells"] if each["cell_type"] == "code"]
    old: dict[str, Any] = {"nbformat": 2, "metadata": {"name": "kv"}}
    made = [{"cell_type": "code", "input": source, "language": "python"} for source in sources]
    write(tmp_path, {"kv.ipynb": json_of(old | {"worksheets": [{"cells": made}]})})
    assert collect_checked(tmp_path).files == SOLVED


@pytest.mark.parametrize("name", ["kv.ipynb.txt", "kv.ipynb.json", "kv.json", "a_1_2_kv-1.ipynb"])
def test_a_notebook_with_another_extension_is_read(tmp_path: Path, name: str) -> None:
    save(tmp_path, filled(), name)
    assert collect_checked(tmp_path).files == SOLVED


# --- malicious ------------------------------------------------------------------------------------


@pytest.mark.slow_variations
@pytest.mark.parametrize(
    "source",
    [
        " " * 300_000,
        "cat " + ">" * 300_000 + "|",
        "%%writefile server.py\n" * 20_000,
        "\n" * 300_000,
        "#" * 300_000,
        "!cat > server.py <<EOF\n" * 20_000,
        "import " * 50_000,
        "```\n" * 70_000,
    ],
)
@pytest.mark.parametrize("kind", ["code", "markdown"])
def test_very_long_cells_are_parsed(tmp_path: Path, source: str, kind: str) -> None:
    notebook = filled()
    notebook["cells"].append(code(source) | {"cell_type": kind})
    save(tmp_path, notebook)
    assert collect_checked(tmp_path).files == SOLVED


@given(st.lists(st.sampled_from(["%%writefile a.py", "cat > b.py <<E", "E", "", " x", "#", "%t"])))
def test_a_cell_that_writes_no_file_is_unchanged(lines: list[str]) -> None:
    source = "\n".join(lines)
    result = split_cell(source)
    assert result
    if result[0].header is None:
        assert [each.text for each in result] == [source]
    assert len("".join(each.text for each in result)) <= len(source) + 1
