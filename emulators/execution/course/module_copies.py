"""Copies of provided modules, which let students of an installed framework read that code.

A lecture's text links to its modules in ``lectures``, which is then hidden inside the package. The
copies lie beside the text instead, because a folder ``lectures`` would be taken for the real code.
"""

from __future__ import annotations

import re

from emulators.support.bootstrap.course_folders import LECTURES_FOLDER

_COPIES = "provided"
COPIES_FOLDER = f"docs/lectures/{_COPIES}"
_LINK_TO_MODULE = re.compile(rf"\]\(\.\./\.\./{LECTURES_FOLDER}/(\w+/\w+\.py)\)".encode())
_IMPORT_FROM_MODULE = re.compile(rf"^from {LECTURES_FOLDER}\.(\w+)\.(\w+) ".encode(), re.MULTILINE)
_LINK_TO_COPY = re.compile(rf"\]\({_COPIES}/(\w+/\w+\.py)\)".encode())


def modules_to_copy(text: bytes, template: bytes) -> list[str]:
    """Return the modules that a lecture's text links to, or that its template imports from.

    The paths are relative to ``lectures``.
    """
    linked = _LINK_TO_MODULE.findall(text)
    imported = [b"%s/%s.py" % names for names in _IMPORT_FROM_MODULE.findall(template)]
    return [path.decode() for path in linked + imported]


def with_links_to_copies(text: bytes) -> bytes:
    """Return a lecture's text with its links to provided modules redirected to their copies."""
    return _LINK_TO_MODULE.sub(rf"]({_COPIES}/\1)".encode(), text)


def with_links_to_modules(text: bytes) -> bytes:
    """Undo `with_links_to_copies`, for a handout, which contains the modules themselves."""
    return _LINK_TO_COPY.sub(rf"](../../{LECTURES_FOLDER}/\1)".encode(), text)
