"""The vocabulary of a search: transitions, the steps that label them, and reasons to stop.

A `Transition` is what one device does without interruption, and its label is a list of steps.
`process_automaton` creates transitions, `local_states` adds the inbox and joins them,
`global_states` applies them, `schedule_notation` writes them down, and `policies` lets an ordinary
run take their steps.

Transitions have two other representations. The transition table stores plain integers, because
adding them is the inner loop of a search, and because processes exchange them. An ordinary run
offers each choice as an `EnabledAction`, which names a message by a serial number that means
nothing in another run.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable
from copy import deepcopy
from typing import Any, NamedTuple, TypeVar

from emulators.engine.scenarios.fault_kinds import FAULT_MOVES
from emulators.engine.simulation.timing.untimed import FAULTS_AT_SEND
from emulators.engine.stand_ins.loader import LateImport
from emulators.support.base.errors import UNSEEDED_INPUTS

FAULT_STEP_KINDS = FAULT_MOVES
"""The kinds of steps that are faults, in the order of the fields of `Faults`."""
SEND_OUTPUT_KINDS = ("send", "undeliverable")
"""The kinds of outputs that a call of ``send`` can have."""
IN_TRANSIT = "in transit"
"""The kind of output for a message that is on its way to the device when a search begins."""

GlobalState = tuple[int, ...]
"""The local state of each device, followed by the fields that `TransitionSystem` describes."""
Observations = tuple[tuple[str, int, Any], ...]
"""The events that monitors see, each as kind, device and subject. A message appears as a number."""


class ScheduleStep(NamedTuple):
    """One decision of a schedule: the response to a device's request. It is printed as one word."""

    kind: str
    """``go``, ``message``, ``nothing``, ``alarm``, ``draw`` or one of the `FAULT_STEP_KINDS`.

    A search also has ``batch`` (several messages at once) and ``round`` (the next one begins).
    """
    device: int = -1
    task: int = 0
    """Which task of the device continues. For a construction, the number of its incarnation."""
    message: Any = None
    """In a search, a number from the `MessageTable`. In a schedule, a `MessagePosition`."""
    draws: tuple[int, ...] = ()
    """The alternatives that the random draws in this step take."""
    sends: int = 0
    """How many messages the device sends before the one at which it stops."""
    stop_kind: str = ""
    """How the device stops at that send: one of the `FAULTS_AT_SEND`, or "" if it does not."""


class DeviceOutput(NamedTuple):
    """One event that a device causes, such as a send."""

    kind: str
    subject: Any = None


class UnhashableSubject:
    """Wraps a copy of a subject such as a list, because outputs serve as keys of tables."""

    def __init__(self, subject: Any) -> None:
        self.value = deepcopy(subject)

    def __hash__(self) -> int:
        return 0  # The rest of a key tells most of them apart.

    def __eq__(self, other: object) -> bool:
        return isinstance(other, UnhashableSubject) and bool(self.value == other.value)


def as_hashable_subject(subject: Any) -> Any:
    """Return a value of the program in a form that a `DeviceOutput` can hold."""
    try:
        hash(subject)
    except TypeError:
        return UnhashableSubject(subject)
    return subject


class Transition(NamedTuple):
    """Steps of one device that nothing interrupts, with their effects.

    Transitions whose first four fields are equal lead to the same global state.
    """

    target: int
    """The local state afterward: `device_state` with an inbox, or -1 until the inbox is known."""
    messages: tuple[tuple[int, int], ...] = ()
    """The destination and number of each message that was sent and is not in an inbox yet."""
    observed: Observations = ()
    shared_state: int = 0
    """The number that stands for the values of the shared variables afterward."""
    device: int = -1
    device_state: int = -1
    """The state of the device's automaton afterward."""
    steps: tuple[ScheduleStep, ...] = ()
    outputs: tuple[DeviceOutput, ...] = ()

    def then(self, other: Transition) -> Transition:
        """Join this transition with `other`, the next one of the same device."""
        # Hot path: positional arguments, in the order of the fields.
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
        """Return whether the transition changes anything in the state where it starts.

        `local` and `shared` are the numbers of the device's local state and of the values of the
        shared variables before the transition.
        """
        return (
            self.target != local
            or self.messages != ()
            or self.observed != ()
            or self.shared_state != shared
        )

    @property
    def fault(self) -> str:
        """The kind of fault with which the transition ends, or "" if it ends without one."""
        for step in reversed(self.steps):
            if step.stop_kind:  # The device crashes or restarts at one of its sends.
                return FAULTS_AT_SEND[step.stop_kind]
            # Trailing draws are skipped, because a constructor may draw after a restart.
            if step.kind != "draw":
                return step.kind if step.kind in FAULT_STEP_KINDS else ""
        return ""


Key = TypeVar("Key", bound=Hashable)


class Numbering(dict[Key, int]):
    """A dictionary that gives a key the next free number when it is first looked up.

    The list `by_number` maps the numbers back to their keys.
    """

    def __init__(self, *first: Key) -> None:
        """Give the keys in `first` the numbers 0, 1, 2 and so on."""
        super().__init__({key: number for number, key in enumerate(first)})
        self.by_number = list(first)

    def __missing__(self, key: Key) -> int:
        number = len(self.by_number)
        self[key] = number
        self.by_number.append(key)
        return number


class Abstraction(NamedTuple):
    """Assumptions about a program that make its search smaller.

    A search starts with the defaults, and starts over whenever the program refutes one of them.
    """

    shares_variables: bool = False
    reads_clock: bool = False
    has_threads: bool = False
    lazy_loops: bool = True
    """Whether a loop over all messages may receive each message only when it gets to it."""
    has_counting_loops: bool = False
    """Whether a device has too many internal steps to follow them all, because it counts."""
    follows_counting_loops: bool = False
    """Whether the search follows such a count along one path, as the verdict depends on its end."""
    counts_empty_polls: bool = False
    """Whether a device counts while it waits, in a search that allows no timeouts."""
    symmetric: bool = True
    """Whether the devices named in ``--symmetric`` may be treated as interchangeable."""
    asymmetry: str = ""
    """Why they may not, if that is because they differ."""
    inspects_devices: bool = False
    """Whether a property reads the attributes of devices."""
    late_imports: tuple[LateImport, ...] = ()
    """The imports by which devices load files. A search needs their variables from its start."""

    def require(self, **facts: Any) -> None:
        """Raise `RestartSearch` unless the named fields already have these values."""
        refined = self._replace(**facts)
        if refined != self:
            raise RestartSearch(refined)


class RestartSearch(Exception):
    """Raised to start the search over with another `abstraction`."""

    def __init__(self, abstraction: Abstraction) -> None:
        self.abstraction = abstraction


class SearchStopped(Exception):
    """Raised when a search reaches one of its limits. The message names the limit."""


class SearchInconclusive(Exception):
    """Raised for a program that a search cannot check. The message is the reason in the answer."""


class UncheckableProperty(SearchInconclusive):
    """Raised if the property with this `name` cannot be checked in a search, though others can."""

    def __init__(self, name: str, reason: str) -> None:
        super().__init__(f"{name}: {reason}")
        self.name = name
        self.reason = reason


class Unsupported(SearchInconclusive):
    """Raised when a device does something that the search cannot model."""

    def __str__(self) -> str:
        return f"{self.args[0]}: that is not explored"


class Nondeterministic(SearchInconclusive):
    """Raised when the same steps have a different result the second time."""

    def __str__(self) -> str:
        return (
            f"{self.args[0]}; the run depends on something other than the schedule: "
            f"look for {UNSEEDED_INPUTS}"
        )


class BoundedDecisions:
    """The source of decisions in a search and in its runs.

    It turns every kind of random draw into a call of `below`, which picks one of finitely many
    alternatives. `most` is the number of different floats that `random` can return.
    """

    def __init__(self, below: Callable[[int], int], most: int) -> None:
        """Take all decisions through `below`, which returns a number below its argument.

        `most` is the number of distinct floats that `random` can return.
        """
        self._below = below
        self._float_count = most
        self.has_drawn_float = False

    def below(self, count: int) -> int:
        """Return an integer from 0 to `count` - 1."""
        return self._below(count)

    def random(self) -> float:
        """Return one of a few evenly spaced numbers from 0.0 up to, but not including, 1.0."""
        self.has_drawn_float = True
        return self._below(self._float_count) / self._float_count

    def bits(self, count: int) -> int:
        """Return an integer from 0 to 2 ** `count` - 1."""
        return self._below(1 << count)

    def between(self, low: int, high: int) -> Callable[[], int]:
        """Return a function that draws a duration from `low` to `high`.

        It always returns `low`. A search has no clock, so the duration makes no difference.
        """
        return lambda: low
