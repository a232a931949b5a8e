"""Values of expressions in a running program, found without changing anything in it.

No function of the program is called, not even a property. One that only returns an expression is
evaluated in the same way.
"""

from __future__ import annotations

import ast
import builtins
import inspect
import operator
from collections import ChainMap
from collections.abc import Callable, Collection, Mapping, Sequence
from enum import Enum
from types import FrameType, FunctionType, MemberDescriptorType, MethodType
from typing import Any

from emulators.picture.telling.program_text import program_in

Names = Mapping[str, Any]
_DEEPEST = 4
_OVER_COLLECTIONS = (len, min, max, sum)
_OPERATORS: dict[type, Callable[..., Any]] = {
    ast.Add: operator.add, ast.Sub: operator.sub, ast.Mult: operator.mul, ast.Div: operator.truediv,
    ast.FloorDiv: operator.floordiv, ast.Mod: operator.mod, ast.BitAnd: operator.and_,
    ast.BitOr: operator.or_, ast.USub: operator.neg, ast.Not: operator.not_,
    ast.Lt: operator.lt, ast.LtE: operator.le, ast.Gt: operator.gt, ast.GtE: operator.ge,
    ast.Eq: operator.eq, ast.NotEq: operator.ne, ast.Is: operator.is_, ast.IsNot: operator.is_not,
    ast.In: lambda part, whole: part in _collection(whole),
    ast.NotIn: lambda part, whole: part not in _collection(whole),
}  # fmt: skip


class UnknownValue(Exception):
    """Raised for what cannot be found out without running the program."""


def value_of(node: ast.expr, frame: FrameType) -> Any:
    """Return the value of an expression in a frame. Raises `UnknownValue`."""
    try:
        return _value(node, ChainMap(dict(frame.f_locals), frame.f_globals, vars(builtins)), 0)
    except Exception:
        raise UnknownValue from None


def _value(node: ast.expr, names: Names, depth: int) -> Any:  # noqa: C901  (a case for each kind)
    def of(part: ast.expr) -> Any:
        return _value(part, names, depth)

    match node:
        case ast.Constant(value):
            return value
        case ast.Name(name):
            return names[name]
        case ast.Attribute(owner, name):
            return _attribute(of(owner), name, depth)
        case ast.Subscript(whole, key):
            return _item(of(whole), of(key))
        case ast.Tuple(parts) | ast.List(parts):
            return (tuple if isinstance(node, ast.Tuple) else list)(map(of, parts))
        case ast.UnaryOp(sign, operand):
            return _OPERATORS[type(sign)](of(operand))
        case ast.BinOp(left, _, right) | ast.Compare(left, [_], [right]):
            kind = type(node.op if isinstance(node, ast.BinOp) else node.ops[0])
            return _OPERATORS[kind](of(left), of(right))
        case ast.BoolOp(conjunction, [*first, last]):
            for value in map(of, first):
                if bool(value) == isinstance(conjunction, ast.Or):
                    return value
            return of(last)
        case ast.Call(function, arguments, []):
            return _result(of(function), [*map(of, arguments)], depth)
    raise UnknownValue


def _collection(value: Any) -> Any:
    """Return a value that is not used up by going through it."""
    if not isinstance(value, Collection):
        raise UnknownValue
    return value


def _item(whole: Any, key: Any) -> Any:
    if isinstance(whole, dict) and key in whole:  # else it may make one
        return dict.__getitem__(whole, key)
    if isinstance(whole, Sequence) and not isinstance(type(whole).__getitem__, FunctionType):
        return whole[key]
    raise UnknownValue


def _attribute(owner: Any, name: str, depth: int) -> Any:
    if isinstance(owner, type) and issubclass(owner, Enum):
        return owner[name]
    found = inspect.getattr_static(owner, name)
    if isinstance(found, property):
        return _result(found.fget, [owner], depth)
    if isinstance(found, FunctionType) and name not in getattr(owner, "__dict__", ()):
        return MethodType(found, owner)
    if isinstance(found, MemberDescriptorType) or name in getattr(type(owner), "_fields", ()):
        return getattr(owner, name)  # a slot, or a field of a named tuple
    if hasattr(type(found), "__get__"):
        raise UnknownValue
    return found


def _result(function: Any, arguments: list[Any], depth: int) -> Any:
    """Return what a function would: a harmless built-in one, or one that only returns a value."""
    if any(function is harmless for harmless in _OVER_COLLECTIONS):
        return function(*arguments if arguments[1:] else map(_collection, arguments))
    if function is isinstance:
        return isinstance(*arguments)
    if isinstance(function, MethodType):
        function, arguments = function.__func__, [function.__self__, *arguments]
    code = function.__code__
    returned = program_in(code.co_filename).getters.get((code.co_name, code.co_firstlineno))
    if returned is None or code.co_freevars or depth == _DEEPEST:
        raise UnknownValue
    given = dict(zip(code.co_varnames[: code.co_argcount], arguments, strict=True))
    return _value(returned, ChainMap(given, function.__globals__, vars(builtins)), depth + 1)
