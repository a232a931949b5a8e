"""Finds the errors that may be the grader's, because its Python is older than a student's.

An old Python cannot confirm that a new one accepts a file. So a finding gives no points, and only
asks a person to look.
"""

from __future__ import annotations

import ast
import re
import sys
from pathlib import Path

from emulators.classroom.batch.record import GradingRecord
from emulators.classroom.batch.submitted_files import Entry
from emulators.inspection.source import parse_source

_NEW_SYNTAX = {
    (3, 11): rb"except\s*\*|\w\[([^]]*, ?)?\*|\*\w+: ?\*",  # `except*`, `*` in a subscript
    (3, 12): rb"^\s*(type\s+\w|(async def|def|class)\s+\w+\[)|\bf['\"].*\{[^}]*$",  # generics
    (3, 13): rb"^\s*(type|async def|def|class)\s+\w+\[[^]]*=",  # defaults of type parameters
    (3, 14): rb"\b(t|tr|rt)['\"].*\{|^\s*except\b[^(]*,",  # t-strings, `except A, B`
    (3, 15): rb"^\s*lazy\s+(import|from)\b|[\[({]\*.*\bfor\b",  # `*` in a comprehension
}
"""For each version of Python, a pattern for the lines that use what it has added to the grammar."""
_MAX_SEARCHED_BYTES = 500


def find_error_of_older_python(entry: Entry, record: GradingRecord) -> str | None:
    """Return an error in a graded submission that a newer Python may not have, if there is one."""
    errors = [record.load_error, *(str(verdict["happened"]) for verdict in record.verdicts)]
    for path, source in entry.files:
        named_errors = [error for error in errors if Path(path).name in error]
        if not path.endswith(".py") or not named_errors:
            continue
        try:
            tree = parse_source(source)
        except SyntaxError as error:
            doubtful_errors = named_errors if _may_be_new_syntax(error, source) else []
        else:
            names = _list_lazy_annotations(tree)
            doubtful_errors = [
                error
                for error in named_errors
                if "NameError" in error and any(repr(name) in error for name in names)
            ]
        if doubtful_errors:
            first_line, _, _ = doubtful_errors[0].partition("\n")
            major, minor = sys.version_info[:2]
            return f"{first_line}; it may need a newer Python than {major}.{minor}"
    return None


def _may_be_new_syntax(error: SyntaxError, source: bytes) -> bool:
    # Python 3.12 lifted the limits of f-strings. Their errors are often reported at a later line.
    if sys.version_info < (3, 12) and error.msg.startswith("f-string"):
        return True
    lines = source.splitlines()
    if not error.lineno or error.lineno > len(lines):
        return False
    line = lines[error.lineno - 1][:_MAX_SEARCHED_BYTES]
    patterns = [pattern for version, pattern in _NEW_SYNTAX.items() if sys.version_info < version]
    return any(re.search(pattern, line) for pattern in patterns)


def _list_lazy_annotations(tree: ast.Module) -> set[str]:
    """Return the classes and imports in annotations, which Python 3.14 looks up only on demand."""
    imports = [node for node in tree.body if isinstance(node, ast.ImportFrom)]
    if sys.version_info >= (3, 14) or any(node.module == "__future__" for node in imports):
        return set()
    defined: set[str] = set()
    annotated: set[str] = set()
    for node in ast.walk(tree):
        if isinstance(node, ast.ClassDef):
            defined.add(node.name)
        elif isinstance(node, ast.alias):
            defined.add(node.asname or node.name)
        elif annotation := getattr(node, "annotation", None) or getattr(node, "returns", None):
            annotated.update(part.id for part in ast.walk(annotation) if isinstance(part, ast.Name))
    return annotated & defined
