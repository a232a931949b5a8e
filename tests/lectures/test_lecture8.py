"""Lecture 8: record append in GFS, by passive replication; a shadow master and failover are extra.

The records are those that clients ask to append, the replicas those to which the master gave space.
How a primary tells the others is not judged: by record, by the whole chunk, one by one or at once.
No verdict depends on what is in the messages that a student has added.
"""

import re
from collections import Counter, defaultdict
from dataclasses import replace
from itertools import combinations, islice

from emulators.api.lectures import (
    ROUND,
    Liar,
    UsageError,
    about,
    attribute,
    frozen,
    index_of,
    required,
    seconds,
    table,
    words,
)
from emulators.api.suites import Adversary, CouldNotRun, Failed, NotYetImplemented, case, graded_run
from lectures.lecture08_gfs import original
from lectures.lecture08_gfs.properties import as_text, content, copy_at, in_one_line, wording

MASTER = 0
NO_RECORD = "no client asks for a record to be appended"
LONG = {"max_rounds": 1000, "max_time": 100, "max_messages": 20_000}  # for servers that stay
SOME = {"devices": (7, 10), **LONG}
MANY = {"devices": (20, 50), "seeds": 1, "mix": (), **LONG, "max_messages": 100_000}
OVERTAKING = {"types": ("async",), "latency": (0, 0.3), **LONG}
IMPATIENT = {"types": ("async",), "latency": (0, 1), **LONG}
SHORT = {"max_rounds": 200, "max_time": 20}
LOSSY = {"network": {"loss": 0.05}, **SHORT}


# -- what is seen of a run


def servers(run):
    """All chunk servers, with and without a chunk."""
    asked = {message.destination for _, message in run.messages(of="AllocateChunkReqMessage")}
    return asked | {
        index_of(device) for device in run.devices if attribute(device, "localchunks") is not None
    }


def asked(run, chunk=None):
    """What each client asks to append: the records in their order, with how often it asks."""
    found, others = {}, servers(run)
    for event, message in run.messages(of="RecordAppendReqMessage"):
        if event.device not in others and chunk in (None, required(message, "chunkhandle")):
            found.setdefault(event.device, Counter())[record_in(message)] += 1
    return found


def record_in(request):
    """The record that a client asks to append."""
    return str(required(request, "data")).strip()


def way_of(run, record, server=None):
    """The first request for a record, and the first message that brings it to a server."""
    requests = run.messages(of="RecordAppendReqMessage")
    asking = [event for event, request in requests if record_in(request) == record]
    arrivals = run.trace.of("receive")
    arriving = [event for event in arrivals if event.device == server and brings(event, record)]
    return asking[:1] + arriving[:1]


def brings(event, record):
    """Whether a record is legible in a message. This only selects the events for a report."""
    return any(isinstance(part, str) and record in part for part in event.envelope.carried())


def payload(event):
    """A value that is equal for two messages if they differ only in their addresses."""
    return event.envelope.cls.__name__, frozen(list(event.envelope.carried()))


def between_servers(run):
    """The events in which one chunk server sends a message to another, or receives it."""
    everybody = servers(run)
    return [
        event
        for event in run.trace.of("send", "receive")
        if event.envelope.sender != event.envelope.destination
        and {event.envelope.sender, event.envelope.destination} <= everybody
    ]


def arrivals(run, record):
    """The events in which a chunk server receives a record."""
    everybody, received = servers(run), run.trace.of("receive")
    return [event for event in received if event.device in everybody and brings(event, record)]


def unanswered(run, record):
    """The subjects of a record without an answer: who owes it, and the request for it."""
    way = arrivals(run, record)
    if not way:
        return [about.ignored(request) for request in way_of(run, record)]
    return [about.missing(way[0].device, "RecordAppendRspMessage"), about.ignored(way[0])]


def no_record(run):
    """The violation that no record is to be appended."""
    return run.wrong(NO_RECORD, about=about.missing(None, "RecordAppendReqMessage"))


def allocation(run):
    """The master's choice of the replicas, as subjects."""
    requests = run.messages(of="AllocateChunkReqMessage")
    chosen = [about.message(event, "chunkservers") for event, _ in requests]
    return chosen[-1:] or [about.missing(MASTER, "AllocateChunkReqMessage")]


def without_record(run, server, handle, record, reason):
    """The violation that a server does not have a record, with the way that the record took."""
    way = way_of(run, record, server)
    hint = ""
    if way[1:]:
        hint = f"it reached chunk server {server}: what happened to it there?"
    elif not any(event.envelope.destination == server for event in between_servers(run)):
        hint = f"it never reached chunk server {server}: who should have sent it there?"
    subjects = [*map(about.ignored, way[-1:]), copy_at(server, handle)]
    return run.wrong(reason, *way, *run.trace.of("crash"), hint=hint, at_end=True, about=subjects)


def answered(run):
    """How many answers but "fail" each client has received."""
    return Counter(
        event.device
        for event, message in run.messages("receive", of="RecordAppendRspMessage")
        if attribute(message, "result") != "fail"
    )


def failed(run):
    """The devices that have failed. Chunk servers among them are not judged."""
    found = {}
    if run.is_original:
        found = original.Failures(run.trace.of("send", "receive", "end")).reasons()
    found |= {event.device: "it has crashed" for event in run.trace.of("crash")}
    for server in found.keys() & servers(run) if found else ():
        run.exempt(server, found[server])
    return set(found)


def chunks(run, server):
    """The chunks of a server by their handles."""
    if run.is_original:
        return original.chunks_of(run.devices[server])
    return table(run.devices[server], "localchunks")


def replicas(run):
    """The chunk servers that were asked for space, and have not failed, by chunk."""
    found = {}
    for _, message in run.messages(of="AllocateChunkReqMessage"):
        found.setdefault(required(message, "chunkhandle"), {})[message.destination] = True
    gone = failed(run)
    return {handle: [one for one in places if one not in gone] for handle, places in found.items()}


def contents(run):
    """The records in the copy of each replica, in their order, after its server and its chunk."""
    known = sorted({record for some in asked(run).values() for record in some}, key=len)
    pattern = "|".join(map(re.escape, reversed(known)))
    for handle, places in replicas(run).items():
        for place in places:
            text = as_text(content(chunks(run, place).get(handle, "")))
            yield place, handle, re.findall(pattern, text) if pattern else []


class StaysUntilAllAreServed(Liar):
    """A client that tells no server to quit: others may still wait for their answers."""

    is_truthful = True

    def sends(self, message):
        """Return the message, unless it says to quit."""
        return [] if type(message).__name__ == "QuitMessage" else [message]


def runs(submission, *, devices, **options):
    """Runs of a submission with as many clients as the template has among so many devices."""
    more = more_servers(submission)
    options["devices"] = [size + more for size in devices]
    if submission.is_original:
        options = original.until_all_are_served(
            submission, 8 + more, StaysUntilAllAreServed, options
        )
    elif options.get("network") is not master_down:  # that needs clients which append for long
        sizes = (8,) if submission.algorithm == SHADOW else (6, 7)
        options["smaller"] = [
            {"devices": (size + more,), "seeds": 5, "settings": {"RECORDS_PER_CLIENT": records}}
            for records in (1, 2)
            for size in sizes
        ]
    return submission.runs(**options)


def more_servers(submission):
    """How many masters and chunk servers the file has beyond those of the template."""
    usual = {"NUMBER_OF_MASTERS": 1, "NUMBER_OF_CHUNKSERVERS": 4}
    return sum(max(0, submission.constant(name, number) - number) for name, number in usual.items())


# -- given: the master


def there_is_one_chunk(run):
    """The master asks several chunk servers for space, and tells every client the same chunk."""
    places = replicas(run)
    wanted = {
        (required(request, "filename"), required(request, "chunkindex"))
        for _, request in run.messages(of="File2ChunkReqMessage")
    }
    if not wanted:
        reason = "no client asks the master for a chunk"
        return run.wrong(reason, about=about.missing(None, "File2ChunkReqMessage"))
    if not 0 < len(places) <= len(wanted):
        reason = (
            f"the chunk servers are asked to allocate {len(places)} chunks instead of {len(wanted)}"
        )
        return run.wrong(reason, about=allocation(run))
    for planned in places.values():
        if len(planned) < 2:
            reason = (
                f"only {words.devices(planned)} gets the chunk: a single copy is not replication"
            )
            return run.wrong(reason, about=allocation(run))
    told = {
        event.device: (event, required(message, "locations"))
        for event, message in run.messages("receive", of="File2ChunkRspMessage")
    }
    for event, _ in run.messages(of="File2ChunkReqMessage"):
        answer, there = told.get(event.device, (None, None))
        if there is None:
            reason = f"client {event.device} asks for the chunk, but the master does not answer"
            subjects = about.missing(MASTER, "File2ChunkRspMessage"), about.ignored(event)
            return run.wrong(reason, event, at_end=True, about=subjects)
        if {*there} - failed(run) not in map(set, places.values()):
            reason = f"client {event.device} is told {there}, which are not the replicas of a chunk"
            return run.wrong(reason, about=about.message(answer, "locations"))
    return None


@case(
    "GfsNetwork",
    given=True,
    parts=("do_allocate_request",),
    hint="follow a File2ChunkReqMessage through the master",
)
def test_clients_find_their_chunk(submission):
    """The master creates one chunk, on several servers, and tells all clients where it is."""
    runs(submission, **SOME, seeds=2).satisfy(there_is_one_chunk)


# -- task 4: passive replication


def everyone_is_answered(run):
    """Every client hears of each of its records that it is stored."""
    records, answers = asked(run), answered(run)
    if not records:
        return no_record(run)
    for client, own in records.items():
        if answers[client] < len(own):
            return run.wrong(
                f"client {client} has {answers[client]} answers when the run ends; it "
                f"asked for {', '.join(map(in_one_line, own))}",
                *way_of(run, list(own)[answers[client]]),
                *run.trace.of("crash"),
                at_end=True,
                about=unanswered(run, list(own)[answers[client]]),
            )
    return None


@case("GfsNetwork", task="4", hint="who answers the client, and what must happen first?")
def test_every_record_is_answered(submission):
    """Every client receives an ok for each of its records."""
    runs(submission, **SOME, seeds=3).satisfy(everyone_is_answered)


class UnforeseenRecords(Liar):
    """A client whose records nobody can compute: [5.1] becomes, for example, [5.3741]."""

    is_truthful = True

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.digits = str(100 + self.choices.below(900))

    def sends(self, message):
        """Return the message; in a request, the last number of the record gets more digits."""
        is_request = any(
            base.__name__ == "RecordAppendReqMessage" for base in type(message).__mro__
        )
        if is_request and isinstance(getattr(message, "data", None), str):
            message.data = re.sub(r"\d+\D*$", lambda end: self.digits + end[0], message.data)
        return [message]


def is_like_a_record(run, text):
    """Whether a text has one of the clients' records in it, but for the numbers."""
    records = {record for own in asked(run).values() for record in own}
    return any(wording(in_one_line(record)) in wording(text) for record in records)


def copies_hold_what_was_sent(run):
    """The chunk has several copies, and they hold the records that the clients have sent."""
    if violation := single_copy(run):
        return violation
    for place, handle, records in contents(run):
        text = in_one_line(as_text(content(chunks(run, place).get(handle, ""))))
        if text and not records and is_like_a_record(run, text):
            return run.wrong(
                f"chunk server {place} holds {text[:24]!r}, which no client has sent",
                hint="a record is whatever a client puts into the data of its request",
                about=copy_at(place, handle),
            )
    return None


def require_real_copies(submission):
    """Demand that records are replicated, rather than computed from the indices of the clients."""
    first_client = 5 + more_servers(submission)

    def unforeseen(devices, seed):
        clients = range(first_client, devices)
        return {"byzantine": [{"device": client, "class": UnforeseenRecords} for client in clients]}

    # A client that looks for its record in the answer may wait in vain or raise an exception,
    # so the run is cut short and only one check counts.
    brief = {"types": ("sync",), "seeds": 1, "max_rounds": 30}
    single = runs(replace(submission, seeds=1), devices=(7,), network=unforeseen, **brief)
    try:
        run = graded_run(single.configs[0], [copies_hold_what_was_sent])
    except UsageError:  # the other runs of the case say why the file cannot be loaded
        return
    for violation in run.violations:
        if violation.property == copies_hold_what_was_sent.__name__:
            raise single.blame(run, "the grader has changed the clients' records", violation)


def single_copy(run):
    """The violation if a chunk has only one replica."""
    if all(len(left) != 1 for left in replicas(run).values()):
        return None
    cause = "the others have failed" if failed(run) else "the master asks for no more"
    return run.wrong(
        f"there is only one copy: {cause}",
        hint="a single copy is not replication",
        about=allocation(run),
    )


def every_replica_has_all(run):
    """Every replica has every record, once unless its client has asked twice."""
    places = replicas(run)
    if not asked(run):
        return run.nothing_to_judge(NO_RECORD)
    if not any(places.values()):
        return run.nothing_to_judge("there are no replicas, or all of them have failed")
    if violation := single_copy(run):
        return violation
    for first, second in combinations(sorted(set().union(*places.values())), 2):
        if chunks(run, first) is chunks(run, second):
            return run.wrong(
                f"chunk servers {first} and {second} share one localchunks, so there is no "
                "second copy",
                hint="rule 7: each chunk server must create its own in __init__",
                about=about.value(second, "localchunks"),
            )
    for place, handle, found in contents(run):
        there, records = Counter(found), asked(run, handle)
        for record, times in sum(records.values(), Counter()).items():
            clients = [client for client, own in records.items() if record in own]
            what = in_one_line(record)
            if not there[record]:
                reason = f"chunk server {place} does not have {what} of client {clients[0]}"
                return without_record(run, place, handle, record, reason)
            if not len(clients) <= there[record] <= times:
                who = f"{len(clients)} clients have" if clients[1:] else f"client {clients[0]} has"
                has = f"chunk server {place} has {what} {there[record]} times"
                way = way_of(run, record, place)
                came = [about.ignored(one) for one in arrivals(run, record) if one.device == place]
                reason, subjects = f"{has}; {who} asked {times} times", [copy_at(place, handle)]
                return run.wrong(reason, *way, at_end=True, about=subjects + came[-2:])
    return None


def records_are_appended(run):
    """A record stands behind all that were stored before its client asked for it."""
    before, waiting, answers, stored = {}, defaultdict(list), Counter(), set()
    for event in run.trace:
        client = event.device
        if event.kind == "send" and event.envelope.is_a("RecordAppendReqMessage"):
            record = str(event.envelope.field("data")).strip()
            if record in before:
                return run.nothing_to_judge(
                    "a record was requested twice, so either position is correct"
                )
            before[record] = set(stored)
            waiting[client].append(record)
        elif event.kind == "receive" and event.envelope.is_a("RecordAppendRspMessage"):
            answers[client] += 1
            if answers[client] == len(waiting[client]):
                stored.update(waiting[client])
    for place, handle, found in contents(run):
        for number, record in enumerate(found, start=1):
            for late in found[number:]:
                if late in before[record]:
                    first, then = in_one_line(record), in_one_line(late)
                    return run.wrong(
                        f"chunk server {place} has {first} before {then}, "
                        f"which was stored when {first} was asked for",
                        *way_of(run, late, place),
                        *way_of(run, record, place),
                        hint="an appended record goes after all existing records",
                        about=copy_at(place, handle),
                        at_end=True,
                    )
    return None if stored else run.nothing_to_judge("no client is answered")


def clients_compete(run):
    """Two clients wait for an append to the same chunk, so that the primary has to order them."""
    if run.is_original:  # that course does not say when the clients append
        return None
    waiting = {}  # client -> chunk
    chunk_servers = servers(run)
    for event in run.trace.of("send", "receive"):
        if event.device in chunk_servers:
            continue
        if event.kind == "receive" and event.envelope.is_a("RecordAppendRspMessage"):
            waiting.pop(event.device, None)
        elif event.kind == "send" and event.envelope.is_a("RecordAppendReqMessage"):
            waiting[event.device] = event.envelope.required("chunkhandle")
            if len(set(waiting.values())) < len(waiting):
                return None
    return run.nothing_to_judge("no two clients append to the same chunk at the same time")


@case(
    "GfsNetwork",
    points=2,
    task="4",
    hint="who tells the replicas about a record, and where do they append it?",
)
def test_all_replicas_have_all_records(submission):
    """All replicas end up with all records, and with none more often than it was requested."""
    runs(submission, **SOME, seeds=3).satisfy(every_replica_has_all)
    backlog = runs(submission, devices=(6,), seeds=1, mix=("long_backlog",), **LONG)
    backlog.satisfy(every_replica_has_all)
    require_real_copies(submission)


@case(
    "GfsNetwork",
    points=3,
    task="4",
    after=[test_all_replicas_have_all_records],
    hint="two records are in transit to a replica: which one comes first, and how does the "
    "replica know?",
)
def test_all_replicas_have_the_same_order(submission):
    """All replicas have the same records, in the primary's order."""
    try:
        runs(submission, **SOME, seeds=3).satisfy("same_records", records_are_appended)
        overtaking = runs(submission, devices=(10,), seeds=5, **OVERTAKING)
        overtaking.satisfy("same_records", clients_compete, each=True)
    except CouldNotRun:  # copies without a record are in no order: say which one they lack
        runs(submission, **SOME, seeds=1).satisfy(every_replica_has_all)
        raise
    require_real_copies(submission)


@case(
    "GfsNetwork",
    points=3,
    task="4",
    after=[test_every_record_is_answered, test_all_replicas_have_all_records],
    hint="what must the primary have heard, and from whom, before it answers?",
)
def test_ok_means_stored_everywhere(submission):
    """A client is told ok when all replicas have its record, and not before."""
    runs(submission, **SOME, seeds=3).satisfy("acknowledged_stored", who_is_left_has_all, each=True)
    runs(submission, devices=(10,), seeds=5, **OVERTAKING).satisfy("acknowledged_stored")
    require_real_copies(submission)


class IsolatesAReplica(Adversary):
    """From the first request after an answer on, only the master reaches the last replica."""

    replica = None
    has_answered = is_isolated = False

    def on_send(self, event):
        """Choose the replica and the moment, or lose a message to that replica."""
        message = event.envelope
        if message.is_a("AllocateChunkReqMessage"):
            self.replica = message.destination
        elif message.is_a("RecordAppendRspMessage"):
            self.has_answered = True
        elif message.is_a("RecordAppendReqMessage") and self.has_answered:
            self.is_isolated = True
        is_for_replica = message.destination == self.replica
        if self.is_isolated and is_for_replica and event.device not in (MASTER, self.replica):
            self.lose(event)


class LosesConfirmations(Adversary):
    """Whenever the copy of a replica has changed, its next message to the primary is lost."""

    def begin(self):
        """No chunk is there yet."""
        self.places, self.copies = [], {}

    def on_send(self, event):
        """Note the replicas, or lose a message."""
        if event.envelope.is_a("AllocateChunkReqMessage"):
            self.places = list(event.envelope.field("chunkservers") or ())
        elif event.device in self.places[1:] and event.envelope.destination == self.places[0]:
            copy = repr(attribute(self.run.device_at(event.device), "localchunks"))
            if self.copies.get(event.device) != copy:
                self.copies[event.device] = copy
                self.lose(event)


def ignored_repetition(run, replica):
    """The last confirmation of a replica, and a repetition of its cause that gets no reply.

    The cause is whatever the replica received last before it confirmed. If that were several
    messages, all of them must have come again.
    """
    events = [event for event in between_servers(run) if event.device == replica]
    sends = [position for position, event in enumerate(events) if event.kind == "send"]
    if not sends:
        return []
    received = [event for event in events[: sends[-1]] if event.kind == "receive"]
    causes = [event for event in received if event.time == received[-1].time]
    later = events[sends[-1] + 1 :]
    in_time = run.statistics.time - 5 * ROUND  # a reply need not be sent at once
    repeated = {payload(event): event for event in reversed(later) if event.time < in_time}
    if not causes or any(payload(cause) not in repeated for cause in causes):
        return []
    return [causes[-1], events[sends[-1]], repeated[payload(causes[-1])]]


def what_comes_again_is_confirmed_again(run):
    """No client asks in vain because a replica says nothing when a record comes again."""
    answers = answered(run)
    primaries = {request.destination for _, request in run.messages(of="RecordAppendReqMessage")}
    for client, own in asked(run).items():
        unanswered_records = list(own)[answers[client] :]
        if not any(own[record] > 1 for record in unanswered_records):
            continue
        for replica in sorted(servers(run) - primaries):
            if events := ignored_repetition(run, replica):
                return run.wrong(
                    f"client {client} is not answered: a message is resent to chunk server "
                    f"{replica}, which does not acknowledge it again",
                    *events,
                    hint="rule 8: the first acknowledgment was lost, so the primary needs another",
                    about=about.ignored(events[-1]),
                    at_end=True,
                )
    return None


@case(
    "GfsNetwork",
    task="4",
    after=[test_ok_means_stored_everywhere],
    hint="a silent replica may still be alive, and may not have the record",
)
def test_ok_means_stored_though_messages_are_lost(submission):
    """Even if messages are lost, every acknowledged record is on all replicas."""
    require_real_copies(submission)
    if submission.is_original:
        original.keeps_promises_if_it_makes_any(runs(submission, devices=(9,), seeds=5, **LOSSY))
        return
    isolated = runs(submission, devices=(9,), seeds=1, adversary=IsolatesAReplica, mix=(), **SHORT)
    isolated.satisfy("acknowledged_stored")
    runs(submission, devices=(6,), seeds=1, adversary=LosesConfirmations, mix=(), **SHORT).satisfy(
        what_comes_again_is_confirmed_again
    )
    faults = {"faults": ("loss", "delay"), "longest_delay": 1}
    attacked = submission.stress(runs=12, devices=(9 + more_servers(submission),), **faults)
    attacked.satisfy("acknowledged_stored")


# -- task 5: many clients


@case(
    "GfsNetwork",
    points=2,
    task="5",
    after=[
        test_all_replicas_have_the_same_order,
        test_every_record_is_answered,
        test_all_replicas_have_all_records,
    ],
    hint="several records are in progress at the same time: what do you remember about each?",
)
def test_many_clients_append_at_the_same_time(submission):
    """Even with 45 clients, all records are on all replicas, in the same order."""
    runs(submission, **MANY).satisfy(
        "same_records", everyone_is_answered, every_replica_has_all, clients_compete, each=True
    )
    require_real_copies(submission)


class LosesAnswers(Liar):
    """The first answer to each client is lost."""

    is_truthful = True
    answered: frozenset = frozenset()

    def sends(self, message):
        """Return the message, unless it is the first answer to a client."""
        kinds = {base.__name__ for base in type(message).__mro__}
        if "RecordAppendRspMessage" not in kinds or message.destination in self.answered:
            return [message]
        self.answered |= {message.destination}
        return []


def first_answers_are_lost(devices, seed):
    """A scenario: whoever answers, the first answer does not come."""
    return {"byzantine": [{"device": one, "class": LosesAnswers} for one in range(devices)]}


def who_asks_again_is_answered(run):
    """A client that hears nothing, and asks again, is answered."""
    if failed(run) & servers(run):
        return run.nothing_to_judge("a chunk server fails, so the first answer may be a late one")
    moments = {(event.device, event.time) for event, _ in run.messages(of="RecordAppendReqMessage")}
    attempts = Counter(client for client, _ in moments)  # one may go to all replicas
    is_repeated = False
    for client, own in asked(run).items():
        record, times = own.most_common(1)[0]
        if min(times, attempts[client]) > 1:
            is_repeated = True
            if not answered(run)[client]:
                requests = run.messages(of="RecordAppendReqMessage")
                twice = [event for event, _ in requests if event.device == client][:2]
                return run.wrong(
                    f"client {client} asks {times} times for {in_one_line(record)}, "
                    "and is not answered again",
                    *twice,
                    about=about.ignored(twice[-1]),
                    hint="rule 8: the first reply was lost, so the retry needs a reply too",
                    at_end=True,
                )
    # A primary may also repeat its answer before the client has to ask again.
    if is_repeated or everyone_is_answered(run) is None:
        return None
    return run.nothing_to_judge("no client asks again")


@case(
    "GfsNetwork",
    task="5",
    after=[test_all_replicas_have_the_same_order, test_ok_means_stored_everywhere],
    hint="a client retries while its first request is still in progress: is that one record or "
    "two?",
)
def test_impatient_clients_do_no_harm(submission):
    """When clients time out and retry, records are still stored in order, at least once."""
    runs(submission, devices=(9,), seeds=6, **IMPATIENT).satisfy(
        "same_records", "acknowledged_stored", each=True
    )
    retrying = runs(submission, devices=(7,), seeds=3, network=first_answers_are_lost, **LONG)
    retrying.satisfy(who_asks_again_is_answered, "same_records", each=not submission.is_original)
    require_real_copies(submission)


# -- bonus: a shadow master

SHADOW = "GfsShadowNetwork"
DOWN = 3.5  # virtual seconds: the chunk is there for long, and clients still append
SLOW = {"latency": "2r:4r"}


def master_down(devices, seed):
    """A slow network in which the master crashes while the clients append."""
    return {**SLOW, "crash": [{"device": MASTER, "at": f"{DOWN}s"}]}


WITHOUT_MASTER = {"network": master_down, "max_rounds": 300, "max_time": 30}


def shadow_answers(run, client):
    """The events in which a shadow tells a client the places of a chunk."""
    return [
        event
        for event, message in run.messages("receive", of="File2ChunkRspMessage")
        if event.device == client and message.source != MASTER and required(message, "locations")
    ]


def readings(run, client):
    """What replicas reply to a client that has asked a shadow, and has stored its records."""
    located = shadow_answers(run, client)
    if not located:
        return []
    places = located[0].envelope.required("locations")
    own = [event for event in run.trace.of("send", "receive") if event.device == client]
    answers = [event for event in own if event.envelope.is_a("RecordAppendRspMessage")]
    oks = [event.time for event in answers if event.envelope.field("result") != "fail"]
    last_ok = max(oks[: len(asked(run)[client])], default=0)
    replies = []
    has_asked = False
    for event in own[own.index(located[0]) :]:
        message = event.envelope
        if message.is_a("RecordAppendReqMessage", "RecordAppendRspMessage"):
            continue
        if message.destination in places:
            has_asked = True
        elif has_asked and message.sender in places and event.time >= last_ok:
            replies.append(event)
    return replies


def clients_read(run):
    """Every client gets the places of the chunk from a shadow, and then reads from a replica."""
    if not asked(run):
        return no_record(run)
    for client in asked(run):
        located = shadow_answers(run, client)
        if not located:
            reason = f"no shadow has told client {client} where the chunk is"
            return run.wrong(reason, about=last_question(run, client))
        first = located[0]
        places = first.envelope.required("locations")
        if set(places) not in map(set, replicas(run).values()):
            reason = f"a shadow tells client {client} that the chunk is on {places}"
            return run.wrong(reason, first, about=about.message(first, "locations"))
        if not readings(run, client):
            reason = f"client {client} stored its records, but has not read them from a replica"
            subjects = about.ignored(first), about.device(client)
            return run.wrong(reason, first, at_end=True, about=subjects)
    return None


def require_reading(submission, **options):
    """Demand that the clients read, and that what they get depends on what the chunk holds."""
    replies = {}

    def note_replies(run):
        for client in asked(run):
            for event in readings(run, client):
                replies[payload(event)] = run, event

    for size in (8, 10):
        reading = runs(submission, devices=(size,), seeds=2, **options)
        replace(reading, always=(note_replies,)).satisfy(clients_read)
    if len(replies) == 1:
        ((run, reply),) = replies.values()
        reason = "every client that reads gets the same reply, whatever the chunk holds"
        violation = run.wrong(reason, reply, about=about.message(reply))
        raise reading.blame(run, "as in all others", violation)


def last_question(run, client):
    """The last question of a client for the chunk: a shadow's answer, or why it asks the master."""
    questions = run.messages(of="File2ChunkReqMessage")
    own = [event for event, _ in questions if event.device == client]
    to_shadows = [about.ignored(event) for event in own if event.envelope.destination != MASTER]
    to_master = [about.message(event, "destination") for event in own]
    return to_shadows[-1:] or [*to_master[-1:], about.device(client)]


def only_the_master_creates(run):
    """Only the first master asks chunk servers for space."""
    for event, _ in run.messages(of="AllocateChunkReqMessage"):
        if event.device != MASTER:
            reason = f"device {event.device} creates a chunk, which only the first master may do"
            return run.wrong(reason, event, about=about.message(event))
    if any(shadow_answers(run, client) for client in asked(run)):
        return None
    return run.nothing_to_judge("no shadow tells a client where a chunk is")


def there_is_a_shadow(run):
    """One device is neither the first master, nor a chunk server, nor a client."""
    others = {*range(run.config.devices)} - {MASTER, *servers(run), *asked(run)}
    reason = "there is no shadow: every device but the master is a chunk server or a client"
    # A file that is based on an earlier template assigns the roles in `__new__`.
    subjects = about.call(None, "create_device"), about.call(None, "__new__")
    return None if others else run.wrong(reason, about=subjects)


@case(SHADOW, bonus=True, task="6", hint="does every device have the correct role for its index?")
def test_records_are_stored_as_before(submission):
    """Adding a shadow master does not change how records are stored."""
    runs(submission, devices=(8, 10), seeds=2, **LONG).satisfy(
        "same_records", "acknowledged_stored", everyone_is_answered, there_is_a_shadow, each=True
    )


@case(
    SHADOW,
    bonus=True,
    points=2,
    task="6",
    after=[test_records_are_stored_as_before],
    hint="how does the shadow learn what the master knows, and what do clients ask a replica?",
)
def test_clients_read_with_the_help_of_the_shadow(submission):
    """The clients find the file with the help of the shadow, and read it."""
    require_reading(submission, **LONG)


@case(
    SHADOW,
    bonus=True,
    points=2,
    task="6",
    after=[test_clients_read_with_the_help_of_the_shadow],
    hint="whom does the shadow ask, and whom do the clients?",
)
def test_clients_read_while_the_master_is_down(submission):
    """When the master has failed, clients still find the file, and read it."""
    require_reading(submission, **WITHOUT_MASTER)


@case(
    SHADOW,
    bonus=True,
    task="6",
    after=[test_clients_read_while_the_master_is_down],
    hint="a client asks the shadow for a chunk that does not exist, or does not exist yet",
)
def test_the_shadow_is_read_only(submission):
    """The shadow creates no chunk when the clients ask it."""
    runs(submission, devices=(8, 10), seeds=1, **LONG).satisfy(only_the_master_creates)
    runs(submission, devices=(8,), seeds=1, **WITHOUT_MASTER).satisfy(only_the_master_creates)


# -- bonus: a chunk server fails

FAILOVER = "GfsFailoverNetwork"


def one_fails(devices, seed):
    """A scenario: a chunk server fails while the clients append, another one on every seed."""
    return {"crash": [{"device": 1 + seed % 4, "at": f"{0.3 + seed % 9 / 10:.1f}s"}]}


def who_is_left_has_all(run):
    """Every replica that has not failed has all records for which a client was told ok."""
    answers, copies = answered(run), list(contents(run))
    for place, handle, found in copies:
        for client, own in asked(run, handle).items():
            for record in list(own)[: answers[client]]:
                if record not in found:
                    reason = (
                        f"chunk server {place} does not have {in_one_line(record)}, which "
                        f"client {client} was told had been stored"
                    )
                    return without_record(run, place, handle, record, reason)
    if not answers:
        return run.nothing_to_judge("no client is answered")
    return (
        None
        if copies
        else run.nothing_to_judge("there are no replicas, or all of them have failed")
    )


def serves(submission, *checks, seeds, devices=(7, 9), **options):
    """Demand that all clients are served, and that the replicas which are left have all."""
    if submission.constant("ATTEMPTS", 0):
        options["settings"] = {"ATTEMPTS": 20}  # a master may take its time before it is sure
    some = runs(submission, devices=devices, seeds=seeds, **options, **LONG)
    some.satisfy(everyone_is_answered, who_is_left_has_all, *checks, each=True)


def serves_without_a_replica(submission):
    """Demand that of one run in which a replica fails just as the first record is sent."""
    once, options = replace(submission, seeds=1), {"types": ("sync",), "devices": (7,), "seeds": 1}
    run = next(iter(runs(once, **options, **LONG)))
    places = [place for some in replicas(run).values() for place in some]
    for event, _ in islice(run.messages(of="RecordAppendReqMessage"), 1 if places else 0):
        crash = {"device": places[-1], "at": f"{seconds(event.time):.1f}s"}
        serves(once, network={"crash": [crash]}, **options)


@case(
    FAILOVER,
    bonus=True,
    points=3,
    task="7",
    hint="who notices that a chunk server is silent, and who needs to know which servers are left?",
)
def test_clients_are_served_though_a_chunk_server_fails(submission):
    """GfsFailoverNetwork: a chunk server fails, and the others store what clients append."""
    own = submission.or_improved("GfsNetwork")
    if own is not submission:
        own = replace(own, evidence=False)
    try:
        serves_without_a_replica(own)
        serves(own, "same_records", "acknowledged_stored", seeds=1)
        serves(own, seeds=12, network=one_fails)
    except (Failed, CouldNotRun) as verdict:
        if own is submission:
            raise
        raise NotYetImplemented(
            f"{own.file.name} has no class {FAILOVER}; "
            f"with GfsNetwork in its place, {verdict.happened}"
        ) from None
