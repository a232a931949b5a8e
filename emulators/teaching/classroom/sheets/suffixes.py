"""Checks that the suffix of a file to be written fits the format that it will have."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from emulators.support.base.errors import UsageError
from emulators.support.bootstrap.file_locations import format_command_line


def has_allowed_suffix(path: Path, suffixes: Sequence[str]) -> bool:
    """Return whether a path has one of the suffixes, or none that names a format (``week.1``)."""
    names_format = path.suffix.removeprefix(".").isalpha()
    return not names_format or path.suffix.lower() in suffixes


def check_suffix(path: Path, suffixes: Sequence[str], option: str, reason: str) -> None:
    """Raise `UsageError` if the suffix of a path stands for a format other than the allowed ones.

    The message gives the `reason`, and suggests passing `option` a path with the first suffix.
    """
    if not has_allowed_suffix(path, suffixes):
        advice = format_command_line([option, path.with_suffix(suffixes[0])])
        raise UsageError(f"{path} cannot be written, since {reason}: try {advice}")
