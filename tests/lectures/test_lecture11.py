"""Lecture 11: Chord. The tasks are the routing of PUT and GET, and as a bonus the JOIN of device 1.

Finger tables and client are given. Routing is judged in a ring that nobody joins.
"""

from emulators.api.lectures import Missing, about, required
from emulators.api.suites import case, graded_run
from lectures.lecture11_chord import original
from lectures.lecture11_chord.knowledge import (
    JoinsByMessages,
    UnforeseenData,
    answers_come_from_the_owners,
    is_saved_by_owner,
    near_owner,
    requests_follow_known_links,
    wrapped_puts_take_few_hops,
)
from lectures.lecture11_chord.properties import (
    about_get,
    about_join,
    about_way,
    note_put,
    owner,
    ring_of,
    saved_guids,
)

LIMITS = {"max_messages": 20_000}
ALONE = {"network": {"crash": [{"device": 1, "at": "0r"}]}, **LIMITS}  # device 1 never joins
SLOW = {"types": ("async",), "latency": (0, 0.2), **LIMITS}
ROUTING = ("is_request_for_me", "next_hop")
PUT = (*ROUTING, "handle_put")
GET = (*PUT, "handle_get")


def runs(submission, devices, **options):
    """Runs of a submission, with no more nodes than its circle has addresses."""
    options["devices"] = devices
    if submission.is_original:
        options = original.fitted(submission, ALONE, **options)
    else:
        options["smaller"] = [
            {"devices": (size,), "seeds": 8, "settings": {"number_of_puts": puts}}
            for size in sorted({4, min(*devices, 10)})
            for puts in (1, 3)
        ]
    options["devices"] = {fitting(submission, size) for size in options["devices"]}
    return submission.runs(**options)


def fitting(submission, devices):
    """So many devices, or fewer if the circle has too few addresses."""
    return min(devices, 2 ** submission.constant("address_size", 6))


def with_every_address(submission, devices, **options):
    """Runs in which the client stores data under each address, if it can be told to."""
    return runs(submission, devices, types=("async",), seeds=1, mix=("long_backlog",), **options)


def way_of(run, kind, guid, since=-1):
    """The events in which requests for a guid arrive, or find nobody."""
    arrivals = (*run.messages("receive", of=kind), *run.messages("undeliverable", of=kind))
    return [event for event, request in arrivals if request.guid == guid and event.time >= since]


def puts_come_near(run):
    """Every PUT reaches its owner or a node beside it: the way there is found."""
    ring, bits = ring_of(run), getattr(run.module, "address_size", 6)
    heard = {(event.device, put.guid) for event, put in run.messages("receive", of="PutMessage")}
    for guid in sorted({guid for _, guid in heard} - {None}):
        right = owner(ring, guid, bits)
        is_near = any((node, guid) in heard for node in near_owner(ring, guid, bits))
        if not is_near and not is_saved_by_owner(run, guid):
            hops = [event for event, put in run.messages(of="PutMessage") if put.guid == guid]
            return run.wrong(
                f"the data for {guid} does not come near its owner, device {right[0]}",
                *hops[:bits],
                at_end=True,
                about=about_way(ring, right, way_of(run, "PutMessage", guid)),
            )
    if heard:
        return None
    return run.wrong("no PutMessage arrives", about=about.missing(0, "PutMessage"))


def about_put(run, guid, last):
    """Where a PUT that nobody has saved has left its way; `last` is its last hop."""
    try:
        ring = ring_of(run)
        right = owner(ring, guid, getattr(run.module, "address_size", 6))
    except (Missing, TypeError, ValueError):  # the verdict does not rest on the ring
        return [about.message(last)]
    return about_way(ring, right, way_of(run, "PutMessage", guid))


def everything_is_stored(run):
    """What the client PUTs is saved by a node."""
    ended = {}
    for event in run.trace.of("send", "receive", "undeliverable"):
        if event.envelope.is_a("PutMessage"):
            guid = event.envelope.required("guid")
            note_put(ended, event.device, guid, sent=event.kind != "receive")
    guids_at = original.saved_guids if run.is_original else saved_guids
    stored = {guid for device in run.devices[1:] for guid in guids_at(device, ended)}
    last_hops = {
        message.guid: (event, message.destination)
        for kind in ("send", "undeliverable")
        for event, message in run.messages(kind, of="PutMessage")
    }
    lost_first = sorted(last_hops.items(), key=lambda hop: hop[1][0].kind == "send")
    for guid, (event, to) in lost_first:
        if guid not in stored and to is None:
            reason = f"device {event.device} passes on the data for {guid}: the destination is None"
            return run.wrong(reason, event, about=about.message(event, "destination"))
        if guid not in stored:
            way = [hop.device for hop, put in run.messages(of="PutMessage") if put.guid == guid]
            circles = ", in a circle" if way.count(to) > 2 and event.device != to else ""
            to_itself = event.device == to
            nobody = ", which does not exist" if event.kind == "undeliverable" else circles
            return run.wrong(
                f"the data for {guid} is not saved by any node; finally, device "
                f"{event.device} sends it to "
                f"{'itself' if to_itself else f'device {to}{nobody}'}",
                event,
                hint="in a small ring a finger can be the node itself" if to_itself else "",
                at_end=event.kind == "send",
                about=about_put(run, guid, event),
            )
    if last_hops:
        return None
    return run.wrong("the client sends no PutMessage", about=about.missing(0, "PutMessage"))


STORED = ("keys_at_owners", everything_is_stored)


def first_unanswered(run, since=-1):
    """The violation if the client does not get back all that it has stored, from some time on."""
    stored = {
        put.guid: put.data for event, put in run.messages(of="PutMessage") if event.device == 0
    }
    answers = [
        (answer.guid, answer.data)
        for event, answer in run.messages("receive", of="GetRspMessage")
        if event.device == 0 and event.time > since
    ]
    when = "after the JOIN " if since >= 0 else ""
    for guid, data in stored.items():
        if (guid, data) not in answers:
            way = [
                event
                for event, request in run.messages(of="GetReqMessage")
                if request.guid == guid and event.time >= since
            ]
            what = f"does not get {data!r} back" if way else f"does not ask for {guid}"
            subjects = about_answer(run, guid, since) if way else about.missing(0, "GetReqMessage")
            return run.wrong(f"{when}the client {what}", *way[-6:], at_end=True, about=subjects)
    return None if stored else run.nothing_to_judge("the client has stored nothing")


def about_answer(run, guid, since):
    """Why the GETs for a guid have not brought its data, from some time on."""
    answers = (
        event
        for event in run.trace.of("send")
        if event.envelope.is_a("GetRspMessage") and event.envelope.field("guid") == guid
    )
    last = [None, *(event for event in answers if event.time >= since)][-1]
    way = way_of(run, "GetReqMessage", guid, since)
    return about_get(run, guid, way, last, getattr(run.module, "address_size", 6))


def the_client_gets_answers(run):
    """The client asks for all that it has stored, and gets it."""
    return first_unanswered(run)


def device_1_joins(run):
    """Device 1 says that it has joined, has a place in the ring, and all data is found then."""
    done = [
        event for event, _ in run.messages("receive", of="JoinDoneMessage") if event.device == 0
    ]
    if not done:
        began = [event for event, _ in run.messages("receive", of="StartJoinMessage")]
        subjects = [*about_join(run), about.missing(1, "JoinDoneMessage")]
        reason = "no JoinDoneMessage reaches the client"
        return run.wrong(reason, *began[:1], at_end=True, about=subjects)
    if required(run.devices[1], "routing_data") is None:
        subjects = [about.value(1, "routing_data"), about.message(done[0])]
        reason = "device 1 has no routing data at the end"
        return run.wrong(reason, done[0], at_end=True, about=subjects)
    return first_unanswered(run, done[0].time)


def waits(submission):
    """Whether the client can be told to wait for slow messages."""
    return not submission.is_original and submission.constant("patience", 0)


def about_gets(submission):
    """What GETs are judged by: the original course asks for none."""
    return () if submission.is_original else ("data_found", the_client_gets_answers)


def about_the_join(submission):
    """What tells that device 1 has joined."""
    return (original.device_1_joins,) if submission.is_original else ("data_found", device_1_joins)


def device_1_has_a_place(run):
    """Device 1 is in the ring in the end."""
    if run.is_original:
        return original.device_1_joins(run)
    if required(run.devices[1], "routing_data") is not None:
        return None
    subjects = [*about_join(run), about.value(1, "routing_data")]
    return run.wrong("device 1 has no routing data at the end", at_end=True, about=subjects)


def require_real_answers(submission):
    """Demand that no answer to a GET is made up, or comes from a copy at the entry node."""
    if submission.is_original:
        return
    network = {**ALONE["network"], "byzantine": [{"device": 0, "class": UnforeseenData}]}
    # The client does not recognize its data, so the run is cut short and only one check counts.
    brief = {"types": ("sync",), "seeds": 1, "max_rounds": 20, **LIMITS}
    single = submission.runs(devices=(fitting(submission, 14),), network=network, **brief)
    run = graded_run(single.configs[0], [answers_come_from_the_owners])
    for violation in run.violations:
        if violation.property == answers_come_from_the_owners.__name__:
            raise single.blame(run, "the grader has changed the client's data", violation)


def require_a_join_by_messages(submission, *checks):
    """Demand that no node takes its new routing data from the template's lists of all nodes."""
    if submission.is_original:  # that course does not say what a node may know
        return
    large = runs(submission, (16,), types=("async",), seeds=2, mix=("short_backlog",), **LIMITS)
    large.satisfy(JoinsByMessages(submission.constant("entry_node", 2)), *checks)


# -- task 3: routing


@case(
    "ChordNetwork",
    points=3,
    task="3",
    parts=PUT,
)
def test_a_put_ends_at_the_owner(submission):
    """What the client stores is saved by the node that owns its guid."""
    seeds = 8 if submission.is_original else 3
    runs(submission, (4, 5, 10), seeds=seeds, **ALONE).satisfy(*STORED)
    runs(submission, (30,), seeds=1, **ALONE).satisfy(*STORED, requests_follow_known_links)
    with_every_address(submission, (4, 12), **ALONE).satisfy(*STORED)


@case(
    "ChordNetwork",
    points=2,
    task="3",
    parts=GET,
    after=[test_a_put_ends_at_the_owner],
)
def test_the_client_finds_all_data(submission):
    """The client finds everything that it has stored."""
    found = *about_gets(submission), everything_is_stored, puts_come_near
    runs(submission, devices=(4, 5, 10), seeds=2, **ALONE).satisfy(*found)
    runs(submission, devices=(20,), seeds=1, **ALONE).satisfy(*found, requests_follow_known_links)
    require_real_answers(submission)
    with_every_address(submission, (6,), **ALONE).satisfy(*found)
    if waits(submission):  # a GET overtakes its PUT
        attacked = submission.stress(runs=4, devices=(4, 6), network=ALONE["network"])
        attacked.satisfy("data_found", "keys_at_owners")


@case(
    "ChordNetwork",
    points=2,
    task="3",
    parts=PUT,
    after=[test_a_put_ends_at_the_owner],
)
def test_a_request_takes_few_hops(submission):
    """Even in a large ring, a request takes at most one hop per finger."""
    rules = () if submission.is_original else ("routing_rule",)  # the original course has none
    large = runs(submission, devices=(20, 40), seeds=2 if rules else 4, **ALONE)
    guarantees = "few_hops", wrapped_puts_take_few_hops, puts_come_near, requests_follow_known_links
    large.satisfy(*guarantees, rules=rules)
    require_real_answers(submission)


# -- bonus: JOIN


@case(
    "ChordNetwork",
    bonus=True,
    points=2,
    task="4",
    after=[test_the_client_finds_all_data],
)
def test_device_1_joins(submission):
    """JOIN: device 1 gets a place in the ring, and the client finds all data once more."""
    runs(submission, devices=(4, 5, 10), seeds=3, **LIMITS).satisfy(*about_the_join(submission))
    require_a_join_by_messages(submission)


@case(
    "ChordNetwork",
    bonus=True,
    points=1,
    task="4",
    after=[test_device_1_joins, test_a_put_ends_at_the_owner],
)
def test_data_moves_to_the_new_node(submission):
    """JOIN: the data that device 1 owns moves to it, and all other data stays where it is."""
    seeds = 8 if submission.is_original else 3
    moved = *STORED, device_1_has_a_place
    runs(submission, devices=(4, 5, 10), seeds=seeds, **LIMITS).satisfy(*moved)
    with_every_address(submission, (4, 5), **LIMITS).satisfy(*moved)


@case(
    "ChordNetwork",
    bonus=True,
    points=2,
    task="4",
    after=[test_device_1_joins],
)
def test_the_ring_is_right_after_the_join(submission):
    """JOIN: every prev and every finger ends up correct, including device 1's."""
    few = ("short_backlog",)  # the data does not matter here
    joins = runs(submission, devices=(4, 5, 10, 20), seeds=4, mix=few, **LIMITS)
    joins.satisfy("right_ring", device_1_has_a_place)
    require_a_join_by_messages(submission, "right_ring")


@case(
    "ChordNetwork",
    bonus=True,
    points=1,
    task="4",
    after=[test_data_moves_to_the_new_node, test_the_ring_is_right_after_the_join],
    hint="messages overtake each other: which step must not begin before another one is done?",
)
def test_a_slow_network_breaks_no_join(submission):
    """JOIN: the ring and the data are correct even if messages are slow and out of order."""
    if waits(submission):
        slow = submission.stress(runs=20, devices=(4, 5, 6))
    else:
        slow = runs(submission, devices=(4, 10), seeds=10, **SLOW)
    slow.satisfy("right_ring", "keys_at_owners", *about_the_join(submission))
