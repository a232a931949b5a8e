"""The checks for task 6 of lecture 8: clients locate a chunk through a shadow master, and read it.

Students design the messages for reading themselves. So a read is recognized only by who sends a
message to whom, and when.
"""

from emulators.api.lectures import about, required
from tests.lectures.lecture08.checks import build_no_request_violation
from tests.lectures.lecture08.observations import (
    MASTER,
    count_requests,
    find_clients,
    find_replicas,
    find_servers,
    is_replica_set,
)


def there_is_a_shadow(run):
    """One device is neither the first master, nor a chunk server, nor a client."""
    devices_with_other_roles = {MASTER, *find_servers(run), *find_clients(run)}
    if any(index not in devices_with_other_roles for index in range(run.config.devices)):
        return None
    reason = "there is no shadow: every device but the master is a chunk server or a client"
    # A file of the original course assigns the roles in `__new__`.
    subjects = [about.call(None, "create_device"), about.call(None, "__new__")]
    return run.wrong(reason, about=subjects)


def clients_read(run):
    """Every client gets the places of the chunk from a shadow, and then reads from a replica."""
    clients = find_clients(run)
    if not clients:
        return build_no_request_violation(run)
    for client in clients:
        answer = find_shadow_answer(run, client)
        if answer is None:
            reason = f"no shadow has told client {client} where the chunk is"
            return run.wrong(reason, about=locate_last_lookup(run, client))
        locations = answer.envelope.required("locations")
        if not is_replica_set(locations, find_replicas(run)):
            reason = f"a shadow tells client {client} that the chunk is on {locations}"
            return run.wrong(reason, answer, about=about.message(answer, "locations"))
        if not list_read_replies(run, client):
            reason = f"client {client} stored its records, but has not read them from a replica"
            subjects = [about.ignored(answer), about.device(client)]
            return run.wrong(reason, answer, at_end=True, about=subjects)
    return None


def find_shadow_answer(run, client):
    """Return the first event in which a client gets a chunk's locations from a shadow, or None."""
    for event, message in run.messages("receive", of="File2ChunkRspMessage"):
        if event.device == client and message.source != MASTER and required(message, "locations"):
            return event
    return None


def locate_last_lookup(run, client):
    """Return the subjects that explain why no shadow has told a client where the chunk is."""
    all_lookups = run.messages(of="File2ChunkReqMessage")
    lookups = [event for event, _ in all_lookups if event.device == client]
    shadow_lookups = [event for event in lookups if event.envelope.destination != MASTER]
    if shadow_lookups:
        lookup = shadow_lookups[-1]
        return [*locate_missing_update(run, lookup), about.ignored(lookup)]
    if lookups:
        return [about.message(lookups[-1], "destination"), about.device(client)]
    return [about.device(client)]


def locate_missing_update(run, lookup):
    """Return a subject for the step in which the master should have told a shadow of the chunk.

    That is the step in which the last replica reports the chunk. The list is empty if the master
    has sent anything to the receiver of `lookup` between that step and the lookup.
    """
    reports = [
        event
        for event, _ in run.messages("receive", of="AllocateChunkRspMessage")
        if event.device == MASTER and event.time <= lookup.time
    ]
    if not reports:
        return []
    shadow = lookup.envelope.destination
    for send in run.trace.of("send"):
        is_update = send.device == MASTER and send.envelope.destination == shadow
        if is_update and reports[-1].time <= send.time <= lookup.time:
            return []
    return [about.ignored(reports[-1])]


def list_read_replies(run, client):
    """Return the events in which a client receives a replica's reply to a read.

    Students design the messages for reading, so a read is recognized by its timing. It is any
    message other than an append that the client sends to a replica after a shadow master has named
    the replicas. A reply counts only once all of the client's records are stored.
    """
    shadow_answer = find_shadow_answer(run, client)
    if shadow_answer is None:
        return []
    replicas = shadow_answer.envelope.required("locations")
    events = [event for event in run.trace.of("send", "receive") if event.device == client]
    stored_time = find_last_ok_time(events, record_count=len(count_requests(run)[client]))

    replies = []
    has_sent_read = False
    for event in events[events.index(shadow_answer) :]:
        envelope = event.envelope
        if envelope.is_a("RecordAppendReqMessage", "RecordAppendRspMessage"):
            continue
        if envelope.destination in replicas:
            has_sent_read = True
        elif has_sent_read and envelope.sender in replicas and event.time >= stored_time:
            replies.append(event)
    return replies


def find_last_ok_time(client_events, record_count):
    """Return when a client got the ok for its last record, or 0 if it never got an ok.

    The client has sent `record_count` records. Any further oks answer retries, and are ignored.
    """
    answers = [event for event in client_events if event.envelope.is_a("RecordAppendRspMessage")]
    ok_times = [answer.time for answer in answers if answer.envelope.field("result") != "fail"]
    return max(ok_times[:record_count], default=0)


def only_the_master_creates(run):
    """Only the first master asks chunk servers for space."""
    for event, _ in run.messages(of="AllocateChunkReqMessage"):
        if event.device != MASTER:
            reason = f"device {event.device} creates a chunk, which only the first master may do"
            return run.wrong(reason, event, about=about.message(event))
    if any(find_shadow_answer(run, client) for client in find_clients(run)):
        return None
    return run.nothing_to_judge("no shadow tells a client where a chunk is")
