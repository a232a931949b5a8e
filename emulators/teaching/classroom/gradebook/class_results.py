"""Grades the submissions of a class, stores each result at once, and reuses it while it is valid.

Only a few submissions are in memory at a time. A class is therefore read three times: to find the
submissions without a valid result, to grade them, and to write the reports.
"""

from __future__ import annotations

import contextlib
import hashlib
import sys
from collections.abc import Callable, Generator, Iterable, Iterator, Mapping
from dataclasses import asdict, dataclass, field, replace
from functools import cache, cached_property
from pathlib import Path

from emulators.execution.course.catalog import current_course
from emulators.execution.course.templates.choice import declared_template
from emulators.execution.course.used_files import changed_paths, path_fingerprint
from emulators.support.base.clutter import find_paths
from emulators.support.base.errors import UsageError
from emulators.support.base.files import write_atomically
from emulators.support.bootstrap.course_folders import LECTURES_FOLDER
from emulators.support.bootstrap.file_locations import PACKAGE_DIR
from emulators.teaching.classroom.batch.isolated_process import GradingJob, grade_in_parallel
from emulators.teaching.classroom.batch.record import SUBMISSION_FOLDER, GradingRecord, load_record
from emulators.teaching.classroom.batch.sandbox import ProcessLimits
from emulators.teaching.classroom.downloads.hand_in import HandIn
from emulators.teaching.classroom.downloads.work_detection import find_work
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.cases.suite_files import check_suite_imports, list_helper_files
from emulators.teaching.grading.verdicts.report import Report

_DIGEST_LENGTH = 16


@dataclass(frozen=True)
class ClassGrader:
    """Grades a class's submissions for one lecture, and manages the folder of their results."""

    lecture: int
    submissions: Path
    """The folder or archive with the submissions."""
    results: Path
    """The folder for the stored results and the students' pages."""
    seeds: int | None = None
    limits: ProcessLimits = field(default_factory=ProcessLimits)
    rests_on: str = ""
    """The template that all files are taken to be based on. If empty, the course decides."""
    chosen: Mapping[str, str] = field(default_factory=dict)
    """The file that the instructor has chosen for grading, by submission."""
    private: tuple[Path, ...] = ()
    """The instructor's files, which no submission may read."""

    _fresh_results: set[str] = field(default_factory=set, init=False, repr=False, compare=False)
    """The submissions whose results this object has stored."""

    def __post_init__(self) -> None:
        course = current_course()
        if self.lecture in course and course.suite_path(self.lecture).is_file():
            check_suite_imports(self.lecture)

    # -- jobs

    def create_job(self, hand_in: HandIn) -> GradingJob:
        """Find the program among a student's files, and return the job that grades it."""
        template_name = current_course().template_path(self.lecture).name
        chosen_file = self.chosen.get(hand_in.student.submission, "")
        entry = find_work(hand_in, template_name, chosen_file)
        private_paths = (self.submissions, self.results, *self.private)
        hidden_paths = tuple(str(path.resolve()) for path in private_paths)
        # The job names the template, since a cluster may have an older copy of course.toml.
        template = self.rests_on or declared_template(self.lecture) or ""
        return GradingJob(
            self.lecture, entry, self.seeds, self.limits, hidden_paths, rests_on=template
        )

    # -- stored results

    def get_result_path(self, job: GradingJob) -> Path:
        """Return the path of the file with the stored result of a submission."""
        return self.results / f"{job.entry.name}.json"

    def get_page_path(self, name: str) -> Path:
        """Return the path of the HTML page for the submission with this name."""
        return self.results / f"{name}.html"

    def compute_key(self, job: GradingJob) -> str:
        """Return a hash of a job's inputs. A stored result is valid only under the same key."""
        entry = job.entry
        # The digest covers the content of the files, so only what else is known of them is added.
        versions = [replace(version, files=(), rivals=()) for version in (entry, *entry.rivals)]
        inputs = (
            entry.digest,
            versions,
            self.lecture,
            self.framework_digest,
            self.course_digest,
            self.seeds,
            asdict(self.limits),
            job.rests_on,
            sys.version_info[:2],
        )
        return hashlib.sha256(repr(inputs).encode()).hexdigest()[:_DIGEST_LENGTH]

    @cached_property
    def framework_digest(self) -> str:
        """A hash of the framework's code."""
        return _hash_files(find_paths(Path(PACKAGE_DIR), "**/*.py"))

    @cached_property
    def course_digest(self) -> str:
        """A hash of the course's code and data. A result lists any other file that it has used."""
        course = current_course()
        files = {course.suite_path(self.lecture), course.template_path(self.lecture)}
        for root in course.roots:
            files.update(find_paths(Path(root, LECTURES_FOLDER), "**/*.*"))
            files.update(find_paths(Path(root, "exercises"), "*.py"))
        files.update(list_helper_files())
        files.update(course.data_files(self.lecture).values())
        return _hash_files(files)

    def load_result(self, job: GradingJob) -> GradingRecord | None:
        """Return the stored result of a submission, or None if there is no valid one."""
        record = load_record(self.get_result_path(job), self.compute_key(job))
        if record is None or record.name in self._fresh_results:
            return record
        # By now, the machine may be quieter, or somebody may have installed the module.
        may_do_better = record.timed_out or (record.missing_modules and record.needs_a_look)
        if may_do_better or changed_paths(record.uses.items(), self._fingerprint_file):
            return None
        return record

    @cached_property
    def _fingerprint_file(self) -> Callable[[str], str]:
        """Returns the fingerprint of a file of the course, as it was when first asked for.

        It is cached so that an edit during grading cannot affect only a part of the class.
        """
        return cache(lambda path: path_fingerprint(Path(current_course().folder, path)))

    def forget(self, job: GradingJob) -> None:
        """Remove the stored result of a submission and its page, which are no longer valid."""
        with self._translate_write_errors():
            self.get_result_path(job).unlink(missing_ok=True)
            self.get_page_path(job.entry.name).unlink(missing_ok=True)

    def _store_result(self, record: GradingRecord, job: GradingJob) -> None:
        """Save a result, with its recordings and the files that are needed to replay them."""
        folder = self.results / record.name
        with self._translate_write_errors():
            if record.recordings:
                folder.mkdir(parents=True, exist_ok=True)
                for file_name, recording in record.recordings.items():
                    write_atomically(folder / file_name, recording.encode())
                job.entry.get_version(record.file).write(folder / SUBMISSION_FOLDER)
            record.save(self.get_result_path(job), self.compute_key(job))
        self._fresh_results.add(record.name)

    @contextlib.contextmanager
    def _translate_write_errors(self) -> Generator[None]:
        try:
            yield
        except OSError as error:
            raise UsageError(
                f"cannot write to {self.results}: {error.strerror}; the results so far are kept, "
                "and the same command resumes from there"
            ) from None

    # -- grading

    def grade_and_store(
        self, jobs: Iterable[GradingJob], count: int, cluster: str = ""
    ) -> Generator[GradingRecord]:
        """Grade submissions in `count` processes or on a cluster, and yield each result when ready.

        A result is stored before it is yielded, so that interrupted grading can resume. `jobs` is
        consumed lazily, so that only a few are in memory at a time.
        """
        running_jobs: dict[str, GradingJob] = {}

        def track_jobs() -> Iterator[GradingJob]:
            for job in jobs:
                running_jobs[job.entry.name] = job
                yield job

        with contextlib.closing(grade_in_parallel(track_jobs(), count, cluster)) as records:
            for record in records:
                finished_job = running_jobs.pop(record.name)
                if not record.trouble:
                    self._store_result(record, finished_job)
                record.recordings.clear()  # they are large, and callers keep the records
                yield record

    # -- reports

    def build_report(self, record: GradingRecord, cases: list[Case]) -> Report:
        """Build the report on a submission from its result."""
        return record.to_report(cases, self.results / record.name)


def _hash_files(files: Iterable[Path]) -> str:
    digest = hashlib.sha256()
    for file in sorted(files):
        if file.is_file() and "__pycache__" not in file.parts:
            digest.update(file.name.encode(errors="replace"))
            digest.update(file.read_bytes().replace(b"\r\n", b"\n"))
    return digest.hexdigest()[:_DIGEST_LENGTH]
