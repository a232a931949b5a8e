"""The side pane with the details of one device: its state, its messages and its code."""

from __future__ import annotations

from collections.abc import Sequence
from enum import Enum, auto
from html import escape
from typing import NamedTuple

from PyQt6.QtCore import QEvent, QSignalBlocker, QUrl
from PyQt6.QtWidgets import QHBoxLayout, QSizePolicy, QVBoxLayout, QWidget

from emulators.base.device_names import capitalize_first, device_name
from emulators.visualization.description import NOBODY, Place
from emulators.visualization.failure.wording import find_raising_device
from emulators.visualization.sentences import name_device
from emulators.visualization.story import Story
from emulators.window.model.session import NO_SELECTION, Session
from emulators.window.views.code_view import CodeView, HiddenCode, get_hidden_code_note
from emulators.window.views.paragraph_view import ParagraphView
from emulators.window.views.rich_text import format_link, make_monospace_font
from emulators.window.views.state_view import StateView
from emulators.window.widgets.containers import TextTabs
from emulators.window.widgets.qt_helpers import affects_text_layout, describe_widget

_MAX_LISTED_MESSAGES = 200
_RESULTS_HEADING = "Results\n"
_FIRST_TAB = 0
_SIDE_MARGIN = 4
_SPACING = 8

# The width, in em, from which the code is beside the state. The line of an error needs more.
_MIN_SIDE_BY_SIDE_WIDTH = 38
_MIN_SIDE_BY_SIDE_WIDTH_AT_ERROR = 50

# The ratio in which the state and the code share the width.
_STATE_SHARE = 9
_CODE_SHARE = 11
_HIDDEN_CODE_SHARE = 5


class _CodeTabReason(Enum):
    """Why the tab of the code was brought to the front."""

    CODE_SHOWN = auto()
    ERROR = auto()


class _ListedMessage(NamedTuple):
    """A message in a device's list. `peer` is the device at its other end."""

    serial: int
    text: str
    peer: int | None


class Inspector(QWidget):
    """Shows the details of the selected device, or else of the one that has acted last.

    At the end of the run it shows the results, until a device is selected. At an exception it
    shows the line that has raised it. If the pane is narrow, the code is a tab beside the state.
    """

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.session = session
        self.state = StateView()
        self.code = CodeView()
        self.hidden_code = HiddenCode(session)
        self.messages = ParagraphView(
            "Messages", "Messages in transit to the device, received by it and sent by it"
        )
        self.messages.describe_link = lambda target: "Click to ask why"
        self._code_page = self._create_code_page()
        self._code_tab_reason: _CodeTabReason | None = None

        self.tabs = TextTabs()
        describe_widget(self.tabs, "Details of the device", "Its state, its messages and its code")
        self.tabs.addTab(self.state, "State")
        self.tabs.addTab(self.messages, "Messages")
        self.code_tab = TextTabs()
        describe_widget(self.code_tab, "Current line", "The file and the line of the device")
        self.code_tab.addTab(self._code_page, "Code")

        self._layout = self._create_layout()
        self._connect_signals()

    def _create_code_page(self) -> QWidget:
        """Return a page with both the code and the note that replaces it while it is hidden."""
        page = QWidget()
        layout = QVBoxLayout(page)
        layout.setContentsMargins(0, 0, 0, 0)
        layout.addWidget(self.code)
        layout.addWidget(self.hidden_code)
        return page

    def _create_layout(self) -> QHBoxLayout:
        layout = QHBoxLayout(self)
        layout.setContentsMargins(_SIDE_MARGIN, 0, _SIDE_MARGIN, 0)
        layout.setSpacing(_SPACING)
        for tabs, share in ((self.tabs, _STATE_SHARE), (self.code_tab, _CODE_SHARE)):
            tabs.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
            layout.addWidget(tabs, stretch=share)
        return layout

    def _connect_signals(self) -> None:
        session = self.session
        self.state.asked.connect(session.ask)
        self.messages.anchorClicked.connect(self._ask_about_message)
        self.tabs.currentChanged.connect(lambda index: self.refresh())
        session.code_toggled.connect(self._on_code_toggled)
        session.moved.connect(lambda snapshot: self.refresh())
        session.device_selected.connect(lambda index: self.refresh())
        session.theme_changed.connect(lambda theme: self.refresh())

    @property
    def index(self) -> int:
        """The index of the device to show.

        This is the selected device. Without a selection, it is the device that has raised an
        exception at this step, or else the device that has acted last.
        """
        session = self.session
        if session.selected_device != NO_SELECTION:
            return session.selected_device
        if session.snapshot is not None:
            step = session.snapshot.step
            raising_device = find_raising_device(step)
            if raising_device != NOBODY:
                return raising_device
            if step.actor != NOBODY:
                return step.actor
        for event in reversed(session.events):
            if event.device is not None:
                return event.device
        return 0

    def event(self, event: QEvent | None) -> bool:
        """Lay out the texts again when the size or the font of the pane changes."""
        is_handled = super().event(event)
        if affects_text_layout(event):
            self.refresh()
        return is_handled

    def refresh(self) -> None:
        """Show the current details of the device, or the results of a run that has ended."""
        session = self.session
        snapshot = session.snapshot
        device = session.get_device(self.index)
        if device is None or snapshot is None or not self.isVisible():
            return
        is_error = device.index == find_raising_device(snapshot.step)
        results = None if is_error else self._find_results()
        location = device.place if results is None else None
        self._arrange_code(has_code=location is not None, is_error=is_error)
        title = self._format_state_title(device.index) if results is None else "Results"
        self.tabs.setTabText(_FIRST_TAB, title)

        if self.tabs.currentWidget() is self.messages:
            self.messages.show_html(self._format_messages(device.index))
        elif results is not None:
            self.state.show_html(f"<pre style='white-space:pre-wrap'>{escape(results)}</pre>")
        else:
            self.state.show_state(device, session.theme, session.names)
        self._show_code(location)

    def _find_results(self) -> str | None:
        """Return the results that an ended run has printed, unless a device is selected."""
        snapshot = self.session.snapshot
        if snapshot is None or not snapshot.ended or self.session.selected_device != NO_SELECTION:
            return None
        _, heading, results = snapshot.output.rpartition(_RESULTS_HEADING)
        return results if heading else None

    def _format_state_title(self, device_index: int) -> str:
        """Return "State of server 0", or just "Server 0" if the tabs have no room for more."""
        name = device_name(device_index, self.session.names)
        long_title = f"State of {name}"
        other_titles = [self.tabs.tabText(tab) for tab in range(_FIRST_TAB + 1, self.tabs.count())]
        metrics = self.tabs.fontMetrics()
        padding = metrics.height()
        needed_width = sum(
            metrics.horizontalAdvance(title) + padding for title in [long_title, *other_titles]
        )
        return long_title if needed_width <= self.tabs.width() else capitalize_first(name)

    # -- the code

    def _on_code_toggled(self, shows_code: bool) -> None:
        if not shows_code:
            self.code.show_html("")  # `refresh` does nothing while the pane is hidden.
        self.refresh()

    def _arrange_code(self, *, has_code: bool, is_error: bool) -> None:
        """Put the code beside the state if there is room, or else into a tab next to it."""
        shows_code = self.session.shows_code
        if is_error and shows_code:
            min_width_in_em = _MIN_SIDE_BY_SIDE_WIDTH_AT_ERROR
        else:
            min_width_in_em = _MIN_SIDE_BY_SIDE_WIDTH
        is_narrow = self.width() < min_width_in_em * self.fontInfo().pixelSize()

        code_owner = self.tabs if is_narrow else self.code_tab
        with QSignalBlocker(self.tabs):  # A change of tab would call `refresh` again.
            if code_owner.indexOf(self._code_page) < 0:
                code_owner.addTab(self._code_page, "Code")  # This removes it from the other tabs.
            if not (is_narrow and shows_code):
                self._code_tab_reason = None
            elif has_code:
                self._raise_code_tab(
                    _CodeTabReason.ERROR if is_error else _CodeTabReason.CODE_SHOWN
                )

        self.code_tab.setVisible(has_code and not is_narrow)
        code_share = _CODE_SHARE if shows_code else _HIDDEN_CODE_SHARE
        self._layout.setStretchFactor(self.code_tab, code_share)
        self._layout.activate()  # The title and the code that follow depend on their widths.

    def _raise_code_tab(self, reason: _CodeTabReason) -> None:
        """Bring the tab of the code to the front, unless that was last done for the same reason.

        The user can thus choose another tab without being switched back at every step.
        """
        if reason != self._code_tab_reason:
            self._code_tab_reason = reason
            self.tabs.setCurrentWidget(self._code_page)

    def _show_code(self, location: Place | None) -> None:
        """Show the code around a location, or the note that code is hidden."""
        session = self.session
        self.hidden_code.note.setText(get_hidden_code_note(session))
        self.hidden_code.setVisible(not session.shows_code)
        self.code.setVisible(session.shows_code)
        if location is None or not session.shows_code:
            self.code_tab.setTabText(_FIRST_TAB, "Code")
            self.code.show_html("")
            return

        self.code_tab.setTabText(_FIRST_TAB, f"{location.file}, line {location.line}")
        self.code.setFont(make_monospace_font(self.font()))
        if session.story is not None:
            source = _get_stored_source(session.story, location.file)
            self.code.show_source(source, location.line, session.theme)
        elif session.snapshot is not None:
            path = session.snapshot.files[location.file]
            self.code.show_code(path, location.line, session.theme)

    # -- the messages

    def _format_messages(self, device_index: int) -> str:
        """Return HTML that lists a device's messages: in transit to it, received, and sent."""
        in_transit = [
            _ListedMessage(message.serial, message.text, message.source)
            for message in self.session.waiting
            if message.destination == device_index
        ]
        received = []
        sent = []
        for event in self.session.events:
            if event.device != device_index:
                continue
            if event.kind == "receive":
                received.append(_ListedMessage(event.message, event.text, event.source))
            elif event.kind == "send":
                sent.append(_ListedMessage(event.message, event.text, event.destination))
        return (
            self._format_message_list("In transit to it", in_transit, preposition="from")
            + self._format_message_list("Received", received, preposition="from")
            + self._format_message_list("Sent", sent, preposition="to")
        )

    def _format_message_list(
        self, title: str, messages: Sequence[_ListedMessage], preposition: str
    ) -> str:
        """Return a paragraph with a title and links to the last messages, the newest first."""
        lines = [f"<p><b>{title} ({len(messages)})</b>"]
        for message in reversed(messages[-_MAX_LISTED_MESSAGES:]):
            peer_name = name_device(message.peer, self.session.names).text
            html = escape(f"{message.text} {preposition} {peer_name}")
            lines.append(format_link(str(message.serial), html, self.session.theme.text))
        return "<br>".join(lines)

    def _ask_about_message(self, link: QUrl) -> None:
        serial = int(link.toString())
        self.session.ask(serial)


def _get_stored_source(story: Story, file: str) -> list[str]:
    """Return a story's excerpt of a file, after blank lines that keep its line numbers right."""
    for excerpt in story.sources:
        if excerpt.file == file:
            blank_lines = [""] * (excerpt.first - 1)
            return blank_lines + list(excerpt.lines)
    return []
