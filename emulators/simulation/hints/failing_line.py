"""The line in which a student's code has failed: its expressions, their values and their origins.

Values are looked up in the frames of the exception. Nothing of the student's code is executed.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator
from traceback import walk_tb
from types import FrameType, MethodType
from typing import NamedTuple, TypeVar

from emulators.base.source_locations import is_program_file
from emulators.inspection.attributes import UNKNOWN
from emulators.inspection.safe_evaluation import EvaluationScope
from emulators.inspection.syntax_trees import called_name, find_nodes, parse_file
from emulators.Medium import Medium

_Node = TypeVar("_Node", bound=ast.AST)
_BLOCKS = ("body", "orelse", "finalbody", "handlers", "cases")
_MOST_CALLERS = 6


class ValueOrigin(NamedTuple):
    """An expression that a value may have come from; `target` is what it was assigned to."""

    line: FailingLine
    node: ast.expr
    target: str = ""


class FailingLine:
    """A statement that was being executed, given the frames that led there with their lines."""

    def __init__(self, frames: list[tuple[FrameType, int]]) -> None:
        self.frame, self.line_number = frames[-1]
        around = []
        while len(frames) > 1 and frames[-1][0].f_code.co_name.endswith(("comp>", "expr>")):
            frames = frames[:-1]
            around.append(frames[-1][0])
        self._scope = EvaluationScope.from_frame(self.frame, *around, is_after=True)
        self._callers = frames[:-1]
        self.source = parse_file(self.frame.f_code.co_filename)
        statements = [
            node
            for node in find_nodes(ast.stmt, self.source.tree)
            if node.lineno <= self.line_number <= (node.end_lineno or 0)
        ]
        self.statement: ast.AST = statements[-1] if statements else ast.Pass()
        self._beside = [node for node in statements[:-1] if node.lineno == self.line_number]
        self.function = self.source.enclosing_function(self.statement)

    @classmethod
    def of(cls, error: BaseException) -> FailingLine | None:
        """Return the last line of the student's code that an exception has passed through."""
        lines = walk_tb(error.__traceback__)
        frames = [line for line in lines if is_program_file(line[0].f_code.co_filename)]
        return cls(frames[-_MOST_CALLERS:]) if frames else None

    @property
    def visible_names(self) -> list[str]:
        """The names that the line can use."""
        return list(self._scope.variables)

    def nodes(self, kind: type[_Node]) -> list[_Node]:
        """Return the nodes of a kind in the statements of the line, without their blocks."""
        parts = (_own_nodes(statement) for statement in (*self._beside, self.statement))
        return [node for nodes in parts for node in nodes if isinstance(node, kind)]

    @property
    def loop_iterables(self) -> list[ast.expr]:
        """The expressions that the loops of the statement go through."""
        loops = [node.iter for node in self.nodes(ast.For)]
        return loops + [node.iter for node in self.nodes(ast.comprehension)]

    def variable_value(self, name: str) -> object:
        """Return the value of a variable, or `UNKNOWN`."""
        return self._scope.variables.get(name, UNKNOWN)

    def evaluate(self, node: ast.AST) -> object:
        """Return the value that an expression has now, or `UNKNOWN`."""
        return self._scope.evaluate(node)

    def medium_method_name(self, node: ast.AST) -> str:
        """Return the name of the medium's method that a node calls, or an empty text."""
        match node:
            case ast.Call(ast.Attribute(owner, name)) if isinstance(self.evaluate(owner), Medium):
                return name
        return ""

    # -- where a value comes from

    def origins(self, node: ast.expr) -> list[ValueOrigin]:
        """Return all expressions from which the value of one in this line may have come.

        A variable is followed to its assignments, and a parameter to the line that has passed it.
        """
        if isinstance(node, ast.NamedExpr):
            return [ValueOrigin(self, node.value)]
        if not isinstance(node, (ast.Name, ast.Attribute)):
            return [ValueOrigin(self, node)]
        target = ast.unparse(node)
        values, is_certain = self._assigned_before(target)
        if not is_certain and isinstance(node, ast.Attribute):
            values = _assigned(target, ast.walk(self.source.tree)) or [node]
        found = [ValueOrigin(self, value, target) for value in values]
        if not is_certain and isinstance(node, ast.Name):
            found += self._passed(target) or [ValueOrigin(self, node)] * (not found)
        return found

    def _assigned_before(self, target: str) -> tuple[list[ast.expr], bool]:
        """Return the values that this function may have assigned last, and whether it has."""
        values: list[ast.expr] = []
        inner = self.statement
        for outer in self.source.ancestors(inner):
            blocks = (getattr(outer, name, ()) for name in _BLOCKS)
            block = next((block for block in blocks if inner in block), [inner])
            for statement in reversed(block[: block.index(inner)]):
                values += (found := _assigned(target, ast.walk(statement)))
                if found and isinstance(statement, (ast.Assign, ast.AnnAssign)):
                    return values, True
            if isinstance(outer, ast.FunctionDef):
                break
            if found := _assigned(target, _own_nodes(outer)):
                return values + found, True
            if isinstance(outer, (ast.For, ast.While, ast.Try)):
                values += _assigned(target, ast.walk(outer))
            inner = outer
        if isinstance(self.statement, ast.While):
            values += _assigned(target, ast.walk(self.statement))
        return values, False

    def _passed(self, parameter: str) -> list[ValueOrigin]:
        """Return the origins of the argument that the caller has passed for a parameter."""
        passed = self.passed_argument(parameter)
        return [] if passed is None else passed.line.origins(passed.node)

    def passed_argument(self, parameter: str) -> ValueOrigin | None:
        """Return the expression that the caller has passed for a parameter, if that is certain."""
        call = self.call_site()
        if call is None or self.function is None or not isinstance(call.node, ast.Call):
            return None
        names = [argument.arg for argument in self.function.args.args]
        is_bound = isinstance(call.line.evaluate(call.node.func), MethodType)
        passed = dict(zip(names[is_bound:], call.node.args, strict=False))
        passed |= {keyword.arg: keyword.value for keyword in call.node.keywords if keyword.arg}
        is_plain = not any(isinstance(argument, ast.Starred) for argument in call.node.args)
        return (
            ValueOrigin(call.line, passed[parameter]) if is_plain and parameter in passed else None
        )

    def call_site(self) -> ValueOrigin | None:
        """Return the call in the student's code that has led to this function, if it is certain."""
        if not self._callers or self.function is None:
            return None
        caller = FailingLine(self._callers)
        calls = [node for node in caller.nodes(ast.Call) if called_name(node) == self.function.name]
        return ValueOrigin(caller, calls[0]) if len(calls) == 1 else None


def _own_nodes(statement: ast.AST) -> Iterator[ast.AST]:
    yield statement
    for name, field in ast.iter_fields(statement):
        for part in field if isinstance(field, list) else [field]:
            if name not in _BLOCKS and isinstance(part, ast.AST):
                yield from ast.walk(part)


def _assigned(target: str, nodes: Iterator[ast.AST]) -> list[ast.expr]:
    """Return what some nodes assign to a variable; for a part of a value, the variable itself."""
    values: dict[ast.AST, ast.expr | None] = {}
    found = []
    for node in nodes:  # an assignment comes before its targets
        if isinstance(node, ast.Assign):
            values |= dict.fromkeys(node.targets, node.value)
        elif isinstance(node, (ast.AnnAssign, ast.NamedExpr)):
            values[node.target] = node.value
        elif isinstance(node, ast.AugAssign):
            values[node.target] = None
        elif isinstance(node, (ast.Name, ast.Attribute)) and isinstance(node.ctx, ast.Store):
            value = values.get(node, node)
            found += [value] if value is not None and ast.unparse(node) == target else []
    return found
