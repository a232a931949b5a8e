"""Tells a method whose ``()`` was forgotten from one that is passed around on purpose.

The run shows that an expression was a method. The code around that expression shows whether it can
ever be called. If that is in doubt, it counts as a callback.
"""

from __future__ import annotations

import ast
from collections.abc import Iterable, Iterator
from types import FunctionType, MethodType
from typing import Any

from emulators.engine.inspection.attributes import ENGINE_AUTHOR, author_of, variables_of
from emulators.engine.inspection.syntax_trees import (
    ParsedFile,
    called_name,
    definition_of_code,
    find_nodes,
    parse_file,
)
from emulators.MessageStub import MessageStub
from emulators.support.base.errors import Failure, make_warning
from emulators.support.base.source_locations import SourceLocation, display_path, is_program_file

_FUNCTIONS_OF_DATA = ("abs", "bool", "int", "len", "list", "max", "min", "range", "sorted", "sum")


def find_stored_methods(devices: Iterable[object]) -> list[Failure]:
    """Return a warning for each line that has stored a message's method in place of its result.

    The program may be correct, so any other method counts as a callback or as the name of a state.
    """
    warnings = {}
    for device in devices:
        for name, value in variables_of(device).items():
            if type(value) is not MethodType or not isinstance(value.__self__, MessageStub):
                continue
            for file, node in _find_assigned_attributes(type(device), name):
                if problem := describe_missing_call(file, node, value):
                    location = SourceLocation(display_path(file), node.lineno, "the file")
                    warnings[location] = make_warning(problem, location)
    return list(warnings.values())


def describe_missing_call(file: str, node: ast.Attribute, method: Any) -> str | None:
    """Describe the mistake if `node`, whose value was a bound `method`, uses it as a value.

    The node must come from `parse_file(file)`.
    """
    if getattr(method, "__name__", None) != node.attr or node.attr in variables_of(method.__self__):
        return None  # an attribute that holds a method, as in `if self.callback:`
    if not _is_used_as_value(parse_file(file), node, method):
        return None
    code = getattr(method, "__code__", None)
    arguments = "…" if code and code.co_argcount - len(method.__defaults__ or ()) > 1 else ""
    return f"{node.attr} is a method and was not called: write {ast.unparse(node)}({arguments})"


def _find_assigned_attributes(cls: type, name: str) -> Iterator[tuple[str, ast.Attribute]]:
    """Yield each ``a.b`` that a method of the student's class assigns to `name`, with its file."""
    members = [member for base in cls.__mro__ for member in vars(base).values()]
    for code in (member.__code__ for member in members if type(member) is FunctionType):
        if name not in code.co_names or not is_program_file(code.co_filename):
            continue
        for statement in find_nodes(ast.stmt, definition_of_code(code)):
            match statement:
                case ast.Assign([target], value) | ast.AnnAssign(target, value=value):
                    if isinstance(value, ast.Attribute) and _get_name(target) == f".{name}":
                        yield code.co_filename, value


def _is_used_as_value(source: ParsedFile, node: ast.Attribute, method: Any) -> bool:
    parent = next(source.ancestors(node))
    if isinstance(parent, ast.Expr):
        return True
    if isinstance(parent, ast.FormattedValue) or called_name(parent) == "print":
        return False  # Output explains no failure.

    if author_of(type(method.__self__)) == ENGINE_AUTHOR:
        match parent:
            case ast.Assign([ast.Name()]) if node.attr.startswith(("receive", "wait_for_message")):
                return not _may_be_called(source, node, if_unknown=_calls_variables(source))

    code = getattr(method, "__code__", None)  # A built-in method has none.
    if definition := code and definition_of_code(code):
        results = [ending.value for ending in find_nodes(ast.Return, definition) if ending.value]
        if not results:
            return False  # A call would give no value either.
        is_getter = code.co_argcount == 1 and not find_nodes(ast.Call, definition)
        if is_getter and isinstance(method.__self__, MessageStub):
            # This is a field in all but name, unless the program has a use for such callbacks.
            return not _may_be_called(source, node, if_unknown=_calls_variables(source))

    # A method may be compared with one that is stored elsewhere, as in `self.state == self.idle`.
    mentions = _find_reads(source, f".{node.attr}")
    callees = [call.func for call in find_nodes(ast.Call, source.tree)]
    uses = [use for use in mentions if use not in callees]
    if isinstance(parent, ast.Compare) and any(_may_be_called(source, use) for use in uses):
        return False
    # An optional hook is a method in one class, and None in another.
    owner_classes = type(method.__self__).__mro__
    is_optional = any(vars(cls).get(node.attr, method) is None for cls in owner_classes)
    return not is_optional and not _may_be_called(source, node)


def _may_be_called(source: ParsedFile, start: ast.expr, if_unknown: bool = True) -> bool:
    """Follow a value through a file's variables and attributes, and return whether it is called.

    `if_unknown` is the answer for a value that gets out of sight, as an argument does.
    """
    nodes = [start]
    for node in nodes:  # The list grows.
        parent = next(source.ancestors(node))
        match parent:
            case ast.Call(func=function) if function is node:
                return True
            case ast.Assign([target]) | ast.AnnAssign(target) if name := _get_name(target):
                reads = _find_reads(source, name)
                if not reads and if_unknown:
                    return True  # Another file may read it.
                nodes += [read for read in reads if read not in nodes]
            case ast.Return() if function_node := source.enclosing_function(parent):
                calls = find_nodes(ast.Call, source.tree)
                results = [call for call in calls if called_name(call) == function_node.name]
                if not results and if_unknown:
                    return True
                nodes += [result for result in results if result not in nodes]
            case _ if _needs_data(source, parent, node):
                pass
            case ast.BoolOp() | ast.IfExp():
                nodes.append(parent)
            case _ if if_unknown:
                return True
    return False


def _needs_data(source: ParsedFile, parent: ast.AST, node: ast.AST) -> bool:
    """Return whether `parent` tests, computes with, or sends the value of its child `node`."""
    match parent:
        case ast.If() | ast.While() | ast.Assert() | ast.For() | ast.comprehension():
            return True
        case ast.Compare() | ast.UnaryOp() | ast.BinOp() | ast.AugAssign() | ast.FormattedValue():
            return True
        case ast.Attribute(attr=name):
            return not name.startswith("__")
        case ast.IfExp(test=operand) | ast.Subscript(value=operand):
            return operand is node
        case ast.Call(func=ast.Name(id=name)):
            is_sent = called_name(next(source.ancestors(parent))) in ("send", "broadcast")
            is_helper = any(name == other.name for other in source.functions_by_line.values())
            return (is_sent or name in _FUNCTIONS_OF_DATA) and not is_helper
    return False


def _calls_variables(source: ParsedFile) -> bool:
    """Return whether a file calls a variable or an item without arguments, as in ``jobs[0]()``."""
    names = find_nodes(ast.Name, source.tree)
    variables = {node.arg for node in find_nodes(ast.arg, source.tree)}
    variables.update(name.id for name in names if isinstance(name.ctx, ast.Store))
    return any(
        not isinstance(call.func, ast.Name) or call.func.id in variables
        for call in find_nodes(ast.Call, source.tree)
        if not call.args and not isinstance(call.func, ast.Attribute)
    )


def _find_reads(source: ParsedFile, name: str) -> list[ast.expr]:
    return [
        node
        for node in find_nodes(ast.expr, source.tree)
        if _get_name(node) == name and isinstance(getattr(node, "ctx", None), ast.Load)
    ]


def _get_name(node: ast.AST) -> str | None:
    """Return "x" for the variable ``x``, and ".x" for that attribute of any object."""
    match node:
        case ast.Name(id=name):
            return name
        case ast.Attribute(attr=name):
            return f".{name}"
    return None
