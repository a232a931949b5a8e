"""Base class `MessageStub`: what a student extends to define a message."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from typing import Any
from weakref import WeakKeyDictionary

from emulators.EmulatorStub import repeats_first_release
from emulators.slots import own_slots

_ADDRESSES = ("source", "destination")
_FIELDS_OF_ADDRESSES = (
    ("_source", "sender"),
    ("_source", "source"),
    ("_destination", "destination"),
)
_LONGEST = 60


class MessageStub:
    """Base class of all messages: extend it, and add the data that your message carries.

    For example::

        class Vote(MessageStub):
            def __init__(self, sender, destination, candidate):
                super().__init__(sender, destination)
                self.candidate = candidate

    and in a device: ``self.medium.send(Vote(self.index, 0, "Ada"))``. The receiver gets a copy. So
    you may change a message after you have sent it, and send it again to another `destination`.

    A dataclass does the same: ``@dataclass`` and ``candidate: str``.
    """

    _source: Any
    _destination: Any

    def __init_subclass__(cls, **options: Any) -> None:
        super().__init_subclass__(**options)
        annotates = any(name.startswith("__annotat") for name in vars(cls))
        made = bool(vars(cls).get("__dataclass_fields__"))  # a second time, with slots
        if made or (
            "__init__" not in vars(cls) and (annotates or hasattr(cls, "__dataclass_fields__"))
        ):
            _expect_dataclass(cls)
        elif cls.__init__ is MessageStub.__init__:
            # its own one: a dataclass without fields keeps that
            cls.__init__ = MessageStub.__init__  # type: ignore[method-assign]

    def __init__(self, sender: int | None, destination: int | None) -> None:
        self._source = sender
        self._destination = destination

    @property
    def source(self) -> Any:
        """Index of the device that has sent the message."""
        return self._source

    @source.setter
    def source(self, sender: int) -> None:
        self.__dict__["_source"] = sender  # works in a frozen dataclass, too

    @property
    def destination(self) -> Any:
        """Index of the device that gets the message."""
        return self._destination

    @destination.setter
    def destination(self, destination: int) -> None:
        self.__dict__["_destination"] = destination

    def __str__(self) -> str:
        declaring = (cls for cls in type(self).__mro__ if "__slots__" in vars(cls))
        attributes = {name: name for name in vars(self)} | own_slots(next(declaring, object))
        fields = [
            f"{name.lstrip('_')}={_short(getattr(self, attribute, None))}"
            for name, attribute in attributes.items()
            if name.lstrip("_") not in (*_ADDRESSES, "sender")
        ]
        route = f"{type(self).__name__} {self._source} -> {self._destination}"
        if not fields or repeats_first_release():
            return route
        return f"{route}: {', '.join(fields)}"


def _short(value: Any) -> str:
    """Return a value of a message as a short text, which is the same in every run."""
    text = re.sub(r"<(?:\w+\.)*(\w+)(?: object at 0x\w+|: .*?)>", r"\1", repr(value))
    return text if len(text) <= _LONGEST else f"{text[:_LONGEST]}…"


# -- dataclasses


def _expect_dataclass(cls: Any) -> None:
    """Prepare a message class in case it is decorated with ``@dataclass``.

    Its fields `source` and `destination` would take the properties of the base class for their
    defaults. What the decorator has made is completed when the first message is built.
    """
    marked = [one for one in _annotated(cls) if one in _ADDRESSES and one not in vars(cls)]
    for name in marked:
        from dataclasses import field

        setattr(cls, name, field())
    _begun[cls] = tuple(marked)
    cls.__new__ = _new


_begun: WeakKeyDictionary[Any, tuple[str, ...]] = WeakKeyDictionary()
"""Classes of which no message was built yet, with the fields that were added to them."""


def _new(kind: Any, *values: Any, **named: Any) -> Any:
    owner = next(one for one in kind.__mro__ if "__new__" in vars(one))
    if owner in _begun:
        _complete(owner)
    return object.__new__(kind)


def complete_message_classes() -> None:
    """Do for all classes of messages now what the first message of each would do."""
    for owner in [*_begun]:
        _complete(owner)


def _complete(owner: Any) -> None:
    marked = _begun.pop(owner)
    if "__dataclass_fields__" in vars(owner):
        owner.__init__ = _with_addresses(owner)
    else:
        for name in marked:
            delattr(owner, name)
    owner.__new__ = _blank  # Python does not let a class give up its `__new__`


def _blank(kind: Any, *values: Any, **named: Any) -> Any:
    return object.__new__(kind)


def _annotated(cls: type) -> Iterable[str]:
    """Return the names that a class annotates."""
    try:
        return cls.__annotations__
    except NameError:  # of a class that comes later in the file
        return ()


def _with_addresses(cls: Any) -> Callable[..., None]:
    """Return an ``__init__`` for a message dataclass that also takes sender and destination.

    They are its first arguments, if there are no fields for them.
    """
    from dataclasses import MISSING

    made, fields = cls.__init__, cls.__dataclass_fields__
    needed = sum(
        field.init and field.default is field.default_factory is MISSING
        for field in fields.values()
    )
    may_lead = "destination" not in fields and not hasattr(cls, "__post_init__")
    addresses = [pair for pair in _FIELDS_OF_ADDRESSES if pair[1] in fields]

    def init(self: MessageStub, *values: Any, **named: Any) -> None:
        own = self.__dict__
        if may_lead and len(values) >= 2 and len(values) + len(named) >= 2 + needed:
            own["_source"], own["_destination"], values = values[0], values[1], values[2:]
        made(self, *values, **named)
        for attribute, field in addresses:
            if attribute not in own:
                own[attribute] = getattr(self, field)

    return init


def __mro_entries__(bases: tuple[Any, ...]) -> tuple[type, ...]:
    """Make ``class Vote(MessageStub)`` work after ``from emulators import MessageStub``, too."""
    return (MessageStub,)
