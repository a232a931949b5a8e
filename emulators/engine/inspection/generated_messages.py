"""Supports message classes whose constructors ``dataclasses``, attrs or pydantic generate.

A message stores its addresses as `_source` and `_destination`, which a generated constructor knows
nothing about, so we wrap it. We cannot do that when the class is created, because its decorator has
not run yet. Instead, the class gets a temporary ``__new__`` that *completes* it when its first
message is built.
"""

from __future__ import annotations

import warnings
from collections.abc import Callable
from types import FunctionType, MemberDescriptorType
from typing import Any
from weakref import WeakSet

from emulators.engine.inspection.attributes import clear_slot_cache
from emulators.support.base.source_locations import file_of_globals

ADDRESS_FIELDS = ("source", "destination")
_STORED_AS = {"sender": "_source", "source": "_source", "destination": "_destination"}
"""Maps each keyword for an address to the attribute that stores it."""
_FIELD_TABLES = ("__dataclass_fields__", "__attrs_attrs__")
_POST_INIT_HOOKS = ("__post_init__", "__attrs_post_init__")

_incomplete_classes: WeakSet[type] = WeakSet()
"""The prepared classes of which no message has been built yet."""


class AddressProperty(property):
    """A property for an address that a dataclass does not mistake for the default of a field.

    A dataclass takes every class attribute but a slot for a default, so this pretends to be a slot.
    """

    __class__ = MemberDescriptorType  # type: ignore[assignment]


def may_get_generated_init(cls: type) -> bool:
    """Return whether a new message class looks as if a decorator will generate its `__init__`."""
    if is_pydantic_model(cls):
        return True
    members = vars(cls)
    if any(members.get(table) for table in _FIELD_TABLES):
        return True  # a decorator is creating the class a second time, with slots
    if "__init__" in members:
        return False
    # The prefix covers `__annotations__` and the `__annotate…` names.
    if any(name.startswith("__annotat") for name in members):
        return True
    if any(hasattr(cls, table) for table in _FIELD_TABLES):  # it inherits fields
        return True
    # attrs also accepts fields without annotations, as in `value = attr.ib()`.
    return any(type(member).__module__ == "attr._make" for member in members.values())


def prepare_for_generated_init(cls: Any, stub: type) -> None:
    """Let a message class with a generated constructor store its source and destination.

    A decorator such as ``@dataclass`` has not generated that constructor yet. So the class only
    gets a temporary ``__new__`` here, which calls `_complete` when the first message is built.
    `stub` is the base class of all messages.
    """
    if is_pydantic_model(cls):
        _prepare_model(cls, stub)
    _incomplete_classes.add(cls)
    cls.__new__ = _complete_and_create


def _complete_and_create(cls: Any, /, *args: Any, **kwargs: Any) -> Any:
    """The temporary ``__new__`` of a message class: complete it and its bases, then instantiate."""
    # `cls` is positional-only, because a keyword argument may be a field of any name.
    for base in cls.__mro__:
        if base in _incomplete_classes:
            _complete(base)
    return object.__new__(cls)


def _create_instance(cls: Any, /, *args: Any, **kwargs: Any) -> Any:
    """The ``__new__`` of a completed message class, which ignores the arguments."""
    return object.__new__(cls)


def complete_message_classes() -> None:
    """Add the handling of addresses to all message classes with generated constructors.

    Otherwise, that happens for each class when its first message is built.
    """
    for cls in list(_incomplete_classes):
        _complete(cls)


def _complete(cls: Any) -> None:
    """Teach a message class with generated fields to store its source and destination.

    This runs once, after the class's decorators. It replaces the temporary ``__new__``, makes any
    fields named `source` and `destination` store the addresses, and wraps a generated ``__init__``.
    """
    _incomplete_classes.discard(cls)
    cls.__new__ = _create_instance  # Python does not let a class give up its `__new__`
    fields = _generated_fields(cls)
    if fields is None:
        return
    if is_pydantic_model(cls) and any(name in fields for name in ADDRESS_FIELDS):
        return  # `_prepare_model` has made these fields the addresses
    has_post_init = any(hasattr(cls, hook) for hook in _POST_INIT_HOOKS)
    if "__attrs_attrs__" in vars(cls):
        _complete_attrs(cls, fields)
    elif not has_post_init and not is_pydantic_model(cls):
        # Only without a `__post_init__`, since that may give the message other addresses.
        _link_fields_to_addresses(cls, fields)
    if not _has_handwritten_init(cls):
        cls.__init__ = _with_addresses(cls, fields, has_post_init)


def _generated_fields(cls: Any) -> dict[str, bool] | None:
    """Map each field of a dataclass, attrs class or pydantic model to whether it is required.

    All fields of a pydantic model count as optional. Return None for any other class, and for a
    model with a handwritten constructor.
    """
    if is_pydantic_model(cls):
        is_generated = hasattr(_unwrap_init(cls.__init__), "__pydantic_base_init__")
        return dict.fromkeys(cls.model_fields, False) if is_generated else None
    if "__attrs_attrs__" in vars(cls):
        from attr import NOTHING

        return {
            field.name: field.init and field.default is NOTHING for field in cls.__attrs_attrs__
        }
    if "__dataclass_fields__" not in vars(cls):
        return None
    from dataclasses import MISSING

    return {
        name: field.init and field.default is MISSING and field.default_factory is MISSING
        for name, field in cls.__dataclass_fields__.items()
    }


def _has_handwritten_init(cls: Any) -> bool:
    """Return whether a class has an ``__init__`` in its source, rather than a generated one."""
    init = vars(cls).get("__init__")
    if not isinstance(init, FunctionType) or init.__module__ != cls.__module__:
        return False
    return init.__code__.co_filename == file_of_globals(init.__globals__)


def _unwrap_init(init: Any) -> Any:
    """Return the original of a wrapped constructor, or `init` itself if it is not a wrapper.

    A wrapper from `_with_addresses` keeps the original in its attribute `generated`.
    """
    return getattr(init, "generated", init)


def hint_for_missing_address(cls: type[object]) -> str:
    """Return the advice for a message of this class that lacks its source or its destination."""
    if _unwrap_init(cls.__init__) is cls.__init__:
        return f"call super().__init__(sender, destination) in {cls.__name__}"
    return (
        f"give every {cls.__name__} both addresses; replace() drops them, so write "
        "replace(message, source=self.index, destination=…)"
    )


def _with_addresses(cls: Any, fields: dict[str, bool], has_post_init: bool) -> Callable[..., None]:
    """Return a wrapper for a class's generated ``__init__`` that also takes the two addresses.

    The addresses are the source and the destination. They may be passed by keyword or as the first
    two arguments, unless the class has a field for the destination. `fields` maps each field to
    whether it is required. `has_post_init` says whether the class has a method such as
    ``__post_init__``.
    """
    generated_init = _unwrap_init(cls.__init__) if is_pydantic_model(cls) else cls.__init__
    required_fields = [name for name, is_required in fields.items() if is_required]
    min_arguments = len(fields) if has_post_init else len(required_fields)
    takes_addresses = "destination" not in fields
    address_keywords = _STORED_AS.keys() - fields if takes_addresses else set()
    address_fields = [name for name in _STORED_AS if name in fields]
    is_dataclass = "__dataclass_fields__" in vars(cls)
    is_plain_dataclass = is_dataclass and not hasattr(cls, "__pydantic_config__")

    def init(self: Any, /, *args: Any, **kwargs: Any) -> None:
        """Take the addresses out of the arguments, and pass the rest on."""
        # This is the hot path of each such message, so it is not split into helpers.
        stored = self.__dict__
        if kwargs and not address_keywords.isdisjoint(kwargs):
            for name in list(kwargs):
                if name in address_keywords:
                    stored[_STORED_AS[name]] = kwargs.pop(name)
            if args and "_source" not in stored:  # as in `Ping(0, destination=1)`
                stored["_source"] = args[0]
                args = args[1:]
        elif (
            takes_addresses
            and len(args) >= 2
            and (len(args) + len(kwargs) >= 2 + min_arguments or len(args) > len(fields))
        ):
            # There are enough arguments for the fields even without the first two, or too many
            # with them. In the second case, the error then names the field that is missing.
            stored["_source"] = args[0]
            stored["_destination"] = args[1]
            args = args[2:]
        try:
            generated_init(self, *args, **kwargs)
        except TypeError as error:
            _explain_extra_arguments(error, cls, list(fields), len(args), list(kwargs))
            raise
        if not is_plain_dataclass:
            # pydantic replaces the dictionary, and a frozen class writes straight into it.
            current = self.__dict__
            current.update(stored | current)
            for name in ADDRESS_FIELDS:
                if name in current:
                    current[f"_{name}"] = current.pop(name)
        for name in address_fields:  # a field such as `sender` supplies a missing address
            if _STORED_AS[name] not in self.__dict__:
                self.__dict__[_STORED_AS[name]] = getattr(self, name)

    init.generated = generated_init  # type: ignore[attr-defined]
    return init


def _explain_extra_arguments(
    error: Any, cls: type, fields: list[str], positional_count: int, keywords: list[str]
) -> None:
    """Give an error a `report_text` if a constructor got a value for which there is no field.

    Python's own text counts `self` but not the addresses. It stays, because recordings have it.
    """
    if error.__traceback__.tb_next is not None:
        return  # The constructor has accepted the arguments.
    addresses = [] if "destination" in fields else ["sender", "destination"]
    signature = ", ".join([*addresses, *fields])
    unknown = [name for name in keywords if name not in fields and f"'{name}'" in str(error)]
    if unknown:
        problem = f"has no field {unknown[0]}: it takes ({signature})"
    elif positional_count > len(fields):
        count = len(addresses) + positional_count + len(keywords)
        problem = f"takes ({signature}), but the call has {count} arguments"
    else:
        return
    error.report_text = f"TypeError: {cls.__name__} {problem}"
    error.hint = f"declare each value that the message carries as a field of {cls.__name__}"


def _make_address_property(*keys: str) -> property:
    """Return a property that reads the first of `keys` in ``__dict__``, and writes all of them."""

    def read(self: Any) -> Any:
        try:
            return self.__dict__[keys[0]]
        except KeyError:
            raise AttributeError(keys[0]) from None

    def write(self: Any, index: Any) -> None:
        for key in keys:
            self.__dict__[key] = index

    return AddressProperty(read, write)


def _link_fields_to_addresses(cls: Any, fields: dict[str, bool]) -> None:
    """Make the fields named `source` and `destination` store the message's addresses.

    Messages inherit a property for each address. A field's slot or default value hides it, so in
    these cases the class gets a new property.
    """
    for name in fields.keys() & ADDRESS_FIELDS:
        class_member = getattr(cls, name)
        if type(class_member) is MemberDescriptorType:  # a slot
            setattr(cls, name, _make_address_property(f"_{name}"))
            clear_slot_cache()
        elif not isinstance(class_member, property):  # a default value
            setattr(cls, name, _make_address_property(name, f"_{name}"))


# -- attrs


def _complete_attrs(cls: Any, fields: dict[str, bool]) -> None:
    """Make an attrs class store its addresses as other messages do, and keep them in copies."""
    _link_fields_to_addresses(cls, fields)
    if "__slots__" in vars(cls):
        cls.__slots__ = tuple(name for name in cls.__slots__ if name not in ADDRESS_FIELDS)
        clear_slot_cache()

    # The state that attrs generates has only the fields, so we add the instance's dictionary.
    get_fields = vars(cls).get("__getstate__")
    set_fields = vars(cls).get("__setstate__")
    if not get_fields or not set_fields or get_fields.__module__ != "attr._make":
        return

    def get_state(self: Any) -> Any:
        return get_fields(self) | vars(self)

    def set_state(self: Any, state: dict[str, Any]) -> None:
        set_fields(self, state)
        vars(self).update({name: state[name] for name in state if name not in fields})

    cls.__getstate__ = get_state
    cls.__setstate__ = set_state


# -- models of pydantic


def is_pydantic_model(cls: type) -> bool:
    """Return whether a class extends pydantic's ``BaseModel``."""
    return hasattr(cls, "__pydantic_fields_set__")


def _prepare_model(cls: Any, stub: type) -> None:
    """Adapt a pydantic model that extends the message base class `stub`, before pydantic reads it.

    Fields named `source` and `destination` become ordinary fields that also serve as the addresses.
    The model gets pydantic's constructor and the message's ``__str__``, unless it has its own.
    """
    from pydantic import BaseModel
    from pydantic_core import PydanticUndefined

    warnings.filterwarnings("ignore", 'Field name "(source|destination)" in .* shadows')
    for name in ADDRESS_FIELDS:
        if any(name in _annotated_names(base) for base in cls.__mro__):
            # Hide the inherited property, which pydantic would take for the field's default.
            setattr(cls, name, vars(cls).get(name, PydanticUndefined))
            setattr(cls, f"_{name}", _make_address_property(name))
    if cls.__init__ is vars(stub)["__init__"]:
        cls.__init__ = BaseModel.__init__
    if cls.__str__ is BaseModel.__str__:
        cls.__str__ = stub.__str__


def _annotated_names(cls: type) -> Any:
    """Return the names that a class itself annotates."""
    from annotationlib import Format, get_annotations

    # An annotation may name a class that comes later in the file.
    return get_annotations(cls, format=Format.FORWARDREF)


def pydantic_model_fields(model: Any) -> dict[str, Any]:
    """Return a model's fields, extras and private attributes, named as in any other message."""
    fields = dict(vars(model))
    fields.update(model.model_extra or {})
    fields.update(model.__pydantic_private__ or {})
    return {f"_{name}" if name in ADDRESS_FIELDS else name: value for name, value in fields.items()}


def restore_pydantic_model(model: Any, fields: dict[str, Any]) -> None:
    """Give a new model the attributes from `pydantic_model_fields`."""
    cls = type(model)
    attributes = {}
    for name, value in fields.items():
        # An address comes as `_source`, but a model with a field for it stores it as `source`.
        field_name = name[1:]
        is_address_field = field_name in ADDRESS_FIELDS and field_name in cls.model_fields
        attributes[field_name if is_address_field else name] = value

    # pydantic stores private and extra attributes apart from the fields.
    private = {}
    for name in cls.__private_attributes__:
        if name in attributes:
            private[name] = attributes.pop(name)
    extra = None
    if cls.model_config.get("extra") == "allow":
        extra = {}
        for name in list(attributes):
            if name not in cls.model_fields and not name.startswith("_"):
                extra[name] = attributes.pop(name)

    model.__setstate__(
        {
            "__dict__": attributes,
            "__pydantic_fields_set__": attributes.keys() & cls.model_fields,
            "__pydantic_extra__": extra,
            "__pydantic_private__": private if cls.__private_attributes__ else None,
        }
    )
