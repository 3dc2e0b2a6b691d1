"""The values that Moodle can write into each field that we read.

In moodle/moodle, the `col_*` functions are in `mod/assign/gradingtable.php` (at 0ade5ccf and 003699db).

    Status                 `col_status`, which never uses the string `submittedearly`
      durations            `format_time` in lib/moodlelib.php
    Last modified          `col_timesubmitted`: a dash, or a time as in `strftimedaydatetime`
      leading zeros        `timestamp_to_date_string` in calendar/type/gregorian/classes/structure.php
    Due date               `col_duedate`: empty, or such a time
    Maximum grade          `col_grademax`: empty, or a number
    Grade can be changed   `col_gradecanbechanged`: Yes or No
    skipped grades         mod/assign/feedback/offline/locallib.php
    file names             `get_student_prefix` and `load_submissionplugin_filelist` in
                           mod/assign/classes/downloader.php

The words are from `assign.php`, `moodle.php`, `grades.php` and `langconfig.php` in
projectestac/moodle-langpacks, branches upstream_28 to upstream_45. The American, Brazilian,
Valencian and traditional Chinese words, `Abgabetermin`, `Non remis` and `Ответ не представлен` are from
other copies of `assign.php` of unknown versions.

Unsourced: the states `Submitted`, `Draft`, `Rascunho` and `Sin envío`, which the parser also accepts.
"""
# ruff: noqa: RUF001  (Cyrillic letters are intended)

from __future__ import annotations

import os
from datetime import datetime, timedelta
from itertools import product
from pathlib import Path

import pytest

from autograder.base.catalog import LABS
from autograder.course.lms.gradebook import FinalGrade, Plan, plan, save
from autograder.course.lms.moodle_status import parse_status
from autograder.course.lms.roster import people_in
from autograder.course.lms.statuses import status_of
from autograder.course.lms.worksheet import contradicts
from autograder.course.spreadsheets.csv_table import Rows, TableError
from autograder.course.submissions.status import Status
from tests.course.lms.imports import imported, run_import

TIME, ISO = "Monday, 9 November 2026, 4:30 PM", "2026-11-09 16:30:00"
SUBMITTED, EXTENSION = "Submitted for grading", f"Extension granted until: {TIME}"
STATES = {
    "No submission": "",
    SUBMITTED: "",
    "Draft (not submitted)": "draft",
    "Reopened": "reopened",
}
MARKING = (
    "", "Graded", "Graded - resubmitted", "Graded - follow up submission received", "Not marked",
    "In marking", "Marking completed", "In review", "Ready for release", "Released",
    "Graded - follow-up submission received", "Not graded", "In grading", "Grading completed",
)  # fmt: skip
GRADE, ZERO = FinalGrade("alee", 75, 100), FinalGrade("alee", 0, 100, is_absent=True)


def sheet(status: str = SUBMITTED, time: str = TIME, **more: str) -> Rows:
    row = {"Identifier": "Participant 7", "Username": "alee", "Status": status, "Grade": ""}
    row |= {label.replace("_", " "): cell for label, cell in more.items()}
    return [[*row, "Last modified (submission)"], [*row.values(), time]]


def read(rows: Rows) -> Status:
    return status_of(people_in(rows)[1])


def planned(rows: Rows, grade: FinalGrade = GRADE, out_of: float | None = None) -> Plan:
    return plan(rows, [grade], LABS["lock"], "", out_of)


@pytest.mark.parametrize(("state", "doubt"), STATES.items())
def test_every_combination_in_col_status(state: str, doubt: str) -> None:
    has_work = state != "No submission"
    timing = "5 secs late" if has_work else "Assignment is overdue by: 2 days 3 hours"
    locks = "", "Submission changes not allowed"
    endings = "", " -  - "  # from the empty containers in newer versions
    for *remarks, ending in product(("", timing), locks, MARKING, ("", EXTENSION), endings):
        text = " - ".join(filter(None, (state, *remarks))) + ending
        found = read(sheet(text, TIME if has_work else "-"))
        assert (found.has_work, found.modified, found.participant) == (
            has_work,
            ISO * has_work,
            "7",
        )
        assert doubt in found.doubt if doubt else not found.doubt
        assert found.extension == ISO * (EXTENSION in remarks)
        on_time = (0, 0) if state == SUBMITTED else None
        assert found.delay == ((5, 5) if has_work and timing in remarks else on_time)


@pytest.mark.parametrize(
    ("text", "least", "precision"),
    [
        ("1 sec", 1, 1),
        ("1 min", 60, 1),
        ("2 mins 3 secs", 123, 1),
        ("1 hour", 3600, 60),
        ("2 hours 1 min", 7260, 60),
        ("1 day", 86400, 3600),
        ("2 days 3 hours", 51 * 3600, 3600),
        ("1 year", 365 * 86400, 86400),
        ("2 years 100 days", 830 * 86400, 86400),
    ],
)
def test_every_form_of_format_time(text: str, least: int, precision: int) -> None:
    assert read(sheet(f"{SUBMITTED} - {text} late")).delay == (least, least + precision - 1)


@pytest.mark.parametrize(
    "text",
    ["Withdrawn", *(f"{SUBMITTED} - {each}" for each in ("Excused", "Attempt 2", "1 day early"))],
)
def test_an_unknown_english_status_is_a_doubt(text: str) -> None:
    found = read([*sheet(text), ["Participant 8", "bkim", SUBMITTED, "", TIME]])
    assert (found.doubt, found.delay) == (f"Moodle's status {text!r} is unknown", None)


# The time's label, the four states, a delay, an overdue notice, an extension, and a time.
LANGUAGES = {
    "de": "Zuletzt geändert (Abgabe)|Keine Abgabe|Zur Bewertung abgegeben|"
    "Entwurf (nicht abgegeben)|Erneut geöffnet|2 Tage 1 Stunde zu spät|"
    "Abgabeende überschritten seit: 2 Tage 1 Stunde|Verlängertes Abgabeende bis: {}|"
    "Montag, 9. November 2026, 16:30",
    "fr": "Dernière modification (travail remis)|Pas de travail remis|Remis pour évaluation|"
    "Brouillon (non remis)|Rouvert|En retard de 2 jours 1 heure|"
    "Le devoir est en retard de 2 jours 1 heure|Prolongation accordée jusqu’au : {}|"
    "lundi 9 novembre 2026, 16:30",
    "es": "Última modificación (entrega)|Sin entrega|Enviado para calificar|Borrador (no enviado)|"
    "Reabierto|2 días 1 hora después|La Tarea está retrasada por: 2 días 1 hora|"
    "Plazo ampliado hasta: {}|lunes, 9 de noviembre de 2026, 16:30",
    "ca": "Darrera modificació (tramesa)|No s'ha tramès|S'ha tramès per qualificar|"
    "Esborrany (no s'ha tramès la versió definitiva)|Reoberta|2 dies 1 hora tard|"
    "La tasca ha vençut fa: 2 dies 1 hora|Pròrroga concedida fins: {}|"
    "dilluns, 9 de novembre 2026, 16:30",
    "gl": "Última modificación (entrega)|Sen entrega|Entregado para cualificacións|"
    "Versión preliminar (non entregada)|Reaberto|2 días 1 hora fora de prazo|"
    "A tarefa está atrasada por: 2 días 1 hora|Outorgouse unha ampliación ata: {}|"
    "luns, 9 de novembro de 2026, 4:30 p.m.",
    "pt": "Última atualização (submissão)|Não submetido|Submetido para avaliação|"
    "Trabalho em curso (não submetido)|Reaberta|'2 dias 1 hora' atrasado|"
    "Trabalho está '2 dias 1 hora' atrasado|Prazo prolongado até {}|"
    "segunda-feira, 9 de novembro de 2026 às 16:30",
    "it": "Ultima modifica (consegna)|Nessuna consegna|Consegnato per la valutazione|"
    "Bozza (non consegnato)|Riaperto|2 giorni 1 ora in ritardo|"
    "Consegna in ritardo da: 2 giorni 1 ora|Proroga concessa fino a: {}|"
    "lunedì, 9 novembre 2026, 16:30",
    "nl": "Laatst gewijzigd (inzending)|Geen ingestuurde opdracht|"
    "Opdracht ingestuurd om te beoordelen|Concept (nog niet ingestuurd)|Heropend|"
    "2 dagen 1 uur laat|Opdracht te laat ingestuurd: 2 dagen 1 uur|Extra tijd gegeven tot: {}|"
    "maandag, 9 november 2026, 16:30",
    "ru": "Последнее изменение (ответ)|Нет ответа на задание|Отправлено для оценивания|"
    "Черновик (не отправлен на проверку)|Разрешен повторный ответ|"
    "Срок выполнения закончился 2 дн. 1 ч. назад|Задание просрочено на: 2 дн. 1 ч.|"
    "Продлено до: {}|понедельник, 9 ноября 2026, 16:30",
    "zh_cn": "上次修改（作业）|没有作业|已提交请评分|草稿（未提交）|重新开启|迟2 天 1 小时|"
    "作业过期时间：2 天 1 小时|延期到：{}|2026年11月9日 星期一 16:30",
    "ja": "最終更新日時 (提出)|提出なし|評定のために提出済み|下書き (未提出)|再オープン|"
    "2 日 1 時間 遅く提出|課題は次の時間を超過しています: 2 日 1 時間|"
    "次の日時まで延長が許可されました: {}|2026年 11月 9日(月曜日) 16:30",
    "ko": "마지막 수정됨(제출)|제출이 없습니다.|채점을 위해 제출되었습니다.|"
    "초안(제출 되지 않았음)|다시 오픈됨|2 일 1 시 늦음|과제 제출 기한이 2 일 1 시 지났습니다, |"
    "{} 까지 연장되었습니다.|월요일, 9 11월 2026, 4:30 PM",
}


@pytest.mark.parametrize("words", LANGUAGES.values(), ids=LANGUAGES)
def test_translations(words: str) -> None:
    label, none, submitted, draft, reopened, late, overdue, extension, time = words.split("|")

    def row(*parts: str, time: str = time) -> Rows:
        return [["Username", "Status", label], ["alee", " - ".join(parts), time]]

    assert read(row(submitted)) == Status(submitted, True, "", ISO, "", (0, 0))
    assert "draft" in read(row(draft)).doubt
    assert "reopened" in read(row(reopened)).doubt
    for rows, delay in (
        (row(submitted, late, extension.format(time)), (49 * 3600, 50 * 3600 - 1)),
        (row(none, overdue, extension.format(time), time="-"), None),
    ):
        found = read(rows)
        assert (found.doubt, found.extension, found.delay) == ("", ISO, delay)
        assert found.has_work == bool(people_in(rows)[1].late) == bool(delay)
    assert read(row("Other words")) == Status("Other words", True, "", ISO)
    assert read(row("Other words", time="-")) == Status("Other words")


@pytest.mark.parametrize(
    "words",
    [
        "未提交|已经提交|已开启重交",  # zh_cn, up to 3.6
        "Нет ответа на задание|Ответы для оценки|Возобновлено",  # ru, up to 3.6
        "No s'ha tramés|S'ha tramés per a qualificar|Reoberta",  # ca_valencia
        "Non remis|Remis pour évaluation|Rouvert",
        "Ответ не представлен|Отправлено для оценивания|Возобновлено",
        "Nova entrega|Entregado para cualificacións|Reaberto",  # gl, 4.1
        "Ez dago bidalketarik|Kalifikatzeko bidalia|Berrirekita",  # eu, up to 3.11
        "Ez dago bidalketarik|Kalifikatua izan dadin bidalita|Berrirekita",
        "尚未繳交|已經繳交等待評分|已經重新開啟",  # zh_tw
        "沒有繳交的作業|已繳交，等待評分中|已經重新開啟",
        "未繳交|已繳交，等待評分中|已經重新開啟",
    ],
)
def test_states_in_other_language_packs(words: str) -> None:
    none, submitted, reopened = map(parse_status, words.split("|"))
    assert (none.has_work, submitted.has_work, submitted.delay) == (False, True, (0, 0))
    assert "reopened" in reopened.doubt


@pytest.mark.parametrize(
    "time",
    [
        "Monday, 09 November 2026, 04:30 PM",  # with `nofixday` and `nofixhour`
        "luns, 9 de novembro do 2026, 16:30",  # gl, 2.8
        "maandag, 9 november 2026, 16:30 PM",  # nl, up to 3.8
        "2026년 11월 9일, 월요일, 오후 4:30",  # ko, up to 3.6
    ],
)
def test_other_forms_of_strftimedaydatetime(time: str) -> None:
    assert read(sheet(time=time)).modified == ISO


def test_an_override_in_col_duedate_counts_unless_there_is_an_extension() -> None:
    due = "Sunday, 8 November 2026, 12:00 AM"
    assert read(sheet(Due_date=due)).extension == "2026-11-08 00:00:00"
    assert read(sheet(Due_date="")).extension == ""
    assert read(sheet(f"{SUBMITTED} - {EXTENSION}", Due_date=due)).extension == ISO


def test_a_class_list_describes_no_submission() -> None:
    assert (
        read([["Identifier", "Status", "Due date"], ["4711", "Enrolled (audit)", TIME]]) == Status()
    )


@pytest.mark.parametrize(
    ("late", "hours"),
    [
        ("2 時間 遅く提出 - 次の日時まで延長が許可されました: 2026年 11月 1日(日曜日) 16:30", 2),
        (f"2 days late - {EXTENSION}", 48.5),
    ],
)
def test_only_the_delay_is_compared_with_the_time(late: str, hours: float) -> None:
    due = datetime.fromisoformat(ISO)
    found = [contradicts(late, due + timedelta(hours=hours + shift), due) for shift in (-1, 0, 1)]
    assert found == [True, False, True]


@pytest.mark.parametrize("prefix", ["Anna Lee_7", "Participant_7", "参与人_7", "Blue_3"])
def test_file_names(prefix: str) -> None:
    roster = "Identifier,Full name,Username,Group\nParticipant 7,Anna Lee,alee,Blue\n"
    for n, joint in enumerate(("/", "_/", "_")):
        files = {f"{prefix}_assignsubmission_file{joint}lock.py": f"a = {n}"}
        files[f"{prefix}_assignsubmission_onlinetext{joint}onlinetext.html"] = "Hello"
        run_import(files, roster)
        assert imported() == {"alee/lock.py": f"a = {n}"}


@pytest.mark.parametrize("most", ["20", "20.0", "20,00", "20.000", "20,000", "20.00000"])
def test_col_grademax_has_any_number_of_decimals(most: str) -> None:
    assert planned(sheet(Maximum_grade=most)).changes[0].new == "15"


@pytest.mark.parametrize("column", [{"Scale": "Fail\nPass"}, {"Maximum_grade": "2O.00"}])
def test_points_need_a_readable_maximum(column: dict[str, str]) -> None:
    with pytest.raises(TableError, match="--out-of"):
        planned(sheet(**column))


def test_a_grade_that_moodle_would_skip_is_pending() -> None:
    for rows, is_skipped in (
        (sheet(Scale="2\n 3\n 4"), False),
        (sheet(Scale="Fail\nPass"), True),
        (sheet(Grade_can_be_changed="Yes"), False),
        (sheet(Grade_can_be_changed="No"), True),
        (sheet(Grade_can_be_changed="No", Grade="3.00"), False),
    ):
        found = planned(rows, out_of=4)
        assert (len(found.pending), len(found.changes)) == (is_skipped, not is_skipped)


@pytest.mark.parametrize(
    "kind",
    ["Percentage", "Letter", "Note", "Lletra", "Проценты", "Буква", "百分比", "文字", "백분율"],
)
def test_only_a_real_column_of_the_gradebook_holds_points(kind: str) -> None:
    with pytest.raises(TableError, match="No column fits"):
        planned([["Username", f"Aufgabe: Lock ({kind})"], ["alee", "-"]])


def test_an_absent_student_gets_no_zero_if_the_gradebook_shows_an_attempt() -> None:
    for rows in (sheet(), sheet("Draft (not submitted)"), sheet("Reopened")):
        assert "import a new download" in planned(rows, ZERO).pending[0]
        assert planned(rows, FinalGrade("alee", 0, 100)).changes
    assert planned(sheet("No submission", "-"), ZERO).changes
    assert not planned(sheet(Grade="0"), ZERO).pending


@pytest.mark.parametrize("failing", ["book.csv.1.bak", "book.csv"])
def test_a_failed_write_leaves_no_backup(failing: str, monkeypatch: pytest.MonkeyPatch) -> None:
    def replace(source: str, target: Path) -> None:
        if target.name == failing:
            raise OSError("disk full")
        os.rename(source, target)

    Path("book.csv").write_text("old")
    monkeypatch.setattr(os, "replace", replace)
    with pytest.raises(OSError, match="disk full"):
        save(Path("book.csv"), b"new")
    assert {path.name: path.read_text() for path in Path().iterdir()} == {"book.csv": "old"}
