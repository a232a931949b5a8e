"""Recognizes the files that a desktop leaves in the folders that a person opens or copies.

They appear and change by themselves, so they must not affect a result or be handed out. On a USB
stick or a network drive, macOS puts a binary ``._NAME`` beside a file, which matches ``*.py`` too.
"""

from __future__ import annotations

from pathlib import Path

_NAMES = frozenset(
    {".ds_store", ".localized", "__macosx", "icon\r"}  # macOS
    | {"thumbs.db", "ehthumbs.db", "desktop.ini"}  # Windows
    | {".directory"}  # KDE
)
_PREFIXES = ("._", "~$", ".~lock.")
"""The metadata of macOS, and the lock files of Microsoft Office and LibreOffice."""


def is_clutter(name: str) -> bool:
    """Return whether a desktop, rather than its user, has made a file or folder of this name."""
    return name.lower() in _NAMES or name.startswith(_PREFIXES)


def find_paths(folder: Path, pattern: str) -> list[Path]:
    """Return the sorted paths that match a pattern for `Path.glob`, without clutter."""
    return sorted(
        path
        for path in folder.glob(pattern)
        if not any(map(is_clutter, path.relative_to(folder).parts))
    )
