"""The checks of the suite for lecture 11, in the order of the tasks.

A check takes a finished run, and returns a violation or None. Reports show its name and docstring.
"""

from emulators.api.lectures import Missing, about, attribute, required
from lectures.lecture11_chord import original
from lectures.lecture11_chord.blame import blame_get, blame_join, blame_route
from lectures.lecture11_chord.knowledge import is_saved_by_owner, list_client_puts
from lectures.lecture11_chord.ring import (
    CLIENT,
    NEWCOMER,
    find_devices_near_owner,
    find_owner,
    read_address_bits,
    read_ring,
)
from lectures.lecture11_chord.saved_data import list_saved_guids, track_put

BEFORE_START = -1
"""A time before all events."""
MAX_SHOWN_HOPS = 6


def list_request_events(run, kind, class_name, guid, since=BEFORE_START):
    """Return the events for the messages of a class that are about one guid.

    `kind` is the kind of event, such as "send". Events before the time `since` are left out.
    """
    return [
        event
        for event, request in run.messages(kind, of=class_name)
        if request.guid == guid and event.time >= since
    ]


def list_arrivals(run, class_name, guid, since=BEFORE_START):
    """Return the receipts of the requests for a guid, followed by the undeliverable ones."""
    receipts = list_request_events(run, "receive", class_name, guid, since)
    return receipts + list_request_events(run, "undeliverable", class_name, guid, since)


# -- task 3: PUT


def everything_is_stored(run):
    """What the client PUTs is saved by a node."""
    saved_guids = collect_saved_guids(run)
    # The last event and message of the PUT for each guid. An undeliverable PUT overrides its send.
    last_hops = {}
    for kind in ("send", "undeliverable"):
        for event, put in run.messages(kind, of="PutMessage"):
            last_hops[put.guid] = (event, put)
    if not last_hops:
        return run.wrong(
            "the client sends no PutMessage", about=about.missing(CLIENT, "PutMessage")
        )

    lost_puts = [hop for guid, hop in last_hops.items() if guid not in saved_guids]
    if not lost_puts:
        return None
    for event, put in lost_puts:
        if event.kind == "undeliverable":  # This is the clearest evidence, so it comes first.
            return report_lost_put(run, event, put)
    event, put = lost_puts[0]
    return report_lost_put(run, event, put)


def collect_saved_guids(run):
    """Return the guids of the data that any node stores at the end of a run."""
    resting_puts = {}
    for event in run.trace.of("send", "receive", "undeliverable"):
        if event.envelope.is_a("PutMessage"):
            guid = event.envelope.required("guid")
            track_put(resting_puts, event.device, guid, sent=event.kind != "receive")

    list_guids = original.infer_saved_guids if run.is_original else list_saved_guids
    _client, *nodes = run.devices
    guids = set()
    for node in nodes:
        guids.update(list_guids(node, resting_puts))
    return guids


def report_lost_put(run, last_hop, put):
    """Return the violation for data that nobody has saved. `last_hop` is the send of `put`."""
    sender = last_hop.device
    if put.destination is None:
        reason = f"device {sender} passes on the data for {put.guid}: the destination is None"
        return run.wrong(reason, last_hop, about=about.message(last_hop, "destination"))
    rule = "rule 3: a request goes to a finger that lies after the node, or else to the successor"
    return run.wrong(
        f"the data for {put.guid} is not saved by any node; finally, device {sender} sends it to "
        f"{describe_destination(run, last_hop, put)}",
        last_hop,
        hint=rule if put.destination == sender else "",
        at_end=last_hop.kind == "send",
        about=blame_lost_put(run, put.guid, last_hop),
    )


def describe_destination(run, last_hop, put):
    """Return a phrase for the destination of a lost PUT, such as "device 4, in a circle".

    `last_hop` is the event in which the message `put` was sent or found undeliverable.
    """
    if put.destination == last_hop.device:
        return "itself"
    destination = f"device {put.destination}"
    if last_hop.kind == "undeliverable":
        return f"{destination}, which does not exist"
    senders = [send.device for send in list_request_events(run, "send", "PutMessage", put.guid)]
    if senders.count(put.destination) > 2:
        return f"{destination}, in a circle"
    return destination


def blame_lost_put(run, guid, last_hop):
    """Return the subjects that show where a lost PUT has gone astray."""
    try:
        ring = read_ring(run)
        owner = find_owner(ring, guid, read_address_bits(run))
    except Missing, TypeError, ValueError:  # The verdict does not depend on a readable ring.
        return [about.message(last_hop)]
    return blame_route(ring, owner, list_arrivals(run, "PutMessage", guid))


def puts_come_near(run):
    """Every PUT reaches its owner or a node beside it: the way there is found."""
    ring = read_ring(run)
    bits = read_address_bits(run)
    visits = {(event.device, put.guid) for event, put in run.messages("receive", of="PutMessage")}
    if not visits:
        return run.wrong("no PutMessage arrives", about=about.missing(CLIENT, "PutMessage"))

    guids = {guid for _, guid in visits if guid is not None}
    for guid in sorted(guids):
        nearby_devices = find_devices_near_owner(ring, guid, bits)
        has_come_near = any((device, guid) in visits for device in nearby_devices)
        if has_come_near or is_saved_by_owner(run, guid):
            continue
        owner = find_owner(ring, guid, bits)
        sends = list_request_events(run, "send", "PutMessage", guid)
        return run.wrong(
            f"the data for {guid} does not come near its owner, device {owner.device}",
            *sends[:bits],
            at_end=True,
            about=blame_route(ring, owner, list_arrivals(run, "PutMessage", guid)),
        )
    return None


def the_nodes_route(run):
    """The nodes find the way to the owner, because the client knows only the node that it asks."""
    has_client_heard = False
    for event in run.trace.of("send", "receive"):
        if event.kind == "receive":
            has_client_heard |= event.device == CLIENT
        elif event.device != CLIENT:
            if event.envelope.destination not in (CLIENT, event.device):
                return None
        elif has_client_heard and event.envelope.is_a("PutMessage"):
            return None  # A node may tell the client where to go next, instead of forwarding.
    return run.wrong(
        "no node ever forwards a PUT",
        hint="the client sends all PUTs to one node, and does not look into the lists of all nodes",
        at_end=True,
        about=about.device(CLIENT),
    )


def list_routing_rules(submission):
    """Return the names of the rules that check single hops.

    There are none for the original course, which does not say which finger to take.
    """
    return () if submission.is_original else ("routing_rule",)


# -- task 3: GET


def list_get_checks(submission):
    """Return the checks on GETs. There are none for the original course, which has no GET task."""
    return [] if submission.is_original else ["data_found", the_client_gets_answers]


def the_client_gets_answers(run):
    """The client asks for all that it has stored, and gets it."""
    return check_all_data_is_found(run)


def check_all_data_is_found(run, join_time=BEFORE_START):
    """Return a violation unless the client gets back all the data that it has stored.

    With a `join_time`, only the answers after that time count.
    """
    stored_data = {put.guid: put.data for put in list_client_puts(run)}
    answers = [
        (answer.guid, answer.data)
        for event, answer in run.messages("receive", of="GetRspMessage")
        if event.device == CLIENT and event.time > join_time
    ]
    if not stored_data:
        return run.nothing_to_judge("the client has stored nothing")
    for guid, data in stored_data.items():
        if (guid, data) not in answers:
            return report_missing_answer(run, guid, data, join_time)
    return None


def report_missing_answer(run, guid, data, join_time):
    """Return the violation for an item that the client does not get back after `join_time`."""
    time_prefix = "" if join_time == BEFORE_START else "after the JOIN "
    sends = list_request_events(run, "send", "GetReqMessage", guid, since=join_time)
    if not sends:
        reason = f"{time_prefix}the client does not ask for {guid}"
        return run.wrong(reason, at_end=True, about=about.missing(CLIENT, "GetReqMessage"))

    last_answer = find_last_answer(run, guid, since=join_time)
    arrivals = list_arrivals(run, "GetReqMessage", guid, since=join_time)
    announcements = [event for event, _ in run.messages("receive", of="StabilizeMessage")]
    bits = read_address_bits(run)
    return run.wrong(
        f"{time_prefix}the client does not get {data!r} back",
        *sends[-MAX_SHOWN_HOPS:],
        at_end=True,
        about=blame_get(run, guid, arrivals, last_answer, bits, announcements=announcements),
    )


def find_last_answer(run, guid, since):
    """Return the last send of a `GetRspMessage` for a guid at or after `since`, or None."""
    last_answer = None
    for send in run.trace.of("send"):
        is_answer = send.envelope.is_a("GetRspMessage") and send.envelope.field("guid") == guid
        if is_answer and send.time >= since:
            last_answer = send
    return last_answer


# -- task 4 (bonus): JOIN


def list_join_checks(submission):
    """Return the checks that device 1 has joined the ring.

    The original course's client is never told of the join, so its files get a more lenient check.
    """
    if submission.is_original:
        return [original.device_1_joins]
    return ["data_found", device_1_joins]


def list_join_confirmations(run):
    """Return the events in which the client hears that device 1 has joined."""
    receipts = run.messages("receive", of="JoinDoneMessage")
    return [event for event, _ in receipts if event.device == CLIENT]


def device_1_joins(run):
    """Device 1 says that it has joined, has a place in the ring, and all data is found then."""
    confirmations = list_join_confirmations(run)
    if not confirmations:
        invitations = [event for event, _ in run.messages("receive", of="StartJoinMessage")]
        return run.wrong(
            "no JoinDoneMessage reaches the client",
            *invitations[:1],
            at_end=True,
            about=[*blame_join(run), about.missing(NEWCOMER, "JoinDoneMessage")],
        )
    confirmation = confirmations[0]
    if required(run.devices[NEWCOMER], "routing_data") is None:
        return run.wrong(
            "device 1 has no routing data at the end",
            confirmation,
            at_end=True,
            about=[about.value(NEWCOMER, "routing_data"), about.message(confirmation)],
        )
    return check_all_data_is_found(run, join_time=confirmation.time)


def device_1_takes_a_free_id(run):
    """Device 1 takes a chord id that no other node has."""
    chord_ids = [attribute(attribute(node, "routing_data"), "chord_id") for node in run.devices]
    new_id = chord_ids[NEWCOMER]
    if new_id is None:  # Other checks report a device that does not join.
        return None
    for device, chord_id in enumerate(chord_ids):
        if device != NEWCOMER and chord_id == new_id:
            return run.wrong(
                f"device 1 takes the chord id {new_id}, which another node already has",
                hint="rule 5: new_chord_id() returns an id that is not in use",
                at_end=True,
                about=[about.value(NEWCOMER, "routing_data", "chord_id"), about.device(device)],
            )
    return None


def device_1_has_a_place(run):
    """Device 1 is in the ring in the end."""
    if run.is_original:
        return original.device_1_joins(run)
    if required(run.devices[NEWCOMER], "routing_data") is not None:
        return None
    subjects = [*blame_join(run), about.value(NEWCOMER, "routing_data")]
    return run.wrong("device 1 has no routing data at the end", at_end=True, about=subjects)
