"""Earlier templates of a lecture, as `EARLIER` in a file original.py beside its declaration."""

from __future__ import annotations

import os
from collections.abc import Mapping
from importlib import import_module
from types import MappingProxyType
from typing import TYPE_CHECKING, NamedTuple

from emulators.course.catalog import current_course

if TYPE_CHECKING:
    from emulators.course.declaration import DeclaredProperties

CURRENT_TEMPLATE, ORIGINAL = TEMPLATE_KINDS = ("ours", "original")
"""What a file may rest on: the template of this course, or that of the original course."""
_NOTHING: Mapping[str, str] = MappingProxyType({})


class EarlierTemplates(NamedTuple):
    """How to grade files that are based on an earlier template of the lecture.

    Assign it to `EARLIER` in a file named `original.py` next to the declaration. In the first three
    fields, each key is `Class` or `Class.method`, and each value lists fingerprints of that code,
    separated by spaces.
    """

    left_open: Mapping[str, str] = _NOTHING
    """The parts that were left for students to write, without a call to `todo`."""
    given: Mapping[str, str] = _NOTHING
    """The classes that were provided in full."""
    mistaken: Mapping[str, str] = _NOTHING
    """The provided methods that contained a mistake. The mistake is not held against
    the student.
    """
    not_asked: Mapping[str, str] = _NOTHING
    """The cases that the original course does not require, by name, each with the reason. A file
    that is based on the original template earns the points for these cases (except bonus points)
    once the cases that they need have passed.
    """
    sentences: Mapping[str, str] = _NOTHING
    """The cases that require less of a file based on the original template, by name, each with the
    sentence to show instead.
    """
    properties: DeclaredProperties = ()
    """Properties that replace the lecture's properties of the same name when a file is based on the
    original template.
    """
    editable: tuple[str, ...] = ()
    """The classes of the lecture's `harness` that the original course's tasks let students
    change.
    """


def earlier_templates(number: int) -> EarlierTemplates:
    """Return what is known about the earlier templates of a lecture of the course."""
    course = current_course()
    folder = course.declaration_path(number) if number in course else None
    if folder is None or not os.path.isfile(os.path.join(folder, "original.py")):
        return EarlierTemplates()
    course.lecture(number)  # the package of that file
    known: EarlierTemplates = import_module(f"{course.package_name(number)}.original").EARLIER
    return known
