"""The figures that earlier releases stored still open, in the class report and in a student's report."""

import tarfile
from pathlib import Path

import pytest

from autograder.course.class_report.anonymize import Anonymizer
from autograder.report.render.html import JS
from autograder.report.render.svg import render_svg
from autograder.report.viewer.pages import SCRIPT, drawing_in, figures_page, has_viewer

# The figures of version 1 have another kind of diagram, and open only as their static SVG.
ARCHIVES = sorted(
    each for each in Path(__file__).parent.glob("*.tar.xz") if "version_1" not in each.name
)


def stored_figures(archive: Path) -> list[str]:
    with tarfile.open(archive) as files:
        members = (each for each in files if Path(each.name).match("*.pictures/*.html"))
        return [files.extractfile(each).read().decode() for each in members]


@pytest.mark.parametrize("archive", ARCHIVES, ids=lambda path: path.name)
def test_a_stored_figure_has_a_drawing_and_gets_its_script(archive: Path) -> None:
    for figure in stored_figures(archive):
        assert "<text" in render_svg(Anonymizer(frozenset()).drawing(drawing_in(figure)))
        assert (SCRIPT if has_viewer(figure) else JS) in figures_page("Grade", figure)
