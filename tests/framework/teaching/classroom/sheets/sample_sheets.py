"""The students of a made class, and the sheets in which course systems list them."""

from __future__ import annotations

import csv
import io
import re
from dataclasses import dataclass

NAMES = """
Ida Holm, Ida Holm, Ben Adler, Søren Kjærgaard, Jürgen Müller, Cleo Marsh, =1+1 Berg, Dara O'Neill,
Emil Lund-Vik, Fay Okoro, Gus Tanaka, Hana Novak, Ivo Petrov, Jo Quist, Kim Rossi, Lea Sand,
Max Thal, Nia Ulm, Ole Vang, Pia Weiss, Rui Xavier, Sam Young, Tea Zorn, Uma Abel, Vic Brandt,
Wen Chao, Yara Dahl, Zeno Eck, Ada Falk, Bo Gran, Cem Hale
"""


@dataclass(frozen=True)
class Person:
    """A student as the course system knows them. `grade` is what the sheet has already."""

    first: str
    last: str
    login: str
    number: int
    grade: float | None = None
    group: str = ""

    @property
    def name(self):
        return f"{self.first} {self.last}"

    @property
    def email(self):
        return f"{self.login}@example.org"

    @property
    def student_id(self):
        """The number at the university, which is not the one in the course system."""
        return f"0{20000 + 3 * self.number}"


def _person(index, name):
    first, last = name.split()
    login = re.sub("[^a-z]", "", f"{first[0]}{last}".lower()) + str(10 + index)
    return Person(first, last, login, 731 + index, 0.5 if index % 7 == 3 else None)


PEOPLE = [_person(index, name) for index, name in enumerate(NAMES.split(","))]
NAMESAKES = PEOPLE[:2]
UNLISTED = PEOPLE[5]  # hands in, and is in no sheet
IDLE = Person("Noah", "Idle", "nidle99", 799)  # is in every sheet, and hands in nothing


@dataclass(frozen=True)
class Sheet:
    """The text of a sheet, and the headers of the columns that matter."""

    text: str
    id_column: str
    grade_column: str
    comment_column: str | None = None


@dataclass(frozen=True)
class Language:
    """Moodle's words in a language. `headers` are those of all columns that a sheet can have."""

    headers: str
    participant: str
    submitted: str
    yes: str
    date: str
    decimal_sign: str

    def identifier(self, person):
        return f"{self.participant}{person.number}"


ENGLISH = Language(
    "Identifier|Full name|Email address|Status|Group|Grade|Maximum Grade|Grade can be changed|"
    "Last modified (submission)|Last modified (grade)|Feedback comments",
    *("Participant ", "Submitted for grading", "Yes", "Tuesday, 1 December 2026, 10:00 AM", "."),
)
GERMAN = Language(
    "ID|Vollständiger Name|E-Mail-Adresse|Status|Gruppe|Bewertung|Bestwertung|"
    "Bewertung kann geändert werden|Zuletzt geändert (Abgabe)|Zuletzt geändert (Bewertung)|"
    "Feedback als Kommentar",
    *("Teilnehmer/in", "Zur Bewertung abgegeben", "Ja", "Dienstag, 1. Dezember 2026, 10:00", ","),
)
MADE_UP = Language(
    "Kenmø|Hel navo|Postado|Stato|Flokko|Karto|Størsta karto|Karto ændrebla|"
    "Lasta ændro (levero)|Lasta ændro (karto)|Remarkoj",
    *("Deltano ", "Leverita", "Jes", "tirso, 1. decembro 2026, 10:00", ","),
)


def moodle_sheet(people, programs, language, blind=False):
    headers = language.headers.split("|")
    rows = [headers]
    for person in _listed(people):
        graded = person.grade is not None
        idle = person == IDLE
        who = [language.identifier(person), person.name, person.email]
        state = ["-" if idle else language.submitted, person.group]
        grades = [
            _decimal(grade).replace(".", language.decimal_sign)
            for grade in (person.grade, programs.maximum)
        ]
        dates = ["-" if idle else language.date, language.date if graded else "-"]
        comment = 'Seen in class; "nearly",\nbut not yet.' if graded else ""
        rows.append([*who, *state, *grades, language.yes, *dates, comment])
    absent = {1, 2} if blind else set()
    absent |= set() if any(person.group for person in people) else {4}
    rows = [[cell for index, cell in enumerate(row) if index not in absent] for row in rows]
    return Sheet("\ufeff" + _text(rows), headers[0], headers[5], headers[10])


def canvas_sheet(people, programs):
    column = f"{programs.title} (4711)"
    who = ["Student", "ID", "SIS User ID", "SIS Login ID", "Section"]
    rows = [
        [*who, "Warm-up (4700)", column, "Current Score"],
        ["", "", "", "", "", "", "Manual Posting", ""],
        ["    Points Possible", "", "", "", "", "5.00", _decimal(programs.maximum), "(read only)"],
    ]
    for person in _listed(people):
        who = [f"{person.last}, {person.first}", person.number, person.student_id, person.login]
        warm_up = "EX" if person.number % 9 == 0 else "4.50"
        rows.append([*who, "Section 1", warm_up, _decimal(person.grade), "90.00"])
    rows.append(["Student, Test", 999, "", "5f3a9c0e", "Section 1", "N/A", "", ""])
    return Sheet(_text(rows), "ID", column)


def blackboard_sheet(people, programs):
    column = f"{programs.title} [Total Pts: {programs.maximum:g} Score] |4711"
    comments = ["Grading Notes", "Notes Format", "Feedback to Learner", "Feedback Format"]
    rows = [["Last Name", "First Name", "Username", "Student ID", column, *comments]]
    for person in _listed(people):
        who = [person.last, person.first, person.login, person.student_id]
        rows.append([*who, _decimal(person.grade), "", "", "", ""])
    text = _text(rows, quoting=csv.QUOTE_ALL)
    return Sheet(f"\ufeff{text}", "Username", column, "Feedback to Learner")


def brightspace_sheet(people, programs):
    column = f"{programs.title} Points Grade"
    rows = [["OrgDefinedID", "Last Name", "First Name", column, "End-of-Line Indicator"]]
    rows += [
        [person.student_id, person.last, person.first, _decimal(person.grade), "#"]
        for person in _listed(people)
    ]
    return Sheet(_text(rows, lineterminator="\r\n"), "OrgDefinedID", column)


def as_spreadsheet_saves(sheet):
    """The path of a copy with semicolons, decimal commas, a byte order mark, and few quotes."""
    with sheet.open(encoding="utf-8-sig", newline="") as stream:
        rows = [
            [re.sub(r"\A(\d+)\.(\d+)\Z", r"\1,\2", cell) for cell in row]
            for row in csv.reader(stream)
        ]
    copy = sheet.with_stem(f"{sheet.stem}-saved")
    copy.write_bytes(_text(rows, delimiter=";", lineterminator="\r\n").encode("utf-8-sig"))
    return copy


def _listed(people):
    listed = [person for person in people if person.number != UNLISTED.number]
    return sorted([*listed, IDLE], key=lambda person: person.last)


def _decimal(number):
    return "" if number is None else f"{number:.2f}"


def _text(rows, lineterminator="\n", **options):
    stream = io.StringIO()
    csv.writer(stream, lineterminator=lineterminator, **options).writerows(rows)
    return stream.getvalue()
