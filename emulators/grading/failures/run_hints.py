"""Hints on mistakes that beginners make in any algorithm, each given only if the run shows it."""

from __future__ import annotations

from emulators.base.phrases import devices
from emulators.course.unchanged_code import UnchangedCode
from emulators.events.model import Event
from emulators.grading.execution.builtin_checks import EFFORT_CHECK, NO_FAILURE_CHECK
from emulators.grading.execution.case_run import is_omission
from emulators.grading.execution.graded_run import GradedRun
from emulators.grading.failures.failure_order import get_flood_to_blame
from emulators.properties import subjects
from emulators.properties.describe_violations import devices_mentioned_in
from emulators.properties.violation import Violation

_WAITING_PROPERTIES = ("termination", "deadlock")
"""The properties that a waiting device violates. Their own hints are the same for every run."""
_EMPTY_INPUT_ERRORS = ("IndexError", "KeyError", "ValueError", "ZeroDivisionError", "Statistics")
"""How the exceptions begin that Python raises if a program computes with an empty collection."""


def choose_hint(run: GradedRun) -> str:
    """Return the hint for the first violation of a run, or an empty string if nothing fits."""
    violation = run.violations[0]
    has_specific_hint = violation.hint and violation.property not in _WAITING_PROPERTIES
    flood = get_flood_to_blame(run)
    if flood and (violation.property == EFFORT_CHECK or not has_specific_hint):
        return flood.hint
    if has_specific_hint:
        return violation.hint
    if violation.property == NO_FAILURE_CHECK:
        hint = _diagnose_reading_too_early(run, violation)
    else:
        hint = _diagnose_omission(run, violation)
    return hint or violation.hint


def _diagnose_reading_too_early(run: GradedRun, violation: Violation) -> str:
    """Return a hint if a device in a synchronous run fails without having read any message."""
    if run.config.type != "sync" or not violation.events:
        return ""
    _, failure_time, device, failure = violation.events[0]
    if device is None or not failure.problem.startswith(_EMPTY_INPUT_ERRORS):
        return ""
    if _has_received_anything(device, run):
        return ""
    if not any(send.time <= failure_time for send in _list_unread_messages(device, run)):
        return ""
    return (
        f"device {device} has read none of its messages: a message arrives in the round after it "
        "is sent, so call wait_for_next_round() before you receive"
    )


def _diagnose_omission(run: GradedRun, violation: Violation) -> str:
    """Return a hint on why something is missing at the end of a run, or an empty string.

    The hint is about the device that the report explains first. That device may have returned with
    unread messages, or may wait although all devices that sent to it have returned.
    """
    # In a story, and after a crash, messages are left unread on purpose.
    if run.story or not is_omission(violation) or any(run.trace.of("crash", "undeliverable")):
        return ""
    device = _find_suspect(run, violation)
    if device is None:
        return ""
    return_times = {event.device: event.time for event in run.trace.of("end")}
    has_unread_messages = bool(_list_unread_messages(device, run))

    if device in return_times:
        code = getattr(type(run.devices[device]).run, "__code__", None)
        if not has_unread_messages or code is None:
            return ""
        if UnchangedCode(run.config.lecture).is_provided(code):
            return ""
        has_waited = return_times[device] > 0 or _has_received_anything(device, run)
        return _describe_early_return(device, has_waited)

    senders = {send.device for send in _list_sends_to(device, run)} - {device}
    is_waiting_in_vain = not has_unread_messages and senders.issubset(return_times)
    if violation.property in _WAITING_PROPERTIES and is_waiting_in_vain:
        return _describe_futile_wait(device, senders)
    return ""


def _find_suspect(run: GradedRun, violation: Violation) -> int | None:
    """Return the device of a violation's first subject, or else the first one that it names."""
    for subject in violation.about:
        if subject.device is not None:
            return subject.device
        if subject.kind == subjects.IGNORED:
            for send in run.trace.of("send"):
                if send.envelope.serial == subject.path[0]:
                    return int(send.envelope.destination)
    first_line, _, _ = violation.reason.partition("\n")
    return next(iter(devices_mentioned_in(first_line)), None)


def _describe_early_return(device: int, has_waited: bool) -> str:
    if not has_waited:
        return (
            f"device {device} returns without ever waiting: check the condition on which `run` "
            "ends. While a message is on its way, receive() gives None and wait_for_message() waits"
        )
    return (
        f"device {device} returns before it has read all that is sent to it: "
        "check the condition on which `run` ends"
    )


def _describe_futile_wait(device: int, senders: set[int]) -> str:
    """Return the hint for a device that waits, although all that ever sent to it have returned."""
    if not senders:
        return f"nothing is ever sent to device {device}: which device should send to it?"
    verb = "has" if len(senders) == 1 else "have"
    return (
        f"{devices(senders)} {verb} returned, and device {device} has read all its mail: is a "
        "last message missing, or does it wait for too much?"
    )


def _has_received_anything(device: int, run: GradedRun) -> bool:
    return any(event.device == device for event in run.trace.of("receive"))


def _list_unread_messages(device: int, run: GradedRun) -> list[Event]:
    """Return the send events of the messages to a device that were neither lost nor received."""
    finished = {event.envelope.original for event in run.trace.of("receive", "lose")}
    return [send for send in _list_sends_to(device, run) if send.envelope.original not in finished]


def _list_sends_to(device: int, run: GradedRun) -> list[Event]:
    return [event for event in run.trace.of("send") if event.envelope.destination == device]
