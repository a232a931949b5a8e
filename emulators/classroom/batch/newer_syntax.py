"""Finds the syntax errors that may be the grader's, because its Python is older than a student's.

An old parser cannot confirm that a new one accepts a line. So a match only asks a person to look,
and the patterns err on that side. Without a match, the error is the student's.
"""

from __future__ import annotations

import re
import sys

from emulators.classroom.batch.submitted_files import Entry
from emulators.inspection.source import parse_source

_NEW_SYNTAX = {
    (3, 11): r"except\s*\*|[\[,:]\s*\*\w",  # `except*`, and `*` in a subscript or an annotation
    # Freer f-strings, whose errors may be reported at their closing quotes; aliases and generics.
    (3, 12): r"(?i:\b(f|fr|rf)['\"])|['\"]{3}|\btype\s+\w|\b(def|class)\s+\w+\s*\[",
    (3, 13): r"\b(type|def|class)\s+\w+\s*\[.*=",  # defaults of type parameters
    (3, 14): r"(?i:\b(t|tr|rt)['\"])|\bexcept\b.*,",  # t-strings, and `except A, B`
    (3, 15): r"\blazy\s+(import|from)\b|\*.*\bfor\b",  # lazy imports, `*` in a comprehension
}
"""For each version of Python, a pattern for the lines that use what it has added to the grammar."""


def describe_newer_syntax(entry: Entry) -> str | None:
    """Name a line of a submission that this Python rejects and a newer one may accept, if any."""
    running = sys.version_info[:2]
    patterns = [pattern for version, pattern in _NEW_SYNTAX.items() if version > running]
    for path, source in entry.files:
        if not path.endswith(".py"):
            continue
        try:
            parse_source(source)
        except SyntaxError as error:
            # In an f-string, the error's text is only the expression between the braces.
            lines = source.decode(errors="replace").splitlines()
            line = "".join(lines[(error.lineno or 1) - 1 : error.lineno])
            if any(re.search(pattern, line) for pattern in patterns):
                major, minor = running
                return f"{path}, line {error.lineno} may need a newer Python than {major}.{minor}"
        except (ValueError, RecursionError, MemoryError):  # No Python can parse this file.
            continue
    return None
