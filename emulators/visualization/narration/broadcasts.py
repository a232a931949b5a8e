"""Recognizes a broadcast: messages of one kind that a device sends to several others in a row."""

from __future__ import annotations

import re

from emulators.visualization.description import EventRow

_FIRST_WORD = re.compile(r"\W*\w*")


def continues_broadcast(sends: list[EventRow], event: EventRow) -> bool:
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
