"""Base class `MessageStub`: what a student extends to define a message."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any

from emulators.inspection.attributes import declared_slots
from emulators.inspection.generated_messages import (
    ADDRESS_FIELDS,
    AddressProperty,
    may_get_generated_init,
    prepare_for_generated_init,
)
from emulators.inspection.generated_messages import (
    complete_message_classes as complete_message_classes,  # noqa: PLC0414
)
from emulators.kernel.thread_state import is_replaying_first_release

_LONGEST = 60

if TYPE_CHECKING:
    from dataclasses import dataclass

    @dataclass(eq=False)
    class _Addressed:
        """What a type checker has to know: these two come before the fields of a dataclass."""

        source: Any
        """The index of the device that sent the message."""
        destination: Any
        """The index of the device that the message is for."""

else:
    _Addressed = object


class MessageStub(_Addressed):
    """The base class of all messages. Extend it, and add the data that your message carries.

    The constructor takes the sender first, and then the destination::

        class Vote(MessageStub):
            def __init__(self, sender, destination, candidate):
                super().__init__(sender, destination)
                self.candidate = candidate

    A device sends it with `self.medium.send(Vote(self.index, 0, "Ada"))`. The receiver gets a copy,
    so you may change a message after sending it, and send it again to another `destination`.

    A dataclass is shorter, and its constructor is called in the same way::

        @dataclass
        class Vote(MessageStub):
            candidate: str

    `@attrs.define` works like `@dataclass`. A pydantic model extends both classes, as in
    `class Vote(BaseModel, MessageStub)`, and takes keyword arguments:
    `Vote(source=self.index, destination=0, candidate="Ada")`. For an editor to accept that call,
    declare `source: int` and `destination: int` as the first fields.

    The output of a run shows the fields of each message, or what its `__str__` returns if you
    define one. Like a device, a message can have an `appearance()` method, with the keys `holds`
    and `dots`.
    """

    _source: Any
    _destination: Any

    def __init_subclass__(cls, **options: Any) -> None:
        super().__init_subclass__(**options)
        if may_get_generated_init(cls):
            prepare_for_generated_init(cls, MessageStub)
        elif cls.__init__ is MessageStub.__init__:
            # its own one: a dataclass without fields keeps that
            cls.__init__ = MessageStub.__init__  # type: ignore[method-assign]

    def __init__(self, sender: int | None, destination: int | None) -> None:
        self._source = sender
        self._destination = destination

    if not TYPE_CHECKING:

        @AddressProperty
        def source(self):
            """The index of the device that sent the message."""
            return self._source

        @source.setter
        def source(self, sender):
            self.__dict__["_source"] = sender  # works in a frozen dataclass, too

        @AddressProperty
        def destination(self):
            """The index of the device that the message is for."""
            return self._destination

        @destination.setter
        def destination(self, destination):
            self.__dict__["_destination"] = destination

    def __str__(self) -> str:
        declared = (names for names in map(declared_slots, type(self).__mro__) if names is not None)
        attributes = {name: name for name in vars(self)} | next(declared, {})  # as in recordings
        fields = [
            f"{name.lstrip('_')}={_short(getattr(self, attribute, None))}"
            for name, attribute in attributes.items()
            if name.lstrip("_") not in (*ADDRESS_FIELDS, "sender")
            and not name.startswith("__pydantic")
        ]
        route = f"{type(self).__name__} {self._source} -> {self._destination}"
        if not fields or is_replaying_first_release():
            return route
        return f"{route}: {', '.join(fields)}"


def _short(value: Any) -> str:
    """Return a value of a message as a short text, which is the same in every run."""
    text = re.sub(r"<(?:\w+\.)*(\w+)(?: object at 0x\w+|: .*?)>", r"\1", repr(value))
    return text if len(text) <= _LONGEST else f"{text[:_LONGEST]}…"


def __mro_entries__(bases: tuple[Any, ...]) -> tuple[type, ...]:
    """Make ``class Vote(MessageStub)`` work after ``from emulators import MessageStub``, too."""
    return (MessageStub,)
