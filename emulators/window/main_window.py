"""The main window: creates the views, arranges them, and carries out the actions.

It has two views of the same run. The lecture view is meant for a class, and is the default for
live and captioned runs. The full view adds the device details, and a few buttons for debugging.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from operator import attrgetter

from PyQt6.QtCore import QEvent, Qt
from PyQt6.QtGui import QCloseEvent, QKeyEvent, QResizeEvent
from PyQt6.QtWidgets import QApplication, QLabel, QMainWindow, QVBoxLayout, QWidget

from emulators.visualization.network.layout import LAYOUTS
from emulators.visualization.sentences import name_device
from emulators.window.action_states import SELECT_A_DEVICE, ActionStates
from emulators.window.action_table import ActionEntry
from emulators.window.actions import Actions
from emulators.window.keyboard_focus import KeyboardFocus
from emulators.window.menus import add_menus
from emulators.window.model.session import NO_SELECTION, Session
from emulators.window.model.snapshot import Snapshot
from emulators.window.model.why_navigation import WhyNavigator
from emulators.window.notices import Notices
from emulators.window.run_files import RunFiles
from emulators.window.views.action_forms import PartitionForm
from emulators.window.views.caption import CaptionEditor
from emulators.window.views.dialogs import KeysDialog, create_command_dialog, create_question_dialog
from emulators.window.views.floating_banner import FloatingBanner
from emulators.window.views.footer import Footer
from emulators.window.views.header import Header
from emulators.window.views.headline import Headline
from emulators.window.views.inspector import Inspector
from emulators.window.views.main_area import MainArea
from emulators.window.views.network_view import NetworkView
from emulators.window.views.panels import Panels
from emulators.window.views.spacetime_view import CLOCKS, SpaceTimeView
from emulators.window.views.strips import FailureStrip
from emulators.window.views.why_pane import WhyPane
from emulators.window.widgets import theme as themes
from emulators.window.widgets.basic import FlatButton, fit_to_screen
from emulators.window.widgets.theme import LEAST_TYPE, MARGIN, Theme, short

_CLOSING_TIMEOUT = 0.4
_WIDTH, _HEIGHT = 1280, 720
_MAX_FONT_GROWTH = 1.125
_POINTS_PER_INCH = 72


class MainWindow(QMainWindow):
    """Window to step through a run: what happens in words, the pictures, and the controls."""

    def __init__(self, session: Session) -> None:
        super().__init__()
        self.session = session
        session.theme_changed.connect(_apply_theme)  # before all views, which measure their text
        _apply_theme(session.theme)
        self.actions_table = Actions(self._call, self, session.story is not None)
        self.questions = WhyNavigator(session)
        self._action_states = ActionStates(session, self.questions, self.actions_table)
        self._hidden_in_full_screen: list[QWidget] = []
        self._lists_before_queue: tuple[bool, int] | None = None
        self._usual_geometry = self.geometry()
        self._clocks = CLOCKS[0]
        self._create_views()
        self._lay_out()
        self._connect()
        fit_to_screen(self, _WIDTH, _HEIGHT)
        self._name_window()
        self.network.setFocus()
        self._action_states.update()
        self.area.make_room()
        is_for_class = session.config is None or session.config.is_live
        self.actions_table["lecture"].setChecked(is_for_class)

    # -- building

    def _create_views(self) -> None:
        session = self.session
        self.header = Header(session)
        self.headline = Headline(session)
        self.editor = CaptionEditor(session)
        self.failure = FailureStrip(session)
        self.network = NetworkView(session)
        self.network.animate(True)
        self.spacetime = SpaceTimeView(session)
        self.inspector = Inspector(session)
        self.why = WhyPane(session, self.questions, self.actions_table)
        self.panels = Panels(session)
        self.area = MainArea(
            session,
            self.questions,
            self.actions_table,
            network=self.network,
            spacetime=self.spacetime,
            inspector=self.inspector,
            why=self.why,
            panels=self.panels,
        )
        self.side = self.area.side
        self.lists = self.area.lists
        self.pictures = self.area.pictures
        self.legend = QLabel()
        self.legend.setAccessibleDescription("What the annotations beside the devices mean")
        self.legend.setWordWrap(True)
        self.legend.setTextFormat(Qt.TextFormat.PlainText)
        self.legend.setContentsMargins(MARGIN, 4, MARGIN, 0)
        self.footer = Footer(session, self.actions_table)
        self.files = RunFiles(session, self, self.editor, (self.network, self.spacetime.surface))

    def _lay_out(self) -> None:
        center = QWidget()
        layout = QVBoxLayout(center)
        layout.setContentsMargins(0, 0, 0, 0)
        layout.setSpacing(0)
        for widget in (self.header, self.headline, self.failure):
            layout.addWidget(widget)
        layout.addWidget(self.area, 1)
        layout.addWidget(self.legend)
        layout.addWidget(self.footer)
        self.setCentralWidget(center)
        self.headline.add_editor(self.editor)
        self.banner = FloatingBanner(center, self.footer.hint, self.pictures)
        self.notices = Notices(self.session, self.questions, self.banner)
        panes = (self.network, self.spacetime, self.inspector, self.why, self.panels)
        regions = (self.header, self.editor, *panes, self.footer)
        self.keyboard = KeyboardFocus(self, regions, home=self.network)

        menu_bar = self.menuBar()
        assert menu_bar is not None
        menu_bar.setAccessibleName("Menus")
        self.menus = add_menus(menu_bar, self.session, self.actions_table)
        # The keys also have to work in full screen, where the menu bar is hidden.
        self.addActions(action for _, action in self.actions_table)

    def _connect(self) -> None:
        session = self.session
        session.moved.connect(self._on_moved)
        session.running.connect(self._announce_step)
        session.opened.connect(self._on_opened)
        session.program_missing.connect(self.files.ask_program)
        session.theme_changed.connect(self._fit_fonts)
        # Queued, because the dialog in which the command was typed is still closing.
        session.view_wanted.connect(self._show_view, Qt.ConnectionType.QueuedConnection)
        self.questions.changed.connect(self._close_lists_without_room)
        self.files.renamed.connect(self._name_window)
        self.notices.said.connect(self.keyboard.announce)
        self.notices.busy_text_changed.connect(self.footer.show_busy)
        self.keyboard.button_focused.connect(self.footer.explain_button_keys)
        self.actions_table.refused_key_pressed.connect(self._on_refused_key)
        self.headline.double_clicked.connect(self.editor.begin)
        self.editor.toggled.connect(self._on_editor_toggled)

    # -- actions on the run

    def _call(self, entry: ActionEntry, on: bool) -> None:
        method = attrgetter(entry.method)(self)
        if entry.checked:
            method(on)
        else:
            method(*entry.arguments)

    def _on_refused_key(self, entry: ActionEntry) -> None:
        if self.session.is_busy:
            # The reason may be outdated by the time the run gets to this key, so let it decide.
            self._call(entry, True)
        else:
            self.session.noted.emit(self.actions_table.refusal(entry.id))

    def act_on_message(self, kind: str) -> None:
        """Carry out an action on the selected message. Without one, show the list of messages."""
        session = self.session
        serial = session.selected_message
        message = next((message for message in session.waiting if message.serial == serial), None)
        if message is None:
            self.show_queue()
            return
        session.request("act", kind, serial)
        if kind == "pick":
            receiver = name_device(message.destination, session.names).text
            session.noted.emit(f"Next to be received: {short(message.text)}, by {receiver}")

    def act_on_device(self, kind: str) -> None:
        """Crash, restart or isolate the selected device."""
        if self.session.selected_device == NO_SELECTION:
            self.session.noted.emit(SELECT_A_DEVICE)
        else:
            self.session.request("act", kind, self.session.selected_device)

    def ask_action(self) -> None:
        """Ask for a command of the terminal, and carry it out."""
        create_command_dialog(self.session, self).open()

    def ask_partition(self) -> None:
        """Ask which devices to cut off, and do that."""
        PartitionForm(self.session, self.network).open()

    def ask_why(self) -> None:
        """Ask for a question in words, and answer it."""
        create_question_dialog(self.session, self).open()

    # -- actions on the views

    def show_lecture_view(self, on: bool) -> None:
        """Switch between the lecture view and the full view."""
        for part in (self.header, self.headline, self.area, self.footer):
            part.show_lecture_view(on)

    def present(self, on: bool) -> None:
        """Switch full screen with large type on or off."""
        if on:
            parts = (self.menuBar(), self.lists)
            self._hidden_in_full_screen = [part for part in parts if part and not part.isHidden()]
        for part in self._hidden_in_full_screen:
            part.setVisible(not on)
        self.questions.set_quiet(on)
        self.area.make_room()
        self.session.set_presentation(on)
        if on:
            self._usual_geometry = self.geometry()
            if (screen := self.screen()) is not None:  # for a screen without a window manager
                self.setGeometry(screen.geometry())
            self.showFullScreen()
        else:
            self.showNormal()
            self.setGeometry(self._usual_geometry)

    def show_side(self, on: bool) -> None:
        """Show or hide the device details. This never reveals code that is hidden."""
        self.area.show_side(on)
        self._close_lists_without_room()

    def show_lists(self, on: bool) -> None:
        """Show or hide the lists below the pictures."""
        if not on and self.lists.isAncestorOf(self.focusWidget()):
            self.keyboard.go_home()
        self.lists.setVisible(on)
        if self._has_too_many_panes:
            self.area.show_side(False)

    def _close_lists_without_room(self) -> None:
        if self._has_too_many_panes:
            self._switch_lists(False)

    @property
    def _has_too_many_panes(self) -> bool:
        """Whether details, answer and lists are all open, which would outgrow a low screen."""
        panes = (self.side, self.area.answer, self.lists)
        return self.height() < _HEIGHT and not any(pane.isHidden() for pane in panes)

    def show_panel(self, title: str) -> None:
        """Show one of the lists, or hide it if it is shown."""
        panel = self.panels.panels[title]
        was_shown = panel.isVisible()
        self.panels.setCurrentWidget(panel)
        self._switch_lists(not was_shown)

    def switch_queue(self) -> None:
        """Show the list of messages in transit, or close it if the same key has opened it."""
        if not self._close_queue():
            self.show_queue()

    def show_queue(self) -> None:
        """Show the list of messages in transit, and give it the keyboard."""
        if not self.panels.transit.isVisible():
            self._lists_before_queue = self.lists.isVisible(), self.panels.currentIndex()
        self.panels.setCurrentWidget(self.panels.transit)
        self._switch_lists(True)
        self.panels.transit.take_focus()
        self.keyboard.show_mark()

    def _close_queue(self) -> bool:
        """Undo `show_queue`, and return whether its list was still shown."""
        before, self._lists_before_queue = self._lists_before_queue, None
        if before is None or not self.panels.transit.isVisible():
            return False
        were_shown, panel = before
        self.keyboard.go_home()
        self.panels.setCurrentIndex(panel)
        self._switch_lists(were_shown)
        return True

    def _switch_lists(self, on: bool) -> None:
        # Full screen hides the lists and leaves their switch on, so the switch alone would not do.
        self.actions_table.mirror("bottom", on)
        self.show_lists(on)

    def show_keys(self) -> None:
        """Open the list of all actions and their keys."""
        dialog = self.findChild(KeysDialog) or KeysDialog(self.session, self)
        dialog.setFont(self.legend.font())
        dialog.show()
        dialog.activateWindow()

    def _show_view(self, command: str) -> None:
        """Do what a typed command of the terminal, such as `queue`, means in a window."""
        views: dict[str, Callable[[], object]] = {
            "queue": self.show_queue,
            "menu": self.network.open_menu,
            "state": partial(self.show_side, True),
            "help": self.show_keys,
            "quit": self.close,
        }
        views[command]()

    def next_clocks(self) -> None:
        """Show the next kind of logical clocks in the diagram: none, Lamport, vector."""
        self._clocks = _next_of(CLOCKS, self._clocks)
        self.spacetime.show_clocks(self._clocks)

    def next_layout(self) -> None:
        """Change the layout of the network diagram: circle, line, star or grid."""
        self.network.arrange(_next_of(LAYOUTS, self.network.layout_name))

    def next_theme(self) -> None:
        """Change to the next color theme."""
        self.session.set_theme(_next_of(themes.NAMES, self.session.theme.name))

    def next_panel(self, forwards: bool = True) -> None:
        """Move the keyboard focus to the next or the previous pane."""
        self.keyboard.move(forwards, by_pane=True)

    # -- actions on files

    def ask_save(self) -> None:
        """Ask for a file name, and save the run there."""
        self.files.ask_save()

    def ask_open(self) -> None:
        """Ask for a file name, and open the recorded run."""
        self.files.ask_open()

    def open_run(self, path: str) -> None:
        """Open a recorded run in place of this one; ask first if anything would be lost."""
        self.files.open(path)

    def ask_picture(self) -> None:
        """Ask for a file and export the run."""
        self.files.ask_export()

    def export(self, path: str) -> None:
        """Write the run in the format that the extension of a file names."""
        self.files.export(path)

    # -- following the run

    def _on_opened(self) -> None:
        self.area.forget_crowding()
        self._name_window()

    def _name_window(self) -> None:
        config = self.session.config
        story = self.session.story
        if config is not None:
            run = f"{config.heading.replace(', ', ': ', 1)}, {config.devices} devices"
            self.setWindowTitle(f"{run} · {self.files.name}" if self.files.name else run)
        elif story is not None:
            self.setWindowTitle(f"{story.title}: {story.about}")

    def _on_moved(self, snapshot: Snapshot) -> None:
        legend = next((view.legend for view in snapshot.devices if view.legend), "")
        self.legend.setText(legend)
        self.legend.setVisible(bool(legend))
        self.area.make_room()
        self._announce_step()

    def _announce_step(self) -> None:
        """Let a screen reader say the step, unless Play goes on faster than anybody can speak."""
        if not self.session.is_too_fast_to_animate:
            step = self.headline.spoken_text
            notice = self.banner.text
            self.keyboard.announce(f"{notice}. {step}" if notice else step)

    def _on_editor_toggled(self, on: bool) -> None:
        self.headline.make_room_for_editor(self.editor.sizeHint().height() if on else 0)
        if not on:
            self.keyboard.go_home()

    def _fit_fonts(self) -> None:
        """Choose type that the last row can read. A larger window mostly shows more."""
        font = QApplication.font()
        center = self.centralWidget()
        growth = min(_MAX_FONT_GROWTH, max(1, min(self.width() / _WIDTH, self.height() / _HEIGHT)))
        pixels = round(LEAST_TYPE * growth * self.session.theme.font_scale)
        font.setPointSizeF(max(font.pointSizeF(), pixels * _POINTS_PER_INCH / self.logicalDpiY()))
        self.legend.setFont(themes.sized(font, LEAST_TYPE * growth))  # it leaves the marks room
        if center is not None and center.font() != font:
            center.setFont(font)

    # -- Qt's events

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Adapt the type to the window."""
        super().resizeEvent(event)
        self._fit_fonts()
        self.area.make_room()

    def event(self, event: QEvent | None) -> bool:
        """Stop fast-forward when the window loses the keyboard while its key is held."""
        if event is not None and event.type() == QEvent.Type.WindowDeactivate:
            self.actions_table["fast"].setChecked(False)
        return super().event(event)

    def focusNextPrevChild(self, next: bool) -> bool:  # noqa: A002, N802
        """Let Tab and Shift+Tab follow the order in which the window is read."""
        self.keyboard.move(next, by_pane=False)
        return True

    def keyReleaseEvent(self, event: QKeyEvent | None) -> None:  # noqa: N802
        """Stop fast-forward when its key is released."""
        if event is not None and event.key() == Qt.Key.Key_F and not event.isAutoRepeat():
            self.actions_table["fast"].setChecked(False)
        super().keyReleaseEvent(event)

    def keyPressEvent(self, event: QKeyEvent | None) -> None:  # noqa: N802
        """Take back with Escape what was done last."""
        if event is not None and event.key() == Qt.Key.Key_Escape:
            self._escape()
        super().keyPressEvent(event)

    def _escape(self) -> None:
        """Stop or close the innermost thing that is in progress."""
        has_closed_queue = self._close_queue()
        if self.session.is_busy:
            self.questions.cancel()
            self.session.pause()
        elif has_closed_queue:
            return
        elif isinstance(self.focusWidget(), FlatButton):
            self.keyboard.go_home()
        elif not self.banner.isHidden():
            self.banner.hide()
        elif self.questions.answer is not None:
            self.questions.close()
        elif self.actions_table["present"].isChecked():
            self.actions_table["present"].setChecked(False)
        else:
            self.session.select(NO_SELECTION)
            self.session.select_message(0)
            self.session.select_device(NO_SELECTION)
            self.keyboard.go_home()

    def closeEvent(self, event: QCloseEvent | None) -> None:  # noqa: N802
        """End the run when the window is closed; ask first if bookmarks would be lost."""
        if event is not None and not self.files.may_close():
            event.ignore()
            return
        self.hide()
        self.notices.stop()
        self.session.close(_CLOSING_TIMEOUT)
        super().closeEvent(event)


def _apply_theme(theme: Theme) -> None:
    application = QApplication.instance()
    if isinstance(application, QApplication):
        themes.apply_theme(application, theme)


def _next_of(choices: Sequence[str], current: str) -> str:
    return choices[(choices.index(current) + 1) % len(choices)]
