"""Stand-ins: own classes of a student that are judged in the place of missing published ones.

What a class does decides, never what it is called.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from emulators.inspection.class_source import can_run, used_classes

if TYPE_CHECKING:
    from emulators.grading.submission import Submission
    from emulators.grading.suites import Case

_MOST_CLASSES = 8
"""So many of a student's own classes are tried."""
Trial = Callable[[str, str], float]
"""Given a published name and a class, returns the share of the points that the class earns."""


def with_stand_ins(submission: Submission, cases: Sequence[Case], trial: Trial) -> Submission:
    """Return the submission with the classes that stand for missing ones. Raises `CouldNotRun`.

    Each class takes at most one place, so that all together earn most. The only class that is left
    stands for the first task of the full grade, even if it earns nothing.
    """
    asked = [case for case in cases if not case.given]
    published = list(dict.fromkeys(case.algorithm for case in asked))
    missing = submission.missing(published)
    if not missing:
        return submission
    file = submission.file
    own = [name for name in submission.own_classes() if name not in published]
    runnable = [name for name in own if can_run(file, name)][:_MOST_CLASSES]
    shares = {name: {kind: trial(name, kind) for kind in runnable} for name in missing}
    found = _best_places(missing, shares, frozenset())[1]
    used = {part for name in submission.algorithms() for part in used_classes(file, name)}
    left = [name for name in own if name not in used and name not in found.values()]
    first = next((case.algorithm for case in asked if not case.bonus), "")
    if first in missing and first not in found and len(left) == 1:
        found[first] = left.pop()
    others = tuple(left) if set(missing) - set(found) else ()
    return replace(submission, found=tuple(found.items()), others=others)


def _best_places(
    missing: Sequence[str], shares: Mapping[str, Mapping[str, float]], taken: frozenset[str]
) -> tuple[float, dict[str, str]]:
    """Return the best sum of shares, and who stands for whom; among equals, the earlier class."""
    if not missing:
        return 0, {}
    name, *rest = missing
    choices = []
    for kind, share in shares[name].items():
        if share and kind not in taken:
            total, places = _best_places(rest, shares, taken | {kind})
            choices.append((total + share, {name: kind, **places}))
    choices.append(_best_places(rest, shares, taken))
    return max(choices, key=lambda choice: choice[0])
