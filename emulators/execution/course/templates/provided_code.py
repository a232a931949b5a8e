"""The code that a template provides, and the changes that a student has made to it.

Files are compared part by part, without running them. A part is a top-level name such as `Client`,
or a member such as `Client.run`. It is unchanged if the template has it in the same form.

Not every change matters. The *harness*, which tests a solution, and the *inputs*, which the
template draws at random, must stay as they are. Other finished code is protected unless the
reference solution changes it too.
"""

from __future__ import annotations

import ast
from collections.abc import Collection, Iterable, Iterator
from contextlib import suppress
from functools import cached_property, lru_cache
from importlib import import_module
from pathlib import Path

from emulators.Device import Device, WorkerDevice
from emulators.engine.inspection.class_source import FunctionNode, methods_of
from emulators.engine.inspection.device_classes import per_run_files
from emulators.engine.inspection.file_parts import Binding, FileParts, names_read, split_into_parts
from emulators.engine.inspection.imported_files import imported_lecture_modules
from emulators.engine.inspection.lineage import classes_in_lineage, lineage_names
from emulators.engine.inspection.slicing import Slice
from emulators.engine.inspection.source import read_source
from emulators.engine.inspection.syntax_trees import find_nodes
from emulators.execution.course.catalog import Course, current_course
from emulators.execution.course.templates.inputs import RandomInput, find_inputs, mentioned_names
from emulators.execution.course.templates.open_functions import is_left_to_student
from emulators.execution.course.templates.unedited import provided_template_path
from emulators.System import System

ALL_FINISHED_CODE = "*"
"""Stands in `Lecture.harness` for all code in which students have nothing to do."""
DISPLAY_METHODS = frozenset({"print_result", "appearance", "__str__", "__repr__"})
"""The methods that only show something, and so are nobody's solution."""
_PLAIN_DECORATORS = frozenset({"property", "staticmethod", "classmethod"})
_FRAMEWORK_BASES = {"Device": Device, "WorkerDevice": WorkerDevice, "System": System}


def load_provided_code(lecture: int, file: Path) -> ProvidedCode | None:
    """Return the provided code that a file is based on.

    Return None if the lecture is unknown, the file equals its template, or either cannot be read.
    """
    if lecture not in current_course():
        return None
    template = provided_template_path(lecture, file)
    try:
        if read_source(template) == read_source(file):
            return None
        return ProvidedCode(current_course(), lecture, template)
    except OSError, SyntaxError:
        return None


class ProvidedCode:
    """A lecture's template, with what the declaration says about changing it."""

    def __init__(self, course: Course, lecture: int, template: Path) -> None:
        self._path = template
        self._declaration = course[lecture]
        self.template_name = template.stem
        self.template = self.parse_parts(read_source(template))

    def parse_parts(self, source: bytes) -> FileParts:
        """Return the parts of a file that is based on this template. Raises SyntaxError."""
        return split_into_parts(source, self.template_name)

    def list_possible_parts(self) -> set[str]:
        """Return the parts of the template and its per-run modules, and inherited members."""
        parts = set(self.template.bindings)
        for name in {_owner(part) for part in parts}:
            parts.update(f"{name}.{member}" for member in self._attribute_names(name))
        return parts.union(*(module.bindings for module in self._modules))

    def list_inherited_members(self) -> set[str]:
        """Return the names that the framework's classes and those of per-run modules define."""
        names = {name for base in _FRAMEWORK_BASES.values() for name in dir(base)}
        return names | {_member(part) for module in self._modules for part in module.bindings}

    def dependencies_of(self, parts: Iterable[str]) -> set[str]:
        """Return the constants, functions and imports that some parts of the template use."""
        return _dependencies(self.template, parts)

    @cached_property
    def _modules(self) -> list[FileParts]:
        sources = per_run_sources(read_source(self._path))
        return [split_into_parts(source, template_name="") for source in sources]

    # -- what has changed

    def changed_parts(self, file: FileParts) -> list[str]:
        """Return the provided parts that a file has changed, overridden or deleted.

        This includes parts that the tasks ask students to change. It leaves out methods that only
        display something, and parts that the lecture declares as editable.
        """
        edited = [
            part
            for part in file.bindings
            if self._affects_provided_code(part, file) and self.student_bindings(part, file)
        ]
        deleted = [part for part in self.template.bindings if self._is_deleted(part, file)]
        editable = self._declaration.editable
        return [
            part
            for part in edited + deleted
            if _member(part) not in DISPLAY_METHODS and not _is_listed(part, editable)
        ]

    def student_bindings(self, part: str, file: FileParts) -> list[Binding]:
        """Return the statements that define a part differently from the template."""
        # Calls to the student's own helpers that only print do not count as changes. A name that
        # the template uses is not such a helper.
        printers = file.print_only_functions - self._names_in_template
        return [
            binding
            for binding in file.bindings.get(part, ())
            if not self._is_provided_form(part, binding.fingerprint_without(printers))
        ]

    def _is_provided_form(self, part: str, fingerprint: str) -> bool:
        bindings = self.template.bindings.get(part, ())
        return any(binding.fingerprint == fingerprint for binding in bindings)

    @cached_property
    def _names_in_template(self) -> set[str]:
        return used_names(self.template.tree)

    def _affects_provided_code(self, part: str, file: FileParts) -> bool:
        """Return whether a part replaces something provided, rather than being a new helper."""
        owner = _owner(part)
        if part in self.template.bindings or self._replaces_harness(part, file):
            return True
        if owner not in self.template.classes:
            return owner in self.template.bindings  # a patch of something imported
        # A new method matters if a decorator registers it, or if it overrides an inherited name.
        is_registered = any(map(_is_registered, file.definitions(part)))
        return is_registered or _member(part) in self._attribute_names(owner)

    def _is_deleted(self, part: str, file: FileParts) -> bool:
        """Return whether a file has deleted a part of the template that it should still have."""
        if part in file.bindings:
            return False
        is_import = any(binding.is_import for binding in self.template.bindings[part])
        if is_import or not self.template.definitions(part):
            return False  # The template only patches or imports it.
        owner = _owner(part)
        is_class_member = part != owner
        if is_class_member:
            # A class that extends the template's class inherits the member.
            return owner in file.classes and owner not in file.classes_extending_template
        if file.imports_template:
            return False
        # A top-level name is missed only if the file still uses it. A name in the harness is also
        # missed if the file has put something else in its place.
        needed = _names_read_by(file, file.bindings)
        if part in self.declared_harness:
            bypasses = [other for other in file.bindings if self._bypasses_harness(other, file)]
            needed |= _names_read_by(self.template, bypasses)
        return part in needed

    def _attribute_names(self, name: str) -> set[str]:
        """Return the names that a class of the template defines or inherits."""
        names = set(dir(object))
        for ancestor in lineage_names(self._path, name):
            names.update(dir(self._import_class(ancestor)))
        for definition in classes_in_lineage(self._path, name):
            names.update(_members_of(definition))
        return names

    def _import_class(self, name: str) -> object:
        """Return the class that a name in the template refers to, or `object` if it is unknown.

        Only classes of the framework and of lecture declarations are imported.
        """
        for statement in self.template.definitions(name):
            module = getattr(statement, "module", None) or ""  # Only `from … import` has one.
            if module.startswith(("emulators.", "lectures.")):
                with suppress(ImportError):
                    return getattr(import_module(module), name, object)
        return _FRAMEWORK_BASES.get(name, object)

    # -- which changes are forbidden

    def forbidden_changes(
        self, file: FileParts, graded: Collection[str], solution_edits: Collection[str]
    ) -> list[str]:
        """Return the parts that a file has changed although no task asks for that.

        `graded` names the classes for which a test case awards points. `solution_edits` names the
        parts that the reference solution changes, which a student may also change unless they
        belong to the harness.
        """
        changes = self.changed_parts(file)
        if not changes:
            return self.changed_inputs(file)
        # What students have no reason to edit: finished classes and functions, and what they use.
        finished = {
            name
            for name in self.template.bindings
            if "." not in name and self._has_no_task(name, graded)
        }
        finished_parts = [part for part in self.template.bindings if _owner(part) in finished]
        protected = finished | self.dependencies_of(finished_parts) | self.harness

        forbidden = []
        for part in changes:
            is_in_declared_harness = _is_listed(part, self.declared_harness)
            changes_harness = is_in_declared_harness or self._replaces_harness(part, file)
            is_needless = part not in solution_edits and _is_listed(part, protected)
            if changes_harness or is_needless:
                forbidden.append(part)
        return list(dict.fromkeys(forbidden + self.changed_inputs(file)))

    def _has_no_task(self, name: str, graded: Collection[str]) -> bool:
        """Return whether a name is a class or function in which students have nothing to do."""
        if name in self._declaration.editable:
            return False
        definition = self.template.classes.get(name)
        if definition is None:
            functions = _functions_named(self.template, name)
            return bool(functions) and not any(map(is_left_to_student, functions))
        methods = [
            method for method in methods_of(definition) if method.name not in DISPLAY_METHODS
        ]
        if any(map(is_left_to_student, methods)):
            return False
        if "MessageStub" in lineage_names(self._path, name):
            return False  # Most solutions add fields to the message classes.
        return self._assigns_roles(name) or name not in graded  # A graded class is a task.

    def _assigns_roles(self, name: str) -> bool:
        """Return whether a class only chooses the class of each device, as a `System` does."""
        lineage = classes_in_lineage(self._path, name)
        is_factory = any("__new__" in _members_of(ancestor) for ancestor in lineage)
        return is_factory or "System" in lineage_names(self._path, name)

    # -- the harness

    @cached_property
    def harness(self) -> set[str]:
        """The declared harness, with the constants, functions and imports that it uses."""
        declared = self.declared_harness
        parts = [part for part in self.template.bindings if _is_listed(part, declared)]
        return {*declared, *self.dependencies_of(parts)}

    @cached_property
    def declared_harness(self) -> list[str]:
        """The names in `Lecture.harness`, with `ALL_FINISHED_CODE` spelled out."""
        names = [name for name in self._declaration.harness if name != ALL_FINISHED_CODE]
        if ALL_FINISHED_CODE in self._declaration.harness:
            names += sorted(self._find_finished_code())
        return names

    def _find_finished_code(self) -> set[str]:
        """Return the classes and functions that `ALL_FINISHED_CODE` stands for."""
        finished: set[str] = set()
        left_open = set(self._declaration.editable)
        # A class of a per-run module is either imported, or referred to as in `given.Client`.
        attributes = find_nodes(ast.Attribute, self.template.tree)
        references = {*self.template.bindings, *map(ast.unparse, attributes)}
        lineages = {name: classes_in_lineage(self._path, name) for name in references}
        bases = {base.name for lineage in lineages.values() for base in lineage[1:]}
        for reference, lineage in lineages.items():
            if not lineage:
                if self._is_finished_function(reference):
                    finished.add(reference)
                continue
            ancestors = lineage_names(self._path, reference)
            methods = {node.name: node for base in reversed(lineage) for node in methods_of(base)}
            behavior = [methods[name] for name in methods.keys() - DISPLAY_METHODS]
            is_task = any(map(is_left_to_student, behavior)) or not _members_of(lineage[0])
            if lineage[0].name not in bases:  # A base may leave a method to provided subclasses.
                is_task = is_task or any(map(_raises_not_implemented, behavior))
            if is_task or reference in self._declaration.editable:
                left_open.update(ancestors)  # A solution may adapt what it inherits.
            elif behavior and not self._assigns_roles(reference) and "MessageStub" not in ancestors:
                finished.add(_member(reference) or reference)
        return finished - left_open

    def _is_finished_function(self, name: str) -> bool:
        files = (self.template, *self._modules)
        return "." not in name and any(
            _functions_named(file, name) and _is_dependency(file, name) for file in files
        )

    @cached_property
    def _harness_in_modules(self) -> set[str]:
        """The names in the template's per-run modules that belong to the harness, or that it uses.

        A student can change these only with a patch, such as ``given.ENTRIES = 0``.
        """
        names: set[str] = set()
        for module in self._modules:
            wanted = self.harness | names  # The harness may continue from module to module.
            classes = wanted & module.classes.keys()
            wanted.update(base for name in classes for base in module.bases(name))
            parts = [part for part in module.bindings if _is_listed(part, wanted)]
            names.update(parts, _dependencies(module, parts))
        return {name for name in names if not _is_listed(name, self._declaration.editable)}

    def is_harness(self, part: str, file: FileParts) -> bool:
        """Return whether a part of a file is in the lecture's harness, or overrides it."""
        return _is_listed(part, self.harness) or self._replaces_harness(part, file)

    def is_harness_constant(self, name: str) -> bool:
        """Return whether a top-level name is a constant of the harness, and not editable."""
        if name not in self.harness or name in self._declaration.editable:
            return False
        definitions = self.template.definitions(name)
        return any(isinstance(node, (ast.Assign, ast.AnnAssign)) for node in definitions)

    def _replaces_harness(self, part: str, file: FileParts) -> bool:
        is_patched = any(binding.is_patch for binding in file.bindings.get(part, ()))
        if is_patched and _is_listed(part, self._harness_in_modules):
            return True
        return self._overrides_harness(part, file) or self._bypasses_harness(part, file)

    def _bypasses_harness(self, part: str, file: FileParts) -> bool:
        """Return whether a part, such as `Store.roles`, no longer uses a name in the harness."""
        # Other finished code, such as the base of a task, may do without a class that is not named.
        has_roles = self._assigns_roles(_owner(part))
        harness = self.declared_harness if has_roles else self._declaration.harness
        named = _names_read_by(self.template, [part]).intersection(harness)
        definitions = file.definitions(part)
        if not named or not definitions:
            return False
        if not self._has_no_task(_owner(part), graded=()):
            return False  # The template's version would undo the student's work.
        if any(node.attr == _member(part) for node in find_nodes(ast.Attribute, *definitions)):
            return False  # It builds on another version, as in `Base.roles` or `super().__init__`.
        used = used_names(*definitions) | _names_read_by(file, _dependencies(file, [part]))
        inherited = {base for name in used for base in file.bases(name)}
        return not named <= used | inherited

    def _overrides_harness(self, part: str, file: FileParts) -> bool:
        """Return whether a subclass replaces a member of the harness, or catches its exceptions."""
        member = _member(part)
        # A task of the template may be solved by extending a class that is merely finished.
        is_task = _owner(part) in self.template.classes.keys() - self.declared_harness
        harness = self._declaration.harness if is_task else self.declared_harness
        bases = [base for base in file.bases(_owner(part)) if base in harness]
        if not any(member in self._members_of_harness(base) for base in bases):
            return False
        if part in self.template.bindings:  # The template has this override itself.
            return False
        definitions = file.definitions(part)
        catchers: list[ast.stmt] = list(find_nodes(ast.With, *definitions))
        catchers += [block for block in find_nodes(ast.Try, *definitions) if block.handlers]
        if any(_calls_base(block, member) for block in catchers):
            return True  # It may swallow a failed check of the harness.
        return not any(_calls_base(node, member) for node in definitions)

    def _members_of_harness(self, name: str) -> list[str]:
        """Return the member names of a harness class, including those from per-run modules."""
        members = [_member(part) for part in self.template.members(name)]
        for definition in classes_in_lineage(self._path, name):
            if definition.name not in self.template.classes:
                members += _members_of(definition)
        return members

    # -- the inputs

    @cached_property
    def inputs(self) -> list[RandomInput]:
        """The attributes in `Lecture.reads` that the template draws, and students must not set."""
        if ALL_FINISHED_CODE not in self._declaration.harness:
            return []  # The tasks of such a course may allow another draw.
        inputs = []
        for drawn in find_inputs(self.template, self._modules, self._declaration.reads):
            constructor = f"{drawn.owner}.__init__"
            if {drawn.owner, drawn.part, constructor}.isdisjoint(self._declaration.editable):
                inputs.append(drawn)
        return inputs

    @cached_property
    def input_dependencies(self) -> set[str]:
        """The constants, functions, methods and imports with which the inputs are drawn."""
        names: set[str] = set()
        for drawn in self.inputs:
            names.update(names_read(ast.Expr(drawn.draw)))
            names.update(f"{drawn.owner}.{name}" for name in mentioned_names(drawn.draw))
        names &= self.template.bindings.keys()
        parts = {name for name in names if _is_dependency(self.template, name)}
        return parts | self.dependencies_of(parts)

    def changed_inputs(self, file: FileParts) -> list[str]:
        """Return the inputs that a file sets differently, and the changed parts that draw them."""
        if not self.inputs:
            return []
        changes = self.changed_parts(file)
        parts = [part for part in changes if _is_listed(part, self.input_dependencies)]
        return parts + [drawn.part for drawn in self.inputs_in(file) if drawn.is_changed(file)]

    def inputs_in(self, file: FileParts) -> Iterator[RandomInput]:
        """Yield the inputs with their classes in a file, which may have renamed one of them."""
        missing = self.template.classes.keys() - file.classes.keys()
        added = file.classes.keys() - self.template.classes.keys()
        for drawn in self.inputs:
            bases = self.template.bases(drawn.owner)
            similar = [name for name in added if file.bases(name) == bases]
            is_renamed = drawn.owner in missing and len(similar) == 1 and not file.imports_template
            yield drawn._replace(owner=similar[0]) if is_renamed else drawn


def per_run_sources(template: bytes) -> list[bytes]:
    """Return the source of each per-run module that a template imports, directly or not.

    The modules that the template imports itself come first.
    """
    sources = [template]
    for source in sources:  # The list grows as the loop finds more.
        for name in imported_lecture_modules(source):
            file = next(per_run_files(name), None)
            if file is not None and read_source(file) not in sources:
                sources.append(read_source(file))
    return sources[1:]  # without the template itself


def used_names(*trees: ast.AST) -> set[str]:
    """Return the names of all variables and attributes that occur in some code."""
    names = {node.id for node in find_nodes(ast.Name, *trees)}
    return names | {node.attr for node in find_nodes(ast.Attribute, *trees)}


def _dependencies(file: FileParts, parts: Iterable[str]) -> set[str]:
    """Return the constants, functions and imports that some parts use, directly or not."""

    def find_definitions(name: str) -> list[ast.stmt]:
        return file.definitions(name) if _is_dependency(file, name) else []

    relevant_parts = [part for part in parts if _member(part) not in DISPLAY_METHODS]
    dependencies = Slice(find_definitions, names_read)
    dependencies.add_names(_names_read_by(file, relevant_parts))
    names = dependencies.names & file.bindings.keys()
    return {name for name in names if _is_dependency(file, name)}


def _is_dependency(file: FileParts, name: str) -> bool:
    if name in file.classes:
        return False
    return not any(
        is_left_to_student(function) or _raises_not_implemented(function)
        for function in _functions_named(file, name)
    )


def _raises_not_implemented(function: FunctionNode) -> bool:
    match function.body[-1]:
        case ast.Raise(exc=ast.Name(id=name) | ast.Call(func=ast.Name(id=name))):
            return name == NotImplementedError.__name__
    return False


def _functions_named(file: FileParts, name: str) -> list[FunctionNode]:
    return [node for node in file.definitions(name) if isinstance(node, FunctionNode)]


@lru_cache(maxsize=64)
def _members_of(definition: ast.ClassDef) -> list[str]:
    module = ast.Module(body=[definition], type_ignores=[])
    parts = FileParts(module, template_name="")
    return [_member(part) for part in parts.members(definition.name)]


def _owner(part: str) -> str:
    """Return the top-level name of a part: ``Client`` for both ``Client`` and ``Client.run``."""
    return part.partition(".")[0]


def _member(part: str) -> str:
    """Return ``run`` for the part ``Client.run``, and an empty string for a top-level part."""
    return part.partition(".")[2]


def _is_listed(part: str, names: Collection[str]) -> bool:
    return part in names or _owner(part) in names


def _names_read_by(file: FileParts, parts: Iterable[str]) -> set[str]:
    statements = [statement for part in parts for statement in file.definitions(part)]
    return {name for statement in statements for name in names_read(statement)}


def _is_registered(statement: ast.stmt) -> bool:
    """Return whether a method has a decorator that may register it, as `@endpoint` does."""
    decorators = statement.decorator_list if isinstance(statement, FunctionNode) else []
    return any(ast.unparse(decorator) not in _PLAIN_DECORATORS for decorator in decorators)


def _calls_base(statement: ast.stmt, method: str) -> bool:
    """Return whether code uses `super().method` or `Base.method(self, …)`."""
    for node in ast.walk(statement):
        match node:
            case ast.Attribute(value=ast.Call(ast.Name("super")), attr=name) if name == method:
                return True
            case ast.Call(ast.Attribute(attr=name), args=[ast.Name("self"), *_]) if name == method:
                return True
    return False
