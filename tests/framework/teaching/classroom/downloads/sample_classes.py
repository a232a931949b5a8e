"""A class with every mishap for each course system: its download, its sheet, and the right rows.

    python -m tests.framework.teaching.classroom.downloads.sample_classes FOLDER

writes them all for lecture 1. All names are invented.
"""

from __future__ import annotations

import argparse
import json
import re
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from urllib.parse import quote

from tests.exercise_runs import EXERCISES
from tests.framework.teaching.classroom.downloads.mishaps import (
    GOSSIP,
    LINK,
    NEEDS_A_LOOK,
    NO_PROGRAM,
    RIGHT,
    TEMPLATE,
    Programs,
    Work,
    as_bytes,
    attempts,
    typed_texts,
    uploads,
    with_helper,
    zipped,
)
from tests.framework.teaching.classroom.sheets import sample_sheets as sheets
from tests.framework.teaching.classroom.sheets.sample_sheets import (
    IDLE,
    NAMESAKES,
    PEOPLE,
    UNLISTED,
    as_spreadsheet_saves,
)

__all__ = ["GOSSIP", "SYSTEMS", "MadeClass", "Programs", "Row", "as_spreadsheet_saves", "make"]


@dataclass(frozen=True)
class Row:
    """A row that the gradebook must have.

    `mark` tells it from all others in the download: a number, else a login, a token or a name.
    `words` must be in the note, in upper or lower case. `sheet_ids` are the id cells of the rows of
    the sheet that get this grade, if there is one. The other fields are those of a `Student`, and
    None where more than one answer is right.
    """

    mark: str
    mishap: str
    expected: str
    words: tuple[str, ...]
    sheet_ids: tuple[str, ...]
    name: str | None = ""
    number: str | None = ""
    login: str | None = ""
    attempt: str | None = ""
    late: str | None = ""


@dataclass(frozen=True)
class MadeClass:
    """A download, its sheet with the headers of three columns, and what should come of them."""

    download: Path
    rows: tuple[Row, ...]
    sheet: Path | None = None
    id_column: str | None = None
    grade_column: str | None = None
    comment_column: str | None = None


def make(system: str, folder: Path, unpacked: bool = False) -> MadeClass:
    """Write the download and the sheet of a system into a folder."""
    works = uploads(GOSSIP, system in ("gradescope", "repositories"))
    draft = _Draft()
    sheet = _MAKERS[system](draft, GOSSIP, works)
    folder.mkdir(parents=True, exist_ok=True)
    download = folder / (system if unpacked else f"{system}.zip")
    if unpacked:
        for name, content in draft.files.items():
            (download / name).parent.mkdir(parents=True, exist_ok=True)
            (download / name).write_bytes(as_bytes(content))
    else:
        download.write_bytes(zipped(draft.files))
    if sheet is None:
        return MadeClass(download, tuple(draft.rows))
    path = folder / f"{system}.csv"
    path.write_bytes(sheet.text.encode())
    columns = (sheet.id_column, sheet.grade_column, sheet.comment_column)
    return MadeClass(download, tuple(draft.rows), path, *columns)


@dataclass
class _Draft:
    """The files of a download and its rows, while they are collected."""

    files: dict = field(default_factory=dict)
    rows: list = field(default_factory=list)

    def put(self, prefix, files):
        self.files |= {prefix + name: content for name, content in files.items()}

    def expect(self, person, work, sheet_ids=(), mark="", **told):
        mark = mark or told.get("number") or told.get("login") or told["name"]
        sheet_ids = () if person.number == UNLISTED.number else tuple(sheet_ids)
        self.rows.append(Row(mark, work.mishap, work.expected, work.words, sheet_ids, **told))


def _shared_out(works):
    """Each work with the person who hands it in."""
    return zip(PEOPLE[: len(works)], works, strict=True)


def _page(body):
    return f'<!DOCTYPE html><html><head><meta charset="UTF-8"></head><body>{body}</body></html>'


def _moodle_works(programs, works):
    program = {programs.file_name: programs.right}
    remark = "<p>See my file.</p>"
    return [
        *works,
        *typed_texts(programs),
        Work("a link", NEEDS_A_LOOK, words=(LINK,), typed=f'<p><a href="{LINK}">{LINK}</a></p>'),
        Work("a file and a typed remark", RIGHT, program, typed=remark),
    ]


def _put_moodle(draft, owner, work, joint):
    draft.put(f"{owner}_assignsubmission_file{joint}", work.files)
    if work.typed:
        page = {"onlinetext.html": _page(work.typed)}
        draft.put(f"{owner}_assignsubmission_onlinetext{joint}", page)


def _moodle(draft, programs, works, joint="/", language=sheets.ENGLISH, blind=False):
    works = _moodle_works(programs, works)
    for person, work in _shared_out(works):
        shown = language.participant.replace("/", "").strip() if blind else person.name
        _put_moodle(draft, f"{shown}_{person.number}", work, joint)
        told = {"name": None if blind else person.name, "number": str(person.number)}
        draft.expect(person, work, [language.identifier(person)], **told)
    return sheets.moodle_sheet(PEOPLE[: len(works)], programs, language, blind)


def _moodle_groups(draft, programs, works):
    """Groups of two. The id of the first is the participant number of somebody in the second."""
    works, people = _moodle_works(programs, works), []
    for index, (person, work) in enumerate(_shared_out(works)):
        number = str(PEOPLE[1].number if index == 0 else 50 + index)
        group = f"Team {person.last} {index + 1}"
        if index == len(works) - 1:
            group, number = "Default group", ""
        _put_moodle(draft, f"{group}_{number}" if number else group, work, "/")
        partner = sheets.Person("Alex", person.last, f"alex{index}", 831 + index)
        members = [person] if person == UNLISTED else [person, partner]
        people += [replace(member, group=group) for member in members]
        identifiers = [sheets.ENGLISH.identifier(member) for member in members]
        draft.expect(person, work, identifiers, name=group, number=number)
    return sheets.moodle_sheet(people, programs, sheets.ENGLISH)


def _canvas(draft, programs, works, anonymous=False):
    """A group appears with one member's id, and the sheet does not tell who else is in it."""
    again = {name.replace(".py", "-2.py"): text for name, text in with_helper(programs).items()}
    group = Work("a group", RIGHT, {programs.file_name: programs.right})
    link = Work("a link", NEEDS_A_LOOK, words=(LINK,), link=LINK, late=True)
    repeated = Work("a repeated upload with a helper", RIGHT, again)
    works = [*works, *typed_texts(programs), link, repeated, group]
    for person, work in _shared_out(works):
        name = "teamred" if work is group else re.sub(r"\W", "", person.last + person.first).lower()
        late = "LATE_" if work.late else ""
        token = f"q{person.number:x}Z"
        prefix = f"{late}anon_{token}_" if anonymous else f"{name}_{late}{person.number}_"
        for file_name, content in work.files.items():
            draft.put(f"{prefix}{99310 + len(draft.files)}_", {file_name: content})
        if work.typed:
            draft.put(prefix, {"text.html": _page(f"<h1>{programs.title}</h1>{work.typed}")})
        if work.link:
            refresh = f'<meta http-equiv="Refresh" content="0; url={work.link}">'
            draft.put(prefix, {"link.html": _page(f'{refresh}<a href="{work.link}">Go there</a>')})
        told = {"late": "yes" if work.late else "no", "attempt": None if work is repeated else ""}
        if anonymous:
            draft.expect(person, work, mark=token, name=None, number=None, **told)
        else:
            number = str(person.number)
            draft.expect(person, work, [number], name=name, number=number, **told)
    return sheets.canvas_sheet(PEOPLE[: len(works)], programs)


def _attempts_of(work, times):
    """The files of each attempt with its time, the newest first."""
    return zip([work.files, *reversed(work.earlier)], times, strict=False)


def _receipt(person, title, time, prefix, files):
    pairs = [f"\tOriginal filename: {name}\n\tFilename: {prefix}_{quote(name)}\n" for name in files]
    listed = "\n".join(pairs) or "No files were attached to this submission.\n"
    return (
        f"Name: {person.name} ({person.login})\nAssignment: {title}\nDate Submitted: {time}\n"
        f"Current Grade: Needs Grading\n\nComments:\nThere are no student comments.\n\n"
        f"Files:\n{listed}"
    )


def _blackboard(draft, programs, works):
    times = {
        "2026-12-01-10-00-00": "Tuesday, December 1, 2026 10:00:00 AM CET",
        "2026-11-30-23-05-00": "Monday, November 30, 2026 11:05:00 PM CET",
        "2026-11-25-09-30-00": "Wednesday, November 25, 2026 9:30:00 AM CET",
    }
    works, people = [*works, *attempts(programs), Work("only a receipt", NO_PROGRAM)], []
    for person, work in _shared_out(works):
        if person.number % 4 == 2:
            person = replace(person, login=f"{person.login[0]}_{person.login[1:]}")
        people.append(person)
        for files, time in _attempts_of(work, times):
            prefix = f"{programs.title}_{person.login}_attempt_{time}"
            draft.put(f"{prefix}_", {quote(name): content for name, content in files.items()})
            receipt = _receipt(person, programs.title, times[time], prefix, files)
            draft.put(prefix, {".txt": receipt})
        told = {"name": person.name, "login": person.login, "attempt": str(len(work.earlier) + 1)}
        draft.expect(person, work, [person.login], **told)
    return sheets.blackboard_sheet(people, programs)


def _brightspace(draft, programs, works):
    """Both shapes in one download: some prefixes are folders. The times do not sort as text."""
    times = ["Dec 1, 2026 105 PM", "Dec 1, 2026 1205 PM", "Nov 30, 2026 905 PM"]
    name = f"{programs.stem} - final.py"
    files = {programs.file_name: programs.template, name: programs.right}
    works = [*works, *attempts(programs), Work("a dash in a file's name", RIGHT, files, (name,))]
    for person, work in _shared_out(works):
        joint = "/" if len(work.files) == 1 and person.number % 3 == 0 else " - "
        for files, time in _attempts_of(work, times):
            draft.put(f"{person.number}-880 - {person.name} - {time}{joint}", files)
        sheet_ids = [] if person in NAMESAKES else [person.student_id]
        told = {"number": str(person.number), "attempt": str(len(work.earlier) + 1)}
        draft.expect(person, work, sheet_ids, name=person.name, **told)
    draft.put("", {"index.html": _page(f"<h1>{programs.title}</h1>")})
    return sheets.brightspace_sheet(PEOPLE[: len(works)], programs)


def _ilias(draft, programs, works):
    """In German. Each member of the team has uploaded one of its two files."""
    letters = str.maketrans({"ø": "oe", "æ": "ae", "ü": "ue", "'": ""})
    second = f"{programs.stem} (2).py"
    files = {programs.file_name: programs.template, second: programs.right}
    team = [Work("a team", RIGHT, {name: text}) for name, text in with_helper(programs).items()]
    works = [*works, Work("a second file of one name", RIGHT, files, (second,)), *team]
    for person, work in _shared_out(works):
        first = person.first.translate(letters)
        last = person.last.translate(letters)
        level = "Team 12/" if work in team else ""
        late = "Verspätete Abgabe - " if work.late else ""
        owner = f"{last}_{first}_{person.login}_{person.number}"
        draft.put(f"Abgaben/{level}{owner}/{late}", work.files)
        told = {"name": f"{first} {last}", "number": str(person.number), "login": person.login}
        draft.expect(person, work, late="yes" if work.late else "no", **told)


def _gradescope(draft, programs, works):
    group = Work("a group", RIGHT, {programs.file_name: programs.right})
    export = "assignment_4711_export/"
    lines = ["---"]
    for person, work in _shared_out([*works, group]):
        submission = f"submission_{88000 + person.number}"
        draft.put(f"{export}{submission}/", work.files)
        lines += [f"{submission}:", "  :submitters:"]
        for member in [person, *PEOPLE[-2:]] if work is group else [person]:
            name = member.name if member.name[0].isalpha() else json.dumps(member.name)
            lines += [f"  - :name: {name}", f"    :sid: '{member.student_id}'"]
            lines += [f"    :email: {member.email}"]
            draft.expect(member, work, name=member.name, number=member.student_id, attempt=None)
        lines += ["  :created_at: 2026-12-01 10:00:00.000000000 Z", "  :score: 0.0"]
    draft.put(export, {"submission_metadata.yml": "\n".join(lines) + "\n"})


def _project(programs):
    """What every clone has, with a few files in the place of the whole framework."""
    framework = ("exercise_runner.py", "emulators/__init__.py", "emulators/Device.py")
    templates = {**programs.others, programs.file_name: programs.template}
    return {
        ".git/HEAD": "ref: refs/heads/main\n",
        ".git/config": "[core]\n\trepositoryformatversion = 0\n",
        f".git/objects/4b/{'8' * 38}": bytes(range(256)),
        "README.md": f"# {programs.title}\n",
        **{name: (EXERCISES.parent / name).read_bytes() for name in framework},
        **{f"exercises/{name}": text for name, text in templates.items()},
    }


def _repositories(draft, programs, works):
    """Every clone has the template, so who adds only a document has handed in the template."""
    project = _project(programs)
    lines = ["username,first_name,last_name,email,section,score,max_score,datetime,late"]

    def line(person, result):
        return f"{person.login},{person.first},{person.last},{person.email},1,{result}"

    for person, work in _shared_out([*works, *attempts(programs)]):
        clone = f"systems-{programs.title.lower()}-{person.login}/"
        draft.put(clone, project)
        for name, content in work.files.items():
            is_code = name.endswith((".py", ".ipynb")) and "/" not in name
            subfolder = "exercises/" if is_code else ""
            draft.put(clone + subfolder, {name: content})
        if work.expected == NO_PROGRAM and programs.file_name not in work.files:
            work = replace(work, expected=TEMPLATE, words=())
        count = len(work.earlier) + 1
        late = json.dumps(work.late)
        times = [f"2026-12-0{day}T10:00:00Z" for day in range(count, 0, -1)]
        lines += [line(person, f"0,{programs.maximum:g},{time},{late}") for time in times]
        told = {"name": person.name, "login": person.login, "attempt": str(count)}
        draft.expect(person, work, late="yes" if work.late else "no", **told)
    draft.put("", {"scores.csv": "\n".join([*lines, line(IDLE, ",,,")]) + "\n"})


_MAKERS = {
    "moodle": _moodle,
    "moodle-flat": partial(_moodle, joint="_", language=sheets.MADE_UP),
    "moodle-old": partial(_moodle, joint="_/"),
    "moodle-groups": _moodle_groups,
    "moodle-blind": partial(_moodle, language=sheets.GERMAN, blind=True),
    "canvas": _canvas,
    "canvas-anonymous": partial(_canvas, anonymous=True),
    "blackboard": _blackboard,
    "brightspace": _brightspace,
    "ilias": _ilias,
    "gradescope": _gradescope,
    "repositories": _repositories,
}
"""Each fills a draft, and returns the sheet if its system has one."""
SYSTEMS = tuple(_MAKERS)


def main():
    parser = argparse.ArgumentParser(description="Write a class of lecture 1 for each system.")
    parser.add_argument("folder", type=Path)
    folder = parser.parse_args().folder
    for system in SYSTEMS:
        made = make(system, folder)
        print(f"{made.download}: {len(made.rows)} rows; sheet: {made.sheet or 'none'}")


if __name__ == "__main__":
    main()
