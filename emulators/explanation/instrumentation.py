"""Instrumentation: compiles a file so that it tells a `Call` of each statement, read and write.

A hook returns the value that it is given, and the operation itself stays in the program's frame.
So every expression is evaluated once and in the same order, and lines keep their numbers.
"""

from __future__ import annotations

import ast
import warnings
from collections.abc import Sequence
from functools import lru_cache
from itertools import count, takewhile
from types import CodeType
from typing import Any, NamedTuple, TypeVar

from emulators.explanation.scope_functions import hook_variable
from emulators.explanation.statements import (
    MUTATING_FUNCTIONS,
    MUTATORS,
    Function,
    Kind,
    Statement,
    jumps_in,
    names_in,
)
from emulators.inspection.attributes import mangle_private_name
from emulators.inspection.source import cached_syntax_tree, decode_source_leniently
from emulators.inspection.syntax_trees import called_name
from emulators.stand_ins.catch_all import compile_tree

TRACER = "__tracer__"
"""The built-in name under which instrumented code finds the tracer."""
_Node = TypeVar("_Node", bound=ast.AST)
_LOAD, _STORE = ast.Load(), ast.Store()
_FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef)
_COMPREHENSIONS = (ast.ListComp, ast.SetComp, ast.DictComp, ast.GeneratorExp)
_SIMPLE = (ast.Assign, ast.AugAssign, ast.AnnAssign, ast.Expr, ast.Return, ast.Delete)
_OTHER_SIMPLE = (ast.Raise, ast.Assert, ast.Pass, ast.Break, ast.Continue)
_WITH_KEY = {"get": "item", "setdefault": "put_item", "pop": "put_item"}


class InstrumentedFile(NamedTuple):
    """A file with hooks: its code, and its functions by their numbers."""

    code: CodeType
    functions: list[Function]


@lru_cache(maxsize=8)
def instrumented(source: bytes, file: str, tree: ast.Module | None = None) -> InstrumentedFile:
    """Return a file with hooks; a `tree` takes the place of its own. Raises SyntaxError."""
    tree = tree or cached_syntax_tree(source)
    rewriter = _Rewriter(file, decode_source_leniently(source).split("\n"), tree)
    with warnings.catch_warnings():  # the first run has shown them
        warnings.simplefilter("ignore")
        return InstrumentedFile(
            compile_tree(rewriter.module(tree), source, file), rewriter.functions
        )


def _like(node: _Node, /, **changes: Any) -> _Node:
    """Return a copy of a node with some other fields."""
    copied = type(node).__new__(type(node))
    vars(copied).update(vars(node), **changes)
    return copied


def _new(kind: type[_Node], at: Any, /, **fields: Any) -> _Node:
    """Return a new node on the first line of another one."""
    node, line = kind.__new__(kind), at.lineno
    vars(node).update(fields, lineno=line, end_lineno=line, col_offset=0, end_col_offset=0)
    return node


def _constant(value: object, at: ast.AST) -> ast.expr:
    return _new(ast.Constant, at, value=value, kind=None)


def _name(name: str, at: ast.AST, context: ast.expr_context = _LOAD) -> ast.expr:
    return _new(ast.Name, at, id=name, ctx=context)


def _lines(first: Any, last: Any = None) -> range:
    return range(first.lineno, (last or first).end_lineno + 1)


def _is_docstring(node: ast.stmt) -> bool:
    return isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant)


def _is_logical(node: ast.expr) -> bool:
    return isinstance(node, ast.BoolOp) or isinstance(getattr(node, "op", None), ast.Not)


def _must_be_first(node: ast.stmt) -> bool:
    return _is_docstring(node) or getattr(node, "module", "") == "__future__"


class _Rewriter:
    """Makes the tree of a file with hooks, and its tables. The original tree stays as it is."""

    def __init__(self, file: str, source: Sequence[str], tree: ast.Module) -> None:
        self._function = Function("the file", file, source, tree, [])
        self.functions = [self._function]
        self._statement = Statement(Kind.PLAIN, self._function, (), range(0))
        self._depth, self._class = 0, ""
        self._numbers = count()
        self._loops: dict[Function, range | None] = {}

    # -- hooks

    def _hook(self, name: str, at: ast.AST, *arguments: object, owner: str = "") -> ast.expr:
        given = [part if isinstance(part, ast.expr) else _constant(part, at) for part in arguments]
        return _new(ast.Call, at, func=self._member(name, at, owner), args=given, keywords=[])

    def _member(self, name: str, at: ast.AST, owner: str = "") -> ast.expr:
        return _new(ast.Attribute, at, value=_name(owner or self._call, at), attr=name, ctx=_LOAD)

    def _do(self, name: str, at: ast.AST, *arguments: object) -> ast.stmt:
        return _new(ast.Expr, at, value=self._hook(name, at, *arguments))

    @property
    def _call(self) -> str:
        """The variable that has the `Call` of the function at hand."""
        if self._depth == 0:
            return f"__call of {self._function.file}__"
        return hook_variable(self._depth)

    def _begin(
        self, kind: Kind, nodes: Sequence[ast.AST], lines: range, controls: tuple[Statement, ...]
    ) -> int:
        """Add a statement, whose expressions are rewritten next; return its number."""
        self._statement = Statement(kind, self._function, nodes, lines, controls)
        self._statement.loop = self._loops.get(self._function)
        self._function.statements.append(self._statement)
        return len(self._function.statements) - 1

    def _values_of(self, names: Sequence[str], at: ast.AST) -> ast.expr:
        self._statement.binds = tuple(names)
        return _new(ast.Tuple, at, elts=[_name(name, at) for name in names], ctx=_LOAD)

    # -- scopes

    def module(self, tree: ast.Module) -> ast.Module:
        """Return the whole file with hooks."""
        head = [*takewhile(_must_be_first, tree.body)]
        code = tree.body[len(head) :]
        if not code:
            return _like(tree)
        entered = self._entered(code[0], 0, _constant(None, code[0]), ())
        body = [entered, *self._block(code, (), []), self._do("leave", code[-1])]
        return _like(tree, body=[*head, *body])

    def _entered(self, at: ast.AST, number: int, outer: ast.expr, names: Sequence[str]) -> ast.stmt:
        arguments = (_name(name, at) for name in names)
        call = self._hook("enter", at, self._function.file, number, outer, *arguments, owner=TRACER)
        target = _name(self._call, at, _STORE)
        if self._depth == 0:  # among the built-in names, `globals()` does not show it
            built_ins = _name("__builtins__", at)
            key = _constant(self._call, at)
            target = _new(ast.Subscript, at, value=built_ins, slice=key, ctx=_STORE)
        return _new(ast.Assign, at, targets=[target], value=call, type_comment=None)

    def _scope(self, name: str, node: ast.AST, within: Function | None = None) -> int:
        """Begin a function or a class; return its number."""
        outer, given = self._function, getattr(node, "args", None)
        listed = (
            (*given.posonlyargs, *given.args, given.vararg, *given.kwonlyargs, given.kwarg)
            if given
            else ()
        )
        parameters = tuple(parameter.arg for parameter in listed if parameter)
        self._function = Function(
            name, outer.file, outer.source, node, outer.statements, parameters, within, self._class
        )
        self.functions.append(self._function)
        return len(self.functions) - 1

    def _definition(self, node: ast.FunctionDef | ast.AsyncFunctionDef) -> ast.stmt:
        outer, outer_call = self._function, _name(self._call, node)
        number = self._scope(node.name, node)
        self._depth += 1
        first = int(_is_docstring(node.body[0]))
        entered = self._entered(node, number, outer_call, self._function.parameters)
        body = self._block(node.body[first:], (), []) or [_new(ast.Pass, node)]
        guarded = _new(
            ast.Try, node, body=body, handlers=[], orelse=[], finalbody=[self._do("leave", node)]
        )
        self._function, self._depth = outer, self._depth - 1
        return _like(node, body=[*node.body[:first], entered, guarded])

    def _class_body(self, node: ast.ClassDef) -> ast.stmt:
        outer = self._function, self._class
        self._class = node.name
        self._scope(f"class {node.name}", node)
        body = self._block(node.body, (), [])
        self._function, self._class = outer
        return _like(node, body=body)

    def _lambda(self, node: ast.Lambda) -> ast.expr:
        if any(isinstance(part, (ast.Yield, ast.YieldFrom)) for part in ast.walk(node)):
            return node
        outer, outer_call = (self._function, self._statement), _name(self._call, node)
        number = self._scope("lambda", node, self._function)
        self._depth += 1
        start = self._hook("at", node, self._begin(Kind.RETURN, [node.body], _lines(node.body), ()))
        result = _new(ast.BoolOp, node, op=ast.Or(), values=[start, self._noted(node.body)])
        # The body moves into an inner lambda. That needs the same parameters in the same order,
        # or `locals`, `eval`, `super` and `:=` would not find them.
        parameters = [
            _new(ast.arg, node, arg=name, annotation=None, type_comment=None)
            for name in (*self._function.parameters, self._call)
        ]
        signature = ast.arguments([], parameters, None, [], [], None, [])
        body = _new(ast.Lambda, node, args=signature, body=result)
        given = [_name(name, node) for name in self._function.parameters]
        file = self._function.file
        (self._function, self._statement), self._depth = outer, self._depth - 1
        return _like(
            node,
            body=self._hook("apply", node, body, file, number, outer_call, *given, owner=TRACER),
        )

    # -- statements

    def _block(
        self, code: Sequence[ast.stmt], controls: tuple[Statement, ...], later: list[ast.stmt]
    ) -> list[ast.stmt]:
        """Return some statements with hooks. A jump out of them would skip the `later` ones."""
        block: list[ast.stmt] = []
        statements = self._function.statements
        for place, node in enumerate(code, start=1):
            first = len(statements)
            around = self._loops.get(self._function)
            if isinstance(node, (ast.For, ast.AsyncFor, ast.While)):
                self._loops[self._function] = _lines(node)
            block += self._with_hooks(node, controls, [*code[place:], *later])
            self._loops[self._function] = around
            own = (inner for inner in statements[first:] if inner.function is self._function)
            guards = [inner for inner in own if any(map(jumps_in, inner.branches.values()))]
            if guards and jumps_in([node]):
                controls = tuple(guards)
        return block

    def _with_hooks(
        self, node: ast.stmt, controls: tuple[Statement, ...], later: list[ast.stmt]
    ) -> list[ast.stmt]:
        if isinstance(node, _FUNCTIONS):
            return [self._definition(node)]
        if isinstance(node, ast.ClassDef):
            return [self._class_body(node)]
        if isinstance(node, (ast.If, ast.While)):
            return [self._conditional(node, controls, later)]
        if isinstance(node, (ast.For, ast.AsyncFor)):
            return self._loop(node, controls, later)
        if isinstance(node, (ast.With, ast.AsyncWith)):
            return self._with(node, controls, later)
        if isinstance(node, ast.Match):
            return self._match(node, controls, later)
        if hasattr(node, "handlers"):
            return [self._try(node, controls, later)]
        is_declaration = isinstance(node, ast.AnnAssign) and node.value is None
        if (
            is_declaration
            or _is_docstring(node)
            or not isinstance(node, (*_SIMPLE, *_OTHER_SIMPLE))
        ):
            return [node]
        return self._simple(node, controls)

    def _simple(self, node: Any, controls: tuple[Statement, ...]) -> list[ast.stmt]:
        value = getattr(node, "value", None)
        returns = isinstance(node, ast.Return) or isinstance(value, (ast.Yield, ast.YieldFrom))
        nodes: list[Any] = [node.target, value] if isinstance(node, ast.AnnAssign) else [node]
        start = self._do(
            "at",
            node,
            self._begin(Kind.RETURN if returns else Kind.PLAIN, nodes, _lines(node), controls),
        )
        fields = {
            name: self._field(getattr(node, name))
            for name in node._fields
            if name not in ("annotation", "value")
        }
        if value is not None:
            fields["value"] = (
                self._noted(value) if isinstance(node, ast.Return) else self._expression(value)
            )
        if isinstance(node, ast.AugAssign):
            fields["target"] = self._target(fields["target"])
        targets = getattr(node, "targets", None) or [getattr(node, "target", None)]
        names = [name for target in targets for name in _bound_by(target)]
        bound = [self._do("bound", node, self._values_of(names, node))] if names else []
        return [start, _like(node, **fields), *bound]

    def _target(self, target: Any) -> Any:
        """Let the target of an augmented assignment, which has its hook, count as read too."""
        if isinstance(target, (ast.Attribute, ast.Subscript)):
            hook: Any = target.value
            hook.func.attr = hook.func.attr.replace("put", "update")
        return target

    def _condition(self, test: ast.expr, start: ast.expr, hook: str) -> ast.expr:
        truth = _new(
            ast.IfExp,
            test,
            test=self._atoms(test),
            body=_constant(True, test),
            orelse=_constant(False, test),
        )
        return _new(ast.BoolOp, test, op=ast.Or(), values=[start, self._hook(hook, test, truth)])

    def _conditional(
        self, node: ast.If | ast.While, controls: tuple[Statement, ...], later: list[ast.stmt]
    ) -> ast.stmt:
        number = self._begin(Kind.TEST, [node.test], _lines(node, node.test), controls)
        head, is_loop = self._statement, isinstance(node, ast.While)
        test = self._condition(node.test, self._hook("at", node, number), "decided")
        head.is_while = is_loop
        head.branches = {False: [*node.body], True: [*node.orelse]}
        if is_loop:
            head.branches[True] += later
        for outcome, taken in ((True, node.body), (False, node.orelse)):
            if not is_loop and jumps_in(taken):
                head.branches[outcome] += later
        body = self._block(node.body, (head,), later)
        return _like(node, test=test, body=body, orelse=self._block(node.orelse, (head,), later))

    def _loop(
        self, node: ast.For | ast.AsyncFor, controls: tuple[Statement, ...], later: list[ast.stmt]
    ) -> list[ast.stmt]:
        lines = _lines(node, node.iter)
        number = self._begin(Kind.LOOP, [node.iter], lines, controls)
        head, items = self._statement, self._expression(node.iter)
        head.branches = {False: node.body, True: node.body}
        item = self._begin(Kind.ITEM, [], lines, (head,))
        turn = self._do("turn", node, item, self._values_of(_bound_by(node.target), node))
        body = self._block(node.body, (self._statement,), later)
        orelse = self._block(node.orelse, (head,), later)
        return [
            self._do("loop", node, number),
            _like(node, iter=items, body=[turn, *body], orelse=orelse),
        ]

    def _with(
        self, node: ast.With | ast.AsyncWith, controls: tuple[Statement, ...], later: list[ast.stmt]
    ) -> list[ast.stmt]:
        number = self._begin(
            Kind.PLAIN, node.items, _lines(node, node.items[-1].context_expr), controls
        )
        self._statement.binds = names_in(node.items, ast.Store)
        items = [
            _like(item, context_expr=self._expression(item.context_expr)) for item in node.items
        ]
        body = self._block(node.body, controls, later)
        return [self._do("at", node, number), _like(node, items=items, body=body)]

    def _match(
        self, node: ast.Match, controls: tuple[Statement, ...], later: list[ast.stmt]
    ) -> list[ast.stmt]:
        number = self._begin(Kind.LOOP, [node.subject], _lines(node, node.subject), controls)
        head, subject, cases = self._statement, self._expression(node.subject), []
        bodies = [inner for case in node.cases for inner in case.body]
        head.branches = {False: bodies}
        for case in node.cases:
            pattern, guard, above = case.pattern, case.guard, (head,)
            if guard is not None:
                start = self._hook(
                    "at", guard, self._begin(Kind.TEST, [guard], _lines(guard), above)
                )
                self._statement.branches = {False: case.body}
                above, guard = (self._statement,), self._condition(guard, start, "decided")
            item = self._begin(Kind.ITEM, [pattern], _lines(pattern), above)
            captured = (getattr(part, "name", None) for part in ast.walk(pattern))
            turn = self._do(
                "turn", pattern, item, self._values_of([*filter(None, captured)], pattern)
            )
            body = self._block(case.body, (self._statement,), later)
            cases.append(_like(case, guard=guard, body=[turn, *body]))
        return [self._do("loop", node, number), _like(node, subject=subject, cases=cases)]

    def _try(self, node: Any, controls: tuple[Statement, ...], later: list[ast.stmt]) -> ast.stmt:
        statements, handlers = self._function.statements, []
        first = len(statements)
        body = self._block(node.body, controls, later)
        tried = tuple(inner for inner in statements[first:] if inner.function is self._function)
        for handler in node.handlers:
            line = range(handler.lineno, handler.lineno + 1)
            start = self._do("at", handler, self._begin(Kind.PLAIN, [], line, tried or controls))
            handling = self._block(handler.body, (self._statement,), later)
            handlers.append(_like(handler, body=[start, *handling]))
        rest = {
            name: self._block(getattr(node, name), controls, later)
            for name in ("orelse", "finalbody")
        }
        copied: ast.stmt = _like(node, body=body, handlers=handlers, **rest)
        return copied

    # -- expressions

    def _field(self, value: Any) -> Any:
        if isinstance(value, list):
            return [self._field(part) for part in value]
        if isinstance(value, ast.expr):
            return self._expression(value)
        return (
            _like(value, value=self._expression(value.value))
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

    def _atoms(self, test: ast.expr) -> ast.expr:
        """Return a condition in which the value of each operand of and, or and not is noted."""
        return self._inside(test) if _is_logical(test) else self._noted(test)

    def _with_operands(self, node: Any) -> ast.expr:
        """Return a comparison or a logical operation whose operands are noted."""
        if isinstance(node, ast.Compare):
            left = self._noted(node.left)
            return _like(node, left=left, comparators=[*map(self._noted, node.comparators)])
        if isinstance(node, ast.BoolOp):
            return _like(node, values=[*map(self._atoms, node.values)])
        copied: ast.expr = _like(node, operand=self._atoms(node.operand))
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
                "named", node, node.target.id, _like(node, value=self._expression(node.value))
            )
        return _like(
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
        return _like(
            node,
            value=self._access(hook, node, node.value, mangle_private_name(node.attr, self._class)),
        )

    def _subscript(self, node: ast.Subscript) -> ast.expr:
        hook = "item" if isinstance(node.ctx, ast.Load) else "put_item"
        if any(isinstance(part, (ast.Slice, ast.Starred)) for part in ast.walk(node.slice)):
            whole = self._access(hook, node, node.value, None)
            return _like(node, value=whole, slice=self._inside(node.slice))
        owner = self._access(hook, node, node.value, node.slice)
        return _like(node, value=owner, slice=self._member("key", node))

    def _call_with_hooks(self, node: ast.Call) -> ast.expr:
        function, name = node.func, called_name(node)
        first = next((part for part in node.args[:1] if not isinstance(part, ast.Starred)), None)
        given: list[ast.expr] = []
        if not isinstance(function, ast.Attribute):
            function = self._inside(function)
        elif name in _WITH_KEY and first:
            function = _like(
                function, value=self._access(_WITH_KEY[name], node, function.value, first)
            )
            given.append(self._member("key", node))
        elif called_name(function.value) != "super":
            hook = "update_item" if name in MUTATORS else "item"
            function = _like(function, value=self._access(hook, node, function.value, None))
        if name in MUTATING_FUNCTIONS and first:
            given.append(self._access("update_item", node, first, None))
        arguments = [*given, *self._field(node.args[len(given) :])]
        return _like(node, func=function, args=arguments, keywords=self._field(node.keywords))

    def _comprehension(self, node: Any) -> ast.expr:
        """Return a comprehension in which each condition is a statement of its own."""
        whole, generators = self._statement, []
        whole.repeats = True
        names: list[str] = []
        for generator in node.generators:
            items, tests = self._expression(generator.iter), []
            names += _bound_by(generator.target)
            for test in generator.ifs:
                number = self._begin(Kind.FILTER, [test], _lines(test), ())
                start = self._hook("filter", test, number, self._values_of(names, test))
                self._statement.repeats = True
                tests.append(self._condition(test, start, "filtered"))
                self._statement = whole
            generators.append(_like(generator, iter=items, ifs=tests))
        elements = {
            name: self._field(getattr(node, name)) for name in node._fields if name != "generators"
        }
        copied: ast.expr = _like(node, generators=generators, **elements)
        return copied


def _bound_by(target: ast.AST | None) -> list[str]:
    """Return the variables to which the target of an assignment gives a value."""
    if isinstance(target, ast.Name):
        return [target.id] if isinstance(target.ctx, ast.Store) else []
    if isinstance(target, ast.Starred):
        return _bound_by(target.value)
    return [name for part in getattr(target, "elts", ()) for name in _bound_by(part)]
