"""The verdict of one property: whether it holds, what it examined, and whom it exempted.

`summarize_verdicts` and `all_applicable_hold` sum up the verdicts of all properties of a run or a
search.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from emulators.execution.properties.violation import Violation
from emulators.support.base.outcomes import (
    BAD,
    BLOCKED,
    GOOD,
    HOLDS,
    MAX_NAMED_HOLDING,
    NOT_JUDGED,
    NOTHING_TO_JUDGE,
    OPEN,
    VIOLATED,
    count_properties,
    describe_all_holding,
    describe_holding_count,
    describe_holds,
    describe_nothing_to_check,
    describe_violated,
    outcome_name,
)
from emulators.support.base.phrases import devices

RUN_NOT_OVER = "the run is not over"
CLIENTS_OFF_REASON = "the automatic clients were switched off"
"""Why a property that depends on the automatic clients does not apply to a live run."""
_MAX_NAMED = 2
"""If more properties than this are left open for the same reason, a summary only counts them."""


@dataclass(frozen=True)
class PropertyVerdict:
    """The result of checking one property in one run."""

    name: str
    sentence: str
    """What must hold."""
    outcome: str
    """`HOLDS`, `VIOLATED`, `BLOCKED`, `NOTHING_TO_JUDGE`, `UNDECIDED` or `NOT_JUDGED`."""
    detail: str = ""
    """What the property examined if it holds, and otherwise the reason for the outcome."""
    hint: str = ""
    violation: Violation | None = None
    exempt: Mapping[int, str] = field(default_factory=dict)
    """The devices that the property left out, each with the reason."""

    @property
    def tone(self) -> str:
        """The severity of the verdict: `GOOD`, `BAD` or `OPEN`."""
        return {HOLDS: GOOD, VIOLATED: BAD}.get(self.outcome, OPEN)

    @property
    def is_conclusive(self) -> bool:
        """Whether the property had something to check, and reached a result."""
        return self.outcome in (HOLDS, VIOLATED, BLOCKED)

    @property
    def had_nothing_to_check(self) -> bool:
        """Whether the property did not apply to the run. This is no reason to doubt the program."""
        if self.outcome == NOT_JUDGED:
            return self.detail == CLIENTS_OFF_REASON
        return self.outcome == NOTHING_TO_JUDGE

    def __str__(self) -> str:
        if self.outcome == VIOLATED:
            return describe_violated(self.name)
        if self.had_nothing_to_check:
            return f"{describe_nothing_to_check(self.name)} ({self.detail})"
        if self.outcome == BLOCKED:
            return f"{self.name}: {BLOCKED}"
        if self.outcome == NOT_JUDGED and self.name == "deadlock":  # A colon would announce one.
            return f"deadlock was {outcome_name(NOT_JUDGED)}: {self.detail}"
        if self.outcome != HOLDS:
            return f"{self.name}: {outcome_name(self.outcome)}: {self.detail}"
        holds = describe_holds(self.name)
        return f"{holds} ({self.detail})" if self.detail else holds

    def as_dict(self) -> dict[str, Any]:
        """Return the verdict as a dictionary for JSON. "holds" is None if that is left open."""
        return {
            "name": self.name,
            "sentence": self.sentence,
            "outcome": self.outcome,
            "holds": {HOLDS: True, VIOLATED: False}.get(self.outcome),
            "judged": self.is_conclusive,
            "looked_at": self.detail if self.outcome == HOLDS else "",
            "exempt": [
                {"device": index, "reason": reason} for index, reason in self.exempt.items()
            ],
            "reason": "" if self.outcome == HOLDS else self.detail,
            "hint": self.hint,
        }


def all_applicable_hold(verdicts: Sequence[PropertyVerdict]) -> bool:
    """Return whether at least one property holds, and all others had nothing to check."""
    outcomes = {verdict.outcome for verdict in verdicts if not verdict.had_nothing_to_check}
    return outcomes == {HOLDS}


def summarize_verdicts(verdicts: Sequence[PropertyVerdict], with_names: bool = True) -> list[str]:
    """Return phrases that sum up some verdicts, such as ``all 8 properties hold``.

    The first phrase covers the properties that hold and those that had nothing to check. Any other
    outcome needs the user's attention, so it gets a phrase of its own, with the reason.
    """
    counts = count_verdicts(verdicts, with_names)
    phrases = [counts] if counts else []
    groups: dict[tuple[str, str], list[PropertyVerdict]] = {}
    for verdict in verdicts:
        if verdict.outcome != HOLDS and not verdict.had_nothing_to_check:
            groups.setdefault((verdict.outcome, verdict.detail), []).append(verdict)
    for (outcome, reason), group in groups.items():
        if with_names and len(group) <= _MAX_NAMED:
            phrases.extend(str(verdict) for verdict in group)
        else:
            phrases.append(f"{count_properties(len(group))}: {outcome_name(outcome)}: {reason}")
    return phrases


def count_verdicts(verdicts: Sequence[PropertyVerdict], with_names: bool = True) -> str:
    """Return a phrase on the properties that hold and those with nothing to check, or else "".

    `with_names`, a few that hold are named, and more are counted, as in "all 8 properties hold".
    """
    holding = [verdict.name for verdict in verdicts if verdict.outcome == HOLDS]
    vacuous_count = sum(verdict.had_nothing_to_check for verdict in verdicts)
    if not holding:
        if vacuous_count and len(verdicts) == 1:
            unnamed = f"{describe_nothing_to_check(count_properties(1))} ({verdicts[0].detail})"
            return str(verdicts[0]) if with_names else unnamed
        return describe_nothing_to_check(count_properties(vacuous_count)) if vacuous_count else ""

    if with_names and len(holding) <= MAX_NAMED_HOLDING:
        text = describe_holds(*holding)
    elif 1 < len(holding) == len(verdicts) and not any(verdict.exempt for verdict in verdicts):
        text = describe_all_holding(len(holding))
    else:
        text = describe_holding_count(len(holding))
    if vacuous_count:
        text += f"; {describe_nothing_to_check(count_properties(vacuous_count))}"
    return text


def drop_unrelated_exemptions(verdicts: Sequence[PropertyVerdict]) -> list[PropertyVerdict]:
    """Return the verdicts on a failed run, with only the devices exempt that cannot be at fault.

    One property may excuse a device for the very thing for which another fails it. A device
    therefore stays exempt only if some property is violated, and all violated ones exempt it.
    """
    exempt_sets = [set(verdict.exempt) for verdict in verdicts if verdict.violation]
    blameless = set.intersection(*exempt_sets) if exempt_sets else set()
    results = []
    for verdict in verdicts:
        exempt = {index: reason for index, reason in verdict.exempt.items() if index in blameless}
        results.append(replace(verdict, exempt=exempt))
    return results


def describe_exemptions(*verdicts: PropertyVerdict) -> str:
    """Say which devices these verdicts exempt, grouped by reason, or return ""."""
    devices_by_reason: dict[str, set[int]] = {}
    for verdict in verdicts:
        for index, reason in verdict.exempt.items():
            devices_by_reason.setdefault(reason, set()).add(index)
    if not devices_by_reason:
        return ""
    groups = []
    for reason, indices in devices_by_reason.items():
        # A reason is worded for one device, as in "it has crashed".
        wording = re.sub("^it ", "each ", reason) if len(indices) > 1 else reason
        groups.append(f"{devices(indices)} ({wording})")
    return describe_left_out(", ".join(groups), len(verdicts))


def describe_left_out(device_names: str, property_count: int) -> str:
    """Return a phrase such as ``some checks do not apply to device 4``."""
    subject = "the check does" if property_count == 1 else "some checks do"
    return f"{subject} not apply to {device_names}"
