"""Earlier templates of a lecture, as `EARLIER` in a file original.py beside its declaration."""

from __future__ import annotations

from collections.abc import Mapping
from importlib import import_module
from types import MappingProxyType
from typing import NamedTuple

from emulators.course.catalog import current_course

_NOTHING: Mapping[str, str] = MappingProxyType({})


class EarlierTemplates(NamedTuple):
    """Fingerprints of code in earlier templates of a lecture, on which students' files may rest.

    In the first three, keys are ``Class`` or ``Class.method``, and values are fingerprints with
    blanks between them.
    """

    left_open: Mapping[str, str] = _NOTHING
    """What was left for students to write, without a call of `todo`."""
    given: Mapping[str, str] = _NOTHING
    """Classes that were complete."""
    mistaken: Mapping[str, str] = _NOTHING
    """Methods that were given with a mistake, of which no student is guilty."""
    synonyms: Mapping[str, str] = _NOTHING
    """For classes that had no published name: by a word of that name, a pattern for what students
    wrote instead."""


def earlier_templates(number: int) -> EarlierTemplates:
    """Return what is known about the earlier templates of a lecture of the course."""
    course = current_course()
    folder = course.declaration(number) if number in course else None
    if folder is None or not (folder / "original.py").is_file():
        return EarlierTemplates()
    course.lecture(number)  # the package of that file
    known: EarlierTemplates = import_module(f"{course.package(number)}.original").EARLIER
    return known
