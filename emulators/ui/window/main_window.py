"""The main window: creates the views, arranges them, and carries out the actions.

It has two views of the same run. The lecture view is meant for a class, and is the default for
live and captioned runs. The full view adds the device details, and a few buttons for debugging.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from operator import attrgetter
from typing import NamedTuple

from PyQt6.QtCore import QEvent, QRect, QSize, Qt
from PyQt6.QtGui import QCloseEvent, QKeyEvent, QResizeEvent
from PyQt6.QtWidgets import QApplication, QMainWindow, QVBoxLayout, QWidget

from emulators.ui.window.action_states import SELECT_A_DEVICE, ActionStates
from emulators.ui.window.action_table import ActionEntry
from emulators.ui.window.actions import Actions
from emulators.ui.window.diagram_picture import DiagramPicture
from emulators.ui.window.held_key import HeldKey
from emulators.ui.window.keyboard_focus import KeyboardFocus
from emulators.ui.window.legend import LegendLabel
from emulators.ui.window.model.session import NO_MESSAGE, NO_SELECTION, Session
from emulators.ui.window.model.snapshot import Snapshot
from emulators.ui.window.model.why_navigation import WhyNavigator
from emulators.ui.window.notices import Notices
from emulators.ui.window.run_files import RunFiles
from emulators.ui.window.views.action_forms import PartitionForm
from emulators.ui.window.views.caption import CaptionEditor
from emulators.ui.window.views.changed_file_bar import ChangedFileBar
from emulators.ui.window.views.dialogs import (
    KeysDialog,
    create_command_dialog,
    create_question_dialog,
)
from emulators.ui.window.views.floating_banner import FloatingBanner
from emulators.ui.window.views.footer import Footer
from emulators.ui.window.views.header import Header
from emulators.ui.window.views.headline import Headline
from emulators.ui.window.views.inspector import Inspector
from emulators.ui.window.views.main_area import MainArea
from emulators.ui.window.views.menus import add_menus
from emulators.ui.window.views.network_view import NetworkView
from emulators.ui.window.views.panels import Panels
from emulators.ui.window.views.spacetime_canvas import CLOCKS
from emulators.ui.window.views.spacetime_view import SpaceTimeView
from emulators.ui.window.views.strips import FailureStrip
from emulators.ui.window.views.why_pane import WhyPane
from emulators.ui.window.widgets.buttons import FlatButton
from emulators.ui.window.widgets.fonts import MIN_LEGIBLE_SIZE, resize_font
from emulators.ui.window.widgets.labels import shorten_label
from emulators.ui.window.widgets.qt_helpers import fit_to_screen
from emulators.ui.window.widgets.theme import THEME_NAMES, Theme, apply_theme
from emulators.views.visualization.network.cards import describe_card
from emulators.views.visualization.network.layout import LAYOUTS
from emulators.views.visualization.sentences import name_device

_CLOSING_TIMEOUT_SECONDS = 0.4
_DEFAULT_WIDTH = 1280
_DEFAULT_HEIGHT = 720
_SCREEN_SHARE = 0.88
_MAX_INITIAL_SIZE = QSize(2200, 1240)
_MAX_FONT_GROWTH = 1.125
_POINTS_PER_INCH = 72


class _ListsState(NamedTuple):
    """Whether the lists are visible, and which of their tabs is selected."""

    is_visible: bool
    tab_index: int


class MainWindow(QMainWindow):
    """The window for stepping through a run, with a headline, two diagrams and the controls.

    `action_table` refers to many of its methods and attributes by name.
    """

    def __init__(self, session: Session) -> None:
        super().__init__()
        self.session = session
        # This is connected first, because the views measure their text when the theme changes.
        session.theme_changed.connect(_apply_theme)
        _apply_theme(session.theme)
        self.actions_table = Actions(self._perform_action, self, is_story=session.story is not None)
        self.questions = WhyNavigator(session)
        self._action_states = ActionStates(session, self.questions, self.actions_table)
        self._had_lists_before_full_screen = False
        self._lists_before_queue: _ListsState | None = None
        self._normal_geometry: QRect | None = None
        self._clock_kind = CLOCKS[0]

        self._create_views()
        self._lay_out()
        self._create_menus()
        self._connect_signals()

        screen = self.screen()
        assert screen is not None
        size = choose_window_size(screen.availableSize())
        fit_to_screen(self, size.width(), size.height())
        self._update_title()
        self.network.setFocus()
        self._action_states.update()
        self.area.make_room()
        starts_in_lecture_view = session.config is None or session.config.is_live
        self.actions_table["lecture"].setChecked(starts_in_lecture_view)

    # -- building

    def _create_views(self) -> None:
        session = self.session
        self.header = Header(session)
        self.changed_file = ChangedFileBar(session, self.actions_table)
        self.headline = Headline(session)
        self.editor = CaptionEditor(session)
        self.failure = FailureStrip(session)
        self.network = NetworkView(session)
        self.network.animate(True)
        self.spacetime = SpaceTimeView(session)
        self.inspector = Inspector(session)
        self.why = WhyPane(session, self.questions, self.actions_table)
        self.why.highlighted.connect(self.spacetime.highlight)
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
        self.legend = LegendLabel()
        self.footer = Footer(session, self.actions_table)
        picture = DiagramPicture(self.network, self.spacetime.surface)
        self.files = RunFiles(session, self, self.editor, picture)

    def _lay_out(self) -> None:
        """Arrange the views, and add the banner and the focus ring that float above them."""
        center = QWidget()
        layout = QVBoxLayout(center)
        layout.setContentsMargins(0, 0, 0, 0)
        layout.setSpacing(0)
        for widget in (self.header, self.changed_file, self.headline, self.failure):
            layout.addWidget(widget)
        layout.addWidget(self.area, stretch=1)
        layout.addWidget(self.legend)
        layout.addWidget(self.footer)
        self.setCentralWidget(center)
        self.headline.add_editor(self.editor)
        self.failure.space_changed.connect(self.headline.make_room_for_strip)

        self.banner = FloatingBanner(center, self.footer.hint, self.header.title)
        # With this stretch, the spacer gets its height unless the pictures are at their minimum.
        layout.insertWidget(layout.indexOf(self.footer), self.banner.spacer, stretch=1000)
        self.notices = Notices(self.session, self.questions, self.banner)
        panes = (self.network, self.spacetime, self.inspector, self.why, self.panels)
        regions = (self.header, self.changed_file, self.editor, *panes, self.footer)
        self.keyboard = KeyboardFocus(self, regions, default_widget=self.network)

    def _create_menus(self) -> None:
        menu_bar = self.menuBar()
        assert menu_bar is not None
        menu_bar.setAccessibleName("Menus")
        self.menus = add_menus(menu_bar, self.session, self.actions_table)
        # The keys of the actions that are in no menu have to work too.
        self.addActions(action for _, action in self.actions_table)
        for entry, action in self.actions_table:
            if entry.needs_key_held:
                HeldKey(action, self)

    def _connect_signals(self) -> None:
        session = self.session
        session.moved.connect(self._on_moved)
        session.running.connect(self._announce_step)
        session.device_selected.connect(self._announce_device)
        session.opened.connect(self._on_opened)
        session.program_missing.connect(self.files.ask_program)
        session.theme_changed.connect(self._fit_fonts)
        # Queued, because the dialog in which the command was typed is still closing.
        session.view_wanted.connect(self._perform_view_command, Qt.ConnectionType.QueuedConnection)
        self.questions.changed.connect(self._close_lists_if_crowded)
        self.files.name_changed.connect(self._update_title)
        self.notices.notice_shown.connect(self.keyboard.announce)
        self.changed_file.appeared.connect(self.keyboard.announce)
        self.notices.busy_text_changed.connect(self.footer.show_busy)
        self.keyboard.button_focused.connect(self.footer.explain_button_keys)
        self.actions_table.refused_key_pressed.connect(self._on_refused_key)
        self.headline.double_clicked.connect(self.editor.begin)
        self.editor.toggled.connect(self._on_editor_toggled)

    # -- actions on the run

    def _perform_action(self, entry: ActionEntry, on: bool) -> None:
        """Call the method that an action names. `on` is the new state, if it is a switch."""
        method = attrgetter(entry.method)(self)
        if entry.is_switch:
            method(on)
        else:
            method(*entry.arguments)

    def _on_refused_key(self, entry: ActionEntry) -> None:
        """Say why the action whose key was pressed is disabled."""
        if self.session.is_busy:
            # The reason may be outdated by the time the run gets to this key, so let it decide.
            self._perform_action(entry, on=True)
        else:
            self.session.noted.emit(self.actions_table.get_refusal(entry.id))

    def act_on_message(self, kind: str) -> None:
        """Apply an action such as "drop" to the selected message.

        If no message is selected, show the list of messages so that the user can choose one.
        """
        session = self.session
        message = None
        if session.snapshot is not None:
            message = session.snapshot.find_message(session.selected_message)
        if message is None:
            self.show_queue()
            return
        session.request("act", kind, message.serial)
        if kind == "pick":
            receiver = name_device(message.destination, session.names).text
            session.noted.emit(f"Next to be received: {shorten_label(message.text)}, by {receiver}")

    def act_on_device(self, kind: str) -> None:
        """Crash, restart or isolate the selected device."""
        if self.session.selected_device == NO_SELECTION:
            self.session.noted.emit(SELECT_A_DEVICE)
        else:
            self.session.request("act", kind, self.session.selected_device)

    def ask_command(self) -> None:
        """Let the user type a stepping command as in the terminal, and carry it out."""
        create_command_dialog(self.session, self).open()

    def ask_partition(self) -> None:
        """Ask which devices to cut off from the others, and partition the network."""
        PartitionForm(self.session, self.network).open()

    def ask_question(self) -> None:
        """Let the user type a "why" question, and answer it."""
        create_question_dialog(self.session, self).open()

    # -- actions on the views

    def show_lecture_view(self, on: bool) -> None:
        """Switch between the lecture view and the full view."""
        for view in (self.header, self.headline, self.area, self.footer):
            view.show_lecture_view(on)
        self.questions.set_quiet(on or self.session.is_presented)

    def set_full_screen(self, on: bool) -> None:
        """Enter or leave full screen, which has large type and hides the lists."""
        if on:
            self._had_lists_before_full_screen = not self.lists.isHidden()
        if self._had_lists_before_full_screen:
            self.lists.setVisible(not on)
        self.questions.set_quiet(on or self.area.is_lecture_view)
        self.area.make_room()
        self.session.set_presentation(on)
        if on != self.isFullScreen():
            self._switch_window_state(on)
        if not on and self._normal_geometry is not None:
            self.setGeometry(self._normal_geometry)
            self._normal_geometry = None

    def _switch_window_state(self, is_full_screen: bool) -> None:
        """Ask the system to enter or leave full screen. A maximized window stays maximized."""
        screen = self.screen()
        if is_full_screen and screen is not None and not self.isMaximized():
            # Without a window manager, the state alone does not resize the window.
            self._normal_geometry = self.geometry()
            self.setGeometry(screen.geometry())
        self.setWindowState(self.windowState() ^ Qt.WindowState.WindowFullScreen)

    def show_side(self, on: bool) -> None:
        """Show or hide the device details. This never reveals code that is hidden."""
        self.area.show_side(on)
        self._close_lists_if_crowded()

    def show_lists(self, on: bool) -> None:
        """Show or hide the lists. In a short window, the details give way."""
        if not on and self.lists.isAncestorOf(self.focusWidget()):
            self.keyboard.reset_focus()
        self.lists.setVisible(on)
        if self._has_too_many_panes:
            self.area.show_side(on=False)

    def _close_lists_if_crowded(self) -> None:
        if self._has_too_many_panes:
            self._switch_lists(on=False)

    @property
    def _has_too_many_panes(self) -> bool:
        """Whether the details, an answer and the lists are all open in too short a window."""
        panes = (self.side, self.area.answer, self.lists)
        are_all_open = not any(pane.isHidden() for pane in panes)
        return are_all_open and self.height() < _DEFAULT_HEIGHT

    def show_panel(self, title: str) -> None:
        """Show the list with this title. If it is visible already, hide the lists instead."""
        panel = self.panels.panels[title]
        was_visible = panel.isVisible()
        self.panels.setCurrentWidget(panel)
        self._switch_lists(on=not was_visible)

    def toggle_queue(self) -> None:
        """Show the list of messages in transit, or close it if `show_queue` has opened it."""
        has_closed_queue = self._close_queue()
        if not has_closed_queue:
            self.show_queue()

    def show_queue(self) -> None:
        """Show the list of messages in transit, and give it the keyboard focus."""
        queue = self.panels.transit
        if not queue.isVisible():
            self._lists_before_queue = _ListsState(
                self.lists.isVisible(), self.panels.currentIndex()
            )
        self.panels.setCurrentWidget(queue)
        self._switch_lists(on=True)
        queue.take_focus()
        self.keyboard.show_ring()

    def _close_queue(self) -> bool:
        """Close the list of messages in transit if `show_queue` has opened it.

        The lists go back to their earlier tab and visibility. Return whether anything was closed.
        """
        previous_state = self._lists_before_queue
        self._lists_before_queue = None
        if previous_state is None or not self.panels.transit.isVisible():
            return False
        self.keyboard.reset_focus()
        self.panels.setCurrentIndex(previous_state.tab_index)
        self._switch_lists(on=previous_state.is_visible)
        return True

    def _switch_lists(self, *, on: bool) -> None:
        """Show or hide the lists, and update their switch in the menu."""
        # Toggling the switch is not enough, because it stays on while full screen hides the lists.
        self.actions_table.mirror("bottom", on)
        self.show_lists(on)

    def show_keys(self) -> None:
        """Open the list of all actions and their keys."""
        dialog = self.findChild(KeysDialog) or KeysDialog(self.session, self)
        dialog.setFont(self.legend.font())
        dialog.show()
        dialog.activateWindow()

    def _perform_view_command(self, command: str) -> None:
        """Carry out a typed command, such as `queue`, that concerns the window and not the run."""
        handlers: dict[str, Callable[[], object]] = {
            "queue": self.show_queue,
            "menu": self.network.open_menu,
            "state": partial(self.show_side, on=True),
            "help": self.show_keys,
            "quit": self.close,
        }
        handlers[command]()

    def cycle_clocks(self) -> None:
        """Show the next kind of logical clocks in the diagram: none, Lamport, vector."""
        self._clock_kind = _get_next_choice(CLOCKS, self._clock_kind)
        self.spacetime.show_clocks(self._clock_kind)

    def cycle_layout(self) -> None:
        """Change to the next layout of the devices: table, circle, line, star or grid."""
        if self.network.shows_table:
            self.pictures.allow_table(False)
        else:
            self.network.arrange(_get_next_choice(LAYOUTS, self.network.layout_name))
            self.pictures.allow_table(True)  # It only ever replaces the circle.

    def cycle_theme(self) -> None:
        """Change to the next color theme."""
        self.session.set_theme(_get_next_choice(THEME_NAMES, self.session.theme.name))

    def focus_next_pane(self) -> None:
        """Move the keyboard focus to the next pane."""
        self.keyboard.move(forward=True, by_pane=True)

    def focus_previous_pane(self) -> None:
        """Move the keyboard focus to the previous pane."""
        self.keyboard.move(forward=False, by_pane=True)

    # -- actions on files

    def ask_save(self) -> None:
        """Ask for a file name, and save the run there."""
        self.files.ask_save()

    def ask_open(self) -> None:
        """Ask for a file name, and open the recorded run."""
        self.files.ask_open()

    def open_run(self, path: str) -> None:
        """Replace the current run with a recorded one. Ask first if anything would be lost."""
        self.files.open(path)

    def ask_export(self) -> None:
        """Ask for a file and export the run."""
        self.files.ask_export()

    def export(self, path: str) -> None:
        """Export the run in the format that the file's suffix stands for."""
        self.files.export(path)

    # -- following the run

    def _on_opened(self) -> None:
        self.area.forget_crowding()
        self._update_title()

    def _update_title(self) -> None:
        config = self.session.config
        story = self.session.story
        if config is not None:
            heading = config.heading.replace(", ", ": ", 1)
            title = f"{heading}, {config.devices} devices"
            if self.files.name:
                title += f" · {self.files.name}"
            self.setWindowTitle(title)
        elif story is not None:
            self.setWindowTitle(f"{story.title}: {story.about}")

    def _on_moved(self, snapshot: Snapshot) -> None:
        self.legend.show_devices(snapshot.devices)
        self.area.make_room()
        self._announce_step()

    def _announce_step(self) -> None:
        """Let a screen reader say the current step, unless playback is too fast for speech."""
        if self.session.is_too_fast_to_animate:
            return
        announcement = self.headline.spoken_text
        if self.banner.text:
            announcement = f"{self.banner.text}. {announcement}"
        self.keyboard.announce(announcement)

    def _announce_device(self, index: int) -> None:
        """Let a screen reader say which device has been selected, and what it shows."""
        device = self.session.get_device(index)
        if device is not None and self.focusWidget() is self.network:
            self.keyboard.announce(
                ", ".join([f"Device {index}", *describe_card(device).splitlines()])
            )

    def _on_editor_toggled(self, is_open: bool) -> None:
        """Reserve space in the headline while the caption editor is open."""
        if is_open:
            self.headline.make_room_for_editor(self.editor.sizeHint().height())
        else:
            self.headline.make_room_for_editor(0)
            self.keyboard.reset_focus()

    def _fit_fonts(self) -> None:
        """Choose fonts that the back of a classroom can read.

        They grow only a little with the window, so that a larger window mostly shows more.
        """
        window_scale = min(self.width() / _DEFAULT_WIDTH, self.height() / _DEFAULT_HEIGHT)
        growth = min(max(window_scale, 1), _MAX_FONT_GROWTH)
        min_pixels = round(MIN_LEGIBLE_SIZE * growth * self.session.theme.font_scale)
        min_points = min_pixels * _POINTS_PER_INCH / self.logicalDpiY()
        font = QApplication.font()
        font.setPointSizeF(max(font.pointSizeF(), min_points))

        # The legend ignores the theme's scale, to leave more space for the annotations.
        self.legend.setFont(resize_font(font, MIN_LEGIBLE_SIZE * growth))
        center = self.centralWidget()
        if center is not None and center.font() != font:
            center.setFont(font)

    # -- Qt's events

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Adapt the fonts and the panes to the new size."""
        super().resizeEvent(event)
        self._fit_fonts()
        self.area.make_room()

    def changeEvent(self, event: QEvent | None) -> None:  # noqa: N802
        """Follow the system when it puts the window into full screen, or takes it out."""
        super().changeEvent(event)
        if event is not None and event.type() == QEvent.Type.WindowStateChange:
            self.actions_table["present"].setChecked(self.isFullScreen())

    def focusNextPrevChild(self, next: bool) -> bool:  # noqa: A002, N802
        """Let Tab and Shift+Tab follow the order in which the window is read."""
        self.keyboard.move(forward=next, by_pane=False)
        return True

    def keyPressEvent(self, event: QKeyEvent | None) -> None:  # noqa: N802
        """Handle the Escape key."""
        if event is not None and event.key() == Qt.Key.Key_Escape:
            self._on_escape()
        super().keyPressEvent(event)

    def _on_escape(self) -> None:
        """Stop or close the innermost thing that is open. If nothing is, clear the selection."""
        has_closed_queue = self._close_queue()
        if self.session.is_busy:
            self.questions.cancel()
            self.session.pause()
        elif has_closed_queue:
            return
        elif isinstance(self.focusWidget(), FlatButton):
            self.keyboard.reset_focus()
        elif not self.banner.isHidden():
            self.banner.hide()
        elif self.questions.answer is not None:
            self.questions.close()
        elif self.actions_table["present"].isChecked():
            self.actions_table["present"].setChecked(False)
        else:
            self.session.select(NO_SELECTION)
            self.session.select_message(NO_MESSAGE)
            self.session.select_device(NO_SELECTION)
            self.keyboard.reset_focus()

    def closeEvent(self, event: QCloseEvent | None) -> None:  # noqa: N802
        """End the run when the window is closed; ask first if bookmarks would be lost."""
        if event is not None and not self.files.may_close():
            event.ignore()
            return
        self.hide()
        self.notices.stop()
        self.session.close(_CLOSING_TIMEOUT_SECONDS)
        super().closeEvent(event)


def choose_window_size(screen_size: QSize) -> QSize:
    """Return the size at which the window would like to open: most of a large screen."""
    size = (screen_size * _SCREEN_SHARE).boundedTo(_MAX_INITIAL_SIZE)
    return size.expandedTo(QSize(_DEFAULT_WIDTH, _DEFAULT_HEIGHT))


def _apply_theme(theme: Theme) -> None:
    application = QApplication.instance()
    if isinstance(application, QApplication):
        apply_theme(application, theme)


def _get_next_choice(choices: Sequence[str], current: str) -> str:
    """Return the choice after `current`, or the first one if `current` is the last."""
    return choices[(choices.index(current) + 1) % len(choices)]
