"""Carries out an action that the user has typed or chosen, and collects the feedback for it."""

from __future__ import annotations

from typing import NamedTuple

from emulators.base.device_names import Names, with_names
from emulators.runs.config import RunConfig
from emulators.runs.device_names import read_device_names
from emulators.runs.stepping.action_syntax import parse_action
from emulators.runs.stepping.shown_names import ShownNames
from emulators.runs.stepping.stepper import Stepper
from emulators.runs.untolerated_faults import describe_untolerated_action
from emulators.scenarios.actions import Action
from emulators.visualization.crash_step import find_crash_step


class PerformedAction(NamedTuple):
    """An action that a stepper has carried out, with what the user should know about it."""

    action: Action
    description: str
    """The action in the words on the screen, but with devices as in "device 2"."""
    side_effect: str
    """What else the action made necessary, such as restarting the run, or an empty string."""
    warning: str
    """A warning that the algorithm need not tolerate the action, or an empty string."""

    @property
    def notes(self) -> list[str]:
        """The side effect and the warning, without those that are empty."""
        return [note for note in (self.side_effect, self.warning) if note]

    def format_confirmation(self, device_names: Names) -> str:
        """Return the line that confirms an action for which the run itself shows no event."""
        return f"Done: {with_names(self.description, device_names)}"


def perform_action(config: RunConfig, stepper: Stepper, line: str) -> PerformedAction:
    """Carry out a line such as ``crash 2``. Raises `UsageError` if that is not possible.

    The stepper does not move on to the effect of the action. Call `Stepper.follow` for that.
    """
    side_effect = None
    action = parse_action(line)
    if action.kind in ("crash", "restart"):
        step = find_crash_step(config, stepper, action.subject)
        if step > stepper.position:
            stepper.leave_later_actions()
            stepper.go_to(step)
            names = read_device_names(stepper.emulator, config.declared_lecture.picture)
            note = f"Device {action.subject} first finishes what was shown, up to step {step}"
            side_effect = with_names(note, names)
    action = stepper.do(line, as_shown=True)
    warning = describe_untolerated_action(config, action)
    description = ShownNames(config, stepper).describe_action(action)
    return PerformedAction(action, description, side_effect or stepper.action_note, warning)
