"""Hints for a name or an attribute that does not exist, taken from those that do."""

from __future__ import annotations

import ast
import re
import sys
from collections.abc import Iterable
from types import BuiltinFunctionType, FunctionType, MethodType

from emulators.base.phrases import describe_type, listed
from emulators.base.usage_error import closest_match
from emulators.Device import Device
from emulators.inspection.attributes import UNKNOWN, has_static_attribute
from emulators.inspection.syntax_trees import (
    called_name,
    definition_of,
    find_nodes,
    student_method_definitions,
)
from emulators.Medium import Medium
from emulators.MessageStub import MessageStub
from emulators.simulation.hints.failing_line import FailingLine

_OTHER_CONTAINER = {
    ("set", "append"): "add(…) adds one value to a set, and |= adds all values of another set",
    ("set", "extend"): "|= adds all values of another set",
    ("list", "add"): "append(…) adds a value to a list",
    ("dict", "append"): "write dictionary[key] = value",
    ("dict", "add"): "write dictionary[key] = value",
}
_ADDRESSES = ("source", "destination")


def hint_for_name(line: FailingLine, name: str) -> str:
    """Return a hint for a variable that does not exist, or an empty text."""
    own = line.variable_value("self")
    if name == "self" and line.function is not None:
        return f"write self as the first parameter of {line.function.name}, if that is a method"
    if own is not UNKNOWN and has_static_attribute(own, name):
        return f"write self.{name}"
    if isinstance(own, Device) and has_static_attribute(Medium, name):
        return f"write self.medium.{name}"
    if name in sys.stdlib_module_names and any(
        ast.unparse(node.value) == name for node in line.nodes(ast.Attribute)
    ):
        return f"write at the top of the file: import {name}"
    for node in find_nodes(ast.Name, line.source.tree):
        holder = line.source.enclosing_function(node) if node.id == name else None
        if holder and holder.name == "__init__" and isinstance(node.ctx, ast.Store):
            return (
                f"write self.{name}, here and in line {node.lineno}: a local variable disappears "
                "when __init__ returns"
            )
    is_variable = name.islower() and name not in map(called_name, line.nodes(ast.Call))
    classes = {
        known for known in line.visible_names if isinstance(line.variable_value(known), type)
    }
    return _misspelt(
        name, (known for known in line.visible_names if not is_variable or known not in classes)
    )


def hint_for_attribute(line: FailingLine, error: AttributeError) -> str:
    """Return a hint for an attribute that does not exist, or an empty text."""
    found = re.search(r"has no attribute '(\w+)'", str(error))
    if found is None:
        return ""
    name, owner = found[1], error.obj
    uses = [node for node in line.nodes(ast.Attribute) if node.attr == name]
    if isinstance(owner, MessageStub):
        return _of_message(line, owner, name)
    if not uses:
        return ""
    if name in _ADDRESSES and isinstance(uses[0].ctx, ast.Store):
        return _no_message(line, uses[0].value)
    if owner is None:  # Python does not say whose attribute could not be assigned
        return ""
    if isinstance(owner, (MethodType, FunctionType, BuiltinFunctionType)):
        return f"call the method {owner.__name__} with () to get its value"
    if isinstance(owner, Medium):
        return _of_medium(name)
    if isinstance(owner, list) and _are_messages(line, owner, uses[0].value):
        return f"{ast.unparse(uses[0].value)} is a list of messages: loop over it with for"
    is_called = any(call.func is uses[0] for call in line.nodes(ast.Call))
    return (
        _OTHER_CONTAINER.get((type(owner).__name__, name))
        or _defined_elsewhere(owner, name)
        or _misspelt(name, _attributes(owner))
        or (_of_device(line, name, is_called) if isinstance(owner, Device) else "")
    )


def _misspelt(name: str, known: Iterable[str]) -> str:
    """Return a question for the known name that differs from `name` by a slip of the hand."""
    names = [other for other in known if other != name and not other.startswith("__")]
    shuffled = (other for other in names if len(name) > 3 and sorted(other) == sorted(name))
    close = closest_match(name, names, 0.8) or closest_match(name, shuffled, 0.7)
    return f"did you mean {close}?" if close else ""


def _attributes(owner: object) -> list[str]:
    """Return the names of an object's attributes, without the private ones of the framework."""
    if isinstance(owner, (Device, MessageStub)):
        ours = {*dir(Device), "_has_work", "_source", "_destination"}
        return [name for name in dir(owner) if name[0] != "_" or name not in ours]
    return [
        name for name in dir(owner) if name[0] != "_" or student_method_definitions(type(owner))
    ]


def _defined_elsewhere(owner: object, name: str) -> str:
    """Return a hint if the class of an object defines a missing attribute, but not in time."""
    methods = student_method_definitions(type(owner))
    for method in sorted(methods, key=lambda method: method.name != "__init__"):
        if any(inner.name == name for inner in find_nodes(ast.FunctionDef, *method.body)):
            return f"indent def {name} less: it is inside {method.name}"
        changed = [node.target for node in find_nodes(ast.AugAssign, method)]
        for node in find_nodes(ast.Attribute, method):
            is_assigned = isinstance(node.ctx, ast.Store) and node not in changed
            if not is_assigned or ast.unparse(node) != f"self.{name}":
                continue
            if method.name == "__init__":
                return f"self.{name} is assigned in line {node.lineno}, which has not run"
            if is_misspelt_constructor(method.name):
                return f"{method.name} in line {method.lineno}: did you mean __init__?"
            return (
                f"assign it in __init__: self.{name} = …; line {node.lineno}, "
                "which assigns it, has not run"
            )
    return ""


def is_misspelt_constructor(name: str) -> bool:
    """Return whether a method is called like ``__init__``, but not quite."""
    is_special = name != "__init__" and name.startswith("_") and name.endswith("_")
    return is_special and bool(closest_match(name.strip("_"), ["init"], 0.75))


def _of_medium(name: str) -> str:
    """Return a hint for an attribute that a medium does not have."""
    if has_static_attribute(Device, name):
        return f"write self.{name}"
    known = [other for other in vars(Medium) if other[0] != "_"]
    alike = [other for other in known if other[:3] == name[:3]]
    return _misspelt(name, known) or (f"the medium has {listed(alike)}" if alike else "")


def _of_device(line: FailingLine, name: str, is_called: bool) -> str:
    """Return a hint for an attribute that a device has never had."""
    if has_static_attribute(Medium, name):
        return f"write self.medium.{name}"
    if name == "id":
        return "the number of a device is self.index"
    if name in ("has_work", "do_work"):
        return f"extend WorkerDevice, which has {name}"
    if not is_called:
        return f"assign it in __init__: self.{name} = …"
    function = definition_of(line.variable_value(name))
    if function is None:
        return ""
    if [argument.arg for argument in function.args.args[:1]] == ["self"]:
        return f"indent def {name} in line {function.lineno}: it is outside the class"
    return f"write {name}(…) without self: it is a function, not a method"


def _of_message(line: FailingLine, message: MessageStub, name: str) -> str:
    """Return a hint for an attribute that a message does not have."""
    kind = type(message)
    if name.lstrip("_") in _ADDRESSES:
        return f"call super().__init__(sender, destination) in {kind.__name__}"
    if name == "type":
        return f"isinstance(message, {kind.__name__}) tests the class of a message"
    if hint := _defined_elsewhere(message, name):
        return hint
    if name == "sender":
        return "the sender of a message is message.source"
    constructor = definition_of(kind.__init__)
    if constructor and name in (argument.arg for argument in constructor.args.args):
        same = (other for other in vars(message) if other.strip("_") == name)
        return _misspelt(name, same) or (
            f"{kind.__name__}.__init__ takes {name}, but has no line self.{name} = {name}"
        )
    for other in _message_classes(line):
        assigned = (
            node
            for node in find_nodes(ast.Attribute, *student_method_definitions(other))
            if node.attr == name
        )
        if other is not kind and (
            has_static_attribute(other, name)
            or name in getattr(other, "__dataclass_fields__", ())
            or any(isinstance(node.ctx, ast.Store) for node in assigned)
        ):
            return (
                f"test its class with isinstance first: {other.__name__} has {name}, but this "
                f"message has the class {kind.__name__}"
            )
    return _misspelt(name, _attributes(message))


def _message_classes(line: FailingLine) -> list[type]:
    values = map(line.variable_value, line.frame.f_globals)
    return [kind for kind in values if isinstance(kind, type) and issubclass(kind, MessageStub)]


def _are_messages(line: FailingLine, values: list[object], node: ast.expr) -> bool:
    """Return whether a list holds messages, or is what `receive_all` has returned."""
    methods = {origin.line.medium_method_name(origin.node) for origin in line.origins(node)}
    return methods == {"receive_all"} or (bool(values) and isinstance(values[0], MessageStub))


def _no_message(line: FailingLine, node: ast.expr) -> str:
    """Return a hint for a value that was passed to a function which addresses it as a message.

    It names the class of message that the file passes to that function elsewhere.
    """
    value, function = line.evaluate(node), ""
    if value is UNKNOWN or value is None or type(value).__module__ != "builtins":
        return ""
    while (
        isinstance(node, ast.Name) and line.function and (passed := line.passed_argument(node.id))
    ):
        function, line, node = line.function.name, passed.line, passed.node
    if not function:
        return ""
    classes = {kind.__name__ for kind in _message_classes(line)}
    calls = [
        call for call in find_nodes(ast.Call, line.source.tree) if called_name(call) == function
    ]
    usual = [
        made
        for made in find_nodes(ast.Call, *(argument for call in calls for argument in call.args))
        if called_name(made) in classes
    ]
    names = {called_name(made) for made in usual}
    example = "an object of a class that extends MessageStub"
    if len(names) == 1:
        example = f"{names.pop()}({'value' if len(usual[0].args) == 1 else '…'})"
    return f"send a message: {example}; {function} was given {describe_type(value)}"
