"""Earlier templates of a lecture, as `EARLIER` in a file original.py beside its declaration."""

from __future__ import annotations

import os
from collections.abc import Mapping
from importlib import import_module
from types import MappingProxyType
from typing import TYPE_CHECKING, NamedTuple

from emulators.course.catalog import current_course

if TYPE_CHECKING:
    from emulators.course.declaration import Properties

OURS, ORIGINAL = TEMPLATES = ("ours", "original")
"""What a file may rest on: the template of this course, or that of the original course."""
_NOTHING: Mapping[str, str] = MappingProxyType({})


class EarlierTemplates(NamedTuple):
    """What is special about files on earlier templates of a lecture.

    In the first three, keys are ``Class`` or ``Class.method``, and values are fingerprints with
    blanks between them.
    """

    left_open: Mapping[str, str] = _NOTHING
    """What was left for students to write, without a call of `todo`."""
    given: Mapping[str, str] = _NOTHING
    """Classes that were complete."""
    mistaken: Mapping[str, str] = _NOTHING
    """Methods that were given with a mistake, of which no student is guilty."""
    not_asked: Mapping[str, str] = _NOTHING
    """By the name of a case that the original course does not ask for: why not. A file on its
    template gets the points, unless they are a bonus, once the cases pass that this one needs."""
    sentences: Mapping[str, str] = _NOTHING
    """By the name of a case that demands less of such a file: the sentence that says what."""
    properties: Properties = ()
    """Properties that take the place of those with the same name, for such a file."""


def earlier_templates(number: int) -> EarlierTemplates:
    """Return what is known about the earlier templates of a lecture of the course."""
    course = current_course()
    folder = course.declaration(number) if number in course else None
    if folder is None or not os.path.isfile(os.path.join(folder, "original.py")):
        return EarlierTemplates()
    course.lecture(number)  # the package of that file
    known: EarlierTemplates = import_module(f"{course.package(number)}.original").EARLIER
    return known
