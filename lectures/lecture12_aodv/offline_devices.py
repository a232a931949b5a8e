"""Detects the devices that a file from the original course takes offline on purpose.

That course asked students to take a device offline within the same class, and some let it come back
later. Data that is for such a device, or is routed through it, need not arrive.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.api.lectures import Event, attribute
from lectures.lecture02_routing.network import compute_distances
from lectures.lecture12_aodv.hops import (
    DATA,
    MESSAGES,
    REPLY,
    REQUEST,
    Hop,
    find_early_quitters,
    get_neighbors,
    list_hops,
)

if TYPE_CHECKING:
    from emulators.api.suites import GradedRun


class _Send(NamedTuple):
    """What a device has sent to another one, or is expected to send."""

    device: int
    class_name: str
    last: Any
    first: Any = None
    """The device that has asked for the route, in a request or a reply."""
    data: str | None = None
    """The `repr` of the data in a `DataMessage`, or None for any data."""


def format_data(event: Event) -> str:
    """Return the `repr` of the data in an event's `DataMessage`. The data need not be hashable."""
    return repr(event.envelope.required("data"))


def exempt_offline_devices(run: GradedRun, deaf_to: Collection[str] = MESSAGES) -> set[int]:
    """Mark the devices that seem to be offline as exempt in a run, and return them.

    A device without links is always offline. A device also seems offline if it ends early, is
    avoided by its neighbors, or ignores a message of a class in `deaf_to`. But if that applies to
    more than a fifth of the devices, the program is probably faulty, and they are not exempt.
    """
    isolated_devices = _find_isolated_devices(run)
    early_quitters = find_early_quitters(run)
    idle_devices = _find_unresponsive_devices(run, deaf_to) | _find_avoided_devices(run)
    if len(early_quitters | idle_devices) > max(1, run.config.devices // 5):
        early_quitters = set()
        idle_devices = set()

    devices_by_reason = {
        "it is cut off": isolated_devices,
        "it ends early": early_quitters,
        "it does not answer": idle_devices,
    }
    for reason, devices in devices_by_reason.items():
        for device in devices:
            run.exempt(device, f"offline: {reason}")
    return isolated_devices | early_quitters | idle_devices


def drop_excused_hops(
    run: GradedRun, missing: list[Hop], deaf_to: Collection[str] = MESSAGES
) -> list[Hop]:
    """Return the undelivered messages in `missing`, except those that an offline device excuses.

    A message is excused if its origin is offline, if a route to its destination leads through an
    offline device, or if the destination cannot be reached without offline devices. `deaf_to` is
    passed on to `exempt_offline_devices`.
    """
    if not missing:
        return []
    offline_devices = exempt_offline_devices(run, deaf_to)
    if not offline_devices:
        return missing
    routed_hops = list_hops(run, "send", REPLY) + list_hops(run, "send", DATA)
    # The destinations to which some route leads through an offline device.
    broken_destinations = {hop.last for hop in routed_hops if hop.receiver in offline_devices}
    network = {
        device: get_neighbors(run, device) - offline_devices for device in range(run.config.devices)
    }

    def is_excused(hop: Hop) -> bool:
        if hop.last in broken_destinations or hop.first in offline_devices:
            return True
        return hop.last not in compute_distances(network, hop.first)

    return [hop for hop in missing if not is_excused(hop)]


def _find_isolated_devices(run: GradedRun) -> set[int]:
    """Return the devices that have no neighbors, or that no device has as a neighbor."""
    network = {device: get_neighbors(run, device) for device in range(run.config.devices)}
    linked_devices = set().union(*network.values())
    return {device for device in network if not network[device] or device not in linked_devices}


def _find_avoided_devices(run: GradedRun) -> set[int]:
    """Return the devices that a neighbor leaves out when it floods a request."""
    links_by_discovery = defaultdict(set)
    for hop in list_hops(run, "send", REQUEST):
        links_by_discovery[hop.ends].add((hop.device, hop.receiver))

    avoided_devices = set()
    for (first, last), used_links in links_by_discovery.items():
        # A device that sends the request to its destination need not ask anybody else.
        flooders = {sender for sender, _ in used_links if (sender, last) not in used_links}
        for flooder in flooders:
            # A flooder need not ask the device that began the flood, or a neighbor that has asked
            # it.
            for neighbor in get_neighbors(run, flooder) - {first}:
                if (flooder, neighbor) not in used_links and (neighbor, flooder) not in used_links:
                    avoided_devices.add(neighbor)
    return avoided_devices


def _find_unresponsive_devices(run: GradedRun, class_names: Collection[str]) -> set[int]:
    """Return the devices that neither answer nor forward some message of these classes."""
    sends = _collect_sends(run)
    unresponsive_devices = set()
    for class_name in class_names:
        for receipt in list_hops(run, "receive", class_name):
            reactions = _list_expected_reactions(run, class_name, receipt)
            if reactions and sends.isdisjoint(reactions):
                unresponsive_devices.add(receipt.device)
    return unresponsive_devices


def _collect_sends(run: GradedRun) -> set[_Send]:
    """Return the requests, replies and data that devices have sent to other devices."""
    sends = set()
    for class_name in MESSAGES:
        for hop in list_hops(run, "send", class_name):
            if hop.receiver == hop.device:
                continue
            if class_name == DATA:
                sends.add(_Send(hop.device, DATA, hop.last, data=format_data(hop.event)))
                sends.add(_Send(hop.device, DATA, hop.last))  # This matches "any data".
            else:
                sends.add(_Send(hop.device, class_name, hop.last, first=hop.first))
    return sends


def _list_expected_reactions(run: GradedRun, class_name: str, receipt: Hop) -> list[_Send]:
    """Return the possible correct reactions of a device to a message that it has received.

    A device that is online makes at least one of these sends. The list is empty if the device need
    not react at all.
    """
    device = receipt.device
    first, last = receipt.ends
    if class_name == REQUEST:
        # A request is forwarded or answered, unless it is the device's own or has nowhere to go.
        other_neighbors = get_neighbors(run, device) - {receipt.event.envelope.sender, first}
        is_dead_end = device != last and not other_neighbors
        if device == first or is_dead_end:
            return []
        return [_Send(device, REQUEST, last, first), _Send(device, REPLY, last, first)]

    # A reply is forwarded until it reaches the device that asked, which then sends its data.
    if class_name == REPLY:
        if device == last:
            return []
        if device == first:
            return [_Send(device, DATA, last)]
        return [_Send(device, REPLY, last, first)]

    # The message is data, which needs no reaction once its destination has saved it.
    data = format_data(receipt.event)
    saved_data = attribute(run.devices[device], "saved_data") or ()
    if device == last and any(repr(item) == data for item in saved_data):
        return []
    # Data that is not saved must be forwarded, which may first take a request for a route.
    return [_Send(device, DATA, last, data=data), _Send(device, REQUEST, last, first=device)]
