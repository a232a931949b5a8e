"""Validates and shortens an explanation that comes from a worker or from a stored result."""

from __future__ import annotations

from typing import Any

import msgspec

from emulators.base.phrases import replace_unprintable
from emulators.explanation.answer import Why

_MAX_TEXT_LENGTH = 500
_MAX_ITEMS = 200
"""The length of each list. It leaves space for three steps through long functions."""
_MAX_NAMES = 1000


def parse_untrusted_why(data: Any) -> Why | None:
    """Convert untrusted JSON data to an explanation of bounded size, or None if it is invalid."""
    try:
        why = Why.from_dict(data)
        fields = _truncate(why.as_dict())
        # The list of names has a higher limit than the other lists.
        fields["names"] = [_truncate(name) for name in why.names[:_MAX_NAMES]]
        return Why.from_dict(fields)
    except (msgspec.MsgspecError, ValueError):
        return None


def _truncate(value: Any) -> Any:
    """Return a copy of JSON data with short lists, and with strings of one short printable line."""
    if isinstance(value, dict):
        return {key: _truncate(item) for key, item in value.items()}
    if isinstance(value, list):
        return [_truncate(item) for item in value[:_MAX_ITEMS]]
    if isinstance(value, str):
        line = value[:_MAX_TEXT_LENGTH].replace("\n", " ")
        return replace_unprintable(line)
    return value
