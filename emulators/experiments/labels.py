"""Shortens the labels of a figure while keeping them distinct. This does not need matplotlib."""

from __future__ import annotations

from collections.abc import Sequence

_ELLIPSIS = "…"


def shorten_labels(names: Sequence[str], letters: int) -> list[str]:
    """Shorten each name to at most `letters` characters.

    If two labels become equal, a number is appended to every label, beyond that length.
    """
    labels = [_shorten(name, names, letters) for name in names]
    if len(set(labels)) == len(labels):
        return labels
    return [f"{label} ({number})" for number, label in enumerate(labels, 1)]


def _shorten(name: str, all_names: Sequence[str], width: int) -> str:
    """Shorten a name to `width` characters, keeping the part that distinguishes it.

    The label is centered on the first position where the name differs from the most similar of
    `all_names`. An ellipsis marks each end that was cut off.
    """
    if len(name) <= width:
        return name
    prefix_lengths = [_common_prefix_length(name, other) for other in all_names if other != name]
    first_difference = max(prefix_lengths, default=0)
    latest_start = len(name) - width + len(_ELLIPSIS)
    start = min(first_difference - width // 2, latest_start)
    label = _ELLIPSIS + name[start:] if start > 0 else name
    if len(label) > width:
        label = label[: width - len(_ELLIPSIS)] + _ELLIPSIS
    return label


def _common_prefix_length(first: str, second: str) -> int:
    for index, (left, right) in enumerate(zip(first, second, strict=False)):
        if left != right:
            return index
    return min(len(first), len(second))
