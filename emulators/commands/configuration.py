"""Turns the options of a request into the `RunConfig` of a run.

For a new run, the lecture supplies whatever the user has left out. For a replay, the recording
supplies the configuration, and an option that contradicts it is an error. Throughout this module,
`fields` is a dictionary of the `RunConfig` fields that are known so far, which each step updates.
"""

from __future__ import annotations

import sys
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

from emulators.commands.example_commands import find_example_runs, suggest_run_options
from emulators.commands.request import ProgramRequest
from emulators.commands.run_request import RunRequest
from emulators.engine.options.declaration import options_of
from emulators.engine.options.run_options import ConfigOptions, RunOptions
from emulators.engine.scenarios.latency import latency_in_seconds
from emulators.engine.scenarios.network import Network
from emulators.engine.scenarios.network_options import network_from_options
from emulators.execution.course.catalog import current_course, default_exercises_folder
from emulators.execution.course.declaration import NO_LECTURE, Lecture
from emulators.execution.runs.config import (
    REAL_PROCESS_TYPES,
    RunConfig,
    exercise_file,
    program_digest,
)
from emulators.execution.runs.program import default_device_count, default_network_type
from emulators.execution.runs.recording_header import config_of, with_recorded_checks
from emulators.execution.runs.unsuitable_runs import describe_missing_rounds, describe_role_only
from emulators.support.base.errors import UsageError
from emulators.support.base.input_limits import read_text
from emulators.support.base.source_locations import display_path
from emulators.support.base.time_units import DEFAULT_LATENCY, ROUND, ticks
from emulators.support.base.usage_error import warn
from emulators.support.base.user_paths import anchor_path
from emulators.support.bootstrap.file_locations import command

if TYPE_CHECKING:
    from emulators.engine.events.recording_reader import Recorded


def build_run_config(
    request: ProgramRequest,
    recorded: Recorded | None = None,
    default_type: Callable[[RunConfig], str] = default_network_type,
) -> RunConfig:
    """Return the configuration of the run that a request asks for. Raises `UsageError`.

    `recorded` is the recording to replay, if any. `default_type` chooses the network type, such as
    "sync", for a new run whose request has none.
    """
    fields = _collect_config_fields(request)
    checks = tuple(request.checks)
    if recorded is None:
        _add_lecture_and_type(fields, request.command, default_type)
        _add_network(fields, request, recorded=None)
        _keep_earlier_limit(fields, recorded=None)
        config = _create_config(fields, checks)
        # A recording stores its limits, and a command must record the same bytes in every release.
        is_unrecorded_run = isinstance(request, RunRequest) and request.record is None
        return config.for_plain_run() if is_unrecorded_run else config
    _add_network(fields, request, recorded)
    _keep_earlier_limit(fields, recorded)
    config = replace(_restore_config(recorded, fields), checks=checks)
    return with_recorded_checks(config, recorded.header)


def prepare_data(config: RunConfig) -> None:
    """Let the run's lecture generate the input data that its programs need."""
    current_course().prepare(config.lecture, config.settings)


def _collect_config_fields(request: ProgramRequest) -> dict[str, Any]:
    """Return the `RunConfig` fields that the user has specified, except for the network."""
    option_values = request.run_options()
    declarations = options_of(RunOptions)
    fields: dict[str, Any] = {}
    basic_options = ("lecture", "algorithm", "type", "devices", "seed", "settings")
    for name in (*basic_options, *options_of(ConfigOptions)):
        value = option_values[name]
        if value is None:
            continue
        if name in request.named or not declarations[name].is_default(value):
            fields[name] = value
    if request.program is not None:
        fields["exercises"] = request.program
    if request.script is not None:
        return _with_script(fields, anchor_path(request.script))
    return fields


def _with_script(fields: dict[str, Any], path: Path) -> dict[str, Any]:
    """Return the fields with the text of a ``--script`` file as the constant `SCRIPT`.

    Unless the user has chosen a number of devices, the lecture derives it from the script.
    """
    course = current_course()
    lecture = course.get(fields.get("lecture", NO_LECTURE))
    if lecture is None or lecture.script is None:
        numbers = ", ".join(str(other.number) for other in course.valid_lectures() if other.script)
        subject = f"only lecture {numbers}" if numbers else "no lecture"
        raise UsageError(f"--script: {subject} has scripts")
    text = read_text(path, "script")
    if not _list_script_commands(text):
        raise UsageError(f"the script {path} has no commands: is it saved?")
    settings = dict(fields.get("settings", {}))
    settings["SCRIPT"] = text
    device_count = lecture.script(text)
    return {"devices": device_count, **fields, "settings": settings}


def _list_script_commands(script: str) -> list[str]:
    commands = []
    for line in script.splitlines():
        code, _, _ = line.partition("#")
        if code.strip():
            commands.append(code.strip())
    return commands


def _add_network(
    fields: dict[str, Any], request: ProgramRequest, recorded: Recorded | None
) -> None:
    """Add the network that the request describes, if any. It may take over the field `latency`."""
    if recorded is not None:
        # An earlier release may have recorded the same --latency apart from the network.
        recorded_latency = tuple(recorded.header.options.get("latency", DEFAULT_LATENCY))
        if recorded_latency != DEFAULT_LATENCY and recorded_latency == fields.get("latency"):
            del fields["latency"]

    # A synchronous run counts latency in rounds, which is a setting of its network.
    latency_in_rounds = fields.pop("latency", None) if _starts_in_rounds(fields, recorded) else None
    if recorded is None and latency_in_rounds and latency_in_rounds != (1, 1):
        low, high = latency_in_rounds
        if low <= 1 and high < 2:
            raise UsageError(
                "--latency counts whole rounds here, so every message would take one: write a "
                "range such as 1:3, or add --type async for seconds"
            )

    network = network_from_options(
        request.network,
        request.topology,
        request.loss,
        request.duplicate,
        latency_in_rounds,
        request.crashes,
        request.cuts,
    )
    if "latency" in fields and _has_rival_latency(fields, network, recorded):
        latency = latency_in_seconds(*fields.pop("latency"))
        network = replace(network or Network(), latency=latency)
    if network is not None:
        fields["network"] = network


def _keep_earlier_limit(fields: dict[str, Any], recorded: Recorded | None) -> None:
    """Let ``--max-rounds`` stop a run without rounds, where a later `max_time` would replace it."""
    if "max_rounds" not in fields or "max_time" not in fields:
        return
    has_earlier_rounds = fields["max_rounds"] * ROUND < ticks(fields["max_time"])
    if has_earlier_rounds and not _starts_in_rounds(fields, recorded):
        del fields["max_time"]


def _starts_in_rounds(fields: dict[str, Any], recorded: Recorded | None) -> bool:
    network_type = fields["type"] if recorded is None else recorded.header.type
    if network_type != "stepping":
        return bool(network_type == "sync")
    options = fields if recorded is None else recorded.header.options
    return bool(options.get("synchronous", True))


def _has_rival_latency(
    fields: dict[str, Any], network: Network | None, recorded: Recorded | None
) -> bool:
    """Return whether ``--latency`` in seconds prevails only if it becomes part of the network.

    A scenario's latency replaces that of a `RunConfig`. So does the lecture's, or the real one, if
    the user has chosen just the default, which a `RunConfig` cannot tell from no choice.
    """
    if network is not None and network.latency is not None:
        return True
    if fields["latency"] != DEFAULT_LATENCY:
        return False
    if recorded is not None:
        return "latency" in (recorded.header.options.get("network") or {})
    lecture = current_course().get(fields["lecture"], Lecture())
    return lecture.network is not None or fields["type"] in REAL_PROCESS_TYPES


# -- new runs


def _add_lecture_and_type(
    fields: dict[str, Any], command_name: str, default_type: Callable[[RunConfig], str]
) -> None:
    """Add the default lecture and network type. Only a standalone file needs no lecture."""
    if _is_standalone_file(fields):
        fields.setdefault("lecture", NO_LECTURE)

    exercises = fields.get("exercises", default_exercises_folder())
    if "lecture" in fields and "algorithm" not in fields:
        # If the lecture or its file does not exist, this raises a more useful error.
        exercise_file(RunConfig(fields["lecture"], "", exercises=exercises))
    for name in ("lecture", "algorithm"):
        if name not in fields:
            arguments = _suggest_program_arguments(fields)
            if command_name != "run":
                arguments = [command_name, *arguments]
            raise UsageError(f"--{name} is missing, as in: {command(*arguments)}")

    program_config = RunConfig(fields["lecture"], fields["algorithm"], exercises=exercises)
    network_type = default_type(program_config)
    if fields.get("type") == "stepping":
        fields["synchronous"] = network_type == "sync"
    else:
        fields.setdefault("type", network_type)


def _is_standalone_file(fields: dict[str, Any]) -> bool:
    exercises: Path | None = fields.get("exercises")
    return exercises is not None and exercises.is_file()


def _suggest_program_arguments(fields: dict[str, Any]) -> list[str]:
    """Return arguments that select a program, using whichever part of it the user has named."""
    lecture = current_course().get(fields.get("lecture", NO_LECTURE))
    if _is_standalone_file(fields):
        file = format(fields["exercises"])
        arguments = suggest_run_options(file).split()  # they end with the name of an algorithm
        algorithm = arguments[-1] if arguments else "NAME"
        return ["--file", file, "--algorithm", algorithm]

    name = fields.get("algorithm")
    if not name and lecture is not None:
        name = lecture.file
    arguments = suggest_run_options(name).split() if name else []
    return arguments or find_example_runs().first_graded


def _create_config(fields: dict[str, Any], checks: tuple[str, ...]) -> RunConfig:
    config = RunConfig(**fields, checks=checks)
    if config.network is not None:
        config.network.validate_times(config.starts_in_rounds)
    if role := describe_role_only(config):
        warn(f"{config.algorithm} is {role}")
    if rounds_warning := describe_missing_rounds(config):
        warn(rounds_warning)

    has_device_count = "devices" in fields
    if not has_device_count:
        config = replace(config, devices=default_device_count(config))
    if not config.mix:
        return config

    from emulators.execution.runs.corner_cases import resolve_mix, undeclared_corner_cases

    config = resolve_mix(config, may_resize=not has_device_count)
    for name in undeclared_corner_cases(config):
        warn(f"--mix {name} may have no effect: {config.algorithm} does not declare that edge case")
    return config


# -- replays


def _restore_config(recorded: Recorded, fields: dict[str, Any]) -> RunConfig:
    """Return the configuration in a recording, and print notes about what will be replayed.

    `fields` are the user's options. They may choose where the program is loaded from, but any
    other difference from the recording raises `UsageError`.
    """
    exercises = fields.pop("exercises", None)
    config = config_of(recorded.header, exercises)
    if exercises is None and config.exercises != default_exercises_folder():
        print(f"This is a run of {display_path(str(exercise_file(config)))}.", file=sys.stderr)
    _prefer_recorded_script(fields, config)
    _reject_contradictions(fields, config, recorded)
    if recorded.is_truncated:
        note = (
            f"{recorded.path} was cut off after {recorded.event_count} events: "
            "it is replayed up to that point"
        )
        print(note, file=sys.stderr)
    if program_digest(config) != recorded.header.program:
        print("The exercise file has changed since the recording.", file=sys.stderr)
    return config


def _prefer_recorded_script(fields: dict[str, Any], recorded_config: RunConfig) -> None:
    """Replace the user's script with the recorded one if they differ only in their comments."""
    script = fields.get("settings", {}).get("SCRIPT")
    recorded_script = recorded_config.settings.get("SCRIPT")
    if not (isinstance(script, str) and isinstance(recorded_script, str)):
        return
    if _list_script_commands(script) == _list_script_commands(recorded_script):
        fields["settings"] = {**fields["settings"], "SCRIPT": recorded_script}


def _reject_contradictions(fields: dict[str, Any], config: RunConfig, recorded: Recorded) -> None:
    if "network" in fields and fields["network"] != config.network:
        raise UsageError(
            f"{recorded.path} was recorded with a different network: leave out --network, "
            "--topology, --loss, --duplicate, --crash, --cut and --latency"
        )
    for name, value in fields.items():
        recorded_value = getattr(config, name)
        if recorded_value == value:
            continue
        flag = options_of(RunOptions)[name].flag
        if recorded_value is None:
            difference = f"without {flag}"
        else:
            difference = f"with {flag.removeprefix('--')} {recorded_value}, not {value}"
        raise UsageError(f"{recorded.path} was recorded {difference}: leave out {flag}")
