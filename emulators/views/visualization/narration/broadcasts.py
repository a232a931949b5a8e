"""Recognizes a broadcast: equal messages that a device sends to several others in a row."""

from __future__ import annotations

from typing import NamedTuple

from emulators.views.visualization.description import EventRow
from emulators.views.visualization.narration.reason_text import NO_REASON, ReasonText


class SendSeries(NamedTuple):
    """The sends of a broadcast so far, or the single send that may begin one."""

    sends: tuple[EventRow, ...] = ()
    last_reason: ReasonText = NO_REASON
    """Why the last message is sent."""
    shared_reason: ReasonText = NO_REASON
    """Why all of them are sent. Answers to several messages may each have their own reason."""

    @property
    def is_broadcast(self) -> bool:
        """Whether more than one message has been sent."""
        return len(self.sends) > 1

    def advance(self, event: EventRow) -> SendSeries:
        """Return the series after the next step, whose event continues, restarts or ends it."""
        if event.kind != "send":
            return _NO_SENDS
        if self._is_continued_by(event):
            return SendSeries((*self.sends, event), self.last_reason, self.shared_reason)
        return SendSeries((event,))

    def add_reason(self, reason: ReasonText) -> SendSeries:
        """Return the same series with a reason for its last send."""
        is_shared = not self.is_broadcast or reason == self.shared_reason
        shared_reason = reason if is_shared else NO_REASON
        return SendSeries(self.sends, reason, shared_reason)

    def _is_continued_by(self, send: EventRow) -> bool:
        """Return whether a send takes the same message to a further device at once."""
        if not self.sends:
            return False
        last = self.sends[-1]
        if send.device != last.device or send.time != last.time:
            return False
        if send.type != last.type or send.text != last.text:
            return False
        return all(earlier.destination != send.destination for earlier in self.sends)


_NO_SENDS = SendSeries()
