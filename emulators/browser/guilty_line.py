"""The guilty line: the line of a student's program at which a run goes wrong."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import takewhile
from pathlib import Path

from emulators.base.errors import SourceLocation, shown_path
from emulators.page.run_data import RunRecorder
from emulators.picture.description import EventRow
from emulators.picture.story import Story


def guilty_line(story: Story, recorder: RunRecorder, file: Path) -> SourceLocation | None:
    """Return the line of a file that the failure of a story is about, if one is known."""
    line = next(filter(None, _guilty_lines(story, recorder, file)), 0)
    return SourceLocation(shown_path(str(file)), line, "") if line else None


def _guilty_lines(story: Story, recorder: RunRecorder, file: Path) -> Iterator[int]:
    """Return the lines of a file that the failure of a story is about, the best first; 0 is none.

    These are those of its guilty events, where its guilty devices stand or have stood last, and
    for a client that is not in the file, the line that has sent it a wrong result.
    """
    failure = story.steps[-1].failure
    if failure is None:
        return
    name = recorder.name_of(file)
    steps = {step.number: step for step in reversed(story.steps) if step.number <= failure.step}

    def line_at(step: int, device: int | None) -> int:
        views = steps[step].devices if step in steps else ()
        places = (view.place for view in views if view.index == device)
        return next((place.line for place in places if place and place.file == name), 0)

    def line_of(row: EventRow) -> int:
        return recorder.line_of(row, file) or line_at(row.step, row.device)

    guilty = [story.rows[row] for row in reversed(failure.focus.guilty)] if failure.focus else []
    yield from (line_of(row) for row in guilty if row.device in failure.devices)
    yield from (line_at(failure.step, device) for device in failure.devices)
    yield from map(line_of, guilty)
    seen = takewhile(lambda step: not steps[step].left_out, steps)
    yield from (line_at(step, device) for step in seen for device in failure.devices)
    for result in [row for row in guilty if row.kind == "respond"][:1]:
        earlier = (row for row in story.rows[: result.row] if row.device == result.device)
        last = [row.message for row in earlier if row.kind == "receive"][-1:]
        yield from (
            line_of(row) for row in story.rows if row.kind == "send" and row.message in last
        )
