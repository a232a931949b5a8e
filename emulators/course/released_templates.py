"""The templates of earlier releases, on which students' files may still be based.

A file is always compared with the edition of the template that its author started from. Otherwise
all code that has since been rewritten or moved would count as the student's own.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache
from pathlib import Path

from emulators.base.usage_error import UsageError
from emulators.bootstrap.course_folders import LECTURES_FOLDER
from emulators.course.manifest import decode_manifest

RELEASED_TEMPLATES_FOLDER = f"{LECTURES_FOLDER}/released/templates"
"""Has a manifest for each exercise file, whose entries sort from the oldest edition to the newest.
tests/contract/make_released_templates.py writes them.
"""


def editions_file_name(name: str) -> str:
    """Return where a course keeps the released editions of the exercise file `name`."""
    return f"{RELEASED_TEMPLATES_FOLDER}/{name.removesuffix('.py')}.json"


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


@lru_cache(maxsize=8)
def decode_editions(content: bytes) -> tuple[bytes, ...]:
    """Return the texts in a file of editions, newest first. A damaged file has none."""
    try:
        entries = decode_manifest(content, RELEASED_TEMPLATES_FOLDER, remedy="").files
    except UsageError:
        return ()
    texts = (entries[release].text for release in sorted(entries, reverse=True))
    return tuple(text for text in texts if text is not None)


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
