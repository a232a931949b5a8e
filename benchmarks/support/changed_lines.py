"""Finds the faulty lines of a wrong program, by comparing it with the correct one."""

from __future__ import annotations

import ast
from collections.abc import Iterable
from difflib import SequenceMatcher


def extract_code_lines(source: str) -> dict[int, str]:
    """Return the lines of a program by number, except blank lines, comments and docstrings."""
    docstring_lines: set[int] = set()
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant):
            last_line = node.end_lineno or node.lineno
            docstring_lines.update(range(node.lineno, last_line + 1))

    code_lines = {}
    for number, line in enumerate(source.split("\n"), start=1):
        text = line.strip()
        if text and not text.startswith("#") and number not in docstring_lines:
            code_lines[number] = line
    return code_lines


def find_changed_lines(correct_source: str, wrong_source: str) -> set[int]:
    """Return the numbers of the wrong program's changed lines, and of those around deleted ones.

    A line that has become ``pass`` counts as deleted. Indentation counts only if nothing else
    differs.
    """
    correct_lines = extract_code_lines(correct_source)
    wrong_lines = extract_code_lines(wrong_source)
    indices = _find_differences(_strip(correct_lines.values()), _strip(wrong_lines.values()))
    if not indices:
        indices = _find_differences(list(correct_lines.values()), list(wrong_lines.values()))
    return {number for index, number in enumerate(wrong_lines) if index in indices}


def _strip(lines: Iterable[str]) -> list[str]:
    return [line.strip() for line in lines]


def _find_differences(old_lines: list[str], new_lines: list[str]) -> set[int]:
    """Return the indices of the new lines that are changed or that border on a deletion.

    For a deletion at either end, one of the indices is out of range.
    """
    indices: set[int] = set()
    matcher = SequenceMatcher(a=old_lines, b=new_lines, autojunk=False)
    for operation, _, _, start, end in matcher.get_opcodes():
        if operation == "equal":
            continue
        # For a plain deletion, the slice is empty.
        is_deletion = all(line.strip() == "pass" for line in new_lines[start:end])
        if is_deletion:
            indices.update(range(start - 1, end + 1))
        else:
            indices.update(range(start, end))
    return indices
