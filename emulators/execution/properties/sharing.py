"""The base class of properties that keep the same records, so that one can update them for all."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from emulators.engine.events.model import Event
from emulators.execution.properties.property import Property

HandlerCall = tuple[str, tuple[Any, ...]]
"""The name of a method, and its arguments."""


class SharingProperty(Property):
    """The base class of properties that share their records, so that a run updates the records only
    once.

    Put the bookkeeping into `follow`, and the checks into the methods whose names `follow` yields.
    If several properties with `events_only` have the same `follow` and `watches`, a run calls
    `follow` once for all of them. The properties then share the objects in their `shared`
    attributes, the arguments of the calls, and the copies of devices. The checks must not change
    any of these.
    """

    shared: tuple[str, ...] = ()
    """The names of the attributes that `follow` keeps up to date. They must be collections that
    `follow` changes in place.
    """

    def follow(self, event: Event) -> Iterable[HandlerCall]:
        """Override this to update the records for a `change`, `send` or `receive` event.

        It yields calls such as `("changed", (before, now))`. The method of that name is then called
        with those arguments on each property that has one.
        """
        raise NotImplementedError

    def on_change(self, event: Event) -> None:
        """Update the records with `follow`, and call the methods of this property that it names."""
        for name, arguments in self.follow(event):
            if method := getattr(self, name, None):
                method(*arguments)

    on_send = on_receive = on_change

    def sharing_key(self) -> object:
        """Return the class's `follow`: properties with the same one keep the same records.

        Return None if the property cannot share its records. That is the case if it overrides
        `on_change`, `on_send` or `on_receive`, or if its violations are not final.
        """
        cls = type(self)
        handlers = (cls.on_change, cls.on_send, cls.on_receive)
        has_default_handlers = all(handler is SharingProperty.on_change for handler in handlers)
        return cls.follow if has_default_handlers and self.final else None
