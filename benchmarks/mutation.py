"""Mechanical changes of a program: a comparison, a constant, an operator, something dropped.

They are some kinds of the edits that ``grade --locate`` tries, with names that stay the same.
"""

from __future__ import annotations

import ast
import difflib
import hashlib
from collections import Counter
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, field

from emulators.grading.locating.candidates import generate_edits
from emulators.grading.locating.edits import Part
from emulators.grading.locating.syntax import (
    ASSIGNMENTS,
    DEFINITIONS,
    list_defined_names,
    walk_editable_nodes,
)

_KINDS = {
    *("boundary", "comparison", "arithmetic", "and-or", "constant", "min-max"),
    *("no-statement", "always", "never", "no-not", "no-operand"),
}
"""Each replaces one part with another. More kinds would change every sample."""


@dataclass(frozen=True)
class Change:
    """One change of a source text.

    `name` is as ``Class.method:boundary:2``, the second change of that kind in that method. `owner`
    is the class, function or constant of the module in which it lies.
    """

    name: str
    owner: str
    source: str = field(repr=False)
    old: Part = field(repr=False)
    new: Part = field(repr=False)

    @property
    def text(self) -> str:
        """The source text with this change."""
        words = ast.unparse(self.new)
        plain = self._with(words)
        if isinstance(self.new, ast.stmt):
            return plain
        enclosed = self._with(f"({words})")
        try:
            return plain if _meaning(plain) == _meaning(enclosed) else enclosed
        except SyntaxError:
            return enclosed

    @property
    def diff(self) -> str:
        """The changed lines, with two lines before and after."""
        lines = difflib.unified_diff(self.source.split("\n"), self.text.split("\n"), n=2)
        return "\n".join(line.rstrip() for line in list(lines)[2:])

    def _with(self, words: str) -> str:
        lines = self.source.encode().splitlines(keepends=True)  # columns count bytes
        last = self.old.end_lineno or self.old.lineno
        before = [*lines[: self.old.lineno - 1], lines[self.old.lineno - 1][: self.old.col_offset]]
        after = [lines[last - 1][self.old.end_col_offset :], *lines[last:]]
        return b"".join([*before, words.encode(), *after]).decode()


def changes(source: str) -> Iterator[Change]:
    """Return all changes of a source text."""
    counts: Counter[str] = Counter()
    for statement in ast.parse(source).body:
        for owner in list_defined_names(statement)[:1]:
            outer = () if isinstance(statement, DEFINITIONS) else (owner,)
            for scope, node in walk_editable_nodes(statement, outer):
                for edit in generate_edits(node):
                    old, new = edit.old[0], edit.new[0]
                    # Without its definition, a name cannot even be used.
                    if edit.kind in _KINDS and old is not statement:
                        place = f"{'.'.join(scope)}:{edit.kind}"
                        counts[place] += 1
                        yield Change(f"{place}:{counts[place]}", owner, source, old, new)


def sample(among: Iterable[Change], size: int, seed: int) -> list[Change]:
    """Return a random sample, which stays nearly the same when changes are added or taken away."""

    def rank(change: Change) -> bytes:
        return hashlib.sha256(f"{seed} {change.name}".encode()).digest()

    return sorted(among, key=rank)[:size]


def dependents(source: str, algorithms: Collection[str]) -> dict[str, set[str]]:
    """Return for each name that a module defines the algorithms that can depend on it.

    Constants can be read from outside. So all depend on them, unless only other classes use them.
    """
    body = ast.parse(source).body
    uses: dict[str, set[str]] = {}
    for statement in body:
        names = {node.id for node in ast.walk(statement) if isinstance(node, ast.Name)}
        for name in list_defined_names(statement) or [
            ""
        ]:  # "": what is done when the module is loaded
            uses.setdefault(name, set()).update(names - {name})
    reached = {algorithm: _reached({algorithm, ""}, uses) for algorithm in algorithms}
    found = {name: {user for user in algorithms if name in reached[user]} for name in uses}
    used = set().union(*uses.values())
    for statement in body:
        for name in list_defined_names(statement) if isinstance(statement, ASSIGNMENTS) else ():
            if found[name] or name not in used:
                found[name] = set(algorithms)
    return found


def _reached(names: set[str], uses: dict[str, set[str]]) -> set[str]:
    more = names.union(*(uses.get(name, ()) for name in names))
    return names if more == names else _reached(more, uses)


def _meaning(source: str) -> str:
    return ast.dump(ast.parse(source))
