"""The evidence for a failed case: the recording of its run, a page, and a command to repeat it.

The run is performed once more for the recording and the page. If it cannot be recorded, the command
runs the program afresh, provided that options can express the run.
"""

from __future__ import annotations

import contextlib
import re
import zlib
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.base.errors import UsageError
from emulators.base.time_units import seconds
from emulators.bootstrap.file_locations import command
from emulators.course.catalog import default_exercises_folder
from emulators.events.recording_reader import Recorded
from emulators.grading.execution.builtin_checks import NO_FAILURE_CHECK
from emulators.grading.execution.graded_run import GradedRun, format_exemptions
from emulators.grading.execution.run_execution import graded_run
from emulators.grading.outcome import Evidence
from emulators.runs.config import RunConfig, exercise_arguments, exercise_file, program_digest
from emulators.runs.recorded_violation import serialize_violation
from emulators.runs.replay_hint import format_replay_command
from emulators.scenarios.attack import Attack
from emulators.scenarios.corners import describe_mix

if TYPE_CHECKING:
    from emulators.export.run_data import RunRecorder

MAX_PLAYED_EVENTS = 500
"""The page of a failed case plays at most this many events, the last ones before the violation."""
MAX_REPEATED_MESSAGES = 50_000
"""A run with more messages than this is not repeated, so it has no recording and no page."""
_MAX_NAME_LENGTH = 22
"""The characters for the case in a recording's name. The line with the command is then 100 long."""
_CHECKSUM_DIGITS = 4
_BASIC_FIELDS = ("lecture", "algorithm", "type", "devices", "seed")
_LIMIT_FIELDS = ("max_rounds", "max_time", "max_messages")


class _Artifacts(NamedTuple):
    """What the repetition of a failed run has produced."""

    recording: Path | None = None
    page_data: dict[str, Any] | None = None


def build_evidence(
    run: GradedRun, context: str, recording: Path | None, page: bool = True
) -> Evidence:
    """Return the evidence for a failed run. `context` says which other runs fail or pass.

    The run is written to the file `recording`, if there is one. With `page`, the evidence also gets
    the data for playing the run in an HTML page, which takes a while.
    """
    is_costly = is_costly_to_repeat(run)
    artifacts = _Artifacts()
    if not is_costly and (recording is not None or page):
        artifacts = _repeat_run(run, recording, page)

    if artifacts.recording is not None:
        replay = format_recording_command(artifacts.recording, run.config)
    elif is_costly or recording is not None:  # The run could not be recorded.
        replay = _format_rerun_command(run) or ""
    else:
        replay = ""
    return Evidence(
        run=f"{describe_run(run.config)}; {context}",
        recording=artifacts.recording,
        replay=replay,
        window=f"{replay} --gui" if replay else "",
        played=artifacts.page_data,
        exempt=format_exemptions(run.exempted.items()),
        checks=run.config.checks,
    )


def is_costly_to_repeat(run: GradedRun) -> bool:
    """Return whether repeating a run, to record or to shorten it, would take too long."""
    return run.hangs or run.statistics.sent > MAX_REPEATED_MESSAGES


def describe_run(config: RunConfig) -> str:
    """Return a text that identifies a run, such as ``Gossip, async, 3 devices, seed 2``."""
    parts = [config.algorithm, config.type, f"{config.devices} devices"]
    # The seed identifies only the run that it gives, or the beginning of that run.
    attack = config.attack
    if attack is None or (attack == Attack(end=attack.end or 0) and not config.decisions):
        parts.append(f"seed {config.seed}")
    if mix := describe_mix(config.mix):
        parts.append(mix)
    return ", ".join(parts)


# -- the recording and the page


def build_recording_name(lecture: int, case_name: str) -> str:
    """Return a file name such as ``14-nobody-starves.jsonl``.

    A long name is cut after a word. It then gets a checksum, since other cases may begin alike.
    """
    words = re.findall(r"[^\W_]+", case_name)
    name = "-".join(words)
    if len(name) > _MAX_NAME_LENGTH:
        checksum = f"{zlib.crc32(case_name.encode()):08x}"[:_CHECKSUM_DIGITS]
        prefix = name[: _MAX_NAME_LENGTH - _CHECKSUM_DIGITS]
        stem, _, _ = prefix.rpartition("-")
        if not stem:  # The first word is too long, so only make room for the hyphen.
            stem = prefix[:-1]
        name = f"{stem}-{checksum}"
    return f"{lecture}-{name}.jsonl"


def _repeat_run(run: GradedRun, file: Path | None, with_page: bool) -> _Artifacts:
    """Repeat a failed run, to record it to `file` if there is one, and for the data of its page."""
    recorder = None
    if with_page:
        from emulators.export.run_data import RunRecorder  # A correct solution does not need it.

        length = run.length
        played_events = min(length, MAX_PLAYED_EVENTS)
        recorder = RunRecorder(skipped=length - played_events, most=played_events, explains=True)
        # The page must not show the code of the suite.
        recorder.show_only(exercise_file(run.config).parent, default_exercises_folder())

    recording = None
    if file is None:
        graded_run(run.config, recorder=recorder)
    else:
        try:
            recording = _record_run(run, file, recorder)
        except (OSError, UsageError):  # The disk is full, or the folder is read-only.
            # Do without the file. The recorder may have seen a part of the run, so start afresh.
            return _repeat_run(run, file=None, with_page=with_page)
    if recorder is None:
        return _Artifacts(recording)
    violation = run.violations[0] if run.violations else None
    return _Artifacts(recording, recorder.build_data_with_violation(violation))


def _record_run(run: GradedRun, file: Path, recorder: RunRecorder | None) -> Path | None:
    """Repeat a run and write it to a file. Return that file, or None if it is incomplete."""
    file.parent.mkdir(parents=True, exist_ok=True)
    config = replace(run.config, records_checks=True)
    if run.violations and run.violations[0].property != NO_FAILURE_CHECK:
        # A replay does not have the suite's checks, so the recording stores what they have found.
        finding = serialize_violation(run.violations[0], program_digest(run.config))
        config = replace(config, finding=finding)
    graded_run(config, record=file, recorder=recorder)
    with contextlib.closing(Recorded(file)) as recording:
        return None if recording.is_truncated else file


# -- the command


def format_recording_command(recording: Path, config: RunConfig) -> str:
    """Return the command line that replays a recording, with the program and checks of `config`."""
    return format_replay_command(recording, config.exercises, config.checks)


def _format_rerun_command(run: GradedRun) -> str | None:
    """Return a command line that shows the failure of a run without needing a recording.

    Return None if there is none, because the run or its check exists only in the suite.
    """
    config = run.config
    named_checks = [factory.kind.name for factory, _ in config.chosen_properties(config.checks)]
    if run.violations[0].property not in (NO_FAILURE_CHECK, *named_checks):
        return None

    # Leave out the case's limits if neither they nor the lecture's default ones were reached.
    if not run.ended.startswith("limit") and _is_within_limits(run, config):
        with_defaults = replace(config, max_rounds=None, max_time=None, max_messages=None)
        if _is_within_limits(run, with_defaults):
            config = with_defaults

    options = {name: getattr(config, name) for name in (*_BASIC_FIELDS, *_LIMIT_FIELDS)}
    ordinary_config = RunConfig(
        **options,
        exercises=config.exercises,
        checks=config.checks,
        stands_for=config.stands_for,
        template=config.template,
    )
    if config != ordinary_config:  # It has a scenario, a story or settings, say.
        return None

    arguments = []
    for name, value in options.items():
        if value or name in _BASIC_FIELDS:
            arguments += [f"--{name.replace('_', '-')}", str(value)]
    arguments += exercise_arguments(config.exercises)
    if config.checks:
        arguments += ["--check", ",".join(config.checks)]
    return command(*arguments)


def _is_within_limits(run: GradedRun, config: RunConfig) -> bool:
    limits = config.limits
    statistics = run.statistics
    amounts_and_limits = [
        (statistics.rounds, limits.rounds),
        (seconds(statistics.time), limits.time),
        (statistics.sent, limits.messages),
    ]
    return all(limit is None or amount < limit for amount, limit in amounts_and_limits)
