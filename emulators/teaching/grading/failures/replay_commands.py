"""The command lines with which a student can repeat a failed run.

The usual command replays a recording, whose name is so short that the command fits on one line.
Without a recording, the command runs the program afresh, provided that options can express the run.
Both keep the rules of grading: a recording says that it was graded, and the other has --sandbox.
"""

from __future__ import annotations

import re
import zlib
from dataclasses import replace
from math import inf
from pathlib import Path

from emulators.execution.runs.config import RunConfig, exercise_arguments
from emulators.execution.runs.replay_hint import format_replay_command
from emulators.support.base.time_units import Limits, seconds
from emulators.support.bootstrap.file_locations import command
from emulators.teaching.grading.execution.builtin_checks import NO_FAILURE_CHECK
from emulators.teaching.grading.execution.graded_run import GradedRun

_MAX_NAME_LENGTH = 22
"""The characters for the case in a recording's name. The line with the command is then 100 long."""
_CHECKSUM_DIGITS = 4
_BASIC_FIELDS = ("lecture", "algorithm", "type", "devices", "seed")
_LIMIT_FIELDS = ("max_rounds", "max_time", "max_messages")


# -- replaying a recording


def format_recording_command(recording: Path, config: RunConfig) -> str:
    """Return the command line that replays a recording, with the program and checks of `config`."""
    return format_replay_command(recording, config.exercises, config.checks)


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


# -- running the program afresh


def format_rerun_command(run: GradedRun) -> str | None:
    """Return a command line that shows the failure of a run without needing a recording.

    Return None if there is none, because the run or its check exists only in the suite.
    """
    properties = run.config.chosen_properties(run.config.checks)
    names = [factory.kind.name for factory, _ in properties]
    if run.violations[0].property not in (NO_FAILURE_CHECK, *names):
        return None
    config = _drop_unreached_limits(run)
    if not _is_expressible_as_options(config):
        return None

    if run.statistics.sent >= (config.for_plain_run().max_messages or inf):
        # The command must not stop sooner than the graded run, whose default limit may be higher.
        config = replace(config, max_messages=config.limits.messages)

    if config.max_time is not None and not config.starts_in_rounds:
        config = replace(config, max_rounds=None)  # It had no effect, but its flag would have one.

    arguments = []
    for name in _BASIC_FIELDS:
        arguments += [f"--{name}", str(getattr(config, name))]
    for name in _LIMIT_FIELDS:
        if limit := getattr(config, name):
            arguments += [f"--{name.replace('_', '-')}", str(limit)]
    arguments += exercise_arguments(config.exercises)
    if config.checks:
        arguments += ["--check", ",".join(config.checks)]
    return command(*arguments, "--sandbox")


def _drop_unreached_limits(run: GradedRun) -> RunConfig:
    """Return a run's configuration, without the case's limits if these have made no difference.

    They are dropped if the run has stayed within both the case's limits and the lecture's default
    ones.
    """
    has_reached_limit = run.stopped_by in Limits._fields and run.ended != "failed"
    if has_reached_limit or not _is_within_limits(run, run.config):
        return run.config
    with_defaults = replace(run.config, max_rounds=None, max_time=None, max_messages=None)
    return with_defaults if _is_within_limits(run, with_defaults.for_plain_run()) else run.config


def _is_within_limits(run: GradedRun, config: RunConfig) -> bool:
    limits = config.limits
    statistics = run.statistics
    amounts_and_limits = [
        (statistics.rounds, limits.rounds),
        (seconds(statistics.time), limits.time),
        (statistics.sent, limits.messages),
    ]
    return all(limit is None or amount < limit for amount, limit in amounts_and_limits)


def _is_expressible_as_options(config: RunConfig) -> bool:
    """Return whether a run has nothing special, such as a scenario, a story or settings."""
    fields = {name: getattr(config, name) for name in (*_BASIC_FIELDS, *_LIMIT_FIELDS)}
    ordinary_config = RunConfig(
        **fields,
        exercises=config.exercises,
        checks=config.checks,
        stands_for=config.stands_for,
        template=config.template,
    )
    return config == ordinary_config
