"""Command `grade --submissions`: from the download of a class to its gradebook, and back."""

from __future__ import annotations

import argparse
import contextlib
import os
import re
import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from importlib.util import find_spec
from pathlib import Path
from typing import TypeVar

from emulators.cli.parser import confirm
from emulators.cli.progress_bar import progress_bar
from emulators.course.catalog import current_course
from emulators.errors import UsageError, legible, listed
from emulators.grading.batch.isolated_process import Job, cores, end_all
from emulators.grading.batch.record import Record
from emulators.grading.batch.sandbox import Limits, strongest, weakness
from emulators.grading.batch.submitted_files import Entry
from emulators.grading.downloads.download import read_download
from emulators.grading.downloads.hand_in import HandIn
from emulators.grading.gradebook.class_results import Class
from emulators.grading.gradebook.decisions import Decisions, called, not_one, read_decisions
from emulators.grading.gradebook.places import places
from emulators.grading.gradebook.rows import grade_of
from emulators.grading.gradebook.table import is_workbook, write_gradebook
from emulators.grading.grades import Grade, Status, System
from emulators.grading.reports.class_page import Overview
from emulators.grading.reports.html_page import for_student
from emulators.grading.sheets import Sheet, check_feedback, read_sheet, write_feedback
from emulators.grading.suites import suite
from emulators.start.required_packages import PACKAGES
from emulators.usage_error import write_text

Value = TypeVar("Value")
_BAR = "{desc}: {percentage:3.0f}%|{bar}| {n_fmt} of {total_fmt}, {remaining} left"
_IMPORT = re.compile(rb"^[ \t]*(from[ \t]+\w+|import[ \t][\w., \t]+)", re.MULTILINE)


def grade_many(options: argparse.Namespace) -> int:
    """Run the command for a whole class; return 0 if everybody has got a grade."""
    with contextlib.ExitStack() as opened:
        grading = _Grading(options, opened)
        try:
            grades = grading.grades()
        except KeyboardInterrupt:
            end_all()
            results = grading.places.results
            print(f"Interrupted; the same command goes on from what {results} has", file=sys.stderr)
            return 130
    grading.write_gradebook(grades)
    is_whole = grading.give_back(grades)
    grading.say_what_is_left(grades)
    return 0 if is_whole and all(grade.total is not None for grade in grades) else 1


class _Grading:
    """The grading of one class. Making it reads all input, and raises one `UsageError` for all."""

    def __init__(self, options: argparse.Namespace, opened: contextlib.ExitStack) -> None:
        self._options = options
        self._questions: list[str] = []
        cases = suite(options.lecture)
        self.places = places(options.lecture, cases, options.gradebook, options.results)
        self._filled: Path | None = options.fill and (options.to or _filled_name(options.fill))
        files = (options.fill, self._filled, options.feedback, options.decisions)
        own = (*vars(self.places).values(), *filter(None, files))
        self._download = read_download(options.submissions, opened, own)
        self._students = [hand_in.student for hand_in in self._download.hand_ins]
        self._asking(self._check_files)
        self._again = self._asking(self._named_again) or set()
        self._decisions = self._asking(self._read_decisions) or Decisions()
        self._sheet = self._asking(self._read_sheet) if options.fill else None
        if options.feedback:
            self._asking(lambda: check_feedback(options.feedback, self._download.system))
        if self._questions:
            raise UsageError(". Also, ".join(self._questions))
        self._cases = self._decisions.weighted(cases)
        self._class = Class(
            options.lecture,
            options.submissions,
            self.places.results,
            options.seeds,
            Limits(options.cpu, options.budget, options.memory),
            options.template,
            {name: decision.file for name, decision in self._decisions.students.items()},
            own,
        )

    # -- the input

    def _asking(self, read: Callable[[], Value]) -> Value | None:
        try:
            return read()
        except UsageError as error:
            self._questions.append(str(error))
            return None

    def _check_files(self) -> None:
        options = self._options
        named = {
            **{f"--{name}": getattr(options, name) for name in ("submissions", "fill", "feedback")},
            "--to": self._filled,
            "--gradebook": self.places.gradebook,
        }
        seen: dict[Path, str] = {}
        for option, path in named.items():
            if path and seen.setdefault(path.resolve(), option) != option:
                raise UsageError(
                    f"{seen[path.resolve()]} and {option} are both {path}: name another"
                )
        if is_workbook(self.places.gradebook):
            find_spec("openpyxl")  # installs it now, and not after an hour of grading

    def _named_again(self) -> set[str]:
        found = {name: called(name, self._students) for name in self._options.again or ()}
        if unknown := [not_one(name, [], self._students) for name in found if not found[name]]:
            raise UsageError(f"--again: {'; '.join(unknown)}")
        return {student.submission for students in found.values() for student in students}

    def _read_decisions(self) -> Decisions:
        file, lecture = self._options.decisions or self.places.decisions, self._options.lecture
        if not (self._options.decisions or file.exists()):
            return Decisions()
        return read_decisions(file, lecture, suite(lecture), self._students)

    def _read_sheet(self) -> Sheet:
        options = self._options
        columns = (options.grade_column or "", options.comment_column or "")
        sheet = read_sheet(options.fill, *columns, current_course()[options.lecture].title)
        sheet.check(self._filled or options.fill, options.scale)
        return sheet

    # -- the grades

    def grades(self) -> list[Grade]:
        """Grade what has no valid result, write the pages, and return all grades."""
        left = [*self._without_result()]
        troubled = self._graded(left)
        overview = Overview(self._options.lecture, self._cases)
        grades = []
        for hand_in in self._with_bar("Writing pages", self._download.hand_ins):
            job = self._class.job(hand_in)
            record = troubled.get(job.entry.name) or self._class.stored(job) or _changed(job)
            grades.append(self._shown(hand_in, job, record, overview))
        write_text(self.places.overview, overview.text())
        return grades

    def _without_result(self) -> Iterator[HandIn]:
        for hand_in in self._with_bar("Reading", self._download.hand_ins):
            job = self._class.job(hand_in)
            if job.entry.name in self._again or self._class.stored(job) is None:
                self._class.forget(job)
                if not self._options.cluster:
                    _install_for(job.entry)
                yield hand_in

    def _graded(self, left: Sequence[HandIn]) -> dict[str, Record]:
        """Grade submissions; return the results that could not be kept, by their names."""
        options, kept = self._options, len(self._students) - len(left)
        count = min(options.jobs or cores(), cores(), len(left))  # more would only wait in turn
        where = f"the cluster at {options.cluster}" if options.cluster else f"{count} at a time"
        head = f"Grading lecture {options.lecture}, {len(self._students)} submissions"
        confirm(
            options,
            ", ".join([head, *[f"{kept} kept from before"] * bool(kept), *[where] * bool(left)]),
        )
        if not left:
            return {}
        if not options.cluster:
            prepare(())
        graded = self._class.graded(map(self._class.job, left), count, options.cluster)
        with contextlib.closing(graded):
            records = self._with_bar("Grading", graded, len(left))
            return {record.name: record for record in records if record.trouble}

    def _shown(self, hand_in: HandIn, job: Job, record: Record, overview: Overview) -> Grade:
        """Return the grade of a student, write their page, and add them to the instructor's."""
        report = self._class.report(record, self._cases)
        grade = grade_of(hand_in.student, record, report, self._decisions.students.get(record.name))
        page, link = self._class.page(record.name), ""
        if not record.trouble:
            write_text(page, for_student(report, grade, record.file, job.seeds, job.rests_on))
            link = _link(page, self.places.overview)
        files = dict(job.entry.version(record.file).files) if record.file else {}
        program = files.get(current_course().template(job.lecture).name, b"")
        overview.add(grade, report, program, link)
        return grade

    def _with_bar(self, what: str, items: Iterable[Value], total: int = 0) -> Iterator[Value]:
        looks = {"desc": what, "bar_format": _BAR, "smoothing": 0, "leave": False}
        with progress_bar(
            not self._options.quiet, total=total or len(self._students), **looks
        ) as bar:
            for item in items:
                yield item
                bar.update()

    # -- the output

    def write_gradebook(self, grades: Sequence[Grade]) -> None:
        """Write the gradebook, and print the notes and the sum of it."""
        where = self.places
        copy = where.keep_copy({grade.student.submission for grade in grades})
        write_gradebook(where.gradebook, grades, self._cases, self._options.lecture)
        where.remember()
        for grade in grades:
            if words := "; ".join(filter(None, (grade.note, grade.decision))):
                _say(f"  {grade.student.submission}: {words}")
        left_out = self._download.left_out
        _say(
            f"Taken for nobody's work: {listed(left_out)}" if left_out else "",
            copy,
            f"Grades: {where.gradebook}; a page for each student: {where.results}; "
            f"one for you: {where.overview}",
            _summary(grades, self._download.system),
        )

    def give_back(self, grades: Sequence[Grade]) -> bool:
        """Fill the sheet and write the feedback; return whether each grade has found its row."""
        is_whole = True
        if self._sheet is not None and self._filled is not None:
            filled = self._sheet.filled(grades, self._options.scale)
            if filled.changes:
                _say(
                    f"Uploading {self._filled} changes what is there:",
                    *(f"  {line}" for line in filled.changes),
                )
            filled.write(self._filled)
            _say(*filled.lines, f"To upload: {self._filled}")
            is_whole = filled.is_complete
        if self._options.feedback:
            students = (grade.student for grade in grades if grade.total is not None)
            pages = ((student, self._class.page(student.submission)) for student in students)
            _say(
                *write_feedback(
                    self._options.feedback, (pair for pair in pages if pair[1].is_file())
                )
            )
        return is_whole

    def say_what_is_left(self, grades: Sequence[Grade]) -> None:
        """Print what to do about those who have no grade."""
        if open_ := _with_status(grades, Status.NEEDS_A_LOOK):
            file = self._options.decisions or self.places.decisions
            whose = "them" if open_[1:] else "this one"
            _say(f"Decide for {whose} in {file}: see docs/grading-a-class.md#decisions")
        if left := _with_status(grades, Status.NOT_GRADED):
            print(f"Not graded, give the same command again: {', '.join(left)}", file=sys.stderr)


def prepare(entries: Iterable[Entry]) -> None:
    """Make this machine ready to grade in isolation, and say if it cannot isolate."""
    for entry in entries:
        _install_for(entry)
    if weak := weakness(strongest()):
        print(weak)


def _install_for(entry: Entry) -> None:
    """Install the packages that a submission imports, since it cannot do so in isolation."""
    files = (file for version in (entry, *entry.rivals) for file in version.files)
    lines = (line for name, data in files if name.endswith(".py") for line in _IMPORT.findall(data))
    for module in {word.decode() for line in lines for word in re.findall(rb"\w+", line)} & {
        *PACKAGES
    }:
        find_spec(module)  # installs it: emulators/start/bootstrap.py


def _changed(job: Job) -> Record:
    return Record(job.entry.name, "", job.lecture, "", trouble="its files changed during grading")


def _filled_name(sheet: Path) -> Path:
    return sheet.with_name(f"{sheet.stem}-filled{sheet.suffix}")


def _link(page: Path, overview: Path) -> str:
    try:
        return Path(os.path.relpath(page, overview.parent)).as_posix()
    except ValueError:  # on another drive
        return ""


def _summary(grades: Sequence[Grade], system: System) -> str:
    """Return how many have handed in, and what became of them."""
    graded, empty, open_, left = (_with_status(grades, status) for status in Status)
    parts = (
        f"{len(graded)} graded",
        empty and f"{len(empty)} {'have' if empty[1:] else 'has'} no program",
        open_ and f"{len(open_)} {'need' if open_[1:] else 'needs'} a look: {listed(open_)}",
        left and f"{len(left)} not graded: {listed(left)}",
    )
    return f"{len(grades)} handed in ({system}). {'; '.join(part for part in parts if part)}"


def _with_status(grades: Sequence[Grade], status: Status) -> list[str]:
    return [grade.student.submission for grade in grades if grade.status is status]


def _say(*lines: str) -> None:
    """Print the lines that are not empty; students' text in them cannot steer the terminal."""
    for line in filter(None, lines):
        print(legible(line), flush=True)
