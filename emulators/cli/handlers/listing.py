"""Lists that a user can ask for: lectures with their algorithms, properties, and scenarios."""

from __future__ import annotations

import os
from typing import TYPE_CHECKING

from emulators.base.usage_error import missing_folder_error
from emulators.bootstrap.course_folders import defines_lectures
from emulators.course.catalog import current_course
from emulators.course.declaration import Lecture
from emulators.course.roles import roles_in
from emulators.inspection.device_classes import find_algorithms

if TYPE_CHECKING:
    import argparse
    from pathlib import Path

    from emulators.runs.config import RunConfig


def print_if_asked(options: argparse.Namespace) -> bool:
    """Print the list that the options of a run ask for; return whether there is one."""
    from emulators.cli.options.parser import warn_of_ignored

    if options.list and options.algorithm and options.lecture is not None:
        used = {"list", "exercises", "lecture", "algorithm"}
        _print_declared(_config(options))
    elif options.list:
        used = {"list", "exercises", "lecture"}
        print_lectures(options.exercises, options.lecture)
    elif options.checks == ["list"]:
        from emulators.course.property_registry import print_properties
        from emulators.runs.config import exercise_file

        used = {"checks", "lecture", "algorithm", "exercises"}
        print_properties(
            options.lecture, options.algorithm, lambda: exercise_file(_config(options))
        )
    elif options.network == "list":
        from emulators.scenarios.network import print_scenarios

        used = {"network"}
        print_scenarios()
    else:
        return False
    warn_of_ignored(options, [name for name in options.typed if name not in used], "in a list")
    return True


def _config(options: argparse.Namespace) -> RunConfig:
    from emulators.runs.config import RunConfig

    folder = options.exercises or current_course().exercises_folder
    return RunConfig(options.lecture, options.algorithm, exercises=folder)


def print_lectures(exercises: Path | None = None, number: int | None = None) -> None:
    """Print the algorithms of all lectures in a folder, or of one file.

    Raises `UsageError`, after the other lectures, for a mistake in a declaration.
    """
    course = current_course()
    folder = str(exercises or os.path.join(course.folder, "exercises"))
    if os.path.isfile(folder):
        _print_classes(Lecture() if number is None else course.lecture(number), folder)
        return
    has_own = exercises is None and defines_lectures(course.folder)
    if not has_own and not os.path.isdir(folder):
        raise missing_folder_error(folder)
    for lecture in (
        course.valid_lectures() if number is None else [course.lecture(number, exercises)]
    ):
        print(f"Lecture {lecture.number}: {lecture.title}")
        file = os.path.join(folder, f"{lecture.file}.py")
        if not lecture.file:
            print("    no exercise in this framework: see its text")
        elif has_own and not os.path.isfile(file):
            _print_classes(lecture, str(course.template_path(lecture.number)))
        else:
            _print_classes(lecture, file)
    for known in course if number is None else ():
        course.lecture(known)


def _print_classes(lecture: Lecture, path: str) -> None:
    name = os.path.basename(path)
    try:
        classes, roles = find_algorithms(path), roles_in(lecture, path)
    except OSError:
        print(f"    no file {name}")
    except SyntaxError as error:
        print(f"    {name}, line {error.lineno}: {error.msg}")
    else:
        parts = _parts(lecture, classes, roles)
        algorithms = [one for one in classes if one not in parts]
        nothing = "no algorithm" if parts else "no device class"
        print(f"    {name}: {', '.join(algorithms) or nothing}")
        for what in dict.fromkeys(parts.values()):
            print(f"        {what}: {', '.join(one for one in classes if parts.get(one) == what)}")


def _parts(lecture: Lecture, classes: list[str], roles: dict[str, str]) -> dict[str, str]:
    """Return the classes that are no algorithms by themselves, each with what it is instead."""
    declared = lecture.algorithms.items()
    parts = {role: f"roles in {whole}" for role, whole in roles.items()}
    parts |= {name: "base classes only" for name, known in declared if known.only_extended}
    return {name: parts[name] for name in classes if name in parts}


def _print_declared(config: RunConfig) -> None:
    """Print what a lecture says about one algorithm."""
    from emulators.runs.unsuitable_runs import describe_role_only
    from emulators.runs.validation import validate_config

    validate_config(config)
    lecture, known = config.declared_lecture, config.declared_algorithm
    if role := describe_role_only(config):
        print(f"{config.heading}\n    {role}")
        return
    rounds, seconds, messages = lecture.limits
    rows = {
        "promises": ", ".join(known.promises or ["nothing"]),
        "must survive": ", ".join(known.survives or ["no fault"]),
        "is meant for": "{} to {} devices".format(*known.devices) if known.devices else "",
        "needs": "rounds: --type sync" if known.in_rounds else "clocks" * known.needs_clocks,
        "roles": ", ".join(known.roles),
        "the grader reads": ", ".join(lecture.reads),
        "stops after": f"{rounds:,} rounds, {seconds:g} virtual seconds or {messages:,} messages",
    }
    print(config.heading)
    for name, words in rows.items():
        if words:
            print(f"    {name:<18}{words}")
