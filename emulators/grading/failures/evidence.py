"""Evidence for a failed case: a recording to repeat its run, and the way to trace it."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from msgspec import structs

from emulators.base.errors import UsageError
from emulators.bootstrap.file_locations import command
from emulators.course.catalog import default_exercises_folder
from emulators.events.recording_reader import Recorded
from emulators.explanation.answer import Why
from emulators.grading.execution.graded_run import FAILS, GradedRun, Judgement
from emulators.grading.execution.run_execution import Repair, graded_run
from emulators.grading.failures.replay_commands import without_idle_limits
from emulators.grading.outcome import Evidence
from emulators.grading.series.coverage import in_words
from emulators.properties import subjects
from emulators.properties.property import Property
from emulators.properties.violation import Violation
from emulators.runs.config import exercise_arguments, exercise_file, program_digest
from emulators.runs.recorded_violation import serialize_violation
from emulators.runs.replay_hint import format_replay_command
from emulators.runs.run import RunConfig
from emulators.scenarios.attack import Attack
from emulators.scenarios.corners import describe_mix

_OF_STORY = 3
MAX_PLAYED_EVENTS = 500
"""Events that the page of a failed case plays at most: those before it fails."""
MAX_REPEATED_MESSAGES = 50_000
"""Messages of a run that is still repeated, to be recorded and played."""


def build_evidence(
    run: GradedRun, context: str, recording: Path | None, page: bool = True
) -> Evidence:
    """Return the evidence for a failed run: a recording to replay, and a page that plays it.

    `context` says which runs fail. The data of a `page` take long.
    """
    wanted, played = recording is not None, None
    if is_costly_to_repeat(run):
        recording = None
    elif wanted or page:
        recording, played = _recorded(run, run.length if page else None, recording)
    replay = replay_of(recording, run.config) if recording is not None else ""
    if (is_costly_to_repeat(run) or (wanted and not replay)) and _shows_itself(run):
        replay = _same_run(without_idle_limits(run))
    return Evidence(
        run=f"{describe_run(run.config)}; {context}",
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
    return replace(
        run.config, finding=serialize_violation(run.violations[0], program_digest(run.config))
    )


def is_costly_to_repeat(run: GradedRun) -> bool:
    """Return whether it costs too much to repeat a run."""
    return run.hangs or run.statistics.sent > MAX_REPEATED_MESSAGES


def _recorded(
    run: GradedRun, length: int | None, file: Path | None
) -> tuple[Path | None, dict[str, Any] | None]:
    """Repeat a run; return its recording, if that is complete, and a page up to `length` events."""
    recorder = None
    if length is not None:
        from emulators.export.run_data import RunRecorder  # a right solution needs no page

        recorder = RunRecorder(
            max(0, length - MAX_PLAYED_EVENTS), min(length, MAX_PLAYED_EVENTS), explains=True
        )
        # The page must not show the code of the suite.
        recorder.show_only(exercise_file(run.config).parent, default_exercises_folder())
    try:
        if file is not None:
            file.parent.mkdir(parents=True, exist_ok=True)
        config = run.config if file is None else replace(_with_finding(run), records_checks=True)
        graded_run(config, record=file, recorder=recorder)
        if file is not None:
            with contextlib.closing(Recorded(file)) as recorded:
                file = None if recorded.is_truncated else file
    except (OSError, UsageError):  # the disk is full, or may not be written
        if file is None:
            raise
        return _recorded(run, length, None)
    return file, recorder.build_data_with_violation(
        next(iter(run.violations), None)
    ) if recorder else None


def describe_run(config: RunConfig) -> str:
    """Return in words which run it is: type, devices, seed and mix."""
    is_cut = config.attack and config.attack == Attack(end=config.attack.end or 0)
    seed = (
        f", seed {config.seed}"
        if config.attack is None or (is_cut and not config.decisions)
        else ""
    )
    mix = f", {words}" if (words := describe_mix(config.mix)) else ""
    return f"{config.algorithm}, {config.type}, {config.devices} devices{seed}{mix}"


def replay_of(recording: Path, config: RunConfig) -> str:
    """Return the command line that replays a recording."""
    return format_replay_command(recording, config.exercises, config.checks)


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
    return command(*parts, *exercise_arguments(config.exercises), *_checks(config))


def _checks(config: RunConfig) -> list[str]:
    return ["--check", ",".join(config.checks)] if config.checks else []


def tracing(run: GradedRun, repair: Repair | None = None) -> Callable[[], Why]:
    """Return the function that traces a failed run. It keeps no more of it than it needs."""
    return partial(
        _why,
        run.config,
        run.violations[0],
        run.judgements,
        repair,
        run.story,
        messages=run.statistics.sent,
        has_flooded=run.stopped_by == "messages",
    )


def _why(
    config: RunConfig,
    violation: Violation,
    judgements: Sequence[Judgement],
    repair: Repair | None,
    story: Sequence[str],
    *,
    messages: int,
    has_flooded: bool,
) -> Why:
    """Trace a run. Functions judge it again only if the violation is about a call of theirs."""
    from emulators.explanation.queries import explain

    has_call = any(subject.kind == subjects.CALL for subject in violation.about)
    asked = [
        judgement
        for judgement in judgements
        if isinstance(judgement, (Property, type)) or (has_call and callable(judgement))
    ]
    why = explain(
        config,
        violation,
        repeat=lambda tracer: graded_run(config, asked, repair=repair, tracer=tracer),
        messages=messages,
        has_flooded=has_flooded,
    )
    return with_story(why, story)


def with_story(why: Why, story: Sequence[str]) -> Why:
    """Return an explanation whose notes begin with the last steps of the story, if there is one."""
    return structs.replace(why, notes=(*_story_so_far(story), *why.notes))


def _story_so_far(story: Sequence[str]) -> list[str]:
    """Return in one sentence what a case has last done to the run, and seen in it."""
    told = [line.partition(" s  ")[2] for line in story]
    last = [words for words in told if words and not words.startswith("but ")][-_OF_STORY:]
    return [f"The case so far: {'; '.join(last)}."] if last else []
