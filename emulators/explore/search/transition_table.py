"""Transition table of a search: global states are single integers, and transitions are additions.

A state has a field of bits for the local state of each device, one for the monitors and one for the
context (faults that are left, shared variables). A transition of a device adds a difference to the
integer; a message that it sends adds another one, which depends on the local state of the receiver.
The table does not know any device: what it lacks it asks for, in the same process or in another
one.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable
from typing import Any, NamedTuple

FIELD_BITS = 26
"""Bits of a field. Fields that are spread evenly over the 61 bits of a hash seldom collide."""
FIELD_MASK = (1 << FIELD_BITS) - 1

IMMEDIATE, TIMEOUT, FAULT, TIMEOUT_FAULT, INBOX, MONITOR = range(6)
"""Kinds of entries: transitions of a device; those that only time brings about; faults beside the
first or the second kind; a local state with more messages; the monitors after some events.
"""

TableKey = tuple[int, int, int, int]
"""Key of an entry: kind, field, its value, and the context, or the number of messages or events."""
PackedTransition = tuple[int, tuple[tuple[int, int], ...], int]
"""A difference; for other devices the numbers of the messages to them; the number of the events."""
TableValue = tuple[PackedTransition, ...] | int
"""Content of an entry: transitions, or a single difference."""

_Differences = dict[int, int]
"""For each value of a field, the difference that some messages or events make."""
_WithMessage = tuple[int, int, int, _Differences]
"""A difference, and messages to one device: its field, their number, their differences."""
_General = tuple[int, tuple[tuple[int, int, _Differences], ...], int, _Differences]
_Row = tuple[tuple[int, ...], tuple[_WithMessage, ...], tuple[_General, ...]]
"""Transitions of a local state: mere differences, those with one message, all others. Most are of
the first two kinds, which are faster.
"""


class StateLayout(NamedTuple):
    """Layout of a state in an integer: number of devices, and which kinds of transitions exist."""

    devices: int
    defers_timeouts: bool
    has_faults: bool


def pack_state(fields: Iterable[int]) -> int:
    """Join the fields of a state into one integer. Raises `MemoryError` for one that is too
    large.
    """
    number = 0
    for place, field in enumerate(fields):
        if field > FIELD_MASK:
            raise MemoryError
        number |= field << (place * FIELD_BITS)
    return number


def unpack_state(state: int, fields: int) -> tuple[int, ...]:
    """Split an integer into the fields of a state."""
    return tuple([state >> place * FIELD_BITS & FIELD_MASK for place in range(fields)])


class TransitionTable:
    """Table of all known transitions; `compute` returns an entry that is missing."""

    def __init__(self, layout: StateLayout, compute: Callable[[TableKey], TableValue]) -> None:
        self.layout, self._compute = layout, compute
        devices = layout.devices
        self._places = tuple(place * FIELD_BITS for place in range(devices))
        self.monitor_shift, self._context_shift = devices * FIELD_BITS, (devices + 1) * FIELD_BITS
        self._rows: list[dict[int, list[dict[int, _Row]]]] = [
            defaultdict(lambda: [{} for _ in range(devices)]) for _ in range(INBOX)
        ]
        self._receiving: dict[tuple[int, int], _Differences] = defaultdict(dict)
        self._monitoring: dict[int, _Differences] = defaultdict(dict)
        self.was_quiescent = False
        self._stays = False

    def fill_entry(self, entry: TableKey) -> Any:
        """Compute a missing entry, add it to the table and return it."""
        return self.add(entry, self._compute(entry))

    def add(self, entry: TableKey, value: TableValue) -> Any:
        """Store a computed value in the cache, in the form that the search uses; return it."""
        kind, field, content, more = entry
        if isinstance(value, int):
            differences = (
                self._monitoring[more] if kind == MONITOR else self._receiving[field, more]
            )
            differences[content] = value
            return value
        plain, with_message, general = [], [], []
        for difference, messages, events in value:
            if events or len(messages) > 1 or not difference:
                sent = tuple((to, number, self._receiving[to, number]) for to, number in messages)
                general.append((difference, sent, events, self._monitoring[events]))
            elif messages:
                to, number = messages[0]
                with_message.append((difference, to, number, self._receiving[to, number]))
            else:
                plain.append(difference)
        row = tuple(plain), tuple(with_message), tuple(general)
        self._rows[kind][more][field][content] = row
        return row

    def successors(self, state: int) -> list[int]:
        """Return the successors of a state; one may occur several times.

        Afterwards `was_quiescent` says whether nothing can happen there but faults.
        """
        fields = [state >> place & FIELD_MASK for place in self._places]
        context = state >> self._context_shift
        found = self._along(IMMEDIATE, state, fields, context)
        late = not found and not self._stays and self.layout.defers_timeouts
        if late:
            found = self._along(TIMEOUT, state, fields, context)
        self._stays = False
        self.was_quiescent = not found
        if self.layout.has_faults:
            found += self._along(TIMEOUT_FAULT if late else FAULT, state, fields, context)
        return found

    def _along(self, kind: int, state: int, fields: list[int], context: int) -> list[int]:
        """Return the states that the transitions of one kind lead to."""
        found: list[int] = []
        for field, rows in enumerate(self._rows[kind][context]):
            content = fields[field]
            row = rows.get(content)
            if row is None:
                row = self.fill_entry((kind, field, content, context))
            plain, with_message, general = row
            for difference in plain:
                found.append(state + difference)  # noqa: PERF401 (faster for so few)
            for difference, to, number, receiving in with_message:
                try:
                    found.append(state + difference + receiving[fields[to]])
                except KeyError:
                    more = self.fill_entry((INBOX, to, fields[to], number))
                    found.append(state + difference + more)
            for difference, sent, events, monitoring in general:
                new = state + difference
                for to, number, receiving in sent:
                    more = receiving.get(fields[to])
                    new += (
                        self.fill_entry((INBOX, to, fields[to], number)) if more is None else more
                    )
                if events:
                    before = state >> self.monitor_shift & FIELD_MASK
                    more = monitoring.get(before)
                    new += self.fill_entry((MONITOR, 0, before, events)) if more is None else more
                if new != state:
                    found.append(new)
                else:
                    self._stays = True
        return found
