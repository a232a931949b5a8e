"""Comparisons of two runs: two branches, or a run with a violation and one without it."""

from __future__ import annotations

import contextlib
import sys
from dataclasses import replace

from emulators.base.errors import UsageError
from emulators.events.model import is_step_event
from emulators.events.value_text import format_message
from emulators.runs.run import RunConfig, in_steps
from emulators.runs.stepping.breakpoints import violated_property_names
from emulators.runs.stepping.run_in_steps import config_with_branch
from emulators.runs.stepping.stepper import Stepper
from emulators.runs.verdict import is_deadlock
from emulators.stand_ins.output_capture import suppress_output
from emulators.visualization.description import EventRow
from emulators.visualization.lookahead import Lookahead
from emulators.visualization.sentences import collect_device_names, highlight_devices, to_plain_text
from emulators.window.model.run_controller import Walk

_UNAVOIDABLE = "no such run found: delaying any one of the last messages does not avoid it"
_MOST_TRIED = 12
_MARGIN = 20
"""Steps that a run without a violation goes on after the place where it was."""


def compare(walk: Walk, first: int, second: int) -> None:
    """Report two branches with their events, and restore the present position."""
    branch, position = walk.stepper.branch, walk.stepper.position
    found = []
    for number in (first, second):
        there = walk.branch(number)
        walk.move_to(there, there.steps)
        found.append(_rows_of(walk.config, walk.stepper))
    walk.move_to(branch, position)
    walk.report("compared", (f"Branch {first}", f"Branch {second}", *found))


def _rows_of(config: RunConfig, stepper: Stepper) -> tuple[EventRow, ...]:
    with contextlib.closing(Lookahead()) as lookahead:
        step = lookahead.describe_step(config, stepper, stepper.position, hurried=True)
        return tuple(lookahead.rows[: step.rows])


def avoid(walk: Walk) -> None:
    """Search for a message whose delay prevents the violation that the present step shows.

    Reports the run with the violation and the one without it, with their events.
    """
    walk.rebuild_if_closed()
    stepper = walk.stepper
    branch, position = stepper.branch, stepper.position
    step = walk.step_at(position)
    if step.failure is None:
        raise UsageError("no property is violated here")
    try:
        walk.move_to(branch, step.failure.step)
        with walk.output.capture():  # a step shows what its device is still to do
            while not (broken := _broken(walk)) and stepper.step():
                pass
        if not broken:
            raise UsageError("no property is violated here")
        config = config_with_branch(walk.config, stepper)
        if config.becomes_untimed:
            change, rows = _other_order(walk, config, broken)
        else:
            change, rows = _later_message(walk, broken, step.failure.step), None
        other = stepper.branch
    finally:
        walk.move_to(branch, position)
    remark = highlight_devices(
        f"This does not happen {change}: see the lower diagram", collect_device_names(step.devices)
    )
    walk.report("noted", to_plain_text(remark))
    if rows is None:
        compare(walk, branch.number, other.number)
    else:
        walk.report("compared", ("This run", "Another order", *rows))


def _later_message(walk: Walk, broken: set[str], last: int) -> str:
    """Move to a new branch in which a message up to the `last` step comes later; say which."""
    stepper = walk.stepper
    branch = stepper.branch
    until = sys.maxsize if stepper.ended else stepper.position + _MARGIN
    steps = [event for event in stepper.trace if is_step_event(event)][:last]
    received = [(at, event.envelope) for at, event in enumerate(steps) if event.kind == "receive"]
    # Acting before a search has taken over would drop its schedule, and so change much more.
    takeover_steps = [action.step for action in branch.actions if action.takeover is not None]
    received = [(at, envelope) for at, envelope in received if at > max(takeover_steps, default=-1)]
    for before, envelope in received[: -_MOST_TRIED - 1 : -1]:
        assert envelope is not None
        walk.move_to(branch, before)
        with walk.output.capture():
            stepper.act("delay", envelope.serial)
            stepper.go_to(until)
            is_avoided = not broken & _broken(walk)
        if stepper.position < until and not stepper.ended:
            branch.children.remove(stepper.branch)
            raise UsageError("the search was stopped")
        if is_avoided:
            return (
                f"if device {envelope.destination} receives {format_message(envelope)} "
                f"from device {envelope.sender} later"
            )
        branch.children.remove(stepper.branch)
    raise UsageError(_UNAVOIDABLE)


def _other_order(
    walk: Walk, config: RunConfig, broken: set[str]
) -> tuple[str, list[tuple[EventRow, ...]]]:
    """Return an order of messages that avoids the violation of a counterexample: what is
    different in it, and the events of both runs.

    Such a run has no clock by which to delay a message, so the model checker finds the order.
    """
    from emulators.explore.counterexample.prevention import find_prevention_for_recording

    if config.actions and config.actions[-1].takeover is None:
        raise UsageError("first go to the end of the branch that the search found")
    checks = tuple(sorted(broken.intersection(config.known_properties())))
    if not checks:
        raise UsageError("only the search that found this violation can check another order for it")
    found = find_prevention_for_recording(replace(config, finding=None), checks)
    if found is None:
        raise UsageError(_UNAVOIDABLE)
    with suppress_output(), contextlib.closing(in_steps(found.config, operations=True)[1]) as other:
        other.go_to(walk.stepper.position + _MARGIN)
        return found.description, [_rows_of(walk.config, run) for run in (walk.stepper, other)]


def _broken(walk: Walk) -> set[str]:
    """Return the properties that are violated so far; a deadlock is one."""
    stuck = walk.stepper.ended and is_deadlock(walk.result())
    return {*violated_property_names(walk.stepper.emulator), *(["deadlock"] if stuck else [])}
