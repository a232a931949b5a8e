"""Lecture 2: routing with RIP on a ring. A router never stops, so a limit ends most runs."""

from collections import Counter, defaultdict
from dataclasses import replace
from functools import partial

from emulators.api.lectures import (
    Missing,
    Property,
    about,
    frozen,
    index_of,
    peek,
    required,
    table,
    textbook,
    ticks,
    words,
)
from emulators.api.suites import CouldNotRun, Failed, NotYetImplemented, case, graded_run
from lectures.lecture02_routing import original
from lectures.lecture02_routing.network import build_ring, compute_distances
from lectures.lecture02_routing.properties import AllRoutes, ShortestRoutes
from lectures.lecture02_routing.tables import make_table_reader

SHORT = {"max_rounds": 100, "max_time": 10, "max_messages": 4_000}
LONG = {"max_rounds": 1000, "max_time": 100, "max_messages": 50_000}
BRIEF = {**LONG, "max_messages": 5_000}
INFINITY = 16
WRAP_AROUND = "for the first and last devices, compute the neighbors modulo the number of devices"
RING = ("RipCommunication.__init__",)
TABLES = (*RING, "merge_tables")
RULE = (*TABLES, "routing_table_complete")
NO_ROUTABLE = about.missing(None, "RoutableMessage")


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
            return type(own)(sorted(ring(peek.number_of_devices(device))[index_of(device)]))
        return own


def with_ring_neighbors(kind):
    """A subclass for one device. A change to the class itself would look like shared memory."""
    members = {"neighbors": RingNeighbors(), "__module__": kind.__module__}
    return type(kind)(kind.__name__, (kind,), members)


def close_the_ring(devices):
    """Give each device the neighbors that task 1 asks for, and rows for these if it has any."""
    for device in devices:
        if not hasattr(type(device), "neighbors"):
            device.__class__ = with_ring_neighbors(type(device))
        own, right = vars(device).get("neighbors"), ring(len(devices)).get(index_of(device))
        if own and right and isinstance(own, (list, tuple, set)):
            device.neighbors = type(own)(sorted(right))
            rows = table(device, "routing_table")
            if all(isinstance(to, int) and rows.get(to) == (to, 1) for to in own):
                others = {to: row for to, row in rows.items() if to not in own}
                set_table(device, others | {to: (to, 1) for to in device.neighbors})


def runs(submission, seeds, max_messages, repair=None, **options):
    """Runs of a submission; few and short ones where a network of 4 is flooded already.

    One flood is as good as a hundred: a case of its own judges it.
    """
    if submission.is_original:
        options["devices"] = original.choose_ring_sizes(submission, options["devices"])
    else:
        options["smaller"] = [{"devices": (3, 4, 5), "seeds": 6}]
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


def split_ring(devices, seed):
    """A scenario: from the start, nothing gets through to two adjacent devices or back."""
    first = 1 + seed % (devices - 3)
    pair = [first, first + 1]
    rest = [device for device in range(devices) if device not in pair]
    return {"partition": [{"groups": [pair, rest]}]}


def require_learning(submission, limits, repair=None):
    """Fail a program that computes its routes from the indices, instead of learning them.

    On a whole ring, the two cannot be told apart. So the program runs on a split ring.
    It need not survive that, and nothing but its tables is judged.
    """
    devices = max(original.choose_ring_sizes(submission, (7,))) if submission.is_original else 7
    made = submission.runs(
        types=("sync",), devices=(devices,), seeds=1, network=split_ring, mix=(), **limits
    )
    made = replace(made, repair=repair)
    run = graded_run(made.configs[0], repair=repair)
    if violation := routes_come_from_offers(run):
        raise made.blame(run, "the ring is split from the start", violation)


def table_history():
    """Return a list, and a property that fills it with the tables of the current run.

    Each entry has a send event and its device's own table. The message may contain another one.
    """
    history = []

    class OwnTables(Property):
        """Every device has a routing table."""

        def begin(self, number_of_devices):
            super().begin(number_of_devices)
            history.clear()

        def on_send(self, event):
            history.append((event, table(self.device[event.device], "routing_table")))

    return history, OwnTables


# -- judgements


class NoEarlyStop(AllRoutes):
    """`AllRoutes` for routers that need not stop: a run in which none stops satisfies it.

    If such a run had nothing to check, a flood that was cut short would be done again in full.
    """

    vacuous = ("", "")


def finite_routes(rows, devices):
    """The rows that are routes, without those whose distance means infinity or unknown."""
    pairs = {
        to: row for to, row in rows.items() if isinstance(row, (tuple, list)) and len(row) == 2
    }
    return {
        to: (hop, distance)
        for to, (hop, distance) in pairs.items()
        if isinstance(distance, (int, float)) and 0 < distance < min(devices, INFINITY)
    }


def routes_come_from_offers(run):
    """A device has a route only if messages can have told it about that route."""
    network = ring(run.config.devices)
    read = line_reader(run)
    senders = defaultdict(set)
    for event in run.trace.of("receive"):
        senders[event.device].add(event.envelope.sender)
    for device in run.devices:
        index = index_of(device)
        informants = compute_distances(senders, index)
        known = set(informants).union(*(network[informant] for informant in informants))
        silent = network[index] - senders[index]
        routes = finite_routes(read(table(device, "routing_table")), run.config.devices)
        for to, (hop, _) in routes.items():
            if to in network and to not in known:
                why = "although no message can have told it about that device"
            elif to not in network[index] and any(hop == neighbor for neighbor in silent):
                why = f"via device {hop}, from which it has never received anything"
            else:
                continue
            return run.wrong(
                f"on a split ring, device {index} has a route to device {to}, {why}",
                hint="at first a table holds only the neighbors; all other rows come from offers",
                about=about.value(index, "routing_table", to),
            )
    return None


def tables_go_around_the_ring(run):
    """Every device sends its table to its two neighbors on the ring, and to no other device."""
    beside = ring(run.config.devices)
    heard = {device: set() for device in beside}
    for event in run.trace.of("undeliverable"):
        destination = words.format_value(event.envelope.destination)
        reason = (
            f"device {event.device} sends to device {destination}, "
            f"which does not exist: the devices are 0 to {run.config.devices - 1}"
        )
        return run.wrong(reason, event, hint=WRAP_AROUND, about=about.message(event, "destination"))
    for event, message in run.messages(of="RipMessage"):
        if message.destination == event.device:
            continue
        if message.destination not in beside[event.device]:
            return leaves_the_ring(run, event, message)
        heard[event.device].add(int(message.destination))
    for device, told in heard.items():
        if told != beside[device]:
            missing = ", ".join(map(str, sorted(beside[device] - told)))
            return run.wrong(
                f"device {device} never sends its table to its neighbor {missing}",
                about=[about.value(device, "neighbors"), about.missing(device, "RipMessage")],
            )
    return None


def leaves_the_ring(run, event, message):
    return run.wrong(
        f"device {event.device} sends to device {message.destination}, "
        "which is not its neighbor on the ring",
        event,
        hint="the neighbors are index - 1 and index + 1, modulo the number of devices",
        about=about.message(event, "destination"),
    )


def the_tables_come_to_rest(run):
    """Tables are sent after a change, and perhaps regularly, but not in reply to every table."""
    sends = [event for event, _ in run.messages(of="RipMessage")]
    taken = sum(1 for event in run.trace.of("receive") if event.envelope.is_a("RipMessage"))
    if "messages" not in run.ended and len(sends) < taken + 20 * run.config.devices:
        return None  # those that are on their way are few
    last = sends[-1:]
    reason = "more and more tables are sent, although nothing can change anymore"
    hint = "send a table only after a change: merge_tables must return None unless a row differs"
    return run.wrong(reason, *last, hint=hint, about=map(about.message, last))


def routes_are_learned_and_come_to_rest(run):
    """The tables grow at first. Then they are sent regularly at most, not in reply to each one."""
    if flood := the_tables_come_to_rest(run):
        return flood
    for device in run.devices:
        index = index_of(device)
        if any(is_far(run, (index, to)) for to in table(device, "routing_table")):
            return None
    return run.nothing_to_judge("no device learns a route")


def reader(run):
    """What gives the rows of a table the form (next hop, distance)."""
    return make_table_reader(run.devices, ring(run.config.devices))


def line_reader(run):
    """A `reader` for runs in which the link between device 0 and the last device may fail."""
    ids = range(run.config.devices)
    return make_table_reader(run.devices, {i: {i - 1, i + 1}.intersection(ids) for i in ids})


def as_new(device, medium):
    return type(device)(index_of(device), peek.number_of_devices(device), medium)


def answer(device, name):
    """What a rule says of the table: a property, a method, or one that is handed the table."""
    rule = getattr(device, name)
    if not callable(rule):
        return rule
    try:
        return rule()
    except TypeError as error:
        if error.__traceback__.tb_next is not None:  # raised in the rule, not by the call
            raise
    try:
        return rule(table(device, "routing_table"))
    except TypeError as error:
        if error.__traceback__.tb_next is not None:
            raise
    raise CouldNotRun(f"{name} must take no parameters other than self")


def acts_as_rule(run, name):
    """Whether a method says True of the last table of device 0, and False of an empty one."""
    device, answers = run.devices[0], []
    for rows in (table(device, "routing_table"), {}):
        try:
            new = as_new(device, device._medium)
            new._medium = None  # another kind of method shall neither send nor wait
            set_table(new, dict(rows))
            answers.append(answer(new, name))
        except Exception:
            answers.append(None)
    return answers[0] is True and answers[1] is False


def rule_of(run):
    """The name of the rule, and a function that says what it says of a device."""
    kind, name = type(run.devices[0]), RULE[-1]
    if run.is_original:
        name = original.find_rule_name(kind, partial(acts_as_rule, run))
    if not hasattr(kind, name):
        raise Missing(kind.__name__, name)

    def says_complete(device, flags):
        vars(device).update(flags)
        return answer(device, name)

    return name, says_complete


def new_flags(device):
    """The flags and counters that a device begins with."""
    new = as_new(device, device._medium)
    now = [name for name, value in vars(device).items() if isinstance(value, int)]
    return {name: getattr(new, name, False) for name in now}


def first_flags(device, says_complete):
    """Flags and counters of a new device, if the rule says yes with them: it may say so once."""
    first = new_flags(device)
    now = {name: vars(device)[name] for name in first}
    return first if says_complete(device, first) else now


def right_rows(run, device):
    """The rows for all other devices that a device has on the ring in the end."""
    size = run.config.devices
    return {
        to: ((device + (1 if (device + far) % size == to else -1)) % size, far)
        for to, far in compute_distances(ring(size), device).items()
        if far
    }


def correct_table(run, device, read):
    """Give a device the right table if its own is wrong, which is no fault of the rule."""
    rows = table(device, "routing_table")
    if detour(run, index_of(device), read(rows)):
        set_table(device, rows | read(right_rows(run, index_of(device))))


def complete_in_the_end(run):
    """`routing_table_complete` returns True once the table is correct."""
    read, (rule, says_complete) = reader(run), rule_of(run)
    for device in run.devices:
        correct_table(run, device, read)
        if not says_complete(device, first_flags(device, says_complete)):
            return run.wrong(
                f"the table of device {index_of(device)} is complete, "
                "but routing_table_complete() returns False",
                about=about.call(index_of(device), rule),
            )
    return None


def not_complete_at_first(run):
    """`routing_table_complete` returns False while a device knows only the nearer devices."""
    if run.config.devices < 5:
        return run.nothing_to_judge("on so small a ring, nearly all devices are neighbors")
    device, (rule, says_complete) = run.devices[0], rule_of(run)
    whole = table(device, "routing_table")
    nearest = list(compute_distances(ring(run.config.devices), 0))  # device 0 itself is the first
    # At least two rows are missing, because a rule that counts rows may expect one for device 0.
    for known in range(2, run.config.devices - 2):
        set_table(device, {to: whole[to] for to in nearest[: known + 1] if to in whole})
        if says_complete(device, new_flags(device)):
            return run.wrong(
                f"device 0 knows {known} of {run.config.devices - 1} destinations, "
                "but routing_table_complete() returns True",
                hint="a complete table has a row for every other device",
                about=about.call(0, rule),
            )
    return None


def with_detours(run, index, rows):
    """Yield a complete table with one far destination the long way around, for each side.

    Yields nothing for rows of the program's own classes, which the suite cannot build.
    """
    size = run.config.devices
    read = reader(run)
    far = (size - 1) // 2
    for side in (1, -1):
        to = (index + side * far) % size
        form = type(rows.get(to))
        if far > 1 and form in (tuple, list):
            yield rows | read({to: form(((index - side) % size, size - far))})


def too_early(run, history):
    """What is wrong if the rule accepts an unfinished table from `history`, or a detour."""
    read = reader(run)
    rule, says_complete = rule_of(run)
    for device in run.devices:
        correct_table(run, device, read)
    flags = [first_flags(device, says_complete) for device in run.devices]
    tables = [(event.device, rows, [event]) for event, rows in history]
    tables += [
        (0, rows, []) for rows in with_detours(run, 0, table(run.devices[0], "routing_table"))
    ]
    asked = False
    for index, rows, events in tables:
        spared = (
            original.find_excused_rows(index, rows, run.config.devices) if run.is_original else ()
        )
        wrong = detour(run, index, read(rows), spared)
        if not wrong or has_impossible_route(run, index, read(rows)):
            continue
        asked = True
        set_table(run.devices[index], rows)
        if says_complete(run.devices[index], flags[index]):
            reason = f"{wrong}, but its rule says that the table is complete"
            if not events:
                reason = f"with a table of the grader's choice, {reason}"
            return run.wrong(reason, *events, about=about.call(index, rule))
    return None if asked else run.nothing_to_judge("no table was ever incomplete")


def has_impossible_route(run, device, rows):
    """Whether a route is shorter than the ring allows. That is a fault of the merge."""
    shortest = compute_distances(ring(run.config.devices), device)
    routes = finite_routes(rows, run.config.devices)
    return any(distance < shortest.get(to, 0) for to, (_, distance) in routes.items())


def detour(run, device, rows, spared=()):
    """A row that is missing or has not the shortest way yet, in words, or None."""
    for to, far in compute_distances(ring(run.config.devices), device).items():
        if to == device or to in spared:
            continue
        if to not in rows:
            return f"device {device} has no route to device {to}"
        if not isinstance(rows[to], (tuple, list)) or len(rows[to]) != 2:
            return f"device {device} has no next hop and distance for device {to}"
        if rows[to][1] != far:
            return f"device {device} believes that device {to} is {rows[to][1]} links away"
    return None


def what_was_sent_far(run):
    """The first event of each message over many links, with the message."""
    sent = run.messages(of="RoutableMessage")
    return [(event, message) for event, message in sent if ends_of(message)[0] == event.device]


def the_network_is_used(run):
    """Some device sends a RoutableMessage before they all stop."""
    if what_was_sent_far(run):
        return None
    reason = "no device sends a RoutableMessage before it stops"
    return run.wrong(reason, hint="task 5 comes first", about=NO_ROUTABLE)


def ends_of(message):
    """What is the same in all hops of a message: its first and last node."""
    return required(message, "first_node"), required(message, "last_node")


def content_of(message):
    """A value that tells messages with the same ends apart, unless it changes on the way."""
    return frozen(required(message, "content"))


def contents_by_ends(messages):
    contents = defaultdict(set)
    for _, message in messages:
        contents[ends_of(message)].add(content_of(message))
    return contents


def arrivals(run):
    """The contents of the messages that their last node has received, by their ends."""
    heard = run.messages("receive", of="RoutableMessage")
    return contents_by_ends(
        (event, message) for event, message in heard if ends_of(message)[1] == event.device
    )


def is_far(run, ends):
    """Whether the last node of a message is neither its first node nor a neighbor of that."""
    first, last = ends
    return last not in {first, *ring(run.config.devices)[first]}


def all_arrive(run):
    """Every RoutableMessage goes from neighbor to neighbor and arrives at its last node."""
    network = ring(run.config.devices)
    for event, message in run.messages(of="RoutableMessage"):
        if message.destination not in {event.device, *network[event.device]}:
            return leaves_the_ring(run, event, message)
    gone = {event.device for event in run.trace.of("end")}
    hops, arrived = Counter(), arrivals(run)
    for _, message in run.messages(of="RoutableMessage"):
        hops[ends_of(message)] += message.destination not in gone
    for event, message in run.messages("receive", of="RoutableMessage"):
        hops[ends_of(message)] -= event.device not in gone
    departures = what_was_sent_far(run)
    # A device may hand a message to itself first, and the content may change at every hop.
    started = contents_by_ends(
        (event, message) for event, message in departures if message.destination != event.device
    )
    for event, message in departures:
        if run.ended != "done" and event.time > run.statistics.time - ticks(3):
            break  # it may still be on its way
        ends = ends_of(message)
        waits = run.ended != "done" and hops[ends] > 0  # behind many tables
        is_one_missing = len(arrived[ends]) < max(1, len(started[ends]))
        is_lost = is_one_missing and content_of(message) not in arrived[ends]
        if is_lost and ends[0] != ends[1] and not waits:
            return run.wrong(
                f"the message from device {ends[0]} to device {ends[1]} does not arrive",
                event,
                at_end=True,
                about=last_hop(run, ends),
            )
    return None


def last_hop(run, ends):
    """The last hop of a message, and the device that has not taken it out of its inbox."""
    events = run.trace.of("send", "receive")
    hops = (event for event in events if event.envelope.is_a("RoutableMessage"))
    *_, last = (event for event in hops if ends_of(event.message) == ends)
    unread = [about.device(last.envelope.destination)] if last.kind == "send" else []
    return [*unread, about.ignored(last)]


def only_neighbors_are_addressed(run):
    """The violation of a run in which no message has to be passed on."""
    return run.wrong(
        "no RoutableMessage is sent to a device that is not a neighbor",
        hint="choose a device on the other side of the ring",
        about=[about.message(event, "last_node") for event, _ in what_was_sent_far(run)[:1]],
    )


def require_far_messages(submission):
    """Fail a program in which no message can be stranded, because none has to be passed on."""
    made = submission.runs(devices=(10,), seeds=3, **LONG)
    for run in made:  # the first is enough, unless the destinations are random
        if any(is_far(run, ends_of(message)) for _, message in what_was_sent_far(run)):
            return
    raise made.blame(run, "the other runs are alike", only_neighbors_are_addressed(run))


def the_link_has_worked(run):
    """Before the link between device 0 and the last device fails, tables are sent over it."""
    ends = {0, run.config.devices - 1}
    if any(
        {event.device, sent.destination} == ends for event, sent in run.messages(of="RipMessage")
    ):
        return None
    return run.wrong(
        f"no table is ever sent between {words.devices(ends)}",
        hint="the devices start as a ring, and the link fails after a while",
        about=about.value(0, "neighbors"),
    )


def require_routes_over_the_link(submission):
    """Fail a program whose routes avoid the link from the start, so that its failure is no news."""
    history, own_tables = table_history()

    def a_route_uses_the_link(run):
        """Before the link between device 0 and the last device fails, routes lead over it."""
        read = line_reader(run)
        last = run.config.devices - 1
        other_end = {0: last, last: 0}
        for event, rows in history:
            routes = finite_routes(read(rows), run.config.devices)
            next_hops = [hop for to, (hop, _) in routes.items() if to != hop]
            if event.device in other_end and other_end[event.device] in next_hops:
                return None
        return run.wrong(
            f"no route to a third device ever leads over the link between devices 0 and {last}",
            hint="the devices start as a ring, and the link fails after a while",
            about=about.value(0, "routing_table"),
        )

    first_rounds = {**SHORT, "max_rounds": 40}
    made = submission.runs(types=("sync",), devices=(6,), seeds=1, mix=(), **first_rounds)
    made.satisfy(own_tables, a_route_uses_the_link)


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
    hint=WRAP_AROUND,
)
def test_the_devices_form_a_ring(submission):
    """Every device talks to its two neighbors on the ring, and to no other device."""
    runs(submission, devices=(3, 4, 10), seeds=1, **SHORT).satisfy(tables_go_around_the_ring)


@case(
    "RipCommunication",
    points=3,
    task="2",
    after=[test_the_devices_form_a_ring],
    parts=TABLES,
    hint="add one link to the distance in an offer; when is the route new, and when is it better?",
)
def test_the_tables_are_right(submission):
    """In the end, every table has the shortest routes, as found by breadth-first search."""
    right = (NoEarlyStop, ShortestRoutes(build_ring))
    rules = ["offer_rule", "whole_merge"]
    usual = ring_runs(submission, devices=(3, 4, 7, 11), seeds=3)
    late = ring_runs(submission, types=("async",), devices=(10,), seeds=5, latency=(0, 0.5))
    try:
        usual.satisfy(*right, rules=rules)
        late.satisfy(*right, rules=rules)
    except Failed as failed:
        if "KeyError" not in failed.happened:
            raise
        configs = usual.configs + late.configs
        others = [one for one in configs if not routes_too_early(one, usual.repair)]
        if not any(one.devices > 4 for one in others):  # smaller rings have little to merge
            raise
        replace(usual, configs=others).satisfy(*right, rules=rules)
    require_learning(submission, SHORT, usual.repair)


@case(
    "RipCommunication",
    task="2",
    after=[test_the_tables_are_right],
    parts=TABLES,
    hint="does merge_tables return None when nothing changes, and leave the old table unchanged?",
)
def test_no_table_is_sent_without_a_change(submission):
    """The tables converge, and the network is not flooded once they have stopped changing."""
    made = ring_runs(submission, devices=(4, 5, 10), seeds=2)
    made.satisfy(routes_are_learned_and_come_to_rest)
    require_learning(submission, SHORT, made.repair)


@case(
    "RipCommunication",
    task="4",
    after=[test_the_tables_are_right],
    parts=RULE,
)
def test_the_rule_says_when_a_table_is_complete(submission):
    """`routing_table_complete` returns True when the table is complete, but not at the start."""
    made = ring_runs(submission, devices=(3, 4, 7, 10), seeds=1)
    made.satisfy(complete_in_the_end, not_complete_at_first)


@case(
    "RipCommunication",
    bonus=True,
    task="4",
    needs=[test_the_rule_says_when_a_table_is_complete],
    after=[test_the_tables_are_right],
    parts=RULE,
    hint="rule A counts rows; what does rule B know about a ring?",
)
def test_the_rule_never_says_so_too_early(submission):
    """`routing_table_complete` returns False while a distance is still wrong (rule B)."""
    history, own_tables = table_history()

    def never_complete_too_early(run):
        """`routing_table_complete` returns False while a distance is still wrong."""
        return too_early(run, history)

    made = ring_runs(submission, types=("async",), devices=(4, 5, 10), seeds=4, latency=(0, 0.5))
    made.satisfy(own_tables, never_complete_too_early, each=True)


@case(
    "RipCommunication",
    points=2,
    task="5",
    after=[test_the_tables_are_right],
    hint="pass the message to self.route, which looks up the next hop",
)
def test_messages_reach_far_devices(submission):
    """A RoutableMessage goes over several links and arrives at its last node."""
    made = ring_runs(submission, devices=(4, 7, 10), seeds=3)
    made.satisfy(all_arrive)
    sent = []
    for run in made:
        departures = [ends_of(message) for _, message in what_was_sent_far(run)]
        wanted = {ends for ends in departures if submission.is_original or is_far(run, ends)}
        if wanted.intersection(arrivals(run)):
            return
        sent += [ends in wanted for ends in departures]
    if not sent:
        nothing = "no RoutableMessage is sent by any device"
        if submission.is_original or submission.is_unfinished():
            raise NotYetImplemented(nothing)
        raise made.blame(run, "the other runs are alike", run.wrong(nothing, about=NO_ROUTABLE))
    if any(sent):
        raise CouldNotRun("every run ended while its RoutableMessage was still in transit")
    raise made.blame(run, "the other runs are alike", only_neighbors_are_addressed(run))


@case(
    "TerminatingRip",
    bonus=True,
    points=2,
    task="6",
    after=[test_messages_reach_far_devices],
    hint="whose messages would be stranded when this device stops?",
)
def test_all_stop_and_no_message_is_stranded(submission):
    """TerminatingRip: every device stops, but only after every RoutableMessage has arrived."""
    stops = (AllRoutes, the_network_is_used, all_arrive, textbook.Termination)
    own = submission.or_improved("RipCommunication", *stops, devices=(4,), seeds=2, **BRIEF)
    seeds = 8 if own.is_original else 2
    runs(own, devices=(3, 4, 10), seeds=seeds, **LONG).satisfy(tables_go_around_the_ring, *stops)
    if not own.is_original:
        require_far_messages(own)
        own.stress(runs=40, devices=(3, 4, 5)).satisfy(*stops)


@case(
    "LinkFailureRip",
    bonus=True,
    points=3,
    task="8",
    hint="a worse offer counts when it comes from the next hop of the row",
)
def test_a_failed_link_is_routed_around(submission):
    """LinkFailureRip: when the link between 0 and the last device fails, routes go around it.

    In the end, the tables hold the routes for a line.
    """
    made = runs(submission, devices=(3, 4, 6, 10), seeds=3, **LONG)
    made.satisfy(ShortestRoutes(line_of), the_link_has_worked)
    require_routes_over_the_link(submission)
    require_learning(submission, LONG)
