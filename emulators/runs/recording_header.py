"""Header of a recording: the configuration of a run, as it is written and read again."""

from __future__ import annotations

import contextlib
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from emulators.base.phrases import replace_unprintable
from emulators.base.usage_error import UsageError
from emulators.course.catalog import current_course, default_exercises_folder
from emulators.course.declaration import NO_LECTURE, Lecture
from emulators.options.declaration import options_of
from emulators.options.run_options import ConfigOptions
from emulators.runs.config import NO_CHECKS, RunConfig, program_digest
from emulators.runs.schedule import RealRunSchedule
from emulators.scenarios.network import Network

if TYPE_CHECKING:  # what a plain run does not need is imported where it is used
    from emulators.events.recording import RecordingHeader

_KEPT = "kept"
"""In a recording of a stepped run with `--fifo`: messages kept their order. Where it says true, an
earlier release has recorded the run, and they did not."""


class UnnamedFile(UsageError):
    """Raised for a recording of one file that nobody has named. `problem` is without advice."""

    def __init__(self, problem: str) -> None:
        super().__init__(f"{problem}: name it with --file")
        self.problem = problem


def build_header(config: RunConfig) -> RecordingHeader:
    """Return the header of a recording of this run."""
    from emulators.events.recording import RecordingHeader

    limits = config.limits
    order = {"fifo": _KEPT} if config.fifo and config.type == "stepping" else {}
    names_steps = bool(config.actions) or config.steps is not None
    return RecordingHeader(
        lecture=config.lecture,
        algorithm=config.algorithm,
        type=config.type,
        devices=config.devices,
        seed=config.seed or 0,
        program=program_digest(config),
        options={
            **config.emulator_options(),
            **order,
            **_origin(config),
            "rounds": limits.rounds,
            "time": limits.time,
            "messages": limits.messages,
            **_network(config),
            **({"plan": config.plan.to_json()} if config.plan else {}),
            **({"attack": config.attack.to_json()} if config.attack else {}),
            **_changed_options(config),
            **({"operation_steps": True} if names_steps and config.counts_operations else {}),
            **({"follow": True} if config.decisions or config.real_run else {}),
            **({"finding": config.finding} if config.finding else {}),
        },
        settings=config.settings,
        actions=[action.to_json() for action in config.actions],
    )


def _changed_options(config: RunConfig) -> dict[str, object]:
    """Return the options that are recorded only where they differ from their defaults."""
    from emulators.events.header_schema import SCHEMA_KEYS

    return {
        option.key: getattr(config, name)
        for name, option in options_of(ConfigOptions).items()
        if option.key not in SCHEMA_KEYS and getattr(config, name) != option.default
    }


def _network(config: RunConfig) -> dict[str, object]:
    """Return the network of a run, with the defaults that overrule that of its lecture."""
    if config.network is None:
        return {}
    has_own = current_course().get(config.lecture, Lecture()).network is not None
    table = config.network.as_overrides(config.network.explicit_keys if has_own else ())
    return {"network": table} if config.network or table.keys() - {"title"} else {}


def _origin(config: RunConfig) -> dict[str, str]:
    """Return the name of the one file or of the course that a run needs. It is never a path."""
    course = current_course()
    if config.exercises.is_file():
        return {"file": config.exercises.name}
    is_own = config.lecture in course and course.is_user_defined(config.lecture)
    return {"course": course.title or Path(course.folder).name} if is_own else {}


def require_recorded_program(header: RecordingHeader, exercises: Path, recording: Path) -> None:
    """Raise `UsageError` if a recording needs a file or a course that was not named."""
    course = current_course()
    file, name = (replace_unprintable(header.options.get(key, "")) for key in ("file", "course"))
    if exercises.is_file() or _has_program(header, exercises):
        return
    if header.lecture == NO_LECTURE or (file and exercises == course.exercises_folder):
        raise UnnamedFile(f"{recording} is a run of the file {file}")
    try:
        course.lecture(header.lecture, exercises)
    except UsageError:
        if header.lecture in course:
            raise
        missing = (
            f" of the course {name}: name it with --course DIR"
            if name
            else ", which does not exist"
        )
        raise UsageError(f"{recording} is of lecture {header.lecture}{missing}") from None


def find_program(header: RecordingHeader, usual: Path | None = None) -> Path:
    """Return the folder or file with the program of a recording, or else the `usual` one.

    The program is known by its hash, and is looked for among the exercises and the solutions of the
    course. A recording names no path, so it cannot make anybody run a file from elsewhere.
    """
    course = current_course()
    places = [usual or default_exercises_folder(), default_exercises_folder()]
    with contextlib.suppress(UsageError, KeyError):  # the replay says what the course lacks
        places.append(course.solution_path(header.lecture).parent)
    return next((place for place in places if _has_program(header, place)), places[0])


def _has_program(header: RecordingHeader, exercises: Path) -> bool:
    """Return whether a folder has the exercise file of a recording, or a file is that one."""
    with contextlib.suppress(UsageError):
        config = RunConfig(header.lecture, header.algorithm, exercises=exercises)
        return program_digest(config) == header.program
    return False


def with_recorded_violation(config: RunConfig, header: RecordingHeader) -> RunConfig:
    """Return the configuration of a replay that shows what was found wrong with its run."""
    if "finding" not in header.options or config.checks == (NO_CHECKS,):
        return config
    import msgspec

    from emulators.events.header_schema import StoredViolation

    return replace(config, finding=msgspec.convert(header.options["finding"], StoredViolation))


def config_of(header: RecordingHeader, exercises: Path | None = None) -> RunConfig:
    """Return the configuration of the run that a recording contains."""
    from emulators.events.header_schema import recorded_options
    from emulators.scenarios.actions import Action
    from emulators.scenarios.attack import Attack
    from emulators.simulation.timing.untimed import ScheduleOptions

    options = header.options
    network = options.get("network")
    given = recorded_options(options)
    if header.type == "stepping":
        given["fifo"] = options.get("fifo") == _KEPT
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
        first_release=options.get("first_release", False),
        second_release=options.get("second_release", False),
        third_release=options.get("third_release", False),
        operation_steps=options.get("operation_steps"),
        must_end=options.get("must_end", False),
        network=Network.parse(network, "the recording") if network is not None else None,
        plan=ScheduleOptions.parse(options["plan"]) if "plan" in options else None,
        attack=Attack.parse(options["attack"]) if "attack" in options else None,
        real_run=RealRunSchedule(options["lives"], options["end"]) if "lives" in options else None,
        **given,
    )
