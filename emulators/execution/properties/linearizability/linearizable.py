"""The property `Linearizable`, which records the history of a run and checks it.

While the history is short, it is checked after every response, so that a violation is reported when
it happens. Most responses simply extend the order that is already known, and need no search. A long
history is checked only once, at the end of the run.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Sequence
from typing import TYPE_CHECKING, Any

from emulators.engine.events.model import AnyEvent, RawEvent
from emulators.execution.properties import subjects
from emulators.execution.properties.guard import PropertyGuard
from emulators.execution.properties.linearizability.checker import (
    SEARCH_TIMEOUT,
    STEPS_PER_TURN,
    Linearization,
    history_until,
    linearize,
)
from emulators.execution.properties.linearizability.describe_conflicts import explain
from emulators.execution.properties.linearizability.history import History, Operation
from emulators.execution.properties.linearizability.search import (
    make_search,
)
from emulators.execution.properties.linearizability.sequential_objects import (
    SPECIFICATIONS,
    Register,
    SpecificationLike,
    specification_of,
)
from emulators.execution.properties.property import Property
from emulators.support.base.cannot_tell import CannotTell
from emulators.support.base.clock import running_time

if TYPE_CHECKING:
    from emulators.engine.simulation.run_view import RunView
    from emulators.engine.simulation.simulation import Simulation

_MAX_EARLY_OPERATIONS = 40
"""A history with more operations than this is checked only at the end of the run."""
_MAX_EARLY_SECONDS = 1.0
"""The total time for the checks during a run, each of which keeps a device waiting."""
_MAX_SUSPECTS = 40
"""How many refused operations are tried as the explanation of a conflict."""
_MAX_REPORTED_OPERATIONS = 8
"""A violation has the events of this many operations of a conflict: those that began last."""
_MAX_TRACED_RESPONSES = 3
"""A report traces this many of their responses back to the program: the last ones."""


class Linearizable(Property):
    """Checks that the operations of all clients are linearizable.

    Clients report their operations with `invoke`, `respond` and `refuse`. An operation without a
    response may or may not have taken effect, but a refused operation must have had no effect.
    Values are compared by equality. There is nothing to check if no operation received a response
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
    safety = True
    prefix_closed = True
    hint = ""
    """The hint for every violation. Set it in a subclass that knows the program."""
    vacuous = ("_history", "no client invoked an operation")

    def __init__(self, specification: SpecificationLike = Register) -> None:
        super().__init__()
        self._specification = specification_of(specification)
        self._history = History()
        self._events: list[RawEvent] = []
        """The invocations and responses. The one at position p of the history has index p - 1."""
        self._early_seconds_left = _MAX_EARLY_SECONDS
        self._known_orders: dict[Hashable, tuple[Any, frozenset[int]]] = {}
        """For each key, a summary of a valid order: the state after it, and the `start` of each
        pending operation that it uses.
        """

    def attach_to(self, run: Simulation) -> Property | PropertyGuard:
        """Return the observer for a run. A user-defined specification needs a guard."""
        if type(self._specification) in SPECIFICATIONS.values():
            return super().attach_to(run)
        return PropertyGuard(self, raises=True).attach_to(run)

    def on_invoke(self, event: AnyEvent) -> None:
        """Record that a client begins an operation."""
        self._history.on_invoke(event)
        self._events.append(event)

    def on_respond(self, event: AnyEvent) -> None:
        """Record the result of an operation, and check the history if it is short."""
        _, ticks, client, result = event
        answered = self._history.respond(client, result, ticks)
        if answered is not None:
            self._events.append(event)
            self._check_during_run(lambda: self._extend_known_order(answered))

    def on_refuse(self, event: AnyEvent) -> None:
        """Remove an operation from the history, and check that no response has depended on it."""
        _, ticks, client, _ = event
        refused = self._history.refuse(client, ticks)
        if refused is not None:
            self._events.append(event)
            # The known order stays valid, unless it relies on the refused operation's effect.
            _, pending_starts = self._known_orders.get(refused.key, (None, frozenset()))
            self._check_during_run(lambda: refused.start not in pending_starts)

    def _check_during_run(self, is_known_order_valid: Callable[[], bool]) -> None:
        """Check the history during the run, as long as it is short and there is time left.

        The search is skipped if `is_known_order_valid()` returns True.
        """
        if len(self._history) > _MAX_EARLY_OPERATIONS:
            self._early_seconds_left = 0  # Stop for good, even if refusals shorten the history.
        if self._early_seconds_left <= 0 or self.violation:
            return
        start = running_time()
        try:
            if not is_known_order_valid():
                self._remember_orders(self._check_history(self._early_seconds_left))
        except CannotTell:
            self._early_seconds_left = 0  # `end` tries again with more time, and reports failure.
        self._early_seconds_left -= running_time() - start

    def _extend_known_order(self, answered: Operation) -> bool:
        """Append an operation to the known order of its key, and return whether its result fits.

        Of that order, only the final state and the `start` of each pending operation are stored.
        After False, the known order is invalid, and the caller has to search for a new one.
        """
        empty_order: tuple[Any, frozenset[int]] = (self._specification.initial, frozenset())
        state, pending_starts = self._known_orders.get(answered.key, empty_order)
        if answered.start in pending_starts:
            return False  # It is in the order already, where its result was not checked.
        state, result = self._specification.apply(state, answered.name, answered.argument)
        self._known_orders[answered.key] = (state, pending_starts)
        return bool(result == answered.result)

    def _remember_orders(self, linearization: Linearization) -> None:
        """Store the final state and the pending operations of each order that a search found."""
        for key, order in linearization.orders.items():
            state = self._specification.initial
            for operation in order:
                state, _ = self._specification.apply(state, operation.name, operation.argument)
            pending = frozenset(operation.start for operation in order if operation.end is None)
            self._known_orders[key] = (state, pending)

    def end(self, run: RunView) -> None:
        """Check the whole history, unless the checks during the run have covered it."""
        if self.violation is not None:
            return
        is_too_long = len(self._history) > _MAX_EARLY_OPERATIONS
        if is_too_long or self._early_seconds_left <= 0:  # The checks during the run have stopped.
            self._check_history(SEARCH_TIMEOUT)

    def _check_history(self, timeout: float) -> Linearization:
        """Search for a valid order, or else report a violation. Raises `CannotTell`."""
        linearization = linearize(self._history.operations, self._specification, timeout)
        if not linearization.linearizable:
            self._report_conflict(linearization.conflict)
        return linearization

    def _report_conflict(self, conflict: Sequence[Operation]) -> None:
        """Report a violation, with the invocations and responses of a conflict as its evidence.

        The last response gets the note that it fits no order. If a refused operation would explain
        the conflict, it is shown too. The latest responses are traced back to the program.
        """
        last_to_return = max(conflict, key=lambda operation: operation.end or 0)
        reported = [*conflict[-_MAX_REPORTED_OPERATIONS:], last_to_return]
        starts = {operation.start for operation in reported}
        ends = {operation.end for operation in reported if operation.end is not None}
        # The positions in the history of the events to show, each with its note or "".
        notes = dict.fromkeys(starts | ends, "")
        notes[max(notes)] = "fits no order"
        responses = sorted(ends, reverse=True)

        refused = self._find_refused_cause(conflict)
        if refused is not None and refused.end is not None:
            notes[refused.start] = ""
            notes[refused.end] = "must have no effect"
            responses.append(refused.end)

        positions = sorted(notes)
        events = [self._event_at(position) for position in positions]
        traced = [self._event_at(position) for position in responses[:_MAX_TRACED_RESPONSES]]
        self.violated(
            explain(conflict, self._specification, in_rounds=self._round > 0, refused=refused),
            *events,
            hint=self.hint,
            notes=[notes[position] for position in positions],
            about=[subjects.event(event) for event in traced],
        )

    def _event_at(self, position: int) -> RawEvent:
        """Return the invocation or response at a position of the history, which counts from 1."""
        return self._events[position - 1]

    def _find_refused_cause(self, conflict: Sequence[Operation]) -> Operation | None:
        """Return a refused operation that would resolve a conflict if it had taken effect.

        Return None if none of the most recent refusals on the conflict's key would.
        """
        key = conflict[0].key
        end = max(operation.end or 0 for operation in conflict)  # A pending one has no end.
        on_key = [operation for operation in self._history.operations if operation.key == key]
        history = history_until(on_key, end)
        suspects = [
            refused
            for refused in self._history.refused
            if refused.key == key and refused.start < end
        ]
        suspects.reverse()  # The most recent refusals are tried first.
        for suspect in suspects[:_MAX_SUSPECTS]:
            # A pending operation may have taken effect at any time after its invocation.
            as_pending = suspect._replace(end=None, returned=None)
            operations = sorted([*history, as_pending], key=lambda operation: operation.start)
            has_order = make_search(operations, self._specification).advance(STEPS_PER_TURN)
            if has_order:
                return suspect
        return None

    def not_judged(self) -> str:
        """Return why no response could have violated linearizability, or else an empty string."""
        answered_names = self._answered_names()
        if not answered_names:
            if self._history.refused:  # The history may be empty, but operations were invoked.
                return "no operation was answered"
            return super().not_judged() or "no operation was answered"
        if type(self._specification) is Register and "read" not in answered_names:
            return "no read was answered"
        return ""

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "5 of 6 operations answered"."""
        refused_count = len(self._history.refused)
        total = len(self._history) + refused_count
        text = f"{len(self._answered_names()):,} of {total:,} operations answered"
        if refused_count:
            text += f", {refused_count:,} refused"
        return text

    def _answered_names(self) -> list[str]:
        """Return the name of each operation that has received a response."""
        operations = self._history.operations
        return [operation.name for operation in operations if operation.end is not None]

    def fork(self) -> Property:
        """Return an independent copy, for another continuation of the run."""
        copied = super().fork()
        assert isinstance(copied, Linearizable)
        copied._history = self._history.copy()
        return copied

    def state(self) -> Hashable:
        """Return the history without its times, so that a search can compare states.

        `invoked` and `returned` are the times. The order of events is kept, in `start` and `end`.
        """
        operations = self._history.operations
        return tuple(operation._replace(invoked=0, returned=None) for operation in operations)
