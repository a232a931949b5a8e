"""Judgement of one property: whether it holds, of what, and whom it has left out."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from emulators.base.phrases import devices
from emulators.properties.violation import Violation

HOLDS = "holds"
VIOLATED = "violated"
BLOCKED = "blocked"
"""Devices wait for something that a fault keeps from them, as the algorithm allows."""
NOTHING_TO_JUDGE = "nothing to judge"
UNDECIDED = "cannot tell"
NOT_JUDGED = "not judged"
"""The run is unfinished, or the property itself has a mistake."""
RUN_NOT_OVER = "the run is not over"

GOOD, BAD, OPEN = "good", "bad", "open"
"""The tones of a verdict: green, red, and yellow for all that is neither right nor wrong."""


def worst(*tones: str) -> str:
    """Return the worst of some tones."""
    return max(tones, key=(GOOD, OPEN, BAD).index)


def describe_holds(name: str) -> str:
    """Return in words that a property holds."""
    return "no deadlock" if name == "deadlock" else f"{name} holds"


@dataclass(frozen=True)
class PropertyVerdict:
    """What a property has found. `detail` is what it looked at if it holds, and else the reason."""

    name: str
    sentence: str
    outcome: str
    detail: str = ""
    hint: str = ""
    violation: Violation | None = None
    exempt: Mapping[int, str] = field(default_factory=dict)

    @property
    def tone(self) -> str:
        """`GOOD`, `BAD` or `OPEN`."""
        return {HOLDS: GOOD, VIOLATED: BAD}.get(self.outcome, OPEN)

    @property
    def is_conclusive(self) -> bool:
        """Whether the property has had something to judge, and has come to a result."""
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
        """Return the judgement as a dictionary for JSON."""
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
    """Return the devices that some properties have left out, with the reasons; or an empty text."""
    by_reason: dict[str, set[int]] = {}
    for judgement in judgements:
        for index, reason in judgement.exempt.items():
            by_reason.setdefault(reason, set()).add(index)
    named = ", ".join(f"{devices(indices)} ({reason})" for reason, indices in by_reason.items())
    return f"exempt: {named}" if named else ""
