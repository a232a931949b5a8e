"""Results of a class: each is kept as soon as it is there, and used as long as it is valid.

Only a few submissions are in memory at a time. A class is therefore read three times: to find the
submissions without a valid result, to grade them, and to write the reports.
"""

from __future__ import annotations

import contextlib
import hashlib
import sys
import sysconfig
from collections.abc import Callable, Generator, Iterable, Mapping
from dataclasses import asdict, dataclass, field, replace
from functools import cache, cached_property
from importlib.machinery import PathFinder
from pathlib import Path

from emulators.base.errors import UsageError
from emulators.base.files import write_atomically
from emulators.base.usage_error import write_text
from emulators.bootstrap.course_folders import LECTURES_FOLDER
from emulators.bootstrap.file_locations import PACKAGE_DIR
from emulators.course.catalog import current_course
from emulators.course.used_files import changed_paths, path_fingerprint
from emulators.grading.batch.isolated_process import GradingJob, grade_in_parallel
from emulators.grading.batch.record import SUBMISSION_FOLDER, GradingRecord, load_record
from emulators.grading.batch.sandbox import ProcessLimits
from emulators.grading.cases.case import Case
from emulators.grading.cases.suite_files import check_suite_imports, list_helper_files
from emulators.grading.cases.suites import load_cases
from emulators.grading.downloads.download import read_download
from emulators.grading.downloads.hand_in import HandIn
from emulators.grading.downloads.work_detection import find_work
from emulators.grading.reports import student_page
from emulators.grading.verdicts.report import Report


@dataclass(frozen=True)
class ClassGrader:
    """The submissions of a class for one lecture, and the folder where results are kept.

    `chosen` has the files that a person has named, by submission. No submission may read `private`.
    """

    lecture: int
    submissions: Path
    results: Path
    seeds: int | None = None
    limits: ProcessLimits = field(default_factory=ProcessLimits)
    rests_on: str = ""
    chosen: Mapping[str, str] = field(default_factory=dict)
    private: tuple[Path, ...] = ()

    def __post_init__(self) -> None:
        if self.lecture in current_course() and current_course().suite_path(self.lecture).is_file():
            check_suite_imports(self.lecture)

    def create_job(self, hand_in: HandIn) -> GradingJob:
        """Find the work of a student, and return the order to grade it."""
        file = current_course().template_path(self.lecture).name
        entry = find_work(hand_in, file, self.chosen.get(hand_in.student.submission, ""))
        hidden = tuple(
            str(path.resolve()) for path in (self.submissions, self.results, *self.private)
        )
        return GradingJob(
            self.lecture, entry, self.seeds, self.limits, hidden, rests_on=self.rests_on
        )

    def create_jobs(self) -> list[GradingJob]:
        """Return one grading job for each submission. Raises `UsageError` if there is none."""
        with contextlib.ExitStack() as opened:
            return list(map(self.create_job, read_download(self.submissions, opened).hand_ins))

    def compute_key(self, job: GradingJob) -> str:
        """Return a value that changes whenever a stored result is no longer valid."""
        versions = (job.entry, *job.entry.rivals)
        parts = (
            job.entry.digest,
            [replace(version, files=(), rivals=()) for version in versions],
            self._digest_of_judges,
            self.seeds,
            asdict(self.limits),
            self.rests_on,
            sys.version_info[:2],
            sorted(filter(_is_installed, job.entry.imports)),
        )
        return hashlib.sha256(repr(parts).encode()).hexdigest()[:16]

    @cached_property
    def _digest_of_judges(self) -> str:
        """A hash of the framework and of the course's code and data.

        Any other file that grading a submission has used is listed in its result.
        """
        course = current_course()
        homes = [Path(home) for home in course.roots]
        files = {
            *Path(PACKAGE_DIR).rglob("*.py"),
            *(file for home in homes for file in (home / LECTURES_FOLDER).rglob("*.*")),
            *(file for home in homes for file in (home / "exercises").glob("*.py")),
            *list_helper_files(),
            *(course.suite_path(self.lecture), course.template_path(self.lecture)),
            *course.data_files(self.lecture).values(),
        }
        digest = hashlib.sha256(str(self.lecture).encode())
        for file in sorted(files):
            if file.is_file() and "__pycache__" not in file.parts:
                digest.update(file.name.encode(errors="replace"))
                digest.update(file.read_bytes().replace(b"\r\n", b"\n"))
        return digest.hexdigest()[:16]

    def get_result_path(self, job: GradingJob) -> Path:
        """Return the path of the file with the stored result of a submission."""
        return self.results / f"{job.entry.name}.json"

    def get_page_path(self, name: str) -> Path:
        """Return the path of the page for a student."""
        return self.results / f"{name}.html"

    def load_result(self, job: GradingJob) -> GradingRecord | None:
        """Return the stored result of a submission, if there is a valid one."""
        record = load_record(self.get_result_path(job), self.compute_key(job))
        if record is None or record.name in self._graded_now:
            return record
        return None if changed_paths(record.uses.items(), self._fingerprint) else record

    @cached_property
    def _fingerprint(self) -> Callable[[str], str]:
        """Like the key, this sees each file as it was at first: a class is graded in one go."""
        return cache(lambda path: path_fingerprint(Path(current_course().folder, path)))

    @cached_property
    def _graded_now(self) -> set[str]:
        return set()

    def forget(self, job: GradingJob) -> None:
        """Remove the stored result of a submission and its page, which are no longer valid."""
        with self._writing():
            for file in (self.get_result_path(job), self.get_page_path(job.entry.name)):
                file.unlink(missing_ok=True)

    def grade_and_store(
        self, jobs: Iterable[GradingJob], count: int, cluster: str = ""
    ) -> Generator[GradingRecord]:
        """Grade submissions; return each result when it is ready, and has been stored.

        So an interrupted class goes on where it was. Only a few jobs are in memory at a time.
        """
        begun: dict[str, GradingJob] = {}
        noted = (begun.setdefault(job.entry.name, job) for job in jobs)
        with contextlib.closing(grade_in_parallel(noted, count, cluster)) as done:
            for record in done:
                job = begun.pop(record.name)
                if not record.trouble:
                    self._keep(record, job)
                record.recordings.clear()
                yield record

    def grade(
        self,
        jobs: list[GradingJob],
        count: int,
        cluster: str = "",
        tell: Callable[[GradingRecord], object] = lambda record: None,
    ) -> list[GradingRecord]:
        """Grade all submissions without a valid stored result; return the results of all."""
        records = {job.entry.name: self.load_result(job) for job in jobs}
        for record in filter(None, records.values()):
            tell(record)
        left = [job for job in jobs if records[job.entry.name] is None]
        for record in self.grade_and_store(left, count, cluster) if left else ():
            records[record.name] = record
            tell(record)
        return [record for record in records.values() if record is not None]

    def _keep(self, record: GradingRecord, job: GradingJob) -> None:
        folder = self.results / record.name
        with self._writing():
            for name, text in record.recordings.items():
                folder.mkdir(parents=True, exist_ok=True)
                write_atomically(folder / name, text.encode())
            if record.recordings:
                job.entry.get_version(record.file).write(folder / SUBMISSION_FOLDER)
            record.save(self.get_result_path(job), self.compute_key(job))
        self._graded_now.add(record.name)

    @contextlib.contextmanager
    def _writing(self) -> Generator[None]:
        try:
            yield
        except OSError as error:
            raise UsageError(
                f"cannot write to {self.results}: {error.strerror}; the results so far are kept, "
                "and the same command resumes from there"
            ) from None

    def build_report(self, record: GradingRecord, cases: list[Case]) -> Report:
        """Return the report on a submission, made from its result."""
        return record.to_report(cases, self.results / record.name)

    def write_pages(self, records: Iterable[GradingRecord]) -> None:
        """Write an HTML page with the report for each student."""
        cases = load_cases(self.lecture)
        for record in records:
            if not record.trouble:
                text = student_page.render_local_page(self.build_report(record, cases))
                write_text(self.get_page_path(record.name), text)


def _is_installed(module: str) -> bool:
    """Return whether this Python has a package, wherever the command was typed."""
    return PathFinder.find_spec(module, [sysconfig.get_path("purelib")]) is not None
