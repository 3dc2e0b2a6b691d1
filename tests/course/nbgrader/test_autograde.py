"""Unit tests for the components of `nbgrader autograde`."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from autograder.base.catalog import LABS, REPOSITORY
from autograder.base.verdict import TestVerdict, Verdict
from autograder.course.nbgrader.feedback_html import clean_text, escape_all, preformatted
from autograder.course.nbgrader.points import cell_points, is_undecided, score, verdicts_by_cell
from autograder.course.runner.grade_one import build_partial_grade
from autograder.course.settings.course_toml import parse_settings
from autograder.course.submission_files import collect
from tests.helpers import write_root

LOCK = LABS["lock"]


# --- escaping -------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "text",
    [
        "<script>hacked()</script>",
        "</pre><img src=x onerror=hacked()>",
        "[a](javascript:hacked())",
        "![a](http://example.org/a.png)",
        r"$\href{javascript:hacked()}{a}$ \(a\) \[a\] \begin{equation}a\end{equation}",
        "\n\n<div>\n\n    code\n\n```\nfence\n```\n",
        "&lt;script&gt; &#60;",
        "a\tb \N{RIGHT-TO-LEFT OVERRIDE} c \x1b[31m",
    ],
)
def test_escaped_text_renders_without_markup(text: str) -> None:
    from nbconvert.filters.markdown_mistune import IPythonRenderer, MarkdownWithMath

    shown = MarkdownWithMath(renderer=IPythonRenderer(escape=False)).render(preformatted(text))
    inside = re.fullmatch(r"\s*<pre>((?:[A-Za-z0-9]|&#\d+;)*)</pre>\s*", shown)
    assert inside is not None


def test_escaping_preserves_the_text() -> None:
    import html

    assert html.unescape(escape_all("a <b> é\n$x$")) == "a <b> é\n$x$"


def test_text_is_truncated_and_normalized() -> None:
    assert len(clean_text("x" * 1_000_000)) <= 50_000
    assert clean_text("a\r\nb\rc") == "a\nb\nc"


# --- answers --------------------------------------------------------------------------------------


def notebook(*cells: tuple[str, str]) -> str:
    made = [
        {"cell_type": "markdown", "metadata": {"nbgrader": {"grade_id": id}}, "source": text}
        for id, text in cells
    ]
    return json.dumps({"cells": made})


def test_answers_are_found_by_their_ids(tmp_path: Path) -> None:
    text = notebook(("why", "short"), ("why", "the longest"), ("how", "so"), ("other", "no"))
    write_root(tmp_path, {"deep/inside/lock.ipynb": text, "kv.ipynb": notebook(("how", "not so"))})
    assert collect(tmp_path, LOCK).answers == {"why": "the longest", "how": "so", "other": "no"}


@pytest.mark.parametrize("text", ["", "{", "[]", '{"cells": [{}]}', '{"cells": 1}', "[" * 100_000])
def test_an_invalid_notebook_has_no_answers(text: str, tmp_path: Path) -> None:
    write_root(tmp_path, {"lock.ipynb": text})
    assert collect(tmp_path, LOCK).answers == {}


def test_answers_are_not_read_through_links(tmp_path: Path) -> None:
    write_root(tmp_path, {"other/a.txt": notebook(("why", "another's"))})
    (tmp_path / "mine").mkdir()
    (tmp_path / "mine" / "lock.ipynb").symlink_to("../other/a.txt")
    assert collect(tmp_path / "mine", LOCK).answers == {}


# --- points ---------------------------------------------------------------------------------------


def verdict(name: str, points: int, most: int, found: Verdict) -> TestVerdict:
    return TestVerdict(name, points, most, found, "", "", 0, "", 0.0, 0.0)


def test_every_test_of_a_lab_belongs_to_one_cell() -> None:
    for lab in LABS.values():
        grade = build_partial_grade(lab, {})
        found = [test for tests in verdicts_by_cell(lab, grade).values() for test in tests]
        assert found == grade.labs[0].tests


def test_cells_have_the_weights_of_the_course() -> None:
    settings = parse_settings(
        {"labs": {"lock": {"weights": {"test_pace": 12}, "left_out": ["test_long_hold"]}}}, "."
    )
    plain, weighed = cell_points(LOCK, parse_settings({}, ".")), cell_points(LOCK, settings)
    assert sum(plain.values()) == 100
    assert weighed["check-test_pace"] == plain["check-test_pace"] + 8
    assert weighed["check-test_holders"] == plain["check-test_holders"] - 10
    assert weighed["check-test_locks"] == plain["check-test_locks"]


def test_notebook_points_match_the_suites() -> None:
    for lab in LABS.values():
        source = REPOSITORY / "labs" / lab.name / f"{lab.name}.ipynb"
        cells = json.loads(source.read_text(encoding="utf-8"))["cells"]
        graders = [each["metadata"].get("nbgrader", {}) for each in cells]
        actual = {each["grade_id"]: each["points"] for each in graders if each.get("grade")}
        assert actual == cell_points(lab, parse_settings({}, "."))


@pytest.mark.parametrize(("points", "worth", "expected"), [(3, 10, 3.0), (10, 5, 5.0), (1, 4, 0.4)])
def test_the_score_is_scaled_to_the_cells_points(points: int, worth: int, expected: float) -> None:
    tests = [
        verdict("a", points, points, Verdict.PASS),
        verdict("b", 0, 10 - points, Verdict.UNKNOWN),
    ]
    assert score(tests, worth) == expected
    assert is_undecided(tests) == (points < 11)


def test_a_cell_without_tests_earns_nothing() -> None:
    assert score([], 10) == 0
    assert not is_undecided([])


# --- preprocessors --------------------------------------------------------------------------------


def cell(id: str, points: float = 10) -> Any:
    from nbformat.v4 import new_code_cell

    made = new_code_cell("check()")
    made.metadata.nbgrader = {"grade_id": id, "grade": True, "solution": False, "points": points}
    return made


def test_nbgrader_reads_the_intended_score() -> None:
    from nbgrader.utils import determine_grade

    from autograder.course.nbgrader.preprocessors import fill_graded_cell

    tests = {
        "check-test_locks": [verdict("a", 1, 1, Verdict.PASS), verdict("b", 0, 3, Verdict.FAIL)]
    }
    known, unknown = cell("check-test_locks"), cell("bonus")
    assert fill_graded_cell(known, tests, {})
    assert determine_grade(known) == (2.5, 10)
    assert not fill_graded_cell(unknown, tests, {})
    assert determine_grade(unknown) == (0, 10)


def test_a_cell_reports_undecided_points() -> None:
    from autograder.course.nbgrader.preprocessors import fill_graded_cell

    tests = {"check-test_pace": [verdict("a", 0, 3, Verdict.UNKNOWN)]}
    made = cell("check-test_pace")
    assert not fill_graded_cell(made, tests, {})
    assert "3 points are undecided" in made.outputs[0].data["text/html"]


def test_the_suite_cannot_be_disabled() -> None:
    from traitlets.config import Config

    from autograder.course.nbgrader.preprocessors import FlagUndecided, RunSuite

    config = Config({name: {"enabled": False} for name in ("NbGraderPreprocessor", "RunSuite")})
    assert RunSuite(config=config).enabled
    assert FlagUndecided(config=config).enabled


def test_a_preprocessor_with_a_kernel_is_rejected() -> None:
    from nbgrader.converters import NbGraderException
    from nbgrader.coursedir import CourseDirectory
    from traitlets.config import Config

    from autograder.course.nbgrader.autograde import SuiteAutograde

    converter = SuiteAutograde(coursedir=CourseDirectory(assignment_id="lock"))
    converter.sanitize_preprocessors.append("nbgrader.preprocessors.Execute")
    with pytest.raises(NbGraderException, match="Execute would run students' code"):
        converter.start()
    converter.autograde_preprocessors = ["nbgrader.preprocessors.SaveAutoGrades"]
    with pytest.raises(NbGraderException, match="has no Execute for the lab's suite to replace"):
        converter.start()
    clone = Config({"Labs": {"require_unconfined": True}})
    converter = SuiteAutograde(coursedir=CourseDirectory(assignment_id="locks"), config=clone)
    with pytest.raises(NbGraderException, match="no lab or milestone 'locks'"):
        converter.start()


# --- staging --------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("2030-01-02 03:04:05 UTC\n", "2030-01-02 03:04:05"),
        ("2030-01-02T03:04:05.5+02:00", "2030-01-02 01:04:05.500000"),
        ("", None),
        ("soon", None),
        ("9" * 90, None),
        ("2030-01-02" + " " * 1_000, None),
    ],
)
def test_only_valid_timestamps_are_read(text: str, expected: str | None, tmp_path: Path) -> None:
    from autograder.course.nbgrader.staging import read_timestamp

    write_root(tmp_path, {"timestamp.txt": text})
    found = read_timestamp(tmp_path)
    assert (found and str(found)) == expected


def test_a_timestamp_is_not_read_from_a_pipe(tmp_path: Path) -> None:
    from autograder.course.nbgrader.staging import read_timestamp

    os.mkfifo(tmp_path / "timestamp.txt")
    assert read_timestamp(tmp_path) is None


def test_a_submission_is_staged_in_the_instructors_notebook(tmp_path: Path) -> None:
    import nbformat

    from autograder.course.nbgrader.staging import create_staging_directory, stage_student_work

    path = REPOSITORY / "labs" / "lock" / "lock.ipynb"
    sources = {"lock.ipynb": nbformat.read(path, as_version=4)}
    write_root(tmp_path, {"in/lock.ipynb": "{", "in/secret.txt": "x"})
    create_staging_directory(tmp_path / "in", tmp_path / "out" / "ann", sources)
    files = {"lock/lock.py": b"print(1)\n", "lock/more.py": b"", "kv/server.py": b"print(2)\n"}
    stage_student_work(tmp_path / "out" / "ann", sources, {"lock.ipynb": {}}, LOCK, files)
    found = {path.relative_to(tmp_path / "out") for path in (tmp_path / "out").rglob("*.*")}
    assert {str(path) for path in found} == {
        "ann/lock.ipynb", "ann/lock.py", "ann/more.py", "ann/kv/server.py"
    }  # fmt: skip
    given = json.loads(path.read_text("utf-8"))["cells"]
    made = json.loads((tmp_path / "out" / "ann" / "lock.ipynb").read_text("utf-8"))["cells"]
    assert [each["metadata"] for each in made] == [each["metadata"] for each in given]
    differ = [
        "".join(new["source"])
        for new, old in zip(made, given, strict=True)
        if new["source"] != old["source"]
    ]
    assert differ == ["%%labfile lock.py\nprint(1)"]


@pytest.mark.parametrize(
    "start", ["import autograder.plugin", "import autograder.course.runner.grade_one"]
)
def test_the_rest_of_the_autograder_does_not_import_nbgrader(start: str) -> None:
    actual = subprocess.run(
        [sys.executable, "-c", f"import sys; {start}; print(*sys.modules)"],
        cwd=REPOSITORY, stdout=subprocess.PIPE, check=True, text=True,
    )  # fmt: skip
    loaded = {name.partition(".")[0] for name in actual.stdout.split()}
    assert "autograder" in loaded
    assert loaded & {"nbgrader", "nbformat", "nbconvert", "IPython", "sqlalchemy"} == set()
