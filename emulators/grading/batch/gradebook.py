"""Gradebook of a class: a line for each submission, stored results, and a page for each student."""

from __future__ import annotations

import contextlib
import csv
import hashlib
import io
from collections.abc import Callable, Iterable
from dataclasses import asdict, dataclass, field
from functools import cached_property
from pathlib import Path

from emulators.course.catalog import current_course
from emulators.course.earlier_templates import ORIGINAL
from emulators.errors import UsageError, legible
from emulators.files import write_whole
from emulators.grading.batch.isolated_process import Job, judged
from emulators.grading.batch.record import FILES, Record, loaded
from emulators.grading.batch.sandbox import Limits
from emulators.grading.batch.submitted_files import entries, read
from emulators.grading.grader import Report
from emulators.grading.reports import html_page as page
from emulators.grading.suites import Case, lecture_of, suite
from emulators.grading.verdict import Outcome
from emulators.start.course_folders import DECLARATIONS, SUITES
from emulators.start.file_locations import PACKAGE
from emulators.usage_error import write_text


@dataclass(frozen=True)
class Class:
    """The submissions of a class for one lecture, and the folder where results are kept."""

    lecture: int
    submissions: Path
    results: Path
    seeds: int | None = None
    limits: Limits = field(default_factory=Limits)
    rests_on: str = ""

    def jobs(self) -> list[Job]:
        """Return one grading job for each submission. Raises `UsageError` if there is none."""
        file = current_course().template(self.lecture).name
        hidden = (str(self.submissions.resolve()), str(self.results.resolve()))
        return [
            Job(
                self.lecture,
                read(path, file),
                self.seeds,
                self.limits,
                hidden,
                rests_on=self.rests_on,
            )
            for path in entries(self.submissions)
        ]

    def key(self, job: Job) -> str:
        """Return a value that changes whenever a stored result is no longer valid."""
        parts = (
            job.entry.digest,
            self._digest_of_judges,
            self.seeds,
            asdict(self.limits),
            self.rests_on,
        )
        return hashlib.sha256(repr(parts).encode()).hexdigest()[:16]

    @cached_property
    def _digest_of_judges(self) -> str:
        """A hash of the framework and of the course's files on which the grades depend."""
        course = current_course()
        homes = [Path(home) for home in course.homes]
        beside = [file for home in homes for file in (home / SUITES).glob("*.py")]
        files = {
            *Path(PACKAGE).rglob("*.py"),
            *(file for home in homes for file in (home / DECLARATIONS).rglob("*.*")),
            *(file for file in beside if lecture_of(file) is None),
            *(course.suite(self.lecture), course.template(self.lecture)),
            *course.data(self.lecture).values(),
        }
        digest = hashlib.sha256(str(self.lecture).encode())
        for file in sorted(files):
            if file.is_file() and "__pycache__" not in file.parts:
                digest.update(file.read_bytes().replace(b"\r\n", b"\n"))
        return digest.hexdigest()[:16]

    def kept(self, job: Job) -> Path:
        """Return the path of the file with the stored result of a submission."""
        return self.results / f"{job.entry.name}.json"

    def grade(
        self,
        jobs: list[Job],
        count: int,
        cluster: str = "",
        tell: Callable[[Record], object] = lambda record: None,
    ) -> list[Record]:
        """Grade all submissions without a valid stored result; return the results of all.

        Each record is kept as soon as it is there, so an interrupted class goes on where it was.
        """
        records = {job.entry.name: loaded(self.kept(job), self.key(job)) for job in jobs}
        for record in filter(None, records.values()):
            tell(record)
        left = {job.entry.name: job for job in jobs if records[job.entry.name] is None}
        if left:
            with contextlib.closing(judged(left.values(), count, cluster)) as done:
                for record in done:
                    if not record.trouble:
                        self._keep(record, left[record.name])
                    record.recordings.clear()  # those of a whole class would fill the memory
                    records[record.name] = record
                    tell(record)
        return [record for record in records.values() if record is not None]

    def _keep(self, record: Record, job: Job) -> None:
        folder = self.results / record.name
        try:
            for name, text in record.recordings.items():
                folder.mkdir(parents=True, exist_ok=True)
                write_whole(folder / name, text.encode())
                job.entry.write(folder / FILES)
            record.save(self.kept(job), self.key(job))
        except OSError as error:
            raise UsageError(
                f"cannot write to {self.results}: {error.strerror}; what is there is kept, and the "
                "same command goes on from it"
            ) from None

    def report(self, record: Record, cases: list[Case]) -> Report:
        """Return the report on a submission, made from its result."""
        return record.report(cases, self.results / record.name)

    def write_pages(self, records: Iterable[Record]) -> None:
        """Write an HTML page with the report for each student."""
        cases = suite(self.lecture)
        for record in records:
            if not record.trouble:
                text = page.text(self.report(record, cases))
                write_text(self.results / f"{record.name}.html", text)


# -- the table

_IN_THE_NOTE = (Outcome.SUITE_ERROR, Outcome.NOT_ASKED)
"""Outcomes without a column of their own."""


def table(reports: Iterable[tuple[Record, Report]], cases: list[Case]) -> str:
    """Return the gradebook as CSV text."""
    text = io.StringIO()
    writer = csv.writer(text, lineterminator="\n")
    outcomes = [outcome for outcome in Outcome if outcome not in _IN_THE_NOTE]
    writer.writerow(
        ["submission", "points", "of", "bonus", *outcomes, "note", *(case.name for case in cases)]
    )
    for record, report in reports:
        bonus = sum(one.points for one in report.verdicts if one.case.bonus)
        points = {one.case.name: f"{one.points:g}" for one in report.verdicts}
        sums = [f"{report.points - bonus:g}", f"{report.most:g}", f"{bonus:g}"]
        counts = [str(report.counts[outcome]) for outcome in outcomes]
        if record.trouble:  # nothing that anybody could take for a grade
            sums, counts, points = [""] * len(sums), [""] * len(counts), {}
        each = (points.get(case.name, "") for case in cases)
        writer.writerow(map(_harmless, [record.name, *sums, *counts, note(record), *each]))
    return text.getvalue()


def note(record: Record) -> str:
    """Return remarks about a submission for the instructor, such as why it could not run."""
    if record.trouble:
        return f"not graded: {record.trouble}"
    cause = record.problem or _cause(record)
    tried = [f"not allowed: {one}" for one in record.offences[:5] if one not in cause]
    return "; ".join(filter(None, [cause, record.remark, _template(record), *tried]))


def _template(record: Record) -> str:
    """Return that a file was judged by the original course's tasks, or an empty text."""
    unasked = sum(verdict["outcome"] == str(Outcome.NOT_ASKED) for verdict in record.verdicts)
    cases = f", which does not ask for {unasked} case{'s' * (unasked > 1)}" if unasked else ""
    return f"on the template of the original course{cases}" if record.template == ORIGINAL else ""


def _cause(record: Record) -> str:
    """Return the error that kept all cases from running, or an empty text."""
    ends = {(verdict["outcome"], verdict["happened"]) for verdict in record.verdicts}
    outcome, happened = ends.pop() if len(ends) == 1 else ("", "")
    return str(happened) if outcome == str(Outcome.COULD_NOT_RUN) else ""


def _harmless(cell: object) -> str:
    """Return the text of a cell, changed if a spreadsheet could take it for a formula."""
    text = legible(str(cell))
    return f"'{text}" if text.startswith(("=", "+", "-", "@", "\t", "\r")) else text


def write_table(path: Path, text: str) -> None:
    """Write the gradebook to a CSV file that spreadsheets read as UTF-8."""
    write_text(path, text, "utf-8-sig")
