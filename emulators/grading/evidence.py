"""Evidence for a failed case: the events that lead to it, and a recording to repeat it."""

from __future__ import annotations

import contextlib
from collections import deque
from collections.abc import Iterable
from dataclasses import replace
from itertools import islice
from pathlib import Path
from typing import Any

from emulators.base.errors import UsageError, shown_path
from emulators.check.describe_violations import SourceLocations, describe_event
from emulators.course.catalog import default_exercises
from emulators.grading.coverage import in_words
from emulators.grading.graded_run import FAILS, GradedRun, graded_run
from emulators.grading.outcome import Evidence
from emulators.page.run_data import RunRecorder
from emulators.runs.config import digest, exercise_file, options_for
from emulators.runs.recorded_violation import finding_of, identity
from emulators.runs.run import RunConfig
from emulators.start.file_locations import command
from emulators.trace.events import MESSAGE_KINDS, Event, RawEvent
from emulators.trace.recording import Recorded

LINES = 12
"""Events that are shown before the one that completes a failure, at most."""
MOST_PLAYED = 500
"""Events that the page of a failed case plays at most: those before it fails."""
MOST_REPEATED = 50_000
"""Messages of a run that is still repeated, to be recorded and played."""
_HIDDEN = frozenset({"todo", "round"})
_OF_CODE = frozenset({"send", "receive"})


def evidence(run: GradedRun, context: str, recording: Path | None, page: bool = True) -> Evidence:
    """Return the evidence for a failed run: its last events, and a recording to replay.

    `context` says how many runs failed. The data of a `page` take long.
    """
    length, wanted = run.length, recording is not None
    events = _leading_up(run, length)
    witness, played = _Witness(filter(None, events)), None
    if is_costly(run):
        recording = None
    else:
        recording, played = _recorded(run, length if page else None, recording, witness)
    replay = replay_of(recording, run.config) if recording is not None else ""
    if (is_costly(run) or (wanted and not replay)) and _shows_itself(run):
        replay = _same_run(run.config)
    story = ["The story so far:", *run.story, "The last events:"] if run.story else []
    return Evidence(
        run=f"{described(run.config)}; {context}",
        lines=(*story, *_excerpt(run, events, witness)),
        recording=recording,
        replay=replay,
        window=f"{replay} --gui" if replay else "",
        played=played,
        exempt=in_words(run.exempted.items()),
        checks=run.config.checks,
    )


def _shows_itself(run: GradedRun) -> bool:
    """Return whether a plain run shows what is wrong: a failure, or a property that has a name."""
    checked = run.config.chosen_properties(run.config.checks)
    return run.violations[0].property in (FAILS, *(factory.kind.name for factory, _ in checked))


def _with_finding(run: GradedRun) -> RunConfig:
    """Return the configuration of a run whose recording keeps what the case has found."""
    if not run.violations or run.violations[0].property == FAILS:
        return run.config
    return replace(run.config, finding=finding_of(run.violations[0], digest(run.config)))


def is_costly(run: GradedRun) -> bool:
    """Return whether it costs too much to repeat a run."""
    return run.hangs or run.statistics.sent > MOST_REPEATED


class _Witness(SourceLocations):
    """Observer that notes the lines of code behind some events only: a flood has too many."""

    def __init__(self, events: Iterable[Event]) -> None:
        super().__init__()
        self._wanted = set(map(identity, events))

    def _remember(self, event: RawEvent) -> None:
        if identity(event) in self._wanted:
            super()._remember(event)


def _recorded(
    run: GradedRun, length: int | None, file: Path | None, witness: SourceLocations
) -> tuple[Path | None, dict[str, Any] | None]:
    """Repeat a run; return its recording, if that is complete, and a page up to `length` events."""
    recorder = None
    if length is not None:
        recorder = RunRecorder(max(0, length - MOST_PLAYED), min(length, MOST_PLAYED))
        recorder.show_only(exercise_file(run.config).parent, default_exercises())  # not the suite
    try:
        if file is not None:
            file.parent.mkdir(parents=True, exist_ok=True)
        config = run.config if file is None else _with_finding(run)
        graded_run(config, record=file, observers=[witness], recorder=recorder)
        if file is not None:
            with contextlib.closing(Recorded(file)) as recorded:
                file = None if recorded.is_cut else file
    except (OSError, UsageError):  # the disk is full, or may not be written
        if file is None:
            raise
        return _recorded(run, length, None, witness)
    return file, recorder.data_with(next(iter(run.violations), None)) if recorder else None


def described(config: RunConfig) -> str:
    """Return in words which run it is: type, devices and seed."""
    seed = f", seed {config.seed}" if config.attack is None else ""
    return f"{config.algorithm}, {config.type}, {config.devices} devices{seed}"


def replay_of(recording: Path, config: RunConfig) -> str:
    """Return the command line that replays a recording."""
    return command(
        "--replay", shown_path(str(recording)), *options_for(config.exercises), *_checks(config)
    )


def _same_run(config: RunConfig) -> str:
    """Return the command line that repeats a run, or an empty text if there is none."""
    plain = RunConfig(config.lecture, config.algorithm, config.type, config.devices, config.seed)
    limits = {name: getattr(config, name) for name in ("max_rounds", "max_time", "max_messages")}
    bare = replace(config, exercises=plain.exercises, checks=(), stands_for="", template="")
    if bare != replace(plain, **limits):
        return ""
    what = ("lecture", "algorithm", "type", "devices", "seed", *filter(limits.get, limits))
    options = {f"--{name.replace('_', '-')}": str(getattr(config, name)) for name in what}
    parts = [part for option in options.items() for part in option]
    return command(*parts, *options_for(config.exercises), *_checks(config))


def _checks(config: RunConfig) -> list[str]:
    return ["--check", ",".join(config.checks)] if config.checks else []


# -- the trace in words


def _guilty(run: GradedRun) -> set[Any]:
    return set(map(identity, run.violations[0].events)) if run.violations else set()


def _leading_up(run: GradedRun, length: int) -> list[Event | None]:
    """Return the last of so many events, and guilty ones before them; None stands for the rest."""
    guilty, has_gap = _guilty(run), False
    before: deque[Event] = deque(maxlen=LINES)
    last: deque[Event] = deque()
    for event in islice(run.trace, length):
        if _matters(event, run):
            last.append(event)
        if len(last) > LINES:
            is_guilty = identity(earlier := last.popleft()) in guilty
            has_gap = has_gap or not is_guilty or len(before) == LINES
            before.extend([earlier] * is_guilty)
    return [*before, *[None] * has_gap, *last]


def _excerpt(run: GradedRun, events: list[Event | None], witness: SourceLocations) -> list[str]:
    """Return events as lines; ``>`` marks the ones that violate.

    A witness of the same run knows the lines of code behind them.
    """
    guilty = _guilty(run)
    return [_line(event, guilty, witness, run.liars) if event else "  …" for event in events]


def _matters(event: Event, run: GradedRun) -> bool:
    """Return whether an event may be shown; what fails in `print_result` only where that counts."""
    if event.kind == "fail" and event.subject.when.startswith("in print_result"):
        return run.prints_matter
    return event.kind not in _HIDDEN


def _line(event: Event, guilty: set[Any], witness: SourceLocations, liars: set[int]) -> str:
    mark = ">" if identity(event) in guilty else " "
    what = _what(event)
    place = witness.place(event)
    where = f"  (line {place.line})" if place and event.kind in _OF_CODE else ""
    author = event.subject[2] if event.kind in MESSAGE_KINDS else event.device
    liar = f"  [{'a liar' if author == event.device else 'from a liar'}]" if author in liars else ""
    return f"{mark} {witness.when(event):>9}  {what}{liar}{where}"


def _what(event: Event) -> str:
    if event.kind == "fail":
        return str(event.subject.headline)
    return describe_event(event)
