"""Base classes for lecture 8, which print the devices' results.

The protocol itself is in exercises/exercise8.py.
"""

import re
import zlib
from collections import Counter

from emulators.api.students import Device

# Each run gets its own copy of this module, so changes to its classes do not outlast the run.
__per_run__ = True

Chunk = tuple[int, list[int]]
"""The master's entry for a chunk: its handle and the chunk servers that have allocated it."""

_MAX_SHOWN_CHARACTERS = 60
_RECORD = re.compile(r"\[[^][]+\]")  # such as [6.2]


class BaseGfsMaster(Device):
    """Prints a master's result."""

    _metadata: dict[tuple[str, int], Chunk]

    def print_result(self) -> None:
        """Print where each chunk is stored."""
        for (filename, chunkindex), (chunkhandle, locations) in self._metadata.items():
            print(
                f"Master {self.index}: {filename}, chunk {chunkindex} = handle {chunkhandle}"
                f" on chunk servers {locations} (primary first)"
            )


class BaseGfsChunkserver(Device):
    """Prints a chunk server's result."""

    localchunks: dict[int, str]

    def print_result(self) -> None:
        """Print the start of each chunk, a checksum for comparing copies, and any duplicates."""
        if not self.localchunks:
            print(f"Chunk server {self.index}: no chunk")
        for chunkhandle, content in self.localchunks.items():
            checksum = zlib.crc32(content.encode())
            print(
                f"Chunk server {self.index}: chunk {chunkhandle}, {len(content)} characters,"
                f" checksum {checksum:08x}: {_abbreviate(content) or 'empty'}"
            )
            counts = Counter(_RECORD.findall(content))
            duplicates = "".join(record for record, count in counts.items() if count > 1)
            if duplicates:
                print(
                    f"Chunk server {self.index}: stored more than once: {_abbreviate(duplicates)}"
                )


class BaseGfsClient(Device):
    """Prints a client's result."""

    locations: list[int]
    records_stored: int

    def has_given_up(self) -> bool:
        """Return whether the client has used up its attempts for a record."""
        raise NotImplementedError

    def present_record(self) -> str:
        """Return the record that the client is trying to append."""
        raise NotImplementedError

    def print_progress(self, number_of_records: int) -> None:
        """Print the number of records stored and, if the client gave up, the reason."""
        text = f"Client {self.index}: {self.records_stored} of {number_of_records} records stored"
        if self.has_given_up():
            server = f"chunk server {self.locations[0]}" if self.locations else "the master"
            text += f"; gave up on {self.present_record()}: no successful reply from {server}"
        print(text)


def _abbreviate(content: str) -> str:
    if len(content) <= _MAX_SHOWN_CHARACTERS:
        return content
    ellipsis = "..."
    return content[: _MAX_SHOWN_CHARACTERS - len(ellipsis)] + ellipsis
