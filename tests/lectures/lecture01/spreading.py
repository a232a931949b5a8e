"""Works out from the messages of a run how far each secret has spread, and where it has stopped.

A program may use anything as a secret, and may send messages of its own design. Such a message is
*opaque*: the suite cannot read it, and assumes that it carries all that its sender can know.

A parameter called `secret` is a set with the secret of one device. It is empty if no readable
message shows that secret.
"""

from emulators.api.lectures import about
from lectures.lecture01_gossip.properties import get_visible_secrets, read_message_secrets


def infer_own_secrets(run):
    """Return the secret of each device as a set, which is empty if no readable message shows it.

    A device's secret is the first thing that it sends without having received it.
    """
    own_secrets = [set() for _ in run.devices]
    received_secrets = [set() for _ in run.devices]
    opaque_receivers = set()  # An opaque message may have told these devices anything.
    for event in run.trace.of("send", "receive"):
        if all(own_secrets):
            break
        device = event.device
        if own_secrets[device]:
            continue
        secrets = read_message_secrets(event)
        if event.kind == "receive":
            if secrets is None:
                opaque_receivers.add(device)
            else:
                received_secrets[device] |= secrets
        elif secrets is not None:
            new_secrets = secrets - received_secrets[device]
            if device in new_secrets:  # The template uses the index as the secret.
                own_secrets[device] = {device}
            elif device not in opaque_receivers:
                own_secrets[device] = new_secrets
    return own_secrets


def trace_secret_owners(run, own_secrets):
    """Return a list that says for each device whose secrets can have reached it in messages.

    Each item is a set of device indices. `own_secrets` is the result of `infer_own_secrets`.
    """
    device_count = len(own_secrets)
    owners_by_device = [{index} for index in range(device_count)]
    if not run.statistics.received:
        return owners_by_device
    owners_by_message = {}
    for event in run.trace.of("send", "receive"):
        serial = event.envelope.original
        if event.kind == "send":
            owners = owners_by_device[event.device]
            owners_by_message[serial] = select_carried_owners(event, owners, own_secrets)
        else:
            owners_by_device[event.device] |= owners_by_message[serial]
            if all(len(owners) == device_count for owners in owners_by_device):
                break  # The rest of the run, which may be a flood, cannot add anything.
    return owners_by_device


def select_carried_owners(send, owners, own_secrets):
    """Return those of the devices in `owners` whose secrets a sent message may carry.

    `owners` are the devices whose secrets the sender can know. `own_secrets` gives each device's
    secret as a set, which is empty if no readable message shows the secret.
    """
    secrets = read_message_secrets(send)
    if secrets is None:  # The message is opaque.
        return set(owners)
    if not secrets:
        return set()
    # If the secret of a device is unknown, any message with secrets may contain it.
    return {owner for owner in owners if not own_secrets[owner] or own_secrets[owner] & secrets}


def carries_secret(event, secret):
    """Return whether the message of an event visibly contains an element of the set `secret`."""
    return not secret.isdisjoint(get_visible_secrets(event))


def list_events_with_secret(run, kind, secret):
    """Return the events of one kind, "send" or "receive", whose messages contain a secret."""
    return [event for event in run.trace.of(kind) if carries_secret(event, secret)]


def list_sends_to(run, destination):
    """Return the events in which a message is sent to the device with the index `destination`."""
    return [event for event in run.trace.of("send") if event.envelope.destination == destination]


def find_senders_after_learning(run, secret):
    """Return the devices that send any message after they have received a secret."""
    learners = set()
    senders = set()
    for event in run.trace.of("send", "receive"):
        if event.kind == "receive" and carries_secret(event, secret):
            learners.add(event.device)
        elif event.kind == "send" and event.device in learners:
            senders.add(event.device)
    return senders


def locate_stopped_secret(run, receiver, owner, secret):
    """Return what a report should point at to show why a secret never reached `receiver`.

    `secret` is a set that contains the secret of the device `owner`. If the secret was sent to the
    receiver, the report points at the unread message. Otherwise, it points at the last message that
    could have carried the secret, and at the last device to learn it.
    """
    sends = list_sends_to(run, receiver)
    for send in sends:
        if carries_secret(send, secret):  # It was sent, so the receiver has not read it.
            return [about.device(receiver), about.ignored(send)]

    # Find when the secret first arrives at each device. In reverse order, earlier arrivals
    # overwrite later ones.
    arrivals = list_events_with_secret(run, "receive", secret)
    first_arrivals = {arrival.device: arrival for arrival in reversed(arrivals)}
    first_arrivals.pop(owner, None)

    def is_sent_after_learning(send):
        if send.device == owner:
            return True
        return send.device in first_arrivals and first_arrivals[send.device].time < send.time

    subjects = []
    missed_chances = [send for send in sends if is_sent_after_learning(send)]
    if missed_chances:
        subjects.append(about.message(missed_chances[-1], "secrets"))
    if first_arrivals:
        latest_arrival = max(reversed(first_arrivals.values()), key=lambda arrival: arrival.time)
        subjects += [about.ignored(latest_arrival), about.device(latest_arrival.device)]
    else:
        subjects.append(about.device(owner))
    return subjects


def suggest_why_secret_stopped(run, receiver, owner, secret):
    """Return a hint on why the secret of `owner` has not reached `receiver`, or an empty string.

    `secret` is a set that contains the secret of `owner`.
    """
    sends = list_sends_to(run, receiver)
    if not sends:
        return f"device {receiver} is never sent a message"
    if any(carries_secret(send, secret) for send in sends):
        return ""  # The grader has its own hint for a message that is never read.
    if not list_events_with_secret(run, "send", secret):
        return ""  # No readable message has the secret, so its path is unknown.

    # Look at the devices that could have passed the secret on: they learn it at some time, and they
    # send to the receiver.
    senders = {send.device for send in sends}
    learners = {event.device for event in list_events_with_secret(run, "receive", secret)}
    informed_senders = (learners & senders) - {owner}
    ended_devices = {event.device for event in run.trace.of("end")}
    early_quitters = (informed_senders & ended_devices) - find_senders_after_learning(run, secret)
    if early_quitters:
        return (
            f"device {min(early_quitters)} learns this secret after its last send, and returns: "
            "pass on the last news before `run` ends"
        )
    if not informed_senders and owner not in senders:
        return f"no device that knows this secret ever sends to device {receiver}"
    return ""


def locate_needless_message(run):
    """Return a list with the message that a report about too many messages should point at.

    That is the first message that tells its receiver nothing new, or else the last message sent.
    The list is empty if nothing was sent.
    """
    known_secrets = infer_own_secrets(run)
    for event in run.trace.of("receive"):
        secrets = read_message_secrets(event)
        if secrets is None:  # An opaque message may contain anything.
            continue
        if secrets.issubset(known_secrets[event.device]):
            return [about.message(event)]
        known_secrets[event.device] |= secrets
    sends = list(run.trace.of("send"))
    return [about.message(sends[-1])] if sends else []
