"""Panels around the diagrams: lists of devices, messages and events, and the line to move by."""

from __future__ import annotations

from PyQt6.QtCore import QModelIndex, Qt
from PyQt6.QtGui import QAction, QColor, QFont, QPainter, QPaintEvent
from PyQt6.QtWidgets import (
    QComboBox,
    QCompleter,
    QHBoxLayout,
    QLabel,
    QListWidget,
    QPushButton,
    QSlider,
    QTabWidget,
    QTextBrowser,
    QVBoxLayout,
    QWidget,
)

from emulators.picture.description import STEPS
from emulators.window.actions import Actions, controls_as_html, device_menu, message_menu
from emulators.window.branch_tree_view import HistoryView
from emulators.window.session import NONE, Session
from emulators.window.snapshot import Snapshot
from emulators.window.tables import DeviceTable, EventView, TransitTable
from emulators.window.theme import palette_with_edges
from emulators.window.widgets import Button, LineEdit, OutputText, TableView, describe_widget


class Panels(QTabWidget):
    """All lists below the diagrams: events, messages in transit, devices, history and more."""

    def __init__(self, session: Session) -> None:
        super().__init__()
        self.session = session
        self.devices = DeviceList(session)
        self.transit = TransitList(session)
        self.events = EventView(session)
        self.history = HistoryView(session)
        self.output = OutputView(session)
        self.breakpoints = BreakpointView(session)
        self.controls = QTextBrowser()
        describe_widget(self.controls, "Keys", "All actions and their keys")
        self.controls.setFrameShape(QTextBrowser.Shape.NoFrame)
        self.setDocumentMode(True)
        self.panels: dict[str, QWidget] = {
            "In transit": self.transit,
            "Events": self.events,
            "Devices": self.devices,
            "History": self.history,
            "Output": self.output,
            "Breakpoints": self.breakpoints,
            "Keys": self.controls,
        }
        for title, panel in self.panels.items():
            self.addTab(panel, title)
        session.theme_changed.connect(lambda theme: self._show_controls())
        self._show_controls()

    def _show_controls(self) -> None:
        self.controls.setHtml(controls_as_html(self.session.theme))


class DeviceList(TableView):
    """Panel with a list of all devices and their states."""

    def __init__(self, session: Session) -> None:
        super().__init__("Devices", "All devices; select one to inspect it")
        self.session = session
        self.table = DeviceTable(session, self)
        self.show_model(self.table, ("Device", "not started", "10000"))
        self.on_select(session.select_device)
        session.device_selected.connect(self._on_selected)
        self.menu_of = lambda row: device_menu(session, self.table.items[row], self)

    def _on_selected(self, index: int) -> None:
        if index == NONE:
            self.setCurrentIndex(QModelIndex())
        elif index != self.currentIndex().row():
            self.setCurrentIndex(self.table.index(index, 0))


class TransitList(TableView):
    """Panel with the messages in transit; Return makes one the next to be received."""

    def __init__(self, session: Session) -> None:
        super().__init__(
            "Messages in transit", "Sent and not received; Return lets one be the next to arrive"
        )
        self.session = session
        self.table = TransitTable(session, self)
        self.show_model(self.table, ("10000", "From", "To", "Ready"))
        self.on_select(self._on_row)
        session.message_selected.connect(self._on_selected)
        self.on_enter(
            lambda index: session.request("act", "pick", self.table.items[index.row()].serial)
        )
        self.menu_of = lambda row: message_menu(session, [self.table.items[row]], self)

    def take_focus(self) -> None:
        """Give the keyboard to the list, and select its first message if none is selected."""
        self.setFocus(Qt.FocusReason.ShortcutFocusReason)
        if not self.selectedIndexes() and self.table.items:
            self.setCurrentIndex(self.table.index(0, 0))

    def _on_row(self, row: int) -> None:
        if row < len(self.table.items):
            self.session.select_message(self.table.items[row].serial)

    def _on_selected(self, serial: int) -> None:
        if not serial:
            self.setCurrentIndex(QModelIndex())
        for row, message in enumerate(self.table.items):
            if message.serial == serial:
                if row != self.currentIndex().row():
                    self.setCurrentIndex(self.table.index(row, 0))
                return


class OutputView(OutputText):
    """Panel with the text that the run has printed."""

    def __init__(self, session: Session) -> None:
        super().__init__("What the run has printed so far")
        self.setFrameShape(OutputText.Shape.NoFrame)
        self.setPlaceholderText("Nothing was printed so far")
        self._text = ""
        session.moved.connect(self._on_moved)

    def _on_moved(self, snapshot: Snapshot) -> None:
        text = snapshot.output
        if text is self._text or text == self._text:
            return
        if self._text and text.startswith(self._text):
            cursor = self.textCursor()
            cursor.movePosition(cursor.MoveOperation.End)
            cursor.insertText(text[len(self._text) :])
        else:
            self.setPlainText(text)
        self._text = text
        bar = self.verticalScrollBar()
        if bar is not None:
            bar.setValue(bar.maximum())


class BreakpointView(QWidget):
    """Panel with the list of breakpoints, and a field to add one."""

    def __init__(self, session: Session) -> None:
        super().__init__()
        self.session = session
        self.list = QListWidget(self)
        describe_widget(self.list, "Breakpoints", "Conditions at which running stops")
        self.list.setFrameShape(QListWidget.Shape.NoFrame)
        self.setFocusProxy(self.list)
        self.field = condition_field("Stop whenever this becomes true")
        self.field.returnPressed.connect(self.add)
        self.button = Button("Remove", self)
        self.button.setToolTip("Do not stop at the selected condition any more")
        self.button.clicked.connect(self.remove)
        line = QHBoxLayout()
        line.addWidget(self.field, 1)
        line.addWidget(self.button)
        layout = QVBoxLayout(self)
        layout.setContentsMargins(4, 4, 4, 4)
        layout.addLayout(line)
        layout.addWidget(self.list, 1)
        session.breakpoints_changed.connect(self._on_changed)

    def _on_changed(self, texts: tuple[str, ...]) -> None:
        self.list.clear()
        self.list.addItems(texts)

    def add(self) -> None:
        """Add the typed condition as a breakpoint."""
        self.session.request("add_breakpoint", self.field.text().strip())

    def remove(self) -> None:
        """Remove the selected breakpoint."""
        item = self.list.currentItem()
        if item is not None:
            self.session.request("remove_breakpoint", item.text())


def condition_field(title: str) -> LineEdit:
    """Return a field for a condition over the run."""
    field = LineEdit()
    field.setPlaceholderText(f"{title}: round 5, Vote …")
    describe_widget(field, title, _CONDITIONS)
    field.setToolTip(f"{title}\n{_CONDITIONS}")
    return field


_CONDITIONS = (
    "A message of a type, a round, or an expression over the devices:\n"
    "Vote  ·  device 3  ·  round 5  ·  time 2.5  ·  failure  ·  device[2].leader == 2\n"
    "any(one.leader == 2 for one in devices)  ·  message.text == 'hello'"
)
_SPEEDS = (0.5, 1.0, 2.0, 4.0, 8.0, 15.0, 30.0, 100.0, 300.0, 0.0)


_REMARKABLE = {"enter": "inside", "crash": "bad", "fail": "bad", "lose": "bad", "partition": "bad"}


_MOST_MARKED = 20_000


class Timeline(QSlider):
    """Slider over the run, with marks where something remarkable has happened."""

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(Qt.Orientation.Horizontal, parent)
        self._session = session

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the slider, and the marks above it."""
        super().paintEvent(event)
        theme, steps, places = self._session.theme, 0, {}
        events = self._session.events
        for row in events if len(events) <= _MOST_MARKED else ():
            steps += row.kind in STEPS
            if row.kind in _REMARKABLE:
                share = steps / max(1, self.maximum())
                places[round(6 + share * (self.width() - 12))] = _REMARKABLE[row.kind]
        with QPainter(self) as painter:
            for x, name in places.items():
                painter.fillRect(x - 1, 0, 3, 5, QColor(getattr(theme, name)))


class Footer(QWidget):
    """Line at the bottom: buttons to move, the position in the run, speed and a condition."""

    def __init__(self, session: Session, actions: Actions, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.session = session
        self.buttons = {
            name: _button(actions[name], text)
            for name, text in (
                ("back", "◀"),
                ("step", "Next"),
                ("round", "Next round"),
                ("run", "Run"),
            )
        }
        self.slider = Timeline(session, self)
        describe_widget(self.slider, "Timeline", "The position in this run; drag it to travel")
        self.slider.setToolTip("Drag through the run")
        self.slider.setPageStep(10)
        self.slider.setMaximum(0)
        self.label = QLabel(self)
        self.speed = QComboBox(self)
        for speed in _SPEEDS:
            self.speed.addItem(f"{speed:g} / s" if speed else "fastest", speed)
        self.speed.setCurrentIndex(_SPEEDS.index(session.speed))
        describe_widget(self.speed, "Speed", "How many steps in a second while running")
        self.speed.setToolTip("Steps in a second while running")
        self.speed.setFocusPolicy(Qt.FocusPolicy.ClickFocus)
        self.until = condition_field("Run until")
        self.until.setCompleter(QCompleter([], self))
        self._types: set[str] = set()
        self._ended = False
        layout = QHBoxLayout(self)
        layout.setContentsMargins(20, 6, 20, 8)
        layout.setSpacing(8)
        for button in self.buttons.values():
            layout.addWidget(button)
        layout.addWidget(self.speed)
        layout.addWidget(self.slider, 3)
        layout.addWidget(self.label)
        layout.addWidget(self.until, 1)
        self.slider.valueChanged.connect(self._on_value)
        self.speed.activated.connect(lambda index: session.set_speed(_SPEEDS[index]))
        self.until.returnPressed.connect(self.run_until)
        session.moved.connect(self._on_moved)
        session.running.connect(lambda on: self.buttons["run"].setText("Pause" if on else "Run"))
        session.theme_changed.connect(lambda theme: self.dress())
        self.dress()

    def dress(self) -> None:
        """Give the button for the next message the strongest color."""
        theme, button = self.session.theme, self.buttons["step"]
        colors, font = button.palette(), QFont()
        colors.setColor(colors.ColorRole.Button, QColor(theme.text))
        colors.setColor(colors.ColorRole.ButtonText, QColor(theme.window))
        button.setPalette(colors)
        colors = palette_with_edges(theme)
        colors.setColor(colors.ColorRole.Highlight, QColor(theme.muted))
        self.slider.setPalette(colors)
        font.setBold(True)
        button.setFont(font)

    def run_until(self) -> None:
        """Run until the typed condition is true, and give the keyboard back to the window."""
        self.until.clearFocus()
        self.session.request("run_until", self.until.text())

    def _on_value(self, value: int) -> None:
        self.session.request("go_to", value)
        self._say(value)

    def _on_moved(self, snapshot: Snapshot) -> None:
        self.buttons["round"].setVisible(snapshot.synchronous)
        seen = {event.type for event in snapshot.events if event.type} - self._types
        if seen:
            self._types |= seen
            self.until.setCompleter(QCompleter(sorted(self._types), self))
        steps = next(one.steps for one in snapshot.branches if one.number == snapshot.branch)
        if self.slider.isSliderDown():
            return
        self.slider.blockSignals(True)
        self.slider.setMaximum(max(steps, snapshot.position))
        self.slider.setValue(snapshot.position)
        self.slider.blockSignals(False)
        self._ended = snapshot.ended
        self._say(snapshot.position)

    def _say(self, position: int) -> None:
        """Say how many steps there are where that is known: after the end, and after going back."""
        known = self._ended or position < self.slider.maximum()
        self.label.setText(f"step {position}" + f" of {self.slider.maximum()}" * known)


def _button(action: QAction, text: str) -> QPushButton:
    """Return a button for an action of the window; it never takes the keyboard."""
    made = QPushButton(text)
    made.setToolTip(action.toolTip())
    made.setAccessibleName(action.text())
    made.setFocusPolicy(Qt.FocusPolicy.NoFocus)
    made.clicked.connect(action.trigger)
    return made
