"""Lecture 12: AODV. Route request and route reply are the tasks; the network and the end are given.

Judged are the messages: who asks whom, where data goes, and whether it arrives.

The original course also asks to take a device offline, in the same class; some let it come back.
Then what is for this device or has passed it need not arrive, and the run need not end.
"""

import re
from collections import Counter, defaultdict
from dataclasses import replace
from functools import partial

from emulators.check.describe_violations import devices as named
from emulators.check.property import attribute, field, has_flag, is_a
from emulators.grading import case
from emulators.grading.verdict import CouldNotRun, Failed
from emulators.network.byzantine import Liar
from lectures.lecture02_routing.properties import NoLoops

LONG = {"max_rounds": 3000, "max_time": 300}  # one message a round is enough
SHORT = {"max_rounds": 300, "max_time": 30}
SMALL = {"max_messages": 20_000, **LONG}
LARGE = {"max_messages": 200_000, **LONG}
SLOW = {"types": ("async",), "latency": (0, 2), "max_messages": 20_000, "max_time": 200}
REQUEST = ("send_route_request", "handle_route_request")
VERY_SLOW = {**SLOW, "latency": (0, 10)}
COPIES = 5  # of one request, over one link: nobody has to look so often


def runs(submission, **options):
    """Runs of a submission; short ones where one does not end, as when a device is offline."""
    if "def handle_route_request" not in submission.text and submission.needs_devices(10, few=2):
        options["devices"] = {max(10, size) for size in options["devices"]}  # as its text has it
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
        name = (message.destination, *ends_in(vars(message), partial(attribute, message)))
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


def ends(event):
    """The first and the last device that the message of an event names."""
    return ends_in(event.subject[5], partial(field, event.subject))


def ends_in(fields, read):
    """The first and the last device in the fields of a message, also by the names of the RFC."""

    def end(published, words):
        own = (name for name in fields if not re.search("seq|^_source$|^_destination$", name))
        found = read(published)
        alike = (fields[name] for name in own if re.search(words, name))
        return next(alike, None) if found is None else found

    return end("first", "first|orig|source|src|init"), end("last", "last|target|dest|dst|final")


def routed(run, kind, of):
    """The events of a kind with messages of a class: event, first and last."""
    return [(event, *ends(event)) for event in run.trace.of(kind) if is_a(event.subject, of)]


def requests(run):
    """Route requests as they leave their first device: event, first and last."""
    for event, first, last in routed(run, "send", "AodvRreqMessage"):
        if event.device == first and last is not None:
            yield event, int(first), int(last)


MESSAGES = ("AodvRreqMessage", "AodvRrepMessage", "DataMessage")


def offline(run, deaf_to=MESSAGES):
    """The devices that the file itself takes offline: marked so, alone, or the only idle one.

    One that comes back was idle for a while.
    """
    near = [neighbors(run, device) for device in range(run.config.devices)]
    gone = {one for one, there in enumerate(near) if not there or one not in set().union(*near)}
    gone |= {
        one._id
        for one in run.devices
        if has_flag(one, "off offline failed down dead crashed disconnected")
        or has_flag(one, "online alive", value=False)
    }
    idle = returned(run) | silent(run, deaf_to) | left_out(run)
    return gone | idle if len(idle) == 1 else gone


def neighbors(run, device):
    """The neighbors that a device has in the end."""
    return {*(attribute(run.devices[device], "neighbors") or ())}


def returned(run):
    """The devices whose `run` has returned before anybody spoke of the end."""
    told = {event.device for event, _ in run.messages(of="QuitMessage")}
    told |= {event.device for event, _ in run.messages("receive", of="QuitMessage")}
    return {event.device for event in run.trace.of("end")} - told


def silent(run, deaf_to):
    """The devices that do not answer or send on what they have to, for a while or from then on."""
    done, known, found = {*sent(run)}, set(), set()
    for event in run.trace.of("receive"):
        here, message = event.device, event.subject
        if not is_a(message, *deaf_to):
            continue
        (first, last), data = ends(event), repr(field(message, "data"))
        if is_a(message, "AodvRreqMessage"):
            others = neighbors(run, here) - {event.envelope.sender, first}
            has_work = here != first and (here == last or others)
            answers = {("AodvRreqMessage", last, first), ("AodvRrepMessage", last, first)}
        elif is_a(message, "AodvRrepMessage"):
            has_work = here != last
            answers = {("DataMessage", last) if here == first else ("AodvRrepMessage", last, first)}
        else:
            saved = attribute(run.devices[here], "saved_data") or ()
            has_work = here != last or data not in map(repr, saved)
            answers = {("DataMessage", last, data), ("AodvRreqMessage", last, here)}
        name = (here, message[4], last, first, data)
        if has_work and name not in known and not any((here, *one) in done for one in answers):
            found.add(here)
        known.add(name)
    return found


def left_out(run):
    """The neighbors that a device leaves out when it sends a request to others."""
    links = {}
    for event, first, last in routed(run, "send", "AodvRreqMessage"):
        links.setdefault((first, last), set()).add((event.device, event.subject[3]))
    return {
        other
        for (first, last), used in links.items()
        for here in {here for here, _ in used if (here, last) not in used}
        for other in neighbors(run, here) - {first}
        if not {(here, other), (other, here)} & used
    }


def sent(run):
    """What was sent, as device, kind, last device, and whom or what it is about."""
    for kind in MESSAGES:
        for event, first, last in routed(run, "send", kind):
            if event.subject[3] != event.device:
                about = repr(field(event.subject, "data")) if kind == "DataMessage" else first
                yield event.device, kind, last
                yield event.device, kind, last, about


def without_reason(run, missing, deaf_to=MESSAGES):
    """Of what is missing, as (event, first, last), all that no device offline is the reason for."""
    gone = offline(run, deaf_to) if missing else set()
    passed = {
        last
        for kind in ("AodvRrepMessage", "DataMessage")
        for event, _, last in routed(run, "send", kind)
        if event.subject[3] in gone
    }
    return [
        (event, first, last)
        for event, first, last in missing
        if last not in passed and (not gone or last in in_reach(run, first, gone))
    ]


def in_reach(run, first, offline):
    """The devices that one can reach when some are offline."""
    found = [first]
    for one in found:
        found += neighbors(run, one) - {*found} - offline
    return set() if first in offline else {*found}


def lost_requests(run):
    """The requests that do not reach their last device, and that nobody answers."""
    heard = routed(run, "receive", "AodvRreqMessage")
    known = {(first, last) for event, first, last in heard if event.device == last}
    known |= {one[1:] for one in routed(run, "send", "AodvRrepMessage")}
    return [one for one in requests(run) if one[1:] not in known]


def requests_arrive(run):
    """Every route request reaches its last device, unless another one answers in its place."""
    for event, first, last in without_reason(run, lost_requests(run), deaf_to=MESSAGES[:1]):
        reason = f"the request of {first} for {last} does not reach device {last}"
        if early := sorted(returned(run)):
            reason += f"; {named(early)} ended without a QuitMessage"
        hint = "does handle_ingoing return True in every other case?" if early else ""
        return run.wrong(reason, event, hint=hint, at_end=True)
    return None


def somebody_asks(run):
    """Devices ask for routes."""
    if any(requests(run)):
        return None
    return "no device sends an AodvRreqMessage with its own index as `first`"


def floods_end(run):
    """No device sends one request to one neighbor again and again."""
    copies = Counter()
    for event, message in run.messages(of="AodvRreqMessage"):
        first, last = ends(event)
        link = (event.device, message.destination, first, last)
        copies[link, name_of(message)] += 1
        if copies[link, name_of(message)] > COPIES:
            return run.wrong(
                f"device {event.device} has sent the request of device {first} for device "
                f"{last} to its neighbor {message.destination} {COPIES + 1} times",
                event,
            )
    return None


def name_of(request):
    """What tells a request from a later one of the same device: its broadcast id, not its hops."""
    changes = re.compile("source|destination|hop|ttl|dist|cost|path|route|visited", re.IGNORECASE)
    return str({key: value for key, value in vars(request).items() if not changes.search(key)})


def pieces(run):
    """The latest event of each piece of data, by its first device, its last device and its text.

    Several devices may send the same text: a device passes on the one that it has got first.
    """
    latest, held, on_links = {}, defaultdict(list), {}
    for event in run.trace.of("send", "receive"):
        if is_a(event.subject, "DataMessage"):
            name = ends(event)[1], repr(field(event.subject, "data"))
            here, number = held[event.device, name], event.subject[1]
            if event.kind == "send":
                on_links[number] = here.pop(0) if here else event.device
            else:
                here.append(on_links[number])
            latest[(on_links[number], *name)] = event
    return latest


def all_data_arrives(run):
    """The data of every device arrives at the device that it is for."""
    latest = pieces(run)
    heard = routed(run, "receive", "DataMessage")
    texts = {(to, repr(field(one.subject, "data"))) for one, _, to in heard if one.device == to}
    if len(texts) >= run.config.devices:
        return None
    arrived = {one for one, at in latest.items() if at.kind == "receive" and at.device == one[1]}
    missing = [(latest[one], *one[:2]) for one in latest if one not in arrived]
    missing = without_reason(run, missing)
    for event, _, last in missing:
        if event.kind == "receive":
            here = event.device
            reason = f"a message for device {last} came as far as device {here}"
            return run.wrong(reason, event, hint=f"what did device {here} do with it?", at_end=True)
    left = {(event.device, last) for event, _, last in routed(run, "send", "DataMessage")}
    firsts = {one[0] for one in latest}
    asked = [one for one in requests(run) if one[1] not in firsts and one[1:] not in left]
    for event, first, _ in without_reason(run, asked):
        return run.wrong(
            f"device {first} asks for a route, and its data never leaves it", event, at_end=True
        )
    is_original = not hasattr(run.devices[0], "handle_route_request")  # not all may have data
    expected = len(latest) if is_original else max(len(latest), run.config.devices)
    if not missing and (len(arrived) >= expected or offline(run)):
        return None
    return f"{expected - len(arrived)} of {expected} pieces of data do not arrive"


def the_run_ends(run):
    """Every device comes to its end when all data has arrived."""
    left = {*range(run.config.devices)} - {event.device for event in run.trace.of("end")}
    saved = sum(len(attribute(device, "saved_data") or ()) for device in run.devices)
    if not left or (saved < run.config.devices and offline(run)):
        return None
    told = {event.device for event, _ in run.messages("receive", of="QuitMessage")}
    if len(left) == 1 and left <= told:  # it was offline when it heard of the end
        return None
    return f"{named(sorted(left))} had not ended when the run was over"


def somebody_else_answers(run):
    """Whether a reply begins at a device that is not the last one of the path."""
    heard = {
        (event.device, message.first, message.last)
        for event, message in run.messages("receive", of="AodvRrepMessage")
    }
    return any(
        event.device != message.last and (event.device, message.first, message.last) not in heard
        for event, message in run.messages(of="AodvRrepMessage")
    )


# -- task 2


def judge_requests(submission, judgement, **options):
    """Demand a judgement of every run, and requests of some."""
    asked = []
    runs(submission, seeds=4, **options).satisfy(judgement, lambda run: asked.extend(requests(run)))
    if not asked:  # in no run: in one, all data may be for its own sender
        runs(submission, devices=(10,), seeds=1, **SMALL).satisfy(somebody_asks)


@case(
    "AodvNode",
    task="2",
    parts=REQUEST,
    hint="how does a device know that it has seen a request before?",
)
def test_a_flood_ends(submission):
    """Requests are sent, and no device sends one on that it has seen: the flood ends."""
    judge_requests(submission, floods_end, devices=(5, 10, 20), **SMALL)


@case(
    "AodvNode",
    points=2,
    task="2",
    parts=REQUEST,
    needs=[test_a_flood_ends],
    anyway=True,
    hint="who gets a request for the first time sends it on to its neighbors",
)
def test_a_request_reaches_its_last_device(submission):
    """A route request goes from neighbor to neighbor until it reaches the device that it is for."""
    sizes = (2, 5, 10, 20)
    try:
        judge_requests(submission, requests_arrive, devices=sizes, **without_flood(submission))
    except Failed as failed:  # what goes wrong with a reply is the matter of task 3
        alone = {**SMALL, "devices": sizes, "network": everybody(SendsNoReplies)}
        try:
            judge_requests(replace(submission, evidence=False), lost_requests, **alone)
        except Failed:
            raise failed from None


# -- task 3


def excuse_exceptions(run):
    """Leave the exceptions of a run to the case about the data, which has the same runs."""
    if not run.hangs:
        run.failures = [one for one in run.failures if "NotImplementedError" in one.problem]


@case(
    "AodvNode",
    points=3,
    task="3",
    needs=[test_a_request_reaches_its_last_device],
    hint="the reply goes back on the reverse path; what does each device on it learn?",
)
def test_all_data_arrives(submission):
    """The data of every device arrives, whatever the network looks like."""
    calm = without_flood(submission)
    runs(submission, devices=(2, 5, 10, 20), seeds=6, **calm).satisfy(all_data_arrives)
    slow = runs(submission, types=("async",), devices=(10,), seeds=6, latency=(0, 0.5), **calm)
    slow.satisfy(all_data_arrives)


@case(
    "AodvNode",
    task="3",
    needs=[test_a_request_reaches_its_last_device],
    anyway=True,
    hint="a route has many hops; what is told by `source` is one of them only",
)
def test_every_device_sends_to_its_neighbors_only(submission):
    """No message goes to a device that is out of range."""
    kinds = set()
    runs(submission, devices=(5, 10, 20), seeds=4, **without_flood(submission)).satisfy(
        "neighbors_only", excuse_exceptions, lambda run: kinds.update(one[1] for one in sent(run))
    )
    if kinds <= {"AodvRreqMessage"}:
        raise CouldNotRun("no device sends a reply or data to another one")


@case(
    "AodvNode",
    task="3",
    needs=[test_all_data_arrives, test_a_flood_ends],
    hint="a run ends when all data has arrived; is a piece of data lost, or sent twice?",
)
def test_the_run_ends_by_itself(submission):
    """When all data has arrived every device stops, also in a network of 50."""
    runs(submission, devices=(2, 5, 10), seeds=4, **SMALL).satisfy(the_run_ends)
    runs(submission, devices=(50,), seeds=1, **LARGE).satisfy(all_data_arrives, the_run_ends)


# -- bonus


@case(
    "AodvNode",
    bonus=True,
    points=2,
    task="4",
    needs=[test_all_data_arrives, test_a_flood_ends],
    hint="a reply arrives late: is what it says newer, or nearer, than what is known?",
)
def test_no_route_leads_in_a_circle(submission):
    """Also when replies overtake each other, no data goes around in a circle."""
    arcs = {"settings": {"probability_arc": 0.3}}
    slow = submission.runs(devices=(12, 16), seeds=25, **arcs, **SLOW)
    first = next(iter(slow))
    if len({text for *_, text in pieces(first)}) > 1:
        slow.satisfy("no_loops")
    else:  # the same text three times on one link is no circle then
        slow.satisfy(NoLoops(key=lambda message: None), all_data_arrives)


@case(
    "ImprovedAodvNode",
    bonus=True,
    task="5",
    hint="what must a device know to answer for another one, and how does it say so?",
)
def test_others_may_answer(submission):
    """ImprovedAodvNode: who knows a route answers, and all data arrives as before."""
    submission.runs(devices=(2, 5, 10, 20), seeds=4, **SMALL).satisfy(
        "neighbors_only", all_data_arrives, the_run_ends
    )
    slow = submission.runs(types=("async",), devices=(20,), seeds=8, latency=(0, 0.5), **SMALL)
    answered = [somebody_else_answers(run) for run in slow]
    if not any(answered):
        raise Failed(
            "in 8 runs no device has answered a request in the place of the last device",
            hint="who knows a route to `last`, and when?",
        )


@case(
    "ImprovedAodvNode",
    bonus=True,
    task="5",
    needs=[test_others_may_answer],
    hint="how old is the route that is told, and how many hops is it from here?",
)
def test_answers_of_others_lead_in_no_circle(submission):
    """ImprovedAodvNode: no data goes around in a circle."""
    arcs = {"settings": {"probability_arc": 0.3}}
    submission.runs(devices=(12, 16), seeds=25, **arcs, **SLOW).satisfy("no_loops")
    few = {"settings": {"probability_arc": 0.2}}  # so that the ways are long, and differ much
    submission.runs(devices=(12,), seeds=50, **few, **VERY_SLOW).satisfy("no_loops")


REPAIRING = "RepairingAodvNode"


def one_goes_offline(devices, seed):
    """A scenario: a device stops while data is on its way, another one on every seed."""
    return {"crash": [{"device": seed % devices, "at": f"{0.3 + seed % 10 / 10:.1f}s"}]}


def senders(run):
    """The data that was sent, as pairs of receiver and data, each with whom it is from."""
    found = {}
    for event, message in run.messages(of="DataMessage"):
        found.setdefault((message.last, message.data), event.device)
    return found


def arrived(run):
    """The data that was sent, and that the receiver has saved."""
    return {(last, data) for last, data in senders(run) if data in run.devices[last].saved_data}


@case(
    REPAIRING,
    bonus=True,
    points=2,
    task="6",
    hint="who can notice that data has not arrived, and what must it forget before it asks again?",
)
def test_data_takes_another_way(submission):
    """RepairingAodvNode: a device goes offline, and all data that has another way arrives."""
    options = {"types": ("async",), "devices": (10, 12), "seeds": 20, "max_time": 40}
    options["settings"] = {"probability_arc": 0.4}  # so that there are other ways
    all_there = submission.runs(**options)
    one_offline = submission.runs(network=one_goes_offline, **options)
    for expected, run in zip(all_there, one_offline, strict=True):
        sent = senders(run)
        for last, data in sorted((arrived(expected) & sent.keys()) - arrived(run)):
            first = sent[last, data]
            crashed = {event.device for event in run.trace.of("crash")}
            if last in in_reach(run, first, crashed):
                lost = f"device {last} does not get “{data}” of device {first}, and there is a way"
                raise one_offline.blame(run, violation=run.wrong(lost, *run.trace.of("crash")))
