"""Renames a student's files that Windows cannot write, such as ``aux.py``, and updates their users.

We do this on every system, so that a submission gets the same grade wherever it is graded.
"""

from __future__ import annotations

import ast
import posixpath
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from emulators.engine.inspection.source import decode_source_leniently
from emulators.teaching.classroom.downloads.file_names import make_portable
from emulators.teaching.classroom.downloads.sources import try_parse


class _Replacement(NamedTuple):
    """A statement or an expression, and the single line of source that replaces it."""

    node: ast.stmt | ast.expr
    text: str


def make_paths_portable(files: Mapping[str, bytes]) -> tuple[dict[str, bytes], dict[str, str]]:
    """Return the files under portable paths, and the new path of each file that was renamed.

    Imports are changed to match, and so are strings that are the whole path or name of a file.
    """
    new_paths = {path: _make_parts_portable(path, "/") for path in files}
    renamed_paths = {path: new_path for path, new_path in new_paths.items() if path != new_path}
    if not renamed_paths:
        return dict(files), {}

    new_names = dict(renamed_paths)
    for path, new_path in new_paths.items():
        new_names[posixpath.basename(path)] = posixpath.basename(new_path)
    new_files = {}
    for path, content in files.items():
        is_source = path.endswith(".py")
        new_files[new_paths[path]] = _rewrite_source(content, new_names) if is_source else content
    return new_files, renamed_paths


def _make_parts_portable(path: str, separator: str) -> str:
    return separator.join(make_portable(part) for part in path.split(separator))


def _rewrite_source(source: bytes, new_names: Mapping[str, str]) -> bytes:
    """Return a source that uses the new names of files. Each statement stays on its line."""
    tree = try_parse(source)
    if tree is None:
        return source
    replacements = list(_find_replacements(tree, new_names))
    if not replacements:
        return source

    # The columns of a syntax tree count bytes of UTF-8.
    lines = [line.encode() for line in decode_source_leniently(source).split("\n")]
    # Working backward keeps the positions of the remaining nodes valid.
    replacements.sort(key=lambda change: (change.node.lineno, change.node.col_offset), reverse=True)
    for node, text in replacements:
        first_index = node.lineno - 1
        last_index = (node.end_lineno or node.lineno) - 1
        prefix = lines[first_index][: node.col_offset]
        suffix = lines[last_index][node.end_col_offset :]
        padding = [b""] * (last_index - first_index)
        lines[first_index : last_index + 1] = [prefix + text.encode() + suffix, *padding]
    return b"\n".join(lines)


def _find_replacements(node: ast.AST, new_names: Mapping[str, str]) -> Iterator[_Replacement]:
    lazy = "lazy " if getattr(node, "is_lazy", False) else ""  # new in Python 3.15
    match node:
        case ast.Constant(value=str(text)):
            if new_names.get(text, text) != text:
                yield _Replacement(node, ascii(new_names[text]))
        case ast.Import(names=aliases):
            if any(_make_parts_portable(alias.name, ".") != alias.name for alias in aliases):
                clauses = [_format_module_import(alias) for alias in aliases]
                yield _Replacement(node, f"{lazy}import {', '.join(clauses)}")
        case ast.ImportFrom():
            new_import = lazy + _format_from_import(node, new_names)
            if new_import != ast.unparse(node):
                yield _Replacement(node, new_import)
        case ast.JoinedStr(values=parts) | ast.TemplateStr(values=parts):
            for part in parts:
                if not isinstance(part, ast.Constant):  # Text between the fields has no quotes.
                    yield from _find_replacements(part, new_names)
        case _:
            for child in ast.iter_child_nodes(node):
                yield from _find_replacements(child, new_names)


def _format_module_import(alias: ast.alias) -> str:
    """Return a clause of ``import`` that loads a renamed module, but binds the same variable."""
    new_module = _make_parts_portable(alias.name, ".")
    if alias.asname:
        return f"{new_module} as {alias.asname}"
    package = alias.name.partition(".")[0]
    return f"{new_module}, {make_portable(package)} as {package}"


def _format_from_import(statement: ast.ImportFrom, new_names: Mapping[str, str]) -> str:
    """Return a ``from`` import with the new names of modules, which binds the same variables."""
    clauses = []
    for alias in statement.names:
        file = f"{alias.name}.py"
        if new_names.get(file, file) != file:
            variable = alias.asname or alias.name
            clauses.append(f"{make_portable(alias.name)} as {variable}")
        else:
            clauses.append(ast.unparse(alias))
    dots = "." * statement.level
    module = _make_parts_portable(statement.module or "", ".")
    return f"from {dots}{module} import {', '.join(clauses)}"
