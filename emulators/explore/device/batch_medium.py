"""Forms of ``receive_all()`` that keep the state space of a search small.

The ordinary `Medium` receives the messages one by one, so the search could let other devices act
between any two of them. `BatchMedium` takes them in a single step instead.

That step has an outcome for every order of the messages. If a ``for`` loop consumes the result
directly, `LazyInbox` avoids most of these: the search picks each message only when the loop asks
for it. The unhandled messages are then not part of the device's state, so more states are equal.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from emulators.events.envelopes import open_envelope
from emulators.explore.device.requests import RECEIVE_FIRST, RECEIVE_NEXT
from emulators.Medium import CallMedium, Medium
from emulators.MessageStub import MessageStub

if TYPE_CHECKING:
    from emulators.explore.device.isolated_device import IsolatedDevice


class LazyInbox:
    """Iterator over the arrived messages; the search chooses each one when the loop asks for it."""

    def __init__(self, isolated: IsolatedDevice) -> None:
        self._isolated = isolated
        self._request = RECEIVE_FIRST

    def __iter__(self) -> LazyInbox:
        return self

    def __next__(self) -> MessageStub:
        envelope = self._isolated.await_response(self._request)
        self._request = RECEIVE_NEXT
        has_message = isinstance(envelope, tuple)
        self._isolated.in_lazy_loop = has_message
        if not has_message:
            raise StopIteration
        return open_envelope(envelope)


class BatchMedium(Medium):
    """Medium that receives all messages in one step, for searches that observe no receives."""

    _emulator: IsolatedDevice

    def receive_all(self) -> Any:
        """Return all messages that have arrived, which may be none."""
        return self._emulator.receive_all()


class BatchCallMedium(CallMedium, BatchMedium):
    """A `BatchMedium` for exercise files that call `id()` as a method."""
