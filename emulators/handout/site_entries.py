"""Builds the entries of a site's front page, which list the lectures without loading them."""

from __future__ import annotations

import itertools
import re
from collections.abc import Sequence
from typing import Any

from emulators.handout.markdown import extract_opening_paragraph
from emulators.handout.site_tasks import SiteTask

_MAX_SUMMARY_LENGTH = 400
"""A lecture with a longer introduction gets no summary, since a part would stop in mid-thought."""
_SENTENCE_BOUNDARY = re.compile(r"(?<=[.?!])\s+(?=[\"“]?[A-Z])")


def build_entry(
    number: int, title: str, file: str, text: str, tasks: Sequence[SiteTask], picture: str | None
) -> dict[str, Any]:
    """Return a lecture's entry on the front page: `LectureEntry` in site/src/course/course.ts."""
    cases = itertools.chain.from_iterable(task.cases for task in tasks)
    return {
        "number": number,
        "title": title,
        "file": file,
        "summary": summarize(text),
        "picture": picture,
        "points": sum(case.points for case in cases if not case.bonus),
        "tasks": [_outline_task(task) for task in tasks],
    }


def summarize(text: str) -> str:
    """Return the paragraph that opens a lecture's text, or "" if it cannot stand on its own."""
    paragraph = extract_opening_paragraph(text)
    # A sentence that ends in a colon announces something that the summary would lack.
    sentences = _SENTENCE_BOUNDARY.split(paragraph)
    summary = " ".join(sentence for sentence in sentences if not sentence.endswith(":"))
    return summary if len(summary) <= _MAX_SUMMARY_LENGTH else ""


def _outline_task(task: SiteTask) -> dict[str, Any]:
    """Return the fields of a task that the front page needs to count a student's progress."""
    cases = [{"name": case.name, "points": case.points, "bonus": case.bonus} for case in task.cases]
    return {"label": task.label, "title": task.title, "bonus": task.bonus, "cases": cases}
