"""Mechanical changes of a program: a comparison, a constant, an operator, something dropped.

What cannot be part of an algorithm stays as it is: texts, annotations, and what only shows or logs.
"""

from __future__ import annotations

import ast
import copy
import difflib
import hashlib
from collections import Counter
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, field
from typing import Any

_SHOWING = {"print_result", "appearance", "__str__", "__repr__"}
_LOGGING = {"print", "log"}
_ANNOTATIONS = {"annotation", "returns"}
_DEFINITIONS = (ast.ClassDef, ast.FunctionDef, ast.AsyncFunctionDef)
_ASSIGNMENTS = (ast.Assign, ast.AugAssign, ast.AnnAssign)
_DROPPED = (*_ASSIGNMENTS, ast.Expr, ast.Return, ast.Break, ast.Continue, ast.Raise, ast.Delete)
_EXTREMES = {"min": "max", "max": "min"}


def _both_ways(*pairs: tuple[type, type]) -> dict[type, type]:
    return dict(pairs) | {second: first for first, second in pairs}


_COMPARISONS = {
    "boundary": _both_ways((ast.Lt, ast.LtE), (ast.Gt, ast.GtE)),
    "comparison": _both_ways(
        (ast.Lt, ast.Gt),
        (ast.LtE, ast.GtE),
        (ast.Eq, ast.NotEq),
        (ast.Is, ast.IsNot),
        (ast.In, ast.NotIn),
    ),
}
_OPERATORS = {
    **_both_ways(
        (ast.Add, ast.Sub),
        (ast.Mult, ast.FloorDiv),
        (ast.BitOr, ast.BitAnd),
        (ast.LShift, ast.RShift),
        (ast.And, ast.Or),
    ),
    ast.Div: ast.Mult,
    ast.Pow: ast.Mult,
    ast.Mod: ast.FloorDiv,
}
Part = ast.expr | ast.stmt
Edit = tuple[str, Part, Part]
"""The kind of a change, the old part, and the new one."""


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
        for owner in _defined(statement)[:1]:
            scope = () if isinstance(statement, _DEFINITIONS) else (owner,)
            for path, (kind, old, new) in _edits_within(statement, scope):
                if old is not statement:  # without its definition a name cannot even be used
                    place = f"{'.'.join(path)}:{kind}"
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
        for name in _defined(statement) or [""]:  # "": what is done when the module is loaded
            uses.setdefault(name, set()).update(names - {name})
    reached = {algorithm: _reached({algorithm, ""}, uses) for algorithm in algorithms}
    found = {name: {user for user in algorithms if name in reached[user]} for name in uses}
    used = set().union(*uses.values())
    for statement in body:
        for name in _defined(statement) if isinstance(statement, _ASSIGNMENTS) else ():
            if found[name] or name not in used:
                found[name] = set(algorithms)
    return found


def _reached(names: set[str], uses: dict[str, set[str]]) -> set[str]:
    more = names.union(*(uses.get(name, ()) for name in names))
    return names if more == names else _reached(more, uses)


def _defined(statement: ast.AST) -> list[str]:
    """Return the names that a definition or an assignment binds."""
    if isinstance(statement, _DEFINITIONS):
        return [statement.name]
    nodes = ast.walk(statement) if isinstance(statement, _ASSIGNMENTS) else ()
    return [node.id for node in nodes if isinstance(node, ast.Name) and type(node.ctx) is ast.Store]


def _edits_within(node: ast.AST, path: tuple[str, ...]) -> Iterator[tuple[tuple[str, ...], Edit]]:
    """Return the edits of a node and of all below it, each with the definitions around it."""
    if _only_shows(node):
        return
    if isinstance(node, _DEFINITIONS):
        path = (*path, node.name)
    for edit in (*_replacements(node), *_omissions(node)):
        yield path, edit
    annotations = [getattr(node, name, None) for name in _ANNOTATIONS]
    for child in ast.iter_child_nodes(node):
        if child not in annotations:
            yield from _edits_within(child, path)


def _only_shows(node: ast.AST) -> bool:
    match node:
        case ast.Expr(ast.Constant()) | ast.JoinedStr() | ast.AnnAssign(value=None):
            return True
        case ast.Expr(ast.Call(ast.Name(name) | ast.Attribute(attr=name))):
            return name in _LOGGING
    return not _SHOWING.isdisjoint(_defined(node))


def _replacements(node: ast.AST) -> Iterator[Edit]:
    match node:
        case ast.Compare(ops=operators):
            for kind, others in _COMPARISONS.items():
                for at, operator in enumerate(operators):
                    if other := others.get(type(operator)):
                        changed = [*operators[:at], other(), *operators[at + 1 :]]
                        yield kind, node, _but(node, ops=changed)
        case ast.BinOp() | ast.AugAssign() | ast.BoolOp() if type(node.op) in _OPERATORS:
            kind = "and-or" if isinstance(node, ast.BoolOp) else "arithmetic"
            yield kind, node, _but(node, op=_OPERATORS[type(node.op)]())
        case ast.Constant(bool(truth)):
            yield "constant", node, ast.Constant(not truth)
        case ast.Constant(int(number) | float(number)):
            yield "constant", node, ast.Constant(number + 1)
        case ast.Name(name) if name in _EXTREMES:
            yield "min-max", node, _but(node, id=_EXTREMES[name])


def _omissions(node: ast.AST) -> Iterator[Edit]:
    if isinstance(node, _DROPPED):
        yield "no-statement", node, ast.Pass()
    match node:
        case ast.If(test) | ast.IfExp(test):
            yield "always", test, ast.Constant(value=True)
            yield "never", test, ast.Constant(value=False)
        case ast.While(test) if not isinstance(test, ast.Constant):
            yield "always", test, ast.Constant(value=True)
        case ast.comprehension(ifs=tests):
            for test in tests:
                yield "always", test, ast.Constant(value=True)
        case ast.UnaryOp(ast.Not(), operand):
            yield "no-not", node, operand
        case ast.BoolOp(values=operands):
            for dropped in operands:
                rest = [operand for operand in operands if operand is not dropped]
                yield "no-operand", node, _but(node, values=rest) if rest[1:] else rest[0]


def _but(node: Part, **fields: Any) -> Part:
    changed = copy.copy(node)
    vars(changed).update(fields)
    return changed


def _meaning(source: str) -> str:
    return ast.dump(ast.parse(source))
