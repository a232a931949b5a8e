"""The unedited text of a template.

Students often work in the template's own file, so the text is recovered from a manifest.
"""

from __future__ import annotations

import atexit
from collections.abc import Mapping, Sequence
from contextlib import ExitStack, suppress
from functools import cache, lru_cache
from pathlib import Path

from emulators.execution.course.catalog import Course, current_course
from emulators.execution.course.manifest import (
    MANIFEST_NAME,
    ProvidedFile,
    content_digest,
    decode_manifest,
    normalize_text,
)
from emulators.support.base.file_cache import cached_while_files_unchanged
from emulators.support.base.files import temporary_folder, write_atomically
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.course_folders import LECTURES_FOLDER
from emulators.support.bootstrap.file_locations import SCRIPT_BY_TEMP_FILE

TEMPLATE_MANIFEST = f"{LECTURES_FOLDER}/given_templates.json"
"""Stores the templates in a checkout of the project, which lacks the manifest of a handout."""


@cached_while_files_unchanged
def provided_template_path(lecture: int, file: Path) -> Path:
    """Return the path of a lecture's template, or of a temporary copy if `file` has replaced it."""
    course = current_course()
    template = course.template_path(lecture)
    with suppress(OSError):
        if template.samefile(file):
            text = provided_template_text(template.name, file, course.roots_of(lecture))
            if text is not None and normalize_text(text) != normalize_text(template.read_bytes()):
                return write_temporary_copy(template.name, text)
    return template


def template_text(course: Course, lecture: int) -> bytes:
    """Return the unedited text of a lecture's template. Raises OSError."""
    template = course.template_path(lecture)
    text = provided_template_text(template.name, template, course.roots_of(lecture))
    return text or template.read_bytes()


def provided_template_text(name: str, file: Path | str, roots: Sequence[str]) -> bytes | None:
    """Return the unedited text of today's template `name`, or None if it cannot be recovered.

    The text comes from a manifest or a template file in the course's root folders, `roots`. The
    student's `file` is never used, even if it is in the template's place.
    """
    handout_manifest = Path(roots[0], MANIFEST_NAME)  # The first root is the course's own folder.
    text = _text_from_manifest(handout_manifest, name)
    if text is not None:
        return text
    for root in roots:
        text = _text_from_manifest(Path(root, TEMPLATE_MANIFEST), name)
        if text is not None:
            return text
        with suppress(OSError, ValueError):
            template = Path(root, "exercises", name)
            is_copy = SCRIPT_BY_TEMP_FILE.get(str(file)) == str(template.resolve())
            if not is_copy and not template.samefile(file):
                return template.read_bytes()
    return None


@cached_while_files_unchanged
def _text_from_manifest(manifest_path: Path, name: str) -> bytes | None:
    entry = read_manifest(manifest_path).get(f"exercises/{name}")
    return None if entry is None else entry.text


def read_manifest(path: Path) -> Mapping[str, ProvidedFile]:
    """Return the entries of a manifest. One that is missing or damaged has none."""
    try:
        return _decode_entries(path.read_bytes())
    except OSError, ValueError:
        return {}


@lru_cache(maxsize=8)
def _decode_entries(content: bytes) -> Mapping[str, ProvidedFile]:
    try:
        return decode_manifest(content, MANIFEST_NAME, remedy="").files
    except UsageError:
        return {}


@cache
def write_temporary_copy(name: str, text: bytes) -> Path:
    """Return the path of a file with this name and text, which lasts as long as this process."""
    copy = folder_for_copies() / content_digest(text) / name
    copy.parent.mkdir(exist_ok=True)
    write_atomically(copy, text)  # Forked workers share the folder, and may be reading the file.
    return copy


@cache
def folder_for_copies() -> Path:
    """Return a temporary folder that is removed when this process exits."""
    cleanup = ExitStack()
    atexit.register(cleanup.close)
    return cleanup.enter_context(temporary_folder("template-"))
