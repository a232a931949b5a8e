"""Matches the classes in a student's file with the algorithms that the lecture asks for."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from pathlib import Path

from emulators.course.unchanged_classes import find_duplicated_class
from emulators.inspection.class_source import defines_class
from emulators.inspection.device_classes import find_algorithms


def written_by_student(classes: Iterable[str], file: Path, template: Path) -> list[str]:
    """Return the `classes` that are not in the template, not imported, and no mere duplicates."""
    provided = find_algorithms(template) if template.is_file() else []
    return [
        name
        for name in classes
        if name not in provided
        and defines_class(file, name)
        and not find_duplicated_class(file, name, template)
    ]


def match_best_classes(
    missing: Iterable[str], scores: Mapping[str, Mapping[str, int]], matches: Mapping[str, str]
) -> dict[str, str]:
    """Return `matches` with the best-scoring class for each missing algorithm, if any has scored.

    `scores` has the score of each class for each algorithm. In a tie, an earlier match stays.
    """
    best_matches = dict(matches)
    for algorithm in missing:
        ranks = {
            name: (scores[name].get(algorithm, 0), name == best_matches.get(algorithm))
            for name in scores
        }
        best = max(ranks, key=ranks.__getitem__, default="")
        if best and scores[best].get(algorithm, 0):
            best_matches[algorithm] = best
    return best_matches
