"""Causes of a failed run: each violation with its chain, and those that repeat it."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace

from emulators.base.device_names import report_with_names, with_names
from emulators.base.errors import DEADLOCK_PROBLEM, Failure, format_grouped_failures
from emulators.base.phrases import listed
from emulators.events.model import Event
from emulators.explanation.answer import Why
from emulators.explanation.reporting import has_chain, indented, shown_lines
from emulators.properties.describe_violations import format_violation
from emulators.properties.violation import Violation
from emulators.runs.prepared_run import Result
from emulators.runs.verdict import RunVerdict, is_deadlock, untouched_parts

_MOST_TRACED = 3
"""Violations of one run that are traced: each repeats it."""


@dataclass
class Cause:
    """A violation with its chain. It stands for a `failure`, if the run has reported one.

    `alike` has the chains of other properties that end in the same lines, by their names.
    """

    violation: Violation
    why: Why
    failure: Failure | None = None
    alike: dict[str, Why] = field(default_factory=dict)

    def lines(self, run: Result) -> list[str]:
        """Return its report: what is wrong, the chain, and what else is violated in that way."""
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
            chain = indented(self.why.text())
            liars = run.emulator.liars
            lines = list(format_violation(shown, run.source_locations, liars, chain, names))
        verb = "is" if len(self.alike) == 1 else "are"
        alike = [f"  {listed(self.alike)} {verb} violated in the same way."] * bool(self.alike)
        return "\n".join([*lines, *alike]).rstrip().split("\n")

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
    """Return the causes of a run, first the one that its verdict names.

    What the end of a run lacks after a failure or a deadlock follows from that, and is not traced.
    Nor is the run of a program that is not implemented yet.
    """
    found = [judgement.violation for judgement in verdict.judgements if judgement.violation]
    is_recorded = run.config.finding is not None and bool(verdict.judgements[0].violation)
    violations = found[:is_recorded] + sorted(found[is_recorded:], key=lambda found: found.at_end)
    causes: list[Cause] = []
    if not is_recorded and (run.todos or untouched_parts(run.config)):
        return []
    if not is_recorded and (run.failures or is_deadlock(run)):
        failure = next(iter(run.failures), None)
        if (first := _violation_of(failure, violations, run)) is not None:
            causes.append(Cause(first, explain(first), failure))
        violations = [other for other in violations if not other.at_end and other is not first]
    for violation in violations[: _MOST_TRACED - len(causes)]:
        why = explain(violation)
        marked = shown_lines(why)
        same = (cause for cause in causes if marked and shown_lines(cause.why) == marked)
        if cause := next(same, None):
            cause.alike[violation.property] = why
        else:
            causes.append(Cause(violation, why))
    return causes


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
    if failure.when.startswith("in print_result"):  # a repetition of the run alone has no failure
        event = Event("fail", run.statistics.time, failure.device, failure)
        return Violation("no_failure", "", failure.problem, (event,))
    return Violation("no_failure", "", failure.problem)
