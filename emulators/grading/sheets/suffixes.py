"""The suffixes of the files that are written. The suffix of a file determines its format."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from emulators.base.errors import UsageError
from emulators.bootstrap.file_locations import format_command_line


def has_ending(path: Path, endings: Sequence[str]) -> bool:
    """Return whether a path has one of some endings, or none, as in ``week.1`` or ``grades``."""
    return path.suffix.lower() in endings or not path.suffix[1:].isalpha()


def check_ending(path: Path, endings: Sequence[str], option: str, reason: str) -> None:
    """Raise `UsageError` for a path whose ending stands for another format. The first is usual."""
    if not has_ending(path, endings):
        advice = format_command_line([option, path.with_suffix(endings[0])])
        raise UsageError(f"{path} cannot be written, since {reason}: try {advice}")
