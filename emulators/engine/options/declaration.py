"""Declares an option as a dataclass field that carries everything the framework knows about it.

`option` stores its arguments in the field's metadata. `options_of` combines them with the field's
name and default into an `Option`.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from dataclasses import MISSING, Field, field, fields, is_dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.engine.options import values

_METADATA_KEY = "option"
_FLAG_FROM_NAME = "--"
"""A placeholder for the flag of an option, until the name of its field is known."""


class PathOption:
    """The annotation for an option that accepts a path or a string, and holds a `Path` or None."""

    if TYPE_CHECKING:

        def __get__(self, request: object, kind: object = None) -> Path | None: ...
        def __set__(self, request: object, value: Path | str | None) -> None: ...


class Option(NamedTuple):
    """A declared option. `name` is the name of its field, and `option` explains the rest."""

    name: str
    default: Any
    help: str
    convert: Callable[[Any], Any] | None
    metavar: str
    flags: tuple[str, ...]
    group: str
    not_for: Collection[str]
    column: int | None
    key: str
    check: Callable[[Any, Any], str] | None

    @property
    def flag(self) -> str:
        """The name of the option on a command line and in messages.

        That is its first flag, or the metavar of a positional argument. An option that only scripts
        can set goes by its Python name.
        """
        if self.flags:
            return self.flags[0]
        return self.metavar or self.name

    @property
    def is_on_command_line(self) -> bool:
        """Whether the option is available on the command line, and not only in scripts."""
        return bool(self.flags or self.metavar)  # a positional argument has only a metavar

    @property
    def is_switch(self) -> bool:
        """Whether the option takes no value on the command line."""
        return isinstance(self.default, bool)

    @property
    def is_repeated(self) -> bool:
        """Whether the option may be repeated, and collects its values in a tuple or dictionary."""
        return self.default in ((), {})  # an empty collection as the default declares this

    def is_default(self, value: object) -> bool:
        """Return whether a value equals the default and has its type, so that 0 is not False."""
        return type(value) is type(self.default) and value == self.default

    def parse(self, given: Any) -> Any:
        """Convert a string or a Python value to the value of this option. Raises `BadValue`."""
        convert = self.convert
        if convert is None:
            convert = values.switch if self.is_switch else str
        if not self.is_repeated:
            return convert(given)
        items = given.items() if isinstance(given, Mapping) else values.ensure_list(given)
        collection_type = type(self.default)  # tuple or dict
        return collection_type(map(convert, items))

    def format_values(self, value: Any) -> list[str]:
        """Format a value as a user would type it, with one string per occurrence of the option."""
        if isinstance(value, Mapping):
            return [values.format_setting(name, setting) for name, setting in value.items()]
        items = value if self.is_repeated else [value]
        is_interval = self.convert is values.time_range
        return [values.format_option_value(item, is_interval) for item in items]

    def to_json(self, value: Any) -> bool | str | list[str]:
        """Return a value in a JSON-compatible form that `parse` accepts."""
        if self.is_switch:
            return bool(value)
        texts = self.format_values(value)
        return texts if self.is_repeated else texts[0]

    def to_arguments(self, value: Any) -> list[str]:
        """Return the command-line arguments that set this option to a value."""
        if self.is_switch:
            return [] if value == self.default else [self.flag]
        arguments: list[str] = []
        for text in self.format_values(value):
            arguments.extend(self.arguments_for_text(text))
        return arguments

    def arguments_for_text(self, text: str) -> tuple[str, ...]:
        """Return the command-line arguments that pass one formatted value to this option."""
        if not self.flags:  # a positional argument
            return (text,)
        if text.startswith("-"):  # as a separate argument, it would be taken for a flag
            return (f"{self.flag}={text}",)
        return (self.flag, text)


def option(
    default: object,
    help: str,  # noqa: A002
    convert: Callable[[Any], Any] | None = None,
    metavar: str = "",
    *,
    flags: str | None = None,
    group: str = "",
    not_for: Collection[str] = (),
    column: int | None = 50,
    key: str = "",
    check: Callable[[Any, Any], str] | None = None,
) -> Any:
    """Declare an option of a command, as the default value of a dataclass field.

    An example is `runs: int = commands.option(10, "how many runs", commands.values.positive_number,
    "N")`.

    - `default`: False makes the option a switch, and True one that its flag turns off. With `()` or
      `{}`, the option may be repeated.
    - `help`, `metavar` and `group`: how and where the help lists it. `--help` stops at the first
      semicolon, and `--help-all` shows the whole text.
    - `convert`: a function that converts one string from the command line, or one value from a
      script. It raises `commands.values.BadValue` if the value is invalid.
    - `flags`: by default, the name of the field, as in `--max-time`. With an empty string, the
      option is a positional argument if it has a `metavar`, and is otherwise available only in
      scripts.

    The remaining arguments apply only to the options of a run:

    - `not_for`: the commands or networks (`sync`, `async`, `processes`) that do not take it.
    - `column`: its position in the table of a sweep, lowest first. With None, the option does not
      accept a list of values.
    - `key`: its name in a recording, if that differs.
    - `check`: a function of the value and the configuration that returns why they are incompatible,
      or an empty string.
    """
    declaration = {
        "help": help,
        "convert": convert,
        "metavar": metavar,
        "flags": (_FLAG_FROM_NAME,) if flags is None else tuple(flags.split()),
        "group": group,
        "not_for": not_for,
        "column": column,
        "key": key,
        "check": check,
    }
    metadata = {_METADATA_KEY: declaration}
    if isinstance(default, dict):  # a dataclass rejects a mutable default
        return field(default_factory=dict, metadata=metadata)
    return field(default=default, metadata=metadata)


_options_by_class: dict[type[Any], dict[str, Option]] = {}


def options_of(kind: type[Any]) -> dict[str, Option]:
    """Return the options that the dataclass `kind` declares or inherits, by name.

    A subclass may override the default of an option with a plain field of the same name.
    """
    if kind not in _options_by_class:
        _options_by_class[kind] = _collect_options(kind)
    return _options_by_class[kind]


def _collect_options(cls: type[Any]) -> dict[str, Option]:
    """Build an `Option` for each field of a dataclass that it or a base class declares as one."""
    metadata_by_name = _inherited_metadata(cls)
    options = {}
    for class_field in fields(cls):
        metadata = metadata_by_name.get(class_field.name, {})
        if _METADATA_KEY in metadata:
            options[class_field.name] = _make_option(class_field, metadata[_METADATA_KEY])
    return options


def _inherited_metadata(cls: type[Any]) -> dict[str, Mapping[str, Any]]:
    """Return the metadata of each field, from the most derived class that gives it any.

    A field that only overrides a default has no metadata of its own.
    """
    metadata_by_name: dict[str, Mapping[str, Any]] = {}
    for base in reversed(cls.__mro__):
        if not is_dataclass(base):
            continue
        for base_field in fields(base):
            if base_field.metadata:
                metadata_by_name[base_field.name] = base_field.metadata
    return metadata_by_name


def _make_option(class_field: Field[Any], declaration: Mapping[str, Any]) -> Option:
    """Complete the arguments of `option` with what follows from the field's name and default."""
    name = class_field.name
    # Only a field whose default is a dictionary has a factory instead of a default.
    default = {} if class_field.default is MISSING else class_field.default
    arguments = dict(declaration)
    if _FLAG_FROM_NAME in arguments["flags"]:  # the placeholder for "no flags were specified"
        arguments["flags"] = (f"--{name.replace('_', '-')}",)
    if not arguments["key"]:  # the name of the option in a recording
        arguments["key"] = name
    return Option(name=name, default=default, **arguments)
