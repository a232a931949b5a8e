"""A student's work: the tasks of each lecture, and the latest result of each test case.

`StudentWork` is the work on one lecture with one program. The `Workspace` knows which folder or
file holds the program of each lecture.

Results are stored in the settings with a digest of the program and the lecture. So they survive a
restart, and they count as stale exactly while either differs from what was checked.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import NamedTuple

import msgspec
from PyQt6.QtCore import QSettings

from emulators.execution.course.catalog import current_course, using_course
from emulators.execution.course.declaration import Lecture
from emulators.execution.course.importing import forget_modules_in
from emulators.support.base.usage_error import UsageError
from emulators.teaching.grading.verdicts.verdict import SHARE_OF_GUARANTEES
from emulators.teaching.handout.site_tasks import SiteTask
from emulators.ui.checklists.job import Explanation
from emulators.ui.checklists.lecture_version import compute_lecture_digest
from emulators.ui.checklists.outline import Outline, build_outline
from emulators.ui.checklists.program_version import ProgramVersion
from emulators.ui.checklists.results import CaseResult, Verdict
from emulators.ui.window.start.job_process import JobFolder
from emulators.ui.window.widgets.user_settings import open_settings


class ResultOrigin(NamedTuple):
    """The version of a program that produced a result."""

    program: Path
    version: ProgramVersion
    folder: JobFolder | None = None
    """The folder with the recordings. This reference keeps it from being deleted."""
    digest: str = ""
    """`StudentWork.digest` at the start of the check, since the lecture may change meanwhile."""

    def is_outdated(self) -> bool:
        """Return whether the program has been edited since it produced the result."""
        return ProgramVersion.read(self.version.file) != self.version


class _StoredResult(msgspec.Struct):
    """The result of a case, with the `StudentWork.digest` that it is valid for."""

    result: CaseResult
    digest: str
    is_bonus: bool = False


class _StoredWork(msgspec.Struct):
    """The part of a `StudentWork` that is stored in the settings, as JSON."""

    task_label: str = msgspec.field(default="", name="task")
    max_points: float = msgspec.field(default=0, name="most")
    hand_points: float = 0
    last_failed_case: str = msgspec.field(default="", name="failure")
    cases: dict[str, _StoredResult] = {}


@dataclass(frozen=True)
class LectureScore:
    """The points for a lecture. They are stale if they were earned before the latest edit."""

    points: float
    max_points: float
    bonus: float
    is_stale: bool
    hand_points: float = 0
    """The part of `max_points` that is marked by hand."""

    @property
    def is_full(self) -> bool:
        """Whether the current program is known to earn all points of the cases."""
        return not self.is_stale and 0 < round(self.max_points - self.hand_points, 2) <= self.points

    def describe(self) -> str:
        """Return the score as a phrase, such as ``3 of 4 points + 1 bonus``."""
        text = f"{self.points:g} of {self.max_points:g} points"
        if self.hand_points:
            text += f" ({self.hand_points:g} left to mark by hand)"
        if self.bonus:
            text += f" + {self.bonus:g} bonus"
        if self.is_stale:
            text += " before your edit"
        return text

    def __str__(self) -> str:
        figures = f"{self.points:g}/{self.max_points:g}"
        if self.bonus:
            figures += f" +{self.bonus:g}"
        if self.is_stale:
            return f"was {figures}"
        if self.is_full:
            return f"✓ {figures}"
        return figures


class StudentWork:
    """The work on a lecture in `program`, which is a folder of exercise files or a single file.

    The files are read on first use, and then only when `refresh` or `refresh_lecture` is called.
    """

    def __init__(self, lecture: Lecture, program: Path) -> None:
        self.lecture = lecture
        self.program = program
        is_file = program.suffix == ".py" and not program.is_dir()
        self.file = program if is_file else current_course().exercise_file(lecture, program)
        # Unlike the results, these three are lost when the window closes.
        self.explanations: dict[str, Explanation] = {}
        self.origins: dict[str, ResultOrigin] = {}
        self.problem: Verdict | None = None
        """What keeps the whole program from being graded, such as a syntax error."""
        paths = ascii((current_course().folder, str(program)))
        paths_hash = hashlib.sha256(paths.encode()).hexdigest()[:16]
        self._settings_key = f"work/{paths_hash}-{lecture.number}"
        self._stored = _load_stored_work(self._settings_key)

    # -- the program

    @cached_property
    def version(self) -> ProgramVersion:
        """The program as it was last read."""
        return ProgramVersion.read(self.file)

    @cached_property
    def _lecture_digest(self) -> str:
        return compute_lecture_digest(self.lecture, self.file)

    @cached_property
    def digest(self) -> str:
        """A hash of everything that results depend on: the program and the lecture."""
        return f"{self.version.digest}-{self._lecture_digest}"

    def _invalidate_digest(self) -> None:
        with suppress(AttributeError):  # it has not been computed yet
            del self.digest

    def refresh_lecture(self) -> bool:
        """Reload the lecture if any of its files has changed, and return whether one has."""
        latest_digest = compute_lecture_digest(self.lecture, self.file)
        if latest_digest == self._lecture_digest:
            return False
        self._lecture_digest = latest_digest
        self._invalidate_digest()
        self.problem = None
        self.outline = self._reload_outline()
        self._sync_stored_results(self.outline)
        return True

    def refresh(self) -> None:
        """Read the program and the lecture from the disk again."""
        previous_version = self.version
        self.version = ProgramVersion.read(self.file)
        self._invalidate_digest()
        self.refresh_lecture()
        if self.version != previous_version:
            self.problem = None

    # -- the tasks

    @cached_property
    def outline(self) -> Outline:
        """The lecture's text, tasks and test cases."""
        outline = build_outline(self.lecture, self.version)
        if outline.note and not outline.cases:
            # The cases could not be loaded. They may need a newer lecture than the imported one.
            outline = self._reload_outline()
        self._sync_stored_results(outline)
        return outline

    def _reload_outline(self) -> Outline:
        """Return the outline after importing the lecture's code afresh.

        The window's own course stays as it is, so a mistake in a file affects only this lecture.
        """
        folder = current_course().folder
        forget_modules_in(folder)
        with using_course(folder, may_be_new=True) as course:
            with suppress(UsageError):  # the outline will report the error
                self.lecture = course.lecture(self.lecture.number)
            return build_outline(self.lecture, self.version)

    def _sync_stored_results(self, outline: Outline) -> None:
        """Update the points from an outline, and drop the results of removed cases."""
        cases = outline.cases
        if not cases:  # they may only have failed to load, so keep the results
            return
        stored = self._stored
        stored.hand_points = sum(task.hand_points for task in outline.tasks)
        case_points = sum(case.points for case in cases.values() if not case.bonus)
        stored.max_points = case_points + stored.hand_points
        stored.cases = {name: result for name, result in stored.cases.items() if name in cases}
        for name, stored_case in stored.cases.items():
            result = stored_case.result
            if result.state == "passed":
                result.points = cases[name].points
            elif result.points:
                result.points = SHARE_OF_GUARANTEES * cases[name].points

    @property
    def task(self) -> SiteTask:
        """The current task: the one chosen last, or else the first."""
        for task in self.outline.tasks:
            if task.label == self._stored.task_label:
                return task
        return self.outline.tasks[0]

    def choose_task(self, task: SiteTask) -> None:
        """Make a task the current one."""
        self._stored.task_label = task.label
        self._save()

    def sort_failures_first(self, case_names: Iterable[str]) -> list[str]:
        """Return the cases in this order: the latest failure, other failures, and the rest."""

        def sort_key(name: str) -> tuple[bool, bool]:
            is_latest_failure = name == self._stored.last_failed_case
            # False sorts before True.
            return not is_latest_failure, not self.has_failed(name)

        return sorted(case_names, key=sort_key)

    # -- the results

    def get_result(self, case_name: str) -> CaseResult | None:
        """Return the latest result of a case, or None if it has never been checked."""
        stored_result = self._stored.cases.get(case_name)
        return None if stored_result is None else stored_result.result

    def has_failed(self, case_name: str) -> bool:
        """Return whether a case failed when it was last checked."""
        result = self.get_result(case_name)
        return result is not None and result.state == "failed"

    def is_stale(self, case_name: str) -> bool:
        """Return whether the program or the lecture has changed since a case was checked."""
        stored_result = self._stored.cases.get(case_name)
        return stored_result is not None and stored_result.digest != self.digest

    def get_task_state(self, task: SiteTask) -> str:
        """Return "failed" if any case of a task failed, "passed" if all passed, or else ""."""
        results = [self.get_result(name) for name in list_case_names(task)]
        states = {result.state if result else None for result in results}
        if "failed" in states or "could not run" in states:
            return "failed"
        return "passed" if states == {"passed"} else ""

    @property
    def score(self) -> LectureScore | None:
        """The points so far, or None if nothing has been checked."""
        cases = self._stored.cases
        if not cases:
            return None
        points = sum(case.result.points for case in cases.values() if not case.is_bonus)
        bonus = sum(case.result.points for case in cases.values() if case.is_bonus)
        stale_cases = [case for name, case in cases.items() if self.is_stale(name)]
        # Beside current results, stale ones matter only if they contribute points.
        is_stale = len(stale_cases) == len(cases) or any(case.result.points for case in stale_cases)
        return LectureScore(
            round(points, 2),
            round(self._stored.max_points, 2),
            round(bonus, 2),
            is_stale,
            self._stored.hand_points,
        )

    def record_result(
        self, case_name: str, result: CaseResult, origin: ResultOrigin, is_first_failure: bool
    ) -> None:
        """Store the result of a case for the version of the program in `origin`.

        The first failure of a check is remembered, so that the next check can begin with it.
        """
        case = self.outline.cases.get(case_name)
        if case is None:  # it has been removed from the lecture during the check
            return
        if self.origins.get(case_name) is not origin:  # any explanation is from an earlier check
            self.explanations.pop(case_name, None)
        self.origins[case_name] = origin
        digest = origin.digest or self.digest
        self._stored.cases[case_name] = _StoredResult(result, digest, case.bonus)
        if is_first_failure:
            self._stored.last_failed_case = case_name
        self._save()

    def _save(self) -> None:
        open_settings().setValue(self._settings_key, msgspec.json.encode(self._stored).decode())


def _load_stored_work(key: str) -> _StoredWork:
    try:
        return msgspec.json.decode(str(open_settings().value(key, "{}")), type=_StoredWork)
    except msgspec.MsgspecError:
        return _StoredWork()


def list_case_names(task: SiteTask) -> list[str]:
    """Return the names of the test cases of a task."""
    return [case.name for case in task.cases]


class Workspace:
    """The work on all lectures. A program is in `folder`, unless a single file was chosen."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self._files_by_lecture: dict[int, Path] = {}
        self._work_cache: dict[tuple[int, Path], StudentWork] = {}

    def use_folder(self, folder: Path) -> None:
        """Take the programs of all lectures from a folder."""
        self.folder = folder
        self._files_by_lecture = {}

    def use_file(self, lecture_number: int, file: Path) -> None:
        """Take the program of one lecture from a file."""
        self._files_by_lecture[lecture_number] = file

    def get_work(self, lecture: Lecture) -> StudentWork:
        """Return the work on a lecture. The same program always gives the same object."""
        program = self._files_by_lecture.get(lecture.number, self.folder)
        key = (lecture.number, program)
        if key not in self._work_cache:
            self._work_cache[key] = StudentWork(lecture, program)
        return self._work_cache[key]

    def save_settings(self, settings: QSettings, lecture_number: int) -> None:
        """Store the folder for the next start, and the file that was chosen for one lecture."""
        settings.setValue("folder", str(self.folder))
        settings.setValue("file", str(self._files_by_lecture.get(lecture_number, "")))

    def restore_settings(self, settings: QSettings, lecture_number: int) -> None:
        """Use the folder and the file that `save_settings` stored, if they still exist."""
        folder = settings.value("folder")
        if folder and Path(str(folder)).is_dir():
            self.use_folder(Path(str(folder)))
        file = settings.value("file")
        if file and Path(str(file)).is_file():
            self.use_file(lecture_number, Path(str(file)))
