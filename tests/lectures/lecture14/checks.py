"""The checks for tasks 2 and 3 of lecture 14: how devices ask for the token, and how it moves.

A check takes a finished run, and returns a violation or None. Reports show its name, and quote its
docstring as what was expected.
"""

from collections import Counter

from emulators.api.lectures import about, index_of, required
from tests.lectures.lecture14.scenarios import choose_muted_device
from tests.lectures.lecture14.trace_queries import (
    count_entries,
    find_unused_token,
    list_sends,
    locate_last_receipt,
    locate_last_request,
    locate_stuck_token,
)

TEMPLATE_ENTRIES = 3
TEMPLATE_ITEMS = 20

# With fewer passes of the token, or fewer devices, one device may take part in all by chance.
MIN_PASSES_FOR_SERVER = 6
MIN_DEVICES_FOR_SERVER = 4
MAX_TRACED_CONSUMERS = 2


# -- asking for the token


def asks_enough(run):
    """A device that needs the token asks for it, so that the holder can hear of that."""
    entries = count_entries(run)
    for device in range(1, run.config.devices):  # Device 0 starts with the token.
        asked_devices = find_asked_devices(run, device)
        if not asked_devices:
            reason = f"device {device} asks nobody for the token"
            return run.wrong(reason, about=about.missing(device, "MonitorRequest"))
        # Asking only some of the devices is fine, as long as the device gets in.
        if len(asked_devices) < run.config.devices - 1 and entries[device] == 0:
            reason = f"device {device} asks only {sorted(asked_devices)}, and never gets in"
            return run.wrong(reason, about=locate_last_request(run, device))
    return None


def find_asked_devices(run, device):
    """Return the other devices to which a device has sent a request."""
    requests = [request for _, request in run.messages(of="MonitorRequest")]
    destinations = {request.destination for request in requests if request.source == device}
    return destinations - {device}


def asks_everybody(run):
    """A device that needs the token asks every other device."""
    for device in range(1, run.config.devices):  # Device 0 starts with the token.
        send_by_destination = {
            request.destination: event
            for event, request in run.messages(of="MonitorRequest")
            if event.device == device
        }
        other_devices = set(range(run.config.devices)) - {device}
        if other_devices.issubset(send_by_destination):
            continue
        if sends := list(send_by_destination.values()):
            subject = about.message(sends[0], "destination")
        else:
            subject = about.missing(device, "MonitorRequest")
        reason = (
            f"device {device} asks {sorted(send_by_destination)}; "
            f"it has to ask {sorted(other_devices)}"
        )
        return run.wrong(reason, about=subject)
    return None


# -- how the token moves


def gives_it_away(run):
    """Device 0, which has the token and has finished, gives it to a device that asks."""
    if list_sends(run, "MonitorToken"):
        return None
    request_subjects = locate_last_receipt(run, "MonitorRequest", device=0)
    return run.wrong(
        "device 0 starts with the token, and sends it to nobody",
        about=[*request_subjects, about.missing(0, "MonitorToken")],
    )


def the_token_is_used(run):
    """The token does not vanish: a second device gets in."""
    if len(count_entries(run)) > 1:
        return None
    receipts = [event for event, _ in run.messages("receive", of="MonitorToken")]
    if not receipts:
        reason = "the token never reaches a second device"
        return run.wrong(reason, at_end=True, about=about.missing(0, "MonitorToken"))
    receipt = receipts[0]
    reason = f"device {receipt.device} receives the token, but no second device ever enters"
    return run.wrong(reason, receipt, at_end=True, about=about.ignored(receipt))


def only_requests_move_the_token(run):
    """The token does not go to a device whose request has reached nobody."""
    muted_device = choose_muted_device(run.config.devices, run.config.seed)
    for event, token in run.messages(of="MonitorToken"):
        if token.destination == muted_device:
            return run.wrong(
                f"device {event.device} sends the token to device {muted_device}, "
                "although all requests of that device were lost",
                event,
                hint="the requests that have arrived decide where the token goes",
                about=about.message(event, "destination"),
            )
    return None


def nobody_lends_the_token(run):
    """The token goes from one waiting device to the next, without a central server."""
    passes = list_sends(run, "MonitorToken")
    endpoints = [{event.device, event.envelope.destination} for event in passes]
    participants = set().union(*endpoints)
    if len(passes) < MIN_PASSES_FOR_SERVER or len(participants) < MIN_DEVICES_FOR_SERVER:
        return None
    # A device that takes part in every pass is a server if it gets the token without asking.
    for hub in set.intersection(*endpoints):
        passes_to_hub = [event for event in passes if event.envelope.destination == hub]
        requests = list_sends(run, "MonitorRequest")
        # A request goes to all devices at once, so each distinct time is one request.
        request_times = {event.time for event in requests if event.device == hub}
        if len(passes_to_hub) > len(request_times):
            return run.wrong(
                f"the token always returns to device {hub}, which acts as a central server",
                *passes[:MIN_PASSES_FOR_SERVER],
                about=about.message(passes_to_hub[0], "destination"),
            )
    return None


# -- what the programs achieve


def build_task_check(submission):
    """Return a check that the counter or the buffer program executes all of its tasks."""
    default_entries = submission.constant("ENTRIES", TEMPLATE_ENTRIES)
    items = submission.constant("ITEMS", TEMPLATE_ITEMS)

    def all_tasks_are_executed(run):
        """Every task of the programs is executed."""
        if submission.algorithm == "BoundedBuffer":
            expected_tasks = 2 * items  # Each item is put in once, and taken out once.
        else:
            entries_per_device = run.config.settings.get("ENTRIES", default_entries)
            expected_tasks = entries_per_device * run.config.devices
        executed_tasks = count_entries(run).total()
        # Another violation, such as a deadlock, explains the missing tasks better.
        if executed_tasks >= expected_tasks or run.violations:
            return None
        reason = f"only {executed_tasks} of {expected_tasks} tasks are executed"
        return run.wrong(reason, at_end=True, about=locate_stuck_token(run))

    return all_tasks_are_executed


def build_consumption_check(submission):
    """Return a check that the consumers together take each of the items 1 to `ITEMS` once."""
    items = range(1, submission.constant("ITEMS", TEMPLATE_ITEMS) + 1)

    def each_once(run):
        """Every item is consumed once."""
        consumption = Counter()
        for device in run.devices:
            consumption.update(list(required(device, "received")))
        if consumption == Counter(items):
            return None
        lost_items = [item for item in items if item not in consumption]
        repeated_items = [item for item, count in consumption.items() if count > 1]
        return build_consumption_violation(run, lost_items, repeated_items)

    return each_once


def build_consumption_violation(run, lost_items, repeated_items):
    """Return the violation for consumers that have not taken exactly the items produced.

    If no item is lost or repeated, the consumers must have taken items that were never produced.
    """
    problems = []
    if lost_items:
        problems.append(f"nobody consumes the items {lost_items}")
    if repeated_items:
        problems.append(f"the items {repeated_items} are consumed twice")
    if not problems:
        problems.append("items are consumed that nobody has produced")

    consumer_subjects = [
        about.value(index_of(device), "received")
        for device in run.devices
        if set(repeated_items).intersection(required(device, "received"))
    ]
    subjects = locate_last_receipt(run, "MonitorToken") + consumer_subjects[:MAX_TRACED_CONSUMERS]
    return run.wrong("; ".join(problems), about=subjects)


# -- what an entry costs


def one_request_for_an_entry(run):
    """An entry costs at most one request to each other device, and one token."""
    entries = count_entries(run)
    requests = Counter(
        event.device
        for event, request in run.messages(of="MonitorRequest")
        if request.destination != event.device
    )
    requests_per_entry = run.config.devices - 1
    for device in range(run.config.devices):
        if requests[device] > requests_per_entry * entries[device]:
            return run.wrong(
                f"device {device} has sent {requests[device]} requests "
                f"for {entries[device]} entries",
                hint="ask every other device once, and only without the token",
                about=locate_last_request(run, device),
            )

    token_count = len(list_sends(run, "MonitorToken"))
    if token_count > entries.total():
        return run.wrong(
            f"the token was sent {token_count} times for {entries.total()} entries",
            about=about.message(find_unused_token(run), "destination"),
        )
    return None
