"""A small world for protocols: drawn delays, loss, copies, crashes and freezes, on virtual time.

Every execution appends a number of its own to the state, so that a lost or a doubled one shows.
"""

from __future__ import annotations

import heapq
import random
import struct
from collections.abc import Callable
from dataclasses import dataclass, field

from emulators.monitor.protocol_actions import (
    DoneAction,
    EnterAction,
    Note,
    ProtocolAction,
    Send,
    Ticket,
    Timing,
)
from emulators.monitor.suzuki_kasami import Protocol


def packed(numbers: list[int]) -> bytes:
    return struct.pack(f">{len(numbers)}i", *numbers)


def unpacked(state: bytes) -> list[int]:
    return list(struct.unpack(f">{len(state) // 4}i", state))


class Numbers:
    """A list of numbers, which monitors share."""

    def __init__(self) -> None:
        self.values: list[int] = []

    def serialize(self) -> bytes:
        return packed(self.values)

    def deserialize(self, data: bytes) -> None:
        self.values = unpacked(data)


@dataclass
class Network:
    """What the network does to a frame; times in seconds."""

    slowest: float = 0.02
    loss: float = 0.0
    copies: float = 0.0


@dataclass
class Process:
    """A process: its protocol, what it still wants to execute, and how it fares."""

    protocol: Protocol
    wanted: int
    dead: bool = False
    frozen_until: float = 0.0
    inside: int | None = None
    turns: dict[Ticket, int] = field(default_factory=dict)


class World:
    """`number` processes of which each executes `tasks` tasks, one after the other."""

    def __init__(
        self,
        number: int,
        tasks: int,
        seed: int = 1,
        network: Network | None = None,
        timing: Timing | None = None,
        predicate: Callable[[int, list[int]], bool] = lambda process, state: True,
        certain: bool = True,
    ) -> None:
        self.dice = random.Random(seed)
        self.network = network or Network()
        self.timing = timing or Timing(presume=None)
        self.predicate = predicate
        self.certain = certain
        self.now = 0.0
        self._queue: list[tuple[float, int, int, Process, Callable[[], None]]] = []
        self._serial = 0
        self._ids = 0
        self.done: list[int] = []
        self.lost: list[int] = []
        self.renewed = 0
        self.asked_in_vain = 0
        self.overlaps = 0
        self.processes = [self._process(index, number, tasks) for index in range(number)]
        for index in range(number):
            self._carry_out(index)
            self._wake(index)
            self.later(self.dice.uniform(0, 0.1), index, lambda i=index: self._want(i))

    def _process(self, index: int, number: int, tasks: int) -> Process:
        incarnation = self.dice.getrandbits(31)
        made = Protocol(index, number, b"", self.now, incarnation=incarnation, timing=self.timing)
        return Process(made, tasks)

    def later(self, delay: float, index: int, what: Callable[[], None]) -> None:
        """Let a process do something, unless it is dead by then."""
        self._serial += 1
        life = self.processes[index]
        heapq.heappush(self._queue, (self.now + delay, self._serial, index, life, what))

    def run(self, until: float, stop: Callable[[], bool] = lambda: False) -> None:
        while self._queue and self._queue[0][0] <= until and not stop():
            time, _, index, process, what = heapq.heappop(self._queue)
            self.now = max(self.now, time)
            if process.dead:
                continue
            if process.frozen_until > self.now:
                self.later(process.frozen_until - self.now + 1e-6, index, what)
                continue
            what()
            self._carry_out(index)

    def run_to_the_end(self, limit: float = 10_000.0) -> None:
        """Run until every living process has executed all it wants."""
        self.run(
            limit, lambda: all(process.dead or process.wanted == 0 for process in self.processes)
        )
        assert all(process.dead or process.wanted == 0 for process in self.processes), self.now

    def _wake(self, index: int) -> None:
        """Tick whenever the protocol wants to."""
        process = self.processes[index]
        process.protocol.tick(self.now)
        self._carry_out(index)
        delay = max(process.protocol.deadline() - self.now, 0.001)
        self.later(min(delay, self.timing.heartbeat / 10), index, lambda: self._wake(index))

    def _want(self, index: int) -> None:
        process = self.processes[index]
        if process.wanted:
            process.turns[process.protocol.want(self.now)] = 0

    def _enter(self, index: int, enter: EnterAction) -> None:
        process = self.processes[index]
        state = unpacked(enter.state)
        self.overlaps += any(
            process.inside is not None and not process.dead for process in self.processes
        )
        if not self.predicate(index, state):
            self.asked_in_vain += 1
            process.protocol.refused(enter.ticket, self.now)
            self._carry_out(index)
            return
        self._ids += 1
        process.inside = self._ids
        state = [*state, self._ids]
        self.later(
            self.dice.uniform(0, 0.01), index, lambda: self._leave(index, enter.ticket, state)
        )

    def _leave(self, index: int, ticket: Ticket, state: list[int]) -> None:
        process = self.processes[index]
        process.turns[ticket] = state[-1]
        process.inside = None
        process.protocol.executed(ticket, packed(state), self.now)

    def _finish(self, index: int, done: DoneAction) -> None:
        process = self.processes[index]
        identity = process.turns.pop(done.ticket)
        (self.lost if done.lost else self.done).append(identity)
        process.wanted -= not done.lost
        self.later(self.dice.uniform(0, 0.03), index, lambda: self._want(index))

    def _carry_out(self, index: int) -> None:
        while actions := self.processes[index].protocol.take():
            for action in actions:
                self._do(index, action)

    def _do(self, index: int, action: ProtocolAction) -> None:
        if isinstance(action, Send):
            for receiver in range(len(self.processes)):
                if receiver != index and action.to in (None, receiver):
                    self._send(index, receiver, action.frame)
        elif isinstance(action, EnterAction):
            self._enter(index, action)
        elif isinstance(action, DoneAction):
            self._finish(index, action)
        elif isinstance(action, Note):
            self.renewed += "regenerated" in action.text

    def _send(self, sender: int, receiver: int, frame: bytes) -> None:
        if self.dice.random() < self.network.loss:
            return
        for _ in range(1 + (self.dice.random() < self.network.copies)):
            self.later(
                self.dice.uniform(0.0005, self.network.slowest),
                receiver,
                lambda: self.processes[receiver].protocol.receive(frame, self.now, sender),
            )

    def crash(self, index: int) -> None:
        """Let a process die; if that is `certain`, the others find out at once."""
        dead = self.processes[index]
        dead.dead = True

        def hear(other: int) -> None:
            if self.processes[index] is dead:  # not started again in the meantime
                self.processes[other].protocol.on_process_died(index, self.now)

        for other in range(len(self.processes)):
            if other != index and self.certain:
                self.later(self.dice.uniform(0.1, 0.2), other, lambda other=other: hear(other))

    def restart(self, index: int, tasks: int) -> None:
        """Start a dead process again, with tasks of its own."""
        self.processes[index] = self._process(index, len(self.processes), tasks)
        self._carry_out(index)
        self._wake(index)
        self._want(index)
        self._carry_out(index)

    def freeze(self, index: int, seconds: float) -> None:
        self.processes[index].frozen_until = self.now + seconds

    def holder(self) -> int | None:
        """The living process that has the token, or None while it is on its way."""
        processes = enumerate(self.processes)
        return next(
            (index for index, process in processes if process.protocol.holds and not process.dead),
            None,
        )

    def judge(self) -> None:
        """Nothing that was reported as done is missing; nothing is there twice or that was lost."""
        alive = [process.protocol.newest for process in self.processes if not process.dead]
        state = unpacked(max(alive, key=lambda body: body.age).state)
        assert len(set(state)) == len(state)
        assert set(self.done) <= set(state)
        assert not set(self.lost) & set(state)
