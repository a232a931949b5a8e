"""The menu of a device: what the user can do to it at a step, in the window, site and terminal.

It has only the entries that are possible at that step.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence

from msgspec import Struct
from msgspec.structs import replace

from emulators.engine.events.wording import format_action_title
from emulators.engine.scenarios.actions import combine_partitions
from emulators.support.base.device_names import capitalize_first, list_devices
from emulators.views.visualization.description import DeviceView, Refusal, RequestView, Step
from emulators.views.visualization.partitions import combine_splits
from emulators.views.visualization.sentences import collect_device_names


class Offer(Struct, frozen=True):
    """An entry in the menu of a device. web/site/src/player/offers.ts reads these fields."""

    title: str
    line: str
    """The action as the user would type it. For a request, it has the suggested values."""
    request: RequestView | None = None
    needs_values: bool = False
    """Whether a request's suggested values are refused. `line` then only names its fields."""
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
    refused_actions = {refusal.action for refusal in step.refusals if refusal.device == index}
    can_time_out = not (
        describe_stop(view) or "paused" in view.flags or "timeout" in refused_actions
    )
    offers_by_group = {
        "requests": _offer_requests(step, index),
        "timeout": [Offer("Time out now", f"timeout {index}")] if can_time_out else [],
        "network": _offer_network_changes(step, index),
        "faults": _offer_faults(step, view, refused_actions),
    }
    return [
        replace(offer, group=group) for group, offers in offers_by_group.items() for offer in offers
    ]


# -- the entries, in the order of the menu


def _offer_action(kind: str, device: int) -> Offer:
    return Offer(format_action_title(kind), f"{kind} {device}")


def _offer_requests(step: Step, device: int) -> list[Offer]:
    offers = []
    for request in step.requests:
        if device not in (request.device, request.also_offered_at):
            continue
        refusals = _find_refusals(step, request)
        if not refusals:
            offers.append(build_request_offer(request, request.values))
        elif request.fields and all(refusal.about_values for refusal in refusals):
            line = f"request {request.device} {request.name} {' '.join(request.fields).upper()}"
            title = f"{format_request_name(request)}…"
            offers.append(Offer(title, line, request, needs_values=True))
    return offers


def explain_missing_request(step: Step, device: int) -> str | None:
    """Say which request a device refuses, and why. Return None if it refuses none."""
    for request in step.requests:
        refusals = _find_refusals(step, request) if request.device == device else []
        if refusals:
            title = build_request_offer(request, request.values).title
            return f"“{title}” is not possible: {refusals[0].reason}"
    return None


def _find_refusals(step: Step, request: RequestView) -> list[Refusal]:
    return [
        refusal
        for refusal in step.refusals
        if (refusal.device, refusal.action) == (request.device, f"request {request.name}")
    ]


def format_request_name(request: RequestView) -> str:
    """Return the name of a request for a menu or a button, such as "Add item" for `add_item`."""
    return request.name.replace("_", " ").capitalize()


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


def _offer_network_changes(step: Step, device: int) -> list[Offer]:
    """Return the entries to isolate a device, to move it across a partition, and to heal that."""
    groups = combine_partitions(step.network.splits)
    is_everyone_grouped = sum(len(group) for group in groups) == len(step.devices)
    is_isolated = is_everyone_grouped and [device] in groups
    offers = []
    if len(step.devices) > 1 and not is_isolated:
        offers.append(_offer_action("isolate", device))
    if combine_splits(step.network.splits, len(step.devices)).groups:  # Cut links have no sides.
        offers.append(_offer_move(step, device, groups))
    if step.network.splits:
        offers.append(Offer(format_action_title("heal"), "heal"))
    return offers


def _offer_move(step: Step, device: int, groups: Sequence[Sequence[int]]) -> Offer:
    """Return the entry that moves a device to the next group. Repeating it reaches every group."""
    title = "Move to the other side"
    own_indices = [index for index, group in enumerate(groups) if device in group]
    target_index = (own_indices[0] + 1) % len(groups) if own_indices else 0
    target_group = groups[target_index]
    is_other_side_ambiguous = not own_indices or len(groups) > 2
    if is_other_side_ambiguous:
        names = collect_device_names(step.devices)
        title = f"Move to the side of {list_devices(target_group, names)}"
    return Offer(title, f"move {device} to {target_group[0]}")


def _offer_faults(step: Step, view: DeviceView, refused_actions: Collection[str]) -> list[Offer]:
    index = view.index
    comes_back = view.flags == ("ended",) and step.can_resume and index not in step.clients
    is_running = comes_back or not describe_stop(view)
    offers = [_offer_action("crash", index)] if is_running else []
    offers.append(_offer_action("restart", index))
    is_paused = "paused" in view.flags or "pause" in refused_actions
    if is_running and not is_paused:
        offers.append(_offer_action("pause", index))
    elif is_paused and "resume" not in refused_actions:
        offers.append(_offer_action("resume", index))
    return offers


def describe_stop(view: DeviceView) -> str:
    """Return a reason such as "it has crashed" if a device has stopped, or else ""."""
    if "off" in view.flags:
        return "it is switched off"
    for flag in ("crashed", "failed", "ended"):
        if flag in view.flags:
            return f"it has {flag}"
    return ""
