"""The footer of the window: the slider, a few buttons, and a hint between them."""

from __future__ import annotations

from functools import partial

from PyQt6.QtCore import QEvent, QObject, QPoint, Qt
from PyQt6.QtGui import QPalette, QResizeEvent
from PyQt6.QtWidgets import QHBoxLayout, QLabel, QMenu, QSizePolicy, QVBoxLayout, QWidget

from emulators.window.action_states import find_avoidable_failure
from emulators.window.actions import Actions
from emulators.window.menus import add_menus
from emulators.window.model.session import Session
from emulators.window.model.snapshot import Snapshot
from emulators.window.views.condition_field import ConditionField
from emulators.window.views.open_questions import has_open_question, later_captions
from emulators.window.views.step_menus import describe_filter
from emulators.window.views.timeline import TimelineRow
from emulators.window.widgets.basic import FlatButton
from emulators.window.widgets.theme import MARGIN

_LEFT_BUTTONS = {"back": "◀ Back", "step": "Next ▶", "change": "Next change", "run": "Play"}
_RIGHT_BUTTONS = {"why": "Why?", "undo": "Undo"}
_ONLY_IN_FULL_VIEW = ("change", "why")
_PAUSE = "Pause"
_BUTTON_KEYS = ("Shift+Return presses the button; ← and → move on", "Shift+Return presses it")
_GAP = 6


class Hint(QLabel):
    """One quiet line that shows the first of several wordings that fits, or else nothing."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self._wordings: tuple[str, ...] = ()
        self.setAccessibleDescription("Hint")
        self.setTextFormat(Qt.TextFormat.PlainText)
        self.setAlignment(Qt.AlignmentFlag.AlignCenter)
        self.setForegroundRole(QPalette.ColorRole.PlaceholderText)
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)

    def offer(self, wordings: tuple[str, ...]) -> None:
        """Show one of some wordings, of which the longest comes first."""
        self._wordings = wordings
        metrics = self.fontMetrics()
        fitting = (text for text in wordings if metrics.horizontalAdvance(text) < self.width())
        self.setText(next(fitting, ""))

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Choose the wording for the new width."""
        self.offer(self._wordings)


class Footer(QWidget):
    """The timeline, and below it the buttons. "More" has all the menus of the window.

    The field for "Run until" stands in place of the hint while a condition is typed.
    """

    def __init__(self, session: Session, actions: Actions, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.session = session
        self._actions = actions
        self._is_lecture_view = False
        self._busy_text = ""
        self._is_button_focused = False
        self.timeline = TimelineRow(session, self)
        self.slider = self.timeline.slider
        self.label = self.timeline.label
        texts = _LEFT_BUTTONS | _RIGHT_BUTTONS
        self.buttons = {name: self._create_button(name, text) for name, text in texts.items()}
        self.buttons["step"].is_strong = True
        self.buttons["run"].widest_text = _PAUSE
        self.more = FlatButton("More ▾", "All other actions", self)
        self.more.setAccessibleName("More")
        self.more_menu = QMenu("More", self)
        self.more_menu.setAttribute(Qt.WidgetAttribute.WA_WindowPropagation)
        add_menus(self.more_menu, session, actions)
        self.hint = Hint(self)
        self.until = ConditionField("Run until", session)
        self.listening = QLabel("● remote on", self)
        self.listening.setToolTip("The presenter remote is listening to all keys; F9 stops it")
        self.listening.setForegroundRole(QPalette.ColorRole.BrightText)
        self._lay_out()
        self._connect()

    def show_lecture_view(self, on: bool) -> None:
        """Switch between the lecture view and the full view."""
        self._is_lecture_view = on
        self.timeline.show_lecture_view(on)
        self._choose_buttons()
        self._update_hint()

    def show_busy(self, text: str) -> None:
        """Say what the run is busy with, in place of the hint. An empty text ends that."""
        self._busy_text = text
        self._update_hint()

    def explain_button_keys(self, on: bool) -> None:
        """Say in place of the hint how the keyboard presses a button, or stop saying it."""
        self._is_button_focused = on
        self._update_hint()

    def ask_until(self) -> None:
        """Show the field for a condition, and give it the keyboard."""
        self.hint.hide()
        self.until.show()
        self.until.setFocus()

    def run_until(self) -> None:
        """Run until the typed condition is true, and give the keyboard back to the window."""
        self.until.clearFocus()
        self._close_until()
        self.session.request("run_until", self.until.text())

    def eventFilter(self, watched: QObject | None, event: QEvent | None) -> bool:  # noqa: N802
        """Put the field for a condition away when the keyboard goes to another part."""
        if event is not None and event.type() == QEvent.Type.FocusOut:
            window = self.window()
            if window is not None and window.focusWidget() is not self.until:
                self._close_until()
        return False

    def _close_until(self) -> None:
        self.until.hide()
        self.hint.show()

    def _create_button(self, name: str, text: str) -> FlatButton:
        button = FlatButton(text, "", self)
        button.clicked.connect(self._actions[name].trigger)
        self._actions[name].changed.connect(partial(self._follow_action, button, name))
        self._follow_action(button, name)
        return button

    def _follow_action(self, button: FlatButton, name: str) -> None:
        action = self._actions[name]
        button.setEnabled(action.isEnabled())
        button.setToolTip(action.toolTip())
        button.setAccessibleName(action.text().replace("&&", "&"))

    def _lay_out(self) -> None:
        row = QHBoxLayout()
        row.setSpacing(_GAP)
        for name in _LEFT_BUTTONS:
            row.addWidget(self.buttons[name])
        row.addWidget(self.hint, 1)
        row.addWidget(self.until, 1)
        row.addWidget(self.listening)
        for name in _RIGHT_BUTTONS:
            row.addWidget(self.buttons[name])
        row.addWidget(self.more)
        layout = QVBoxLayout(self)
        layout.setContentsMargins(MARGIN, 0, MARGIN, 8)
        layout.setSpacing(4)
        layout.addWidget(self.timeline)
        layout.addLayout(row)
        self.until.hide()
        self.listening.hide()
        self._choose_buttons()

    def _connect(self) -> None:
        session = self.session
        self.more.clicked.connect(self._open_more)
        self.until.returnPressed.connect(self.run_until)
        self.until.installEventFilter(self)
        session.moved.connect(self._update_hint)
        session.filter_changed.connect(self._update_hint)
        session.running.connect(self._on_running)
        session.remote_changed.connect(self.listening.setVisible)
        session.theme_changed.connect(self._choose_buttons)

    def _choose_buttons(self) -> None:
        has_class = self._is_lecture_view or self.session.is_presented
        for name, button in self.buttons.items():
            is_left_out = has_class and name in _ONLY_IN_FULL_VIEW
            button.setVisible(self._actions[name].isVisible() and not is_left_out)

    def _open_more(self) -> None:
        """Open the menus above their button, where they stay within the window."""
        size = self.more_menu.sizeHint()
        corner = QPoint(self.more.width() - size.width(), -size.height())
        self.more_menu.popup(self.more.mapToGlobal(corner))

    def _on_running(self, on: bool) -> None:
        self.buttons["run"].setText(_PAUSE if on else _LEFT_BUTTONS["run"])

    def _update_hint(self) -> None:
        snapshot = self.session.snapshot
        if self._busy_text:
            self.hint.offer((self._busy_text, "Working …"))
        elif self._is_button_focused:
            self.hint.offer(_BUTTON_KEYS)
        elif snapshot is not None:
            self.hint.offer(_hint_wordings(self.session, snapshot, self._is_lecture_view))


def _hint_wordings(session: Session, snapshot: Snapshot, is_lecture_view: bool) -> tuple[str, ...]:
    """Return the most useful hint for a step, in a long wording and in shorter ones."""
    is_story = session.story is not None
    if has_open_question(snapshot):
        key = "Space" if is_story else "Page Down"
        return f"{key} shows the answer", f"{key}: answer"
    if not is_story and (failure := find_avoidable_failure(snapshot.step)):
        return f"Press W to find a run without the {failure}", f"W: a run without the {failure}"
    if step_filter := describe_filter(session):
        return step_filter, "Some steps are skipped"
    if is_story:
        if later_captions(snapshot):
            return "Space goes to the next caption", "Space: next caption"
        return ("B goes back to the last caption",) if snapshot.captions else ()
    act = "Click a device to act" if is_lecture_view else "Right-click a device to act"
    ask = "a value" if is_lecture_view else "click a value"
    if snapshot.is_waiting:
        return f"The run waits for you. {act}", act
    return f"{act}, or {ask} to ask why", act
