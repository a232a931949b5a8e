"""The checks of the suite of lecture 8: every record is replicated, in order, and answered.

A check takes a finished run, and returns a violation or None. Reports show its name, and quote its
docstring as what was expected.
"""

from collections import Counter, defaultdict
from itertools import combinations

from emulators.api.lectures import ROUND, about, required, words
from lectures.lecture08_gfs.records import format_record, locate_copy, strip_numbers
from tests.lectures.lecture08.observations import (
    MASTER,
    count_oks,
    count_requests,
    find_clients,
    find_failed_devices,
    find_first_request,
    find_records,
    find_replicas,
    find_servers,
    get_chunks,
    is_ok,
    is_replica_set,
    list_arrivals,
    list_server_traffic,
    make_payload_key,
    may_push_data,
    read_copies,
    trace_record,
)

NO_RECORD = "no client asks for a record to be appended"
NO_ANSWER = "no client is answered"
NO_REPLICA = "there are no replicas, or all of them have failed"

EXCERPT_LENGTH = 24
"""How many characters of a chunk a report quotes."""
REPLY_TIME = 5 * ROUND
"""How long a replica may take to acknowledge a message."""


# -- the provided master


def there_is_one_chunk(run):
    """The master asks several chunk servers for space, and tells every client the same chunk."""
    replicas_by_handle = find_replicas(run)
    requested_chunks = {
        (required(request, "filename"), required(request, "chunkindex"))
        for _, request in run.messages(of="File2ChunkReqMessage")
    }
    if not requested_chunks:
        reason = "no client asks the master for a chunk"
        return run.wrong(reason, about=about.missing(None, "File2ChunkReqMessage"))
    if not 0 < len(replicas_by_handle) <= len(requested_chunks):
        reason = (
            f"the chunk servers are asked to allocate {len(replicas_by_handle)} chunks "
            f"instead of {len(requested_chunks)}"
        )
        return run.wrong(reason, about=locate_allocation(run))
    for replicas in replicas_by_handle.values():
        if len(replicas) < 2:
            reason = (
                f"only {words.devices(replicas)} gets the chunk: a single copy is not replication"
            )
            return run.wrong(reason, about=locate_allocation(run))
    return check_locations(run, replicas_by_handle)


def check_locations(run, replicas_by_handle):
    """Return a violation unless the master tells each client the true replicas of its chunk.

    Only the last answer to each client counts, and failed servers in it are ignored.
    """
    last_answers = {}
    last_locations = {}
    for answer, message in run.messages("receive", of="File2ChunkRspMessage"):
        last_answers[answer.device] = answer
        last_locations[answer.device] = required(message, "locations")

    failed_devices = find_failed_devices(run)
    for request, _ in run.messages(of="File2ChunkReqMessage"):
        client = request.device
        locations = last_locations.get(client)
        if locations is None:
            reason = f"client {client} asks for the chunk, but the master does not answer"
            subjects = [about.missing(MASTER, "File2ChunkRspMessage"), about.ignored(request)]
            return run.wrong(reason, request, at_end=True, about=subjects)
        if not is_replica_set(set(locations) - failed_devices, replicas_by_handle):
            reason = f"client {client} is told {locations}, which are not the replicas of a chunk"
            return run.wrong(reason, about=about.message(last_answers[client], "locations"))
    return None


def locate_allocation(run):
    """Return the master's last choice of replicas as the subject of a violation."""
    requests = [event for event, _ in run.messages(of="AllocateChunkReqMessage")]
    if not requests:
        return about.missing(MASTER, "AllocateChunkReqMessage")
    return about.message(requests[-1], "chunkservers")


# -- every record is answered


def everyone_is_answered(run):
    """Every client hears of each of its records that it is stored."""
    requests_by_client = count_requests(run)
    ok_counts = count_oks(run)
    if not requests_by_client:
        return build_no_request_violation(run)
    for client, requests in requests_by_client.items():
        records = list(requests)
        ok_count = ok_counts[client]
        if ok_count < len(records):
            # An ok need not name its record, so the oks are matched with the records in order.
            unanswered_record = records[ok_count]
            all_records = ", ".join(format_record(record) for record in records)
            reason = f"client {client} has {words.plural(ok_count, 'ok')} when the run ends"
            if stray_ok := find_stray_ok(run, unanswered_record):
                reason += (
                    f"; device {stray_ok.device} sends an ok to device "
                    f"{stray_ok.envelope.destination}, which is not a client"
                )
                subjects = about.message(stray_ok, "destination")
            else:
                reason += f"; it asked for {all_records}"
                subjects = locate_missing_answer(run, unanswered_record)
            request = find_first_request(run, unanswered_record)
            return run.wrong(reason, request, *run.trace.of("crash"), at_end=True, about=subjects)
    return None


def the_primary_waits_for_replicas(run):
    """No client is told ok before a second chunk server can have acknowledged a record."""
    clients = find_clients(run)
    servers = find_servers(run)
    # For each device and message, the servers through which news of any request has reached it.
    # An acknowledgment may take any route, such as along a chain of replicas.
    servers_by_device = {}
    servers_by_serial = {}
    for event in run.trace.of("send", "receive"):
        device = event.device
        message = event.envelope
        if event.kind == "receive":
            if message.serial in servers_by_serial:
                informants = servers_by_device.setdefault(device, {device} & servers)
                informants.update(servers_by_serial[message.serial])
        elif is_ok(message) and message.destination in clients:
            if len(servers_by_device.get(device, ())) > 1:
                return None  # Whether each ok is justified is left to "acknowledged_stored".
            return run.wrong(
                f"device {device} tells client {message.destination} ok before any other replica "
                "has acknowledged a record",
                event,
                hint="rule 4: reply ok only after every other replica has acknowledged the record",
                about=about.message(event),
            )
        elif device in servers_by_device or (device in clients and message.destination in servers):
            servers_by_serial[message.serial] = set(servers_by_device.get(device, ()))
    return None


def build_no_request_violation(run):
    """Return the violation for a run in which no client tries to append a record."""
    return run.wrong(NO_RECORD, about=about.missing(None, "RecordAppendReqMessage"))


def find_stray_ok(run, record):
    """Return the first ok to a non-client from the server that was asked for `record`, or None."""
    server = find_first_request(run, record).envelope.destination
    clients = find_clients(run)
    for send in run.trace.of("send"):
        is_stray = is_ok(send.envelope) and send.envelope.destination not in clients
        if is_stray and send.device == server:
            return send
    return None


def locate_missing_answer(run, record):
    """Return what a report should point at for a record whose request is never answered.

    That is the request itself and, if a server has received it, the answer that this server owes.
    """
    arrivals = list_arrivals(run, record, find_servers(run))
    if not arrivals:
        return [about.ignored(find_first_request(run, record))]
    arrival = arrivals[0]
    return [about.missing(arrival.device, "RecordAppendRspMessage"), about.ignored(arrival)]


# -- every record is replicated


def every_replica_has_all(run):
    """Every replica has every record, once unless its client has asked twice."""
    replicas = set().union(*find_replicas(run).values())
    if not find_clients(run):
        return run.nothing_to_judge(NO_RECORD)
    if not replicas:
        return run.nothing_to_judge(NO_REPLICA)
    if violation := check_several_copies(run):
        return violation
    if violation := check_separate_storage(run, replicas):
        return violation
    for copy in read_copies(run):
        if violation := check_record_counts(run, copy):
            return violation
    return None


def check_several_copies(run):
    """Return a violation if a chunk has only one replica."""
    if all(len(replicas) != 1 for replicas in find_replicas(run).values()):
        return None
    cause = "the others have failed" if find_failed_devices(run) else "the master asks for no more"
    return run.wrong(
        f"there is only one copy: {cause}",
        hint="a single copy is not replication",
        about=locate_allocation(run),
    )


def check_separate_storage(run, replicas):
    """Return a violation if two of the replicas keep their chunks in the same object."""
    for first, second in combinations(sorted(replicas), 2):
        if get_chunks(run, first) is get_chunks(run, second):
            return run.wrong(
                f"chunk servers {first} and {second} share one localchunks, so there is no "
                "second copy",
                hint="rule 7: each chunk server must create its own in __init__",
                about=about.value(second, "localchunks"),
            )
    return None


def check_record_counts(run, copy):
    """Return a violation unless a copy has each record as often as the requests justify.

    That is at least once for each client that has sent the record, and at most once per request.
    """
    stored_counts = Counter(copy.records)
    requests_by_client = count_requests(run, copy.handle)
    request_counts = sum(requests_by_client.values(), Counter())
    for record, request_count in request_counts.items():
        clients = [client for client, requests in requests_by_client.items() if record in requests]
        if not stored_counts[record]:
            reason = (
                f"chunk server {copy.server} does not have {format_record(record)} "
                f"of client {clients[0]}"
            )
            return build_missing_record_violation(run, copy, record, reason)
        if not len(clients) <= stored_counts[record] <= request_count:
            return build_wrong_count_violation(run, copy, record, clients, request_count)
    return None


def build_missing_record_violation(run, copy, record, reason):
    """Return the violation, with this `reason`, for a `copy` of a chunk that lacks `record`.

    Its hint and its events show whether the record has ever reached the copy's server.
    """
    server = copy.server
    if list_arrivals(run, record, {server}):
        hint = f"it reached chunk server {server}"
    elif any(event.envelope.destination == server for event in list_server_traffic(run)):
        hint = ""  # One of those messages may have had the record in another form.
    else:
        hint = f"it never reached chunk server {server}"
    events = trace_record(run, record, server)
    crashes = run.trace.of("crash")
    subjects = [about.ignored(events[-1]), locate_copy(server, copy.handle)]
    return run.wrong(reason, *events, *crashes, hint=hint, at_end=True, about=subjects)


def build_wrong_count_violation(run, copy, record, clients, request_count):
    """Return the violation for a `copy` that holds `record` too often or too rarely.

    `clients` are the clients that have sent the record, in `request_count` requests altogether.
    """
    senders = f"client {clients[0]} has" if len(clients) == 1 else f"{len(clients)} clients have"
    reason = (
        f"chunk server {copy.server} has {format_record(record)} "
        f"{copy.records.count(record)} times; {senders} asked {request_count} times"
    )
    last_two_arrivals = list_arrivals(run, record, {copy.server})[-2:]
    subjects = [locate_copy(copy.server, copy.handle)]
    subjects += [about.ignored(arrival) for arrival in last_two_arrivals]
    return run.wrong(reason, *trace_record(run, record, copy.server), at_end=True, about=subjects)


def copies_hold_what_was_sent(run):
    """The chunk has several copies, and they hold the records that the clients have sent."""
    if violation := check_several_copies(run):
        return violation
    if may_push_data(run):  # Pushed data can have any form, so there is no telling what was sent.
        return None
    for copy in read_copies(run):
        text = format_record(copy.text)
        # Text that matches a record except for its numbers is a hard-coded or altered record.
        if text and not copy.records and resembles_a_record(run, text):
            excerpt = text[:EXCERPT_LENGTH]
            return run.wrong(
                f"chunk server {copy.server} holds {excerpt!r}, which no client has sent",
                hint="a record is whatever a client puts into the data of its request",
                about=locate_copy(copy.server, copy.handle),
            )
    return None


def resembles_a_record(run, text):
    """Return whether a text contains one of the clients' records, if numbers are ignored."""
    record_shapes = {strip_numbers(format_record(record)) for record in find_records(run)}
    return any(shape in strip_numbers(text) for shape in record_shapes)


def who_is_left_has_all(run):
    """Every replica that has not failed has all records for which a client was told ok."""
    ok_counts = count_oks(run)
    copies = list(read_copies(run))
    for copy in copies:
        if violation := check_acknowledged_records(run, copy, ok_counts):
            return violation
    if not ok_counts:
        return run.nothing_to_judge(NO_ANSWER)
    if not copies:
        return run.nothing_to_judge(NO_REPLICA)
    return None


def check_acknowledged_records(run, copy, ok_counts):
    """Return a violation if a copy lacks a record for which a client was told ok.

    An ok need not name its record. A client with n oks in `ok_counts` is therefore taken to have
    had its first n records acknowledged.
    """
    for client, requests in count_requests(run, copy.handle).items():
        acknowledged_records = list(requests)[: ok_counts[client]]
        for record in acknowledged_records:
            if record not in copy.records:
                reason = (
                    f"chunk server {copy.server} does not have {format_record(record)}, which "
                    f"client {client} was told had been stored"
                )
                return build_missing_record_violation(run, copy, record, reason)
    return None


# -- the order of the records


def records_are_appended(run):
    """A record stands behind all that were stored before its client asked for it."""
    requests = run.messages(of="RecordAppendReqMessage")
    records = [peek_record(event) for event, _ in requests]
    if len(set(records)) < len(records):
        return run.nothing_to_judge("a record was requested twice, so either position is correct")
    predecessors, stored_records = replay_appends(run)
    for copy in read_copies(run):
        if violation := check_record_order(run, copy, predecessors):
            return violation
    return None if stored_records else run.nothing_to_judge(NO_ANSWER)


def peek_record(event):
    """Return the record in the append request of an event, or "None" if it has no field `data`."""
    return str(event.envelope.field("data")).strip()


def replay_appends(run):
    """Work out from the trace which records were already stored when each record was requested.

    Returns `(predecessors, stored_records)`. `predecessors` maps each record to the set of records
    stored before its request, and `stored_records` has all records stored by the end.

    An answer need not name its record, so a client's records count as stored only when all its
    requests have been answered.
    """
    predecessors = {}
    stored_records = set()
    records_by_client = defaultdict(list)
    answer_counts = Counter()
    for event in run.trace.of("send", "receive"):
        client = event.device
        if event.kind == "send" and event.envelope.is_a("RecordAppendReqMessage"):
            record = peek_record(event)
            predecessors[record] = set(stored_records)
            records_by_client[client].append(record)
        elif event.kind == "receive" and event.envelope.is_a("RecordAppendRspMessage"):
            answer_counts[client] += 1
            if answer_counts[client] == len(records_by_client[client]):
                stored_records.update(records_by_client[client])
    return predecessors, stored_records


def check_record_order(run, copy, predecessors):
    """Return a violation if a copy has a new record in front of an older one.

    `predecessors` maps each record to the records that were already stored when it was requested.
    """
    for record, following_record in combinations(copy.records, 2):
        if following_record in predecessors[record]:
            new_record = format_record(record)
            old_record = format_record(following_record)
            return run.wrong(
                f"chunk server {copy.server} has {new_record} before {old_record}, "
                f"which was stored when {new_record} was asked for",
                *trace_record(run, following_record, copy.server),
                *trace_record(run, record, copy.server),
                hint="an appended record goes after all existing records",
                about=locate_copy(copy.server, copy.handle),
                at_end=True,
            )
    return None


def clients_compete(run):
    """Two clients wait for an append to the same chunk, so that the primary has to order them."""
    # This check never fails. It only marks a run without competing clients as proving nothing.
    # For the original course, `require_order_of_added_records` makes up for such runs.
    if run.is_original or has_competing_clients(run):
        return None
    return run.nothing_to_judge("no two clients append to the same chunk at the same time")


def has_competing_clients(run):
    """Return whether two clients ever wait for an append to the same chunk."""
    servers = find_servers(run)
    handles_by_waiting_client = {}
    for event in run.trace.of("send", "receive"):
        if event.device in servers:
            continue
        if event.kind == "receive" and event.envelope.is_a("RecordAppendRspMessage"):
            handles_by_waiting_client.pop(event.device, None)
        elif event.kind == "send" and event.envelope.is_a("RecordAppendReqMessage"):
            handles_by_waiting_client[event.device] = event.envelope.required("chunkhandle")
            handles = handles_by_waiting_client.values()
            # A repeated handle means that two clients are waiting for the same chunk.
            if len(set(handles)) < len(handles):
                return True
    return False


# -- lost acknowledgments and answers


def excuse_exceptions(run):
    """Leave an exception in a slow network to the cases about lost messages and retries."""
    # Delays cause resends, and a program that trips over a duplicate may be right in all else.
    if not run.hangs and not run.is_original:
        run.failures = []


def what_comes_again_is_confirmed_again(run):
    """No client asks in vain because a replica says nothing when a record comes again."""
    # If a client retries and never gets an ok, look for one particular cause: the primary has
    # resent the record, and a replica has not acknowledged the repetition.
    client = find_client_retrying_in_vain(run)
    if client is None:
        return None
    primaries = {request.destination for _, request in run.messages(of="RecordAppendReqMessage")}
    for replica in sorted(find_servers(run) - primaries):
        if events := trace_ignored_repetition(run, replica):
            return run.wrong(
                f"client {client} is not answered: a message is resent to chunk server "
                f"{replica}, which does not acknowledge it again",
                *events,
                hint="rule 8: an acknowledgment may be lost, so a replica acknowledges a "
                "duplicate again",
                about=about.ignored(events[-1]),
                at_end=True,
            )
    return None


def find_client_retrying_in_vain(run):
    """Return a client that has sent a record more than once without getting an ok, or None.

    An ok need not name its record, so a client's n oks are taken to be for its first n records.
    """
    ok_counts = count_oks(run)
    for client, requests in count_requests(run).items():
        unanswered_records = list(requests)[ok_counts[client] :]
        if any(requests[record] > 1 for record in unanswered_records):
            return client
    return None


def trace_ignored_repetition(run, replica):
    """Return the events that show a replica ignoring a resent message, or an empty list.

    The three events are the first receipt of the message, the replica's acknowledgment, and the
    second receipt. The acknowledgment is taken to be the replica's last send to another server.
    """
    events = [event for event in list_server_traffic(run) if event.device == replica]
    send_positions = [position for position, event in enumerate(events) if event.kind == "send"]
    if not send_positions:
        return []
    last_send_position = send_positions[-1]
    acknowledgment = events[last_send_position]
    earlier_receipts = [event for event in events[:last_send_position] if event.kind == "receive"]
    if not earlier_receipts:
        return []
    # If several messages arrived together, any of them may have caused the acknowledgment. So all
    # of them must have been resent.
    last_cause = earlier_receipts[-1]
    causes = [event for event in earlier_receipts if event.time == last_cause.time]

    # A repetition just before the end of the run does not count, since there was no time to reply.
    deadline = run.statistics.time - REPLY_TIME
    later_receipts_by_payload = {}
    for receipt in events[last_send_position + 1 :]:
        if receipt.time < deadline:
            later_receipts_by_payload.setdefault(make_payload_key(receipt), receipt)
    if any(make_payload_key(cause) not in later_receipts_by_payload for cause in causes):
        return []
    repetition = later_receipts_by_payload[make_payload_key(last_cause)]
    return [last_cause, acknowledgment, repetition]


def who_asks_again_is_answered(run):
    """A client that hears nothing, and asks again, is answered."""
    if find_failed_devices(run) & find_servers(run):
        return run.nothing_to_judge("a chunk server fails, so the first answer may be a late one")
    retrying_clients = find_retrying_clients(run)
    ok_counts = count_oks(run)
    for client in retrying_clients:
        if not ok_counts[client]:
            return build_unanswered_retry_violation(run, client)
    # A primary may also repeat its answer before the client has to ask again.
    if retrying_clients or everyone_is_answered(run) is None:
        return None
    return run.nothing_to_judge("no client asks again")


def find_retrying_clients(run):
    """Return the clients that send the same record more than once.

    A client that sends all its requests at the same time, to several replicas, is not retrying.
    """
    clients = []
    for client, requests in count_requests(run).items():
        send_times = {event.time for event in list_request_events(run, client)}
        if max(requests.values()) > 1 and len(send_times) > 1:
            clients.append(client)
    return clients


def list_request_events(run, client):
    """Return the events in which a client asks to append a record."""
    requests = run.messages(of="RecordAppendReqMessage")
    return [event for event, _ in requests if event.device == client]


def build_unanswered_retry_violation(run, client):
    """Return the violation for a client that repeats a request, and never gets an ok."""
    requests = count_requests(run)[client]
    record = max(requests, key=requests.get)
    first_request, second_request, *_ = list_request_events(run, client)
    return run.wrong(
        f"client {client} asks {requests[record]} times for {format_record(record)}, "
        "and is not answered again",
        first_request,
        second_request,
        about=about.ignored(second_request),
        hint="rule 8: a reply may be lost, so a retry needs a reply too",
        at_end=True,
    )
