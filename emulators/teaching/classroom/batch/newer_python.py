"""Finds the errors that may be the grader's, because its Python is older than a student's.

An old Python cannot confirm that a new one accepts a file. So a finding gives no points, and only
asks a person to look.
"""

from __future__ import annotations

import re
import sys
from pathlib import Path

from emulators.engine.inspection.source import parse_source
from emulators.teaching.classroom.batch.record import GradingRecord
from emulators.teaching.classroom.batch.submitted_files import Entry

_NEW_SYNTAX = {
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
            parse_source(source)
        except SyntaxError as error:
            if _may_be_new_syntax(error, source):
                first_line, _, _ = named_errors[0].partition("\n")
                major, minor = sys.version_info[:2]
                return f"{first_line}; it may need a newer Python than {major}.{minor}"
    return None


def _may_be_new_syntax(error: SyntaxError, source: bytes) -> bool:
    lines = source.splitlines()
    if not error.lineno or error.lineno > len(lines):
        return False
    line = lines[error.lineno - 1][:_MAX_SEARCHED_BYTES]
    patterns = [pattern for version, pattern in _NEW_SYNTAX.items() if sys.version_info < version]
    return any(re.search(pattern, line) for pattern in patterns)
