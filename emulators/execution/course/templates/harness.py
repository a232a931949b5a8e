"""Puts the template's version of a lecture's harness back into a student's file.

The harness is the provided code that makes demands on a solution, such as its clients. Only the
syntax tree is edited. The student's code keeps its line numbers, and a restored statement gets the
line of the statement that it replaces, so reports still point into the student's file.
"""

from __future__ import annotations

import ast
import copy
from functools import cached_property, lru_cache
from itertools import product
from pathlib import Path

from emulators.engine.inspection.file_parts import Binding, FileParts, names_read
from emulators.engine.inspection.name_usage import get_import_variable
from emulators.engine.inspection.source import parse_source, read_source
from emulators.execution.course.catalog import current_course
from emulators.execution.course.earlier_templates import ORIGINAL
from emulators.execution.course.templates.choice import choose_template
from emulators.execution.course.templates.inputs import RandomInput
from emulators.execution.course.templates.provided_code import ProvidedCode, load_provided_code
from emulators.execution.course.templates.renaming import Identifier, find_renamings, rename


def changed_harness_parts(lecture: int, file: Path, template: str = "") -> list[str]:
    """Return the inputs and parts of the harness that a file has changed.

    `template` is the kind of template that the file is based on, or empty for `choose_template`.
    Raises SyntaxError and OSError.
    """
    course = current_course()
    if lecture not in course or not course[lecture].harness:
        return []
    harness = _load_harness(course.roots, lecture, file, read_source(file))
    if harness is None or not harness.changed_parts:
        return []
    if choose_template(lecture, file, template) == ORIGINAL:
        # The original tasks often ask for changes to clients, and we cannot restore their code.
        return []
    return harness.changed_parts


def tree_with_provided_harness(lecture: int, file: Path, template: str = "") -> ast.Module | None:
    """Return the syntax tree of a file, with its harness restored to that of the template.

    Return None if the harness is unchanged. `template` is as for `changed_harness_parts`. The tree
    is cached, so do not modify it.
    Raises SyntaxError and OSError.
    """
    if not changed_harness_parts(lecture, file, template):
        return None
    harness = _load_harness(current_course().roots, lecture, file, read_source(file))
    return None if harness is None else harness.restored_tree


@lru_cache(maxsize=16)
def _load_harness(
    course_roots: tuple[str, ...], lecture: int, file: Path, source: bytes
) -> _Harness | None:
    """Return the harness in `source`, the content of `file`, or None if nothing can have changed.

    `course_roots` only keep the cached results of different courses apart.
    """
    provided = load_provided_code(lecture, file)
    return None if provided is None else _Harness(provided, source)


class _Harness:
    """The harness in a student's file. Every run asks about it, so the answers are cached."""

    def __init__(self, provided: ProvidedCode, source: bytes) -> None:
        self._provided = provided
        self._source = source
        self._file = provided.parse_parts(source)
        self._renamings: dict[Identifier, Identifier] = {}
        self.changed_parts = self._list_changed_parts()
        # A file that imports the template gets the names from there.
        if self.changed_parts and not self._file.imports_template:
            self._renamings = find_renamings(
                provided.template.tree, self._file.tree, provided.list_inherited_members()
            )
        if self._renamings:
            self._file = self._parse_with_template_names()
            self.changed_parts = self._list_changed_parts()

    def _parse_with_template_names(self) -> FileParts:
        tree = parse_source(self._source)
        rename(tree, self._renamings)
        return FileParts(tree, self._provided.template_name)

    def _list_changed_parts(self) -> list[str]:
        changes = self._provided.changed_parts(self._file)
        in_harness = [part for part in changes if self._provided.is_harness(part, self._file)]
        inputs = self._provided.changed_inputs(self._file)
        constants = [old.name for old in self._renamings.values() if self._is_constant(old)]
        return list(dict.fromkeys(in_harness + inputs + constants))

    def _is_constant(self, identifier: Identifier) -> bool:
        """Return whether this is a constant of the harness.

        A suite may set it by name to demand more, so the second test needs the template's name.
        """
        return identifier.kind == "variable" and self._provided.is_harness_constant(identifier.name)

    @cached_property
    def restored_tree(self) -> ast.Module:
        # The source is parsed again, because the tree of `self._file` is shared.
        file = self._parse_with_template_names()
        restorer = _Restorer(self._provided, file)
        inputs = {drawn.part: drawn for drawn in self._provided.inputs_in(file)}
        for part in self.changed_parts:
            if part in inputs:
                restorer.restore_input(inputs[part])
            else:
                restorer.restore(part)
        restorer.restore_deleted_names()
        own_names = {old: new for new, old in self._renamings.items() if not self._is_constant(old)}
        rename(file.tree, own_names)
        return file.tree


class _Restorer:
    """Edits the tree of a `file`, one part at a time."""

    def __init__(self, provided: ProvidedCode, file: FileParts) -> None:
        self.file = file
        self._provided = provided
        self._template = provided.template

    def restore(self, part: str) -> None:
        """Undo every change to a part, and put it back if it is a member that was deleted.

        A part is a top-level name such as `Client`, or a member such as `Client.run`.
        """
        originals = self._list_originals(part)
        owner, _, member = part.partition(".")
        if member and owner in self.file.classes_extending_template:
            originals = []  # Without its own version, the class inherits the template's.
        for binding in self._provided.student_bindings(part, self.file):
            self._undo(binding, originals)
        if member and part not in self.file.bindings:
            definition = self.file.classes[owner]
            definition.body += _copy_to_line(originals, definition)

    def restore_input(self, drawn: RandomInput) -> None:
        """Put back the draw of an input, and the members for it that the student has deleted."""
        drawn.restore(self.file)
        needed = {f"{drawn.owner}.__init__", *self._provided.input_dependencies}
        for part in self._template.members(drawn.owner):
            if part in needed - self.file.bindings.keys() and drawn.owner in self.file.classes:
                self.restore(part)

    def restore_deleted_names(self) -> None:
        """Put back each top-level name that the file lacks and the restored code uses."""
        bindings = self._template.bindings
        constructors = [f"{drawn.owner}.__init__" for drawn in self._provided.inputs]
        needed = self._provided.harness | self._provided.dependencies_of(constructors)
        needed &= bindings.keys()
        if self.file.imports_template:  # It shares the template's definitions.
            needed = {name for name in needed if bindings[name][0].is_import}
        missing = (needed | self._provided.input_dependencies) - self.file.bindings.keys()
        names = [name for name in reversed(bindings) if name in missing]
        # A definition may use further names, which then go before it.
        while name := self._insert_first_used(names):
            names.remove(name)

    def _list_originals(self, part: str) -> list[ast.stmt]:
        originals = [copy.copy(statement) for statement in self._template.definitions(part)]
        for statement in originals:
            # An import is narrowed, or it would also undo the student's other definitions.
            if isinstance(statement, (ast.Import, ast.ImportFrom)):
                statement.names = [
                    alias for alias in statement.names if get_import_variable(alias) == part
                ]
        return originals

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

    def _insert_first_used(self, names: list[str]) -> str | None:
        """Define the first of `names` that the file reads, before it does so. Return that name."""
        body = self.file.tree.body
        for name, (index, statement) in product(names, enumerate(body)):
            if any(name in names_read(inner) for inner in _statements_in(statement)):
                body[index:index] = _copy_to_line(self._list_originals(name), statement)
                return name
        return None


def _restore_header(definition: ast.ClassDef, original: ast.ClassDef) -> None:
    header = _copy_to_line([original], definition)[0]
    for field in ("bases", "keywords", "decorator_list"):
        setattr(definition, field, getattr(header, field))


def _statements_in(statement: ast.stmt) -> list[ast.stmt]:
    return [statement, *statement.body] if isinstance(statement, ast.ClassDef) else [statement]


def _copy_to_line(statements: list[ast.stmt], location: ast.stmt) -> list[ast.stmt]:
    """Copy statements, and give all their nodes the line number of `location`."""
    copies = copy.deepcopy(statements)
    line = location.lineno
    for statement in copies:
        for node in ast.walk(statement):
            if "lineno" in node._attributes:
                vars(node).update(lineno=line, end_lineno=line, col_offset=0, end_col_offset=0)
    return copies
