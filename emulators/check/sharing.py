"""Base class of properties that follow a run in the same way, so that one can do it for all."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from emulators.check.property import Property
from emulators.trace.events import Event

Call = tuple[str, tuple[Any, ...]]
"""The name of a method, and its arguments."""


class SharingProperty(Property):
    """A property whose `follow` turns changes and messages into calls of its other methods.

    Where several with `events_only` have the same `follow` and `watches`, a run calls it once for
    all of them. They then have the same objects as their `shared` attributes, and get the same
    arguments and copies of devices, which none of them may change.
    """

    shared: tuple[str, ...] = ()
    """The attributes that `follow` keeps up to date: collections, which it changes in place."""

    def follow(self, event: Event) -> Iterable[Call]:
        """Yield the calls for a change, a send or a receipt. A property need not have a method."""
        raise NotImplementedError

    def on_change(self, event: Event) -> None:
        """Make the calls for an event."""
        for name, arguments in self.follow(event):
            if method := getattr(self, name, None):
                method(*arguments)

    on_send = on_receive = on_change

    def sharing_key(self) -> object:
        """Return its `follow`, unless a subclass hears one of these events in a way of its own."""
        kind = type(self)
        is_usual = kind.on_change is kind.on_send is kind.on_receive is SharingProperty.on_change
        return kind.follow if is_usual and self.final else None
