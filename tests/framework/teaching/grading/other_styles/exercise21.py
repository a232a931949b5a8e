"""Lecture 21: shards and transactions.

The keys of a store are divided into shards, and each shard belongs to a group. Shards move while
clients use them, and one operation may need the keys of several groups. To the clients, it must all
look like one server that does one thing at a time.

New owners pull their shards. Lock conflicts are settled by wait-die.

Run it:
    python3 exercise_runner.py --lecture 21 --algorithm FixedShards

The rules and tasks are in docs/lectures/21.md.
The messages and the main loop are provided in lectures/lecture21_shards/.
"""

from dataclasses import dataclass, field

from emulators.api.students import Medium, MessageStub, System
from lectures.lecture21_shards.given import (
    BaseGroup,
    Client,
    Controller,
    RestlessController,
    TransactionClient,
)
from lectures.lecture21_shards.messages import Refusal, Request, Result, Shard
from lectures.lecture21_shards.no_locks import NoLocks
from lectures.lecture21_shards.store import Operation, shard_of

# Keep these names unchanged. The grader depends on them:
# FixedShards, MovingShards, Transactions, MovingTransactions, FewestMoves

PATIENCE = 3
"""The calls of `resend` after which a coordinator gives up an undecided attempt."""


@dataclass(frozen=True)
class Ticket:
    """Names an attempt. A coordinator never uses a serial twice."""

    coordinator: int
    serial: int
    client: int
    request: int

    def rank(self):
        """The smaller rank counts as older. All attempts at one request have the same."""
        return (self.request, self.client)


@dataclass
class Round:
    """What a coordinator knows about an undecided attempt."""

    operation: Operation
    asked: dict[int, tuple[str, ...]]
    values: dict[str, str] = field(default_factory=dict)
    age: int = 0


@dataclass
class Offer(MessageStub):
    """The old owner has a copy for this move: does the new owner still need it?"""

    move: tuple[int, int]  # configuration, shard


@dataclass
class Pull(MessageStub):
    move: tuple[int, int]


@dataclass
class Parcel(MessageStub):
    move: tuple[int, int]
    content: Shard


@dataclass
class Receipt(MessageStub):
    move: tuple[int, int]


@dataclass
class Claim(MessageStub):
    ticket: Ticket
    keys: tuple[str, ...]


@dataclass
class Grant(MessageStub):
    ticket: Ticket
    values: dict[str, str]


@dataclass
class Deny(MessageStub):
    ticket: Ticket


@dataclass
class Release(MessageStub):
    """Ends an attempt. An abort has no writes."""

    ticket: Ticket
    writes: dict[str, str]


@dataclass
class Released(MessageStub):
    ticket: Ticket


class Group(BaseGroup):
    """Serves the shards in `self.shards`, hands them over, and takes part in transactions."""

    stable = (
        "configurations",
        "number",
        "shards",
        "locks",
        "parked",
        "serial",
        "rounds",
        "verdicts",
        "closed",
    )

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.parked = {}  # move -> a lost shard, until its new owner has it
        self.serial = 0
        self.rounds = {}  # ticket -> Round
        self.verdicts = {}  # (ticket, participant) -> writes, until they are confirmed
        # A client has one undecided attempt at most, so one number covers all earlier ones.
        self.closed = {}  # (coordinator, client) -> the latest serial that is over
        self.requests = {}  # client -> its waiting Request
        self.claims = {}  # ticket -> the keys that it waits for
        self.mail = []  # sent at the end of a step, so that a crash never splits a change

    # -- the steps

    def handle(self, message: MessageStub):
        match message:
            case Request():
                self.on_request(message)
            case Offer(move):
                self.on_offer(message.source, move)
            case Pull(move) if move in self.parked:
                self.post(Parcel, message.source, move, self.parked[move])
            case Parcel(move, content):
                if move[0] == self.number and move[1] in self.missing():
                    self.shards[move[1]] = content
                self.on_offer(message.source, move)
            case Receipt(move):
                self.parked.pop(move, None)
            case Claim(ticket, keys):
                self.claims[ticket] = keys
            case Grant(ticket, values) if ticket in self.rounds:
                self.on_grant(ticket, values)
            case Deny(ticket) if ticket in self.rounds:
                del self.rounds[ticket].asked[message.source]  # It has closed the attempt.
                self.decide(ticket, {})
            case Release(ticket, writes):
                self.unlock(ticket, writes)
                self.close(ticket)
                self.post(Released, message.source, ticket)
            case Released(ticket):
                self.verdicts.pop((ticket, message.source), None)
        self.finish_step()

    def try_next_configuration(self):
        """Go on to configuration `self.number + 1`, unless that has to wait."""
        if self.advance():
            self.finish_step()

    def resend(self):
        """Called at each start, and then once a second."""
        self.pull()
        for move in self.parked:
            self.post(Offer, self.configurations[move[0]][move[1]], move)
        for (ticket, group), writes in self.verdicts.items():
            self.post(Release, group, ticket, writes)
        for ticket, state in list(self.rounds.items()):
            state.age += 1
            if state.age >= PATIENCE:
                self.decide(ticket, {})
            else:
                self.ask(ticket)
        self.finish_step()

    def post(self, kind, destination, *fields):
        self.mail.append(kind(self.index, destination, *fields))

    def finish_step(self):
        """Give free keys to a move first, then to claims, then to requests. Then send."""
        while self.advance():
            pass
        for ticket in sorted(self.claims, key=Ticket.rank):
            if self.try_claim(ticket, self.claims[ticket]):
                del self.claims[ticket]
        for client, request in list(self.requests.items()):
            if self.try_request(request):
                del self.requests[client]
        mail, self.mail = self.mail, []
        for message in mail:
            self.medium.send(message)

    # -- keys

    def holds(self, key):
        return shard_of(key) in self.shards

    def read(self, keys):
        return {key: self.shards[shard_of(key)].values[key] for key in keys}

    def unlock(self, ticket, writes):
        for key in [key for key, holder in self.locks.items() if holder == ticket]:
            del self.locks[key]
            if key in writes:
                self.shards[shard_of(key)].values[key] = writes[key]

    # -- moves

    def missing(self):
        owners = self.configurations[self.number]
        return [s for s, owner in enumerate(owners) if owner == self.index and s not in self.shards]

    def advance(self):
        if self.number + 1 >= len(self.configurations) or self.missing():
            return False
        owners = self.configurations[self.number + 1]
        lost = [shard for shard in self.shards if owners[shard] != self.index]
        if any(shard_of(key) in lost for key in self.locks):
            return False
        self.number += 1
        for shard in lost:
            self.parked[self.number, shard] = self.shards.pop(shard)
            self.post(Offer, owners[shard], (self.number, shard))
        self.pull()
        return True

    def pull(self):
        for shard in self.missing():
            self.post(Pull, self.configurations[self.number - 1][shard], (self.number, shard))

    def on_offer(self, old_owner, move):
        number, shard = move
        if number == self.number and shard not in self.shards:
            self.post(Pull, old_owner, move)
        elif number <= self.number:
            self.post(Receipt, old_owner, move)

    # -- the coordinator

    def on_request(self, request: Request):
        waiting = self.requests.get(request.source)
        if waiting is None or waiting.number < request.number:
            self.requests[request.source] = request

    def try_request(self, request):
        """Deal with a request, or return False if it has to wait. It holds no locks meanwhile."""
        client, keys = request.source, request.operation.keys
        owners = self.configurations[-1]
        if not self.holds(keys[0]):
            if owners[shard_of(keys[0])] == self.index:
                return False
            self.post(Refusal, client, request.number)
            return True
        number, values = self.shards[shard_of(keys[0])].answered.get(client, (0, None))
        if request.number == number:
            self.post(Result, client, number, values)
        if request.number <= number or any(ticket.client == client for ticket in self.rounds):
            return True

        mine = [key for key in keys if self.holds(key)]
        asked = {}
        for key in keys:
            if key not in mine:
                owner = owners[shard_of(key)]
                asked[owner] = (*asked.get(owner, ()), key)
        if self.index in asked or any(key in self.locks for key in mine):
            return False
        # Do not pile up attempts at a participant that is silent.
        if any(ticket.client == client and group in asked for ticket, group in self.verdicts):
            return False

        self.serial += 1
        ticket = Ticket(self.index, self.serial, client, request.number)
        self.locks.update(dict.fromkeys(mine, ticket))
        self.rounds[ticket] = Round(request.operation, asked)
        self.on_grant(ticket, self.read(mine))
        if asked:
            self.ask(ticket)
        return True

    def ask(self, ticket):
        state = self.rounds[ticket]
        for group, keys in state.asked.items():
            if keys[0] not in state.values:
                self.post(Claim, group, ticket, keys)

    def on_grant(self, ticket, values):
        state = self.rounds[ticket]
        state.values.update(values)
        if len(state.values) == len(state.operation.keys):
            result = state.operation.apply(state.values)
            home = self.shards[shard_of(state.operation.keys[0])]
            home.answered[ticket.client] = (ticket.request, result)
            self.decide(ticket, result)
            self.post(Result, ticket.client, ticket.request, result)

    def decide(self, ticket, writes):
        self.unlock(ticket, writes)
        for group, keys in self.rounds.pop(ticket).asked.items():
            part = {key: writes[key] for key in keys if key in writes}
            self.verdicts[ticket, group] = part
            self.post(Release, group, ticket, part)

    # -- the participant

    def close(self, ticket):
        line = (ticket.coordinator, ticket.client)
        self.closed[line] = max(self.closed.get(line, 0), ticket.serial)

    def try_claim(self, ticket, keys):
        """Vote, or return False if the attempt may wait: only for younger ones."""
        holders = [self.locks[key] for key in keys if key in self.locks]
        if ticket in holders:
            self.post(Grant, ticket.coordinator, ticket, self.read(keys))
        elif (
            ticket.serial <= self.closed.get((ticket.coordinator, ticket.client), 0)
            or not all(self.holds(key) for key in keys)
            # An earlier attempt of the same client is decided, so waiting for it is harmless.
            or any(h.client != ticket.client and h.rank() < ticket.rank() for h in holders)
        ):
            self.close(ticket)
            self.post(Deny, ticket.coordinator, ticket)
        elif holders:
            return False
        else:
            self.locks.update(dict.fromkeys(keys, ticket))
            self.post(Grant, ticket.coordinator, ticket, self.read(keys))
        return True


class ThriftyController(RestlessController):
    """Task 5 (bonus): a controller that moves as few shards as possible."""

    def rebalance(self, owners: tuple[int, ...], groups: tuple[int, ...]):
        """Return a tuple with the new owner of each shard, now that `groups` take part."""
        share, extra = divmod(len(owners), len(groups))
        richest_first = sorted(groups, key=owners.count, reverse=True)
        room = {group: share + (place < extra) for place, group in enumerate(richest_first)}
        homeless = []
        for shard, owner in enumerate(owners):
            if room.get(owner, 0):
                room[owner] -= 1
            else:
                homeless.append(shard)
        result = list(owners)
        for group, count in room.items():
            for _ in range(count):
                result[homeless.pop()] = group
        return tuple(result)


# Leave the code below as it is. It sets up the tasks.


class FixedShards(System):
    """Operations on one key, while the shards stay where they are."""

    roles = {Controller: 1, Group: ..., Client: 2}


class MovingShards(System):
    """Operations on one key, while groups leave and join."""

    roles = {RestlessController: 1, Group: ..., Client: 2}


class Transactions(System):
    """Operations on several keys, while the shards stay where they are."""

    roles = {Controller: 1, Group: ..., TransactionClient: 2}


class MovingTransactions(System):
    """Operations on several keys, while groups leave and join."""

    roles = {RestlessController: 1, Group: ..., TransactionClient: 2}


class FewestMoves(System):
    """Operations on one key, with a controller that moves as few shards as possible."""

    roles = {ThriftyController: 1, Group: ..., Client: 2}
