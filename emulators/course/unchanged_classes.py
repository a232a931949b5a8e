"""Recognizes classes that a student has left as they were provided, or has merely copied.

Classes are compared by their fingerprints, with both the current template and the earlier ones.
"""

from __future__ import annotations

import ast
import re
from functools import lru_cache
from pathlib import Path

from emulators.course.earlier_templates import EarlierTemplates, earlier_templates_for_file
from emulators.Device import WorkerDevice
from emulators.inspection.class_source import (
    classes_in,
    classes_without_unused_members,
    defines_class,
    methods_of,
    used_classes,
)
from emulators.inspection.device_classes import per_run_files
from emulators.inspection.fingerprints import is_noop_or_print, structural_fingerprint
from emulators.inspection.source import cached_syntax_tree, decode_source_leniently, read_source


def is_unchanged_class(file: Path, name: str, template: Path | None = None) -> bool:
    """Return whether a class, and the provided classes that it uses, are as the student got them.

    Members that the student has added but never uses do not count as changes.
    """
    try:
        as_written = classes_in(file)
        trimmed = _classes_without_unused_additions(file, template)
        template_classes = {} if template is None else classes_in(template)
    except (OSError, SyntaxError, ValueError):
        return False
    earlier = earlier_templates_for_file(template or file)
    # `earlier.given` names the classes that earlier templates provided in full.
    dependencies = {used for used in used_classes(file, name) if used in earlier.given}
    if name not in as_written:
        return False

    def is_unchanged(class_name: str) -> bool:
        original = template_classes.get(class_name)
        return any(
            _matches_provided_class(classes[class_name], original, earlier)
            for classes in (as_written, trimmed)
        )

    return all(is_unchanged(class_name) for class_name in {name, *dependencies})


def has_provided_mistake(file: Path, name: str) -> bool:
    """Return whether a class still has a method that an earlier template provided with a bug."""
    try:
        definition = classes_in(file).get(name)
    except (OSError, SyntaxError, ValueError):
        return False
    earlier = earlier_templates_for_file(file)
    if definition is None:
        return False
    for method in methods_of(definition):
        fingerprints = earlier.mistaken.get(f"{name}.{method.name}", "").split()
        if fingerprints and structural_fingerprint(method, definition) in fingerprints:
            return True
    return False


def find_duplicated_class(file: Path, name: str, template: Path) -> str:
    """Return the provided class that a student's class merely duplicates, or an empty string.

    A duplicate is a copy under a new name, or a subclass that adds nothing.
    """
    try:
        contents = (file.read_bytes(), template.read_bytes())
        return _find_duplicated_class_cached(file, name, template, contents)
    except OSError:
        return ""


@lru_cache(maxsize=64)
def _find_duplicated_class_cached(
    file: Path, name: str, template: Path, contents: tuple[bytes, bytes]
) -> str:
    """Implement `find_duplicated_class`. The `contents` of the two files are only a cache key."""
    try:
        definition = _classes_without_unused_additions(file, template).get(name)
        template_classes = _provided_classes(template)
    except (OSError, SyntaxError, ValueError):
        return ""
    if definition is None or name in template_classes:
        return ""

    base = _only_base_name(definition)
    extends_provided_class = base in template_classes and (
        not defines_class(file, base) or is_unchanged_class(file, base, template)
    )
    if extends_provided_class and all(map(is_noop_or_print, definition.body)):
        return base

    earlier = earlier_templates_for_file(template)
    for provided_name in (*earlier.given, *template_classes):
        original = template_classes.get(provided_name)
        if _matches_provided_class(definition, original, earlier, copy_of=provided_name):
            return provided_name
    return ""


def _provided_classes(template: Path) -> dict[str, ast.ClassDef]:
    """Return the classes of a template, and those of the per-run modules that it imports."""
    classes: dict[str, ast.ClassDef] = {}
    for statement in cached_syntax_tree(read_source(template)).body:
        if isinstance(statement, ast.ImportFrom):
            for module_file in per_run_files(statement.module or ""):
                classes |= classes_in(Path(module_file))
    return classes | classes_in(template)


def _only_base_name(definition: ast.ClassDef) -> str:
    """Return the name of a class's base if it has exactly one, or else an empty string."""
    match definition.bases:
        case [ast.Name(id=name)]:
            return name
    return ""


def _classes_without_unused_additions(file: Path, template: Path | None) -> dict[str, ast.ClassDef]:
    """Return a file's classes without the members that the student has added but never uses."""
    # The framework or the provided code may use any name that appears in them.
    provided_names = set(dir(WorkerDevice))
    if template is not None:
        template_text = decode_source_leniently(template.read_bytes())
        provided_names.update(re.findall(r"\w+", template_text))
    return classes_without_unused_members(file.read_bytes(), frozenset(provided_names))


def _matches_provided_class(
    definition: ast.ClassDef,
    original: ast.ClassDef | None,
    earlier: EarlierTemplates,
    copy_of: str = "",
) -> bool:
    """Return whether a class has the same structure as any version that was provided.

    `original` is the class in the current template, or None if it has none. `earlier.given` has the
    space-separated fingerprints of its earlier versions. With `copy_of`, the class is compared as
    if it had that name instead of its own.
    """
    fingerprints = earlier.given.get(copy_of or definition.name, "").split()
    if original is not None:
        fingerprints.append(structural_fingerprint(original, original))
    if not fingerprints:
        return False
    # The first argument is the part to fingerprint, and the second is the class that contains it.
    return structural_fingerprint(definition, definition, name=copy_of) in fingerprints
