"""`invoke`, `respond` and `refuse`: record the operations of a client on a replicated object.

`--check linearizable` judges the history of these operations. A client has one operation at a time.
If no response comes, it records none: its next `invoke` shows that it has given up, and the
operation may or may not have taken effect.
"""

from __future__ import annotations

from collections.abc import Hashable
from typing import Any, NamedTuple

from emulators.Device import Device


class Invocation(NamedTuple):
    """Call of an operation: its name, its argument, and the `key` of the object."""

    name: str
    argument: Any = None
    key: Hashable = None

    @property
    def is_step(self) -> bool:
        """Whether the call is a step of a run."""
        return not isinstance(self, _WithinStep)

    @property
    def is_quiet(self) -> bool:
        """Whether the sentences of a run leave the call out."""
        return isinstance(self, _Quiet)

    def __str__(self) -> str:
        return " ".join(
            str(part) for part in (self.name, self.key, self.argument) if part is not None
        )

    def within_step(self) -> Invocation:
        """Return the same call as one that is no step of its own."""
        return _WithinStep(*self)


class _WithinStep(Invocation):
    __slots__ = ()

    def __repr__(self) -> str:
        return repr(Invocation(*self))


class _Quiet(_WithinStep):
    __slots__ = ()

    def within_step(self) -> Invocation:
        return self


def invoke(
    client: Device, name: str, argument: Any = None, key: Hashable = None, *, quiet: bool = False
) -> None:
    """Record that `client` begins an operation; call it just before you send the request.

    A `quiet` one is judged like any other, but is no step and has no sentence.
    """
    call = (_Quiet if quiet else Invocation)(name, argument, key)
    client._medium._emulator.note(client._id, "invoke", call)


def respond(client: Device, result: Any = None) -> None:
    """Record the result of the last operation of `client`; call it when the response has
    arrived.
    """
    client._medium._emulator.note(client._id, "respond", result)


def refuse(client: Device, reason: object = None) -> None:
    """Record that the last operation of `client` was refused, and is certain to have no effect.

    Call it in place of `respond` for an answer such as "not the leader", but never for a timeout.
    """
    client._medium._emulator.note(client._id, "refuse", None if reason is None else str(reason))
