"""Looks up the properties that can be checked for an algorithm, and those that it promises.

In these functions, `file` is the exercise file that defines the algorithm's class. It defaults to
the lecture's template.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from inspect import cleandoc
from textwrap import indent
from typing import TYPE_CHECKING

from emulators.execution.course.catalog import current_course
from emulators.execution.course.declaration import NO_LECTURE, Algorithm, Lecture
from emulators.execution.course.earlier_templates import ORIGINAL, earlier_templates
from emulators.execution.properties.factories import (
    GENERAL_PROPERTIES,
    ChosenProperty,
    PropertyFactory,
    choose_property,
    factories_by_name,
)
from emulators.support.base.file_cache import cached_while_files_unchanged
from emulators.support.base.usage_error import UsageError, format_suggestion

if TYPE_CHECKING:
    from pathlib import Path

    from emulators.execution.course.declaration import DeclaredProperties

    ExerciseFileSource = Path | Callable[[], Path] | None
    """An exercise file, or a function that finds it lazily, since a class name usually suffices."""

_NAME_WIDTH = 21
"""The width of the column of names in a list of properties."""


@cached_while_files_unchanged
def algorithm_declaration(
    lecture: int | None, algorithm: str, file: ExerciseFileSource = None
) -> Algorithm:
    """Return what a lecture declares for a class, or else for its nearest declared base class.

    `file` defines the class `algorithm`. It is a path, a function that returns one, or None for the
    lecture's template.
    """
    declaration = _lecture_or_default(lecture)
    if not declaration.algorithms or not algorithm or algorithm in declaration.algorithms:
        return declaration.algorithm([algorithm])  # The base classes do not matter.
    from emulators.engine.inspection.lineage import lineage_names

    if callable(file):
        path = file()
    elif file is not None:
        path = file
    else:
        path = current_course().template_path(declaration.number)
    return declaration.algorithm(lineage_names(path, algorithm))


def _lecture_or_default(number: int | None) -> Lecture:
    """Return a lecture of the current course, or an empty declaration for an unknown number."""
    return current_course().get(NO_LECTURE if number is None else number, Lecture())


def promised(lecture: int, algorithm: str, file: ExerciseFileSource = None) -> tuple[str, ...]:
    """Return the names of the properties that an algorithm must satisfy."""
    return algorithm_declaration(lecture, algorithm, file).promises or ()


@cached_while_files_unchanged
def available_properties(
    lecture: int | None, algorithm: str = "", file: ExerciseFileSource = None, template: str = ""
) -> dict[str, PropertyFactory]:
    """Return all properties that can be checked for an algorithm of a lecture, by name.

    A more specific definition replaces a general one of the same name. `template` is the kind of
    template that the file is based on, which `choose_template` decides by default.
    """
    declaration = algorithm_declaration(lecture, algorithm, file)
    for_lecture = load_declared_properties(_lecture_or_default(lecture).properties)
    for_template = load_declared_properties(_original_template_properties(lecture, file, template))
    for_algorithm = load_declared_properties(declaration.properties)
    return {**GENERAL_PROPERTIES, **for_lecture, **for_algorithm, **for_template}


def _original_template_properties(
    lecture: int | None, file: ExerciseFileSource, template: str
) -> DeclaredProperties:
    """Return the properties that replace a lecture's own for a file from the original course.

    `template` is the kind of template that the file is based on, or empty for `choose_template`.
    For any other kind than `ORIGINAL`, there are no replacements.
    """
    if lecture is None:
        return ()
    properties = earlier_templates(lecture).properties
    if not properties:
        return ()
    if file is not None and not template:
        from emulators.execution.course.templates.choice import choose_template

        path = file() if callable(file) else file
        template = choose_template(lecture, path)
    return properties if template == ORIGINAL else ()


def load_declared_properties(properties: DeclaredProperties) -> dict[str, PropertyFactory]:
    """Return the declared properties by name. Raises `UsageError` for a mistake in them."""
    try:
        declared = properties() if callable(properties) else properties
        return factories_by_name(*declared)
    except UsageError:
        raise
    except Exception as error:
        from emulators.execution.course.course_errors import describe_course_error

        fallback = f"your declaration: its properties cannot be used: {error}"
        raise UsageError(describe_course_error(error) or fallback) from None


# -- the option --check


def choose_properties(
    wanted: Iterable[str],
    lecture: int,
    algorithm: str,
    file: ExerciseFileSource = None,
    template: str = "",
) -> list[ChosenProperty]:
    """Resolve ``--check`` arguments, such as ``mutual_exclusion,message_budget=18`` or ``all``.

    Raises `UsageError` for an unknown name, with a suggestion.
    """
    names: list[str] = []
    for argument in wanted:
        for name in map(str.strip, argument.split(",")):
            names += _require_promises(lecture, algorithm, file) if name == "all" else [name]
    if not names:
        return []  # A plain run does not need to load any properties.
    available = available_properties(lecture, algorithm, file, template)
    describe_unknown = partial(_describe_unknown_property, available=available)
    return [choose_property(name, available, describe_unknown) for name in dict.fromkeys(names)]


def _require_promises(lecture: int, algorithm: str, file: ExerciseFileSource) -> tuple[str, ...]:
    """Return the properties that ``--check all`` selects. Raises `UsageError` if there are none."""
    names = promised(lecture, algorithm, file)
    if names:
        return names
    if lecture == NO_LECTURE:
        problem = f"no lecture names properties for {algorithm}"
        command = "--check list"
    else:
        problem = f"lecture {lecture} names no properties for {algorithm}"
        command = f"--check list --lecture {lecture}"
    raise UsageError(f"--check all: {problem}; {command} shows the ones that you can check")


def _describe_unknown_property(name: str, available: dict[str, PropertyFactory]) -> str:
    """Return an error message that names the lectures with this property, or a similar name."""
    lectures = [
        str(number) for number, properties in _properties_by_lecture() if name in properties
    ]
    if lectures:
        problem = f"{name} is a property of lecture {', '.join(lectures)}"
    else:
        problem = f"there is no property {name!r}{format_suggestion(name, available)}"
    return f"--check: {problem}; choose from {', '.join(available)}"


def _properties_by_lecture() -> Iterator[tuple[int, dict[str, PropertyFactory]]]:
    for lecture in current_course().valid_lectures():
        with contextlib.suppress(UsageError):  # It is reported when that lecture is used.
            if properties := load_declared_properties(lecture.properties):
                yield lecture.number, properties


def print_properties(
    lecture: int | None, algorithm: str | None, file: ExerciseFileSource = None, full: bool = False
) -> None:
    """Print the properties of one lecture, or of all lectures if `lecture` is None."""
    if lecture is None:
        _print_all_properties(full)
        return
    current_course().lecture(lecture)  # This raises `UsageError` for an unknown lecture.
    promises = promised(lecture, algorithm, file) if algorithm else ()
    _print_property_table(available_properties(lecture, algorithm or "", file), full, promises)
    if promises:
        print(f"* what {algorithm} promises: --check all")


def _print_all_properties(full: bool) -> None:
    from emulators.execution.properties.linearizability.sequential_objects import SPECIFICATIONS

    print("For any program:")
    _print_property_table(GENERAL_PROPERTIES, full)
    print(f"  {'FILE.py:NAME':{_NAME_WIDTH}} Your own property, from a file.")
    objects = ", ".join(SPECIFICATIONS)
    print(f"  {'linearizable=OBJECT':{_NAME_WIDTH}} For a {objects}, or FILE.py:NAME.")
    for lecture, properties in _properties_by_lecture():
        print(f"For lecture {lecture}:")
        _print_property_table(properties, full)


def _print_property_table(
    properties: dict[str, PropertyFactory], full: bool, starred: tuple[str, ...] = ()
) -> None:
    """Print a line with the name and the description of each property.

    The names in `starred` are marked with a star. A property that accepts a number is shown as
    ``name=N``.
    """
    for name, factory in properties.items():
        marker = "*" if name in starred else " "
        usage = f"{name}=N" if factory.numbered else name
        print(f"{marker} {usage:{_NAME_WIDTH}} {factory.kind.sentence}")
        _, _, details = cleandoc(factory.kind.__doc__ or "").partition("\n\n")
        if full and details:
            print(indent(details, "      "))
