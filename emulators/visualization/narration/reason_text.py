"""Puts a reason into words: a sentence that the lecture declares, or the program's own facts."""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import lru_cache, partial
from typing import Any, NamedTuple

from emulators.course.layout import LectureLayout
from emulators.events.differences import format_pair
from emulators.events.outlines import Collection
from emulators.events.snapshots import is_whole
from emulators.events.value_text import format_value
from emulators.explanation.facts import Fact
from emulators.inspection.attributes import IMMUTABLE_TYPES

_MAX_FACTS = 3
_LEADING_UNDERSCORES = re.compile(r"\b_+")


class Reason(NamedTuple):
    """Why a device acts as it does, as the end of a sentence."""

    text: str = ""
    quotes_code: bool = False
    """Whether the text has a condition of the program, for which the lecture has no words."""


NO_REASON = Reason()


def format_reason(facts: Sequence[Fact], device: int, layout: LectureLayout) -> Reason:
    """Return the facts that decided a condition of a device.

    The last fact had the last word. If the lecture declares a sentence for it, that is all.
    """
    declared = [_declared_sentence(fact, device, layout) for fact in facts]
    telling = [sentence for sentence in declared if sentence != ""]
    if telling and telling[-1] is not None:
        return Reason(telling[-1])
    texts = [
        sentence or str(fact)
        for fact, sentence in zip(facts, declared, strict=True)
        if sentence != ""
    ]
    return Reason(" and ".join(texts[-_MAX_FACTS:]), quotes_code=bool(texts))


def _declared_sentence(fact: Fact, device: int, layout: LectureLayout) -> str | None:
    """Return the lecture's sentence for a fact, or None. An empty one leaves the fact out."""
    claim = _LEADING_UNDERSCORES.sub("", fact.claim)
    for pattern, reason in layout.picture.reasons.items():
        if not _compiled(pattern).fullmatch(claim):
            continue
        if isinstance(reason, str):
            left, right = format_pair(fact.left, fact.right)
            return reason.format(left=left, right=right)
        call = partial(reason, device, _as_argument(fact.left), _as_argument(fact.right))
        sentence = layout.call_or_warn("reasons", call)
        if isinstance(sentence, str):
            return sentence
    return None


@lru_cache(maxsize=256)
def _compiled(pattern: str) -> re.Pattern[str]:
    """Compile a key of `Picture.reasons`. Only ``*`` is special, since code has brackets."""
    literals = _LEADING_UNDERSCORES.sub("", pattern).split("*")
    return re.compile(".*".join(map(re.escape, literals)))


def _as_argument(snapshot: Any) -> Any:
    """Return a value for a lecture's function: scalars and tuples as they are, others as text."""
    if type(snapshot) in IMMUTABLE_TYPES:
        return snapshot
    if isinstance(snapshot, Collection) and snapshot.kind is tuple and is_whole(snapshot):
        return tuple(map(_as_argument, snapshot.items))
    return format_value(snapshot)
