"""Device classes of an exercise file and their base classes, found without executing the file.

For a list of classes, only the imports and the headers of classes become a syntax tree; the rest
is checked for syntax errors, which takes half the time.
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

from emulators.bootstrap.course_folders import course_roots
from emulators.inspection.source import parse_source, read_source, symbol_table_of

if TYPE_CHECKING:
    from pathlib import Path

_ROOTS = frozenset({"Device", "WorkerDevice"})
_SYSTEM = "System"
_OF_THE_FRAMEWORK = {
    "": (_SYSTEM,),
    "Device": _ROOTS,
    "System": (_SYSTEM,),
    "api.students": (*_ROOTS, _SYSTEM),
}
"""The base classes of devices that each module of the framework offers."""
_LECTURES = "lectures."
_IMPORT = re.compile(rb"(from|import)\b")
_OPENS_BODY = re.compile(rb":[ \t]*(#.*)?$")


def find_algorithms(path: Path | str, importers: tuple[str, ...] = ()) -> list[str]:
    """Return the names of the device classes in an exercise file, in its order.

    These are the classes whose ``__new__`` makes devices, and all that extend these or Device.
    `importers` are the files, with their whole paths, that wait for what this one has.
    What is imported from a lecture's folder is there to be extended, and is not among them.
    Raises SyntaxError and OSError.
    """
    symbols, tree = _read_file(path)
    makers = _makers(symbols)
    files = (*importers, os.path.abspath(path))
    given = [node for node in tree.body if _imports_from_lecture(node)]
    imported = [*_imported_devices([n for n in tree.body if n not in given], symbols, files)]
    devices = {*_ROOTS, *imported, *_imported_devices(given, symbols, files)}
    found = []
    for node in tree.body:
        if not isinstance(node, ast.ClassDef):
            continue
        if node.name in makers or any(_is_device(base, devices) for base in node.bases):
            devices.add(node.name)
            found += [node.name] * (node.name not in found)
    own = {*found, *_ROOTS, _SYSTEM}
    return found + [name for name in imported if name not in own and "." not in name]


def _read_file(path: Path | str) -> tuple[symtable.SymbolTable, ast.Module]:
    return _read(read_source(path), str(path))


@lru_cache(maxsize=64)  # a grader asks again and again
def _read(source: bytes, name: str) -> tuple[symtable.SymbolTable, ast.Module]:
    symbols = symbol_table_of(source, name)
    return symbols, _outline(source, name, symbols)


def _outline(source: bytes, name: str, symbols: symtable.SymbolTable) -> ast.Module:
    """Parse only the imports and class headers of a file, or all of it if that fails.

    What looks like an import may be a line of a text: if it is none, the outline does not parse.
    """
    lines = source.splitlines()
    classes = {made.get_lineno() for made in symbols.get_children() if made.get_type() == "class"}
    parts = []
    for number, line in enumerate(lines, start=1):
        if number in classes and line.startswith(b"class"):
            header = _statement(lines, number)
            parts.append(header + b"\n pass" if _OPENS_BODY.search(header) else header)
        elif _IMPORT.match(line):
            parts.append(_statement(lines, number))
    try:
        return parse_source(b"\n".join(parts))
    except SyntaxError:
        return parse_source(source, name)


def _statement(lines: list[bytes], number: int) -> bytes:
    """Return the source of the statement that begins in a line."""
    text = lines[number - 1]
    for line in lines[number:]:
        if text.count(b"(") <= text.count(b")") and not text.endswith(b"\\"):
            break
        text += b"\n" + line
    return text


@lru_cache(maxsize=64)
def _makers(symbols: symtable.SymbolTable) -> frozenset[str]:
    return frozenset(made.get_name() for made in symbols.get_children() if _makes_devices(made))


def _makes_devices(made: symtable.SymbolTable) -> bool:
    """Return whether objects of a class are created as devices are, by its ``__new__``."""
    return made.get_type() == "class" and any(
        isinstance(part, symtable.Function)
        and part.get_name() == "__new__"
        and len(part.get_parameters()) >= 4
        for part in made.get_children()
    )


def _imports_from_lecture(node: ast.stmt) -> bool:
    return isinstance(node, ast.ImportFrom) and (node.module or "").startswith(_LECTURES)


def _imported_devices(
    statements: list[ast.stmt], symbols: symtable.SymbolTable, files: tuple[str, ...]
) -> Iterator[str]:
    """Return the names of device classes that a file imports."""
    bound = {symbol.get_name() for symbol in symbols.get_symbols() if symbol.is_imported()}
    for node in statements:
        if isinstance(node, ast.Import):
            for name in node.names:
                yield from _of_module(name.asname or name.name, name.name, files)
        elif isinstance(node, ast.ImportFrom):
            module = node.module or ""
            known = _devices_of(module, files)
            for name in node.names:
                own = name.asname or name.name
                if name.name == "*":
                    yield from known
                elif name.name in known and own in bound:
                    yield own
                else:
                    yield from _of_module(own, f"{module}.{name.name}", files)


def _of_module(own: str, module: str, files: tuple[str, ...]) -> Iterator[str]:
    """Return the device classes of a module, as a file that imports it names them."""
    return (f"{own}.{known}" for known in _devices_of(module, files))


def _devices_of(module: str, files: tuple[str, ...]) -> Iterable[str]:
    """Return the names of the device classes in a module that an exercise file imports.

    It is of the framework or a lecture, an exercise, or a file beside; none if it does not parse.
    """
    package, _, inner = module.partition(".")
    if package == "emulators" and inner in _OF_THE_FRAMEWORK:
        return _OF_THE_FRAMEWORK[inner]
    for path in (*candidate_files_of_module(module, files[0]), *_files_of_lecture(module)):
        if os.path.abspath(path) not in files:
            try:
                return find_algorithms(path, files)
            except SyntaxError:
                return ()
    return ()


def candidate_files_of_module(module: str, importer: str) -> Iterator[str]:
    """Return the exercise files that an import in another one can mean, the first choice first."""
    package, _, name = module.rpartition(".")
    if package in ("", "exercises"):
        others = [os.path.join(home, package) for home in course_roots()] if package else []
        paths = (
            os.path.join(folder, f"{name}.py") for folder in (os.path.dirname(importer), *others)
        )
        yield from filter(os.path.isfile, paths)


def _files_of_lecture(module: str) -> Iterator[str]:
    """Return the files in the folder of a lecture that an import can mean."""
    for home in course_roots() if module.startswith(_LECTURES) else ():
        if os.path.isfile(path := f"{os.path.join(home, *module.split('.'))}.py"):
            yield path


def _is_device(base: ast.expr, devices: set[str]) -> bool:
    """Return whether a base class is a known device class."""
    if isinstance(base, ast.Attribute):
        return ast.unparse(base) in devices or base.attr in _ROOTS
    return isinstance(base, ast.Name) and base.id in devices


def find_bases(path: Path | str) -> dict[str, list[str]]:
    """Return the names of the base classes of each class in an exercise file, in its order."""
    classes = (node for node in _read_file(path)[1].body if isinstance(node, ast.ClassDef))
    return {node.name: [ast.unparse(base) for base in node.bases] for node in classes}


def docstring_title(path: Path | str) -> str:
    """Return the first line of a file's docstring as a title, or an empty text."""
    skipped = (tokenize.ENCODING, tokenize.COMMENT, tokenize.NL)
    try:  # the rest of the file may have a syntax error
        tokens = tokenize.tokenize(BytesIO(read_source(path)).readline)
        first = next(token for token in tokens if token.type not in skipped)
        text = ast.literal_eval(first.string) if first.type == tokenize.STRING else ""
    except (OSError, SyntaxError, ValueError, tokenize.TokenError):
        return ""
    line = text.strip().partition("\n")[0] if isinstance(text, str) else ""
    return re.sub(r"(?i)^(lecture|exercise) \d+ ?[:.,-] *", "", line).strip().removesuffix(".")
