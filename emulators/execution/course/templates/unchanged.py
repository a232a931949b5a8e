"""Finds the code that is still as the student got it.

Each of two questions tolerates other edits:

- Is a *function* provided code, so that reports should not point at it? Only comments, docstrings
  and type hints may differ (`UnchangedCode`).
- Is a *class* unchanged, or a mere copy, so that it is not the student's work? It may also have
  other variable names, more output and unused members (`is_unchanged_class`).

Classes are also compared with the fingerprints in the lecture's `EarlierTemplates`.
"""

from __future__ import annotations

import ast
import os
import re
import sys
from collections import deque
from functools import lru_cache
from pathlib import Path
from types import CodeType

from emulators.Device import WorkerDevice
from emulators.engine.inspection.class_source import (
    FunctionNode,
    classes_in,
    classes_without_unused_members,
    defines_class,
    methods_of,
    used_classes,
)
from emulators.engine.inspection.device_classes import per_run_files
from emulators.engine.inspection.file_parts import names_read, split_into_parts
from emulators.engine.inspection.fingerprints import (
    exact_fingerprint,
    is_noop_or_print,
    structural_fingerprint,
)
from emulators.engine.inspection.source import (
    cached_syntax_tree,
    current_source_text,
    decode_source_leniently,
    read_source,
    syntax_tree_or_empty,
)
from emulators.engine.inspection.syntax_trees import first_line
from emulators.execution.course.catalog import current_course
from emulators.execution.course.earlier_templates import (
    EarlierTemplates,
    earlier_templates_for_file,
)
from emulators.support.base.file_cache import cached_while_files_unchanged
from emulators.support.base.source_locations import is_per_run_file

# -- Is a function provided code?


class UnchangedCode:
    """Distinguishes a lecture's provided code from a student's own. Files are read on demand."""

    def __init__(self, lecture: int) -> None:
        self._course = current_course()
        self._lecture = lecture
        self._unchanged_lines: dict[str, list[range]] = {}  # by file

    def is_provided(self, code: CodeType) -> bool:
        """Return whether code belongs to a function that is unchanged from the template.

        Comments, docstrings and type hints are ignored. If the template is unknown, no code counts
        as provided. All code of a lecture's per-run module is provided.
        """
        if code.co_name == "<module>":
            return is_per_run_file(code.co_filename)
        return self.is_provided_line(code.co_filename, code.co_firstlineno)

    def is_provided_line(self, file: str, line: int) -> bool:
        """Return whether a line is inside a function that is unchanged from the template."""
        if file not in self._unchanged_lines:
            self._unchanged_lines[file] = self._find_unchanged_lines(file)
        return any(line in lines for lines in self._unchanged_lines[file])

    def _find_unchanged_lines(self, file: str) -> list[range]:
        """Return the line ranges of a file's functions that a template has in the same form."""
        if is_per_run_file(file):
            return [range(sys.maxsize)]  # all of them
        provided = self._template_fingerprints(file)
        if not provided:
            return []
        functions = _fingerprint_functions(current_source_text(file))
        return [lines for lines, fingerprint in functions if fingerprint in provided]

    def _template_fingerprints(self, file: str) -> set[str]:
        """Fingerprint the functions of the lecture's template, and of one named like `file`."""
        # Imported here, because most runs never ask, and start faster without it.
        from emulators.execution.course.templates.unedited import provided_template_text

        template_names = {os.path.basename(file)}
        lecture = self._course.get(self._lecture)
        if lecture is not None:
            template_names.add(f"{lecture.file}.py")
        fingerprints: set[str] = set()
        for name in template_names:
            if text := provided_template_text(name, file, self._course.roots):
                fingerprints.update(fingerprint for _, fingerprint in _fingerprint_functions(text))
        return fingerprints


@lru_cache(maxsize=16)
def _fingerprint_functions(source: str | bytes) -> list[tuple[range, str]]:
    """Return the line range and the fingerprint of each top-level function and each method."""
    functions = []
    pending = deque(syntax_tree_or_empty(source).body)
    while pending:
        node = pending.popleft()
        if isinstance(node, ast.ClassDef):
            pending.extend(node.body)
        elif isinstance(node, ast.FunctionDef):
            first = first_line(node)
            last = node.end_lineno or first
            functions.append((range(first, last + 1), exact_fingerprint(node)))
    return functions


# -- Is a class unchanged, or a mere copy?


def is_unchanged_class(file: Path, name: str, template: Path | None = None) -> bool:
    """Return whether a class, and the provided classes that it uses, are as the student got them.

    Members that the student has added but never uses do not count as changes.
    """
    try:
        as_written = classes_in(file)
        trimmed = _classes_without_unused_additions(file, template)
        template_classes = {} if template is None else classes_in(template)
    except OSError, SyntaxError, ValueError:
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
    except OSError, SyntaxError, ValueError:
        return False
    earlier = earlier_templates_for_file(file)
    if definition is None:
        return False
    for method in methods_of(definition):
        fingerprints = earlier.mistaken.get(f"{name}.{method.name}", "").split()
        if fingerprints and structural_fingerprint(method, made=definition) in fingerprints:
            return True
    return False


@cached_while_files_unchanged
def find_duplicated_class(file: Path, name: str, template: Path) -> str:
    """Return the provided class that a student's class merely duplicates, or an empty string.

    A duplicate is a copy under a new name, or a subclass that adds nothing.
    """
    try:
        contents = (file.read_bytes(), template.read_bytes())
        return _find_duplicated_class(file, name, template, contents)
    except OSError:
        return ""


@lru_cache(maxsize=64)
def _find_duplicated_class(
    file: Path, name: str, template: Path, contents: tuple[bytes, bytes]
) -> str:
    """Implement `find_duplicated_class`. The `contents` of the two files are only a cache key."""
    try:
        definition = _classes_without_unused_additions(file, template).get(name)
        template_classes = _provided_classes(template)
    except OSError, SyntaxError, ValueError:
        return ""
    if definition is None or name in template_classes:
        return ""

    base = _only_base_name(definition)
    if _may_be_patched(file, {name, base}):
        return ""

    extends_provided_class = base in template_classes and (
        not defines_class(file, base) or is_unchanged_class(file, base, template)
    )
    may_get_members = bool(definition.decorator_list or definition.keywords)
    is_empty = not may_get_members and all(map(is_noop_or_print, definition.body))
    if extends_provided_class and is_empty:
        return base

    earlier = earlier_templates_for_file(template)
    for provided_name in (*earlier.given, *template_classes):
        original = template_classes.get(provided_name)
        if _matches_provided_class(definition, original, earlier, copy_of=provided_name):
            return provided_name
    return ""


def _may_be_patched(file: Path, classes: set[str]) -> bool:
    """Return whether a file may change any of the classes from outside.

    It may if it assigns to one, as in ``Node.run = run``, or uses one while it is being imported,
    as in ``install(Node)``.
    """
    try:
        parts = split_into_parts(read_source(file), template_name="")
    except RecursionError:  # The file is nested too deeply to tell, so its runs have to decide.
        return True
    for statement in parts.tree.body:
        is_definition = isinstance(statement, (ast.ClassDef, FunctionNode))
        if not is_definition and classes & names_read(statement):
            return True
    members = [member for name in classes for member in parts.members(name)]
    return any(binding.is_patch for member in members for binding in parts.bindings[member])


def _provided_classes(template: Path) -> dict[str, ast.ClassDef]:
    """Return the classes of a template, and those of the per-run modules that it imports."""
    classes: dict[str, ast.ClassDef] = {}
    for statement in cached_syntax_tree(read_source(template)).body:
        if isinstance(statement, ast.ImportFrom):
            for module_file in per_run_files(statement.module or ""):
                classes |= classes_in(Path(module_file))
    return classes | classes_in(template)


def _only_base_name(definition: ast.ClassDef) -> str:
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
        fingerprints.append(_fingerprint_class(original))
    return bool(fingerprints) and _fingerprint_class(definition, name=copy_of) in fingerprints


def _fingerprint_class(definition: ast.ClassDef, name: str = "") -> str:
    """Return the structural fingerprint of a whole class, under another `name` if one is given."""
    return structural_fingerprint(part=definition, made=definition, name=name)
