"""View of the tree of all blocks."""

from __future__ import annotations

from PyQt6.QtCore import QPointF, QRectF, Qt
from PyQt6.QtGui import QPainter, QPaintEvent
from PyQt6.QtWidgets import QWidget

from emulators.picture.block_tree import Block, rows_of
from emulators.window.session import Session
from emulators.window.snapshot import Snapshot
from emulators.window.theme import color, pen, sized


class BlockTreeView(QWidget):
    """Tree of all blocks that devices hold: the longest chain above, forks below it.

    A block has the color of its miner; above it stand those whose last block it is.
    """

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._session = session
        self.setAccessibleName("Blocks")
        self.setMinimumHeight(90)
        self.hide()
        session.moved.connect(self._on_moved)
        session.theme_changed.connect(lambda theme: self.update())

    def _on_moved(self, snapshot: Snapshot) -> None:
        self.setVisible(bool(snapshot.step.blocks))
        rows = rows_of(snapshot.step.blocks)
        chains = max(rows.values(), default=0) + 1
        length = max((block.height for block in snapshot.step.blocks), default=0)
        forks = f", {chains - 1} fork{'s' * (chains > 2)}" if chains > 1 else ""
        self.setAccessibleDescription(f"The longest chain has {length} blocks{forks}")
        self.update()

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the last blocks, as many as there is room for."""
        snapshot, theme = self._session.snapshot, self._session.theme
        if snapshot is None or not snapshot.step.blocks:
            return
        tree, rows = snapshot.step.blocks, rows_of(snapshot.step.blocks)
        count, longest = max(rows.values()) + 1, tree[-1].height
        high = min(self.width() / 12, (self.height() - 4) / (count * 1.75))
        wide = 1.7 * high
        room = int(self.width() // (1.3 * wide))
        first = max(0, longest + 1 - room)
        boxes = {
            block.name: QRectF(
                8 + 1.3 * wide * (block.height - first),
                4 + high * (0.6 + 1.75 * rows[block.name]),
                wide,
                high,
            )
            for block in tree
        }
        with QPainter(self) as painter:
            painter.setRenderHint(QPainter.RenderHint.Antialiasing)
            painter.fillRect(self.rect(), color(theme.surface))
            painter.setPen(pen(color(theme.muted), 2.5))
            for block in tree:
                if block.parent in boxes:
                    left, right = boxes[block.parent], boxes[block.name]
                    painter.drawLine(
                        QPointF(right.left(), right.center().y()),
                        QPointF(left.right(), left.center().y()),
                    )
            for block in tree:
                self._paint(painter, block, boxes[block.name])

    def _paint(self, painter: QPainter, block: Block, box: QRectF) -> None:
        """Paint a block with its miner, and above it the devices whose chains end in that block."""
        theme, high = self._session.theme, box.height()
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(color(theme.muted if block.miner < 0 else theme.device(block.miner)))
        painter.drawRoundedRect(box, 0.15 * high, 0.15 * high)
        painter.setPen(color(theme.on_color))
        painter.setFont(sized(self.font(), 0.42 * high, bold=True))
        text = "start" if block.miner < 0 else f"by {block.miner}"
        painter.drawText(box, Qt.AlignmentFlag.AlignCenter, text)
        size = 0.5 * high
        step = min(1.1 * size, box.width() / len(block.holders)) if block.holders else 0.0
        painter.setFont(sized(self.font(), 0.6 * size, bold=True))
        for number, index in enumerate(block.holders):
            disc = QRectF(box.x() + number * step, box.y() - 1.1 * size, size, size)
            painter.setPen(pen(color(theme.device(index)), 2))
            painter.setBrush(color(theme.surface))
            painter.drawEllipse(disc)
            painter.setPen(color(theme.text))
            painter.drawText(disc, Qt.AlignmentFlag.AlignCenter, str(index))
