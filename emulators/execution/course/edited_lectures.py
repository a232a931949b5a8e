"""Sets aside a student's edits in the folder `lectures` of a handout, for as long as it is graded.

The instructor grades with the originals, so the student's own `grade` has to use them too. They
come from the handout's manifest, and the student's files stay as they are. The framework is already
running, so an edit in its classes cannot be set aside, and has to be undone.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from pathlib import Path

from emulators.engine.inspection.source import forget_source_lines, replace_source_lines
from emulators.execution.course.catalog import current_course, forget_lectures
from emulators.execution.course.manifest import LECTURE_CODE, MANIFEST_NAME, content_digest
from emulators.execution.course.templates.unedited import read_manifest, write_temporary_copy
from emulators.support.base.phrases import listed
from emulators.support.base.replaced_files import REPLACEMENTS
from emulators.support.base.source_locations import display_path
from emulators.support.base.usage_error import UsageError

_MODULE_FOR_STUDENTS = re.compile(r"emulators/(api/.*|\w+)\.py")
"""The files of the framework that programs import, such as Device.py."""


@contextmanager
def using_original_lectures() -> Iterator[None]:
    """Within this context, each edited file in `lectures` is read as it was handed out."""
    originals = {} if REPLACEMENTS else dict(_find_originals())  # Contexts may be nested.
    if not originals:
        yield
        return
    replace_lecture_files(originals)
    try:
        yield
    finally:
        replace_lecture_files({})


def replace_lecture_files(replacements: Mapping[str, str]) -> None:
    """Make these the `REPLACEMENTS`, and unload the code that was read under the previous ones."""
    if replacements == REPLACEMENTS:
        return
    for file in REPLACEMENTS:
        forget_source_lines(file)
    REPLACEMENTS.clear()
    REPLACEMENTS.update(replacements)
    for file, original in replacements.items():
        replace_source_lines(file, original)
    forget_lectures()


def refuse_edited_lectures() -> None:
    """Raise `UsageError` if a file is edited. A sandbox would read it as it is."""
    if originals := dict(_find_originals()):
        raise _build_edit_error(min(originals))


def describe_edited_lectures() -> str | None:
    """Return a note that names the files whose edits are set aside, if there are any."""
    if not REPLACEMENTS:
        return None
    names = listed(display_path(file) for file in REPLACEMENTS)
    return f"your edits in {names} were ignored, because your instructor grades without them"


def _find_originals() -> Iterator[tuple[str, str]]:
    """Yield each edited file with a copy of its original. Raises `UsageError` if there is none."""
    for root in current_course().roots:
        for name, entry in read_manifest(Path(root, MANIFEST_NAME)).items():
            if not LECTURE_CODE.fullmatch(name) and not _MODULE_FOR_STUDENTS.fullmatch(name):
                continue
            file = Path(root, name)
            with suppress(FileNotFoundError):  # Its import will say so.
                if content_digest(file.read_bytes()) == entry.digest:
                    continue
                if entry.text is None:
                    raise _build_edit_error(str(file))
                yield os.path.realpath(file), str(write_temporary_copy(file.name, entry.text))


def _build_edit_error(file: str) -> UsageError:
    return UsageError(
        f"{display_path(file)} is edited, but only the original counts for a grade: copy it from "
        "the handout"
    )
