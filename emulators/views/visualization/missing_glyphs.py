"""The warning that an exported picture shows boxes, because no font has some of its characters."""

from __future__ import annotations

from collections.abc import Sequence

_MAX_LISTED_CHARACTERS = 8


def format_glyph_warning(file_name: str, characters: Sequence[str], advice: str) -> str:
    """Return a warning that lists the `characters` that no font has, or "" if there are none."""
    if not characters:
        return ""
    listing = ", ".join(
        f"{character} (U+{ord(character):04X})" for character in characters[:_MAX_LISTED_CHARACTERS]
    )
    if len(characters) > _MAX_LISTED_CHARACTERS:
        listing += f" and {len(characters) - _MAX_LISTED_CHARACTERS} more"
    return f"{file_name} shows boxes for characters that no available font has: {listing}; {advice}"
