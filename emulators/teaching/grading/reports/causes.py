"""Groups the cases that did not pass by their cause, so that a report explains each mistake once.

A case belongs to an earlier cause if it builds on a case that did not pass, or if it fails in the
same way. The former may still show a second mistake, so a page keeps its headline if that differs.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass, field

from emulators.teaching.grading.outcome import FailureKind, Outcome
from emulators.teaching.grading.verdicts.verdict import Verdict
from emulators.views.explanation.report_helpers import list_shown_lines

OK_OUTCOMES = frozenset({Outcome.PASSED, Outcome.NOT_ASKED})
"""The outcomes that need no explanation."""

_TRAILING_LOCATION = re.compile(r", at [^,]+, line \d+(?:, in \S+)?$")
"""How the text about an exception ends, as in ``, at exercise42.py, line 7, in run``."""
_LOCATION = re.compile(
    r"^(?:Device \d+|The run) failed[^:]*: "
    r"|^[^,:]+, line \d+(?:, in \S+)?: "
    r"| \([^(),]+, line \d+(?:, in \S+)?\)"
    rf"|{_TRAILING_LOCATION.pattern}"
)
_NUMBER = r"(?<![\w.])-?\d+(?:[.,]\d+)*(?:e[-+]?\d+)?\b|\b0x[\da-f]+\b"
_VALUE = rf"(?:{_NUMBER}|\{{[^{{}}]*\}}|(?<!\w)\[[^\[\]]*\])"
"""A number, or anything in braces or square brackets."""
_VALUE_LIST = re.compile(rf"{_VALUE}(?:(?:, | and ){_VALUE}(?: more)?)*")
_SEVERAL_DEVICES = re.compile(r"\b([Dd]evice)s …")


@dataclass
class Cause:
    """The first verdict that shows a mistake, and those that repeat it or follow from it."""

    verdict: Verdict
    consequences: list[Verdict] = field(default_factory=list)

    @property
    def verdicts(self) -> list[Verdict]:
        """The first verdict and its consequences."""
        return [self.verdict, *self.consequences]

    @property
    def is_about_bonus(self) -> bool:
        """Whether the mistake costs only bonus points."""
        return all(verdict.case.bonus for verdict in self.verdicts)

    def group_failures(self) -> list[list[Verdict]]:
        """Group the failed verdicts by their symptom. That of the first verdict comes first."""
        groups: dict[str, list[Verdict]] = {}
        for verdict in self.verdicts:
            if verdict.outcome is Outcome.FAILED:
                groups.setdefault(compute_symptom(verdict), []).append(verdict)
        return list(groups.values())


def group_by_cause(verdicts: Iterable[Verdict]) -> list[Cause]:
    """Group the verdicts that did not pass by their cause, with the most useful cause first.

    Tasks keep the order of the suite, and causes that cost only bonus points come last. Within a
    task, the failure that points most directly at its bug comes first. A stall follows the other
    failures of all tasks.
    """
    task_positions: dict[str, int] = {}
    causes_by_mistake: dict[tuple[object, ...], Cause] = {}
    causes_by_case: dict[str, Cause] = {}
    for verdict in verdicts:
        task_positions.setdefault(get_task(verdict), len(task_positions))
        if verdict.outcome in OK_OUTCOMES:
            continue
        mistake = compute_mistake_key(verdict)
        cause = _find_blocking_cause(verdict, causes_by_case)
        if cause is None:
            cause = causes_by_mistake.get(mistake)
        if cause is None:
            cause = Cause(verdict)
            causes_by_mistake[mistake] = cause
        else:
            cause.consequences.append(verdict)
        causes_by_case[verdict.case.name] = cause

    causes = causes_by_mistake.values()
    has_other_failure = any(
        cause.verdict.outcome is Outcome.FAILED
        and cause.verdict.failure_kind is not FailureKind.STALL
        for cause in causes
    )

    def rank(cause: Cause) -> tuple[bool, bool, int, int]:
        kind = cause.verdict.failure_kind
        is_deferred = has_other_failure and kind is FailureKind.STALL
        return cause.is_about_bonus, is_deferred, task_positions[get_task(cause.verdict)], kind

    return sorted(causes, key=rank)


def get_task(verdict: Verdict) -> str:
    """Return the task of a verdict's case. In a suite without tasks, each algorithm is a task."""
    return verdict.case.task or verdict.case.algorithm


def _find_blocking_cause(verdict: Verdict, causes_by_case: dict[str, Cause]) -> Cause | None:
    """Return the cause of an earlier case that kept this verdict's case from passing, if any."""
    if verdict.outcome is Outcome.FAILED:
        return causes_by_case.get(verdict.blocker)
    if verdict.outcome is Outcome.COULD_NOT_RUN:
        # Results stored by earlier releases name no blocker, so try the prerequisites too.
        for case_name in (verdict.blocker, *verdict.case.needs):
            if case_name in causes_by_case:
                return causes_by_case[case_name]
    return None


def compute_mistake_key(verdict: Verdict) -> tuple[object, ...]:
    """Return a key that is equal for two verdicts on a submission if they show the same mistake."""
    if verdict.outcome is not Outcome.FAILED:
        return verdict.outcome, verdict.happened
    if verdict.shortcut or is_exception(verdict):
        return (compute_symptom(verdict),)
    # Different mistakes often pass through the same steps, so the checks must agree too.
    if source_lines := list_shown_lines(verdict.why):
        check = "" if verdict.expected == verdict.case.sentence else verdict.expected
        return verdict.only_rule, normalize_reason(check), compute_symptom(verdict), source_lines
    return verdict.only_rule, verdict.expected, verdict.happened


def compute_symptom(verdict: Verdict) -> str:
    """Return a key that is equal for two failures whose headlines differ only in their values."""
    if verdict.shortcut:
        return verdict.shortcut
    location = _TRAILING_LOCATION.search(verdict.happened)
    return normalize_reason(verdict.happened) + (location[0] if location else "")


def is_exception(verdict: Verdict) -> bool:
    """Return whether a case failed by an exception in the program, rather than by a check."""
    return verdict.outcome is Outcome.FAILED and bool(_TRAILING_LOCATION.search(verdict.happened))


def strip_location(reason: str) -> str:
    """Return the first line of a failure's reason, without the file, line, device and time."""
    first_line, _, _ = reason.partition("\n")
    return _LOCATION.sub("", first_line)


def normalize_reason(reason: str) -> str:
    """Remove from a failure's reason what differs between runs, so that reasons can be compared.

    The location is dropped, and ``…`` replaces numbers, devices and collections.
    """
    without_values = _VALUE_LIST.sub("…", strip_location(reason))
    return _SEVERAL_DEVICES.sub(r"\1 …", without_values)
