"""The warning for an exported picture that shows boxes in place of some characters."""

from __future__ import annotations

from collections.abc import Sequence

_MAX_LISTED = 8


def format_glyph_warning(file_name: str, characters: Sequence[str], advice: str) -> str:
    """Return a warning that names the characters without a font, or "" if there are none."""
    if not characters:
        return ""
    listed = ", ".join(
        f"{character} (U+{ord(character):04X})" for character in characters[:_MAX_LISTED]
    )
    if len(characters) > _MAX_LISTED:
        listed += f" and {len(characters) - _MAX_LISTED} more"
    return f"{file_name} shows boxes for characters that no available font has: {listed}; {advice}"
