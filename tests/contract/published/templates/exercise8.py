"""Lecture 8: record append in a simplified Google File System (GFS).

Several clients append records to the same chunk of a file. The chunk is stored on three chunk
servers, whose copies must end up with the same records in the same order.

Implement record append in `GfsChunkserver` (task 4). Search for TODO.

Run it:
    python3 exercise_runner.py --lecture 8 --algorithm GfsNetwork --type async --devices 7

The rules and tasks are in docs/lectures/08.md.
The messages are provided in lectures/lecture08_gfs/messages.py. The base classes in given.py only
print the results.
"""

import random
from dataclasses import dataclass
from typing import ClassVar

from emulators.api.students import Device, Medium, MessageStub, System, todo
from lectures.lecture08_gfs.given import BaseGfsChunkserver, BaseGfsClient, BaseGfsMaster, Chunk
from lectures.lecture08_gfs.messages import (
    AllocateChunkReqMessage,
    AllocateChunkRspMessage,
    File2ChunkReqMessage,
    File2ChunkRspMessage,
    HeartbeatMessage,
    QuitMessage,
    RecordAppendReqMessage,
    RecordAppendRspMessage,
)

# Keep these names unchanged. The grader depends on them:
# GfsNetwork, GfsChunkserver.localchunks, NUMBER_OF_MASTERS, NUMBER_OF_CHUNKSERVERS,
# RECORDS_PER_CLIENT, ATTEMPTS

NUMBER_OF_MASTERS = 1
NUMBER_OF_CHUNKSERVERS = 4  # all remaining devices are clients; use --devices to add more
NUMBER_OF_REPLICAS = 3

FILENAME = "log.txt"
RECORDS_PER_CLIENT = 3
PATIENCE = 40  # the number of rounds a client waits for a reply
ATTEMPTS = 3  # the maximum number of attempts per record
HEARTBEAT_INTERVAL = 20  # the number of rounds between a chunk server's heartbeats
NO_CHUNK = -1  # the handle returned for a missing chunk


class GfsChunkserver(BaseGfsChunkserver):
    """Stores copies of chunks. A server can be the primary for some chunks but not for others."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        GfsNetwork.gfschunkserver.append(index)
        self.localchunks: dict[int, str] = {}  # chunk handle -> this server's copy
        self.chunkservers: dict[int, list[int]] = {}  # chunk handle -> replicas, primary first
        self.rounds = 0

    def run(self) -> None:
        while True:
            for ingoing in self.medium.receive_all():
                if not self.handle_ingoing(ingoing):
                    return
            self.do_each_round()
            self.medium.wait_for_next_round()

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        """Handle one message. Return False to stop the server."""
        if isinstance(ingoing, AllocateChunkReqMessage):
            self.do_allocate_chunk(ingoing.chunkhandle, ingoing.chunkservers)
            reply = AllocateChunkRspMessage(self.index, ingoing.source, ingoing.chunkhandle, "ok")
            self.medium.send(reply)
        elif isinstance(ingoing, RecordAppendReqMessage):
            # TODO (task 4, rules 4, 7 and 8): `ingoing.data` is the record, and `ingoing.source` is
            # the client. Define your own messages for the replicas and add an `elif` for each one.
            # Reply with a RecordAppendRspMessage. Put periodic work in `do_each_round`.
            todo("store the record on all replicas in the same order, then reply to the client")
        elif isinstance(ingoing, QuitMessage):
            return False
        return True

    def do_each_round(self) -> None:
        """Do periodic work, such as sending heartbeats. Called once per round."""
        if self.rounds % HEARTBEAT_INTERVAL == 0:
            for master in GfsNetwork.gfsmaster:
                self.medium.send(HeartbeatMessage(self.index, master))
        self.rounds += 1

    def do_allocate_chunk(self, chunkhandle: int, servers: list[int]) -> None:
        """Create an empty copy of a chunk. A duplicate request has no effect."""
        self.localchunks.setdefault(chunkhandle, "")
        self.chunkservers.setdefault(chunkhandle, servers)


class GfsMaster(BaseGfsMaster):
    """Maps a file name and chunk index to the chunk's handle and locations.

    The master stores only metadata and never sees a record. It creates chunks on demand and does
    not reply until every replica has allocated space (rule 2).
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        GfsNetwork.gfsmaster.append(index)
        # (file name, chunk index) -> (chunk handle, the servers that have allocated the chunk)
        self._metadata: dict[tuple[str, int], Chunk] = {}
        # chunk handle -> the servers chosen as replicas, primary first
        self.planned_servers: dict[int, list[int]] = {}
        self.chunks_being_allocated: list[tuple[int, int]] = []  # (chunk handle, waiting client)
        self.heartbeats: dict[int, int] = {}  # chunk server -> number of heartbeats received
        self.clients_done: set[int] = set()

    def run(self) -> None:
        while True:
            for ingoing in self.medium.receive_all():
                if not self.handle_ingoing(ingoing):
                    return
            self.medium.wait_for_next_round()

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        """Handle one message. Return False to stop the master."""
        if isinstance(ingoing, File2ChunkReqMessage):
            self.do_file2chunk_request(ingoing)
        elif isinstance(ingoing, AllocateChunkRspMessage):
            if ingoing.result == "ok":
                self.add_chunk_to_metadata(self.chunk_of(ingoing.chunkhandle), ingoing.source)
        elif isinstance(ingoing, HeartbeatMessage):
            self.heartbeats[ingoing.source] = self.heartbeats.get(ingoing.source, 0) + 1
        elif isinstance(ingoing, QuitMessage):
            self.clients_done.add(ingoing.source)
            if len(self.clients_done) == self.number_of_clients():  # rule 6
                self.stop_chunkservers()
                return False
        return True

    def do_file2chunk_request(self, request: File2ChunkReqMessage) -> None:
        """Reply immediately if the chunk is ready. Otherwise, create it or report it as missing."""
        chunk = self._metadata.get((request.filename, request.chunkindex))
        if chunk is not None and self.is_ready(chunk):
            self.send_location(request.source, chunk)
        elif request.createIfNotExists:
            self.do_allocate_request(request.filename, request.chunkindex, request.source)
        else:
            self.send_location(request.source, (NO_CHUNK, []))

    def do_allocate_request(self, filename: str, chunkindex: int, requester: int) -> None:
        """Add the client to the waiting list, and start creating the chunk if necessary."""
        key = (filename, chunkindex)
        is_new = key not in self._metadata
        if is_new:
            chunkhandle = len(self._metadata)
            self._metadata[key] = (chunkhandle, [])
            servers = GfsNetwork.gfschunkserver
            number_of_replicas = min(NUMBER_OF_REPLICAS, len(servers))
            self.planned_servers[chunkhandle] = random.sample(servers, number_of_replicas)
        chunk = self._metadata[key]
        chunkhandle, _ = chunk
        is_retry = (chunkhandle, requester) in self.chunks_being_allocated
        if not is_retry:
            self.chunks_being_allocated.append((chunkhandle, requester))
        if is_new or is_retry:  # a retry suggests that a message was lost
            self.send_allocate_requests(chunk)

    def send_allocate_requests(self, chunk: Chunk) -> None:
        """Request space from the replicas that have not allocated the chunk yet."""
        chunkhandle, locations = chunk
        planned = self.planned_servers[chunkhandle]
        for server in planned:
            if server not in locations:
                self.medium.send(AllocateChunkReqMessage(self.index, server, chunkhandle, planned))

    def add_chunk_to_metadata(self, chunk: Chunk, chunkserver: int) -> None:
        """Record a server's allocation. Once the chunk is ready, reply to the waiting clients."""
        chunkhandle, locations = chunk
        if chunkserver in locations:
            return
        locations.append(chunkserver)
        if self.is_ready(chunk):
            # The replies can arrive in any order, but the primary must come first (rule 3).
            locations[:] = self.planned_servers[chunkhandle]
            still_waiting = []
            for handle, client in self.chunks_being_allocated:
                if handle == chunkhandle:
                    self.send_location(client, chunk)
                else:
                    still_waiting.append((handle, client))
            self.chunks_being_allocated = still_waiting

    def is_ready(self, chunk: Chunk) -> bool:
        chunkhandle, locations = chunk
        return len(locations) == len(self.planned_servers[chunkhandle])

    def chunk_of(self, chunkhandle: int) -> Chunk:
        for chunk in self._metadata.values():
            if chunk[0] == chunkhandle:
                return chunk
        raise KeyError(f"no chunk has the handle {chunkhandle}")

    def send_location(self, client: int, chunk: Chunk) -> None:
        chunkhandle, locations = chunk
        self.medium.send(File2ChunkRspMessage(self.index, client, chunkhandle, locations))

    def number_of_clients(self) -> int:
        number_of_servers = len(GfsNetwork.gfsmaster) + len(GfsNetwork.gfschunkserver)
        return self.number_of_devices - number_of_servers

    def stop_chunkservers(self) -> None:
        for server in GfsNetwork.gfschunkserver:
            self.medium.send(QuitMessage(self.index, server))


class GfsClient(BaseGfsClient):
    """Appends records one at a time and retries if it gets no reply (rules 1 and 5)."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.chunkhandle = NO_CHUNK
        self.locations: list[int] = []
        self.records_stored = 0
        self.attempts = 0  # for the current record
        self.rounds_waited = 0

    def run(self) -> None:
        self.append_records()
        self.say_goodbye()

    def append_records(self) -> None:
        self.try_to_append()
        while not self.is_done():
            for ingoing in self.medium.receive_all():
                self.handle_ingoing(ingoing)
            self.medium.wait_for_next_round()
            self.rounds_waited += 1
            if self.rounds_waited >= PATIENCE:
                self.try_to_append()

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        if isinstance(ingoing, File2ChunkRspMessage):
            self.chunkhandle = ingoing.chunkhandle
            self.locations = ingoing.locations
            if self.locations and not self.is_done():
                self.send_record()
        elif isinstance(ingoing, RecordAppendRspMessage):
            if ingoing.result == "fail":
                self.try_to_append()
            else:
                self.go_to_next_record()
        return True

    def try_to_append(self) -> None:
        """Start a new attempt by asking the master where the chunk is."""
        self.attempts += 1
        self.rounds_waited = 0
        if not self.has_given_up():
            master = GfsNetwork.gfsmaster[0]
            self.medium.send(File2ChunkReqMessage(self.index, master, FILENAME, 0, True))

    def send_record(self) -> None:
        primary = self.locations[0]
        record = self.present_record()
        self.medium.send(RecordAppendReqMessage(self.index, primary, self.chunkhandle, record))

    def go_to_next_record(self) -> None:
        if self.is_done():
            return
        self.records_stored += 1
        self.attempts = 1
        self.rounds_waited = 0
        if not self.is_done():
            self.send_record()

    def present_record(self) -> str:
        """Return the current record. For example, the second record of client 6 is "[6.2]"."""
        return f"[{self.index}.{self.records_stored + 1}]"

    def is_done(self) -> bool:
        return self.records_stored == RECORDS_PER_CLIENT or self.has_given_up()

    def has_given_up(self) -> bool:
        return self.attempts > ATTEMPTS

    def say_goodbye(self) -> None:
        for master in GfsNetwork.gfsmaster:
            self.medium.send(QuitMessage(self.index, master))

    def print_result(self) -> None:
        self.print_progress(RECORDS_PER_CLIENT)


class GfsNetwork(System):
    """Creates the devices. For tasks 6 and 7, extend this class and override `create_device`."""

    # Each master and chunk server adds its index to one of these lists when it is created.
    gfsmaster: ClassVar[list[int]] = []
    gfschunkserver: ClassVar[list[int]] = []

    @classmethod
    def create_device(cls, index: int, number_of_devices: int, medium: Medium) -> Device:
        if index < NUMBER_OF_MASTERS:
            return GfsMaster(index, number_of_devices, medium)
        if index < NUMBER_OF_MASTERS + NUMBER_OF_CHUNKSERVERS:
            return GfsChunkserver(index, number_of_devices, medium)
        return GfsClient(index, number_of_devices, medium)
