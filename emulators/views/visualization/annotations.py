"""Annotations are what is shown beside a device or a message, such as its role, term or log.

They come from the dictionary that ``appearance()`` or a lecture's declaration returns. This module
checks that dictionary and turns it into `Mark` values, finds out what a step has changed in them,
and describes them in words. The class is called `Mark` because stored stories contain that name.

To add a kind of annotation:

1. Add a row to `_KINDS`, at the end of this module. The row decides how the kind is parsed, and
   what the terminal, headlines, stress reports and measures make of it. Measures are integers.
   Choose the name with care: a key that resembles it is rejected as a misspelling from then on.
2. Draw it in `draw_annotation_value`, in network/annotation_tiles.py. Without a branch there, only
   its `Mark.text` is drawn. The HTML player receives finished shapes, and needs no change.
3. Unless it is a line of text, fit it into the tables: `draw_column_value` and `draw_note` in
   network/table_rows.py, and `_measure_annotation` in network/table_survey.py. It then also needs
   a description in words, in `_describe_annotation` in network/cards.py.
4. Describe it in the docstring of `Device.appearance`, and run ``python3 docs`` to update the
   manual. If it uses `Mark.numbers`, say what they mean in description.py.
5. In tests/framework/views/visualization/, add it to `_all_marks` in networks.py, and to `OUTPUTS`
   in test_annotation_kinds.py. That test fails until the kind appears in every output.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from operator import attrgetter
from typing import Any

from msgspec.structs import replace

from emulators.engine.events.value_text import format_phrase
from emulators.support.base.phrases import listed, plural
from emulators.support.base.usage_error import closest_match
from emulators.views.visualization.description import Cell, DeviceView, Mark

STYLE_KEYS = ("text", "color", "shape", "name")
"""The keys of an appearance that are not annotations, but change how the device itself looks."""
NO_VALUE = "–"
MAX_ANNOTATIONS = 24
MAX_CELLS = 200
"""An annotation keeps only its last cells, and counts the earlier ones."""
_MAX_LISTED_ITEMS = 12


@dataclass(frozen=True, kw_only=True)
class AnnotationKind:
    """What one kind of annotation means, apart from how it is drawn.

    No field has a default, so that a new kind cannot be left out of an output by accident.
    """

    example: str
    """A valid entry in Python syntax, for error messages."""
    parse: Callable[[Any], list[Mark]]
    """Converts the kind's entry in an appearance. It raises `TypeError`, `ValueError` or
    `AttributeError` if the entry is malformed."""
    has_devices: bool
    """Whether `Mark.numbers` are the indices of devices."""
    describe: Callable[[Mark], str]
    """Returns the value as text without the name, such as ``2 of 5``."""
    describe_gain: Callable[[Mark], str]
    """Returns what a step has added, for a headline, or an empty string if it has added nothing."""
    summarize: Callable[[Mark], str | None]
    """Returns the text for a stress report, or None if the report leaves the annotation out."""
    measure: Callable[[Mark], int | None]
    """Returns the number that experiments can measure, or None if there is none."""


class InvalidAnnotationError(ValueError):
    """An appearance is malformed. The message tells its author what it should look like."""


# -- parsing an appearance


def parse_annotations(appearance: object, devices: int | None = None) -> tuple[Mark, ...]:
    """Return the annotations in the result of ``appearance()``, or raise `InvalidAnnotationError`.

    `devices` is the number of devices in the run. If it is given, annotations must not name others.
    """
    if not isinstance(appearance, Mapping):
        raise InvalidAnnotationError('it must return a dictionary, such as {"role": "leader"}')
    annotations: list[Mark] = []
    for key, value in appearance.items():
        if key not in ANNOTATION_KINDS:
            _reject_misspelled_key(key)
        elif value is not None:
            try:
                annotations += _parse_entry(key, value, bold=bool(appearance.get("bold")))
            except TypeError, ValueError, AttributeError:
                example = _KINDS[key].example
                raise InvalidAnnotationError(f'"{key}" must look like {example}') from None
    if devices is not None:
        _reject_unknown_devices(annotations, devices)
    return tuple(annotations[:MAX_ANNOTATIONS])


def _reject_misspelled_key(key: object) -> None:
    """Raise an error if an unknown key resembles a kind of annotation. Other keys are ignored."""
    if key in STYLE_KEYS or key == "bold":
        return
    if suggestion := closest_match(str(key), ANNOTATION_KINDS):
        raise InvalidAnnotationError(f'there is no key "{key}"; did you mean "{suggestion}"?')


def _reject_unknown_devices(annotations: Iterable[Mark], device_count: int) -> None:
    for annotation in annotations:
        highest_index = max(annotation.numbers, default=0)
        if get_kind(annotation).has_devices and highest_index >= device_count:
            raise InvalidAnnotationError(
                f'"{annotation.name}" names device {highest_index}, which does not exist'
            )


def _parse_entry(kind: str, entry: Any, bold: bool) -> list[Mark]:
    annotations = _KINDS[kind].parse(entry)
    if kind == "role" and bold:
        return [replace(annotation, bold=True) for annotation in annotations]
    return annotations


def _parse_role(role: Any) -> list[Mark]:
    if role == "":
        return []
    return [Mark(kind="role", name="role", text=format_annotation_value(role))]


def _parse_held_items(items: Any) -> list[Mark]:
    return [Mark("holds", format_annotation_value(name)) for name in _to_list(items)]


def _parse_named(parse_item: Callable[[str, Any], Mark], entry: Any) -> list[Mark]:
    """Parse a dictionary such as ``{"term": 4}``, which has one annotation for each name."""
    return [parse_item(format_annotation_value(name), value) for name, value in entry.items()]


def _parse_value(name: str, value: Any) -> Mark:
    return Mark("values", name, format_annotation_value(value))


def _parse_dots(name: str, devices: Any) -> Mark:
    indices = sorted(_parse_device_indices(devices))
    return Mark("dots", name, numbers=tuple(indices))


def _parse_pointers(name: str, targets: Any) -> Mark:
    return Mark("points", name, numbers=_parse_device_indices(targets))


def _parse_pips(name: str, progress: Any) -> Mark:
    """Parse a pair such as ``(2, 5)``, which means "2 of 5"."""
    count, total = (int(number) for number in progress)
    if count < 0 or total < 0:
        raise ValueError
    return Mark("pips", name, numbers=(count, total))


def _parse_cells(name: str, value: Any) -> Mark:
    """Parse a collection of entries, or a pair of the entries and how many of them are final."""
    if _has_final_count(value):
        collection, final_count = value
    else:
        collection, final_count = value, None
    # Each character of a string is an entry of its own.
    entries = list(collection) if isinstance(collection, str) else _to_list(collection)
    cells = tuple(map(_parse_cell, entries[-MAX_CELLS:]))
    annotation = Mark(
        "cells",
        name,
        cells=cells,
        skipped=len(entries) - len(cells),
        is_set=isinstance(value, (set, frozenset)),
    )
    if final_count is None:
        return annotation
    final_count = min(max(final_count, 0), len(entries))
    return replace(annotation, numbers=(final_count,))


def _has_final_count(value: object) -> bool:
    """Return whether a value has the form ``(entries, number of final entries)``."""
    if not isinstance(value, tuple) or len(value) != 2:
        return False
    entries, final_count = value
    return isinstance(entries, Iterable) and type(final_count) is int


def _parse_cell(entry: object) -> Cell:
    """Return the cell for an entry. A plain pair is a text with a caption."""
    if type(entry) is tuple and len(entry) == 2:
        text, caption = entry
        return Cell(format_annotation_value(text), format_annotation_value(caption))
    return Cell(format_annotation_value(entry))


def _parse_device_indices(value: Any) -> tuple[int, ...]:
    """Return the distinct devices in an index or a collection of them. Negative ones mean none."""
    items = _to_list(value)
    are_indices = all(isinstance(item, int) and not isinstance(item, bool) for item in items)
    if isinstance(value, Mapping) or not are_indices:
        raise TypeError
    distinct_indices = dict.fromkeys(int(item) for item in items)
    return tuple(index for index in distinct_indices if index >= 0)


def _to_list(value: Any) -> list[Any]:
    """Return the items of a collection, a list with a single value, or an empty list for None.

    A set is sorted, so that its order is the same in every run.
    """
    if value is None:
        return []
    if isinstance(value, (set, frozenset)):
        return sorted(value, key=_make_sort_key)
    if isinstance(value, str) or not isinstance(value, Iterable):
        return [value]
    return list(value)


def _make_sort_key(value: object) -> tuple[int, str]:
    """Return a key that sorts values of any type by their text, with ``9`` before ``10``."""
    text = format_annotation_value(value)
    return len(text), text


def merge_annotations(declared: Iterable[Mark], own: Iterable[Mark]) -> tuple[Mark, ...]:
    """Combine the annotations that a lecture has `declared` with a device's `own` ones.

    If two annotations have the same kind and name, the device's wins.
    """
    annotations_by_key = {
        (annotation.kind, annotation.name): annotation for annotation in (*declared, *own)
    }
    return tuple(annotations_by_key.values())


# -- counting


def count_cells(mark: Mark) -> int:
    """Return the length of a log or queue, including the early cells that were skipped."""
    return mark.skipped + len(mark.cells)


def is_log(annotation: Mark) -> bool:
    """Return whether an annotation is a log, whose cells, unlike a queue's, can become final."""
    return annotation.kind == "cells" and bool(annotation.numbers)


def count_final_cells(annotation: Mark) -> int:
    """Return how many cells at the start of a log are final. In a queue or a set, none is."""
    return annotation.numbers[0] if is_log(annotation) else 0


def has_annotations(views: Iterable[DeviceView]) -> bool:
    """Return whether any of some devices has an annotation."""
    return any(map(attrgetter("marks"), views))


def has_held_item(annotations: Iterable[Mark]) -> bool:
    """Return whether a device or message with these annotations holds something, like a token."""
    return any(annotation.kind == "holds" for annotation in annotations)


def count_items(annotation: Mark) -> int:
    """Return an annotation's number, or count its devices or cells: of a log, the final ones."""
    if annotation.kind == "cells":
        return count_final_cells(annotation) if is_log(annotation) else count_cells(annotation)
    if annotation.text.isdecimal():
        return int(annotation.text)
    return get_kind(annotation).measure(annotation) or 0


# -- words


def format_annotation_value(value: object) -> str:
    """Return a value as a short text of one line. None becomes a dash."""
    if value is None:
        return NO_VALUE
    return format_phrase(value)


def describe_annotation_value(annotation: Mark) -> str:
    """Return what an annotation shows, without its name, such as ``2 of 5`` or ``{0, 2}``."""
    return get_kind(annotation).describe(annotation)


def describe_briefly(annotation: Mark) -> str | None:
    """Return a text such as ``term 4`` or ``log: 3 items``, or None for an empty annotation."""
    if annotation.kind == "role":
        return annotation.text
    if annotation.kind in ("cells", "dots"):
        count = count_cells(annotation) if annotation.kind == "cells" else len(annotation.numbers)
        return f"{annotation.name}: {plural(count, 'item')}" if count else None
    value = describe_annotation_value(annotation)
    if value in ("", NO_VALUE, "None", "[]", "{}"):
        return None
    return f"{annotation.name} {value}"


def _describe_pips(annotation: Mark) -> str:
    count, total = annotation.numbers
    return f"{count} of {total}"


def _describe_dots(annotation: Mark) -> str:
    return "{" + _join_last_items(annotation.numbers) + "}"


def _describe_pointers(annotation: Mark) -> str:
    return f"→ {_join_last_items(annotation.numbers)}" if annotation.numbers else NO_VALUE


def _describe_cells(annotation: Mark) -> str:
    """Return a text such as ``[A (term 1), B (term 2)], 1 committed``."""
    entries = [
        f"{cell.text} ({cell.caption})" if cell.caption else cell.text for cell in annotation.cells
    ]
    text = f"[{_join_last_items(entries, annotation.skipped)}]"
    if is_log(annotation):
        text += f", {count_final_cells(annotation)} {annotation.final}"
    return text


def _join_last_items(items: Sequence[object], skipped_count: int = 0) -> str:
    """Join the last items with commas, after a count of the earlier ones: ``5 more, F, G``."""
    texts = [str(item) for item in items[-_MAX_LISTED_ITEMS:]]
    omitted_count = skipped_count + len(items) - len(texts)
    if omitted_count:
        texts.insert(0, f"{omitted_count} more")
    return ", ".join(texts)


def _describe_gained_pips(annotation: Mark) -> str:
    return _describe_pips(annotation) if _count_filled_pips(annotation) else ""


def _count_filled_pips(annotation: Mark) -> int:
    count, _total = annotation.numbers
    return count


def _list_new_devices(annotation: Mark) -> str:
    return listed(annotation.new)


def _list_new_cells(annotation: Mark) -> str:
    return listed(annotation.cells[index].text for index in annotation.new)


def _summarize_cells(annotation: Mark) -> str | None:
    """Return a text such as ``log a b | c``, or None if empty. Cells before the bar are final."""
    if not annotation.cells:
        return None
    texts = [cell.text for cell in annotation.cells]
    visible_final_count = count_final_cells(annotation) - annotation.skipped
    if visible_final_count > 0:
        texts.insert(visible_final_count, "|")
    return " ".join(text for text in [annotation.name, *texts] if text)


# -- what a step has changed


def flag_changes(before: Iterable[Mark], now: Iterable[Mark]) -> tuple[Mark, ...]:
    """Return the annotations in `now`, each with a record of how it has changed since `before`."""
    old_annotations = {(annotation.kind, annotation.name): annotation for annotation in before}
    return tuple(
        _flag_change(old_annotations.get((annotation.kind, annotation.name)), annotation)
        for annotation in now
    )


def _flag_change(old_annotation: Mark | None, annotation: Mark) -> Mark:
    if old_annotation == annotation:
        return annotation
    if old_annotation is None:
        old_annotation = Mark(annotation.kind, annotation.name)
    if get_kind(annotation).has_devices:
        new_devices = tuple(
            index for index in annotation.numbers if index not in old_annotation.numbers
        )
        return replace(annotation, changed=True, new=new_devices)
    if is_log(annotation) and not annotation.is_set:
        return _flag_log_changes(old_annotation, annotation)
    if annotation.kind == "cells":
        new_cells = _find_new_cells(old_annotation, annotation)
        return replace(annotation, changed=True, new=tuple(new_cells))
    return replace(annotation, changed=True, new=())


def _flag_log_changes(old_log: Mark, log: Mark) -> Mark:
    """Return a log with a record of which cells are new, were overwritten, or have become final.

    The entries of a log never move, so the two versions are compared index by index.
    """
    # Number the old cells like those in `log.cells`, which may have skipped more at its start.
    old_cells = dict(enumerate(old_log.cells, start=old_log.skipped - log.skipped))
    new_indices = tuple(
        index for index, cell in enumerate(log.cells) if cell.text and cell != old_cells.get(index)
    )
    lost_cells = [old_cells[index] for index in new_indices if index in old_cells]
    if lost_cells:
        # Overwriting an entry may also have cut off the end of the log.
        lost_cells += [cell for index, cell in old_cells.items() if index >= len(log.cells)]

    # Cells that are final as soon as they appear are only new.
    old_final_count = count_final_cells(old_log)
    newly_final_count = 0
    if old_final_count < count_cells(old_log):
        newly_final_count = max(0, count_final_cells(log) - old_final_count)
    return replace(
        log,
        changed=True,
        new=new_indices,
        newly_final=newly_final_count,
        replaced=", ".join(cell.text for cell in lost_cells if cell.text),
    )


def _find_new_cells(old_annotation: Mark, annotation: Mark) -> list[int]:
    """Return the indices of the new cells in a queue or set. A cell that has moved is not new."""
    newly_skipped_count = max(0, annotation.skipped - old_annotation.skipped)
    old_cells = list(old_annotation.cells[newly_skipped_count:])
    # With an unchanged length, cells are compared by position. Otherwise each old cell accounts for
    # one equal cell, wherever that is now.
    if len(old_cells) == len(annotation.cells):
        return [index for index, cell in enumerate(annotation.cells) if cell != old_cells[index]]
    new_indices = []
    for index, cell in enumerate(annotation.cells):
        if cell in old_cells:
            old_cells.remove(cell)
        else:
            new_indices.append(index)
    return new_indices


# -- the table of kinds


def _leave_out(_annotation: Mark) -> None:
    """Return None. `_KINDS` uses this function to leave a kind out of an output."""


_KINDS = {
    "role": AnnotationKind(
        example='"leader"',
        parse=_parse_role,
        has_devices=False,
        describe=attrgetter("text"),
        describe_gain=attrgetter("text"),
        summarize=attrgetter("text"),
        measure=_leave_out,
    ),
    "holds": AnnotationKind(
        example='["token"]',
        parse=_parse_held_items,
        has_devices=False,
        describe=lambda _annotation: "held",
        describe_gain=lambda annotation: annotation.name,
        summarize=_leave_out,
        measure=_leave_out,
    ),
    "values": AnnotationKind(
        example='{"term": 4}',
        parse=partial(_parse_named, _parse_value),
        has_devices=False,
        describe=attrgetter("text"),
        describe_gain=attrgetter("text"),
        summarize=lambda annotation: f"{annotation.name} {annotation.text}",
        measure=_leave_out,  # Experiments read the value itself, not its text.
    ),
    "dots": AnnotationKind(
        example='{"knows": {0, 2}}',
        parse=partial(_parse_named, _parse_dots),
        has_devices=True,
        describe=_describe_dots,
        describe_gain=_list_new_devices,
        summarize=_leave_out,
        measure=lambda annotation: len(annotation.numbers),
    ),
    "pips": AnnotationKind(
        example='{"votes": (2, 5)}',
        parse=partial(_parse_named, _parse_pips),
        has_devices=False,
        describe=_describe_pips,
        describe_gain=_describe_gained_pips,
        summarize=_leave_out,
        measure=_count_filled_pips,
    ),
    "cells": AnnotationKind(
        example='{"log": ["A", "B"]}',
        parse=partial(_parse_named, _parse_cells),
        has_devices=False,
        describe=_describe_cells,
        describe_gain=_list_new_cells,
        summarize=_summarize_cells,
        measure=_leave_out,
    ),
    "points": AnnotationKind(
        example='{"vote": 3}',
        parse=partial(_parse_named, _parse_pointers),
        has_devices=True,
        describe=_describe_pointers,
        describe_gain=_list_new_devices,
        summarize=_leave_out,
        measure=_leave_out,
    ),
}
ANNOTATION_KINDS = tuple(_KINDS)
"""The names of the kinds, which are also their keys in an appearance."""


def get_kind(annotation: Mark) -> AnnotationKind:
    """Return the row for an annotation's kind.

    A stored story may have a kind that this version does not know, which is treated as a value.
    """
    return _KINDS.get(annotation.kind, _KINDS["values"])
