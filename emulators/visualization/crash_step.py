"""Finds the step at which a device can crash without taking back anything that has been shown.

That is nearly always the current step. But messages that are received together are each shown with
their effect, although the device reaches a later effect only after it has answered the earlier
messages. A key moment can also rest on an answer that is still to be sent.
"""

from __future__ import annotations

from bisect import bisect_left
from contextlib import closing
from itertools import takewhile

from emulators.base.usage_error import UsageError
from emulators.runs.config import RunConfig
from emulators.runs.stepping.stepper import Stepper
from emulators.simulation.faults.step_completion import find_interrupted_task
from emulators.stand_ins.output_capture import suppress_output
from emulators.visualization.annotations import describe_annotation_value
from emulators.visualization.description import DeviceView, Step
from emulators.visualization.lookahead import Lookahead
from emulators.visualization.narration.receive_batch import MAX_BATCH_STEPS


def find_crash_step(config: RunConfig, stepper: Stepper, device: int) -> int:
    """Return the current step, or the later one of the device's turn that catches up with it."""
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
        trial.go_to(turn[-1].number + 1)  # so that each crash opens a branch of its own
        branch = trial.branch

        def survives_crash(shown: Step) -> bool:
            trial.go_to_branch(branch, shown.number)
            try:
                trial.do(f"crash {device}", as_shown=True)
            except UsageError:  # The action itself will report that.
                return True
            crashed = lookahead.describe_step(config, trial, shown.number, hurried=True)
            if _get_key_step(crashed) < _get_key_step(shown):
                return False
            return _read_values(crashed.devices[device]) == _read_values(shown.devices[device])

        if len(turn) == 1 or survives_crash(turn[0]):
            return stepper.position
        index = bisect_left(turn, True, lo=1, key=survives_crash)
        return turn[index].number if index < len(turn) else stepper.position


def _get_key_step(step: Step) -> int:
    return 0 if step.key_moment is None else step.key_moment.step


def _read_values(view: DeviceView) -> list[str]:
    """Return what the picture shows of a device: its annotations, or else its attributes."""
    if view.marks:
        return [describe_annotation_value(annotation) for annotation in view.marks]
    return [line.text for line in takewhile(lambda line: not line.is_function, view.state)]
