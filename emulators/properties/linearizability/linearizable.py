"""Linearizability: whether a history has an order, the smallest conflict if not, and the property.

Operations on different keys are searched apart, a little of each in turn: a history is linearizable
if it is so key by key (Herlihy and Wing 1990).
"""

from __future__ import annotations

import time
from bisect import bisect
from collections.abc import Callable, Hashable, Iterable, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from emulators.base.cannot_tell import CannotTell
from emulators.bootstrap.file_locations import TIME_LIMIT_FACTOR
from emulators.events.model import AnyEvent, RawEvent
from emulators.properties import subjects
from emulators.properties.guard import PropertyGuard
from emulators.properties.linearizability.describe_conflicts import explain
from emulators.properties.linearizability.search import (
    make_search,
    relevant_operations,
    values_of_operations,
)
from emulators.properties.linearizability.sequential_objects import (
    SPECIFICATIONS,
    History,
    Operation,
    Register,
    SequentialSpecification,
    SpecificationLike,
    specification_of,
)
from emulators.properties.property import Property

if TYPE_CHECKING:
    from emulators.simulation.run_view import RunView
    from emulators.simulation.simulation import Simulation

__all__ = ["Linearizable", "Linearization", "explain", "linearize"]

SEARCH_TIMEOUT = 10.0 * TIME_LIMIT_FACTOR
"""Seconds after which a search without a verdict is given up. To make a conflict smaller may take
half as long again."""
_TURN = 500
"""Steps that one key is searched before the next has its turn."""


@dataclass(frozen=True)
class Linearization:
    """Result of a linearizability check: the order of operations for each key, or a `conflict`.

    The conflict are operations on one key, as few as possible, that cannot be put into an order
    even if all others are left out; the last of them to return is the first operation of the
    history (in the order of responses) that does not fit what was before.
    """

    orders: dict[Hashable, tuple[Operation, ...]] = field(default_factory=dict)
    conflict: tuple[Operation, ...] = ()

    @property
    def linearizable(self) -> bool:
        """Whether there is a valid order of all operations."""
        return not self.conflict


def linearize(
    operations: Iterable[Operation],
    specification: SequentialSpecification | None = None,
    patience: float = SEARCH_TIMEOUT,
) -> Linearization:
    """Search for an order of the operations that explains all their results.

    The specification applies to each key separately, and is a register by default. The result says
    whether the history is `linearizable`, and has either the `orders` by key, or a `conflict`: as
    few operations as possible for which no valid order exists.

    Raises `ValueError` for an operation that the specification does not know, and `CannotTell` if
    `patience` seconds are not enough.
    """
    specification = specification or Register()
    parts = _by_key(operations)
    searches = {key: make_search(part, specification) for key, part in parts.items()}
    orders: dict[Hashable, tuple[Operation, ...]] = {}
    deadline = time.monotonic() + patience
    while len(orders) < len(parts):
        for key in [key for key in parts if key not in orders]:
            found = searches[key].advance(_TURN)
            if found:
                orders[key] = searches[key].order()
            elif found is False:
                others = [parts[other] for other in parts if other not in orders and other != key]
                return Linearization(
                    conflict=_conflict(parts[key], others, specification, patience / 2)
                )
        if time.monotonic() > deadline and len(orders) < len(parts):
            many = len(parts[key])
            raise CannotTell(
                f"{patience:.2g} s was not enough to try the orders of {many} operations",
                "use fewer concurrent clients, or never write the same value twice",
            )
    return Linearization({key: orders[key] for key in parts})


def _by_key(operations: Iterable[Operation]) -> dict[Hashable, list[Operation]]:
    parts: dict[Hashable, list[Operation]] = {}
    for operation in operations:
        parts.setdefault(operation.key, []).append(operation)
    return parts


# -- the conflict


def _conflict(
    part: list[Operation],
    others: Iterable[list[Operation]],
    specification: SequentialSpecification,
    patience: float,
) -> tuple[Operation, ...]:
    """Return the smallest part of a history that is not linearizable.

    There is no order of `part`; whether there is one of the `others` is not known. When the time
    is over, what was found by then is returned.
    """
    deadline = time.monotonic() + patience

    def fails(operations: Sequence[Operation]) -> bool:
        search = make_search(operations, specification)
        while time.monotonic() < deadline:
            found = search.advance(_TURN)
            if found is not None:
                return not found
        return False

    end = _first_misfit(part, fails)
    for other in others:
        before = _until(other, end)
        if fails(before):
            part, end = other, _first_misfit(before, fails)
    return tuple(_smallest(_until(part, end), specification, fails, deadline))


def _first_misfit(part: list[Operation], fails: Callable[[Sequence[Operation]], bool]) -> int:
    """Return the time of the first response after which no valid order exists."""
    ends = sorted(one.end for one in part if one.end is not None)
    return ends[bisect(ends, False, hi=len(ends) - 1, key=lambda end: fails(_until(part, end)))]


def _until(operations: Iterable[Operation], end: int) -> list[Operation]:
    """Return a history as it was at the time `end`: later operations and results removed."""
    return [
        one if one.end is not None and one.end <= end else one._replace(end=None, result=None)
        for one in operations
        if one.start < end
    ]


def _smallest(
    operations: list[Operation],
    specification: SequentialSpecification,
    fails: Callable[[Sequence[Operation]], bool],
    deadline: float,
) -> list[Operation]:
    """Remove operations from a history as long as it remains not linearizable.

    Leaving out is allowed for reads, and for all that is about one thing: if there were an order
    with them, there would be one without.
    """
    operations = list(relevant_operations(operations, specification))
    things = values_of_operations(operations, specification)

    def about(some: list[Hashable]) -> list[Operation]:
        kept = set(some)
        return [one for one in operations if things[one.start] in kept]

    if things:
        values = list(dict.fromkeys(things.values()))
        operations = about(_reduced(values, lambda some: fails(about(some)), deadline))
    reads = [one for one in operations if one.name in specification.reads]
    others = [one for one in operations if one.name not in specification.reads]
    reads = _reduced(reads, lambda some: fails(others + some), deadline)
    return sorted(others + reads, key=lambda one: one.start)


def _reduced(parts: list[Any], fails: Callable[[list[Any]], bool], deadline: float) -> list[Any]:
    """Return a part of the operations that still fails, found by removing ever smaller groups."""
    size = max(1, len(parts) // 2)
    while True:
        place = 0
        while place < len(parts) and time.monotonic() < deadline:
            rest = parts[:place] + parts[place + size :]
            if fails(rest):
                parts = rest
            else:
                place += size
        if size == 1:
            return parts
        size = (size + 1) // 2


# -- as a property of a run

_MOST = 40
"""Operations up to which every response is judged at once; longer histories at the end only."""
_EARLY = 1.0
"""Seconds that these judgements may take together: the device waits for them."""
_MOST_GUILTY = 8
"""Operations of a conflict whose events a violation has: those that have begun last."""
_MOST_FOLLOWED = 3
"""Those of them whose answers a report follows back: the last ones."""


STALE_ANSWER_HINT = (
    "follow the messages to see which device answered the last operation, and what it did not know"
)
"""Advice that a subclass can take as its `hint`."""


class Linearizable(Property):
    """Checks that the operations of all clients are linearizable.

    Clients report their operations with `invoke`, `respond` and `refuse`. An operation without a
    response may or may not have taken effect, but a refused operation must have had no effect.
    Values are compared by equality. There is nothing to judge if no operation received a response
    or, for a register, if no read received one. If the same value is written twice, the check may
    have to try every order. It gives up after 10 seconds and reports *cannot tell*, with exit
    status 1.

    The object is a register, unless you choose another one, as in `--check linearizable=queue`:

    - `register`: `write` a value, `read`, and `cas` with `(old, new)`, which returns whether it
      wrote the new value.
    - `store`: `put` a string, `get`, and `append` a string, which returns the new value. The store
      is initially empty.
    - `counter`: `add` a number, `get`, and `next`, which returns the value and then adds 1.
    - `queue`: `enqueue` a value, and `dequeue`, which returns None if the queue is empty.
    - `stack`: `push` a value, and `pop`, which returns None if the stack is empty.
    - `lock`: `acquire` and `release` with the name of the client. Each returns whether it
      succeeded.
    - `FILE.py:NAME`: your own subclass of `textbook.SequentialSpecification`.

    In Python, `specification` is a built-in name such as `"queue"`, your own subclass, or an
    instance of that subclass.
    """

    name = "linearizable"
    sentence = (
        "The clients' operations fit one sequential order, in which each takes effect between its "
        "call and its response."
    )
    safety = prefix_closed = True
    hint = ""
    """The hint for every violation. Set it in a subclass that knows the program."""
    vacuous = ("_history", "no client invoked an operation")

    def __init__(self, specification: SpecificationLike = Register) -> None:
        super().__init__()
        self._specification = specification_of(specification)
        self._history = History()
        self._events: list[RawEvent] = []
        """Invocations and responses, in the order of their places in the history."""
        self._early = _EARLY
        self._ends: dict[Hashable, tuple[Any, frozenset[int]]] = {}
        """By key: the state after a valid order, and the starts of its pending operations."""

    def attach_to(self, run: Simulation) -> Property | PropertyGuard:
        """Return what is to be told of a run: a guard, if the specification may make mistakes."""
        if type(self._specification) in SPECIFICATIONS.values():
            return super().attach_to(run)
        return PropertyGuard(self, raises=True).attach_to(run)

    def on_invoke(self, event: AnyEvent) -> None:
        """Note that a client begins an operation."""
        self._history.on_invoke(event)
        self._events.append(event)

    def on_respond(self, event: AnyEvent) -> None:
        """Note the result of an operation, and check the history if it is short."""
        answered = self._history.respond(event[2], event[3], event[1])
        if answered:
            self._events.append(event)
            self._judge_early(lambda: self._fits_last(answered))

    def on_refuse(self, event: AnyEvent) -> None:
        """Take an operation out of the history, and check that no answer so far has needed it."""
        if refused := self._history.refuse(event[2], event[1]):
            self._events.append(event)
            _, pending = self._ends.get(refused.key, (None, frozenset()))
            self._judge_early(lambda: refused.start not in pending)

    def _judge_early(self, still_fits: Callable[[], bool]) -> None:
        """Check a short history, unless the order that is known `still_fits`."""
        if len(self._history) > _MOST:
            self._early = 0  # refusals may make it shorter again
        if self._early > 0 and not self.violation:
            began = time.monotonic()
            try:
                if not still_fits():
                    self._keep_ends(self._judge(self._early))
            except CannotTell:
                self._early = 0  # in the end there is more time, or it is said there
            self._early -= time.monotonic() - began

    def _fits_last(self, answered: Operation) -> bool:
        """Append an operation to the order that is known, if its result allows that: most do."""
        state, pending = self._ends.get(answered.key, (self._specification.initial, frozenset()))
        if answered.start in pending:
            return False
        state, result = self._specification.apply(state, answered.name, answered.argument)
        self._ends[answered.key] = state, pending
        return bool(result == answered.result)

    def _keep_ends(self, verdict: Linearization) -> None:
        for key, order in verdict.orders.items():
            state = self._specification.initial
            for operation in order:
                state, _ = self._specification.apply(state, operation.name, operation.argument)
            pending = (operation.start for operation in order if operation.end is None)
            self._ends[key] = state, frozenset(pending)

    def end(self, run: RunView) -> None:
        """Check the whole history of operations."""
        if self.violation is None and (len(self._history) > _MOST or self._early <= 0):
            self._judge(SEARCH_TIMEOUT)

    def _judge(self, patience: float) -> Linearization:
        verdict = linearize(self._history.operations, self._specification, patience)
        if not verdict.linearizable:
            self._report(verdict.conflict)
        return verdict

    def _report(self, conflict: Sequence[Operation]) -> None:
        """Report a conflict with the events of its operations; the last one fits no order."""
        guilty = [*conflict[-_MOST_GUILTY:], max(conflict, key=lambda found: found.end or 0)]
        places = sorted({place for found in guilty for place in (found.start, found.end) if place})
        answers = sorted({found.end for found in guilty if found.end}, reverse=True)
        refused = self._refused_behind(conflict)
        notes = dict.fromkeys(places, "") | {places[-1]: "fits no order"}
        if refused is not None and refused.end is not None:
            notes |= {refused.start: "", refused.end: "must have no effect"}
            answers.append(refused.end)
        self.violated(
            explain(conflict, self._specification, self._round > 0, refused),
            *(self._events[place - 1] for place in sorted(notes)),
            hint=self.hint,
            notes=[notes[place] for place in sorted(notes)],
            about=[subjects.event(self._events[place - 1]) for place in answers[:_MOST_FOLLOWED]],
        )

    def _refused_behind(self, conflict: Sequence[Operation]) -> Operation | None:
        """Return a refused operation that would explain a conflict, had it taken effect."""
        key, end = conflict[0].key, max(operation.end or 0 for operation in conflict)
        suspects = [call for call in self._history.refused if call.key == key and call.start < end]
        history = _until((call for call in self._history.operations if call.key == key), end)
        for refused in suspects[::-1][:_MOST]:
            pending = refused._replace(end=None, returned=None)
            operations = sorted([*history, pending], key=lambda operation: operation.start)
            if make_search(operations, self._specification).advance(_TURN):
                return refused
        return None

    def not_judged(self) -> str:
        """Return that nothing was answered that could contradict anything, where that is so."""
        answered = self._answered()
        if not answered:
            reason = "" if self._history.refused else super().not_judged()
            return reason or "no operation was answered"
        is_unread = type(self._specification) is Register and "read" not in answered
        return "no read was answered" if is_unread else ""

    def looked_at(self) -> str:
        """Return how many operations were answered."""
        refused = len(self._history.refused)
        answered = f"{len(self._answered()):,} of {len(self._history) + refused:,} operations"
        return f"{answered} answered" + f", {refused:,} refused" * bool(refused)

    def _answered(self) -> list[str]:
        """Return the names of the operations that were answered."""
        operations = self._history.operations
        return [operation.name for operation in operations if operation.end is not None]

    def fork(self) -> Property:
        """Return an independent copy, for another continuation of the run."""
        copied = super().fork()
        assert isinstance(copied, Linearizable)
        copied._history = self._history.copy()
        return copied

    def state(self) -> Hashable:
        """Return the operations in their order, without times, to compare states."""
        return tuple(one._replace(invoked=0, returned=None) for one in self._history.operations)
