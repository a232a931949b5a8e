"""Finds the statements of a program that some names depend on: a static slice, by names.

We cut programs for several purposes: to run a class without the script around it, to grade a
notebook without its experiments, and to hand out a suite without its hidden cases. All of them use
`Slice`. They differ only in which statements count as writing a name, so the caller decides that.

The slice ignores control flow and the order of statements. `name_usage` tells what each one reads.
"""

from __future__ import annotations

import ast
from collections.abc import Callable, Iterable, Mapping

from emulators.engine.inspection.name_usage import find_read_names

WriterLookup = Callable[[str], Iterable[ast.stmt]]
"""A function that returns the statements on which the value of a name depends directly."""


class Slice:
    """A set of statements that contains the writers of every name that its statements read.

    A slice starts empty, and grows with `add_names` and `add_statements`. It calls `find_writers`
    once for each name that it reaches, and `find_reads` once for each statement.
    """

    def __init__(
        self,
        find_writers: WriterLookup,
        find_reads: Callable[[ast.stmt], Iterable[str]] = find_read_names,
    ) -> None:
        self._find_writers = find_writers
        self._find_reads = find_reads
        self._statements: dict[ast.stmt, None] = {}  # A dictionary serves as an ordered set.
        self.names: set[str] = set()
        """The names that were added or that a statement reads, even if nothing writes them."""

    @property
    def statements(self) -> list[ast.stmt]:
        """The statements of the slice, in the order in which they were reached."""
        return list(self._statements)

    def add_names(self, names: Iterable[str]) -> None:
        """Add the statements that some names depend on, directly or not."""
        pending = list(names)
        while pending:
            name = pending.pop()
            if name not in self.names:
                self.names.add(name)
                pending += self._include(self._find_writers(name))

    def add_statements(self, statements: Iterable[ast.stmt]) -> None:
        """Add some statements, and all that they depend on."""
        self.add_names(self._include(statements))

    def _include(self, statements: Iterable[ast.stmt]) -> list[str]:
        """Add the statements that are not in the slice yet, and return the names that they read."""
        names: list[str] = []
        for statement in statements:
            if statement not in self._statements:
                self._statements[statement] = None
                names += self._find_reads(statement)
        return names


def build_writer_lookup(written_names: Mapping[ast.stmt, Iterable[str]]) -> WriterLookup:
    """Turn a table of the names that each statement writes into a lookup for `Slice`."""
    writers: dict[str, list[ast.stmt]] = {}
    for statement, names in written_names.items():
        for name in names:
            writers.setdefault(name, []).append(statement)
    return lambda name: writers.get(name, [])
