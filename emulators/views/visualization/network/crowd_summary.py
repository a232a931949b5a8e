"""A crowd has no space for cards, so a summary counts the devices that show the same annotation."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Sequence
from functools import lru_cache
from operator import itemgetter

from emulators.views.visualization.annotations import describe_briefly
from emulators.views.visualization.description import DeviceView, Mark
from emulators.views.visualization.drawing import make_box
from emulators.views.visualization.tiles import (
    Rows,
    Tile,
    draw_text,
    draw_wrapped_text,
    join_horizontally,
    stack_vertically,
)

SUMMARY_WIDTH = 10.8
_MAX_ENTRIES = 7
_BAR_WIDTH = 3.0
_BAR_HEIGHT = 0.6
_ENTRY_GAP = 0.45


def draw_summaries(
    views: Sequence[DeviceView], annotations: Sequence[tuple[Mark, ...]]
) -> tuple[Rows, ...]:
    """Draw the summary of some devices and their annotations in variants, the fullest first.

    The first has the two most common values of each annotation, and the others only one.
    """
    texts: list[tuple[str, str]] = []
    for view, device_annotations in zip(views, annotations, strict=True):
        if device_annotations and not view.is_down:  # A crashed leader must not count as a leader.
            texts += _describe_annotations(device_annotations)
    tallies: defaultdict[str, list[tuple[str, int]]] = defaultdict(list)
    for (name, text), count in Counter(texts).items():
        tallies[name].append((text, count))
    participants = [view for view in views if "off" not in view.flags]
    conditions = Counter([view.condition for view in participants if view.condition])

    all_entries = []
    main_entries = []
    for tally in (*tallies.values(), conditions.items()):
        most_common = sorted(tally, key=itemgetter(1), reverse=True)[:2]
        # Among many values, one that a single device has says nothing about the crowd.
        entries = [
            _draw_entry(text, count, len(participants))
            for text, count in most_common
            if count > 1 or len(tally) <= 2
        ]
        all_entries += entries
        main_entries += entries[:1]
    max_count = min(len(main_entries), _MAX_ENTRIES)
    shorter_variants = [tuple(main_entries[:count]) for count in range(max_count, 0, -1)]
    if max_count < len(all_entries) <= _MAX_ENTRIES:
        return (tuple(all_entries), *shorter_variants)
    return tuple(shorter_variants)


@lru_cache(maxsize=1024)
def _describe_annotations(annotations: tuple[Mark, ...]) -> list[tuple[str, str]]:
    """Return the name and the text of each annotation of a device that is counted."""
    texts = []
    for annotation in annotations:
        text = describe_briefly(annotation)
        # "8 of 30" above "votes 2 of 30" would only confuse.
        if text is not None and annotation.kind != "pips":
            texts.append((annotation.name, text))
    return texts


@lru_cache(maxsize=1024)
def _draw_entry(text: str, count: int, total: int) -> Tile:
    """Draw ``12 of 20`` with a bar, and below it what these devices have in common."""
    filled_width = round(_BAR_WIDTH * count / total, 2)
    track = make_box((0, 0, _BAR_WIDTH, _BAR_HEIGHT), corner_radius=0, fill="lane")
    filling = make_box((0, 0, filled_width, _BAR_HEIGHT), corner_radius=0, fill="muted")
    bar = Tile(_BAR_WIDTH, _BAR_HEIGHT, (track, filling))
    share = join_horizontally([bar, draw_text(f"{count} of {total}", "muted")])
    lines = draw_wrapped_text(text, SUMMARY_WIDTH, bold=True, most=2)
    return stack_vertically([share, *lines, Tile(0, _ENTRY_GAP)], gap=0)
