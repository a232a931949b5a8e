"""The vocabulary of a search: transitions, the steps that label them, and reasons to stop.

A `Transition` is what one device does without interruption, and its label is a list of steps.
`process_automaton` creates transitions, `local_states` adds the inbox and joins them,
`global_states` applies them, `schedule_notation` writes them down, and `schedule_replay` lets an
ordinary run take their steps.

There are two other representations. The table stores plain integers, because adding them is the
inner loop and processes exchange them. A run offers each choice as an `EnabledAction`, which names
messages by serial numbers that mean nothing in another run.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable
from typing import Any, NamedTuple, TypeVar

from emulators.scenarios.fault_kinds import FAULT_MOVES
from emulators.simulation.timing.untimed import FAULTS_AT_SEND

FAULT_STEP_KINDS = FAULT_MOVES
SEND_OUTPUT_KINDS = ("send", "undeliverable")
"""Kinds of steps that are faults, and kinds of outputs of a call of ``send``."""

GlobalState = tuple[int, ...]
"""Global state: a local state for each device, and further fields (see `TransitionSystem`)."""
Observations = tuple[tuple[str, int, Any], ...]
"""Events that monitors see: kind, device, and subject (a number, if it is a message)."""


class ScheduleStep(NamedTuple):
    """One decision: the response to a request of a device, and a word of a printed schedule.

    `kind` is ``go``, ``message``, ``nothing``, ``alarm``, ``draw`` or one of the `FAULT_STEP_KINDS`; only in
    a search also ``batch`` (several messages at once) and ``round`` (the next one begins).
    `message` is a number of the `MessageTable` in a search, and a `MessagePosition` in a schedule. `draws`
    are alternatives of random draws. The device `sends` so many messages, and at the next one it
    `stop_kind` in one of the `FAULTS_AT_SEND`, if at all. Where it is constructed, `task` numbers its life.
    """

    kind: str
    device: int = -1
    task: int = 0
    message: Any = None
    draws: tuple[int, ...] = ()
    sends: int = 0
    stop_kind: str = ""


class DeviceOutput(NamedTuple):
    """One event that a device causes, such as a send: its kind and its subject."""

    kind: str
    subject: Any = None


class Transition(NamedTuple):
    """Steps of one device that nothing interrupts, with their effects.

    Transitions whose first four fields are equal lead to the same global state.
    """

    target: int
    """The local state afterwards: `device_state` with an inbox; -1 until the inbox is known."""
    messages: tuple[tuple[int, int], ...] = ()
    """The messages that are sent and in no inbox yet: destination and number of each."""
    observed: Observations = ()
    shared_state: int = 0
    """The number for the values of shared variables afterwards."""
    device: int = -1
    device_state: int = -1
    """The state of the device's automaton afterwards."""
    steps: tuple[ScheduleStep, ...] = ()
    outputs: tuple[DeviceOutput, ...] = ()

    def then(self, other: Transition) -> Transition:
        """Return one transition that joins this one and the next of the same device."""
        return Transition(
            other.target,
            self.messages + other.messages,
            self.observed + other.observed,
            other.shared_state,
            other.device,
            other.device_state,
            self.steps + other.steps,
            self.outputs + other.outputs,
        )

    def has_effect(self, local: int, shared: int) -> bool:
        """Return whether the transition has any effect where it starts."""
        return self[:4] != (local, (), (), shared)

    @property
    def fault(self) -> str:
        """The kind of fault with which the transition ends, or an empty text."""
        for step in reversed(self.steps):
            if step.stop_kind or step.kind != "draw":  # a constructor may draw after a restart
                return FAULTS_AT_SEND.get(step.stop_kind) or (
                    step.kind if step.kind in FAULT_STEP_KINDS else ""
                )
        return ""


Key = TypeVar("Key", bound=Hashable)


class Numbering(dict[Key, int]):
    """Dictionary that gives each new key the next number; `by_number` has the key of each number."""

    def __init__(self, *first: Key) -> None:
        super().__init__({key: number for number, key in enumerate(first)})
        self.by_number = list(first)

    def __missing__(self, key: Key) -> int:
        number = self[key] = len(self.by_number)
        self.by_number.append(key)
        return number


class Abstraction(NamedTuple):
    """Assumptions about a program that make its search smaller, until a device refutes them.

    With `lazy_loops`, a loop over all messages gets each one when it comes to it. A device that
    `has_counting_loops` has too many internal steps to follow them all; where a verdict depends on the end of
    its count, the search `follows_counting_loops` along one path. No property `inspects_devices` at the devices.
    """

    shares_variables: bool = False
    reads_clock: bool = False
    has_threads: bool = False
    lazy_loops: bool = True
    has_counting_loops: bool = False
    follows_counting_loops: bool = False
    symmetric: bool = True
    inspects_devices: bool = False

    def require(self, **facts: bool) -> None:
        """Raise `RestartSearch` unless the fields have these values already."""
        refined = self._replace(**facts)
        if refined != self:
            raise RestartSearch(refined)


class RestartSearch(Exception):
    """Raised to start the search again with another `abstraction`."""

    def __init__(self, abstraction: Abstraction) -> None:
        self.abstraction = abstraction


class SearchStopped(Exception):
    """Raised when a search reaches one of its limits; the text says which."""


class SearchInconclusive(Exception):
    """Raised for a program that a search cannot judge; the text is the reason in the answer."""


class Unsupported(SearchInconclusive):
    """Raised when a device does something that the search has no model of."""

    def __str__(self) -> str:
        return f"{self.args[0]}: that is not explored"


class Nondeterministic(SearchInconclusive):
    """Raised when the same steps have another result the second time."""

    def __str__(self) -> str:
        return (
            f"{self.args[0]}; the run depends on something other than the schedule: look for a "
            "dependence on the order of a set of objects, id(), a real clock or a real file"
        )


class BoundedDecisions:
    """The source of decisions in a search and in its runs: every choice is a call of `below`."""

    def __init__(self, below: Callable[[int], int], most: int) -> None:
        self._below, self._most = below, most

    def below(self, count: int) -> int:
        """Return an integer from 0 to `count` - 1."""
        return self._below(count)

    def random(self) -> float:
        """Return one of a few numbers from 0.0 up to, not including, 1.0."""
        return self._below(self._most) / self._most

    def bits(self, count: int) -> int:
        """Return one of a few integers of `count` bits."""
        return self._below(1 << count)

    def between(self, low: int, high: int) -> Callable[[], int]:
        """Return a function that draws a duration: always the shortest."""
        return lambda: low
