"""Values of expressions in a running program, found without running any of its code.

A function, property or operator of the program that only returns an expression is not called
either: that expression is evaluated in the same way.
"""

from __future__ import annotations

import ast
import builtins
import operator
from collections import ChainMap, deque
from collections.abc import Collection, Mapping
from enum import Enum
from functools import lru_cache
from types import CodeType, FrameType, FunctionType, MethodType
from typing import Any, NamedTuple

from emulators.base.source_locations import is_program_file
from emulators.inspection.attributes import (
    UNKNOWN,
    class_attribute,
    get_static_attribute,
    mangle_private_name,
    variables_of,
)
from emulators.inspection.legacy_syntax import is_legacy_callable
from emulators.inspection.syntax_trees import definition_of_code, parse_file

Variables = Mapping[str, Any]
_MOST_CALLS = 4
"""Of functions that call each other."""
_MOST_PARTS = 10_000
"""Of the operands of one operator."""
_OPERATORS: dict[type, str] = {
    ast.Add: "add", ast.Sub: "sub", ast.Mult: "mul", ast.Div: "truediv", ast.FloorDiv: "floordiv",
    ast.Mod: "mod", ast.BitAnd: "and", ast.BitOr: "or", ast.USub: "neg", ast.Lt: "lt",
    ast.LtE: "le", ast.Gt: "gt", ast.GtE: "ge", ast.Eq: "eq", ast.NotEq: "ne",
}  # fmt: skip
_OPERATOR_METHODS = frozenset(
    {f"__{side}{name}__" for name in _OPERATORS.values() for side in ("", "r")}
    | {"__hash__", "__index__", "__iter__", "__contains__", "__getitem__", "__len__"}
    | {"__getattribute__"}
)
"""Methods that an operator or a built-in function may call on its operands, or on their parts."""
_SCALARS = frozenset({int, float, bool, str, bytes, type(None)})
_SEQUENCES = (list, tuple, deque, range, str, bytes)


class UnknownValue(Exception):
    """Raised for what cannot be found out without running the program."""


class EvaluationScope(NamedTuple):
    """The variables that an expression can use, and the code in which it stands."""

    variables: Variables
    code: CodeType
    is_after: bool = False
    """Whether the expression has been executed, so that its ``:=`` have assigned their values."""
    call_depth: int = 0

    @classmethod
    def from_frame(
        cls, frame: FrameType, *around: FrameType, is_after: bool = False
    ) -> EvaluationScope:
        """Return the scope of a frame; that of a comprehension also needs the frames around it."""
        inner = [dict(one.f_locals) for one in (frame, *around)]
        return cls(ChainMap(*inner, frame.f_globals, frame.f_builtins), frame.f_code, is_after)

    def evaluate(self, node: ast.AST) -> Any:
        """Return the value that an expression has now, or `UNKNOWN`."""
        try:
            return _value(node, self)
        except Exception:  # also what the expression itself would raise
            return UNKNOWN


def evaluate_in_frame(node: ast.expr, frame: FrameType) -> Any:
    """Return the value of an expression in a frame. Raises `UnknownValue`."""
    return _known(EvaluationScope.from_frame(frame).evaluate(node))


def is_true_in_frame(test: ast.expr, frame: FrameType) -> bool:
    """Return whether a condition is true in a frame. Raises `UnknownValue`."""
    return not evaluate_in_frame(ast.UnaryOp(ast.Not(), test), frame)


def _known(value: Any) -> Any:
    if value is UNKNOWN:
        raise UnknownValue
    return value


def _value(node: ast.AST, scope: EvaluationScope) -> Any:  # noqa: C901  (a case for each kind)
    def of(part: ast.expr) -> Any:
        return _value(part, scope)

    match node:
        case ast.Constant(value):
            return value
        case ast.Name(name):
            return scope.variables[name]
        case ast.NamedExpr(target) if scope.is_after:
            return of(target)
        case ast.Attribute(owner, name):
            if name.startswith("__"):
                name = mangle_private_name(
                    name, parse_file(scope.code.co_filename).class_name_at(node.lineno)
                )
            return _attribute(of(owner), name, scope)
        case ast.Subscript(whole, key):
            return _item(of(whole), of(key), scope)
        case ast.Tuple(parts) | ast.List(parts):
            return (tuple if isinstance(node, ast.Tuple) else list)(map(of, parts))
        case ast.UnaryOp(ast.Not(), operand):
            return not _truth(of(operand), scope)
        case ast.UnaryOp(sign, operand):
            return _operate(sign, [of(operand)], scope)
        case ast.BinOp(left, sign, right) | ast.Compare(left, [sign], [right]):
            return _operate(sign, [of(left), of(right)], scope)
        case ast.BoolOp(conjunction, [*first, last]):
            for value in map(of, first):
                if _truth(value, scope) == isinstance(conjunction, ast.Or):
                    return value
            return of(last)
        case ast.Call(function, arguments, []):
            return _result(of(function), [*map(of, arguments)], scope)
    raise UnknownValue


def _attribute(owner: Any, name: str, scope: EvaluationScope) -> Any:
    if issubclass(type(owner), type) and issubclass(owner, Enum) and name in owner.__members__:
        return owner.__members__[name]
    found, defined = get_static_attribute(owner, name), class_attribute(type(owner), name)
    if found is UNKNOWN and isinstance(defined, property):
        return _result(defined.fget, [owner], scope)
    return _known(found)


def _item(whole: Any, key: Any, scope: EvaluationScope) -> Any:
    method = class_attribute(type(whole), "__getitem__")
    if isinstance(method, FunctionType):
        return _result(method, [whole, key], scope)
    _check_operands(key)
    if isinstance(whole, dict):
        return _known(dict.get(whole, key, UNKNOWN))  # a defaultdict would add the key
    return _known(whole[key] if isinstance(whole, _SEQUENCES) else UNKNOWN)


# -- operators


def _truth(value: Any, scope: EvaluationScope) -> bool:
    for name in ("__bool__", "__len__"):
        if class_attribute(type(value), name) is not UNKNOWN:
            return bool(_special(name, value, scope))
    return True


def _special(name: str, value: Any, scope: EvaluationScope) -> Any:
    """Return the result of a special method without arguments, such as ``__len__``."""
    method = class_attribute(type(value), name)
    return _result(method, [value], scope) if _is_of_program(method) else method(value)


def _operate(sign: ast.AST, operands: list[Any], scope: EvaluationScope) -> Any:
    left, right = operands[0], operands[-1]
    if isinstance(sign, (ast.Is, ast.IsNot)):
        return (left is right) == isinstance(sign, ast.Is)
    if isinstance(sign, (ast.In, ast.NotIn)):
        _check_operands(left, _collection(right).keys() if type(right) is dict else right)
        return (left in _collection(right)) == isinstance(sign, ast.In)
    name = f"__{_OPERATORS[type(sign)]}__"
    method = class_attribute(type(left), name)
    if _is_of_program(method) and type(left) is type(right):
        result = _result(method, operands, scope)
        return _known(UNKNOWN if result is NotImplemented else result)
    if isinstance(sign, (ast.Mult, ast.Mod)) and any(isinstance(v, _SEQUENCES) for v in operands):
        raise UnknownValue  # the result may be of any size
    _check_operands(*operands)
    return getattr(operator, name)(*operands)


def _collection(value: Any) -> Any:
    """Return a value that is not used up by going through it."""
    return _known(value if issubclass(type(value), Collection) else UNKNOWN)


def _check_operands(*operands: Any) -> None:
    """Raise `UnknownValue` if an operator on these might call the program, or take long."""
    waiting, seen = [*operands], set()
    for value in waiting:
        kind: Any = type(value)
        if kind in _SCALARS or id(value) in seen:
            continue
        seen.add(id(value))
        if _has_operators(kind):
            raise UnknownValue
        if issubclass(kind, Collection):
            if len(waiting) + len(value) > _MOST_PARTS:
                raise UnknownValue
            waiting += [*value, *value.values()] if issubclass(kind, Mapping) else value
        elif kind.__eq__ is not object.__eq__:  # as a dataclass, it compares what it holds
            waiting += variables_of(value).values()


@lru_cache(maxsize=256)
def _has_operators(kind: type) -> bool:
    return any(_is_of_program(class_attribute(kind, name)) for name in _OPERATOR_METHODS)


def _is_of_program(method: object) -> bool:
    return isinstance(method, FunctionType) and is_program_file(method.__code__.co_filename)


# -- calls


def _result(function: Any, arguments: list[Any], scope: EvaluationScope) -> Any:
    """Return what a function would: a harmless built-in one, or one that only returns a value."""
    if function is len:
        [value] = arguments
        return _special("__len__", value, scope)
    if function is isinstance:
        return issubclass(type(arguments[0]), *arguments[1:])
    if function is min or function is max or function is sum:
        _check_operands(_collection(arguments[0]) if function is sum else None, *arguments)
        return function(*arguments if arguments[1:] else map(_collection, arguments))
    if is_legacy_callable(function):
        return function(*arguments)
    if type(function) is MethodType:
        function, arguments = function.__func__, [function.__self__, *arguments]
    if type(function) is not FunctionType or scope.call_depth == _MOST_CALLS:
        raise UnknownValue
    code = function.__code__
    given = dict(zip(code.co_varnames[: code.co_argcount], arguments, strict=True))
    variables = ChainMap(given, function.__globals__, vars(builtins))
    return _value(
        _returned_by(code), EvaluationScope(variables, code, call_depth=scope.call_depth + 1)
    )


@lru_cache(maxsize=256)
def _returned_by(code: CodeType) -> ast.expr:
    """Return the expression of a function that does nothing but return it."""
    match getattr(definition_of_code(code), "body", None):
        case [ast.Return(value)] | [ast.Expr(ast.Constant()), ast.Return(value)]:
            if value is not None and not code.co_freevars:
                return value
    raise UnknownValue
