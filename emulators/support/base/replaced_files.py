"""Lets another file's content be read under a file's name, which reports and tracebacks keep."""

from __future__ import annotations

import os

REPLACEMENTS: dict[str, str] = {}
"""For the real path of each replaced file, the path of the file to read instead."""


def find_replacement(path: os.PathLike[str] | str) -> str | None:
    """Return the path of the file that has to be read in place of this one, if there is one."""
    return REPLACEMENTS.get(os.path.realpath(path)) if REPLACEMENTS else None
