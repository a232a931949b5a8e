"""Reads from a finished run of GFS who has which role, what was requested, and what is stored.

The records are those that clients ask to append, and the replicas are the servers that the master
asks to allocate a chunk. Messages that a student has added are read only to explain a violation.
"""

import re
from collections import Counter
from typing import NamedTuple

from emulators.api.lectures import attribute, frozen, index_of, required, table
from lectures.lecture08_gfs.original_properties import SimulatedFailures, find_chunks
from lectures.lecture08_gfs.records import format_content, parse_content

MASTER = 0


# -- servers


def find_servers(run):
    """Return the indices of all chunk servers, whether or not they have a chunk."""
    servers = {message.destination for _, message in run.messages(of="AllocateChunkReqMessage")}
    for device in run.devices:
        if attribute(device, "localchunks") is not None:
            servers.add(index_of(device))
    return servers


def find_failed_devices(run):
    """Return the indices of the devices that have crashed or have simulated a failure.

    As a side effect, the chunk servers among them are marked as exempt in the run's report.
    """
    reasons = {}
    if run.is_original:
        reasons = SimulatedFailures(run.trace.of("send", "receive", "end")).find_failed_servers()
    for crash in run.trace.of("crash"):
        reasons[crash.device] = "it has crashed"
    if reasons:
        for server in reasons.keys() & find_servers(run):
            run.exempt(server, reasons[server])
    return set(reasons)


def find_replicas(run):
    """Return a dictionary from each chunk's handle to its replicas that have not failed."""
    replicas_by_handle = {}
    for _, message in run.messages(of="AllocateChunkReqMessage"):
        replicas = replicas_by_handle.setdefault(required(message, "chunkhandle"), [])
        if message.destination not in replicas:
            replicas.append(message.destination)
    failed_devices = find_failed_devices(run)
    for replicas in replicas_by_handle.values():
        replicas[:] = [replica for replica in replicas if replica not in failed_devices]
    return replicas_by_handle


def is_replica_set(servers, replicas_by_handle):
    """Return whether some servers are exactly the replicas of some chunk, in any order."""
    return any(set(servers) == set(replicas) for replicas in replicas_by_handle.values())


def list_server_traffic(run):
    """Return the send and receive events of all messages from one chunk server to another."""
    servers = find_servers(run)
    events = []
    for event in run.trace.of("send", "receive"):
        sender = event.envelope.sender
        destination = event.envelope.destination
        if sender != destination and sender in servers and destination in servers:
            events.append(event)
    return events


def make_payload_key(event):
    """Return a value that is equal for two messages if they differ only in their addresses."""
    return event.envelope.cls.__name__, frozen(list(event.envelope.carried()))


# -- requests and answers


def get_record(request):
    """Return the record in a `RecordAppendReqMessage`."""
    return str(required(request, "data")).strip()


def count_requests(run, handle=None):
    """Return how often each client has asked to append each record, as a `Counter` by client.

    Each counter lists the records in the order of their first requests. If a `handle` is given,
    only the requests for that chunk are counted.
    """
    servers = find_servers(run)
    counts_by_client = {}
    for event, request in run.messages(of="RecordAppendReqMessage"):
        if event.device in servers:  # A server may forward a request.
            continue
        request_handle = required(request, "chunkhandle")
        if handle is None or request_handle == handle:
            counts = counts_by_client.setdefault(event.device, Counter())
            counts[get_record(request)] += 1
    return counts_by_client


def find_clients(run):
    """Return the devices that ask to append a record, in the order of their first requests."""
    return list(count_requests(run))


def find_records(run):
    """Return the set of all records that clients ask to append."""
    return set().union(*count_requests(run).values())


def count_oks(run):
    """Return how many answers each client has received, apart from those that say "fail"."""
    return Counter(
        event.device
        for event, answer in run.messages("receive", of="RecordAppendRspMessage")
        if attribute(answer, "result") != "fail"
    )


def is_ok(envelope):
    """Return whether a message is an answer that does not say "fail"."""
    return envelope.is_a("RecordAppendRspMessage") and envelope.field("result") != "fail"


def may_push_data(run):
    """Return whether a client may be sending its data apart from its request, as in the paper.

    That takes a message to a chunk server that has some content, and precedes the first ok.
    """
    clients = find_clients(run)
    servers = find_servers(run)
    for event in run.trace.of("send"):
        message = event.envelope
        if is_ok(message) and message.destination in clients:
            break
        is_for_server = event.device in clients and message.destination in servers
        if is_for_server and not message.is_a("RecordAppendReqMessage") and any(message.carried()):
            return True
    return False


def find_first_request(run, record):
    """Return the event in which `record` is first requested. There must be such an event."""
    requests = run.messages(of="RecordAppendReqMessage")
    return next(event for event, request in requests if get_record(request) == record)


def list_arrivals(run, record, servers):
    """Return the events in which one of `servers` receives a message that visibly has a record."""
    receipts = [event for event in run.trace.of("receive") if event.device in servers]
    return [event for event in receipts if mentions_record(event, record)]


def mentions_record(event, record):
    """Return whether any string in the message of an event contains a record."""
    return any(isinstance(part, str) and record in part for part in event.envelope.carried())


def trace_record(run, record, server):
    """Return the first request for a record, followed by its first arrival at a server, if any."""
    events = [find_first_request(run, record)]
    if arrivals := list_arrivals(run, record, {server}):
        events.append(arrivals[0])
    return events


# -- the copies of a chunk


class ChunkCopy(NamedTuple):
    """What one replica has stored in a chunk."""

    server: int
    handle: object
    text: str
    records: list[str]
    """The clients' records that occur in the text, in their order and with any repetitions."""


def get_chunks(run, server):
    """Return the chunks of a server by their handles."""
    device = run.devices[server]
    return find_chunks(device) if run.is_original else table(device, "localchunks")


def read_copies(run):
    """Yield a `ChunkCopy` for each chunk and each of its replicas that has not failed."""
    # The longest come first, because one record may be the beginning of another.
    known_records = sorted(find_records(run), key=len, reverse=True)
    pattern = "|".join(re.escape(record) for record in known_records)
    for handle, replicas in find_replicas(run).items():
        for server in replicas:
            content = parse_content(get_chunks(run, server).get(handle, ""))
            text = format_content(content)
            records = re.findall(pattern, text) if pattern else []
            yield ChunkCopy(server, handle, text, records)
