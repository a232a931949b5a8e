"""Menu of a device: what a user can do to it at a step, in window, site and terminal alike."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from msgspec import Struct

from emulators.base.device_names import list_devices
from emulators.events.wording import WORDINGS
from emulators.scenarios.actions import combine_partitions
from emulators.visualization.description import DeviceView, RequestView, Step
from emulators.visualization.sentences import names_of


class Offer(Struct, frozen=True):
    """An entry in the menu of a device: its `title`, and the action as it is typed.

    For a request, the `line` has the suggested values, and `with_values` gives it others.
    """

    title: str
    line: str
    request: RequestView | None = None


def offers(step: Step, index: int) -> list[Offer]:
    """Return the menu of a device: its requests first, then timeout, partition and faults."""
    view = step.devices[index]
    if {"crashed", "failed", "ended"} & {*view.flags}:
        is_client = view.flags == ("ended",)  # one that has done its work takes requests again
        requests = _requests(step, view) if is_client else ()
        return [*requests, _fault("restart", index), *_sides(step, index)]
    pause = "resume" if "paused" in view.flags else "pause"
    return [
        *_requests(step, view),
        *([] if "paused" in view.flags else [Offer("Time out now", f"timeout {index}")]),
        *_sides(step, index),
        *(_fault(kind, index) for kind in ("crash", "restart", pause)),
    ]


def _fault(kind: str, index: int) -> Offer:
    return Offer(WORDINGS[kind].label.capitalize(), f"{kind} {index}")


def with_values(request: RequestView, values: Sequence[str]) -> Offer:
    """Return the offer of a request with a text for each of its fields."""
    words = request.words.format(**dict(zip(request.fields, values, strict=True)))
    line = " ".join(["request", str(request.device), request.name, *map(_quoted, values)])
    return Offer(words[:1].upper() + words[1:], line, request)


def _quoted(text: str) -> str:
    """Return a text so that it is read as this text."""
    return text if text.isalpha() or (text.isdecimal() and text[0] != "0") else repr(text)


def _requests(step: Step, view: DeviceView) -> Iterator[Offer]:
    for request in step.requests:
        if request.device == view.index and (request.of_client or "ended" not in view.flags):
            yield with_values(request, request.values)


def _sides(step: Step, index: int) -> Iterator[Offer]:
    groups = combine_partitions(step.network.splits)
    if [index] not in groups or sum(map(len, groups)) < len(step.devices):
        yield Offer("Isolate", f"isolate {index}")
    for group in groups:
        if index not in group:
            side = list_devices(group, names_of(step.devices))
            yield Offer(f"Move to the side of {side}", f"move {index} to {group[0]}")
    if step.network.splits:
        yield Offer("Heal the network", "heal")
