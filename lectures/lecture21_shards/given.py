"""Provided code for lecture 21: the main loop of a group, the controller and the clients.

Device 0 is the controller, the last two devices are the clients, and all others are groups.
"""

from __future__ import annotations

import random

from emulators.api.lectures import StudentError, choosing
from emulators.api.students import Device, Medium, MessageStub, invoke, respond
from lectures.lecture21_shards.messages import (
    Configuration,
    Configurations,
    Known,
    Refusal,
    Request,
    Result,
    Shard,
)
from lectures.lecture21_shards.store import (
    INITIAL_VALUES,
    KEYS,
    NUMBER_OF_SHARDS,
    Operation,
    format_values,
    shard_of,
)

__per_run__ = True

CONTROLLER = 0
RETRY = 1.0
"""The seconds after which an unanswered message is sent again."""
OPERATIONS = 6
"""How many operations each client performs. With 0, it waits for calls of `perform`."""
CHANGES = 4
"""How many configurations a `RestlessController` adds."""


def list_groups(number_of_devices: int) -> tuple[int, ...]:
    """Return the indices of all groups, whether they own shards or not."""
    return tuple(range(1, number_of_devices - 2))


def deal_shards(groups: tuple[int, ...], number_of_shards: int = NUMBER_OF_SHARDS) -> Configuration:
    """Return the configuration in which the shards are dealt to the groups in turn."""
    return tuple(groups[shard % len(groups)] for shard in range(number_of_shards))


class Member(Device):
    """The base class of all devices of the store. Each knows the first configurations."""

    time_unit = "seconds"

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.configurations: tuple[Configuration, ...] = (
            deal_shards(list_groups(number_of_devices)),
        )

    def _report_to_controller(self) -> None:
        self.medium.send(Known(self.index, CONTROLLER, len(self.configurations) - 1))


class BaseGroup(Member):
    """A group that holds the shards which it owns in configuration 0."""

    serves = True

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.number = 0
        """The number of the configuration that this group is in."""
        self.shards: dict[int, Shard] = {}
        """The shards that this group serves."""
        self.locks: dict[str, object] = {}
        """For each locked key, the attempt that has locked it."""
        for key, value in INITIAL_VALUES.items():
            if self.configurations[0][shard_of(key)] == index:
                self.shards.setdefault(shard_of(key), Shard({})).values[key] = value

    def run(self) -> None:
        """Handle messages, and move on to newer configurations as soon as that is possible."""
        self._tick()
        while True:
            message = self.medium.wait_for_message()
            if isinstance(message, Configurations):
                self.configurations = max(self.configurations, message.configurations, key=len)
                self._report_to_controller()
            else:
                self.handle(message)
            self._catch_up()

    def handle(self, message: MessageStub) -> None:
        """Handle a message from a client or another group."""

    def resend(self) -> None:
        """Repeat what has not been answered. Called at each start, and then once a second."""

    def try_next_configuration(self) -> None:
        """Go on to configuration `self.number + 1`, unless that has to wait."""

    def _tick(self) -> None:
        self.resend()
        self._catch_up()
        self.medium.set_timer(RETRY, self._tick)

    def _catch_up(self) -> None:
        while self.number + 1 < len(self.configurations):
            number_before = self.number
            self.try_next_configuration()
            if self.number == number_before:
                return

    def print_result(self) -> None:
        """Print the keys of the shards that this group serves."""
        contents = [getattr(shard, "values", {}) for shard in self.shards.values()]
        items = sorted(item for values in contents for item in values.items())
        print(f"Group {self.index} has {format_values(dict(items)) or 'no shards'}")


class Controller(Member):
    """Numbers the configurations, and announces them until every group has them."""

    serves = True
    stable = ("configurations", "groups")

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.groups = list_groups(number_of_devices)
        """The groups that take part: all at first, and then those that have not left."""
        self._known_numbers = dict.fromkeys(self.groups, 0)
        self._timer = medium.timer(self._announce)

    def run(self) -> None:
        """Note what each group knows, and tell clients what they have missed."""
        self._announce()
        while True:
            known = self.medium.wait_for_message()
            if known.source in self._known_numbers:
                self._known_numbers[known.source] = known.number
            elif known.number < len(self.configurations) - 1:
                self.medium.send(Configurations(self.index, known.source, self.configurations))

    def join(self, group: int) -> None:
        """Let a group take part, and give it shards."""
        self.groups = tuple(sorted({*self.groups, group}))
        self._publish(self.rebalance(self.configurations[-1], self.groups))

    def leave(self, group: int) -> None:
        """Give the shards of a group to the others."""
        self.groups = tuple(other for other in self.groups if other != group)
        self._publish(self.rebalance(self.configurations[-1], self.groups))

    def move(self, shard: int, group: int) -> None:
        """Give one shard to another group."""
        owners = list(self.configurations[-1])
        owners[shard] = group
        self._publish(tuple(owners))

    def rebalance(self, owners: Configuration, groups: tuple[int, ...]) -> Configuration:
        """Return the configuration that follows `owners`, now that `groups` take part."""
        return deal_shards(groups, len(owners))

    def _publish(self, owners: Configuration) -> None:
        self.configurations += (owners,)
        self._announce()

    def _announce(self) -> None:
        for group, number in self._known_numbers.items():
            if number < len(self.configurations) - 1:
                self._timer.start(RETRY)
                self.medium.send(Configurations(self.index, group, self.configurations))


class RestlessController(Controller):
    """A controller that lets groups leave and join at random times."""

    is_restless = True
    """A live run sets this to False, so that only the user makes changes."""

    def run(self) -> None:
        """Plan the changes, and then act like any controller."""
        with choosing("times"):
            for _ in range(CHANGES):
                self.medium.set_timer(random.uniform(0.05, max(2, CHANGES / 2)), self._change)
        super().run()

    def _change(self) -> None:
        candidates = list_groups(self.number_of_devices)
        if not self.is_restless or len(candidates) == 1:
            return
        if len(self.groups) == 1:  # The last group cannot leave.
            candidates = tuple(group for group in candidates if group not in self.groups)
        with choosing(len(self.configurations)):
            group = random.choice(candidates)
        if group in self.groups:
            self.leave(group)
        else:
            self.join(group)


class Client(Member):
    """Performs one operation at a time, and repeats its request until it has the result."""

    stable = ("count",)

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.count = 0
        """How many operations this client has begun."""
        self.operation: Operation | None = None
        """The operation whose result it is waiting for."""
        self._history: list[str] = []
        self._timer = medium.timer(self._try_again)

    def run(self) -> None:
        """Perform random operations."""
        for _ in range(OPERATIONS):
            with choosing(self.count):
                text = self.choose_operation()
            self.perform(text)
        if not OPERATIONS:
            self.medium.wait_for_message_from([self.index])  # forever

    def choose_operation(self) -> str:
        """Return a random operation on one key."""
        key = random.choice(KEYS)
        return random.choice((f"get({key})", f"append({key}, {self.count % 9 + 1})"))

    def perform(self, *texts: str) -> None:
        """Perform operations such as ``"swap(a, c)"``, one after the other."""
        for text in texts:
            self.count += 1
            operation = self.operation = Operation.parse(text)
            invoke(self, text)
            self._send_request()
            values: object = self._wait_for_result().values
            if not isinstance(values, dict) or set(values) != set(operation.keys):
                raise StudentError(
                    f"the Result of {operation} has the values {values!r}",
                    "send the dictionary that operation.apply has returned",
                )
            self._timer.cancel()
            self.operation = None
            result = format_values({key: values[key] for key in operation.keys})
            self._history.append(f"{operation} -> {result}")
            respond(self, result)

    def _wait_for_result(self) -> Result:
        while True:
            message = self.medium.wait_for_message()
            if isinstance(message, Configurations):
                if len(message.configurations) > len(self.configurations):
                    self.configurations = message.configurations
                    self._send_request()
            elif isinstance(message, Result) and message.number == self.count:
                return message
            elif isinstance(message, Refusal) and message.number == self.count:
                self._report_to_controller()

    def _send_request(self) -> None:
        assert self.operation is not None
        owner = self.configurations[-1][shard_of(self.operation.keys[0])]
        self.medium.send(Request(self.index, owner, self.count, self.operation))
        # With equal timeouts, two transactions could make each other abort forever.
        self._timer.start(RETRY if self.index % 2 else 0.7 * RETRY)

    def _try_again(self) -> None:
        self._report_to_controller()
        self._send_request()

    def print_result(self) -> None:
        """Print the operations of this client, with their results."""
        for line in self._history or ["no results"]:
            print(f"Client {self.index}: {line}")


class TransactionClient(Client):
    """A client whose operations have up to three keys."""

    def choose_operation(self) -> str:
        """Return a random operation."""
        name = random.choice(("get", "append", "append", "swap"))
        keys = random.sample(KEYS, 2 if name == "swap" else random.randint(1, 3))
        digits = str(self.count % 9 + 1) if name == "append" else ""
        return str(Operation(name, tuple(keys), digits))
