"""The base classes of lecture 8, which create the devices and print their results.

The protocol itself is in exercises/exercise8.py.
"""

import zlib
from typing import Any

from emulators.api.students import Device, Medium

Chunk = tuple[int, list[int]]
"""The master's entry for a chunk: its handle, and the chunk servers that have allocated it."""

_MAX_SHOWN_CHARACTERS = 60


class BaseGfsNetwork:
    """Creates each device as an instance of the class that `device_class` chooses for it."""

    def __new__(cls, index: int, number_of_devices: int, medium: Medium) -> Any:
        """Return the device with this index."""
        device_class = cls.device_class(index)
        return device_class(index, number_of_devices, medium)

    @classmethod
    def device_class(cls, index: int) -> type[Device]:
        """Return the class of the device with this index."""
        raise NotImplementedError


class BaseGfsMaster(Device):
    """Prints the result of a master."""

    _metadata: dict[tuple[str, int], Chunk]

    def print_result(self) -> None:
        """Print where each chunk is stored."""
        for (filename, chunkindex), (chunkhandle, locations) in self._metadata.items():
            print(
                f"Master {self.index}: {filename}, chunk {chunkindex} = handle {chunkhandle}"
                f" on chunk servers {locations}, the first is the primary"
            )


class BaseGfsChunkserver(Device):
    """Prints the result of a chunk server."""

    localchunks: dict[int, str]

    def print_result(self) -> None:
        """Print the start of each chunk, with a checksum that makes the copies easy to compare."""
        if not self.localchunks:
            print(f"Chunk server {self.index}: no chunk")
        for chunkhandle, content in self.localchunks.items():
            checksum = zlib.crc32(content.encode())
            print(
                f"Chunk server {self.index}: chunk {chunkhandle}, {len(content)} characters,"
                f" checksum {checksum:08x}: {_abbreviate(content) or 'empty'}"
            )


class BaseGfsClient(Device):
    """Prints the result of a client."""

    locations: list[int]
    records_stored: int

    def has_given_up(self) -> bool:
        """Return whether the client has used up its attempts for a record."""
        raise NotImplementedError

    def present_record(self) -> str:
        """Return the record that the client is trying to append."""
        raise NotImplementedError

    def print_progress(self, number_of_records: int) -> None:
        """Print how many of the client's records are stored, and where it gave up if it did."""
        text = f"Client {self.index}: {self.records_stored} of {number_of_records} records stored"
        if self.has_given_up():
            server = f"chunk server {self.locations[0]}" if self.locations else "the master"
            text += f"; gave up on {self.present_record()}: no useful answer from {server}"
        print(text)


def _abbreviate(content: str) -> str:
    if len(content) <= _MAX_SHOWN_CHARACTERS:
        return content
    ellipsis = "..."
    return content[: _MAX_SHOWN_CHARACTERS - len(ellipsis)] + ellipsis
