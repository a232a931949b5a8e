"""Shortens texts that are too wide for their place in a diagram."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Callable

from emulators.engine.events.wording import COPY_SUFFIX

Measure = Callable[[str], float]
"""A function that returns the width of a text."""

ELLIPSIS = "…"
_MAX_WORDS = 12
"""An abbreviation has fewer words than this."""
_MIN_KEPT_CHARACTERS = 3
_MIN_SAVED_CHARACTERS = 3
"""Leaving out fewer characters is pointless, because a space and the ellipsis replace them."""
_OPENING_BRACKETS = "([{"
_CLOSING_BRACKETS = ")]}"


def elide(text: str, width: float, measure: Measure) -> str:
    """Cut off the end of a text and append an ellipsis, so that it is no wider than `width`.

    A text that fits is unchanged. The result is empty if not even one character fits.
    """
    if measure(text) <= width:
        return text

    def cut(length: int) -> str:
        return text[:length].rstrip() + ELLIPSIS

    length = bisect_right(range(1, len(text)), width, key=lambda length: measure(cut(length)))
    return cut(length) if length else ""


def list_abbreviations(text: str, width: float, measure: Measure) -> list[str]:
    """Return the versions of a text that fit into `width`, the preferred one first.

    They are the text itself, and the text without its last words or fields. If none of them fits,
    the only version is one that is cut off in the middle of a word. Every version of the label of
    a copy still says that it is one.
    """
    if text.endswith(COPY_SUFFIX):
        content = text.removesuffix(COPY_SUFFIX)
        versions = list_abbreviations(content, width - measure(COPY_SUFFIX), measure)
        return [version + COPY_SUFFIX for version in versions]

    candidates = [text, *_drop_last_words(text), *_drop_last_fields(text)]
    abbreviations = [candidate for candidate in candidates if measure(candidate) <= width]
    if not abbreviations:
        return [elide(text, width, measure)]
    return abbreviations


def _drop_last_words(text: str) -> list[str]:
    """Return ``Promise number …`` and ``Promise …`` for ``Promise number 2000``."""
    words = text.split()[:_MAX_WORDS]
    max_length = len(text) - _MIN_SAVED_CHARACTERS
    abbreviations = []
    for word_count in range(len(words) - 1, 0, -1):
        prefix = " ".join(words[:word_count]).rstrip(",:;")
        if _MIN_KEPT_CHARACTERS <= len(prefix) <= max_length and _has_balanced_brackets(prefix):
            abbreviations.append(f"{prefix} {ELLIPSIS}")
    return abbreviations


def _has_balanced_brackets(text: str) -> bool:
    opening_count = sum(text.count(bracket) for bracket in _OPENING_BRACKETS)
    closing_count = sum(text.count(bracket) for bracket in _CLOSING_BRACKETS)
    return opening_count == closing_count


def _drop_last_fields(text: str) -> list[str]:
    """Return ``Vote(term=1, …)`` and ``Vote(…)`` for ``Vote(term=1, granted=True)``."""
    class_name, _, fields = text.partition("(")
    if not class_name.isidentifier() or not fields.endswith(")"):
        return []
    prefixes = [f"{class_name}("]
    depth = 0
    for index, character in enumerate(fields):
        if character in _OPENING_BRACKETS:
            depth += 1
        elif character in _CLOSING_BRACKETS:
            depth -= 1
        elif character == "," and depth == 0:
            prefixes.append(f"{class_name}({fields[:index]}, ")
    candidates = [f"{prefix}{ELLIPSIS})" for prefix in reversed(prefixes)]
    return [candidate for candidate in candidates if len(candidate) < len(text)]
