"""Picks the hint that is shown with an exception.

A hint that the exception carries comes first, then one about the environment, such as a missing
package, and last one that is derived from the student's code.
"""

from __future__ import annotations

import os
import re
from pathlib import Path

from emulators.support.base.errors import explain_missing_package, find_file_shadowing_stdlib
from emulators.support.bootstrap.file_locations import IN_BROWSER, PROJECT_DIR


def hint_for_error(error: BaseException) -> str:
    """Return a hint on what to try after an exception, or an empty string."""
    try:
        attached_hint = str(getattr(error, "hint", ""))
        if hint := attached_hint or _hint_from_environment(error):
            return hint
        # Imported here, so that only a failing run pays for it.
        from emulators.engine.simulation.hints.exceptions import hint_from_code

        return hint_from_code(error)
    except Exception:  # a value of the student's may raise anything; the report must not be lost
        return ""


def _hint_from_environment(error: BaseException) -> str:
    """Return a hint for an error that is caused by files, packages or the browser, or ""."""
    if shadowing_file := find_file_shadowing_stdlib(error):
        return f"rename {shadowing_file}: Python has a module with the same name"
    if missing_package := explain_missing_package(error):
        return missing_package.advice
    if IN_BROWSER and (hint := _hint_for_browser_limit(error)):
        return hint
    if isinstance(error, FileNotFoundError):
        path = error.filename
        is_relative = isinstance(path, str) and not os.path.isabs(path)
        if is_relative and Path(PROJECT_DIR, path).exists():
            return f"start the run in the project folder, where {path} is"
    return ""


def _hint_for_browser_limit(error: BaseException) -> str:
    """Return a hint for a limit that is lower in a browser than elsewhere, or ""."""
    if isinstance(error, MemoryError):
        return "store less data: in the browser a program has about 1 GB of memory"
    # Python says "too large to convert to C long", or "cannot fit into an index-sized integer".
    if isinstance(error, OverflowError) and re.search(r"\bC \w|index-sized", str(error)):
        return "stay below 2**31 here: Python in the browser uses 32 bits for lengths and indices"
    return ""
