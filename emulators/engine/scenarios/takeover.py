"""`Takeover`: the point at which a search continues an ordinary run, and the schedule from there.

A counterexample that starts from a situation is one run in two parts. The first part follows from
its seed, its attack and the user's actions, like any run. The second follows from the decisions of
the search. They are stored in an action, so that the counterexample is a branch of the first run.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from emulators.engine.scenarios.schedule_options import ScheduleOptions

TAKEOVER = "takeover"
"""The kind of the action that holds a `Takeover`."""
TAKEOVER_NOTE = "From here on, a search has chosen what happens"
"""What the reader of a run is told at that point."""
MessageFilter = Callable[[Any], object]
"""A predicate that selects messages."""


@dataclass(frozen=True)
class Takeover:
    """When a schedule takes over a run, and what it decides from then on."""

    plan: ScheduleOptions = field(default_factory=ScheduleOptions)
    """What the schedule may choose. In rounds, `moves` is the number of further rounds."""
    decisions: tuple[int | float, ...] = ()
    time: int = 0
    """The takeover waits for this time, in ticks, because a story need not end with a step."""
    in_rounds: bool = False
    """Whether the run stays synchronous. The schedule then begins with the next round."""
    lost: tuple[int, ...] = ()
    """The serial numbers of the messages that the rules of a story drop after the takeover.

    A message from before the takeover is listed if the rules would drop its duplicates.
    """
    story_drops: MessageFilter | None = field(default=None, compare=False)
    """Selects the messages that the story drops. A recording stores only the result, in `lost`."""

    @property
    def ends_story(self) -> bool:
        """Whether the search begins at the end of a test case's story, rather than at a step.

        Only such a takeover waits for a `time`. The step number of its action is then ignored.
        """
        return self.time > 0

    def to_json(self) -> dict[str, Any]:
        """Return the details of the action, in the form in which a recording stores them."""
        return {
            "plan": self.plan.to_json(),
            "decisions": list(self.decisions),
            "time": self.time,
            "in_rounds": self.in_rounds,
            "lost": list(self.lost),
        }

    @classmethod
    def parse(cls, stored: dict[str, Any]) -> Takeover:
        """Create a takeover from the result of `to_json`. Raises `ValueError` if it is invalid."""
        import msgspec

        from emulators.engine.scenarios.schedule_schema import StoredTakeover

        try:
            validated = msgspec.convert(stored, StoredTakeover)
        except msgspec.ValidationError as error:
            raise ValueError(str(error)) from None
        return cls(
            plan=ScheduleOptions.parse(stored["plan"]),
            decisions=validated.decisions,
            time=validated.time,
            in_rounds=validated.in_rounds,
            lost=validated.lost,
        )
