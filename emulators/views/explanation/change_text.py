"""Says how a value has changed, as in "term = 3, was 2" or "votes gets 4"."""

from __future__ import annotations

from typing import Any

from emulators.engine.events.outlines import Collection
from emulators.engine.events.snapshots import ABSENT, is_whole
from emulators.engine.events.value_text import format_value
from emulators.views.explanation.tracing.watched_values import WatchedValue

_MAX_OLD_VALUE_LENGTH = 48
_MAX_PAIR_LENGTH = 48
"""If the two values together are longer, it is easier to read what differs."""


def describe_change(watched_value: WatchedValue, old: object, new: object) -> str:
    """Describe a change of a watched value, which may be whether an element is in a set."""
    if watched_value.membership is None:
        return format_change(watched_value.name, old, new)
    element, collection = watched_value.membership
    if new is True:
        relation = "still in" if old is True else "added to"
    else:
        relation = "no longer in" if old is True else "not in"
    return f"{element} is {relation} {collection}"


def format_change(name: str, old: Any, new: Any) -> str:
    """Describe what has happened to `name`, given its snapshots before and after a write."""
    if old == new:
        if not is_whole(new):  # a part that the snapshot omits may have changed
            return f"{name} = {format_value(new)}"
        if new is ABSENT:
            return f"{name} is still not there"
        return f"{name} stays {format_value(new)}"
    if new is ABSENT:
        return f"{name} is removed, was {format_value(old)}"

    old_text = format_value(old, _MAX_OLD_VALUE_LENGTH)
    new_text = format_value(new)
    if old_text == new_text and type(old) is float and type(new) is float:
        # The difference was lost in rounding.
        old_text = repr(old)
        new_text = repr(new)
    is_abbreviated = old_text == new_text or "…" in new_text
    is_long = len(old_text) + len(new_text) > _MAX_PAIR_LENGTH
    if (is_abbreviated or is_long) and (difference := _describe_difference(old, new)):
        return f"{name} {difference}"
    if old is ABSENT or is_abbreviated:
        return f"{name} = {new_text}"
    return f"{name} = {new_text}, was {old_text}"


def _describe_difference(old: Any, new: Any) -> str | None:
    """Say how a collection has changed, as in "gets 4 and loses 1", if that is known."""
    if not isinstance(old, Collection) or not isinstance(new, Collection):
        return None
    if new.kind is tuple:  # its parts have places, and are not added or removed
        return None
    is_truncated = len(old.items) < old.length or len(new.items) < new.length
    if is_truncated:
        return f"has {new.length} items, had {old.length}" if new.length != old.length else None

    phrases = []
    if added_items := tuple(item for item in new.items if item not in old.items):
        phrases.append(f"gets {_format_items(new, added_items)}")
    if removed_items := tuple(item for item in old.items if item not in new.items):
        phrases.append(f"loses {_format_items(new, removed_items)}")
    return " and ".join(phrases) if phrases else None


def _format_items(collection: Collection, items: tuple[Any, ...]) -> str:
    """Format items as they would appear in this kind of collection, but without its brackets."""
    text = format_value(Collection(collection.kind, items, len(items)))
    return text[1:-1]
