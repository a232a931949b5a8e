"""Lecture 21, reference solution: shards and transactions.

The old owner pushes a shard, and deletes its copy once the new owner has confirmed it (task 6).

A transaction never waits for a lock: it aborts, and the client tries again. A coordinator stores
only its commits, so an attempt that it does not know has aborted.

A group can crash right after any send, so each method changes its state first, and sends last.
"""

from dataclasses import dataclass

from emulators.api.students import Medium, MessageStub, System
from lectures.lecture21_shards.given import (
    BaseGroup,
    Client,
    Controller,
    RestlessController,
    TransactionClient,
)
from lectures.lecture21_shards.messages import (
    Arrived,
    Decision,
    Done,
    Prepare,
    Refusal,
    Request,
    Result,
    Transfer,
    Vote,
)
from lectures.lecture21_shards.no_locks import NoLocks
from lectures.lecture21_shards.store import shard_of

__all__ = ["NoLocks"]


@dataclass
class Voting:
    """What a coordinator knows about an attempt that it has not decided."""

    request: Request
    keys_by_group: dict[int, tuple[str, ...]]  # of the other groups
    values: dict[str, str]  # of the keys that are locked so far


class Group(BaseGroup):
    stable = (
        "configurations",
        "number",
        "shards",
        "locks",
        "leaving",
        "attempts",
        "commits",
        "finished",
    )

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.leaving = {}  # the content of each unconfirmed (configuration number, shard)
        self.attempts = 0
        self.votings = {}  # by attempt
        self.commits = {}  # the new values for each unconfirmed (attempt, participant)
        self.finished = set()  # the attempts of other groups whose decision has arrived

    def handle(self, message: MessageStub):
        match message:
            case Request():
                self.on_request(message)
            case Transfer():
                self.on_transfer(message)
            case Arrived():
                self.leaving.pop((message.number, message.shard), None)
            case Prepare():
                self.on_prepare(message)
            case Vote():
                self.on_vote(message)
            case Decision():
                self.on_decision(message)
            case Done():
                self.commits.pop((message.attempt, message.source), None)

    def resend(self):
        for number, shard in self.leaving:
            self.send_shard(number, shard)
        for attempt, group in self.commits:
            self.medium.send(Decision(self.index, group, attempt, self.commits[attempt, group]))
        for attempt in sorted(set(self.locks.values())):
            coordinator, _ = attempt
            if coordinator != self.index:
                self.send_yes(attempt)  # This asks for the decision.
            elif attempt in self.votings:
                self.send_prepares(attempt)
            else:  # It was undecided at a crash, so it has aborted.
                self.finish(attempt, None)

    # -- serving clients

    def on_request(self, request: Request):
        keys = request.operation.keys
        home = self.shards.get(shard_of(keys[0]))
        if home is None:
            self.medium.send(Refusal(self.index, request.source, request.number))
            return
        last_number, last_values = home.answered.get(request.source, (0, None))
        if request.number <= last_number:
            self.medium.send(Result(self.index, request.source, last_number, last_values))
        elif self.can_lock(keys):
            values = request.operation.apply(self.read(keys))
            self.write(values, keys)
            self.answer(request, values)
        else:
            self.begin(request)

    def answer(self, request, values):
        home = self.shards[shard_of(request.operation.keys[0])]
        home.answered[request.source] = (request.number, values)
        self.medium.send(Result(self.index, request.source, request.number, values))

    def read(self, keys):
        return {key: self.shards[shard_of(key)].values[key] for key in keys}

    def write(self, values, keys):
        for key in keys:
            self.shards[shard_of(key)].values[key] = values[key]

    # -- moving shards

    def try_next_configuration(self):
        owners, next_owners = self.configurations[self.number : self.number + 2]
        own_shards = [shard for shard, owner in enumerate(owners) if owner == self.index]
        if any(shard not in self.shards for shard in own_shards):
            return
        lost_shards = [shard for shard in own_shards if next_owners[shard] != self.index]
        if any(shard_of(key) in lost_shards for key in self.locks):
            return
        self.number += 1
        for shard in lost_shards:
            self.leaving[self.number, shard] = self.shards.pop(shard)
        for shard in lost_shards:
            self.send_shard(self.number, shard)

    def send_shard(self, number, shard):
        owner = self.configurations[number][shard]
        self.medium.send(Transfer(self.index, owner, number, shard, self.leaving[number, shard]))

    def on_transfer(self, transfer: Transfer):
        if transfer.number > self.number:
            return  # The old owner will send it again.
        if transfer.number == self.number and transfer.shard not in self.shards:
            self.shards[transfer.shard] = transfer.content
        self.medium.send(Arrived(self.index, transfer.source, transfer.number, transfer.shard))

    # -- locks

    def can_lock(self, keys):
        return all(shard_of(key) in self.shards and key not in self.locks for key in keys)

    def locked_by(self, attempt):
        return [key for key, holder in self.locks.items() if holder == attempt]

    def finish(self, attempt, values):
        """Write the new values, unless they are None, and release the locks of an attempt."""
        keys = self.locked_by(attempt)
        if values is not None:
            self.write(values, keys)
        for key in keys:
            del self.locks[key]

    # -- coordinating a transaction

    def begin(self, request):
        keys_by_group = {}
        for key in request.operation.keys:
            owner = self.configurations[self.number][shard_of(key)]
            keys_by_group[owner] = (*keys_by_group.get(owner, ()), key)
        own_keys = keys_by_group.pop(self.index)
        if not self.can_lock(own_keys):
            return  # The client will try again.
        self.attempts += 1
        attempt = (self.index, self.attempts)
        self.locks.update(dict.fromkeys(own_keys, attempt))
        self.votings[attempt] = Voting(request, keys_by_group, self.read(own_keys))
        self.send_prepares(attempt)

    def send_prepares(self, attempt):
        voting = self.votings[attempt]
        for group, keys in voting.keys_by_group.items():
            if keys[0] not in voting.values:
                self.medium.send(Prepare(self.index, group, attempt, keys))

    def on_vote(self, vote: Vote):
        voting = self.votings.get(vote.attempt)
        if voting is None:
            if vote.values is not None:
                values = self.commits.get((vote.attempt, vote.source))
                self.medium.send(Decision(self.index, vote.source, vote.attempt, values))
        elif vote.values is None:
            self.decide(vote.attempt, None)
        else:
            voting.values.update(vote.values)
            if len(voting.values) == len(voting.request.operation.keys):
                self.decide(vote.attempt, voting.request.operation.apply(voting.values))

    def decide(self, attempt, values):
        """Commit an attempt with these new values, or abort it if they are None."""
        voting = self.votings.pop(attempt)
        self.finish(attempt, values)
        if values is not None:
            for group in voting.keys_by_group:
                self.commits[attempt, group] = values
            self.answer(voting.request, values)
        for group in voting.keys_by_group:
            self.medium.send(Decision(self.index, group, attempt, values))

    # -- taking part in another group's transaction

    def on_prepare(self, prepare: Prepare):
        if prepare.attempt in self.finished:
            return
        if self.can_lock(prepare.keys):
            self.locks.update(dict.fromkeys(prepare.keys, prepare.attempt))
        if self.locked_by(prepare.attempt):
            self.send_yes(prepare.attempt)
        else:
            self.medium.send(Vote(self.index, prepare.source, prepare.attempt, None))

    def send_yes(self, attempt):
        coordinator, _ = attempt
        values = self.read(self.locked_by(attempt))
        self.medium.send(Vote(self.index, coordinator, attempt, values))

    def on_decision(self, decision: Decision):
        self.finish(decision.attempt, decision.values)
        self.finished.add(decision.attempt)
        if decision.values is not None:
            self.medium.send(Done(self.index, decision.source, decision.attempt))


class ThriftyController(RestlessController):
    def rebalance(self, owners: tuple[int, ...], groups: tuple[int, ...]):
        # The groups that have the most shards get the larger quotas, so that they lose the fewest.
        fullest_first = sorted(groups, key=owners.count, reverse=True)
        quota, spare = divmod(len(owners), len(groups))
        vacancies = {group: quota + (rank < spare) for rank, group in enumerate(fullest_first)}

        new_owners = list(owners)
        moving_shards = []
        for shard, owner in enumerate(owners):
            if vacancies.get(owner):
                vacancies[owner] -= 1
            else:
                moving_shards.append(shard)
        for group, count in vacancies.items():
            for _ in range(count):
                new_owners[moving_shards.pop()] = group
        return tuple(new_owners)


class FixedShards(System):
    roles = {Controller: 1, Group: ..., Client: 2}


class MovingShards(System):
    roles = {RestlessController: 1, Group: ..., Client: 2}


class Transactions(System):
    roles = {Controller: 1, Group: ..., TransactionClient: 2}


class MovingTransactions(System):
    roles = {RestlessController: 1, Group: ..., TransactionClient: 2}


class FewestMoves(System):
    roles = {ThriftyController: 1, Group: ..., Client: 2}
