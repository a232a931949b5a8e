"""Finds the functions of an exercise file that are still the same as in the template."""

from __future__ import annotations

import ast
import os
import sys
from collections import deque
from functools import lru_cache
from types import CodeType

from emulators.base.source_locations import is_per_run_file
from emulators.course.catalog import current_course
from emulators.inspection.fingerprints import exact_fingerprint
from emulators.inspection.source import current_source_text, syntax_tree_or_empty
from emulators.inspection.syntax_trees import first_line


class UnchangedCode:
    """Distinguishes a lecture's provided code from a student's own. Files are read on demand."""

    def __init__(self, lecture: int) -> None:
        self._course = current_course()
        self._lecture = lecture
        self._unchanged_lines: dict[str, list[range]] = {}  # by file

    def is_provided(self, code: CodeType) -> bool:
        """Return whether code belongs to a function that is unchanged from the template.

        Comments, docstrings and type hints are ignored. If the template is unknown, no code counts
        as provided. All code of a lecture's per-run module is provided.
        """
        if code.co_name == "<module>":
            return is_per_run_file(code.co_filename)
        return self.is_provided_line(code.co_filename, code.co_firstlineno)

    def is_provided_line(self, file: str, line: int) -> bool:
        """Return whether a line is inside a function that is unchanged from the template."""
        if file not in self._unchanged_lines:
            self._unchanged_lines[file] = self._find_unchanged_lines(file)
        return any(line in lines for lines in self._unchanged_lines[file])

    def _find_unchanged_lines(self, file: str) -> list[range]:
        """Return the line ranges of a file's functions that a template has in the same form."""
        if is_per_run_file(file):
            return [range(sys.maxsize)]  # all of them
        provided = self._template_fingerprints(file)
        if not provided:
            return []
        functions = _fingerprint_functions(current_source_text(file))
        return [lines for lines, fingerprint in functions if fingerprint in provided]

    def _template_fingerprints(self, file: str) -> set[str]:
        """Fingerprint the functions of the lecture's template, and of one named like `file`."""
        from emulators.course.provided_templates import provided_template_text

        template_names = {os.path.basename(file)}
        lecture = self._course.get(self._lecture)
        if lecture is not None:
            template_names.add(f"{lecture.file}.py")
        fingerprints: set[str] = set()
        for name in template_names:
            if text := provided_template_text(name, file, self._course.roots):
                fingerprints.update(fingerprint for _, fingerprint in _fingerprint_functions(text))
        return fingerprints


@lru_cache(maxsize=16)
def _fingerprint_functions(source: str | bytes) -> list[tuple[range, str]]:
    """Return the line range and the fingerprint of each top-level function and each method."""
    functions = []
    pending = deque(syntax_tree_or_empty(source).body)
    while pending:
        node = pending.popleft()
        if isinstance(node, ast.ClassDef):
            pending.extend(node.body)
        elif isinstance(node, ast.FunctionDef):
            first = first_line(node)
            last = node.end_lineno or first
            functions.append((range(first, last + 1), exact_fingerprint(node)))
    return functions
