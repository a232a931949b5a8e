"""Details below the diagrams: state, messages and code of a device."""

from __future__ import annotations

import html

from PyQt6.QtCore import QEvent
from PyQt6.QtWidgets import QHBoxLayout, QSizePolicy, QWidget

from emulators.visualization.description import NOBODY
from emulators.visualization.failure.wording import raiser_of
from emulators.visualization.sentences import named
from emulators.window.model.session import NONE, Session
from emulators.window.views.state_view import CodeView, Lines, StateView, link, monospaced
from emulators.window.widgets.basic import TextTabs, changes_room

_MOST_MESSAGES = 200
_FOR_BOTH = 50
"""Width, in sizes of the letters, that has room for the state beside the line of an exception."""
_RESULTS = "Results\n"


class Inspector(QWidget):
    """Panel with details of the selected device, or of the last one that sent or received.

    At the end of the run it shows the results, until a device is selected. At an exception it
    shows the line that has raised it; in a narrow panel that takes the room of the state.
    """

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.session = session
        self.state, self.code = StateView(), CodeView()
        self.messages = Lines(
            "Messages", "Messages in transit to the device, received by it and sent by it"
        )
        self.state.asked.connect(session.ask)
        self.messages.anchorClicked.connect(lambda target: session.ask(int(target.toString())))
        self.messages.tip_of = lambda target: "Click to ask why"
        self.tabs, self.code_tab = TextTabs(), TextTabs()
        self.tabs.addTab(self.state, "State")
        self.tabs.addTab(self.messages, "Messages")
        self.tabs.currentChanged.connect(lambda index: self.refresh())
        self.code_tab.addTab(self.code, "Code")
        layout = QHBoxLayout(self)
        layout.setContentsMargins(4, 0, 4, 0)
        layout.setSpacing(8)
        for tabs, share in ((self.tabs, 9), (self.code_tab, 10)):
            tabs.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
            layout.addWidget(tabs, share)
        for signal in (session.moved, session.device_selected, session.theme_changed):
            signal.connect(lambda value: self.refresh())

    @property
    def index(self) -> int:
        """Index of the device that is shown: the selected, the failed or the last acting one."""
        session = self.session
        if session.selected_device != NONE:
            return session.selected_device
        if session.snapshot is not None and (raiser := raiser_of(session.snapshot.step)) != NOBODY:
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
        snapshot, device = session.snapshot, session.device(self.index)
        if device is None or snapshot is None or not self.isVisible():
            return
        results = snapshot.ended and session.selected_device == NONE and _RESULTS in snapshot.output
        is_error = device.index == raiser_of(snapshot.step)
        results = results and not is_error
        self.tabs.setVisible(
            not is_error or self.width() >= _FOR_BOTH * self.fontInfo().pixelSize()
        )
        name = device.name or f"device {device.index}"
        self.tabs.setTabText(0, "Results" if results else f"State of {name}")
        place = None if results else device.place
        self.code_tab.setVisible(place is not None)
        if self.tabs.currentWidget() is self.messages:
            self.messages.show_html(self._messages_as_html(device.index))
        elif results:
            text = html.escape(snapshot.output.rpartition(_RESULTS)[2])
            self.state.show_html(f"<pre style='white-space:pre-wrap'>{text}</pre>")
        else:
            self.state.show_state(device, theme)
        if place is not None:
            self.code_tab.setTabText(0, f"{place.file}, line {place.line}")
            self.code.setFont(monospaced(self.font()))
            self.code.show_code(snapshot.files[place.file], place.line, theme)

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
                + link(str(serial), html.escape(f"{text} {way} {named(other, names).text}"), ink)
                for serial, text, way, other in messages[: -_MOST_MESSAGES - 1 : -1]
            )
            for title, messages in found.items()
        )
