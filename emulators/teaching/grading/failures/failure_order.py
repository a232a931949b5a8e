"""Decides which of several failures a student should read first.

An error in the program comes before what follows from it, and a broken rule comes before a run that
merely does not end. Two causes may lie behind a violation: a flood of messages, and a message to a
wrong address. `add_flood` and `add_wrong_address` put them at the front of its reason.
"""

from __future__ import annotations

from dataclasses import replace

from emulators.engine.events.model import Event
from emulators.execution.properties import subjects
from emulators.execution.properties.violation import Violation
from emulators.teaching.grading.execution.builtin_checks import EFFORT_CHECK, NO_FAILURE_CHECK
from emulators.teaching.grading.execution.case_run import is_omission
from emulators.teaching.grading.execution.graded_run import GradedRun
from emulators.teaching.grading.outcome import FailureKind

_PROGRESS_PROPERTIES = ("termination", "deadlock", "can_finish", "livelock", EFFORT_CHECK)
"""The properties whose violation says only that a run does not end."""


def classify_property(name: str) -> FailureKind:
    """Return the kind of a failure of which only the violated property is known."""
    if name == NO_FAILURE_CHECK:
        return FailureKind.ERROR
    if name in _PROGRESS_PROPERTIES:
        return FailureKind.NO_END
    return FailureKind.VIOLATION


def classify_failed_run(run: GradedRun) -> FailureKind:
    """Return the kind of the first violation of a failed run."""
    if _find_wrong_address(run) is not None:
        return FailureKind.ERROR
    violation = run.violations[0]
    kind = classify_property(violation.property)
    has_not_ended = run.config.promises_to_end and bool(run.stopped_by)
    if kind is FailureKind.VIOLATION and is_omission(violation) and has_not_ended:
        return FailureKind.NO_END  # What is missing is probably missing because the run is stuck.
    return kind


def classify_failed_case(run: GradedRun) -> FailureKind:
    """Return the kind by which a report ranks the case that has failed in this run.

    Unlike `classify_failed_run`, which chooses among the runs of a case, it cannot affect points.
    """
    violation = run.violations[0]
    if is_stall(violation):
        return FailureKind.STALL
    if get_flood_to_blame(run):
        return FailureKind.NO_END  # A case about the flood itself says more.
    kind = classify_failed_run(run)
    if kind is FailureKind.VIOLATION and violation.is_timeout:
        return FailureKind.NO_END
    return kind


# -- a stall


def is_stall(violation: Violation) -> bool:
    """Return whether a violation says only that the program was stopped for what it has cost."""
    if violation.property != NO_FAILURE_CHECK:
        return violation.property == EFFORT_CHECK
    kinds = [failure.kind for kind, _, _, failure in violation.events if kind == "fail"]
    return "endless_loop" in (violation.failure_kind, *kinds)


def list_violations_despite_stall(run: GradedRun) -> list[Violation]:
    """Return the violations of a run, without a stall and whatever may be missing because of it."""
    if not run.hangs:
        return [violation for violation in run.violations if not is_stall(violation)]
    # A property always says with `at_end` if something is missing, but a function need not.
    function_names = {getattr(judgement, "__name__", "") for judgement in run.judgements}
    return [
        violation
        for violation in run.violations
        if not is_stall(violation)
        and not violation.at_end
        and (violation.events or violation.property not in function_names)
    ]


# -- a flood as the cause


def get_flood_to_blame(run: GradedRun) -> Violation | None:
    """Return the flood of a failed run, unless something else has gone wrong before its end."""
    violation = run.violations[0]
    if run.flood is None or classify_failed_run(run) is FailureKind.ERROR:
        return None
    if is_omission(violation) or violation.property == EFFORT_CHECK:
        return run.flood
    return None


def add_flood(run: GradedRun) -> Violation:
    """Return the first violation of a run, led by the flood that explains it, if there is one."""
    violation = run.violations[0]
    flood = get_flood_to_blame(run)
    if flood is None:
        return violation
    about = violation.about
    sends = list(run.trace.of("send"))
    if sends and violation.property in _PROGRESS_PROPERTIES:
        about = (subjects.message(sends[-1]),)  # Where the devices wait is beside the point.
    return replace(violation, reason=f"{flood.reason}; {violation.reason}", about=about)


# -- a wrong address as the cause


def add_wrong_address(run: GradedRun) -> Violation:
    """Return the first violation of a run, extended by a wrong address that may explain it.

    If an undeliverable message may be the cause, that message is put at the front of the reason and
    the events. A wrong address alone does not fail a case, so the violation keeps its property.
    """
    violation = run.violations[0]
    event = _find_wrong_address(run)
    if event is None or event in violation.events:
        return violation
    cause = _describe_wrong_address(event, run.config.devices)
    return replace(
        violation,
        reason=f"{cause}; after that, {violation.reason}",
        events=(event, *violation.events),
        at_end=True,
        notes=(),
        hint=_find_address_hint(run, event),
        about=(subjects.message(event, "destination"), *violation.about),
    )


def _find_wrong_address(run: GradedRun) -> Event | None:
    """Return the undeliverable message that a run's violation names, or that may have caused it."""
    violation = run.violations[0]
    if violation.property == NO_FAILURE_CHECK:
        return None
    for event in violation.events:
        kind, _, _, _ = event
        if kind == "undeliverable":
            return event
    if is_omission(violation):
        return next(run.trace.of("undeliverable"), None)
    return None


def _describe_wrong_address(event: Event, device_count: int) -> str:
    from emulators.engine.events.value_text import (
        format_value,  # A run that passes does not need it.
    )

    sender = f"device {event.device}"
    destination = event.envelope.destination
    if type(destination) is not int:
        value = format_value(destination, exact=True)
        return f"{sender} sends to a device that does not exist: {value}"
    if destination in range(device_count):
        return f"{sender} sends to device {destination}, which is not its neighbor"
    indices = "0 and 1" if device_count == 2 else f"0 to {device_count - 1}"
    return (
        f"{sender} sends to device {destination}, which does not exist: "
        f"with {device_count} devices there are only {indices}"
    )


def _find_address_hint(run: GradedRun, event: Event) -> str:
    """Return the simulator's hint on a destination that is not a number, or an empty string."""
    if type(event.envelope.destination) is int:
        return ""
    for failure in run.failures:
        if failure.device == event.device and not failure.fatal:
            return failure.hint
    return ""
