"""Finds the merges of Python files that are clean line by line, but break the student's work."""

from __future__ import annotations

import ast
import symtable

from emulators.inspection.file_parts import FileParts
from emulators.inspection.source import parse_source, symbol_table_of


def describe_broken_name(base: bytes, own: bytes, new: bytes, merged: bytes) -> str:
    """Return why the `merged` file would not work as the student's `own` does, or an empty string.

    `base` is the version that the student started from, and `new` is the one that is merged in.
    """
    try:
        # Names that one side defines, and that the merged file uses without defining them.
        lost_names = _undefined_names(merged) & (_global_names(own) | _global_names(new))
        # Names that the student has changed, and that the new version no longer defines.
        moved_names = _changed_names(base, own) & (_defined_names(base) - _defined_names(new))
    except (SyntaxError, ValueError):
        return ""  # Only the merged file is valid Python, so there is nothing to compare it with.
    if lost_names:
        return f"merged with yours, it would use {min(lost_names)} without defining it"
    if moved_names:
        return f"it no longer defines {min(moved_names)}, so your change to that would be ignored"
    return ""


def _global_names(source: bytes) -> set[str]:
    """Return the names that a file defines, assigns or imports at its top level."""
    symbols = symbol_table_of(source).get_symbols()
    return {symbol.get_name() for symbol in symbols if symbol.is_assigned() or symbol.is_imported()}


def _undefined_names(source: bytes) -> set[str]:
    """Return the global names that a file uses but does not bind, including the built-ins."""
    used: set[str] = set()
    pending: list[symtable.SymbolTable] = [symbol_table_of(source)]
    while pending:
        scope = pending.pop()
        pending += scope.get_children()
        for symbol in scope.get_symbols():
            if symbol.is_global() and symbol.is_referenced():
                used.add(symbol.get_name())
    return used - _global_names(source)


def _defined_names(source: bytes) -> set[str]:
    """Return the top-level names that a file defines or assigns, as opposed to importing them."""
    symbols = symbol_table_of(source).get_symbols()
    return {symbol.get_name() for symbol in symbols if symbol.is_assigned()}


def _changed_names(base: bytes, student_source: bytes) -> set[str]:
    """Return the top-level names that the student has edited, defined again or patched."""
    provided = _statements_by_part(base)
    return {
        part.partition(".")[0]
        for part, statements in _statements_by_part(student_source).items()
        if statements != provided.get(part)
    }


def _statements_by_part(source: bytes) -> dict[str, list[str]]:
    """Return the statements that bind each part of a file, in a form that can be compared."""
    parts = FileParts(parse_source(source), template_name="")
    return {
        part: [ast.dump(binding.statement) for binding in bindings]
        for part, bindings in parts.bindings.items()
    }
