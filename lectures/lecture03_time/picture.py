"""Picture of lecture 3: the stamps of logical clocks, and the corrections of physical ones."""

from __future__ import annotations

from typing import Any

from emulators.api.lectures import Picture, peek
from lectures.lecture03_time.key_moments import ClockMoments


def _marks(device: object) -> dict[str, Any]:
    from lectures.lecture03_time.chat import Chatter, written

    if isinstance(device, Chatter):
        stamps = peek.attribute(device, "stamps", list)
        return {"values": {"stamp": written(stamps[-1]) if stamps else None}}
    correction = peek.attribute(device, "correction", (int, float))
    return {} if correction is None else {"values": {"correction": f"{correction:+.3f} s"}}


# -- labels


def _label_chat(chat: Any) -> str:
    if isinstance(chat.stamp, (int, float)):
        return f"Message (time {chat.stamp})"
    return f"Message {chat.stamp}".replace(", ", ",")


def _label_answer(answer: Any) -> str:
    received = f"{answer.received:.2f}"
    sent = f"{answer.sent:.2f}"
    times = received if received == sent else f"{received} to {sent}"
    return f"Answer #{answer.number}, time {times}"


PICTURE = Picture(
    marks=_marks,
    sentences={
        "correction": "{device} now corrects its clock by {value}",
        "respond:clock": "{device} reads {result} on its clock",
    },
    hidden_timers=("Chatter.run", "TimeServer.run", "TimeClient._read_clock"),
    key_moments=ClockMoments,
    labels={
        "Chat": _label_chat,
        "Request": "Request #{number}",
        "Answer": _label_answer,
    },
)
