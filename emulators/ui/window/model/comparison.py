"""Compares two runs for the window: two branches, or a run with a violation and one without it.

These functions work in the thread of the run. They move the stepper, and put it back afterward.
"""

from __future__ import annotations

import contextlib
import sys
from dataclasses import replace
from typing import NamedTuple

from emulators.engine.events.envelopes import Envelope
from emulators.engine.events.model import is_step_event
from emulators.engine.events.value_text import format_message
from emulators.engine.stand_ins.output_capture import suppress_output
from emulators.execution.runs.run import RunConfig, in_steps
from emulators.execution.runs.run_in_steps import config_with_branch
from emulators.execution.runs.stepping.breakpoints import violated_property_names
from emulators.execution.runs.stepping.stepper import Branch, Stepper
from emulators.execution.runs.verdict import is_deadlock
from emulators.support.base.device_names import capitalize_first
from emulators.support.base.errors import UsageError
from emulators.ui.window.model.run_controller import RunController
from emulators.ui.window.model.run_reports import RunReport
from emulators.views.visualization.description import EventRow
from emulators.views.visualization.lookahead import Lookahead
from emulators.views.visualization.sentences import (
    collect_device_names,
    highlight_devices,
    to_plain_text,
)

_NO_VIOLATION = "no property is violated here"
_UNAVOIDABLE = "no such run found: delaying any one of the last messages does not avoid it"
_MAX_DELAYS_TRIED = 12
_STEPS_BEYOND_VIOLATION = 20
"""How far another run must get beyond the step of the violation to count as avoiding it."""


class RunComparison(NamedTuple):
    """Two runs for the window to show one above the other."""

    upper_title: str
    lower_title: str
    upper_rows: tuple[EventRow, ...]
    lower_rows: tuple[EventRow, ...]


class _AvoidingRun(NamedTuple):
    """A run in which a violation does not happen."""

    difference: str
    """What is different in it, as in "if device 1 receives Vote from device 0 later"."""
    run: Branch | RunComparison
    """A new branch of the stepper. A run that is not a branch comes as a finished comparison."""


class _Receipt(NamedTuple):
    """A message that was received, and the position of the run just before that."""

    position: int
    envelope: Envelope


def compare_branches(walk: RunController, first: int, second: int) -> None:
    """Report the events of the branches with the numbers `first` and `second`, side by side.

    `walk` is the controller of the run, which ends up where it was.
    """
    original_branch = walk.stepper.branch
    original_position = walk.stepper.position
    first_rows = _replay_branch(walk, first)
    second_rows = _replay_branch(walk, second)
    walk.move_to(original_branch, original_position)
    comparison = RunComparison(f"Branch {first}", f"Branch {second}", first_rows, second_rows)
    walk.report(RunReport.COMPARED, comparison)


def _replay_branch(controller: RunController, number: int) -> tuple[EventRow, ...]:
    """Move to the furthest step of a branch, and return its events."""
    branch = controller.get_branch(number)
    controller.move_to(branch, branch.steps)
    return _describe_events(controller.config, controller.stepper)


def _describe_events(config: RunConfig, stepper: Stepper) -> tuple[EventRow, ...]:
    with contextlib.closing(Lookahead()) as lookahead:
        step = lookahead.describe_step(config, stepper, stepper.position, hurried=True)
        return tuple(lookahead.rows[: step.rows])


def avoid_violation(walk: RunController) -> None:
    """Search for a run without the violation that the current step shows, and compare the two.

    `walk` is the controller of the run, which ends up where it was. Raises `UsageError` if there is
    no violation.
    """
    walk.rebuild_if_closed()
    branch = walk.stepper.branch
    position = walk.stepper.position
    step = walk.describe_step(position)
    if step.failure is None:
        raise UsageError(_NO_VIOLATION)
    try:
        difference, other_run = _find_avoiding_run(walk, step.failure.step)
    except UsageError as outcome:  # To find nothing is an answer too.
        walk.show_note(capitalize_first(str(outcome)))
        return
    finally:
        walk.move_to(branch, position)

    note = f"This does not happen {difference}: see the lower diagram"
    note_with_names = highlight_devices(note, collect_device_names(step.devices))
    walk.show_note(to_plain_text(note_with_names))
    if isinstance(other_run, Branch):
        compare_branches(walk, branch.number, other_run.number)
    else:
        walk.report(RunReport.COMPARED, other_run)


def _find_avoiding_run(controller: RunController, failure_step: int) -> _AvoidingRun:
    """Search for a run that avoids the violation shown at `failure_step`.

    This moves the stepper, and the caller has to move it back. Raises `UsageError` if no such run
    is found.
    """
    violations = _run_to_violation(controller, failure_step)
    config = config_with_branch(controller.config, controller.stepper)
    if config.becomes_untimed:
        return _find_other_order(controller, config, violations)
    return _find_message_to_delay(controller, violations, failure_step)


def _run_to_violation(controller: RunController, failure_step: int) -> set[str]:
    """Move to where the failure of this step really happens, and return what is violated there.

    That may be some steps later, because a step already shows what its device is about to do.
    """
    stepper = controller.stepper
    controller.move_to(stepper.branch, failure_step)
    with controller.output.capture():
        while True:
            if violations := _list_violations(controller):
                return violations
            if not stepper.step():
                raise UsageError(_NO_VIOLATION)


def _list_violations(controller: RunController) -> set[str]:
    """Return the names of the properties that are violated so far. A deadlock counts as one."""
    is_deadlocked = controller.stepper.ended and is_deadlock(controller.build_result())
    names = set(violated_property_names(controller.stepper.emulator))
    if is_deadlocked:
        names.add("deadlock")
    return names


def _find_message_to_delay(
    controller: RunController, violations: set[str], failure_step: int
) -> _AvoidingRun:
    """Delay each of the last messages in turn, until a run has none of the `violations`.

    That run stays as a new branch. The branches of the other attempts are removed.
    """
    stepper = controller.stepper
    branch = stepper.branch
    target = sys.maxsize if stepper.ended else stepper.position + _STEPS_BEYOND_VIOLATION
    receipts = _list_delayable_receipts(stepper, failure_step)
    for position, envelope in reversed(receipts[-_MAX_DELAYS_TRIED:]):
        controller.move_to(branch, position)
        held_serials = [message.serial for message in stepper.waiting() if message.is_held]
        if envelope.serial in held_serials:  # It is released only on the way to the next step.
            continue
        with controller.output.capture():
            stepper.act("delay", envelope.serial)
            stepper.go_to(target)
            is_avoided = violations.isdisjoint(_list_violations(controller))
        was_interrupted = stepper.position < target and not stepper.ended
        if is_avoided and not was_interrupted:
            difference = (
                f"if device {envelope.destination} receives {format_message(envelope)} "
                f"from device {envelope.sender} later"
            )
            return _AvoidingRun(difference, stepper.branch)
        branch.children.remove(stepper.branch)
        if was_interrupted:
            raise UsageError("the search was stopped")
    raise UsageError(_UNAVOIDABLE)


def _list_delayable_receipts(stepper: Stepper, last_step: int) -> list[_Receipt]:
    """List the messages received up to `last_step` that the user could try to delay.

    In a counterexample, a search takes over the scheduling at some step. Messages received before
    the last such takeover are left out: delaying one would discard the whole schedule.
    """
    actions = stepper.branch.actions
    takeover_steps = [action.step for action in actions if action.takeover is not None]
    last_takeover_step = max(takeover_steps, default=-1)
    step_events = [event for event in stepper.trace if is_step_event(event)]
    receipts = []
    for position, event in enumerate(step_events[:last_step]):
        if event.kind == "receive" and position > last_takeover_step:
            assert event.envelope is not None
            receipts.append(_Receipt(position, event.envelope))
    return receipts


def _find_other_order(
    controller: RunController, config: RunConfig, violations: set[str]
) -> _AvoidingRun:
    """Find an order of messages that avoids the `violations` of a counterexample.

    Such a run has no clock by which to delay a message, so the model checker finds the order.
    """
    from emulators.search.explore.counterexample.prevention import find_prevention_for_recording

    if config.actions and config.actions[-1].takeover is None:
        raise UsageError("first go to the end of the branch that the search found")
    checks = tuple(sorted(violations.intersection(config.known_properties())))
    if not checks:
        raise UsageError("only the search that found this violation can check another order for it")
    prevention = find_prevention_for_recording(replace(config, finding=None), checks)
    if prevention is None:
        raise UsageError(_UNAVOIDABLE)

    with suppress_output():
        _, other_stepper = in_steps(prevention.config, operations=True)
        with contextlib.closing(other_stepper):
            other_stepper.go_to(controller.stepper.position + _STEPS_BEYOND_VIOLATION)
            rows = _describe_events(controller.config, controller.stepper)
            other_rows = _describe_events(controller.config, other_stepper)
    comparison = RunComparison("This run", "Another order", rows, other_rows)
    return _AvoidingRun(prevention.description, comparison)
