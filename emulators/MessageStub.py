"""Base class `MessageStub`: what a student extends to define a message."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any

from emulators.engine.inspection.attributes import declared_slots
from emulators.engine.inspection.generated_messages import (
    ADDRESS_FIELDS,
    AddressProperty,
    may_get_generated_init,
    prepare_for_generated_init,
)
from emulators.engine.inspection.generated_messages import (
    complete_message_classes as complete_message_classes,  # noqa: PLC0414
)
from emulators.engine.kernel.thread_state import active_old_rules

__roles__ = ("validates_program",)

MAX_VALUE_LENGTH = 60
_ANGLE_BRACKET_REPR = r"<(?:\w+\.)*(\w+)(?: object at 0x\w+|: .*?)>"
"""Matches ``<module.Node object at 0x7f>`` and ``<Color.RED: 1>``, capturing the last name."""

if TYPE_CHECKING:
    from dataclasses import dataclass

    @dataclass(eq=False)
    class _Addressed:
        """Tells type checkers that these two arguments precede the fields of a dataclass."""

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

    The addresses are not fields of the dataclass, so `==` and positional patterns in `match` ignore
    them, and `replace` needs them again, as in `replace(vote, source=self.index, destination=1)`.

    `@attrs.define` works like `@dataclass`. A pydantic model extends both classes, as in
    `class Vote(BaseModel, MessageStub)`, and takes keyword arguments:
    `Vote(source=self.index, destination=0, candidate="Ada")`. For an editor to accept that call,
    declare `source: int` and `destination: int` as the first fields.

    `docs/how-to/debug.md` says how reports show a message, and where your `__str__` applies.

    Like a device, a message can have an `appearance()` method, with the keys `holds` and `dots`.
    """

    _source: Any
    _destination: Any

    def __init_subclass__(cls, **options: Any) -> None:
        """Prepare a subclass for a constructor that `dataclass`, attrs or pydantic generates."""
        super().__init_subclass__(**options)
        if may_get_generated_init(cls):
            prepare_for_generated_init(cls, MessageStub)
        elif cls.__init__ is MessageStub.__init__:
            # Copy the inherited constructor into the class, so a dataclass without fields keeps it.
            # If this were an assignment, editors would show its arguments for every subclass.
            setattr(cls, "__init__", MessageStub.__init__)  # noqa: B010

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
            self.__dict__["_destination"] = destination  # works in a frozen dataclass, too

    def __str__(self) -> str:
        """Return a text such as ``Vote 1 -> 0: candidate='Ada'``."""
        fields = _format_fields(self)
        route = f"{type(self).__name__} {self._source} -> {self._destination}"
        if not fields or active_old_rules().message_text_has_no_fields:
            return route
        return f"{route}: {', '.join(fields)}"


def _format_fields(message: MessageStub) -> list[str]:
    """Return ``name=value`` for each attribute of a message, except its addresses."""
    # A name differs from its attribute only for a private slot, whose name Python mangles.
    attribute_by_name = {name: name for name in vars(message)}
    for cls in type(message).__mro__:
        slots = declared_slots(cls)
        if slots is not None:
            attribute_by_name.update(slots)
            break  # as in recordings, only the nearest class that declares slots counts

    fields = []
    for name, attribute in attribute_by_name.items():
        label = name.lstrip("_")
        is_address = label in ADDRESS_FIELDS or label == "sender"
        if is_address or name.startswith("__pydantic"):
            continue
        value = getattr(message, attribute, None)
        fields.append(f"{label}={_format_value(value)}")
    return fields


def _format_value(value: Any) -> str:
    """Return a short `repr` without memory addresses, so that it is the same in every run."""
    text = repr(value)
    if "<" in text:
        text = re.sub(_ANGLE_BRACKET_REPR, r"\1", text)
    if len(text) > MAX_VALUE_LENGTH:
        return f"{text[:MAX_VALUE_LENGTH]}…"
    return text


def __mro_entries__(bases: tuple[Any, ...]) -> tuple[type, ...]:
    """Let this module stand in for its class `MessageStub` in a list of base classes.

    ``from emulators import MessageStub`` imports the module, and ``class Vote(MessageStub)`` should
    work.
    """
    return (MessageStub,)
