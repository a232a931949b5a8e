"""Saves the two diagrams of the main window, side by side, as a PNG or SVG file."""

from __future__ import annotations

import os
from pathlib import Path

from PyQt6.QtCore import QBuffer, QPoint, QRect, QSize
from PyQt6.QtGui import QImage, QPaintDevice, QPainter
from PyQt6.QtSvg import QSvgGenerator
from PyQt6.QtWidgets import QWidget

from emulators.support.base.files import write_atomically
from emulators.support.base.usage_error import UsageError
from emulators.ui.window.widgets.font_coverage import capture_painted_text, format_font_warning
from emulators.views.export.formats import FORMATS, SLIDE_FORMATS

_PNG_PIXEL_RATIO = 2


class DiagramPicture:
    """A picture of the network diagram, with the space-time diagram to its right."""

    def __init__(self, network: QWidget, spacetime: QWidget) -> None:
        self._network = network
        self._spacetime = spacetime

    def write(self, path: str) -> str:
        """Save the diagrams as they look now. Return a warning about fonts, or an empty string.

        Raises `UsageError` if the file cannot be written.
        """
        suffix = os.path.splitext(path)[1].lower()
        if suffix not in (".png", ".svg"):
            other_suffixes = ", ".join([*FORMATS, *SLIDE_FORMATS])
            raise UsageError(f"{path} does not end in .png, {other_suffixes}; try: run.html")
        if not os.path.isdir(os.path.dirname(os.path.abspath(path))):
            raise UsageError(f"{path}: there is no such folder")

        content = self._render_svg() if suffix == ".svg" else self._render_png()
        if content is None:
            raise UsageError(f"{path} cannot be written")
        try:
            write_atomically(Path(path), content)
        except OSError as error:
            raise UsageError(f"{path} cannot be written: {error.strerror}") from None

        if suffix == ".svg":  # it stores text as text, which the viewer shows in its own fonts
            return ""
        text = capture_painted_text(self._network) + capture_painted_text(self._spacetime)
        return format_font_warning(Path(path).name, text)

    @property
    def _size(self) -> QSize:
        width = self._network.width() + self._spacetime.width()
        height = max(self._network.height(), self._spacetime.height())
        return QSize(width, height)

    def _render_svg(self) -> bytes | None:
        """Return the picture as SVG, or None if Qt cannot paint it."""
        buffer = QBuffer()
        generator = QSvgGenerator()
        generator.setSize(self._size)
        generator.setResolution(self._network.logicalDpiX())
        generator.setViewBox(QRect(QPoint(), self._size))
        generator.setTitle("Network and space-time diagram")
        generator.setOutputDevice(buffer)
        if not self._paint(generator):
            return None
        return buffer.data().data()

    def _render_png(self) -> bytes | None:
        """Return the picture as PNG, or None if Qt cannot paint it."""
        image = QImage(self._size * _PNG_PIXEL_RATIO, QImage.Format.Format_RGB32)
        image.setDevicePixelRatio(_PNG_PIXEL_RATIO)
        if not self._paint(image):
            return None
        buffer = QBuffer()
        image.save(buffer, "PNG")
        return buffer.data().data()

    def _paint(self, device: QPaintDevice) -> bool:
        """Paint both diagrams on a device, and return whether that was possible."""
        painter = QPainter()
        if not painter.begin(device):
            return False
        painter.fillRect(QRect(QPoint(), self._size), self._network.palette().base())
        self._spacetime.render(painter, QPoint(self._network.width(), 0))
        # SVG does not clip the arrows that enter the space-time diagram from the left, so the
        # network is painted last and covers them.
        self._network.render(painter, QPoint())
        painter.end()
        return True
