"""Validates and bounds an explanation that comes from a worker or from a stored result."""

from __future__ import annotations

from typing import Any

import msgspec

from emulators.base.phrases import replace_unprintable
from emulators.explanation.answer import Why

_MOST_TEXT = 500
"""Characters of each text."""
_MAX_ITEMS = 20
"""Entries of each list. No release has shown more steps, lines, notes or lines of output."""
_MAX_NAMES = 1000


def received_why(plain: Any) -> Why | None:
    """Return the chain in plain values of which nothing is known; None if they are none."""
    try:
        why = Why.from_dict(plain)
        names = [_bounded(name) for name in why.names[:_MAX_NAMES]]
        return Why.from_dict(_bounded(why.as_dict()) | {"names": names})
    except (msgspec.MsgspecError, ValueError):
        return None


def _bounded(value: Any) -> Any:
    """Return plain values with short lists, and texts of one short and legible line."""
    if isinstance(value, dict):
        return {key: _bounded(part) for key, part in value.items()}
    if isinstance(value, list):
        return [_bounded(item) for item in value[:_MAX_ITEMS]]
    if isinstance(value, str):
        return replace_unprintable(value[:_MOST_TEXT].replace("\n", " "))
    return value
