"""Declaration of an option: a field of a dataclass, with all that the framework knows about it."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from dataclasses import field, fields
from functools import cache
from typing import Any, NamedTuple, TypeVar, cast

from emulators.options import values

_Value = TypeVar("_Value")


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

    @property
    def flag(self) -> str:
        """The name of the option on a command line, and in messages."""
        return self.flags[0] if self.flags else self.metavar or self.name

    @property
    def is_switch(self) -> bool:
        """Whether it takes no value on a command line."""
        return self.default is False

    @property
    def is_repeated(self) -> bool:
        """Whether it may be given several times, so that its value has all of them."""
        return self.default in ((), {})

    def checked(self, given: Any) -> Any:
        """Return the value for some text, or for a value of Python. Raises `BadValue`."""
        convert = self.convert or (values.switch if self.is_switch else str)
        if not self.is_repeated:
            return convert(given)
        several = given.items() if isinstance(given, Mapping) else values.several(given)
        return type(self.default)(map(convert, several))

    def texts(self, value: Any) -> list[str]:
        """Return a value as somebody would type it: a text for each time that it is given."""
        if isinstance(value, Mapping):
            return [values.text_of_setting(*pair) for pair in value.items()]
        parts = value if self.is_repeated else [value]
        return [values.text_of(part, self.convert is values.time_range) for part in parts]

    def words(self, value: Any) -> list[str]:
        """Return the words of a command line that give it a value."""
        if self.is_switch:
            return [self.flag] if value else []
        return [word for text in self.texts(value) for word in self.with_text(text)]

    def with_text(self, text: str) -> tuple[str, ...]:
        """Return the words of a command line that give it one value."""
        is_like_flag = self.flags and text.startswith("-")
        return (f"{self.flag}={text}",) if is_like_flag else (*self.flags[:1], text)


def option(
    default: _Value,
    help: str,  # noqa: A002
    convert: Callable[[Any], Any] | None = None,
    metavar: str = "",
    *,
    flags: str | None = None,
    group: str = "",
    not_for: Collection[str] = (),
    column: int | None = 50,
    key: str = "",
) -> _Value:
    """Declare an option, as the default of a field of a dataclass.

    A `default` of False makes it a switch; with ``()`` or ``{}`` it may be repeated. `convert`
    takes one text, or one value of a script, and raises `BadValue` for a wrong one. `help` and
    `metavar` are for ``--help``, which lists it in a `group`. Its `flags` are by default its name,
    as ``--max-time``; without any it is an argument with that `metavar`, or else for scripts only.

    The rest concerns the options of a run. It is `not_for` some commands, or for ``processes``.
    A sweep has a `column` for it, the lowest first; with None it takes no list of values. `key` is
    its name in a recording, if that is another one.
    """
    named = () if flags is None else tuple(flags.split())
    declared = Option("", default, help, convert, metavar, named, group, not_for, column, key)
    metadata = {"option": declared, "has_usual_flag": flags is None}
    if isinstance(default, dict):
        return cast("_Value", field(default_factory=dict, metadata=metadata))
    return field(default=default, metadata=metadata)


@cache
def options_of(kind: Any) -> dict[str, Option]:
    """Return the options that a dataclass declares or inherits, by their names."""
    found = {}
    for known in fields(kind):
        if declared := known.metadata.get("option"):
            name, usual = known.name, (f"--{known.name.replace('_', '-')}",)
            flags = usual if known.metadata["has_usual_flag"] else declared.flags
            found[name] = declared._replace(name=name, flags=flags, key=declared.key or name)
    return found
