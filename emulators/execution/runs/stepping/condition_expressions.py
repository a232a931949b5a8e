"""Compiles the conditions that the user types for breakpoints and for `explore`.

A condition is a Python expression, but it is never passed to `eval`, because it must not change the
run or hang it. Instead, each node of its syntax tree is compiled into an `Evaluator`, a closure
that computes the value of that node. Only the syntax in `_COMPILERS` is allowed, and the work for
one evaluation is limited. A value that is unknown is `MISSING`, and most operations pass it on.
"""

from __future__ import annotations

import ast
import operator
import re
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from emulators.engine.inspection.source import parse_expression
from emulators.execution.runs.stepping.condition_values import (
    FORBIDDEN_ATTRIBUTES,
    MISSING,
    is_placeholder,
    make_comparable,
    read_attribute,
    read_item,
    require_collection,
)
from emulators.support.base.errors import StudentError, UsageError, describe
from emulators.support.base.usage_error import closest_match

_MAX_TEXT_LENGTH = 1000
_MAX_EVALUATION_STEPS = 100_000
"""The number of nodes that may be evaluated for one event, counting each pass of a loop."""
_MAX_OPERAND = 1e15
"""Arithmetic is limited to numbers below this, so that a single step cannot take long."""

FUNCTIONS: dict[str, Callable[..., Any]] = {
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
    ast.In: lambda item, items: item in require_collection(items),
    ast.NotIn: lambda item, items: item not in require_collection(items),
}
_ARITHMETIC_OPERATORS: dict[type, Callable[[Any, Any], Any]] = {
    ast.Add: operator.add,
    ast.Sub: operator.sub,
    ast.Mult: operator.mul,
    ast.Div: operator.truediv,
    ast.FloorDiv: operator.floordiv,
    ast.Mod: operator.mod,
}


class Evaluation:
    """The state of one evaluation of a condition.

    `sources` has a function for each name that computes its value. It is called only if the value
    is needed, and at most once.
    """

    class TooMuch(StudentError):
        """Raised if a condition takes too long to evaluate at one event."""

    def __init__(self, sources: Mapping[str, Callable[[], Any]]) -> None:
        self._resolvers = sources
        self.values: dict[str, Any] = {}
        """The values of the loop variables, and of the names that were used so far."""
        self.error = ""
        """A description of the first exception, or an empty string."""
        self.missing_node: ast.expr | None = None
        """The first part of the expression that was `MISSING`, if any."""
        self.found_attributes: set[str] = set()
        """The names of the attributes that were read successfully."""
        self.unknown_attributes: dict[str, Any] = {}
        """The names of the attributes that some object did not have, each with that object.

        A real object is preferred to a placeholder, because only it shows that a name is wrong.
        """
        self._step_count = 0

    def count_step(self) -> None:
        """Count one step of the evaluation, and raise `TooMuch` above the limit."""
        self._step_count += 1
        if self._step_count > _MAX_EVALUATION_STEPS:
            raise self.TooMuch("it takes too long to evaluate")

    def value(self, name: str) -> Any:
        """Return the present value of a name in the condition, such as `device`."""
        if name not in self.values:
            self.values[name] = self._resolvers[name]()
        return self.values[name]


Evaluator = Callable[[Evaluation], Any]


class ConditionExpression:
    """A compiled condition. Call `evaluate` with an `Evaluation` to get its value.

    Raises `UsageError` if the text is invalid, or uses syntax or names that are not allowed.

    Each `_compile_...` method turns one kind of node into an `Evaluator`. Its `loop_variables` are
    the names that the enclosing comprehensions define.
    """

    def __init__(self, text: str, names: Mapping[str, Any]) -> None:
        self._text = text
        self._allowed_names = names
        self.names: set[str] = set()
        """The names that the condition uses, such as `round`."""
        self.attributes: set[str] = set()
        """The attributes that it reads from any object."""
        self.device_indices: set[Any] = set()
        """The constant indices in its uses of `device[...]`."""
        self.message_types: set[str] = set()
        """The strings that it compares with `message.type`."""
        try:
            self.evaluate = self._compile(_parse_condition_text(text), loop_variables=frozenset())
        except RecursionError:
            raise UsageError("the condition is nested too deeply") from None

    def _error_at(self, node: ast.AST, problem: str, suggestion: str = "") -> UsageError:
        column = getattr(node, "col_offset", 0) + 1
        message = f"the condition {self._text}, column {column}: {problem}"
        if suggestion:
            message += f" (did you mean {suggestion}?)"
        return UsageError(message)

    def _compile(self, node: ast.expr, loop_variables: frozenset[str]) -> Evaluator:
        """Compile any node. Its evaluator counts a step, and turns an exception into `MISSING`."""
        compile_node = _COMPILERS.get(type(node))
        if compile_node is None:
            phrase = _FORBIDDEN_SYNTAX_PHRASES.get(type(node), f"{type(node).__name__} is")
            raise self._error_at(node, f"{phrase} not allowed; {_ALLOWED_SYNTAX_HINT}")
        evaluate_node = compile_node(self, node, loop_variables)

        def evaluate_safely(evaluation: Evaluation) -> Any:
            evaluation.count_step()
            try:
                value = evaluate_node(evaluation)
            except Evaluation.TooMuch:
                raise
            except (Exception, SystemExit) as error:  # A device's property may raise anything.
                if not evaluation.error:
                    evaluation.error = describe(error)
                value = MISSING
            if value is MISSING and evaluation.missing_node is None:
                evaluation.missing_node = node
            return value

        return evaluate_safely

    def _compile_constant(self, node: ast.Constant, loop_variables: frozenset[str]) -> Evaluator:
        """Compile a number, a string, `True`, `False` or `None`.

        `loop_variables` is unused, but all methods in `_COMPILERS` share one signature.
        """
        value = node.value
        if not isinstance(value, (bool, int, float, str, type(None))):
            raise self._error_at(node, f"{ast.unparse(node)} is neither a number nor a string")
        return lambda evaluation: value

    def _compile_name(self, node: ast.Name, loop_variables: frozenset[str]) -> Evaluator:
        name = node.id
        if name in loop_variables:
            return lambda evaluation: evaluation.values[name]
        if name in FUNCTIONS:
            raise self._error_at(node, f"{name} is a function: write {name}(…)")
        if name not in self._allowed_names:
            candidates = [
                *self._allowed_names,
                *loop_variables,
                *FUNCTIONS,
                "True",
                "False",
                "None",
            ]
            choices = ", ".join(sorted(self._allowed_names))
            problem = f"there is no name {name!r}; choose from {choices}"
            raise self._error_at(node, problem, closest_match(name, candidates))
        self.names.add(name)
        return lambda evaluation: evaluation.value(name)

    def _compile_attribute(self, node: ast.Attribute, loop_variables: frozenset[str]) -> Evaluator:
        """Compile `owner.name`. The evaluator records whether the attribute was found."""
        name = node.attr
        if name.startswith("__"):
            raise self._error_at(node, f"the attribute {name!r} is not allowed")
        if name in FORBIDDEN_ATTRIBUTES:
            raise self._error_at(node, "a condition cannot use the medium")
        evaluate_owner = self._compile(node.value, loop_variables)
        self.attributes.add(name)

        def evaluate_attribute(evaluation: Evaluation) -> Any:
            owner = evaluate_owner(evaluation)
            if owner is MISSING:
                return MISSING
            value = read_attribute(owner, name)
            if value is not MISSING:
                evaluation.found_attributes.add(name)
            elif name not in evaluation.unknown_attributes or not is_placeholder(owner):
                # A real object replaces a placeholder such as None: it shows the name to be wrong.
                evaluation.unknown_attributes[name] = owner
            return value

        return evaluate_attribute

    def _compile_subscript(self, node: ast.Subscript, loop_variables: frozenset[str]) -> Evaluator:
        if isinstance(node.slice, ast.Slice):
            raise self._error_at(node, f"a slice is not allowed; {_ALLOWED_SYNTAX_HINT}")
        evaluate_owner = self._compile(node.value, loop_variables)
        evaluate_key = self._compile(node.slice, loop_variables)
        if isinstance(node.value, ast.Name) and node.value.id == "device":
            self._note_device_index(node.slice)
        return lambda evaluation: read_item(evaluate_owner(evaluation), evaluate_key(evaluation))

    def _note_device_index(self, node: ast.expr) -> None:
        """Record the index in `device[...]` if it is a constant, so that it can be validated."""
        if isinstance(node, ast.Constant):
            self.device_indices.add(node.value)
        elif isinstance(node, ast.UnaryOp) and isinstance(node.operand, ast.Constant):
            # Python parses -1 as an operator and a constant. As text, it matches no device.
            self.device_indices.add(f"-{node.operand.value!r}")

    def _compile_comparison(self, node: ast.Compare, loop_variables: frozenset[str]) -> Evaluator:
        """Compile a comparison, which may be a chain such as `1 < round <= 5`."""
        evaluate_first = self._compile(node.left, loop_variables)
        operands = [self._compile(operand, loop_variables) for operand in node.comparators]
        comparisons = [_COMPARISONS[type(op)] for op in node.ops]
        self._note_message_types(node)

        def evaluate_comparison(evaluation: Evaluation) -> Any:
            left = evaluate_first(evaluation)
            for compare, evaluate_operand in zip(comparisons, operands, strict=True):
                right = evaluate_operand(evaluation)
                if left is MISSING or right is MISSING:
                    return MISSING
                if not compare(*make_comparable(left, right)):
                    return False
                left = right
            return True

        return evaluate_comparison

    def _note_message_types(self, node: ast.Compare) -> None:
        """Record the strings that `message.type` is compared with, for later validation."""
        if ast.unparse(node.left) != "message.type":
            return
        for operand in node.comparators:
            if isinstance(operand, ast.Constant) and isinstance(operand.value, str):
                self.message_types.add(operand.value)

    def _compile_and_or(self, node: ast.BoolOp, loop_variables: frozenset[str]) -> Evaluator:
        """Compile `and` or `or`. As in Python, the result is the last operand that is evaluated."""
        operands = [self._compile(operand, loop_variables) for operand in node.values]
        # `or` stops at the first true operand, and `and` stops at the first false one.
        deciding_truth_value = isinstance(node.op, ast.Or)

        def evaluate_until_decided(evaluation: Evaluation) -> Any:
            value: Any = None
            for evaluate_operand in operands:
                value = evaluate_operand(evaluation)
                if bool(value) == deciding_truth_value:
                    break
            return value

        return evaluate_until_decided

    def _compile_unary(self, node: ast.UnaryOp, loop_variables: frozenset[str]) -> Evaluator:
        if isinstance(node.op, (ast.Invert, ast.UAdd)):
            raise self._error_at(node, f"this operator is not allowed; {_ALLOWED_SYNTAX_HINT}")
        evaluate_operand = self._compile(node.operand, loop_variables)
        negate = operator.not_ if isinstance(node.op, ast.Not) else operator.neg

        def evaluate_negation(evaluation: Evaluation) -> Any:
            value = evaluate_operand(evaluation)
            return MISSING if value is MISSING else negate(value)

        return evaluate_negation

    def _compile_arithmetic(self, node: ast.BinOp, loop_variables: frozenset[str]) -> Evaluator:
        """Compile a binary operator such as `+`, which works only on numbers of limited size."""
        calculate = _ARITHMETIC_OPERATORS.get(type(node.op))
        if calculate is None:
            raise self._error_at(node, "only + - * / // % calculate")
        evaluate_left = self._compile(node.left, loop_variables)
        evaluate_right = self._compile(node.right, loop_variables)

        def evaluate_arithmetic(evaluation: Evaluation) -> Any:
            left = evaluate_left(evaluation)
            right = evaluate_right(evaluation)
            if left is MISSING or right is MISSING:
                return MISSING
            if not (_is_ordinary_number(left) and _is_ordinary_number(right)):
                raise StudentError("arithmetic works only on numbers of ordinary size")
            return calculate(left, right)

        return evaluate_arithmetic

    def _compile_call(self, node: ast.Call, loop_variables: frozenset[str]) -> Evaluator:
        """Compile a call of one of the allowed functions, with positional arguments only."""
        name = node.func.id if isinstance(node.func, ast.Name) else ""
        if name not in FUNCTIONS:
            suggestion = closest_match(name, FUNCTIONS) if name else ""
            choices = ", ".join(FUNCTIONS)
            raise self._error_at(node, f"only these can be called: {choices}", suggestion)
        has_starred = any(isinstance(argument, ast.Starred) for argument in node.args)
        if node.keywords or has_starred or not node.args:
            raise self._error_at(node, f"{name} takes arguments, as in {name}(…)")
        arguments = [self._compile_argument(argument, loop_variables) for argument in node.args]
        function = FUNCTIONS[name]

        def evaluate_call(evaluation: Evaluation) -> Any:
            values = [evaluate_argument(evaluation) for evaluate_argument in arguments]
            if any(value is MISSING for value in values):
                return MISSING
            return function(*values)

        return evaluate_call

    def _compile_argument(self, node: ast.expr, loop_variables: frozenset[str]) -> Evaluator:
        """Compile an argument of a function such as `any`.

        It may be a generator expression, a simple value or a collection. An iterator of the program
        is rejected, because the function would use it up.
        """
        if isinstance(node, ast.GeneratorExp):
            return self._compile_comprehension(node, loop_variables)
        evaluate_node = self._compile(node, loop_variables)

        def evaluate_argument(evaluation: Evaluation) -> Any:
            value = evaluate_node(evaluation)
            if value is MISSING or value is None or isinstance(value, (int, float, str)):
                return value
            return require_collection(value)

        return evaluate_argument

    def _compile_comprehension(
        self, node: ast.GeneratorExp | ast.ListComp, loop_variables: frozenset[str]
    ) -> Evaluator:
        """Compile `element for name in items if ...`. The evaluator yields the elements lazily."""
        loop, *further_loops = node.generators
        is_single_loop = not further_loops and not loop.is_async
        if not is_single_loop or not isinstance(loop.target, ast.Name):
            raise self._error_at(node, "only one `for` with one name is allowed")
        name = loop.target.id
        if name in self._allowed_names or name in FUNCTIONS:
            raise self._error_at(loop.target, f"{name!r} is already defined: choose another name")
        evaluate_items = self._compile(loop.iter, loop_variables)
        inner_variables = loop_variables | {name}
        conditions = [self._compile(condition, inner_variables) for condition in loop.ifs]
        evaluate_element = self._compile(node.elt, inner_variables)

        def generate_elements(evaluation: Evaluation) -> Iterator[Any]:
            for item in require_collection(evaluate_items(evaluation)):
                # An enclosing comprehension may use the same name.
                outer_value = evaluation.values.get(name, MISSING)
                evaluation.values[name] = item
                if all(condition(evaluation) for condition in conditions):
                    yield evaluate_element(evaluation)
                evaluation.values[name] = outer_value

        return generate_elements

    def _compile_list_comprehension(
        self, node: ast.ListComp, loop_variables: frozenset[str]
    ) -> Evaluator:
        generate_elements = self._compile_comprehension(node, loop_variables)
        return lambda evaluation: list(generate_elements(evaluation))

    def _compile_collection(
        self, node: ast.List | ast.Tuple | ast.Set, loop_variables: frozenset[str]
    ) -> Evaluator:
        elements = [self._compile(element, loop_variables) for element in node.elts]
        collection_class = {ast.List: list, ast.Tuple: tuple, ast.Set: set}[type(node)]

        def evaluate_collection(evaluation: Evaluation) -> Any:
            values = [evaluate_element(evaluation) for evaluate_element in elements]
            return collection_class(values)

        return evaluate_collection


def _is_ordinary_number(value: object) -> bool:
    return isinstance(value, (int, float)) and abs(value) < _MAX_OPERAND


def _parse_condition_text(text: str) -> ast.expr:
    """Return the syntax tree of a condition. Raises `UsageError` if it is too long or invalid."""
    if len(text) > _MAX_TEXT_LENGTH:
        raise UsageError(f"the condition is longer than {_MAX_TEXT_LENGTH} characters")
    try:
        return parse_expression(text)
    except SyntaxError as error:
        where = f", column {error.offset}" if error.offset else ""
        hint = " (to compare, write ==, >= or <=)" if _SINGLE_EQUALS_SIGN.search(text) else ""
        raise UsageError(f"the condition {text}{where}: {error.msg}{hint}") from None


_SINGLE_EQUALS_SIGN = re.compile(r"(?<![=!<>])=(?!=)")
_ALLOWED_SYNTAX_HINT = (
    "a condition may contain names, attributes, comparisons, and, or, not, + - * / // %, any(…)"
)
_FORBIDDEN_SYNTAX_PHRASES: dict[type, str] = {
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
_COMPILERS: dict[type, Callable[[Any, Any, frozenset[str]], Evaluator]] = {
    ast.Attribute: ConditionExpression._compile_attribute,
    ast.BinOp: ConditionExpression._compile_arithmetic,
    ast.BoolOp: ConditionExpression._compile_and_or,
    ast.Call: ConditionExpression._compile_call,
    ast.Compare: ConditionExpression._compile_comparison,
    ast.Constant: ConditionExpression._compile_constant,
    ast.List: ConditionExpression._compile_collection,
    ast.ListComp: ConditionExpression._compile_list_comprehension,
    ast.Name: ConditionExpression._compile_name,
    ast.Set: ConditionExpression._compile_collection,
    ast.Subscript: ConditionExpression._compile_subscript,
    ast.Tuple: ConditionExpression._compile_collection,
    ast.UnaryOp: ConditionExpression._compile_unary,
}
