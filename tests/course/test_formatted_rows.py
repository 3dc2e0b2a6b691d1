"""Every row of a workbook's visible sheets counts, whatever its formatting."""

import random
from contextlib import suppress

import pytest

from autograder.course.settings.checkoff_scores import read_checkoff_scores
from autograder.course.spreadsheets.xlsx_reader import WorkbookError, read_sheets
from tests.course.lms.test_workbook import LINKS, packed

RUN = "<r><t>7</t></r><r><rPr><strike/></rPr><t>0</t></r>"
SCORE = "<c><v>70</v></c>"


def parts(score=SCORE, row="", state="visible"):
    """Return a workbook whose second sheet has one score."""
    cell = '<c t="str"><v>{}</v></c>'.format
    header = f"<row>{cell('student')}{cell('lab')}{cell('score')}</row>"
    links = '<Relationship Id="c" Type="x/styles" Target="styles.xml"/>'
    links += '<Relationship Id="d" Type="x/worksheet" Target="second.xml"/>'
    return {
        "xl/_rels/workbook.xml.rels": LINKS.replace("\n", links, 1),
        "xl/workbook.xml": f'<w><sheet name="A" r:id="a"/><sheet name="B" r:id="d" state="{state}"/></w>',
        "xl/styles.xml": '<s><fonts><font><strike val="0"/></font><font><strike/></font><font/></fonts>'
        '<cellXfs><xf/><xf fontId="1"/><xf fontId="2"/></cellXfs></s>',
        "xl/strings.xml": f"<sst><si>{RUN}</si><si><t>70</t></si></sst>",
        "xl/sheet.xml": f"<w>{header}</w>",
        "xl/second.xml": f"<w>{header}<row {row}>{cell('al')}{cell('lock')}{score}</row></w>",
    }


@pytest.mark.parametrize(
    ("options", "scores"),
    [
        ({"score": '<c s="1"><v>70</v></c>'}, {"al": 70}),
        ({"row": 'hidden="1"'}, {"al": 70}),
        ({"state": "hidden"}, {}),
    ],
    ids=["struck", "hidden-row", "hidden-sheet"],
)
def test_workbook(tmp_path, options, scores):
    (file := tmp_path / "table").write_bytes(packed(parts(**options)))
    assert read_checkoff_scores(file, "lock") == scores


def test_damaged_formatting_raises_only_a_workbook_error():
    rng, whole = random.Random(1), parts('<c s="1" t="s"><v>0</v></c>')
    for name, text in rng.choices(list(whole.items()), k=300):
        at = rng.randrange(len(text))
        damaged = text[:at] + rng.choice(["", "9", "-"]) + text[at + 1 :]
        with suppress(WorkbookError):
            list(read_sheets(packed(whole | {name: damaged}), formatted=True))
