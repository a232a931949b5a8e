"""Puts the template's version of a lecture's harness back into a student's file.

The harness is the provided code that makes demands on a solution, such as its clients. Only the
syntax tree is edited. The student's code keeps its line numbers, and a restored statement gets the
line of the statement that it replaces, so reports still point into the student's file.
"""

from __future__ import annotations

import ast
import copy
from functools import lru_cache
from pathlib import Path

from emulators.course.catalog import current_course
from emulators.course.earlier_templates import ORIGINAL
from emulators.course.inputs import RandomInput
from emulators.course.provided_code import ProvidedCode, load_provided_code
from emulators.course.template_detection import detect_template
from emulators.inspection.file_parts import Binding, FileParts, names_read
from emulators.inspection.source import parse_source, read_source
from emulators.inspection.syntax_trees import find_nodes

_IMPORTS = (ast.Import, ast.ImportFrom)


def changed_harness_parts(lecture: int, file: Path, template: str = "") -> list[str]:
    """Return the inputs and parts of the harness that a file has changed.

    The harness is the provided code that makes demands on a solution, such as its clients.
    `template` is the kind of template that the file is based on, or empty to detect it.
    Raises SyntaxError and OSError.
    """
    course = current_course()
    if lecture not in course or not course[lecture].harness:
        return []
    if (template or detect_template(lecture, file)) == ORIGINAL:
        # The original course's code cannot be restored, and its tasks often ask for changes to
        # clients.
        return []
    return _changed_harness(course.roots, lecture, file, read_source(file))


def can_restore_harness(lecture: int, file: Path) -> bool:
    """Return whether a file still has the names that tie the template's harness to the rest.

    If a student has renamed one of them, or replaced a provided message class, even a correct
    solution would fail with that harness.
    Raises SyntaxError and OSError.
    """
    return _harness_fits(current_course().roots, lecture, file, read_source(file))


def tree_with_provided_harness(lecture: int, file: Path, template: str = "") -> ast.Module | None:
    """Return the syntax tree of a file, with its harness restored to that of the template.

    Return None if the harness is unchanged, or if the template's harness no longer fits the file.
    `template` is the kind of template that the file is based on, or empty to detect it. The tree is
    cached, so do not modify it. Raises SyntaxError and OSError.
    """
    if not changed_harness_parts(lecture, file, template) or not can_restore_harness(lecture, file):
        return None
    return _restore_harness(current_course().roots, lecture, file, read_source(file))


@lru_cache(maxsize=16)
def _changed_harness(
    course_roots: tuple[str, ...], lecture: int, file: Path, source: bytes
) -> list[str]:
    """Return the parts of the harness that `source`, the content of `file`, has changed.

    `course_roots` are the root folders of the current course. They keep the cached results of
    different courses apart.
    """
    provided = load_provided_code(lecture, file)
    if provided is None:
        return []
    parts = provided.parse_parts(source)
    changes = [part for part in provided.changed_parts(parts) if provided.is_harness(part, parts)]
    return list(dict.fromkeys(changes + provided.changed_inputs(parts)))


@lru_cache(maxsize=16)
def _harness_fits(course_roots: tuple[str, ...], lecture: int, file: Path, source: bytes) -> bool:
    """Return whether `source`, the content of `file`, has every name that its harness needs.

    `course_roots` are the root folders of the current course. They keep the cached results of
    different courses apart.
    """
    provided = load_provided_code(lecture, file)
    if provided is None:
        return True
    parts = provided.parse_parts(source)
    changed_inputs = provided.changed_inputs(parts)
    if changed_inputs and changed_inputs == _changed_harness(course_roots, lecture, file, source):
        return True
    if provided.has_own_messages(parts):  # The provided harness would send the wrong classes.
        return False
    if parts.classes_extending_template:  # it gets the names from the template
        return True
    return _harness_interface_names(provided).issubset(identifiers([parts.tree]))


def _harness_interface_names(provided: ProvidedCode) -> set[str]:
    """Return the names that connect the template's harness to the rest of the template.

    These are the names that the template defines, and that occur both inside and outside the
    harness.
    """
    inside: list[ast.AST] = []
    outside: list[ast.AST] = []
    for statement in provided.template.tree.body:
        if getattr(statement, "name", None) in provided.harness:
            inside.append(statement)
        else:
            outside.append(statement)
    return identifiers(inside) & identifiers(outside) & _defined_names(provided.template.tree)


def identifiers(trees: list[ast.AST]) -> set[str]:
    """Return every name that some code uses or defines, including attribute names."""
    names = {node.id for node in find_nodes(ast.Name, *trees)}
    names |= {node.attr for node in find_nodes(ast.Attribute, *trees)}
    return names.union(*map(_defined_names, trees))


def _defined_names(tree: ast.AST) -> set[str]:
    """Return the names of the classes, functions and attributes that some code defines."""
    names = {node.name for node in find_nodes(ast.ClassDef, tree)}
    names |= {node.name for node in find_nodes(ast.FunctionDef, tree)}
    attributes = find_nodes(ast.Attribute, tree)
    return names | {node.attr for node in attributes if isinstance(node.ctx, ast.Store)}


@lru_cache(maxsize=16)
def _restore_harness(
    course_roots: tuple[str, ...], lecture: int, file: Path, source: bytes
) -> ast.Module:
    """Parse `source`, the content of `file`, and undo its changes to the harness.

    `course_roots` are the root folders of the current course. They keep the cached results of
    different courses apart.
    """
    provided = load_provided_code(lecture, file)
    assert provided is not None  # The caller has found changes, so there is a template.
    restorer = _Restorer(provided, FileParts(parse_source(source), provided.template_name))
    inputs = {drawn.part: drawn for drawn in provided.inputs_in(restorer.file)}
    for part in _changed_harness(course_roots, lecture, file, source):
        if part in inputs:
            restorer.restore_input(inputs[part])
        else:
            restorer.restore(part)
    restorer.restore_imports()
    return restorer.file.tree


class _Restorer:
    """Edits the tree of a `file`, one part at a time."""

    def __init__(self, provided: ProvidedCode, file: FileParts) -> None:
        self.file = file
        self._provided = provided
        self._template = provided.template

    def restore(self, part: str) -> None:
        """Undo every change to a part, and put the part back if the student has deleted it.

        A part is a top-level name such as `Client`, or a member such as `Client.run`.
        """
        # An import is narrowed to the part, or it would also undo the student's other definitions.
        originals = [
            _single_import(part, statement) if isinstance(statement, _IMPORTS) else statement
            for statement in self._template.definitions(part)
        ]
        owner, _, member = part.partition(".")
        if member and owner in self.file.classes_extending_template:
            originals = []  # Without its own version, the class inherits the template's.
        elif member and self._has_provided_header(owner):
            # The class may have the bases of another edition, which lack what the member needs.
            _restore_header(self.file.classes[owner], self._template.classes[owner])
        for binding in self._provided.student_bindings(part, self.file):
            self._undo(binding, originals)
        was_deleted = part not in self.file.bindings
        if not was_deleted:
            return
        if member:
            definition = self.file.classes[owner]
            definition.body += _copy_to_line(originals, definition)
        else:
            self._insert_before_use(part, originals)

    def restore_input(self, drawn: RandomInput) -> None:
        """Put back the draw of an input, and the code for it that the student has deleted."""
        drawn.restore(self.file)
        needed = {f"{drawn.owner}.__init__", *self._provided.input_dependencies}
        for part in reversed(self._template.bindings):  # Each goes before the code that uses it.
            owner, _, member = part.partition(".")
            is_deleted = part not in self.file.bindings
            if part in needed and is_deleted and (not member or owner in self.file.classes):
                self.restore(part)

    def restore_imports(self) -> None:
        """Add the imports that the template's harness needs and the student's file lacks."""
        needed = self._provided.harness | self._provided.input_dependencies
        for name in sorted(needed - self.file.bindings.keys()):
            for statement in self._template.definitions(name):
                if isinstance(statement, _IMPORTS):
                    self._insert_before_use(name, [_single_import(name, statement)])

    def _has_provided_header(self, name: str) -> bool:
        """Return whether a class of the template still has the header of one of its editions.

        A student's own bases must stay if only a member of the class belongs to the harness.
        """
        is_in_both = name in self.file.classes and name in self._template.classes
        return is_in_both and not self._provided.student_bindings(name, self.file)

    def _undo(self, binding: Binding, originals: list[ast.stmt]) -> None:
        """Neutralize a student's statement, so that the template's `originals` take effect.

        A patch, which assigns to the part from outside its scope, is replaced with `pass`. So is a
        statement for which there is no original.
        """
        statement = binding.statement
        original = originals[0] if originals else None
        if binding.is_patch or original is None:
            self._replace(statement, _copy_to_line([ast.Pass()], statement))
        elif isinstance(statement, ast.ClassDef) and isinstance(original, ast.ClassDef):
            _restore_header(statement, original)  # Each member is a part of its own.
        else:
            # The statement stays, because it may bind other names as well.
            self._replace(statement, [statement, *_copy_to_line(originals, statement)])

    def _replace(self, statement: ast.stmt, replacements: list[ast.stmt]) -> None:
        """Replace a statement with a list of statements, wherever it is nested in the file."""
        for node in ast.walk(self.file.tree):
            for _, block in ast.iter_fields(node):
                if isinstance(block, list) and statement in block:
                    index = block.index(statement)
                    block[index : index + 1] = replacements
                    return

    def _insert_before_use(self, name: str, statements: list[ast.stmt]) -> None:
        """Insert statements before the first top-level statement that reads `name`, if any."""
        body = self.file.tree.body
        for index, statement in enumerate(body):
            if any(name in names_read(inner) for inner in _statements_in(statement)):
                body[index:index] = _copy_to_line(statements, statement)
                return


def _restore_header(definition: ast.ClassDef, original: ast.ClassDef) -> None:
    """Give a class the bases, keywords and decorators of the template's class."""
    header = _copy_to_line([original], definition)[0]
    for field in ("bases", "keywords", "decorator_list"):
        setattr(definition, field, getattr(header, field))


def _statements_in(statement: ast.stmt) -> list[ast.stmt]:
    """Return a statement itself and, for a class, the statements of its body."""
    return [statement, *statement.body] if isinstance(statement, ast.ClassDef) else [statement]


def _single_import(name: str, statement: ast.Import | ast.ImportFrom) -> ast.stmt:
    """Return a copy of an import statement that binds only `name`."""
    narrowed = copy.copy(statement)
    narrowed.names = [alias for alias in statement.names if _bound_name(alias) == name]
    return narrowed


def _bound_name(alias: ast.alias) -> str:
    """Return the name that an import binds, which is ``os`` for ``import os.path``."""
    return (alias.asname or alias.name).partition(".")[0]


def _copy_to_line(statements: list[ast.stmt], location: ast.stmt) -> list[ast.stmt]:
    """Copy statements, and give all their nodes the line number of `location`."""
    copies = copy.deepcopy(statements)
    line = location.lineno
    for statement in copies:
        for node in ast.walk(statement):
            if "lineno" in node._attributes:
                vars(node).update(lineno=line, end_lineno=line, col_offset=0, end_col_offset=0)
    return copies
