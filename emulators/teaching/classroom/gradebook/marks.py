"""The sheets in which people enter marks for the tasks that are marked by hand.

Every table in the folder of marks counts, so each assistant can have a file. The grader never
changes one of them: for work that no sheet lists, it adds a new sheet.

A row states the version of the work, which is a hash of the files. So a mark cannot count for a
resubmission that its marker has not seen, whenever the sheet comes back. A row without a version is
about the first one that was graded.
"""

from __future__ import annotations

import itertools
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from emulators.support.base.clutter import find_paths
from emulators.support.base.phrases import listed
from emulators.support.base.usage_error import UsageError
from emulators.teaching.classroom.gradebook.decisions import Decisions
from emulators.teaching.classroom.gradebook.roster import Roster
from emulators.teaching.classroom.gradebook.table import (
    CellValue,
    match_cells,
    normalize_cell,
    write_rows,
)
from emulators.teaching.classroom.sheets.layout import SheetColumn, find_column
from emulators.teaching.classroom.sheets.names import fold_text
from emulators.teaching.classroom.sheets.reading import read_table, split_into_columns
from emulators.teaching.classroom.sheets.table import (
    NO_VALUES_MESSAGE,
    parse_number,
    sanitize_message,
)
from emulators.teaching.classroom.sheets.workbook import WorkbookTable
from emulators.teaching.grading.grades import Mark, Student

_TASK_HEADER = re.compile(r"task ?(?P<label>[\w.]+)(?: ?\(of (?P<maximum>[\d.,]+)\))?")
"""A folded header such as ``task 1 (of 2)``."""
_COMMENT_HEADER = re.compile(r"(task ?[\w.]+ )?comments?")
"""Any other column may hold the markers' private notes."""
_NAME_HEADERS = ("submission", "name", "student", "full name", "login")
_VERSION_DIGITS = 6


class Work(NamedTuple):
    """What a student or a group has handed in."""

    student: Student
    files_hash: str
    is_resubmission: bool
    other_files: Sequence[str]

    @property
    def version(self) -> str:
        """A short form of the hash. With its letter, no spreadsheet takes it for a number."""
        return f"v{self.files_hash[:_VERSION_DIGITS]}"


class Marking(NamedTuple):
    """The marks for a piece of work, and what the markers say about it."""

    marks: tuple[Mark, ...] = ()
    comment: str = ""


class _Row(NamedTuple):
    """A row of a sheet of marks."""

    file: str
    """Its path within the folder of marks."""
    number: int
    version: str
    cells: Mapping[str, str]
    """The cell for each task that the sheet has, which is empty until it is marked."""
    comment: str

    @property
    def location(self) -> str:
        return f"{self.file}, row {self.number}"

    def is_about(self, work: Work) -> bool:
        return self.version == work.version if self.version else not work.is_resubmission


class MarkSheets:
    """The sheets in a class's folder of marks. The constructor raises `UsageError`.

    `tasks` has the points of each task that is marked by hand.
    """

    def __init__(
        self, folder: Path, tasks: Mapping[str, float], roster: Roster, decisions: Decisions
    ) -> None:
        self.tasks = tasks
        self._folder = folder
        self._roster = roster
        self._decisions = decisions
        self._teams: dict[str, list[Student]] = {}
        """The members of each team, where a download has a copy of the work for each."""
        for student in roster.students.values():
            if student.group:
                self._teams.setdefault(student.group, []).append(student)
        self._rows: dict[str, list[_Row]] = defaultdict(list)
        """The rows about each piece of work, by the result of `_identify_work`."""

        if folder.is_file():
            raise UsageError(f"{folder} must be a folder, with the sheets of marks in it")
        for file in find_paths(folder, "**/*"):
            if file.is_file() and not file.name.startswith("."):
                self._read_sheet(file)

    def _identify_work(self, name: str) -> str:
        """Return the submission that stands for a student's work, which they may share."""
        source = name
        if not self._roster.has_handed_in(name):  # Work that is set aside keeps its own marks.
            source = self._roster.get_submission(name) or self._decisions.get_source(name)
        return self._list_team(self._roster.students[source])[0].submission

    def _list_team(self, student: Student) -> list[Student]:
        return self._teams.get(student.group, [student])

    # -- reading

    def _read_sheet(self, file: Path) -> None:
        table = read_table(file)
        if table.lacks_values:
            raise UsageError(f"{table.label}: {NO_VALUES_MESSAGE}")
        if isinstance(table, WorkbookTable) and table.has_other_filled_sheets:
            raise UsageError(
                f"{file} has several tabs: save each that has marks as a file of its own"
            )
        _, columns = split_into_columns(table, is_header=_is_header)
        name_columns = (find_column(columns, header) for header in _NAME_HEADERS)
        name_column = next(filter(None, name_columns), None)
        if name_column is None:
            raise UsageError(f'{table.label} needs a column "submission" that names the students')
        task_columns = self._find_task_columns(columns, table.label)
        version_column = find_column(columns, "version")
        comment_columns = [
            column for column in columns if _COMMENT_HEADER.fullmatch(fold_text(column.header))
        ]

        names = name_column.cells
        all_candidates = match_cells(list(names.values()), self._roster.students)
        for (index, name), candidates in zip(names.items(), all_candidates, strict=True):
            comments = (column.cells[index] for column in comment_columns)
            row = _Row(
                file.relative_to(self._folder).as_posix(),
                number=index + 1,
                version=fold_text(version_column.cells[index]) if version_column else "",
                cells={task: column.cells[index] for task, column in task_columns.items()},
                comment=" ".join(filter(None, comments)),
            )
            matches = sorted(candidates)
            # A spreadsheet writes "?" for a letter that it cannot save, and ?ada is not Ada.
            if not matches and "?" not in name:
                matches = self._roster.find_work(normalize_cell(name))
            if problem := self._check_student(name, matches):
                if row.comment or any(row.cells.values()):
                    raise UsageError(sanitize_message(f"{file}, row {row.number}: {problem}"))
            else:
                self._rows[self._identify_work(matches[0])].append(row)

    def _find_task_columns(
        self, columns: Sequence[SheetColumn], label: str
    ) -> dict[str, SheetColumn]:
        """Return the column of each task that a sheet has. Raises `UsageError`."""
        tasks_by_label = {fold_text(task).removeprefix("task "): task for task in self.tasks}
        task_columns = {}
        columns = [column for column in columns if _is_about_task(column.header)]
        if not columns:
            example = next(iter(self.tasks), "task 1")
            raise UsageError(f'{label} has no column for a task, with a header such as "{example}"')
        for column in columns:
            header = _TASK_HEADER.fullmatch(fold_text(column.header))
            task = tasks_by_label.get(header["label"]) if header else None
            if header is None or task is None:
                if column.values:
                    raise UsageError(
                        f'{label} has marks under "{sanitize_message(column.header)}", but '
                        f"course.toml has {listed(self.tasks) or 'no task'} to mark by hand: "
                        "correct one of the two"
                    )
                continue
            if task in task_columns:
                raise UsageError(f"{label} has two columns for {task}: keep one")
            maximum = self.tasks[task]
            if header["maximum"] and parse_number(header["maximum"]) != float(f"{maximum:g}"):
                if column.values:
                    raise UsageError(
                        f"{label} has marks out of {header['maximum']} for {task}, which is now "
                        f"worth {maximum:g}: convert them, and correct the header"
                    )
                continue
            task_columns[task] = column
        return task_columns

    def _check_student(self, name: str, matches: Sequence[str]) -> str | None:
        """Return why a row with this name, which fits these students, cannot have marks."""
        if not name:
            return "it names no student"
        if not matches and ("?" in name or not name.isascii()):
            return (
                f"{name} fits no submission; correct the name and save the sheet as CSV UTF-8, "
                "which keeps all letters, or delete the row"
            )
        if len(matches) != 1:
            return f"{self._roster.describe_mismatch(name)}; correct the name, or delete the row"
        source = self._identify_work(matches[0])
        if not self._roster.has_handed_in(source) and source not in self._decisions.students:
            return f"{name} has no submission, so their marks need a decision with a reason"
        return None

    # -- the marks of one student

    def get_marking(self, work: Work) -> Marking:
        """Return the marks for a piece of work, with a problem for each that cannot count."""
        rows = self._rows[self._identify_work(work.student.submission)]
        marks = tuple(self._get_mark(task, work, rows) for task in self.tasks)
        comments = dict.fromkeys(row.comment for row in rows if row.comment and row.is_about(work))
        return Marking(marks, "\n".join(comments))

    def _get_mark(self, task: str, work: Work, rows: Sequence[_Row]) -> Mark:
        maximum = self.tasks[task]
        marked_rows = [row for row in rows if row.cells.get(task)]
        current_rows = [row for row in marked_rows if row.is_about(work)]
        if not marked_rows:
            return Mark(task, maximum)
        if not current_rows:
            problem = (
                f"{task} was marked for an earlier version, with {_quote_marks(task, marked_rows)}"
            )
            if blank_rows := [row for row in rows if task in row.cells and row.is_about(work)]:
                problem += f": mark the new one in {blank_rows[-1].location}"
            return Mark(task, maximum, problem=problem)

        all_points = set()
        for row in current_rows:
            points = parse_number(row.cells[task])
            if points is None or not 0 <= points <= maximum:
                problem = (
                    f"{_quote_marks(task, [row])} for {task} is no number from 0 to {maximum:g}"
                )
                return Mark(task, maximum, problem=problem)
            all_points.add(points)
        if len(all_points) > 1:
            problem = f"the marks for {task} conflict: {_quote_marks(task, current_rows)}"
            return Mark(task, maximum, problem=problem)
        return Mark(task, maximum, all_points.pop())

    # -- writing

    def add_sheet(self, works: Iterable[Work], suffix: str) -> Path | None:
        """Write a new sheet for the works that no sheet has a cell for. Return its path, if any."""
        unlisted_works: dict[str, Work] = {}
        for work in works:
            name = self._identify_work(work.student.submission)
            rows = [row for row in self._rows[name] if row.is_about(work)]
            if self.tasks.keys() - {task for row in rows for task in row.cells}:
                unlisted_works.setdefault(name, work)
        if not unlisted_works:
            return None

        names = itertools.chain(["marks"], (f"marks-{number}" for number in itertools.count(2)))
        used_names = {file.stem.casefold() for file in find_paths(self._folder, "*")}
        file = self._folder / (next(name for name in names if name not in used_names) + suffix)
        write_rows(file, self._build_rows(unlisted_works.values()))
        self._read_sheet(file)
        return file

    def _build_rows(self, works: Iterable[Work]) -> Iterator[list[CellValue]]:
        task_headers = [f"{task} (of {points:g})" for task, points in self.tasks.items()]
        yield ["submission", "students", "version", "other files", *task_headers, "comment"]
        for work in works:
            student = work.student
            names = "; ".join(
                student.members or [member.name for member in self._list_team(student)]
            )
            blanks = [None] * (len(task_headers) + 1)
            yield [student.submission, names, work.version, ", ".join(work.other_files), *blanks]


def _is_header(row: Sequence[str]) -> bool:
    headers = [fold_text(cell) for cell in row]
    return any(map(_TASK_HEADER.fullmatch, headers)) and not set(headers).isdisjoint(_NAME_HEADERS)


def _is_about_task(header: str) -> bool:
    text = fold_text(header)
    return text.startswith("task") and not _COMMENT_HEADER.fullmatch(text)


def _quote_marks(task: str, rows: Iterable[_Row]) -> str:
    """Return a text such as ``“2” (anna.csv, row 3) and “1” (bo.csv, row 7)``."""
    return sanitize_message(listed(f"“{row.cells[task]}” ({row.location})" for row in rows))
