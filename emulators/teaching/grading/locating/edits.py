"""Small edits of a program, each of which makes or undoes one typical slip.

``grade --locate`` tries them on a wrong program, and the mutation benchmark applies some kinds to a
right one. `edit_families` generates them.

The benchmark names a mutant by its kind and its number among the edits of that kind, and stores
labels under these names. So a new edit needs a new kind.
"""

from __future__ import annotations

import ast
from collections.abc import Sequence
from typing import NamedTuple

Part = ast.expr | ast.stmt
"""A part of a program that an edit can replace."""

RARITY = {
    "boundary": 1.0,
    "min-max": 1.0,
    "no-term": 1.0,
    "off-by-one": 1.5,
    "constant": 1.5,
    "other-constant": 1.5,
    "and-or": 1.5,
    "no-not": 1.5,
    "no-operand": 1.5,
    "other-call": 1.5,
    "dedent": 1.5,
    "comparison": 2.0,
    "arithmetic": 2.0,
    "if-while": 2.0,
    "other-exit": 2.0,
    "indent": 2.0,
    "swap": 2.0,
    "update": 2.0,
    "other-comparison": 2.5,
    "other-attribute": 2.5,
    "wrap-around": 2.5,
    "no-effect": 2.5,
    "no-statement": 3.0,
    "negation": 3.0,
    "if-elif": 3.0,
    "copy": 3.0,
    "always": 3.5,
    "never": 3.5,
    "other-arithmetic": 4.0,
    "no-call": 4.0,
    "swapped-values": 4.0,
    "missing-exit": 4.0,
    "missing-wait": 4.0,
    "fixed-answer": 4.0,
    "move": 5.0,
    "repeat": 5.0,
    "other-value": 6.0,
}
"""The kinds of edits. The higher its number, the less likely it is that a kind undoes the mistake.

Blunt edits come late for a second reason: they are the ones that may hide a mistake elsewhere.
"""


class Edit(NamedTuple):
    """Replaces an expression, or some consecutive statements, with others.

    `moved` are the statements that it moves, if any.
    """

    kind: str
    old: Sequence[Part]
    new: Sequence[Part]
    moved: Sequence[ast.stmt] = ()

    @property
    def first_line(self) -> int:
        """The line in which the replaced code begins."""
        return self.old[0].lineno

    @property
    def lines(self) -> list[int]:
        """The lines in which a programmer would see the mistake that this edit undoes."""
        if self.moved:
            return [statement.lineno for statement in self.moved]
        return [self.first_line]

    @property
    def inserts_after(self) -> int | None:
        """The line after which the edit adds a statement, or None if it does something else."""
        match self.old, self.new:
            case [statement], [first, _] if first is statement:
                return statement.end_lineno
            case [statement], [_, second] if second is statement:
                return statement.lineno - 1
        return None
