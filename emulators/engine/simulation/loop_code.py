"""What the proof of an endless loop has to know about code: its loops, and the names in its lines.

A loop that is stuck often still counts its turns, fills a list or prints. A line that does nothing
else is called a *tally* here. What it writes cannot end the loop, unless another line reads it.
"""

from __future__ import annotations

import ast
import dis
from collections import Counter, defaultdict
from dataclasses import dataclass, field
from types import CodeType
from typing import NamedTuple

from emulators.engine.inspection.source import current_source_text, syntax_tree_or_empty

_NAMING_OPCODES = frozenset({*dis.hasname, *dis.haslocal, *dis.hasfree})
_FORMAT_METHODS = ("format", "format_map")
_HARMLESS_NODES = (
    ast.Name,
    ast.Attribute,
    ast.Constant,
    ast.Tuple,
    ast.List,
    ast.JoinedStr,
    ast.FormattedValue,
    ast.BinOp,
    ast.Add,
    ast.Sub,
    ast.expr_context,
)
"""The parts of an expression that cannot start to fail just because a number or a list grows."""


@dataclass
class LineNames:
    """The names that the instructions of one line use, and whether they iterate."""

    all: set[str] = field(default_factory=set)
    """Variables and attributes alike."""
    global_variables: set[str] = field(default_factory=set)
    has_unnamed_reads: bool = False
    """Whether it imports, or reads attributes by way of a pattern or a format string."""
    has_iteration: bool = False


class WhileLoop(NamedTuple):
    """The line numbers of a ``while`` loop.

    `head` is its condition, and `lines` is the whole loop except for any ``else``.
    """

    head: range
    lines: range


def names_by_line(code: CodeType) -> dict[int, LineNames]:
    """Return, by line number, the variables and attributes that the lines of a function use.

    The result is a `defaultdict`, in which a line without instructions uses no names.
    """
    lines: dict[int, LineNames] = defaultdict(LineNames)
    for instruction in dis.get_instructions(code):
        names = lines[instruction.line_number or 0]  # some instructions belong to no line
        if instruction.opname == "FOR_ITER":
            names.has_iteration = True
        elif instruction.opname == "MATCH_CLASS":
            names.has_unnamed_reads = True
        if instruction.opcode not in _NAMING_OPCODES:
            continue
        argument = instruction.argval
        # One instruction may load or store two local variables.
        if isinstance(argument, tuple):
            names.all.update(argument)
        else:
            names.all.add(argument)
        if instruction.opname.startswith("IMPORT") or argument in _FORMAT_METHODS:
            names.has_unnamed_reads = True
        elif instruction.opname.endswith(("_GLOBAL", "_GLOBALS", "_NAME")):
            names.global_variables.add(argument)
    return lines


class FileOutline:
    """The ``while`` loops of a source file, and its tallies: lines that only count or print."""

    def __init__(self, file: str) -> None:
        tree = syntax_tree_or_empty(current_source_text(file))
        statements = [node for node in ast.walk(tree) if isinstance(node, ast.stmt)]
        self.loops: dict[int, WhileLoop] = {}
        """The loops by their first lines."""
        for node in statements:
            if isinstance(node, ast.While):
                self.loops[node.lineno] = WhileLoop(
                    head=range(node.lineno, _line_numbers(node.test).stop),
                    lines=range(node.lineno, _line_numbers(node.body[-1]).stop),
                )

        statements_in_line = Counter(node.lineno for node in statements)
        self.tallies: dict[int, str] = {}
        """By line number, the name that a tally writes, or "print" if the tally prints."""
        for node in statements:
            has_own_line = len(_line_numbers(node)) == 1 and statements_in_line[node.lineno] == 1
            if has_own_line and (name := _tally_name(node)):
                self.tallies[node.lineno] = name


def _line_numbers(node: ast.stmt | ast.expr) -> range:
    """Return the numbers of the lines that a statement or an expression spans."""
    return range(node.lineno, (node.end_lineno or node.lineno) + 1)


def _tally_name(statement: ast.stmt) -> str:
    """Return the variable or attribute that a tally writes, or "" for any other statement.

    A tally only adds, subtracts, assigns, appends or prints simple values, as in ``count += 1``.
    For a call of `print`, the result is "print".
    """
    match statement:
        case ast.AugAssign(target, ast.Add() | ast.Sub(), value) | ast.Assign([target], value):
            values = [value]
        case ast.Expr(ast.Call(ast.Attribute(target, "append"), arguments)):
            values = arguments
        case ast.Expr(ast.Call(ast.Name("print") as target, arguments, keywords)):
            values = [*arguments, *(keyword.value for keyword in keywords)]
        case _:
            return ""
    for expression in [target, *values]:
        if not all(isinstance(node, _HARMLESS_NODES) for node in ast.walk(expression)):
            return ""
    if isinstance(target, ast.Attribute):
        return target.attr
    return target.id if isinstance(target, ast.Name) else ""
