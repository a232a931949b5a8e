"""Marks: what ``appearance()`` or a declaration says about a device, checked and compared."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any

from msgspec.structs import replace

from emulators.base.usage_error import closest_match
from emulators.events.value_text import format_phrase
from emulators.visualization.description import Cell, Mark

KINDS = ("role", "holds", "values", "dots", "pips", "cells", "points")
STYLE_KEYS = ("text", "color", "shape", "name")
"""Keys of an appearance that are no marks."""
NO_VALUE = "–"
MOST_MARKS = 24
MOST_CELLS = 200
"""Of more cells the first ones are only counted."""
_MOST_ITEMS = 12
_EXAMPLES = {
    "holds": '["token"]',
    "values": '{"term": 4}',
    "dots": '{"knows": {0, 2}}',
    "pips": '{"votes": (2, 5)}',
    "cells": '{"log": ["A", "B"]}',
    "points": '{"vote": 3}',
}


class WrongMark(ValueError):
    """Raised for an appearance that is not in the form of marks; the text says how it should be."""


def parse_marks(appearance: object, devices: int | None = None) -> tuple[Mark, ...]:
    """Return the marks of an appearance among so many devices, in its order. Raises `WrongMark`."""
    if not isinstance(appearance, Mapping):
        raise WrongMark('it must return a dictionary, such as {"role": "leader"}')
    marks: list[Mark] = []
    for kind, said in appearance.items():
        if kind not in KINDS:
            known = (*KINDS, *STYLE_KEYS, "bold")
            if kind not in known and (meant := closest_match(str(kind), KINDS)):
                raise WrongMark(f'there is no key "{kind}"; did you mean "{meant}"?')
        elif said is not None:
            try:
                marks += _marks(kind, said, bool(appearance.get("bold")))
            except (TypeError, ValueError, AttributeError):
                raise WrongMark(f'"{kind}" must look like {_EXAMPLES[kind]}') from None
    for mark in marks:
        last = max(mark.numbers, default=0)
        if devices is not None and mark.kind in ("dots", "points") and last >= devices:
            raise WrongMark(f'"{mark.name}" names device {last}, which does not exist')
    return tuple(marks[:MOST_MARKS])


def _marks(kind: str, said: Any, bold: bool) -> Iterator[Mark]:
    if kind == "role":
        if said != "":
            yield Mark(kind, kind, format_mark_value(said), bold=bold)
    elif kind == "holds":
        yield from (Mark(kind, format_mark_value(name)) for name in _several(said))
    else:
        yield from (_READERS[kind](format_mark_value(name), value) for name, value in said.items())


def format_mark_value(value: object) -> str:
    """Return a value as a short text in one line."""
    if value is None:
        return NO_VALUE
    return format_phrase(value)


def _several(said: Any) -> list[Any]:
    """Return the things of a collection, those of a set in order; or the one thing."""
    if said is None:
        return []
    if isinstance(said, (set, frozenset)):
        return sorted(
            said, key=lambda thing: (len(format_mark_value(thing)), format_mark_value(thing))
        )
    return [said] if isinstance(said, str) or not isinstance(said, Iterable) else list(said)


def _devices(said: Any) -> tuple[int, ...]:
    found = _several(said)
    if isinstance(said, Mapping) or any(
        isinstance(index, bool) or not isinstance(index, int) for index in found
    ):
        raise TypeError
    return tuple(index for index in dict.fromkeys(map(int, found)) if index >= 0)


def _pips(name: str, said: Any) -> Mark:
    count, wanted = map(int, said)
    if min(count, wanted) < 0:
        raise ValueError
    return Mark("pips", name, numbers=(count, wanted))


def _cells(name: str, said: Any) -> Mark:
    has_final = isinstance(said, tuple) and len(said) == 2 and isinstance(said[0], Iterable)
    has_final = has_final and type(said[1]) is int
    entries = said[0] if has_final else said
    entries = list(entries) if isinstance(entries, str) else _several(entries)
    cells = tuple(
        Cell(format_mark_value(entry[0]), format_mark_value(entry[1]))
        if type(entry) is tuple and len(entry) == 2
        else Cell(format_mark_value(entry))
        for entry in entries[-MOST_CELLS:]
    )
    final = (min(max(said[1], 0), len(entries)),) if has_final else ()
    skipped, is_set = len(entries) - len(cells), isinstance(said, (set, frozenset))
    return Mark("cells", name, numbers=final, cells=cells, skipped=skipped, is_set=is_set)


_READERS: dict[str, Callable[[str, Any], Mark]] = {
    "values": lambda name, said: Mark("values", name, format_mark_value(said)),
    "dots": lambda name, said: Mark("dots", name, numbers=tuple(sorted(_devices(said)))),
    "pips": _pips,
    "cells": _cells,
    "points": lambda name, said: Mark("points", name, numbers=_devices(said)),
}


def describe_mark_value(mark: Mark) -> str:
    """Return what a mark shows, without its name, such as ``2 of 5``."""
    if mark.kind == "pips":
        return "{} of {}".format(*mark.numbers)
    if mark.kind == "dots":
        return f"{{{_some([*map(str, mark.numbers)])}}}"
    if mark.kind == "points":
        return f"→ {_some([*map(str, mark.numbers)])}" if mark.numbers else NO_VALUE
    if mark.kind == "cells":
        cells = [
            f"{cell.text} ({cell.caption})" if cell.caption else cell.text for cell in mark.cells
        ]
        final = f", {mark.numbers[0]} {mark.final}" if mark.numbers else ""
        return f"[{_some(cells, mark.skipped)}]{final}"
    return "held" if mark.kind == "holds" else mark.text


def _some(items: Sequence[str], skipped: int = 0) -> str:
    """Return the last items; the others are counted."""
    others = skipped + max(0, len(items) - _MOST_ITEMS)
    return ", ".join([f"{others} more"] * bool(others) + [*items[-_MOST_ITEMS:]])


def merge_marks(declared: Iterable[Mark], own: Iterable[Mark]) -> tuple[Mark, ...]:
    """Return the marks of a declaration and a device's own, which replace those of their names."""
    return tuple({(mark.kind, mark.name): mark for mark in (*declared, *own)}.values())


def flag_changes(before: Iterable[Mark], now: Iterable[Mark]) -> tuple[Mark, ...]:
    """Return marks with what has changed in them since an earlier moment."""
    known = {(mark.kind, mark.name): mark for mark in before}
    return tuple(_compared(known.get((mark.kind, mark.name)), mark) for mark in now)


def _compared(before: Mark | None, mark: Mark) -> Mark:
    if before == mark:
        return mark
    before = before or Mark(mark.kind, mark.name)
    new: Iterable[int] = ()
    if mark.kind in ("dots", "points"):
        new = (index for index in mark.numbers if index not in before.numbers)
    elif mark.kind == "cells" and mark.numbers and not mark.is_set:
        return _compared_log(before, mark)
    elif mark.kind == "cells":
        new = _new_cells(before, mark)
    return replace(mark, changed=True, new=tuple(new))


def _compared_log(before: Mark, mark: Mark) -> Mark:
    """Return cells that can be final, and so keep their places, with what has changed in them."""
    old = dict(enumerate(before.cells, before.skipped - mark.skipped))
    new = tuple(place for place, cell in enumerate(mark.cells) if cell != old.get(place))
    was_final = sum(before.numbers)
    has_waited = was_final < before.skipped + len(before.cells)  # else they are only new
    replaced = [old[place] for place in new if place in old and mark.cells[place].text]
    cut_off = [cell for place, cell in old.items() if replaced and place >= len(mark.cells)]
    return replace(
        mark,
        changed=True,
        new=tuple(place for place in new if mark.cells[place].text),
        newly_final=max(0, mark.numbers[0] - was_final) if has_waited else 0,
        replaced=", ".join(cell.text for cell in (*replaced, *cut_off) if cell.text),
    )


def _new_cells(before: Mark, mark: Mark) -> list[int]:
    """Return the places of the cells that are new; those that have only moved up are not."""
    old = before.cells[max(0, mark.skipped - before.skipped) :]
    if len(old) == len(mark.cells):
        return [place for place, cell in enumerate(mark.cells) if cell != old[place]]
    left, new = list(old), []
    for place, cell in enumerate(mark.cells):
        if cell in left:
            left.remove(cell)
        else:
            new.append(place)
    return new
