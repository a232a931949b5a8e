"""Views for rich text: one for any HTML, and one for the Markdown of a course."""

from __future__ import annotations

import re
from html import unescape
from math import ceil
from pathlib import Path
from typing import Any

from PyQt6.QtCore import QSizeF, Qt, QUrl
from PyQt6.QtGui import (
    QFontDatabase,
    QImageReader,
    QResizeEvent,
    QTextBlock,
    QTextDocument,
    QTextOption,
)
from PyQt6.QtWidgets import QScrollBar, QSizePolicy, QTextBrowser

from emulators.ui.window.start.markdown_html import (
    COMMAND_SCHEME,
    FOLD_SCHEME,
    parse_command,
    render_markdown,
)
from emulators.ui.window.widgets.paint_tools import blend
from emulators.ui.window.widgets.qt_helpers import signal
from emulators.ui.window.widgets.theme import Theme

_IMAGE_TAG = re.compile(r"""<img [^>]*?src=["'](?P<source>[^"']*)["'][^>]*>""")
_IMAGE_MARGIN = 48
_SVG_PIXEL_RATIO = 2
_HEIGHT_PADDING = 2


class TextView(QTextBrowser):
    """Shows HTML with word wrap. Unless it `scrolls`, the view is as tall as its text."""

    def __init__(self, accessible_name: str, scrolls: bool = False) -> None:
        super().__init__()
        self._html = ""
        self._text_style = ""
        self.setAccessibleName(accessible_name)
        self.setOpenLinks(False)
        self.setWordWrapMode(QTextOption.WrapMode.WrapAtWordBoundaryOrAnywhere)
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)

        document = self.document()
        assert document is not None
        self._document = document
        document.setDocumentMargin(0)
        document.setIndentWidth(24)
        if not scrolls:
            document_layout = document.documentLayout()
            assert document_layout is not None
            self.setVerticalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
            self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Fixed)
            document_layout.documentSizeChanged.connect(self._fit_height)

    @property
    def _scroll_bar(self) -> QScrollBar:
        scroll_bar = self.verticalScrollBar()
        assert scroll_bar is not None
        return scroll_bar

    def show_html(self, html: str, theme: Theme) -> None:
        """Replace the text, and keep the scroll position."""
        text_style = _build_text_style(theme)
        if html == self._html and text_style == self._text_style:
            return
        self._html = html
        self._text_style = text_style
        scroll_position = self._scroll_bar.value()
        self._document.setDefaultStyleSheet(text_style)
        self.setHtml(html)
        self._document.size()  # forces the layout, which gives the scroll bar its new range
        self._scroll_bar.setValue(scroll_position)

    def _fit_height(self, document_size: QSizeF) -> None:
        self.setFixedHeight(ceil(document_size.height()) + _HEIGHT_PADDING)


def _build_text_style(theme: Theme) -> str:
    monospace_family = QFontDatabase.systemFont(QFontDatabase.SystemFont.FixedFont).family()
    link_color = theme.devices[0]
    code_background = blend(theme.surface, theme.text, 0.05)
    return f"""
        a {{ color: {link_color} }}
        code, pre {{ font-family: '{monospace_family}', monospace }}
        pre {{ white-space: pre-wrap; margin: 0 }}
        p, ul, ol, .block {{ margin-top: 6px; margin-bottom: 6px }}
        blockquote {{ margin: 0 0 0 18px }}
        .code {{ background: {code_background} }}
        .data {{ border-collapse: collapse }}
        .data td, .data th {{ border: 1px solid {theme.lane} }}
        """


class CourseText(TextView):
    """Shows the Markdown of a lecture, a task or a page of the manual."""

    link_clicked = signal(QUrl)
    """Emitted with the absolute address of an ordinary link."""
    command_clicked = signal(list)
    """Emitted with the words of a command, beginning with its name."""

    def __init__(self, accessible_name: str, theme: Theme, is_task: bool = False) -> None:
        super().__init__(accessible_name, scrolls=not is_task)
        self.file = Path()
        self._markdown = ""
        self._theme = theme
        self._is_task = is_task
        self._unfolded_details: set[int] = set()
        self.anchorClicked.connect(self._on_anchor_clicked)

    def show_text(self, markdown: str, file: Path) -> None:
        """Show a text from its top, unless it is shown already. Links are relative to `file`."""
        if markdown == self._markdown and file == self.file:
            return
        self._markdown = markdown
        self.file = file
        self._unfolded_details = set()
        self._scroll_bar.setValue(0)
        self._render()

    def apply_theme(self, theme: Theme) -> None:
        """Use the colors of a theme."""
        self._theme = theme
        self._render()

    def _render(self) -> None:
        html = render_markdown(self._markdown, self._unfolded_details, self._is_task)
        self.show_html(_IMAGE_TAG.sub(self._rewrite_image_tag, html), self._theme)

    # -- images

    def _rewrite_image_tag(self, tag: re.Match[str]) -> str:
        """Return an image tag that fits the view, or "" unless the image is a local file."""
        address = self._resolve(QUrl(unescape(tag["source"])))
        if not address.isLocalFile():
            return ""
        natural_width = QImageReader(address.toLocalFile()).size().width()
        if natural_width <= 0:
            return ""
        source = address.toString(QUrl.ComponentFormattingOption.FullyEncoded)
        width = min(natural_width, self.width() - _IMAGE_MARGIN)
        return f'<img src="{source}" width="{width}">'

    def loadResource(self, kind: int, address: QUrl) -> Any:  # noqa: N802
        """Load an image. An SVG is rendered large enough to stay sharp on a dense screen."""
        if kind != QTextDocument.ResourceType.ImageResource.value:
            return None
        reader = QImageReader(address.toLocalFile())
        if reader.format().data() == b"svg":
            reader.setScaledSize(reader.size() * _SVG_PIXEL_RATIO)
        return reader.read()

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Fit the images to the new width."""
        super().resizeEvent(event)
        has_width_changed = event is not None and event.size().width() != event.oldSize().width()
        if has_width_changed and "<img" in self._html:
            self._render()

    # -- links

    def _on_anchor_clicked(self, address: QUrl) -> None:
        """Fold or unfold details here, and emit a signal for a command or any other link."""
        if address.scheme() == FOLD_SCHEME and address.path().isdecimal():
            self._unfolded_details ^= {int(address.path())}  # adds the number, or removes it
            self._render()
            self._move_cursor_past_link(address.toString())
        elif address.scheme() == COMMAND_SCHEME:
            if words := parse_command(address.path()):
                self.command_clicked.emit(words)
        else:
            self.link_clicked.emit(self._resolve(address))

    def _resolve(self, address: QUrl) -> QUrl:
        return QUrl.fromLocalFile(str(self.file)).resolved(address)

    def _move_cursor_past_link(self, address: str) -> None:
        """Put the cursor after a link without scrolling, so that Tab continues from there."""
        block = self._find_block_with_link(address)
        if block is None:
            return
        scroll_position = self._scroll_bar.value()
        cursor = self.textCursor()
        cursor.setPosition(block.position() + block.length() - 1)
        self.setTextCursor(cursor)
        self._scroll_bar.setValue(scroll_position)

    def _find_block_with_link(self, address: str) -> QTextBlock | None:
        block = self._document.begin()
        while block.isValid():
            if any(span.format.anchorHref() == address for span in block.textFormats()):
                return block
            block = block.next()
        return None
