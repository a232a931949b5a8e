"""Puts a reason into words: a sentence that the lecture declares, or the program's own facts.

A fact is a part of a condition with its values, such as ``self.votes < 3``. The keys of a
lecture's `Picture.reasons` are patterns for facts.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import lru_cache, partial
from typing import Any, NamedTuple

from emulators.engine.events.differences import format_pair
from emulators.engine.events.outlines import Collection
from emulators.engine.events.snapshots import is_whole
from emulators.engine.events.value_text import format_value
from emulators.engine.inspection.attributes import IMMUTABLE_TYPES
from emulators.execution.course.layout import LectureLayout
from emulators.views.explanation.facts import Fact

_MAX_FACTS = 3
_LEADING_UNDERSCORES = re.compile(r"\b_+")


class ReasonText(NamedTuple):
    """Why a device acts as it does, worded as the end of a sentence."""

    text: str = ""
    quotes_code: bool = False
    """Whether the text quotes a condition of the program, as the lecture has no wording for it."""


NO_REASON = ReasonText()


def format_reason(facts: Sequence[Fact], device: int, layout: LectureLayout) -> ReasonText:
    """Put the facts that decided a condition into words.

    The last fact was the decisive one. If the lecture has a sentence for it, that is the whole
    reason. The lecture can hide a fact by declaring an empty sentence for it.
    """
    texts = []
    is_last_declared = False
    for fact in facts:
        sentence = _find_declared_sentence(fact, device, layout)
        if sentence == "":
            continue
        is_last_declared = sentence is not None
        texts.append(str(fact) if sentence is None else sentence)

    if not texts:
        return NO_REASON
    if is_last_declared:
        return ReasonText(texts[-1])
    return ReasonText(" and ".join(texts[-_MAX_FACTS:]), quotes_code=True)


def _find_declared_sentence(fact: Fact, device: int, layout: LectureLayout) -> str | None:
    claim = _LEADING_UNDERSCORES.sub("", fact.claim)
    for pattern, wording in layout.picture.reasons.items():
        if not _compile_pattern(pattern).fullmatch(claim):
            continue
        if isinstance(wording, str):
            left, right = format_pair(fact.left, fact.right)
            return wording.format(left=left, right=right)
        # The wording is a function, which may decline by returning None.
        call = partial(wording, device, _to_argument(fact.left), _to_argument(fact.right))
        sentence = layout.call_or_warn("reasons", call)
        if isinstance(sentence, str):
            return sentence
    return None


@lru_cache(maxsize=256)
def _compile_pattern(pattern: str) -> re.Pattern[str]:
    """Compile a key of `Picture.reasons`. Only ``*`` is special, since code has brackets."""
    literals = _LEADING_UNDERSCORES.sub("", pattern).split("*")
    return re.compile(".*".join(re.escape(literal) for literal in literals))


def _to_argument(snapshot: Any) -> Any:
    """Convert a snapshot for a lecture's function: scalars and tuples stay, others become text."""
    if type(snapshot) in IMMUTABLE_TYPES:
        return snapshot
    if isinstance(snapshot, Collection) and snapshot.kind is tuple and is_whole(snapshot):
        return tuple(_to_argument(item) for item in snapshot.items)
    return format_value(snapshot)
