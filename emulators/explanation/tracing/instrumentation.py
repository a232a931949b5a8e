"""Compiles a file with hooks that report each statement, read and write to a `Call`.

A hook returns the value that it is given, and the operation itself stays in the program's frame.
So every expression is evaluated once and in the same order, and lines keep their numbers.

Each statement is compiled twice: with hooks, and as it was written. The second form runs while the
tracer sleeps, so the parts of a run that nobody looks at are nearly as fast as in a plain run.

This module rewrites functions, classes and statements. `expression_hooks` rewrites the expressions
inside them.
"""

from __future__ import annotations

import ast
import warnings
from collections.abc import Sequence
from contextlib import suppress
from functools import lru_cache
from itertools import takewhile
from pathlib import Path
from types import CodeType
from typing import Any, NamedTuple
from weakref import WeakKeyDictionary

from emulators.explanation.tracing.expression_hooks import TRACER, ExpressionRewriter
from emulators.explanation.tracing.statements import (
    SourceFunction,
    Statement,
    StatementKind,
    jumps_in,
    names_in,
)
from emulators.explanation.tracing.syntax_nodes import (
    STORE,
    constant_node,
    copy_node,
    line_range,
    name_node,
    names_bound_by,
    new_node,
)
from emulators.inspection.source import cached_syntax_tree, decode_source_leniently, read_source
from emulators.stand_ins.catch_all import compile_tree
from emulators.stand_ins.loader import compile_program_file

_FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef)
_SIMPLE = (ast.Assign, ast.AugAssign, ast.AnnAssign, ast.Expr, ast.Return, ast.Delete)
_OTHER_SIMPLE = (ast.Raise, ast.Assert, ast.Pass, ast.Break, ast.Continue)


class InstrumentedFile(NamedTuple):
    """A file with hooks: its code, and its functions by their numbers."""

    code: CodeType
    functions: list[SourceFunction]


@lru_cache(maxsize=8)
def instrumented(
    source: bytes, file: str, tree: ast.Module | None = None, counts_ticks: bool = False
) -> InstrumentedFile:
    """Return a file with hooks; a `tree` takes the place of its own. Raises SyntaxError.

    Code that `counts_ticks` reports each statement even while the tracer sleeps.
    """
    tree = tree or cached_syntax_tree(source)
    rewriter = _Rewriter(file, decode_source_leniently(source).split("\n"), tree, counts_ticks)
    with warnings.catch_warnings():  # the first run has shown them
        warnings.simplefilter("ignore")
        return InstrumentedFile(
            compile_tree(rewriter.module(tree), source, file), rewriter.functions
        )


_by_original: WeakKeyDictionary[CodeType, InstrumentedFile] = WeakKeyDictionary()


def instrumented_like(
    original: CodeType, path: Path, tree: ast.Module | None
) -> InstrumentedFile | None:
    """Return the file with hooks from which some code was compiled, or None if that is lost.

    The result is remembered, so the user can edit the file while they step through its run.
    """
    known = _by_original.get(original)
    if known is not None and known.code.co_filename == original.co_filename:
        return known
    with suppress(OSError, SyntaxError, ValueError):  # it has been deleted, or is being edited
        if compile_program_file(path, tree) == original:
            _by_original[original] = instrumented(read_source(path), str(path), tree, False)
            return _by_original[original]
    return None


def _is_docstring(node: ast.stmt) -> bool:
    return isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant)


def _must_be_first(node: ast.stmt) -> bool:
    return _is_docstring(node) or getattr(node, "module", "") == "__future__"


class _Rewriter(ExpressionRewriter):
    """Makes the tree of a file with hooks, and its tables. The original tree stays as it is."""

    def _do(self, name: str, at: ast.AST, *arguments: object) -> ast.stmt:
        return new_node(ast.Expr, at, value=self._hook(name, at, *arguments))

    def _if_traced(
        self,
        at: ast.AST,
        number: int | None,
        hooked: list[ast.stmt],
        original: Sequence[ast.stmt] = (),
    ) -> ast.stmt:
        """Return a statement that runs `hooked` if the tracer is awake, and else `original`.

        `number` is that of the statement which this begins, if any.
        """
        test = self._is_traced(at, number)
        return new_node(ast.If, at, test=test, body=hooked, orelse=self._untraced(list(original)))

    def _head(self, number: int, hooked: ast.expr, original: ast.expr) -> ast.expr:
        """Return the same choice for the expression at the head of a compound statement."""
        test = self._is_traced(original, number)
        return new_node(
            ast.IfExp, original, test=test, body=hooked, orelse=self._untraced(original)
        )

    def _begun_by(self, hook: str, number: int, original: ast.expr) -> ast.expr:
        """Return the head of a compound statement, with the `hook` that begins its execution."""
        values = [self._hook(hook, original, number), self._expression(original)]
        hooked = new_node(ast.BoolOp, original, op=ast.Or(), values=values)
        return self._head(number, hooked, original)

    # -- scopes

    def module(self, tree: ast.Module) -> ast.Module:
        """Return the whole file with hooks."""
        head = [*takewhile(_must_be_first, tree.body)]
        code = tree.body[len(head) :]
        if not code:
            return copy_node(tree)
        entered = self._entered(code[0], 0, constant_node(None, code[0]), ())
        body = [entered, *self._block(code, (), []), self._do("leave", code[-1])]
        return copy_node(tree, body=[*head, *body])

    def _entered(self, at: ast.AST, number: int, outer: ast.expr, names: Sequence[str]) -> ast.stmt:
        arguments = (name_node(name, at) for name in names)
        call = self._hook("enter", at, self._function.file, number, outer, *arguments, owner=TRACER)
        target = name_node(self._call, at, STORE)
        if self._depth == 0:  # among the built-in names, `globals()` does not show it
            built_ins = name_node("__builtins__", at)
            key = constant_node(self._call, at)
            target = new_node(ast.Subscript, at, value=built_ins, slice=key, ctx=STORE)
        else:
            call = self._if_awake(call, constant_node(None, at))
        return new_node(ast.Assign, at, targets=[target], value=call, type_comment=None)

    def _definition(self, node: ast.FunctionDef | ast.AsyncFunctionDef) -> ast.stmt:
        outer, outer_call = self._function, name_node(self._call, node)
        number = self._scope(node.name, node)
        self._depth += 1
        first = int(_is_docstring(node.body[0]))
        entered = self._entered(node, number, outer_call, self._function.parameters)
        body = self._block(node.body[first:], (), []) or [new_node(ast.Pass, node)]
        has_call = name_node(self._call, node)
        leave = new_node(ast.If, node, test=has_call, body=[self._do("leave", node)], orelse=[])
        guarded = new_node(ast.Try, node, body=body, handlers=[], orelse=[], finalbody=[leave])
        self._function, self._depth = outer, self._depth - 1
        return copy_node(node, body=[*node.body[:first], entered, guarded])

    def _class_body(self, node: ast.ClassDef) -> ast.stmt:
        outer = self._function, self._class
        self._class = node.name
        self._scope(f"class {node.name}", node)
        body = self._block(node.body, (), [])
        self._function, self._class = outer
        return copy_node(node, body=body)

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
                self._loops[self._function] = line_range(node)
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
        kind = StatementKind.RETURN if returns else StatementKind.PLAIN
        number = self._begin(kind, nodes, line_range(node), controls)
        start = self._do("at", node, number)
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
        names = [name for target in targets for name in names_bound_by(target)]
        bound = [self._do("bound", node, self._values_of(names, node))] if names else []
        ends_turn = [self._end_turn(node)] if isinstance(node, ast.Continue) else []
        hooked = [start, *ends_turn, copy_node(node, **fields), *bound]
        return [self._if_traced(node, number, hooked, [node])]

    def _end_turn(self, at: ast.AST) -> ast.stmt:
        """Return the hook for the end of a turn of the innermost loop."""
        loop = self._loops.get(self._function)
        return self._do("end_turn", at, loop[0] if loop else 0)

    def _loop_body(
        self, node: ast.For | ast.AsyncFor | ast.While, control: Statement, later: list[ast.stmt]
    ) -> list[ast.stmt]:
        body = self._block(node.body, (control,), later)
        return [*body, self._if_traced(node, None, [self._end_turn(node)])]

    def _target(self, target: Any) -> Any:
        """Let the target of an augmented assignment, which has its hook, count as read too."""
        if isinstance(target, (ast.Attribute, ast.Subscript)):
            hook: Any = target.value
            hook.func.attr = hook.func.attr.replace("put", "update")
        return target

    def _conditional(
        self, node: ast.If | ast.While, controls: tuple[Statement, ...], later: list[ast.stmt]
    ) -> ast.stmt:
        number = self._begin(StatementKind.TEST, [node.test], line_range(node, node.test), controls)
        head, is_loop = self._statement, isinstance(node, ast.While)
        hooked = self._condition(node.test, self._hook("at", node, number), "decided")
        test = self._head(number, hooked, node.test)
        head.is_while = is_loop
        head.block = line_range(node)
        head.branches = {False: [*node.body], True: [*node.orelse]}
        if is_loop:
            head.branches[True] += later
        for outcome, taken in ((True, node.body), (False, node.orelse)):
            if not is_loop and jumps_in(taken):
                head.branches[outcome] += later
        if isinstance(node, ast.While):
            body = self._loop_body(node, head, later)
        else:
            body = self._block(node.body, (head,), later)
        return copy_node(
            node, test=test, body=body, orelse=self._block(node.orelse, (head,), later)
        )

    def _loop(
        self, node: ast.For | ast.AsyncFor, controls: tuple[Statement, ...], later: list[ast.stmt]
    ) -> list[ast.stmt]:
        lines = line_range(node, node.iter)
        number = self._begin(StatementKind.LOOP, [node.iter], lines, controls)
        head = self._statement
        items = self._begun_by("loop", number, node.iter)
        head.branches = {False: node.body, True: node.body}
        item = self._begin(StatementKind.ITEM, [], lines, (head,))
        turn = self._do("turn", node, item, self._values_of(names_bound_by(node.target), node))
        start = self._if_traced(node, item, [turn])
        body = [start, *self._loop_body(node, self._statement, later)]
        orelse = self._block(node.orelse, (head,), later)
        return [copy_node(node, iter=items, body=body, orelse=orelse)]

    def _with(
        self, node: ast.With | ast.AsyncWith, controls: tuple[Statement, ...], later: list[ast.stmt]
    ) -> list[ast.stmt]:
        number = self._begin(
            StatementKind.PLAIN, node.items, line_range(node, node.items[-1].context_expr), controls
        )
        self._statement.bound_names = names_in(node.items, ast.Store)
        # Later items get no hooks, because the tracer may wake up while the first one waits.
        first, *others = node.items
        hooked = copy_node(first, context_expr=self._begun_by("at", number, first.context_expr))
        body = self._block(node.body, controls, later)
        return [copy_node(node, items=[hooked, *others], body=body)]

    def _match(
        self, node: ast.Match, controls: tuple[Statement, ...], later: list[ast.stmt]
    ) -> list[ast.stmt]:
        number = self._begin(
            StatementKind.LOOP, [node.subject], line_range(node, node.subject), controls
        )
        head = self._statement
        subject = self._begun_by("loop", number, node.subject)
        cases = []
        bodies = [inner for case in node.cases for inner in case.body]
        head.branches = {False: bodies}
        for case in node.cases:
            pattern, guard, above = case.pattern, case.guard, (head,)
            if guard is not None:
                test = self._begin(StatementKind.TEST, [guard], line_range(guard), above)
                start = self._hook("at", guard, test)
                self._statement.branches = {False: case.body}
                above = (self._statement,)
                guard = self._head(test, self._condition(guard, start, "decided"), guard)
            item = self._begin(StatementKind.ITEM, [pattern], line_range(pattern), above)
            captured = (getattr(part, "name", None) for part in ast.walk(pattern))
            turn = self._do(
                "turn", pattern, item, self._values_of([*filter(None, captured)], pattern)
            )
            body = self._block(case.body, (self._statement,), later)
            start_of_case = self._if_traced(pattern, item, [turn])
            cases.append(copy_node(case, guard=guard, body=[start_of_case, *body]))
        return [copy_node(node, subject=subject, cases=cases)]

    def _try(self, node: Any, controls: tuple[Statement, ...], later: list[ast.stmt]) -> ast.stmt:
        statements, handlers = self._function.statements, []
        first = len(statements)
        body = self._block(node.body, controls, later)
        tried = tuple(inner for inner in statements[first:] if inner.function is self._function)
        for handler in node.handlers:
            line = range(handler.lineno, handler.lineno + 1)
            number = self._begin(StatementKind.PLAIN, [], line, tried or controls)
            start = self._if_traced(handler, number, [self._do("at", handler, number)])
            handling = self._block(handler.body, (self._statement,), later)
            handlers.append(copy_node(handler, body=[start, *handling]))
        rest = {
            name: self._block(getattr(node, name), controls, later)
            for name in ("orelse", "finalbody")
        }
        copied: ast.stmt = copy_node(node, body=body, handlers=handlers, **rest)
        return copied
