"""Linearizability: whether a history has an order, the smallest conflict if not, and the property.

Operations on different keys are searched apart, a little of each in turn: a history is linearizable
if it is so key by key (Herlihy and Wing 1990).
"""

from __future__ import annotations

import time
from collections.abc import Callable, Hashable, Sequence
from typing import TYPE_CHECKING, Any

from emulators.base.cannot_tell import CannotTell
from emulators.events.model import AnyEvent, RawEvent
from emulators.properties import subjects
from emulators.properties.guard import PropertyGuard
from emulators.properties.linearizability.checker import (
    SEARCH_TIMEOUT,
    STEPS_PER_TURN,
    Linearization,
    history_until,
    linearize,
)
from emulators.properties.linearizability.describe_conflicts import explain
from emulators.properties.linearizability.history import History, Operation
from emulators.properties.linearizability.search import (
    make_search,
)
from emulators.properties.linearizability.sequential_objects import (
    SPECIFICATIONS,
    Register,
    SpecificationLike,
    specification_of,
)
from emulators.properties.property import Property

if TYPE_CHECKING:
    from emulators.simulation.run_view import RunView
    from emulators.simulation.simulation import Simulation

__all__ = ["Linearizable", "Linearization", "explain", "linearize"]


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
        history = history_until((call for call in self._history.operations if call.key == key), end)
        for refused in suspects[::-1][:_MOST]:
            pending = refused._replace(end=None, returned=None)
            operations = sorted([*history, pending], key=lambda operation: operation.start)
            if make_search(operations, self._specification).advance(STEPS_PER_TURN):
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
