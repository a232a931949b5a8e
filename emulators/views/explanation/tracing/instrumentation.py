"""Compiles a file with hooks that report each statement, read and write to a `TracedCall`.

A hook returns the value that it is given, and the operation itself stays in the program's frame.
So every expression is evaluated once and in the same order, and lines keep their numbers.

Each statement is compiled twice: with hooks, and as it was written. The second form runs while the
tracer sleeps, so the parts of a run that nobody looks at are nearly as fast as in a plain run.
``total = price`` becomes roughly this:

    if tracer.is_awake:
        call.begin_statement(7)
        total = call.record_value(0, price)
        call.record_bound_values((total,))
    else:
        total = price

This module rewrites functions, classes and statements, and `expression_hooks` what is inside them.
"""

from __future__ import annotations

import ast
import warnings
from collections.abc import Sequence
from functools import lru_cache
from itertools import takewhile
from pathlib import Path
from types import CodeType
from typing import NamedTuple
from weakref import WeakKeyDictionary

from emulators.engine.inspection.source import (
    cached_syntax_tree,
    decode_source_leniently,
    read_source,
)
from emulators.engine.inspection.syntax_trees import is_docstring
from emulators.engine.stand_ins.catch_all import compile_tree
from emulators.engine.stand_ins.loader import compile_program_file
from emulators.views.explanation.tracing.expression_hooks import (
    ExpressionRewriter,
    choose_if_awake,
    make_tracer_hook,
)
from emulators.views.explanation.tracing.statements import (
    SourceFunction,
    Statement,
    StatementKind,
    find_names,
    may_jump_out,
)
from emulators.views.explanation.tracing.syntax_nodes import (
    STORE,
    copy_node,
    get_line_range,
    list_bound_names,
    make_constant,
    make_name,
    make_node,
    make_sequence,
)

_SIMPLE_STATEMENTS = (
    ast.AnnAssign,
    ast.Assert,
    ast.Assign,
    ast.AugAssign,
    ast.Break,
    ast.Continue,
    ast.Delete,
    ast.Expr,
    ast.Pass,
    ast.Raise,
    ast.Return,
)
"""The simple statements that are traced. Imports and declarations are not."""


class InstrumentedFile(NamedTuple):
    """A file that is compiled with hooks."""

    code: CodeType
    functions: list[SourceFunction]
    """The hooks refer to a function by its index in this list. The first is the file's body."""


_files_by_original_code: WeakKeyDictionary[CodeType, InstrumentedFile] = WeakKeyDictionary()


@lru_cache(maxsize=8)
def instrument(
    source: bytes, file: str, tree: ast.Module | None, *, counts_ticks: bool
) -> InstrumentedFile:
    """Compile the source of a file with hooks. Raises SyntaxError.

    If a `tree` is given, it is compiled in place of the source's own. With `counts_ticks`, the code
    reports each statement even while the tracer sleeps.
    """
    if tree is None:
        tree = cached_syntax_tree(source)
    lines = decode_source_leniently(source).split("\n")
    rewriter = _FileRewriter(file, lines, tree, counts_ticks)
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # the first run has shown them already
        code = compile_tree(rewriter.rewrite_module(tree), source, file)
    return InstrumentedFile(code, rewriter.functions)


def instrument_original(
    original_code: CodeType, path: Path, tree: ast.Module | None
) -> InstrumentedFile | None:
    """Compile a file with hooks, provided that it still compiles to `original_code` without them.

    Return None if the file has changed or is gone. A result is cached, so the user can edit the
    file while they step through its run.
    """
    cached_file = _files_by_original_code.get(original_code)
    # Code objects from different files can be equal.
    if cached_file is not None and cached_file.code.co_filename == original_code.co_filename:
        return cached_file
    try:
        if compile_program_file(path, tree) != original_code:
            return None
        file = instrument(read_source(path), str(path), tree, counts_ticks=False)
    except OSError, SyntaxError, ValueError:  # it has been deleted, or is being edited
        return None
    _files_by_original_code[original_code] = file
    return file


class _FlowContext(NamedTuple):
    """Where a statement stands in the flow of control of its function."""

    controls: tuple[Statement, ...] = ()
    """The statements that decide whether it runs."""
    later_code: Sequence[ast.stmt] = ()
    """The code after it, which a jump such as ``return`` would skip."""

    def nest_under(self, control: Statement) -> _FlowContext:
        """Return the context for a block that runs only if the statement `control` lets it."""
        return self._replace(controls=(control,))


class _FileRewriter(ExpressionRewriter):
    """Each `_rewrite_…` method returns a copy of a node with hooks. The original never changes."""

    # -- files, functions and classes

    def rewrite_module(self, tree: ast.Module) -> ast.Module:
        """Return the syntax tree of the whole file, with hooks."""
        preamble = list(takewhile(_must_come_first, tree.body))
        code = tree.body[len(preamble) :]
        if not code:
            return copy_node(tree)
        anchor = code[0]
        enter = self._make_call_assignment(
            anchor, function_number=0, enclosing_call=make_constant(None, anchor)
        )
        body = self._rewrite_block(code, _FlowContext())
        leave = self._make_hook_statement("leave_function", code[-1])
        return copy_node(tree, body=[*preamble, enter, *body, leave])

    def _make_call_assignment(
        self, anchor: ast.AST, function_number: int, enclosing_call: ast.expr
    ) -> ast.stmt:
        """Return the first statement of a function or file, which creates its `TracedCall`."""
        file = self._function.file
        arguments = [make_name(name, anchor) for name in self._function.parameters]
        call = make_tracer_hook(
            "enter_function", anchor, file, function_number, enclosing_call, *arguments
        )
        target: ast.expr
        if self._function_depth == 0:
            # A file stores its call among the built-in names, so that `globals()` does not show it.
            builtins = make_name("__builtins__", anchor)
            key = make_constant(self._call_variable, anchor)
            target = make_node(ast.Subscript, anchor, value=builtins, slice=key, ctx=STORE)
        else:
            target = make_name(self._call_variable, anchor, STORE)
            call = choose_if_awake(call, make_constant(None, anchor))
        return make_node(ast.Assign, anchor, targets=[target], value=call, type_comment=None)

    def _rewrite_function(self, node: ast.FunctionDef | ast.AsyncFunctionDef) -> ast.stmt:
        """Return a function that creates a `TracedCall` at its start, and always leaves it."""
        code_start = 1 if is_docstring(node.body[0]) else 0
        docstring = node.body[:code_start]
        code = node.body[code_start:]

        enclosing_call = make_name(self._call_variable, node)
        with self._enter_scope(node.name, node) as number:
            enter = self._make_call_assignment(node, number, enclosing_call)
            body = self._rewrite_block(code, _FlowContext())
            call = make_name(self._call_variable, node)
            leave = self._make_hook_statement("leave_function", node)
        if not body:
            body = [make_node(ast.Pass, node)]

        # The call is None if the tracer has slept all along.
        cleanup = make_node(ast.If, node, test=call, body=[leave], orelse=[])
        wrapper = make_node(ast.Try, node, body=body, handlers=[], orelse=[], finalbody=[cleanup])
        return copy_node(node, body=[*docstring, enter, wrapper])

    def _rewrite_class(self, node: ast.ClassDef) -> ast.stmt:
        with self._enter_scope(f"class {node.name}", node):
            return copy_node(node, body=self._rewrite_block(node.body, _FlowContext()))

    # -- blocks

    def _rewrite_block(self, code: Sequence[ast.stmt], context: _FlowContext) -> list[ast.stmt]:
        """Return a block of statements with hooks, and work out what controls each of them."""
        block = []
        controls = context.controls
        for index, node in enumerate(code):
            first_number = len(self._function.statements)
            later_code = [*code[index + 1 :], *context.later_code]

            outer_loop_lines = self._loop_lines
            if isinstance(node, (ast.For, ast.AsyncFor, ast.While)):
                self._loop_lines = get_line_range(node)
            block.append(self._rewrite_statement(node, _FlowContext(controls, later_code)))
            self._loop_lines = outer_loop_lines

            # After `if done: return`, the rest of the block depends on that condition.
            new_statements = self._list_statements_since(first_number)
            guards = [statement for statement in new_statements if _guards_a_jump(statement)]
            if guards and may_jump_out([node]):
                controls = tuple(guards)
        return block

    def _list_statements_since(self, first_number: int) -> list[Statement]:
        """Return the statements from a number on, apart from those of nested functions."""
        statements = self._function.statements[first_number:]
        return [statement for statement in statements if statement.function is self._function]

    def _rewrite_statement(self, node: ast.stmt, context: _FlowContext) -> ast.stmt:
        if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)):
            return self._rewrite_function(node)
        if isinstance(node, ast.ClassDef):
            return self._rewrite_class(node)
        if isinstance(node, (ast.If, ast.While)):
            return self._rewrite_if_or_while(node, context)
        if isinstance(node, (ast.For, ast.AsyncFor)):
            return self._rewrite_for(node, context)
        if isinstance(node, (ast.With, ast.AsyncWith)):
            return self._rewrite_with(node, context)
        if isinstance(node, ast.Match):
            return self._rewrite_match(node, context)
        if isinstance(node, (ast.Try, ast.TryStar)):
            return self._rewrite_try(node, context)
        if _is_traced_simple_statement(node):
            return self._rewrite_simple_statement(node, context)
        return node

    # -- simple statements

    def _rewrite_simple_statement(self, node: ast.stmt, context: _FlowContext) -> ast.stmt:
        is_yield = isinstance(getattr(node, "value", None), (ast.Yield, ast.YieldFrom))
        is_return = is_yield or isinstance(node, ast.Return)
        kind = StatementKind.RETURN if is_return else StatementKind.PLAIN
        nodes: list[ast.AST] = [node]
        if isinstance(node, ast.AnnAssign) and node.value is not None:
            nodes = [node.target, node.value]  # the annotation neither reads nor writes anything
        statement = self._add_statement(kind, nodes, get_line_range(node), context.controls)

        traced = [self._make_hook_statement("begin_statement", node, statement.number)]
        if isinstance(node, ast.Continue):
            traced.append(self._make_end_of_iteration(node))
        traced.append(self._rewrite_statement_parts(node))
        if names := _list_assigned_names(node):
            values = self._bind_names(names, node)
            traced.append(self._make_hook_statement("record_bound_values", node, values))
        return self._choose_statements(node, statement, traced, original=[node])

    def _rewrite_statement_parts(self, node: ast.stmt) -> ast.stmt:
        if isinstance(node, ast.Return) and node.value is not None:
            return copy_node(node, value=self._rewrite_and_record(node.value))
        if isinstance(node, ast.AugAssign):
            target = self._rewrite_augmented_target(node.target)
            return copy_node(node, target=target, value=self._rewrite_expression(node.value))
        if isinstance(node, ast.AnnAssign):  # its annotation must stay as it is
            target = self._rewrite_expression(node.target)
            return copy_node(node, target=target, value=self._rewrite_field(node.value))
        return self._rewrite_fields(node)

    def _rewrite_augmented_target(self, target: ast.expr) -> ast.expr:
        if isinstance(target, ast.Attribute):
            return self._rewrite_attribute(target, "update_attribute")
        if isinstance(target, ast.Subscript):
            return self._rewrite_subscript(target, "update_item")
        return target

    # -- compound statements

    def _rewrite_if_or_while(self, node: ast.If | ast.While, context: _FlowContext) -> ast.stmt:
        lines = get_line_range(node, node.test)
        head = self._add_statement(StatementKind.TEST, [node.test], lines, context.controls)
        head.is_while = isinstance(node, ast.While)
        head.block = get_line_range(node)
        head.branches = _find_skipped_code(node, context.later_code)
        test = self._rewrite_test(node, head, node.test)

        inner_context = context.nest_under(head)
        if isinstance(node, ast.While):
            body = self._rewrite_loop_body(node, inner_context)
        else:
            body = self._rewrite_block(node.body, inner_context)
        orelse = self._rewrite_block(node.orelse, inner_context)
        return copy_node(node, test=test, body=body, orelse=orelse)

    def _rewrite_for(self, node: ast.For | ast.AsyncFor, context: _FlowContext) -> ast.stmt:
        # The head is one statement, and the start of an iteration is another.
        lines = get_line_range(node, node.iter)
        head = self._add_statement(StatementKind.LOOP, [node.iter], lines, context.controls)
        # Even a loop that has run may have skipped its body for the item that matters.
        head.branches = {False: node.body, True: node.body}
        iterable = self._rewrite_head("begin_loop", head, node.iter)

        item = self._add_statement(StatementKind.ITEM, [], lines, controls=(head,))
        start = self._make_start_of_iteration(node, item, list_bound_names(node.target))
        body = self._rewrite_loop_body(node, context.nest_under(item))
        orelse = self._rewrite_block(node.orelse, context.nest_under(head))
        return copy_node(node, iter=iterable, body=[start, *body], orelse=orelse)

    def _rewrite_with(self, node: ast.With | ast.AsyncWith, context: _FlowContext) -> ast.stmt:
        lines = get_line_range(node, node.items[-1].context_expr)
        head = self._add_statement(StatementKind.PLAIN, node.items, lines, context.controls)
        head.bound_names = find_names(node.items, ast.Store)

        # Later items get no hooks, because the tracer may wake up while the first one waits.
        first_item, *later_items = node.items
        manager = self._rewrite_head("begin_statement", head, first_item.context_expr)
        items = [copy_node(first_item, context_expr=manager), *later_items]
        return copy_node(node, items=items, body=self._rewrite_block(node.body, context))

    def _rewrite_match(self, node: ast.Match, context: _FlowContext) -> ast.stmt:
        # A `match` is traced like a loop with at most one iteration.
        lines = get_line_range(node, node.subject)
        head = self._add_statement(StatementKind.LOOP, [node.subject], lines, context.controls)
        all_bodies: list[ast.stmt] = []
        for case in node.cases:
            all_bodies += case.body
        head.branches = {False: all_bodies}

        subject = self._rewrite_head("begin_loop", head, node.subject)
        cases = [self._rewrite_case(case, context.nest_under(head)) for case in node.cases]
        return copy_node(node, subject=subject, cases=cases)

    def _rewrite_case(self, case: ast.match_case, context: _FlowContext) -> ast.match_case:
        controls = context.controls
        guard = case.guard
        if guard is not None:  # it is a statement of its own, which controls the case
            test = self._add_statement(StatementKind.TEST, [guard], get_line_range(guard), controls)
            test.branches = {False: case.body}
            guard = self._rewrite_test(guard, test, guard)
            controls = (test,)

        pattern = case.pattern
        item = self._add_statement(StatementKind.ITEM, [pattern], get_line_range(pattern), controls)
        start = self._make_start_of_iteration(pattern, item, _list_captured_names(pattern))
        body = self._rewrite_block(case.body, context.nest_under(item))
        return copy_node(case, guard=guard, body=[start, *body])

    def _rewrite_try(self, node: ast.Try | ast.TryStar, context: _FlowContext) -> ast.stmt:
        first_number = len(self._function.statements)
        body = self._rewrite_block(node.body, context)

        # Any statement of the body may have raised the exception that a handler catches.
        handler_context = context
        if body_statements := self._list_statements_since(first_number):
            handler_context = context._replace(controls=tuple(body_statements))
        handlers = [self._rewrite_handler(handler, handler_context) for handler in node.handlers]

        orelse = self._rewrite_block(node.orelse, context)
        finalbody = self._rewrite_block(node.finalbody, context)
        result: ast.stmt = copy_node(
            node, body=body, handlers=handlers, orelse=orelse, finalbody=finalbody
        )
        return result

    def _rewrite_handler(
        self, handler: ast.ExceptHandler, context: _FlowContext
    ) -> ast.ExceptHandler:
        # The `except` line is a statement of its own.
        lines = range(handler.lineno, handler.lineno + 1)
        head = self._add_statement(StatementKind.PLAIN, [], lines, context.controls)
        start_hook = self._make_hook_statement("begin_statement", handler, head.number)
        start = self._choose_statements(handler, head, traced=[start_hook])
        body = self._rewrite_block(handler.body, context.nest_under(head))
        return copy_node(handler, body=[start, *body])

    # -- pieces that several kinds of statements share

    def _make_hook_statement(self, method: str, anchor: ast.AST, *arguments: object) -> ast.stmt:
        return make_node(ast.Expr, anchor, value=self._make_hook(method, anchor, *arguments))

    def _choose_statements(
        self,
        anchor: ast.AST,
        statement: Statement | None,
        traced: list[ast.stmt],
        original: Sequence[ast.stmt] = (),
    ) -> ast.stmt:
        """Return an ``if`` that runs `traced` while the tracer is awake, and otherwise `original`.

        `statement` is the one of the program that begins here, if one does.
        """
        test = self._make_tracing_test(anchor, statement)
        untraced = self._rewrite_untraced(list(original))
        return make_node(ast.If, anchor, test=test, body=traced, orelse=untraced)

    def _choose_expression(self, head: Statement, traced: ast.expr, original: ast.expr) -> ast.expr:
        """Return ``traced if awake else original``, with which a compound statement begins."""
        test = self._make_tracing_test(original, head)
        untraced = self._rewrite_untraced(original)
        return make_node(ast.IfExp, original, test=test, body=traced, orelse=untraced)

    def _rewrite_head(self, hook: str, head: Statement, node: ast.expr) -> ast.expr:
        """Return the expression of a ``for``, ``with`` or ``match``, which first calls `hook`."""
        start_hook = self._make_hook(hook, node, head.number)
        traced = make_sequence(start_hook, self._rewrite_expression(node), node)
        return self._choose_expression(head, traced, node)

    def _rewrite_test(self, anchor: ast.AST, head: Statement, test: ast.expr) -> ast.expr:
        """Return the condition of an ``if``, ``while`` or ``case``, which records its outcome."""
        start_hook = self._make_hook("begin_statement", anchor, head.number)
        traced = self._rewrite_condition(test, start_hook, "record_outcome")
        return self._choose_expression(head, traced, test)

    def _rewrite_loop_body(
        self, node: ast.For | ast.AsyncFor | ast.While, context: _FlowContext
    ) -> list[ast.stmt]:
        body = self._rewrite_block(node.body, context)
        end_hook = self._make_end_of_iteration(node)
        body.append(self._choose_statements(node, statement=None, traced=[end_hook]))
        return body

    def _make_start_of_iteration(
        self, anchor: ast.AST, item: Statement, variables: Sequence[str]
    ) -> ast.stmt:
        """Return the hook that begins an iteration or a ``case``, and records its variables."""
        values = self._bind_names(variables, anchor)
        hook = self._make_hook_statement("begin_iteration", anchor, item.number, values)
        return self._choose_statements(anchor, item, traced=[hook])

    def _make_end_of_iteration(self, anchor: ast.AST) -> ast.stmt:
        first_line = self._loop_lines[0] if self._loop_lines else 0
        return self._make_hook_statement("end_iteration", anchor, first_line)


def _must_come_first(node: ast.stmt) -> bool:
    """Return whether a statement has to stay at the top of its file, before any hook."""
    is_future_import = isinstance(node, ast.ImportFrom) and node.module == "__future__"
    return is_future_import or is_docstring(node)


def _is_traced_simple_statement(node: ast.stmt) -> bool:
    if isinstance(node, ast.AnnAssign) and node.value is None:
        return False
    return isinstance(node, _SIMPLE_STATEMENTS) and not is_docstring(node)


def _guards_a_jump(statement: Statement) -> bool:
    """Return whether a statement is a condition that can skip a jump, such as a ``return``."""
    return any(may_jump_out(code) for code in statement.branches.values())


def _list_assigned_names(node: ast.stmt) -> list[str]:
    names = []
    if isinstance(node, ast.Assign):
        for target in node.targets:
            names += list_bound_names(target)
    elif isinstance(node, (ast.AugAssign, ast.AnnAssign)):
        names = list_bound_names(node.target)
    return names


def _list_captured_names(pattern: ast.pattern) -> list[str]:
    return [
        node.name
        for node in ast.walk(pattern)
        if isinstance(node, (ast.MatchAs, ast.MatchStar)) and node.name is not None
    ]


def _find_skipped_code(
    node: ast.If | ast.While, later_code: Sequence[ast.stmt]
) -> dict[bool, list[ast.stmt]]:
    """Return the code that an ``if`` or ``while`` skips, for each outcome of its condition.

    `later_code` follows the statement. A branch that jumps away skips it too, and so does a loop
    for as long as it goes on.
    """
    skipped_if_true = list(node.orelse)
    skipped_if_false = list(node.body)
    if isinstance(node, ast.While) or may_jump_out(node.body):
        skipped_if_true += later_code
    if isinstance(node, ast.If) and may_jump_out(node.orelse):
        skipped_if_false += later_code
    return {False: skipped_if_false, True: skipped_if_true}
