"""Links and pictures in the Markdown texts of a handout: where they lead, and which are dead."""

from __future__ import annotations

import posixpath
from collections.abc import Callable, Iterator, Mapping
from urllib.parse import unquote, urlsplit

from emulators.handout.markdown import Link, parsed


def targets(name: str, content: bytes) -> Iterator[tuple[str, bool]]:
    """Return the paths to which a text refers, each with whether it shows it as a picture."""
    for link in parsed(_decoded(content)).links:
        if path := _target(name, link)[0]:
            yield path, link.is_shown


def without_dead_links(
    name: str,
    files: Mapping[str, bytes],
    stays: Callable[[str, str], bool] = lambda name, path: False,
) -> bytes:
    """Return a text in which only the words remain of a link that leads to none of the files.

    All other bytes stay as they are; so does a link whose path `stays` in that text.
    """
    text = _decoded(files[name])
    dead = (link for link in parsed(text).links if _is_dead(name, link, files))
    dead = (link for link in dead if not stays(name, _target(name, link)[0]))
    for start, end in sorted((span for link in dead for span in link.markup), reverse=True):
        text = text[:start] + text[end:]
    return text.encode(errors="surrogateescape")


def _decoded(content: bytes) -> str:
    return content.decode(errors="surrogateescape")


def _target(name: str, link: Link) -> tuple[str, str]:
    """Return the path within the handout and the anchor of a link; no path for other links.

    As on GitHub, the path of a picture that begins with a slash begins at the project's root.
    """
    try:
        address = urlsplit(link.address.strip())
    except ValueError:
        return "", ""
    is_of_server = address.path.startswith("/") and not link.is_shown
    if address.scheme or address.netloc or is_of_server or not address.path:
        return "", ""
    path = posixpath.join(posixpath.dirname(name), unquote(address.path))
    return posixpath.normpath(path).lstrip("/"), unquote(address.fragment)


def _is_dead(name: str, link: Link, files: Mapping[str, bytes]) -> bool:
    path, anchor = _target(name, link)
    if path in ("", "."):
        return False
    if path not in files:
        return not any(other.startswith(f"{path}/") for other in files)
    is_section = bool(anchor) and path.endswith(".md")
    return is_section and anchor.lower() not in parsed(_decoded(files[path])).anchors
