"""Recovers a template as a student got it: unedited, and in the edition of that time."""

from __future__ import annotations

import atexit
from collections.abc import Sequence
from contextlib import ExitStack, suppress
from functools import cache, lru_cache
from pathlib import Path

from emulators.base.usage_error import UsageError
from emulators.bootstrap.course_folders import LECTURES_FOLDER
from emulators.course.catalog import Course, current_course
from emulators.course.manifest import (
    MANIFEST_NAME,
    Manifest,
    content_digest,
    decode_manifest,
    encode_manifest,
    make_manifest_entry,
    normalize_text,
)
from emulators.course.released_templates import closest_edition, released_editions

TEMPLATE_MANIFEST = f"{LECTURES_FOLDER}/given_templates.json"
"""Stores the templates in a checkout of the project, which lacks the manifest of a handout."""


def provided_template_text(name: str, file: Path | str, homes: Sequence[str]) -> bytes | None:
    """Return the edition of the template `name` on which a student's `file` is based.

    `homes` are the course's root folders. The result is None if the template cannot be recovered.
    """
    current = _current_text(name, file, homes)
    return None if current is None else _edition_of(name, file, current, homes)


def provided_template_path(lecture: int, file: Path) -> Path:
    """Return the path of the edition of a lecture's template on which `file` is based.

    That is a temporary copy if the edition is an earlier one, or if `file` has overwritten it.
    """
    course = current_course()
    template = course.template_path(lecture)
    roots = course.roots_of(lecture)
    with suppress(OSError):
        on_disk = template.read_bytes()
        if template.samefile(file):
            text = provided_template_text(template.name, file, roots)
        else:
            text = _edition_of(template.name, file, on_disk, roots)
        if text is not None and normalize_text(text) != normalize_text(on_disk):
            return _write_temporary_copy(template.name, text)
    return template


def template_editions(course: Course, lecture: int) -> tuple[bytes, ...]:
    """Return all texts that a lecture's template has had, newest first. Raises OSError."""
    template = course.template_path(lecture)
    roots = course.roots_of(lecture)
    current = _current_text(template.name, template, roots) or template.read_bytes()
    return (current, *released_editions(template.name, roots))


def template_edition_paths(course: Course, lecture: int) -> list[Path]:
    """Return the path of a lecture's template, and of temporary copies of its released editions."""
    template = course.template_path(lecture)
    released = released_editions(template.name, course.roots_of(lecture))
    return [template, *(_write_temporary_copy(template.name, text) for text in released)]


def editions_for_updates(name: str, roots: Sequence[str]) -> bytes | None:
    """Return an encoded manifest of all editions of the template `name`, oldest first.

    It lists the released editions, followed by the edition of this version. An update needs the
    last one to tell a new edition from an instructor's change to an old edition. The result is None
    if the template has no released editions.
    """
    editions = list(reversed(released_editions(name, roots)))
    if not editions:
        return None
    for root in roots:
        text = _text_from_manifest(Path(root, TEMPLATE_MANIFEST), name)
        if text is not None and text not in editions:
            editions.append(text)
    entries = {
        f"{position:02}": make_manifest_entry(f"exercises/{name}", text)
        for position, text in enumerate(editions, start=1)
    }
    return encode_manifest(Manifest(entries, version=""))


def _edition_of(name: str, file: Path | str, current: bytes, roots: Sequence[str]) -> bytes:
    """Return the edition of the template `name` that a student's `file` most resembles.

    That is the `current` text, unless a released edition from the course's `roots` is closer. It is
    also the `current` text if the file cannot be read.
    """
    released = released_editions(name, roots)
    if not released:
        return current
    try:
        return closest_edition(name, Path(file).read_bytes(), current, released)
    except (OSError, ValueError):
        return current


def _current_text(name: str, file: Path | str, roots: Sequence[str]) -> bytes | None:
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
            if not template.samefile(file):
                return template.read_bytes()
    return None


def _text_from_manifest(manifest_path: Path, name: str) -> bytes | None:
    """Return the text of an exercise file from a manifest, or None if either is unavailable."""
    try:
        manifest = _decode_cached(manifest_path.read_bytes())
    except (OSError, ValueError, UsageError):
        return None
    entry = manifest.files.get(f"exercises/{name}")
    return None if entry is None else entry.text


@lru_cache(maxsize=4)
def _decode_cached(content: bytes) -> Manifest:
    # The caller discards the error for a damaged manifest, so it needs no remedy.
    return decode_manifest(content, MANIFEST_NAME, remedy="")


@cache
def _write_temporary_copy(name: str, text: bytes) -> Path:
    """Write the text of a template to a temporary file that has its `name`."""
    from emulators.base.files import write_atomically

    copy = folder_for_copies() / content_digest(text) / name
    copy.parent.mkdir(exist_ok=True)
    write_atomically(copy, text)  # Forked workers share the folder, and may be reading the file.
    return copy


@cache
def folder_for_copies() -> Path:
    """Return a temporary folder that is removed when this process exits."""
    from emulators.base.files import temporary_folder

    cleanup = ExitStack()
    atexit.register(cleanup.close)
    return cleanup.enter_context(temporary_folder("template-"))
