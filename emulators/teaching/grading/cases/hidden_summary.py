"""The summary of a suite's hidden cases, which is all that students learn about them.

A handout removes the hidden cases from its suites, and writes this summary in their place.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterable
from typing import NamedTuple

from emulators.execution.course.catalog import current_course
from emulators.teaching.grading.cases.case import Case

HIDDEN_CASES = "HIDDEN_CASES"
"""The constant in which the suite of a handout has the fields of `HiddenCases`, as a dictionary."""


class HiddenCases(NamedTuple):
    """How many cases of a suite are hidden, and how many points and bonus points they are worth."""

    cases: int = 0
    points: float = 0
    bonus: float = 0

    @classmethod
    def from_cases(cls, cases: Iterable[Case]) -> HiddenCases:
        """Return the summary of those `cases` that are hidden."""
        hidden = [case for case in cases if case.hidden]
        points = sum(case.points for case in hidden if not case.bonus)
        bonus = sum(case.points for case in hidden if case.bonus)
        return cls(len(hidden), points, bonus)

    def __str__(self) -> str:
        """Return a clause such as ``2 cases with 3 points are hidden``."""
        amounts = []
        if self.points or not self.bonus:
            amounts.append(_format_amount(self.points, "point"))
        if self.bonus:
            amounts.append(_format_amount(self.bonus, "bonus point"))
        verb = "is" if self.cases == 1 else "are"
        return f"{_format_amount(self.cases, 'case')} with {' and '.join(amounts)} {verb} hidden"


def read_hidden_cases(lecture: int) -> HiddenCases:
    """Return the summary that a handout has written into a lecture's suite, or an empty one."""
    course = current_course()
    try:
        source = course.suite_path(lecture).read_text("utf-8") if lecture in course else ""
        assignment = re.search(rf"^{HIDDEN_CASES} = (\{{.*\}})$", source, re.MULTILINE)
        if assignment is None:
            return HiddenCases()
        return HiddenCases(**ast.literal_eval(assignment[1]))
    except OSError, SyntaxError, TypeError, ValueError:
        # The suite's author may have used the name for something else.
        return HiddenCases()


def _format_amount(number: float, noun: str) -> str:
    """Return a number, which may be a fraction, with its noun: ``1 point`` or ``2.5 points``."""
    return f"1 {noun}" if number == 1 else f"{number:g} {noun}s"
