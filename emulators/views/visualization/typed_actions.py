"""Carries out an action that the user has typed or chosen, and collects the feedback for it.

An action applies to the run as the user sees it. The picture can be ahead of the run, so a crash, a
restart or a pause may first have to let the run catch up.
"""

from __future__ import annotations

from bisect import bisect_left
from contextlib import closing
from typing import NamedTuple

from emulators.engine.scenarios.actions import Action
from emulators.engine.simulation.faults.step_completion import find_interrupted_task
from emulators.engine.stand_ins.output_capture import suppress_output
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.device_names import read_device_names
from emulators.execution.runs.stepping.action_syntax import parse_action
from emulators.execution.runs.stepping.live_offer import competes_with_automatic_work
from emulators.execution.runs.stepping.shown_names import ShownNames
from emulators.execution.runs.stepping.stepper import GOES_ON_LIVE_NOTE, Stepper
from emulators.support.base.device_names import Names, with_names
from emulators.support.base.usage_error import UsageError
from emulators.views.visualization.annotations import describe_annotation_value
from emulators.views.visualization.description import DeviceView, Step
from emulators.views.visualization.lookahead import Lookahead
from emulators.views.visualization.narration.receive_batch import MAX_BATCH_STEPS


class PerformedAction(NamedTuple):
    """An action that a stepper has carried out, with what the user should know about it."""

    action: Action
    description: str
    """The action in the words on the screen, but with devices as in "device 2"."""
    notes: list[str]
    """What else the action made necessary, such as restarting the run."""

    def format_confirmation(self, device_names: Names) -> str:
        """Return the line that confirms an action for which the run itself shows no event."""
        return f"Done: {with_names(self.description, device_names)}"


def perform_action(
    config: RunConfig, stepper: Stepper, line: str, requests_go_live: bool = False
) -> PerformedAction:
    """Carry out a line such as ``crash 2``. Raises `UsageError` if that is not possible.

    The stepper does not move on to the effect of the action. Call `Stepper.follow` for that. With
    `requests_go_live`, a request switches off the automatic work, in which it would get lost.
    """
    side_effect = None
    action = parse_action(line)
    if action.kind in ("crash", "restart", "pause"):
        step = find_stopping_step(config, stepper, action.subject, action.kind == "pause")
        if step > stepper.position:
            stepper.leave_later_actions()
            stepper.go_to(step)
            names = read_device_names(stepper.emulator, config.declared_lecture.picture)
            note = f"Device {action.subject} first finishes what was shown, up to step {step}"
            side_effect = with_names(note, names)
    elif action.kind == "change":
        _check_changes_one_value(stepper, action)
    elif action.kind == "heal" and stepper.emulator.holds_messages:
        side_effect = "Healing also releases what you held back"
    if requests_go_live and competes_with_automatic_work(stepper, action):
        with stepper.rollback_on_error():
            stepper.do("live", as_shown=True)
            stepper.follow()
            action = stepper.do(line, as_shown=True)
        side_effect = GOES_ON_LIVE_NOTE
    else:
        action = stepper.do(line, as_shown=True)
    description = ShownNames(config, stepper).describe_action(action)
    note = side_effect or stepper.action_note
    return PerformedAction(action, description, [note] if note else [])


def _check_changes_one_value(stepper: Stepper, action: Action) -> None:
    """Raise `UsageError` if a change would put a single value in place of a whole list."""
    for message in stepper.waiting():
        old_value = message.envelope.fields.get(action.field)
        old_value = message.envelope.fields.get(f"_{action.field}", old_value)
        is_list = isinstance(old_value, (list, tuple)) and len(old_value) > 0
        if message.serial == action.subject and is_list and action.value is not None:
            raise UsageError(
                f"the field {action.field} is a list; to change its first item, type "
                f"change {action.subject} {action.field}.0 {action.value!r}"
            )


def find_stopping_step(
    config: RunConfig, stepper: Stepper, device: int, is_pause: bool = False
) -> int:
    """Return the step at which a device can stop: the current one, or a later one of its turn.

    A crash or a pause must not take back anything that has been shown, and nearly always it does
    not. But messages that are received together are each shown with their effect, although the
    device reaches a later effect only after it has received them all, and answered the earlier
    ones. A key moment can also rest on an answer that a crashed device will never send.
    """
    port = stepper.emulator.ports.get(device)
    if stepper.ended or port is None or find_interrupted_task(port) is None:
        return stepper.position

    with suppress_output(), closing(Lookahead()) as lookahead, closing(stepper.clone()) as trial:
        turn = [lookahead.describe_step(config, trial, trial.position, hurried=True)]
        for number in range(trial.position + 1, trial.position + MAX_BATCH_STEPS):
            step = lookahead.describe_step(config, trial, number, hurried=True)
            if (step.number, step.actor, step.time) != (number, device, turn[0].time):
                break
            turn.append(step)
        trial.go_to(turn[-1].number + 1)  # so that each action opens a branch of its own
        branch = trial.branch

        def keeps_what_is_shown(shown: Step) -> bool:
            trial.go_to_branch(branch, shown.number)
            try:
                trial.do(f"{'pause' if is_pause else 'crash'} {device}", as_shown=True)
            except UsageError:  # The action itself will report that.
                return True
            if not is_pause and shown.key_moment is not None and shown.key_moment.lecture_sentence:
                key_step = shown.key_moment.step
                moment = lookahead.describe_step(config, trial, key_step, hurried=True).key_moment
                if moment is None or moment.step != key_step or not moment.lecture_sentence:
                    return False
            stopped = lookahead.describe_step(config, trial, shown.number, hurried=True)
            return _read_values(stopped.devices[device]) == _read_values(shown.devices[device])

        if len(turn) == 1 or keeps_what_is_shown(turn[0]):
            return stepper.position
        index = bisect_left(turn, True, lo=1, key=keeps_what_is_shown)
        return turn[index].number if index < len(turn) else stepper.position


def _read_values(view: DeviceView) -> list[str]:
    if view.marks:
        return [describe_annotation_value(annotation) for annotation in view.marks]
    return [line.text for line in view.attribute_lines]
