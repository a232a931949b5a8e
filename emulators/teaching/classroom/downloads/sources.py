"""Recovers Python source from the forms in which it is handed in.

It may be in any common encoding, typed into a web form, or pasted into a document.
"""

from __future__ import annotations

import ast
import io
import re
import zipfile
from html.parser import HTMLParser

from emulators.engine.inspection.source import first_undecodable_line, parse_source
from emulators.teaching.classroom.batch.submitted_files import Unreadable
from emulators.teaching.classroom.decoding import ENCODING_NAMES, decode_file

_MAX_PARSED_BYTES = 500_000
"""A syntax tree takes a hundred times as much memory as its source."""
_MAX_MARKUP_BYTES = 10 * _MAX_PARSED_BYTES
_DOCUMENT_TEXT_MEMBERS = ("word/document.xml", "content.xml")
"""The files that hold the text in the zip archives of Word and LibreOffice."""
_ENCODING_DECLARATION = re.compile(r"\A(#.*\n)?#.*coding[:=].*")
_BLOCK_TAGS = ("p", "div", "pre", "li", "h1", "h2", "h3")
_IGNORED_TAGS = frozenset({"title", "script", "style", "h1"})
"""The elements of a page that hold nothing that a student has typed."""


class Undecodable(Unreadable):
    """Raised for a submitted text in an unknown encoding."""


def convert_to_utf8(content: bytes) -> bytes | None:
    """Return a text file in UTF-8, unless Python can already read it in the encoding it declares.

    The result is None for a binary file. Raises `Undecodable` if the encoding is unknown.
    """
    if not first_undecodable_line(content):
        return content
    decoded = decode_file(content)
    if decoded is None and b"\0" not in content:
        raise Undecodable(f"is not in {ENCODING_NAMES}")
    if decoded is None or "\0" in decoded.text:
        return None
    text = decoded.text.removeprefix("\N{BYTE ORDER MARK}")
    if decoded.encoding.startswith("utf_16"):
        # A declaration of the old encoding would now be wrong, so it becomes an empty comment.
        text = _ENCODING_DECLARATION.sub(r"\1#", text)
    return text.encode()


def try_parse(source: bytes | str) -> ast.Module | None:
    """Return the syntax tree of a source, or None if it has a syntax error or is too large."""
    if len(source) > _MAX_PARSED_BYTES:
        return None
    try:
        return parse_source(source)
    except SyntaxError:
        return None


def extract_document_text(content: bytes) -> bytes:
    """Return the text of a Word or LibreOffice document, or ``b""`` if it cannot be read."""
    try:
        with zipfile.ZipFile(io.BytesIO(content)) as document:
            member = next(name for name in document.namelist() if name in _DOCUMENT_TEXT_MEMBERS)
            with document.open(member) as file:
                markup = file.read(_MAX_MARKUP_BYTES)
    except Exception:  # A damaged archive can raise almost anything.
        return b""
    markup_with_line_breaks = re.sub(rb"</\w+:p>|<w:br/>", b"\n", markup)
    return re.sub(rb"<[^<>]*>", b"", markup_with_line_breaks)


def extract_html_text(content: bytes) -> bytes:
    """Return the text of an HTML page. If it has ``<pre>`` elements, return only their text."""
    collector = _HtmlTextCollector()
    collector.feed(content.decode("utf-8-sig", "replace"))
    collector.close()
    text = "".join(collector.code or collector.prose)
    # Web editors insert these characters, which Python rejects.
    return text.replace("\N{NO-BREAK SPACE}", " ").replace("\N{ZERO WIDTH SPACE}", "").encode()


class _HtmlTextCollector(HTMLParser):
    """Collects the text inside ``<pre>`` elements as `code`, and all other text as `prose`."""

    def __init__(self) -> None:
        super().__init__()
        self.prose: list[str] = []
        self.code: list[str] = []
        self._open_tags: set[str] = set()

    def handle_starttag(self, tag: str, attrs: object) -> None:
        self._open_tags.add(tag)
        if tag == "br":
            self.handle_data("\n")

    def handle_endtag(self, tag: str) -> None:
        if tag in _BLOCK_TAGS:
            self.handle_data("\n")
        self._open_tags.discard(tag)

    def handle_data(self, data: str) -> None:
        if self._open_tags & _IGNORED_TAGS:
            return
        if "pre" in self._open_tags:
            self.code.append(data)
        else:
            self.prose.append(data)
