"""Lecture 8: record append in GFS, by passive replication; a shadow master and failover are extra.

The records are those that clients ask to append, the replicas those to which the master gave space.
How a primary tells the others is not judged: by record, by the whole chunk, one by one or at once.
"""

import re
from collections import Counter, defaultdict
from itertools import combinations

from emulators.check.describe_violations import devices as named
from emulators.check.property import attribute, carried, field, is_a
from emulators.grading import case
from emulators.grading.verdict import Failed
from emulators.network.byzantine import Liar
from lectures.lecture08_gfs.properties import (
    Acknowledged,
    chunks,
    content,
    in_one_line,
    is_heartbeat,
    silent_servers,
    wording,
)

MASTER = 0
LONG = {"max_rounds": 1000, "max_time": 100, "max_messages": 20_000}  # for servers that stay
ENOUGH = 400  # rounds, where nobody tells the servers to quit
SOME = {"devices": (7, 10), **LONG}
MANY = {"devices": (20, 50), "seeds": 2, **LONG, "max_messages": 100_000}
OVERTAKING = {"types": ("async",), "latency": (0, 0.3), **LONG}
IMPATIENT = {"types": ("async",), "latency": (0, 1), **LONG}
LOSSY = {"network": {"loss": 0.05}, "max_rounds": 200, "max_time": 20}


# -- what is seen of a run


def servers(run):
    """All chunk servers, with and without a chunk."""
    asked = {message.destination for _, message in run.messages(of="AllocateChunkReqMessage")}
    return asked | {one._id for one in run.devices if attribute(one, "localchunks") is not None}


def asked(run, chunk=None):
    """What each client asks to append: the records in their order, with how often it asks."""
    found, others = {}, servers(run)
    for event, message in run.messages(of="RecordAppendReqMessage"):
        if event.device not in others and chunk in (None, message.chunkhandle):
            found.setdefault(event.device, Counter())[str(message.data).strip()] += 1
    return found


def answered(run):
    """How many answers but "fail" each client has received."""
    return Counter(
        event.device
        for event, message in run.messages("receive", of="RecordAppendRspMessage")
        if attribute(message, "result") != "fail"
    )


def failed(run):
    """The devices that crashed, fell silent, or returned though nobody had told them to quit."""
    quits = {event.device for event, _ in run.messages("receive", of="QuitMessage")}
    returned = {event.device for event in run.trace.of("end")}
    heartbeats = {}
    for event in filter(is_heartbeat, run.trace.of("send")):
        heartbeats.setdefault(event.device, []).append(event.time)
    silent = silent_servers(heartbeats, max((one[-1] for one in heartbeats.values()), default=0))
    return {event.device for event in run.trace.of("crash")} | silent | returned - quits


def replicas(run):
    """The chunk servers that were asked for space, and have not failed, by chunk."""
    found = {}
    for _, message in run.messages(of="AllocateChunkReqMessage"):
        found.setdefault(message.chunkhandle, {})[message.destination] = True
    gone = failed(run)
    return {handle: [one for one in places if one not in gone] for handle, places in found.items()}


def contents(run):
    """The records in the copy of each replica, in their order, after its server and its chunk."""
    known = sorted({record for some in asked(run).values() for record in some}, key=len)
    pattern = "|".join(map(re.escape, reversed(known)))
    for handle, places in replicas(run).items():
        for place in places:
            chunk = content(chunks(run.devices[place]).get(handle, ""))
            text = chunk if isinstance(chunk, str) else "\n".join(chunk)
            yield place, handle, re.findall(pattern, text) if pattern else []


# -- clients that end the run


class StaysUntilAllAreServed(Liar):
    """A client that tells no server to quit: others may still wait for their answers."""

    def sends(self, message):
        """Return the message, unless it says to quit."""
        return [] if type(message).__name__ == "QuitMessage" else [message]


def runs(submission, *, network=None, **options):
    """Runs of a submission in which servers stay until all clients are served.

    The client of the first generation tells every server to quit as soon as it is answered itself.
    """
    more = more_servers(submission)
    options["devices"] = [size + more for size in options["devices"]]
    first = first_hasty_client(submission, 8 + more)
    if first is None:
        return submission.runs(network=network, **options)

    def staying(devices, seed):
        clients = range(first, devices)
        stay = [{"device": one, "class": StaysUntilAllAreServed} for one in clients]
        given = network(devices, seed) if callable(network) else network or {}
        others = [one for one in given.get("byzantine", ()) if one["device"] not in clients]
        return {**given, "byzantine": others + stay}

    options |= {"max_rounds": ENOUGH, "max_time": ENOUGH / 10}
    return submission.runs(network=staying, **options)


def more_servers(submission):
    """How many masters and chunk servers the file has beyond those of the template."""
    usual = {"NUMBER_OF_MASTERS": 1, "NUMBER_OF_CHUNKSERVERS": 4}
    return sum(max(0, submission.constant(name, number) - number) for name, number in usual.items())


def first_hasty_client(submission, size):
    """The first of all clients, where one of several tells a chunk server to quit: or None."""
    try:
        run = next(iter(submission.runs(types=("async",), devices=(size,), seeds=1, **LONG)))
    except Failed:  # the case says so, if it is about that
        return None
    is_hasty = any(
        event.device in asked(run) and message.destination in servers(run)
        for event, message in run.messages(of="QuitMessage")
    )
    return min(asked(run)) if is_hasty else None


# -- given: the master


def there_is_one_chunk(run):
    """The master asks several chunk servers for space, and tells every client the same chunk."""
    places = replicas(run)
    wanted = {(one.filename, one.chunkindex) for _, one in run.messages(of="File2ChunkReqMessage")}
    if not 0 < len(places) <= len(wanted):
        return f"chunk servers are asked for space for {len(places)} chunks, not for {len(wanted)}"
    for planned in places.values():
        if len(planned) < 2:
            return f"only {named(planned)} gets the chunk: one copy is no replica"
    told = {
        event.device: message.locations
        for event, message in run.messages("receive", of="File2ChunkRspMessage")
    }
    for event, _ in run.messages(of="File2ChunkReqMessage"):
        there = told.get(event.device)
        if there is None:
            return f"client {event.device} asks for the chunk, and the master does not answer"
        if {*there} - failed(run) not in map(set, places.values()):
            return f"client {event.device} is told {there}"
    return None


@case(
    "GfsNetwork",
    given=True,
    parts=("do_allocate_request",),
    hint="follow a File2ChunkReqMessage through the master",
)
def test_clients_find_their_chunk(submission):
    """The master creates one chunk, on several servers, and tells all clients where it is."""
    runs(submission, **SOME, seeds=3).satisfy(there_is_one_chunk)


# -- task 4: passive replication


def everyone_is_answered(run):
    """Every client hears of each of its records that it is stored."""
    records, answers = asked(run), answered(run)
    if not records:
        return "no client asks for a record to be appended"
    for client, own in records.items():
        if answers[client] < len(own):
            return (
                f"client {client} has {answers[client]} answers when the run ends; "
                f"it has asked for {', '.join(map(in_one_line, own))}"
            )
    return None


@case("GfsNetwork", task="4", hint="who answers the client, and what must have happened before?")
def test_every_record_is_answered(submission):
    """Every client is told of each of its records that it is stored."""
    runs(submission, **SOME, seeds=5).satisfy(everyone_is_answered)


def every_replica_has_all(run):
    """Every replica has every record, once unless its client has asked twice."""
    if any(len(places) < 2 for places in replicas(run).values()):
        return "there is one copy only: the master gives the chunk to one chunk server"
    for one, other in combinations(sorted(set().union(*replicas(run).values())), 2):
        memory = attribute(run.devices[one], "localchunks")
        if memory is not None and memory is attribute(run.devices[other], "localchunks"):
            return f"chunk servers {one} and {other} share one localchunks: that is no second copy"
    for place, handle, found in contents(run):
        there, records = Counter(found), asked(run, handle)
        for record, times in sum(records.values(), Counter()).items():
            clients = [client for client, own in records.items() if record in own]
            what = in_one_line(record)
            if not there[record]:
                return f"chunk server {place} does not have {what} of client {clients[0]}"
            if not len(clients) <= there[record] <= times:
                who = f"{len(clients)} clients have" if clients[1:] else f"client {clients[0]} has"
                has = f"chunk server {place} has {what} {there[record]} times"
                return f"{has}; {who} asked {times} times"
    return None


def records_are_appended(run):
    """A record stands behind all that were stored before its client asked for it."""
    before, waiting, answers, stored = {}, defaultdict(list), Counter(), set()
    for event in run.trace:
        client = event.device
        if event.kind == "send" and is_a(event.subject, "RecordAppendReqMessage"):
            record = str(field(event.subject, "data")).strip()
            if record in before:
                return None  # it was asked for twice, and either place is right
            before[record] = set(stored)
            waiting[client].append(record)
        elif event.kind == "receive" and is_a(event.subject, "RecordAppendRspMessage"):
            answers[client] += 1
            if answers[client] == len(waiting[client]):
                stored.update(waiting[client])
    for place, _, found in contents(run):
        for number, record in enumerate(found, start=1):
            for late in found[number:]:
                if late in before[record]:
                    first, then = in_one_line(record), in_one_line(late)
                    return (
                        f"chunk server {place} has {first} before {then}, "
                        f"which was stored when {first} was asked for"
                    )
    return None


def acknowledged_stored(submission):
    """That property, for a file's own ok: the only answer that clients get where all goes well."""
    run = next(iter(runs(submission, types=("sync",), devices=(7,), seeds=1, **LONG)))
    answers = {
        wording(attribute(message, "result"))
        for _, message in run.messages(of="RecordAppendRspMessage")
        if message.destination in asked(run)
    }
    goes_well = len(answers) == 1 and not every_replica_has_all(run)
    return Acknowledged(also_ok=[*answers] if goes_well else [])


def something_is_stored(run):
    """The records of the clients are on the replicas."""
    return None if any(found for *_, found in contents(run)) else "no replica has any record"


@case(
    "GfsNetwork",
    points=2,
    task="4",
    hint="who tells the replicas of a record, and where do they append it?",
)
def test_all_replicas_have_all_records(submission):
    """In the end all replicas have all records, and none of them twice."""
    runs(submission, **SOME, seeds=5).satisfy(every_replica_has_all)


@case(
    "GfsNetwork",
    points=3,
    task="4",
    hint="two records are on their way to a replica: which one comes first, and how does it know?",
)
def test_all_replicas_have_the_same_order(submission):
    """All replicas have the records in the same order, that of the primary."""
    stored = []
    runs(submission, **SOME, seeds=8).satisfy(
        "same_records",
        records_are_appended,
        lambda run: stored.extend(found for *_, found in contents(run)),
    )
    if not any(stored):  # by no server in any run: copies without a record are in no order
        runs(submission, **SOME, seeds=1).satisfy(something_is_stored)
    runs(submission, devices=(10,), seeds=5, **OVERTAKING).satisfy("same_records")


@case(
    "GfsNetwork",
    points=3,
    task="4",
    needs=[test_every_record_is_answered],
    hint="what must the primary have heard, and from whom, before it answers?",
)
def test_ok_means_stored_everywhere(submission):
    """A client is told ok when all replicas have its record, and not before."""
    stored = acknowledged_stored(submission)
    runs(submission, **SOME, seeds=5).satisfy(stored, who_is_left_has_all)
    runs(submission, devices=(10,), seeds=5, **OVERTAKING).satisfy(stored)


@case(
    "GfsNetwork",
    task="4",
    needs=[test_ok_means_stored_everywhere],
    hint="who keeps silent may be alive, and may have nothing",
)
def test_ok_means_stored_though_messages_are_lost(submission):
    """Whatever is lost: what a client was told to be stored is on all replicas."""
    runs(submission, devices=(9,), seeds=5, **LOSSY).satisfy("acknowledged_stored")


# -- task 5: many clients


@case(
    "GfsNetwork",
    points=2,
    task="5",
    needs=[
        test_all_replicas_have_the_same_order,
        test_every_record_is_answered,
        test_all_replicas_have_all_records,
    ],
    hint="several records are under way at the same time: what do you remember of each?",
)
def test_many_clients_append_at_the_same_time(submission):
    """With 45 clients, too, all records are on all replicas, in the same order."""
    runs(submission, **MANY).satisfy("same_records", everyone_is_answered, every_replica_has_all)


class LosesAnswers(Liar):
    """The first answer to each client is lost."""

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
        return None  # it asks again because a server has failed, and this answer is the first
    moments = {(event.device, event.time) for event, _ in run.messages(of="RecordAppendReqMessage")}
    attempts = Counter(client for client, _ in moments)  # one may go to all replicas
    for client, own in asked(run).items():
        record, times = own.most_common(1)[0]
        what = in_one_line(record)
        if min(times, attempts[client]) > 1 and not answered(run)[client]:
            return f"client {client} asks {times} times for {what}, and is not answered again"
    return None


@case(
    "GfsNetwork",
    task="5",
    needs=[test_all_replicas_have_the_same_order, test_ok_means_stored_everywhere],
    hint="a client asks again, and its first request is still under way: are these one or two?",
)
def test_impatient_clients_do_no_harm(submission):
    """When clients lose patience and ask again, order and promises hold (at least once)."""
    runs(submission, devices=(9,), seeds=6, **IMPATIENT).satisfy(
        "same_records", "acknowledged_stored"
    )
    runs(submission, devices=(7,), seeds=3, network=first_answers_are_lost, **LONG).satisfy(
        who_asks_again_is_answered
    )


# -- bonus: a shadow master

SHADOW = "GfsShadowNetwork"
DOWN = 3.5  # virtual seconds: the chunk is there for long, and clients still append
SLOW = {"latency": "2r:4r"}


def master_down(devices, seed):
    """A slow network in which the master crashes while the clients append."""
    return {**SLOW, "crash": [{"device": MASTER, "at": f"{DOWN}s"}]}


def clients_read(run):
    """Every client gets the places of the chunk from a shadow, then all that it has stored."""
    if not asked(run):
        return "no client asks for a record to be appended"
    for client, own in asked(run).items():
        shown = [
            (event, message.locations)
            for event, message in run.messages("receive", of="File2ChunkRspMessage")
            if event.device == client and message.source != MASTER and message.locations
        ]
        if not shown:
            return f"no shadow has told client {client} where the chunk is"
        first, places = shown[0]
        if set(places) not in map(set, replicas(run).values()):
            return run.wrong(f"a shadow tells client {client} that the chunk is on {places}", first)
        text = "\n".join(received(run, client, first.time))
        missing = [record for record in list(own)[: answered(run)[client]] if record not in text]
        if missing:
            return f"client {client} has stored {in_one_line(missing[0])}, and has not read it"
    return None


def received(run, client, since):
    """All texts in the messages that a client has received since a moment."""
    for event, _ in run.messages("receive"):
        if event.device == client and event.time >= since:
            yield from (part for part in carried(event.subject) if isinstance(part, str))


def only_the_master_creates(run):
    """Only the first master asks chunk servers for space."""
    for event, _ in run.messages(of="AllocateChunkReqMessage"):
        if event.device != MASTER:
            return run.wrong(f"device {event.device} creates a chunk", event)
    return None


@case(SHADOW, bonus=True, task="6", hint="do all devices have the role that their index says?")
def test_records_are_stored_as_before(submission):
    """With a shadow master the records are stored as without it."""
    runs(submission, devices=(8, 10), seeds=3, **LONG).satisfy(
        "same_records", "acknowledged_stored", everyone_is_answered
    )


@case(
    SHADOW,
    bonus=True,
    points=2,
    task="6",
    needs=[test_records_are_stored_as_before],
    hint="how does the shadow learn what the master knows, and what do clients ask a replica?",
)
def test_clients_read_with_the_help_of_the_shadow(submission):
    """The clients find the file with the help of the shadow, and read it."""
    runs(submission, devices=(8, 10), seeds=4, **LONG).satisfy(clients_read)


@case(
    SHADOW,
    bonus=True,
    points=2,
    task="6",
    needs=[test_clients_read_with_the_help_of_the_shadow],
    hint="whom does the shadow ask, and whom do the clients?",
)
def test_clients_read_while_the_master_is_down(submission):
    """When the master has failed, clients still find the file, and read it."""
    runs(
        submission, devices=(8, 10), seeds=4, network=master_down, max_rounds=300, max_time=30
    ).satisfy(clients_read)


@case(
    SHADOW,
    bonus=True,
    task="6",
    needs=[test_clients_read_with_the_help_of_the_shadow],
    hint="a client asks the shadow for a chunk that is not there, or not there yet",
)
def test_the_shadow_is_read_only(submission):
    """The shadow creates no chunks, whatever it is asked."""
    runs(submission, devices=(8, 10), seeds=4, **LONG).satisfy(only_the_master_creates)


# -- bonus: a chunk server fails

FAILOVER = "GfsFailoverNetwork"


def one_fails(devices, seed):
    """A scenario: a chunk server fails while the clients append, another one on every seed."""
    return {"crash": [{"device": 1 + seed % 4, "at": f"{0.3 + seed % 9 / 10:.1f}s"}]}


def everyone_is_served(run):
    """Every client hears of each of its records that it is stored, also after a failure."""
    wrong = everyone_is_answered(run)
    return wrong and run.wrong(wrong, *run.trace.of("crash"), at_end=True)


def who_is_left_has_all(run):
    """Every replica that has not failed has all records for which a client was told ok."""
    for place, handle, found in contents(run):
        for client, own in asked(run, handle).items():
            stored = list(own)[: answered(run)[client]]
            missing = [record for record in stored if record not in found]
            if missing:
                return run.wrong(
                    f"chunk server {place} does not have {in_one_line(missing[0])}, which client "
                    f"{client} was told to be stored",
                    *run.trace.of("crash"),
                )
    return None


@case(
    FAILOVER,
    bonus=True,
    points=3,
    task="7",
    hint="who notices that a chunk server is silent, and who has to know who is left?",
)
def test_clients_are_served_though_a_chunk_server_fails(submission):
    """GfsFailoverNetwork: a chunk server fails, and the others store what clients append."""
    options = {"devices": (7, 9), **LONG}
    if re.search(r"^ATTEMPTS = ", submission.text, re.MULTILINE):
        options["settings"] = {"ATTEMPTS": 20}  # a master may take its time before it is sure
    served = (everyone_is_served, who_is_left_has_all)
    with submission.or_built_into("GfsNetwork", "heartbeat") as own:
        runs(own, seeds=2, **options).satisfy(*served)
        runs(own, seeds=12, network=one_fails, **options).satisfy(*served)
