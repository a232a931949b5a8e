"""The lines of a wrong program that a report should show."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from difflib import SequenceMatcher


def code_lines(text: str) -> dict[int, str]:
    """Return the lines of a program by number, without empty ones, comments and docstrings."""
    lines = dict(enumerate(text.split("\n"), start=1))
    for node in ast.walk(ast.parse(text)):
        if isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant):
            for number in _span(node):
                lines.pop(number, None)
    return {number: line for number, line in lines.items() if line.strip()[:1] not in ("", "#")}


def changed_lines(right: str, wrong: str) -> set[int]:
    """Return the numbers of the changed lines of `wrong`, and of the neighbors of dropped ones.

    A line that has become ``pass`` was dropped. Indentation counts only if nothing else differs.
    """
    old, new = code_lines(right), code_lines(wrong)
    numbers = list(new)
    stripped = ([line.strip() for line in lines.values()] for lines in (old, new))
    places = {*_differences(*stripped)} or {*_differences([*old.values()], [*new.values()])}
    return {numbers[place] for place in places if 0 <= place < len(numbers)}


def _differences(old: list[str], new: list[str]) -> Iterator[int]:
    for kind, _, _, start, end in SequenceMatcher(None, old, new, autojunk=False).get_opcodes():
        if kind != "equal":
            is_dropped = all(line.strip() == "pass" for line in new[start:end])
            yield from range(start - 1, end + 1) if is_dropped else range(start, end)


def _span(node: ast.stmt) -> range:
    return range(node.lineno, (node.end_lineno or node.lineno) + 1)
