"""Story of a run: the description of all its steps, which plays without the program."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cache

from msgspec import Struct
from msgspec.structs import replace

from emulators.inspection.source import cached_source_lines
from emulators.visualization.causes import pasts
from emulators.visualization.description import EventRow, Step
from emulators.visualization.failure.findings import Findings, judged
from emulators.visualization.failure.indicators import Label, list_indicator_lines
from emulators.visualization.failure.wording import is_failure_step, promote_failure_to_headline
from emulators.visualization.history import Arrow, EventIndex, Span, lanes_at
from emulators.visualization.narration.narrator import Narrator
from emulators.visualization.network.board import Board, BoardBuilder
from emulators.visualization.network.links import Pill, build_pill
from emulators.visualization.sentences import names_of, shown, words_of

_AROUND = 12
_MOST_PASTS = 1_000_000
"""Events times devices up to which a story knows the causal past of each event."""


class Excerpt(Struct, frozen=True):
    """Lines of a file of the program, from the number `first` on."""

    file: str
    first: int
    lines: tuple[str, ...]


class Caption(Struct, frozen=True):
    """What a teacher says at a step. With an `answer` it is a question: guess first."""

    step: int
    text: str
    answer: str = ""


class Story(Struct, frozen=True):
    """A whole run, or a part of it. It opens at the step `start`.

    `words` has each of the `rows` as a sentence, and `pasts` its causal past, if the run is small
    enough for that. `spans`, `times`, `unfolded`, `others` and `partitions` are those of its
    `EventIndex`; the text of a partition is its name. `positions` are the columns of the rows.
    One that is `illustrated` has `boards` for its steps, and `pills` for its rows; `labels`
    for the lights of each step, and the step of its failure `headed` by that.
    """

    title: str
    about: str
    steps: tuple[Step, ...]
    rows: tuple[EventRow, ...]
    start: int = 0
    arrows: tuple[Arrow, ...] = ()
    words: tuple[str, ...] = ()
    pasts: tuple[tuple[int, ...], ...] = ()
    sources: tuple[Excerpt, ...] = ()
    captions: tuple[Caption, ...] = ()
    spans: tuple[Span, ...] = ()
    times: tuple[str, ...] = ()
    unfolded: tuple[tuple[int, ...], ...] = ()
    others: tuple[str, ...] = ()
    boards: tuple[Board, ...] = ()
    pills: tuple[Pill | None, ...] = ()
    partitions: tuple[Span, ...] = ()
    labels: tuple[list[list[Label]], ...] = ()
    headed: Step | None = None
    positions: tuple[float, ...] = ()


def story_of(title: str, about: str, narrator: Narrator, findings: Findings) -> Story:
    """Return the story of a run whose narrator has come to its end."""
    with_key_moments = map(narrator.key_moments.add_to, narrator.steps.values())
    steps = tuple(judged(step, findings) for step in with_key_moments)
    usual = steps[-1] if steps[-1].score else steps[0]  # a game opens with its final score
    start = usual.number if findings.failure is None else findings.failure.step
    return replace(
        story_from(title, about, steps, narrator.rows),
        sources=_excerpts(steps, narrator.inspector.files),
        start=start if start in narrator.steps else steps[-1].number,
    )


def story_from(title: str, about: str, steps: tuple[Step, ...], rows: Sequence[EventRow]) -> Story:
    """Return a story with all that follows from its steps and events, also from stored ones."""
    history = EventIndex(len(steps[-1].devices))
    history.extend(rows)
    is_small = len(history) * len(history.lanes) <= _MOST_PASTS
    names = names_of(steps[-1].devices)
    for span in history.partitions:
        span.text = span.partition.format_name([view.label for view in steps[-1].devices])
    return Story(
        title,
        about,
        steps,
        tuple(history.rows),
        steps[0].number,
        tuple(history.arrows),
        tuple(words_of(row, names) for row in history.rows),
        tuple(pasts(history)) if is_small else (),
        spans=tuple(history.spans),
        times=tuple(history.times),
        unfolded=tuple(history.unfolded) if history.others else (),
        others=history.others,
        partitions=tuple(history.partitions),
        positions=tuple(history.columns.positions),
    )


def illustrated(story: Story) -> Story:
    """Return a story with the drawings of its network, for a painter that cannot make them."""
    arrows = [arrow for arrow in story.arrows if arrow.fate != "nobody"]
    starts = [arrow.start for arrow in arrows]
    ends = sorted(arrow.end for arrow in arrows if arrow.end is not None)
    boards = BoardBuilder(story.steps)
    rows = story.rows
    count = len(story.steps[-1].devices)
    failing = next(filter(is_failure_step, story.steps), None)
    return replace(
        story,
        labels=tuple(_indicators(story.steps)),
        headed=failing and promote_failure_to_headline(failing, rows),
        boards=tuple(
            boards.build(
                step,
                rows,
                bisect_left(starts, step.rows) - bisect_left(ends, step.rows),
                lanes_at(story.partitions, step.rows - 1),
            )
            for step in story.steps
        ),
        pills=tuple(
            None if row.source is None else build_pill(row.text, row.marks, count) for row in rows
        ),
    )


def _indicators(steps: Iterable[Step]) -> Iterator[list[list[Label]]]:
    """Yield the wordings of each step's indicator. A failure is too large for a cache key."""
    cached_lines = cache(list_indicator_lines)
    for step in steps:
        if step.failure is None:
            yield cached_lines(step.lights, step.is_end)
        else:
            yield list_indicator_lines(step.lights, step.is_end, step.failure)


def _excerpts(steps: Iterable[Step], files: Mapping[str, str]) -> tuple[Excerpt, ...]:
    """Return the lines at which devices stand, and some around them."""
    lines: dict[str, set[int]] = {}
    for place in {view.place for step in steps for view in step.devices}:
        if place is not None:
            lines.setdefault(place.file, set()).add(place.line)
    found = []
    for name, seen in sorted(lines.items()):
        first = max(1, min(seen) - _AROUND)
        text = cached_source_lines(files[name])[first - 1 : max(seen) + _AROUND]
        found.append(Excerpt(name, first, tuple(shown(line.rstrip("\n")) for line in text)))
    return tuple(found)
