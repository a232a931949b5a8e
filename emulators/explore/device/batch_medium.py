"""Faster forms of `receive_all()` for a search."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from emulators.events.envelopes import open_envelope
from emulators.explore.device.requests import (
    RECEIVE_FIRST,
    RECEIVE_NEXT,
)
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
        response = self._isolated.await_response(self._request)
        self._request = RECEIVE_NEXT
        self._isolated.in_lazy_loop = isinstance(response, tuple)
        if not self._isolated.in_lazy_loop:
            raise StopIteration
        return open_envelope(response)


class BatchMedium(Medium):
    """Medium that receives all messages in one step, for programs without receive events."""

    _emulator: IsolatedDevice

    def receive_all(self) -> Any:
        """Return all messages that have arrived, perhaps none."""
        return self._emulator.receive_all()


class BatchCallMedium(CallMedium, BatchMedium):
    """The same as `BatchMedium`, for exercise files that call `id()` as a method."""
