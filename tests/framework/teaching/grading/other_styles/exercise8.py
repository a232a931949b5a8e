import random
from typing import ClassVar

from emulators.api.students import Device, Medium, MessageStub, System
from lectures.lecture08_gfs.given import BaseGfsClient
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

# passive replication by state transfer: the primary sends the whole chunk to the backups, a longer
# chunk replaces a shorter one, and a client is answered when all backups are as long as its record
# reaches. The shadow pulls a copy of the table of the master every few rounds.

NUMBER_OF_MASTERS = 1
NUMBER_OF_CHUNKSERVERS = 4  # all remaining devices are clients; use --devices to add more
NUMBER_OF_REPLICAS = 3

FILENAME = "log.txt"
RECORDS_PER_CLIENT = 3
PATIENCE = 40  # the number of rounds a client waits for a reply
ATTEMPTS = 3  # the maximum number of attempts per record
HEARTBEAT_INTERVAL = 20  # the number of rounds between a chunk server's heartbeats
NO_CHUNK = -1  # the handle returned for a missing chunk


class GfsMaster(Device):
    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self._metadata = {}
        self.chunks_being_allocated = []
        self.servers = {}
        self.quits = 0
        GfsNetwork.gfsmaster.append(index)

    def run(self):
        while True:
            ingoing = self.medium().receive()
            if ingoing is None:
                self.medium().wait_for_next_round()
            elif not self.handle_ingoing(ingoing):
                return

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        if isinstance(ingoing, File2ChunkReqMessage):
            chunk = self._metadata.get((ingoing.filename, ingoing.chunkindex))
            if chunk is not None:
                self.answer(ingoing.source, chunk)
            elif ingoing.createIfNotExists:
                self.do_allocate_request(ingoing.filename, ingoing.chunkindex, ingoing.source)
            else:
                self.answer(ingoing.source, (-1, []))
        elif isinstance(ingoing, AllocateChunkRspMessage):
            self.one_more(ingoing.chunkhandle, ingoing.source)
        elif isinstance(ingoing, TableMessage):
            self.medium().send(TableMessage(self.index(), ingoing.source, dict(self._metadata)))
        elif isinstance(ingoing, QuitMessage):
            self.quits += 1
            if (
                self.quits
                == self.number_of_devices() - len(GfsNetwork.gfsmaster) - NUMBER_OF_CHUNKSERVERS
            ):
                for s in GfsNetwork.gfschunkserver:
                    self.medium().send(QuitMessage(self.index(), s))
                return False
        return True

    def do_allocate_request(self, filename, chunkindex: int, requester: int):
        for name, waiting in self.chunks_being_allocated:
            if name == (filename, chunkindex):
                waiting.append(requester)
                return
        self.chunks_being_allocated.append(((filename, chunkindex), [requester]))
        handle = 17 + len(self.servers)
        places = random.sample(GfsNetwork.gfschunkserver, NUMBER_OF_REPLICAS)
        self.servers[handle] = ((filename, chunkindex), places, set())
        for s in places:
            self.medium().send(AllocateChunkReqMessage(self.index(), s, handle, places))

    def one_more(self, handle, server):
        name, places, ready = self.servers[handle]
        ready.add(server)
        if len(ready) == len(places):
            self._metadata[name] = (handle, places)
            for other, waiting in self.chunks_being_allocated:
                if other == name:
                    for client in waiting:
                        self.answer(client, (handle, places))
            self.chunks_being_allocated = [x for x in self.chunks_being_allocated if x[0] != name]

    def answer(self, client, chunk):
        self.medium().send(File2ChunkRspMessage(self.index(), client, chunk[0], chunk[1]))

    def print_result(self):
        print(f"master {self.index()} has {self._metadata}")


class Shadow(Device):
    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self._table = {}
        GfsNetwork.gfsmaster.append(index)

    def run(self):
        for n in range(100000):
            if n % 15 == 0:
                self.medium().send(TableMessage(self.index(), GfsNetwork.gfsmaster[0], None))
            for ingoing in self.medium().receive_all():
                if isinstance(ingoing, TableMessage):
                    self._table = ingoing.table
                elif isinstance(ingoing, File2ChunkReqMessage):
                    handle, places = self._table.get(
                        (ingoing.filename, ingoing.chunkindex), (-1, [])
                    )
                    self.medium().send(
                        File2ChunkRspMessage(self.index(), ingoing.source, handle, places)
                    )
            self.medium().wait_for_next_round()

    def print_result(self):
        print(f"shadow {self.index()} has {self._table}")


class GfsChunkserver(Device):
    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        GfsNetwork.gfschunkserver.append(index)
        self.localchunks = {}
        self.chunkservers = {}
        self.waiting = []  # [handle, length, client] in the order of the chunk
        self.known = {}  # (handle, server) -> how long the copy there is, as far as I know

    def run(self):
        n = 0
        while True:
            for ingoing in self.medium().receive_all():
                if not self.handle_ingoing(ingoing):
                    return
            n += 1
            if n % 12 == 0:
                for handle in {h for h, _, _ in self.waiting}:
                    self.copy(handle)
            self.medium().wait_for_next_round()

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        if isinstance(ingoing, AllocateChunkReqMessage):
            self.do_allocate_chunk(ingoing.chunkhandle, ingoing.chunkservers)
            self.medium().send(
                AllocateChunkRspMessage(self.index(), ingoing.source, ingoing.chunkhandle, "ok")
            )
        elif isinstance(ingoing, RecordAppendReqMessage):
            handle = ingoing.chunkhandle
            primary = self.chunkservers[handle][0]
            if primary != self.index():
                ingoing.destination = primary
                self.medium().send(ingoing)
                return True
            self.localchunks[handle] += ingoing.data
            self.waiting.append([handle, len(self.localchunks[handle]), ingoing.source])
            self.copy(handle)
        elif isinstance(ingoing, ChunkMessage):
            handle = ingoing.handle
            if ingoing.content is not None:
                if len(ingoing.content) > len(self.localchunks[handle]):
                    self.localchunks[handle] = ingoing.content
                back = ChunkMessage(
                    self.index(), ingoing.source, handle, None, len(self.localchunks[handle])
                )
                self.medium().send(back)
            else:
                key = (handle, ingoing.source)
                self.known[key] = max(self.known.get(key, 0), ingoing.length)
                self.answer_clients(handle)
        elif isinstance(ingoing, ReadMessage):
            lines = self.localchunks[ingoing.handle].split("\n")
            self.medium().send(ReadMessage(self.index(), ingoing.source, ingoing.handle, lines))
        elif isinstance(ingoing, QuitMessage):
            return False
        return True

    def copy(self, handle):
        for s in self.chunkservers[handle][1:]:
            self.medium().send(ChunkMessage(self.index(), s, handle, self.localchunks[handle], 0))

    def answer_clients(self, handle):
        there = min(self.known.get((handle, s), 0) for s in self.chunkservers[handle][1:])
        for one in list(self.waiting):
            if one[0] == handle and one[1] <= there:
                self.waiting.remove(one)
                self.medium().send(RecordAppendRspMessage(self.index(), one[2], "ok"))

    def do_allocate_chunk(self, chunkhandle: int, servers: list):
        if chunkhandle not in self.localchunks:
            self.localchunks[chunkhandle] = ""
            self.chunkservers[chunkhandle] = servers

    def print_result(self):
        print(f"chunk server {self.index()}: {self.localchunks}")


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


class EagerClient(Device):
    # all records at once, to any replica, and then wait for as many answers
    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.left = 2
        self.lines = None

    def run(self):
        self.medium().send(
            File2ChunkReqMessage(self.index(), GfsNetwork.gfsmaster[0], "myfile.txt", 0, True)
        )
        while self.left > 0:
            for ingoing in self.medium().receive_all():
                self.handle_ingoing(ingoing)
            self.medium().wait_for_next_round()
        if len(GfsNetwork.gfsmaster) > 1:
            self.read()
        for i in GfsNetwork.gfsmaster:
            self.medium().send(QuitMessage(self.index(), i))

    def read(self):
        n = 0
        while self.lines is None:
            if n % 10 == 0:
                shadow = GfsNetwork.gfsmaster[1]
                self.medium().send(File2ChunkReqMessage(self.index(), shadow, "myfile.txt", 0))
            n += 1
            for ingoing in self.medium().receive_all():
                if isinstance(ingoing, File2ChunkRspMessage) and ingoing.locations:
                    s = random.choice(ingoing.locations)
                    self.medium().send(ReadMessage(self.index(), s, ingoing.chunkhandle, None))
                elif isinstance(ingoing, ReadMessage):
                    self.lines = ingoing.lines
            self.medium().wait_for_next_round()

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        if isinstance(ingoing, File2ChunkRspMessage):
            for n in range(self.left):
                server = random.choice(ingoing.locations)
                data = f"hello number {n} from client number {self.index()}\n"
                self.medium().send(
                    RecordAppendReqMessage(self.index(), server, ingoing.chunkhandle, data)
                )
        elif isinstance(ingoing, RecordAppendRspMessage):
            self.left -= 1
        return True

    def print_result(self):
        print(f"client {self.index()}: {self.left} left, has read {self.lines}")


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


class GfsShadowNetwork(GfsNetwork):
    @classmethod
    def create_device(cls, index: int, number_of_devices: int, medium: Medium):
        if index == 0:
            return GfsMaster(index, number_of_devices, medium)
        if index == 1:
            return Shadow(index, number_of_devices, medium)
        if index < 2 + NUMBER_OF_CHUNKSERVERS:
            return GfsChunkserver(index, number_of_devices, medium)
        return EagerClient(index, number_of_devices, medium)


class TableMessage(MessageStub):
    def __init__(self, sender, destination, table):
        super().__init__(sender, destination)
        self.table = table


class ChunkMessage(MessageStub):
    def __init__(self, sender, destination, handle, content, length):
        super().__init__(sender, destination)
        self.handle = handle
        self.content = content
        self.length = length


class ReadMessage(MessageStub):
    def __init__(self, sender, destination, handle, lines):
        super().__init__(sender, destination)
        self.handle = handle
        self.lines = lines
