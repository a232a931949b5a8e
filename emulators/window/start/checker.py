"""Checker: tests a program in another process, and has the next process ready before it is due."""

from __future__ import annotations

import re
from collections.abc import Sequence
from pathlib import Path

from PyQt6.QtCore import QObject, QTimer

from emulators.base.outcomes import BAD
from emulators.bootstrap.dependencies import child_main_code
from emulators.checklists.job import Concluded, Explanation, News, PassedAhead
from emulators.checklists.lecture_version import lecture_digest
from emulators.checklists.program_version import ProgramVersion
from emulators.checklists.results import CaseNews, CaseResult, Place, Verdict
from emulators.course.catalog import current_course
from emulators.stand_ins.loader import PROJECT_ROOT
from emulators.window.start.job_process import WHAT_ENDS_PYTHON, JobProcess, sudden_end
from emulators.window.start.student_work import Origin, StudentWork
from emulators.window.widgets.basic import signal

_PAUSE = 400
"""Milliseconds before a spare process is started, which would slow down the first verdict."""
_MOST_ERRORS = 50_000
"""Characters that are kept of the errors that a process prints."""
_LONGEST = 200
_FRAME = re.compile(r'File "(.+)", line (\d+)')


class Checker(QObject):
    """Does one check at a time, and enters its results into a `work`.

    `waiting` are the cases without a result so far, of which it is `testing` one, and `ahead` are
    those that pass if the cases that they need do. `total` counts all that are asked for. It is
    `tracing` the case that has just failed.
    """

    changed = signal()

    def __init__(self, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self.work: StudentWork | None = None
        self.waiting: set[str] = set()
        self.ahead: set[str] = set()
        self.testing, self.tracing, self.total = "", "", 0
        self._others: Sequence[str] = ()
        self._has_failed = False
        self._errors = ""
        self._next_work: StudentWork | None = None
        self._preloaded: dict[StudentWork, str] = {}
        """The works whose lectures the spare process has imported, with their digests then."""
        self._origin: Origin
        self._process: JobProcess | None = None
        self._spare: JobProcess | None = None
        self._pause = QTimer(self)
        self._pause.setSingleShot(True)
        self._pause.timeout.connect(self._warm_up)

    @property
    def is_running(self) -> bool:
        """Whether a check goes on."""
        return self._process is not None

    def prepare(self, work: StudentWork) -> None:
        """Have a process ready for the lecture of a work soon."""
        self._next_work = work
        self._pause.start(_PAUSE)

    def check(self, work: StudentWork, cases: Sequence[str], others: Sequence[str] = ()) -> None:
        """Test some cases in place of the present check; if all pass, go on to the `others`."""
        self._end()
        self._process = process = self._ready()
        self._spare, self.work, work.problem = None, work, None
        self._origin = Origin(work.program, work.version, process.folder, work.digest)
        self.waiting, self.total, self._others = {*cases}, len(cases), others
        self._has_failed, self._errors = False, ""
        process.told.connect(self._on_news)
        process.printed.connect(self._on_printed)
        process.ended.connect(self._on_ended)
        number, program = work.lecture.number, str(work.program)
        process.job.ask({"lecture": number, "program": program, "cases": cases, "others": others})
        process.write("")
        process.listen()
        self.prepare(work)
        if not process.is_running:
            self._on_ended(2)
        self.changed.emit()

    def stop(self) -> None:
        """End the present check. Its results so far stay."""
        self._end()
        self.changed.emit()

    def close(self) -> None:
        """End all processes."""
        self._pause.stop()
        self._end()
        _discard(self._spare)
        self._spare = None

    def _ready(self) -> JobProcess:
        if self._spare is None or not self._spare.is_running or self._is_spare_outdated():
            _discard(self._spare)
            self._preloaded = {}
            self._spare = JobProcess(self)
            self._spare.start(
                ["-c", child_main_code("emulators.checklists.check_process"), str(PROJECT_ROOT)]
            )
        return self._spare

    def _is_spare_outdated(self) -> bool:
        return any(
            lecture_digest(work.lecture, work.file) != digest
            for work, digest in self._preloaded.items()
        )

    def _warm_up(self) -> None:
        work = self._next_work
        assert work is not None
        spare = self._ready()
        self._preloaded[work] = lecture_digest(work.lecture, work.file)
        spare.write(str(work.lecture.number))

    def _end(self) -> None:
        _discard(self._process)
        self._process, self.testing, self.tracing = None, "", ""
        self.waiting, self.ahead = set(), set()

    def _on_news(self, news: News) -> None:
        work = self.work
        assert work is not None
        if ProgramVersion.of(work.file) != self._origin.version:  # it may be about either version
            self._end()
        elif isinstance(news, CaseNews):
            self._on_case(work, news)
        elif isinstance(news, PassedAhead):
            self.ahead.add(news.name)
        elif isinstance(news, Explanation):
            work.explanations[news.case] = news
        elif isinstance(news, Concluded):
            work.problem = news.verdict
        self.changed.emit()

    def _on_case(self, work: StudentWork, news: CaseNews) -> None:
        name, result = news.name, news.result
        self.testing = "" if result else name
        self.tracing = name if result and result.state == "failed" else ""
        if result is None:
            return
        is_first_failure = result.state == "failed" and not self._has_failed
        work.enter(name, result, self._origin, is_first_failure)
        self._has_failed |= result.state != "passed"
        self.waiting.discard(name)
        self.ahead.discard(name)
        if not self.waiting and not self._has_failed:
            fresh = (name for name in self._others if work.origins.get(name) is not self._origin)
            self.waiting, self._others = {*fresh}, ()
            self.total += len(self.waiting)

    def _on_printed(self, text: str, is_error: bool) -> None:
        self._errors = (self._errors + text * is_error)[-_MOST_ERRORS:]

    def _on_ended(self, status: int) -> None:
        work = self.work
        assert work is not None
        if self.waiting and work.problem is None:
            work.problem = self._sudden_end(status)
        if self.testing and work.problem:
            lost = CaseResult("could not run", happened=work.problem.text)
            work.enter(self.testing, lost, self._origin, not self._has_failed)
        self.stop()

    def _sudden_end(self, status: int) -> Verdict:
        """Return the verdict on a process that is gone, with its last line in the program."""
        places = (Place(file, int(line)) for file, line in _FRAME.findall(self._errors))
        folder, own = current_course().folder, self._origin.version.contents
        place = next((place for place in places if Path(folder, place.file) in own), None)
        last = "" if place else "".join(self._errors.strip().splitlines()[-1:])
        return Verdict(sudden_end(status), BAD, f"{WHAT_ENDS_PYTHON}\n{last[:_LONGEST]}", place)


def _discard(process: JobProcess | None) -> None:
    if process is not None:
        process.end_now(clearing=0)
        process.deleteLater()
