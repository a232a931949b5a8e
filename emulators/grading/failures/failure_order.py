"""Decides which of several failures a student should read first.

An error in the program comes before what follows from it, and a broken rule comes before a run that
merely does not end.
"""

from __future__ import annotations

from dataclasses import replace

from emulators.events.model import Event
from emulators.grading.execution.graded_run import FAILS, GradedRun
from emulators.grading.outcome import FailureKind
from emulators.properties import subjects
from emulators.properties.violation import Violation

_ABOUT_PROGRESS = ("termination", "deadlock", "can_finish", "livelock", "effort")
"""The properties whose violation says only that a run does not end."""


def order_in_run(violation: Violation) -> tuple[bool, bool, float]:
    """Return a key that sorts the violations of one run, the likeliest cause first.

    What has happened is sorted by time. What is missing in the end comes after that, because it may
    be a consequence. That a device does not end says the least.
    """
    last_time = max((time for _, time, _, _ in violation.events), default=float("inf"))
    return is_omission(violation), violation.property == "termination", last_time


def is_omission(violation: Violation) -> bool:
    """Return whether a violation shows only at the end of its run, and not in a certain step."""
    return violation.at_end or not violation.events


def kind_of_property(name: str) -> FailureKind:
    """Return the kind of a failure of which only the violated property is known."""
    if name == FAILS:
        return FailureKind.ERROR
    return FailureKind.NO_END if name in _ABOUT_PROGRESS else FailureKind.VIOLATION


def kind_of_run(run: GradedRun) -> FailureKind:
    """Return the kind of the first violation of a failed run."""
    violation = run.violations[0]
    if _wrong_address(run) is not None:
        return FailureKind.ERROR
    kind = kind_of_property(violation.property)
    should_end = run.config.must_end or "termination" in run.config.promises
    is_cut_off = should_end and bool(run.stopped_by)
    if kind is FailureKind.VIOLATION and is_omission(violation) and is_cut_off:
        return FailureKind.NO_END
    return kind


def with_wrong_address_first(run: GradedRun) -> Violation:
    """Return the first violation of a run, led by the undeliverable message that may explain it.

    A wrong address alone does not fail a case, so the violation keeps its property.
    """
    violation = run.violations[0]
    event = _wrong_address(run)
    if event is None or event in violation.events:
        return violation
    return replace(
        violation,
        reason=f"{_describe_address(run, event)}; after that, {violation.reason}",
        events=(event, *violation.events),
        at_end=True,
        notes=(),
        hint=_hint_on_address(run, event),
        about=(subjects.message(event, "destination"), *violation.about),
    )


def _describe_address(run: GradedRun, event: Event) -> str:
    """Say what is wrong with the destination of an undeliverable message."""
    from emulators.events.value_text import format_value  # a run that passes does not need it

    sender = f"device {event.device}"
    destination = event.envelope.destination
    count = run.config.devices
    if type(destination) is not int:
        shown = format_value(destination, exact=True)
        return f"{sender} sends to a device that does not exist: {shown}"
    if destination in range(count):
        return f"{sender} sends to device {destination}, which is not its neighbor"
    indices = "0 and 1" if count == 2 else f"0 to {count - 1}"
    return (
        f"{sender} sends to device {destination}, which does not exist: "
        f"with {count} devices there are only {indices}"
    )


def _wrong_address(run: GradedRun) -> Event | None:
    """Return the undeliverable message that a run's violation names, or that may have caused it."""
    violation = run.violations[0]
    if violation.property == FAILS:
        return None
    for event in violation.events:
        kind, _, _, _ = event
        if kind == "undeliverable":
            return event
    return next(iter(run.trace.of("undeliverable")), None) if is_omission(violation) else None


def _hint_on_address(run: GradedRun, event: Event) -> str:
    """Return the simulator's hint on a destination that is no number, such as None."""
    if type(event.envelope.destination) is int:
        return ""
    reports = (
        failure for failure in run.failures if failure.device == event.device and not failure.fatal
    )
    return next((failure.hint for failure in reports), "")
