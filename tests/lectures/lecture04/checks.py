"""The general checks of the suite of lecture 4: every device gets in, and one device leads.

A check takes a finished run, and returns a violation or None. Reports show its name, and quote its
docstring as what was expected.
"""

from collections import Counter
from inspect import ismethod

from emulators.api.lectures import Missing, about, attribute, ticks
from emulators.api.students import WorkerDevice

MAX_WAIT_SECONDS = 30
MIN_STAR_SIZE = 4
"""Fewer devices than this may have a center by chance."""


# -- mutual exclusion


def everyone_works(run):
    """Every device except a coordinator enters the critical section repeatedly."""
    entry_counts = Counter(event.device for event in run.trace.of("enter"))
    idle_devices = [index for index in range(run.config.devices) if entry_counts[index] < 2]
    if idle_devices and is_coordinator(run, idle_devices[0]):
        coordinator = idle_devices.pop(0)
        run.exempt(coordinator, "it is the coordinator and never asks to enter")
    if not idle_devices:
        return None
    index = idle_devices[0]
    shortfall = "never entered" if entry_counts[index] == 0 else "entered only once"
    reason = f"device {index} has {shortfall} when the run ends"
    return run.wrong(reason, at_end=True, about=about.device(index))


def is_coordinator(run, index):
    """Return whether a device only coordinates the others, and so need not enter.

    A coordinator never asks to enter. It is also either not a `WorkerDevice`, or the sender or the
    receiver of every message in the run.
    """
    if any(event.device == index for event in run.trace.of("ask")):
        return False
    if not isinstance(run.devices[index], WorkerDevice):
        return True
    links = [(send.device, send.envelope.destination) for send in run.trace.of("send")]
    return bool(links) and all(index in link for link in links)


def has_no_coordinator(run):
    """The devices agree among themselves, as in the given algorithm, without a coordinator."""
    links = [
        {send.device, send.envelope.destination}
        for send in run.trace.of("send")
        if send.device != send.envelope.destination
    ]
    linked_devices = set().union(*links)
    if len(linked_devices) < MIN_STAR_SIZE:
        return None
    # A coordinator is the center of a star: it is at one end of every link.
    centers = set.intersection(*links)
    if not centers:
        return None
    [center] = centers
    reason = f"every message comes from device {center} or goes to it"
    return run.wrong(reason, at_end=True, about=about.device(center))


def late_messages_undo_nothing(run):
    """Every device that asks gets in, even if some messages are 2 s late and are overtaken."""
    if not any(run.trace.of("ask")):
        return run.nothing_to_judge("nobody asks to enter")
    for request, end_time in iter_waits(run):
        if end_time - request.time > ticks(MAX_WAIT_SECONDS):
            return build_long_wait_violation(run, request)
    return None


def iter_waits(run):
    """Yield each request to enter, together with the time at which the wait ends.

    That is the time of the entry, or the run's time limit if the device never enters.
    """
    open_requests = {}
    for event in run.trace.of("ask", "enter"):
        if event.kind == "ask":
            open_requests[event.device] = event
        elif event.device in open_requests:
            yield open_requests.pop(event.device), event.time
    for request in open_requests.values():
        yield request, ticks(run.config.limits.time)


def build_long_wait_violation(run, request):
    """Return the violation for a request that waits too long, with its likely cause if known."""
    device = request.device
    reason = f"device {device} waits for the critical section for more than {MAX_WAIT_SECONDS} s"
    subjects = [about.device(device)]
    if receipt := find_overtaken_receipt(run, request):
        reason += f"; device {receipt.device} received its request, and then an older message"
        subjects.insert(0, about.ignored(receipt))
    return run.wrong(reason, request, at_end=True, about=subjects)


def find_overtaken_receipt(run, request):
    """Return the first receipt in which a requester's message arrives out of order, or None.

    `request` is the event in which the requester asks to enter, and earlier receipts are ignored. A
    message is out of order if its receiver already has a newer message from the requester.
    """
    newest_serials = {}  # by receiver
    for receipt in run.trace.of("receive"):
        envelope = receipt.envelope
        if envelope.sender == request.device and receipt.time >= request.time:
            if envelope.serial < newest_serials.get(receipt.device, 0):
                return receipt
            newest_serials[receipt.device] = envelope.serial
    return None


# -- elections


def all_name_the_largest(run):
    """All devices that are alive name the same leader, the largest index among them."""
    crashed_devices = {event.device for event in run.trace.of("crash")}
    live_devices = [index for index in range(run.config.devices) if index not in crashed_devices]
    leaders = {index: read_leader(run, index) for index in live_devices}
    if all(leader is None for leader in leaders.values()):
        require_leader_attribute(run.devices[live_devices[0]])

    largest = live_devices[-1]
    for index, leader in leaders.items():
        if leader != largest:
            belief = "knows no leader" if leader is None else f"follows device {leader}"
            if ismethod(leader):
                belief = f"has the uncalled method {leader.__name__} as its leader"
            return run.wrong(
                f"device {index} {belief} in the end, but should follow device {largest}",
                hint=suggest_why_leader_is_wrong(leaders, index, largest),
                at_end=True,
                about=[about.value(index, "leader"), about.value(largest, "leader")],
            )
    return None


def read_leader(run, index):
    """Return the leader that device `index` follows, or None if it knows of none.

    That is its attribute `_leader`. If no device has an integer there, it is the number that the
    device prints.
    """
    if any(type(attribute(device, "leader")) is int for device in run.devices):
        return attribute(run.devices[index], "leader")
    return run.number_printed(index)


def require_leader_attribute(device):
    """Raise `Missing` if a device has no attribute in which it could store its leader."""
    if {"leader", "_leader"}.isdisjoint(dir(device)):
        raise Missing(type(device).__name__, "_leader")


def suggest_why_leader_is_wrong(leaders, index, largest):
    """Return a hint on why device `index` does not follow device `largest`, or an empty string.

    `leaders` maps each live device to the leader that it follows, or to None.
    """
    if leaders[largest] != largest:
        return f"device {largest} does not take itself for the leader"
    if leaders[index] is None:
        return (
            f"device {largest} takes itself for the leader, and every other device has to learn "
            "that"
        )
    return ""
