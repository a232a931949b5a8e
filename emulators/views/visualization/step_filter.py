"""Decides at which steps the playback of a run stops.

web/player/src/step_filter.ts does the same for the HTML page.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from emulators.engine.events.message_selectors import (
    selects_message,
)
from emulators.views.visualization.description import NOBODY, EventRow, Step

if TYPE_CHECKING:
    from emulators.execution.runs.stepping.command_syntax import MessageSelection


class StepFilter(NamedTuple):
    """The user's choice of which steps to see.

    Whatever the choice, playback stops at the beginning, at the failure and at the end, at a
    request or timeout by the user, and where a live run is idle.
    """

    broadcasts: bool = False
    """Stop only once for a whole broadcast or batch."""
    changes: bool = False
    """Stop only where an annotation changes."""
    device: int = NOBODY
    """Stop only at the steps that involve this device."""
    type: str = ""
    """Stop only at the messages that this selector matches: a class, or a label in quotes."""

    @property
    def skips_steps(self) -> bool:
        """Whether the user has chosen anything, so that playback does not stop at every step."""
        return self != StepFilter()

    def with_selection(self, selection: MessageSelection) -> StepFilter:
        """Return a copy that stops only at the messages that the command ``only`` has named."""
        device = NOBODY if selection.device is None else selection.device
        return self._replace(device=device, type=selection.class_name)

    def stops_at(self, step: Step, event: EventRow | None) -> bool:
        """Return whether playback stops at a step. `event` is the one that the step is about."""
        if event is None or step.is_focused or event.by_person or event.kind == "idle":
            return True
        if self.changes and not step.changes_mark:
            return False
        if self.type and not (event.type and selects_message(self.type, event.type, event.text)):
            return False

        is_within_broadcast = self.broadcasts and step.is_inner
        if self.device == NOBODY:
            # A change of an annotation is worth a stop even in the middle of a broadcast.
            return self.changes or not is_within_broadcast
        if self.device not in (event.source, event.destination, event.device):
            return False
        # Of another device's broadcast, only the message for the chosen device is seen at all.
        is_within_own_broadcast = is_within_broadcast and step.actor == self.device
        return not is_within_own_broadcast
