"""The lists that a user can ask for: lectures with their algorithms, properties, and scenarios.

``--list`` has to be fast and to work before any package is installed, so most imports are lazy.
"""

from __future__ import annotations

import os
from typing import TYPE_CHECKING

from emulators.engine.inspection.device_classes import find_algorithms
from emulators.execution.course.catalog import current_course
from emulators.execution.course.declaration import Lecture
from emulators.execution.course.roles import role_tables, roles_in
from emulators.support.base.usage_error import missing_folder_error
from emulators.support.bootstrap.course_folders import defines_lectures

if TYPE_CHECKING:
    import argparse
    from pathlib import Path

    from emulators.execution.runs.config import RunConfig


def print_list_if_asked(options: argparse.Namespace) -> bool:
    """Handle ``--list``, ``--check list`` and ``--network list``. Return whether one was passed."""
    from emulators.ui.cli.options.parsed_options import warn_of_unused

    if options.list and options.algorithm and options.lecture is not None:
        used_names = {"list", "exercises", "lecture", "algorithm"}
        _print_algorithm_details(_build_config(options))
    elif options.list:
        used_names = {"list", "exercises", "lecture"}
        print_lectures(options.exercises, options.lecture)
    elif options.checks == ["list"]:
        from emulators.execution.course.property_registry import print_properties
        from emulators.execution.runs.config import exercise_file

        used_names = {"checks", "lecture", "algorithm", "exercises", "show_all"}
        print_properties(
            options.lecture,
            options.algorithm,
            lambda: exercise_file(_build_config(options)),
            options.show_all,
        )
    elif options.network == "list":
        from emulators.engine.scenarios.network import print_scenarios

        used_names = {"network"}
        print_scenarios()
    else:
        return False
    warn_of_unused(options, used_names, "in a list")
    return True


def print_choices_if_asked(options: argparse.Namespace) -> bool:
    """Like `print_list_if_asked`, for a command with many runs, which goes on to refuse --list."""
    return not options.list and print_list_if_asked(options)


def _build_config(options: argparse.Namespace) -> RunConfig:
    from emulators.execution.runs.config import RunConfig

    folder = options.exercises or current_course().exercises_folder
    return RunConfig(options.lecture, options.algorithm, exercises=folder)


# -- all lectures


def print_lectures(exercises: Path | None = None, number: int | None = None) -> None:
    """Print each lecture with the algorithms in its exercise file, or only lecture `number`.

    `exercises` is the folder of the exercise files, or a single file to list. If a lecture's
    declaration is invalid, `UsageError` is raised after the other lectures have been printed.
    """
    course = current_course()
    path = str(exercises or os.path.join(course.folder, "exercises"))
    if os.path.isfile(path):
        lecture = Lecture() if number is None else course.lecture(number)
        _print_classes(lecture, path)
        return

    # A course with lectures of its own need not have copies of the built-in exercises.
    may_use_templates = exercises is None and defines_lectures(course.folder)
    if not may_use_templates and not os.path.isdir(path):
        raise missing_folder_error(path)
    if number is not None:
        _print_lecture(course.lecture(number, exercises), path, may_use_templates)
        return
    for lecture in course.valid_lectures():
        _print_lecture(lecture, path, may_use_templates)
    for lecture_number in course:
        course.lecture(lecture_number)  # raises if its declaration is invalid


def _print_lecture(lecture: Lecture, folder: str, may_use_template: bool) -> None:
    """Print a lecture's title and the classes of its exercise file in `folder`.

    With `may_use_template`, the lecture's template is listed if that file does not exist.
    """
    print(f"Lecture {lecture.number}: {lecture.title}")
    if not lecture.file:
        print("    no exercise in this framework: see its text")
        return
    file = os.path.join(folder, f"{lecture.file}.py")
    if may_use_template and not os.path.isfile(file):
        file = str(current_course().template_path(lecture.number))
    _print_classes(lecture, file)


def _print_classes(lecture: Lecture, path: str) -> None:
    file_name = os.path.basename(path)
    try:
        class_names = find_algorithms(path)
        algorithm_by_role = roles_in(lecture, path)
    except OSError:
        print(f"    no file {file_name}")
        return
    except SyntaxError as error:
        print(f"    {file_name}, line {error.lineno}: {error.msg}")
        return

    label_by_role = {role: f"roles in {name}" for role, name in algorithm_by_role.items()}
    if len(role_tables(path)) > 1:  # Several systems may share a role.
        label_by_role = dict.fromkeys(algorithm_by_role, "roles")

    # Base classes and roles cannot be run as algorithms, so they are listed apart.
    algorithms = []
    helpers_by_label: dict[str, list[str]] = {}
    for name in class_names:
        declaration = lecture.algorithms.get(name)
        if declaration is not None and declaration.only_extended:
            helpers_by_label.setdefault("base classes only", []).append(name)
        elif name in label_by_role:
            helpers_by_label.setdefault(label_by_role[name], []).append(name)
        else:
            algorithms.append(name)

    if algorithms:
        print(f"    {file_name}: {', '.join(algorithms)}")
    elif helpers_by_label:
        print(f"    {file_name}: no algorithm")
    else:
        print(f"    {file_name}: no device class")
    for label, names in helpers_by_label.items():
        print(f"        {label}: {', '.join(names)}")


# -- one algorithm


def _print_algorithm_details(config: RunConfig) -> None:
    from emulators.execution.runs.unsuitable_runs import describe_role_only
    from emulators.execution.runs.validation import validate_config

    validate_config(config)
    if role_description := describe_role_only(config):
        print(f"{config.heading}\n    {role_description}")
        return
    details = _describe_algorithm(config)
    print(config.heading)
    for label, text in details.items():
        if text:
            print(f"    {label:<18}{text}")


def _describe_algorithm(config: RunConfig) -> dict[str, str]:
    """Return the rows that describe an algorithm, by label. A row that does not apply is empty."""
    lecture = config.declared_lecture
    algorithm = config.declared_algorithm
    rounds, seconds, messages = lecture.limits
    message_limit = f"{messages:,} messages"
    if lecture.messages_per_device:
        message_limit = f"{lecture.messages_per_device:,} messages per device"
    device_range = ""
    if algorithm.devices:
        min_devices, max_devices = algorithm.devices
        device_range = f"{min_devices} to {max_devices} devices"
    requirement = ""
    if algorithm.in_rounds:
        requirement = "rounds: --type sync"
    elif algorithm.needs_clocks:
        requirement = "clocks"
    return {
        "promises": ", ".join(algorithm.promises) if algorithm.promises else "nothing",
        "must survive": ", ".join(algorithm.survives) if algorithm.survives else "no fault",
        "is meant for": device_range,
        "needs": requirement,
        "roles": ", ".join(algorithm.roles),
        "the grader reads": ", ".join(lecture.reads),
        "stops after": f"{rounds:,} rounds, {seconds:g} virtual seconds or {message_limit}",
    }
