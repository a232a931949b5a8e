"""Reads from a finished election whom each device follows, who has failed, and who heard what."""

from inspect import ismethod

from emulators.api.lectures import attribute
from lectures.lecture07_bully import original


def has_leader_attribute(device):
    return hasattr(device, "_leader") or hasattr(device, "leader")


def read_stored_leader(device):
    leader = attribute(device, "leader")
    if ismethod(leader):  # This slip costs only the case that checks `the_leader_is_an_index`.
        return attribute(leader.__self__, leader.__name__)
    return leader


def find_leader(run, device):
    """Return the index of the leader that a device follows, or None if it knows of none.

    That is its attribute `_leader`. If no device has an integer there, it is the number that the
    device prints.
    """
    if not any(type(read_stored_leader(other)) is int for other in run.devices):
        return run.number_printed(device)
    leader = read_stored_leader(run.devices[device])
    is_index = type(leader) is int and leader >= 0
    return leader if is_index else None


def list_announcements(run):
    """Return the send event and the leader of each announcement in a run."""
    if run.is_original:
        return original.list_announcements(run)
    return [
        (event, event.envelope.required("vote"))
        for event, _ in run.messages(of="Vote")
        if event.envelope.required("decided")
    ]


def find_crashed_devices(run):
    return {event.device for event in run.trace.of("crash")}


def list_living_devices(run):
    """Return the indices of the devices that have not failed, in ascending order.

    A file from the original course simulates a failure by keeping a device silent. If such a device
    knows no leader either, it counts as failed, and is marked as exempt in the run's report.
    """
    failed_devices = find_crashed_devices(run)
    if run.is_original:
        for device in original.find_silent_devices(run) - failed_devices:
            if find_leader(run, device) is None:
                run.exempt(device, "it never sends a message, so it counts as failed")
                failed_devices.add(device)
    return [device for device in range(run.config.devices) if device not in failed_devices]


def list_sends(run, device):
    """Return the events in which a device sends a message."""
    return [event for event in run.trace.of("send") if event.device == device]


def list_sends_to_smaller_devices(run, device):
    sends = list_sends(run, device)
    return [event for event in sends if event.envelope.destination in range(device)]


def list_received_votes(run, device):
    """Return the events in which a device receives a `Vote`."""
    return [event for event, _ in run.messages("receive", of="Vote") if event.device == device]


def trace_informants(run):
    """Return a list with the set of informants of each device.

    The informants of a device are itself, and every device from which a chain of messages leads to
    it.
    """
    informants_by_device = [{device} for device in range(run.config.devices)]
    informants_by_message = {}
    for event in run.trace.of("send", "receive"):
        message_id = event.envelope.original
        if event.kind == "send":
            informants_by_message[message_id] = set(informants_by_device[event.device])
        else:
            informants_by_device[event.device] |= informants_by_message[message_id]
    return informants_by_device
