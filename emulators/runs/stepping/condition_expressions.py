"""Conditions over a run, as typed for breakpoints and `explore`: parses and evaluates them safely.

What is not there is `MISSING`. Properties of a device see a read-only view without a medium.
"""

from __future__ import annotations

import ast
import operator
import re
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from emulators.base.errors import StudentError, UsageError, describe
from emulators.base.usage_error import closest_match
from emulators.inspection.source import parse_expression
from emulators.runs.stepping.condition_values import (
    FORBIDDEN_ATTRIBUTES,
    MISSING,
    make_comparable,
    read_attribute,
    read_item,
    require_collection,
)

_MOST_TEXT = 1000
_MOST_WORK = 100_000
"""Parts of an expression that may be worked out at one event."""
_LARGEST = 1e15

_FUNCTIONS: dict[str, Callable[..., Any]] = {
    "abs": abs,
    "all": all,
    "any": any,
    "len": len,
    "max": max,
    "min": min,
    "set": set,
    "sorted": sorted,
    "sum": sum,
}
_COMPARISONS: dict[type, Callable[[Any, Any], Any]] = {
    ast.Eq: operator.eq,
    ast.NotEq: operator.ne,
    ast.Lt: operator.lt,
    ast.LtE: operator.le,
    ast.Gt: operator.gt,
    ast.GtE: operator.ge,
    ast.Is: operator.is_,
    ast.IsNot: operator.is_not,
    ast.In: lambda one, other: one in require_collection(other),
    ast.NotIn: lambda one, other: one not in require_collection(other),
}
_CALCULATIONS: dict[type, Callable[[Any, Any], Any]] = {
    ast.Add: operator.add,
    ast.Sub: operator.sub,
    ast.Mult: operator.mul,
    ast.Div: operator.truediv,
    ast.FloorDiv: operator.floordiv,
    ast.Mod: operator.mod,
}


class Evaluation:
    """Evaluation of a condition at one event: the values of names, and the cost so far."""

    class TooMuch(StudentError):
        """Raised if a condition takes too long to evaluate at one event."""

    def __init__(self, sources: Mapping[str, Callable[[], Any]]) -> None:
        self._sources = sources
        self.values: dict[str, Any] = {}
        self.error = ""
        self.has_missing_value = False
        self.found_attributes: set[str] = set()
        self.unknown_attributes: set[str] = set()
        self._work = 0

    def count_step(self) -> None:
        """Count one step of the evaluation; raise `TooMuch` above the limit."""
        self._work += 1
        if self._work > _MOST_WORK:
            raise self.TooMuch("it takes too long to evaluate")

    def value(self, name: str) -> Any:
        """Return the present value of a name in the condition, such as `device`."""
        if name not in self.values:
            self.values[name] = self._sources[name]()
        return self.values[name]


Evaluator = Callable[[Evaluation], Any]


class ConditionExpression:
    """Parsed expression of a condition. Raises `UsageError` for code that is not allowed in one.

    `names` are those it uses, `attributes` those it asks of anything, `device_indices` the devices it
    names by a number, `message_types` the types of messages.
    """

    def __init__(self, text: str, names: Mapping[str, Any]) -> None:
        self._text = text
        self._known = names
        self.names: set[str] = set()
        self.attributes: set[str] = set()
        self.device_indices: set[Any] = set()
        self.message_types: set[str] = set()
        try:
            self.evaluate = self._part(_parsed(text), frozenset())
        except RecursionError:
            raise UsageError("the condition is nested too deeply") from None

    def _refuse(self, node: ast.AST, problem: str, hint: str = "") -> UsageError:
        column = getattr(node, "col_offset", 0) + 1
        meant = f" (did you mean {hint}?)" if hint else ""
        return UsageError(f"the condition {self._text}, column {column}: {problem}{meant}")

    def _part(self, node: ast.expr, bound: frozenset[str]) -> Evaluator:
        make = _MAKERS.get(type(node))
        if make is None:
            what = _WORDS.get(type(node), f"{type(node).__name__} is")
            raise self._refuse(node, f"{what} not allowed; {_ALLOWED}")
        part = make(self, node, bound)

        def read(moment: Evaluation) -> Any:
            moment.count_step()
            try:
                value = part(moment)
            except Evaluation.TooMuch:
                raise
            except (Exception, SystemExit) as error:
                moment.error = moment.error or describe(error)
                value = MISSING
            moment.has_missing_value |= value is MISSING
            return value

        return read

    def _constant(self, node: ast.Constant, bound: frozenset[str]) -> Evaluator:
        value = node.value
        if not isinstance(value, (bool, int, float, str, type(None))):
            raise self._refuse(node, f"{ast.unparse(node)} is neither a number nor a string")
        return lambda moment: value

    def _name(self, node: ast.Name, bound: frozenset[str]) -> Evaluator:
        name = node.id
        if name in bound:
            return lambda moment: moment.values[name]
        if name in _FUNCTIONS:
            raise self._refuse(node, f"{name} is a function: write {name}(…)")
        if name not in self._known:
            hint = closest_match(name, [*self._known, *bound, *_FUNCTIONS, "True", "False", "None"])
            known = ", ".join(sorted(self._known))
            raise self._refuse(node, f"there is no name {name!r}; choose from {known}", hint)
        self.names.add(name)
        return lambda moment: moment.value(name)

    def _attribute(self, node: ast.Attribute, bound: frozenset[str]) -> Evaluator:
        name = node.attr
        if name.startswith("__"):
            raise self._refuse(node, f"the attribute {name!r} is not allowed")
        if name in FORBIDDEN_ATTRIBUTES:
            raise self._refuse(node, "a condition cannot use the medium")
        owner = self._part(node.value, bound)
        self.attributes.add(name)

        def read(moment: Evaluation) -> Any:
            value = owner(moment)
            if value is MISSING:
                return MISSING
            found = read_attribute(value, name)
            (moment.unknown_attributes if found is MISSING else moment.found_attributes).add(name)
            return found

        return read

    def _subscript(self, node: ast.Subscript, bound: frozenset[str]) -> Evaluator:
        if isinstance(node.slice, ast.Slice):
            raise self._refuse(node, f"a slice is not allowed; {_ALLOWED}")
        owner, key = self._part(node.value, bound), self._part(node.slice, bound)
        if isinstance(node.value, ast.Name) and node.value.id == "device":
            self._note_index(node.slice)
        return lambda moment: read_item(owner(moment), key(moment))

    def _note_index(self, node: ast.expr) -> None:
        if isinstance(node, ast.UnaryOp) and isinstance(node.operand, ast.Constant):
            self.device_indices.add(f"-{node.operand.value!r}")
        if isinstance(node, ast.Constant):
            self.device_indices.add(node.value)

    def _compare(self, node: ast.Compare, bound: frozenset[str]) -> Evaluator:
        terms = [self._part(term, bound) for term in (node.left, *node.comparators)]
        if ast.unparse(node.left) == "message.type":
            texts = (one.value for one in node.comparators if isinstance(one, ast.Constant))
            self.message_types |= {one for one in texts if isinstance(one, str)}
        signs = [_COMPARISONS[type(sign)] for sign in node.ops]

        def read(moment: Evaluation) -> Any:
            left = terms[0](moment)
            for sign, term in zip(signs, terms[1:], strict=True):
                right = term(moment)
                if left is MISSING or right is MISSING:
                    return MISSING
                if not sign(*make_comparable(left, right)):
                    return False
                left = right
            return True

        return read

    def _combine(self, node: ast.BoolOp, bound: frozenset[str]) -> Evaluator:
        terms = [self._part(term, bound) for term in node.values]
        last = isinstance(node.op, ast.Or)

        def read(moment: Evaluation) -> Any:
            value: Any = None
            for term in terms:
                value = term(moment)
                if bool(value) is last:
                    break
            return value

        return read

    def _unary(self, node: ast.UnaryOp, bound: frozenset[str]) -> Evaluator:
        if isinstance(node.op, (ast.Invert, ast.UAdd)):
            raise self._refuse(node, f"this operator is not allowed; {_ALLOWED}")
        term = self._part(node.operand, bound)
        change = operator.not_ if isinstance(node.op, ast.Not) else operator.neg

        def read(moment: Evaluation) -> Any:
            value = term(moment)
            return MISSING if value is MISSING else change(value)

        return read

    def _calculate(self, node: ast.BinOp, bound: frozenset[str]) -> Evaluator:
        sign = _CALCULATIONS.get(type(node.op))
        if sign is None:
            raise self._refuse(node, "only + - * / // % calculate")
        left, right = self._part(node.left, bound), self._part(node.right, bound)

        def read(moment: Evaluation) -> Any:
            values = left(moment), right(moment)
            if any(one is MISSING for one in values):
                return MISSING
            if not all(isinstance(one, (int, float)) and abs(one) < _LARGEST for one in values):
                raise StudentError("arithmetic works only on numbers of ordinary size")
            return sign(*values)

        return read

    def _call(self, node: ast.Call, bound: frozenset[str]) -> Evaluator:
        name = node.func.id if isinstance(node.func, ast.Name) else ""
        if name not in _FUNCTIONS:
            hint = closest_match(name, _FUNCTIONS) if name else ""
            known = ", ".join(_FUNCTIONS)
            raise self._refuse(node, f"only these can be called: {known}", hint)
        if node.keywords or any(isinstance(one, ast.Starred) for one in node.args) or not node.args:
            raise self._refuse(node, f"{name} takes arguments, as in {name}(…)")
        arguments = [self._elements(one, bound) for one in node.args]
        function = _FUNCTIONS[name]

        def read(moment: Evaluation) -> Any:
            values = [argument(moment) for argument in arguments]
            if any(value is MISSING for value in values):
                return MISSING
            return function(*values)

        return read

    def _elements(self, node: ast.expr, bound: frozenset[str]) -> Evaluator:
        """Compile an argument of a function such as `any`; a generator is evaluated item by
        item.
        """
        if isinstance(node, ast.GeneratorExp):
            return self._loop(node, bound)
        part = self._part(node, bound)

        def read(moment: Evaluation) -> Any:
            value = part(moment)
            simple = value is MISSING or isinstance(value, (int, float, str, type(None)))
            return value if simple else require_collection(value)

        return read

    def _loop(self, node: Any, bound: frozenset[str]) -> Evaluator:
        (loop, *more) = node.generators
        if more or not isinstance(loop.target, ast.Name) or loop.is_async:
            raise self._refuse(node, "only one `for` with one name is allowed")
        target = loop.target.id
        if target in self._known or target in _FUNCTIONS:
            raise self._refuse(loop.target, f"{target!r} is already defined: choose another name")
        items = self._part(loop.iter, bound)
        inside = bound | {target}
        conditions = [self._part(condition, inside) for condition in loop.ifs]
        element = self._part(node.elt, inside)

        def read(moment: Evaluation) -> Iterator[Any]:
            for one in require_collection(items(moment)):
                before = moment.values.get(target, MISSING)
                moment.values[target] = one
                if all(condition(moment) for condition in conditions):
                    yield element(moment)
                moment.values[target] = before

        return read

    def _list(self, node: ast.ListComp, bound: frozenset[str]) -> Evaluator:
        loop = self._loop(node, bound)
        return lambda moment: list(loop(moment))

    def _several(self, node: Any, bound: frozenset[str]) -> Evaluator:
        terms = [self._part(term, bound) for term in node.elts]
        kind = {ast.List: list, ast.Tuple: tuple, ast.Set: set}[type(node)]
        return lambda moment: kind([term(moment) for term in terms])


def _parsed(text: str) -> ast.expr:
    if len(text) > _MOST_TEXT:
        raise UsageError(f"the condition is longer than {_MOST_TEXT} characters")
    try:
        return parse_expression(text)
    except SyntaxError as error:
        where = f", column {error.offset}" if error.offset else ""
        hint = " (to compare, write ==, >= or <=)" if _ASSIGNS.search(text) else ""
        raise UsageError(f"the condition {text}{where}: {error.msg}{hint}") from None


_ASSIGNS = re.compile(r"(?<![=!<>])=(?!=)")
_ALLOWED = (
    "a condition may contain names, attributes, comparisons, and, or, not, + - * / // %, any(…)"
)
_WORDS: dict[type, str] = {
    ast.Lambda: "a lambda is",
    ast.IfExp: "if is",
    ast.JoinedStr: "an f-string is",
    ast.NamedExpr: ":= is",
    ast.Dict: "a dictionary is",
    ast.Starred: "a star is",
    ast.GeneratorExp: "a `for` outside a function such as any(…) is",
    ast.SetComp: "a `for` in { } is",
    ast.DictComp: "a `for` in { } is",
    ast.Await: "await is",
    ast.Yield: "yield is",
    ast.YieldFrom: "yield is",
}
_MAKERS: dict[type, Callable[[Any, Any, frozenset[str]], Evaluator]] = {
    ast.Attribute: ConditionExpression._attribute,
    ast.BinOp: ConditionExpression._calculate,
    ast.BoolOp: ConditionExpression._combine,
    ast.Call: ConditionExpression._call,
    ast.Compare: ConditionExpression._compare,
    ast.Constant: ConditionExpression._constant,
    ast.List: ConditionExpression._several,
    ast.ListComp: ConditionExpression._list,
    ast.Name: ConditionExpression._name,
    ast.Set: ConditionExpression._several,
    ast.Subscript: ConditionExpression._subscript,
    ast.Tuple: ConditionExpression._several,
    ast.UnaryOp: ConditionExpression._unary,
}
