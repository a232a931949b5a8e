"""The line in which a student's code has failed: its expressions, their values and their origins.

Values are looked up in the frames of the exception. None of the student's code is executed.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator
from traceback import walk_tb
from types import FrameType, MethodType
from typing import NamedTuple, TypeVar

from emulators.engine.inspection.attributes import UNKNOWN
from emulators.engine.inspection.safe_evaluation import EvaluationScope
from emulators.engine.inspection.syntax_trees import called_name, find_nodes, parse_file
from emulators.Medium import Medium
from emulators.support.base.source_locations import is_program_file

_Node = TypeVar("_Node", bound=ast.AST)
_BLOCK_FIELDS = ("body", "orelse", "finalbody", "handlers", "cases")
"""The fields of a compound statement that hold nested statements."""
_MAX_FRAMES = 6
"""How many of the student's frames are kept, to follow a parameter back through its callers."""


class ValueOrigin(NamedTuple):
    """An expression that a value may have come from."""

    line: FailingLine
    """The line in whose frame the expression can be evaluated."""
    node: ast.expr
    """The expression."""
    target: str = ""
    """The variable or attribute that the expression was assigned to, if any."""


class FailingLine:
    """A statement of the student's that was being executed when something went wrong.

    `frames` are the calls that led there, each with its line number, and the outermost first.
    """

    def __init__(self, frames: list[tuple[FrameType, int]]) -> None:
        self.frame, self.line_number = frames[-1]

        # A generator expression has a frame of its own, but it also uses the variables around it.
        self._callers = frames[:-1]
        enclosing_frames = []
        frame = self.frame
        while self._callers and frame.f_code.co_name == "<genexpr>":
            frame, _ = self._callers.pop()
            enclosing_frames.append(frame)
        # `is_after` says that the line has run, so its `:=` have assigned their values.
        self._scope = EvaluationScope.from_frame(self.frame, *enclosing_frames, is_after=True)

        self.source = parse_file(self.frame.f_code.co_filename)
        statements = [  # the outermost first
            node
            for node in find_nodes(ast.stmt, self.source.tree)
            if node.lineno <= self.line_number <= (node.end_lineno or 0)
        ]
        # If no statement covers the line, an empty one stands in for it.
        self.statement: ast.AST = statements[-1] if statements else ast.Pass()
        # A line such as `if ready: send()` holds more than one statement.
        self._other_statements = [
            node for node in statements[:-1] if node.lineno == self.line_number
        ]
        self.function = self.source.enclosing_function(self.statement)

    @classmethod
    def of(cls, error: BaseException) -> FailingLine | None:
        """Return the innermost line of the student's code in the traceback of an exception.

        Return None if the traceback has no such line.
        """
        student_frames = [
            (frame, line_number)
            for frame, line_number in walk_tb(error.__traceback__)
            if is_program_file(frame.f_code.co_filename)
        ]
        return cls(student_frames[-_MAX_FRAMES:]) if student_frames else None

    @property
    def visible_names(self) -> list[str]:
        """The local, global and built-in names that the line can use."""
        return list(self._scope.variables)

    def nodes(self, kind: type[_Node]) -> list[_Node]:
        """Return the nodes of the class `kind` in this line, but not in the blocks below it."""
        matches: list[_Node] = []
        for statement in [*self._other_statements, self.statement]:
            matches += [node for node in _walk_without_blocks(statement) if isinstance(node, kind)]
        return matches

    @property
    def loop_iterables(self) -> list[ast.expr]:
        """The expressions that the loops and comprehensions of this line iterate over."""
        in_loops = [loop.iter for loop in self.nodes(ast.For)]
        in_comprehensions = [clause.iter for clause in self.nodes(ast.comprehension)]
        return in_loops + in_comprehensions

    def variable_value(self, name: str) -> object:
        """Return the value of a variable, or `UNKNOWN`."""
        return self._scope.variables.get(name, UNKNOWN)

    def evaluate(self, node: ast.AST) -> object:
        """Return the value that an expression has now, or `UNKNOWN`."""
        return self._scope.evaluate(node)

    def medium_method_name(self, node: ast.AST) -> str:
        """Return the name of the medium's method that a node calls, or "" if it is no such call."""
        if not (isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute)):
            return ""
        owner = self.evaluate(node.func.value)
        return node.func.attr if isinstance(owner, Medium) else ""

    # -- where a value comes from

    def origins(self, node: ast.expr) -> list[ValueOrigin]:
        """Return all expressions that may have produced the value of `node`, a part of this line.

        A variable is traced to its assignments, and a parameter to the caller's argument. An
        expression that cannot be traced is its own origin.
        """
        if isinstance(node, ast.NamedExpr):
            return [ValueOrigin(self, node.value)]
        if not isinstance(node, (ast.Name, ast.Attribute)):
            return [ValueOrigin(self, node)]

        target = ast.unparse(node)
        values, is_always_assigned = self._find_reaching_assignments(target)
        if not is_always_assigned and isinstance(node, ast.Attribute):
            # Any other method may have set the attribute.
            values = _assigned_values(target, ast.walk(self.source.tree)) or [node]
        origins = [ValueOrigin(self, value, target) for value in values]
        if not is_always_assigned and isinstance(node, ast.Name):
            origins += self._argument_origins(target)
        return origins or [ValueOrigin(self, node)]

    def _find_reaching_assignments(self, target: str) -> tuple[list[ast.expr], bool]:
        """Find the expressions whose value `target` may hold here, within the current function.

        Return these expressions, and whether `target` is assigned on every path to this line. The
        search goes backward from this line, and outward through the blocks around it. It ends at
        the first assignment that cannot be bypassed.
        """
        values: list[ast.expr] = []
        child = self.statement
        for parent in self.source.ancestors(self.statement):
            for statement in reversed(_preceding_statements(parent, child)):
                assigned = _assigned_values(target, ast.walk(statement))
                values += assigned
                if assigned and isinstance(statement, (ast.Assign, ast.AnnAssign)):
                    return values, True
            if isinstance(parent, ast.FunctionDef):
                break
            # The header of the block may assign it, as in `if message := receive():`.
            assigned = _assigned_values(target, _walk_without_blocks(parent))
            if assigned:
                return values + assigned, True
            # An earlier iteration, or another part of the `try`, may have assigned it too.
            if isinstance(parent, (ast.For, ast.While, ast.Try)):
                values += _assigned_values(target, ast.walk(parent))
            child = parent
        if isinstance(self.statement, ast.While):  # its condition also runs after its body
            values += _assigned_values(target, ast.walk(self.statement))
        return values, False

    def _argument_origins(self, parameter: str) -> list[ValueOrigin]:
        """Return the origins of the argument that the caller has passed for a parameter."""
        argument = self.passed_argument(parameter)
        if argument is None:
            return []
        return argument.line.origins(argument.node)

    def passed_argument(self, parameter: str) -> ValueOrigin | None:
        """Return the expression that the caller has passed for a parameter, or None if in doubt."""
        call_site = self.call_site()
        if call_site is None or self.function is None:
            return None
        caller = call_site.line
        call = call_site.node
        if not isinstance(call, ast.Call):
            return None
        if any(isinstance(argument, ast.Starred) for argument in call.args):
            return None  # `*arguments` hides which position an argument has

        names = [declared.arg for declared in self.function.args.args]
        if isinstance(caller.evaluate(call.func), MethodType):
            names = names[1:]  # `self` is passed implicitly
        arguments = dict(zip(names, call.args, strict=False))
        arguments.update({keyword.arg: keyword.value for keyword in call.keywords if keyword.arg})
        if parameter not in arguments:
            return None
        return ValueOrigin(caller, arguments[parameter])

    def call_site(self) -> ValueOrigin | None:
        """Return the student's call of the function that this line is in, or None if in doubt."""
        if not self._callers or self.function is None:
            return None
        caller = FailingLine(self._callers)
        calls = [call for call in caller.nodes(ast.Call) if called_name(call) == self.function.name]
        return ValueOrigin(caller, calls[0]) if len(calls) == 1 else None


def _preceding_statements(parent: ast.AST, child: ast.AST) -> list[ast.AST]:
    """Return the statements before `child` in whichever block of `parent` contains it."""
    for field_name in _BLOCK_FIELDS:
        block: list[ast.AST] = getattr(parent, field_name, [])
        if child in block:
            return block[: block.index(child)]
    return []


def _walk_without_blocks(statement: ast.AST) -> Iterator[ast.AST]:
    """Yield a statement and the nodes in it, but only the header if it has nested blocks."""
    yield statement
    for field_name, field in ast.iter_fields(statement):
        if field_name in _BLOCK_FIELDS:
            continue
        children = field if isinstance(field, list) else [field]
        for child in children:
            if isinstance(child, ast.AST):
                yield from ast.walk(child)


def _assigned_values(target: str, nodes: Iterator[ast.AST]) -> list[ast.expr]:
    """Return the expressions that `nodes` assign to `target`, a variable or an attribute.

    If the target gets only a part of a value, as in a `for` loop or in ``a, b = pair``, there is no
    expression for that part. The node of the target itself is then returned instead. Updates such
    as ``+=`` are left out.
    """
    # `ast.walk` yields an assignment before its targets, so this is filled in time.
    value_by_target: dict[ast.AST, ast.expr | None] = {}
    values = []
    for node in nodes:
        if isinstance(node, ast.Assign):
            value_by_target.update(dict.fromkeys(node.targets, node.value))
        elif isinstance(node, (ast.AnnAssign, ast.NamedExpr)):
            value_by_target[node.target] = node.value
        elif isinstance(node, ast.AugAssign):
            value_by_target[node.target] = None  # None marks a target that is left out
        elif isinstance(node, (ast.Name, ast.Attribute)) and isinstance(node.ctx, ast.Store):
            value = value_by_target.get(node, node)
            if value is not None and ast.unparse(node) == target:
                values.append(value)
    return values
