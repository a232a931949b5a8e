"""Turns the first violation of a failed run into the exception that ends its case.

A check may bring its own hint. The hints here are on mistakes that beginners make in any algorithm,
and each is given only if the run shows that mistake.
"""

from __future__ import annotations

from dataclasses import replace

from emulators.engine.events.model import Event, as_event
from emulators.execution.course.templates.unchanged import UnchangedCode
from emulators.execution.properties import subjects
from emulators.execution.properties.describe_violations import devices_mentioned_in
from emulators.execution.properties.violation import Violation
from emulators.support.base.errors import Failure
from emulators.support.base.phrases import devices
from emulators.teaching.grading.execution.builtin_checks import EFFORT_CHECK, NO_FAILURE_CHECK
from emulators.teaching.grading.execution.case_run import is_omission
from emulators.teaching.grading.execution.graded_run import GradedRun
from emulators.teaching.grading.failures.failure_order import (
    classify_failed_case,
    get_flood_to_blame,
)
from emulators.teaching.grading.outcome import Evidence, Failed

_WAITING_PROPERTIES = ("termination", "deadlock")
"""The properties that a waiting device violates. Their own hints are the same for every run."""
_EMPTY_INPUT_ERRORS = (
    "IndexError",
    "KeyError",
    "ValueError",
    "ZeroDivisionError",
    "StatisticsError",
)
"""The exceptions that Python raises if a program computes with an empty collection."""


def build_failure(run: GradedRun, evidence: Evidence | None) -> Failed:
    """Return a `Failed` for the first violation of a run, with a hint and any first warning."""
    violation = run.violations[0]
    hints = []
    if hint := _choose_hint(run):
        hints.append(hint)
    if run.warnings:
        warning = run.warnings[0]
        location = f" ({warning.place})" if warning.place else ""
        warning_text = f"the run also warned: {warning.problem}{location}"
        hints.append(f"{warning_text}: {warning.hint}")
        if evidence and warning.place:
            evidence = replace(evidence, warning=warning_text)

    failure = Failed(
        violation.reason,
        expected=violation.sentence,
        hint="; ".join(hints),
        evidence=evidence,
        check=violation.property,
    )
    failure.failure_kind = classify_failed_case(run)
    if device_failure := find_device_failure(violation):
        culprit = "the run" if device_failure.device is None else f"device {device_failure.device}"
        failure.gist = device_failure.summary or f"{culprit} fails: {device_failure.problem}"
        failure.place = device_failure.place
        failure.error_name = device_failure.error_name
    return failure


def find_device_failure(violation: Violation) -> Failure | None:
    """Return the failure that a violation stands for, or None if it is that of another check."""
    if violation.property != NO_FAILURE_CHECK:
        return None
    for event in map(as_event, violation.events):
        if event.kind == "fail":
            failure: Failure = event.subject
            return failure
    return None


# -- hints


def _choose_hint(run: GradedRun) -> str:
    """Return the hint for the first violation of a run, which is empty if nothing fits.

    A specific hint of the check is best, then that of a flood, then a diagnosis of the run. Only
    for the check of the effort does the flood come first.
    """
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


def _diagnose_reading_too_early(run: GradedRun, violation: Violation) -> str | None:
    """Return a hint if a device in a synchronous run fails without having read any message."""
    if run.config.type != "sync" or not violation.events:
        return None
    _, failure_time, device, failure = violation.events[0]
    if device is None or failure.error_name not in _EMPTY_INPUT_ERRORS:
        return None
    if _has_received_anything(device, run):
        return None
    if not any(send.time <= failure_time for send in _list_unread_messages(device, run)):
        return None
    return (
        f"device {device} has read none of its messages: a message arrives in the round after it "
        "is sent, so call wait_for_next_round() before you receive"
    )


def _diagnose_omission(run: GradedRun, violation: Violation) -> str | None:
    """Say why something is missing at the end, for the device that the report explains first."""
    # In a story, and after a crash, messages are left unread on purpose.
    if run.story or not is_omission(violation) or any(run.trace.of("crash", "undeliverable")):
        return None
    device = _find_suspect(run, violation)
    if device is None:
        return None
    return_times = {event.device: event.time for event in run.trace.of("end")}
    if device in return_times:
        return _diagnose_early_return(run, device, return_times[device])
    if violation.property in _WAITING_PROPERTIES:
        return _diagnose_futile_wait(run, device, returned_devices=set(return_times))
    return None


def _diagnose_early_return(run: GradedRun, device: int, return_time: int) -> str | None:
    """Return a hint if the student's `run` has returned with unread messages."""
    code = getattr(type(run.devices[device]).run, "__code__", None)
    if not _list_unread_messages(device, run) or code is None:
        return None
    if UnchangedCode(run.config.lecture).is_provided(code):
        return None
    has_waited = return_time > 0 or _has_received_anything(device, run)
    if not has_waited:
        return (
            f"device {device} returns without ever waiting: check the condition on which `run` "
            "ends. While a message is on its way, receive() gives None and wait_for_message() waits"
        )
    return (
        f"device {device} returns before it has read all that is sent to it: "
        "check the condition on which `run` ends"
    )


def _diagnose_futile_wait(run: GradedRun, device: int, returned_devices: set[int]) -> str | None:
    """Return a hint if a device waits, although all that ever sent to it have returned."""
    senders = {send.device for send in _list_sends_to(device, run)} - {device}
    if _list_unread_messages(device, run) or not senders.issubset(returned_devices):
        return None
    if not senders:
        return f"nothing is ever sent to device {device}"
    verb = "has" if len(senders) == 1 else "have"
    return f"{devices(senders)} {verb} returned, and device {device} has read all its messages"


# -- what a run shows about a device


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


def _has_received_anything(device: int, run: GradedRun) -> bool:
    return any(event.device == device for event in run.trace.of("receive"))


def _list_unread_messages(device: int, run: GradedRun) -> list[Event]:
    finished = {event.envelope.original for event in run.trace.of("receive", "lose")}
    return [send for send in _list_sends_to(device, run) if send.envelope.original not in finished]


def _list_sends_to(device: int, run: GradedRun) -> list[Event]:
    return [event for event in run.trace.of("send") if event.envelope.destination == device]
