"""Changes between two states of a device: the innermost lines that differ, also in words."""

from __future__ import annotations

from collections.abc import Iterator
from difflib import SequenceMatcher
from itertools import islice
from typing import Any

from emulators.events.scalar_text import cut_text
from emulators.events.value_text import format_value
from emulators.inspection.attributes import IMMUTABLE_TYPES
from emulators.visualization.description import Change
from emulators.visualization.narration.state import (
    DICT,
    FUNCTION,
    LIST,
    OBJECT,
    SET,
    SUMMARY_LENGTH,
    UNSEEN,
    Node,
)

_MOST_TOLD = 2

Pair = tuple[Any, Node | None, Node | None]
"""The name of a part, and what it was and is: None if it is new, or gone."""


def changed_lines(before: Node, now: Node) -> tuple[Change, ...]:
    """Return the lines of a state that are different. Those of a function just called are not."""
    return tuple(_below(before, now, 0))


def changed_attributes(before: Node, now: Node) -> list[tuple[Node, Node]]:
    """Return the attributes that differ between two states, each as it was and as it is."""
    pairs = () if before is now else _different(before, now)
    return [(old or UNSEEN, new or UNSEEN) for name, old, new in pairs if isinstance(name, str)]


def changed_variables(before: Node, now: Node) -> list[tuple[Node, Node]]:
    """Return the same of the local variables in the functions that run in both states."""
    functions = (key for key, part in now.parts.items() if part.form == FUNCTION)
    pairs = ((before.parts[key], now.parts[key]) for key in functions if key in before.parts)
    return [change for pair in pairs for change in changed_attributes(*pair)]


def _below(before: Node, now: Node, line: int) -> Iterator[Change]:
    """Return the changes in the parts of a node that are shown, from a line on."""
    former = {name: old for name, old, new in _different(before, now) if new is not None}
    for name in now.shown if former else ():
        part = now.parts[name]
        if name in former and part.lines:
            yield from _at(former[name], part, line)
        line += len(part.lines)


def _at(before: Node | None, now: Node, line: int) -> list[Change]:
    if now.form == FUNCTION:
        return [] if before is None else [*_below(before, now, line + 1)]
    if before is None:
        return [Change(line)]
    inner = [*_below(before, now, line + 1)] if before.kind is now.kind else []
    was = before.lines[0].text if before.shown and before.form != OBJECT else before.text
    return inner or [Change(line, was)]


def _differs(before: Node, now: Node) -> bool:
    if before is now:
        return False
    return before.text != now.text or (bool(now.parts) and any(_different(before, now)))


def _different(before: Node, now: Node) -> Iterator[Pair]:
    """Return the parts that differ. Entries of a list that have only moved up do not."""
    old, new = before.parts, now.parts
    if now.form == LIST and before.size != now.size:
        yield from _of_lists(before, now)
        return
    is_whole = len(old) == before.size and len(new) == now.size
    for name, part in new.items():
        if name in old:
            if old[name] is not part and _differs(old[name], part):
                yield name, old[name], part
        elif len(old) >= before.size or (old and now.size >= before.size):
            yield name, None, part
    if is_whole and now.form in (SET, DICT):
        yield from ((name, part, None) for name, part in old.items() if name not in new)


def _of_lists(before: Node, now: Node) -> Iterator[Pair]:
    """Return how a list has become longer or shorter, as far as the entries of both were read."""
    first = max(before.size - len(before.parts), now.size - len(now.parts))
    old, new = (
        [*node.parts.items()][first - node.size + len(node.parts) :] for node in (before, now)
    )
    same = 0
    while same < min(len(old), len(new)) and not _differs(old[same][1], new[same][1]):
        same += 1
    old, new = old[same:], new[same:]
    former, texts = ([part.text for _, part in entries] for entries in (old, new))
    for _, begin, end, start, stop in SequenceMatcher(None, former, texts).get_opcodes():
        both = min(end - begin, stop - start)
        for (_, was), (name, part) in zip(old[begin : begin + both], new[start:], strict=False):
            if _differs(was, part):
                yield name, was, part
        yield from ((name, None, part) for name, part in new[start + both : stop])
        yield from ((name, part, None) for name, part in old[begin + both : end])


def in_short(before: Node, now: Node) -> tuple[str, ...]:
    """Return the first changes of attributes in a few words each, such as ``grants: 1 → 2``.

    Private attributes are told only of a device that has no others.
    """
    names = [name for name, part in now.parts.items() if isinstance(name, str) and part.lines]
    told = {name for name in names if name[:1] != "_"} or set(names)
    words = (
        text
        for name, old, new in _different(before, now)
        if name in told and new is not None
        for text in _in_words(new.lines[0].name, old, new)
    )
    return tuple(islice(words, _MOST_TOLD))


def _in_words(name: str, before: Node | None, now: Node) -> Iterator[str]:
    """Return the changes of a value; that of a whole line if several of its parts are others."""
    if before is None:
        yield f"{name}: {_short(now)}"
        return
    pairs = [*_different(before, now)] if before.kind is now.kind else []
    is_collection = now.form in (LIST, SET, DICT)
    is_whole = len(pairs) > 1 or not (is_collection or now.form == OBJECT)
    if not pairs or (is_whole and not now.shown):
        old_text, new_text = _short(before), _short(now)
        if old_text != new_text:
            yield f"{name}: {old_text} → {new_text}"
        else:  # the difference lies in a part that is rounded or cut off
            yield f"{name} changes"
        return
    for key, old, new in pairs:
        if new is None:
            assert old is not None
            yield f"{name}{key} removed" if now.form == DICT else f"{name}: {_short(old)} removed"
        elif old is None and now.form in (LIST, SET):
            yield f"{name}: {_short(new)} added"
        elif new.lines:
            label = new.lines[0].name
            yield from _in_words(name + label if label[:1] in ("[", "") else label, old, new)


def _short(node: Node) -> str:
    if type(node.constant) in IMMUTABLE_TYPES:
        return format_value(node.constant, SUMMARY_LENGTH)
    return cut_text(node.text or "…", SUMMARY_LENGTH)
