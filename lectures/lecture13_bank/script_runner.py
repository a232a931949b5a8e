"""The bank's master in lecture 13, which sets up the nodes and starts the snapshots.

It either executes a script, which `script_parser` reads, or lets the nodes make random transfers.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field, replace
from itertools import permutations
from typing import Any

from emulators.api.lectures import StudentError, choosing, draw, mix, words
from lectures.lecture13_bank.nodes import Command, CommandingDevice
from lectures.lecture13_bank.script_parser import Line, parse_script

PATIENCE = 500
"""The number of rounds the observer waits for a snapshot's records if there is no script."""
_PAUSE_LIMIT = 5
"""Without a script, the master waits for fewer than this many rounds before each snapshot."""

Lack = tuple[int, bool, list[int]]
"""An incomplete record: its node, whether it exists at all, and the channels that are open."""


class CommandError(Exception):
    """Raised for a command that cannot be executed. If `ends` is true, the script stops there."""

    def __init__(self, text: str, ends: bool = False) -> None:
        super().__init__(text)
        self.ends = ends


@dataclass
class Snapshot:
    """A snapshot: the node that started it, the nodes that take part, and what they recorded.

    `money` is the sum of the opening balances of those nodes.
    """

    starter: int
    nodes: list[int]
    money: int
    balances: dict[int, int] = field(default_factory=dict)
    channels: dict[tuple[int, int], int] = field(default_factory=dict)
    is_collected: bool = False
    tokens: int = 0

    def collect(self, replies: list[Any]) -> list[Lack]:
        """Store the nodes' records from the observer's `replies`, and return the incomplete ones.

        Each incomplete record is a tuple of its node, whether it exists, and its open channels.
        """
        incomplete_records = []
        for node, exists, balance, channels, still_open in replies:
            if not exists or still_open:
                incomplete_records.append((node, exists, still_open))
            self.balances[node] = balance
            for source, *amounts in channels:
                self.channels[source, node] = sum(amounts)
        self.is_collected = not incomplete_records
        return incomplete_records

    @property
    def is_complete(self) -> bool:
        """Whether a token has arrived on every channel."""
        return self.tokens == len(self.nodes) * (len(self.nodes) - 1)

    @property
    def total(self) -> int:
        """All the money in the snapshot, both in nodes and in channels."""
        return sum(self.balances.values()) + sum(self.channels.values())


class Master(CommandingDevice):
    """The device that sets up the bank and executes the commands of a `script` one by one.

    If the script is empty, each node starts with `balance` and makes `transfers` random transfers,
    and `snapshots` snapshots are taken in the meantime. If `strict` is true, an invalid command in
    the script makes the run fail.
    """

    _is_by_hand = False
    has_opened_bank = False
    """Whether the nodes of a live run are ready for the user's requests."""

    def __init__(
        self,
        index: int,
        number_of_devices: int,
        medium: Any,
        *,
        observer: int,
        script: str = "",
        balance: int = 1000,
        transfers: int = 10,
        snapshots: int = 3,
        strict: bool = False,
    ) -> None:
        super().__init__(index, number_of_devices, medium)
        self._observer = observer
        self._script = script
        self._free = (balance, transfers, snapshots)
        self._nodes: dict[int, int] = {}  # each node's device index, by its number in the script
        self._numbers: dict[int, int] = {}  # the reverse mapping
        self._waiting: dict[tuple[int, int], int] = {}  # the number of messages in each channel
        self._snapshots: list[Snapshot] = []
        self._money = 0
        self._is_started = False
        self._is_over = False
        self._is_strict = strict
        self._mistakes: list[int] = []  # the line numbers of invalid commands

    def run(self) -> None:
        """Execute the script, or let the nodes make random transfers. Then close the bank."""
        if self._script:
            self._do_script()
        else:
            self._run_freely(*self._free)
        # In a live run, the bank stays open for the user's requests.
        while self._is_by_hand and not self._script:
            self.has_opened_bank = True
            self.next_message()
        if not self._is_over:
            self._close()
        if self._mistakes and self._is_strict:
            noun = "line" if len(self._mistakes) == 1 else "lines"
            lines = f"{noun} {words.listed(self._mistakes)}"
            raise StudentError(
                f"the script has mistakes in {lines}", "see the message below each invalid command"
            )

    def go_by_hand(self) -> None:
        """Switch to a live run, in which the user starts the snapshots and the bank stays open.

        A script is discarded, unless it has already begun.
        """
        self._is_by_hand = True
        if not self._is_started:
            self._script = ""

    def _close(self) -> None:
        """Tell all other devices to stop."""
        self._is_over = True
        for device in self.medium.ids:
            if device != self.index:
                self.medium.send(Command(self.index, device, "Kill", []))

    def _draw(self, count: int) -> int:
        """Return a random integer from 0 to `count` - 1."""
        return draw(self, count)

    # -- the script

    def _do_script(self) -> None:
        """Print and execute each command of the script, and report those that are invalid."""
        for line in parse_script(self._script):
            print(line.text)
            try:
                self._do(line)
            except CommandError as error:
                self._mistakes.append(line.number)
                outcome = "the script ends here" if error.ends else "the script continues"
                print(f"line {line.number}: {error}; {outcome}")
                if error.ends:
                    return

    def _do(self, line: Line) -> None:
        """Execute a line of the script, or raise `CommandError` if it is invalid at this point.

        Each command has its own method, such as `_create_node` for CreateNode.
        """
        if self._is_over:
            raise CommandError(
                f"{line.name} cannot follow KillAll, which has closed the bank", ends=True
            )
        if line.problem:
            raise CommandError(line.problem)
        if not self._is_started and line.name != "StartMaster":
            raise CommandError(f"StartMaster has to come first, not {line.name}", ends=True)
        method = getattr(self, f"_{_to_snake_case(line.name)}")
        method(*line.arguments)

    def _start_master(self) -> None:
        """Execute StartMaster, which a script may do only once."""
        if self._is_started:
            raise CommandError("the master has already been started")
        self._is_started = True

    def _create_node(self, number: int, balance: int) -> None:
        """Set up the next free device as the node `number`, connected to all other nodes."""
        if number in self._nodes:
            raise CommandError(f"node {number} already exists")
        self._check_nothing_is_open()
        device = len(self._nodes)
        others = list(self._nodes.values())
        commanders = [self.index, self._observer] if self._script else []
        self.ask(device, "Create", number, balance, others, commanders)
        for other in self._nodes.values():
            self.ask(other, "Connect", device)
        self._nodes[number] = device
        self._numbers[device] = number
        self._money += balance

    def _check_nothing_is_open(self) -> None:
        """Raise `CommandError` while any snapshot is incomplete, since no node may join then."""
        for number, snapshot in enumerate(self._snapshots, start=1):
            # Collect into a copy, so that the script still has to use CollectState.
            if not snapshot.is_collected and self._lacking(number, replace(snapshot)):
                raise CommandError(f"snapshot {number} is not complete, so no node can join yet")

    def _node(self, number: int) -> int:
        """Return a node's device index. Raise `CommandError` if there is no such node."""
        if number not in self._nodes:
            choices = ", ".join(map(str, sorted(self._nodes))) if self._nodes else "none"
            raise CommandError(f"there is no node {number}; existing nodes: {choices}")
        return self._nodes[number]

    def _ends(self, sender: int, receiver: int) -> tuple[int, int]:
        """Return the device indices of two nodes, given by their numbers in the script.

        Raises `CommandError` if either node does not exist, or if they are the same node.
        """
        source = self._node(sender)
        destination = self._node(receiver)
        if source == destination:
            raise CommandError(f"node {sender} has no channel to itself")
        return source, destination

    def _note_sent(self, source: int, sent: list[int]) -> None:
        """Count one more message in the channel from `source` to each destination in `sent`."""
        for destination in sent:
            if destination in self._numbers:  # only nodes have channels
                channel = (source, destination)
                self._waiting[channel] = self._waiting.get(channel, 0) + 1

    def _send(self, sender: int, receiver: int, amount: int) -> None:
        """Execute Send: tell a node to transfer money, and print an error if it has too little."""
        source, destination = self._ends(sender, receiver)
        if amount < 1:
            raise CommandError(f"the amount must be at least 1, not {amount}")
        reply = self.ask(source, "Send", destination, amount)
        self._note_sent(source, reply.sent)
        is_sent, balance = reply.values
        if not is_sent:
            print(f"ERR_SEND node {sender} has {balance}, not {amount}")

    def _receive(self, receiver: int, sender: int | None = None) -> None:
        """Execute Receive: deliver one message from `sender`, or else from a random channel."""
        destination = self._node(receiver)
        if sender is not None:
            source, _ = self._ends(sender, receiver)
            if not self._waiting.get((source, destination)):
                raise CommandError(f"channel {sender} -> {receiver} is empty")
            self._take(source, destination)
            return
        channels = [(start, end) for start, end in self._full() if end == destination]
        if not channels:
            raise CommandError(f"all channels to node {receiver} are empty")
        choice = self._draw(len(channels))
        self._take(*channels[choice])

    def _receive_all(self) -> None:
        """Execute ReceiveAll: deliver messages from random channels until all are empty."""
        while channels := self._full():
            self._take(*channels[self._draw(len(channels))])

    def _full(self) -> list[tuple[int, int]]:
        """Return the channels that hold at least one message, as sorted (source, destination)."""
        return sorted(channel for channel, count in self._waiting.items() if count)

    def _take(self, source: int, destination: int) -> None:
        """Tell `destination` to receive the next message from `source`, and print that message.

        A token is printed only if it is the first one that the node receives for its snapshot.
        """
        reply = self.ask(destination, "Receive", source)
        self._waiting[source, destination] -= 1
        self._note_sent(destination, reply.sent)
        kind, value, is_first = reply.values  # `value` is an amount, or the number of a snapshot.
        sender = self._numbers[source]
        if kind != "SnapshotToken":
            print(f"{sender} {kind} {value}")
            return
        self._snapshots[value - 1].tokens += 1
        if is_first:  # A token has no amount, so -1 is printed in its place.
            print(f"{sender} {kind} -1{_format_suffix(value)}")

    # -- snapshots, which are numbered from 1

    def _begin_snapshot(self, number: int) -> None:
        """Execute BeginSnapshot: have the observer start a snapshot at the node `number`."""
        node = self._node(number)
        self._snapshots.append(Snapshot(node, list(self._nodes.values()), self._money))
        reply = self.ask(self._observer, "Begin", len(self._snapshots), node)
        self._note_sent(node, reply.sent)
        print(f"Started by Node {number}{_format_suffix(len(self._snapshots))}")

    def _snapshot(self, number: int | None) -> tuple[int, Snapshot]:
        """Return the number and the `Snapshot` that a command refers to. None means the latest.

        Raises `CommandError` if there is no such snapshot.
        """
        if not self._snapshots:
            raise CommandError("no snapshot has been started: use BeginSnapshot first")
        if number is None:
            number = len(self._snapshots)
        if not 1 <= number <= len(self._snapshots):
            raise CommandError(
                f"there is no snapshot {number}; the last one is {len(self._snapshots)}"
            )
        return number, self._snapshots[number - 1]

    def _collect_state(self, number: int | None = None) -> None:
        """Execute CollectState: collect a snapshot's records, which all have to be complete."""
        number, snapshot = self._snapshot(number)
        incomplete_records = self._lacking(number, snapshot)
        if incomplete_records:
            reason = self._lack(*incomplete_records[0])
            raise CommandError(f"snapshot {number} is not complete: {reason}; use ReceiveAll first")

    def _lacking(self, number: int, snapshot: Snapshot, rounds: int = 0) -> list[Lack]:
        """Have the observer collect the records of snapshot `number`, and store them in `snapshot`.

        The observer waits for up to `rounds` rounds for records that are incomplete. The result
        lists the records that are still incomplete after that.
        """
        reply = self.ask(self._observer, "Collect", number, snapshot.nodes, rounds)
        return snapshot.collect(reply.values)

    def _lack(self, node: int, exists: bool, still_open: list[int]) -> str:
        """Return a sentence that says why a node's record is incomplete.

        Either the record does not exist, or the channels from the nodes `still_open` lack a token.
        """
        number = self._numbers[node]
        if not exists:
            return f"node {number} has not recorded its balance"
        source_number = self._numbers[still_open[0]]
        return f"node {number} waits for the token on channel {source_number} -> {number}"

    def _print_snapshot(self, number: int | None = None) -> None:
        """Execute PrintSnapshot: print the balances and channels of a collected snapshot."""
        number, snapshot = self._snapshot(number)
        if not snapshot.is_collected:
            raise CommandError(f"snapshot {number} has not been collected: use CollectState first")
        devices = [device for _, device in sorted(self._nodes.items()) if device in snapshot.nodes]
        print("---Node states")
        for device in devices:
            print(f"Node {self._numbers[device]} = {snapshot.balances[device]}")
        print("---Channel states")
        for source, destination in permutations(devices, 2):
            amount = snapshot.channels.get((source, destination), 0)
            print(f"channel({self._numbers[source]}->{self._numbers[destination]}) = {amount}")

    def _kill_all(self) -> None:
        """Execute KillAll: close the bank."""
        self._close()

    # -- without a script

    def _run_freely(self, balance: int, transfers: int, snapshots: int) -> None:
        """Open the bank, start snapshots at random nodes and times, and finally collect them.

        Each node starts with `balance`, and makes this many random `transfers`. In a live run
        (`_is_by_hand`), the user asks for transfers and snapshots instead. `mix` replaces a random
        or default value with an edge case if a test asks for that.
        """
        for node in range(self.number_of_devices - 2):  # all but the observer and the master
            if node == 0:
                self._create_node(node, balance)
            else:  # In an edge case, this node may start without money.
                with choosing(f"balance {node}"):
                    opening_balance = mix.value(balance, equal=balance)
                self._create_node(node, opening_balance)
        for node in self._nodes:
            self.ask(node, "Go", 0 if self._is_by_hand else transfers)
        for _ in range(snapshots):
            if not mix.has("equal_times"):
                for _ in range(self._draw(_PAUSE_LIMIT)):
                    self.medium.wait_for_next_round()
            if self._is_by_hand:
                break
            with choosing(len(self._snapshots)):
                node = mix.node(self._draw(len(self._nodes)), list(self._nodes))
            self._snapshots.append(Snapshot(node, list(self._nodes.values()), self._money))
            arguments = [len(self._snapshots), node]
            self.medium.send(Command(self.index, self._observer, "Start", arguments))
        self._wait_until_all_are_done()
        for number, snapshot in enumerate(self._snapshots, start=1):
            # This stores the records in `snapshot`. `print_result` reports incomplete ones.
            self._lacking(number, snapshot, PATIENCE)

    def _wait_until_all_are_done(self) -> None:
        """Wait until every node has reported that it has made all its transfers."""
        done_count = 0
        while done_count < len(self._nodes):
            if getattr(self.next_message(), "name", "") == "Done":
                done_count += 1

    def appearance(self) -> dict[str, str]:
        """Return the master's label and shape for the window."""
        return {"text": "master", "shape": "square", "name": "master"}

    def print_result(self) -> None:
        """Print how much money each snapshot found in the nodes and in the channels."""
        for number, snapshot in enumerate(self._snapshots, start=1):
            print(f"Snapshot {number}, begun by node {self._numbers[snapshot.starter]}: ", end="")
            if not snapshot.is_collected:
                if snapshot.is_complete:
                    print("complete, but not collected (use CollectState)")
                else:
                    print("not complete")
                continue
            in_nodes = sum(snapshot.balances.values())
            in_channels = snapshot.total - in_nodes
            print(
                f"{in_nodes} in nodes, {in_channels} in channels, "
                f"together {snapshot.total} of {snapshot.money}"
            )


def _format_suffix(snapshot: int) -> str:
    """Return a suffix that names a snapshot, or an empty string for the first snapshot."""
    return "" if snapshot == 1 else f" (snapshot {snapshot})"


def _to_snake_case(name: str) -> str:
    """Convert a name such as ``CreateNode`` to ``create_node``."""
    return "_".join(re.findall("[A-Z][a-z]*", name)).lower()
