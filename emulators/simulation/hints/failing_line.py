"""The line in which a student's code has failed: its expressions, their values and their origins.

Values are looked up in the frames of the exception. Nothing of the student's code is executed.
"""

from __future__ import annotations

import ast
import linecache
from collections.abc import Iterator
from functools import lru_cache
from inspect import getattr_static
from traceback import walk_tb
from types import FrameType, FunctionType, MemberDescriptorType, MethodType, ModuleType
from typing import NamedTuple, TypeVar

from emulators.base.errors import is_framework_file, is_library_file
from emulators.Medium import Medium

UNKNOWN = object()
"""Stands for a value that cannot be looked up."""
_Node = TypeVar("_Node", bound=ast.AST)
_BLOCKS = ("body", "orelse", "finalbody", "handlers", "cases")
_MOST_CALLERS = 6


class Source:
    """The syntax tree of a file, in which each node knows the one around it."""

    def __init__(self, text: str) -> None:
        try:
            self.tree = ast.parse(text)
        except (SyntaxError, ValueError):
            self.tree = ast.parse("")
        self._parents = {
            child: node for node in ast.walk(self.tree) for child in ast.iter_child_nodes(node)
        }

    def around(self, node: ast.AST) -> Iterator[ast.AST]:
        """Return the nodes that contain a node, the innermost first."""
        while node in self._parents:
            node = self._parents[node]
            yield node

    def function_of(self, node: ast.AST) -> ast.FunctionDef | None:
        """Return the innermost function that contains a node."""
        return next((up for up in self.around(node) if isinstance(up, ast.FunctionDef)), None)


def source_of(file: str) -> Source:
    """Return the source of a file; an empty one if it cannot be read."""
    linecache.checkcache(file)
    return parsed("".join(linecache.getlines(file)))


parsed = lru_cache(maxsize=8)(Source)
"""Returns the source that has this text."""


def all_of(kind: type[_Node], *roots: ast.AST | None) -> list[_Node]:
    """Return the nodes of a kind in some syntax trees."""
    return [node for root in roots if root for node in _nodes_in(root) if isinstance(node, kind)]


@lru_cache(maxsize=64)  # a failing run is repeated many times to make it short
def _nodes_in(root: ast.AST) -> list[ast.AST]:
    return list(ast.walk(root))


def definition_of(function: object) -> ast.FunctionDef | None:
    """Return the syntax tree of a function or method of the student, or None for anything else."""
    function = function.__func__ if isinstance(function, MethodType) else function
    if not isinstance(function, FunctionType) or not is_students(function.__code__.co_filename):
        return None
    code = function.__code__
    return _definitions(source_of(code.co_filename).tree).get(code.co_firstlineno)


@lru_cache(maxsize=8)
def _definitions(tree: ast.AST | None) -> dict[int, ast.FunctionDef]:
    """Return the functions of a file by their first lines."""
    return {
        min([node.lineno, *(part.lineno for part in node.decorator_list)]): node
        for node in reversed(all_of(ast.FunctionDef, tree))
    }


def methods_of(kind: type) -> list[ast.FunctionDef]:
    """Return the syntax trees of the methods that the student's files give a class."""
    found = (definition_of(value) for base in kind.__mro__ for value in vars(base).values())
    return [method for method in found if method is not None]


def is_students(file: str) -> bool:
    """Return whether a source file belongs to the program that runs."""
    return not is_framework_file(file) and not is_library_file(file)


def attribute_of(owner: object, name: str) -> object:
    """Return an attribute of an object; `UNKNOWN` if it is missing or has to be computed."""
    value = UNKNOWN if owner is UNKNOWN else getattr_static(owner, name, UNKNOWN)
    if isinstance(owner, (type, ModuleType)) or value is not getattr_static(type(owner), name, ()):
        return value
    if isinstance(value, MemberDescriptorType):
        return getattr(owner, name, UNKNOWN)
    if isinstance(value, FunctionType):
        return MethodType(value, owner)
    return UNKNOWN if hasattr(type(value), "__get__") else value


def has(owner: object, name: str) -> bool:
    """Return whether an object has an attribute, without computing it."""
    return getattr_static(owner, name, UNKNOWN) is not UNKNOWN


def called_name(node: ast.AST) -> str:
    """Return the name of the function or method that a call calls; "" for any other node."""
    called = node.func if isinstance(node, ast.Call) else None
    return str(getattr(called, "attr", getattr(called, "id", "")))


class Origin(NamedTuple):
    """An expression that a value may have come from; `target` is what it was assigned to."""

    line: FailingLine
    node: ast.expr
    target: str = ""


class FailingLine:
    """A statement that was being executed, given the frames that led there with their lines."""

    def __init__(self, frames: list[tuple[FrameType, int]]) -> None:
        self.frame, self.number = frames[-1]
        self._scopes = [self.frame.f_locals]
        while len(frames) > 1 and frames[-1][0].f_code.co_name.endswith(("comp>", "expr>")):
            frames = frames[:-1]
            self._scopes.append(frames[-1][0].f_locals)
        self._scopes += [self.frame.f_globals, self.frame.f_builtins]
        self._callers = frames[:-1]
        self.source = source_of(self.frame.f_code.co_filename)
        statements = [
            node
            for node in all_of(ast.stmt, self.source.tree)
            if node.lineno <= self.number <= (node.end_lineno or 0)
        ]
        self.statement: ast.AST = statements[-1] if statements else ast.Pass()
        self._beside = [node for node in statements[:-1] if node.lineno == self.number]
        self.function = self.source.function_of(self.statement)

    @classmethod
    def of(cls, error: BaseException) -> FailingLine | None:
        """Return the last line of the student's code that an exception has passed through."""
        lines = walk_tb(error.__traceback__)
        frames = [line for line in lines if is_students(line[0].f_code.co_filename)]
        return cls(frames[-_MOST_CALLERS:]) if frames else None

    @property
    def names(self) -> list[str]:
        """The names that the line can use."""
        return [name for scope in self._scopes for name in scope]

    def nodes(self, kind: type[_Node]) -> list[_Node]:
        """Return the nodes of a kind in the statements of the line, without their blocks."""
        parts = (_own_nodes(statement) for statement in (*self._beside, self.statement))
        return [node for nodes in parts for node in nodes if isinstance(node, kind)]

    @property
    def iterated(self) -> list[ast.expr]:
        """The expressions that the loops of the statement go through."""
        loops = [node.iter for node in self.nodes(ast.For)]
        return loops + [node.iter for node in self.nodes(ast.comprehension)]

    def variable(self, name: str) -> object:
        """Return the value of a variable, or `UNKNOWN`."""
        return next((scope[name] for scope in self._scopes if name in scope), UNKNOWN)

    def value(self, node: ast.AST) -> object:
        """Return the value that an expression has now, or `UNKNOWN`."""
        match node:
            case ast.Constant(value):
                return value
            case ast.Name(name) | ast.NamedExpr(ast.Name(name)):
                return self.variable(name)
            case ast.Attribute(owner, name):
                return attribute_of(self.value(owner), name)
            case ast.Call(called, []) if isinstance(medium := self.value(called), Medium):
                return medium  # the older syntax
            case ast.Subscript(owner, index):
                return _item(self.value(owner), self.value(index))
        return UNKNOWN

    def method_of_medium(self, node: ast.AST) -> str:
        """Return the name of the medium's method that a node calls, or an empty text."""
        match node:
            case ast.Call(ast.Attribute(owner, name)) if isinstance(self.value(owner), Medium):
                return name
        return ""

    # -- where a value comes from

    def origins(self, node: ast.expr) -> list[Origin]:
        """Return all expressions from which the value of one in this line may have come.

        A variable is followed to its assignments, and a parameter to the line that has passed it.
        """
        if isinstance(node, ast.NamedExpr):
            return [Origin(self, node.value)]
        if not isinstance(node, (ast.Name, ast.Attribute)):
            return [Origin(self, node)]
        target = ast.unparse(node)
        values, is_certain = self._assigned_before(target)
        if not is_certain and isinstance(node, ast.Attribute):
            values = _assigned(target, ast.walk(self.source.tree)) or [node]
        found = [Origin(self, value, target) for value in values]
        if not is_certain and isinstance(node, ast.Name):
            found += self._passed(target) or [Origin(self, node)] * (not found)
        return found

    def _assigned_before(self, target: str) -> tuple[list[ast.expr], bool]:
        """Return the values that this function may have assigned last, and whether it has."""
        values: list[ast.expr] = []
        inner = self.statement
        for outer in self.source.around(inner):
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

    def _passed(self, parameter: str) -> list[Origin]:
        """Return the origins of the argument that the caller has passed for a parameter."""
        passed = self.argument(parameter)
        return [] if passed is None else passed.line.origins(passed.node)

    def argument(self, parameter: str) -> Origin | None:
        """Return the expression that the caller has passed for a parameter, if that is certain."""
        call = self.call()
        if call is None or self.function is None or not isinstance(call.node, ast.Call):
            return None
        names = [argument.arg for argument in self.function.args.args]
        is_bound = isinstance(call.line.value(call.node.func), MethodType)
        passed = dict(zip(names[is_bound:], call.node.args, strict=False))
        passed |= {keyword.arg: keyword.value for keyword in call.node.keywords if keyword.arg}
        is_plain = not any(isinstance(argument, ast.Starred) for argument in call.node.args)
        return Origin(call.line, passed[parameter]) if is_plain and parameter in passed else None

    def call(self) -> Origin | None:
        """Return the call in the student's code that has led to this function, if it is certain."""
        if not self._callers or self.function is None:
            return None
        caller = FailingLine(self._callers)
        calls = [node for node in caller.nodes(ast.Call) if called_name(node) == self.function.name]
        return Origin(caller, calls[0]) if len(calls) == 1 else None


def _own_nodes(statement: ast.AST) -> Iterator[ast.AST]:
    yield statement
    for name, field in ast.iter_fields(statement):
        for part in field if isinstance(field, list) else [field]:
            if name not in _BLOCKS and isinstance(part, ast.AST):
                yield from ast.walk(part)


def _item(owner: object, index: object) -> object:
    if type(owner) is dict and type(index) in (int, str):
        return owner.get(index, UNKNOWN)
    if type(owner) is list and type(index) is int and -len(owner) <= index < len(owner):
        return owner[index]
    return UNKNOWN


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
