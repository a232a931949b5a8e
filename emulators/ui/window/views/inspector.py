"""The side pane with the details of one device: its state, its messages and its code."""

from __future__ import annotations

from collections.abc import Sequence
from html import escape
from pathlib import Path
from typing import NamedTuple

from PyQt6.QtCore import QEvent, Qt
from PyQt6.QtWidgets import QSizePolicy, QSplitter, QWidget

from emulators.engine.inspection.source import cached_source_lines, decode_source_leniently
from emulators.support.base.device_names import capitalize_first, device_name
from emulators.ui.window.model.session import NO_SELECTION, Session
from emulators.ui.window.model.snapshot import Snapshot
from emulators.ui.window.views.code_view import CodeView
from emulators.ui.window.views.paragraph_view import ParagraphView
from emulators.ui.window.views.pictures import fill_splitter
from emulators.ui.window.views.rich_text import format_link
from emulators.ui.window.views.state_view import StateView
from emulators.ui.window.widgets.containers import CARD_PADDING, TextTabs
from emulators.ui.window.widgets.qt_helpers import affects_text_layout, describe_widget
from emulators.views.visualization.description import NOBODY, Place
from emulators.views.visualization.failure.wording import find_raising_device
from emulators.views.visualization.sentences import name_device
from emulators.views.visualization.story import Story

_MAX_LISTED_MESSAGES = 200
_MIN_RESULTS_COLUMNS = 40
_FIRST_TAB = 0
_SIDE_MARGIN = 4

# The ratio in which the code and the state share the height.
CODE_SHARE = 2
STATE_SHARE = 1


class _ListedMessage(NamedTuple):
    """A message in a device's list. `peer` is the device at its other end."""

    serial: int
    text: str
    peer: int | None


class Inspector(QSplitter):
    """Shows the details of the selected device, or else of the one that has acted last.

    At the end of the run a wide pane shows the results, until a device is selected. At an
    exception or a `todo` it shows that line. The code is above the state, unless it is
    hidden.
    """

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(Qt.Orientation.Vertical, parent)
        self.session = session
        self.state = StateView()
        self.code = CodeView()
        self.messages = ParagraphView(
            "Messages", "Messages in transit to the device, received by it and sent by it"
        )
        self.messages.describe_link = lambda target: "Click to ask why"

        self.tabs = TextTabs()
        describe_widget(self.tabs, "Details of the device", "Its state and its messages")
        self.tabs.addTab(self.state, "State")
        self.tabs.addTab(self.messages, "Messages")
        self.code_tab = TextTabs()
        describe_widget(self.code_tab, "Current line", "The file and the line of the device")
        self.code_tab.addTab(self.code, "Code")

        for tabs in (self.code_tab, self.tabs):
            tabs.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        fill_splitter(self, {self.code_tab: CODE_SHARE, self.tabs: STATE_SHARE})
        self.setContentsMargins(_SIDE_MARGIN, 0, _SIDE_MARGIN, 0)
        self.code_tab.setVisible(session.shows_code)

        self.state.asked.connect(session.ask)
        self.messages.anchorClicked.connect(lambda link: session.ask(int(link.toString())))
        self.tabs.currentChanged.connect(self.refresh)
        session.code_toggled.connect(self._on_code_toggled)
        session.moved.connect(self.refresh)
        session.device_selected.connect(self.refresh)
        session.theme_changed.connect(self.refresh)

    @property
    def width_for_code(self) -> int:
        """The width of a card in which the code has its usual number of columns."""
        return self.code.measure_min_width(self.session.theme) + 2 * (_SIDE_MARGIN + CARD_PADDING)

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
        results = None if is_error else self._find_results(snapshot)
        title = self._format_state_title(device.index) if results is None else "Results"
        self.tabs.setTabText(_FIRST_TAB, title)

        if self.tabs.currentWidget() is self.messages:
            self.messages.show_html(self._format_messages(device.index))
        elif results is not None:
            self.state.show_html(f"<pre style='white-space:pre-wrap'>{escape(results)}</pre>")
        else:
            self.state.show_state(device, session.theme, session.names)
        if session.shows_code:
            shows_todo = not is_error and session.selected_device == NO_SELECTION
            todo_place = snapshot.todo_place if shows_todo else None
            self._show_code(snapshot, todo_place or device.place)

    def _find_results(self, snapshot: Snapshot) -> str | None:
        """Return the results that an ended run has printed, unless a device is selected."""
        if not snapshot.ended or self.session.selected_device != NO_SELECTION:
            return None
        if self.width() < self.fontMetrics().horizontalAdvance("0" * _MIN_RESULTS_COLUMNS):
            return None  # Their lines would wrap several times. The list "Output" has them too.
        _, heading, results = snapshot.output.rpartition("Results\n")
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
            self.code.forget_sources()
        self.code_tab.setVisible(shows_code)
        self.refresh()

    def _show_code(self, snapshot: Snapshot, location: Place | None) -> None:
        story = self.session.story
        program = snapshot.program
        if location is None:
            title = "Code" if program is None else program.file.name
            source = [] if program is None else _get_loaded_source(snapshot, program.file)
        else:
            title = f"{location.file}, line {location.line}"
            if story is None:
                source = _get_loaded_source(snapshot, Path(snapshot.files[location.file]))
            else:
                source = _get_stored_source(story, location.file)
        self.code_tab.setTabText(_FIRST_TAB, title)
        self.code.fit_font(self.session.theme)
        line_number = None if location is None else location.line
        if line_number is None and snapshot.position == 0:
            for number, line in enumerate(source, start=1):
                if line.startswith(f"class {snapshot.title}("):
                    line_number = number
                    break
            else:  # The file imports the algorithm, and is about something else.
                source = []
        self.code.show_source(source, line_number, self.session.theme)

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


def _get_loaded_source(snapshot: Snapshot, file: Path) -> list[str]:
    """Return the lines of a file as the run has loaded it, even if it has been edited since."""
    if snapshot.program is None or file not in snapshot.program.contents:
        return cached_source_lines(str(file))
    return decode_source_leniently(snapshot.program.contents[file]).rstrip().split("\n")


def _get_stored_source(story: Story, file: str) -> list[str]:
    """Return a story's excerpt of a file, after blank lines that keep its line numbers right."""
    for excerpt in story.sources:
        if excerpt.file == file:
            blank_lines = [""] * (excerpt.first - 1)
            return blank_lines + list(excerpt.lines)
    return []
