"""Lecture 2: routing with RIP on a ring. A router never stops, so a limit ends most runs."""

import inspect
import re
from collections import Counter
from dataclasses import replace

from emulators.check.deadlock_and_termination import Termination
from emulators.check.property import table
from emulators.grading import case
from emulators.grading.graded_run import graded_run
from emulators.grading.verdict import Failed, NotYetImplemented
from emulators.kernel.time_units import seconds, ticks
from lectures.lecture02_routing.properties import ShortestRoutes, distances, ring_of, table_reader

SHORT = {"max_rounds": 100, "max_time": 10, "max_messages": 4_000}
LONG = {"max_rounds": 1000, "max_time": 100, "max_messages": 50_000}
BRIEF = {**LONG, "max_messages": 5_000}
RING = ("RipCommunication.__init__",)
TABLES = (*RING, "merge_tables")
RULE = (*TABLES, "routing_table_complete")


def line_of(run):
    """Each device's neighbors after the link between the last device and device 0 has failed."""
    return {i: {i - 1, i + 1} & set(run.ids) for i in run.ids}


def ring(devices):
    """Each device's neighbors on the ring."""
    return {i: {(i - 1) % devices, (i + 1) % devices} for i in range(devices)}


def set_table(device, rows):
    setattr(device, "_routing_table" if "_routing_table" in vars(device) else "routing_table", rows)


class RingNeighbors:
    """An attribute that reads as the neighbors on the ring, as soon as a device has set any."""

    def __set__(self, device, own):
        vars(device)["neighbors"] = own

    def __get__(self, device, kind):
        if device is None or "neighbors" not in vars(device):
            raise AttributeError(f"{kind.__name__!r} object has no attribute 'neighbors'")
        own = vars(device)["neighbors"]
        if own and isinstance(own, (list, tuple, set)):
            return type(own)(sorted(ring(device._number_of_devices)[device._id]))
        return own


def close_the_ring(devices):
    """Give each device the neighbors that task 1 asks for, and rows for these if it has any."""
    for device in devices:
        if not hasattr(type(device), "neighbors"):  # each run loads the class anew
            type(device).neighbors = RingNeighbors()
        own, right = vars(device).get("neighbors"), ring(len(devices)).get(device._id)
        if own and right and isinstance(own, (list, tuple, set)):
            device.neighbors = type(own)(sorted(right))
            rows = table(device, "routing_table")
            if all(isinstance(to, int) and rows.get(to) == (to, 1) for to in own):
                others = {to: row for to, row in rows.items() if to not in own}
                set_table(device, others | {to: (to, 1) for to in device.neighbors})


def is_original(submission):
    """Whether a file is on the template of the original course, whose text has a ring of 10."""
    return not re.search(r"use_network|exercises\.exercise2", submission.text)


def runs(submission, seeds, max_messages, repair=None, **options):
    """Runs of a submission; few and short ones where a network of 4 is flooded already.

    One flood is as good as a hundred: a case of its own judges it.
    """
    if is_original(submission) and submission.needs_devices(10, few=4):
        options["devices"] = (10,)
    try:
        few = submission.runs(types=("sync",), devices=(4,), seeds=1, **SHORT)
        floods = the_tables_come_to_rest(next(iter(replace(few, repair=repair))))
    except Failed:  # the case says so, if it is about that
        floods = None
    most = {"seeds": 2, "max_messages": min(max_messages // 4, 4_000)} if floods else {}
    made = submission.runs(**{"seeds": seeds, "max_messages": max_messages, **options, **most})
    return replace(made, repair=repair)


def ring_runs(submission, **options):
    """Runs on the ring, also where a file has other neighbors: a case of its own judges that."""
    made = runs(submission, **options, **SHORT)
    first = made.configs[0]
    if tables_go_around_the_ring(graded_run(replace(first, devices=max(4, first.devices)))):
        return runs(submission, repair=close_the_ring, **options, **SHORT)
    return made


# -- judgements


def tables_go_around_the_ring(run):
    """Every device sends its table to its two neighbors on the ring, and to nobody else."""
    beside = ring(run.config.devices)
    heard = {device: set() for device in beside}
    for event in run.trace.of("undeliverable"):
        return run.wrong(f"device {event.device} sends to a device that does not exist", event)
    for event, message in run.messages(of="RipMessage"):
        if message.destination not in beside[event.device]:
            return leaves_the_ring(run, event, message)
        heard[event.device].add(int(message.destination))
    for device, told in heard.items():
        if told != beside[device]:
            missing = ", ".join(map(str, sorted(beside[device] - told)))
            return f"device {device} never sends its table to its neighbor {missing}"
    return None


def leaves_the_ring(run, event, message):
    return run.wrong(
        f"device {event.device} sends to device {message.destination}, "
        "which is not beside it on the ring",
        event,
    )


def the_tables_come_to_rest(run):
    """Tables are sent after a change, and perhaps regularly; nobody answers a table for ever."""
    sent = sum(1 for _ in run.messages(of="RipMessage"))
    taken = sum(1 for _ in run.messages("receive", of="RipMessage"))
    if "messages" not in run.ended and sent < taken + 20 * run.config.devices:
        return None  # those that are on their way are few
    last = [event for event, _ in run.messages(of="RipMessage")][-1:]
    return run.wrong("more and more tables are sent, though nothing can change any more", *last)


def reader(run):
    """What gives the rows of a table the form (next hop, distance)."""
    return table_reader(run.devices, ring(run.config.devices))


def first_flags(device):
    """Flags and counters of a new device, if the rule says yes with them: it may say so once."""
    now = {name: value for name, value in vars(device).items() if isinstance(value, int)}
    new = type(device)(device._id, device._number_of_devices, device._medium)
    first = {name: getattr(new, name, False) for name in now}
    return first if says_complete(device, first) else now


def says_complete(device, flags):
    """What the rule says of the table. It may have a similar name, or be handed the table."""
    vars(device).update(flags)
    alike = "(?i)table.*complet|^_?(is|check|routing)_?complet"
    names = [name for name in dir(type(device)) if re.search(alike, name)]
    if not names:
        raise NotYetImplemented(f"{type(device).__name__} has no method routing_table_complete")
    rule = getattr(device, RULE[-1] if RULE[-1] in names else names[0])
    if not callable(rule):
        return rule
    wanted = [
        one for one in inspect.signature(rule).parameters.values() if one.default is one.empty
    ]
    if len(wanted) > 1:
        raise NotYetImplemented("routing_table_complete shall have no parameter but self")
    return rule(*[table(device, "routing_table") for _ in wanted])


def right_rows(run, device):
    """The rows for all other devices that a device has on the ring in the end."""
    size = run.config.devices
    return {
        to: ((device + (1 if (device + far) % size == to else -1)) % size, far)
        for to, far in distances(ring(size), device).items()
        if far
    }


def complete_in_the_end(run):
    """When the tables are right, `routing_table_complete` says so."""
    read = reader(run)
    for device in run.devices:
        rows = table(device, "routing_table")
        if detour(run, device._id, read(rows)):  # no fault of the rule
            set_table(device, rows | read(right_rows(run, device._id)))
        if not says_complete(device, first_flags(device)):
            return (
                f"device {device._id}: its table is complete, "
                "but routing_table_complete() returns False"
            )
    return None


def never_complete_too_early(run):
    """`routing_table_complete` says no while a distance is still wrong."""
    read, flags = reader(run), [first_flags(device) for device in run.devices]
    for event, message in run.messages(of="RipMessage"):
        device = run.devices[event.device]
        set_table(device, message.table)
        missing = set(range(run.config.devices)) - set(message.table)
        # rule 2 of the original course counts all rows but one, where the device's own is one, too
        spared = missing if event.device in message.table and len(missing) == 1 else ()
        wrong = detour(run, event.device, read(message.table), spared)
        if wrong and says_complete(device, flags[event.device]):
            return run.wrong(f"{wrong}, and its rule says that the table is complete", event)
    return None


def detour(run, device, rows, spared=()):
    """A row that is missing or has not the shortest way yet, in words, or None."""
    for to, far in distances(ring(run.config.devices), device).items():
        if to == device or to in spared:
            continue
        if to not in rows:
            return f"device {device} knows no way to device {to}"
        if not isinstance(rows[to], (tuple, list)) or len(rows[to]) != 2:
            return f"device {device} has no next hop and distance for device {to}"
        if rows[to][1] != far:
            return f"device {device} believes that device {to} is {rows[to][1]} links away"
    return None


def what_was_sent_far(run):
    """The first event of each message over many links: from whom, to whom, and what it says."""
    started = []
    for event, message in run.messages(of="RoutableMessage"):
        if message.first_node == event.device:
            started.append((event, message))
    return started


def the_network_is_used(run):
    """Before all stop, somebody has sent a RoutableMessage."""
    return None if what_was_sent_far(run) else "no device sends a RoutableMessage before it stops"


def goes_far(run):
    """Whether a RoutableMessage is sent to a device that is not a neighbor."""
    network = ring(run.config.devices)
    return any(one.last_node not in network[one.first_node] for _, one in what_was_sent_far(run))


def ends_of(message):
    """What is the same in all hops of a message: its first and last node, and what it says."""
    return message.first_node, message.last_node, str(message.content)


def all_arrive(run):
    """Every RoutableMessage goes from neighbor to neighbor, and arrives at its last node."""
    network = ring(run.config.devices)
    for event, message in run.messages(of="RoutableMessage"):
        if message.destination not in {event.device, *network[event.device]}:
            return leaves_the_ring(run, event, message)
    gone = {event.device for event in run.trace.of("end")}
    hops, arrived = Counter(), set()
    for _, message in run.messages(of="RoutableMessage"):
        hops[ends_of(message)] += message.destination not in gone
    for event, message in run.messages("receive", of="RoutableMessage"):
        hops[ends_of(message)] -= event.device not in gone
        if message.last_node == event.device:
            arrived.add(ends_of(message))
    for event, message in what_was_sent_far(run):
        if run.ended != "done" and event.time > run.statistics.time - ticks(3):
            break  # it may still be on its way
        ends = ends_of(message)
        waits = run.ended != "done" and hops[ends] > 0  # behind many tables
        if ends not in arrived and ends[0] != ends[1] and not waits:
            return run.wrong(
                f"the message of device {ends[0]} for device {ends[1]} does not arrive",
                event,
                at_end=True,
            )
    return None


def nobody_returns_too_early(run):
    """A device goes on until it knows all others."""
    for event in run.trace.of("end"):
        rows = table(run.devices[event.device], "routing_table")
        unknown = [other for other in range(run.config.devices) if other not in rows]
        missing = [other for other in unknown if other != event.device]
        if missing:
            return run.wrong(
                f"device {event.device} ended at {seconds(event.time):.3g} s, "
                f"before it knew device {missing[0]}",
                event,
                hint="`run` has to go on while tables may still change",
            )
    return None


def routes_too_early(config, repair):
    """Whether a device fails for a missing row, but not as it merges: task 5 judges that."""
    return any(
        one.problem.startswith("KeyError") and one.place and one.place.function != "merge_tables"
        for one in graded_run(config, repair=repair).failures[:1]
    )


# -- the cases


@case(
    "RipCommunication",
    task="1",
    parts=RING,
    hint="the neighbors of the first and of the last device: modulo the number of devices",
)
def test_the_devices_form_a_ring(submission):
    """Every device talks to its two neighbors on the ring, and to nobody else."""
    runs(submission, devices=(3, 4, 10), seeds=3, **SHORT).satisfy(tables_go_around_the_ring)


@case(
    "RipCommunication",
    points=3,
    task="2",
    needs=[test_the_devices_form_a_ring],
    anyway=True,
    parts=TABLES,
    hint="an offer is one link longer than it is told; when is it new, when is it better?",
)
def test_the_tables_are_right(submission):
    """In the end every table has the shortest ways, as breadth-first search finds them."""
    right = (nobody_returns_too_early, ShortestRoutes(ring_of))
    usual = ring_runs(submission, devices=(3, 4, 7, 10), seeds=5)
    late = ring_runs(submission, types=("async",), devices=(10,), seeds=5, latency=(0, 0.5))
    try:
        usual.satisfy(*right)
        late.satisfy(*right)
    except Failed as failed:
        if "KeyError" not in failed.happened:
            raise
        configs = usual.configs + late.configs
        others = [one for one in configs if not routes_too_early(one, usual.repair)]
        if not any(one.devices > 4 for one in others):  # smaller rings have little to merge
            raise
        replace(usual, configs=others).satisfy(*right)


@case(
    "RipCommunication",
    task="2",
    needs=[test_the_tables_are_right],
    parts=TABLES,
    hint="does merge_tables return None when nothing changes, and leave the old table as it was?",
)
def test_no_table_is_sent_without_a_change(submission):
    """No table is sent only because another one has come: it must have changed something."""
    ring_runs(submission, devices=(3, 10), seeds=5).satisfy(the_tables_come_to_rest)


@case(
    "RipCommunication",
    task="4",
    needs=[test_the_tables_are_right],
    anyway=True,
    parts=RULE,
    hint="a table has a row for every other device; a row for the device itself may be there too",
)
def test_the_rule_says_when_a_table_is_complete(submission):
    """`routing_table_complete` says yes when the table is complete."""
    ring_runs(submission, devices=(3, 4, 10), seeds=3).satisfy(complete_in_the_end)


@case(
    "RipCommunication",
    bonus=True,
    task="4",
    needs=[test_the_rule_says_when_a_table_is_complete, test_the_tables_are_right],
    parts=RULE,
    hint="rule 1 counts rows; what does rule 2 know of a ring?",
)
def test_the_rule_never_says_so_too_early(submission):
    """`routing_table_complete` says no while a distance is still wrong (rule 2)."""
    ring_runs(submission, types=("async",), devices=(4, 5, 10), seeds=10, latency=(0, 0.5)).satisfy(
        never_complete_too_early
    )


@case(
    "RipCommunication",
    points=2,
    task="5",
    needs=[test_the_tables_are_right],
    anyway=True,
    hint="give the message to self.route: it looks up the next hop",
)
def test_messages_reach_far_devices(submission):
    """A RoutableMessage goes over several links and arrives at its last node."""
    made = ring_runs(submission, devices=(4, 7, 10), seeds=5)
    made.satisfy(all_arrive)
    sent = 0
    for run in made:
        sent += len(what_was_sent_far(run))
        if goes_far(run) or (sent and is_original(submission)):  # its text says: send one
            return
    if not sent:
        raise NotYetImplemented("no RoutableMessage is sent by any device")
    nobody = "no RoutableMessage is sent to a device that is not a neighbor"
    raise made.blame(run, "in none of them", run.wrong(nobody))


@case(
    "TerminatingRip",
    bonus=True,
    points=2,
    task="6",
    hint="whose messages would be stranded when this device stops?",
)
def test_all_stop_and_no_message_is_stranded(submission):
    """TerminatingRip: every device stops, and every RoutableMessage has arrived before."""
    stops = (nobody_returns_too_early, the_network_is_used, all_arrive, Termination)
    own = submission.or_improved("RipCommunication", *stops, devices=(4,), seeds=2, **BRIEF)
    runs(own, devices=(3, 4, 10), seeds=8, **LONG).satisfy(tables_go_around_the_ring, *stops)


@case(
    "LinkFailureRip",
    bonus=True,
    points=3,
    task="8",
    hint="a worse offer counts when it comes from the next hop of the row",
)
def test_a_failed_link_is_routed_around(submission):
    """LinkFailureRip: after the link between 0 and the last device has failed, all go the long way.

    The tables are those of a line in the end.
    """
    runs(submission, devices=(4, 6, 10), seeds=5, **LONG).satisfy(ShortestRoutes(line_of))
