"""Sequential specifications of replicated objects, such as a register or a queue, for
linearizability.

A specification says in one method what linearizability (Herlihy and Wing 1990) compares a history
with. Its objects have no state of their own: a state goes in and a state comes out.
"""

from __future__ import annotations

import copy
from collections.abc import Hashable
from typing import Any

from emulators.base.cannot_tell import CannotTell
from emulators.events.model import is_framework_class
from emulators.properties.linearizability.history import (
    HashableWrapper,
    Operation,
    to_hashable,
    value_key,
)
from emulators.properties.mistakes import errors_as_mistakes, mistake_at_definition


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
    """Register: ``write`` a value, ``read`` it, or ``cas``: compare and set."""

    reads = frozenset({"read"})

    def __init__(self, initial: Hashable = None) -> None:
        self.initial = initial

    def apply(self, state: Any, name: str, argument: Any) -> tuple[Any, Any]:
        """Return state and result after reading, writing, or comparing and setting."""
        if name == "read":
            return state, state
        if name == "write":
            return argument, None
        if name == "cas":
            old, new = argument
            return (new, True) if state == old else (state, False)
        raise _unknown(self, name)

    def about(self, operation: Operation) -> Hashable | None:
        """Return the value that is written or read."""
        if operation.name == "write":
            return value_key(operation.argument)
        return value_key(operation.result) if operation.name == "read" else None


class Store(SequentialSpecification):
    """Text in a key-value store: ``put`` one, ``get`` it, or ``append`` -> the new text."""

    initial = ""
    reads = frozenset({"get"})

    def apply(self, state: Any, name: str, argument: Any) -> tuple[Any, Any]:
        """Return state and result after ``put``, ``get`` or ``append``."""
        if name == "get":
            return state, state
        if name == "put":
            return argument, None
        if name == "append":
            return (f"{state}{argument}",) * 2
        raise _unknown(self, name)


class Counter(SequentialSpecification):
    """Counter: ``add`` a number, ``get`` the sum, or ``next``: get it, then add 1."""

    initial = 0
    reads = frozenset({"get"})

    def apply(self, state: Any, name: str, argument: Any) -> tuple[Any, Any]:
        """Return state and result after ``add``, ``get`` or ``next``."""
        if name == "get":
            return state, state
        if name == "add":
            return state + argument, None
        if name == "next":
            return state + 1, state
        raise _unknown(self, name)


class Queue(SequentialSpecification):
    """First in, first out: ``enqueue`` an argument, ``dequeue`` -> the first, None where empty."""

    initial = ()

    def apply(self, state: Any, name: str, argument: Any) -> tuple[Any, Any]:
        """Return state and result after adding an item at the end, or removing the first."""
        if name == "enqueue":
            return (*state, argument), None
        if name == "dequeue":
            return (state[1:], state[0]) if state else (state, None)
        raise _unknown(self, name)

    def about(self, operation: Operation) -> Hashable | None:
        """Return the item that is added or removed."""
        return _item(operation, "enqueue")


class Stack(SequentialSpecification):
    """Last in, first out: ``push`` an argument, ``pop`` -> the last, None where empty."""

    initial = ()

    def apply(self, state: Any, name: str, argument: Any) -> tuple[Any, Any]:
        """Return state and result after adding or removing the top item."""
        if name == "push":
            return (*state, argument), None
        if name == "pop":
            return (state[:-1], state[-1]) if state else (state, None)
        raise _unknown(self, name)

    def about(self, operation: Operation) -> Hashable | None:
        """Return the item that is added or removed."""
        return _item(operation, "push")


class Lock(SequentialSpecification):
    """Lock that one client holds: ``acquire`` returns whether it was free, ``release`` frees it."""

    def apply(self, state: Any, name: str, argument: Any) -> tuple[Any, Any]:
        """Return state and result after ``acquire`` or ``release``."""
        if name == "acquire":
            return (argument, True) if state is None else (state, False)
        if name == "release":
            return (None, True) if state == argument else (state, False)
        raise _unknown(self, name)


SPECIFICATIONS: dict[str, type[SequentialSpecification]] = {
    kind.__name__.lower(): kind for kind in (Register, Store, Counter, Queue, Stack, Lock)
}
"""The specifications that have a name, as in ``--check linearizable=queue``."""
SpecificationLike = str | SequentialSpecification | type[SequentialSpecification]


def is_specification(value: object) -> bool:
    """Return whether a value is a specification, or a class of them."""
    return issubclass(value if isinstance(value, type) else type(value), SequentialSpecification)


def specification_of(given: SpecificationLike) -> SequentialSpecification:
    """Return the specification for a name, a class or an object. Raises `PropertyMistake`."""
    if isinstance(given, str):
        if given not in SPECIFICATIONS:
            raise ValueError(f"no specification {given!r}; choose from {', '.join(SPECIFICATIONS)}")
        given = SPECIFICATIONS[given]
    if isinstance(given, type):
        with errors_as_mistakes(given.__init__, given):
            given = given()
    return given if is_framework_class(type(given)) else _Checked(given)


class _Checked(SequentialSpecification):
    """A specification from outside the framework, whose mistakes are told with their lines."""

    def __init__(self, own: SequentialSpecification) -> None:
        self._own = own
        if type(own).apply is SequentialSpecification.apply:
            raise self._mistake("it needs a method apply(self, state, name, argument)")
        self.initial, self.reads = self._state(own.initial), frozenset(own.reads)

    def _mistake(self, problem: str) -> Exception:
        return mistake_at_definition(problem, self._own.apply, type(self._own))

    def _state(self, state: object) -> Hashable:
        try:
            hash(state)
        except TypeError as error:
            problem = f"a state must be a tuple, a frozenset or another hashable value ({error})"
            raise self._mistake(problem) from None
        return state

    def apply(self, state: Any, name: str, argument: Any) -> tuple[Any, Any]:
        """Return the next state and the result, in the form in which a history has results."""
        argument = (
            copy.deepcopy(argument._value) if isinstance(argument, HashableWrapper) else argument
        )
        with errors_as_mistakes(self._own.apply, type(self._own)):
            answer: object = self._own.apply(state, name, argument)
        if not isinstance(answer, tuple) or len(answer) != 2:
            raise self._mistake(f"apply returns {answer!r:.40} for {name!r}, not (state, result)")
        if name in self.reads and answer[0] != state:
            raise self._mistake(f"{name!r} is listed in its reads, but changes the state")
        return self._state(answer[0]), to_hashable(answer[1])

    def about(self, operation: Operation) -> Hashable | None:
        """Return the value that an operation writes, reads or removes, or None."""
        if type(self._own).about.__module__ == __name__:  # a subclass may have other rules
            return None
        with errors_as_mistakes(self._own.about, type(self._own)):
            return self._own.about(operation)


def _item(operation: Operation, adds: str) -> Hashable | None:
    """Return the item that an operation adds or removes, or None if that is not known."""
    if operation.name == adds:
        return value_key(operation.argument)
    return None if operation.end is None else value_key(operation.result)


class UnknownOperation(CannotTell, ValueError):
    """Raised for an operation that a specification does not have."""


def _unknown(specification: SequentialSpecification, name: str) -> UnknownOperation:
    return UnknownOperation(
        f"a {type(specification).__name__} has no operation {name!r}",
        f"say what the object is: --check linearizable={'|'.join(SPECIFICATIONS)}|FILE.py:NAME",
    )
