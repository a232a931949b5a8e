"""The lenient checks of lecture 12 for files that are based on the original course's template.

In such a file, some devices may have no data, and a device may go offline (see `offline_devices`).
Reports show the name of a check, and quote its docstring as what was expected.
"""

from __future__ import annotations

from collections import defaultdict
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import required
from lectures.lecture12_aodv.hops import (
    DATA,
    Hop,
    list_hops,
    list_original_requests,
    locate_stalled_discovery,
)
from lectures.lecture12_aodv.offline_devices import (
    drop_excused_hops,
    exempt_offline_devices,
    format_data,
)
from lectures.lecture12_aodv.properties import locate_stalled_data

if TYPE_CHECKING:
    from emulators.api.suites import Answer, GradedRun


def all_data_arrives(run: GradedRun) -> Answer:
    """All data that is sent arrives at the device that it is for."""
    # Each device has at most one piece of data, so in this case nothing can be missing.
    if _count_distinct_deliveries(run) >= run.config.devices:
        return None
    latest_hops = _trace_data(run)
    undelivered_hops = [hop for hop in latest_hops if not _is_delivery(hop)]
    unexcused_hops = drop_excused_hops(run, undelivered_hops)

    # A device that keeps data or never sends it says more about the mistake than data in transit.
    if violation := _check_data_is_forwarded(run, unexcused_hops):
        return violation
    if violation := _check_askers_send_data(run, origins={hop.first for hop in latest_hops}):
        return violation
    if unexcused_hops:
        event = unexcused_hops[0].event
        subjects = locate_stalled_data(event, unexcused_hops[0].last)
        reason = f"{len(undelivered_hops)} of {len(latest_hops)} pieces of data do not arrive"
        return run.wrong(reason, event, at_end=True, about=subjects)

    if not any(_is_delivery(hop) and hop.first != hop.last for hop in latest_hops):
        return run.nothing_to_judge("no data had a route to another device")
    return None


def _is_delivery(hop: Hop) -> bool:
    """Return whether a hop is the receipt of a message at its final destination."""
    return hop.event.kind == "receive" and hop.device == hop.last


def _count_distinct_deliveries(run: GradedRun) -> int:
    """Return how many pieces of data have arrived. Equal data for one device counts only once."""
    deliveries = [hop for hop in list_hops(run, "receive", DATA) if _is_delivery(hop)]
    return len({(hop.last, format_data(hop.event)) for hop in deliveries})


def _trace_data(run: GradedRun) -> list[Hop]:
    """Follow each piece of data through a run, and return its latest hop.

    In each returned hop, `first` is the device at which the data originated. A `DataMessage` does
    not name its origin, and several devices may send equal data. So a device that holds several
    equal pieces is assumed to forward them in the order of their arrival.
    """
    latest_hops: dict[tuple[int, Any, str], Hop] = {}  # by origin, destination and data
    # The origins of the pieces that wait at a device, by that device, their destination and data.
    queues: dict[tuple[int, Any, str], list[int]] = defaultdict(list)
    origins_by_serial: dict[int, int] = {}
    for event in run.trace.of("send", "receive"):
        envelope = event.envelope
        if not envelope.is_a(DATA) or event.device is None:
            continue
        last = envelope.required("last")
        data = format_data(event)
        queue = queues[event.device, last, data]
        if event.kind == "send":
            origin = queue.pop(0) if queue else event.device
            origins_by_serial[envelope.serial] = origin
        else:
            origin = origins_by_serial[envelope.serial]
            queue.append(origin)
        latest_hops[origin, last, data] = Hop(event, first=origin, last=last)
    return list(latest_hops.values())


def _check_data_is_forwarded(run: GradedRun, undelivered_hops: list[Hop]) -> Answer:
    """Return a violation if a device has received data for another device, and has kept it.

    `undelivered_hops` has the latest hop of each piece of data that has not arrived.
    """
    for hop in undelivered_hops:
        if hop.event.kind == "receive":
            reason = (
                f"a message for device {hop.last} never arrives: "
                f"it came as far as device {hop.device}"
            )
            subjects = locate_stalled_data(hop.event, hop.last)
            return run.wrong(reason, hop.event, at_end=True, about=subjects)
    return None


def _check_askers_send_data(run: GradedRun, origins: set[int]) -> Answer:
    """Return a violation if a device asks for a route, but sends no data to its destination.

    `origins` are the devices that are known to have sent data of their own.
    """
    used_routes = {(hop.device, hop.last) for hop in list_hops(run, "send", DATA)}
    futile_requests = [
        request
        for request in list_original_requests(run)
        if request.first not in origins and request.ends not in used_routes
    ]
    unexcused_requests = drop_excused_hops(run, futile_requests)
    if not unexcused_requests:
        return None
    request = unexcused_requests[0]
    reason = f"device {request.first} asks for a route but never sends its data"
    subjects = locate_stalled_discovery(run, request)
    return run.wrong(reason, request.event, at_end=True, about=subjects)


def excuse_running_devices(run: GradedRun, left: set[int]) -> bool:
    """Return whether an offline device explains why the devices in `left` have not ended.

    Either an offline device has kept some data from arriving, or the only device still running has
    ignored its `QuitMessage` and is thus offline itself. Offline devices are marked as exempt in
    the run.
    """
    saved_count = sum(len(required(device, "saved_data") or ()) for device in run.devices)
    is_data_missing = saved_count < run.config.devices  # Then nobody sends a `QuitMessage`.
    if is_data_missing and exempt_offline_devices(run):
        return True
    notified_devices = {event.device for event, _ in run.messages("receive", of="QuitMessage")}
    if len(left) == 1 and left.issubset(notified_devices):
        [device] = left
        run.exempt(device, "offline: it does not answer the QuitMessage")
        return True
    return False
