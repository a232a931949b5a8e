"""Recognizes a class that is only an import, a copy or an empty subclass of provided code.

One lecture may provide a class that solves the task of another. Naming or pasting it is no
solution. Extending it is one, and so is reusing one's own work on an earlier exercise. When in
doubt, a class counts as the student's work.
"""

from __future__ import annotations

import ast
import os
from functools import cache
from pathlib import Path

from emulators.engine.inspection.device_classes import candidate_files_of_module
from emulators.engine.inspection.file_parts import FileParts, names_read, split_into_parts
from emulators.engine.inspection.fingerprints import is_noop_or_print, structural_fingerprint
from emulators.engine.inspection.lineage import Ancestor, trace_lineage
from emulators.engine.inspection.slicing import Slice
from emulators.engine.inspection.source import read_source
from emulators.execution.course.catalog import Course, current_course
from emulators.execution.course.templates.provided_code import DISPLAY_METHODS
from emulators.execution.course.templates.unedited import (
    provided_template_path,
    provided_template_text,
)
from emulators.support.base.file_cache import cached_while_files_unchanged
from emulators.support.base.source_locations import is_per_run_file
from emulators.support.bootstrap.course_folders import declaration_folders


@cached_while_files_unchanged
def find_borrowed_class(lecture: int, file: Path, name: str, algorithm: str) -> Ancestor | None:
    """Return the provided class in another file to which the class `name` adds nothing, or None.

    `name` is graded as `algorithm`. What the lecture's template makes that one of is not borrowed.
    """
    try:
        lineage = trace_lineage(file, name)
        empty_names = set()
        for base in lineage.classes:
            if not _adds_nothing(base.definition):
                break
            empty_names.add(base.definition.name)
        else:
            return None
        if os.path.samefile(base.file, file):
            original = _find_pasted_original(base.definition, lecture, file)
            if original is None or _has_own_helpers(file, original):
                return None
            base = original
        if not _is_provided(base, file):
            return None
        if _belongs_to_lecture(base, lecture, file, algorithm):
            return None

        inherited_names = trace_lineage(base.file, base.definition.name).names
        has_mixin = not empty_names.union(inherited_names).issuperset(lineage.names)
        return None if has_mixin or any(map(_has_patch, lineage.files)) else base
    except OSError, SyntaxError, RecursionError:  # reported when the file is loaded
        return None


# -- what the student has added


def _adds_nothing(definition: ast.ClassDef) -> bool:
    if definition.decorator_list or definition.keywords:
        return False
    return all(
        is_noop_or_print(member) or _is_idle_method(member, definition)
        for member in definition.body
    )


def _is_idle_method(member: ast.stmt, owner: ast.ClassDef) -> bool:
    """Return whether this is a method that only displays something, or only calls the base's."""
    if not isinstance(member, ast.FunctionDef) or member.decorator_list:
        return False
    if member.name in DISPLAY_METHODS:
        return True
    if member.args.defaults or member.args.kwonlyargs:
        return False
    match [statement for statement in member.body if not is_noop_or_print(statement)]:
        case [ast.Expr(ast.Call() as call) | ast.Return(ast.Call() as call)]:
            return _passes_on_to_base(call, member, owner)
    return False


def _passes_on_to_base(call: ast.Call, method: ast.FunctionDef, owner: ast.ClassDef) -> bool:
    """Return whether a call gives the base's version of a method just the method's parameters."""
    parameters = [parameter.arg for parameter in method.args.args]
    if method.args.vararg:
        parameters.append(f"*{method.args.vararg.arg}")
    if method.args.kwarg:
        parameters.append(f"**{method.args.kwarg.arg}")
    arguments = [ast.unparse(argument) for argument in call.args]
    for keyword in call.keywords:
        is_own_name = ast.unparse(keyword.value) == keyword.arg  # as in `medium=medium`
        arguments.append(ast.unparse(keyword.value if is_own_name else keyword))

    receiver, _, name = ast.unparse(call.func).rpartition(".")
    if name != method.name:
        return False
    if receiver in ("super()", f"super({owner.name}, self)"):
        return arguments == parameters[1:]
    return [receiver] == [ast.unparse(base) for base in owner.bases] and arguments == parameters


def _has_own_helpers(file: Path, original: Ancestor) -> bool:
    """Return whether the copy of a class in a file calls other code than its original does.

    Another value for a constant is no work, and the template may have set it.
    """
    parts = split_into_parts(read_source(file), "")
    original_parts = split_into_parts(read_source(original.file), "")
    used = Slice(lambda owner: _list_statements(original_parts, owner), names_read)
    used.add_names([original.definition.name])
    helpers = used.names - {original.definition.name}
    original_fingerprints = _list_fingerprints(original_parts, helpers)
    for part in _list_fingerprints(parts, helpers):
        binding = parts.bindings[part][-1]
        if binding.is_import:
            if _imports_work(binding.statement, file):
                return True
            continue
        is_code = isinstance(binding.statement, (ast.FunctionDef, ast.ClassDef))
        if is_code and binding.fingerprint not in original_fingerprints.get(part, ()):
            return True
    return False


def _has_patch(file: str) -> bool:
    """Return whether a student's file changes other code, as in ``Provided.run = run``."""
    if _is_lecture_module(file):
        return False
    parts = split_into_parts(read_source(file), "")
    return any(binding.is_patch for bindings in parts.bindings.values() for binding in bindings)


# -- who has written the base


def _find_pasted_original(definition: ast.ClassDef, lecture: int, file: Path) -> Ancestor | None:
    """Return the class in another lecture's template of which a class is a copy, or None."""
    course = current_course()
    if lecture not in course:
        return None

    def find_twin(template: Path) -> Ancestor | None:
        for ancestor in trace_lineage(template, definition.name).classes[:1]:
            if _fingerprint(ancestor.definition) == _fingerprint(definition):
                return ancestor
        return None

    own_name = course.template_path(lecture).name
    for template in _list_templates_with(definition.name, course.roots):
        original = find_twin(template) if template.name != own_name else None
        # Another file beside the templates may be the instructor's solution, and is not handed out.
        if original and any(other.file == template.stem for other in course.valid_lectures()):
            is_provided_here_too = find_twin(provided_template_path(lecture, file)) is not None
            return None if is_provided_here_too else original
    return None


def _fingerprint(definition: ast.ClassDef) -> str:
    return structural_fingerprint(definition, made=definition)


@cache  # If a template changes later, a copy goes unnoticed at worst.
def _list_templates_with(word: str, roots: tuple[str, ...]) -> list[Path]:
    templates = Course(*roots).exercise_files()
    return [template for template in templates if word.encode() in template.read_bytes()]


def _is_lecture_module(file: str) -> bool:
    return os.path.abspath(file).startswith(declaration_folders())


def _is_beside(file: str, graded_file: Path) -> bool:
    return graded_file.parent.samefile(Path(file).parent)


def _is_provided(base: Ancestor, graded_file: Path) -> bool:
    """Return whether a class, and all that it uses, is as the course hands it out."""
    if _is_lecture_module(base.file):
        return True
    name = os.path.basename(base.file)
    # The student may have worked in the template's place, so that file cannot vouch for itself.
    student_file = base.file if _is_beside(base.file, graded_file) else graded_file
    template_text = provided_template_text(name, student_file, current_course().roots)
    if template_text is None:
        return False
    parts = split_into_parts(read_source(base.file), "")
    template = split_into_parts(template_text, "")

    used = Slice(lambda owner: _list_statements(parts, owner), names_read)
    used.add_names([base.definition.name])
    if any(_imports_work(statement, graded_file) for statement in used.statements):
        return False
    return _list_fingerprints(parts, used.names) == _list_fingerprints(template, used.names)


def _list_statements(file: FileParts, owner: str) -> list[ast.stmt]:
    parts = [owner, *file.members(owner)]
    return [binding.statement for part in parts for binding in file.bindings.get(part, ())]


def _list_fingerprints(file: FileParts, owners: set[str]) -> dict[str, list[str]]:
    return {
        part: [binding.fingerprint for binding in bindings]
        for part, bindings in file.bindings.items()
        if part.partition(".")[0] in owners
    }


def _imports_work(statement: ast.stmt, graded_file: Path) -> bool:
    """Return whether a statement imports another file that the student has handed in."""
    match statement:
        case ast.Import(names=aliases):
            modules = [alias.name for alias in aliases]
        case ast.ImportFrom(module=str(module), names=aliases):
            modules = [module, *(f"{module}.{alias.name}" for alias in aliases)]
        case _:
            return False
    files = [file for name in modules for file in candidate_files_of_module(name, str(graded_file))]
    return any(_is_beside(file, graded_file) for file in files)


def _belongs_to_lecture(base: Ancestor, lecture: int, file: Path, algorithm: str) -> bool:
    """Return whether a provided class is where the lecture itself takes an algorithm from."""
    course = current_course()
    if lecture not in course:
        return True  # Without a template, nothing says what the task is.
    template = provided_template_path(lecture, file)
    base_file = Path(base.file)
    if base_file.name == template.name and not _is_lecture_module(base.file):
        return True
    declaration = course.declaration_path(lecture)
    is_in_declaration = declaration and base_file.resolve().is_relative_to(declaration.resolve())
    if is_in_declaration and is_per_run_file(base.file) and base.definition.name == algorithm:
        return True
    return any(
        Path(ancestor.file).name == base_file.name
        and ancestor.definition.name == base.definition.name
        for ancestor in trace_lineage(template, algorithm).classes
    )
