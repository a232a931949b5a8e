"""Lecture 12: AODV. Route request and route reply are the tasks; the network and the end are given.

Judged are the messages: who asks whom, where data goes, and whether it arrives.
"""

from dataclasses import dataclass, replace
from functools import wraps
from itertools import chain, combinations, pairwise

from emulators.api.lectures import Liar, about, attribute, frozen, words
from emulators.api.suites import CouldNotRun, Failed, case
from lectures.lecture12_aodv import original
from lectures.lecture12_aodv.discovery import (
    informed_replies,
    requests_are_flooded,
    routes_come_from_messages,
)
from lectures.lecture12_aodv.hops import about_search, hops, neighbors, requests, returned
from lectures.lecture12_aodv.properties import DataArrives, SavedOnce
from lectures.lecture12_aodv.rules import FloodRule

LONG = {"max_rounds": 3000, "max_time": 300}  # one message a round is enough
SHORT = {"max_rounds": 300, "max_time": 30}
SMALL = {"max_messages": 20_000, **LONG}
LARGE = {"max_messages": 200_000, **LONG}
SLOW = {"types": ("async",), "latency": (0, 2), "max_messages": 20_000, "max_time": 200}
SLOW["settings"] = {"probability_arc": 0.3}
FEW_DEVICES = [{"devices": (3, 4), "seeds": 10}, {"devices": (5, 6), "seeds": 5}]
REQUEST = ("send_route_request", "handle_route_request")


def runs(submission, **options):
    """Runs of a submission; short ones where one does not end, as when a device is offline."""
    if submission.is_original:
        options["devices"] = original.sizes(submission, options["devices"])
    else:
        options.setdefault("smaller", FEW_DEVICES)
    one = {"types": ("async",), "devices": (10,), "seeds": 1, "network": options.get("network")}
    try:
        first = next(iter(submission.runs(**one, **SMALL)))
    except Failed:  # the case says so, if it is about that
        return submission.runs(**options)
    return submission.runs(**options if first.ended == "done" else {**options, **SHORT})


class SendsRequestsOnce(Liar):
    """A device of whose copies of a request only the first one gets to each neighbor."""

    sent: frozenset = frozenset()

    def sends(self, message):
        """Return the message, unless it is a request that this neighbor was sent before."""
        if "AodvRreqMessage" not in classes(message):
            return [message]
        ends = attribute(message, "first"), attribute(message, "last")
        name = frozen(vars(message) if None in ends else (message.destination, *ends))
        is_new = name not in self.sent
        self.sent |= {name}
        return [message] if is_new else []


class SendsNoReplies(SendsRequestsOnce):
    """A device whose replies are lost, too."""

    def sends(self, message):
        """Return the message, unless it is a reply or a copy of a request."""
        return [] if "AodvRrepMessage" in classes(message) else super().sends(message)


def classes(message):
    """The names of the classes of a message."""
    return {base.__name__ for base in type(message).__mro__}


def everybody(kind):
    """A scenario: all devices are of this kind."""
    return lambda size, seed: {"byzantine": [{"device": i, "class": kind} for i in range(size)]}


def without_flood(submission):
    """Options for runs that lose the copies of an endless flood: it would hide all that works."""
    try:
        run = next(iter(submission.runs(types=("sync",), devices=(20,), seeds=1, **SMALL)))
    except Failed:  # the case says so, if it is about that
        return SMALL
    return {**SMALL, "network": everybody(SendsRequestsOnce)} if floods_end(run) else SMALL


def lost_requests(run):
    """The requests that do not reach their last device, and that nobody with a route answers."""
    heard = hops(run, "receive", "AodvRreqMessage")
    known = {(hop.first, hop.last) for hop in heard if hop.device == hop.last}
    stopped = [hop for hop in requests(run) if (hop.first, hop.last) not in known]
    if not stopped:
        return []
    answered = {(hop.first, hop.last) for hop in informed_replies(run)}
    return [hop for hop in stopped if (hop.first, hop.last) not in answered]


def requests_arrive(run):
    """Every route request reaches its destination, unless a device with a route answers it."""
    lost = lost_requests(run)
    if run.is_original:
        unexcused = original.unexcused(run, lost, deaf_to=[original.REQUEST])
        if lost and not unexcused and lost == requests(run):
            return run.nothing_to_judge("no request had a route")
        lost = unexcused
    for request in lost:
        event, first, last = request
        reason = f"the request of {first} for {last} does not reach device {last}"
        if early := sorted(returned(run)):
            reason += f"; {words.devices(early)} ended without a QuitMessage"
            return run.wrong(reason, event, at_end=True, about=about.device(early[0]))
        for hop in dead_ends(run, first, last):
            hint = f"device {hop.device} receives it for the first time but does not forward it"
            subject = about.ignored(hop.event)
            return run.wrong(reason, event, hop.event, hint=hint, at_end=True, about=subject)
        return run.wrong(reason, event, at_end=True, about=about_search(run, request))
    return None


def dead_ends(run, first, last):
    """Where a request arrives and goes no further, though a neighbor has not heard of it."""
    heard, sent = (
        [hop for hop in hops(run, kind, "AodvRreqMessage") if hop[1:] == (first, last)]
        for kind in ("receive", "send")
    )
    senders = {hop.device for hop in sent}
    reached = senders | {hop.device for hop in heard}
    return [
        hop for hop in heard if hop.device not in senders and neighbors(run, hop.device) - reached
    ]


def somebody_asks(run):
    """Devices ask for routes."""
    if requests(run):
        return None
    reason = "no device sends an AodvRreqMessage with its own index as `first`"
    hint = "rule 1: a device that has data but no route asks all its neighbors"
    return run.wrong(reason, hint=hint, about=about.missing(None, "AodvRreqMessage"))


def floods_end(run):
    """No device keeps sending the same request to the same neighbor."""
    rule = FloodRule()
    for hop in hops(run, "send", "AodvRreqMessage"):  # whatever their fields are called
        rule.count(*hop)
    return rule.violation


def arrival(submission):
    """The judgement that all data arrives."""
    return original.all_data_arrives if submission.is_original else DataArrives


def the_run_ends(run):
    """Every device ends once all data has arrived."""
    left = {*range(run.config.devices)} - {event.device for event in run.trace.of("end")}
    if not left:
        return None
    if run.is_original and original.need_not_end(run, left):
        return None
    reason = f"{words.devices(sorted(left))} had not ended when the run was over"
    return run.wrong(reason, about=about.device(min(left)))


def somebody_else_answers(run):
    """Whether a reply begins at a device that is not the last one of the path."""
    heard = {(hop.device, *hop[1:]) for hop in hops(run, "receive", "AodvRrepMessage")}
    return any(
        hop.device != hop.last and (hop.device, *hop[1:]) not in heard
        for hop in hops(run, "send", "AodvRrepMessage")
    )


def could_answer(run):
    """The requests that are new to a device which has had a reply with a route to their end."""
    known, firsts = {}, {}
    for hop in hops(run, "receive", "AodvRrepMessage"):
        known.setdefault((hop.device, hop.last), hop.event.time)
    for hop in hops(run, "receive", "AodvRreqMessage"):
        firsts.setdefault((hop.device, *hop[1:]), hop)
    return [
        hop
        for hop in firsts.values()
        if hop.device != hop.first
        and known.get((hop.device, hop.last), hop.event.time) < hop.event.time
    ]


# -- task 2


def judge_requests(submission, judgement, **options):
    """Demand a judgement of every run, and requests of some."""
    asked = []

    @wraps(judgement)
    def judge(run):
        asked.extend(requests(run))
        return judgement(run)

    runs(submission, seeds=3, **options).satisfy(judge)
    if not asked:  # in no run: in one, all data may be for its own sender
        runs(submission, devices=(10,), seeds=1, smaller=(), **SMALL).satisfy(somebody_asks)


@case(
    "AodvNode",
    task="2",
    parts=REQUEST,
    hint="how does a device know that it has seen a request before?",
)
def test_a_flood_ends(submission):
    """The flood ends: requests are sent, and no device forwards one that it has seen before."""
    judge_requests(submission, floods_end, devices=(5, 12), **SMALL)


@case(
    "AodvNode",
    points=2,
    task="2",
    parts=REQUEST,
    after=[test_a_flood_ends],
    hint="rule 3: a device that receives a request for the first time forwards it to its neighbors",
)
def test_a_request_reaches_its_last_device(submission):
    """A route request goes from neighbor to neighbor until it reaches its destination."""
    sizes = (2, 5, 10, 20)
    try:
        judge_requests(submission, requests_arrive, devices=sizes, **without_flood(submission))
    except Failed as failed:  # what goes wrong with a reply is the matter of task 3
        alone = {**SMALL, "devices": sizes, "network": everybody(SendsNoReplies)}
        try:
            judge_requests(replace(submission, evidence=False), lost_requests, **alone)
        except Failed:
            raise failed from None
    only_requests = {"network": everybody(SendsNoReplies), **SMALL, **SHORT}
    submission.runs(types=("sync",), devices=(12,), seeds=2, **only_requests).satisfy(
        requests_are_flooded
    )


# -- task 3


def require_discovered_routes(submission, network=None):
    """Demand that data arrives on routes which messages have shown.

    A third of the links are slow, so the replies take other ways than a map would suggest.
    """
    # The original course names no delays, so a program may stop after a few quiet seconds.
    latency = "0.5s" if submission.is_original else "1.5s"

    def with_slow_links(size, seed):
        links = [
            {"from": low, "to": high, "both": True, "latency": latency}
            for low, high in combinations(range(size), 2)
            if (low + high + seed) % 3 == 0
        ]
        scenario = network(size, seed) if network else {}
        return {**scenario, "link": links}

    options = {"network": with_slow_links, "settings": {"probability_arc": 0.3}, "mix": (), **SMALL}
    slow = submission.runs(types=("async",), devices=(11,), seeds=2, **options)
    slow.satisfy(arrival(submission), routes_come_from_messages, each=not submission.is_original)


def excuse_exceptions(run):
    """Leave the exceptions of a run to the case about the data, which has the same runs."""
    if not run.hangs:
        run.failures = [one for one in run.failures if "NotImplementedError" in one.problem]


@case(
    "AodvNode",
    points=3,
    task="3",
    after=[test_a_request_reaches_its_last_device],
    hint="the reply travels back along the reverse path; what does each device on it learn?",
)
def test_all_data_arrives(submission):
    """The data of every device arrives, whatever the network looks like."""
    calm = without_flood(submission)
    usual = runs(submission, devices=(2, 5, 10, 20), seeds=4, **calm)
    slow = runs(submission, types=("async",), devices=(10,), seeds=6, latency=(0, 0.5), **calm)
    replace(usual, configs=usual.configs + slow.configs).satisfy(arrival(submission))
    require_discovered_routes(submission, calm.get("network"))


@case(
    "AodvNode",
    task="3",
    after=[test_a_request_reaches_its_last_device, test_all_data_arrives],
    hint="a route has many hops; `source` names only the previous one",
)
def test_every_device_sends_to_its_neighbors_only(submission):
    """No message goes to a device that is out of range."""
    beyond = []

    def note_replies_and_data(run):
        sent = [*hops(run, "send", "AodvRrepMessage"), *hops(run, "send", "DataMessage")]
        beyond.extend(hop for hop in sent if hop.event.envelope.destination != hop.device)

    runs(submission, devices=(5, 10, 20), seeds=2, **without_flood(submission)).satisfy(
        "neighbors_only", excuse_exceptions, note_replies_and_data
    )
    if not beyond:
        raise CouldNotRun("no device sends a reply or data to another one")


@case(
    "AodvNode",
    task="3",
    needs=[test_a_flood_ends],
    after=[test_all_data_arrives],
    hint="a run ends when all data has arrived; is a piece of data lost, or sent twice?",
)
def test_the_run_ends_by_itself(submission):
    """Every device stops once all data has arrived, even in a network of 50 devices."""
    runs(submission, devices=(2, 5, 10), seeds=3, **SMALL).satisfy(the_run_ends)
    require_discovered_routes(submission)
    large = runs(submission, types=("async",), devices=(50,), seeds=1, **LARGE)
    large.satisfy(arrival(submission), the_run_ends)


# -- bonus


DESTINATION = 0
CHOSEN_NETWORK = {"probability_arc": 0.5}  # so that a draw of 0.0 makes a link, and 0.9 does not


def kind_of(message):
    """Return "request", "reply" or "data", or None for any other message."""
    # Replies come first, because their class may extend that of the requests.
    kinds = {"AodvRrepMessage": "reply", "AodvRreqMessage": "request", "DataMessage": "data"}
    return next((kind for name, kind in kinds.items() if name in classes(message)), None)


@dataclass(frozen=True)
class Discoveries:
    """A situation in which several devices look for a route to device 0 at the same time.

    Their requests take the given `paths`, and the network consists of these paths. The story holds
    back the messages of the kind `held` to the devices in `held_for`, and the search starts there.

    To keep the search small, all other requests are dropped. They could just as well be slow, so a
    loop that forms without them can also form in a network that loses nothing.
    """

    paths: list[tuple[int, ...]]
    held: str
    held_for: set[int]
    with_data: bool = True
    """Whether the askers may send data to each other. That costs states, but it shows their loop
    even if a program keeps its next hops elsewhere than in `forward_path`.
    """

    @property
    def size(self):
        """The number of devices."""
        return max(max(path) for path in self.paths) + 1

    @property
    def askers(self):
        """The devices that look for a route."""
        return {path[0] for path in self.paths}

    def neighbors(self, device):
        """Return the neighbors of a device."""
        links = [set(hop) for path in self.paths for hop in pairwise(path)]
        return {other for other in range(self.size) if {device, other} in links}

    def is_on_its_path(self, message):
        """Return whether a message is one of the requests, on a link that it is meant to take."""
        if kind_of(message) != "request" or attribute(message, "last") != DESTINATION:
            return False
        first = attribute(message, "first")
        hop = (message.source, message.destination)
        return any(path[0] == first and hop in pairwise(path) for path in self.paths)

    def is_dropped(self, message):
        """Return whether a message is kept out of the search."""
        if kind_of(message) == "request":
            return not self.is_on_its_path(message)
        # On the original template, a device begins by sending its data to itself.
        if kind_of(message) != "data" or message.source == message.destination:
            return False
        if not self.with_data or attribute(message, "last") != DESTINATION:
            return True
        # Data must never arrive, because a search cannot follow the counter that devices share.
        return not {message.source, message.destination} <= self.askers

    def is_held(self, message):
        """Return whether a message waits for the search to begin."""
        is_meant = kind_of(message) == self.held and message.destination in self.held_for
        return is_meant and not self.is_dropped(message)

    def story(self, stage):
        """Let every discovery proceed until one of its messages is held back."""
        paths = [" - ".join(map(str, path)) for path in self.paths]
        stage.tell(f"requests take the paths {' and '.join(paths)}")
        with stage.told_as("all other requests and most data are so slow that they count as lost"):
            stage.lose(self.is_dropped, "the other messages")
            rule = stage.hold(self.is_held, "the messages of the discoveries")

        def all_are_held(devices):
            return self.askers <= {attribute(event.message, "first") for event in rule.events}

        situation = f"{stage.name(*self.askers)} all look for device {DESTINATION}"
        stage.reach(all_are_held, 3, situation)


# No asker is a neighbor of device 0, because a program may reach its neighbors without a request.

CROSSING_REPLIES = Discoveries(
    paths=[(1, 2, 3, 4, 5, 0), (2, 1, 5, 0)], held="request", held_for={DESTINATION}
)
"""Two replies go around a ring of five in opposite directions, and either may be the newer one.

They offer device 1 a longer route through device 2, and device 2 a shorter one through device 1.
"""

THREE_REPLIES = Discoveries(
    paths=[(2, 4, 5, 6, 0), (3, 7, 2, 1, 6, 0), (1, 2, 7, 4, 5, 6, 0)],
    held="reply",
    held_for={1, 2, 7},
    with_data=False,
)
"""Two replies cross at device 2, where an older one may have left a route.

This also exposes a rule that rejects too much, such as "newer and shorter": a device passes on a
route that it has rejected, and its neighbor takes that route.
"""

LATE_REQUEST = Discoveries(
    paths=[(2, 1, 4, 0), (3, 2), (1, 2), (1, 3)],
    held="request",
    held_for={1, 2, 3},
    with_data=False,
)
"""Devices 2 and 3 learn routes through device 1, and may then get the request of that device."""


def candidate_draws(discoveries):
    """Yield lists of random numbers that set up `discoveries`, each for one style of program."""
    devices = range(discoveries.size)
    our_order = list(combinations(devices, 2))
    original_order = sorted(our_order, key=lambda pair: pair[1])
    # These are positions among the possible destinations, of which device 0 is the first.
    destinations = [0 if device in discoveries.askers else 1 for device in devices]
    float_ids = [device / discoveries.size for device in devices]
    integer_ids = [device + 1 for device in devices]
    for pairs in (our_order, original_order):
        links = [0.0 if high in discoveries.neighbors(low) else 0.9 for low, high in pairs]
        yield links + destinations
        # A broadcast id may be random, too. It is drawn for the request, or in the constructor.
        for ids in (float_ids, integer_ids):
            yield links + list(chain.from_iterable(zip(destinations, ids, strict=True)))
            yield links + ids + destinations


def sets_up(submission, discoveries, draws):
    """Return whether these random numbers give a program the network and askers that are meant."""
    trial = replace(submission.aside(), seeds=None, in_turns=False)
    [run] = trial.runs(
        types=("sync",),
        devices=(discoveries.size,),
        seeds=1,
        decisions=lambda size, seed: draws,
        settings=CHOSEN_NETWORK,
        max_rounds=3,
    )
    devices = range(discoveries.size)
    if any(neighbors(run, device) != discoveries.neighbors(device) for device in devices):
        return False
    sent = [event.message for event in run.trace.of("send")]
    askers = {attribute(request, "first") for request in filter(discoveries.is_on_its_path, sent)}
    return askers == discoveries.askers


def require_no_loops(submission, discoveries):
    """Demand that no order of the messages of some route discoveries leads to a loop."""
    if submission.is_original and submission.needs_devices(10, few=discoveries.size):
        return  # The program names a device that this network lacks.
    # On the original template, `no_loops` reads the tables only at the end of a run.
    submission = replace(submission, rests_on="ours")
    for draws in candidate_draws(discoveries):
        if sets_up(submission, discoveries, draws):
            break
    else:
        submission.coverage.note("nothing was searched, because the devices look for other routes")
        return
    submission.schedules(
        devices=discoveries.size,
        story=discoveries.story,
        story_type="sync",
        decisions=draws,
        settings=CHOSEN_NETWORK,
        timers=0,
        states=3_000,
    ).satisfy("no_loops")


@case(
    "AodvNode",
    bonus=True,
    points=2,
    task="4",
    needs=[test_a_flood_ends],
    after=[test_all_data_arrives],
    hint="when a reply arrives late, is its route newer or shorter than the known one?",
)
def test_no_route_leads_in_a_circle(submission):
    """No route contains a loop, even when replies overtake each other."""
    require_discovered_routes(submission)
    require_no_loops(submission, CROSSING_REPLIES)
    require_no_loops(submission, THREE_REPLIES)
    if submission.is_original:
        submission.runs(devices=(12, 16), seeds=20, **SLOW).satisfy("no_loops")
    else:
        submission.stress(runs=20).satisfy("no_loops")


@case(
    "ImprovedAodvNode",
    bonus=True,
    task="5",
    hint="what must a device know to answer for another one, and what goes into the reply?",
)
def test_others_may_answer(submission):
    """ImprovedAodvNode: a device that knows a route answers, and all data still arrives."""
    right = "neighbors_only", arrival(submission), the_run_ends
    submission.runs(devices=(2, 5, 12), seeds=2, **SMALL).satisfy(*right)
    submission.stress(runs=10).satisfy(*right)
    require_discovered_routes(submission)
    slow = submission.runs(types=("async",), devices=(20,), seeds=8, latency=(0, 0.5), **SMALL)
    done = []
    for run in slow:
        if somebody_else_answers(run):
            return
        done.append(run)
    run = max(done, key=lambda run: bool(could_answer(run)))
    reason = "in 8 runs, no device has answered a request on behalf of its destination"
    subjects = [about.ignored(hop.event) for hop in could_answer(run)[:1]]
    raise slow.blame(run, "one of them", run.wrong(reason, about=subjects))


@case(
    "ImprovedAodvNode",
    bonus=True,
    task="5",
    needs=[test_others_may_answer],  # without such answers, there is nothing to judge
    hint="how old is the route in the reply, and how many hops long is it?",
)
def test_answers_of_others_lead_in_no_circle(submission):
    """ImprovedAodvNode: no route contains a loop."""
    require_no_loops(submission, LATE_REQUEST)
    require_no_loops(submission, CROSSING_REPLIES)
    submission.runs(devices=(12,), seeds=12, **SLOW).satisfy("no_loops")


REPAIRING = "RepairingAodvNode"


def one_goes_offline(submission, slowness, arcs=0.4, **options):
    """Runs in which a device stops while data is on its way, another one on every seed."""

    def crash(devices, seed):
        return {"crash": [{"device": seed % devices, "at": f"{slowness * (3 + seed % 10):.1f}s"}]}

    options |= {"types": ("async",), "latency": (slowness / 10, slowness), "max_time": 40}
    options["settings"] = {"probability_arc": arcs}  # many give other ways, few give long ones
    options["smaller"] = () if submission.is_original else FEW_DEVICES
    return submission.runs(network=crash, **options)


@case(
    REPAIRING,
    bonus=True,
    points=2,
    task="6",
    hint="who can notice that data has not arrived, and what must it forget before it asks again?",
)
def test_data_takes_another_way(submission):
    """RepairingAodvNode: if a device goes offline, data that has another route arrives once."""
    right = DataArrives, "neighbors_only", SavedOnce
    one_goes_offline(submission, 0.1, devices=(10,), seeds=12).satisfy(*right)
    one_goes_offline(submission, 0.1, arcs=0.2, devices=(12,), seeds=10).satisfy(*right)
    submission.stress(runs=8).satisfy(*right)
    slow = one_goes_offline(submission, 1, devices=(12,), seeds=10)  # the second try fails, too
    slow.satisfy(DataArrives(patient=True), SavedOnce)
