"""Matches the classes in a student's file with the algorithms that the lecture asks for."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from pathlib import Path

from emulators.course.templates.unchanged import find_duplicated_class
from emulators.inspection.class_source import defines_class
from emulators.inspection.device_classes import find_algorithms


def select_student_classes(classes: Iterable[str], file: Path, template: Path) -> list[str]:
    """Return those of a file's `classes` that the student has written.

    A class does not count if it is in the template, is imported, or only duplicates another one.
    """
    provided_classes = find_algorithms(template) if template.is_file() else []
    return [
        name
        for name in classes
        if name not in provided_classes
        and defines_class(file, name)
        and not find_duplicated_class(file, name, template)
    ]


def match_best_classes(
    missing_algorithms: Iterable[str],
    scores: Mapping[str, Mapping[str, int]],
    matches: Mapping[str, str],
) -> dict[str, str]:
    """Return a copy of `matches` with the best-scoring class for each missing algorithm.

    `matches` maps algorithms to classes, and ``scores[class_name][algorithm]`` is a class's score.
    A class needs a score above zero to be matched. In a tie, an existing match stays.
    """
    best_matches = dict(matches)
    for algorithm in missing_algorithms:
        score_by_class = {name: scores[name].get(algorithm, 0) for name in scores}
        best_score = max(score_by_class.values(), default=0)
        best_classes = [name for name, score in score_by_class.items() if score == best_score]
        if best_score and best_matches.get(algorithm) not in best_classes:
            best_matches[algorithm] = best_classes[0]
    return best_matches
