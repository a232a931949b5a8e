"""Notices when a scene needs a live run: after a repair, and before a request."""

from __future__ import annotations

from emulators.engine.scenarios.actions import Action
from emulators.engine.simulation.live.obstacles import has_finished
from emulators.execution.runs.stepping.stepper import Stepper
from emulators.support.base.device_names import capitalize_first
from emulators.support.base.phrases import devices

_REPAIRS = ("heal", "restart", "resume", "release", "move")


def find_reason_to_go_live(stepper: Stepper) -> str | None:
    """Return why a scene cannot go on as it is, if it could go on live from the current step."""
    run = stepper.emulator
    actions = stepper.actions_leading_here()
    cut_links = [action.subject for action in actions if action.kind == "cut"]
    has_restored_link = len(set(cut_links)) < len(cut_links)  # A second `cut` restores the link.
    has_repair = has_restored_link or any(action.kind in _REPAIRS for action in actions)
    if not has_repair:
        return None
    if stepper.has_been_live or run.timing.is_scheduled:
        return None
    finished = [index for index, port in run.ports.items() if has_finished(run, port)]
    if finished and stepper.can_resume:
        verb = "has" if len(finished) == 1 else "have"
        return f"{capitalize_first(devices(finished))} {verb} finished"
    can_go_on = stepper.can_resume or not run.workload().needs_restart
    if stepper.ended and run.stopped_by in ("rounds", "time") and can_go_on:
        return "The run has reached its limit"
    return None


def competes_with_automatic_work(stepper: Stepper, action: Action) -> bool:
    """Return whether an action is a request like those that the run still makes by itself.

    That does not count if the run would have to start over to stop making them.
    """
    run = stepper.emulator
    if action.kind != "request" or stepper.has_been_live or run.timing.is_scheduled:
        return False
    workload = run.workload()
    if workload.needs_restart:
        return stepper.position == 0
    return workload.disables_automatic_work or action.method == "enter"
