"""Splits an exercise file into named parts, so that it can be compared with its template.

A part is a top-level name, such as `Client` or `TIMEOUT`, or a member of a class, such as
`Client.run`. Python lets a file bind a name many times and from anywhere, so each part has a list
of statements: its definitions, and the patches that assign to it from elsewhere.
"""

from __future__ import annotations

import ast
import sys
from collections.abc import Iterable, Iterator
from functools import cached_property, lru_cache
from typing import NamedTuple

from emulators.engine.inspection.class_source import FunctionNode
from emulators.engine.inspection.fingerprints import exact_fingerprint, only_prints_or_logs
from emulators.engine.inspection.name_usage import collect_global_declarations, find_root_variable
from emulators.engine.inspection.source import cached_syntax_tree
from emulators.support.base.traversal import find_reachable

_LIBRARIES = frozenset({"emulators", "lectures", *sys.stdlib_module_names})
_BLOCKS = (ast.If, ast.Try, ast.ExceptHandler, ast.With, ast.For, ast.While)
_MAIN_GUARD = "__name__ == '__main__'"
_WHOLE_MODULE = ""
"""What an alias stands for if it names a module, and not something in it."""


class Binding(NamedTuple):
    """A statement that gives a part its value. A patch does so from outside the part's scope."""

    statement: ast.stmt
    is_patch: bool = False

    @property
    def is_import(self) -> bool:
        """Whether the statement is an import."""
        return isinstance(self.statement, (ast.Import, ast.ImportFrom))

    @property
    def fingerprint(self) -> str:
        """A value that is equal for statements that differ only in form, or in what they print."""
        return _fingerprint(self.statement)

    def fingerprint_without(self, printers: frozenset[str]) -> str:
        """Return the statement's fingerprint, ignoring calls to the functions in `printers`."""
        return _fingerprint(self.statement, printers)


class FileParts:
    """The parts of a file, each with the statements that bind it.

    A file may import its template, the module `template_name`, instead of being a copy of it.
    """

    def __init__(self, tree: ast.Module, template_name: str) -> None:
        self.tree = tree
        self.classes: dict[str, ast.ClassDef] = {}
        self.classes_extending_template: set[str] = set()
        """The classes that extend the imported template's class of the same name."""
        self.imports_template = False
        self._template_name = template_name
        self._template_aliases: dict[str, str] = {}
        """Maps names imported from the template to their names there, or to `_WHOLE_MODULE`."""
        self._lecture_aliases: dict[str, str] = {}
        """The same for names that are imported from the modules of lectures."""
        self.bindings: dict[str, list[Binding]] = {}
        for statement in _executed_statements(tree.body):
            self._add_top_level(statement)
        for statement in _executed_statements(tree.body):
            self._add_patches(statement)

    def definitions(self, part: str) -> list[ast.stmt]:
        """Return the statements that define a part in its own scope."""
        bindings = self.bindings.get(part, ())
        return [binding.statement for binding in bindings if not binding.is_patch]

    def members(self, name: str) -> list[str]:
        """Return the parts that belong to a class."""
        return [part for part in self.bindings if part.startswith(f"{name}.")]

    def bases(self, name: str) -> list[str]:
        """Return the names of the classes that a class extends, directly or within this file."""

        def direct_bases(subclass: str) -> list[str]:
            bases = self.classes[subclass].bases if subclass in self.classes else []
            return [self._resolve(base) for base in bases]

        return find_reachable([name], direct_bases)[1:]  # without the class itself

    @cached_property
    def print_only_functions(self) -> frozenset[str]:
        """The names of the functions and methods that do no more than print or log."""
        functions = [node for node in ast.walk(self.tree) if isinstance(node, FunctionNode)]
        # Several functions may share a name, which counts only if none of them does more.
        with_effects = set()
        for function in functions:
            if not all(only_prints_or_logs(statement) for statement in function.body):
                with_effects.add(function.name)
        return frozenset(function.name for function in functions) - with_effects

    def _bind(self, part: str, binding: Binding) -> None:
        self.bindings.setdefault(part, []).append(binding)

    def _add_top_level(self, statement: ast.stmt) -> None:
        if isinstance(statement, (ast.Import, ast.ImportFrom)):
            self._add_import(statement)
        elif isinstance(statement, ast.ClassDef):
            self._add_class(statement)
        else:
            for name in _bound_names(statement):
                if not self._only_copies(statement, name):
                    self._bind(name, Binding(statement))

    def _add_import(self, statement: ast.Import | ast.ImportFrom) -> None:
        """Record the names that an import binds.

        A name for the template, or for something in it, becomes an alias. Any other becomes a part.
        """
        module = getattr(statement, "module", None) or ""
        for alias in statement.names:
            name = alias.asname or alias.name
            if module.rpartition(".")[2] == self._template_name:  # `from template import name`
                self.imports_template = True
                self._template_aliases[name] = alias.name
            elif alias.name.rpartition(".")[2] == self._template_name:  # `import template`
                self.imports_template = True
                self._template_aliases[name] = _WHOLE_MODULE
            else:
                self._bind(name.partition(".")[0], Binding(statement))
                if (module or alias.name).partition(".")[0] == "lectures":
                    # In `from package import name`, only the case tells a module from a class.
                    is_module = not module or alias.name.islower()
                    self._lecture_aliases[name] = _WHOLE_MODULE if is_module else alias.name

    def _add_class(self, definition: ast.ClassDef) -> None:
        name = definition.name
        for member in self.members(name):  # those of an earlier class with this name are gone
            del self.bindings[member]
        is_first_definition = name not in self.classes
        extends_namesake = name in map(self._resolve, definition.bases)  # as `template.Client`
        if is_first_definition and self.imports_template and extends_namesake:
            self.classes_extending_template.add(name)
        else:
            self._bind(name, Binding(definition))
        self.classes[name] = definition
        for statement in _executed_statements(definition.body):
            for member in _bound_names(statement):
                self._bind(f"{name}.{member}", Binding(statement))

    def _add_patches(self, outer: ast.stmt) -> None:
        """Record the assignments anywhere within `outer` that change a part from outside."""
        nodes = list(ast.walk(outer))
        declared_global = collect_global_declarations(nodes)
        for statement in nodes:
            if not isinstance(statement, ast.stmt):
                continue
            for target in _targets(statement):
                if _is_local(target, declared_global):
                    continue
                part = self._resolve(target)
                if not self._only_copies(statement, part):
                    # `given.Client.run` is the part that the template knows as `Client.run`.
                    part = _without_alias(part, self._lecture_aliases) or part
                    self._bind(part, Binding(statement, is_patch=True))

    def _only_copies(self, statement: ast.stmt, part: str) -> bool:
        """Return whether a statement only copies a part between this file and the template.

        Examples are ``Client = template.Client`` and ``template.SIZE = SIZE``.
        """
        match statement:
            case ast.Assign(value=ast.Attribute() | ast.Name() as value):
                return self._resolve(value) == part
        return False

    def _resolve(self, expression: ast.expr) -> str:
        """Return the dotted name of the definition that an expression refers to.

        Subscripts are dropped, and so is the module of the exercise's template:
        ``template.Store.roles[0]`` gives "Store.roles". A name that was imported from the template
        under an alias is replaced by its original.
        """
        while isinstance(expression, ast.Subscript):
            expression = expression.value
        return _without_alias(ast.unparse(expression), self._template_aliases)


def _without_alias(path: str, aliases: dict[str, str]) -> str:
    for alias, original in aliases.items():
        if path == alias or path.startswith(f"{alias}."):
            return (original + path.removeprefix(alias)).lstrip(".")
    return path


@lru_cache(maxsize=16)
def split_into_parts(source: bytes, template_name: str) -> FileParts:
    """Return the parts of a source. The result is shared: do not change it. Raises SyntaxError."""
    return FileParts(cached_syntax_tree(source), template_name)


def names_read(statement: ast.stmt) -> set[str]:
    """Return the variables that a statement reads. The members of a class are not looked into."""
    nodes = ast.walk(_without_members(statement))
    return {
        node.id for node in nodes if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Load)
    }


def _without_members(statement: ast.stmt) -> ast.stmt:
    """Reduce a class to the expressions in its header; return other statements unchanged."""
    if isinstance(statement, ast.ClassDef):
        header = [*statement.decorator_list, *statement.bases]
        header += [keyword.value for keyword in statement.keywords]
        return ast.Expr(ast.Tuple(header, ast.Load()))
    return statement


@lru_cache(maxsize=2048)
def _fingerprint(statement: ast.stmt, printers: frozenset[str] = frozenset()) -> str:
    """Return the fingerprint of a statement, ignoring output and calls to the `printers`.

    For an import, only the module that it imports from counts. For a class, only its header does.
    """
    if isinstance(statement, (ast.Import, ast.ImportFrom)):
        # The framework offers most names in several modules, so all libraries count as one.
        module = getattr(statement, "module", None) or statement.names[0].name
        source = "" if module.partition(".")[0] in _LIBRARIES else module.rpartition(".")[2]
        return f"import:{source}"
    return exact_fingerprint(_without_members(statement), ignore_output=True, printers=printers)


def _executed_statements(block: Iterable[ast.AST]) -> Iterator[ast.stmt]:
    """Yield the statements of a block that run on import, including those in `if` or `try`."""
    for node in block:
        if isinstance(node, ast.If) and ast.unparse(node.test) == _MAIN_GUARD:
            continue
        if isinstance(node, _BLOCKS):
            yield from _executed_statements(ast.iter_child_nodes(node))
        elif isinstance(node, ast.stmt):
            yield node


def _is_local(target: ast.expr, declared_global: set[str]) -> bool:
    """Return whether assigning to a target leaves the file's top-level names and classes alone.

    That holds for a variable that is not declared global, and for an attribute or item of `self` or
    of a computed value, as in ``f().x``.
    """
    if isinstance(target, ast.Name):
        return target.id not in declared_global
    return find_root_variable(target) in (None, "self")


def _bound_names(statement: ast.stmt) -> list[str]:
    if isinstance(statement, (FunctionNode, ast.ClassDef)):
        return [statement.name]
    return [target.id for target in _targets(statement) if isinstance(target, ast.Name)]


def _targets(statement: ast.stmt) -> list[ast.expr]:
    match statement:
        case ast.Assign(targets=targets) | ast.Delete(targets=targets):
            return [element for target in targets for element in _flatten_target(target)]
        case ast.AugAssign(target=target) | ast.AnnAssign(target=target, value=ast.expr()):
            return [target]
        case ast.Expr(  # `setattr(owner, "name", ...)` counts as an assignment to `owner.name`
            ast.Call(ast.Name("setattr" | "delattr"), [owner, ast.Constant(str(name)), *_])
        ):
            return [ast.Attribute(owner, name, ast.Store())]
    return []


def _flatten_target(target: ast.expr) -> list[ast.expr]:
    """Return the individual targets in an assignment target such as ``a, (b, c)``."""
    if isinstance(target, (ast.Tuple, ast.List)):
        return [inner for element in target.elts for inner in _flatten_target(element)]
    return [target]
