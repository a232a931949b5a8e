"""Footer of the window: the buttons and the slider by which one moves through a run."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from PyQt6.QtCore import QEvent, Qt, QTimer
from PyQt6.QtGui import QAction, QFont, QPainter, QPaintEvent
from PyQt6.QtWidgets import (
    QApplication,
    QGraphicsOpacityEffect,
    QHBoxLayout,
    QMenu,
    QVBoxLayout,
    QWidget,
)

from emulators.visualization.description import NOBODY, Step
from emulators.visualization.failure.failures import DEADLOCK
from emulators.visualization.sentences import named
from emulators.visualization.step_filter import StepFilter
from emulators.window.actions import Actions
from emulators.window.model.playback import IN_STEPS, IN_TIME
from emulators.window.model.session import Session
from emulators.window.model.snapshot import Snapshot
from emulators.window.views.condition_field import ConditionField
from emulators.window.views.timeline import TimelineRow
from emulators.window.widgets.basic import FlatButton, changes_room
from emulators.window.widgets.theme import MARGIN, as_tooltip, color, short, sized

_MOST_OFFERED = 30
"""Devices in the menu of the filter; any other can be selected first."""
_LEAST_WIDTH, _GAP = 720, 6
_LEAST_TYPE = 14
"""Pixels of the letters on the buttons, which only the one at the keyboard reads."""
_FOR_SLIDER = 0.55
"""Share of the width that the slider keeps, with the number of the step."""
_BUTTONS = {
    "back": "◀",
    "step": "Next",
    "single": "One step",
    "change": "Next change",
    "round": "Next round",
    "run": "▶ Play",
    "why": "Why?",
    "avoid": "A run without the violation (W)",
    "partition": "Partition…",
    "undo": "Undo",
    "bookmark": "★ Bookmark",
    "picture": "Export ▾",
}
_CLIENTS = (
    ("Clients: automatic ▾", "Automatic"),
    ("Clients: by hand ▾", "By hand: the run waits for you"),
)
_ENDINGS = (
    ("At the end: stop ▾", "Stop and check the run"),
    ("At the end: wait ▾", "Wait for you: the run is live"),
)
"""Button and menu entry for a usual and a live run: with clients, and where there are none."""
_LINGERING = 1200
"""Milliseconds for which the buttons of a presentation stay after the mouse has left."""
_ORDER = (
    *("avoid", "back", "step", "single", "change", "round", "run", "speed", "why"),
    *("partition", "clients", "undo", "filter", "until", "bookmark", "picture", "side"),
)
_BESIDE_SLIDER = ("until", "filter", "round", "why")
"""The parts that stand beside the slider where the row is full, the first to go there first."""
_LEAST_NEEDED = ("change", "picture", "side", "bookmark", "undo", "partition", "speed", "clients")


def _choice(menu: QMenu, text: str, is_chosen: bool, choose: Callable[[], object]) -> None:
    """Add one of several choices to a menu."""
    action = QAction(text.replace("&", "&&"), menu)
    action.setCheckable(True)
    action.setChecked(is_chosen)
    action.triggered.connect(lambda is_checked: choose())
    menu.addAction(action)


class FilterMenu(QMenu):
    """Menu that chooses the steps: whole broadcasts, one device, one class of messages."""

    def __init__(self, session: Session, broadcasts: QAction, parent: QWidget) -> None:
        super().__init__("Which steps", parent)
        self._session = session
        self.types: set[str] = set()
        self.devices, self.classes = (
            QMenu("Only one device", self),
            QMenu("Only one message class", self),
        )
        self.addAction(broadcasts)
        self.addMenu(self.devices)
        self.addMenu(self.classes)
        self.addAction("All steps", lambda: session.set_filter(StepFilter()))
        self.aboutToShow.connect(self.fill)

    def fill(self) -> None:
        """Offer the devices, and the classes of messages that were seen so far."""
        session, stops = self._session, self._session.step_filter
        count = 0 if session.snapshot is None else len(session.snapshot.devices)
        indices = {*range(min(count, _MOST_OFFERED)), session.selected_device, stops.device}
        devices = {
            named(index, session.names).text: stops._replace(device=index)
            for index in sorted(indices - {NOBODY})
        }
        classes = {name: stops._replace(type=name) for name in sorted(self.types)}
        self._offer(self.devices, {"all devices": stops._replace(device=NOBODY), **devices})
        self._offer(self.classes, {"all classes": stops._replace(type=""), **classes})

    def _offer(self, menu: QMenu, choices: dict[str, StepFilter]) -> None:
        menu.clear()
        for text, stops in choices.items():
            is_chosen = stops == self._session.step_filter
            _choice(menu, text, is_chosen, partial(self._session.set_filter, stops))

    @property
    def summary(self) -> str:
        """What is chosen, in a few words."""
        stops = self._session.step_filter
        device = "" if stops.device == NOBODY else named(stops.device, self._session.names).text
        only = ", ".join(short(text, 24) for text in (device, stops.type) if text)
        parts = ["Broadcast as one" * stops.broadcasts, only and f"Only {only}"]
        return " · ".join(filter(None, parts)) or "All steps"


class Footer(QWidget):
    """Lines at the bottom: the timeline, and the buttons to move, to act and to present.

    What the row has no room for stands beside the slider. In a narrow window what is needed least
    is left out; menus and keys have all of it. In a presentation the buttons keep their room,
    but are seen only while the mouse is near.
    """

    def __init__(self, session: Session, actions: Actions, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.session, self._actions = session, actions
        self.buttons = {name: self._button(name, text) for name, text in _BUTTONS.items()}
        self.buttons["step"].is_strong = True
        self.side = self._button("side", "▾ State and code")
        self.filter_menu = FilterMenu(session, actions["broadcasts"], self)
        self.filter = FlatButton("All steps ▾", "Choose which steps the run stops at", self)
        self.filter.setMenu(self.filter_menu)
        self.speed = self._chooser("Speed", "Playback speed", self._offer_speeds)
        self.clients = self._chooser("Clients", actions["clients"].toolTip(), self._offer_clients)
        self.timeline = TimelineRow(session, self)
        self.slider, self.label = self.timeline.slider, self.timeline.label
        self.until = ConditionField("Run until", session)
        self.is_folded = False
        self._lingering = QTimer(self)
        self._lingering.setInterval(_LINGERING)
        self._lingering.timeout.connect(self._fold_if_left)
        self._is_asking = False
        self._fitted: object = None
        self._parts: dict[str, QWidget] = {**self.buttons, "side": self.side, "until": self.until}
        self._parts |= {"speed": self.speed, "clients": self.clients, "filter": self.filter}
        self._upper, self._lower = QHBoxLayout(), QHBoxLayout()
        self._upper.addWidget(self.timeline, 1)
        layout = QVBoxLayout(self)
        layout.setContentsMargins(MARGIN, 0, MARGIN, 6)
        layout.setSpacing(4)
        for row in (self._upper, self._lower):
            row.setSpacing(_GAP)
            layout.addLayout(row)
        self.setMinimumWidth(_LEAST_WIDTH)
        self._connect()
        self._on_speed()
        self.clients.setText(_CLIENTS[False][0])
        if session.story is not None:
            self.filter_menu.types |= {row.type for row in session.story.rows} - {""}

    def _chooser(self, name: str, tip: str, offer: Callable[[QMenu], None]) -> FlatButton:
        """Return a button with a menu, which is filled whenever it is opened."""
        made, menu = FlatButton(name, tip, self), QMenu(name, self)
        made.setAccessibleName(name)
        made.setMenu(menu)
        menu.aboutToShow.connect(menu.clear)
        menu.aboutToShow.connect(lambda: menu.setFont(made.font()))
        menu.aboutToShow.connect(lambda: offer(menu))
        return made

    def _offer_speeds(self, menu: QMenu) -> None:
        playback = self.session.playback
        for speed in IN_TIME * playback.has_clock + IN_STEPS:
            if speed == IN_STEPS[0]:
                menu.addSeparator()
            choose = partial(self.session.set_speed, *speed)
            _choice(menu, speed.in_words, speed == playback.speed, choose)

    def _offer_clients(self, menu: QMenu) -> None:
        by_hand = self.session.snapshot is not None and self.session.snapshot.by_hand
        usual, live = (entry for _, entry in self._modes)
        for text, choice in ((usual + " (restarts the run)" * by_hand, False), (live, True)):
            _choice(menu, text, choice == by_hand, partial(self.session.set_clients, choice))

    @property
    def _modes(self) -> tuple[tuple[str, str], ...]:
        snapshot = self.session.snapshot
        return _CLIENTS if snapshot is None or snapshot.has_work else _ENDINGS

    def _button(self, name: str, text: str) -> FlatButton:
        action = self._actions[name]
        made = FlatButton(text, action.toolTip(), self)
        made.setAccessibleName(action.text())
        made.clicked.connect(action.trigger)
        return made

    def _connect(self) -> None:
        session = self.session
        session.playback.speed_changed.connect(self._on_speed)
        self.until.returnPressed.connect(self.run_until)
        self._actions["side"].toggled.connect(
            lambda on: self.side.setText(f"{'▾' if on else '▸'} State and code")
        )
        session.moved.connect(self._on_moved)
        session.opened.connect(lambda config: self.filter_menu.types.clear())
        session.running.connect(
            lambda on: self.buttons["run"].setText("Pause" if on else _BUTTONS["run"])
        )
        session.filter_changed.connect(self._on_filter)
        session.theme_changed.connect(lambda theme: self._fold(session.is_presented))

    def _fold(self, on: bool) -> None:
        """Make the buttons invisible, or show them; those of a presentation fold again."""
        if self.session.is_presented and not on:
            self._lingering.start()
        else:
            self._lingering.stop()
        if on != self.is_folded:
            self.is_folded = on
            for part in self._parts.values():
                effect = QGraphicsOpacityEffect(part) if on else None
                if effect is not None:
                    effect.setOpacity(0)
                part.setGraphicsEffect(effect)
            self.update()

    def _fold_if_left(self) -> None:
        if not (self.underMouse() or self.until.hasFocus() or QApplication.activePopupWidget()):
            self._fold(True)

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint three dots in place of the folded buttons."""
        if self.is_folded:
            with QPainter(self) as painter:
                painter.setPen(color(self.session.theme.muted))
                painter.drawText(self._lower.geometry(), Qt.AlignmentFlag.AlignCenter, "⋯")

    def ask_until(self) -> None:
        """Give the keyboard to the field for a condition."""
        self._is_asking = True
        self._fold(False)
        self._fit()
        self.until.setFocus()
        self._is_asking = False

    def run_until(self) -> None:
        """Run until the typed condition is true, and give the keyboard back to the window."""
        self.until.clearFocus()
        self.session.request("run_until", self.until.text())

    def _on_speed(self) -> None:
        self.speed.setText(f"{self.session.playback.speed.text} ▾")

    def _on_filter(self, stops: StepFilter) -> None:
        self._actions["broadcasts"].setChecked(stops.broadcasts)
        self.filter.is_lit = stops != StepFilter()
        self.filter.setText(f"{self.filter_menu.summary} ▾")
        self._fit()

    def _on_moved(self, snapshot: Snapshot) -> None:
        self.filter_menu.types |= {event.type for event in snapshot.events} - {""}
        self.clients.setText(self._modes[snapshot.by_hand][0])
        self.buttons["avoid"].setText(f"A run without the {_avoidable(snapshot.step)} (W)")
        self.buttons["undo"].setEnabled(bool(snapshot.last_action))
        self.buttons["undo"].setToolTip(
            as_tooltip(f"Undo: {snapshot.last_action or 'nothing so far'}\nCtrl+Z")
        )
        self._fit()

    def event(self, event: QEvent | None) -> bool:
        """Show what there is room for, when the width or the type changes, or the mouse comes."""
        if changes_room(event):
            self._fit()
        elif event is not None and event.type() == QEvent.Type.Enter:
            self._fold(False)
        return super().event(event)

    def _fit(self) -> None:
        """Show the parts that can do something here, as far as there is room."""
        offered = [name for name in _ORDER if self._is_offered(name)]
        needed = {"filter": self.filter.is_lit, "until": self._is_asking or self.until.hasFocus()}
        texts = self.filter.text(), self.buttons["avoid"].text()
        state = offered, needed, texts, self.width(), QFont(self.font())
        if state == self._fitted:
            return
        self._fitted, room = state, self.width() - 2 * MARGIN + _GAP
        passing = [name for name in offered if name == "avoid"]  # takes its room from the slider
        offered = [name for name in offered if name not in passing]
        lower = [name for name in offered if name not in _BESIDE_SLIDER]
        for pixels in range(max(_LEAST_TYPE, self.fontInfo().pixelSize()), _LEAST_TYPE - 1, -1):
            widths = self._use_type(pixels)
            if sum(widths[name] for name in lower) <= room:
                break
        lower, upper = [*offered], list[str]()
        for name in (*_BESIDE_SLIDER, *_LEAST_NEEDED):
            if name in lower and sum(widths[name] for name in lower) > room:
                lower.remove(name)
                upper += [name] * (name in _BESIDE_SLIDER)
        for name in ("round", "filter", "until", "why"):
            is_full = sum(widths[name] for name in upper) > (1 - _FOR_SLIDER) * room
            if is_full and name in upper and not needed.get(name):
                upper.remove(name)
        self._arrange(passing + upper, lower)

    def _is_offered(self, name: str) -> bool:
        snapshot = self.session.snapshot
        if name == "avoid":
            is_of_use = snapshot is not None and bool(_avoidable(snapshot.step))
        else:
            is_of_use = name != "round" or (snapshot is not None and snapshot.synchronous)
        return is_of_use and (name in ("speed", "filter") or self._actions[name].isVisible())

    def _use_type(self, pixels: int) -> dict[str, int]:
        """Give all parts letters of a size; return their widths, which no change of text alters."""
        widest = {"run": _BUTTONS["run"], "speed": "0.05× ▾", "clients": _CLIENTS[False][0]}
        widths = {}
        for name, part in self._parts.items():
            part.setFont(sized(self.font(), pixels))
            text = widest.get(name) or (part.text() if isinstance(part, FlatButton) else "")
            letters = part.fontMetrics().horizontalAdvance(text or "Run until… ✕")
            width = round(max(letters * (1.15 if name == "step" else 1), 1.4 * pixels) + pixels)
            part.setFixedWidth(width)
            widths[name] = width + _GAP
        return widths

    def _arrange(self, upper: list[str], lower: list[str]) -> None:
        """Put parts beside the slider and into the row, and hide the others."""
        while self._lower.count():
            self._lower.takeAt(0)
        for name in _ORDER:
            part = self._parts[name]
            self._upper.removeWidget(part)
            if name in ("partition", "filter"):
                self._lower.addStretch()
            if name in upper:
                self._upper.addWidget(part, 0, Qt.AlignmentFlag.AlignBottom)
            elif name in lower:
                self._lower.addWidget(part)
            part.setVisible(name in upper or name in lower)


def _avoidable(step: Step) -> str:
    """Return what a step shows that another run may be without, or an empty text."""
    if not step.is_focused:
        return ""
    if step.failure is not None and step.failure.title == DEADLOCK:
        return "deadlock"
    return "violation" * any(light.holds is False for light in step.lights)
