"""Given code: the functions of an exercise file that are still as the template has them."""

from __future__ import annotations

import ast
import os
from functools import lru_cache
from types import CodeType

from emulators.course.catalog import current_course
from emulators.inspection.fingerprints import exact_fingerprint
from emulators.inspection.source import current_source_text, syntax_tree_or_empty
from emulators.inspection.syntax_trees import first_line


class UnchangedCode:
    """Tells given code from a student's own, in the runs of a lecture.

    It reads no file before it is asked.
    """

    def __init__(self, lecture: int) -> None:
        self._course, self._lecture = current_course(), lecture
        self._lines: dict[str, list[range]] = {}

    def is_provided(self, code: CodeType) -> bool:
        """Return whether code is, or lies in, a function that is as in a template.

        Comments, docstrings and type hints make no difference. Where the template is not known,
        nothing is.
        """
        return code.co_name != "<module>" and self.is_provided_line(
            code.co_filename, code.co_firstlineno
        )

    def is_provided_line(self, file: str, line: int) -> bool:
        """Return whether a line of a file lies in a function that is as in a template."""
        if file not in self._lines:
            lecture = self._course.get(self._lecture)
            names = {os.path.basename(file), *([f"{lecture.file}.py"] if lecture else [])}
            given = {digest for name in names for digest in self._digests(name, file)}
            functions = _functions(current_source_text(file)) if given else []
            self._lines[file] = [lines for lines, digest in functions if digest in given]
        return any(line in lines for lines in self._lines[file])

    def _digests(self, name: str, file: str) -> list[str]:
        """Return the digests of the functions of a template, which `file` may have overwritten."""
        from emulators.course.provided_templates import provided_template_text

        text = provided_template_text(name, file, self._course.roots)
        return [digest for _, digest in _functions(text)] if text else []


@lru_cache(maxsize=16)
def _functions(source: str | bytes) -> list[tuple[range, str]]:
    """Return the lines and a digest of each function and method in a file."""
    waiting = [*syntax_tree_or_empty(source).body]
    found = []
    for node in waiting:
        if isinstance(node, ast.ClassDef):
            waiting += node.body
        elif isinstance(node, ast.FunctionDef):
            first = first_line(node)
            digest = exact_fingerprint(node)
            found.append((range(first, (node.end_lineno or first) + 1), digest))
    return found
