"""Provided messages for lecture 8. Each constructor takes the sender and destination first.

To add a field to a message, extend its class.
"""

from dataclasses import dataclass

from emulators.api.students import MessageStub


def _format_route(name: str, message: MessageStub) -> str:
    return f"{name} {message.source} -> {message.destination}"


# -- between a client and the master


@dataclass(eq=False)
class File2ChunkReqMessage(MessageStub):
    """A client's request for a chunk's handle and locations."""

    filename: str
    chunkindex: int
    createIfNotExists: bool = False  # noqa: N815 (a published name)

    def __str__(self) -> str:
        route = _format_route("File2ChunkReq", self)
        create = ", create it if missing" if self.createIfNotExists else ""
        return f"{route}: {self.filename}, chunk {self.chunkindex}{create}"


@dataclass(eq=False)
class File2ChunkRspMessage(MessageStub):
    """The master's reply. `locations` starts with the primary, or is empty if there is no chunk."""

    chunkhandle: int
    locations: list[int]

    def __str__(self) -> str:
        route = _format_route("File2ChunkRsp", self)
        return f"{route}: handle {self.chunkhandle} on {self.locations}"


# -- between the master and a chunk server


@dataclass(eq=False)
class AllocateChunkReqMessage(MessageStub):
    """The master's request for space. `chunkservers` lists all replicas, primary first."""

    chunkhandle: int
    chunkservers: list[int]

    def __str__(self) -> str:
        route = _format_route("AllocateChunkReq", self)
        return f"{route}: handle {self.chunkhandle} on {self.chunkservers}"


@dataclass(eq=False)
class AllocateChunkRspMessage(MessageStub):
    """A chunk server's reply to an allocation request. The result is "ok" or "fail"."""

    chunkhandle: int
    result: str

    def __str__(self) -> str:
        route = _format_route("AllocateChunkRsp", self)
        return f"{route}: handle {self.chunkhandle} {self.result}"


class HeartbeatMessage(MessageStub):
    """Sent periodically to tell the master that a chunk server is alive."""

    def __str__(self) -> str:
        return _format_route("Heartbeat", self)


# -- between a client and the primary


@dataclass(eq=False)
class RecordAppendReqMessage(MessageStub):
    """A client's request to append the record `data` to a chunk."""

    chunkhandle: int
    data: str

    def __str__(self) -> str:
        route = _format_route("RecordAppendReq", self)
        return f"{route}: handle {self.chunkhandle} {self.data}"


@dataclass(eq=False)
class RecordAppendRspMessage(MessageStub):
    """The primary's reply to an append request. The result is "ok" or "fail"."""

    result: str

    def __str__(self) -> str:
        route = _format_route("RecordAppendRsp", self)
        return f"{route}: {self.result}"


# -- shutdown


class QuitMessage(MessageStub):
    """Tells the master that a client has finished, or tells a chunk server to stop."""

    def __str__(self) -> str:
        return _format_route("Quit", self)
