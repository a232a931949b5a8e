"""Links and pictures in the Markdown texts of a handout."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator, Mapping
from urllib.parse import unquote

_CODE = r"^ *(?P<fence>```|~~~).*?^ *(?P=fence)|`[^`\n]+`"
_LINK = re.compile(
    rf"{_CODE}"
    r"|(?P<picture>!?)\[(?P<words>(?:[^\[\]]|\[[^\[\]]*\])*)\]"
    r"\((?P<target><[^>\n]*>|[^)\s]*)(?: +\"[^\"\n]*\")?\)"
    r"|<img\b[^>]*?\bsrc=[\"'](?P<source>[^\"']*)[^>]*>"
    r"|^ {0,3}\[(?P<label>[^\]\n]+)\]: +(?P<defined>\S+)[^\n]*",
    re.MULTILINE | re.DOTALL,
)
_HEADING = re.compile(r"^#+ (.*)$", re.MULTILINE)
_ELSEWHERE = re.compile(r"[a-zA-Z][\w+.-]*:|/")


def targets(name: str, content: bytes) -> Iterator[tuple[str, bool]]:
    """Return the paths to which a text refers, each with whether it shows it as a picture."""
    text = _decoded(content)
    for link in _LINK.finditer(text):
        if path := _target(name, link)[0]:
            by_label = link["label"] and re.search(
                rf"!(\[[^\]]*\])?\[{re.escape(link['label'])}\]", text, re.IGNORECASE
            )
            yield path, bool(link["picture"] or link["source"] or by_label)


def without_dead_links(name: str, files: Mapping[str, bytes]) -> bytes:
    """Return a text in which only the words remain of a link that leads to none of the files."""

    def mended(link: re.Match[str]) -> str:
        path, anchor = _target(name, link)
        if not path or _exists(path, anchor, files):
            return link[0]
        return link["words"] or ""

    return _LINK.sub(mended, _decoded(files[name])).encode(errors="surrogateescape")


def _decoded(content: bytes) -> str:
    return content.decode(errors="surrogateescape")


def _target(name: str, link: re.Match[str]) -> tuple[str, str]:
    """Return the path within the handout and the anchor of a link; no path for other links."""
    target = (link["target"] or link["source"] or link["defined"] or "").strip("<>")
    path, _, anchor = target.partition("#")
    if not path or _ELSEWHERE.match(path):
        return "", ""
    return posixpath.normpath(posixpath.join(posixpath.dirname(name), unquote(path))), anchor


def _exists(path: str, anchor: str, files: Mapping[str, bytes]) -> bool:
    if path not in files:
        return any(name.startswith(f"{path}/") for name in files)
    if not anchor or not path.endswith(".md"):
        return True
    text = _decoded(files[path])
    headings = (re.sub(r"[^\w\- ]", "", heading.lower()) for heading in _HEADING.findall(text))
    return f'="{anchor}"' in text or anchor in {words.replace(" ", "-") for words in headings}
