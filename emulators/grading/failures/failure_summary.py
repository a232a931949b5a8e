"""Turns the first violation of a failed run into the exception that ends its case."""

from __future__ import annotations

from emulators.base.errors import Failure
from emulators.events.model import as_event
from emulators.grading.execution.builtin_checks import NO_FAILURE_CHECK
from emulators.grading.execution.graded_run import GradedRun
from emulators.grading.failures.failure_order import classify_failed_run, get_flood_to_blame
from emulators.grading.failures.run_hints import choose_hint
from emulators.grading.outcome import Evidence, Failed, FailureKind
from emulators.properties.violation import Violation


def build_failure(run: GradedRun, evidence: Evidence | None) -> Failed:
    """Return a `Failed` for the first violation of a run, with a hint and any first warning."""
    violation = run.violations[0]
    hints = []
    if hint := choose_hint(run):
        hints.append(hint)
    if run.warnings:
        hints.append(_describe_warning(run.warnings[0]))

    failure = Failed(
        violation.reason,
        expected=violation.sentence,
        hint="; ".join(hints),
        evidence=evidence,
        check=violation.property,
    )
    failure.failure_kind = classify_failed_run(run)
    if get_flood_to_blame(run):
        failure.failure_kind = FailureKind.NO_END  # A case about the flood itself says more.
    if device_failure := _find_device_failure(violation):
        failure.gist = _summarize_device_failure(device_failure)
        failure.place = device_failure.place
    return failure


def _describe_warning(warning: Failure) -> str:
    location = f" ({warning.place})" if warning.place else ""
    return f"the run also warned: {warning.problem}{location}: {warning.hint}"


def _find_device_failure(violation: Violation) -> Failure | None:
    """Return the exception or endless loop that a violation reports, if it reports one."""
    if violation.property != NO_FAILURE_CHECK:
        return None
    for event in map(as_event, violation.events):
        if event.kind == "fail":
            failure: Failure = event.subject
            return failure
    return None


def _summarize_device_failure(failure: Failure) -> str:
    if failure.summary:
        return failure.summary
    culprit = "the run" if failure.device is None else f"device {failure.device}"
    return f"{culprit} fails: {failure.problem}"
