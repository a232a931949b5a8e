"""Stand-ins: own classes of a student that are judged in the place of missing published ones.

What a class does decides, never what it is called.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Protocol, TypeVar

from emulators.grading.cases.current_case import CurrentCase
from emulators.inspection.class_source import is_runnable_class, used_classes

if TYPE_CHECKING:
    from typing_extensions import Self

_MOST_CLASSES = 8
"""So many of a student's own classes are tried."""
Trial = Callable[[str, str], float]
"""Given a published name and a class, returns the share of the points that the class earns."""


class Classes(Protocol):
    """Interface of a submission as a file with device classes."""

    @property
    def file(self) -> Path:
        """The exercise file."""

    def list_classes(self) -> list[str]:
        """Return its device classes."""

    def list_student_classes(self) -> list[str]:
        """Return those that the student has written and named."""

    def list_missing_algorithms(self, published: Iterable[str]) -> list[str]:
        """Return the published algorithms for which it has no finished class."""

    def with_stand_ins(self, found: Mapping[str, str], others: Sequence[str]) -> Self:
        """Return a copy with classes that stand for published ones, and those left over."""


_Classes = TypeVar("_Classes", bound=Classes)


def with_stand_ins(submission: _Classes, cases: Sequence[CurrentCase], trial: Trial) -> _Classes:
    """Return the submission with the classes that stand for missing ones. Raises `CouldNotRun`.

    Each class takes at most one place, so that all together earn most. The only class that is left
    stands for the first task of the full grade, even if it earns nothing.
    """
    asked = [case for case in cases if not case.given]
    published = list(dict.fromkeys(case.algorithm for case in asked))
    missing = submission.list_missing_algorithms(published)
    if not missing:
        return submission
    file = submission.file
    own = [name for name in submission.list_student_classes() if name not in published]
    runnable = [name for name in own if is_runnable_class(file, name)][:_MOST_CLASSES]
    shares = {name: {kind: trial(name, kind) for kind in runnable} for name in missing}
    found = _best_places(missing, shares, frozenset())[1]
    used = {part for name in submission.list_classes() for part in used_classes(file, name)}
    left = [name for name in own if name not in used and name not in found.values()]
    first = next((case.algorithm for case in asked if not case.bonus), "")
    if first in missing and first not in found and len(left) == 1:
        found[first] = left.pop()
    return submission.with_stand_ins(found, left if set(missing) - set(found) else ())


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
