"""Hints for a name or an attribute that does not exist, based on those that do.

Each `hint` function returns an empty string when it does not recognize the mistake.
"""

from __future__ import annotations

import ast
import re
import sys
from collections.abc import Iterable
from types import BuiltinFunctionType, FunctionType, MethodType

from emulators.Device import Device
from emulators.engine.inspection.attributes import UNKNOWN, has_static_attribute
from emulators.engine.inspection.generated_messages import (
    hint_for_missing_address,
    is_pydantic_model,
)
from emulators.engine.inspection.syntax_trees import (
    called_name,
    definition_of,
    find_nodes,
    student_method_definitions,
)
from emulators.engine.simulation.hints.failing_line import FailingLine
from emulators.Medium import Medium
from emulators.MessageStub import MessageStub
from emulators.support.base.phrases import describe_type, listed
from emulators.support.base.usage_error import closest_match

_CONTAINER_METHOD_HINTS = {
    ("set", "append"): "add(…) adds one value to a set, and |= adds all values of another set",
    ("set", "extend"): "|= adds all values of another set",
    ("list", "add"): "append(…) adds a value to a list",
    ("dict", "append"): "write dictionary[key] = value",
    ("dict", "add"): "write dictionary[key] = value",
}
"""Hints for a method that belongs to another type of container, by type name and method name."""
_ADDRESS_ATTRIBUTES = ("source", "destination")

# How similar two names must be, from 0 to 1, for one to count as a misspelling of the other.
_MIN_SIMILARITY = 0.8
_MIN_ANAGRAM_SIMILARITY = 0.7
_MIN_SIMILARITY_TO_INIT = 0.75

_MIN_ANAGRAM_LENGTH = 4
"""A shorter name is not taken for another one with its letters swapped."""
_PREFIX_LENGTH = 3
"""Names of the medium are suggested if they begin with this many letters of a missing one."""


def hint_for_name(line: FailingLine, name: str) -> str:
    """Return a hint for a variable that does not exist, or an empty string."""
    if name == "self" and line.function is not None:
        return f"write self as the first parameter of {line.function.name}, if that is a method"
    instance = line.variable_value("self")
    if instance is not UNKNOWN and has_static_attribute(instance, name):
        return f"write self.{name}"
    if isinstance(instance, Device) and has_static_attribute(Medium, name):
        return f"write self.medium.{name}"
    if name in sys.stdlib_module_names and _is_used_like_module(line, name):
        return f"write at the top of the file: import {name}"
    return _hint_for_local_of_constructor(line, name) or _hint_for_misspelt_variable(line, name)


def _is_used_like_module(line: FailingLine, name: str) -> bool:
    """Return whether the line puts a dot after `name`, as in ``random.choice``."""
    return any(ast.unparse(attribute.value) == name for attribute in line.nodes(ast.Attribute))


def _hint_for_local_of_constructor(line: FailingLine, name: str) -> str:
    """Return a hint if an `__init__` assigns `name` as a local variable, without ``self.``."""
    for node in find_nodes(ast.Name, line.source.tree):
        if node.id != name or not isinstance(node.ctx, ast.Store):
            continue
        function = line.source.enclosing_function(node)
        if function is not None and function.name == "__init__":
            return (
                f"write self.{name}, here and in line {node.lineno}: a local variable disappears "
                "when __init__ returns"
            )
    return ""


def _hint_for_misspelt_variable(line: FailingLine, name: str) -> str:
    """Return a hint with the visible name that is closest to `name`."""
    candidates = line.visible_names
    is_called = any(called_name(call) == name for call in line.nodes(ast.Call))
    if name.islower() and not is_called:
        # This is meant as a variable, so do not suggest the class `Token` for `token`.
        candidates = [
            other for other in candidates if not isinstance(line.variable_value(other), type)
        ]
    return _suggest_spelling(name, candidates)


def hint_for_attribute(line: FailingLine, error: AttributeError) -> str:
    """Return a hint for an attribute that does not exist, or an empty string."""
    match = re.search(r"has no attribute '(\w+)'", str(error))
    if match is None:
        return ""
    name = match[1]
    owner = error.obj
    if isinstance(owner, MessageStub):
        return _hint_for_message_attribute(line, owner, name)

    accesses = [node for node in line.nodes(ast.Attribute) if node.attr == name]
    if not accesses:
        return ""
    access = accesses[0]
    if name in _ADDRESS_ATTRIBUTES and isinstance(access.ctx, ast.Store):
        return _hint_for_value_sent_as_message(line, access.value)
    if owner is None:  # Python does not say whose attribute could not be assigned
        return ""
    return _hint_for_access(line, owner, access)


def _hint_for_access(line: FailingLine, owner: object, access: ast.Attribute) -> str:
    """Return a hint for the expression `access`, which names an attribute that `owner` lacks."""
    name = access.attr
    if isinstance(owner, (MethodType, FunctionType, BuiltinFunctionType)):
        return f"call the method {owner.__name__} with () to get its value"
    if isinstance(owner, Medium):
        return _hint_for_medium_attribute(name)
    if isinstance(owner, list) and _is_list_of_messages(line, owner, access.value):
        return f"{ast.unparse(access.value)} is a list of messages: loop over it with for"

    hint = (
        _CONTAINER_METHOD_HINTS.get((type(owner).__name__, name), "")
        or _hint_for_misplaced_definition(owner, name)
        or _suggest_spelling(name, _suggestible_attributes(owner))
    )
    if not hint and isinstance(owner, Device):
        is_called = any(call.func is access for call in line.nodes(ast.Call))
        return _hint_for_device_attribute(line, name, is_called)
    return hint


def _suggest_spelling(name: str, known_names: Iterable[str]) -> str:
    """Return "did you mean …?" if `name` looks like a typo of a known name, or else ""."""
    candidates = [other for other in known_names if other != name and not other.startswith("__")]
    suggestion = closest_match(name, candidates, _MIN_SIMILARITY)
    if not suggestion and len(name) >= _MIN_ANAGRAM_LENGTH:
        # Swapped letters lower the similarity of a short name a lot, so be more lenient with them.
        anagrams = [other for other in candidates if sorted(other) == sorted(name)]
        suggestion = closest_match(name, anagrams, _MIN_ANAGRAM_SIMILARITY)
    return f"did you mean {suggestion}?" if suggestion else ""


def _suggestible_attributes(owner: object) -> list[str]:
    """Return the attribute names of an object that a hint may suggest.

    Private names are included only if the student has written them.
    """
    names = dir(owner)
    if isinstance(owner, (Device, MessageStub)):
        internal = {name for name in dir(Device) if name.startswith("_")}
        internal.update(["_has_work", "_source", "_destination"])  # set by framework constructors
        return [name for name in names if name not in internal]
    is_student_class = bool(student_method_definitions(type(owner)))
    if is_student_class:
        return names
    return [name for name in names if not name.startswith("_")]


def _hint_for_misplaced_definition(owner: object, name: str) -> str:
    """Return a hint if the class of `owner` defines a missing attribute, but in the wrong place."""
    methods = student_method_definitions(type(owner))
    constructors_first = sorted(methods, key=lambda method: method.name != "__init__")
    for method in constructors_first:
        if any(nested.name == name for nested in find_nodes(ast.FunctionDef, *method.body)):
            return f"indent def {name} less: it is inside {method.name}"
        line_number = _line_assigning_attribute(method, name)
        if line_number is None:
            continue
        if method.name == "__init__":
            return f"self.{name} is assigned in line {line_number}, which has not run"
        if is_misspelt_constructor(method.name):
            return f"{method.name} in line {method.lineno}: did you mean __init__?"
        return (
            f"assign it in __init__: self.{name} = …; line {line_number}, "
            "which assigns it, has not run"
        )
    return ""


def _line_assigning_attribute(method: ast.FunctionDef, name: str) -> int | None:
    """Return the number of a line in which a method creates the attribute `name` of `self`."""
    # An update such as `+=` stores too, but cannot create the attribute.
    updated = [update.target for update in find_nodes(ast.AugAssign, method)]
    for node in find_nodes(ast.Attribute, method):
        is_assigned = isinstance(node.ctx, ast.Store) and node not in updated
        if is_assigned and ast.unparse(node) == f"self.{name}":
            return node.lineno
    return None


def is_misspelt_constructor(name: str) -> bool:
    """Return whether a method name is a near miss of ``__init__``, such as ``_init_``."""
    has_underscores = name.startswith("_") and name.endswith("_")
    if name == "__init__" or not has_underscores:
        return False
    return bool(closest_match(name.strip("_"), ["init"], _MIN_SIMILARITY_TO_INIT))


def _hint_for_medium_attribute(name: str) -> str:
    """Return a hint for an attribute that a medium does not have."""
    if has_static_attribute(Device, name):  # it belongs to the device, not to its medium
        return f"write self.{name}"
    public_names = [other for other in vars(Medium) if not other.startswith("_")]
    if hint := _suggest_spelling(name, public_names):
        return hint
    # It is not a typo, so list the names that begin like it.
    prefix = name[:_PREFIX_LENGTH]
    same_prefix = [other for other in public_names if other[:_PREFIX_LENGTH] == prefix]
    return f"the medium has {listed(same_prefix)}" if same_prefix else ""


def _hint_for_device_attribute(line: FailingLine, name: str, is_called: bool) -> str:
    """Return a hint for an attribute that a device lacks, and that its class defines nowhere."""
    if has_static_attribute(Medium, name):
        return f"write self.medium.{name}"
    if name == "id":
        return "the number of a device is self.index"
    if name in ("has_work", "do_work"):
        return f"extend WorkerDevice, which has {name}"
    if not is_called:
        return f"assign it in __init__: self.{name} = …"

    # The missing method may have been defined as a function outside the class.
    function = definition_of(line.variable_value(name))
    if function is None:
        return ""
    parameters = function.args.args
    if parameters and parameters[0].arg == "self":
        return f"indent def {name} in line {function.lineno}: it is outside the class"
    return f"write {name}(…) without self: it is a function, not a method"


def _hint_for_message_attribute(line: FailingLine, message: MessageStub, name: str) -> str:
    """Return a hint for an attribute that a message does not have."""
    message_class = type(message)
    class_name = message_class.__name__
    if name.lstrip("_") in _ADDRESS_ATTRIBUTES:
        return hint_for_missing_address(message_class)
    if name == "type":
        return f"isinstance(message, {class_name}) tests the class of a message"
    if hint := _hint_for_misplaced_definition(message, name):
        return hint
    if name == "sender":
        return "the sender of a message is message.source"

    constructor = definition_of(message_class.__init__)
    if constructor and any(parameter.arg == name for parameter in constructor.args.args):
        # The constructor may have stored the parameter under a private name.
        private_names = [field for field in vars(message) if field.strip("_") == name]
        not_stored = f"{class_name}.__init__ takes {name}, but has no line self.{name} = {name}"
        return _suggest_spelling(name, private_names) or not_stored

    for other_class in _message_classes(line):
        if other_class is not message_class and _defines_attribute(other_class, name):
            return (
                f"test its class with isinstance first: {other_class.__name__} has {name}, but "
                f"this message has the class {class_name}"
            )
    names = _suggestible_attributes(message)
    public_names = [other for other in names if not other.startswith("_")]
    if is_pydantic_model(message_class):  # It inherits dozens of methods.
        public_names = [other for other in public_names if other in vars(message)]
    return _suggest_spelling(name, names) or f"{class_name} has {listed(public_names)}"


def _defines_attribute(cls: type, name: str) -> bool:
    """Return whether a class has an attribute or a dataclass field, or a method that assigns it."""
    if has_static_attribute(cls, name) or name in getattr(cls, "__dataclass_fields__", ()):
        return True
    attributes = find_nodes(ast.Attribute, *student_method_definitions(cls))
    return any(node.attr == name and isinstance(node.ctx, ast.Store) for node in attributes)


def _message_classes(line: FailingLine) -> list[type]:
    """Return the message classes that the file of a line defines or imports."""
    values = [line.variable_value(name) for name in line.frame.f_globals]
    return [value for value in values if isinstance(value, type) and issubclass(value, MessageStub)]


def _is_list_of_messages(line: FailingLine, items: list[object], node: ast.expr) -> bool:
    """Return whether `items`, the value of `node`, holds messages or came from `receive_all`."""
    if items and isinstance(items[0], MessageStub):
        return True
    methods = {origin.line.medium_method_name(origin.node) for origin in line.origins(node)}
    return methods == {"receive_all"}


def _hint_for_value_sent_as_message(line: FailingLine, node: ast.expr) -> str:
    """Return a hint for a built-in value that was passed to a function which expects a message.

    `node` is the expression whose `source` or `destination` the line has tried to set.
    """
    value = line.evaluate(node)
    if value is UNKNOWN or value is None or type(value).__module__ != "builtins":
        return ""

    # Follow the value back through the callers, to the first function that it was passed to.
    function_name = ""
    while isinstance(node, ast.Name) and line.function is not None:
        argument = line.passed_argument(node.id)
        if argument is None:
            break
        function_name = line.function.name
        line = argument.line
        node = argument.node
    if not function_name:
        return ""
    example = _example_message(line, function_name)
    return f"send a message: {example}; {function_name} was given {describe_type(value)}"


def _example_message(line: FailingLine, function_name: str) -> str:
    """Return an example of the message that a function expects, such as "Vote(value)".

    The example comes from the other calls of the function in the same file. Unless those all pass
    the same class of message, a general description is returned instead.
    """
    arguments = []
    for call in find_nodes(ast.Call, line.source.tree):
        if called_name(call) == function_name:
            arguments += call.args

    class_names = {cls.__name__ for cls in _message_classes(line)}
    constructions = [
        call for call in find_nodes(ast.Call, *arguments) if called_name(call) in class_names
    ]
    passed_classes = {called_name(call) for call in constructions}
    if len(passed_classes) != 1:
        return "an object of a class that extends MessageStub"
    placeholder = "value" if len(constructions[0].args) == 1 else "…"
    return f"{passed_classes.pop()}({placeholder})"
