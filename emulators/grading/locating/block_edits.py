"""The edits that rearrange a block: they move, indent, repeat or insert statements."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from itertools import pairwise

from emulators.grading.locating.edits import Edit
from emulators.grading.locating.syntax import (
    EXITS,
    LOOPS,
    build_method_call,
    copy_with,
    is_cosmetic,
    list_blocks,
    list_child_expressions,
)

_NONBLOCKING_RECEIVES = {"receive", "receive_from", "receive_all"}
_CompoundStatement = ast.For | ast.While | ast.If | ast.With


def generate_block_edits(node: ast.AST) -> Iterator[Edit]:
    """Yield the edits that rearrange the statements directly inside a node."""
    if isinstance(node, ast.If):
        yield from _detach_else(node)
    if isinstance(node, ast.While):
        yield from _repeat_after_loop(node)
    if isinstance(node, (ast.Module, ast.ClassDef)):
        return
    for block in list_blocks(node):
        yield from _edit_adjacent_statements(block)
        yield from _move_to_either_end(block)
        yield from _change_nesting(block)
        yield from _append_exit(node, block)
        yield from _insert_wait(node, block)


def _detach_else(statement: ast.If) -> Iterator[Edit]:
    """Yield the edit that turns ``elif`` into ``if``, or runs the ``else`` block in every case."""
    if statement.orelse:
        without_else = copy_with(statement, orelse=[])
        new_statements = [without_else, *statement.orelse]
        yield Edit("if-elif", old=[statement], new=new_statements, moved=[statement.orelse[0]])


def _repeat_after_loop(loop: ast.While) -> Iterator[Edit]:
    """Yield the edits that execute a statement of a loop once more after the loop.

    This repairs a loop that ends before the result of its last iteration has been processed.
    """
    for statement in loop.body:
        if isinstance(statement, (ast.Expr, ast.For)) and not is_cosmetic(statement):
            yield Edit("repeat", old=[loop], new=[loop, statement])


def _edit_adjacent_statements(block: list[ast.stmt]) -> Iterator[Edit]:
    """Yield the edits that swap two adjacent statements, or turn a second ``if`` into ``elif``."""
    for first, second in pairwise(block):
        if is_cosmetic(first) or is_cosmetic(second):
            continue
        yield Edit("swap", old=[first, second], new=[second, first], moved=[first, second])
        if isinstance(first, ast.If) and isinstance(second, ast.If) and not first.orelse:
            chain = copy_with(first, orelse=[second])
            yield Edit("if-elif", old=[first, second], new=[chain], moved=[second])


def _move_to_either_end(block: list[ast.stmt]) -> Iterator[Edit]:
    """Yield the edits that move a statement to the beginning or the end of its block.

    A move past a single statement is left out, because it is the same as a swap.
    """
    for index, statement in enumerate(block):
        if is_cosmetic(statement):
            continue
        before = block[:index]
        after = block[index + 1 :]
        moved = [statement]
        if len(before) > 1:
            yield Edit("move", old=before + moved, new=moved + before, moved=moved)
        if len(after) > 1:
            yield Edit("move", old=moved + after, new=after + moved, moved=moved)


def _change_nesting(block: list[ast.stmt]) -> Iterator[Edit]:
    """Yield the edits that move a statement into or out of a compound statement in a block."""
    for index, statement in enumerate(block):
        if not isinstance(statement, _CompoundStatement):
            continue
        previous = block[index - 1] if index > 0 else None
        following = block[index + 1] if index + 1 < len(block) else None
        yield from _move_across_header(statement, previous)
        yield from _move_across_end(statement, following)


def _move_across_header(compound: _CompoundStatement, previous: ast.stmt | None) -> Iterator[Edit]:
    """Yield the edits that move the first statement out of a body, or the `previous` one in."""
    first, *rest = compound.body
    if rest:
        shorter_compound = copy_with(compound, body=rest)
        yield Edit("move", old=[compound], new=[first, shorter_compound], moved=[first])
    if previous is not None:
        longer_compound = copy_with(compound, body=[previous, *compound.body])
        yield Edit("move", old=[previous, compound], new=[longer_compound], moved=[previous])


def _move_across_end(compound: _CompoundStatement, following: ast.stmt | None) -> Iterator[Edit]:
    """Yield the edits that dedent the last statement of a branch, or indent the `following` one."""
    for field in ("body", "orelse"):
        branch = getattr(compound, field, [])
        if not branch:
            continue
        *rest, last = branch
        if rest:
            shorter_compound = copy_with(compound, **{field: rest})
            yield Edit("dedent", old=[compound], new=[shorter_compound, last], moved=[last])
        if following is not None:
            longer_compound = copy_with(compound, **{field: [*branch, following]})
            yield Edit(
                "indent", old=[compound, following], new=[longer_compound], moved=[following]
            )


def _append_exit(owner: ast.AST, block: list[ast.stmt]) -> Iterator[Edit]:
    """Yield the edits that end a block of an ``if`` or a loop with a forgotten exit.

    `owner` is the node to which the block belongs.
    """
    last = block[-1]
    is_branch_or_loop = isinstance(owner, (ast.If, *LOOPS))
    has_exit = isinstance(last, (*EXITS, ast.Raise))
    if is_branch_or_loop and not has_exit:
        for exit_type in EXITS:
            yield Edit("missing-exit", old=[last], new=[last, exit_type()])


def _insert_wait(owner: ast.AST, block: list[ast.stmt]) -> Iterator[Edit]:
    """Yield the edits that wait for the next round before a statement receives messages.

    If the block's `owner` is a ``while`` loop, the wait may also go at the end of the block.
    """
    last = block[-1]
    for statement in block:
        medium = _find_polled_medium(statement)
        if medium is None:
            continue
        wait = ast.Expr(build_method_call(medium, "wait_for_next_round"))
        yield Edit("missing-wait", old=[statement], new=[wait, statement])
        if isinstance(owner, ast.While):
            yield Edit("missing-wait", old=[last], new=[last, wait])


def _find_polled_medium(statement: ast.stmt) -> ast.expr | None:
    """Return the expression for the medium, if a statement receives messages without waiting."""
    for expression in list_child_expressions(statement):
        for node in ast.walk(expression):
            if isinstance(node, ast.Attribute) and node.attr in _NONBLOCKING_RECEIVES:
                return node.value
    return None
