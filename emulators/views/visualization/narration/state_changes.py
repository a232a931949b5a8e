"""Compares two states of a device: which lines differ, and how to say that in a few words."""

from __future__ import annotations

from collections.abc import Iterator
from difflib import SequenceMatcher
from itertools import islice, zip_longest
from typing import Any, NamedTuple

from emulators.engine.events.scalar_text import cut_text
from emulators.engine.events.value_text import format_value
from emulators.engine.inspection.attributes import IMMUTABLE_TYPES
from emulators.support.base.traversal import common_prefix_length
from emulators.views.visualization.description import Change
from emulators.views.visualization.narration.state import (
    DICT,
    FUNCTION,
    LIST,
    MAX_SUMMARY_LENGTH,
    OBJECT,
    SET,
    StateNode,
    is_entry_label,
)

_MAX_SUMMARIZED_CHANGES = 2


class PartChange(NamedTuple):
    """A part of a value that differs. `old` is None if it was added, and `new` if it is gone."""

    key: Any
    old: StateNode | None
    new: StateNode | None


class _ListEntry(NamedTuple):
    key: Any
    node: StateNode


# -- which attributes and variables differ


def find_changed_attributes(before: StateNode, now: StateNode) -> list[PartChange]:
    """Return the attributes that differ between two states."""
    if before is now:
        return []
    # The other parts are running functions, whose keys are tuples.
    return [change for change in _compare_parts(before, now) if isinstance(change.key, str)]


def find_changed_variables(before: StateNode, now: StateNode) -> list[PartChange]:
    """Return the local variables that differ, in the functions that are running in both states."""
    changes = []
    for key, part in now.parts.items():
        if part.kind == FUNCTION and key in before.parts:
            # The variables of a function are its parts, just like the attributes of a device.
            changes += find_changed_attributes(before.parts[key], part)
    return changes


def _compare_parts(before: StateNode, now: StateNode) -> Iterator[PartChange]:
    """Yield the parts in which two versions of a value differ.

    Only the end of a long collection is read, so a part that is missing on one side has not
    necessarily been added or removed.
    """
    if now.kind == LIST and before.size != now.size:
        yield from _compare_resized_list(before, now)
        return

    old_parts = before.parts
    new_parts = now.parts
    was_read_fully = len(old_parts) >= before.size
    has_shrunk = now.size < before.size  # Older entries may then have come into view.
    can_detect_additions = was_read_fully or (bool(old_parts) and not has_shrunk)
    for key, part in new_parts.items():
        old_part = old_parts.get(key)
        if old_part is None:
            if can_detect_additions:
                yield PartChange(key, None, part)
        elif old_part is not part and _is_different(old_part, part):
            yield PartChange(key, old_part, part)

    are_both_complete = len(old_parts) == before.size and len(new_parts) == now.size
    if are_both_complete and now.kind in (SET, DICT):
        for key, old_part in old_parts.items():
            if key not in new_parts:
                yield PartChange(key, old_part, None)


def _compare_resized_list(before: StateNode, now: StateNode) -> Iterator[PartChange]:
    """Yield how a list has grown or shrunk. Entries that have only moved do not count."""
    # Of a long list, only the end has been read. Begin where both versions are known.
    old_unread = before.size - len(before.parts)
    new_unread = now.size - len(now.parts)
    first_index = max(old_unread, new_unread)
    old_entries = _list_entries(before, skipped=first_index - old_unread)
    new_entries = _list_entries(now, skipped=first_index - new_unread)
    common_count = common_prefix_length(
        old_entries, new_entries, lambda old, new: _is_different(old.node, new.node)
    )
    del old_entries[:common_count]
    del new_entries[:common_count]

    old_texts = [entry.node.text for entry in old_entries]
    new_texts = [entry.node.text for entry in new_entries]
    matcher = SequenceMatcher(a=old_texts, b=new_texts)
    for _, old_start, old_end, new_start, new_end in matcher.get_opcodes():
        for old, new in zip_longest(old_entries[old_start:old_end], new_entries[new_start:new_end]):
            if old is None:
                yield PartChange(new.key, None, new.node)
            elif new is None:
                yield PartChange(old.key, old.node, None)
            elif _is_different(old.node, new.node):
                yield PartChange(new.key, old.node, new.node)


def _list_entries(node: StateNode, skipped: int) -> list[_ListEntry]:
    return [_ListEntry(key, part) for key, part in islice(node.parts.items(), skipped, None)]


def _is_different(before: StateNode, now: StateNode) -> bool:
    if before is now:
        return False
    if before.text != now.text:
        return True
    if not now.parts:
        return False
    first_change = next(_compare_parts(before, now), None)
    return first_change is not None


# -- which lines differ


def find_changed_lines(before: StateNode, now: StateNode) -> tuple[Change, ...]:
    """Return the innermost lines of a state that have changed.

    The variables of a function that has only just been called do not count as changed.
    """
    return tuple(_find_changed_lines_of_parts(before, now, first_line=0))


def _find_changed_lines_of_parts(
    before: StateNode, now: StateNode, first_line: int
) -> list[Change]:
    """Return the changed lines among the visible parts of a node, which begin at `first_line`."""
    old_by_key = {
        change.key: change.old for change in _compare_parts(before, now) if change.new is not None
    }
    if not old_by_key:
        return []
    changes = []
    line = first_line
    for key in now.visible_keys:
        part = now.parts[key]
        if key in old_by_key and part.lines:
            changes += _find_changed_lines_of_node(old_by_key[key], part, line)
        line += len(part.lines)
    return changes


def _find_changed_lines_of_node(
    before: StateNode | None, now: StateNode, line: int
) -> list[Change]:
    """Return the lines to highlight for a value that has changed, and that begins at `line`.

    These are the lines of its changed parts if there are any, and otherwise its own line. `before`
    is None if the value is new. The heading of a function is never highlighted.
    """
    if before is None:
        return [] if now.kind == FUNCTION else [Change(line)]
    if now.kind == FUNCTION:
        return _find_changed_lines_of_parts(before, now, line + 1)

    if before.value_type is now.value_type:
        inner_changes = _find_changed_lines_of_parts(before, now, line + 1)
        if inner_changes:
            return inner_changes
    if before.visible_keys and before.kind != OBJECT:
        header = before.lines[0]  # such as "5 entries"
        return [Change(line, header.text)]
    return [Change(line, before.text)]


# -- the differences in words


def summarize_changes(before: StateNode, now: StateNode) -> tuple[str, ...]:
    """Return the first few changes of attributes in words, such as ``grants: 1 → 2``.

    Private attributes are mentioned only for a device that has no others.
    """
    names = {key for key, part in now.parts.items() if isinstance(key, str) and part.lines}
    public_names = {name for name in names if not name.startswith("_")}
    mentioned_names = public_names or names

    phrases: list[str] = []
    for key, old, new in _compare_parts(before, now):
        if key in mentioned_names and new is not None:
            label = new.lines[0].name
            remaining_count = _MAX_SUMMARIZED_CHANGES - len(phrases)
            phrases.extend(islice(_describe_change(label, old, new), remaining_count))
            if len(phrases) == _MAX_SUMMARIZED_CHANGES:
                break
    return tuple(phrases)


def _describe_change(name: str, before: StateNode | None, now: StateNode) -> Iterator[str]:
    """Yield phrases for how a value has changed, either as a whole or part by part."""
    if before is None:
        yield f"{name}: {_summarize_value(now)}"
        return
    changes = list(_compare_parts(before, now)) if before.value_type is now.value_type else []
    # A value that is shown in one line is described as a whole, unless just one part has changed.
    is_single_update = len(changes) == 1 and now.kind in (LIST, SET, DICT, OBJECT)
    if changes and (is_single_update or now.visible_keys):
        for change in changes:
            yield from _describe_part_change(name, now.kind, change)
        return

    old_text = _summarize_value(before)
    new_text = _summarize_value(now)
    if old_text == new_text:  # The difference lies in a part that is rounded or cut off.
        yield f"{name} changes"
    else:
        yield f"{name}: {old_text} → {new_text}"


def _describe_part_change(name: str, kind: str, change: PartChange) -> Iterator[str]:
    key, old, new = change
    if new is None:
        assert old is not None
        if kind == DICT:
            yield f"{name}{key} removed"
        else:
            yield f"{name}: {_summarize_value(old)} removed"
    elif old is None and kind in (LIST, SET):
        yield f"{name}: {_summarize_value(new)} added"
    elif new.lines:
        label = new.lines[0].name
        part_name = name + label if is_entry_label(label) else label
        yield from _describe_change(part_name, old, new)


def _summarize_value(node: StateNode) -> str:
    if type(node.constant) in IMMUTABLE_TYPES:
        return format_value(node.constant, MAX_SUMMARY_LENGTH)
    return cut_text(node.text or "…", MAX_SUMMARY_LENGTH)
