"""Remembers the modules that programs have failed to import, which a class has to know.

Such a module may exist on the student's computer, so the points that it costs are not final.
"""

from __future__ import annotations

_MAX_NAME_LENGTH = 100

missing_module_names = bytearray()
"""The names in UTF-8, separated by spaces.

The sandbox reads it outside of a case, so it must not be able to hold a student's objects.
"""


def remember_missing_module(error: BaseException) -> None:
    """Add the module that an exception says is missing, if any, to `missing_module_names`."""
    if isinstance(error, ModuleNotFoundError) and isinstance(error.name, str):
        # A program can put any text here, and the instructor will read it.
        name = "_".join(error.name[:_MAX_NAME_LENGTH].split()).encode(errors="replace")
        if name not in missing_module_names.split():
            missing_module_names.extend(name + b" ")
