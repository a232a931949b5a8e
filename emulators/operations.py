"""`invoke`, `respond` and `refuse`: record the operations of a client on a replicated object.

`--check linearizable` checks the history of these operations.
"""

from __future__ import annotations

from collections.abc import Hashable
from typing import Any, NamedTuple

from emulators.Device import Device

__roles__ = ("validates_program",)


class Invocation(NamedTuple):
    """A call of an operation: its name, its argument, and the `key` of the object."""

    name: str
    argument: Any = None
    key: Hashable = None

    @property
    def is_step(self) -> bool:
        """Whether the call counts as a step of its own when the user steps through a run."""
        return not isinstance(self, _WithinStep)

    @property
    def is_quiet(self) -> bool:
        """Whether the description of a run leaves the call out."""
        return isinstance(self, _Quiet)

    def __str__(self) -> str:
        parts = (self.name, self.key, self.argument)
        return " ".join(str(part) for part in parts if part is not None)

    def within_step(self) -> Invocation:
        """Return the same call, marked as part of another step rather than a step of its own."""
        return _WithinStep(*self)


class _WithinStep(Invocation):
    """An invocation that is not a step of its own.

    The mark is a subclass rather than a field, so the tuple still equals the plain invocation.
    """

    __slots__ = ()

    def __repr__(self) -> str:
        """Return the `repr` of the plain invocation, which hides this private subclass."""
        return repr(Invocation(*self))


class _Quiet(_WithinStep):
    """An invocation that is neither a step nor mentioned in the description of a run."""

    __slots__ = ()

    def within_step(self) -> Invocation:
        """Return the call unchanged, because a quiet call is already not a step of its own."""
        return self


def invoke(
    client: Device, name: str, argument: Any = None, key: Hashable = None, *, quiet: bool = False
) -> None:
    """Record that a client starts an operation. Call it just before you send the request.

    `--check linearizable` then checks whether a single register, or another object
    (`linearizable=queue`), explains all the results. The operations of a register are
    `invoke(self, "write", 7)`, `invoke(self, "read")` and `invoke(self, "cas", (old, new))`. A
    register initially holds None. With `key="x"`, each key is a separate register.

    A client performs one operation at a time, and completes it with `respond` or `refuse`. If the
    client gives up waiting, it just calls `invoke` for its next operation. The abandoned operation
    may or may not have taken effect.

    When you step through a run, each operation is a step. With `quiet=True`, the operation is still
    checked, but it does not count as a step and is not described. This is useful for a read that
    only monitors a value.
    """
    invocation_class = _Quiet if quiet else Invocation
    client._medium._emulator.note(client._id, "invoke", invocation_class(name, argument, key))


def respond(client: Device, result: Any = None) -> None:
    """Record the result of the client's current operation. Call it when the response arrives.

    For example, write `respond(self)` after a write, `respond(self, 7)` after a read, and
    `respond(self, True)` after a `cas` that succeeded.
    """
    client._medium._emulator.note(client._id, "respond", result)


def refuse(client: Device, reason: object = None) -> None:
    """Record that the client's current operation was refused, and definitely had no effect.

    Call it instead of `respond` for a response such as "not the leader", but never after a timeout.
    It corresponds to `:fail` in Jepsen. If any result shows an effect of the operation,
    linearizability is violated.
    """
    reason_text = None if reason is None else str(reason)
    client._medium._emulator.note(client._id, "refuse", reason_text)
