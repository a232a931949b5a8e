"""Python source in the forms in which it is handed in: any encoding, typed text, a document."""

from __future__ import annotations

import ast
import codecs
import contextlib
import io
import re
import zipfile
from html.parser import HTMLParser

from emulators.grading.batch.submitted_files import Unreadable
from emulators.inspection.source import first_undecodable_line, parse_source

_MOST_PARSED = 500_000
"""Bytes; a syntax tree takes a hundred times as much memory."""
_OF_DOCUMENTS = ("word/document.xml", "content.xml")


def in_utf8(content: bytes) -> bytes:
    """Return a text file in an encoding that Python reads. Raises `Unreadable` if it is no text."""
    with contextlib.suppress(UnicodeError):
        if encoding := _wide_encoding(content):
            return re.sub(r"\A(#.*\n)?#.*coding[:=].*", r"\1#", content.decode(encoding)).encode()
    if b"\0" in content:
        raise Unreadable("is not text")
    return (
        content.decode("cp1252", "replace").encode() if first_undecodable_line(content) else content
    )


def _wide_encoding(content: bytes) -> str:
    if content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        return "utf-16"
    if re.match(rb"([^\0]\0){4}", content):
        return "utf-16-le"
    return "utf-16-be" if re.match(rb"(\0[^\0]){4}", content) else ""


def parsed(source: bytes | str) -> ast.Module | None:
    """Return the syntax tree of a source; None if it has a mistake, or is huge."""
    try:
        return parse_source(source) if len(source) <= _MOST_PARSED else None
    except SyntaxError:
        return None


def of_document(content: bytes) -> bytes:
    """Return the text of a document of Word or LibreOffice; nothing if it cannot be read."""
    with contextlib.suppress(Exception), zipfile.ZipFile(io.BytesIO(content)) as document:
        part = next(name for name in document.namelist() if name in _OF_DOCUMENTS)
        with document.open(part) as file:
            markup = file.read(10 * _MOST_PARSED)
        return re.sub(rb"<[^<>]*>", b"", re.sub(rb"</\w+:p>|<w:br/>", b"\n", markup))
    return b""


def of_page(content: bytes) -> bytes:
    """Return the text of a page of HTML; only what is set as code, if there is any."""
    reader = _TextOfPage()
    reader.feed(content.decode("utf-8-sig", "replace"))
    reader.close()
    text = "".join(reader.code or reader.text)
    return text.replace("\xa0", " ").replace("\u200b", "").encode()


class _TextOfPage(HTMLParser):
    """Collects the lines of a page, and apart from these the lines in ``<pre>``."""

    def __init__(self) -> None:
        super().__init__()
        self.text: list[str] = []
        self.code: list[str] = []
        self._inside: set[str] = set()

    def handle_starttag(self, tag: str, attrs: object) -> None:
        self._inside.add(tag)
        if tag == "br":
            self.handle_data("\n")

    def handle_endtag(self, tag: str) -> None:
        if tag in ("p", "div", "pre", "li", "h1", "h2", "h3"):
            self.handle_data("\n")
        self._inside.discard(tag)

    def handle_data(self, data: str) -> None:
        if self._inside.isdisjoint({"title", "script", "style", "h1"}):
            (self.code if "pre" in self._inside else self.text).append(data)
