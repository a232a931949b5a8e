"""The hint for an exception: its own, one about files and packages, or one from the code."""

from __future__ import annotations

import os
import re
from pathlib import Path

from emulators.base.errors import explain_missing_package, find_file_shadowing_stdlib
from emulators.bootstrap.file_locations import IN_BROWSER, PROJECT_DIR


def hint_for_error(error: BaseException) -> str:
    """Return a hint what to try after an exception, or an empty text."""
    try:
        return str(getattr(error, "hint", "")) or _of_surroundings(error) or _of_code(error)
    except Exception:  # a value of the student's may raise anything; the report must not be lost
        return ""


def _of_code(error: BaseException) -> str:
    from emulators.simulation.hints.exceptions import hint_from_code  # only a failure pays for it

    return hint_from_code(error)


def _of_surroundings(error: BaseException) -> str:
    """Return a hint for a file or a package that is missing or in the way."""
    if hidden := find_file_shadowing_stdlib(error):
        return f"rename {hidden}: Python has a module with the same name"
    if package := explain_missing_package(error):
        return package.partition("try: ")[2]
    if IN_BROWSER and (limit := _of_browser(error)):
        return limit
    name = error.filename if isinstance(error, FileNotFoundError) else None
    if isinstance(name, str) and not os.path.isabs(name) and Path(PROJECT_DIR, name).exists():
        return f"start the run in the project folder, where {name} is"
    return ""


def _of_browser(error: BaseException) -> str:
    """Return a hint for a limit that is lower in a browser than elsewhere."""
    if isinstance(error, MemoryError):
        return "store less data: in the browser a program has about 1 GB of memory"
    if isinstance(error, OverflowError) and re.search(r"\bC \w|index-sized", str(error)):
        return "stay below 2**31 here: Python in the browser uses 32 bits for lengths and indices"
    return ""
