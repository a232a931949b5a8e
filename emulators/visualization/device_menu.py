"""Menu of a device: what a user can do to it at a step, in window, site and terminal alike.

A device's menu has the same items in the same places throughout a run, so that a hand that has
learned the way to Crash never hits Restart. An item that is not possible says why.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from msgspec import Struct
from msgspec.structs import replace

from emulators.base.device_names import capitalize_first, list_devices, with_names
from emulators.scenarios.actions import combine_partitions
from emulators.visualization.description import DeviceView, RequestView, Step
from emulators.visualization.refusal import Refusal
from emulators.visualization.sentences import names_of

_STOPPED_FLAGS = ("crashed", "failed", "ended")
_NO_PARTITION = "there is no partition"


class Offer(Struct, frozen=True):
    """An entry in the menu of a device: its `title`, and the action as it is typed.

    For a request, the `line` has the suggested values, and `with_values` gives it others.
    An entry with a `refusal` is disabled for that reason. A request is still possible with other
    values unless it has a `form_refusal` too. Entries of one `group` belong together.
    """

    title: str
    line: str
    request: RequestView | None = None
    refusal: str = ""
    form_refusal: str = ""
    group: str = ""

    @property
    def kind(self) -> str:
        """The first word of the action, such as "crash"."""
        return self.line.partition(" ")[0]


def offers(step: Step, index: int) -> list[Offer]:
    """Return the menu of a device: its requests first, then timeout, partition and faults."""
    view = step.devices[index]
    refusals: dict[str, Refusal] = {}
    for refusal in step.refusals:
        if refusal.device == index:
            known = refusals.get(refusal.action)
            if known is None or known.about_values:  # the more general reason comes first
                refusals[refusal.action] = refusal
    requests = [request for request in step.requests if request.device == index]
    groups = {
        "requests": [_request(request, refusals) for request in requests],
        "timeout": [_timeout(view, refusals)],
        "network": _network(step, index),
        "faults": _faults(view, refusals),
    }
    names = names_of(step.devices)
    return [
        replace(
            offer,
            refusal=with_names(_without_advice(offer.refusal), names),
            form_refusal=with_names(_without_advice(offer.form_refusal), names),
            group=group,
        )
        for group, members in groups.items()
        for offer in members
    ]


def _without_advice(reason: str) -> str:
    """Return "device 2 is down" for "device 2 is down; restart it first"."""
    return reason.partition("; ")[0]


def with_values(request: RequestView, values: Sequence[str]) -> Offer:
    """Return the offer of a request with a text for each of its fields."""
    words = request.words.format(**dict(zip(request.fields, values, strict=True)))
    line = " ".join(["request", str(request.device), request.name, *map(_quoted, values)])
    return Offer(capitalize_first(words), line, request)


def _quoted(text: str) -> str:
    """Return a text so that it is read as this text."""
    return text if text.isalpha() or (text.isdecimal() and text[0] != "0") else repr(text)


def _request(request: RequestView, refusals: Mapping[str, Refusal]) -> Offer:
    offer = with_values(request, request.values)
    refusal = refusals.get(f"request {request.name}")
    if refusal is None:
        return offer
    form_refusal = "" if refusal.about_values else refusal.reason
    return replace(offer, refusal=refusal.reason, form_refusal=form_refusal)


def _has_stopped(view: DeviceView) -> str:
    """Return that a device has crashed, failed or ended, or an empty string."""
    flag = next((flag for flag in _STOPPED_FLAGS if flag in view.flags), "")
    return f"it has {flag}" if flag else ""


def _timeout(view: DeviceView, refusals: Mapping[str, Refusal]) -> Offer:
    reason = _has_stopped(view)
    if not reason and "paused" in view.flags:
        reason = "it is paused"
    if not reason and "timeout" in refusals:
        reason = refusals["timeout"].reason
    return Offer("Time out now", f"timeout {view.index}", refusal=reason)


def _faults(view: DeviceView, refusals: Mapping[str, Refusal]) -> list[Offer]:
    index = view.index
    has_stopped = _has_stopped(view)
    if "paused" in view.flags or "pause" in refusals:
        reason = refusals["resume"].reason if "resume" in refusals else ""
        pause = Offer("Resume", f"resume {index}", refusal=reason)
    else:
        pause = Offer("Pause", f"pause {index}", refusal=has_stopped)
    crash = Offer("Crash", f"crash {index}", refusal=has_stopped)
    return [crash, Offer("Restart", f"restart {index}"), pause]


def _network(step: Step, index: int) -> list[Offer]:
    groups = combine_partitions(step.network.splits)
    covers_all = sum(len(group) for group in groups) == len(step.devices)
    isolate_refusal = ""
    if len(step.devices) == 1:
        isolate_refusal = "there is no other device"
    elif covers_all and [index] in groups:
        isolate_refusal = "it is already isolated"
    return [
        Offer("Isolate", f"isolate {index}", refusal=isolate_refusal),
        _move(step, index, groups),
        Offer("Heal the network", "heal", refusal="" if step.network.splits else _NO_PARTITION),
    ]


def _move(step: Step, index: int, groups: Sequence[Sequence[int]]) -> Offer:
    """Return the offer to move a device to the next side. Repeating it reaches every side."""
    title = "Move to the other side"
    own = next((number for number, group in enumerate(groups) if index in group), -1)
    if not any(index not in group for group in groups):
        return Offer(title, f"move {index} to …", refusal=_NO_PARTITION)
    target = groups[(own + 1) % len(groups)]
    if own < 0 or len(groups) > 2:
        title = f"Move to the side of {list_devices(target, names_of(step.devices))}"
    return Offer(title, f"move {index} to {target[0]}")
