"""Names of files: the endings that repeated uploads get, and names that every system can write."""

from __future__ import annotations

import hashlib
import re

REPEATED = r"-[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|-\d+|[ +]?\(\d+\)"
"""What is added to a name that is taken: by Canvas a number or a UUID, by a browser ``(1)``."""
_LAST_ENDING = re.compile(rf"(?<=.)(?:{REPEATED})(?=(?:\.[A-Za-z0-9]+)*$)")
_FORBIDDEN = re.compile(r'[\x00-\x1f/\\:*?"<>|]|[. ]\Z')
_RESERVED = re.compile(r"(?is)(con|prn|aux|nul|conin\$|conout\$|(com|lpt)[0-9¹²³]) *(\..*)?")
_MOST_ENDINGS = 20


def earlier_names(name: str) -> list[str]:
    """Return a name, and those that the file may have had before each of its uploads."""
    names = [name]
    while len(names) < _MOST_ENDINGS and (earlier := _LAST_ENDING.sub("", names[-1])) != names[-1]:
        names.append(earlier)
    return names


def portable(name: str) -> str:
    """Return a name as it is, or one of its own in place of a name that Windows does not allow."""
    if not (_FORBIDDEN.search(name) or _RESERVED.fullmatch(name)):
        return name
    stem, dot, ending = _FORBIDDEN.sub("_", name).partition(".")
    digest = hashlib.sha256(name.removesuffix(".py").encode(errors="replace")).hexdigest()
    return f"{stem}_{digest[:6]}{dot}{ending}"  # so a module and its file get the same name
