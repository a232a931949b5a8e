"""Lets a student act in a run on the site, by repeating the run with the action at one step.

A stepper carries out the action, as in the terminal and the window. Besides the actions, there are
``undo``, ``redo``, and ``show``, which only asks for the page that contains a step.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager

import msgspec

from emulators.commands.configuration import prepare_data
from emulators.engine.events.event_text import describe_groups
from emulators.engine.events.wording import ACTION_WORDINGS
from emulators.engine.scenarios.actions import LINK_BASE, Action
from emulators.engine.stand_ins.output_capture import suppress_output
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.run_in_steps import in_steps
from emulators.execution.runs.stepping.live_offer import find_reason_to_go_live
from emulators.execution.runs.stepping.shown_names import ShownNames
from emulators.execution.runs.stepping.stepper import Stepper
from emulators.support.base.device_names import with_names
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.progress import Progress
from emulators.ui.checklists.results import Run
from emulators.ui.checklists.verdicts import build_error_verdict, build_verdict
from emulators.ui.website.handles import HandleEdit, RunHandle, ShownAction
from emulators.ui.website.messages import Act, Judged, Outcome, UpdateCallback, ignore_update
from emulators.ui.website.run_with_actions import RunWithActions
from emulators.views.visualization.description import EventRow
from emulators.views.visualization.typed_actions import perform_action

_MESSAGE_ACTIONS = ("pick", "deliver", "drop", "hold", "delay", "duplicate", "repeat")
"""The actions on one message, whose first event is about that message."""


def act_in_run(request: Act, tell: UpdateCallback = ignore_update) -> Outcome:
    """Repeat a run up to a step, carry out an action there, and let the run go on.

    If the action is not possible, the outcome has a verdict that says why, and no run.
    """
    try:
        if request.step < 0:
            raise UsageError("there is no such step")
        handle = _decode_handle(request.handle)
        with Progress("Running"):
            return _execute(handle, request.step, str(request.action).strip(), tell)
    except UsageError as error:
        verdict = build_error_verdict(error)
        verdict.text = f"That cannot be done at step {request.step:,}: {verdict.text}"
        return Outcome(verdict, is_refusal=True)


def _decode_handle(text: str) -> RunHandle:
    """Decode the handle of a run. Raises `UsageError` for a run that has none."""
    try:
        return msgspec.json.decode(text, type=RunHandle)
    except msgspec.DecodeError:
        raise UsageError("this run can only be watched") from None


def open_live_run(handle: RunHandle, tell: UpdateCallback) -> Outcome:
    """Return a new live run, which opens after its set-up. Raises `UsageError`."""
    with Progress("Running"):
        with _open_stepper(handle.build_config(), step=0) as stepper:
            stepper.skip_set_up()
            opening_step = stepper.position
        run = RunWithActions(handle, opening_step, stepper.trace)
        return _build_outcome(run, opening_step, notes=[], tell=tell)


def _execute(handle: RunHandle, step: int, line: str, tell: UpdateCallback) -> Outcome:
    """Carry out a line at a step, and return the run that results. Raises `UsageError`."""
    handle.steps = None  # A live run may now go on beyond its previous page.
    if line in ("undo", "typed undo"):
        edit = handle.undo()
        return _show_step(handle, edit.step_before, f"You undid “{edit.description}”", tell)
    if line in ("redo", "typed redo"):
        edit = handle.redo()
        return _show_step(handle, edit.step_after, f"You redid “{edit.description}”", tell)
    if line == "show":
        return _show_step(handle, step, note="", tell=tell)
    return _apply_action(handle, step, line, tell)


def _show_step(handle: RunHandle, step: int, note: str, tell: UpdateCallback) -> Outcome:
    """Return the run of a handle, opened at a step or at its end, with a note in its verdict."""
    with _open_stepper(handle.build_config(), step) as stepper:
        opening_step = stepper.position
    run = RunWithActions(handle, opening_step, stepper.trace)
    return _build_outcome(run, opening_step, [note], tell)


def _apply_action(handle: RunHandle, step: int, line: str, tell: UpdateCallback) -> Outcome:
    """Carry out a typed action at a step, and return the run that results.

    The action replaces all actions that are shown at later steps. The change is added to the
    handle's undo history. The page opens where the effect of the action can be seen.
    """
    old_actions = handle.actions
    handle.actions = [entry for entry in old_actions if entry.first_shown_step <= step]
    config = handle.build_config()
    with _open_stepper(config, step) as stepper:
        names = ShownNames(config, stepper)
        if line.startswith("typed "):  # The page's buttons give indices, but a student types names.
            line = names.translate_command(line.removeprefix("typed "))
        performed_action = perform_action(config, stepper, line, requests_go_live=True)
        stepper.follow()
        opening_step = stepper.position
        reason_to_go_live = find_reason_to_go_live(stepper)
    _adopt_actions(handle, stepper.branch.actions)

    run = RunWithActions(handle, opening_step, stepper.trace)
    notes = [*performed_action.notes, names.warning or ""]
    if reason_to_go_live is not None:
        notes.append(f"{reason_to_go_live}. To go on, choose “Go live”")
    if effects := run.effects:
        entry = handle.actions[-1]
        entry.first_shown_step = _find_first_shown_step(entry.action, effects, opening_step)
        opening_step = _choose_opening_step(entry, effects)
        notes.insert(0, _describe_effect(entry.action, performed_action.description, effects))
    edit = HandleEdit(
        description=performed_action.description,
        before=old_actions,
        after=handle.actions,
        step_before=step,
        step_after=opening_step,
    )
    handle.add_edit(edit)
    return _build_outcome(run, opening_step, notes, tell)


def _adopt_actions(handle: RunHandle, actions: Sequence[Action]) -> None:
    """Replace the actions of a handle with `actions`.

    An action that the handle already had keeps its `first_shown_step`. A new action is shown from
    the step at which it was taken.
    """
    first_shown_steps = {entry.action: entry.first_shown_step for entry in handle.actions}
    handle.actions = [
        ShownAction(action, first_shown_steps.get(action, action.step)) for action in actions
    ]


@contextmanager
def _open_stepper(config: RunConfig, step: int) -> Iterator[Stepper]:
    """Context manager: provide a stepper at this step of a run, whose output is suppressed."""
    prepare_data(config)
    with suppress_output():
        _, stepper = in_steps(config, source_lines=False)
        with closing(stepper):
            stepper.go_to(step)
            yield stepper


def _build_outcome(
    run: RunWithActions, opening_step: int, notes: Sequence[str], tell: UpdateCallback
) -> Outcome:
    """Return the page and the verdict of a run. The verdict begins with the non-empty `notes`."""
    verdict = build_verdict(run.ending, run.score)
    introduction = [with_names(note, run.device_names) for note in notes if note]
    if introduction and run.is_over:
        introduction.append("Here is how the run ends")
    verdict.text = ". ".join([*introduction, verdict.text])
    tell(Judged(verdict))  # The page of a failed run needs an explanation, which may take long.
    return Outcome(verdict, Run(run.encode_page(), step=opening_step, handle=str(run.handle)))


# -- the effect of an action. In each function, `effects` are the events from the action on.
# For an action on one message, the first of them identifies that message.


def _find_first_shown_step(action: Action, effects: Sequence[EventRow], earliest: int) -> int:
    """Return the first step, from `earliest` on, that shows the `effects` of an action."""
    step = max(earliest, effects[0].step)
    if _is_pick(action):  # Another pick at the same step then replaces this one.
        return max(step, action.step + 1)
    return step


def _choose_opening_step(entry: ShownAction, effects: Sequence[EventRow]) -> int:
    """Return the step at which to open the run after an action: for a pick, at the receipt."""
    if not _is_pick(entry.action):
        return entry.first_shown_step
    receipt = _find_receipt(effects)
    return effects[0].step if receipt is None else receipt.step


def _describe_effect(action: Action, description: str, effects: Sequence[EventRow]) -> str:
    """Tell the student in a sentence what they have done."""
    if _is_on_one_message(action):
        return _describe_message_action(action, effects)
    if action.groups and action.seconds is None:
        return f"You separated {describe_groups(action.groups, names={})}"
    if action.kind == "cut":
        verb = "restored" if effects[0].kind == "heal" else "cut"
        low, high = sorted(divmod(action.subject, LINK_BASE))
        return f"You {verb} the link between devices {low} and {high}"
    if action.kind == "request":
        for event in effects:
            if event.kind == "request" and event.device == action.subject:
                return f"You asked device {action.subject} to {event.text}"
    wording = ACTION_WORDINGS.get(action.kind)
    is_rule = action.kind in ("lose", "hold")
    if wording is not None and wording.past and not is_rule and action.seconds is None:
        return "You " + wording.past.format(f"device {action.subject}")
    return f"You chose “{description}”"


def _describe_message_action(action: Action, effects: Sequence[EventRow]) -> str:
    event = effects[0]
    message = f"“{event.content}” from device {event.source} to device {event.destination}"
    sentence = "You " + ACTION_WORDINGS[action.kind].past.format(message)
    if _is_pick(action) and _find_receipt(effects) is None:
        sentence += ", but it is never received"
    return sentence


def _is_on_one_message(action: Action) -> bool:
    """Return whether an action names a message by its number, instead of a rule for many."""
    return action.kind in _MESSAGE_ACTIONS and action.subject != 0 and not action.details


def _is_pick(action: Action) -> bool:
    """Return whether an action chooses the message that is received next."""
    return _is_on_one_message(action) and action.kind in ("pick", "deliver")


def _find_receipt(effects: Sequence[EventRow]) -> EventRow | None:
    """Return the event in which an action's message is received, or None if it never is."""
    serial = effects[0].message
    for event in effects:
        if event.kind == "receive" and event.message == serial:
            return event
    return None
