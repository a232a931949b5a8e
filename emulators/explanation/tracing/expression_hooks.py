"""Rewrites the expressions of a traced program, so that hooks report what they read and write.

`instrumentation` builds on this to rewrite statements and whole files.
"""

from __future__ import annotations

import ast
from collections.abc import Sequence
from itertools import count
from typing import Any

from emulators.explanation.tracing.statements import (
    MUTATING_FUNCTIONS,
    MUTATORS,
    SourceFunction,
    Statement,
    StatementKind,
)
from emulators.explanation.tracing.syntax_nodes import (
    LOAD,
    STORE,
    constant_node,
    copy_node,
    line_range,
    name_node,
    names_bound_by,
    new_node,
)
from emulators.inspection.attributes import mangle_private_name
from emulators.inspection.frames import hook_variable
from emulators.inspection.syntax_trees import called_name

TRACER = "__tracer__"
"""The built-in name under which instrumented code finds the tracer."""
_COMPREHENSIONS = (ast.ListComp, ast.SetComp, ast.DictComp, ast.GeneratorExp)
_WITH_KEY = {"get": "item", "setdefault": "put_item", "pop": "put_item"}


def _is_logical(node: ast.expr) -> bool:
    return isinstance(node, ast.BoolOp) or isinstance(getattr(node, "op", None), ast.Not)


def _accesses_item(node: ast.AST) -> bool:
    """Return whether a node is ``collection[key]`` or ``collection.get(key)``."""
    if isinstance(node, ast.Subscript):
        key = node.slice
    elif isinstance(node, ast.Call) and getattr(node.func, "attr", "") == "get" and node.args:
        key = node.args[0]
    else:
        return False
    return not any(isinstance(part, (ast.Slice, ast.Starred)) for part in ast.walk(key))


class ExpressionRewriter:
    """Adds hooks to expressions, and keeps the tables of functions and statements that they name.

    Expressions add to those tables too: a lambda is a function, and each condition of a
    comprehension is a statement.
    """

    def __init__(
        self, file: str, source: Sequence[str], tree: ast.Module, counts_ticks: bool
    ) -> None:
        self._counts_ticks = counts_ticks
        self._function = SourceFunction("the file", file, source, tree, [])
        self.functions = [self._function]
        self._statement = Statement(StatementKind.PLAIN, self._function, (), range(0))
        self._depth, self._class = 0, ""
        self._numbers = count()
        self._loops: dict[SourceFunction, range | None] = {}

    # -- hooks

    def _hook(self, name: str, at: ast.AST, *arguments: object, owner: str = "") -> ast.expr:
        given = [
            part if isinstance(part, ast.expr) else constant_node(part, at) for part in arguments
        ]
        return new_node(ast.Call, at, func=self._member(name, at, owner), args=given, keywords=[])

    def _member(self, name: str, at: ast.AST, owner: str = "") -> ast.expr:
        return new_node(
            ast.Attribute, at, value=name_node(owner or self._call, at), attr=name, ctx=LOAD
        )

    @property
    def _call(self) -> str:
        """The variable that has the `Call` of the function at hand."""
        if self._depth == 0:
            return f"__call of {self._function.file}__"
        return hook_variable(self._depth)

    def _is_traced(self, at: ast.AST, statement: int | None) -> ast.expr:
        """Return the test of whether the tracer is awake, which also provides the `Call`.

        A function that was entered while the tracer slept gets its `Call` here. `statement` is the
        number of the one that begins with this test, if any.
        """
        call = name_node(self._call, at)
        if not self._function.is_body:  # in the body of a class, this would assign an attribute
            number = self.functions.index(self._function)
            entered = self._hook("enter", at, self._function.file, number, None, owner=TRACER)
            target = name_node(self._call, at, STORE)
            late = new_node(ast.NamedExpr, at, target=target, value=entered)
            call = new_node(ast.BoolOp, at, op=ast.Or(), values=[call, late])
        if self._counts_ticks and statement is not None:
            is_awake = self._hook("begin", at, (self._function.file, statement), owner=TRACER)
        else:
            is_awake = self._is_awake(at)
        return new_node(ast.BoolOp, at, op=ast.And(), values=[is_awake, call])

    def _untraced(self, node: Any) -> Any:
        """Return the form of some code that runs while the tracer sleeps.

        That is the code as it was written, except that the survey of a long run wants to know the
        keys of the items that it reads and writes.
        """
        if not self._counts_ticks:
            return node
        if isinstance(node, list):
            return [self._untraced(part) for part in node]
        if not isinstance(node, ast.AST) or not any(map(_accesses_item, ast.walk(node))):
            return node
        fields = {
            name: self._untraced(value)
            for name, value in ast.iter_fields(node)
            if name != "annotation"
        }
        copied: Any = copy_node(node, **fields)
        if isinstance(node, ast.Subscript) and _accesses_item(node):
            is_write = not isinstance(node.ctx, ast.Load)
            copied.slice = self._noted_key(node.value, copied.slice, is_write)
        elif _accesses_item(node):
            copied.args[0] = self._noted_key(copied.func.value, copied.args[0], is_write=False)
        return copied

    def _noted_key(self, collection: ast.expr, key: ast.expr, is_write: bool) -> ast.expr:
        name = getattr(collection, "attr", None) or getattr(collection, "id", "")
        return self._hook("note_key", key, next(self._numbers), name, is_write, key, owner=TRACER)

    def _is_awake(self, at: ast.AST) -> ast.expr:
        return self._member("is_awake", at, TRACER)

    def _if_awake(self, hooked: ast.expr, original: ast.expr) -> ast.expr:
        """Return an expression that runs without its hooks while the tracer sleeps."""
        test = self._is_awake(original)
        return new_node(ast.IfExp, original, test=test, body=hooked, orelse=original)

    def _begin(
        self,
        kind: StatementKind,
        nodes: Sequence[ast.AST],
        lines: range,
        controls: tuple[Statement, ...],
    ) -> int:
        """Add a statement, whose expressions are rewritten next; return its number."""
        self._statement = Statement(kind, self._function, nodes, lines, controls)
        self._statement.loop = self._loops.get(self._function)
        self._function.statements.append(self._statement)
        return len(self._function.statements) - 1

    def _values_of(self, names: Sequence[str], at: ast.AST) -> ast.expr:
        self._statement.bound_names = tuple(names)
        return new_node(ast.Tuple, at, elts=[name_node(name, at) for name in names], ctx=LOAD)

    # -- scopes

    def _scope(self, name: str, node: ast.AST, within: SourceFunction | None = None) -> int:
        """Begin a function or a class; return its number."""
        outer, given = self._function, getattr(node, "args", None)
        listed = (
            (*given.posonlyargs, *given.args, given.vararg, *given.kwonlyargs, given.kwarg)
            if given
            else ()
        )
        parameters = tuple(parameter.arg for parameter in listed if parameter)
        self._function = SourceFunction(
            name, outer.file, outer.source, node, outer.statements, parameters, within, self._class
        )
        self.functions.append(self._function)
        return len(self.functions) - 1

    def _lambda(self, node: ast.Lambda) -> ast.expr:
        if any(isinstance(part, (ast.Yield, ast.YieldFrom)) for part in ast.walk(node)):
            return node
        outer, outer_call = (self._function, self._statement), name_node(self._call, node)
        number = self._scope("lambda", node, self._function)
        self._depth += 1
        start = self._hook(
            "at", node, self._begin(StatementKind.RETURN, [node.body], line_range(node.body), ())
        )
        result = new_node(ast.BoolOp, node, op=ast.Or(), values=[start, self._noted(node.body)])
        # The body moves into an inner lambda. That needs the same parameters in the same order,
        # or `locals`, `eval`, `super` and `:=` would not find them.
        parameters = [
            new_node(ast.arg, node, arg=name, annotation=None, type_comment=None)
            for name in (*self._function.parameters, self._call)
        ]
        signature = ast.arguments([], parameters, None, [], [], None, [])
        body = new_node(ast.Lambda, node, args=signature, body=result)
        given = [name_node(name, node) for name in self._function.parameters]
        file = self._function.file
        (self._function, self._statement), self._depth = outer, self._depth - 1
        applied = self._hook("apply", node, body, file, number, outer_call, *given, owner=TRACER)
        return copy_node(node, body=self._if_awake(applied, node.body))

    # -- expressions

    def _field(self, value: Any) -> Any:
        if isinstance(value, list):
            return [self._field(part) for part in value]
        if isinstance(value, ast.expr):
            return self._expression(value)
        return (
            copy_node(value, value=self._expression(value.value))
            if isinstance(value, ast.keyword)
            else value
        )

    def _expression(self, node: ast.expr) -> ast.expr:
        """Return an expression with hooks; the value of a variable or a part of one is noted."""
        if isinstance(node, (ast.Name, ast.Attribute, ast.Subscript)) and isinstance(
            node.ctx, ast.Load
        ):
            return self._noted(node)
        return self._noted(node) if isinstance(node, ast.Compare) else self._inside(node)

    def _noted(self, node: ast.expr) -> ast.expr:
        """Return an expression whose value is noted as a part of its statement."""
        if isinstance(node, (ast.Constant, ast.Starred)):
            return self._inside(node)
        statement, inside = self._statement, self._inside(node)
        number = next(self._numbers)
        statement.parts[number] = node
        return self._hook("value", node, number, inside)

    def _condition(self, test: ast.expr, start: ast.expr, hook: str) -> ast.expr:
        truth = new_node(
            ast.IfExp,
            test,
            test=self._atoms(test),
            body=constant_node(True, test),
            orelse=constant_node(False, test),
        )
        return new_node(
            ast.BoolOp, test, op=ast.Or(), values=[start, self._hook(hook, test, truth)]
        )

    def _atoms(self, test: ast.expr) -> ast.expr:
        """Return a condition in which the value of each operand of and, or and not is noted."""
        return self._inside(test) if _is_logical(test) else self._noted(test)

    def _with_operands(self, node: Any) -> ast.expr:
        """Return a comparison or a logical operation whose operands are noted."""
        if isinstance(node, ast.Compare):
            left = self._noted(node.left)
            return copy_node(node, left=left, comparators=[*map(self._noted, node.comparators)])
        if isinstance(node, ast.BoolOp):
            return copy_node(node, values=[*map(self._atoms, node.values)])
        copied: ast.expr = copy_node(node, operand=self._atoms(node.operand))
        return copied

    def _inside(self, node: ast.expr) -> ast.expr:
        """Return an expression with hooks in its parts."""
        if isinstance(node, (ast.Name, ast.Constant)):
            return node
        if isinstance(node, ast.Attribute):
            return self._attribute(node)
        if isinstance(node, ast.Subscript):
            return self._subscript(node)
        if isinstance(node, ast.Call):
            return self._call_with_hooks(node)
        if isinstance(node, ast.Compare) or _is_logical(node):
            return self._with_operands(node)
        if isinstance(node, ast.Lambda):
            return self._lambda(node)
        if isinstance(node, _COMPREHENSIONS):
            return self._comprehension(node)
        if isinstance(node, ast.NamedExpr):
            return self._hook(
                "named", node, node.target.id, copy_node(node, value=self._expression(node.value))
            )
        return copy_node(
            node, **{name: self._field(getattr(node, name, None)) for name in node._fields}
        )

    def _access(self, hook: str, node: ast.expr, owner: ast.expr, key: object) -> ast.expr:
        """Return the hook for a part of an `owner`; that of a write also says which one it is."""
        inside = self._inside(owner)
        key = self._expression(key) if isinstance(key, ast.expr) else key
        if hook in ("get", "item"):
            return self._hook(hook, node, inside, key)
        number = next(self._numbers)
        self._statement.parts[number] = owner
        return self._hook(hook, node, inside, key, number)

    def _attribute(self, node: ast.Attribute) -> ast.expr:
        hook = "get" if isinstance(node.ctx, ast.Load) else "put"
        return copy_node(
            node,
            value=self._access(hook, node, node.value, mangle_private_name(node.attr, self._class)),
        )

    def _subscript(self, node: ast.Subscript) -> ast.expr:
        hook = "item" if isinstance(node.ctx, ast.Load) else "put_item"
        if any(isinstance(part, (ast.Slice, ast.Starred)) for part in ast.walk(node.slice)):
            whole = self._access(hook, node, node.value, None)
            return copy_node(node, value=whole, slice=self._inside(node.slice))
        owner = self._access(hook, node, node.value, node.slice)
        return copy_node(node, value=owner, slice=self._member("key", node))

    def _call_with_hooks(self, node: ast.Call) -> ast.expr:
        function, name = node.func, called_name(node)
        first = next((part for part in node.args[:1] if not isinstance(part, ast.Starred)), None)
        given: list[ast.expr] = []
        if not isinstance(function, ast.Attribute):
            function = self._inside(function)
        elif name in _WITH_KEY and first:
            function = copy_node(
                function, value=self._access(_WITH_KEY[name], node, function.value, first)
            )
            given.append(self._member("key", node))
        elif called_name(function.value) != "super":
            hook = "update_item" if name in MUTATORS else "item"
            function = copy_node(function, value=self._access(hook, node, function.value, None))
        if name in MUTATING_FUNCTIONS and first:
            given.append(self._access("update_item", node, first, None))
        arguments = [*given, *self._field(node.args[len(given) :])]
        return copy_node(node, func=function, args=arguments, keywords=self._field(node.keywords))

    def _comprehension(self, node: Any) -> ast.expr:
        """Return a comprehension in which each condition is a statement of its own."""
        whole, generators = self._statement, []
        whole.repeats = True
        names: list[str] = []
        for generator in node.generators:
            items, tests = self._expression(generator.iter), []
            names += names_bound_by(generator.target)
            for test in generator.ifs:
                number = self._begin(StatementKind.FILTER, [test], line_range(test), ())
                start = self._hook("filter", test, number, self._values_of(names, test))
                self._statement.repeats = True
                tests.append(self._if_awake(self._condition(test, start, "filtered"), test))
                self._statement = whole
            generators.append(copy_node(generator, iter=items, ifs=tests))
        elements = {
            name: self._element(getattr(node, name))
            for name in node._fields
            if name != "generators"
        }
        copied: ast.expr = copy_node(node, generators=generators, **elements)
        return copied

    def _element(self, node: ast.expr | None) -> ast.expr | None:
        """Return the element of a comprehension, during which the tracer may fall asleep."""
        if node is None:  # since Python 3.15, a dictionary can unpack others
            return None
        if isinstance(node, ast.Starred):
            return copy_node(node, value=self._element(node.value))
        return self._if_awake(self._expression(node), node)
