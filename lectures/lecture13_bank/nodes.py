"""Nodes, observer and messages of the bank in lecture 13, which its master commands."""

from __future__ import annotations

from collections.abc import Mapping
from numbers import Number
from types import MappingProxyType
from typing import Any

from emulators.api.lectures import draw, mix
from emulators.api.students import Device, MessageStub


class Command(MessageStub):
    """Message with a command: the name of a method, and its arguments. `name` and `arguments`
    are those of a method of the receiver.
    """

    def __init__(self, sender: int, destination: int, name: str, arguments: list[Any]) -> None:
        super().__init__(sender, destination)
        self.name = name
        self.arguments = arguments

    def __str__(self) -> str:
        words = " ".join(map(str, [self.name, *self.arguments]))
        return f"Command {self.source} -> {self.destination}: {words}"


class Reply(MessageStub):
    """Message with the result of a command.

    `sent` are the destinations of the transfers and tokens that it made the node send, one each.
    """

    def __init__(
        self, sender: int, destination: int, name: str, values: list[Any], sent: list[int]
    ) -> None:
        super().__init__(sender, destination)
        self.name = name
        self.values = values
        self.sent = sent

    def __str__(self) -> str:
        words = " ".join(map(str, [self.name, *self.values]))
        return f"Reply {self.source} -> {self.destination}: {words}"


class CommandingDevice(Device):
    """Base class of devices that send commands and wait for the replies."""

    def __init__(self, index: int, number_of_devices: int, medium: Any) -> None:
        super().__init__(index, number_of_devices, medium)
        self._kept: list[Any] = []  # what came while a reply was waited for

    def ask(self, device: int, name: str, *arguments: Any) -> Any:
        """Send a command, wait for its reply and return that."""
        self.medium.send(Command(self.index, device, name, list(arguments)))
        while True:
            message: Any = self.medium.wait_for_message()
            if isinstance(message, Reply) and (message.source, message.name) == (device, name):
                return message
            self._kept.append(message)

    def next_message(self) -> Any:
        """Return the next message that arrived while the device waited for a reply."""
        return self._kept.pop(0) if self._kept else self.medium.wait_for_message()


_MOST_AMOUNT = 100
_BURST = 4  # transfers at once, with a long backlog


class Record:
    """Record of a node for one snapshot: its balance, and the messages in its channels.

    `balance`: its own. `channels`: for each node, the amounts that were on their way from there.
    `open`: the channels that are still being recorded; the record is complete when there is none.
    """

    def __init__(self, balance: int, sources: list[int]) -> None:
        self.balance = balance
        self.channels: dict[int, list[int]] = {source: [] for source in sources}
        self.open = set(sources)


class Node(Device):
    """Node of the bank; the exercise writes what it does with money and snapshot tokens.

    In a script a message waits in its channel until the master says Receive. Without a script a
    node sends money by itself, and takes every message as soon as it arrives. In a live run a
    person asks for transfers and snapshots, and a node sends each complete record to the observer.
    """

    _is_by_hand = False
    _reported: frozenset[int] = frozenset()  # snapshots whose records the observer has been sent

    def __init__(self, index: int, number_of_devices: int, medium: Any) -> None:
        super().__init__(index, number_of_devices, medium)
        self.number = index  # of the node, in a script
        self.balance = 0  # the grader reads this
        self.others: list[int] = []  # the other nodes: there is a channel to and from each
        self.records: dict[int, Record] = {}  # by snapshot; the grader reads this
        self._commanders: list[int] = []  # in a script, master and observer
        self._is_created = False
        self._sent: list[int] = []  # destinations of what was sent since the last reply
        self._seen: set[int] = set()  # snapshots of which a token has come, or begun here
        self._cuts: set[int] = set()  # snapshots whose cut was noted
        self._transfers_left = 0
        self._master = index
        self._is_open = True

    # -- for the exercise

    def record(self, snapshot: int) -> None:
        """Record the balance for a snapshot, and begin to record all incoming channels."""
        self.records[snapshot] = Record(self.balance, self.others)
        self._note_cuts()

    def send_money(self, destination: int, amount: int) -> None:
        """Send `amount` to another node."""
        raise NotImplementedError

    def handle(self, message: MessageStub) -> None:
        """Handle a transfer of money or a snapshot token. The exercise overrides this."""
        raise NotImplementedError

    def begin_snapshot(self, snapshot: int) -> None:
        """Begin a snapshot, as its first node. The exercise overrides this."""
        raise NotImplementedError

    # -- the loop

    def run(self) -> None:
        """Carry out commands and receive messages, until the bank is closed."""
        self._count_what_is_sent()
        while self._is_open:
            message = self._next()
            if isinstance(message, Command):
                getattr(self, f"_{message.name.lower()}")(message, *message.arguments)
            elif message is not None:
                self._take(message)
            else:
                self._transfer_now_and_then()
                self.medium.wait_for_next_round()
            if self._is_by_hand:
                self._report_records()

    def _count_what_is_sent(self) -> None:
        """Count the messages sent to each channel, so that the master knows which are empty.

        A node is free to send in its own way, so this cannot be left to a method of ours.
        """
        send = self.medium.send

        def counted(message: MessageStub) -> None:
            if not isinstance(message, (Command, Reply)):
                self._sent.append(int(message.destination))
            send(message)

        self.medium.send = counted  # type: ignore[method-assign]

    def _next(self) -> Any:
        """Wait for a message and return it; return None when it is time to send money.

        In a script only commands are received: what comes from other nodes stays in its channel.
        """
        if self._commanders:
            return self.medium.wait_for_message_from(self._commanders)
        if self._transfers_left:
            return self.medium.receive()
        return self.medium.wait_for_message()

    def _take(self, message: Any) -> list[Any]:
        """Handle a message from a channel; return its class, its number, and whether that is
        new.
        """
        amount, snapshot = getattr(message, "amount", None), getattr(message, "snapshot", -1)
        is_first = amount is None and snapshot not in self._seen
        self.handle(message)
        self._note_cuts()
        if amount is None:
            self._seen.add(snapshot)
        return [type(message).__name__, snapshot if amount is None else amount, is_first]

    def _note_cuts(self) -> None:
        """Record in the trace that a new snapshot contains this node's state."""
        for snapshot in self.records.keys() - self._cuts:
            self._cuts.add(snapshot)
            self.medium.cut(snapshot)

    def _reply(self, command: Command, *values: Any) -> None:
        sent, self._sent = self._sent, []
        self.medium.send(Reply(self.index, command.source, command.name, list(values), sent))

    # -- commands: each is answered by a reply of its name

    def _create(
        self, command: Command, number: int, balance: int, others: list[int], by: list[int]
    ) -> None:
        """Start the node; `by` are master and observer of a script, if there is one."""
        self._commanders = by
        self._is_created = True
        self.number = number
        self.balance = balance
        self.others = list(others)
        self._reply(command)

    def _connect(self, command: Command, other: int) -> None:
        self.others.append(other)
        self._reply(command)

    def _send(self, command: Command, destination: int, amount: int) -> None:
        """Send money to another node; reply with the balance if it is too small."""
        if amount > self.balance:
            self._reply(command, False, self.balance)
            return
        self.send_money(destination, amount)
        self._reply(command, True, self.balance)

    def _receive(self, command: Command, source: int) -> None:
        """Wait for a message from a channel, and handle it."""
        message = self.medium.wait_for_message_from([source])
        self._reply(command, *self._take(message))

    def _begin(self, command: Command, snapshot: int) -> None:
        if not (self._is_by_hand and snapshot in self._seen):  # a person was quicker
            self._begin_here(snapshot)
        self._reply(command)

    def _begin_here(self, snapshot: int) -> None:
        self.begin_snapshot(snapshot)
        self._note_cuts()
        self._seen.add(snapshot)

    def _collect(self, command: Command, snapshot: int) -> None:
        self._reply(command, *self._record_of(snapshot))

    def _record_of(self, snapshot: int) -> list[Any]:
        """Return a snapshot, whether it has a record, its balance, its channels and those open."""
        record = self.records.get(snapshot)
        if record is None:
            return [snapshot, False, 0, [], []]
        channels = [[source, *amounts] for source, amounts in sorted(record.channels.items())]
        still_open = sorted(set(record.open) & set(self.others))
        return [snapshot, True, record.balance, channels, still_open]

    def _go(self, command: Command, transfers: int) -> None:
        self._transfers_left = transfers
        self._master = command.source
        self._reply(command)
        if not transfers:
            self._say_done()

    def _kill(self, command: Command) -> None:
        self._is_open = False

    # -- without a script

    def _transfer_now_and_then(self) -> None:
        """Send money to a random node in every second round."""
        if self._is_by_hand:
            self._transfers_left = 0
            self._say_done()
        elif draw(self, 2):
            for _ in range(mix.count(1, long=min(self._transfers_left, _BURST))):
                self._transfer()
            if not self._transfers_left:
                self._say_done()

    def _transfer(self) -> None:
        self._transfers_left -= 1
        if self.balance > 0:
            other = mix.node(self.others[draw(self, len(self.others))], self.others)
            usual = 1 + draw(self, min(self.balance, _MOST_AMOUNT))
            self.send_money(other, mix.value(usual, min(self.balance, 10), empty=self.balance))

    def _say_done(self) -> None:
        self.medium.send(Reply(self.index, self._master, "Done", [], []))

    # -- in a live run

    def go_by_hand(self) -> None:
        """Leave transfers and snapshots to a person."""
        self._is_by_hand = True

    @property
    def is_in_business(self) -> bool:
        """Whether the master has created and connected all nodes, and has told this one so."""
        return self._master != self.index

    def take_snapshot(self) -> None:
        """Begin the first snapshot that this node has not heard of; others may begin it, too."""
        self._begin_here(1 + max(self._seen | self._cuts, default=0))
        self._report_records()

    def _report_records(self) -> None:
        for snapshot in sorted(self.records.keys() - self._reported):
            if not (values := self._record_of(snapshot))[-1]:
                self._reported |= {snapshot}
                self.medium.send(
                    Reply(self.index, self.number_of_devices - 2, "Record", values, [])
                )

    def appearance(self) -> dict[str, str]:
        """Return the name of the node, which has its number in the script."""
        return {"name": f"node {self.number}" if self._is_created else f"device {self.index}"}

    def print_result(self) -> None:
        """Print the balance, if the node was created."""
        if self._is_created:
            print(f"Node {self.number}: balance {self.balance}")


class Observer(CommandingDevice):
    """Device that starts snapshots and collects their records, when the master says so."""

    _records: tuple[Reply, ...] = ()  # those that nodes have sent in a live run
    totals: Mapping[int, tuple[Any, Any]] = MappingProxyType({})
    """By complete snapshot of a live run: the money in the nodes, and that in the channels."""

    def run(self) -> None:
        """Carry out commands until the bank is closed."""
        while True:
            command = self.next_message()
            if isinstance(command, Reply) and command.name == "Record":
                self._add_up(command)
            if not isinstance(command, Command):
                continue
            if command.name == "Kill":
                return
            values, sent = getattr(self, f"_{command.name.lower()}")(*command.arguments)
            self.medium.send(Reply(self.index, command.source, command.name, values, sent))

    def appearance(self) -> dict[str, str]:
        """Return the label of the observer in the window."""
        return {"text": "observer", "shape": "diamond", "name": "observer"}

    def _add_up(self, record: Reply) -> None:
        """Keep the record of a node; with the last one of a snapshot, log its money."""
        self._records += (record,)
        snapshot = record.values[0]
        found = {
            record.source: record.values for record in self._records if record.values[0] == snapshot
        }
        balances = [balance for _, _, balance, _, _ in found.values()]
        channels = [channel for *_, own, _ in found.values() for channel in own]
        amounts = [amount for _, *caught in channels for amount in caught]
        are_amounts = all(isinstance(amount, Number) for amount in (*balances, *amounts))
        if len(found) == self.index and are_amounts:
            kept, on_its_way = sum(balances), sum(amounts)
            self.totals = {**self.totals, snapshot: (kept, on_its_way)}
            self.medium.log(
                f"snapshot {snapshot} has {kept} in nodes and {on_its_way} in channels, "
                f"together {kept + on_its_way}"
            )

    def _begin(self, snapshot: int, node: int) -> tuple[list[Any], list[int]]:
        """Let a node begin a snapshot; return the messages that it sent."""
        return [], self.ask(node, "Begin", snapshot).sent

    def _start(self, snapshot: int, node: int) -> tuple[list[Any], list[int]]:
        """Let a node begin a snapshot without waiting, so that several overlap."""
        self.medium.send(Command(self.index, node, "Begin", [snapshot]))
        return [], []

    def _collect(
        self, snapshot: int, nodes: list[int], patience: int
    ) -> tuple[list[Any], list[int]]:
        """Collect the records of all nodes; ask again for incomplete ones, for some rounds.

        Returns what each of them replied: is there a record, its balance, its channels, those open.
        """
        replies = []
        for node in nodes:
            _, is_there, *values = self.ask(node, "Collect", snapshot).values
            while patience and not (is_there and not values[-1]):
                patience -= 1
                self.medium.wait_for_next_round()
                _, is_there, *values = self.ask(node, "Collect", snapshot).values
            replies.append([node, is_there, *values])
        return replies, []
