"""Finds the inputs of a template, and puts their draws back into a student's constructors.

An input is an attribute that the grader reads and that a constructor draws at random. Students add
their own state to that constructor, so it cannot be restored as a whole. Only the expression that
the value comes from is replaced, which keeps the student's copies of the value consistent with it.
"""

from __future__ import annotations

import ast
import copy
from collections.abc import Collection, Iterator
from itertools import takewhile
from typing import NamedTuple

from emulators.engine.inspection.file_parts import FileParts
from emulators.engine.inspection.slicing import Slice
from emulators.engine.inspection.source import parse_source
from emulators.engine.inspection.syntax_trees import called_name

_CONVERSIONS = ("sorted", "list", "tuple", "set", "frozenset", "deque", "dict", "float")


class _Write(NamedTuple):
    function: ast.FunctionDef
    statement: ast.stmt
    target: str
    value: ast.expr


class RandomInput(NamedTuple):
    """A value that the template's class `owner` draws with the expression `draw`."""

    owner: str
    attributes: list[str]
    """Usually one. In ``self.own = self.best = …``, either may be a copy that students can set."""
    draw: ast.expr

    @property
    def part(self) -> str:
        """The name of the input in reports and in `Lecture.editable`."""
        return f"{self.owner}.{self.attributes[0]}"

    def is_changed(self, file: FileParts) -> bool:
        """Return whether a file's constructors may set the input differently."""
        provided = ast.dump(_strip_conversions(self.draw))
        for attribute in self.attributes:
            writes = _find_initial_writes(file, self.owner, attribute)
            draws = {ast.dump(_expand_locals(_find_source(write))) for write in writes}
            if draws <= {provided} and not self._is_deleted(file, writes):
                return False
        return True

    def restore(self, file: FileParts) -> None:
        """Edit a file so that the first assignment draws the input, and later ones keep it."""
        writes = _find_initial_writes(file, self.owner, self.attributes[0])
        for write in writes:
            assignment = self._build_assignment(write.target, write.statement)
            source = _find_source(write).value
            is_helper = write.function.name != "__init__"
            if isinstance(write.statement, ast.AugAssign):
                _replace(write.function, write.statement, assignment)
            elif is_helper and ast.unparse(source) in _parameters(write.function):
                parameter = ast.Name(ast.unparse(source), ast.Store())
                assignment.targets.append(ast.copy_location(parameter, source))
                write.function.body.insert(0, assignment)
            else:
                _replace(write.function, source, assignment.value)

        if self._is_deleted(file, writes):
            for node in file.classes[self.owner].body:
                if isinstance(node, ast.FunctionDef) and node.name == "__init__":
                    calls_base = ["__init__" in mentioned_names(line) for line in node.body]
                    index = calls_base.index(True) + 1 if any(calls_base) else 0
                    target = f"self.{self.attributes[0]}"
                    node.body.insert(index, self._build_assignment(target, node))

    def _is_deleted(self, file: FileParts, writes: list[_Write]) -> bool:
        is_copy = self.owner in file.classes and self.owner not in file.classes_extending_template
        return is_copy and not any(write.statement in write.function.body for write in writes)

    def _build_assignment(self, target: str, location: ast.stmt) -> ast.Assign:
        instance, _, name = target.partition(".")
        code = f"{target} = {target} if {name!r} in vars({instance}) else {ast.unparse(self.draw)}"
        (assignment,) = parse_source(code).body
        assert isinstance(assignment, ast.Assign)
        for node in list(ast.walk(assignment)):  # A helper lacks the constructor's parameters.
            if isinstance(node, ast.Name) and node.id in ("self", "index", "number_of_devices"):
                device = ast.Name(instance, ast.Load())
                attribute = ast.Attribute(device, node.id, ast.Load())
                _replace(assignment, node, device if node.id == "self" else attribute)
        for node in ast.walk(assignment):
            ast.copy_location(node, location)
        return assignment


def find_inputs(
    template: FileParts, modules: list[FileParts], reads: Collection[str]
) -> Iterator[RandomInput]:
    """Yield the inputs among the attributes `reads`. `modules` are the per-run modules."""
    files = [template, *modules]
    for owner, definition in template.classes.items():
        constructors = template.definitions(f"{owner}.__init__")
        if not any(_is_random(constructor, owner, files) for constructor in constructors):
            continue  # This is the usual case, and much quicker to find out.
        inputs: dict[ast.expr, RandomInput] = {}
        writes = [write for name in reads for write in _find_initial_writes(template, owner, name)]
        writes.sort(key=lambda write: (write.statement.lineno, write.statement.col_offset))
        targets = [write.target for write in writes]
        for write in writes:
            is_certain = write.statement in write.function.body and targets.count(write.target) == 1
            if not is_certain or write.function not in definition.body:
                continue
            draw = _expand_locals(write)
            if not _is_random(draw, owner, files):
                continue
            source = _find_source(write).value
            # After ``self.own = x``, the attribute in ``self.seen = {x}`` is ordinary state.
            is_derived = any(ast.dump(other.draw) in ast.dump(draw) for other in inputs.values())
            if source in inputs or not is_derived or _is_random(write.value, owner, files):
                drawn = inputs.setdefault(source, RandomInput(owner, [], draw))
                drawn.attributes.append(write.target.partition(".")[2])
        yield from inputs.values()


def mentioned_names(code: ast.AST) -> set[str]:
    """Return the variables and attributes in some code, and the modules that it imports."""
    fields = {ast.Name: "id", ast.Attribute: "attr", ast.alias: "name", ast.ImportFrom: "module"}
    return {getattr(node, fields[type(node)]) for node in ast.walk(code) if type(node) in fields}


def _is_random(code: ast.AST, owner: str, files: list[FileParts]) -> bool:
    def find_definitions(name: str) -> Iterator[ast.stmt]:
        for file in files:
            if name not in file.classes:  # An object that draws, such as a timer, is no input.
                yield from file.definitions(name) + file.definitions(f"{owner}.{name}")

    used = Slice(find_definitions, mentioned_names)
    used.add_names(mentioned_names(code))
    return "random" in used.names


def _find_initial_writes(file: FileParts, owner: str, attribute: str) -> list[_Write]:
    """Return the assignments to an attribute during the construction of a class or subclass."""
    subclasses = [name for name in file.classes if owner in file.bases(name)]
    scopes = ["", *(f"{name}." for name in (owner, *subclasses, *file.bases(owner)))]

    def find_functions(name: str) -> list[ast.FunctionDef]:
        nodes = [node for scope in scopes for node in file.definitions(scope + name)]
        return [node for node in nodes if isinstance(node, ast.FunctionDef)]

    called = Slice(find_functions, _called_names)
    called.add_names(["__init__"])
    # A helper that the algorithm uses too, such as a setter, has to keep working.
    used_later = Slice(find_functions, mentioned_names)
    used_later.add_names({part.rpartition(".")[2] for part in file.bindings} - called.names)

    writes = []
    for name in sorted({"__init__", *(called.names - used_later.names)}):
        for function in find_functions(name):
            for write in _find_writes(function):
                instance, _, written = write.target.partition(".")
                is_read = written.lstrip("_") == attribute.lstrip("_")  # by the grader
                if is_read and instance in _parameters(function)[:1]:
                    writes.append(write)
    # Next to the attribute itself, one with an underscore is the student's own.
    return [write for write in writes if write.target.endswith(f".{attribute}")] or writes


def _executed_nodes(code: ast.AST) -> Iterator[ast.AST]:
    """Yield the nodes within some code in order, except those of callbacks, which run later."""
    for node in ast.iter_child_nodes(code):
        if not isinstance(node, (ast.FunctionDef, ast.Lambda)):
            yield node
            yield from _executed_nodes(node)


def _called_names(code: ast.AST) -> list[str]:
    return [called_name(node) for node in _executed_nodes(code)]


def _parameters(function: ast.FunctionDef) -> list[str]:
    return [parameter.arg for parameter in function.args.args]


def _find_writes(function: ast.FunctionDef) -> Iterator[_Write]:
    for node in _executed_nodes(function):
        match node:
            case ast.Assign([ast.Tuple(targets)], ast.Tuple(values)):
                for target, value in zip(targets, values, strict=False):
                    yield _Write(function, node, ast.unparse(target), value)
            case ast.Assign():
                for target in node.targets:
                    yield _Write(function, node, ast.unparse(target), node.value)
            case ast.AnnAssign() | ast.AugAssign() if node.value is not None:
                yield _Write(function, node, ast.unparse(node.target), node.value)
            case ast.Expr(ast.Call(ast.Name("setattr"), [owner, ast.Constant(str(name)), value])):
                yield _Write(function, node, f"{ast.unparse(owner)}.{name}", value)


def _find_definition(variable: ast.AST, use: _Write) -> _Write | None:
    """Return the assignment that gives a variable its value, if there is certainly just one."""
    name = ast.unparse(variable)
    for node in _executed_nodes(use.function):
        if isinstance(node, ast.Expr) and ast.unparse(node).startswith(f"{name}."):
            return None  # It is changed in place, as in ``others.remove(index)``.
    earlier = takewhile(
        lambda write: write.statement is not use.statement, _find_writes(use.function)
    )
    writes = [write for write in earlier if write.target == name]
    return writes[0] if len(writes) == 1 else None


def _find_source(write: _Write) -> _Write:
    """Follow copies back, as from ``self.value = x`` to ``x = f()``."""
    write = write._replace(value=_strip_conversions(write.value))
    definition = _find_definition(write.value, write)
    return write if definition is None else _find_source(definition)


def _strip_conversions(value: ast.expr) -> ast.expr:
    if isinstance(value, ast.Call) and value.args and called_name(value) in _CONVERSIONS:
        return _strip_conversions(value.args[0])
    return value


def _expand_locals(write: _Write) -> ast.expr:
    tree = ast.Expression(copy.deepcopy(write.value))
    for node in list(ast.walk(tree)):
        is_read = isinstance(node, ast.Name) and isinstance(node.ctx, ast.Load)
        if is_read and (definition := _find_definition(node, write)):
            _replace(tree, node, _expand_locals(definition))
    return tree.body


def _replace(tree: ast.AST, old: ast.AST, new: ast.AST) -> None:
    for node in ast.walk(tree):
        for field, value in ast.iter_fields(node):
            if value is old:
                setattr(node, field, new)
            elif isinstance(value, list) and old in value:
                value[value.index(old)] = new
