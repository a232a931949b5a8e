"""Selects and explains the causes of a failed run, with the most useful one first.

A run can go wrong in two ways. A *violation* is a broken property. A *failure* is anything else
that stops a device or the run, such as an exception. Only violations can be traced back to the
program, so a failure is expressed as a violation for that purpose.

`find_causes` chooses the causes. Each is a `FailureCause`: a violation with its explanation, which
can put itself into words for the report.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import cached_property

from emulators.engine.events.model import Event
from emulators.execution.properties.describe_violations import format_violation
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.prepared_run import Result
from emulators.execution.runs.verdict import (
    RunVerdict,
    is_deadlock,
    unfinished_parts,
    violation_order,
)
from emulators.support.base.device_names import report_with_names, with_names
from emulators.support.base.errors import DEADLOCK_PROBLEM, Failure, format_grouped_failures
from emulators.support.base.outcomes import describe_violated
from emulators.views.explanation.answer import Why
from emulators.views.explanation.report_helpers import format_failure_chain, has_chain

_MAX_CAUSES = 3
"""The limit on traced violations. Tracing one costs at least two repetitions of the run."""


def find_causes(
    run: Result, verdict: RunVerdict, explain: Callable[[Violation], Why]
) -> list[FailureCause]:
    """Choose the most useful causes of a failed run, each of which `explain` can trace.

    A failure comes first, then a broken safety property, then a lack of progress. A program that is
    not implemented yet has no causes worth tracing.
    """
    violations = [judgement.violation for judgement in verdict.judgements if judgement.violation]
    if run.has_stored_violation and verdict.judgements[0].violation:
        # A replay must lead with the violation that was recorded, even if another is more useful.
        recorded_violation, *other_violations = violations
        violations = [recorded_violation, *sorted(other_violations, key=violation_order)]
    elif unfinished_parts(run):
        return []
    else:
        violations.sort(key=violation_order)
        if run.failures or is_deadlock(run):
            return _find_causes_of_aborted_run(run, violations, explain)
        if verdict.flood is not None:
            # A broken rule may have caused the flood. What is missing at the end follows from it.
            violations = sorted([verdict.flood, *violations], key=violation_order)
    return [FailureCause(violation, explain) for violation in violations[:_MAX_CAUSES]]


def _find_causes_of_aborted_run(
    run: Result, violations: Sequence[Violation], explain: Callable[[Violation], Why]
) -> list[FailureCause]:
    """Return the causes of a run that has a failure or ends in a deadlock.

    The causes are the failure or deadlock itself, and the first few violations that happened before
    it. An error is listed first, and a deadlock or a stall last. Violations of the final state are
    left out, because they merely follow from the early end.
    """
    failure = run.failures[0] if run.failures else None
    if failure is None or failure.kind == "deadlock":
        fatal_violation: Violation | None = _get_deadlock_violation(violations)
    else:
        fatal_violation = _convert_to_violation(failure, run)

    earlier_violations = [
        violation
        for violation in violations
        if not violation.at_end and violation is not fatal_violation
    ]
    causes = [
        FailureCause(violation, explain) for violation in earlier_violations[: _MAX_CAUSES - 1]
    ]
    if fatal_violation is None:
        return causes
    fatal_cause = FailureCause(fatal_violation, explain, failure)
    if failure is None or failure.kind != "other":  # a lack of progress, which comes last
        return [*causes, fatal_cause]
    return [fatal_cause, *causes]


def _get_deadlock_violation(violations: Sequence[Violation]) -> Violation:
    """Return the violation that reports a deadlock, or a new one if no property has reported it."""
    for violation in violations:
        if violation.property == "deadlock":
            return violation
    return Violation("deadlock", "", DEADLOCK_PROBLEM)


def _convert_to_violation(failure: Failure, run: Result) -> Violation | None:
    """Express a failure as a traceable violation, or return None if the program is not at fault."""
    if failure.ours or failure.device is None:
        return None
    # Without its event, a repetition would not call `print_result`, nor know which loop is endless.
    if failure.is_in_print_result or failure.kind == "endless_loop":
        event = Event("fail", run.statistics.time, failure.device, failure)
        return Violation("no_failure", "", failure.problem, (event,))
    return Violation("no_failure", "", failure.problem)


# -- the report on a cause


@dataclass
class FailureCause:
    """A violation and its explanation. `failure` is set if the violation stands for a failure."""

    violation: Violation
    explain: Callable[[Violation], Why]
    failure: Failure | None = None

    @cached_property
    def why(self) -> Why:
        """The explanation. It takes repetitions of the run, so it is found only if it is read."""
        return self.explain(self.violation)

    def without_code(self) -> FailureCause:
        """Return this cause with an explanation that does not quote the program."""
        return replace(self, explain=lambda violation: self.why.without_code())

    def format_report(self, run: Result) -> list[str]:
        """Return the steps of the program that led to this cause, and then what is wrong.

        That is the order of a traceback, in which the end of the output says the most.
        """
        if self.failure is not None:
            text = self._format_failure(self.failure, run)
        else:
            text = self._format_violation(run)
        return [*format_failure_chain(self.why), *text.rstrip().split("\n")]

    def format_summary(self, run: Result) -> str:
        """Return a single line that mentions this cause beside the report on a more useful one."""
        if self.failure is not None:
            text = self.failure.headline
        else:
            reason, _, _ = self.violation.reason.partition("\n")
            text = f"{describe_violated(self.violation.property)}: {reason}"
        return f"Also: {with_names(text, run.device_names)}"

    def _format_failure(self, failure: Failure, run: Result) -> str:
        """Return the report on the run's first failure.

        An explanation that quotes the program makes some details redundant: the last message, and
        where each device of a deadlock waits. These are dropped.
        """
        if self.why.lines:
            failure = replace(failure, last_message="")
            if failure.kind == "deadlock" and is_deadlock(run):
                requests = run.emulator.critical_section.requests
                failure.details = list(requests.describe_waits()) if requests else []
        # The later failures are passed too, because one report covers all that are alike.
        reports = format_grouped_failures([failure, *run.failures[1:]])
        return report_with_names(reports[0], run.device_names)

    def _format_violation(self, run: Result) -> str:
        """Return the report on the violation. A traced explanation replaces its list of events."""
        names = run.device_names
        violation = replace(
            self.violation,
            reason=with_names(self.violation.reason, names),
            hint=with_names(self.violation.hint, names),
            events=() if has_chain(self.why) else self.violation.events,
        )
        lines = format_violation(violation, run.source_locations, run.emulator.liars, names)
        return "\n".join(lines)
