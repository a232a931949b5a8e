"""Lecture 21: shards and transactions.

The keys of a store are divided into shards, and each shard belongs to a group. Shards move while
clients use them, and one operation may need the keys of several groups. To the clients, it must all
look like one server that does one thing at a time.

Write `Group`, and for a bonus `ThriftyController`. Search for TODO.

Run it:
    python3 exercise_runner.py --lecture 21 --algorithm FixedShards

The rules and tasks are in docs/lectures/21.md.
The messages and the main loop are provided in lectures/lecture21_shards/.
"""

from emulators.api.students import Medium, MessageStub, System, todo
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
    Shard,
    Transfer,
    Vote,
)
from lectures.lecture21_shards.no_locks import NoLocks  # the opening example
from lectures.lecture21_shards.store import shard_of

# Keep these names unchanged. The grader depends on them:
# FixedShards, MovingShards, Transactions, MovingTransactions, FewestMoves


class Group(BaseGroup):
    """Serves the shards in `self.shards`, hands them over, and takes part in transactions."""

    # TODO: Add each attribute of yours that must survive a crash.
    stable = ("configurations", "number", "shards", "locks")

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)

    def handle(self, message: MessageStub):
        if isinstance(message, Request):
            self.on_request(message)
        # TODO (tasks 2 and 3): Handle the messages of other groups.

    def on_request(self, request: Request):
        # TODO (task 1, rules 1 to 3; task 3, rules 7 to 10)
        todo("Group.on_request: execute the operation once, and send its Result")

    def try_next_configuration(self):
        """Go on to configuration `self.number + 1`, unless that has to wait."""
        # TODO (task 2, rules 4 to 6; task 4, rule 11)
        todo("Group.try_next_configuration: hand over the shards that this group loses")

    def resend(self):
        """Called at each start, and then once a second."""
        # TODO (tasks 2 and 3): Repeat the messages that another group has not answered.


class ThriftyController(RestlessController):
    """Task 5 (bonus): a controller that moves as few shards as possible."""

    def rebalance(self, owners: tuple[int, ...], groups: tuple[int, ...]):
        """Return a tuple with the new owner of each shard, now that `groups` take part."""
        todo("ThriftyController.rebalance: even out the groups with the fewest moves")
        return super().rebalance(owners, groups)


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
