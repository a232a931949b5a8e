"""Converts between the configuration of a run and the header line of its recording.

The header identifies the program by a hash and never by a path. This module also finds the
exercise file that has that hash.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

from emulators.engine.options.declaration import options_of
from emulators.engine.options.run_options import ConfigOptions
from emulators.engine.scenarios.network import Network
from emulators.execution.course.catalog import current_course, default_exercises_folder
from emulators.execution.course.declaration import NO_LECTURE, Lecture
from emulators.execution.runs.config import NO_CHECKS, RunConfig, program_digest
from emulators.execution.runs.schedule import RealRunSchedule
from emulators.support.base.old_rules import OldRules
from emulators.support.base.phrases import replace_unprintable
from emulators.support.base.time_units import DEFAULT_LATENCY
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.version import __version__

if TYPE_CHECKING:  # imported where it is used, so that an ordinary run starts faster
    from emulators.engine.events.recording import RecordingHeader

_FIFO_KEPT = "kept"
"""The value of `fifo` in the header of a stepped run whose messages kept their order.

An earlier release wrote `true` there, although its stepped runs did not keep the order.
"""


class UnnamedFile(UsageError):
    """Raised if a recording was made from a standalone file, and the user has not named that file.

    `problem` is the message without the advice.
    """

    def __init__(self, problem: str) -> None:
        super().__init__(f"{problem}: name it with --file")
        self.problem = problem


def build_header(config: RunConfig) -> RecordingHeader:
    """Return the header for a recording of this run."""
    from emulators.engine.events.recording import RecordingHeader

    return RecordingHeader(
        lecture=config.lecture,
        algorithm=config.algorithm,
        type=config.type,
        devices=config.devices,
        seed=config.seed or 0,
        program=program_digest(config),
        options=_header_options(config),
        settings=config.settings,
        actions=[action.to_json() for action in config.actions],
        release=__version__,
    )


def _header_options(config: RunConfig) -> dict[str, Any]:
    """Return the `options` of a recording's header, in the order in which they are written."""
    from emulators.engine.events.header_schema import SCHEMA_KEYS

    options = config.emulator_options()
    if config.fifo and config.type == "stepping":
        options["fifo"] = _FIFO_KEPT  # old recordings say `true` although they ignored the order
    options.update(_origin_options(config))
    limits = config.limits
    options.update(rounds=limits.rounds, time=limits.time, messages=limits.messages)
    options.update(_network_options(config))
    if config.real_run is not None and config.real_run.stopped is not None:
        options["stopped"] = config.real_run.stopped
    if config.plan is not None:
        options["plan"] = config.plan.to_json()
    if config.attack is not None:
        options["attack"] = config.attack.to_json()
    # An option that has no fixed key in the header is stored if it differs from the default.
    for name, option in options_of(ConfigOptions).items():
        if option.key not in SCHEMA_KEYS and getattr(config, name) != option.default:
            options[option.key] = getattr(config, name)
    options.update(config.old_rules.as_options())
    if config.stands_for:  # It decides whether devices that all wait are in a deadlock.
        options["stands_for"] = config.stands_for
    if config.skipped_todos:
        options["skipped_todos"] = config.skipped_todos

    refers_to_steps = bool(config.actions) or config.steps is not None
    if refers_to_steps and config.counts_operations:
        options["operation_steps"] = True
    if config.decisions or config.real_run is not None:
        # The seed alone would not repeat this run, so a replay must follow the recorded decisions.
        options["follow"] = True
    if config.finding is not None:  # a violation that a replay might not find by itself
        options["finding"] = config.finding
    if config.is_graded:
        options["graded"] = True
        options.pop("sandbox", None)  # That goes without saying.
    if config.records_checks and (checks := recordable_checks(config.checks)):
        options["checks"] = checks
    return options


def recordable_checks(checks: Iterable[str]) -> list[str]:
    """Split arguments of ``--check`` into the names of properties, for a recording to store.

    A recording cannot store a property that comes from a file. If there is such a property, the
    result is an empty list.
    """
    from emulators.engine.events.header_schema import PROPERTY_NAME

    names = [name.strip() for argument in checks for name in argument.split(",")]
    return names if all(re.match(PROPERTY_NAME, name) for name in names) else []


def _network_options(config: RunConfig) -> dict[str, object]:
    """Return the header's entries for the network of a run, or {} for the default network."""
    entries: dict[str, object] = {}
    if config.latency != DEFAULT_LATENCY:  # even in sync, it switches off the lecture's latency
        entries["latency"] = config.latency
    network = config.network
    if network is None:
        return entries
    # Keys with default values are normally left out. But if the lecture has a network of its own,
    # a key that the user has set to its default may override the lecture's value, so it is kept.
    lecture = current_course().get(config.lecture, Lecture())
    overriding_keys = network.explicit_keys if lecture.network is not None else ()
    table = network.as_overrides(overriding_keys)
    has_settings = any(key != "title" for key in table)
    if network or has_settings:  # a network is false if it is the reliable default
        entries["network"] = table
    return entries


def _origin_options(config: RunConfig) -> dict[str, str]:
    """Return the header's entry for the standalone file or user-defined course of a run, if any.

    It holds a name, and never a path.
    """
    course = current_course()
    if config.exercises.is_file():
        return {"file": config.exercises.name}
    if config.lecture in course and course.is_user_defined(config.lecture):
        return {"course": course.title or Path(course.folder).name}
    return {}


def require_recorded_program(header: RecordingHeader, exercises: Path, recording: Path) -> None:
    """Raise `UsageError` if a recording needs a file or a course that the user has not named."""
    course = current_course()
    file_name = replace_unprintable(header.options.get("file", ""))
    course_name = replace_unprintable(header.options.get("course", ""))
    if exercises.is_file() or _has_program(header, exercises):
        return
    needs_unnamed_file = bool(file_name) and exercises == course.exercises_folder
    if header.lecture == NO_LECTURE or needs_unnamed_file:
        raise UnnamedFile(f"{recording} is a run of the file {file_name}")
    try:
        course.lecture(header.lecture, exercises)  # raises if the lecture cannot be found
    except UsageError:
        if header.lecture in course:  # the lecture exists, so the error is about something else
            raise
        message = f"{recording} is of lecture {header.lecture}"
        if course_name:
            message += f" of the course {course_name}: name it with --course DIR"
        else:
            message += ", which does not exist"
        raise UsageError(message) from None


def find_program(header: RecordingHeader, preferred: Path | None = None) -> Path:
    """Return the folder or file that has the program of a recording, recognized by its hash.

    The candidates are `preferred`, the course's exercises and its solutions. If none matches, the
    first is returned. A recording names no path, so it cannot make anyone run a file elsewhere.
    """
    course = current_course()
    fallback = preferred or default_exercises_folder()
    candidates = [fallback, default_exercises_folder()]
    with contextlib.suppress(UsageError, KeyError):  # the replay reports what the course lacks
        candidates.append(course.solution_path(header.lecture).parent)
    for candidate in candidates:
        if _has_program(header, candidate):
            return candidate
    return fallback


def _has_program(header: RecordingHeader, exercises: Path) -> bool:
    """Return whether `exercises` is, or contains, the file from which a recording was made."""
    try:
        config = RunConfig(header.lecture, header.algorithm, exercises=exercises)
        return program_digest(config) == header.program
    except UsageError:
        return False


def with_recorded_checks(config: RunConfig, header: RecordingHeader) -> RunConfig:
    """Return a configuration with the checks stored in the header, unless the user chose others."""
    stored_checks = tuple(header.options.get("checks", ()))
    has_user_checks = bool(config.checks) and not config.uses_default_checks
    if stored_checks and (not has_user_checks or config.checks == stored_checks):
        return replace(config, checks=stored_checks, records_checks=True)
    return config


def with_recorded_violation(config: RunConfig, header: RecordingHeader) -> RunConfig:
    """Return a configuration whose replay reports the violation stored in the header, if any."""
    if "finding" not in header.options:
        return config
    import msgspec

    from emulators.engine.events.header_schema import StoredViolation

    finding = msgspec.convert(header.options["finding"], StoredViolation)
    if config.checks == (NO_CHECKS,) and finding.name != "deadlock":  # every run reports that
        return config
    return replace(config, finding=finding)


def config_of(header: RecordingHeader, exercises: Path | None = None) -> RunConfig:
    """Return the configuration of the run that a recording contains.

    `exercises` is the folder or file with the program. By default, it is looked for in the course.
    """
    from emulators.engine.events.header_schema import recorded_options
    from emulators.engine.scenarios.actions import Action
    from emulators.engine.scenarios.attack import Attack
    from emulators.engine.scenarios.schedule_options import ScheduleOptions

    options = header.options
    network = options.get("network")
    declared_options = recorded_options(options)
    if header.type == "stepping":
        # Old stepped recordings say `true` although they ignored the order, so only this counts.
        declared_options["fifo"] = options.get("fifo") == _FIFO_KEPT
    if options.get("graded"):
        declared_options["sandbox"] = True
    real_run = None
    if "lives" in options:  # the incarnations of the devices in a run in real processes
        real_run = RealRunSchedule(options["lives"], options["end"], options.get("stopped"))
    return RunConfig(
        lecture=header.lecture,
        algorithm=header.algorithm,
        type=header.type,
        devices=header.devices,
        seed=header.seed,
        exercises=exercises or find_program(header),
        settings=header.settings,
        actions=tuple(Action.parse(action) for action in header.actions),
        synchronous=options.get("synchronous", True),
        steps=options.get("steps"),
        old_rules=OldRules.of_recording(header.release, options),
        operation_steps=options.get("operation_steps"),
        stands_for=options.get("stands_for", ""),
        skipped_todos=tuple(options.get("skipped_todos", ())),
        is_graded=options.get("graded", False),
        network=Network.restore(network, "the recording") if network is not None else None,
        plan=ScheduleOptions.parse(options["plan"]) if "plan" in options else None,
        attack=Attack.parse(options["attack"]) if "attack" in options else None,
        real_run=real_run,
        **declared_options,
    )
