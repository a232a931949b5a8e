"""Hints on mistakes that beginners make in any algorithm, each given only if the run shows it."""

from __future__ import annotations

from emulators.base.phrases import devices
from emulators.events.model import Event
from emulators.grading.execution.graded_run import FAILS, GradedRun
from emulators.grading.failures.failure_order import is_omission
from emulators.properties.describe_violations import devices_mentioned_in
from emulators.properties.violation import Violation

_WITH_GENERAL_HINTS = ("termination", "deadlock")
"""These properties have the same hint for every run, so one about this run is better."""
_ERRORS_OF_NO_INPUT = ("IndexError", "KeyError", "ValueError", "ZeroDivisionError", "Statistics")
"""What Python raises if a program computes with a collection that is empty."""


def hint_for(run: GradedRun) -> str:
    """Return the hint for the first violation of a run, or an empty string if nothing fits."""
    violation = run.violations[0]
    if violation.hint and violation.property not in _WITH_GENERAL_HINTS:
        return violation.hint
    return _hint_from_events(run, violation) or violation.hint


def _hint_from_events(run: GradedRun, violation: Violation) -> str:
    if violation.property == FAILS:
        return _hint_on_reading_too_early(run, violation)
    # In a story, and after a crash, messages are left unread on purpose.
    if run.story or not is_omission(violation) or any(run.trace.of("crash", "undeliverable")):
        return ""
    named = devices_mentioned_in(violation.reason.partition("\n")[0])
    if not named:
        return ""
    device = named[0]
    end_times = {event.device: event.time for event in run.trace.of("end")}
    unread = _unread_by(device, run)
    if device in end_times:
        has_waited = end_times[device] > 0 or _has_read(device, run)
        return _hint_on_returning_early(device, has_waited) if unread else ""
    senders = {event.device for event in run.trace.of("send") if _is_for(device, event)} - {device}
    if violation.property in _WITH_GENERAL_HINTS and not unread and senders <= end_times.keys():
        return _hint_on_waiting_in_vain(device, senders)
    return ""


def _hint_on_returning_early(device: int, has_waited: bool) -> str:
    if not has_waited:
        return (
            f"device {device} returns without ever waiting: check the condition on which `run` "
            "ends. While a message is on its way, receive() gives None and wait_for_message() waits"
        )
    return (
        f"device {device} returns before it has read all that is sent to it: "
        "check the condition on which `run` ends"
    )


def _hint_on_waiting_in_vain(device: int, senders: set[int]) -> str:
    if not senders:
        return f"nothing is ever sent to device {device}: which device should send to it?"
    verb = "has" if len(senders) == 1 else "have"
    return (
        f"{devices(senders)} {verb} returned, and device {device} has read all its mail: is a "
        "last message missing, or does it wait for too much?"
    )


def _hint_on_reading_too_early(run: GradedRun, violation: Violation) -> str:
    """Return a hint if a device in a run with rounds fails without having read any of its mail."""
    if run.config.type != "sync" or not violation.events:
        return ""
    _, time, device, failure = violation.events[0]
    if device is None or not failure.problem.startswith(_ERRORS_OF_NO_INPUT):
        return ""
    if _has_read(device, run) or not any(event.time <= time for event in _unread_by(device, run)):
        return ""
    return (
        f"device {device} has read none of its messages: a message arrives in the round after it "
        "is sent, so call wait_for_next_round() before you receive"
    )


def _has_read(device: int, run: GradedRun) -> bool:
    return any(event.device == device for event in run.trace.of("receive"))


def _unread_by(device: int, run: GradedRun) -> list[Event]:
    """Return the sends of the messages to a device that were neither lost nor received."""
    gone = {event.envelope.original for event in run.trace.of("receive", "lose")}
    return [
        event
        for event in run.trace.of("send")
        if _is_for(device, event) and event.envelope.original not in gone
    ]


def _is_for(device: int, event: Event) -> bool:
    return bool(event.envelope.destination == device)
