"""The entries of a site's front page: what it needs to list a lecture and to count its progress."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

from emulators.handout.markdown import opening_paragraph
from emulators.handout.site_tasks import SiteTask

_SUMMARY_LENGTH = 150
"""The characters up to which a summary takes further sentences."""
_MAX_FIRST_SENTENCE = 250
_BETWEEN_SENTENCES = re.compile(r"(?<=[.?!])\s+(?=[\"“]?[A-Z])")


def build_entry(
    number: int, title: str, file: str, text: str, tasks: Sequence[SiteTask]
) -> dict[str, Any]:
    """Return a lecture as `Entry` in site/src/course/course.ts."""
    return {
        "number": number,
        "title": title,
        "file": file,
        "summary": summarize(text),
        "points": sum(case.points for task in tasks for case in task.cases if not case.bonus),
        "tasks": [_outline_of(task) for task in tasks],
    }


def summarize(text: str) -> str:
    """Return the first sentences of a lecture's text, or nothing if it does not open with any."""
    summary, *others = _BETWEEN_SENTENCES.split(opening_paragraph(text))
    for sentence in others:
        # A sentence that ends in a colon announces something that the summary does not have.
        if len(summary) + len(sentence) >= _SUMMARY_LENGTH or sentence.endswith(":"):
            break
        summary += f" {sentence}"
    return "" if len(summary) > _MAX_FIRST_SENTENCE or summary.endswith(":") else summary


def _outline_of(task: SiteTask) -> dict[str, Any]:
    cases = [{"name": case.name, "points": case.points, "bonus": case.bonus} for case in task.cases]
    return {"label": task.label, "title": task.title, "bonus": task.bonus, "cases": cases}
