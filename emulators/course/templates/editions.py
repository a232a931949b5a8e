"""The editions of a template: today's unedited text, and the texts of earlier releases.

A file is always compared with the edition that its author started from. Otherwise all code that
has since been rewritten or moved would count as the student's own. Students often work in the
template's own file, so the texts are recovered from manifests.

`lectures/released/templates/NAME.json` is a manifest whose keys name the editions of one template,
and sort from the oldest to the newest.
"""

from __future__ import annotations

import atexit
from collections.abc import Mapping, Sequence
from contextlib import ExitStack, suppress
from functools import cache, lru_cache
from pathlib import Path

from emulators.base.files import temporary_folder, write_atomically
from emulators.base.usage_error import UsageError
from emulators.bootstrap.course_folders import LECTURES_FOLDER
from emulators.course.catalog import Course, current_course
from emulators.course.manifest import (
    MANIFEST_NAME,
    Manifest,
    ProvidedFile,
    content_digest,
    decode_manifest,
    encode_manifest,
    make_manifest_entry,
    normalize_text,
)

TEMPLATE_MANIFEST = f"{LECTURES_FOLDER}/given_templates.json"
"""Stores the templates in a checkout of the project, which lacks the manifest of a handout."""
RELEASED_TEMPLATES_FOLDER = f"{LECTURES_FOLDER}/released/templates"
"""Has a manifest for each exercise file, whose entries sort from the oldest edition to the newest.
tests/contract/make_released_templates.py writes them.
"""


# -- the edition that a file is based on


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


@lru_cache(maxsize=32)  # Every test case and every run asks again.
def closest_edition(name: str, source: bytes, current: bytes, released: tuple[bytes, ...]) -> bytes:
    """Return the text of the template `name` on which a student's `source` is based.

    That is the `current` text, unless the source is closer to one of the `released` texts. A file
    that imports its template is always based on the current one, because that is what it gets.
    """
    student_lines = _distinct_lines(source)
    current_lines = _distinct_lines(current)

    def closeness(edition: bytes) -> tuple[int, bool]:
        lines = _distinct_lines(edition)
        shared_line_count = len(student_lines & lines)
        # This breaks ties. If the current text only adds lines to an edition, and the student's
        # file has none of them, then the file is based on that older edition.
        is_proper_subset_of_current = lines < current_lines
        return shared_line_count, is_proper_subset_of_current

    # In a tie the first one wins: the current text, or else the shortest.
    closest = max([current, *sorted(released, key=len)], key=closeness)
    if closest != current and _imports_template(source, name):
        return current
    return closest


def _distinct_lines(text: bytes) -> set[bytes]:
    """Return the lines of a text without their spaces, which editors and formatters change."""
    return {b"".join(line.split()) for line in text.splitlines()}


def _imports_template(source: bytes, name: str) -> bool:
    """Return whether a source imports the course's exercise file `name`, and not a namesake."""
    # Imported here, because most files are based on the current template and need no parsing.
    from emulators.inspection.imported_files import imported_module_names

    try:
        return f"exercises.{name.removesuffix('.py')}" in imported_module_names(source)
    except SyntaxError:
        return False


# -- where the editions are stored


def template_editions(course: Course, lecture: int) -> tuple[bytes, ...]:
    """Return all texts that a lecture's template has had, newest first. Raises OSError."""
    template = course.template_path(lecture)
    roots = course.roots_of(lecture)
    current = _current_text(template.name, template, roots) or template.read_bytes()
    return (current, *released_editions(template.name, roots))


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
    try:
        entries = _decode_entries(manifest_path.read_bytes())
    except (OSError, ValueError):
        return None
    entry = entries.get(f"exercises/{name}")
    return None if entry is None else entry.text


def released_editions(name: str, roots: Sequence[str]) -> tuple[bytes, ...]:
    """Return the released texts of an exercise file, newest first.

    They come from the first of a course's root folders that has any.
    """
    for root in roots:
        try:
            return decode_editions(Path(root, editions_file_name(name)).read_bytes())
        except (OSError, ValueError):
            continue
    return ()


def editions_file_name(name: str) -> str:
    """Return where a course keeps the released editions of the exercise file `name`."""
    return f"{RELEASED_TEMPLATES_FOLDER}/{name.removesuffix('.py')}.json"


@lru_cache(maxsize=8)
def decode_editions(content: bytes) -> tuple[bytes, ...]:
    """Return the texts in a file of editions, newest first. A damaged file has none."""
    entries = _decode_entries(content)
    texts = (entries[release].text for release in sorted(entries, reverse=True))
    return tuple(text for text in texts if text is not None)


@lru_cache(maxsize=8)
def _decode_entries(content: bytes) -> Mapping[str, ProvidedFile]:
    """Return the entries of a manifest. A damaged one has none."""
    try:
        return decode_manifest(content, MANIFEST_NAME, remedy="").files
    except UsageError:
        return {}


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


# -- copies, for code that needs an edition as a file


def template_edition_paths(course: Course, lecture: int) -> list[Path]:
    """Return the path of a lecture's template, and of temporary copies of its released editions."""
    template = course.template_path(lecture)
    released = released_editions(template.name, course.roots_of(lecture))
    return [template, *(_write_temporary_copy(template.name, text) for text in released)]


@cache
def _write_temporary_copy(name: str, text: bytes) -> Path:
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
