"""Detects whether a file is based on the current template or on the original course's.

Each class of a template has *traits*: the names that it defines, and the shapes of its statements
with all names removed. A trait that a file has kept is evidence for that template, and a trait that
it has lost counts a third as much against it. So no single name decides, and neither do comments or
added code. A file that resembles neither template is treated as based on the current one.

Both courses' templates have much in common, and a file that has only those parts resembles the
shorter one. So if a file imports the framework in a way that the original course could not, it must
also have code that only that course provided. If it imports our provided code as well, it is ours.

The original course's templates may not be distributed, so their traits are stored as hashes.
tests/original_traits.py writes them.
"""

from __future__ import annotations

import ast
import json
import zlib
from collections.abc import Iterable, Mapping
from functools import lru_cache
from pathlib import Path

from emulators.engine.inspection.fingerprints import is_noop_or_print
from emulators.engine.inspection.imported_files import (
    imported_lecture_modules,
    imported_module_names,
)
from emulators.engine.inspection.source import cached_syntax_tree
from emulators.execution.course.catalog import current_course
from emulators.execution.course.earlier_templates import CURRENT_TEMPLATE, ORIGINAL
from emulators.execution.course.templates.provided_code import per_run_sources
from emulators.execution.course.templates.unedited import provided_template_path, template_text
from emulators.support.base.file_cache import cached_while_files_unchanged

Traits = Mapping[str, set[str]]
"""Hashed traits by class name. Traits outside any class are under the empty name."""
TRAITS_FILE = "original.json"
"""The file next to a declaration that has the traits of each edition of the original template."""
_MIN_STATEMENT_NODES = 6
"""A statement with fewer syntax nodes is too common to be a trait."""
_RETAINED_TRAIT_WEIGHT = 3
_CLEAR_LINE_OVERLAP = 0.75
"""A file with more than this fraction of the current template's lines is clearly based on it."""
_MIN_EXCLUSIVE_SHARE = 1 / 3
"""It takes more than this fraction of the original's exclusive traits to rule out chance."""
_MIN_EXCLUSIVE_TRAITS = 6
"""It also takes this many. A student who writes a plain message class gets three or four."""
_LEAF_NODES = (ast.JoinedStr, ast.Name, ast.Constant)


def has_original_template(lecture: int) -> bool:
    """Return whether the original course had a template for a lecture."""
    return _traits_file(lecture) is not None


@cached_while_files_unchanged
def detect_template(lecture: int, file: Path) -> str:
    """Return `ORIGINAL` if a file is based on the original template, or else `CURRENT_TEMPLATE`."""
    traits_file = _traits_file(lecture)
    if traits_file is None:
        return CURRENT_TEMPLATE
    try:
        source = file.read_bytes()
        template = provided_template_path(lecture, file).read_bytes()
        if _classify_source(source, template, traits_file.read_bytes()) == CURRENT_TEMPLATE:
            return CURRENT_TEMPLATE
        modules = imported_module_names(source)
        if any(module.startswith("emulators.api") for module in modules):
            if imported_lecture_modules(source):
                return CURRENT_TEMPLATE
            has_old_import = "emulators.Device" in modules
            if not has_old_import and not _has_code_of_original_only(lecture, source):
                return CURRENT_TEMPLATE
    except OSError, SyntaxError, ValueError, RecursionError:
        return CURRENT_TEMPLATE
    return ORIGINAL


@lru_cache(maxsize=64)  # Every test case and every run asks again.
def _classify_source(source: bytes, template: bytes, editions: bytes) -> str:
    """Return `ORIGINAL` or `CURRENT_TEMPLATE`, whichever a student's `source` resembles more.

    `template` is the current template. `editions` is the content of `TRAITS_FILE`, which describes
    the original one.
    """
    template_lines = set(template.splitlines())
    shared_lines = template_lines.intersection(source.splitlines())
    if len(shared_lines) > _CLEAR_LINE_OVERLAP * len(template_lines):
        return CURRENT_TEMPLATE  # This is the usual case, and it needs no parsing.
    current_score, original_score = similarity_scores(source, template, editions)
    # A file that resembles neither template has no positive score, and counts as current.
    return ORIGINAL if original_score > max(current_score, 0) else CURRENT_TEMPLATE


def similarity_scores(file: bytes, template: bytes, editions: bytes) -> tuple[int, int]:
    """Return how similar a file is to the current template, and to the original one.

    The arguments are the contents of the file, the current template and the `TRAITS_FILE`. The
    original has several editions, and the closest one counts.
    """
    imported = _imported_names(cached_syntax_tree(file))
    current = _traits_of_source(template)
    traits = dict(_traits_of_source(file))
    # Importing a class or a name from the current template counts as keeping it.
    for name in imported & current.keys():
        traits[name] = current[name]
    imported_traits = {_hash_trait(name) for name in imported}
    traits[""] = traits[""] | imported_traits  # The name "" holds the traits outside any class.
    original_score = max(_similarity(traits, edition) for edition in _parse_editions(editions))
    return _similarity(traits, current), original_score


def _imported_names(tree: ast.Module) -> set[str]:
    """Return the names that a file imports, or extends through a module as in ``module.Base``."""
    names = {node.name for node in ast.walk(tree) if isinstance(node, ast.alias)}
    for statement in tree.body:
        if isinstance(statement, ast.ClassDef):
            names.update(base.attr for base in statement.bases if isinstance(base, ast.Attribute))
    return names


def _similarity(file: Traits, template: Traits) -> int:
    """Score how much of a template's code a file has kept, class by class.

    Classes that the file lacks do not count.
    """
    score = 0
    for name, traits in template.items():
        if name in file:
            retained = traits & file[name]
            lost = traits - file[name]
            score += _RETAINED_TRAIT_WEIGHT * len(retained) - len(lost)
    return score


def _has_code_of_original_only(lecture: int, source: bytes) -> bool:
    """Return whether a file's classes have enough traits that our provided code lacks."""
    provided = _current_traits(lecture)
    file_traits = _traits_of_source(source)
    for edition in _original_editions(lecture):
        exclusive_count = 0
        retained_count = 0
        for name in edition.keys() & file_traits.keys():
            common_traits = [traits[name] for traits in provided if name in traits]
            exclusive_traits = edition[name].difference(*common_traits)
            exclusive_count += len(exclusive_traits)
            retained_count += len(exclusive_traits & file_traits[name])
        is_large_share = retained_count > _MIN_EXCLUSIVE_SHARE * exclusive_count
        if is_large_share and retained_count >= _MIN_EXCLUSIVE_TRAITS:
            return True
    return False


# -- what a student has added or removed


def count_added_statements(lecture: int, tree: ast.Module) -> int:
    """Count the distinct statement shapes in a file that no template of the lecture has.

    Statements that do nothing or only print are not counted.
    """
    provided: set[str] = set()
    for template in (*_current_traits(lecture), *_original_editions(lecture)):
        provided.update(*template.values())

    shapes = set()
    for node in ast.walk(tree):
        if isinstance(node, ast.stmt) and not is_noop_or_print(node):
            trait = _trait_of(node)
            # A trait is either a single name, or a shape with spaces between its node types.
            if trait is not None and " " in trait:
                shapes.add(_hash_trait(trait))
    return len(shapes - provided)


def classes_with_removed_code(lecture: int, file: Path, names: Iterable[str]) -> list[str]:
    """Return the named classes that lack code which each edition of the original template has.

    Added code does not count, because the original course's tasks often ask for it.
    Raises SyntaxError and OSError.
    """
    editions = _original_editions(lecture)
    file_traits = _traits_of_source(file.read_bytes())
    shortened_classes = []
    for name in names:
        versions = [edition[name] for edition in editions if name in edition]
        if not versions or name not in file_traits:
            continue
        in_every_edition = set.intersection(*versions)
        if not in_every_edition.issubset(file_traits[name]):
            shortened_classes.append(name)
    return shortened_classes


# -- traits


def _current_traits(lecture: int) -> list[Traits]:
    """Return the traits of the template and of its provided modules, which students copy from."""
    template = template_text(current_course(), lecture)
    return [_traits_of_source(source) for source in (template, *per_run_sources(template))]


def _original_editions(lecture: int) -> list[Traits]:
    file = _traits_file(lecture)
    return [] if file is None else _parse_editions(file.read_bytes())


def _traits_file(lecture: int) -> Path | None:
    course = current_course()
    folder = course.declaration_path(lecture) if lecture in course else None
    if folder is None:
        return None
    file = folder / TRAITS_FILE
    return file if file.is_file() else None


def _parse_editions(content: bytes) -> list[Traits]:
    """Parse a `TRAITS_FILE`, which has space-separated hashes by class name for each edition."""
    return [
        {name: set(hashes.split()) for name, hashes in edition.items()}
        for edition in json.loads(content)
    ]


@lru_cache(maxsize=32)
def _traits_of_source(source: bytes) -> Traits:
    return extract_traits(cached_syntax_tree(source))


def extract_traits(tree: ast.Module) -> Traits:
    """Return the hashed traits of a file, by the name of the class that has them."""
    traits: dict[str, set[str]] = {"": set()}
    for statement in tree.body:
        class_name = statement.name if isinstance(statement, ast.ClassDef) else ""
        hashes = traits.setdefault(class_name, set())
        for node in ast.walk(statement):
            trait = _trait_of(node)
            if trait is not None:
                hashes.add(_hash_trait(trait))
    return traits


def _trait_of(node: ast.AST) -> str | None:
    """Return the feature by which a node helps to recognize a template, or None.

    For a node that defines a function, an attribute or a constant, that is its name. For any other
    statement, it is the statement's shape: the types of its syntax nodes, separated by spaces. Very
    short statements are too common to count.
    """
    match node:
        case ast.FunctionDef(name=name) | ast.Attribute(attr=name, ctx=ast.Store()):
            return name.strip("_")
        case ast.Name(id=name, ctx=ast.Store()) if name.isupper():
            return name
        case ast.Expr(ast.Call(ast.Name("todo"))):  # Students are supposed to remove it.
            return None
        case ast.stmt():
            node_types = _node_types(node)
            if len(node_types) >= _MIN_STATEMENT_NODES:
                return " ".join(node_types)
    return None


def _node_types(node: ast.AST) -> list[str]:
    """List the types of a node and its descendants in preorder, leaving out nested statements."""
    # A call without arguments is skipped, so that `self.index()` has the shape of `self.index`.
    is_bare_call = isinstance(node, ast.Call) and not node.args and not node.keywords
    types = [] if is_bare_call else [type(node).__name__]
    if not isinstance(node, _LEAF_NODES):
        for child in ast.iter_child_nodes(node):
            if not isinstance(child, (ast.stmt, ast.expr_context)):
                types += _node_types(child)
    return types


def _hash_trait(trait: str) -> str:
    """Hash a trait to four hexadecimal digits, the form in which `TRAITS_FILE` stores it."""
    return f"{zlib.crc32(trait.encode()) & 0xFFFF:04x}"
