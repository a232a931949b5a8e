"""Messages whose constructors are generated: by ``dataclasses``, attrs or pydantic.

A message keeps its addresses as `_source` and `_destination`, which such a constructor knows
nothing of. Its decorator runs after the class was made, so the class is completed when its first
message is built.
"""

from __future__ import annotations

import sys
import warnings
from collections.abc import Callable
from types import FunctionType, MemberDescriptorType
from typing import Any
from weakref import WeakSet

from emulators.inspection.attributes import clear_slot_cache

ADDRESS_FIELDS = ("source", "destination")
_KEPT_AS = {"sender": "_source", "source": "_source", "destination": "_destination"}
_TABLES = ("__dataclass_fields__", "__attrs_attrs__")
_HOOKS = ("__post_init__", "__attrs_post_init__")

_begun: WeakSet[type] = WeakSet()
"""Classes of which no message was built yet."""


class AddressProperty(property):
    """Property for an address, which a dataclass does not take for the default of a field.

    A dataclass makes that exception for slots only, so it says that it is one.
    """

    __class__ = MemberDescriptorType  # type: ignore[assignment]


def may_get_generated_init(cls: type) -> bool:
    """Return whether a new class of messages looks as if a decorator were to write `__init__`."""
    own = vars(cls)
    if is_pydantic_model(cls) or any(
        own.get(table) for table in _TABLES
    ):  # a second time, with slots
        return True
    return "__init__" not in own and (
        any(name.startswith("__annotat") for name in own)
        or any(hasattr(cls, table) for table in _TABLES)
        or any(type(value).__module__ == "attr._make" for value in own.values())
    )


def prepare_for_generated_init(cls: Any, stub: type) -> None:
    """Prepare a subclass of `stub` in case its constructor is generated."""
    if is_pydantic_model(cls):
        _prepare_model(cls, stub)
    _begun.add(cls)
    cls.__new__ = _new


def _new(kind: Any, *values: Any, **named: Any) -> Any:
    for owner in kind.__mro__:
        if owner in _begun:
            _complete(owner)
    return object.__new__(kind)


def _blank(kind: Any, *values: Any, **named: Any) -> Any:
    return object.__new__(kind)


def complete_message_classes() -> None:
    """Do for all classes of messages now what the first message of each would do."""
    for owner in [*_begun]:
        _complete(owner)


def _complete(cls: Any) -> None:
    _begun.discard(cls)
    cls.__new__ = _blank  # Python does not let a class give up its `__new__`
    fields = _fields(cls)
    if fields is None or (is_pydantic_model(cls) and not fields.keys().isdisjoint(ADDRESS_FIELDS)):
        return
    has_hook = any(hasattr(cls, hook) for hook in _HOOKS)
    if "__attrs_attrs__" in vars(cls):
        _complete_attrs(cls, fields)
    elif not (has_hook or is_pydantic_model(cls)):  # a hook may give the message other addresses
        _join_addresses(cls, fields)
    if not _is_handwritten(cls):
        cls.__init__ = _with_addresses(cls, fields, has_hook)


def _fields(cls: Any) -> dict[str, bool] | None:
    """Return the fields, each with whether it needs an argument; None if there is no generator."""
    if is_pydantic_model(cls):
        is_generated = hasattr(_unwrapped(cls.__init__), "__pydantic_base_init__")
        return dict.fromkeys(cls.model_fields, False) if is_generated else None
    if "__attrs_attrs__" in vars(cls):
        from attr import NOTHING

        return {part.name: part.init and part.default is NOTHING for part in cls.__attrs_attrs__}
    if "__dataclass_fields__" not in vars(cls):
        return None
    from dataclasses import MISSING

    return {
        name: field.init and field.default is field.default_factory is MISSING
        for name, field in cls.__dataclass_fields__.items()
    }


def _is_handwritten(cls: Any) -> bool:
    """Return whether the ``__init__`` of a class stands in its source, and is not generated."""
    init = vars(cls).get("__init__")
    if not isinstance(init, FunctionType) or init.__module__ != cls.__module__:
        return False
    return init.__code__.co_filename == init.__globals__.get("__file__")


def _unwrapped(init: Any) -> Any:
    return getattr(init, "generated", init)


def _with_addresses(cls: Any, fields: dict[str, bool], has_hook: bool) -> Callable[..., None]:
    """Return an ``__init__`` that also takes sender and destination.

    They are its first arguments, if there are no fields for them.
    """
    made = _unwrapped(cls.__init__) if is_pydantic_model(cls) else cls.__init__
    least = len(fields) if has_hook else sum(fields.values())
    may_lead = "destination" not in fields
    keywords = frozenset(_KEPT_AS.keys() - fields if may_lead else ())
    among_fields = [name for name in _KEPT_AS if name in fields]
    is_plain = "__dataclass_fields__" in vars(cls) and not hasattr(cls, "__pydantic_config__")

    def init(self: Any, *values: Any, **named: Any) -> None:
        given = self.__dict__
        if named and not keywords.isdisjoint(named):
            given.update({_KEPT_AS[name]: named.pop(name) for name in [*named] if name in keywords})
            if values and "_source" not in given:
                given["_source"], values = values[0], values[1:]
        elif may_lead and len(values) >= 2 and len(values) + len(named) >= 2 + least:
            given["_source"], given["_destination"], values = values[0], values[1], values[2:]
        made(self, *values, **named)
        if not is_plain:  # pydantic replaces the dictionary, and a frozen class writes into it
            own = self.__dict__
            own.update(given | own)
            own.update({f"_{name}": own.pop(name) for name in ADDRESS_FIELDS if name in own})
        for name in among_fields:
            if _KEPT_AS[name] not in self.__dict__:
                self.__dict__[_KEPT_AS[name]] = getattr(self, name)

    init.generated = made  # type: ignore[attr-defined]
    return init


def _address(*keys: str) -> property:
    """Return a property that reads an object's dictionary at one key, and writes it at all."""

    def read(self: Any) -> Any:
        try:
            return self.__dict__[keys[0]]
        except KeyError:
            raise AttributeError(keys[0]) from None

    return AddressProperty(
        read, lambda self, index: self.__dict__.update(dict.fromkeys(keys, index))
    )


def _join_addresses(cls: Any, fields: dict[str, bool]) -> None:
    """Let a field be the address whose property it hides with its slot or its default."""
    for name in fields.keys() & ADDRESS_FIELDS:
        hiding = getattr(cls, name)
        if type(hiding) is MemberDescriptorType:
            setattr(cls, name, _address(f"_{name}"))
            clear_slot_cache()
        elif not isinstance(hiding, property):
            setattr(cls, name, _address(name, f"_{name}"))


# -- attrs


def _complete_attrs(cls: Any, fields: dict[str, bool]) -> None:
    """Keep the addresses where other messages have them, also in a copy."""
    _join_addresses(cls, fields)
    if "__slots__" in vars(cls):
        cls.__slots__ = tuple(name for name in cls.__slots__ if name not in ADDRESS_FIELDS)
        clear_slot_cache()
    get_slots, set_slots = map(vars(cls).get, ("__getstate__", "__setstate__"))
    if get_slots and set_slots and get_slots.__module__ == "attr._make":

        def set_state(self: Any, state: dict[str, Any]) -> None:
            set_slots(self, state)
            vars(self).update({name: state[name] for name in state if name not in fields})

        cls.__getstate__, cls.__setstate__ = lambda self: get_slots(self) | vars(self), set_state


# -- models of pydantic


def is_pydantic_model(cls: type) -> bool:
    """Return whether a class extends pydantic's ``BaseModel``."""
    return hasattr(cls, "__pydantic_fields_set__")


def _prepare_model(cls: Any, stub: type) -> None:
    """Let the fields `source` and `destination` be ordinary ones, before pydantic collects them."""
    from pydantic import BaseModel
    from pydantic_core import PydanticUndefined

    warnings.filterwarnings("ignore", 'Field name "(source|destination)" in .* shadows')
    for name in ADDRESS_FIELDS:
        if any(name in _annotated(base) for base in cls.__mro__):
            setattr(cls, name, vars(cls).get(name, PydanticUndefined))
            setattr(cls, f"_{name}", _address(name))
    if cls.__init__ is vars(stub)["__init__"]:
        cls.__init__ = BaseModel.__init__
    if cls.__str__ is BaseModel.__str__:
        cls.__str__ = stub.__str__


def _annotated(cls: type) -> Any:
    """Return the names that a class itself annotates."""
    if sys.version_info >= (3, 14):  # an annotation may name a class that comes later in the file
        from annotationlib import Format, get_annotations

        return get_annotations(cls, format=Format.FORWARDREF)
    else:  # noqa: RET505  (a type checker reads one branch)
        return vars(cls).get("__annotations__", ())


def pydantic_model_fields(model: Any) -> dict[str, Any]:
    """Return the attributes of a model as those of any message, without pydantic's own."""
    fields = {**vars(model), **(model.model_extra or {}), **(model.__pydantic_private__ or {})}
    return {f"_{name}" if name in ADDRESS_FIELDS else name: value for name, value in fields.items()}


def restore_pydantic_model(model: Any, fields: dict[str, Any]) -> None:
    """Give a new model the attributes from `pydantic_model_fields`."""
    cls = type(model)
    own = {
        name[1:] if name[1:] in ADDRESS_FIELDS and name[1:] in cls.model_fields else name: value
        for name, value in fields.items()
    }
    private = {name: own.pop(name) for name in cls.__private_attributes__ if name in own}
    extra = None
    if cls.model_config.get("extra") == "allow":
        names = [name for name in own if name not in cls.model_fields and name[0] != "_"]
        extra = {name: own.pop(name) for name in names}
    model.__setstate__(
        {
            "__dict__": own,
            "__pydantic_fields_set__": own.keys() & cls.model_fields,
            "__pydantic_extra__": extra,
            "__pydantic_private__": private if cls.__private_attributes__ else None,
        }
    )
