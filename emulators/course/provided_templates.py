"""Templates as they were given, also where a student has worked in the template's own file."""

from __future__ import annotations

import atexit
from collections.abc import Sequence
from contextlib import ExitStack, suppress
from functools import cache, lru_cache
from pathlib import Path

from emulators.base.usage_error import UsageError
from emulators.bootstrap.course_folders import LECTURES_FOLDER
from emulators.course.catalog import current_course
from emulators.course.manifest import MANIFEST_NAME, Manifest, decode_manifest, normalize_text

TEMPLATE_MANIFEST = f"{LECTURES_FOLDER}/given_templates.json"
"""Does for a checkout of the project what the record of given files does for a handout."""


def provided_template_text(name: str, file: Path | str, homes: Sequence[str]) -> bytes | None:
    """Return a template that `file` may have overwritten, or None if it is not known."""
    if (text := _recorded(Path(homes[0], MANIFEST_NAME), name)) is not None:
        return text
    for home in homes:
        if (text := _recorded(Path(home, TEMPLATE_MANIFEST), name)) is not None:
            return text
        with suppress(OSError, ValueError):
            template = Path(home, "exercises", name)
            if not template.samefile(file):
                return template.read_bytes()
    return None


def provided_template_path(lecture: int, file: Path) -> Path:
    """Return the path of a lecture's template, or of a copy if `file` has overwritten it."""
    course = current_course()
    template = course.template_path(lecture)
    with suppress(OSError):
        if template.samefile(file):
            text = provided_template_text(template.name, file, course.roots_of(lecture))
            if text is not None and normalize_text(text) != normalize_text(file.read_bytes()):
                return _copy(template.name, text)
    return template


def _recorded(record: Path, name: str) -> bytes | None:
    try:
        kept = _decoded(record.read_bytes()).files.get(f"exercises/{name}")
    except (OSError, ValueError, UsageError):
        return None
    return None if kept is None else kept.text


@lru_cache(maxsize=4)
def _decoded(content: bytes) -> Manifest:
    return decode_manifest(content, MANIFEST_NAME, remedy="")


@cache
def _copy(name: str, text: bytes) -> Path:
    """Write a template into a folder that lasts as long as this process."""
    from emulators.base.files import temporary_folder

    folders = ExitStack()
    atexit.register(folders.close)
    copy = folders.enter_context(temporary_folder("template-")) / name
    copy.write_bytes(text)
    return copy
