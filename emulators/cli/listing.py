"""Lists that a user can ask for: lectures with their algorithms, properties, and scenarios."""

from __future__ import annotations

import os
from typing import TYPE_CHECKING

from emulators.course.lectures import EXERCISES, LECTURES, Lecture, find_algorithms, find_bases
from emulators.usage_error import UsageError, missing_folder

if TYPE_CHECKING:
    import argparse
    from pathlib import Path


def print_if_asked(options: argparse.Namespace) -> bool:
    """Print the list that the options of a run ask for; return whether there is one."""
    from emulators.cli.parser import warn_of_ignored

    if options.list:
        used = {"list", "exercises", "lecture"}
        print_lectures(options.exercises, options.lecture)
    elif options.checks == ["list"]:
        from emulators.course.property_registry import print_properties

        used = {"checks", "lecture", "algorithm"}
        print_properties(options.lecture, options.algorithm)
    elif options.network == "list":
        from emulators.network.scenario import print_scenarios

        used = {"network"}
        print_scenarios()
    else:
        return False
    warn_of_ignored(options, [name for name in options.typed if name not in used], "in a list")
    return True


def print_lectures(exercises: Path | None = None, number: int | None = None) -> None:
    """Print the algorithms of all lectures, or of one, that a folder contains."""
    folder = str(exercises or EXERCISES)
    if not os.path.isdir(folder):
        raise missing_folder(folder)
    if number is not None and number not in LECTURES:
        known = ", ".join(map(str, LECTURES))
        raise UsageError(f"there is no lecture {number}; there are {known}")
    for lecture in LECTURES.values():
        if number in (None, lecture.number):
            _print_lecture(lecture, folder)


def _print_lecture(lecture: Lecture, folder: str) -> None:
    print(f"Lecture {lecture.number}: {lecture.title}")
    if not lecture.file:
        print("    no exercise in this framework: see its text")
        return
    name = f"{lecture.file}.py"
    path = os.path.join(folder, name)
    try:
        classes, bases = find_algorithms(path), find_bases(path)
    except OSError:
        print(f"    no file {name}")
    except SyntaxError as error:
        print(f"    {name}, line {error.lineno}: {error.msg}")
    else:
        parts = _parts(lecture, classes, bases)
        algorithms = [one for one in classes if one not in parts]
        nothing = "no algorithm" if parts else "no device class"
        print(f"    {name}: {', '.join(algorithms) or nothing}")
        for what in dict.fromkeys(parts.values()):
            print(f"        {what}: {', '.join(one for one in classes if parts.get(one) == what)}")


def _parts(lecture: Lecture, classes: list[str], bases: dict[str, list[str]]) -> dict[str, str]:
    """Return the classes that are no algorithms by themselves, each with what it is instead."""
    roles = {role: f"roles in {whole}" for whole, *names in lecture.roles for role in names}
    for name, extended in bases.items():  # a class that extends a role has that role
        for base in filter(roles.__contains__, extended):
            roles.setdefault(name, roles[base])
    parts = roles | dict.fromkeys(lecture.bases, "only to be extended")
    return {name: parts[name] for name in classes if name in parts}
