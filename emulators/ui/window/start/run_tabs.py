"""The tabs of the start window's commands. Any number of commands can run at the same time."""

from __future__ import annotations

import time
from collections.abc import Sequence
from pathlib import Path

from PyQt6.QtCore import Qt
from PyQt6.QtWidgets import QTabBar, QTabWidget, QToolButton

from emulators.commands.request import ProgramRequest
from emulators.commands.result import EXIT_FAILURE
from emulators.commands.run_request import RunRequest
from emulators.support.base.outcomes import BAD, SIGNS
from emulators.ui.window.start.result_card import CardContent
from emulators.ui.window.start.run_form import omit_default_folder
from emulators.ui.window.start.run_view import RunView
from emulators.ui.window.start.student_work import ResultOrigin
from emulators.ui.window.start.style import set_name_and_tooltip
from emulators.ui.window.views.menu_items import escape_ampersands
from emulators.ui.window.widgets.labels import to_tooltip_html
from emulators.ui.window.widgets.qt_helpers import describe_widget, signal
from emulators.ui.window.widgets.theme import Theme

_MAX_FINISHED_TABS = 2
"""Each tab holds on to its output and its recording, so older ones close when a command starts."""
_ARGUMENTS_THAT_OPEN_A_WINDOW = {"watch", "--gui", "--live", "stepping"}


class RunTabs(QTabWidget):
    """Starts commands, and shows each in a tab of its own."""

    changed = signal()
    error_occurred = signal(str)
    """Emitted with an error that the user would miss, because no visible tab shows it."""
    window_opening = signal()
    """Emitted when a command starts that will open a separate window."""

    def __init__(self, theme: Theme) -> None:
        super().__init__()
        self._theme = theme
        self.setDocumentMode(True)
        self.setElideMode(Qt.TextElideMode.ElideLeft)
        describe_widget(self, "Runs", "The verdict and the output of each run")

    @property
    def views(self) -> list[RunView]:
        """The views of all tabs, from left to right."""
        widgets = [self.widget(index) for index in range(self.count())]
        return [widget for widget in widgets if isinstance(widget, RunView)]

    def start_request(
        self,
        title: str,
        request: ProgramRequest,
        extra_arguments: Sequence[str] = (),
        origin: ResultOrigin | None = None,
        step: int | None = None,
    ) -> RunView:
        """Start a request in a new tab, with additional command-line arguments.

        `origin` is the version of the program that runs. A recording opens at `step`.
        """
        view = RunView(
            [request.command, *extra_arguments],
            self._theme,
            self,
            options=request.to_json(),
            displayed_arguments=[*request.to_arguments(), *extra_arguments],
        )
        view.initial_step = step
        self._add_and_start(view, title, origin)
        return view

    def start_command_line(
        self, title: str, arguments: list[str], origin: ResultOrigin | None = None
    ) -> RunView:
        """Start a command line in a new tab. `origin` is the version of the program that runs."""
        view = RunView(arguments, self._theme, self)
        self._add_and_start(view, title, origin)
        return view

    def open_run(self, content: CardContent, step: int | None) -> None:
        """Step through the recording of a result card, with the program as it was back then."""
        explanation = content.explanation
        assert explanation is not None
        exercises = None
        if content.origin is not None:
            try:
                exercises = omit_default_folder(_restore_program(content.origin))
            except OSError as error:
                self.error_occurred.emit(f"The run cannot be repeated: {error.strerror}")
                return
        request = RunRequest(
            replay=explanation.recording, exercises=exercises, checks=explanation.checks
        )
        self.start_request("Step through", request, ["--gui"], content.origin, step)

    def _add_and_start(self, view: RunView, title: str, origin: ResultOrigin | None) -> None:
        """Give a view a tab and start its command. Show the tab unless a window will open."""
        view.origin = origin
        view.opens_window = any(word in _ARGUMENTS_THAT_OPEN_A_WINDOW for word in view.arguments)
        view.title = f"{title} {time.strftime('%H:%M:%S')}"
        view.run_requested.connect(self.open_run)
        view.ended.connect(lambda status: self._on_ended(view))

        finished_tabs = [tab for tab in self.views if tab.status is not None]
        for old_tab in finished_tabs[:-_MAX_FINISHED_TABS]:
            self.close_tab(self.indexOf(old_tab))

        index = self.addTab(view, "")
        self._add_close_button(view)
        self.update_titles()
        if view.opens_window:
            self.window_opening.emit()
        else:
            self.setCurrentIndex(index)
        view.start()
        self.changed.emit()

    def _add_close_button(self, view: RunView) -> None:
        """Give a view's tab a gray cross. Qt's own is red, and would look like a verdict."""
        button = QToolButton()
        button.setObjectName("close")
        button.setText("×")
        button.setFocusPolicy(Qt.FocusPolicy.NoFocus)
        set_name_and_tooltip(button, "Close", "Close this tab (Ctrl+W)")
        button.clicked.connect(lambda: self.close_tab(self.indexOf(view)))
        tab_bar = self.tabBar()
        assert tab_bar is not None
        tab_bar.setTabButton(self.indexOf(view), QTabBar.ButtonPosition.RightSide, button)

    def _on_ended(self, view: RunView) -> None:
        """Update the tab of a finished command, and report it if its window did not work."""
        self.update_titles()
        # An ordinary failure of the run has been shown in the command's own window.
        if view.opens_window and view.tone == BAD and view.status != EXIT_FAILURE:
            content = view.card.content
            parts = [text for text in (content.title, content.description) if text]
            self.error_occurred.emit(": ".join(parts))
        self.changed.emit()

    def update_titles(self) -> None:
        """Label each tab with the sign of its verdict, in parentheses if it is out of date."""
        for index, view in enumerate(self.views):
            view.update_outdated_notice()
            sign = "…" if view.status is None else SIGNS[view.tone]
            text = f"{view.title} ({sign})" if view.is_outdated else f"{view.title} {sign}"
            self.setTabText(index, escape_ampersands(text))
            self.setTabToolTip(index, to_tooltip_html(text))

    def close_tab(self, index: int) -> None:
        """Remove a tab, and kill its command."""
        view = self.widget(index)
        if isinstance(view, RunView):
            self.removeTab(index)
            view.kill()
            view.deleteLater()
            self.changed.emit()

    def apply_theme(self, theme: Theme) -> None:
        """Use the colors of a theme in all current and future tabs."""
        self._theme = theme
        for view in self.views:
            view.apply_theme(theme)


def _restore_program(origin: ResultOrigin) -> Path:
    """Return the file or folder that holds the version of the program which produced a result.

    If the user has edited the program since, this writes the old version into the job's folder,
    and may raise `OSError`.
    """
    if origin.folder is None or not origin.is_outdated():
        return origin.program
    restored_file = origin.version.copy_to(Path(origin.folder.path(), "earlier"))
    is_single_file = origin.program == origin.version.file
    return restored_file if is_single_file else restored_file.parent
