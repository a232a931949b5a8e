"""What a lecture records about its earlier templates, so that files based on them can be graded."""

from __future__ import annotations

import re
from collections.abc import Mapping
from contextlib import suppress
from importlib import import_module
from types import MappingProxyType
from typing import TYPE_CHECKING, NamedTuple

from emulators.engine.inspection.class_source import classes_in
from emulators.execution.course.catalog import current_course
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.course_folders import template_lecture_number

if TYPE_CHECKING:
    from pathlib import Path

    from emulators.execution.course.declaration import DeclaredProperties

CURRENT_TEMPLATE, ORIGINAL = TEMPLATE_KINDS = ("ours", "original")
"""The templates that a file can be based on: this course's, or the original course's."""
_QUOTED_NAME = re.compile(rb"""["'](\w+)""")
_EMPTY: Mapping[str, str] = MappingProxyType({})


class EarlierTemplates(NamedTuple):
    """How to grade files that are based on an earlier template of the lecture.

    Assign it to `EARLIER` in a file named `original.py` next to the declaration. In the first three
    fields, each key is `Class` or `Class.method`, and each value lists fingerprints of that code,
    separated by spaces.
    """

    left_open: Mapping[str, str] = _EMPTY
    """The parts that were left for students to write, without a call to `todo`."""
    given: Mapping[str, str] = _EMPTY
    """The classes that were provided in full."""
    mistaken: Mapping[str, str] = _EMPTY
    """The provided methods that contained a mistake. The mistake is not held against
    the student.
    """
    not_asked: Mapping[str, str] = _EMPTY
    """The cases that the original course does not require, by name, each with the reason. Their
    outcome is *not asked* for a file that is based on the original template, once the cases that
    they need have passed.
    """
    sentences: Mapping[str, str] = _EMPTY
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
    """Return the `EARLIER` value from a lecture's original.py, or else an empty one."""
    course = current_course()
    if _find_original_file(number) is None:
        return EarlierTemplates()
    course.lecture(number)  # This imports the package that contains original.py.
    module = import_module(f"{course.package_name(number)}.original")
    earlier: EarlierTemplates = module.EARLIER
    return earlier


def earlier_templates_for_file(file: Path) -> EarlierTemplates:
    """Return the earlier templates of the lecture that a file is named after.

    A file with another name has none if it is in the course's exercises folder. Anywhere else it
    could belong to any lecture, so it gets the merged fingerprints of all that name a class of it.
    """
    course = current_course()
    number = template_lecture_number(file.name)
    if number is not None:
        return earlier_templates(number)
    if file.parent == course.exercises_folder:
        return EarlierTemplates()
    per_lecture = _load_templates_naming_classes_of(file)
    left_open: dict[str, str] = {}
    provided: dict[str, str] = {}
    mistaken: dict[str, str] = {}
    for earlier in reversed(per_lecture):  # The lowest lecture number wins a conflict.
        left_open.update(earlier.left_open)
        provided.update(earlier.given)
        mistaken.update(earlier.mistaken)
    return EarlierTemplates(left_open=left_open, given=provided, mistaken=mistaken)


def _load_templates_naming_classes_of(file: Path) -> list[EarlierTemplates]:
    """Return the earlier templates that may have a key for a class of the file, in order.

    Importing a lecture is slow, so its original.py is first searched for the names.
    """
    try:
        class_names = {name.encode() for name in classes_in(file)}
    except OSError, SyntaxError, ValueError:
        return []
    templates = []
    for number in current_course():
        with suppress(UsageError):  # A mistake in a lecture is reported when that lecture is used.
            original = _find_original_file(number)
            if original and class_names.intersection(_QUOTED_NAME.findall(original.read_bytes())):
                templates.append(earlier_templates(number))
    return templates


def _find_original_file(number: int) -> Path | None:
    course = current_course()
    folder = course.declaration_path(number) if number in course else None
    if folder is None or not (folder / "original.py").is_file():
        return None
    return folder / "original.py"
