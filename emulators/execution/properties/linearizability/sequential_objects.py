"""Sequential specifications of replicated objects, such as a register or a queue.

Linearizability (Herlihy and Wing 1990) compares a history with such a specification. A
specification has no state of its own: `apply` takes a state and returns the next one, so a search
can backtrack without undoing anything.
"""

from __future__ import annotations

from collections.abc import Hashable
from typing import Any

from emulators.engine.events.model import is_framework_class
from emulators.engine.events.value_text import format_value
from emulators.execution.properties.linearizability.history import (
    HashableWrapper,
    Operation,
    to_hashable,
    value_key,
)
from emulators.execution.properties.mistakes import errors_as_mistakes, mistake_at_definition
from emulators.support.base.cannot_tell import CannotTell


class SequentialSpecification:
    """The base class of specifications, which say how an object behaves if operations never
    overlap.

    Extend it, set `initial`, and override `apply`. States must be hashable.
    """

    initial: Hashable = None
    """The state of the object at the start."""
    reads: frozenset[str] = frozenset()
    """The names of the operations that never change the state. This is optional."""

    def apply(self, state: Any, name: str, argument: Any) -> tuple[Any, Any]:
        """Override this to return the next state and the result of one operation, as a pair."""
        raise NotImplementedError

    def about(self, operation: Operation) -> Hashable | None:
        """Override this to return the value that an operation writes, reads or removes, or None.

        A counterexample is shrunk by removing all operations on the same value at once. Return a
        value only if a legal sequence remains legal without those operations.
        """
        return None


class Register(SequentialSpecification):
    """A register with ``write``, ``read``, and ``cas`` (compare and set) with `(old, new)`."""

    reads = frozenset({"read"})

    def __init__(self, initial: Hashable = None) -> None:
        self.initial = initial

    def apply(self, state: Any, name: str, argument: Any) -> tuple[Any, Any]:
        """Return the next state and the result of ``read``, ``write`` or ``cas``."""
        if name == "read":
            return state, state
        if name == "write":
            return argument, None
        if name == "cas":
            old, new = argument
            return (new, True) if state == old else (state, False)
        raise _unknown_operation_error(self, name)

    def about(self, operation: Operation) -> Hashable | None:
        """Return a key for the value that the operation writes or reads, or None for ``cas``."""
        if operation.name == "write":
            return value_key(operation.argument)
        if operation.name == "read":
            return value_key(operation.result)
        return None


class Store(SequentialSpecification):
    """A string in a key-value store, with ``put``, ``get``, and ``append``, which returns it."""

    initial = ""
    reads = frozenset({"get"})

    def apply(self, state: Any, name: str, argument: Any) -> tuple[Any, Any]:
        """Return the next state and the result of ``put``, ``get`` or ``append``."""
        if name == "get":
            return state, state
        if name == "put":
            return argument, None
        if name == "append":
            extended = f"{state}{argument}"
            return extended, extended
        raise _unknown_operation_error(self, name)


class Counter(SequentialSpecification):
    """A counter with ``add``, ``get``, and ``next``, which returns the value and then adds 1."""

    initial = 0
    reads = frozenset({"get"})

    def apply(self, state: Any, name: str, argument: Any) -> tuple[Any, Any]:
        """Return the next state and the result of ``add``, ``get`` or ``next``."""
        if name == "get":
            return state, state
        if name == "add":
            return state + argument, None
        if name == "next":
            return state + 1, state
        raise _unknown_operation_error(self, name)


class Queue(SequentialSpecification):
    """A FIFO queue with ``enqueue``, and ``dequeue``, which returns None if it is empty."""

    initial = ()

    def apply(self, state: Any, name: str, argument: Any) -> tuple[Any, Any]:
        """Return the next state and the result of ``enqueue`` or ``dequeue``."""
        if name == "enqueue":
            return (*state, argument), None
        if name == "dequeue":
            return (state[1:], state[0]) if state else (state, None)
        raise _unknown_operation_error(self, name)

    def about(self, operation: Operation) -> Hashable | None:
        """Return a key for the item that the operation is about: the one it adds or removes.

        Return None for a ``dequeue`` that has no response yet, because its item is unknown.
        """
        return _item_key(operation, add_name="enqueue")


class Stack(SequentialSpecification):
    """A stack with ``push``, and ``pop``, which returns None if it is empty."""

    initial = ()

    def apply(self, state: Any, name: str, argument: Any) -> tuple[Any, Any]:
        """Return the next state and the result of ``push`` or ``pop``."""
        if name == "push":
            return (*state, argument), None
        if name == "pop":
            return (state[:-1], state[-1]) if state else (state, None)
        raise _unknown_operation_error(self, name)

    def about(self, operation: Operation) -> Hashable | None:
        """Return a key for the item that the operation is about: the one it adds or removes.

        Return None for a ``pop`` that has no response yet, because its item is unknown.
        """
        return _item_key(operation, add_name="push")


class Lock(SequentialSpecification):
    """A lock with ``acquire`` and ``release``. The state is the name of its holder, or None."""

    def apply(self, state: Any, name: str, argument: Any) -> tuple[Any, Any]:
        """Return the next state, and whether the client `argument` could acquire or release it."""
        if name == "acquire":
            return (argument, True) if state is None else (state, False)
        if name == "release":
            return (None, True) if state == argument else (state, False)
        raise _unknown_operation_error(self, name)


SPECIFICATIONS: dict[str, type[SequentialSpecification]] = {
    cls.__name__.lower(): cls for cls in (Register, Store, Counter, Queue, Stack, Lock)
}
"""The specifications that have a name, as in ``--check linearizable=queue``."""
SpecificationLike = str | SequentialSpecification | type[SequentialSpecification]


def is_specification(value: object) -> bool:
    """Return whether a value is an instance or a subclass of `SequentialSpecification`."""
    cls = value if isinstance(value, type) else type(value)
    return issubclass(cls, SequentialSpecification)


def specification_of(given: SpecificationLike) -> SequentialSpecification:
    """Return the specification for `given`, which is a built-in name, a class or an instance.

    Raises `ValueError` for an unknown name. A user-defined specification is wrapped, so that its
    mistakes raise `PropertyMistake`.
    """
    # A name resolves to a class, and a class to an instance.
    specification = given
    if isinstance(specification, str):
        if specification not in SPECIFICATIONS:
            raise ValueError(f"no specification {given!r}; choose from {', '.join(SPECIFICATIONS)}")
        specification = SPECIFICATIONS[specification]
    if isinstance(specification, type):
        with errors_as_mistakes(specification.__init__, specification):
            specification = specification()
    if is_framework_class(type(specification)):
        return specification
    return _CheckedSpecification(specification)


class _CheckedSpecification(SequentialSpecification):
    """Wraps a user-defined specification, and reports its mistakes with their file and line."""

    def __init__(self, wrapped: SequentialSpecification) -> None:
        self._wrapped = wrapped
        if type(wrapped).apply is SequentialSpecification.apply:
            raise self._make_mistake("it needs a method apply(self, state, name, argument)")
        self.initial = self._require_hashable(wrapped.initial)
        self.reads = frozenset(wrapped.reads)

    def _make_mistake(self, problem: str) -> Exception:
        """Return a `PropertyMistake` that points to the user's `apply`, or else to the class."""
        return mistake_at_definition(problem, self._wrapped.apply, type(self._wrapped))

    def _require_hashable(self, state: object) -> Hashable:
        """Return a state unchanged, or raise `PropertyMistake` if it is not hashable."""
        try:
            hash(state)
        except TypeError as error:
            problem = f"a state must be a tuple, a frozenset or another hashable value ({error})"
            raise self._make_mistake(problem) from None
        return state

    def apply(self, state: Any, name: str, argument: Any) -> tuple[Any, Any]:
        """Call the user's `apply` and validate its answer.

        The result is made hashable, so that it can be compared with the results in a history.
        """
        if isinstance(argument, HashableWrapper):
            argument = argument.copy_value()
        with errors_as_mistakes(self._wrapped.apply, type(self._wrapped)):
            answer: object = self._wrapped.apply(state, name, argument)
        if not isinstance(answer, tuple) or len(answer) != 2:
            problem = f"apply returns {format_value(answer, 40)} for {name!r}, not (state, result)"
            raise self._make_mistake(problem)
        next_state, result = answer
        if name in self.reads and next_state != state:
            raise self._make_mistake(f"{name!r} is listed in its reads, but changes the state")
        return self._require_hashable(next_state), to_hashable(result)

    def about(self, operation: Operation) -> Hashable | None:
        """Return the value that an operation writes, reads or removes, or None."""
        # An `about` that is inherited from a built-in class may be wrong for the subclass's rules.
        if type(self._wrapped).about.__module__ == __name__:
            return None
        with errors_as_mistakes(self._wrapped.about, type(self._wrapped)):
            return self._wrapped.about(operation)


def _item_key(operation: Operation, add_name: str) -> Hashable | None:
    """Return a key for the item that an operation adds to a collection or removes from it.

    `add_name` is the name of the adding operation. Return None for a removal without a response,
    because its item is unknown.
    """
    if operation.name == add_name:
        return value_key(operation.argument)
    return None if operation.end is None else value_key(operation.result)


class UnknownOperation(CannotTell, ValueError):
    """Raised for an operation that a specification does not have."""


def _unknown_operation_error(specification: SequentialSpecification, name: str) -> UnknownOperation:
    return UnknownOperation(
        f"a {type(specification).__name__} has no operation {name!r}",
        f"say what the object is: --check linearizable={'|'.join(SPECIFICATIONS)}|FILE.py:NAME",
    )
