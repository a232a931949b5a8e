"""Option ``--course``, which is read before all others: a course can bring commands of its own."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext

from emulators.base.usage_error import UsageError
from emulators.bootstrap.file_locations import COURSE_VARIABLE
from emulators.course.catalog import using_course


@contextmanager
def select_course(arguments: list[str]) -> Iterator[list[str]]:
    """Context manager: work with the course that a command line names; yield its other words."""
    folder, others = _without_course(arguments)
    with using_course(folder, may_be_new=others[:1] == ["new"]) if folder else nullcontext():
        yield others


def _without_course(given: list[str]) -> tuple[str | None, list[str]]:
    """Return the folder of ``--course``, or of the variable for it, and the other arguments."""
    folder, others, words = os.environ.get(COURSE_VARIABLE) or None, [], iter(given)
    for word in words:
        name, equals, value = word.partition("=")
        if name != "--course":
            others.append(word)
        elif not (folder := value if equals else next(words, "")):
            raise UsageError("--course needs the folder of a course, as in --course my-course")
    return folder and os.path.expanduser(folder), others
