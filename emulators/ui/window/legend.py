"""The line below the diagrams, in the main window and on slides, that explains the annotations."""

from __future__ import annotations

from collections.abc import Iterable

from PyQt6.QtCore import Qt
from PyQt6.QtWidgets import QLabel

from emulators.ui.window.widgets.theme import MARGIN
from emulators.views.visualization.description import DeviceView


class LegendLabel(QLabel):
    """Says what the annotations beside the devices mean."""

    def __init__(self) -> None:
        super().__init__()
        self.setAccessibleDescription("What the annotations beside the devices mean")
        self.setWordWrap(True)
        self.setTextFormat(Qt.TextFormat.PlainText)
        self.setContentsMargins(MARGIN, 4, MARGIN, 0)

    def show_devices(self, devices: Iterable[DeviceView]) -> None:
        """Show the first legend that any of the devices has, or hide the label if there is none."""
        legend = next((device.legend for device in devices if device.legend), "")
        self.setText(legend)
        self.setVisible(bool(legend))
