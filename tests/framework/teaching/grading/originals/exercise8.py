import random

from emulators.Device import Device
from emulators.MessageStub import MessageStub
from exercises.exercise8 import *

# given as in the original course: the client that is answered first sends Quit to every server

NUMBER_OF_MASTERS = 1
NUMBER_OF_CHUNKSERVERS = 4
NUMBER_OF_REPLICAS = 3


class GfsMaster(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self._metadata = {}
        self.chunks_being_allocated = []
        GfsNetwork.gfsmaster.append(index)

    def run(self):
        while True:
            for ingoing in self.medium.receive_all():
                if not self.handle_ingoing(ingoing):
                    return
            self.medium.wait_for_next_round()

    def handle_ingoing(self, ingoing):
        if isinstance(ingoing, File2ChunkReqMessage):
            chunk = self._metadata.get((ingoing.filename, ingoing.chunkindex))
            if chunk is not None:
                for c in self.chunks_being_allocated:
                    if c[0] == chunk[0]:
                        self.chunks_being_allocated.append((chunk[0], ingoing.source))
                        return True
                self.medium.send(
                    File2ChunkRspMessage(self.index, ingoing.source, chunk[0], chunk[1])
                )
            elif ingoing.createIfNotExists:
                self.do_allocate_request(ingoing.filename, ingoing.chunkindex, ingoing.source)
            else:
                self.medium.send(File2ChunkRspMessage(self.index, ingoing.source, 0, []))
        elif isinstance(ingoing, QuitMessage):
            print(f"I am Master {self.index} and I am quitting")
            return False
        elif isinstance(ingoing, AllocateChunkRspMessage):
            if ingoing.result != "ok":
                return False
            for chunk in self._metadata.values():
                if chunk[0] == ingoing.chunkhandle:
                    self.add_chunk_to_metadata(chunk, ingoing.source)
        return True

    def add_chunk_to_metadata(self, chunk, chunkserver):
        chunk[1].append(chunkserver)
        if len(chunk[1]) == NUMBER_OF_REPLICAS:
            for request in [one for one in self.chunks_being_allocated if one[0] == chunk[0]]:
                self.medium.send(File2ChunkRspMessage(self.index, request[1], chunk[0], chunk[1]))
                self.chunks_being_allocated.remove(request)

    def do_allocate_request(self, filename, chunkindex, requester):
        chunkhandle = random.randint(0, 999999)
        self.chunks_being_allocated.append((chunkhandle, requester))
        self._metadata[(filename, chunkindex)] = (chunkhandle, [])
        chunkservers = random.sample(GfsNetwork.gfschunkserver, NUMBER_OF_REPLICAS)
        for i in chunkservers:
            self.medium.send(AllocateChunkReqMessage(self.index, i, chunkhandle, chunkservers))

    def print_result(self):
        pass


class GfsChunkserver(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        GfsNetwork.gfschunkserver.append(index)
        self.localchunks = {}
        self.chunkservers = {}
        self.pending = {}
        self.number = 0
        self.expected = {}
        self.early = {}

    def run(self):
        while True:
            for ingoing in self.medium.receive_all():
                if not self.handle_ingoing(ingoing):
                    return
            self.medium.wait_for_next_round()

    def handle_ingoing(self, ingoing):
        if isinstance(ingoing, QuitMessage):
            print(f"I am Chunk Server {self.index} and I am quitting")
            return False
        elif isinstance(ingoing, AllocateChunkReqMessage):
            self.do_allocate_chunk(ingoing.chunkhandle, ingoing.chunkservers)
            self.medium.send(
                AllocateChunkRspMessage(self.index, ingoing.source, ingoing.chunkhandle, "ok")
            )
        elif isinstance(ingoing, RecordAppendReqMessage):
            primary, *backups = self.chunkservers[ingoing.chunkhandle]
            if self.index != primary:
                self.medium.send(
                    ForwardMessage(
                        self.index, primary, ingoing.chunkhandle, ingoing.data, ingoing.source
                    )
                )
            else:
                self.append(ingoing.chunkhandle, ingoing.data, ingoing.source, backups)
        elif isinstance(ingoing, ForwardMessage):
            backups = self.chunkservers[ingoing.chunkhandle][1:]
            self.append(ingoing.chunkhandle, ingoing.data, ingoing.client, backups)
        elif isinstance(ingoing, ReplicateMessage):
            self.early[ingoing.chunkhandle, ingoing.number] = ingoing
            number = self.expected.get(ingoing.chunkhandle, 1)
            while (ingoing.chunkhandle, number) in self.early:
                message = self.early.pop((ingoing.chunkhandle, number))
                self.localchunks[message.chunkhandle] += message.data
                self.medium.send(ReplicateAckMessage(self.index, message.source, message.number))
                number += 1
            self.expected[ingoing.chunkhandle] = number
        elif isinstance(ingoing, ReplicateAckMessage):
            client, missing = self.pending[ingoing.number]
            missing.discard(ingoing.source)
            if not missing:
                del self.pending[ingoing.number]
                self.medium.send(RecordAppendRspMessage(self.index, client, "ok"))
        return True

    def append(self, chunkhandle, data, client, backups):
        self.localchunks[chunkhandle] += data
        self.number += 1
        self.pending[self.number] = (client, set(backups))
        for backup in backups:
            self.medium.send(ReplicateMessage(self.index, backup, chunkhandle, data, self.number))

    def do_allocate_chunk(self, chunkhandle, servers):
        self.localchunks[chunkhandle] = ""
        self.chunkservers[chunkhandle] = servers

    def print_result(self):
        print("chunk server quit. Currently, my saved chunks are as follows:")
        for chunkhandle, contents in self.localchunks.items():
            print(f"chunk {chunkhandle} : {contents}")


class GfsClient(Device):
    def run(self):
        print(f"I am Client {self.index}")
        master = GfsNetwork.gfsmaster[0]
        self.medium.send(File2ChunkReqMessage(self.index, master, "myfile.txt", 0, True))
        while True:
            for ingoing in self.medium.receive_all():
                if not self.handle_ingoing(ingoing):
                    return
            self.medium.wait_for_next_round()

    def handle_ingoing(self, ingoing):
        if isinstance(ingoing, File2ChunkRspMessage):
            server = random.choice(ingoing.locations)
            data = f"hello from client number {self.index}\n"
            self.medium.send(RecordAppendReqMessage(self.index, server, ingoing.chunkhandle, data))
        elif isinstance(ingoing, RecordAppendRspMessage):
            for i in GfsNetwork.gfsmaster:
                self.medium.send(QuitMessage(self.index, i))
            for i in GfsNetwork.gfschunkserver:
                self.medium.send(QuitMessage(self.index, i))
            return False
        return True

    def print_result(self):
        pass


class GfsNetwork:
    def __new__(cls, index, number_of_devices, medium):
        if index < NUMBER_OF_MASTERS:
            return GfsMaster(index, number_of_devices, medium)
        elif index < NUMBER_OF_CHUNKSERVERS + NUMBER_OF_MASTERS:
            return GfsChunkserver(index, number_of_devices, medium)
        else:
            return GfsClient(index, number_of_devices, medium)

    gfsmaster = []
    gfschunkserver = []


class ForwardMessage(MessageStub):
    def __init__(self, sender, destination, chunkhandle, data, client):
        super().__init__(sender, destination)
        self.chunkhandle = chunkhandle
        self.data = data
        self.client = client


class ReplicateMessage(MessageStub):
    def __init__(self, sender, destination, chunkhandle, data, number):
        super().__init__(sender, destination)
        self.chunkhandle = chunkhandle
        self.data = data
        self.number = number


class ReplicateAckMessage(MessageStub):
    def __init__(self, sender, destination, number):
        super().__init__(sender, destination)
        self.number = number
