"""`autograder import` reads rosters in the formats that instructors use."""

from __future__ import annotations

import csv
import unicodedata
import zipfile
from pathlib import Path

import openpyxl
import pytest

from autograder.course.lms.roster import people_in, read_roster
from autograder.course.lms.roster_matching import Roster
from tests.course.lms.imports import (
    CANVAS,
    CLASS,
    EXPECTED,
    bring_in,
    files,
    students,
)


def saved(rows: list[list[str]], separator: str = ",", end: str = "\n") -> str:
    quoted = ([f'"{cell}"' if separator in cell else cell for cell in row] for row in rows)
    return "".join(separator.join(row) + end for row in quoted)


@pytest.mark.parametrize(
    "form",
    ["plain", "utf-16", "semicolons", "tabs", "title", "capitals", "decomposed", "sep", "xlsx"],
)
def test_rosters_are_read_in_common_formats(form: str) -> None:
    with CLASS.open(newline="", encoding="utf-8") as table:
        rows = [row[:5] for row in csv.reader(table)]
    file = Path("roster.xlsx" if form == "xlsx" else "roster.csv")
    if form == "xlsx":
        book = openpyxl.Workbook()
        for row in rows:
            book.active.append([int(cell) if cell.isdecimal() else cell for cell in row])
        book.save(file)
    else:
        if form == "title":
            rows = [["Distributed systems, autumn"], [], *rows]
        if form == "capitals":
            rows[0] = [cell.upper().replace(" ", "_") for cell in rows[0]]
        separator = {"semicolons": ";", "tabs": "\t", "sep": ";"}.get(form, ",")
        text = ("sep=;\r\n" if form == "sep" else "") + saved(rows, separator, "\r\n")
        if form == "decomposed":
            text = unicodedata.normalize("NFD", text)
        file.write_bytes(text.encode("utf-16" if form == "utf-16" else "utf-8"))
    result = bring_in(CANVAS, "--roster", file)
    assert result.exit_code == 0, result.output
    assert students() == EXPECTED["canvas/submissions.zip"]["students"].keys()


@pytest.mark.parametrize(
    ("header", "participant"),
    [
        ("Identifier,First name,Last name,Email address", "Participant 81"),
        ("ID,Vollständiger Name,E-Mail-Adresse", "Teilnehmer/in81"),
        ("Identifiant,Nom complet,Adresse de courriel", "Participant81"),
        ("Identificador,Nom complet,Adreça electrònica", "Participant81"),
        ("Identificativo,Nome,Indirizzo email", "Partecipante81"),
        ("識別子,氏名,メールアドレス", "参加者81"),
    ],
)
def test_a_worksheet_distinguishes_namesakes_in_many_languages(
    header: str, participant: str
) -> None:
    name = "Ida,Falk" if "Last" in header else "Ida Falk"
    rows = [f"{participant}{n},{name},ida{n}@uni.example" for n in (1, 2)]
    Path("worksheet.csv").write_text("\n".join([header, *rows]), "utf-8")
    with zipfile.ZipFile("two.zip", "w") as archive:
        for n in (1, 2):
            archive.writestr(f"Ida Falk_81{n}_assignsubmission_file/lock.py", str(n))
    assert bring_in("two.zip", "--roster", "worksheet.csv").exit_code == 0
    assert (files("ida1"), files("ida2")) == ([b"1"], [b"2"])


def test_logins_that_end_with_a_number_are_not_participant_ids() -> None:
    """Their prefixes differ, unlike those of Moodle's participant IDs."""
    rows = [["Username", "Name"], ["Johnson12", "Ida Falk"], ["Petersen7", "Bo Lund"]]
    assert [each.ids for each in people_in(rows).values()] == [
        {"login": "Johnson12"},
        {"login": "Petersen7"},
    ]


def test_a_worksheet_with_logins_names_the_directories_by_them() -> None:
    Path("worksheet.csv").write_text(
        "Identifier,Full name,Username,Email address\nParticipant 81,Ida Falk,ifalk,ida@uni.example\n"
    )
    with zipfile.ZipFile("one.zip", "w") as archive:
        archive.writestr("Ida Falk_81_assignsubmission_file/lock.py", "a")
    assert bring_in("one.zip", "--roster", "worksheet.csv").exit_code == 0
    assert students() == {"ifalk"}


@pytest.mark.parametrize("number", ["0810004", "ifalk81", "AB810004"])
def test_the_id_in_a_custom_roster_is_a_student_number(number: str) -> None:
    """It is neither a Canvas ID nor a Moodle worksheet ID."""
    Path("roster.csv").write_text(f"ID,Name\n{number},Ida Falk\n")
    with zipfile.ZipFile("one.zip", "w") as archive:
        archive.writestr("falkida_1_2_lock.py", "a")
    assert bring_in("one.zip", "--roster", "roster.csv").exit_code == 0
    assert students() == {number}


def test_a_value_shared_by_several_students_is_not_an_identifier() -> None:
    """The parentheses contain a group instead of a login."""
    Path("roster.csv").write_text(
        "identifier,github_username,github_id,name\n"
        "Ida Falk (g2),idaf,1,\nOle Brandt (g2),ole-b,2,\nEva Holm (g2),,,\n"
    )
    for login in ("idaf", "ole-b"):
        folder = Path("lock-submissions", f"lock-{login}")
        folder.mkdir(parents=True)
        (folder / "lock.py").write_text(login)
    result = bring_in(".", "--roster", "roster.csv")
    assert "No submission (1): Eva Holm" in result.output
    assert (files("idaf"), files("ole-b")) == ([b"idaf"], [b"ole-b"])


def test_an_id_that_was_saved_as_a_fraction_is_the_same_id() -> None:
    Path("roster.csv").write_text("Student,ID,SIS Login ID\nTalvikki,20430.0,talvikki\n")
    bring_in(CANVAS, "--roster", "roster.csv")
    assert students() == {"talvikki"}


def test_a_list_of_names_is_enough() -> None:
    """The list was typed without special characters."""
    Path("names.txt").write_text("Name\nMaria Fernandes\nThi Thu Nguyen\n", "utf-8")
    with zipfile.ZipFile("two.zip", "w") as archive:
        archive.writestr("fernandesmaria_1_2_lock.py", "a")
        archive.writestr("nguyễnthịthu_3_4_lock.py", "b")
    assert bring_in("two.zip", "--roster", "names.txt").exit_code == 0
    assert students() == {"Maria Fernandes", "Thi Thu Nguyen"}


def test_a_former_student_is_not_matched_to_a_namesake() -> None:
    """Her namesake is still enrolled."""
    Path("roster.csv").write_text('Student,ID,SIS Login ID\n"Fernandes, Maria",20469,mfernan2\n')
    result = bring_in(CANVAS, "--roster", "roster.csv")
    assert "fernandesmaria_20456: fernandesmaria 20456 is not on the roster" in result.output
    assert len(files("mfernan2")) == 2


LANGUAGES = {  # the labels for a surname, a first name, a login and a student number
    "German": ("Name;Vorname;Benutzername;Matrikelnr.", "Müller;Jörg"),
    "French": ("Nom;Prénom;Nom d\u2019utilisateur;N° étudiant", "Lefèvre;Zoé"),
    "French, other labels": ("Nom;Prénom;Identifiant;Numéro étudiant", "Lefèvre;Zoé"),
    "Spanish": ("Apellido(s);Nombre;Usuario;Matrícula", "Muñoz Gil;José"),
    "Portuguese": ("Sobrenome;Nome;Nome de usuário;Matrícula", "Gonçalves;João"),
    "Italian": ("Cognome;Nome;Nome utente;Matricola", "Rossi;Niccolò"),
    "Dutch": ("Achternaam;Voornaam;Gebruikersnaam;Studentnummer", "de Vries;Daniël"),
    "Russian": ("Фамилия;Имя;Логин;Индивидуальный номер", "Иванова;Юлия"),
    "Chinese": ("姓;名;用户名;学号", "王;小明"),
    "Traditional Chinese": ("姓氏;名字;帳號;學號", "陳;大文"),
    "Japanese": ("姓;名;ユーザ名;学籍番号", "山田;太郎"),
    "Korean": ("성;이름;아이디;학번", "김;민수"),
}


@pytest.mark.parametrize(("labels", "name"), LANGUAGES.values(), ids=LANGUAGES)
def test_labels_are_read_in_other_languages(labels: str, name: str) -> None:
    Path("roster.csv").write_text(f"{labels}\n{name};u1;700101\n", "utf-8")
    (person,), _ = read_roster(Path("roster.csv"))
    assert person.ids == {"login": "u1", "sid": "700101"}
    last, first = name.split(";")
    for spelling in (f"{first} {last}", f"{last}{first}"):
        assert Roster([person]).named(spelling) == {person}


@pytest.mark.parametrize(
    "text",
    [
        "Etunimi,Sähköposti\nAnna,alee@u.example\n",
        "Anna,alee@u.example\n",
        "Name:,Distributed systems\nEtunimi,Sukunimi,Sähköposti\nAnna,Lee,alee@u.example\n",
        "Name,Email\nNimi,Sähköposti\nAnna,alee@u.example\nAverage,\n",
        "Username,Name\nЛогин,ФИО\nalee,Anna\nUsername,Name\n",  # noqa: RUF001
        "Contact: prof@u.example\nprof@u.example\nName,E-Mail (Uni)\nAnna,Anna <alee@u.example>\n",
    ],
)
def test_unknown_or_repeated_labels_are_not_students(text: str) -> None:
    Path("roster.csv").write_text(text, "utf-8")
    assert [person.key for person in read_roster(Path("roster.csv"))[0]] == ["alee"]


def test_keys_differ_even_where_file_names_ignore_case_and_punctuation() -> None:
    rows = [["Username", "Email"], ["a/b", "x@u"], ["A_B", "y@u"], ["", "z@u"], ["z", "w@u"]]
    assert [person.key for person in people_in(rows).values()] == ["x@u", "y@u", "z@u", "z"]
