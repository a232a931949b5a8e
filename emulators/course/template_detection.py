"""The one place that decides which template a file rests on: ours, or the original course's.

Each class of a template has traits: the names that it defines, and the shapes of its statements
without any name. A trait that a file has kept speaks for that template, and one that it has lost
speaks a third as much against it. So no single name decides, nor a comment, nor what was added. A
file that resembles neither template is judged by our rules.

The original course's templates may not be distributed, so their traits are stored as hashes.
tests/contract/make_original_traits.py writes them.
"""

from __future__ import annotations

import ast
import json
import zlib
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from functools import lru_cache
from pathlib import Path

from emulators.course.catalog import current_course
from emulators.course.earlier_templates import CURRENT_TEMPLATE, ORIGINAL
from emulators.course.provided_templates import provided_template_path
from emulators.inspection.fingerprints import is_noop_or_print
from emulators.inspection.source import cached_syntax_tree

Traits = Mapping[str, set[str]]
"""Hashed traits by the name of their class; those outside of classes are under the empty name."""
TRAITS_FILE = "original.json"
"""The file beside a declaration that has the traits of each edition of the original template."""
_LEAST_NODES = 6
"""A shorter statement could be anybody's."""


def has_original_template(lecture: int) -> bool:
    """Return whether the original course had a template for a lecture."""
    return _traits_file(lecture) is not None


def detect_template(lecture: int, file: Path) -> str:
    """Return `ORIGINAL` for a file on the template of the original course, or else `CURRENT_TEMPLATE`."""
    known = _traits_file(lecture)
    if known is None:
        return CURRENT_TEMPLATE
    try:
        files = (file, provided_template_path(lecture, file), known)
        return _template_of(*(path.read_bytes() for path in files))
    except (OSError, SyntaxError, ValueError, RecursionError):
        return CURRENT_TEMPLATE


@lru_cache(maxsize=16)  # every case asks, and every run
def _template_of(file: bytes, template: bytes, editions: bytes) -> str:
    lines = set(template.splitlines())
    if 4 * len(lines.intersection(file.splitlines())) > 3 * len(lines):
        return CURRENT_TEMPLATE  # the usual file, which then need not be taken apart
    ours, original = similarity_scores(file, template, editions)
    return ORIGINAL if original > max(ours, 0) else CURRENT_TEMPLATE


def count_added_statements(lecture: int, tree: ast.Module) -> int:
    """Count the shapes of the statements in a file that no template of the lecture has."""
    ours = _traits_of_source(current_course().template_path(lecture).read_bytes())
    known = _traits_file(lecture)
    editions = json.loads(known.read_bytes()) if known else []
    given = set().union(*ours.values())
    given.update(trait for edition in editions for trait in " ".join(edition.values()).split())
    statements = (node for node in ast.walk(tree) if isinstance(node, ast.stmt))
    shapes = {
        _hashed(trait)
        for statement in statements
        if not is_noop_or_print(statement)
        for trait in _traits_of(statement)
        if " " in trait  # any other is a name
    }
    return len(shapes - given)


def classes_with_removed_code(lecture: int, file: Path, names: Iterable[str]) -> list[str]:
    """Return the named classes that lack code which each edition of the original template has.

    Added code does not count, because the original course's tasks often ask for it.
    Raises SyntaxError and OSError.
    """
    known = _traits_file(lecture)
    editions = json.loads(known.read_bytes()) if known else []
    kept = _traits_of_source(file.read_bytes())
    shortened = []
    for name in names:
        versions = [set(edition[name].split()) for edition in editions if name in edition]
        if versions and name in kept and set.intersection(*versions) - kept[name]:
            shortened.append(name)
    return shortened


def _traits_file(lecture: int) -> Path | None:
    course = current_course()
    folder = course.declaration_path(lecture) if lecture in course else None
    return folder / TRAITS_FILE if folder is not None and (folder / TRAITS_FILE).is_file() else None


def similarity_scores(file: bytes, template: bytes, editions: bytes) -> tuple[int, int]:
    """Return how much a file resembles our template, and the nearest edition of the original."""
    tree, ours = cached_syntax_tree(file), _traits_of_source(template)
    imported = {node.name for node in ast.walk(tree) if isinstance(node, ast.alias)}
    bases = (base for node in tree.body for base in getattr(node, "bases", ()))
    imported |= {base.attr for base in bases if isinstance(base, ast.Attribute)}
    kept = {**_traits_of_source(file), **{name: ours[name] for name in imported & ours.keys()}}
    kept[""] = kept[""] | set(map(_hashed, imported))
    originals = (
        {name: set(hashes.split()) for name, hashes in edition.items()}
        for edition in json.loads(editions)
    )
    return _resemblance(kept, ours), max(_resemblance(kept, original) for original in originals)


def _resemblance(file: Traits, template: Traits) -> int:
    """Count the traits that were kept and lost. A class that is gone says nothing."""
    pairs = [(template[name], file[name]) for name in template if name in file]
    return sum(3 * len(given & kept) - len(given - kept) for given, kept in pairs)


@lru_cache(maxsize=32)
def _traits_of_source(source: bytes) -> Traits:
    return extract_traits(cached_syntax_tree(source))


def extract_traits(tree: ast.Module) -> Traits:
    """Return the traits of a file."""
    found: dict[str, set[str]] = defaultdict(set, {"": set()})
    for statement in tree.body:
        texts = (text for node in ast.walk(statement) for text in _traits_of(node))
        owner = statement.name if isinstance(statement, ast.ClassDef) else ""
        found[owner] |= set(map(_hashed, texts))
    return dict(found)


def _hashed(trait: str) -> str:
    return f"{zlib.crc32(trait.encode()) & 0xFFFF:04x}"


def _traits_of(node: ast.AST) -> Iterator[str]:
    match node:
        case ast.FunctionDef(name=name) | ast.Attribute(attr=name, ctx=ast.Store()):
            yield name.strip("_")
        case ast.Name(id=name, ctx=ast.Store()) if name.isupper():
            yield name
        case ast.Expr(ast.Call(ast.Name("todo"))):  # it is meant to go
            pass
        case ast.stmt() if len(kinds := _shape(node, [])) >= _LEAST_NODES:
            yield " ".join(kinds)


def _shape(node: ast.AST, kinds: list[str]) -> list[str]:
    """Add the kinds of the nodes of a statement to a list, without the statements inside it."""
    if not (isinstance(node, ast.Call) and not node.args and not node.keywords):
        kinds.append(type(node).__name__)  # self.index() is self.index
    for part in () if isinstance(node, _LEAVES) else ast.iter_child_nodes(node):
        if not isinstance(part, (ast.stmt, ast.expr_context)):
            _shape(part, kinds)
    return kinds


_LEAVES = (ast.JoinedStr, ast.Name, ast.Constant)
