"""Filter of steps: at which ones a story stops."""

from __future__ import annotations

from typing import NamedTuple

from emulators.visualization.description import NOBODY, EventRow, Step


class StepFilter(NamedTuple):
    """Which steps are told: whole `broadcasts`, `changes` of marks, those of one `device`, or of
    one class of messages, the `type`. A story always stops at its beginning, failure and end, at
    the request or timeout of a person, and where a live run is idle.
    """

    broadcasts: bool = False
    changes: bool = False
    device: int = NOBODY
    type: str = ""

    def stops_at(self, step: Step, event: EventRow | None) -> bool:
        """Return whether a step is told; `event` is that of its message."""
        if event is None or step.is_focused or event.by_person or event.kind == "idle":
            return True
        if (self.changes and not step.changes_mark) or self.type not in ("", event.type):
            return False
        if self.device != NOBODY:
            is_own = self.device in (event.source, event.destination, event.device)
            return is_own and not (self.broadcasts and step.is_inner and step.actor == self.device)
        return self.changes or not (self.broadcasts and step.is_inner)
