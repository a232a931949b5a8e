"""Reference solution for lecture 8: record append with passive replication.

It follows the five phases of passive replication in section 18.3.1 of [CDK]:

- Request: the client sends its record to the primary. Any other replica forwards it there.
- Coordination: the primary assigns the record the chunk's next serial number and remembers which
  replicas have yet to acknowledge it.
- Execution: the primary appends the record to its own copy.
- Agreement: the primary sends the record and its serial number to the other replicas. They append
  records in the order of their serial numbers and acknowledge each one as they append it. The
  primary periodically resends any record that has not been acknowledged.
- Response: once all replicas have acknowledged the record, the primary replies "ok".

A client that times out retries, so a record may be stored more than once. Each reply includes
the record, so a late reply cannot be mistaken for the reply to the next record.

The rules are in docs/lectures/08.md. `GfsShadowNetwork` and `GfsFailoverNetwork` solve the bonus
tasks (6 and 7).
"""

import random
from dataclasses import dataclass

import exercises.exercise8 as given
from emulators.api.students import Device, Medium, MessageStub
from exercises.exercise8 import (
    Chunk,
    File2ChunkReqMessage,
    File2ChunkRspMessage,
    RecordAppendReqMessage,
    RecordAppendRspMessage,
)

RESEND_INTERVAL = 10  # the number of rounds the primary waits before resending a record
READ_INTERVAL = 10  # the number of rounds a client waits before retrying a read
NUMBER_OF_SHADOWS = 1
MASTER_CRASHES_AT = float("inf")  # for task 6, in rounds (sync) or virtual seconds (async)


@dataclass
class ForwardedAppendMessage(MessageStub):
    """A client's request, which a replica forwards to the primary."""

    chunkhandle: int
    data: str
    client: int


@dataclass
class ReplicateMessage(MessageStub):
    """Asks a replica to store a record under a serial number."""

    chunkhandle: int
    serial: int
    data: str


@dataclass
class ReplicatedMessage(MessageStub):
    """Acknowledges that a replica has stored record number `serial`."""

    chunkhandle: int
    serial: int


@dataclass
class StoredMessage(RecordAppendRspMessage):
    """A reply that includes the record it refers to."""

    data: str

    def __str__(self) -> str:
        return f"Stored {self.source} -> {self.destination}: {self.data}"


@dataclass
class PendingAppend:
    """What the primary remembers about a record until all replicas have stored it."""

    client: int
    data: str
    missing: list[int]  # the replicas that have not acknowledged it yet
    age: int = 0  # in rounds


class GfsChunkserver(given.GfsChunkserver):
    """A chunk server that implements record append, as either the primary or a secondary."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        # chunk handle -> the number of records in this copy, which is also the next serial number
        self.number_of_records: dict[int, int] = {}
        # As the primary: (chunk handle, serial number) -> an append that is in progress
        self.pending: dict[tuple[int, int], PendingAppend] = {}
        # As a secondary: (chunk handle, serial number) -> a record that arrived too early
        self.early: dict[tuple[int, int], str] = {}

    def do_allocate_chunk(self, chunkhandle: int, servers: list[int]) -> None:
        super().do_allocate_chunk(chunkhandle, servers)
        self.number_of_records.setdefault(chunkhandle, 0)

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        if isinstance(ingoing, RecordAppendReqMessage):
            self.do_append_request(ingoing.chunkhandle, ingoing.data, ingoing.source)
        elif isinstance(ingoing, ForwardedAppendMessage):
            self.do_append_request(ingoing.chunkhandle, ingoing.data, ingoing.client)
        elif isinstance(ingoing, ReplicateMessage):
            self.do_replicate(ingoing)
        elif isinstance(ingoing, ReplicatedMessage):
            self.do_confirm(ingoing)
        else:
            return super().handle_ingoing(ingoing)
        return True

    # -- the primary

    def do_append_request(self, chunkhandle: int, data: str, client: int) -> None:
        """Number, store and replicate a record (rule 4), or forward it to the primary."""
        if chunkhandle not in self.chunkservers:
            self.medium.send(RecordAppendRspMessage(self.index, client, "fail"))
            return
        primary, *others = self.chunkservers[chunkhandle]
        if self.index != primary:
            forwarded = ForwardedAppendMessage(self.index, primary, chunkhandle, data, client)
            self.medium.send(forwarded)
            return
        key = (chunkhandle, self.number_of_records[chunkhandle])
        self.pending[key] = PendingAppend(client, data, others)
        self.append(chunkhandle, data)
        self.send_to_missing(key)
        self.answer_if_complete(key)  # there may be no other replica to wait for

    def send_to_missing(self, key: tuple[int, int]) -> None:
        """Send a record to the replicas that have not acknowledged it yet."""
        chunkhandle, serial = key
        pending = self.pending[key]
        for replica in pending.missing:
            message = ReplicateMessage(self.index, replica, chunkhandle, serial, pending.data)
            self.medium.send(message)

    def do_confirm(self, ingoing: ReplicatedMessage) -> None:
        key = (ingoing.chunkhandle, ingoing.serial)
        if key in self.pending and ingoing.source in self.pending[key].missing:
            self.pending[key].missing.remove(ingoing.source)
            self.answer_if_complete(key)

    def answer_if_complete(self, key: tuple[int, int]) -> None:
        """Reply to the client if all replicas have stored its record (rule 4)."""
        if not self.pending[key].missing:
            pending = self.pending.pop(key)
            self.medium.send(StoredMessage(self.index, pending.client, "ok", pending.data))

    def do_each_round(self) -> None:
        super().do_each_round()
        for key, pending in self.pending.items():
            pending.age += 1
            if pending.age % RESEND_INTERVAL == 0:
                self.send_to_missing(key)

    # -- the secondaries

    def do_replicate(self, ingoing: ReplicateMessage) -> None:
        """Append records in the primary's order and acknowledge each one once it is stored."""
        chunkhandle = ingoing.chunkhandle
        if ingoing.serial < self.number_of_records[chunkhandle]:
            # This is a duplicate, so the first acknowledgment may have been lost (rule 8).
            self.confirm(ingoing.source, chunkhandle, ingoing.serial)
            return
        self.early[(chunkhandle, ingoing.serial)] = ingoing.data
        while (chunkhandle, self.number_of_records[chunkhandle]) in self.early:
            serial = self.number_of_records[chunkhandle]
            self.append(chunkhandle, self.early.pop((chunkhandle, serial)))
            self.confirm(ingoing.source, chunkhandle, serial)

    def confirm(self, primary: int, chunkhandle: int, serial: int) -> None:
        self.medium.send(ReplicatedMessage(self.index, primary, chunkhandle, serial))

    def append(self, chunkhandle: int, data: str) -> None:
        self.localchunks[chunkhandle] += data
        self.number_of_records[chunkhandle] += 1


class GfsClient(given.GfsClient):
    """Ignores late replies for earlier records."""

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        if isinstance(ingoing, StoredMessage) and ingoing.data != self.present_record():
            return True
        return super().handle_ingoing(ingoing)


class GfsNetwork(given.GfsNetwork):
    """The template's network, with this solution's chunk servers and clients."""

    @classmethod
    def create_device(cls, index: int, number_of_devices: int, medium: Medium) -> Device:
        if index < given.NUMBER_OF_MASTERS:
            return given.GfsMaster(index, number_of_devices, medium)
        if index < given.NUMBER_OF_MASTERS + given.NUMBER_OF_CHUNKSERVERS:
            return GfsChunkserver(index, number_of_devices, medium)
        return GfsClient(index, number_of_devices, medium)


# -- task 6: a shadow master


@dataclass
class MetadataMessage(MessageStub):
    """Notifies a shadow master that a chunk is ready."""

    key: tuple[str, int]  # the file name and the chunk index
    chunk: Chunk


@dataclass
class ReadReqMessage(MessageStub):
    """A client's request to any replica for the contents of a chunk."""

    chunkhandle: int


@dataclass
class ReadRspMessage(MessageStub):
    """A replica's reply, containing its copy of the chunk."""

    content: str


class LoggingMaster(given.GfsMaster):
    """A master that notifies its shadows of each new chunk. It stops at `MASTER_CRASHES_AT`."""

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        if self.medium.now >= MASTER_CRASHES_AT:
            return False
        return super().handle_ingoing(ingoing)

    def add_chunk_to_metadata(self, chunk: Chunk, chunkserver: int) -> None:
        super().add_chunk_to_metadata(chunk, chunkserver)
        if self.is_ready(chunk):
            for shadow in GfsNetwork.gfsmaster[1:]:
                key = next(key for key, known in self._metadata.items() if known is chunk)
                self.medium.send(MetadataMessage(self.index, shadow, key, chunk))


class ShadowMaster(given.GfsMaster):
    """A read-only master. It replies from its own metadata, which may lag slightly behind.

    It also counts the clients that have finished, so the run ends even if the master crashes.
    """

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        if isinstance(ingoing, MetadataMessage):
            chunkhandle, locations = ingoing.chunk
            self.planned_servers[chunkhandle] = locations
            self._metadata[ingoing.key] = ingoing.chunk
            return True
        if isinstance(ingoing, File2ChunkReqMessage):
            ingoing.createIfNotExists = False
        return super().handle_ingoing(ingoing)


class ReadableChunkserver(GfsChunkserver):
    """A chunk server that serves reads. Its copy may include unacknowledged records."""

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        if isinstance(ingoing, ReadReqMessage):
            content = self.localchunks.get(ingoing.chunkhandle, "")
            self.medium.send(ReadRspMessage(self.index, ingoing.source, content))
            return True
        return super().handle_ingoing(ingoing)


class ReadingClient(GfsClient):
    """Appends its records, then locates the chunk through a shadow and reads it from a replica."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.content: str | None = None

    def run(self) -> None:
        self.append_records()
        self.read_file()
        self.say_goodbye()

    def read_file(self) -> None:
        for waited in range(given.PATIENCE):
            if waited % READ_INTERVAL == 0:
                shadow = GfsNetwork.gfsmaster[-1]
                self.medium.send(File2ChunkReqMessage(self.index, shadow, given.FILENAME, 0))
            for ingoing in self.medium.receive_all():
                self.handle_ingoing(ingoing)
            if self.content is not None:
                return
            self.medium.wait_for_next_round()

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        if isinstance(ingoing, ReadRspMessage):
            self.content = ingoing.content
        elif isinstance(ingoing, File2ChunkRspMessage) and self.is_done():
            if ingoing.locations:
                replica = random.choice(ingoing.locations)
                self.medium.send(ReadReqMessage(self.index, replica, ingoing.chunkhandle))
        else:
            return super().handle_ingoing(ingoing)
        return True

    def print_result(self) -> None:
        super().print_result()
        if self.content is None:
            print(f"Client {self.index}: could not read the file")
        else:
            print(f"Client {self.index}: read {len(self.content)} characters")


class GfsShadowNetwork(given.GfsNetwork):
    """A network with shadow masters and clients that also read. It needs at least 7 devices."""

    @classmethod
    def create_device(cls, index: int, number_of_devices: int, medium: Medium) -> Device:
        masters = given.NUMBER_OF_MASTERS + NUMBER_OF_SHADOWS
        if index < given.NUMBER_OF_MASTERS:
            return LoggingMaster(index, number_of_devices, medium)
        if index < masters:
            return ShadowMaster(index, number_of_devices, medium)
        if index < masters + given.NUMBER_OF_CHUNKSERVERS:
            return ReadableChunkserver(index, number_of_devices, medium)
        return ReadingClient(index, number_of_devices, medium)


# -- task 7: a chunk server fails

MISSED = 2  # a chunk server is considered failed after it misses about this many heartbeats


class FailoverMaster(given.GfsMaster):
    """Removes a chunk server from all replica lists when its heartbeats stop.

    The first remaining replica is the primary. Until all replicas know the new list, the chunk is
    treated as if it were still being created, so clients that ask for it have to wait.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        # chunk server -> the number of heartbeats from other servers since its last one
        self.silence: dict[int, int] = {}

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        if isinstance(ingoing, given.HeartbeatMessage):
            servers = GfsNetwork.gfschunkserver
            for server in servers:
                self.silence[server] = self.silence.get(server, 0) + 1
            self.silence[ingoing.source] = 0
            for server in servers:
                if self.silence[server] > MISSED * len(servers):
                    self.replace(server)
        return super().handle_ingoing(ingoing)

    def replace(self, failed: int) -> None:
        for chunk in self._metadata.values():
            chunkhandle, locations = chunk
            planned = self.planned_servers[chunkhandle]
            if failed in planned:
                planned.remove(failed)
                locations.clear()
                self.send_allocate_requests(chunk)


@dataclass
class CopyMessage(MessageStub):
    """The primary's entire copy of a chunk, which includes record number `serial`."""

    chunkhandle: int
    servers: list[int]
    number_of_records: int
    content: str
    serial: int


class FailoverChunkserver(GfsChunkserver):
    """A chunk server that can take over as the primary.

    The old primary may have sent a record to only some of the replicas. A primary therefore always
    sends its entire copy, and the other replicas adopt it. This can discard a record, but only one
    that some replica lacked, so no client has received an "ok" for it.

    A replica list can only shrink, so the shorter of two lists is the newer one.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.copied_from: dict[int, int] = {}  # chunk handle -> the primary that sent this copy

    def do_allocate_chunk(self, chunkhandle: int, servers: list[int]) -> None:
        super().do_allocate_chunk(chunkhandle, servers)
        if len(servers) < len(self.chunkservers[chunkhandle]):
            self.chunkservers[chunkhandle] = servers
            for key, pending in list(self.pending.items()):
                pending.missing = [replica for replica in pending.missing if replica in servers]
                self.answer_if_complete(key)

    def send_to_missing(self, key: tuple[int, int]) -> None:
        chunkhandle, serial = key
        servers = self.chunkservers[chunkhandle]
        records = self.number_of_records[chunkhandle]
        content = self.localchunks[chunkhandle]
        for replica in self.pending[key].missing:
            copy = CopyMessage(self.index, replica, chunkhandle, servers, records, content, serial)
            self.medium.send(copy)

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        if isinstance(ingoing, CopyMessage):
            self.adopt_copy(ingoing)
            return True
        return super().handle_ingoing(ingoing)

    def adopt_copy(self, copy: CopyMessage) -> None:
        """Replace the local copy if the primary's is newer, and acknowledge the record."""
        chunkhandle = copy.chunkhandle
        known_servers = self.chunkservers.setdefault(chunkhandle, copy.servers)
        if len(copy.servers) > len(known_servers):
            return  # this copy was sent before the failure
        is_new_primary = self.copied_from.get(chunkhandle) != copy.source
        if is_new_primary or copy.number_of_records > self.number_of_records[chunkhandle]:
            self.copied_from[chunkhandle] = copy.source
            self.chunkservers[chunkhandle] = copy.servers
            self.number_of_records[chunkhandle] = copy.number_of_records
            self.localchunks[chunkhandle] = copy.content
        self.confirm(copy.source, chunkhandle, copy.serial)


class GfsFailoverNetwork(given.GfsNetwork):
    """A network that tolerates the failure of a chunk server."""

    @classmethod
    def create_device(cls, index: int, number_of_devices: int, medium: Medium) -> Device:
        if index < given.NUMBER_OF_MASTERS:
            return FailoverMaster(index, number_of_devices, medium)
        if index < given.NUMBER_OF_MASTERS + given.NUMBER_OF_CHUNKSERVERS:
            return FailoverChunkserver(index, number_of_devices, medium)
        return GfsClient(index, number_of_devices, medium)
