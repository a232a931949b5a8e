"""Provided messages for lecture 9. Each constructor takes the sender and destination first.

To add a field to a message, extend its class.
"""

from dataclasses import dataclass

from emulators.api.lectures import words
from emulators.api.students import MessageStub


def _format_message(name: str, message: MessageStub, content: str) -> str:
    return f"{name} {message.source} -> {message.destination}: {content}"


# -- between the client and the master


@dataclass(eq=False)
class ClientJobStartMessage(MessageStub):
    """The client's request to count the words in some files."""

    filenames: list[str]
    number_partitions: int

    def __str__(self) -> str:
        files = words.plural(len(self.filenames), "file")
        content = f"{files}, {words.plural(self.number_partitions, 'partition')}"
        return _format_message("ClientJobStartMessage", self, content)


@dataclass(eq=False)
class ClientJobCompletedMessage(MessageStub):
    """The master's reply to the client, which lists the result files."""

    result_files: list[str]

    def __str__(self) -> str:
        return _format_message("ClientJobCompletedMessage", self, ", ".join(self.result_files))


# -- between the master and the workers


@dataclass(eq=False)
class MapTaskMessage(MessageStub):
    """Makes a worker a mapper and assigns it some files."""

    filenames: list[str]
    number_partitions: int

    def __str__(self) -> str:
        files = words.plural(len(self.filenames), "file")
        content = f"{files}, {words.plural(self.number_partitions, 'partition')}"
        return _format_message("MapTaskMessage", self, content)


@dataclass(eq=False)
class ReduceTaskMessage(MessageStub):
    """Makes a worker a reducer and assigns it a partition to fetch from all mappers."""

    my_partition: int
    number_partitions: int
    number_mappers: int

    def __str__(self) -> str:
        partition = f"partition {self.my_partition} of {self.number_partitions}"
        content = f"{partition}, {words.plural(self.number_mappers, 'mapper')}"
        return _format_message("ReduceTaskMessage", self, content)


class MappingDoneMessage(MessageStub):
    """Reports that `mapper` has processed all its files. The master forwards it to the reducers."""

    def __init__(self, sender: int, destination: int) -> None:
        super().__init__(sender, destination)
        self.mapper = sender  # the master overwrites this when it forwards the report

    def __str__(self) -> str:
        return _format_message("MappingDoneMessage", self, f"mapper {self.mapper}")


@dataclass(eq=False)
class ReducingDoneMessage(MessageStub):
    """Reports to the master that a reducer has written its result file."""

    result_filename: str

    def __str__(self) -> str:
        return _format_message("ReducingDoneMessage", self, self.result_filename)


# -- shutdown


class QuitMessage(MessageStub):
    """Ends the run. The client sends it to the master, which forwards it to the workers."""
