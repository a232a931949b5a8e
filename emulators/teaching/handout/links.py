"""Resolves the links and pictures in the Markdown texts of a handout, and removes dead links.

All paths are relative to the root of the handout, and have forward slashes.
"""

from __future__ import annotations

import posixpath
from collections.abc import Callable, Iterator, Mapping
from typing import NamedTuple
from urllib.parse import unquote, urlsplit

from emulators.teaching.handout.markdown import MarkdownLink, parse_markdown


class _LinkTarget(NamedTuple):
    """The file or folder that a link leads to, and the section within it, which may be empty."""

    path: str
    anchor: str


def find_link_targets(name: str, content: bytes) -> Iterator[tuple[str, bool]]:
    """Yield each path that the text at the path `name` refers to, and whether it is embedded.

    A picture is embedded, and an ordinary link is not.
    """
    for link in parse_markdown(_decode_losslessly(content)).links:
        if target := _resolve_link(name, link):
            yield target.path, link.is_embedded


def remove_dead_links(
    name: str,
    files: Mapping[str, bytes],
    stays: Callable[[str, str], bool] = lambda name, path: False,
) -> bytes:
    """Return the text ``files[name]``, with each link that leads nowhere reduced to its label.

    A dead link is kept if ``stays(name, target_path)`` is true. All other bytes stay as they are.
    """
    text = _decode_losslessly(files[name])
    dead_markup: list[tuple[int, int]] = []
    for link in parse_markdown(text).links:
        target = _resolve_link(name, link)
        if target and not _is_reachable(target, files) and not stays(name, target.path):
            dead_markup += link.markup
    # Working backward keeps the remaining offsets valid.
    for start, end in sorted(dead_markup, reverse=True):
        text = text[:start] + text[end:]
    return text.encode(errors="surrogateescape")


def _decode_losslessly(content: bytes) -> str:
    return content.decode(errors="surrogateescape")


def _resolve_link(text_path: str, link: MarkdownLink) -> _LinkTarget | None:
    """Return where a link in the text at `text_path` leads, or None if it is not to a local file.

    As on GitHub, a leading slash means the project's root for a picture, but the server's for a
    link.
    """
    try:
        url = urlsplit(link.address.strip())
    except ValueError:
        return None
    if url.scheme or url.netloc or not url.path:
        return None
    if url.path.startswith("/") and not link.is_embedded:
        return None
    joined_path = posixpath.join(posixpath.dirname(text_path), unquote(url.path))
    path = posixpath.normpath(joined_path).lstrip("/")
    return _LinkTarget(path, unquote(url.fragment)) if path else None


def _is_reachable(target: _LinkTarget, files: Mapping[str, bytes]) -> bool:
    """Return whether `files` include the file, folder or section that a link leads to."""
    if target.path == ".":
        return True
    if target.path not in files:
        return any(path.startswith(f"{target.path}/") for path in files)
    if target.anchor and target.path.endswith(".md"):
        page = parse_markdown(_decode_losslessly(files[target.path]))
        return target.anchor.lower() in page.anchors
    return True
