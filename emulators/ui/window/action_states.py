"""Enables, disables and checks the actions of a window as its run changes.

Each disabled action has a refusal: a sentence that tells the user why it cannot be used now.
An empty refusal means that the action is enabled. The functions that find the refusals for a group
of actions return them by action id.
"""

from __future__ import annotations

from PyQt6.QtCore import QObject

from emulators.support.base.device_names import capitalize_first, device_name
from emulators.ui.window.actions import Actions
from emulators.ui.window.model.navigation import WAITING_NOTE
from emulators.ui.window.model.session import NO_SELECTION, Session
from emulators.ui.window.model.snapshot import Snapshot
from emulators.ui.window.model.why_navigation import WhyNavigator
from emulators.ui.window.views.menu_items import escape_ampersands
from emulators.ui.window.views.open_questions import has_open_question, has_pending_question
from emulators.ui.window.widgets.labels import shorten_label
from emulators.views.visualization.description import NO_ROW

SELECT_A_DEVICE = "Select a device first: click it, or press ← or →"
_BACKWARD_ACTIONS = ("back", "single-back", "moment-back", "change-back", "start")
_FORWARD_ACTIONS = ("step", "single", "moment", "moment-clicker", "change", "round")
_MESSAGE_ACTIONS = ("pick", "drop", "duplicate", "delay", "hold")
_FAULTS_BY_ACTION = {"crash": "crash", "revive": "restart", "isolate": "isolate"}


class ActionStates(QObject):
    """Updates the actions whenever the run moves or the selection changes."""

    def __init__(self, session: Session, questions: WhyNavigator, actions: Actions) -> None:
        super().__init__(actions)
        self._session = session
        self._questions = questions
        self._actions = actions
        session.moved.connect(self.update)
        session.device_selected.connect(self.update)
        session.message_selected.connect(self.update)
        session.selected.connect(self.update)
        session.filter_changed.connect(self.update)
        session.code_toggled.connect(self.update)
        session.remote_changed.connect(lambda on: actions.mirror("remote", on))
        session.busy.connect(self._on_busy_changed)
        questions.changed.connect(self.update)

    def _on_busy_changed(self, is_busy: bool) -> None:
        if not is_busy:  # Fast-forward from the menu has no key whose release would end it.
            self._actions.mirror("fast", False)

    def update(self) -> None:
        """Give every action the state that fits the current step."""
        session = self._session
        actions = self._actions
        actions.mirror("broadcasts", session.step_filter.broadcasts)
        actions.mirror("code", session.shows_code)
        snapshot = session.snapshot
        if snapshot is None:
            return

        refusals = _find_navigation_refusals(session, snapshot)
        if session.story is None:
            refusals.update(_find_editing_refusals(session, snapshot))
            refusals.update(_find_explanation_refusals(self._questions, snapshot))
            actions.mirror("clients", snapshot.has_been_live)
            self._label_undo_and_redo(snapshot)
        refusals["properties"] = _refuse_if(
            not snapshot.lights, "No properties are checked in this run"
        )
        for name, reason in refusals.items():
            actions.set_refusal(name, reason)

    def _label_undo_and_redo(self, snapshot: Snapshot) -> None:
        """Label Undo and Redo with their effect, unless that may give away a question's answer."""
        has_later_steps = snapshot.branch_steps > snapshot.position
        may_reveal_answer = has_later_steps and has_pending_question(snapshot)
        effects = {"undo": self._session.undo_text, "redo": self._session.redo_text}
        for name, effect in effects.items():
            if effect and not may_reveal_answer:
                label = escape_ampersands(shorten_label(effect))
            else:
                label = name.capitalize()
            self._actions[name].setText(label)


def _find_navigation_refusals(session: Session, snapshot: Snapshot) -> dict[str, str]:
    """Return the refusals for the actions that move through the run."""
    backward_refusal = _refuse_if(_is_at_start(session, snapshot), "This is the start of the run")
    forward_refusal = _refuse_if(_is_at_end(session, snapshot), "This is the end of the run")
    refusals = dict.fromkeys(_BACKWARD_ACTIONS, backward_refusal)
    refusals["run"] = refusals["until"] = forward_refusal
    if snapshot.is_waiting:
        forward_refusal = WAITING_NOTE
    refusals.update(dict.fromkeys(_FORWARD_ACTIONS, forward_refusal))

    selection_refusal = _refuse_if(session.selected_device == NO_SELECTION, SELECT_A_DEVICE)
    refusals["next"] = forward_refusal or selection_refusal
    # A filter for one device can be switched off even while no device is selected.
    has_device_filter = session.step_filter.device != NO_SELECTION
    refusals["only"] = "" if has_device_filter else selection_refusal
    return refusals


def _is_at_start(session: Session, snapshot: Snapshot) -> bool:
    """Return whether Back has nowhere to go. In a story, it also goes through a step's captions."""
    if session.story is None:
        return snapshot.position == 0
    if snapshot.position != session.story.steps[0].number:
        return False
    if snapshot.caption is None:
        return True
    return snapshot.caption == snapshot.captions[0] and not snapshot.is_answered


def _is_at_end(session: Session, snapshot: Snapshot) -> bool:
    """Return whether Next has nowhere to go. In a story, it also goes through a step's captions."""
    if session.story is None:
        return snapshot.ended
    if snapshot.position != session.story.steps[-1].number:
        return False
    if snapshot.caption is None:
        return True
    return snapshot.caption == snapshot.captions[-1] and not has_open_question(snapshot)


def _find_editing_refusals(session: Session, snapshot: Snapshot) -> dict[str, str]:
    """Return the refusals for the actions that change the run or its bookmarks."""
    refusals = {
        "undo": _refuse_if(not session.undo_text, "There is nothing to undo"),
        "redo": _refuse_if(not session.redo_text, "There is nothing to redo"),
        "unbookmark": _refuse_if(snapshot.caption is None, "This step has no bookmark"),
    }
    for name in _MESSAGE_ACTIONS:
        if snapshot.find_message(session.selected_message) is None:  # The action opens the list.
            refusals[name] = _refuse_if(not snapshot.waiting, "No message is in transit")
        else:
            refusals[name] = capitalize_first(session.find_refusal(name))
    live_refusal = capitalize_first(session.find_refusal("live"))
    refusals["clients"] = _refuse_if(not snapshot.has_been_live, live_refusal)
    for name in ("heal", "release", "swap", "partition"):
        refusals[name] = capitalize_first(session.find_refusal(name))
    for name, fault in _FAULTS_BY_ACTION.items():
        refusals[name] = _find_fault_refusal(session, fault)
    return refusals


def _find_fault_refusal(session: Session, fault: str) -> str:
    """Return why a fault cannot be injected into the selected device, or an empty string."""
    if session.selected_device == NO_SELECTION:
        return SELECT_A_DEVICE
    if reason := session.find_refusal(fault):
        return f"Cannot {fault} {device_name(session.selected_device, session.names)}: {reason}"
    return ""


def _find_explanation_refusals(questions: WhyNavigator, snapshot: Snapshot) -> dict[str, str]:
    """Return the refusals for the menu "Why"."""
    has_question = questions.answer is not None or questions.can_go_back
    has_failure = snapshot.step.failure is not None
    has_subject = (
        snapshot.step.event != NO_ROW or snapshot.step.is_focused or questions.can_trace_message
    )
    if has_failure:
        explore_refusal = "This run has already gone wrong: go back first"
    else:
        explore_refusal = _refuse_if(snapshot.ended, "This is the end of the run: go back first")
    return {
        "why": _refuse_if(not has_subject, "Click a value or a message to ask why"),
        "why-back": _refuse_if(not has_question, "No question is open"),
        "avoid": _refuse_if(not has_failure, "This run has no violation so far"),
        "explore": explore_refusal,
    }


def _refuse_if(is_refused: bool, reason: str) -> str:
    return reason if is_refused else ""
