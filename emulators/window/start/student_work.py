"""A student's work on one lecture: its tasks, and what the checks have said of the program."""

from __future__ import annotations

import hashlib
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import NamedTuple

import msgspec

from emulators.base.usage_error import UsageError
from emulators.checklists.job import Explanation
from emulators.checklists.lecture_version import lecture_digest
from emulators.checklists.outline import Outline, outline_of
from emulators.checklists.program_version import ProgramVersion
from emulators.checklists.results import CaseResult, Verdict
from emulators.course.catalog import current_course, using_course
from emulators.course.declaration import Lecture
from emulators.course.importing import forget_modules_in
from emulators.handout.site_tasks import SiteTask
from emulators.window.start.job_process import JobFolder
from emulators.window.widgets.theme import settings


class Origin(NamedTuple):
    """Where a result comes from: a `version` of a `program`, and the `folder` of its job.

    `digest` is that of the work when a check began, since the lecture may change while it runs.
    """

    program: Path
    version: ProgramVersion
    folder: JobFolder | None = None
    digest: str = ""

    def is_outdated(self) -> bool:
        """Return whether the program has been edited since."""
        return ProgramVersion.of(self.version.file) != self.version


class Checked(msgspec.Struct):
    """The result of a case for the program with a `digest`."""

    result: CaseResult
    digest: str
    is_bonus: bool = False


class _Kept(msgspec.Struct):
    """What the settings keep of a work. `failure` names the case that has failed last."""

    task: str = ""
    most: float = 0
    failure: str = ""
    cases: dict[str, Checked] = {}


@dataclass(frozen=True)
class Score:
    """The `points` of the `most`, and the `bonus`. Those from before an edit are stale."""

    points: float
    most: float
    bonus: float
    is_stale: bool

    @property
    def is_full(self) -> bool:
        """Whether the program is known to have all points."""
        return not self.is_stale and 0 < self.most <= self.points

    def __str__(self) -> str:
        figures = f"{self.points:g}/{self.most:g}" + f" +{self.bonus:g}" * bool(self.bonus)
        return f"was {figures}" if self.is_stale else f"✓ {figures}" if self.is_full else figures


class StudentWork:
    """The work on a lecture in a `program`, which is a folder of exercise files or one file.

    Results are kept between starts; `explanations` and `origins` of failures are not. A `problem`
    is about the whole program, as that it does not load.
    """

    def __init__(self, lecture: Lecture, program: Path) -> None:
        self.lecture, self.program = lecture, program
        is_file = program.suffix == ".py" and not program.is_dir()
        self.file = program if is_file else current_course().exercise_file(lecture, program)
        self.explanations: dict[str, Explanation] = {}
        self.origins: dict[str, Origin] = {}
        self.problem: Verdict | None = None
        self._lecture_digest = ""
        place = ascii((current_course().folder, str(program))).encode()
        self._key = f"work/{hashlib.sha256(place).hexdigest()[:16]}-{lecture.number}"
        try:
            self._kept = msgspec.json.decode(str(settings().value(self._key, "{}")), type=_Kept)
        except msgspec.MsgspecError:
            self._kept = _Kept()

    # -- the program

    @cached_property
    def version(self) -> ProgramVersion:
        """The program as it was last seen."""
        return ProgramVersion.of(self.file)

    @property
    def lecture_digest(self) -> str:
        """A hash of the lecture's files as they were last seen."""
        if not self._lecture_digest:
            self._lecture_digest = lecture_digest(self.lecture, self.file)
        return self._lecture_digest

    @cached_property
    def digest(self) -> str:
        """A hash of all that results rest on: the program and the lecture."""
        return f"{self.version.digest}-{self.lecture_digest}"

    def refresh_lecture(self) -> bool:
        """Read the lecture again if one of its files has changed; return whether one has."""
        latest = lecture_digest(self.lecture, self.file)
        if latest == self.lecture_digest:
            return False
        self._lecture_digest = latest
        self.problem = None
        vars(self).pop("digest", None)
        self.outline = self._adopt(self._reload_outline())
        return True

    def look_again(self) -> bool:
        """Read the program and the lecture anew; return whether the program has changed."""
        before = self.version
        del self.version
        vars(self).pop("digest", None)
        self.refresh_lecture()
        if self.version != before:
            self.problem = None
        return self.version != before

    # -- the tasks

    @cached_property
    def outline(self) -> Outline:
        """The text and the tasks."""
        outline = outline_of(self.lecture, self.version)
        if outline.remark and not outline.cases:  # it may need a newer declaration than we imported
            outline = self._reload_outline()
        return self._adopt(outline)

    def _reload_outline(self) -> Outline:
        """Return the outline after importing the lecture's code afresh.

        The window's own course stays as it is, so a mistake in a file affects only this lecture.
        """
        folder = current_course().folder
        forget_modules_in(folder)
        with using_course(folder, may_be_new=True) as course:
            with suppress(UsageError):  # the outline has a remark about it
                self.lecture = course.lecture(self.lecture.number)
            return outline_of(self.lecture, self.version)

    def _adopt(self, outline: Outline) -> Outline:
        """Take over the points of an outline, and forget the results of cases that it has lost."""
        if cases := outline.cases:
            self._kept.most = sum(case.points for case in cases.values() if not case.bonus)
            self._kept.cases = {
                name: one for name, one in self._kept.cases.items() if name in cases
            }
        return outline

    @property
    def task(self) -> SiteTask:
        """The current task."""
        tasks = self.outline.tasks
        return next((task for task in tasks if task.label == self._kept.task), tasks[0])

    def choose(self, task: SiteTask) -> None:
        """Make a task the current one."""
        self._kept.task = task.label
        self._keep()

    def in_order(self, names: Iterable[str]) -> list[str]:
        """Return some cases with the last failure first, and then the others that have failed."""

        def rank(name: str) -> tuple[bool, bool]:
            has_failed = (result := self.result(name)) is not None and result.state == "failed"
            return name != self._kept.failure, not has_failed

        return sorted(names, key=rank)

    # -- the results

    def result(self, name: str) -> CaseResult | None:
        """Return the last result of a case, if there is one."""
        return self._kept.cases[name].result if name in self._kept.cases else None

    def is_stale(self, name: str) -> bool:
        """Return whether a case was last checked before an edit."""
        return name in self._kept.cases and self._kept.cases[name].digest != self.digest

    def state(self, task: SiteTask) -> str:
        """Return ``passed`` or ``failed`` for a task, or an empty text for what is neither."""
        states = {result and result.state for result in map(self.result, names_of(task))}
        if states & {"failed", "could not run"}:
            return "failed"
        return "passed" if states == {"passed"} else ""

    @property
    def score(self) -> Score | None:
        """The points so far, or None if nothing has been checked."""
        cases = self._kept.cases
        if not cases:
            return None
        points, bonus = (
            round(
                sum(case.result.points for case in cases.values() if case.is_bonus == is_bonus), 2
            )
            for is_bonus in (False, True)
        )
        stale = [case for name, case in cases.items() if self.is_stale(name)]
        is_stale = len(stale) == len(cases) or any(case.result.points for case in stale)
        return Score(points, round(self._kept.most, 2), bonus, is_stale)

    def enter(self, name: str, result: CaseResult, origin: Origin, is_first_failure: bool) -> None:
        """Keep the result of a case for the version that was checked."""
        if name not in self.outline.cases:
            return
        if self.origins.get(name) is not origin:
            self.explanations.pop(name, None)
        self.origins[name] = origin
        digest = origin.digest or self.digest
        self._kept.cases[name] = Checked(result, digest, self.outline.cases[name].bonus)
        self._kept.failure = name if is_first_failure else self._kept.failure
        self._keep()

    def _keep(self) -> None:
        settings().setValue(self._key, msgspec.json.encode(self._kept).decode())


def names_of(task: SiteTask) -> list[str]:
    """Return the names of the cases of a task."""
    return [case.name for case in task.cases]
