"""Evaluates expressions in a running program without running any of the program's code.

Python's `eval` could change the run that we want to describe. So this is a small interpreter for
expressions without side effects, which gives up on everything else. If a function, property or
operator of the program only returns an expression, that expression is interpreted in the same way.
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

from emulators.engine.inspection.attributes import (
    IMMUTABLE_TYPES,
    UNKNOWN,
    class_attribute,
    get_static_attribute,
    mangle_private_name,
    variables_of,
)
from emulators.engine.inspection.call_spelling import is_callable_value
from emulators.engine.inspection.syntax_trees import definition_of_code, parse_file
from emulators.support.base.source_locations import is_program_file

Variables = Mapping[str, Any]
_MAX_CALL_DEPTH = 4
"""How deeply we follow functions that call each other."""
_MAX_OPERAND_SIZE = 10_000
"""How many values the operands of one operator may contain."""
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
_SEQUENCES = (list, tuple, deque, range, str, bytes)


class UnknownValue(Exception):
    """Raised for a value that cannot be determined without running the program."""


class EvaluationScope(NamedTuple):
    """The variables that an expression can use, and the code that contains it."""

    variables: Variables
    code: CodeType
    is_after: bool = False
    """Whether the expression has been executed, so that its ``:=`` have assigned their values."""
    call_depth: int = 0

    @classmethod
    def from_frame(
        cls, frame: FrameType, *around: FrameType, is_after: bool = False
    ) -> EvaluationScope:
        """Return the scope of a frame.

        If the frame is a comprehension's, `around` are the enclosing frames, whose variables it can
        use. `is_after` says that the expression has been executed, so its ``:=`` have assigned
        their values.
        """
        local_scopes = [dict(current.f_locals) for current in (frame, *around)]
        variables = ChainMap(*local_scopes, frame.f_globals, frame.f_builtins)
        return cls(variables, frame.f_code, is_after)

    def evaluate(self, node: ast.AST) -> Any:
        """Return the value that an expression has now, or `UNKNOWN`."""
        try:
            return _evaluate(node, self)
        except Exception:  # including any that the expression itself would raise
            return UNKNOWN


def _require_known(value: Any) -> Any:
    if value is UNKNOWN:
        raise UnknownValue
    return value


def _evaluate(node: ast.AST, scope: EvaluationScope) -> Any:
    """Return the value of an expression. Raises `UnknownValue`, or the expression's own error."""
    match node:
        case ast.Constant(value):
            return value
        case ast.Name(name):
            return scope.variables[name]
        case ast.NamedExpr(target) if scope.is_after:  # the `:=` has already assigned its value
            return _evaluate(target, scope)
        case ast.Attribute(owner, name):
            if name.startswith("__"):
                class_name = parse_file(scope.code.co_filename).class_name_at(node.lineno)
                name = mangle_private_name(name, class_name)
            return _get_attribute(_evaluate(owner, scope), name, scope)
        case ast.Subscript(container, key):
            return _get_item(_evaluate(container, scope), _evaluate(key, scope), scope)
        case ast.Tuple(items):
            return tuple(_evaluate_all(items, scope))
        case ast.List(items):
            return _evaluate_all(items, scope)
        case ast.UnaryOp(ast.Not(), operand):
            return not _is_true(_evaluate(operand, scope), scope)
        case ast.UnaryOp(op, operand):
            return _apply_operator(op, [_evaluate(operand, scope)], scope)
        case ast.BinOp(left, op, right) | ast.Compare(left, [op], [right]):
            return _apply_operator(op, _evaluate_all([left, right], scope), scope)
        case ast.BoolOp():
            return _evaluate_and_or(node, scope)
        case ast.Call(function, arguments, keywords=[]):
            return _call(_evaluate(function, scope), _evaluate_all(arguments, scope), scope)
    raise UnknownValue


def _evaluate_all(nodes: list[ast.expr], scope: EvaluationScope) -> list[Any]:
    return [_evaluate(node, scope) for node in nodes]


def _evaluate_and_or(node: ast.BoolOp, scope: EvaluationScope) -> Any:
    deciding_truth = isinstance(node.op, ast.Or)  # `or` stops at a true value, `and` at a false one
    for operand in node.values[:-1]:
        value = _evaluate(operand, scope)
        if _is_true(value, scope) == deciding_truth:
            return value
    return _evaluate(node.values[-1], scope)


def _get_attribute(owner: Any, name: str, scope: EvaluationScope) -> Any:
    """Return ``owner.name``, interpreting the getter if it is a property. Raises `UnknownValue`."""
    # Unlike `isinstance`, this never reads a `__class__` that the program may have defined.
    is_enum_class = issubclass(type(owner), type) and issubclass(owner, Enum)
    if is_enum_class and name in owner.__members__:
        return owner.__members__[name]
    value = get_static_attribute(owner, name)
    descriptor = class_attribute(type(owner), name)
    if value is UNKNOWN and isinstance(descriptor, property):
        return _call(descriptor.fget, [owner], scope)
    return _require_known(value)


def _get_item(container: Any, key: Any, scope: EvaluationScope) -> Any:
    """Return ``container[key]`` without changing the container. Raises `UnknownValue`."""
    method = class_attribute(type(container), "__getitem__")
    if isinstance(method, FunctionType):
        return _call(method, [container, key], scope)
    _check_operands(key)
    if isinstance(container, dict):
        return _require_known(dict.get(container, key, UNKNOWN))  # a defaultdict would add the key
    if isinstance(container, _SEQUENCES):
        return _require_known(container[key])
    raise UnknownValue


# -- operators


def _is_true(value: Any, scope: EvaluationScope) -> bool:
    """Return ``bool(value)``, interpreting any special method of the program that decides it."""
    for name in ("__bool__", "__len__"):
        if class_attribute(type(value), name) is not UNKNOWN:
            return bool(_call_special_method(name, value, scope))
    return True


def _call_special_method(name: str, value: Any, scope: EvaluationScope) -> Any:
    """Return the result of a special method without arguments, such as ``__len__``."""
    method = class_attribute(type(value), name)
    if _is_program_function(method):
        return _call(method, [value], scope)
    return method(value)


def _apply_operator(op: ast.AST, operands: list[Any], scope: EvaluationScope) -> Any:
    """Return the result of a unary, binary or comparison operator. Raises `UnknownValue`."""
    left = operands[0]
    right = operands[-1]  # the same as `left` for a unary operator
    if isinstance(op, ast.Is):
        return left is right
    if isinstance(op, ast.IsNot):
        return left is not right
    if isinstance(op, ast.In):
        return _contains(right, left)
    if isinstance(op, ast.NotIn):
        return not _contains(right, left)

    method_name = f"__{_OPERATORS[type(op)]}__"
    method = class_attribute(type(left), method_name)
    if _is_program_function(method) and type(left) is type(right):
        result = _call(method, operands, scope)
        if result is NotImplemented:
            raise UnknownValue
        return _require_known(result)
    may_repeat_or_format = isinstance(op, (ast.Mult, ast.Mod))
    if may_repeat_or_format and any(isinstance(operand, _SEQUENCES) for operand in operands):
        raise UnknownValue  # the result may be of any size
    _check_operands(*operands)
    return getattr(operator, method_name)(*operands)


def _contains(container: Any, item: Any) -> bool:
    """Return ``item in container``. Raises `UnknownValue` if that might have side effects."""
    searched = container.keys() if type(container) is dict else container
    _check_operands(item, searched)
    return item in _require_collection(container)


def _require_collection(value: Any) -> Any:
    """Return the value if it is a collection. Raise `UnknownValue` if iterating may use it up."""
    if not issubclass(type(value), Collection):
        raise UnknownValue
    return value


def _check_operands(*operands: Any) -> None:
    """Raise `UnknownValue` unless it is safe to apply an operator to these operands.

    It is unsafe if any value within them has operators that the program defines, or if they contain
    so many values that the operator might be slow.
    """
    values = list(operands)  # the operands, followed by all that they turn out to contain
    seen = set()
    for value in values:  # The list grows during the loop.
        cls: Any = type(value)
        if cls in IMMUTABLE_TYPES or id(value) in seen:
            continue
        seen.add(id(value))
        if _overloads_operators(cls):
            raise UnknownValue
        if issubclass(cls, Collection):
            if len(values) + len(value) > _MAX_OPERAND_SIZE:
                raise UnknownValue
            values.extend(value)
            if issubclass(cls, Mapping):
                values.extend(value.values())
        elif cls.__eq__ is not object.__eq__:  # like a dataclass, it may compare its attributes
            values.extend(variables_of(value).values())


@lru_cache(maxsize=256)
def _overloads_operators(cls: type) -> bool:
    """Return whether the program defines a special method of a class that an operator may call."""
    return any(_is_program_function(class_attribute(cls, name)) for name in _OPERATOR_METHODS)


def _is_program_function(method: object) -> bool:
    return isinstance(method, FunctionType) and is_program_file(method.__code__.co_filename)


# -- calls


def _call(function: Any, arguments: list[Any], scope: EvaluationScope) -> Any:
    """Return the result of a call, without running any of the program's code.

    A few harmless built-ins are called. A function whose body is a single ``return`` is
    interpreted. Raises `UnknownValue` for any other function.
    """
    if function is len:
        [value] = arguments
        return _call_special_method("__len__", value, scope)
    if function is isinstance:  # the real one may read a `__class__` that the program defines
        return issubclass(type(arguments[0]), *arguments[1:])
    if function is min or function is max or function is sum:
        return _aggregate(function, arguments)
    if is_callable_value(function):  # as in `self.index()`, which only returns the value
        return function(*arguments)
    if type(function) is MethodType:
        arguments = [function.__self__, *arguments]
        function = function.__func__
    if type(function) is not FunctionType or scope.call_depth == _MAX_CALL_DEPTH:
        raise UnknownValue
    code = function.__code__
    parameters = dict(zip(code.co_varnames[: code.co_argcount], arguments, strict=True))
    variables = ChainMap(parameters, function.__globals__, vars(builtins))
    inner_scope = EvaluationScope(variables, code, call_depth=scope.call_depth + 1)
    return _evaluate(_returned_expression(code), inner_scope)


def _aggregate(function: Any, arguments: list[Any]) -> Any:
    """Call `min`, `max` or `sum`. Raises `UnknownValue` if that might have side effects."""
    # `sum` always iterates over its first argument; `min` and `max` only if it is the only one.
    # The argument must then be a collection, because iterating would use up an iterator.
    summands = _require_collection(arguments[0]) if function is sum else None
    _check_operands(summands, *arguments)
    if len(arguments) == 1:
        _require_collection(arguments[0])
    return function(*arguments)


@lru_cache(maxsize=256)
def _returned_expression(code: CodeType) -> ast.expr:
    """Return the expression of a function that is a single ``return``, perhaps after a docstring.

    Raises `UnknownValue` for any other function, and for a closure.
    """
    match getattr(definition_of_code(code), "body", None):
        case [ast.Return(value)] | [ast.Expr(ast.Constant()), ast.Return(value)]:
            if value is not None and not code.co_freevars:
                return value
    raise UnknownValue
