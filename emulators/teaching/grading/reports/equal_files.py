"""Finds the files in a class that are equal except for names, comments and layout.

`program_fingerprint` decides what counts as equal, and `class_page` lists the result.
"""

from __future__ import annotations

import ast
from collections import defaultdict
from dataclasses import dataclass, field

from emulators.engine.inspection.source import decode_source_leniently, parse_source
from emulators.execution.course.catalog import current_course
from emulators.execution.course.templates.detection import count_added_statements
from emulators.execution.course.templates.unedited import template_text
from emulators.teaching.grading.reports.program_fingerprint import (
    fingerprint_program,
    split_into_pieces,
)

MIN_ADDED_STATEMENTS = 4
"""A file that adds fewer statements to the template could be anybody's, and is not compared."""

_MAX_PROGRAM_BYTES = 200_000


@dataclass
class _Copies[Author]:
    """Who has handed in one and the same program."""

    authors: list[Author] = field(default_factory=list)
    teams: set[str] = field(default_factory=set)
    """The teams of the authors. An empty name stands for those without a team."""

    def needs_review(self) -> bool:
        """Return whether there are several authors, who do not all belong to one team."""
        is_one_team = len(self.teams) == 1 and "" not in self.teams
        return len(self.authors) > 1 and not is_one_team


class EqualFiles[Author]:
    """Compares the files of a class one at a time, and stores only a fingerprint of each."""

    def __init__(self, lecture: int) -> None:
        self.skipped_count = 0
        """The number of files that do not parse, or are too large or too deeply nested."""
        self._lecture = lecture
        self._copies: dict[str, _Copies[Author]] = defaultdict(_Copies)
        """The copies of each program, by its fingerprint."""
        pieces = split_into_pieces(_parse_program(template_text(current_course(), lecture)))
        self._template_shapes = {piece.shape for piece in pieces}

    def add(self, author: Author, program: bytes, team: str = "") -> None:
        """Add a program in UTF-8. The members of one `team` are allowed to have the same."""
        try:
            tree = _parse_program(program)
            if count_added_statements(self._lecture, tree) < MIN_ADDED_STATEMENTS:
                return
            fingerprint = fingerprint_program(tree, self._template_shapes)
        except SyntaxError, ValueError, RecursionError, MemoryError:
            self.skipped_count += 1
        else:
            self._copies[fingerprint].authors.append(author)
            self._copies[fingerprint].teams.add(team)

    @property
    def compared_count(self) -> int:
        """The number of files that add enough to the template to be compared."""
        return sum(len(copies.authors) for copies in self._copies.values())

    def list_groups(self) -> list[list[Author]]:
        """Return the groups of authors who have the same program, the largest group first.

        A group whose authors all belong to one team is left out.
        """
        groups = [list(copies.authors) for copies in self._copies.values() if copies.needs_review()]
        return sorted(groups, key=len, reverse=True)


def _parse_program(program: bytes) -> ast.Module:
    if len(program) > _MAX_PROGRAM_BYTES:
        raise ValueError("the program is too large")
    return parse_source(decode_source_leniently(program))
