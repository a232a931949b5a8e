"""The inner loop of a search, where a global state is one integer and a transition an addition.

The integer consists of bit fields. From the lowest bits up, these are the local state of each
device, the state of the monitors, and the *context* (the remaining faults and the values of the
shared variables). Changing a field means adding a *difference* to the integer. A transition adds:

- one difference for the local state of its own device and for the context;
- one for each device that it sends messages to, which depends on that device's local state;
- one for its events, which depends on the state of the monitors.

Each difference depends on little of the state, so a small table serves very many global states. The
table knows nothing about devices. It asks for the entries that it lacks, which lets it work in
another process too (see `parallel`).
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable
from typing import Any, NamedTuple

FIELD_BITS = 26
"""The width of a field. It spreads the fields evenly over Python's 61-bit hash, so few collide."""
FIELD_MASK = (1 << FIELD_BITS) - 1

# The kinds of entries. The first four hold the transitions of a local state, and are list indices.
IMMEDIATE = 0
"""The transitions that a device can take at once."""
TIMEOUT = 1
"""The transitions that only time causes. They are taken if no device has an immediate one."""
FAULT = 2
"""The faults that can happen instead of, or during, an `IMMEDIATE` transition."""
TIMEOUT_FAULT = 3
"""The faults that can happen instead of, or during, a `TIMEOUT` transition."""
INBOX = 4
"""The difference that some new messages make to a local state."""
MONITOR = 5
"""The difference that some events make to the state of the monitors."""
_TRANSITION_KINDS = (IMMEDIATE, TIMEOUT, FAULT, TIMEOUT_FAULT)

# These are plain tuples, because they are unpacked in the hot path and sent between processes.
TableKey = tuple[int, int, int, int]
"""The key of an entry: its kind, a device, the value of a field, and an argument. The argument is
the context for transitions, the number of the messages for `INBOX`, and the number of the events
for `MONITOR`, where the device is always 0."""
PackedTransition = tuple[int, tuple[tuple[int, int], ...], int]
"""A difference, pairs of a receiver and the number of its messages, and the number of the events,
which is 0 if there are none."""
TableValue = tuple[PackedTransition, ...] | int
"""The content of an entry: transitions, or a single difference for `INBOX` and `MONITOR`."""

_Differences = dict[int, int]
"""For each value of a field, the difference that particular messages or events make."""
_Delivery = tuple[int, int, _Differences]
"""A receiver, the number of the messages to it, and the differences that they make."""
_SendingTransition = tuple[int, int, int, _Differences]
"""A difference, followed by the fields of its only `_Delivery`."""
_GeneralTransition = tuple[int, tuple[_Delivery, ...], int, _Differences]
"""A difference, its deliveries, the number of its events, and the differences that those make."""
_Row = tuple[tuple[int, ...], tuple[_SendingTransition, ...], tuple[_GeneralTransition, ...]]
"""The transitions of a local state: mere differences, those with one receiver, and all others.
Most are in the first two groups, which are faster to apply."""


class StateLayout(NamedTuple):
    """All that a table has to know about a program: its fields, and its kinds of transitions."""

    devices: int
    defers_timeouts: bool
    """Whether timeouts happen only when nothing else can, so that there are `TIMEOUT` entries."""
    has_faults: bool


def pack_state(fields: Iterable[int]) -> int:
    """Join the fields of a state into one integer, with the first field in the lowest bits.

    Raises `MemoryError` if a value needs more than `FIELD_BITS` bits. The search has then run out
    of numbers for its states, and this error makes it stop as it does when it runs out of memory.
    """
    state = 0
    for index, field in enumerate(fields):
        if field > FIELD_MASK:
            raise MemoryError
        state |= field << (index * FIELD_BITS)
    return state


def unpack_state(state: int, fields: int) -> tuple[int, ...]:
    """Split a packed state into its fields, of which there are `fields`."""
    return tuple([(state >> (index * FIELD_BITS)) & FIELD_MASK for index in range(fields)])


class TransitionTable:
    """Computes the successors of packed states. It calls `compute` for each entry that it lacks."""

    def __init__(self, layout: StateLayout, compute: Callable[[TableKey], TableValue]) -> None:
        self.layout = layout
        self._compute = compute
        devices = layout.devices
        # From the lowest bits up: a field for each device, one for the monitors, and the context.
        self._device_shifts = tuple(device * FIELD_BITS for device in range(devices))
        self.monitor_shift = devices * FIELD_BITS
        self._context_shift = (devices + 1) * FIELD_BITS
        self._rows: list[dict[int, list[dict[int, _Row]]]] = [
            defaultdict(lambda: [{} for _ in range(devices)]) for _ in _TRANSITION_KINDS
        ]
        """The transitions, as ``_rows[kind][context][device][local_state]``."""
        self._inbox_differences: dict[tuple[int, int], _Differences] = defaultdict(dict)
        """By receiver and number of the messages."""
        self._monitor_differences: dict[int, _Differences] = defaultdict(dict)
        """By number of the events."""
        self.was_quiescent = False
        """Whether only faults could change the state that `successors` was last called for."""
        self._has_self_loop = False

    def fill_entry(self, entry: TableKey) -> Any:
        """Compute a missing entry, store it, and return it in its stored form.

        That is a `_Row` for transitions, or else an integer to add to a packed state.
        """
        return self.add(entry, self._compute(entry))

    def add(self, entry: TableKey, value: TableValue) -> Any:
        """Store a computed entry, and return it in its stored form.

        Transitions become a `_Row`, and the `argument` of their key is the context. An integer is
        the difference that some events or messages make, and `argument` is their number.
        """
        kind, device, field_value, argument = entry
        if not isinstance(value, int):
            row = self._build_row(value)
            self._rows[kind][argument][device][field_value] = row
            return row
        if kind == MONITOR:
            self._monitor_differences[argument][field_value] = value
        else:
            self._inbox_differences[device, argument][field_value] = value
        return value

    def _build_row(self, transitions: Iterable[PackedTransition]) -> _Row:
        """Sort the transitions of a local state into three groups, by how costly they are to apply.

        Plain ones only add their difference to the packed state. Sending ones also change one
        receiver's inbox. General ones may have several receivers, or events for the monitors.
        """
        plain = []
        sending = []
        general = []
        for difference, sent, events in transitions:
            deliveries = [
                (receiver, messages, self._inbox_differences[receiver, messages])
                for receiver, messages in sent
            ]
            # Without a difference of its own, a transition may lead back to the same state. Only
            # the general case checks for that.
            if events or len(deliveries) > 1 or difference == 0:
                monitor_differences = self._monitor_differences[events]
                general.append((difference, tuple(deliveries), events, monitor_differences))
            elif deliveries:
                sending.append((difference, *deliveries[0]))
            else:
                plain.append(difference)
        return tuple(plain), tuple(sending), tuple(general)

    def successors(self, state: int) -> list[int]:
        """Return the successors of a packed state, possibly with duplicates.

        This also sets `was_quiescent`, which says whether only faults could change the state.
        """
        # This is the hot path: it runs once for every state.
        local_states = [(state >> shift) & FIELD_MASK for shift in self._device_shifts]
        context = state >> self._context_shift
        successors = self._apply_transitions(IMMEDIATE, state, local_states, context)
        fault_kind = FAULT
        # Timeouts wait until no device has an immediate transition. That includes a transition
        # back to the same state, which `_apply_transitions` reports in `_has_self_loop`.
        if not successors and not self._has_self_loop and self.layout.defers_timeouts:
            successors = self._apply_transitions(TIMEOUT, state, local_states, context)
            fault_kind = TIMEOUT_FAULT
        self._has_self_loop = False
        self.was_quiescent = not successors
        if self.layout.has_faults:
            successors += self._apply_transitions(fault_kind, state, local_states, context)
        return successors

    def _apply_transitions(
        self, kind: int, state: int, local_states: list[int], context: int
    ) -> list[int]:
        """Return the states that all devices' transitions of one kind lead to.

        A transition that leads back to `state` is left out, and sets `_has_self_loop` instead.
        """
        # This is the hot path, so the three groups of transitions are handled inline. Plain ones
        # affect no other device, sending ones have one receiver, and general ones are all others.
        successors: list[int] = []
        for device, rows in enumerate(self._rows[kind][context]):
            local = local_states[device]
            row = rows.get(local)
            if row is None:
                row = self.fill_entry((kind, device, local, context))
            plain, sending, general = row

            for difference in plain:
                successors.append(state + difference)  # noqa: PERF401 (faster for so few)

            for difference, receiver, messages, inbox_differences in sending:
                try:
                    change = inbox_differences[local_states[receiver]]
                except KeyError:
                    change = self.fill_entry((INBOX, receiver, local_states[receiver], messages))
                successors.append(state + difference + change)

            for difference, deliveries, events, monitor_differences in general:
                successor = state + difference
                for receiver, messages, inbox_differences in deliveries:
                    receiver_state = local_states[receiver]
                    change = inbox_differences.get(receiver_state)
                    if change is None:
                        change = self.fill_entry((INBOX, receiver, receiver_state, messages))
                    successor += change
                if events:
                    monitor_state = (state >> self.monitor_shift) & FIELD_MASK
                    change = monitor_differences.get(monitor_state)
                    if change is None:
                        change = self.fill_entry((MONITOR, 0, monitor_state, events))
                    successor += change
                if successor != state:
                    successors.append(successor)
                else:
                    self._has_self_loop = True
        return successors
