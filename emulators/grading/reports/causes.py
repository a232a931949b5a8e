"""Causes in a report: what is wrong in the first place, and the cases that follow from it."""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass, field

from emulators.explanation.reporting import list_shown_lines
from emulators.grading.outcome import Outcome
from emulators.grading.verdicts.verdict import Verdict

OK_OUTCOMES = frozenset({Outcome.PASSED, Outcome.NOT_ASKED})
"""The outcomes that need no cause."""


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
        """Whether it costs nothing but bonus points."""
        return all(verdict.case.bonus for verdict in self.verdicts)


def group_by_cause(verdicts: Iterable[Verdict]) -> list[Cause]:
    """Return why cases did not pass, the most useful cause first.

    Tasks keep the order of the suite, and what costs only a bonus is last. Within a task, the
    failure that points most directly at its bug is first.
    """
    task_positions: dict[str, int] = {}
    found: dict[tuple[object, ...], Cause] = {}
    of_case: dict[str, Cause] = {}
    for verdict in verdicts:
        task_positions.setdefault(get_task(verdict), len(task_positions))
        if verdict.outcome in OK_OUTCOMES:
            continue
        key = compute_mistake_key(verdict)
        if cause := _earlier_cause(verdict, of_case) or found.get(key):
            cause.consequences.append(verdict)
        else:
            cause = found[key] = Cause(verdict)
        of_case[verdict.case.name] = cause

    def usefulness(cause: Cause) -> tuple[bool, int, int]:
        verdict = cause.verdict
        return cause.is_about_bonus, task_positions[get_task(verdict)], verdict.failure_kind

    return sorted(found.values(), key=usefulness)


def get_task(verdict: Verdict) -> str:
    """Return the task of a case. In a suite without tasks, each algorithm is one."""
    return verdict.case.task or verdict.case.algorithm


def _earlier_cause(verdict: Verdict, of_case: dict[str, Cause]) -> Cause | None:
    """Return the cause of an earlier case, if this verdict is its consequence."""
    if verdict.outcome is Outcome.FAILED:
        return of_case.get(verdict.blocker)
    if verdict.outcome is not Outcome.COULD_NOT_RUN:
        return None
    # Results of earlier releases were stored without their blockers.
    earlier = (verdict.blocker, *verdict.case.needs)
    return next((of_case[name] for name in earlier if name in of_case), None)


def compute_mistake_key(verdict: Verdict) -> tuple[object, ...]:
    """Return a value that is equal for the verdicts on one submission that show one mistake."""
    if verdict.outcome is not Outcome.FAILED:
        return verdict.outcome, verdict.happened
    if verdict.shortcut:
        return (verdict.shortcut,)
    if is_exception(verdict):
        return normalize_reason(verdict.happened), _PLACE.findall(verdict.happened)[-1]
    # Different mistakes often pass through the same lines, so the sentences must agree too.
    if lines := list_shown_lines(verdict.why):
        return verdict.only_rule, normalize_reason(verdict.happened), lines
    return verdict.only_rule, verdict.expected, verdict.happened


_PLACE = re.compile(r", at [^,]+, line \d+(?:, in \S+)?$")
_WHERE = re.compile(
    r"^(?:Device \d+|The run) failed[^:]*: "
    r"|^[^,:]+, line \d+(?:, in \S+)?: "
    r"| \([^(),]+, line \d+(?:, in \S+)?\)"
    rf"|{_PLACE.pattern}"
)
_NUMBER = r"(?<![\w.])-?\d+(?:[.,]\d+)*(?:e[-+]?\d+)?\b|\b0x[\da-f]+\b"
_VALUE = rf"(?:{_NUMBER}|\{{[^{{}}]*\}}|(?<!\w)\[[^\[\]]*\])"
_VALUES = re.compile(rf"{_VALUE}(?:(?:, | and ){_VALUE}(?: more)?)*")
_DEVICES = re.compile(r"\b([Dd]evice)s …")


def is_exception(verdict: Verdict) -> bool:
    """Return whether a case failed at a line of the program, and not by what the case judges."""
    return verdict.outcome is Outcome.FAILED and bool(_PLACE.search(verdict.happened))


def strip_location(reason: str) -> str:
    """Return the first line of a reason without the file, line, device and time of an error."""
    return _WHERE.sub("", reason.partition("\n")[0])


def normalize_reason(reason: str) -> str:
    """Return a reason without its place, and with ``…`` for numbers, devices and collections."""
    return _DEVICES.sub(r"\1 …", _VALUES.sub("…", strip_location(reason)))
