"""Tabs with the commands that were started, any number of them at the same time."""

from __future__ import annotations

import time
from collections.abc import Sequence
from pathlib import Path

from PyQt6.QtCore import Qt
from PyQt6.QtWidgets import QTabWidget

from emulators.base.outcomes import BAD, SIGNS
from emulators.commands.request import ProgramRequest
from emulators.commands.run_request import RunRequest
from emulators.window.start.result_card import Finding
from emulators.window.start.run_form import other_program
from emulators.window.start.run_view import RunView
from emulators.window.start.student_work import Origin
from emulators.window.widgets.basic import describe_widget, signal
from emulators.window.widgets.theme import Theme, as_tooltip

_MOST_ENDED = 2
"""Tabs of commands that have ended, beside a new one; each keeps its output and its recording."""
_IN_WINDOW = {"watch", "--gui", "--live", "stepping"}


class RunTabs(QTabWidget):
    """A tab for each command. What the user should know at once is `said`, as bad news or not.

    It is `opening` a window for a command that has one.
    """

    said = signal(str, bool)
    changed = signal()
    opening = signal()

    def __init__(self, theme: Theme) -> None:
        super().__init__()
        self._theme = theme
        self.setTabsClosable(True)
        self.setDocumentMode(True)
        self.setElideMode(Qt.TextElideMode.ElideLeft)
        self.tabCloseRequested.connect(self.close_tab)
        describe_widget(self, "Runs", "The verdict and the output of each run")

    @property
    def views(self) -> list[RunView]:
        """The views of all tabs."""
        return [view for view in map(self.widget, range(self.count())) if isinstance(view, RunView)]

    def do(
        self,
        title: str,
        request: ProgramRequest,
        typed: Sequence[str] = (),
        origin: Origin | None = None,
        step: int | None = None,
    ) -> RunView:
        """Start a request, with further options as they were `typed`."""
        shown = [*request.to_arguments(), *typed]
        view = RunView([request.command, *typed], self._theme, self, request.to_json(), shown)
        view.step = step
        return self._start(view, title, origin)

    def do_as_typed(self, title: str, words: list[str], origin: Origin | None = None) -> RunView:
        """Start a command line."""
        return self._start(RunView(words, self._theme, self), title, origin)

    def open_run(self, finding: Finding, step: int | None) -> RunView | None:
        """Open the run of a finding in a window, with the version of the program that made it."""
        origin, explanation = finding.origin, finding.explanation
        assert explanation is not None
        program = origin.program if origin else None
        if origin and origin.folder and origin.is_outdated():
            version = origin.version
            try:
                copy = version.write(Path(origin.folder.path(), "earlier"))
            except OSError as error:
                self.said.emit(f"The run cannot be repeated: {error.strerror}", True)
                return None
            program = copy if program == version.file else copy.parent
        request = RunRequest(
            replay=explanation.recording,
            exercises=program and other_program(program),
            checks=explanation.checks,
        )
        return self.do("Step through", request, ["--gui"], origin, step)

    def _start(self, view: RunView, title: str, origin: Origin | None) -> RunView:
        view.origin, view.has_window = origin, not _IN_WINDOW.isdisjoint(view.arguments)
        view.run_asked.connect(self.open_run)
        view.title = f"{title} {time.strftime('%H:%M:%S')}"
        view.ended.connect(lambda status: self._on_ended(view))
        for old in [view for view in self.views if view.status is not None][:-_MOST_ENDED]:
            self.close_tab(self.indexOf(old))
        index = self.addTab(view, "")
        self.look_again()
        if view.has_window:
            self.opening.emit()
        else:
            self.setCurrentIndex(index)
        view.start()
        self.changed.emit()
        return view

    def look_again(self) -> None:
        """Name the tabs. The sign of a run from before an edit stands in parentheses."""
        for index, view in enumerate(self.views):
            view.look_again()
            sign = "…" if view.status is None else SIGNS[view.tone]
            text = f"{view.title} ({sign})" if view.is_outdated else f"{view.title} {sign}"
            self.setTabText(index, text.replace("&", "&&"))
            self.setTabToolTip(index, as_tooltip(text))

    def _on_ended(self, view: RunView) -> None:
        self.look_again()
        if view.has_window and view.tone == BAD and view.status != 1:
            finding = view.card.finding
            self.said.emit(": ".join(filter(None, (finding.title, finding.happened))), True)
        self.changed.emit()

    def close_tab(self, index: int) -> None:
        """Remove a tab, and end its command."""
        view = self.widget(index)
        if isinstance(view, RunView):
            self.removeTab(index)
            view.end_now()
            view.deleteLater()
            self.changed.emit()

    def dress(self, theme: Theme) -> None:
        """Take the colors of a theme."""
        self._theme = theme
        for view in self.views:
            view.dress(theme)
