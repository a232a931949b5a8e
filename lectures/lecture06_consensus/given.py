"""The lecture 6 application, voting helpers, and two round-based consensus algorithms."""

from __future__ import annotations

import random
from collections import Counter
from collections.abc import Iterable
from typing import Any

from emulators.api.lectures import choosing
from emulators.api.students import Device, Medium, MessageStub, is_byzantine
from lectures.lecture06_consensus.messages import Propose

# Lets --algorithm find these classes and --set change the constants. Each run starts undecided.
__per_run__ = True

NUMBER_OF_VALUES = 10
"""Each device proposes a random value from 0 to NUMBER_OF_VALUES - 1."""
DEFAULT_VALUE = 0
"""The fallback value when a message is missing or there is no majority."""
TOLERATED_CRASHES = 2
"""The number of crashes, f, that `FResilientConsensus` tolerates."""
TRAITOR = -1
"""The index of the device that lies in `SingleByzantine`, or -1 if none does."""


# -- the application


class ConsensusRequester:
    """The application on top of a consensus algorithm. It proposes a value and gets the result."""

    def initial_value(self) -> Any:
        """Return the value to propose. In `SimpleRequester`, this is a property."""
        raise NotImplementedError

    def consensus_reached(self, element: Any) -> None:
        """Receive the decision. Each device calls this once."""
        raise NotImplementedError


class NoAgreement(Exception):
    """Raised when two devices decide different values in the same run."""


class SimpleRequester(ConsensusRequester):
    """An application that proposes a random value and checks that all devices agree."""

    # All devices share these two variables, which are used only to detect disagreement.
    _some = False  # whether any device has decided
    _consensus: Any = None  # the first decision

    def __init__(self) -> None:
        with choosing("value"):
            self._proposal = random.randrange(NUMBER_OF_VALUES)
        self._decision: Any = None
        self._has_decided = False

    @property
    def initial_value(self) -> int:  # type: ignore[override]
        """The value that this device proposes."""
        return self._proposal

    def consensus_reached(self, element: Any) -> None:
        """Record the decision. Raise `NoAgreement` if another device has decided differently."""
        self._decision = element
        self._has_decided = True
        if is_byzantine():
            return  # Only the honest devices have to agree.
        if not SimpleRequester._some:
            SimpleRequester._some = True
            SimpleRequester._consensus = element
        elif SimpleRequester._consensus != element:
            raise NoAgreement(
                f"this device decides {element}, "
                f"but {SimpleRequester._consensus} was decided before"
            )

    def __str__(self) -> str:
        decision = f"decided {self._decision}" if self._has_decided else "has not decided"
        return f"proposed {self._proposal}, {decision}"


class ConsensusDevice(Device):
    """Base class for the consensus algorithms. It creates the application."""

    def __init__(
        self,
        index: int,
        number_of_devices: int,
        medium: Medium,
        application: ConsensusRequester | None = None,
    ) -> None:
        super().__init__(index, number_of_devices, medium)
        # The type is Any because `initial_value` may be a method or a property.
        self._application: Any = application if application is not None else SimpleRequester()

    def print_result(self) -> None:
        """Print what the device has proposed and decided."""
        print(f"Device {self.index}: {self._application}")


# -- voting helpers


def value_in(message: Any) -> Any:
    """Return the value of a `VoteMessage` or a `Propose` message."""
    return message.value() if callable(message.value) else message.value


def send_to_all(device: Device, message: MessageStub) -> None:
    """Send a message to every device, including the sender. [CDK] calls this B-multicast."""
    message.source = device.index
    for destination in device.medium.ids:
        message.destination = destination
        device.medium.send(message)


def lie_to_all(device: Device, message: Any) -> None:
    """Send a vote to every device, but lie: send 0 to even-numbered devices and 1 to the rest."""
    message.source = device.index
    for destination in device.medium.ids:
        message.destination = destination
        if hasattr(message, "_value"):  # as in `Propose`
            message._value = destination % 2
        else:
            message.value = destination % 2
        device.medium.send(message)


def most_common(values: Iterable[Any] = ()) -> tuple[Any, int]:
    """Return the most frequent value and its count, such as (7, 2) for [7, 3, 7].

    In a tie, the value that occurs first wins. If there are no values, the result is (None, 0).
    """
    counts = Counter(values).most_common(1)
    return counts[0] if counts else (None, 0)


def find_majority(raw: list[tuple[int, Any]]) -> Any:
    """Return the value that occurs in more than half of the (device, value) pairs, or None."""
    value, votes = most_common([value for _, value in raw])
    return value if votes > len(raw) / 2 else None


# -- algorithms


class FResilientConsensus(ConsensusDevice):
    """Consensus in f + 1 rounds, even if up to f devices crash ([CDK] 15.5.2).

    Each device keeps the set of values it knows, starting with its own. In each round, it
    sends any newly learned values to all devices and adds the values it receives. After the
    last round, it decides on the smallest value in its set.

    If a device crashes while it is sending, only some devices learn its values. But at least one
    of the f + 1 rounds has no crash, and after that round all devices know the same values.
    """

    def __init__(
        self,
        index: int,
        number_of_devices: int,
        medium: Medium,
        application: ConsensusRequester | None = None,
    ) -> None:
        super().__init__(index, number_of_devices, medium, application)
        self._f = min(TOLERATED_CRASHES, number_of_devices - 1)
        self._v: set[Any] = {self._application.initial_value}  # the known values
        self._missing = 0  # the number of messages that did not arrive in time

    def run(self) -> None:
        """Exchange values for f + 1 rounds, then decide."""
        new_values = set(self._v)
        for _ in range(self._f + 1):
            self.b_multicast(Propose(sorted(new_values)))
            self.medium.wait_for_next_round()
            messages = self.medium.receive_all()
            self._missing += self.number_of_devices - len(messages)
            received = {value for message in messages for value in value_in(message)}
            new_values = received - self._v
            self._v |= new_values
        self._application.consensus_reached(min(self._v))

    def b_multicast(self, message: MessageStub) -> None:
        """Send a message to every device, including this one."""
        send_to_all(self, message)

    def print_result(self) -> None:
        """Print the proposal, the decision, and the number of missing messages."""
        expected = (self._f + 1) * self.number_of_devices
        print(
            f"Device {self.index}: {self._application}; "
            f"{self._missing} of {expected} messages did not arrive in time"
        )


class SingleByzantine(ConsensusDevice):
    """The Byzantine generals problem with one traitor and at least 4 devices ([CDK] 15.5.3).

    Device 0, the commander, sends its value as an order to the other devices, the lieutenants. Each
    lieutenant relays that order to all devices. It then takes a majority vote over the order it
    received directly and the orders relayed by the other lieutenants. It uses `DEFAULT_VALUE` if
    the commander's order is missing or there is no majority.

    If the commander lies, all lieutenants still vote on the same list of orders. If a lieutenant
    lies, the loyal lieutenants outvote it, provided that there are at least two of them. With only
    3 devices, a lieutenant cannot tell who is lying.
    """

    def __init__(
        self,
        index: int,
        number_of_devices: int,
        medium: Medium,
        application: ConsensusRequester | None = None,
    ) -> None:
        super().__init__(index, number_of_devices, medium, application)
        self._consensus: Any = None
        self._heard: dict[int, Any] = {}  # the first value received from each device

    def run(self) -> None:
        """Act as the commander or as a lieutenant."""
        if self.index == 0:
            self.run_commander()
        else:
            self.run_lieutenant()

    def run_commander(self) -> None:
        """Send the order and decide on it."""
        value = self._application.initial_value
        self.b_multicast(Propose(value))
        self.decide(value)

    def run_lieutenant(self) -> None:
        """Relay the commander's order, then decide by majority vote over the relayed orders."""
        self.listen_for_a_round()
        order = self._heard.get(0, DEFAULT_VALUE)
        self._heard[self.index] = order
        self.b_multicast(Propose(order))
        self.listen_for_a_round()
        relayed = [(sender, value) for sender, value in self._heard.items() if sender != 0]
        majority = find_majority(relayed)
        self.decide(DEFAULT_VALUE if majority is None else majority)

    def listen_for_a_round(self) -> None:
        """Wait for the next round and record the values that have arrived."""
        self.medium.wait_for_next_round()
        for message in self.medium.receive_all():
            self._heard.setdefault(message.source, value_in(message))

    def decide(self, value: Any) -> None:
        """Record the decision and report it to the application."""
        self._consensus = value
        if self.index != TRAITOR:  # Only the loyal devices have to agree.
            self._application.consensus_reached(value)

    def b_multicast(self, message: MessageStub) -> None:
        """Send a message to every device. The traitor lies about the value."""
        if self.index == TRAITOR:
            lie_to_all(self, message)
        else:
            send_to_all(self, message)

    def print_result(self) -> None:
        """Print the role, the decision, and any devices whose messages did not arrive in time."""
        role = "commander" if self.index == 0 else "lieutenant"
        if self.index == TRAITOR:
            role += ", traitor"
        result = f"Device {self.index} ({role}): decided {self._consensus}"
        missing = [device for device in self.medium.ids if device not in self._heard]
        if missing and self.index != 0:
            result += f"; received nothing in time from {missing}"
        print(result)
