"""Causes of a failed run: each violation with its chain, the most useful one first."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace

from emulators.base.device_names import report_with_names, with_names
from emulators.base.errors import DEADLOCK_PROBLEM, Failure, Unresponsive, format_grouped_failures
from emulators.base.outcomes import describe_violated
from emulators.events.model import Event
from emulators.explanation.answer import Why
from emulators.explanation.reporting import has_chain, indent_chain
from emulators.properties.describe_violations import format_violation
from emulators.properties.violation import Violation
from emulators.runs.prepared_run import Result
from emulators.runs.verdict import RunVerdict, is_deadlock, untouched_parts, violation_order

_MOST_TRACED = 3
"""Violations of one run that are traced: each repeats it."""


@dataclass
class Cause:
    """A violation with its chain. It stands for a `failure`, if the run has reported one."""

    violation: Violation
    why: Why
    failure: Failure | None = None

    def format_report(self, run: Result) -> list[str]:
        """Return its report: what is wrong, and the chain that leads to it."""
        names = run.device_names
        if self.failure is not None:
            failures = [self._with_chain(self.failure, run), *run.failures[1:]]
            lines = [report_with_names(format_grouped_failures(failures)[0], names)]
        else:
            shown = replace(
                self.violation,
                reason=with_names(self.violation.reason, names),
                hint=with_names(self.violation.hint, names),
                events=() if has_chain(self.why) else self.violation.events,
            )
            chain = indent_chain(self.why.text())
            liars = run.emulator.liars
            lines = list(format_violation(shown, run.source_locations, liars, chain, names))
        return "\n".join(lines).rstrip().split("\n")

    def summary(self, run: Result) -> str:
        """Return the one line that reports it after a more useful cause."""
        if self.failure is not None:
            text = self.failure.headline
        else:
            reason, _, _ = self.violation.reason.partition("\n")
            text = f"{describe_violated(self.violation.property)}: {reason}"
        return f"Also: {with_names(text, run.device_names)}"

    def _with_chain(self, failure: Failure, run: Result) -> Failure:
        """Return a failure with the chain in place of its last message, or of who waits where."""
        text, details = self.why.text(), failure.details
        if not self.why.lines:
            return replace(failure, details=[*details, *text])
        if failure.problem == DEADLOCK_PROBLEM and is_deadlock(run):
            requests = run.emulator.critical_section.requests
            details = [*requests.describe_waits()] if requests else []
        return replace(failure, details=[*details, "", *text, ""], last_message="")


def causes_of(run: Result, verdict: RunVerdict, explain: Callable[[Violation], Why]) -> list[Cause]:
    """Return the causes of a run: a failure, then a broken rule, then a lack of progress.

    What the end of a run lacks after a failure or a deadlock follows from that, and is not traced.
    Nor is the run of a program that is not implemented yet.
    """
    violations = [judgement.violation for judgement in verdict.judgements if judgement.violation]
    if run.has_stored_violation and verdict.judgements[0].violation:
        # A replay must lead with the violation that was recorded, even if another is more useful.
        recorded, *others = violations
        violations = [recorded, *sorted(others, key=violation_order)]
        return [Cause(violation, explain(violation)) for violation in violations[:_MOST_TRACED]]
    if run.todos or untouched_parts(run.config):
        return []

    violations.sort(key=violation_order)
    if not run.failures and not is_deadlock(run):
        return [Cause(violation, explain(violation)) for violation in violations[:_MOST_TRACED]]

    failure = next(iter(run.failures), None)
    ending = _violation_of(failure, violations, run)
    broken = [other for other in violations if not other.at_end and other is not ending]
    causes = [Cause(violation, explain(violation)) for violation in broken[: _MOST_TRACED - 1]]
    if ending is None:
        return causes
    cause = Cause(ending, explain(ending), failure)
    return [*causes, cause] if ending.property == "deadlock" else [cause, *causes]


def _violation_of(
    failure: Failure | None, violations: Sequence[Violation], run: Result
) -> Violation | None:
    """Return the violation that a failure is, or a deadlock without one; None if no line of the
    program has caused it.
    """
    if failure is None or failure.problem == DEADLOCK_PROBLEM:
        named = (violation for violation in violations if violation.property == "deadlock")
        return next(named, Violation("deadlock", "", DEADLOCK_PROBLEM))
    if failure.ours or failure.device is None:
        return None
    # Without its event, a repetition would not call `print_result`, nor know which loop is endless.
    if failure.when.startswith("in print_result") or failure.problem == str(Unresponsive()):
        event = Event("fail", run.statistics.time, failure.device, failure)
        return Violation("no_failure", "", failure.problem, (event,))
    return Violation("no_failure", "", failure.problem)
