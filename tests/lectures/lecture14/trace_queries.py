"""Finds events in a finished run of a monitor, and turns them into subjects for a report."""

from collections import Counter

from emulators.api.lectures import about


def count_entries(run):
    """Return a `Counter` with the number of times that each device has entered the monitor."""
    return Counter(event.device for event in run.trace.of("enter"))


def list_first_entries(run):
    """Return the first entry of each device that enters, earliest first."""
    entry_by_device = {}
    for event in run.trace.of("enter"):
        entry_by_device.setdefault(event.device, event)
    return list(entry_by_device.values())


def find_crashed_devices(run):
    return {event.device for event in run.trace.of("crash")}


def list_sends(run, class_name):
    """Return the events in which a message of this class is sent."""
    return [event for event, _ in run.messages(of=class_name)]


def find_last_event(run, kind, class_name, device=None):
    """Return the last event for a message of the class `class_name`, or None if there is none.

    `kind` is "send" or "receive". If `device` is given, only the events at that device count.
    """
    events = [event for event in run.trace.of(kind) if event.envelope.is_a(class_name)]
    if device is not None:
        events = [event for event in events if event.device == device]
    return events[-1] if events else None


def find_unused_token(run):
    """Return the first event that sends the token in vain, or None if there is no such event.

    The token is sent in vain if no device enters before it is sent again, or before the run ends.
    """
    unused_send = None
    for event in run.trace.of("send", "enter"):
        if event.kind == "enter":
            unused_send = None
        elif event.envelope.is_a("MonitorToken"):
            if unused_send is not None:
                break
            unused_send = event
    return unused_send


def locate_last_request(run, device):
    """Return a subject for a device's last request, or for the missing request if it sent none."""
    send = find_last_event(run, "send", "MonitorRequest", device)
    if send is None:
        return about.missing(device, "MonitorRequest")
    return about.message(send)


def locate_last_receipt(run, class_name, device=None):
    """Return a list that points a report to the last received message of a class.

    With `device`, only that device's receipts count. The list is empty if no such message arrived.
    """
    receipt = find_last_event(run, "receive", class_name, device)
    return [] if receipt is None else [about.ignored(receipt)]


def locate_stuck_token(run):
    """Return the subjects that show why the last holder of the token has not passed it on."""
    token_receipt = find_last_event(run, "receive", "MonitorToken")
    # Device 0 starts with the token.
    holder = 0 if token_receipt is None else token_receipt.device
    return [
        about.missing(holder, "MonitorToken"),
        *locate_last_receipt(run, "MonitorRequest", holder),
        *locate_last_receipt(run, "MonitorToken"),
    ]
