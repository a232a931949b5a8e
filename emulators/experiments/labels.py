"""Labels of a figure: short, and still different from each other."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from itertools import takewhile
from operator import eq

_CUT = "…"


def shorten_labels(names: Sequence[str], letters: int) -> list[str]:
    """Return some names in at most so many letters each. Any that come out equal are numbered."""
    labels = [_shortened(name, names, letters) for name in names]
    if max(Counter(labels).values(), default=0) < 2:
        return labels
    return [f"{label} ({number})" for number, label in enumerate(labels, 1)]


def _shortened(name: str, names: Sequence[str], letters: int) -> str:
    """Return a name, or the part of it in which it differs from the most similar other one."""
    if len(name) <= letters:
        return name
    others = (other for other in names if other != name)
    shared = max((sum(takewhile(bool, map(eq, name, other))) for other in others), default=0)
    start = min(shared - letters // 2, len(name) - letters + 1)
    rest = _CUT + name[start:] if start > 0 else name
    return rest if len(rest) <= letters else rest[: letters - 1] + _CUT
