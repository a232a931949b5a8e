"""The run of a failed case: its page, which opens at the failure, and the line to blame."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from pathlib import Path
from tempfile import TemporaryDirectory

from emulators.browser.handles import handle_of
from emulators.browser.messages import Place, Run
from emulators.check.violation import Violation
from emulators.errors import shown_path
from emulators.grading.evidence import MOST_PLAYED, described, is_costly
from emulators.grading.graded_run import GradedRun, graded_run
from emulators.grading.verdict import Evidence
from emulators.page.html_page import page_of
from emulators.page.repeated_run import replayed
from emulators.page.run_data import RunRecorder
from emulators.picture.description import EventRow
from emulators.picture.story import Story
from emulators.runs.config import RunConfig, exercise_file


@dataclass(frozen=True, kw_only=True)
class _Repeatable(Evidence):
    """Evidence whose page is made later. Its `violation` is complete after `length` events."""

    config: RunConfig = field(repr=False)
    violation: Violation
    length: int


def evidence_of(run: GradedRun, context: str) -> Evidence:
    """Return what repeats a failed run, unless that costs too much. It takes no time."""
    words = f"{described(run.config)}; {context}"
    if is_costly(run):
        return Evidence(words)
    return _Repeatable(words, config=run.config, violation=run.violations[0], length=run.length)


def failed_run(evidence: Evidence, happened: str, file: Path) -> tuple[Run | None, Place | None]:
    """Return the run that some evidence is about, and the line of its failure in a file.

    What has `happened` is its verdict where no single run shows that, but only a search.
    """
    if isinstance(evidence, _Repeatable):
        played = min(evidence.length, MOST_PLAYED)
        recorder = RunRecorder(evidence.length - played, played)
        handle = watched(evidence.config, recorder)[1]
        story = recorder.story_with(replace(evidence.violation, hint=""))  # the site says it
    elif evidence.recording is not None:  # a search has found it
        replay = replayed(evidence.recording, file.parent, evidence.checks, only_exercise=True)
        with replay as (recorder, result):
            story = recorder.story(result)
            if story.steps[-1].failure is None:
                story = recorder.story_with(Violation("", "", happened, at_end=True))
        handle = handle_of(evidence.recording, evidence.checks)
    else:
        return None, None
    line = next(filter(None, _guilty_lines(story, recorder, file)), 0)
    place = Place(shown_path(str(file)), line) if line else None
    return Run(page_of(story), story.start, handle), place


def watched(config: RunConfig, recorder: RunRecorder) -> tuple[GradedRun, str]:
    """Do a run before a recorder that sees no code of the suite; return it and its handle."""
    recorder.show_only(exercise_file(config))
    with TemporaryDirectory() as folder:
        recording = Path(folder, "run.jsonl")
        run = graded_run(config, record=recording, recorder=recorder)
        return run, handle_of(recording, config.checks)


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
    yield from (line_at(step, device) for step in steps for device in failure.devices)
    for result in [row for row in guilty if row.kind == "respond"][:1]:
        earlier = (row for row in story.rows[: result.row] if row.device == result.device)
        last = [row.message for row in earlier if row.kind == "receive"][-1:]
        yield from (
            line_of(row) for row in story.rows if row.kind == "send" and row.message in last
        )
