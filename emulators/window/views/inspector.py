"""Details below the diagrams: state, messages and code of a device."""

from __future__ import annotations

import html

from PyQt6.QtCore import QEvent, QSignalBlocker
from PyQt6.QtWidgets import QHBoxLayout, QSizePolicy, QVBoxLayout, QWidget

from emulators.base.device_names import capitalize_first, device_name
from emulators.visualization.description import NOBODY, Place
from emulators.visualization.failure.wording import find_raising_device
from emulators.visualization.sentences import name_device
from emulators.visualization.story import Story
from emulators.window.model.session import NO_SELECTION, Session
from emulators.window.views.code_view import CodeView, HiddenCode, hidden_code_note
from emulators.window.views.paragraph_view import ParagraphView
from emulators.window.views.rich_text import format_link, make_monospace_font
from emulators.window.views.state_view import StateView
from emulators.window.widgets.basic import TextTabs, changes_room, describe_widget

_MOST_MESSAGES = 200
_WIDTH_FOR_BOTH = 38
"""The width, in sizes of the letters, that has room for the state beside the code."""
_WIDTH_FOR_BOTH_AT_ERROR = 50
_RESULTS = "Results\n"
_STATE_SHARE = 9
_CODE_SHARE = 11
_HIDDEN_CODE_SHARE = 5


class Inspector(QWidget):
    """Panel with details of the selected device, or of the last one that sent or received.

    At the end of the run it shows the results, until a device is selected. At an exception it
    shows the line that has raised it. In a narrow panel, the code is a tab beside the state.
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
        self.state.asked.connect(session.ask)
        self.messages.anchorClicked.connect(lambda target: session.ask(int(target.toString())))
        self.messages.describe_link = lambda target: "Click to ask why"
        self._code_page = QWidget()
        page_layout = QVBoxLayout(self._code_page)
        page_layout.setContentsMargins(0, 0, 0, 0)
        page_layout.addWidget(self.code)
        page_layout.addWidget(self.hidden_code)
        self.tabs = TextTabs()
        self.code_tab = TextTabs()
        describe_widget(self.tabs, "Details of the device", "Its state, its messages and its code")
        describe_widget(self.code_tab, "Current line", "The file and the line of the device")
        self.tabs.addTab(self.state, "State")
        self.tabs.addTab(self.messages, "Messages")
        self.code_tab.addTab(self._code_page, "Code")
        self._layout = QHBoxLayout(self)
        self._layout.setContentsMargins(4, 0, 4, 0)
        self._layout.setSpacing(8)
        for tabs, share in ((self.tabs, _STATE_SHARE), (self.code_tab, _CODE_SHARE)):
            tabs.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
            self._layout.addWidget(tabs, share)
        self._code_reason = ""  # why the tab of the code was last brought to the front
        self.tabs.currentChanged.connect(lambda index: self.refresh())
        session.code_toggled.connect(self._on_code_toggled)
        for signal in (session.moved, session.device_selected, session.theme_changed):
            signal.connect(lambda value: self.refresh())

    @property
    def index(self) -> int:
        """Index of the device that is shown: the selected, the failed or the last acting one."""
        session = self.session
        if session.selected_device != NO_SELECTION:
            return session.selected_device
        if (
            session.snapshot is not None
            and (raiser := find_raising_device(session.snapshot.step)) != NOBODY
        ):
            return raiser
        if session.snapshot is not None and session.snapshot.step.actor != NOBODY:
            return session.snapshot.step.actor
        return next((row.device for row in reversed(session.events) if row.device is not None), 0)

    def event(self, event: QEvent | None) -> bool:
        """Adapt the texts to another size of the panel or of its type."""
        result = super().event(event)
        if changes_room(event):
            self.refresh()
        return result

    def refresh(self) -> None:
        """Show the present state of the device."""
        session, theme = self.session, self.session.theme
        snapshot, device = session.snapshot, session.get_device(self.index)
        if device is None or snapshot is None or not self.isVisible():
            return
        is_error = device.index == find_raising_device(snapshot.step)
        has_results = (
            snapshot.ended
            and session.selected_device == NO_SELECTION
            and _RESULTS in snapshot.output
        )
        shows_results = has_results and not is_error
        place = None if shows_results else device.place
        self._arrange_code(has_code=place is not None, is_error=is_error)
        self.tabs.setTabText(0, "Results" if shows_results else self._state_title(device.index))
        if self.tabs.currentWidget() is self.messages:
            self.messages.show_html(self._messages_as_html(device.index))
        elif shows_results:
            text = html.escape(snapshot.output.rpartition(_RESULTS)[2])
            self.state.show_html(f"<pre style='white-space:pre-wrap'>{text}</pre>")
        else:
            self.state.show_state(device, theme, session.names)
        self._show_code(place)

    def _on_code_toggled(self, on: bool) -> None:
        if not on:
            self.code.show_html("")  # even if the panel is not visible now
        self.refresh()

    def _arrange_code(self, has_code: bool, is_error: bool) -> None:
        """Put the code beside the state if there is room, or else into a tab of its own."""
        shows_code = self.session.shows_code
        needed = _WIDTH_FOR_BOTH_AT_ERROR if is_error and shows_code else _WIDTH_FOR_BOTH
        is_narrow = self.width() < needed * self.fontInfo().pixelSize()
        owner = self.tabs if is_narrow else self.code_tab
        wants_front = is_narrow and shows_code and has_code
        with QSignalBlocker(self.tabs):
            if owner.indexOf(self._code_page) < 0:
                owner.addTab(self._code_page, "Code")  # this takes it away from the other tabs
            # The user's choice of a tab stays until there is a new reason to show the code.
            reason = ("error" if is_error else "asked") if wants_front else self._code_reason
            if wants_front and reason != self._code_reason:
                self.tabs.setCurrentWidget(self._code_page)
        self._code_reason = reason if is_narrow and shows_code else ""
        self.code_tab.setVisible(has_code and not is_narrow)
        self._layout.setStretch(1, _CODE_SHARE if shows_code else _HIDDEN_CODE_SHARE)
        self._layout.activate()  # the title and the code depend on their widths

    def _state_title(self, index: int) -> str:
        """Return "State of server 0", or only "Server 0" if the tabs have no room for more."""
        name = device_name(index, self.session.names)
        title = f"State of {name}"
        metrics = self.tabs.fontMetrics()
        others = [self.tabs.tabText(tab) for tab in range(1, self.tabs.count())]
        needed = sum(
            metrics.horizontalAdvance(text) + metrics.height() for text in [title, *others]
        )
        return title if needed <= self.tabs.width() else capitalize_first(name)

    def _show_code(self, place: Place | None) -> None:
        session = self.session
        self.hidden_code.note.setText(hidden_code_note(session))
        self.hidden_code.setVisible(not session.shows_code)
        self.code.setVisible(session.shows_code)
        if place is None or not session.shows_code:
            self.code_tab.setTabText(0, "Code")
            self.code.show_html("")
            return
        self.code_tab.setTabText(0, f"{place.file}, line {place.line}")
        self.code.setFont(make_monospace_font(self.font()))
        if session.story is not None:
            self.code.show_source(_excerpt_of(session.story, place.file), place.line, session.theme)
        elif session.snapshot is not None:
            self.code.show_code(session.snapshot.files[place.file], place.line, session.theme)

    def _messages_as_html(self, index: int) -> str:
        events, names, ink = self.session.events, self.session.names, self.session.theme.text
        own = [row for row in events if row.device == index]
        found: dict[str, list[tuple[int, str, str, int | None]]] = {
            "In transit to it": [
                (message.serial, message.text, "from", message.source)
                for message in self.session.waiting
                if message.destination == index
            ],
            "Received": [
                (row.message, row.text, "from", row.source) for row in own if row.kind == "receive"
            ],
            "Sent": [
                (row.message, row.text, "to", row.destination) for row in own if row.kind == "send"
            ],
        }
        return "".join(
            f"<p><b>{title} ({len(messages)})</b>"
            + "".join(
                "<br>"
                + format_link(
                    str(serial), html.escape(f"{text} {way} {name_device(other, names).text}"), ink
                )
                for serial, text, way, other in messages[: -_MOST_MESSAGES - 1 : -1]
            )
            for title, messages in found.items()
        )


def _excerpt_of(story: Story, file: str) -> list[str]:
    """Return the lines that a story has of a file, after empty ones for those that it lacks."""
    for excerpt in story.sources:
        if excerpt.file == file:
            return [""] * (excerpt.first - 1) + list(excerpt.lines)
    return []
