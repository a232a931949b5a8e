"""Renaming of a student's files that some system cannot write, also in the code that uses them."""

from __future__ import annotations

import ast
from collections.abc import Iterator, Mapping

from emulators.grading.downloads.file_names import portable
from emulators.grading.downloads.sources import parsed
from emulators.inspection.source import decode_source_leniently


def with_portable_names(files: Mapping[str, bytes]) -> tuple[dict[str, bytes], dict[str, str]]:
    """Return the files under portable paths, and the new path of each one that was renamed.

    Imports are changed to match, and so are strings that are the whole path or name of a file.
    """
    paths = {path: _portable(path, "/") for path in files}
    renamed = {old: new for old, new in paths.items() if old != new}
    if not renamed:
        return dict(files), {}
    names = renamed | {old.rpartition("/")[2]: new.rpartition("/")[2] for old, new in paths.items()}
    return {
        paths[path]: _changed(content, names) if path.endswith(".py") else content
        for path, content in files.items()
    }, renamed


def _portable(path: str, separator: str) -> str:
    return separator.join(map(portable, path.split(separator)))


def _changed(source: bytes, names: Mapping[str, str]) -> bytes:
    """Return a source with the new names, and all its statements on their lines."""
    tree = parsed(source)
    changes = [*_changes(tree, names)] if tree else []
    if not changes:
        return source
    lines = [line.encode() for line in decode_source_leniently(source).split("\n")]
    for node, text in sorted(changes, key=lambda pair: (-pair[0].lineno, -pair[0].col_offset)):
        first, last = node.lineno - 1, (node.end_lineno or node.lineno) - 1
        line = lines[first][: node.col_offset] + text.encode() + lines[last][node.end_col_offset :]
        lines[first : last + 1] = [line, *[b""] * (last - first)]
    return b"\n".join(lines)


def _changes(node: ast.AST, names: Mapping[str, str]) -> Iterator[tuple[ast.stmt | ast.expr, str]]:
    """Return the nodes that have an old name, each with its new text."""
    match node:
        case ast.Constant(str(name)) if names.get(name, name) != name:
            yield node, ascii(names[name])
        case ast.Import(aliases) if any(_portable(a.name, ".") != a.name for a in aliases):
            yield node, f"import {', '.join(map(_imported, aliases))}"
        case ast.ImportFrom(module, aliases, level):
            new = _portable(module or "", ".")
            parts = [_from_package(alias, names) for alias in aliases]
            if new != (module or "") or parts != [*map(ast.unparse, aliases)]:
                yield node, f"from {'.' * level}{new} import {', '.join(parts)}"
        case ast.JoinedStr():  # before Python 3.12, its parts do not know their places
            pass
        case _:
            for part in ast.iter_child_nodes(node):
                yield from _changes(part, names)


def _imported(alias: ast.alias) -> str:
    new, first = _portable(alias.name, "."), alias.name.partition(".")[0]
    return f"{new} as {alias.asname}" if alias.asname else f"{new}, {portable(first)} as {first}"


def _from_package(alias: ast.alias, names: Mapping[str, str]) -> str:
    file = f"{alias.name}.py"
    is_renamed = names.get(file, file) != file
    new = f"{portable(alias.name)} as {alias.asname or alias.name}"
    return new if is_renamed else ast.unparse(alias)
