"""Footer of the window: the buttons and the slider by which one moves through a run."""

from __future__ import annotations

from functools import partial

from PyQt6.QtCore import QEvent, Qt
from PyQt6.QtGui import QAction
from PyQt6.QtWidgets import (
    QComboBox,
    QCompleter,
    QHBoxLayout,
    QMenu,
    QVBoxLayout,
    QWidget,
)

from emulators.picture.description import NOBODY, Step
from emulators.picture.failure.failures import DEADLOCK
from emulators.picture.sentences import named
from emulators.picture.step_filter import StepFilter
from emulators.window.actions import Actions
from emulators.window.model.session import Session
from emulators.window.model.snapshot import Snapshot
from emulators.window.views.panels import condition_field
from emulators.window.views.timeline import TimelineRow
from emulators.window.widgets.basic import FlatButton, changes_room, describe_widget
from emulators.window.widgets.theme import MARGIN, short

_SPEEDS = (0.5, 1.0, 2.0, 4.0, 8.0, 15.0, 30.0, 100.0, 300.0, 0.0)
_MOST_OFFERED = 30
"""Devices in the menu of the filter; any other can be selected first."""
_LEAST_WIDTH, _GAP = 720, 8
_BUTTONS = {
    "back": "◀",
    "step": "Next",
    "single": "One step",
    "change": "Next change",
    "round": "Next round",
    "run": "Run",
    "why": "Why?",
    "avoid": "A run without it (W)",
    "bookmark": "★ Bookmark",
    "picture": "Export ▾",
}


class FilterMenu(QMenu):
    """Menu that chooses the steps: whole broadcasts, one device, one class of messages."""

    def __init__(self, session: Session, broadcasts: QAction, parent: QWidget) -> None:
        super().__init__("Which steps", parent)
        self._session = session
        self.types: set[str] = set()
        self.devices, self.classes = (
            QMenu("Only one device", self),
            QMenu("Only one class of messages", self),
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
            action = QAction(text.replace("&", "&&"), menu)
            action.setCheckable(True)
            action.setChecked(stops == self._session.step_filter)
            action.triggered.connect(partial(self._choose, stops))
            menu.addAction(action)

    def _choose(self, stops: StepFilter, is_checked: bool) -> None:
        self._session.set_filter(stops)

    @property
    def summary(self) -> str:
        """What is chosen, in a few words."""
        stops = self._session.step_filter
        device = "" if stops.device == NOBODY else named(stops.device, self._session.names).text
        only = ", ".join(short(text, 24) for text in (device, stops.type) if text)
        parts = ["Broadcast as one" * stops.broadcasts, only and f"Only {only}"]
        return " · ".join(filter(None, parts)) or "All steps"


class Footer(QWidget):
    """Lines at the bottom: the timeline, and buttons to move, the filter and a condition.

    Where room is scarce, what is needed least is left out; menus and keys have all of it.
    """

    def __init__(self, session: Session, actions: Actions, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.session, self._actions = session, actions
        self.buttons = {name: self._button(name, text) for name, text in _BUTTONS.items()}
        self.buttons["step"].is_strong = True
        self.side = self._button("side", "▾ State and code")
        self.filter_menu = FilterMenu(session, actions["broadcasts"], self)
        self.filter = FlatButton("All steps ▾", "Choose at which steps the run stops", self)
        self.filter.setMenu(self.filter_menu)
        self.timeline = TimelineRow(session, self)
        self.slider, self.label = self.timeline.slider, self.timeline.label
        self.speed = QComboBox(self)
        for speed in _SPEEDS:
            self.speed.addItem(f"{speed:g} / s" if speed else "fastest", speed)
        self.speed.setCurrentIndex(_SPEEDS.index(session.speed))
        describe_widget(self.speed, "Speed", "How many steps in a second while running")
        self.speed.setToolTip("Steps in a second while running")
        self.speed.setFocusPolicy(Qt.FocusPolicy.ClickFocus)
        self.until = condition_field("Run until")
        self._is_asking = False
        self._parts: list[QWidget] = [*self.buttons.values(), self.speed]
        self._parts += [self.filter, self.until, self.side]
        row = QHBoxLayout()
        row.setSpacing(_GAP)
        for part in self._parts:
            row.addWidget(part)
        row.insertStretch(self._parts.index(self.filter))
        layout = QVBoxLayout(self)
        layout.setContentsMargins(MARGIN, 0, MARGIN, 6)
        layout.setSpacing(2)
        layout.addWidget(self.timeline)
        layout.addLayout(row)
        self.setMinimumWidth(_LEAST_WIDTH)
        self._connect()
        if session.story is not None:
            self._offer_types({row.type for row in session.story.rows})

    def _button(self, name: str, text: str) -> FlatButton:
        action = self._actions[name]
        made = FlatButton(text, action.toolTip(), self)
        made.setAccessibleName(action.text())
        made.clicked.connect(action.trigger)
        return made

    def _connect(self) -> None:
        session = self.session
        self.speed.activated.connect(lambda index: session.set_speed(_SPEEDS[index]))
        self.until.returnPressed.connect(self.run_until)
        self._actions["side"].toggled.connect(
            lambda on: self.side.setText(f"{'▾' if on else '▸'} State and code")
        )
        session.moved.connect(self._on_moved)
        session.opened.connect(lambda config: self.filter_menu.types.clear())
        session.running.connect(lambda on: self.buttons["run"].setText("Pause" if on else "Run"))
        session.filter_changed.connect(self._on_filter)

    def ask_until(self) -> None:
        """Give the keyboard to the field for a condition."""
        self._is_asking = True
        self._fit()
        self.until.setFocus()
        self._is_asking = False

    def run_until(self) -> None:
        """Run until the typed condition is true, and give the keyboard back to the window."""
        self.until.clearFocus()
        self.session.request("run_until", self.until.text())

    def _on_filter(self, stops: StepFilter) -> None:
        self._actions["broadcasts"].setChecked(stops.broadcasts)
        self.filter.is_lit = stops != StepFilter()
        self.filter.setText(f"{self.filter_menu.summary} ▾")
        self._fit()

    def _offer_types(self, types: set[str]) -> None:
        known = self.filter_menu.types
        if not types - {""} <= known:
            known |= types - {""}
            self.until.setCompleter(QCompleter(sorted(known), self))

    def _on_moved(self, snapshot: Snapshot) -> None:
        self._offer_types({event.type for event in snapshot.events})
        self._fit()

    def event(self, event: QEvent | None) -> bool:
        """Show what there is room for, when the width or the type changes."""
        if changes_room(event):
            self._fit()
        return super().event(event)

    def _fit(self) -> None:
        """Show the parts that can do something here, as far as there is room."""
        snapshot, buttons = self.session.snapshot, self.buttons
        is_failure = snapshot is not None and snapshot.step.is_focused
        named_parts: dict[str, QWidget] = {**buttons, "until": self.until, "side": self.side}
        hidden = {part for name, part in named_parts.items() if not self._actions[name].isVisible()}
        if snapshot is None or not _can_be_avoided(snapshot.step):
            hidden.add(buttons["avoid"])
        if is_failure or snapshot is None or not snapshot.synchronous:
            hidden.add(buttons["round"])
        needless: list[QWidget] = [self.until, self.speed, buttons["round"], self.filter]
        needless += [buttons["change"], buttons["picture"], self.side, buttons["bookmark"]]
        needless += [buttons["run"], buttons["avoid"], buttons["why"]]
        needed: dict[QWidget, bool] = {
            self.filter: self.filter.is_lit,
            self.until: self._is_asking or self.until.hasFocus(),
        }
        self.until.setFixedWidth(
            self.fontMetrics().horizontalAdvance(self.until.placeholderText()) + 16
        )
        widths = {
            part: part.sizeHint().width() + _GAP for part in self._parts if part not in hidden
        }
        if self.until in widths:
            widths[self.until] = self.until.width() + _GAP
        for part in needless:
            if sum(widths.values()) > self.width() - 2 * MARGIN and not needed.get(part):
                widths.pop(part, None)
        for part in self._parts:
            part.setVisible(part in widths)


def _can_be_avoided(step: Step) -> bool:
    """Return whether a step shows a violation or a deadlock, for which another run is sought."""
    is_violated = any(light.holds is False for light in step.lights)
    is_stuck = step.failure is not None and step.failure.title == DEADLOCK
    return step.is_focused and (is_violated or is_stuck)
