"""Files of a class that are equal but for names, comments and layout, without the template.

A file is cut into pieces: its functions, and each other statement of the module and its classes.
In a piece, the names and texts that the author chose are numbered as they appear. A name that
pieces share is then described by where it appears. So neither names nor the order of pieces matter,
but it does matter which of two attributes or functions is used.
"""

from __future__ import annotations

import ast
import hashlib
from collections import defaultdict, deque
from collections.abc import Iterator
from typing import Generic, NamedTuple, TypeVar

from emulators.course.catalog import current_course
from emulators.course.provided_templates import template_editions
from emulators.course.template_detection import count_added_statements
from emulators.inspection.fingerprints import is_noop_or_print
from emulators.inspection.source import decode_source_leniently, parse_source
from emulators.Medium import Medium

LEAST_ADDED = 4
"""With fewer statements of its own, a file could be anybody's."""
_MOST_BYTES = 200_000
_NOBODYS = frozenset(name for kind in (Medium, set, dict, list, str, deque) for name in dir(kind))
"""Attributes that mean the same in every program, unless they are those of `self`."""
_FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef)
_IGNORED = frozenset({"annotation", "returns", "type_comment", "simple", "ctx", "kind"})
Author = TypeVar("Author")


class EqualFiles(Generic[Author]):
    """Compares the files of a class, one after another, and keeps only a hash of each.

    `not_compared` counts the files that do not parse, or are too large or too deeply nested.
    """

    def __init__(self, lecture: int) -> None:
        self.not_compared = 0
        self._lecture = lecture
        editions = [_parsed(text) for text in template_editions(current_course(), lecture)]
        self._given = {piece.form for edition in editions for piece in _pieces(edition)}
        self._authors: defaultdict[str, list[tuple[Author, str]]] = defaultdict(list)

    def add(self, author: Author, program: bytes, team: str = "") -> None:
        """Take note of a program in UTF-8. The members of one `team` may have the same."""
        try:
            tree = _parsed(program)
            if count_added_statements(self._lecture, tree) >= LEAST_ADDED:
                self._authors[_essence(list(_pieces(tree)), self._given)].append((author, team))
        except (SyntaxError, ValueError, RecursionError, MemoryError):
            self.not_compared += 1

    @property
    def compared(self) -> int:
        """The number of files that have enough of their own to be compared."""
        return sum(map(len, self._authors.values()))

    def largest_first(self) -> list[list[Author]]:
        """Return the authors of each program that was handed in more than once."""
        found = [
            [author for author, _ in authors]
            for authors in self._authors.values()
            if len({team or place for place, (_, team) in enumerate(authors)}) > 1
        ]
        return sorted(found, key=len, reverse=True)


def _parsed(program: bytes) -> ast.Module:
    if len(program) > _MOST_BYTES:
        raise ValueError("the program is too large")
    return parse_source(decode_source_leniently(program))


class _Piece(NamedTuple):
    """A function or statement: a hash of it without own names, and those that others can share.

    `shared` has the number of each such name in the piece. `bound` are those that it defines.
    """

    form: str
    shared: dict[str, int]
    bound: set[str]


def _essence(pieces: list[_Piece], given: set[str]) -> str:
    """Return a hash of the pieces that are not given, and of how they share names."""
    own = [piece for piece in pieces if piece.form not in given]
    read = {name for piece in own for name in piece.shared.keys() - piece.bound}
    places = defaultdict(set)
    for piece in pieces:
        for name in piece.bound & read if piece.form in given else piece.shared:
            places[name].add((piece.form, piece.shared[name]))
    roles = {name: _hashed(sorted(found)) for name, found in places.items()}
    return _hashed(sorted([piece.form, *map(roles.get, piece.shared)] for piece in own))


def _hashed(value: object) -> str:
    return hashlib.sha256(ascii(value).encode()).hexdigest()[:24]


def _pieces(tree: ast.Module) -> Iterator[_Piece]:
    parts = list(_parts(tree, ""))
    names = {name for part, _ in parts for name in _defined(part)}
    names |= _stored(tree, "attr") | set(_fields(tree))
    parameters = {node.arg for node in ast.walk(tree) if isinstance(node, ast.arg)} | names
    aliases = {node.asname: node.name for node in ast.walk(tree) if isinstance(node, ast.alias)}
    for part, owner in parts:
        yield _Reader(part, names, parameters, aliases).piece(owner)


def _fields(tree: ast.Module) -> Iterator[str]:
    """Return the attributes that classes declare by a type hint, as a dataclass does."""
    for node in ast.walk(tree):
        for statement in node.body if isinstance(node, ast.ClassDef) else ():
            if isinstance(statement, ast.AnnAssign):
                yield from _stored(statement.target, "id")


def _parts(whole: ast.Module | ast.ClassDef, owner: str) -> Iterator[tuple[ast.stmt, str]]:
    """Return the statements of a module or class, each with the name of its class."""
    for statement in whole.body:
        if not _is_left_out(statement):
            yield statement, owner
        if isinstance(statement, ast.ClassDef):
            yield from _parts(statement, statement.name)


def _is_left_out(node: object) -> bool:
    """Return whether a node is an import, a docstring, a type hint alone, or only prints."""
    if isinstance(node, ast.AnnAssign):
        return node.value is None
    is_idle = isinstance(node, (ast.Expr, ast.Pass)) and is_noop_or_print(node)
    return is_idle or isinstance(node, (ast.Import, ast.ImportFrom))


def _stored(whole: ast.AST, field: str) -> set[str]:
    """Return the variables (`field` is ``id``) or attributes (``attr``) that are assigned to."""
    nodes = (node for node in ast.walk(whole) if isinstance(getattr(node, "ctx", None), ast.Store))
    return {getattr(node, field) for node in nodes if hasattr(node, field)}


def _defined(part: ast.stmt) -> set[str]:
    """Return the names that a statement gives to its module or class."""
    if isinstance(part, (*_FUNCTIONS, ast.ClassDef)):
        return {part.name}
    return _stored(part, "id")


class _Reader:
    """Reads one statement of a module or class.

    `names` and `parameters` are all that the file defines, `aliases` the names of ``import … as``.
    """

    def __init__(
        self, part: ast.stmt, names: set[str], parameters: set[str], aliases: dict[str | None, str]
    ) -> None:
        self._part, self._names, self._parameters, self._aliases = part, names, parameters, aliases
        self._numbers: dict[tuple[str, str], int] = {}
        self._bound = _defined(part)
        self._local: set[str] = set()
        self._self = ""
        if isinstance(part, _FUNCTIONS):
            self._self = next((argument.arg for argument in part.args.args), "")
            self._local = set(_variables(part))

    def piece(self, owner: str) -> _Piece:
        """Return the statement as a piece of the class `owner`, or of the module."""
        words = [owner and self._number("shared", owner), *self._words(self._part)]
        shared = {name: place for (kind, name), place in self._numbers.items() if kind == "shared"}
        return _Piece(_hashed(words), shared, self._bound & shared.keys())

    def _number(self, kind: str, name: str) -> int:
        return self._numbers.setdefault((kind, name), len(self._numbers))

    def _words(self, node: object) -> Iterator[object]:
        match node:
            case list():
                yield "["
                for part in node:
                    yield from () if _is_left_out(part) else self._words(part)
                yield "]"
            case ast.AnnAssign(target=target, value=ast.expr() as value):
                yield from self._words(ast.Assign([target], value))
            case ast.ClassDef() if node is self._part:  # its body has pieces of its own
                yield self._number("shared", node.name)
                yield from self._words([*node.bases, *node.decorator_list])
            case ast.Constant(value=str(text)):
                yield self._number("text", text)
            case ast.Constant(value=value):
                yield ascii(value)
            case ast.AST():
                yield type(node).__name__
                for name, part in ast.iter_fields(node):
                    if name not in _IGNORED:
                        yield from self._field(node, part)

    def _field(self, node: ast.AST, part: object) -> Iterator[object]:
        if isinstance(node, (ast.Global, ast.Nonlocal)):
            yield from (self._name(node, name) for name in node.names)
        elif isinstance(part, str):
            yield self._name(node, part)
        else:
            yield from self._words(part)

    def _name(self, node: ast.AST, name: str) -> int | str:
        """Return the number of a name that the author has chosen, and any other as it is."""
        if isinstance(node, ast.keyword):
            return self._number("keyword", name) if name in self._parameters else name
        if isinstance(node, ast.Attribute):
            is_of_self = isinstance(node.value, ast.Name) and node.value.id == self._self
            if name not in self._names or (name in _NOBODYS and not is_of_self):
                return name
            if isinstance(node.ctx, ast.Store):
                self._bound.add(name)
        elif isinstance(node, ast.arg) or (name in self._local and node is not self._part):
            return self._number("local", name)
        return (
            self._number("shared", name) if name in self._names else self._aliases.get(name, name)
        )


def _variables(function: ast.FunctionDef | ast.AsyncFunctionDef) -> set[str]:
    """Return the names that are local to a function, or to anything inside it."""
    local, declared = set(), set()
    for node in ast.walk(function):
        match node:
            case ast.Global(names=names):
                declared.update(names)
            case ast.Name(id=name, ctx=ast.Store()) | ast.arg(arg=name):
                local.add(name)
            case _ if node is not function and not isinstance(node, ast.alias):
                local.add(getattr(node, "name", None) or "")  # of `def`, `except` or `case`
    return local - declared
