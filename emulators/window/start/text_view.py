"""Views of text: any HTML in the height that it needs, and a text of the course."""

from __future__ import annotations

import re
from html import unescape
from math import ceil
from pathlib import Path
from typing import Any

from PyQt6.QtCore import QSizeF, Qt, QUrl
from PyQt6.QtGui import QFontDatabase, QImageReader, QResizeEvent, QTextDocument, QTextOption
from PyQt6.QtWidgets import QSizePolicy, QTextBrowser

from emulators.window.start.markdown_html import COMMAND, FOLD, html_of, words_of
from emulators.window.widgets.basic import signal
from emulators.window.widgets.theme import Theme, blend

_PICTURE = re.compile(r"""<img [^>]*?src=["']([^"']*)["'][^>]*>""")
_SHARPNESS = 2
"""Pixels of a drawing for each of the screen."""


class TextView(QTextBrowser):
    """HTML that wraps. Unless it `scrolls`, the view is as high as the text."""

    def __init__(self, name: str, scrolls: bool = False) -> None:
        super().__init__()
        self._html = ""
        self.setAccessibleName(name)
        self.setOpenLinks(False)
        self.setWordWrapMode(QTextOption.WrapMode.WrapAtWordBoundaryOrAnywhere)
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        document = self.document()
        assert document is not None
        self._document = document
        document.setDocumentMargin(0)
        document.setIndentWidth(24)
        if not scrolls and (layout := document.documentLayout()):
            self.setVerticalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
            self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Fixed)
            layout.documentSizeChanged.connect(self._fit)

    def show_html(self, html: str, theme: Theme) -> None:
        """Show a text, and stay where the view was scrolled to."""
        fixed = QFontDatabase.systemFont(QFontDatabase.SystemFont.FixedFont).family()
        style = f"""
        a {{ color: {theme.devices[0]} }}
        code, pre {{ font-family: '{fixed}', monospace }}
        pre {{ white-space: pre-wrap; margin: 0 }}
        p, ul, ol, .block {{ margin-top: 6px; margin-bottom: 6px }}
        blockquote {{ margin: 0 0 0 18px }}
        .code {{ background: {blend(theme.surface, theme.text, 0.05)} }}
        .data {{ border-collapse: collapse }}
        .data td, .data th {{ border: 1px solid {theme.lane} }}
        """
        bar = self.verticalScrollBar()
        if style + html != self._html and bar is not None:
            before, self._html = bar.value(), style + html
            self._document.setDefaultStyleSheet(style)
            self.setHtml(html)
            self._document.size()  # lays it out, so that the bar has its range
            bar.setValue(before)

    def _fit(self, size: QSizeF) -> None:
        self.setFixedHeight(ceil(size.height()) + 2)


class CourseText(TextView):
    """Markdown of the course. A link in it is `followed`, or has the words of a `command`."""

    followed = signal(QUrl)
    command = signal(list)

    def __init__(self, name: str, theme: Theme, is_task: bool = False) -> None:
        super().__init__(name, scrolls=not is_task)
        self.file, self._markdown = Path(), ""
        self._theme, self._is_task = theme, is_task
        self._unfolded: set[int] = set()
        self.anchorClicked.connect(self._on_link)

    def show_text(self, markdown: str, file: Path) -> None:
        """Show a text whose links begin at a file."""
        if (markdown, file) != (self._markdown, self.file):
            self._markdown, self.file, self._unfolded = markdown, file, set()
            if (bar := self.verticalScrollBar()) is not None:
                bar.setValue(0)
            self.dress(self._theme)

    def dress(self, theme: Theme) -> None:
        """Show the text in a theme."""
        self._theme = theme
        html = html_of(self._markdown, self._unfolded, self._is_task)
        self.show_html(_PICTURE.sub(self._fitted, html), theme)

    def _resolved(self, address: QUrl) -> QUrl:
        return QUrl.fromLocalFile(str(self.file)).resolved(address)

    def _fitted(self, picture: re.Match[str]) -> str:
        """Return a picture no wider than the view, or nothing if it is not on this computer."""
        address = self._resolved(QUrl(unescape(picture[1])))
        width = QImageReader(address.toLocalFile()).size().width() if address.isLocalFile() else 0
        source = address.toString(QUrl.ComponentFormattingOption.FullyEncoded)
        return f'<img src="{source}" width="{min(width, self.width() - 48)}">' * (width > 0)

    def loadResource(self, kind: int, address: QUrl) -> Any:  # noqa: N802
        """Return a picture; a drawing is painted finely enough for any screen."""
        if kind != QTextDocument.ResourceType.ImageResource.value:
            return None
        reader = QImageReader(address.toLocalFile())
        if reader.format().data() == b"svg":
            reader.setScaledSize(reader.size() * _SHARPNESS)
        return reader.read()

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Adapt the pictures to another width."""
        super().resizeEvent(event)
        if event and event.size().width() != event.oldSize().width() and "<img" in self._html:
            self.dress(self._theme)

    def _on_link(self, address: QUrl) -> None:
        if address.scheme() == FOLD and address.path().isdecimal():
            self._unfolded ^= {int(address.path())}
            self.dress(self._theme)
            self._select_link(address.toString())
        elif address.scheme() != COMMAND:
            self.followed.emit(self._resolved(address))
        elif words := words_of(address.path()):
            self.command.emit(words)

    def _select_link(self, address: str) -> None:
        """Put the cursor behind a link, so that Tab goes on from there."""
        block, bar = self._document.begin(), self.verticalScrollBar()
        while block.isValid() and bar is not None:
            if any(part.format.anchorHref() == address for part in block.textFormats()):
                cursor, before = self.textCursor(), bar.value()
                cursor.setPosition(block.position() + block.length() - 1)
                self.setTextCursor(cursor)
                bar.setValue(before)
                return
            block = block.next()
