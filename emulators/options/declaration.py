"""Declaration of an option: a field of a dataclass, with all that the framework knows about it."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from dataclasses import MISSING, field, fields, is_dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.options import values

_DECLARED = "option"
_BY_NAME = "--"
"""Stands for the flag of an option, until the name of its field is known."""


class PathOption:
    """The annotation for an option that accepts a path or a string, and holds a `Path` or None."""

    if TYPE_CHECKING:

        def __get__(self, request: object, kind: object = None) -> Path | None: ...
        def __set__(self, request: object, value: Path | str | None) -> None: ...


class Option(NamedTuple):
    """An option with the `name` of its field; `option` explains the rest."""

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
        """The name of the option on a command line, and in messages."""
        return self.flags[0] if self.flags else self.metavar or self.name

    @property
    def is_on_command_line(self) -> bool:
        """Whether a command line can have it, and not only a script."""
        return bool(self.flags or self.metavar)

    @property
    def is_switch(self) -> bool:
        """Whether it takes no value on a command line."""
        return isinstance(self.default, bool)

    @property
    def is_repeated(self) -> bool:
        """Whether it may be given several times, so that its value has all of them."""
        return self.default in ((), {})

    def is_default(self, value: object) -> bool:
        """Return whether a value is its default."""
        return type(value) is type(self.default) and value == self.default

    def parse(self, given: Any) -> Any:
        """Return the value for some text, or for a value of Python. Raises `BadValue`."""
        convert = self.convert or (values.switch if self.is_switch else str)
        if not self.is_repeated:
            return convert(given)
        several = given.items() if isinstance(given, Mapping) else values.ensure_list(given)
        return type(self.default)(map(convert, several))

    def format_values(self, value: Any) -> list[str]:
        """Return a value as somebody would type it: a text for each time that it is given."""
        if isinstance(value, Mapping):
            return [values.format_setting(*pair) for pair in value.items()]
        parts = value if self.is_repeated else [value]
        return [
            values.format_option_value(part, self.convert is values.time_range) for part in parts
        ]

    def to_json(self, value: Any) -> bool | str | list[str]:
        """Return a value in a form of JSON, which `parse` takes."""
        if self.is_switch:
            return bool(value)
        return self.format_values(value) if self.is_repeated else self.format_values(value)[0]

    def to_arguments(self, value: Any) -> list[str]:
        """Return the words of a command line that give it a value."""
        if self.is_switch:
            return [self.flag] if value else []
        return [
            word for text in self.format_values(value) for word in self.arguments_for_text(text)
        ]

    def arguments_for_text(self, text: str) -> tuple[str, ...]:
        """Return the words of a command line that give it one value."""
        is_like_flag = self.flags and text.startswith("-")
        return (f"{self.flag}={text}",) if is_like_flag else (*self.flags[:1], text)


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

    - `default`: False makes the option a switch. With `()` or `{}`, the option may be repeated.
    - `help`, `metavar` and `group`: how and where `--help` lists it.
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
    named = (_BY_NAME,) if flags is None else tuple(flags.split())
    metadata = {_DECLARED: (help, convert, metavar, named, group, not_for, column, key, check)}
    if isinstance(default, dict):
        return field(default_factory=dict, metadata=metadata)
    return field(default=default, metadata=metadata)


def options_of(kind: type[Any]) -> dict[str, Option]:
    """Return the options that a dataclass declares or inherits, by their names.

    A subclass may give one another default, by a plain field of the same name.
    """
    if kind not in _known:
        _known[kind] = _declared_by(kind)
    return _known[kind]


_known: dict[type[Any], dict[str, Option]] = {}


def _declared_by(kind: type[Any]) -> dict[str, Option]:
    bases = (base for base in reversed(kind.__mro__) if is_dataclass(base))
    declared = {own.name: own.metadata for base in bases for own in fields(base) if own.metadata}
    found = {}
    for known in (own for own in fields(kind) if _DECLARED in declared.get(own.name, ())):
        name, default = known.name, {} if known.default is MISSING else known.default
        made = Option(name, default, *declared[name][_DECLARED])
        flags = (f"--{name.replace('_', '-')}",) if _BY_NAME in made.flags else made.flags
        found[name] = made._replace(flags=flags, key=made.key or name)
    return found
