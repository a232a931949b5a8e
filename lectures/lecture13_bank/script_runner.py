"""The bank's master in lecture 13, and the parser for the scripts it executes.

A script has one command per line. ``#`` starts a comment, and blank lines are skipped.
"""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from itertools import permutations
from typing import Any, NamedTuple

from emulators.api.lectures import StudentError, draw, mix, words
from lectures.lecture13_bank.nodes import Command, CommandingDevice


class Syntax(NamedTuple):
    """The names of a command's `arguments`, of which the first `least` are required."""

    least: int
    arguments: tuple[str, ...]


COMMANDS = {
    "StartMaster": Syntax(0, ()),
    "CreateNode": Syntax(2, ("node", "balance")),
    "Send": Syntax(3, ("from", "to", "amount")),
    "Receive": Syntax(1, ("to", "from")),
    "ReceiveAll": Syntax(0, ()),
    "BeginSnapshot": Syntax(1, ("node",)),
    "CollectState": Syntax(0, ("snapshot",)),
    "PrintSnapshot": Syntax(0, ("snapshot",)),
    "KillAll": Syntax(0, ()),
}


@dataclass(frozen=True)
class Line:
    """A script command, together with its line number and source text.

    `problem` describes the syntax error, if there is one.
    """

    number: int
    text: str
    name: str
    arguments: tuple[int, ...] = ()
    problem: str = ""


def parsed(script: str) -> list[Line]:
    """Parse a script and return its commands in order."""
    lines = []
    for number, text in enumerate(script.splitlines(), start=1):
        command = text.lstrip("\ufeff").partition("#")[0].strip()
        if command:
            lines.append(_line(number, command))
    return lines


def nodes(script: str) -> int:
    """Return the number of nodes that a script creates."""
    numbers = {line.arguments[0] for line in parsed(script) if _creates(line)}
    return len(numbers)


def _creates(line: Line) -> bool:
    return line.name == "CreateNode" and not line.problem


def _line(number: int, text: str) -> Line:
    name, *operands = text.split()
    syntax = COMMANDS.get(name)
    if syntax is None:
        hint = words.closest_match(name, COMMANDS)
        problem = f"there is no command {name}"
        problem += (
            f"; did you mean {hint}?" if hint else f"; the commands are {', '.join(COMMANDS)}"
        )
        return Line(number, text, name, problem=problem)
    if not syntax.least <= len(operands) <= len(syntax.arguments):
        return Line(number, text, name, problem=f"the syntax is {usage(name)}")
    arguments = []
    for word, meaning in zip(operands, syntax.arguments, strict=False):
        if not _is_number(word):
            problem = f"'{meaning}' must be a whole number, 0 or more, not {word}"
            return Line(number, text, name, problem=problem)
        arguments.append(int(word))
    return Line(number, text, name, tuple(arguments))


def _is_number(word: str) -> bool:
    return word.isascii() and word.isdecimal() and len(word) <= 15


def usage(name: str) -> str:
    """Return a command's usage string, such as ``Receive to [from]``."""
    least, arguments = COMMANDS[name]
    needed = arguments[:least]
    optional = [f"[{meaning}]" for meaning in arguments[least:]]
    return " ".join([name, *needed, *optional])


PATIENCE = 500
"""The number of rounds the observer waits for a snapshot's records if there is no script."""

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
        """Store every node's record and return the incomplete ones."""
        incomplete = []
        for node, exists, balance, channels, still_open in replies:
            if not exists or still_open:
                incomplete.append((node, exists, still_open))
            self.balances[node] = balance
            for source, *amounts in channels:
                self.channels[source, node] = sum(amounts)
        self.is_collected = not incomplete
        return incomplete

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
        """Stop taking snapshots, keep the bank open, and discard the script unless it has begun."""
        self._is_by_hand = True
        if not self._is_started:
            self._script = ""

    def _close(self) -> None:
        self._is_over = True
        for device in self.medium.ids:
            if device != self.index:
                self.medium.send(Command(self.index, device, "Kill", []))

    def _draw(self, count: int) -> int:
        return draw(self, count)

    # -- the script

    def _do_script(self) -> None:
        for line in parsed(self._script):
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
        if self._is_over:
            raise CommandError(
                f"{line.name} cannot follow KillAll, which has closed the bank", ends=True
            )
        if line.problem:
            raise CommandError(line.problem)
        if not self._is_started and line.name != "StartMaster":
            raise CommandError(f"StartMaster has to come first, not {line.name}", ends=True)
        getattr(self, f"_{_snake_case(line.name)}")(*line.arguments)

    def _start_master(self) -> None:
        if self._is_started:
            raise CommandError("the master has already been started")
        self._is_started = True

    def _create_node(self, number: int, balance: int) -> None:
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
        """Raise `CommandError` if a snapshot is incomplete, because no node can join then."""
        for number, snapshot in enumerate(self._snapshots, start=1):
            if not snapshot.is_collected and self._lacking(number, replace(snapshot)):
                raise CommandError(f"snapshot {number} is not complete, so no node can join yet")

    def _node(self, number: int) -> int:
        """Return a node's device index. Raise `CommandError` if there is no such node."""
        if number not in self._nodes:
            known = ", ".join(map(str, sorted(self._nodes))) or "none"
            raise CommandError(f"there is no node {number}; existing nodes: {known}")
        return self._nodes[number]

    def _ends(self, sender: int, receiver: int) -> tuple[int, int]:
        source = self._node(sender)
        destination = self._node(receiver)
        if source == destination:
            raise CommandError(f"node {sender} has no channel to itself")
        return source, destination

    def _note_sent(self, source: int, sent: list[int]) -> None:
        for destination in sent:
            if destination in self._numbers:  # only nodes have channels
                channel = (source, destination)
                self._waiting[channel] = self._waiting.get(channel, 0) + 1

    def _send(self, sender: int, receiver: int, amount: int) -> None:
        source, destination = self._ends(sender, receiver)
        if amount < 1:
            raise CommandError(f"the amount must be at least 1, not {amount}")
        reply = self.ask(source, "Send", destination, amount)
        self._note_sent(source, reply.sent)
        is_sent, balance = reply.values
        if not is_sent:
            print(f"ERR_SEND node {sender} has {balance}, not {amount}")

    def _receive(self, receiver: int, sender: int | None = None) -> None:
        destination = self._node(receiver)
        if sender is not None:
            source, _ = self._ends(sender, receiver)
            if not self._waiting.get((source, destination)):
                raise CommandError(f"channel {sender} -> {receiver} is empty")
            self._take(source, destination)
            return
        channels = [channel for channel in self._full() if channel[1] == destination]
        if not channels:
            raise CommandError(f"all channels to node {receiver} are empty")
        self._take(*channels[self._draw(len(channels))])

    def _receive_all(self) -> None:
        while full := self._full():
            self._take(*full[self._draw(len(full))])

    def _full(self) -> list[tuple[int, int]]:
        """Return the channels that contain messages."""
        return sorted(channel for channel, count in self._waiting.items() if count)

    def _take(self, source: int, destination: int) -> None:
        """Tell a node to receive a message from a channel, and print that message."""
        reply = self.ask(destination, "Receive", source)
        self._waiting[source, destination] -= 1
        self._note_sent(destination, reply.sent)
        kind, value, is_first = reply.values
        sender = self._numbers[source]
        if kind != "SnapshotToken":
            print(f"{sender} {kind} {value}")
            return
        self._snapshots[value - 1].tokens += 1
        if is_first:
            print(f"{sender} {kind} -1{_suffix_of(value)}")

    # -- snapshots, which are numbered from 1

    def _begin_snapshot(self, number: int) -> None:
        node = self._node(number)
        self._snapshots.append(Snapshot(node, list(self._nodes.values()), self._money))
        reply = self.ask(self._observer, "Begin", len(self._snapshots), node)
        self._note_sent(node, reply.sent)
        print(f"Started by Node {number}{_suffix_of(len(self._snapshots))}")

    def _snapshot(self, number: int | None) -> tuple[int, Snapshot]:
        """Return the requested snapshot (by default, the latest) together with its number."""
        if not self._snapshots:
            raise CommandError("no snapshot has been started: use BeginSnapshot first")
        number = len(self._snapshots) if number is None else number
        if not 1 <= number <= len(self._snapshots):
            raise CommandError(
                f"there is no snapshot {number}; the last one is {len(self._snapshots)}"
            )
        return number, self._snapshots[number - 1]

    def _collect_state(self, number: int | None = None) -> None:
        number, snapshot = self._snapshot(number)
        lacking = self._lacking(number, snapshot)
        if lacking:
            lack = self._lack(*lacking[0])
            raise CommandError(f"snapshot {number} is not complete: {lack}; use ReceiveAll first")

    def _lacking(self, number: int, snapshot: Snapshot, rounds: int = 0) -> list[Lack]:
        """Collect a snapshot, waiting up to `rounds` rounds. Return the incomplete records."""
        reply = self.ask(self._observer, "Collect", number, snapshot.nodes, rounds)
        return snapshot.collect(reply.values)

    def _lack(self, node: int, exists: bool, still_open: list[int]) -> str:
        """Describe what an incomplete record is missing."""
        name = self._numbers[node]
        if not exists:
            return f"node {name} has not recorded its balance"
        return (
            f"node {name} waits for the token on channel {self._numbers[still_open[0]]} -> {name}"
        )

    def _print_snapshot(self, number: int | None = None) -> None:
        number, snapshot = self._snapshot(number)
        if not snapshot.is_collected:
            raise CommandError(f"snapshot {number} has not been collected: use CollectState first")
        devices = [self._nodes[name] for name in sorted(self._nodes)]
        devices = [device for device in devices if device in snapshot.nodes]
        print("---Node states")
        for device in devices:
            print(f"Node {self._numbers[device]} = {snapshot.balances[device]}")
        print("---Channel states")
        for source, destination in permutations(devices, 2):
            amount = snapshot.channels.get((source, destination), 0)
            print(f"channel({self._numbers[source]}->{self._numbers[destination]}) = {amount}")

    def _kill_all(self) -> None:
        self._close()

    # -- without a script

    def _run_freely(self, balance: int, transfers: int, snapshots: int) -> None:
        for node in range(self.number_of_devices - 2):
            self._create_node(node, mix.value(balance, equal=balance) if node else balance)
        for node in self._nodes:
            self.ask(node, "Go", 0 if self._is_by_hand else transfers)
        for _ in range(snapshots):
            for _ in range(0 if mix.has("equal_times") else self._draw(5)):
                self.medium.wait_for_next_round()
            if self._is_by_hand:
                break
            node = mix.node(self._draw(len(self._nodes)), list(self._nodes))
            self._snapshots.append(Snapshot(node, list(self._nodes.values()), self._money))
            start = [len(self._snapshots), node]
            self.medium.send(Command(self.index, self._observer, "Start", start))
        self._wait_until_all_are_done()
        for number, snapshot in enumerate(self._snapshots, start=1):
            self._lacking(number, snapshot, PATIENCE)

    def _wait_until_all_are_done(self) -> None:
        done = 0
        while done < len(self._nodes):
            if getattr(self.next_message(), "name", "") == "Done":
                done += 1

    def appearance(self) -> dict[str, str]:
        """Return the master's label and shape for the window."""
        return {"text": "master", "shape": "square", "name": "master"}

    def print_result(self) -> None:
        """Print how much money each snapshot found in the nodes and in the channels."""
        for number, snapshot in enumerate(self._snapshots, start=1):
            print(f"Snapshot {number}, begun by node {self._numbers[snapshot.starter]}: ", end="")
            if not snapshot.is_collected:
                complete = "complete, but not collected (use CollectState)"
                print(complete if snapshot.is_complete else "not complete")
                continue
            in_nodes = sum(snapshot.balances.values())
            in_channels = snapshot.total - in_nodes
            print(
                f"{in_nodes} in nodes, {in_channels} in channels, "
                f"together {snapshot.total} of {snapshot.money}"
            )


def _suffix_of(snapshot: int) -> str:
    """Return a suffix that names a snapshot, or an empty string for the first snapshot."""
    return "" if snapshot == 1 else f" (snapshot {snapshot})"


def _snake_case(name: str) -> str:
    """Convert a name such as ``CreateNode`` to ``create_node``."""
    return "".join(f"_{letter.lower()}" if letter.isupper() else letter for letter in name)[1:]
