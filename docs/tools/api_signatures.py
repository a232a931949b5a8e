"""Formats the signatures in the API reference, leaving out types and fields that are internal."""

from __future__ import annotations

import re
from collections.abc import Mapping
from importlib import import_module

import griffe

from docs.tools.api_contents import COMMANDS
from docs.tools.api_entries import ApiEntry, ApiIndex, has_generated_constructor, is_property_class

_STANDARD_TYPES = """None bool int float str object type list tuple set frozenset dict Any Callable
    Collection Hashable Iterable Iterator Mapping Sequence Path NoReturn"""
_AMBIGUOUS_TYPES = {"Answer", "Judgement"}
"""Names that belong to both a public and an internal class."""

_VARIADIC_PREFIXES = {
    griffe.ParameterKind.var_positional: "*",
    griffe.ParameterKind.var_keyword: "**",
}
_PRIVATE_NAME = re.compile(r"_[a-z_]+")
_CONSTANT_EXPRESSION = re.compile(r"_?[A-Z_]+|[A-Z_]+ // \d+|MappingProxyType.*")
_POSITIVE_NUMBER = re.compile(r"[1-9][\d.]*")
_MAX_LINE_LENGTH = 100


class SignatureFormatter:
    """Formats signatures. A type is shown only if all its names are standard or in the index."""

    def __init__(self, index: ApiIndex) -> None:
        self._index = index
        self._public_types = set(_STANDARD_TYPES.split())
        self._public_types.update(entry.definition.name for entry in index.entries)
        self._public_types -= _AMBIGUOUS_TYPES

    def format_entry(self, entry: ApiEntry) -> str:
        """Return the signature of an entry as Python code. It is empty if there is none."""
        definition = entry.definition
        if isinstance(definition, griffe.Function):
            return self._format_function(entry.name, definition)
        if entry.name in COMMANDS:
            result_type = COMMANDS[entry.name].result_type
            return f"{entry.name}(program=None, /, **options) -> {result_type}"
        if isinstance(definition, griffe.Class):
            return self._format_class(entry.name, definition, entry.member_names)
        if isinstance(definition, griffe.Attribute):
            return f"{entry.name} = {_format_value(definition.value, definition)}"
        return ""

    def format_list_item(self, entry: ApiEntry) -> str:
        """Return the Markdown that introduces an entry in the list of its namespace."""
        definition = entry.definition
        name = entry.name.removeprefix(f"{entry.namespace}.")
        if isinstance(definition, griffe.Function):
            return f"**`{name}({', '.join(self._format_parameters(definition))})`**"
        if isinstance(definition, griffe.Attribute):
            return f"**`{name}`** (`{_format_value(definition.value, definition)}`)"

        assert isinstance(definition, griffe.Class)
        if parameters := self._format_constructor_parameters(definition, entry.member_names):
            name += f"({', '.join(parameters)})"
        base_name = self._find_public_base(definition)
        if base_name in (None, "Property"):
            return f"**`{name}`**"
        return f"**`{name}`** (extends `{base_name}`)"

    def format_member(self, name: str, member: griffe.Object, owner: griffe.Object) -> str:
        """Return the Markdown that introduces a method or a field in the list of members."""
        if isinstance(member, griffe.Function) and not _is_getter(member):
            parameters = self._format_parameters(member, with_types=False)
            return f"**`{name}({', '.join(parameters)})`**"

        details = []
        type_text = self._format_type(getattr(member, "annotation", None))
        # The docstring of a callable field says more than its type would.
        if type_text and "Callable" not in type_text:
            details.append(f"`{type_text}`")
        # A generated constructor already shows the defaults in its signature.
        if "class-attribute" in member.labels and not has_generated_constructor(owner):
            default = str(getattr(member, "value", ""))
            if _POSITIVE_NUMBER.fullmatch(default):
                details.append(f"default `{default}`")
        if details:
            return f"**`{name}`** ({', '.join(details)})"
        return f"**`{name}`**"

    def _format_function(self, name: str, function: griffe.Function) -> str:
        if name in COMMANDS:
            result_type = COMMANDS[name].result_type
        else:
            result_type = self._format_type(function.returns)
        suffix = f" -> {result_type}" if result_type else ""
        return _format_call(name, self._format_parameters(function), suffix)

    def _format_class(self, name: str, cls: griffe.Class, member_names: list[str]) -> str:
        """Return a line with the base class and one with the constructor, if there are such."""
        lines = []
        if base_name := self._find_public_base(cls):
            lines.append(f"class {name}({base_name})")
        if parameters := self._format_constructor_parameters(cls, member_names):
            lines.append(_format_call(name, parameters))
        return "\n".join(lines)

    def _find_public_base(self, cls: griffe.Class) -> str | None:
        """Return the name of the nearest base class that users know, if there is one."""
        for base in cls.mro():
            if base.path in self._index.primary_by_path:
                return self._index.primary_by_path[base.path].name
        if any(str(base) in ("Exception", "RuntimeError") for base in cls.bases):
            return "Exception"
        return None

    def _format_constructor_parameters(
        self, cls: griffe.Class, member_names: list[str]
    ) -> list[str]:
        if "__init__" not in member_names:
            return []
        if has_generated_constructor(cls):
            return _format_fields(cls, member_names)
        # The properties of a namespace share their parameters, which their base class describes.
        with_types = not is_property_class(cls)
        for owner in [cls, *cls.mro()]:
            if "__init__" in owner.members:
                return self._format_parameters(owner["__init__"], with_types=with_types)
        return []

    def _format_parameters(
        self, function: griffe.Function, *, with_types: bool = True
    ) -> list[str]:
        """Return the text of each parameter, with a `*` before those that are keyword-only."""
        texts: list[str] = []
        for parameter in function.parameters:
            if parameter.name in ("self", "cls"):
                continue
            has_star = any(text.startswith("*") for text in texts)
            if parameter.kind is griffe.ParameterKind.keyword_only and not has_star:
                texts.append("*")
            type_text = self._format_type(parameter.annotation) if with_types else ""
            texts.append(_format_parameter(parameter, type_text, function))
        return texts

    def _format_type(self, annotation: object) -> str:
        """Return an annotation, or an empty string if it allows anything or is internal."""
        if annotation is None:
            return ""
        text = re.sub(r"ClassVar\[(.*)\]", r"\1", str(annotation))
        type_names = re.findall(r"[\w.]*\w", text)
        allows_anything = text == "Any" or text.endswith("| Any")
        if allows_anything or not self._public_types.issuperset(type_names):
            return ""
        return text


def _is_getter(function: griffe.Function) -> bool:
    """Return whether a method is decorated with `@property`.

    Griffe overlooks the decorator in a package that has a module called `property`.
    """
    return any(str(decorator.value) == "property" for decorator in function.decorators)


def _format_parameter(
    parameter: griffe.Parameter, type_text: str, function: griffe.Function
) -> str:
    """Return a parameter of `function` with its default, and with `type_text` unless empty."""
    text = parameter.name
    if type_text:
        text += f": {type_text}"
    if parameter.kind in _VARIADIC_PREFIXES:
        return _VARIADIC_PREFIXES[parameter.kind] + text
    if parameter.default is None:
        return text
    equals_sign = " = " if type_text else "="
    return text + equals_sign + _format_value(parameter.default, function)


def _format_fields(cls: griffe.Class, public_names: list[str]) -> list[str]:
    """Return the public fields of a dataclass or a named tuple as constructor parameters."""
    parameters: list[str] = []
    for field in cls.members.values():
        if not isinstance(field, griffe.Attribute) or "property" in field.labels:
            continue
        if field.name not in public_names:
            # The positions of the fields after an internal one are not part of the API.
            if "*" not in parameters:
                parameters.append("*")
        elif field.value is None:
            parameters.append(field.name)
        else:
            parameters.append(f"{field.name}={_format_value(field.value, field)}")
    return parameters[:-1] if parameters[-1:] == ["*"] else parameters


def _format_value(expression: object, owner: griffe.Object) -> str:
    """Return an expression as users should see it: with values in place of simple constants.

    The constants are looked up in the module that defines `owner`.
    """
    text = str(expression)
    if text.startswith("field(") or _PRIVATE_NAME.fullmatch(text):
        # Such a default means nothing to users, except for `field(default_factory=dict)`.
        return "{}" if "=dict" in text else "..."
    if _CONSTANT_EXPRESSION.fullmatch(text):
        module = import_module(owner.module.path)
        value = eval(text, vars(module))
        if isinstance(value, Mapping):
            text = repr(dict(value))
        elif isinstance(value, int | float | str | tuple):
            text = repr(value)
    return text.replace("'", '"')


def _format_call(name: str, parameters: list[str], suffix: str = "") -> str:
    """Return a signature on one line if it fits, and otherwise with indented parameters."""
    single_line = f"{name}({', '.join(parameters)}){suffix}"
    if len(single_line) <= _MAX_LINE_LENGTH:
        return single_line
    lines = ["   "]
    for parameter in parameters:
        if len(f"{lines[-1]} {parameter},") > _MAX_LINE_LENGTH:
            lines.append("   ")
        lines[-1] += f" {parameter},"
    return "\n".join([f"{name}(", *lines, f"){suffix}"])
