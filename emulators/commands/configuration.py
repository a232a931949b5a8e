"""The configuration of a run: the options of a request, completed by its lecture or recording."""

from __future__ import annotations

import sys
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

from emulators.base.errors import UsageError
from emulators.base.input_limits import read_text
from emulators.base.source_locations import display_path
from emulators.base.usage_error import warn
from emulators.bootstrap.file_locations import command
from emulators.commands.example_commands import find_example_runs, suggest_run_options
from emulators.commands.request import ProgramRequest
from emulators.course.catalog import current_course, default_exercises_folder
from emulators.course.declaration import NO_LECTURE
from emulators.options.declaration import options_of
from emulators.options.run_options import ConfigOptions, RunOptions
from emulators.runs.config import RunConfig, exercise_file, program_digest
from emulators.runs.program import default_device_count, default_network_type
from emulators.runs.recording_header import config_of, with_recorded_checks
from emulators.runs.unsuitable_runs import describe_missing_rounds, describe_role_only
from emulators.scenarios.network import Network, to_network
from emulators.scenarios.network_options import network_from_options

if TYPE_CHECKING:
    from emulators.events.recording_reader import Recorded


_AS_THEY_ARE = ("lecture", "algorithm", "type", "devices", "seed", "settings")
"""With all `ConfigOptions`: the options that are fields of a configuration."""


def _example(given: dict[str, Any], called: str) -> str:
    """Return a command that works, with the lecture or the algorithm that was typed."""
    lecture, algorithm = (
        current_course().get(given.get("lecture", NO_LECTURE)),
        given.get("algorithm"),
    )
    if _is_one_file(given):
        typed = suggest_run_options(str(given["exercises"])).split()[-1:]
        words = ["--file", str(given["exercises"]), "--algorithm", *(typed or ["NAME"])]
    else:
        name = algorithm or (lecture and lecture.file)
        words = (suggest_run_options(name) if name else "").split() or find_example_runs()[1]
    return command(*[called] * (called != "run"), *words)


def _is_one_file(given: dict[str, Any]) -> bool:
    return "exercises" in given and bool(given["exercises"].is_file())


def build_run_config(
    request: ProgramRequest,
    recorded: Recorded | None = None,
    timing: Callable[[RunConfig], str] = default_network_type,
) -> RunConfig:
    """Return the configuration of the run that a request asks for. Raises `UsageError`.

    `timing` returns the type of a run for which none is chosen.
    """
    chosen, usual = request.run_options(), options_of(RunOptions)
    given: dict[str, Any] = {
        name: value
        for name in (*_AS_THEY_ARE, *options_of(ConfigOptions))
        if (value := chosen[name]) is not None
        and (name in request.named or not usual[name].is_default(value))
    }
    if request.program is not None:
        given["exercises"] = request.program
    if request.script is not None:
        given = _with_script(Path(request.script), given)
    checks, called = tuple(request.checks), request.command
    if recorded is None:
        given = _completed(given, called, timing)
    network = _network(request, given, recorded)
    if network is not None:
        given["network"] = network
    if recorded is not None:
        config = replace(_replayed_config(recorded, given), checks=checks)
        return with_recorded_checks(config, recorded.header)
    config = RunConfig(**given, checks=checks)
    if role := describe_role_only(config):
        warn(f"{config.algorithm} is {role}")
    if lack := describe_missing_rounds(config):
        warn(lack)
    config = config if "devices" in given else replace(config, devices=default_device_count(config))
    if not config.mix:
        return config
    from emulators.runs.corner_cases import resolve_mix, undeclared_corner_cases

    config = resolve_mix(config, may_resize="devices" not in given)
    for name in undeclared_corner_cases(config):
        warn(
            f"--mix {name} may have no effect: {config.algorithm} does not declare that corner case"
        )
    return config


def _completed(
    given: dict[str, Any], called: str, timing: Callable[[RunConfig], str]
) -> dict[str, Any]:
    """Return the settings of a new run with its lecture and its timing. Raises `UsageError`."""
    given = {"lecture": NO_LECTURE, **given} if _is_one_file(given) else given
    _check_complete(given, called)
    folder = given.get("exercises", default_exercises_folder())
    usual = timing(RunConfig(given["lecture"], given["algorithm"], exercises=folder))
    if given.get("type") == "stepping":
        return {**given, "synchronous": usual == "sync"}
    return {"type": usual, **given}


def _check_complete(given: dict[str, Any], called: str) -> None:
    """Raise `UsageError` if the lecture or the algorithm is missing, or there is none to name."""
    if "lecture" in given and "algorithm" not in given:
        folder = given.get("exercises", default_exercises_folder())
        exercise_file(RunConfig(given["lecture"], "", exercises=folder))
    for name in ("lecture", "algorithm"):
        if name not in given:
            raise UsageError(f"--{name} is missing, as in: {_example(given, called)}")


def _with_script(path: Path, given: dict[str, Any]) -> dict[str, Any]:
    """Return the settings of a run with the text of a script added."""
    course = current_course()
    lecture = course.get(given.get("lecture", NO_LECTURE))
    if lecture is None or lecture.script is None:
        scripted = ", ".join(str(other.number) for other in course.valid_lectures() if other.script)
        which = f"only lecture {scripted}" if scripted else "no lecture"
        raise UsageError(f"--script: {which} has scripts")
    text = read_text(path, "script")
    if not _commands_in(text):
        warn(f"the script {path} has no commands")
    settings = {**given.get("settings", {}), "SCRIPT": text or "\n"}
    return {"devices": lecture.script(text), **given, "settings": settings}


def _commands_in(script: str) -> list[str]:
    """Return the lines of a script, without comments and blank lines."""
    lines = (line.partition("#")[0].strip() for line in script.splitlines())
    return [line for line in lines if line]


def _with_recorded_script(given: dict[str, Any], recorded: RunConfig) -> dict[str, Any]:
    """Replace a script with the recorded one if the two differ only in their comments."""
    settings = given.get("settings", {})
    script = settings.get("SCRIPT")
    recorded_script = recorded.settings.get("SCRIPT")
    if not (isinstance(script, str) and isinstance(recorded_script, str)):
        return given
    if _commands_in(script) != _commands_in(recorded_script):
        return given
    return {**given, "settings": {**settings, "SCRIPT": recorded_script}}


def _network(
    request: ProgramRequest, given: dict[str, Any], recorded: Recorded | None
) -> Network | None:
    """Return the network that the options describe, or None."""
    kind = given.get("type") or ("sync" if recorded is None else recorded.header.type)
    rounds = given.pop("latency", None) if kind == "sync" else None
    if request.network is not None and not to_network(request.network):
        warn(f"the scenario {request.network} has no effect: its network is reliable")
    return network_from_options(
        request.network,
        request.topology,
        request.loss,
        request.duplicate,
        rounds,
        request.crashes,
        request.cuts,
    )


def _replayed_config(recorded: Recorded, given: dict[str, Any]) -> RunConfig:
    config = config_of(recorded.header, named := given.pop("exercises", None))
    if named is None and config.exercises != default_exercises_folder():
        print(f"This is a run of {display_path(str(exercise_file(config)))}.", file=sys.stderr)
    if "network" in given and given.pop("network") != config.network:
        raise UsageError(
            f"{recorded.path} was recorded with a different network: leave out --network, "
            "--topology, --loss, --duplicate, --crash and --latency"
        )
    for name, value in _with_recorded_script(given, config).items():
        if (then := getattr(config, name)) != value:
            flag = options_of(RunOptions)[name].flag
            how = f"with {flag.removeprefix('--')} {then}, not {value}"
            how = f"without {flag}" if then is None else how
            raise UsageError(f"{recorded.path} was recorded {how}: leave out {flag}")
    if recorded.is_truncated:
        words = (
            f"{recorded.path} was cut off after {recorded.event_count} events: "
            "it is replayed up to that point"
        )
        print(words, file=sys.stderr)
    if program_digest(config) != recorded.header.program:
        print("The exercise file has changed since the recording.", file=sys.stderr)
    return config


def prepare_data(config: RunConfig) -> None:
    """Let the lecture of a run make the data that its programs need."""
    current_course().prepare(config.lecture, config.settings)
