"""Finds the code that is still as the student got it.

Each of three questions tolerates other edits:

- Is a *function* provided code, so that reports should not point at it? Only comments, docstrings
  and type hints may differ (`UnchangedCode`).
- Is a *class* unchanged, or a mere copy, so that it is not the student's work? It may also have
  other variable names, more output and unused members (`is_unchanged_class`).
- Is a *task* unfinished? It is still a stub, or it only prints (`open_parts`).

Classes and stubs are also compared with the fingerprints in the lecture's `EarlierTemplates`.
"""

from __future__ import annotations

import ast
import os
import re
import sys
from collections import deque
from collections.abc import Container
from functools import lru_cache
from pathlib import Path
from types import CodeType

from emulators.base.file_cache import cached_while_files_unchanged
from emulators.base.source_locations import is_per_run_file
from emulators.course.catalog import current_course
from emulators.course.earlier_templates import EarlierTemplates, earlier_templates_for_file
from emulators.Device import WorkerDevice
from emulators.inspection.class_source import (
    FunctionNode,
    classes_in,
    classes_without_unused_members,
    defines_class,
    methods_by_qualified_name,
    methods_of,
    reachable_definitions,
    used_classes,
)
from emulators.inspection.device_classes import per_run_files
from emulators.inspection.fingerprints import (
    exact_fingerprint,
    is_noop_or_print,
    loose_fingerprint,
    structural_fingerprint,
)
from emulators.inspection.source import (
    cached_syntax_tree,
    current_source_text,
    decode_source_leniently,
    read_source,
    syntax_tree_or_empty,
)
from emulators.inspection.syntax_trees import first_line

UNTOUCHED = "still as in the template"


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
        from emulators.course.templates.unedited import provided_template_text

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


# -- Is a task unfinished?


def open_parts(
    file: Path, algorithm: str, template: Path | None = None, reached: Container[int] | None = None
) -> list[str]:
    """Describe the unimplemented methods of a class, and of the classes that it uses.

    These are the `unfinished_parts_with_lines`, each with its location.
    """
    parts = unfinished_parts_with_lines(file, algorithm, template, reached)
    return [format_with_location(description, file, line) for description, line in parts]


def format_with_location(words: str, file: Path, line: int) -> str:
    """Append the file name and the line number to a description."""
    return f"{words} ({file.name}, line {line})"


def unfinished_parts_with_lines(
    file: Path, algorithm: str, template: Path | None = None, reached: Container[int] | None = None
) -> list[tuple[str, int]]:
    """Return a description and a line number for each unimplemented class or method.

    A method is unimplemented if it is empty where the template has a `todo`, if it is an empty
    `run`, or if it is still the stub of an earlier template.

    This covers the class named `algorithm` and the classes that it uses. If `reached` is given,
    only the methods that start on one of those lines count, since a failing run is "not implemented
    yet" only if it called one. The result is empty if a file cannot be read or parsed.
    """
    try:
        methods = {} if template is None else methods_by_qualified_name(classes_in(template))
        todo_methods = {name for name, method in methods.items() if _calls_todo(method)}
        definitions = list(reachable_definitions(classes_in(file), algorithm))
        earlier = earlier_templates_for_file(template or file)
        parts = []
        for name, definition in definitions:
            is_method = "." in name
            if is_method and reached is not None and first_line(definition) not in reached:
                continue
            if state := _describe_if_unfinished(name, definition, todo_methods, earlier):
                parts.append((f"{name} is {state}", definition.lineno))
    except (OSError, SyntaxError, ValueError):
        return []
    return parts


def has_unfinished_parts(file: Path, algorithm: str) -> bool:
    """Return whether any part of a class calls `todo`, or is still an empty or untouched stub."""
    try:
        definitions = dict(reachable_definitions(classes_in(file), algorithm))
    except (OSError, SyntaxError, ValueError):
        return False
    earlier = earlier_templates_for_file(file)
    for name, definition in definitions.items():
        if isinstance(definition, FunctionNode) and _calls_todo(definition):
            return True
        if _describe_if_unfinished(name, definition, todo_methods=set(), earlier=earlier):
            return True
    return False


def is_left_to_student(function: FunctionNode) -> bool:
    """Return whether a template's function is for students to write: empty, or with a `todo`."""
    return _calls_todo(function) or _is_empty_function(function)


def _describe_if_unfinished(
    name: str, definition: ast.AST, todo_methods: set[str], earlier: EarlierTemplates
) -> str | None:
    """Say in what way a class or method is unfinished, or return None if it is not.

    `todo_methods` names the methods that call `todo` in the current template.
    """
    # `earlier.left_open` has the space-separated fingerprints of the stubs of earlier templates.
    if stubs := earlier.left_open.get(name, "").split():
        if isinstance(definition, ast.ClassDef):
            fingerprint = _fingerprint_class(definition)
        else:
            fingerprint = loose_fingerprint(definition)
        if fingerprint in stubs:
            return f"empty, {UNTOUCHED}" if _is_empty_function(definition) else UNTOUCHED

    is_task_for_student = name in todo_methods or name in earlier.left_open
    needs_code = is_task_for_student or name.endswith(".run")
    return "empty" if needs_code and _is_empty_function(definition) else None


@lru_cache(maxsize=1024)
def _calls_todo(function: ast.AST) -> bool:
    return any(
        isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and node.func.id == "todo"
        for node in ast.walk(function)
    )


def _is_empty_function(node: ast.AST) -> bool:
    """Return whether a node is a function that does nothing except perhaps print."""
    if not isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)):
        return False
    return all(is_noop_or_print(statement) for statement in node.body)
