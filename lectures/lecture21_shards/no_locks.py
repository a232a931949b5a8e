"""The opening example of lecture 21: transactions that lock nothing."""

from __future__ import annotations

from emulators.api.students import MessageStub, System
from lectures.lecture21_shards.given import BaseGroup, Client, Controller
from lectures.lecture21_shards.messages import Decision, Prepare, Request, Result, Vote
from lectures.lecture21_shards.store import shard_of

__per_run__ = True


class CarelessGroup(BaseGroup):
    """Swaps one of its keys with a key of another group: it reads both, and then writes both."""

    def handle(self, message: MessageStub) -> None:
        """Take the next step of a swap."""
        attempt = (self.index, 1)
        if isinstance(message, Request):
            self.request = message
            own_key, other_key = message.operation.keys
            self.values = {own_key: self.shards[shard_of(own_key)].values[own_key]}
            owner = self.configurations[0][shard_of(other_key)]
            self.medium.send(Prepare(self.index, owner, attempt, (other_key,)))
        elif isinstance(message, Prepare):
            values = {key: self.shards[shard_of(key)].values[key] for key in message.keys}
            self.medium.send(Vote(self.index, message.source, message.attempt, values))
        elif isinstance(message, Vote) and message.values:
            values = self.request.operation.apply(self.values | message.values)
            self._write(values)
            self.medium.send(Decision(self.index, message.source, attempt, values))
            self.medium.send(Result(self.index, self.request.source, self.request.number, values))
        elif isinstance(message, Decision) and message.values:
            self._write(message.values)

    def _write(self, values: dict[str, str]) -> None:
        for key, value in values.items():
            if shard_of(key) in self.shards:
                self.shards[shard_of(key)].values[key] = value


class Swapper(Client):
    """A client with a single operation."""

    def run(self) -> None:
        """Swap b with a neighbor: a for the first client, and c for the second."""
        is_first = self.index == self.number_of_devices - 2
        self.perform("swap(a, b)" if is_first else "swap(b, c)")


class NoLocks(System):
    """A deliberately flawed store: two swaps run at the same time, and nothing is locked."""

    roles = {Controller: 1, CarelessGroup: ..., Swapper: 2}
