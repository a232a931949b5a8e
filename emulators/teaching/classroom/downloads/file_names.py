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
_UNSAFE_IN_NAME = re.compile(r"[\x00-\x1f/]|^\.")
_MAX_NAME_BYTES = 200
"""Most file systems allow 255, and we add suffixes."""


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


def claim_name(wanted_name: str, used_names: set[str]) -> str:
    """Return a student's name in a form that is safe for a file, and unique even if case is lost.

    `used_names` has the names that are taken, casefolded. The result is added to it.
    """
    safe_name = _UNSAFE_IN_NAME.sub("_", wanted_name)
    base_name = safe_name.encode()[:_MAX_NAME_BYTES].decode(errors="ignore")
    name = base_name
    number = 1
    while name.casefold() in used_names:
        number += 1
        name = f"{base_name} ({number})"
    used_names.add(name.casefold())
    return name


def make_portable(name: str) -> str:
    """Return a file name unchanged if Windows allows it, and otherwise a unique substitute."""
    if not _FORBIDDEN_ON_WINDOWS.search(name) and not _RESERVED_ON_WINDOWS.fullmatch(name):
        return name
    stem, dot, suffix = _FORBIDDEN_ON_WINDOWS.sub("_", name).partition(".")
    # The hash ignores ".py", so that a module and its file get matching names.
    digest = hashlib.sha256(name.removesuffix(".py").encode(errors="replace")).hexdigest()
    return f"{stem}_{digest[:_HASH_LENGTH]}{dot}{suffix}"
