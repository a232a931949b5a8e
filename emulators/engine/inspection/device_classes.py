"""Finds the device classes of an exercise file and their bases, without executing the file.

Only the imports and the class headers are parsed into a syntax tree. The rest is checked for syntax
errors by building a symbol table, which takes half the time.
"""

from __future__ import annotations

import ast
import os
import re
import symtable
import tokenize
from collections.abc import Iterable, Iterator
from functools import lru_cache
from io import BytesIO
from typing import TYPE_CHECKING

from emulators.engine.inspection.source import (
    parse_expression,
    parse_source,
    read_source,
    symbol_table_of,
)
from emulators.support.base.source_locations import is_per_run_file
from emulators.support.bootstrap.course_folders import course_roots

if TYPE_CHECKING:
    from pathlib import Path

_DEVICE_BASES = frozenset({"Device", "WorkerDevice"})
_SYSTEM = "System"
_BASES_BY_FRAMEWORK_MODULE = {
    "emulators": (_SYSTEM,),
    "emulators.Device": _DEVICE_BASES,
    "emulators.System": (_SYSTEM,),
    "emulators.api.students": (*_DEVICE_BASES, _SYSTEM),
}
"""The base classes of devices that each module of the framework offers."""
_LECTURES_PREFIX = "lectures."
_BASE_CLASS_NAME = re.compile(r"Base[A-Z]")
"""Matches the name of a class in a per-run module that is only there to be extended."""
_IMPORT_LINE = re.compile(rb"(lazy[ \t]+)?(from|import)\b")
_OPENS_BODY = re.compile(rb":[ \t]*(#.*)?$")
_MIN_FACTORY_PARAMETERS = 4
"""The class itself, and a device's index, number of devices and medium."""


def find_algorithms(path: Path | str, importers: tuple[str, ...] = ()) -> list[str]:
    """Return the names of the device classes that an exercise file defines or imports.

    A device class extends `Device` or another device class, or has a ``__new__`` that creates
    devices. The classes from a lecture's per-run modules come first, then the file's own, then
    those from other files.

    Classes that only serve as bases are left out. These are the classes from a lecture's other
    modules, and those in a per-run module with a name like `BaseClient`.

    `importers` are the absolute paths of the files whose imports have led here, to break cycles.
    Raises SyntaxError and OSError.
    """
    symbols, tree = _analyze_file(path)
    factories = _factory_class_names(symbols)
    importers = (*importers, os.path.abspath(path))
    lecture_imports = [
        node
        for node in tree.body
        if isinstance(node, ast.ImportFrom) and (node.module or "").startswith(_LECTURES_PREFIX)
    ]
    other_statements = [node for node in tree.body if node not in lecture_imports]
    imported = list(_imported_devices(other_statements, symbols, importers))
    from_lectures = _imported_devices(lecture_imports, symbols, importers)
    known_devices = {*_DEVICE_BASES, *imported, *from_lectures}

    defined = []
    for node in tree.body:
        if not isinstance(node, ast.ClassDef):
            continue
        if node.name in factories or any(_is_device(base, known_devices) for base in node.bases):
            known_devices.add(node.name)
            if node.name not in defined:
                defined.append(node.name)

    # A dotted name, such as `helpers.Node`, belongs to an imported module and not to this file.
    excluded = {*defined, *_DEVICE_BASES, _SYSTEM}
    provided = _per_run_devices(lecture_imports, importers)
    from_per_run_modules = [name for name in provided if name not in excluded]
    from_other_files = [name for name in imported if name not in excluded and "." not in name]
    return list(dict.fromkeys(from_per_run_modules + defined + from_other_files))


def _per_run_devices(imports: list[ast.ImportFrom], importers: tuple[str, ...]) -> Iterator[str]:
    """Yield the device classes that are imported from per-run modules, in those modules' order."""
    for node in imports:
        if any(per_run_files(node.module or "")):
            local_names = {alias.name: alias.asname or alias.name for alias in node.names}
            for device in _devices_in_module(node.module or "", importers):
                is_imported = device in local_names or "*" in local_names
                if is_imported and not _BASE_CLASS_NAME.match(device):
                    yield local_names.get(device, device)


def _analyze_file(path: Path | str) -> tuple[symtable.SymbolTable, ast.Module]:
    """Return the symbol table of a file, and a syntax tree of its imports and class headers."""
    return _analyze_source(read_source(path), str(path))


@lru_cache(maxsize=64)  # a grader asks again and again
def _analyze_source(source: bytes, name: str) -> tuple[symtable.SymbolTable, ast.Module]:
    """Return the symbol table and the outline of a source. `name` is its file name, for errors."""
    symbols = symbol_table_of(source, name)
    lines = source.splitlines()
    class_lines = {
        table.get_lineno() for table in symbols.get_children() if table.get_type() == "class"
    }
    outline = []
    for number, line in enumerate(lines, start=1):
        if number in class_lines and line.startswith(b"class"):
            header = _statement_at(lines, number)
            if _OPENS_BODY.search(header):
                header += b"\n pass"  # stands in for the body, which we skip
            outline.append(header)
        elif _IMPORT_LINE.match(line):
            outline.append(_statement_at(lines, number))
    try:
        return symbols, parse_source(b"\n".join(outline))
    except SyntaxError:  # A line that looks like an import is prose inside a multi-line string.
        return symbols, parse_source(source, name)


def _statement_at(lines: list[bytes], line_number: int) -> bytes:
    """Return a line, counted from 1, together with its continuation lines."""
    text = lines[line_number - 1]
    for line in lines[line_number:]:
        is_continued = text.count(b"(") > text.count(b")") or text.endswith(b"\\")
        if not is_continued:
            break
        text += b"\n" + line
    return text


@lru_cache(maxsize=64)
def _factory_class_names(symbols: symtable.SymbolTable) -> frozenset[str]:
    return frozenset(
        table.get_name() for table in symbols.get_children() if _is_device_factory(table)
    )


def _is_device_factory(table: symtable.SymbolTable) -> bool:
    """Return whether a symbol table is that of a class which can be called to create a device.

    Such a class has a ``__new__`` with parameters for the index, number of devices and medium.
    """
    if table.get_type() != "class":
        return False
    return any(
        isinstance(method, symtable.Function)
        and method.get_name() == "__new__"
        and len(method.get_parameters()) >= _MIN_FACTORY_PARAMETERS
        for method in table.get_children()
    )


def _imported_devices(
    statements: Iterable[ast.stmt], symbols: symtable.SymbolTable, importers: tuple[str, ...]
) -> Iterator[str]:
    """Yield the device classes that some imports provide, as the importing file names them.

    `symbols` is the symbol table of that file, and `importers` is as for `find_algorithms`.
    """
    imported_names = {symbol.get_name() for symbol in symbols.get_symbols() if symbol.is_imported()}
    for node in statements:
        if isinstance(node, ast.Import):
            for alias in node.names:
                yield from _qualified_devices(alias.asname or alias.name, alias.name, importers)
        elif isinstance(node, ast.ImportFrom):
            module = node.module or ""
            devices = _devices_in_module(module, importers)
            for alias in node.names:
                local_name = alias.asname or alias.name
                if alias.name == "*":
                    yield from devices
                elif alias.name in devices and local_name in imported_names:
                    yield local_name
                else:  # it may be a submodule
                    yield from _qualified_devices(local_name, f"{module}.{alias.name}", importers)


def _qualified_devices(local_name: str, module: str, importers: tuple[str, ...]) -> list[str]:
    """Return the device classes of a module that is imported as `local_name`, with that prefix."""
    return [f"{local_name}.{device}" for device in _devices_in_module(module, importers)]


def _devices_in_module(module: str, importers: tuple[str, ...]) -> Iterable[str]:
    """Return the names of the device classes in a module that an exercise file imports.

    The module may belong to the framework or a lecture, or be another exercise file or a file
    beside it. If it does not parse, it has no devices. `importers` is the chain of files whose
    imports have led here, starting with the exercise file. They are skipped, to break cycles.
    """
    if module in _BASES_BY_FRAMEWORK_MODULE:
        return _BASES_BY_FRAMEWORK_MODULE[module]
    exercise_file = importers[0]
    paths = [*candidate_files_of_module(module, exercise_file), *candidate_lecture_files(module)]
    for path in paths:
        if os.path.abspath(path) not in importers:
            try:
                return find_algorithms(path, importers)
            except SyntaxError:
                return ()
    return ()


def candidate_files_of_module(module: str, importer: str) -> Iterator[str]:
    """Yield the exercise files that an import in the file `importer` may mean, the best first."""
    package, _, name = module.rpartition(".")
    if package not in ("", "exercises"):
        return
    folders = [os.path.dirname(importer)]
    if package:
        folders += [os.path.join(root, package) for root in course_roots()]
    for folder in folders:
        path = os.path.join(folder, f"{name}.py")
        if os.path.isfile(path):
            yield path


def candidate_lecture_files(module: str) -> Iterator[str]:
    """Yield the files in the folders of lectures that a module name may refer to."""
    if not module.startswith(_LECTURES_PREFIX):
        return
    for root in course_roots():
        path = os.path.join(root, *module.split(".")) + ".py"
        if os.path.isfile(path):
            yield path


def per_run_files(module: str) -> Iterator[str]:
    """Yield the files that a module name may refer to, if they are per-run modules of a lecture."""
    yield from filter(is_per_run_file, candidate_lecture_files(module))


def _is_device(base: ast.expr, devices: set[str]) -> bool:
    if isinstance(base, ast.Attribute):
        return ast.unparse(base) in devices or base.attr in _DEVICE_BASES
    return isinstance(base, ast.Name) and base.id in devices


def find_bases(path: Path | str) -> dict[str, list[str]]:
    """Return the names of the base classes of each class in an exercise file, in its order."""
    _, tree = _analyze_file(path)
    classes = (node for node in tree.body if isinstance(node, ast.ClassDef))
    return {node.name: [ast.unparse(base) for base in node.bases] for node in classes}


def docstring_title(path: Path | str) -> str:
    """Return the first line of a file's docstring, without a prefix such as "Lecture N:".

    The result is empty if the file has no docstring, or cannot be read.
    """
    skipped = (tokenize.ENCODING, tokenize.COMMENT, tokenize.NL)
    try:  # tokenize instead of parsing, since the rest of the file may have a syntax error
        tokens = tokenize.tokenize(BytesIO(read_source(path)).readline)
        first_token = next(token for token in tokens if token.type not in skipped)
        if first_token.type != tokenize.STRING:
            return ""
        docstring = ast.literal_eval(parse_expression(first_token.string))
    except OSError, SyntaxError, ValueError, tokenize.TokenError:
        return ""
    if not isinstance(docstring, str):  # a bytes literal
        return ""
    first_line = docstring.strip().partition("\n")[0]
    title = re.sub(r"(?i)^(lecture|exercise) \d+ ?[:.,-] *", "", first_line)
    return title.strip().removesuffix(".")
