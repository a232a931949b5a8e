"""The list of lectures in the sidebar of the start window, each with its points so far."""

from __future__ import annotations

from collections.abc import Iterable

from PyQt6.QtCore import QModelIndex, QRect, QRectF, QSize, Qt
from PyQt6.QtGui import QColor, QFontMetrics, QPainter
from PyQt6.QtWidgets import (
    QListWidget,
    QListWidgetItem,
    QStyle,
    QStyledItemDelegate,
    QStyleOptionViewItem,
)

from emulators.execution.course.declaration import Lecture
from emulators.ui.window.start.student_work import LectureScore
from emulators.ui.window.widgets.labels import to_tooltip_html
from emulators.ui.window.widgets.paint_tools import draw_rounded_rect, make_pen
from emulators.ui.window.widgets.qt_helpers import describe_widget
from emulators.ui.window.widgets.theme import Theme

_SCORE_ROLE = Qt.ItemDataRole.UserRole
_SIDE_PADDING = 6
_ROW_PADDING_IN_LINES = 0.42
_SELECTION_RADIUS = 6
_TITLE_FLAGS = Qt.AlignmentFlag.AlignVCenter | Qt.TextFlag.TextWordWrap
_RIGHT_ALIGNED = Qt.AlignmentFlag.AlignVCenter | Qt.AlignmentFlag.AlignRight
_STALE_NOTE = "Your program or the lecture has changed since it was graded. Grade it again."


class LectureList(QListWidget):
    """The lectures of a course, in the order of `lectures`. A long title wraps."""

    def __init__(self, lectures: Iterable[Lecture], theme: Theme) -> None:
        super().__init__()
        self.lectures = list(lectures)
        self.theme = theme
        describe_widget(self, "Lectures", "All lectures with their points")
        self.setItemDelegate(_LectureRowDelegate(self))
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self.setResizeMode(QListWidget.ResizeMode.Adjust)
        for lecture in self.lectures:
            # A figure space is as wide as a digit, so the numbers line up.
            padded_number = str(lecture.number).rjust(2, "\N{FIGURE SPACE}")
            QListWidgetItem(f"{padded_number}  {lecture.title}", self)

    def show_score(self, row: int, score: LectureScore | None) -> None:
        """Show the points of the lecture in a row. None means that it has not been graded."""
        item = self.item(row)
        assert item is not None
        title = self.lectures[row].title
        description = title
        tooltip = title
        if score is not None:
            description = score.describe()
            tooltip += f"\n{description}"
            if score.is_stale:
                tooltip += f"\n{_STALE_NOTE}"
        item.setData(Qt.ItemDataRole.AccessibleDescriptionRole, description)
        item.setToolTip(to_tooltip_html(tooltip))
        item.setData(_SCORE_ROLE, score)
        self.scheduleDelayedItemsLayout()  # the points take width from the title


class _LectureRowDelegate(QStyledItemDelegate):
    """Paints a row in three columns: the number, the title and the points."""

    def __init__(self, view: LectureList) -> None:
        super().__init__(view)
        self._view = view

    def sizeHint(self, option: QStyleOptionViewItem, index: QModelIndex) -> QSize:  # noqa: N802
        """Return the height that the wrapped title needs. The list itself decides the width."""
        viewport = self._view.viewport()
        assert viewport is not None
        metrics = option.fontMetrics
        title_area = _compute_title_area(viewport.rect(), metrics, index.data(_SCORE_ROLE))
        title = self._view.lectures[index.row()].title
        title_height = metrics.boundingRect(title_area, _TITLE_FLAGS, title).height()
        return QSize(0, title_height + round(_ROW_PADDING_IN_LINES * metrics.height()))

    def paint(
        self, painter: QPainter | None, option: QStyleOptionViewItem, index: QModelIndex
    ) -> None:
        """Paint the title, the number to its left, and the points at the right edge."""
        assert painter is not None
        theme = self._view.theme
        lecture = self._view.lectures[index.row()]
        score = index.data(_SCORE_ROLE)
        painter.save()
        if option.state & QStyle.StateFlag.State_Selected:
            self._paint_selection(painter, option.rect)

        painter.setFont(option.font)
        painter.setPen(QColor(theme.text))
        title_area = _compute_title_area(option.rect, option.fontMetrics, score)
        painter.drawText(title_area, _TITLE_FLAGS, lecture.title)
        number_area = QRect(option.rect.topLeft(), title_area.bottomLeft())
        gap = 2 * "\N{NO-BREAK SPACE}"
        painter.drawText(number_area, _RIGHT_ALIGNED, f"{lecture.number}{gap}")

        if score is not None:
            painter.setPen(QColor(theme.good if score.is_full else theme.muted))
            score_area = option.rect.adjusted(0, 0, -_SIDE_PADDING, 0)
            painter.drawText(score_area, _RIGHT_ALIGNED, str(score))
        painter.restore()

    def _paint_selection(self, painter: QPainter, row: QRect) -> None:
        theme = self._view.theme
        if self._view.hasFocus():
            border = make_pen(QColor(theme.inside), width=2)
        else:
            border = make_pen(QColor(theme.text), width=1)
        frame = QRectF(row).adjusted(1, 1, -1, -1)
        draw_rounded_rect(painter, frame, _SELECTION_RADIUS, QColor(theme.surface), border)


def _compute_title_area(row: QRect, metrics: QFontMetrics, score: LectureScore | None) -> QRect:
    number_width = metrics.horizontalAdvance("00  ")
    score_width = 0 if score is None else metrics.horizontalAdvance(f" {score}")
    return row.adjusted(_SIDE_PADDING + number_width, 0, -_SIDE_PADDING - score_width, 0)
