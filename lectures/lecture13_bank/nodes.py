"""The base class for the bank nodes in lecture 13, and the observer that collects their records.

The master and the observer control the nodes with `Command` messages, and the nodes respond with
`Reply` messages. For the exercise, you need only `Record` and the first few `Node` methods.
"""

from __future__ import annotations

from collections.abc import Mapping
from numbers import Number
from types import MappingProxyType
from typing import Any

from emulators.api.lectures import choosing, draw, mix
from emulators.api.students import Device, MessageStub


class Command(MessageStub):
    """Tells the receiver to call one of its methods. For example, "Send" calls `_send`."""

    def __init__(self, sender: int, destination: int, name: str, arguments: list[Any]) -> None:
        super().__init__(sender, destination)
        self.name = name
        self.arguments = arguments

    def __str__(self) -> str:
        words = " ".join(map(str, [self.name, *self.arguments]))
        return f"Command {self.source} -> {self.destination}: {words}"


class Reply(MessageStub):
    """The result of a command.

    `sent` lists the destination of each transfer or token sent while executing the command.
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
    """The base class for devices that send commands and wait for the replies."""

    def __init__(self, index: int, number_of_devices: int, medium: Any) -> None:
        super().__init__(index, number_of_devices, medium)
        self._kept: list[Any] = []  # messages that arrived while waiting for a reply

    def ask(self, device: int, name: str, *arguments: Any) -> Any:
        """Send a command, wait for the reply, and return it."""
        self.medium.send(Command(self.index, device, name, list(arguments)))
        while True:
            message: Any = self.medium.wait_for_message()
            if isinstance(message, Reply) and (message.source, message.name) == (device, name):
                return message
            self._kept.append(message)

    def next_message(self) -> Any:
        """Return the oldest message that `ask` has set aside, or else wait for a new one."""
        if self._kept:
            return self._kept.pop(0)
        return self.medium.wait_for_message()


_MAX_AMOUNT = 100
_EQUAL_AMOUNT = 10  # the amount of most transfers when a test needs equal values
_BURST = 4  # the number of transfers a node makes at once when a test needs a long backlog


class Record:
    """What one node has recorded for one snapshot.

    `balance` is the recorded balance. `channels[source]` lists the amounts that were in transit
    from node `source`. `open` is the set of nodes whose channels are still being recorded. The
    record is complete when that set is empty.
    """

    def __init__(self, balance: int, sources: list[int]) -> None:
        self.balance = balance
        self.channels: dict[int, list[int]] = {source: [] for source in sources}
        self.open = set(sources)


class Node(Device):
    """The base class of `BankNode`. The subclass handles money and snapshot tokens.

    With a script, each message stays in its channel until the master sends a Receive command.
    Without one, a node makes random transfers and handles each message as soon as it arrives. In a
    live run, the user asks for transfers and snapshots, and a node sends each complete record to
    the observer.
    """

    _is_by_hand = False
    _reported: frozenset[int] = frozenset()  # snapshots whose records were sent to the observer

    def __init__(self, index: int, number_of_devices: int, medium: Any) -> None:
        super().__init__(index, number_of_devices, medium)
        self.number = index  # the node's number in the script
        self.balance = 0
        self.others: list[int] = []  # the other nodes, each with a channel in both directions
        self.records: dict[int, Record] = {}  # keyed by snapshot number
        self._commanders: list[int] = []  # the master and the observer, if there is a script
        self._is_created = False
        self._sent: list[int] = []  # the destination of each message sent since the last reply
        self._seen: set[int] = set()  # snapshots that started here or whose token has arrived
        self._cuts: set[int] = set()  # snapshots whose cut has been added to the trace
        self._transfers_left = 0
        self._master = index
        self._is_open = True

    # -- methods that the exercise calls or overrides

    def record(self, snapshot: int) -> None:
        """Record the balance for a snapshot and start recording all incoming channels."""
        self.records[snapshot] = Record(self.balance, self.others)
        self._note_cuts()

    def send_money(self, destination: int, amount: int) -> None:
        """Send `amount` to another node. The exercise overrides this."""
        raise NotImplementedError

    def handle(self, message: MessageStub) -> None:
        """Handle a transfer or a snapshot token. The exercise overrides this."""
        raise NotImplementedError

    def begin_snapshot(self, snapshot: int) -> None:
        """Start a new snapshot at this node. The exercise overrides this."""
        raise NotImplementedError

    # -- the main loop

    def run(self) -> None:
        """Execute commands and receive messages until the bank is closed."""
        self._count_what_is_sent()
        while self._is_open:
            message = self._next()
            if isinstance(message, Command):  # For example, "Send" calls `_send`.
                getattr(self, f"_{message.name.lower()}")(message, *message.arguments)
            elif message is not None:
                self._take(message)
            else:
                self._transfer_now_and_then()
                self.medium.wait_for_next_round()
            if self._is_by_hand:
                self._report_records()

    def _count_what_is_sent(self) -> None:
        """Make `medium.send` record the destination of each transfer and token.

        The master needs these destinations to know which channels are empty. The exercise calls
        `medium.send` directly, so that method has to be wrapped.
        """
        send = self.medium.send

        def count_and_send(message: MessageStub) -> None:
            if not isinstance(message, (Command, Reply)):
                self._sent.append(int(message.destination))
            send(message)

        self.medium.send = count_and_send  # type: ignore[method-assign]

    def _next(self) -> Any:
        """Return the next message, or None if there is none and the node has transfers to make.

        With a script, only commands are received. Messages from other nodes stay in their channels.
        """
        if self._commanders:
            return self.medium.wait_for_message_from(self._commanders)
        if self._transfers_left:
            return self.medium.receive()
        return self.medium.wait_for_message()

    def _take(self, message: Any) -> list[Any]:
        """Handle a message from another node and return a description for the master.

        The description consists of the message's class name, its amount or snapshot number, and
        whether it is the first token this node has received for that snapshot.
        """
        amount = getattr(message, "amount", None)
        snapshot = getattr(message, "snapshot", -1)
        is_token = amount is None
        is_first_token = is_token and snapshot not in self._seen
        self.handle(message)
        self._note_cuts()
        if is_token:
            self._seen.add(snapshot)
        value = snapshot if is_token else amount
        return [type(message).__name__, value, is_first_token]

    def _note_cuts(self) -> None:
        """Add a cut to the trace for each new record."""
        for snapshot in self.records.keys() - self._cuts:
            self._cuts.add(snapshot)
            self.medium.cut(snapshot)

    def _reply(self, command: Command, *values: Any) -> None:
        """Reply to a command with `values`.

        The reply also lists the destinations of the transfers and tokens sent since the last reply.
        """
        destinations = self._sent
        self._sent = []
        self.medium.send(
            Reply(self.index, command.source, command.name, list(values), destinations)
        )

    # -- commands (a reply has the same name as its command)

    def _create(
        self, command: Command, number: int, balance: int, others: list[int], by: list[int]
    ) -> None:
        """Execute Create: set the node's number in the script, its balance, and its peers.

        If there is a script, `by` has the indices of the master and the observer, whose commands
        the node then waits for. Otherwise, it is empty.
        """
        self._commanders = by
        self._is_created = True
        self.number = number
        self.balance = balance
        self.others = list(others)
        self._reply(command)

    def _connect(self, command: Command, other: int) -> None:
        """Add the channels to and from a new node, whose device index is `other`."""
        self.others.append(other)
        self._reply(command)

    def _send(self, command: Command, destination: int, amount: int) -> None:
        """Send money if the balance allows it. Reply with a success flag and the balance."""
        if amount > self.balance:
            self._reply(command, False, self.balance)
            return
        self.send_money(destination, amount)
        self._reply(command, True, self.balance)

    def _receive(self, command: Command, source: int) -> None:
        """Wait for a message from `source` and handle it."""
        message = self.medium.wait_for_message_from([source])
        self._reply(command, *self._take(message))

    def _begin(self, command: Command, snapshot: int) -> None:
        """Start a snapshot, unless the user of a live run has already started it."""
        is_started_by_user = self._is_by_hand and snapshot in self._seen
        if not is_started_by_user:
            self._begin_here(snapshot)
        self._reply(command)

    def _begin_here(self, snapshot: int) -> None:
        """Call the exercise's `begin_snapshot`, and record that the snapshot has started here."""
        self.begin_snapshot(snapshot)
        self._note_cuts()
        self._seen.add(snapshot)

    def _collect(self, command: Command, snapshot: int) -> None:
        """Reply with this node's record for a snapshot."""
        self._reply(command, *self._record_of(snapshot))

    def _record_of(self, snapshot: int) -> list[Any]:
        """Return a record as the values of a reply.

        The values are the snapshot number, whether the record exists, the balance, the channel
        states, and the channels that are still open.
        """
        record = self.records.get(snapshot)
        if record is None:
            return [snapshot, False, 0, [], []]
        channels = [[source, *amounts] for source, amounts in sorted(record.channels.items())]
        still_open = sorted(set(record.open) & set(self.others))
        return [snapshot, True, record.balance, channels, still_open]

    def _go(self, command: Command, transfers: int) -> None:
        """Start making this many random transfers, and report to the master after the last."""
        self._transfers_left = transfers
        self._master = command.source
        self._reply(command)
        if not transfers:
            self._say_done()

    def _kill(self, command: Command) -> None:
        """Make `run` return. This command has no reply."""
        self._is_open = False

    # -- without a script

    def _transfer_now_and_then(self) -> None:
        """Send money to a random node, every other round on average.

        After the last transfer, tell the master. In a live run the user makes the transfers, so the
        node reports at once that it is done.
        """
        if self._is_by_hand:
            self._transfers_left = 0
            self._say_done()
        elif draw(self, 2) == 1:
            # This is a single transfer, or a burst of them if a test needs a long backlog.
            for _ in range(mix.count(1, long=min(self._transfers_left, _BURST))):
                self._transfer()
            if not self._transfers_left:
                self._say_done()

    def _transfer(self) -> None:
        """Send a random amount to a random node, if this node has any money.

        A test may ask for edge cases, for which `mix` replaces the random choices.
        """
        self._transfers_left -= 1
        if self.balance > 0 and self.others:  # A lost command may have left it without neighbors.
            with choosing(f"transfer {self._transfers_left}"):
                receiver = self.others[draw(self, len(self.others))]
                receiver = mix.node(receiver, self.others)
                amount = 1 + draw(self, min(self.balance, _MAX_AMOUNT))
                equal_amount = min(self.balance, _EQUAL_AMOUNT)
                amount = mix.value(amount, equal=equal_amount, empty=self.balance)
            self.send_money(receiver, amount)

    def _say_done(self) -> None:
        """Tell the master that this node has made all its transfers."""
        self.medium.send(Reply(self.index, self._master, "Done", [], []))

    # -- in a live run

    def go_by_hand(self) -> None:
        """Leave transfers and snapshots to the user."""
        self._is_by_hand = True

    @property
    def is_in_business(self) -> bool:
        """Whether the master has set up all nodes and told this one to start."""
        # `_master` is the node's own index until the command Go arrives.
        return self._master != self.index

    def take_snapshot(self) -> None:
        """Start a snapshot whose number is one more than the highest that this node knows.

        Another node may choose the same number at the same time.
        """
        self._begin_here(1 + max(self._seen | self._cuts, default=0))
        self._report_records()

    def _report_records(self) -> None:
        """Send the observer each complete record that it has not been sent yet."""
        for snapshot in sorted(self.records.keys() - self._reported):
            values = self._record_of(snapshot)
            *_, still_open = values
            if not still_open:
                self._reported |= {snapshot}
                observer = self.number_of_devices - 2
                self.medium.send(Reply(self.index, observer, "Record", values, []))

    def appearance(self) -> dict[str, str]:
        """Name the node after its number in the script."""
        return {"name": f"node {self.number}" if self._is_created else f"device {self.index}"}

    def print_result(self) -> None:
        """Print the balance, if the node was created."""
        if self._is_created:
            print(f"Node {self.number}: balance {self.balance}")


class Observer(CommandingDevice):
    """The device that starts snapshots and collects their records on behalf of the master."""

    _records: tuple[Reply, ...] = ()  # the records that nodes have sent in a live run
    totals: Mapping[int, tuple[Any, Any]] = MappingProxyType({})
    """The money in the nodes and in the channels, for each complete snapshot of a live run."""

    def run(self) -> None:
        """Execute commands until the bank is closed."""
        while True:
            command = self.next_message()
            if isinstance(command, Reply) and command.name == "Record":
                self._add_up(command)
            if not isinstance(command, Command):
                continue
            if command.name == "Kill":
                return
            # For example, "Begin" calls `_begin`, which returns the two fields of the reply.
            values, sent = getattr(self, f"_{command.name.lower()}")(*command.arguments)
            self.medium.send(Reply(self.index, command.source, command.name, values, sent))

    def appearance(self) -> dict[str, str]:
        """Return the observer's label and shape for the window."""
        return {"text": "observer", "shape": "diamond", "name": "observer"}

    def _add_up(self, record: Reply) -> None:
        """Store a node's record. If all nodes have now reported that snapshot, log its total.

        The total is also stored in `totals`. It is skipped if any recorded value is not a number.
        """
        self._records += (record,)
        snapshot, *_ = record.values
        records = {}  # for this snapshot, by node
        for reply in self._records:
            reply_snapshot, *_ = reply.values
            if reply_snapshot == snapshot:
                records[reply.source] = reply.values
        balances = []
        amounts = []
        for _snapshot, _exists, balance, channels, _still_open in records.values():
            balances.append(balance)
            for _source, *in_transit in channels:
                amounts += in_transit
        are_numbers = all(isinstance(value, Number) for value in balances + amounts)
        number_of_nodes = self.index  # the observer comes right after the nodes
        if len(records) == number_of_nodes and are_numbers:
            in_nodes = sum(balances)
            in_channels = sum(amounts)
            self.totals = {**self.totals, snapshot: (in_nodes, in_channels)}
            self.medium.log(
                f"snapshot {snapshot} has {in_nodes} in nodes and {in_channels} in channels, "
                f"together {in_nodes + in_channels}"
            )

    def _begin(self, snapshot: int, node: int) -> tuple[list[Any], list[int]]:
        """Tell a node to start a snapshot, and wait until it has.

        The result is the `values` and `sent` of the observer's reply: no values, and the
        destinations of the node's tokens.
        """
        return [], self.ask(node, "Begin", snapshot).sent

    def _start(self, snapshot: int, node: int) -> tuple[list[Any], list[int]]:
        """Tell a node to start a snapshot, without waiting, so that snapshots can overlap.

        The result is the `values` and `sent` of the observer's reply, both of which are empty.
        """
        self.medium.send(Command(self.index, node, "Begin", [snapshot]))
        return [], []

    def _collect(
        self, snapshot: int, nodes: list[int], rounds_left: int
    ) -> tuple[list[Any], list[int]]:
        """Collect every node's record, retrying incomplete ones for up to `rounds_left` rounds.

        The result is the `values` and `sent` of the observer's reply. `values` has a list for each
        node: its index, whether it has a record, the balance, the channels, and the channels that
        are still open. `sent` is empty.
        """
        replies = []
        for node in nodes:
            while True:
                reply = self.ask(node, "Collect", snapshot)
                _, exists, balance, channels, still_open = reply.values
                is_complete = exists and not still_open
                if is_complete or not rounds_left:
                    break
                rounds_left -= 1
                self.medium.wait_for_next_round()
            replies.append([node, exists, balance, channels, still_open])
        return replies, []
