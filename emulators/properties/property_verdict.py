"""The verdict of one property: whether it holds, what it examined, and whom it exempted."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from emulators.base.outcomes import BAD, BLOCKED, GOOD, HOLDS, OPEN, VIOLATED, describe_holds
from emulators.base.phrases import devices
from emulators.properties.violation import Violation

RUN_NOT_OVER = "the run is not over"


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

    def __str__(self) -> str:
        if self.outcome == VIOLATED:
            return f"{self.name} is violated"
        if self.outcome == BLOCKED:
            return f"{self.name}: {BLOCKED}"
        if self.outcome != HOLDS:
            return f"{self.name}: {self.outcome}: {self.detail}"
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
            "exempt": [{"device": index, "reason": why} for index, why in self.exempt.items()],
            "reason": "" if self.outcome == HOLDS else self.detail,
            "hint": self.hint,
        }


def describe_exemptions(*judgements: PropertyVerdict) -> str:
    """List the devices that these verdicts exempt, grouped by reason, or return ""."""
    devices_by_reason: dict[str, set[int]] = {}
    for verdict in judgements:
        for index, reason in verdict.exempt.items():
            devices_by_reason.setdefault(reason, set()).add(index)
    if not devices_by_reason:
        return ""
    groups = [f"{devices(indices)} ({reason})" for reason, indices in devices_by_reason.items()]
    return f"exempt: {', '.join(groups)}"
