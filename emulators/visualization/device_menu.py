"""The menu of a device: what the user can do to it at a step, in the window, site and terminal.

A device's menu has the same entries in the same order throughout a run, so that a user who has
learned where Crash is never hits Restart. An entry that is not possible is disabled, and says why.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from msgspec import Struct
from msgspec.structs import replace

from emulators.base.device_names import Names, capitalize_first, list_devices, with_names
from emulators.scenarios.actions import combine_partitions
from emulators.visualization.description import DeviceView, Refusal, RequestView, Step
from emulators.visualization.sentences import collect_device_names

_NO_PARTITION = "there is no partition"


class Offer(Struct, frozen=True):
    """An entry in the menu of a device. web/player/src/offers.ts reads these fields."""

    title: str
    line: str
    """The action as the user would type it. For a request, it has the suggested values."""
    request: RequestView | None = None
    refusal: str = ""
    """Why the entry is disabled, or "" if it is enabled."""
    form_refusal: str = ""
    """Why a request is not possible with other values either, or "" if it may be."""
    group: str = ""
    """The section of the menu."""

    @property
    def kind(self) -> str:
        """The first word of the action, such as "crash"."""
        first_word, _, _ = self.line.partition(" ")
        return first_word


def list_offers(step: Step, index: int) -> list[Offer]:
    """Return the menu of the device `index`: its requests, then timeout, partitions and faults."""
    view = step.devices[index]
    refusals = _collect_refusals(step, index)
    requests = [
        request for request in step.requests if index in (request.device, request.also_offered_at)
    ]
    offers_by_group = {
        "requests": [_offer_suggested_request(request, step) for request in requests],
        "timeout": [_offer_timeout(view, refusals)],
        "network": _offer_network_changes(step, index),
        "faults": _offer_faults(view, refusals),
    }

    names = collect_device_names(step.devices)
    menu = []
    for group, offers in offers_by_group.items():
        for offer in offers:
            refusal = _format_reason(offer.refusal, names)
            form_refusal = _format_reason(offer.form_refusal, names)
            menu.append(replace(offer, refusal=refusal, form_refusal=form_refusal, group=group))
    return menu


def _collect_refusals(step: Step, device: int) -> dict[str, Refusal]:
    """Return why a device refuses each action, by the name of the action.

    An action may be refused twice. A refusal that holds for any values then replaces a refusal of
    only the suggested values.
    """
    refusals: dict[str, Refusal] = {}
    for refusal in step.refusals:
        if refusal.device != device:
            continue
        previous = refusals.get(refusal.action)
        if previous is None or previous.about_values:
            refusals[refusal.action] = refusal
    return refusals


def _format_reason(reason: str, names: Names) -> str:
    """Call devices by their names, and drop advice such as "; restart it first" from a reason."""
    without_advice, _, _ = reason.partition("; ")
    return with_names(without_advice, names)


# -- the entries, in the order of the menu


def _offer_suggested_request(request: RequestView, step: Step) -> Offer:
    offer = build_request_offer(request, request.values)
    refusal = _collect_refusals(step, request.device).get(f"request {request.name}")
    if refusal is None:
        return offer
    form_refusal = "" if refusal.about_values else refusal.reason
    return replace(offer, refusal=refusal.reason, form_refusal=form_refusal)


def build_request_offer(request: RequestView, values: Sequence[str]) -> Offer:
    """Return the menu entry for a request, given the text of a value for each of its fields."""
    value_by_field = dict(zip(request.fields, values, strict=True))
    title = capitalize_first(request.words.format(**value_by_field))
    arguments = [_quote_if_needed(value) for value in values]
    line = " ".join(["request", str(request.device), request.name, *arguments])
    return Offer(title, line, request)


def _quote_if_needed(text: str) -> str:
    """Quote an argument of a typed action, unless it is a word or a number without leading 0."""
    is_plain_number = text.isdecimal() and not text.startswith("0")
    return text if text.isalpha() or is_plain_number else repr(text)


def _offer_timeout(view: DeviceView, refusals: Mapping[str, Refusal]) -> Offer:
    if stop_reason := _describe_stop(view):
        reason = stop_reason
    elif "paused" in view.flags:
        reason = "it is paused"
    elif "timeout" in refusals:
        reason = refusals["timeout"].reason
    else:
        reason = ""
    return Offer("Time out now", f"timeout {view.index}", refusal=reason)


def _offer_network_changes(step: Step, device: int) -> list[Offer]:
    """Return the entries to isolate a device, to move it across a partition, and to heal that."""
    groups = combine_partitions(step.network.splits)
    is_everyone_grouped = sum(len(group) for group in groups) == len(step.devices)
    if len(step.devices) == 1:
        isolate_refusal = "there is no other device"
    elif is_everyone_grouped and [device] in groups:
        isolate_refusal = "it is already isolated"
    else:
        isolate_refusal = ""
    heal_refusal = "" if step.network.splits else _NO_PARTITION
    return [
        Offer("Isolate", f"isolate {device}", refusal=isolate_refusal),
        _offer_move(step, device, groups),
        Offer("Heal the network", "heal", refusal=heal_refusal),
    ]


def _offer_move(step: Step, device: int, groups: Sequence[Sequence[int]]) -> Offer:
    """Return the entry that moves a device to the next group. Repeating it reaches every group."""
    title = "Move to the other side"
    if all(device in group for group in groups):
        return Offer(title, f"move {device} to …", refusal=_NO_PARTITION)

    own_indices = [index for index, group in enumerate(groups) if device in group]
    target_index = (own_indices[0] + 1) % len(groups) if own_indices else 0
    target_group = groups[target_index]
    is_other_side_ambiguous = not own_indices or len(groups) > 2
    if is_other_side_ambiguous:
        names = collect_device_names(step.devices)
        title = f"Move to the side of {list_devices(target_group, names)}"
    return Offer(title, f"move {device} to {target_group[0]}")


def _offer_faults(view: DeviceView, refusals: Mapping[str, Refusal]) -> list[Offer]:
    index = view.index
    stop_reason = _describe_stop(view)
    crash = Offer("Crash", f"crash {index}", refusal=stop_reason)
    restart = Offer("Restart", f"restart {index}")
    can_pause = "paused" not in view.flags and "pause" not in refusals
    if can_pause:
        pause_or_resume = Offer("Pause", f"pause {index}", refusal=stop_reason)
    else:
        resume_reason = refusals["resume"].reason if "resume" in refusals else ""
        pause_or_resume = Offer("Resume", f"resume {index}", refusal=resume_reason)
    return [crash, restart, pause_or_resume]


def _describe_stop(view: DeviceView) -> str:
    """Return a reason such as "it has crashed" if a device has stopped, or else ""."""
    for flag in ("crashed", "failed", "ended"):
        if flag in view.flags:
            return f"it has {flag}"
    return ""
