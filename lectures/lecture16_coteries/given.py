"""Provided code for lecture 16: the message classes and the code that displays a device's state."""

from typing import Any

from emulators.api.students import MessageStub, WorkerDevice

__per_run__ = True  # so that `--set` can change the constant

LOG_QUEUES = False
"""Whether each voter logs the requests that are waiting for its vote."""


class Request(MessageStub):
    """Asks for the receiver's vote. `timestamp` is the round in which the request was made."""

    def __init__(self, sender: int, destination: int, timestamp: int) -> None:
        super().__init__(sender, destination)
        self.timestamp = timestamp

    def __str__(self) -> str:
        return f"Request {self.source} -> {self.destination}: timestamp {self.timestamp}"


class Yes(MessageStub):
    """Gives the sender's vote to the receiver."""


class Inquire(MessageStub):
    """Asks the receiver to return a vote. `timestamp` identifies the request holding the vote."""

    def __init__(self, sender: int, destination: int, timestamp: int) -> None:
        super().__init__(sender, destination)
        self.timestamp = timestamp

    def __str__(self) -> str:
        return f"Inquire {self.source} -> {self.destination}: timestamp {self.timestamp}"


class Relinquish(MessageStub):
    """Returns a vote that the sender has not used."""


class Release(MessageStub):
    """Returns a vote after the sender has left the critical section."""


class Received(MessageStub):
    """Acknowledges the message identified by `number`."""

    def __init__(self, sender: int, destination: int, number: int) -> None:
        super().__init__(sender, destination)
        self.number = number

    def __str__(self) -> str:
        return f"Received {self.source} -> {self.destination}: number {self.number}"


class BaseSanders(WorkerDevice):
    """Displays a device's state in the log, the window, and the final output."""

    # `Sanders` maintains these attributes.
    coterie: list[int]
    waiting: bool
    inside: bool
    yes_votes: int
    queue: list[tuple[int, int]]
    entries: int
    relinquishes: int

    logged = ""
    """The queue as it was last logged."""

    def log_queue(self) -> None:
        """Log the requests waiting for this device's vote if the queue has changed."""
        queue = ", ".join(f"{index} (asked at {time})" for time, index in sorted(self.queue))
        if LOG_QUEUES and queue != self.logged:
            self.medium.log(f"deferred: {queue or 'nobody'}", "queues")
            self.logged = queue

    def appearance(self) -> dict[str, Any]:
        """Draw a red disc if inside, a yellow square if waiting, or a green square if idle."""
        values = {"gave back": self.relinquishes} if self.relinquishes else {}
        if self.inside:
            return {"values": values, "color": "red", "shape": "disc"}
        return {"values": values, "color": "yellow" if self.waiting else "green", "shape": "square"}

    def print_result(self) -> None:
        """Print the final state and the counters."""
        if self.inside:
            state = "inside"
        elif self.waiting:
            state = "waiting"
        else:
            state = "idle"
        print(
            f"Device {self.index}: {state}, entries {self.entries}, relinquishes "
            f"{self.relinquishes}, yes votes {self.yes_votes} of {len(self.coterie)}, "
            f"coterie {self.coterie}"
        )
