"""A story is the description of all steps of a run. It can be played without the program.

`build_narrated_story` takes the steps from a narrator, `assemble_story` adds what follows from
them, and `illustrate_story` adds what only the HTML page needs.

web/player/src/description.ts reads the fields of these classes, so their names must not change.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cache

from msgspec import Struct
from msgspec.structs import replace

from emulators.engine.events.event_text import shorten
from emulators.engine.inspection.source import cached_source_lines
from emulators.views.visualization.causes import iter_causal_pasts
from emulators.views.visualization.description import EventRow, Step
from emulators.views.visualization.failure.findings import RunFindings, apply_findings
from emulators.views.visualization.failure.indicators import Label, list_indicator_lines
from emulators.views.visualization.failure.wording import (
    is_failure_step,
    promote_failure_to_headline,
)
from emulators.views.visualization.history import UNDELIVERABLE, Arrow, EventIndex, Span
from emulators.views.visualization.narration.narrator import Narrator
from emulators.views.visualization.network.board import Board, BoardBuilder
from emulators.views.visualization.network.pills import Pill, build_event_pill
from emulators.views.visualization.sentences import collect_device_names, format_event_row

_CONTEXT_LINES = 12
"""How many lines an excerpt has before the first and after the last line that a device reaches."""
_MAX_CAUSAL_PAST_ENTRIES = 1_000_000
"""A story only has the causal past of each event if events times devices is at most this."""


class Excerpt(Struct, frozen=True):
    """Consecutive lines of a file of the program. `first` is the number of the first one."""

    file: str
    first: int
    lines: tuple[str, ...]


class Caption(Struct, frozen=True):
    """What a teacher says at a step. With an `answer`, it is a question for the class to guess."""

    step: int
    text: str
    answer: str = ""


class Story(Struct, frozen=True):
    """A whole run or a part of it, with everything that is needed to play it.

    `arrows`, `spans`, `times` and `partitions` are those of the run's `EventIndex`, except that
    each partition has its name as its text. `illustrate_story` adds `boards`, `pills`, `labels`
    and `headed`.
    """

    title: str
    about: str
    steps: tuple[Step, ...]
    rows: tuple[EventRow, ...]
    start: int = 0
    """The number of the step at which the story opens."""
    arrows: tuple[Arrow, ...] = ()
    words: tuple[str, ...] = ()
    """The sentence for each row."""
    pasts: tuple[tuple[int, ...], ...] = ()
    """The causal past of each row. Empty if the run is too large."""
    sources: tuple[Excerpt, ...] = ()
    captions: tuple[Caption, ...] = ()
    spans: tuple[Span, ...] = ()
    times: tuple[str, ...] = ()
    unfolded: tuple[tuple[int, ...], ...] = ()
    """For a crowd, the devices that have lanes of their own after each number of events."""
    others: tuple[str, ...] = ()
    """For a crowd, the names of its folded lane."""
    boards: tuple[Board, ...] = ()
    """The picture of the network at each step."""
    pills: tuple[Pill | None, ...] = ()
    """The picture of the message in each row, or None for a row without a message."""
    partitions: tuple[Span, ...] = ()
    labels: tuple[list[list[Label]], ...] = ()
    """For each step, the alternative wordings of the indicator of the properties."""
    headed: Step | None = None
    """The step of the failure, with the failure as its headline."""
    positions: tuple[float, ...] = ()
    """The position of each row in the space-time diagram."""
    omits_events: bool = False
    """Whether events are missing before the end, whose messages in transit are then unknown."""


def build_narrated_story(
    title: str, about: str, narrator: Narrator, findings: RunFindings
) -> Story:
    """Return the story of a run that a narrator has observed to its end."""
    steps = [
        apply_findings(narrator.key_moments.add_to(step), findings)
        for step in narrator.steps.values()
    ]
    story = assemble_story(title, about, tuple(steps), narrator.rows)
    sources = _collect_excerpts(steps, narrator.inspector.files)
    start = _choose_opening_step(steps, findings)
    omits_events = narrator.omitted_event_count > 0
    return replace(story, sources=sources, start=start, omits_events=omits_events)


def _collect_excerpts(steps: Iterable[Step], paths: Mapping[str, str]) -> tuple[Excerpt, ...]:
    """Return an excerpt of each file in which a device stops. `paths` maps file names to paths."""
    line_numbers_by_file: dict[str, set[int]] = {}
    for step in steps:
        for view in step.devices:
            if view.place is not None:
                line_numbers_by_file.setdefault(view.place.file, set()).add(view.place.line)

    excerpts = []
    for file, line_numbers in sorted(line_numbers_by_file.items()):
        first = max(1, min(line_numbers) - _CONTEXT_LINES)
        last = max(line_numbers) + _CONTEXT_LINES
        lines = cached_source_lines(paths[file])[first - 1 : last]
        excerpts.append(Excerpt(file, first, tuple(shorten(line.rstrip("\n")) for line in lines)))
    return tuple(excerpts)


def _choose_opening_step(steps: Sequence[Step], findings: RunFindings) -> int:
    """Return the number of the step to show first: the failure, a game's end, or the beginning."""
    last_step = steps[-1]
    if findings.failure is not None:
        is_failure_included = any(step.number == findings.failure.step for step in steps)
        return findings.failure.step if is_failure_included else last_step.number
    if last_step.score:
        return last_step.number
    return steps[0].number


def assemble_story(
    title: str, about: str, steps: tuple[Step, ...], rows: Sequence[EventRow]
) -> Story:
    """Return a story with everything that can be derived from its steps and its events."""
    devices = steps[-1].devices
    history = EventIndex(len(devices))
    history.extend(rows)
    device_labels = [view.label for view in devices]
    for span in history.partitions:
        span.text = span.partition.format_name(device_labels)
    names = collect_device_names(devices)
    is_small = len(history) * len(history.lanes) <= _MAX_CAUSAL_PAST_ENTRIES
    return Story(
        title=title,
        about=about,
        steps=steps,
        rows=tuple(history.rows),
        start=steps[0].number,
        arrows=tuple(history.arrows),
        words=tuple(format_event_row(event, names) for event in history.rows),
        pasts=tuple(iter_causal_pasts(history)) if is_small else (),
        spans=tuple(history.spans),
        times=tuple(history.times),
        unfolded=tuple(history.unfolded_devices) if history.is_crowd else (),
        others=history.folded_lane_names,
        partitions=tuple(history.partitions),
        positions=tuple(history.columns.positions),
    )


def illustrate_story(story: Story) -> Story:
    """Add the drawings and wordings that the HTML page needs, since it cannot compute them."""
    device_count = len(story.steps[-1].devices)
    pills = tuple(
        None if event.source is None else build_event_pill(event, device_count)
        for event in story.rows
    )
    return replace(
        story,
        labels=tuple(_iter_indicator_wordings(story.steps)),
        headed=_build_failure_step(story),
        boards=tuple(_iter_boards(story)),
        pills=pills,
    )


def _iter_indicator_wordings(steps: Iterable[Step]) -> Iterator[list[list[Label]]]:
    cached_indicator_lines = cache(list_indicator_lines)
    for step in steps:
        if step.failure is None:
            yield cached_indicator_lines(step.lights, step.is_end, caveat=step.caveat)
        else:
            # A failure is too large for a cache key.
            yield list_indicator_lines(step.lights, step.is_end, step.failure)


def _build_failure_step(story: Story) -> Step | None:
    for step in story.steps:
        if is_failure_step(step):
            return promote_failure_to_headline(step, story.rows)
    return None


def _iter_boards(story: Story) -> Iterator[Board]:
    arrows = [arrow for arrow in story.arrows if arrow.fate != UNDELIVERABLE]
    start_rows = [arrow.start for arrow in arrows]
    end_rows = sorted(arrow.end for arrow in arrows if arrow.end is not None)
    builder = BoardBuilder(story.steps)
    for step in story.steps:
        sent_count = bisect_left(start_rows, step.rows)
        ended_count = bisect_left(end_rows, step.rows)
        in_transit_count = 0 if step.is_end and story.omits_events else sent_count - ended_count
        yield builder.build(step, story.rows, in_transit_count)
