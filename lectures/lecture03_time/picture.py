"""How a run of lecture 3 is drawn: the stamps of logical clocks, and corrections of real ones."""

from __future__ import annotations

from typing import Any

from emulators.api.lectures import Picture, peek
from lectures.lecture03_time.key_moments import ClockMoments


def _annotate_device(device: object) -> dict[str, Any]:
    """Show the latest stamp of a logical clock, or the correction of a physical one."""
    from lectures.lecture03_time.chat import Chatter, written

    if isinstance(device, Chatter):
        stamps = peek.attribute(device, "stamps", list)
        latest_stamp = written(stamps[-1]) if stamps else None
        return {"values": {"stamp": latest_stamp}}
    correction = peek.attribute(device, "correction", (int, float))
    if correction is None:
        return {}
    return {"values": {"correction": f"{correction:+.3f} s"}}


def _label_chat(chat: Any) -> str:
    """Label a chat message with its stamp, which is a number or a vector."""
    if isinstance(chat.stamp, (int, float)):
        return f"Chat (time {chat.stamp})"
    return f"Chat {chat.stamp}".replace(", ", ",")


def _label_answer(answer: Any) -> str:
    """Label a server's answer with its number, and with the server's two times if they differ."""
    received = f"{answer.received:.2f}"
    sent = f"{answer.sent:.2f}"
    times = received if received == sent else f"{received} to {sent}"
    return f"Answer #{answer.number}, time {times}"


PICTURE = Picture(
    marks=_annotate_device,
    sentences={
        "correction": "{device} now corrects its clock by {value}",
        "respond:clock": "{device} reads {result} on its clock",
    },
    hidden_timers=("Chatter.run", "TimeServer.run", "TimeClient._read_clock"),
    results={"correction": "{devices} computed a clock correction"},
    key_moments=ClockMoments,
    labels={
        "Chat": _label_chat,
        "Request": "Request #{number}",
        "Answer": _label_answer,
    },
)
