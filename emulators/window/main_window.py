"""Main window: arranges the views and forwards the actions."""

from __future__ import annotations

from operator import attrgetter

from PyQt6.QtCore import QEvent, Qt, QTimer
from PyQt6.QtGui import QCloseEvent, QKeyEvent, QResizeEvent
from PyQt6.QtWidgets import (
    QApplication,
    QLabel,
    QMainWindow,
    QMenu,
    QVBoxLayout,
    QWidget,
)

from emulators.base.device_names import capitalize_first, device_name
from emulators.runs.run import RunConfig
from emulators.visualization.network.layout import LAYOUTS
from emulators.visualization.sentences import named
from emulators.window.actions import ActionEntry, Actions, action_dialog, question_dialog
from emulators.window.model.session import NONE, Session
from emulators.window.model.snapshot import Snapshot
from emulators.window.model.why_navigation import Questions
from emulators.window.run_files import RunFiles
from emulators.window.views.action_forms import PartitionForm
from emulators.window.views.bookmark_menu import BookmarkList
from emulators.window.views.caption import CaptionEditor, CaptionStrip
from emulators.window.views.first_steps import FirstSteps
from emulators.window.views.floating_banner import FloatingBanner
from emulators.window.views.footer import Footer
from emulators.window.views.headline import Header, Headline
from emulators.window.views.inspector import Inspector
from emulators.window.views.main_area import MainArea
from emulators.window.views.network_view import NetworkView
from emulators.window.views.panels import Panels
from emulators.window.views.spacetime_view import CLOCKS, SpaceTimeView
from emulators.window.views.strips import FailureStrip
from emulators.window.views.why_pane import WhyPane
from emulators.window.widgets import theme as themes
from emulators.window.widgets.basic import fit_to_screen
from emulators.window.widgets.theme import LEAST_TYPE, Theme, short

_LOOK = 700
"""Milliseconds after which the window says what the run is busy with."""
_CLOSING = 0.4
_WIDTH, _HEIGHT = 1280, 720
_MOST_GROWN = 1.125
_CONTROLS = 0.875
"""Size of the type of the buttons, which only the one at the keyboard reads."""
_POINTS_PER_INCH = 72


class MainWindow(QMainWindow):
    """Window to step through a run: what happens in words, two diagrams, and lists below them."""

    def __init__(self, session: Session) -> None:
        super().__init__()
        self.session = session
        session.theme_changed.connect(_dress_application)  # before all views, which measure type
        _dress_application(session.theme)
        self.actions_table = Actions(self._call, self, session.story is not None)
        self.header = Header(session)
        self.headline = Headline(session)
        self.failure = FailureStrip(session)
        self.caption = CaptionStrip(session)
        self.editor = CaptionEditor(session)
        self.banner = FloatingBanner()
        self.network = NetworkView(session)
        self.network.animate(True)
        self.spacetime = SpaceTimeView(session)
        self.inspector = Inspector(session)
        self.footer = Footer(session, self.actions_table)
        self.files = RunFiles(session, self, self.editor, (self.network, self.spacetime.surface))
        self.footer.buttons["picture"].setMenu(self.files.export_menu)
        self.panels = Panels(session)
        self.questions = Questions(session)
        self.why = WhyPane(session, self.questions, self.actions_table)
        self._said: tuple[str, ...] = ()
        self._hidden: list[QWidget] = []
        self._before_queue: tuple[bool, int] | None = None  # the lists before Tab was pressed
        self._usual = self.geometry()
        self._clocks = CLOCKS[0]
        self._lay_out()
        self._build_menus()
        self._look = QTimer(self)
        self._look.setInterval(_LOOK)
        self._look.timeout.connect(self._say_busy)
        self._connect()
        fit_to_screen(self, _WIDTH, _HEIGHT)
        self._name_window()
        self.network.setFocus()
        self.banner.dress(session.theme)
        self.area.make_room()

    # -- building

    def _lay_out(self) -> None:
        self.area = area = MainArea(
            self.session,
            self.questions,
            self.actions_table,
            network=self.network,
            spacetime=self.spacetime,
            inspector=self.inspector,
            why=self.why,
            panels=self.panels,
        )
        self.side, self.lists, self.pictures = area.side, area.lists, area.pictures
        self.first_steps = FirstSteps(self.session, area.diagram)
        self.listening = QLabel()
        self.listening.setAccessibleName("Presenter remote")
        self.listening.hide()
        self.busy = QLabel()
        self.busy.setAccessibleName("What the run is doing")
        self.busy.setContentsMargins(20, 0, 20, 4)
        self.busy.hide()
        self.legend = QLabel()
        self.legend.setAccessibleName("What the annotations beside the devices mean")
        self.legend.setWordWrap(True)
        self.legend.setTextFormat(Qt.TextFormat.PlainText)
        self.legend.setContentsMargins(20, 4, 20, 0)
        centre = QWidget()
        layout = QVBoxLayout(centre)
        layout.setContentsMargins(0, 0, 0, 0)
        layout.setSpacing(0)
        above: list[QWidget] = [self.header, self.headline, self.caption, self.editor]
        above += [self.failure]
        below: list[QWidget] = [self.legend, self.busy, self.listening, self.footer]
        for widget in (*above, area, *below):
            layout.addWidget(widget, int(widget is area))
        self.banner.float_over(area, beside=self.network)
        self.setCentralWidget(centre)

    def _build_menus(self) -> None:
        bar = self.menuBar()
        assert bar is not None
        self.menus: dict[str, QMenu] = {}
        for entry, action in sorted(self.actions_table, key=lambda row: _MENUS.index(row[0].menu)):
            self.addAction(action)
            if entry.menu not in self.menus:
                made = bar.addMenu(f"&{entry.menu}")
                assert made is not None
                self.menus[entry.menu] = made
            self.menus[entry.menu].addAction(action)
        self.menus["Run"].addMenu(self.footer.filter_menu)
        self.bookmark_list = BookmarkList(self.session, self.menus["Bookmarks"])
        for menu in self.menus.values():
            if (title := menu.menuAction()) is not None:
                title.setVisible(any(action.isVisible() for action in menu.actions()))

    def _connect(self) -> None:
        session = self.session
        session.moved.connect(self._on_moved)
        session.failed.connect(lambda text: self.banner.say(text, session.theme))
        session.noted.connect(lambda text: self.banner.say(text, session.theme, bad=False))
        session.going_on.connect(self._drop_remark)
        session.opened.connect(self._on_opened)
        session.playback.switched.connect(self._add_remark)
        self.files.renamed.connect(self._name_window)
        session.program_missing.connect(self.ask_program)
        session.theme_changed.connect(self.banner.dress)
        session.theme_changed.connect(lambda theme: self._fit_type())
        session.remote_changed.connect(self._on_remote)
        session.device_selected.connect(self._on_device)
        session.busy.connect(self._on_busy)
        session.progressed.connect(lambda position: self._postpone_busy_note())
        self.caption.double_clicked.connect(self.editor.begin)
        self.editor.toggled.connect(self.caption.cover)
        self.editor.toggled.connect(lambda on: on or self.network.setFocus())

    # -- what actions ask for

    def _call(self, entry: ActionEntry, on: bool) -> None:
        attrgetter(entry.method)(self)(*((on,) if entry.checked else entry.arguments))

    def show_panel(self, title: str) -> None:
        """Show one of the lists below the diagrams, or hide it if it is shown."""
        panel = self.panels.panels[title]
        shown = self.panels.isVisible() and self.panels.currentWidget() is panel
        self.panels.setCurrentWidget(panel)
        self.actions_table["bottom"].setChecked(not shown)

    def show_side(self, on: bool) -> None:
        """Show or hide state and code; the wish is kept for moments like this."""
        self.area.show_side(on)

    def show_lists(self, on: bool) -> None:
        """Show or hide the lists below the diagrams; the network takes the keyboard from them."""
        if not on and self.lists.isAncestorOf(self.focusWidget()):
            self.network.setFocus()
        self.lists.setVisible(on)

    def switch_queue(self) -> None:
        """Show the list of messages in transit, or close it if the same key has opened it."""
        if not self._close_queue():
            self.show_queue()

    def _close_queue(self) -> bool:
        """Undo `show_queue`; return whether its list was still shown."""
        before, self._before_queue = self._before_queue, None
        if before is None or not self.panels.transit.isVisible():
            return False
        were_shown, panel = before
        self.panels.setCurrentIndex(panel)
        self.actions_table["bottom"].setChecked(were_shown)
        self.lists.setVisible(were_shown)
        self.network.setFocus()
        return True

    def show_queue(self) -> None:
        """Show the list of messages in transit, and give it the keyboard."""
        if not self.panels.transit.isVisible():
            self._before_queue = self.lists.isVisible(), self.panels.currentIndex()
        self.panels.setCurrentWidget(self.panels.transit)
        self.actions_table["bottom"].setChecked(True)
        self.lists.show()  # a presentation has hidden them without that action
        self.panels.transit.take_focus()

    def act_on_message(self, kind: str) -> None:
        """Carry out an action on the selected message."""
        session = self.session
        selected = [
            message for message in session.waiting if message.serial == session.selected_message
        ]
        if not selected:
            self.show_queue()
            return
        session.request("act", kind, selected[0].serial)
        if kind == "pick":
            receiver = named(selected[0].destination, session.names).text
            session.noted.emit(f"Next to be received: {short(selected[0].text)}, by {receiver}")

    def act_on_device(self, kind: str) -> None:
        """Crash, restart or isolate the selected device."""
        device = self.session.device(self.session.selected_device)
        if device is None:
            self.session.noted.emit("Select a device first: click it, or press ← or →")
        elif kind == "crash" and {"ended", "crashed", "failed"} & {*device.flags}:
            name = capitalize_first(device_name(device.index, self.session.names))
            self.session.noted.emit(f"{name} has already {device.condition}")
        else:
            self.session.request("act", kind, device.index)

    def ask_action(self) -> None:
        """Ask for an action in words, and carry it out."""
        action_dialog(self.session, self).open()

    def ask_partition(self) -> None:
        """Ask which devices to cut off, and do that."""
        PartitionForm(self.session, self.network).open()

    def ask_why(self) -> None:
        """Ask for a question in words, and answer it."""
        question_dialog(self.session, self).open()

    def present(self, on: bool) -> None:
        """Switch the presentation on or off: full screen, large type, only the diagrams."""
        if on:
            parts = (self.menuBar(), self.lists)
            self._hidden = [part for part in parts if part is not None and not part.isHidden()]
        for part in self._hidden:
            part.setVisible(not on)
        self.questions.keep_quiet(on)
        self.area.make_room()
        self.session.set_presentation(on)
        screen = self.screen()
        if on:
            self._usual = self.geometry()
            if screen is not None:  # also where there is no window manager
                self.setGeometry(screen.geometry())
            self.showFullScreen()
        else:
            self.showNormal()
            self.setGeometry(self._usual)

    def next_clocks(self) -> None:
        """Show the next kind of logical clocks in the diagram: none, Lamport, vector."""
        self._clocks = CLOCKS[(CLOCKS.index(self._clocks) + 1) % len(CLOCKS)]
        self.spacetime.show_clocks(self._clocks)

    def next_layout(self) -> None:
        """Change the layout of the network diagram: circle, line, star or grid."""
        number = LAYOUTS.index(self.network.layout_name) + 1
        self.network.arrange(LAYOUTS[number % len(LAYOUTS)])

    def next_theme(self) -> None:
        """Change to the next color theme."""
        names = themes.NAMES
        self.session.set_theme(names[(names.index(self.session.theme.name) + 1) % len(names)])

    def next_panel(self) -> None:
        """Move the keyboard focus to the next panel."""
        places = [self.network, self.spacetime, self.why.steps, self.footer.slider]
        places += self.panels.panels.values()
        shown = [place for place in places if place.isVisible()]
        focus = QApplication.focusWidget()
        here = [n for n, place in enumerate(shown) if place is focus or place.isAncestorOf(focus)]
        shown[(here[0] + 1 if here else 0) % len(shown)].setFocus(Qt.FocusReason.TabFocusReason)

    def ask_save(self) -> None:
        """Ask for a file name, and save the run there."""
        self.files.ask_save()

    def ask_open(self) -> None:
        """Ask for a file name, and open the recorded run."""
        self.files.ask_open()

    def open_run(self, path: str) -> None:
        """Open a recorded run in place of this one; ask first if anything would be lost."""
        self.files.open(path)

    def ask_program(self, recording: str) -> None:
        """Ask for the exercise file with which a run was recorded, and open the run with it."""
        self.files.ask_program(recording)

    def ask_picture(self) -> None:
        """Ask for a file and export the run."""
        self.files.ask_export()

    def export(self, path: str) -> None:
        """Write the run in the format that the ending of a file names."""
        self.files.export(path)

    # -- what has happened

    def _on_opened(self, run: RunConfig) -> None:
        self.banner.hide()
        self._said = ()
        self.area.forget_crowding()
        self._name_window()

    def _name_window(self) -> None:
        config, story = self.session.config, self.session.story
        if config is not None:
            run = f"{config.heading.replace(', ', ': ', 1)}, {config.devices} devices"
            self.setWindowTitle(" · ".join(filter(None, (run, self.files.name))))
        elif story is not None:
            self.setWindowTitle(f"{story.title}: {story.about}")

    def _add_remark(self, text: str) -> None:
        """Say something more about the last thing done, unless an error is shown."""
        if not (self.session.is_presented or self.banner.text in self._said):
            both = ". ".join(filter(None, (self.banner.text, text)))
            self.banner.say(both, self.session.theme, bad=False)

    def _on_moved(self, snapshot: Snapshot) -> None:
        """Update the legend, and the banner with the errors of the program, for a new snapshot."""
        legend = next((view.legend for view in snapshot.devices if view.legend), "")
        self.legend.setText(legend)
        self.legend.setVisible(bool(legend))
        self.area.make_room()
        self._postpone_busy_note()
        said = () if snapshot.step.failure else snapshot.failures  # or else the strip tells them
        new = [text for text in said if text not in self._said]
        if new:
            self.banner.say(new[0], self.session.theme)
        elif len(said) < len(self._said):
            self.banner.hide()
        self._said = said

    def _on_device(self, index: int) -> None:
        name = "the selected device" if index == NONE else device_name(index, self.session.names)
        self.actions_table["next"].setText(f"Next message of {name}")

    def _on_remote(self, on: bool) -> None:
        """Show whether the keys of a presenter remote are read."""
        self.listening.setText("● presenter remote is listening" if on else "")
        self.listening.setContentsMargins(20, 0, 20, 4)
        self.listening.setStyleSheet(f"color: {self.session.theme.bad}; font-weight: bold")
        self.listening.setVisible(on)
        self.actions_table["remote"].setChecked(on)

    def _drop_remark(self) -> None:
        """Hide what was said about the last thing done, but not an error of the program."""
        if self.banner.text not in self._said:
            self.banner.hide()

    def _on_busy(self, on: bool) -> None:
        if on:
            self._drop_remark()
            self._look.start()
        else:
            self._look.stop()
            self.busy.hide()

    def _postpone_busy_note(self) -> None:
        """Restart the wait for the note of a slow step, because the run has just made progress."""
        if self._look.isActive():
            self._look.start()

    def _say_busy(self) -> None:
        """Show which line of student code is running, when a step takes long."""
        found = self.session.current_line()
        if self.questions.is_waiting:
            self.busy.setText("looking for the answer … Escape cancels")
        elif found is None or self.session.is_running:
            self.busy.setText("working … Escape cancels")
        else:
            device, place = found
            who = (
                "The file"
                if device is None
                else capitalize_first(device_name(device, self.session.names))
            )
            self.busy.setText(f"{who} is busy at {place}")
        self.busy.setVisible(not self.session.is_running)

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Adapt the type to the window."""
        super().resizeEvent(event)
        self._fit_type()
        self.area.make_room()

    def _fit_type(self) -> None:
        """Choose type for the last row; a larger window shows more, in hardly larger type."""
        font, centre = QApplication.font(), self.centralWidget()
        grown = min(_MOST_GROWN, max(1.0, min(self.width() / _WIDTH, self.height() / _HEIGHT)))
        pixels = round(LEAST_TYPE * grown * self.session.theme.font_scale)
        font.setPointSizeF(max(font.pointSizeF(), pixels * _POINTS_PER_INCH / self.logicalDpiY()))
        self.legend.setFont(themes.sized(font, LEAST_TYPE * grown))  # it leaves the marks room
        if centre is not None and centre.font() != font:
            centre.setFont(font)
            font.setPointSizeF(_CONTROLS * font.pointSizeF())
            self.footer.setFont(font)

    # -- keys and closing

    def event(self, event: QEvent | None) -> bool:
        """Stop fast-forward when the window loses the keyboard while its key is held."""
        if event is not None and event.type() == QEvent.Type.WindowDeactivate:
            self.actions_table["fast"].setChecked(False)
        return super().event(event)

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
        """Do the first that applies: close the list of Tab, stop, hide the message or the
        answer, end the presentation, deselect.
        """
        has_closed = self._close_queue()
        if self.session.is_busy:
            self.questions.cancel()
            self.session.pause()
        elif has_closed:
            return
        elif not self.banner.isHidden():
            self.banner.hide()
        elif self.questions.answer is not None:
            self.questions.close()
        elif self.actions_table["present"].isChecked():
            self.actions_table["present"].setChecked(False)
        else:
            self.session.select(NONE)
            self.session.select_message(0)
            self.session.select_device(NONE)

    def closeEvent(self, event: QCloseEvent | None) -> None:  # noqa: N802
        """End the run when the window is closed; ask first if bookmarks would be lost."""
        if event is not None and not self.files.may_close():
            event.ignore()
            return
        self.hide()
        self._look.stop()
        self.session.close(_CLOSING)
        super().closeEvent(event)


def _dress_application(theme: Theme) -> None:
    application = QApplication.instance()
    if isinstance(application, QApplication):
        themes.apply_theme(application, theme)


_MENUS = ("File", "Run", "Bookmarks", "Why", "Network", "View", "Theme", "Help")
