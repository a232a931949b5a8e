"""Keeps the actions of a window in step with its run: which are disabled and why, which are on."""

from __future__ import annotations

from PyQt6.QtCore import QObject

from emulators.base.device_names import capitalize_first, device_name
from emulators.visualization.description import Step
from emulators.visualization.failure.failures import DEADLOCK
from emulators.window.actions import Actions
from emulators.window.model.session import NO_SELECTION, Session
from emulators.window.model.snapshot import Snapshot
from emulators.window.model.why_navigation import WhyNavigator
from emulators.window.views.open_questions import has_pending_question
from emulators.window.widgets.theme import short

SELECT_A_DEVICE = "Select a device first: click it, or press ← or →"
_FAULT_OF_ACTION = {"crash": "crash", "revive": "restart", "isolate": "isolate"}


class ActionStates(QObject):
    """Updates the actions whenever the run moves or the selection changes."""

    def __init__(self, session: Session, questions: WhyNavigator, actions: Actions) -> None:
        super().__init__(actions)
        self._session = session
        self._questions = questions
        self._actions = actions
        for changed in (session.moved, session.device_selected, session.filter_changed):
            changed.connect(self.update)
        session.code_toggled.connect(self.update)
        session.remote_changed.connect(lambda on: actions.mirror("remote", on))
        questions.changed.connect(self.update)

    def update(self) -> None:
        """Give every action the state that fits the present step."""
        session = self._session
        actions = self._actions
        actions.mirror("broadcasts", session.step_filter.broadcasts)
        actions.mirror("code", session.shows_code)
        snapshot = session.snapshot
        if snapshot is None:
            return
        refusals = _refusals_to_move(session, snapshot)
        if session.story is None:
            refusals |= _refusals_to_act(session, snapshot) | self._refusals_to_explain(snapshot)
            actions.mirror("clients", snapshot.has_been_live)
            self._name_undo_and_redo(snapshot)
        refusals["properties"] = _unless(snapshot.lights, "No properties are checked in this run")
        for name, reason in refusals.items():
            actions.set_refusal(name, reason)

    def _name_undo_and_redo(self, snapshot: Snapshot) -> None:
        """Name both after what they do, unless that might be the answer to a question."""
        branch = next(view for view in snapshot.branches if view.number == snapshot.branch)
        is_secret = branch.steps > snapshot.position and has_pending_question(snapshot)
        texts = {"undo": self._session.undo_text, "redo": self._session.redo_text}
        for name, text in texts.items():
            is_named = bool(text) and not is_secret
            self._actions[name].setText(_menu_text(text) if is_named else name.capitalize())

    def _refusals_to_explain(self, snapshot: Snapshot) -> dict[str, str]:
        has_question = self._questions.answer is not None or self._questions.can_go_back
        has_failure = snapshot.failure_step >= 0
        return {
            "why-back": _unless(has_question, "No question is open"),
            "avoid": _unless(has_failure, "This run has no violation so far"),
            "explore": _refusal_to_explore(snapshot),
        }


def _refusal_to_explore(snapshot: Snapshot) -> str:
    if snapshot.step.failure is not None:
        return "This run has already gone wrong: go back first"
    return _unless(not snapshot.ended, "This is the end of the run: go back first")


def find_avoidable_failure(step: Step) -> str:
    """Return "violation" or "deadlock" if a step shows one, or else an empty text."""
    if not step.is_focused:
        return ""
    if step.failure is not None and step.failure.title == DEADLOCK:
        return "deadlock"
    return "violation" if any(light.holds is False for light in step.lights) else ""


def _refusals_to_move(session: Session, snapshot: Snapshot) -> dict[str, str]:
    is_at_start = snapshot.position == 0
    is_at_end = snapshot.ended
    if session.story is not None:
        # In a story, Next and Back also go through the captions and answers of a single step.
        is_at_start = snapshot.position == session.story.steps[0].number
        is_at_end = snapshot.position == session.story.steps[-1].number
        if (caption := snapshot.caption) is not None:
            is_question = bool(caption.answer) and not snapshot.is_answered
            is_at_start &= caption == snapshot.captions[0] and not snapshot.is_answered
            is_at_end &= caption == snapshot.captions[-1] and not is_question
    backwards = _unless(not is_at_start, "This is the start of the run")
    forwards = _unless(not is_at_end, "This is the end of the run")
    has_selection = session.selected_device != NO_SELECTION
    return {
        **dict.fromkeys(("back", "single-back", "change-back", "start"), backwards),
        **dict.fromkeys(("step", "single", "change", "round", "until", "run"), forwards),
        "next": forwards or _unless(has_selection, SELECT_A_DEVICE),
        "only": _unless(
            has_selection or session.step_filter.device != NO_SELECTION, SELECT_A_DEVICE
        ),
    }


def _refusals_to_act(session: Session, snapshot: Snapshot) -> dict[str, str]:
    no_message = _unless(snapshot.waiting, "No message is in transit")
    refusals = {
        "undo": _unless(session.undo_text, "There is nothing to undo"),
        "redo": _unless(session.redo_text, "There is nothing to redo"),
        "unbookmark": _unless(snapshot.caption, "This step has no bookmark"),
        **dict.fromkeys(("drop", "duplicate", "delay", "hold"), no_message),
    }
    for kind in ("heal", "release", "swap"):
        refusals[kind] = capitalize_first(session.find_refusal(kind))
    for name, kind in _FAULT_OF_ACTION.items():
        refusals[name] = _refusal_of_fault(session, kind)
    return refusals


def _refusal_of_fault(session: Session, kind: str) -> str:
    if session.selected_device == NO_SELECTION:
        return SELECT_A_DEVICE
    if reason := session.find_refusal(kind):
        return f"Cannot {kind} {device_name(session.selected_device, session.names)}: {reason}"
    return ""


def _unless(condition: object, reason: str) -> str:
    return "" if condition else reason


def _menu_text(text: str) -> str:
    return short(text).replace("&", "&&")
