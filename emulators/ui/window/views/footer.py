"""The footer of the window: the timeline, a few buttons, and a hint between them."""

from __future__ import annotations

from functools import partial

from PyQt6.QtCore import QEvent, QObject, Qt
from PyQt6.QtGui import QAction, QPalette, QResizeEvent
from PyQt6.QtWidgets import QHBoxLayout, QLabel, QSizePolicy, QVBoxLayout, QWidget

from emulators.ui.window.actions import Actions
from emulators.ui.window.model.session import Session
from emulators.ui.window.model.snapshot import Snapshot
from emulators.ui.window.views.condition_field import ConditionField
from emulators.ui.window.views.open_questions import has_open_question, list_later_captions
from emulators.ui.window.views.timeline import TimelineRow
from emulators.ui.window.widgets.buttons import FlatButton
from emulators.ui.window.widgets.fonts import MIN_LEGIBLE_SIZE, resize_font
from emulators.ui.window.widgets.labels import shorten_label
from emulators.ui.window.widgets.qt_helpers import affects_text_layout
from emulators.ui.window.widgets.theme import MARGIN
from emulators.views.visualization.description import NOBODY, Step
from emulators.views.visualization.failure.failures import DEADLOCK
from emulators.views.visualization.sentences import name_device

Wordings = tuple[str, ...]
"""Several wordings of the same hint, the longest first."""

# The label of each button, by the name of its action.
_LEFT_BUTTONS = {"back": "◀ Back", "step": "Next ▶", "moment": "Next key moment", "run": "Play"}
_RIGHT_BUTTONS = {"why": "Why?", "undo": "Undo", "clients": "Live", "lecture": "Lecture view"}
_CONTINUE_LABEL = "Continue live"
_PAUSE_LABEL = "Pause"
_BUTTON_ROW_WIDTH_IN_EM = 60
_MAX_FILTER_NAME_LENGTH = 24
_BUTTON_KEYS_HINT = ("Shift+Return presses the button; ← and → move on", "Shift+Return presses it")

# These are in pixels.
_BUTTON_SPACING = 6
_ROW_SPACING = 4
_BOTTOM_MARGIN = 8


class Footer(QWidget):
    """The timeline, and below it the buttons.

    While the user types a condition for "Run until", its field replaces the hint and the buttons
    on the right.
    """

    def __init__(self, session: Session, actions: Actions, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.session = session
        self._actions = actions
        self._is_lecture_view = False
        self._busy_wordings: Wordings = ()
        self._is_button_focused = False

        self.timeline = TimelineRow(session, self)
        self.slider = self.timeline.slider
        self.label = self.timeline.label
        self.buttons = self._create_action_buttons()
        self.hint = Hint(self)
        self.until_field = ConditionField("Run until", session)

        self.remote_indicator = QLabel("● remote on", self)
        self.remote_indicator.setForegroundRole(QPalette.ColorRole.BrightText)
        keys = actions.describe_keys("remote")
        self.remote_indicator.setToolTip(
            f"The presenter remote is listening to all keys; {keys} stops it"
        )

        self._lay_out()
        self.until_field.hide()
        self.remote_indicator.hide()
        self._update_visible_buttons()
        self._connect_signals()

    def _create_action_buttons(self) -> dict[str, FlatButton]:
        """Return the buttons by the names of their actions, which they trigger and mirror."""
        buttons = {}
        for name, label in (_LEFT_BUTTONS | _RIGHT_BUTTONS).items():
            action = self._actions[name]
            button = FlatButton(label, "", self)
            button.clicked.connect(action.trigger)
            action.changed.connect(partial(self._mirror_action, button, action))
            self._mirror_action(button, action)
            buttons[name] = button
        buttons["step"].is_primary = True
        buttons["run"].widest_text = _PAUSE_LABEL
        return buttons

    def _mirror_action(self, button: FlatButton, action: QAction) -> None:
        button.setEnabled(action.isEnabled())
        button.setCheckable(action.isCheckable())
        button.setChecked(action.isChecked())
        button.setToolTip(action.toolTip())
        button.setAccessibleName(action.text().replace("&&", "&"))

    def _lay_out(self) -> None:
        button_row = QHBoxLayout()
        button_row.setSpacing(_BUTTON_SPACING)
        for name in _LEFT_BUTTONS:
            button_row.addWidget(self.buttons[name])
        button_row.addWidget(self.hint, stretch=1)
        button_row.addWidget(self.until_field, stretch=1)
        for name in _RIGHT_BUTTONS:
            button_row.addWidget(self.buttons[name])

        slider_row = QHBoxLayout()
        slider_row.addWidget(self.timeline, stretch=1)
        slider_row.addWidget(self.remote_indicator)

        layout = QVBoxLayout(self)
        layout.setContentsMargins(MARGIN, _ROW_SPACING, MARGIN, _BOTTOM_MARGIN)
        layout.setSpacing(_ROW_SPACING)
        layout.addLayout(slider_row)
        layout.addLayout(button_row)

    def _connect_signals(self) -> None:
        session = self.session
        self.until_field.returnPressed.connect(self.run_until)
        self.until_field.installEventFilter(self)
        session.moved.connect(self._update_live_button)
        session.moved.connect(self._update_hint)
        session.moved.connect(self._update_visible_buttons)
        session.filter_changed.connect(self._update_hint)
        session.running.connect(self._update_play_button)
        session.remote_changed.connect(self.remote_indicator.setVisible)
        session.theme_changed.connect(self._update_visible_buttons)

    def show_lecture_view(self, on: bool) -> None:
        """Switch between the lecture view and the full view."""
        self._is_lecture_view = on
        self.timeline.show_lecture_view(on)
        self._update_visible_buttons()
        self._update_hint()

    # -- the buttons

    def _update_visible_buttons(self) -> None:
        """Show the buttons whose actions are available. An audience sees "Why?" at a failure."""
        snapshot = self.session.snapshot
        is_at_failure = snapshot is not None and snapshot.step.is_focused
        has_audience = self._is_lecture_view or self.session.is_presented
        for name, button in self.buttons.items():
            is_left_out = has_audience and name == "why" and not is_at_failure
            is_replaced = name in _RIGHT_BUTTONS and self.hint.isHidden()
            button.setVisible(self._actions[name].isVisible() and not (is_left_out or is_replaced))

    def event(self, event: QEvent | None) -> bool:
        """Keep the font of the buttons small enough for all of them to fit side by side."""
        if affects_text_layout(event):
            max_size = max(MIN_LEGIBLE_SIZE, self.width() // _BUTTON_ROW_WIDTH_IN_EM)
            font = resize_font(self.font(), min(self.fontInfo().pixelSize(), max_size))
            for button in self.buttons.values():
                button.setFont(font)
        return super().event(event)

    def _update_live_button(self, snapshot: Snapshot) -> None:
        button = self.buttons["clients"]
        button.is_primary = snapshot.reason_to_go_live is not None
        button.setText(_CONTINUE_LABEL if button.is_primary else _RIGHT_BUTTONS["clients"])

    def _update_play_button(self, is_running: bool) -> None:
        self.buttons["run"].setText(_PAUSE_LABEL if is_running else _LEFT_BUTTONS["run"])

    # -- "Run until"

    def ask_until(self) -> None:
        """Show the field for a condition in place of the hint, and give it the keyboard focus."""
        self.hint.hide()
        self._update_visible_buttons()  # This comes first, or the field would widen the window.
        self.until_field.show()
        self.until_field.setFocus()

    def run_until(self) -> None:
        """Close the field, and run until the condition that was typed in it holds."""
        self.until_field.clearFocus()
        self._close_until_field()
        self.session.request("run_until", self.until_field.text())

    def eventFilter(self, watched: QObject | None, event: QEvent | None) -> bool:  # noqa: N802
        """Close the field for a condition when the focus moves to another part of the window."""
        if event is not None and event.type() == QEvent.Type.FocusOut:
            window = self.window()
            if window is not None and window.focusWidget() is not self.until_field:
                self._close_until_field()
        return False

    def _close_until_field(self) -> None:
        self.until_field.hide()
        self.hint.show()
        self._update_visible_buttons()

    # -- the hint

    def show_busy(self, wordings: Wordings) -> None:
        """Say in place of the hint what the run is busy with. No wordings restore the hint."""
        self._busy_wordings = wordings
        self._update_hint()

    def explain_button_keys(self, on: bool) -> None:
        """Say in place of the hint how the keyboard presses a button, or restore the hint."""
        self._is_button_focused = on
        self._update_hint()

    def _update_hint(self) -> None:
        snapshot = self.session.snapshot
        if self._busy_wordings:
            self.hint.set_wordings(self._busy_wordings)
        elif self._is_button_focused:
            self.hint.set_wordings(_BUTTON_KEYS_HINT)
        elif snapshot is not None:
            self.hint.set_wordings(_choose_step_hint(self.session, snapshot, self._is_lecture_view))


class Hint(QLabel):
    """A muted line that shows the longest wording of a hint that fits, or else nothing."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self._wordings: Wordings = ()
        self.setAccessibleDescription("Hint")
        self.setTextFormat(Qt.TextFormat.PlainText)
        self.setAlignment(Qt.AlignmentFlag.AlignCenter)
        self.setForegroundRole(QPalette.ColorRole.PlaceholderText)
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)

    def set_wordings(self, wordings: Wordings) -> None:
        """Show the first of these wordings that fits, and keep them for when the width changes."""
        self._wordings = wordings
        self.setText(self._choose_wording())

    def _choose_wording(self) -> str:
        for wording in self._wordings:
            if self.fontMetrics().horizontalAdvance(wording) < self.width():
                return wording
        return ""

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Choose the wording for the new width."""
        self.setText(self._choose_wording())


# -- choosing the hint for a step


def _choose_step_hint(session: Session, snapshot: Snapshot, is_lecture_view: bool) -> Wordings:
    is_story = session.story is not None
    if has_open_question(snapshot):
        if is_story:
            return "Space shows the answer", "Space: answer"
        return "J or Page Down shows the answer", "J: answer"
    if reason := snapshot.reason_to_go_live:
        return f"{reason}. To go on, continue live", reason
    failure = None if is_story else _find_avoidable_failure(snapshot.step)
    if failure is not None:
        return f"Press W to find a run without the {failure}", f"W: a run without the {failure}"
    if filter_description := _describe_filter(session):
        return filter_description, "Some steps are skipped"
    if is_story:
        return _choose_story_hint(snapshot)
    return _choose_interaction_hint(snapshot, is_lecture_view)


def _find_avoidable_failure(step: Step) -> str | None:
    """Return "violation" or "deadlock" if the step shows one.

    These are the failures that a different order of messages might avoid.
    """
    if not step.is_focused:
        return None
    if step.failure is not None and step.failure.title == DEADLOCK:
        return "deadlock"
    # `holds` is None for a property that is still undecided.
    if any(indicator.holds is False for indicator in step.lights):
        return "violation"
    return None


def _describe_filter(session: Session) -> str:
    """Return a text that says at which steps the run stops, or "" if it stops at all of them."""
    step_filter = session.step_filter
    names = []
    if step_filter.device != NOBODY:
        names.append(name_device(step_filter.device, session.names).text)
    if step_filter.type:
        names.append(step_filter.type)

    phrases = []
    if names:
        listing = ", ".join(shorten_label(name, _MAX_FILTER_NAME_LENGTH) for name in names)
        phrases.append(f"Stops only at {listing}")
    if step_filter.broadcasts:
        phrases.append("Broadcast as one step")
    return " · ".join(phrases)


def _choose_story_hint(snapshot: Snapshot) -> Wordings:
    """Return the wordings of a hint on how to reach a story's captions, if it has any."""
    if list_later_captions(snapshot):
        return "Space goes to the next caption", "Space: next caption"
    if snapshot.captions:
        return ("B goes back to the last caption",)
    return ()


def _choose_interaction_hint(snapshot: Snapshot, is_lecture_view: bool) -> Wordings:
    if is_lecture_view:
        how_to_act = "Click a device to act"
        how_to_ask = "a value to ask why"
    else:
        how_to_act = "Right-click a device to act"
        how_to_ask = "click a value to ask why"
    if snapshot.is_waiting:
        return f"The run waits for you. {how_to_act}", how_to_act
    return f"{how_to_act}, or {how_to_ask}", how_to_act
