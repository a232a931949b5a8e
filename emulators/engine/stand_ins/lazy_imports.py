"""What the loader needs for ``lazy import``, which Python has since 3.15.

Such a statement binds a placeholder, which Python replaces when the program first uses the name.
To the loader, that is a late import. But the framework itself reads constants and classes from a
program's files, which only works once they are executed. So a look-up by the framework counts as a
use of the lazy imports that lead to the name, and of no others.
"""

from __future__ import annotations

import ast
import builtins
from collections.abc import Callable, Iterator, Sequence
from importlib.util import resolve_name
from pathlib import Path
from types import ModuleType
from typing import Any

from emulators.engine.inspection.attributes import LAZY_IMPORT_TYPES
from emulators.engine.inspection.name_usage import ImportNode, find_bound_names
from emulators.engine.inspection.syntax_trees import find_nodes, parse_file
from emulators.support.base.source_locations import file_of_globals

FileFinder = Callable[[str, str], Path | None]
"""Returns the program's file for the name of a module and the path of the importing file."""


def make_placeholder(name: str, fromlist: Any, load: Callable[[Sequence[str]], ModuleType]) -> Any:
    """Return the result of a lazy import. On first use, `load` gets the names from the module."""

    def import_now(_name: str, _globals: Any, _locals: Any, names: Any, _level: int) -> ModuleType:
        return load(names or ())

    # Under its true name, Python would take the module from `sys.modules`, and would tie it to a
    # package there. Neither need belong to this run.
    private_name = f"<{name.replace('.', '/')}>"
    namespace = {
        "__builtins__": {"__import__": import_now},
        "lazy_import": vars(builtins)["__lazy_import__"],
    }
    namespace["arguments"] = (private_name, namespace, namespace, fromlist, 0)
    return eval("lazy_import(*arguments)", namespace)  # it can only be called at module level


def find_placeholders_for(names: set[str], module: ModuleType, find_file: FileFinder) -> list[str]:
    """Return the lazily imported globals of a module that have one of the names, or lead to one."""
    placeholders = [
        name for name, value in vars(module).items() if isinstance(value, LAZY_IMPORT_TYPES)
    ]
    if not placeholders:
        return []
    importer = file_of_globals(vars(module))
    needed = set(names)
    for statement in find_nodes(ast.stmt, parse_file(importer).tree):
        if not isinstance(statement, ImportNode):
            continue
        files = _walk_files(statement, importer, module.__package__, find_file, seen={importer})
        if any(names & _find_definitions(file) for file in files):
            needed |= find_bound_names(statement)
    return [name for name in placeholders if name in needed]


def _walk_files(
    statement: ImportNode, importer: str, package: str | None, find_file: FileFinder, seen: set[str]
) -> Iterator[str]:
    """Yield the program's files that an import statement may load, directly or through others."""
    for name in _list_modules(statement, package):
        path = find_file(name, importer)
        if path is None or str(path) in seen:
            continue
        file = str(path)
        seen.add(file)
        yield file
        inner_package = name if path.name == "__init__.py" else name.rpartition(".")[0]
        for inner in find_nodes(ast.stmt, parse_file(file).tree):
            if isinstance(inner, ImportNode):
                yield from _walk_files(inner, file, inner_package, find_file, seen)


def _list_modules(statement: ImportNode, package: str | None) -> list[str]:
    """Return the full names that may be modules: for ``from a import b``, both a and a.b."""
    if isinstance(statement, ast.Import):
        return [alias.name for alias in statement.names]
    try:
        source = resolve_name("." * statement.level + (statement.module or ""), package)
    except ImportError:  # the program learns of it if it uses the import
        return []
    return [source, *(f"{source}.{alias.name}" for alias in statement.names)]


def _find_definitions(file: str) -> set[str]:
    """Return the names that a file defines at its top level or in a class."""
    tree = parse_file(file).tree
    members = [member for cls in find_nodes(ast.ClassDef, tree) for member in cls.body]
    statements = [node for node in [*tree.body, *members] if not isinstance(node, ImportNode)]
    return set().union(*map(find_bound_names, statements))
