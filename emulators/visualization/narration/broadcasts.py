"""Recognizes a broadcast: messages of one kind that a device sends to several others in a row."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import NamedTuple

from emulators.visualization.description import EventRow
from emulators.visualization.narration.reason_text import NO_REASON, Reason

_FIRST_WORD = re.compile(r"\W*\w*")


class Sending(NamedTuple):
    """The sends of a broadcast so far, or the single send that may begin one."""

    sends: tuple[EventRow, ...] = ()
    reason: Reason = NO_REASON
    """Why the last message is sent."""
    shared_reason: Reason = NO_REASON
    """Why all of them are sent. Answers to several messages may each have their own reason."""

    @property
    def is_broadcast(self) -> bool:
        """Whether more than one message has been sent."""
        return len(self.sends) > 1

    def followed_by(self, event: EventRow) -> Sending:
        """Return what is being sent after the event of the next step."""
        if self.sends and continues_broadcast(self.sends, event):
            return Sending((*self.sends, event), self.reason, self.shared_reason)
        return Sending((event,)) if event.kind == "send" else _NOTHING_SENT

    def because(self, reason: Reason) -> Sending:
        """Return the same sends, of which the last is the first answer to a message."""
        is_shared = not self.is_broadcast or reason == self.shared_reason
        return Sending(self.sends, reason, reason if is_shared else NO_REASON)


_NOTHING_SENT = Sending()


def continues_broadcast(sends: Sequence[EventRow], event: EventRow) -> bool:
    """Return whether an event belongs to the broadcast whose `sends` came just before it."""
    last = sends[-1]
    if event.kind != "send" or event.device != last.device or event.time != last.time:
        return False
    # One class may stand for several kinds of message, which its label then names first.
    if event.type != last.type or _first_word(event.text) != _first_word(last.text):
        return False
    return all(send.destination != event.destination for send in sends)


def _first_word(text: str) -> str:
    match = _FIRST_WORD.match(text)
    return match[0] if match else ""
