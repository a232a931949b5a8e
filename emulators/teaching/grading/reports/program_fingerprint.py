"""A hash of a program that ignores its names, strings, comments, layout and order.

The program is cut into *pieces*: its functions, and each other statement of the module and its
classes. Within a piece, the names and strings that the author chose are numbered as they appear,
which gives the piece's *shape*. A name that pieces can share, such as an attribute, is then
identified by the positions at which it appears. So renaming and reordering change nothing, but it
does matter which of two attributes or functions a piece uses.
"""

from __future__ import annotations

import ast
import hashlib
from collections import defaultdict, deque
from collections.abc import Iterator
from typing import NamedTuple

from emulators.engine.inspection.fingerprints import is_noop_or_print
from emulators.Medium import Medium

_HASH_LENGTH = 24
_FUNCTION_NODES = (ast.FunctionDef, ast.AsyncFunctionDef)
_IGNORED_FIELDS = frozenset({"annotation", "returns", "type_comment", "simple", "ctx", "kind"})
_LIBRARY_ATTRIBUTES = frozenset(
    dir(Medium) + dir(set) + dir(dict) + dir(list) + dir(str) + dir(deque)
)
"""Attributes that mean the same in every program, unless they are attributes of `self`."""


class ProgramPiece(NamedTuple):
    """A function, or another statement of a module or class."""

    shape: str
    """A hash of the piece in which numbers replace the author's names and strings."""
    shared_names: dict[str, int]
    """The names in it that other pieces can use too, each with its number in this piece."""
    defined_names: set[str]
    """Those of the shared names that this piece defines or assigns to."""


class _Statement(NamedTuple):
    node: ast.stmt
    class_name: str
    """The class whose body has the statement, or empty if the module has it."""


class _FileNames(NamedTuple):
    """The names that the author of a file has chosen."""

    shared: set[str]
    """The names of classes, functions, global variables and attributes."""
    keywords: set[str]
    """The names that a keyword argument can refer to: all parameters, and the shared names."""
    import_aliases: dict[str | None, str]
    """The original name for each name after ``import … as``."""


def fingerprint_program(tree: ast.Module, template_shapes: set[str]) -> str:
    """Return a hash that is equal for programs which differ only in names, layout and order.

    Only pieces whose shape is not among the `template_shapes` count. The result also covers which
    pieces use the same names, so that differently connected pieces differ.
    """
    pieces = split_into_pieces(tree)
    added_pieces = [piece for piece in pieces if piece.shape not in template_shapes]
    roles = _compute_roles(pieces, template_shapes)
    descriptions = []
    for piece in added_pieces:
        piece_roles = [roles[name] for name in piece.shared_names]
        descriptions.append((piece.shape, piece_roles))
    return _hash(sorted(descriptions))


def _compute_roles(pieces: list[ProgramPiece], template_shapes: set[str]) -> dict[str, str]:
    """Return the role of each shared name: a hash of where it occurs, which survives renaming."""
    names_read_by_additions: set[str] = set()
    for piece in pieces:
        if piece.shape not in template_shapes:
            names_read_by_additions |= piece.shared_names.keys() - piece.defined_names

    # For each name, collect the shapes that contain it, and its number within each shape.
    occurrences: dict[str, set[tuple[str, int]]] = defaultdict(set)
    for piece in pieces:
        if piece.shape in template_shapes:
            # A piece of the template matters only where it defines a name that the additions use.
            names = piece.defined_names & names_read_by_additions
        else:
            names = set(piece.shared_names)
        for name in names:
            occurrences[name].add((piece.shape, piece.shared_names[name]))
    return {name: _hash(sorted(positions)) for name, positions in occurrences.items()}


def _hash(value: object) -> str:
    return hashlib.sha256(ascii(value).encode()).hexdigest()[:_HASH_LENGTH]


# -- cutting a program into pieces


def split_into_pieces(tree: ast.Module) -> list[ProgramPiece]:
    """Return a piece for each statement of a module and of its classes."""
    statements = list(_walk_statements(tree))
    file_names = _collect_file_names(tree, statements)
    return [_PieceEncoder(statement, file_names).encode() for statement in statements]


def _walk_statements(scope: ast.Module | ast.ClassDef) -> Iterator[_Statement]:
    """Yield the relevant statements of a module or class, and of the classes that it defines."""
    class_name = scope.name if isinstance(scope, ast.ClassDef) else ""
    for node in scope.body:
        if not _is_irrelevant(node):
            yield _Statement(node, class_name)
        if isinstance(node, ast.ClassDef):
            yield from _walk_statements(node)


def _is_irrelevant(node: object) -> bool:
    if isinstance(node, ast.AnnAssign):
        return node.value is None
    if isinstance(node, (ast.Expr, ast.Pass)):
        return is_noop_or_print(node)
    return isinstance(node, (ast.Import, ast.ImportFrom))


# -- the names that the author has chosen


def _collect_file_names(tree: ast.Module, statements: list[_Statement]) -> _FileNames:
    shared_names: set[str] = set()
    for statement in statements:
        shared_names |= _find_defined_names(statement.node)

    parameters = set()
    import_aliases = {}
    for node in ast.walk(tree):
        if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store):
            shared_names.add(node.attr)
        elif isinstance(node, ast.ClassDef):
            shared_names |= _find_declared_fields(node)
        elif isinstance(node, ast.arg):
            parameters.add(node.arg)
        elif isinstance(node, ast.alias):
            import_aliases[node.asname] = node.name
    return _FileNames(shared_names, parameters | shared_names, import_aliases)


def _find_declared_fields(class_node: ast.ClassDef) -> set[str]:
    """Return the attributes that a class declares with a type hint, as a dataclass does."""
    fields: set[str] = set()
    for statement in class_node.body:
        if isinstance(statement, ast.AnnAssign):
            fields |= _find_assigned_variables(statement.target)
    return fields


def _find_defined_names(statement: ast.stmt) -> set[str]:
    if isinstance(statement, (*_FUNCTION_NODES, ast.ClassDef)):
        return {statement.name}
    return _find_assigned_variables(statement)


def _find_assigned_variables(root: ast.AST) -> set[str]:
    return {
        node.id
        for node in ast.walk(root)
        if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)
    }


def _find_local_names(function: ast.FunctionDef | ast.AsyncFunctionDef) -> set[str]:
    """Return the names that are local to a function, or to any scope inside it."""
    local_names = set()
    global_names = set()
    for node in ast.walk(function):
        if isinstance(node, ast.Global):
            global_names.update(node.names)
        elif isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
            local_names.add(node.id)
        elif isinstance(node, ast.arg):
            local_names.add(node.arg)
        elif node is not function and not isinstance(node, ast.alias):
            # `def`, `class`, `except … as` and the patterns of `case` all bind their field `name`.
            bound_name = getattr(node, "name", None)
            if bound_name:
                local_names.add(bound_name)
    return local_names - global_names


# -- the shape of one piece


class _PieceEncoder:
    """Turns one statement into a `ProgramPiece`, by flattening its syntax tree into tokens."""

    def __init__(self, statement: _Statement, file_names: _FileNames) -> None:
        self._root = statement.node
        self._class_name = statement.class_name
        self._file_names = file_names
        self._numbers: dict[tuple[str, str], int] = {}
        """The number of each name or string so far, by its namespace and its spelling."""
        self._defined_names = _find_defined_names(self._root)
        self._local_names: set[str] = set()
        self._self_name = ""
        if isinstance(self._root, _FUNCTION_NODES):
            self._local_names = _find_local_names(self._root)
            if parameters := self._root.args.args:
                self._self_name = parameters[0].arg

    def encode(self) -> ProgramPiece:
        """Return the piece for the statement."""
        owner_token = self._assign_number("shared", self._class_name) if self._class_name else ""
        tokens = [owner_token, *self._tokenize(self._root)]
        shared_names = {
            name: number
            for (namespace, name), number in self._numbers.items()
            if namespace == "shared"
        }
        return ProgramPiece(_hash(tokens), shared_names, self._defined_names & shared_names.keys())

    def _assign_number(self, namespace: str, name: str) -> int:
        """Return the number of a name in this piece. A new name gets the next free number."""
        return self._numbers.setdefault((namespace, name), len(self._numbers))

    def _tokenize(self, node: object) -> Iterator[object]:
        """Yield the tokens of a node or a list of nodes, with numbers for names and strings."""
        match node:
            case list():
                yield "["
                for item in node:
                    if not _is_irrelevant(item):
                        yield from self._tokenize(item)
                yield "]"
            case ast.AnnAssign(target=target, value=ast.expr() as value):
                yield from self._tokenize(ast.Assign([target], value))
            case ast.ClassDef() if node is self._root:  # its body has pieces of its own
                yield self._assign_number("shared", node.name)
                yield from self._tokenize([*node.bases, *node.decorator_list])
            case ast.Constant(value=str(text)):
                yield self._assign_number("text", text)
            case ast.Constant(value=value):
                yield ascii(value)
            case ast.AST():
                yield type(node).__name__
                yield from self._tokenize_fields(node)

    def _tokenize_fields(self, node: ast.AST) -> Iterator[object]:
        if isinstance(node, (ast.Global, ast.Nonlocal)):
            for name in node.names:
                yield self._encode_name(node, name)
            return
        for field_name, value in ast.iter_fields(node):
            if field_name in _IGNORED_FIELDS:
                continue
            if isinstance(value, str):
                yield self._encode_name(node, value)
            else:
                yield from self._tokenize(value)

    def _encode_name(self, node: ast.AST, name: str) -> int | str:
        """Return a number for a name that the author has chosen, and any other name as it is."""
        if isinstance(node, ast.Attribute):
            return self._encode_attribute(node)
        if isinstance(node, ast.keyword):
            if name in self._file_names.keywords:
                return self._assign_number("keyword", name)
            return name
        is_local = name in self._local_names and node is not self._root
        if is_local or isinstance(node, ast.arg):
            return self._assign_number("local", name)
        if name in self._file_names.shared:
            return self._assign_number("shared", name)
        return self._file_names.import_aliases.get(name, name)

    def _encode_attribute(self, node: ast.Attribute) -> int | str:
        """Return a number for an attribute that the author has defined, and else its name."""
        name = node.attr
        is_on_self = isinstance(node.value, ast.Name) and node.value.id == self._self_name
        is_from_library = name in _LIBRARY_ATTRIBUTES and not is_on_self
        if is_from_library or name not in self._file_names.shared:
            return name
        if isinstance(node.ctx, ast.Store):
            self._defined_names.add(name)
        return self._assign_number("shared", name)
