"""File names: the suffixes that repeated uploads get, and names that every system can write."""

from __future__ import annotations

import hashlib
import re

REPEAT_SUFFIX = r"-[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|-\d+|[ +]?\(\d+\)"
"""What is added to a name that is taken: a UUID or a number by Canvas, or ``(1)`` by a browser."""
_LAST_REPEAT_SUFFIX = re.compile(rf"(?<=.)(?:{REPEAT_SUFFIX})(?=(?:\.[A-Za-z0-9]+)*$)")
_FORBIDDEN_ON_WINDOWS = re.compile(r'[\x00-\x1f/\\:*?"<>|]|[. ]\Z')
_RESERVED_ON_WINDOWS = re.compile(
    r"(?is)(con|prn|aux|nul|conin\$|conout\$|(com|lpt)[0-9¹²³]) *(\..*)?"
)
_MAX_EARLIER_NAMES = 20
_HASH_LENGTH = 6


def list_earlier_names(name: str) -> list[str]:
    """Return a file name, followed by the names that it may have had before repeated uploads.

    For ``a-1 (2).py``, these are ``a-1.py`` and ``a.py``.
    """
    names = [name]
    while len(names) < _MAX_EARLIER_NAMES:
        earlier_name = _LAST_REPEAT_SUFFIX.sub("", names[-1])
        if earlier_name == names[-1]:
            break
        names.append(earlier_name)
    return names


def make_portable(name: str) -> str:
    """Return a file name unchanged if Windows allows it, and otherwise a unique substitute."""
    if not _FORBIDDEN_ON_WINDOWS.search(name) and not _RESERVED_ON_WINDOWS.fullmatch(name):
        return name
    stem, dot, suffix = _FORBIDDEN_ON_WINDOWS.sub("_", name).partition(".")
    # The hash ignores ".py", so that a module and its file get matching names.
    digest = hashlib.sha256(name.removesuffix(".py").encode(errors="replace")).hexdigest()
    return f"{stem}_{digest[:_HASH_LENGTH]}{dot}{suffix}"
