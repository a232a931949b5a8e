"""Performs one run for a test case, and decides which failures of its devices count against it.

`graded_run` only collects what has happened. Here, a device's exception becomes a violation, and a
missing class or an unfinished method ends the case.
"""

from __future__ import annotations

import gc
from collections.abc import Sequence
from math import inf

from emulators.engine.simulation.faults.adversary import Adversary
from emulators.execution.properties.mistakes import PropertyMistake
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.config import RunConfig, exercise_file
from emulators.execution.runs.load_errors import UnknownAlgorithm
from emulators.execution.runs.many_runs import collect_garbage_between_runs
from emulators.support.base.errors import Failure, UsageError
from emulators.teaching.grading.current_case import CurrentCase
from emulators.teaching.grading.execution.builtin_checks import (
    MESSAGES_CHECK,
    NO_FAILURE,
    NO_FAILURE_CHECK,
    SOME_MESSAGES,
)
from emulators.teaching.grading.execution.graded_run import GradedRun, Judgement
from emulators.teaching.grading.execution.run_execution import Repair, graded_run
from emulators.teaching.grading.execution.unfinished_parts import (
    build_missing_class_error,
    raise_if_unfinished,
)
from emulators.teaching.grading.outcome import CouldNotRun

FLOOD_MESSAGES = 10_000
"""The number of messages from which a run counts as a flood."""


def run_for_case(
    config: RunConfig,
    judgements: Sequence[Judgement],
    *,
    case: CurrentCase | None,
    judged_apart: str,
    repair: Repair | None,
    adversary: Adversary | None,
) -> GradedRun:
    """Perform a run, and return it with all its violations, the likeliest cause first.

    `judged_apart` names a function of the program whose exceptions do not count. Raises
    `CouldNotRun` if the file cannot be loaded, `NotYetImplemented` if the run needs a part that is
    not written yet, and the exception of a check that cannot decide an otherwise correct run.
    """
    collect_garbage_between_runs()
    try:
        run = graded_run(config, judgements, repair=repair, adversary=adversary)
    except UnknownAlgorithm:  # With a star import in the file, only loading it can show this.
        raise build_missing_class_error(exercise_file(config), config.algorithm) from None
    except PropertyMistake:  # This kind of `UsageError` is the suite's fault.
        raise
    except UsageError as error:
        raise CouldNotRun(str(error)) from None
    if run.statistics.sent >= FLOOD_MESSAGES:
        gc.collect()  # The garbage of such a long run has reached the oldest generation.

    failures = [failure for failure in run.failures if _is_mistake(failure, run, judged_apart)]
    for failure in _select_failures_of_case(failures, run, case):
        run.violations.append(_convert_to_violation(failure, run))
    run.violations.sort(key=_rank_violation)
    raise_if_unfinished(run, failures, case, repair)
    if run.doubt is not None and not run.violations:
        raise run.doubt
    return run


def explain_silence(run: GradedRun) -> Violation:
    """Return the violation of a run in which no device sends a message.

    If a device has failed, that is reported instead, since it may be the one that was to begin.
    """
    for failure in run.failures:
        if failure.fatal and failure.device is not None and _is_mistake(failure, run):
            return _convert_to_violation(failure, run)
    if any(failure.kind == "deadlock" for failure in run.failures):
        hint = "all devices wait for a message, so one of them has to send first"
    else:
        hint = "the only way from one device to another is self.medium.send(message)"
    return Violation(MESSAGES_CHECK, SOME_MESSAGES, "no device sends a message", hint=hint)


# -- which failures of devices count


def _is_mistake(failure: Failure, run: GradedRun, judged_apart: str = "") -> bool:
    """Return whether a failure that the simulator has reported makes a graded run fail.

    `judged_apart` names a function of the program whose exceptions do not count.
    """
    if failure.kind == "endless_loop":
        return True  # Even in `print_result`, since it keeps the case's other runs from being made.
    if failure.is_in_print_result and not run.prints_matter:
        return False  # No check has looked at what the devices print.
    if judged_apart and failure.raised_in == judged_apart:
        return False
    if failure.kind == "deadlock":
        return False  # Servers rightly wait forever. A case that minds checks for termination.
    return failure.fatal or not failure.tolerated


def _select_failures_of_case(
    failures: list[Failure], run: GradedRun, case: CurrentCase | None
) -> list[Failure]:
    """Return those failures of a run for which its case loses points.

    If a case is about certain methods and all its checks hold, an exception elsewhere is left to
    the other cases.
    """
    if case is None or not case.parts or run.violations or run.hangs:
        return failures
    return [failure for failure in failures if _may_be_in_methods(failure, case.parts)]


def _may_be_in_methods(failure: Failure, methods: Sequence[str]) -> bool:
    """Return whether a failure is in one of `methods` (``Class.method``), or has no location."""
    if failure.place is None:
        return True
    return any(method.endswith(f".{failure.place.function}") for method in methods)


def _convert_to_violation(failure: Failure, run: GradedRun) -> Violation:
    events = tuple(event for event in run.trace.of("fail") if event.subject is failure)
    reason = failure.headline
    if failure.place:
        reason += f", at {failure.place}"
    return Violation(
        NO_FAILURE_CHECK, NO_FAILURE, reason, events, failure.hint, place=failure.place
    )


# -- which violation comes first


def _rank_violation(violation: Violation) -> tuple[bool, bool, float]:
    """Return a key that sorts the violations of one run, the likeliest cause first.

    Violations at a certain step come first, in the order of time. Omissions follow, because
    something may be missing only as a consequence. A violation of termination says the least about
    the cause, so it comes last in its group.
    """
    last_time = max((time for _, time, _, _ in violation.events), default=inf)
    return is_omission(violation), violation.property == "termination", last_time


def is_omission(violation: Violation) -> bool:
    """Return whether a violation shows only at the end of its run, and not in a certain step."""
    return violation.at_end or not violation.events
