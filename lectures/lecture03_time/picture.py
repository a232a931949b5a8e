"""Picture of lecture 3: the stamps of logical clocks, and the corrections of physical ones."""

from __future__ import annotations

from typing import Any

from emulators.api.lectures import Picture, peek


def _marks(device: object) -> dict[str, Any]:
    from lectures.lecture03_time.chat import Chatter, written

    if isinstance(device, Chatter):
        stamps = peek.attribute(device, "stamps", list)
        return {"values": {"stamp": written(stamps[-1]) if stamps else None}}
    correction = peek.attribute(device, "correction", (int, float))
    return {} if correction is None else {"values": {"correction": f"{correction:+.3f} s"}}


PICTURE = Picture(
    marks=_marks,
    sentences={"correction": "{device} now corrects its clock by {value}"},
    hidden_timers=("Chatter.run", "TimeServer.run", "TimeClient._read_clock"),
)
