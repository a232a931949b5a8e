"""Locator: searches for the line that makes a case fail, in a process of its own."""

from __future__ import annotations

from PyQt6.QtCore import QObject

from emulators.bootstrap.dependencies import child_main_code
from emulators.checklists.job import News
from emulators.checklists.results import Located, ProgressNews
from emulators.explanation.reporting import list_shown_lines
from emulators.stand_ins.loader import PROJECT_ROOT
from emulators.window.start.job_process import JobProcess, sudden_end
from emulators.window.start.student_work import StudentWork
from emulators.window.widgets.basic import signal

_STARTING = ProgressNews("Looking for the line …", 0)


class Locator(QObject):
    """Does one search at a time, and remembers each result for as long as its program is the same.

    While it `is_running`, `progress` says how far it has come.
    """

    changed = signal()

    def __init__(self, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self.progress = _STARTING
        self._process: JobProcess | None = None
        self._subject = ("", "")
        """The digest of the work, and the name of the case."""
        self._results: dict[tuple[str, str], Located] = {}

    @property
    def is_running(self) -> bool:
        """Whether a search goes on."""
        return self._process is not None

    def is_searching(self, work: StudentWork, case: str) -> bool:
        """Return whether the present search is about a case."""
        return self.is_running and self._subject == (work.digest, case)

    def result(self, work: StudentWork, case: str) -> Located | None:
        """Return what a search has found for a case, with the program as it is now."""
        return self._results.get((work.digest, case))

    def start(self, work: StudentWork, case: str) -> None:
        """Search for the line that makes a case fail, in place of the present search."""
        self.close()
        self._subject = (work.digest, case)
        self._results.pop(self._subject, None)
        self.progress = _STARTING
        explanation = work.explanations.get(case)
        lines = [line for _, line in list_shown_lines(explanation.why if explanation else None)]
        self._process = process = JobProcess(self)
        process.told.connect(self._on_news)
        process.ended.connect(self._on_ended)
        number = work.lecture.number
        process.job.ask(
            {"lecture": number, "program": str(work.program), "case": case, "lines": lines}
        )
        main = child_main_code("emulators.checklists.locate_process")
        process.start(["-c", main, str(PROJECT_ROOT)])
        process.listen()
        self.changed.emit()

    def stop(self) -> None:
        """End the present search, if there is one, and say so in place of its result."""
        if self.is_running:
            self._end_without_line("the search was stopped.")

    def close(self) -> None:
        """End the process, and tell nobody."""
        if self._process is not None:
            self._process.end_now(clearing=0)
            self._process.deleteLater()
            self._process = None

    def _on_news(self, news: News) -> None:
        if isinstance(news, ProgressNews):
            self.progress = news
            self.changed.emit()
        elif isinstance(news, Located):
            self._end(news)

    def _on_ended(self, status: int) -> None:
        self._end_without_line(sudden_end(status))

    def _end_without_line(self, reason: str) -> None:
        _, case = self._subject
        self._end(Located(case, f"No line was found: {reason}"))

    def _end(self, result: Located) -> None:
        self._results[self._subject] = result
        self.close()
        self.changed.emit()
