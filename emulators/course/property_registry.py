"""Properties that can be asked of an algorithm of a lecture, and those that it promises.

The `file` of these functions has the algorithm's class; without it, the lecture's template does.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from typing import TYPE_CHECKING

from emulators.base.file_cache import cached_while_files_unchanged
from emulators.base.usage_error import UsageError, closest_match
from emulators.course.catalog import current_course
from emulators.course.declaration import NO_LECTURE, Algorithm, Lecture
from emulators.course.earlier_templates import ORIGINAL, earlier_templates
from emulators.properties.factories import (
    GENERAL_PROPERTIES,
    ChosenProperty,
    PropertyFactory,
    choose_property,
    factories_by_name,
)

if TYPE_CHECKING:
    from pathlib import Path

    from emulators.course.declaration import DeclaredProperties

    ExerciseFileSource = Path | Callable[[], Path] | None
    """An exercise file, or a function that finds it: most classes are known by their names."""


def _lecture(number: int | None) -> Lecture:
    return current_course().get(NO_LECTURE if number is None else number, Lecture())


@cached_while_files_unchanged
def algorithm_declaration(
    lecture: int | None, algorithm: str, file: ExerciseFileSource = None
) -> Algorithm:
    """Return what a lecture declares for a class, by its name or by those of its base classes."""
    known = _lecture(lecture)
    if not known.algorithms or not algorithm or algorithm in known.algorithms:
        return known.algorithm([algorithm])
    from emulators.inspection.lineage import lineage_names

    path = file() if callable(file) else file or current_course().template_path(known.number)
    return known.algorithm(lineage_names(path, algorithm))


def promised(lecture: int, algorithm: str, file: ExerciseFileSource = None) -> tuple[str, ...]:
    """Return the names of the properties that an algorithm must satisfy."""
    return algorithm_declaration(lecture, algorithm, file).promises or ()


def load_declared_properties(properties: DeclaredProperties) -> dict[str, PropertyFactory]:
    """Return the declared properties by name. Raises `UsageError` for a mistake in them."""
    try:
        return factories_by_name(*(properties() if callable(properties) else properties))
    except UsageError:
        raise
    except Exception as error:
        from emulators.course.course_errors import describe_course_error

        words = f"your declaration: its properties cannot be used: {error}"
        raise UsageError(describe_course_error(error) or words) from None


@cached_while_files_unchanged
def available_properties(
    lecture: int | None, algorithm: str = "", file: ExerciseFileSource = None, template: str = ""
) -> dict[str, PropertyFactory]:
    """Return all properties that can be checked for an algorithm of a lecture.

    `template` says what the file rests on; by default the file is looked at.
    """
    special = algorithm_declaration(lecture, algorithm, file).properties
    here = load_declared_properties(_lecture(lecture).properties)
    earlier = load_declared_properties(_of_original(lecture, file, template))
    return {**GENERAL_PROPERTIES, **here, **load_declared_properties(special), **earlier}


def _of_original(
    lecture: int | None, file: ExerciseFileSource, template: str
) -> DeclaredProperties:
    """Return the properties that are different for a file, if it is on the original template."""
    if lecture is None or not (properties := earlier_templates(lecture).properties):
        return ()
    if file is not None and not template:
        from emulators.course.template_detection import detect_template

        template = detect_template(lecture, file() if callable(file) else file)
    return properties if template == ORIGINAL else ()


def choose_properties(
    wanted: Iterable[str],
    lecture: int,
    algorithm: str,
    file: ExerciseFileSource = None,
    template: str = "",
) -> list[ChosenProperty]:
    """Parse names of properties, such as ``mutual_exclusion,message_budget=18`` or ``all``.

    Raises `UsageError` for a name that does not exist, with what was probably meant.
    """
    names = dict.fromkeys(_names(wanted, lecture, algorithm, file))
    known = available_properties(lecture, algorithm, file, template) if names else {}
    return [choose_property(name, known, partial(_unknown, known=known)) for name in names]


def _names(
    wanted: Iterable[str], lecture: int, algorithm: str, file: ExerciseFileSource
) -> Iterator[str]:
    for text in wanted:
        for name in map(str.strip, text.split(",")):
            if name == "all":
                yield from _all(lecture, algorithm, file)
            else:
                yield name


def _all(lecture: int, algorithm: str, file: ExerciseFileSource) -> tuple[str, ...]:
    names = promised(lecture, algorithm, file)
    if not names:
        who, option = f"lecture {lecture} names no", f" --lecture {lecture}"
        if lecture == NO_LECTURE:
            who, option = "no lecture names", ""
        raise UsageError(
            f"--check all: {who} properties for {algorithm}; --check list{option} shows the ones "
            "that you can check"
        )
    return names


def _of_lectures() -> Iterator[tuple[int, dict[str, PropertyFactory]]]:
    for lecture in current_course().valid_lectures():
        with contextlib.suppress(UsageError):  # said to whoever uses that lecture
            if own := load_declared_properties(lecture.properties):
                yield lecture.number, own


def _unknown(name: str, known: dict[str, PropertyFactory]) -> str:
    elsewhere = [lecture for lecture, own in _of_lectures() if name in own]
    hint = closest_match(name, known)
    text = f"--check: there is no property {name!r}"
    if elsewhere:
        text = f"--check: {name} is a property of lecture {', '.join(map(str, elsewhere))}"
    elif hint:
        text += f"; did you mean {hint}?"
    return f"{text}; choose from {', '.join(known)}"


def print_properties(
    lecture: int | None, algorithm: str | None, file: ExerciseFileSource = None
) -> None:
    """Print the properties of all lectures, or of one."""
    if lecture is None:
        _print_all()
        return
    current_course().lecture(lecture)
    stars = promised(lecture, algorithm, file) if algorithm else ()
    _print(available_properties(lecture, algorithm or "", file), stars)
    if stars:
        print(f"* what {algorithm} promises: --check all")


def _print_all() -> None:
    from emulators.properties.linearizability.sequential_objects import SPECIFICATIONS

    print("For any program:")
    _print(GENERAL_PROPERTIES)
    print(f"  {'FILE.py:NAME':21} Your own property, from a file.")
    print(f"  {'linearizable=OBJECT':21} For a {', '.join(SPECIFICATIONS)}, or FILE.py:NAME.")
    for lecture, own in _of_lectures():
        print(f"For lecture {lecture}:")
        _print(own)


def _print(offers: dict[str, PropertyFactory], stars: tuple[str, ...] = ()) -> None:
    for name, offer in offers.items():
        number = "=N" if offer.numbered else ""
        print(f"{'*' if name in stars else ' '} {name + number:21} {offer.kind.sentence}")
