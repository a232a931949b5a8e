"""List of the lectures, each with its points so far."""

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

from emulators.course.declaration import Lecture
from emulators.window.start.student_work import Score
from emulators.window.widgets.basic import describe_widget
from emulators.window.widgets.theme import Theme, as_tooltip, pen

_POINTS = Qt.ItemDataRole.UserRole
_PADDING = 6
_WRAPPED = Qt.AlignmentFlag.AlignVCenter | Qt.TextFlag.TextWordWrap
_RIGHT = Qt.AlignmentFlag.AlignVCenter | Qt.AlignmentFlag.AlignRight
_STALE = "Your program or the lecture has changed since it was graded. Grade it again."


class LectureList(QListWidget):
    """The lectures of a course, in the order of `lectures`. A long title wraps."""

    def __init__(self, lectures: Iterable[Lecture], theme: Theme) -> None:
        super().__init__()
        self.lectures = list(lectures)
        self.theme = theme
        describe_widget(self, "Lectures", "All lectures with their points")
        self.setItemDelegate(_LectureRow(self))
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self.setResizeMode(QListWidget.ResizeMode.Adjust)
        for lecture in self.lectures:
            QListWidgetItem(f"{lecture.number:\u2007>2}  {lecture.title}", self)

    def show_score(self, row: int, score: Score | None) -> None:
        """Show the points of a lecture."""
        item = self.item(row)
        assert item is not None
        lines = [self.lectures[row].title]
        if score is not None:
            lines.append(in_words(score))
        item.setData(Qt.ItemDataRole.AccessibleDescriptionRole, lines[-1])
        if score is not None and score.is_stale:
            lines.append(_STALE)
        item.setToolTip(as_tooltip("\n".join(lines)))
        item.setData(_POINTS, score)
        self.scheduleDelayedItemsLayout()  # the points take width from the title


def in_words(score: Score) -> str:
    """Return points as a phrase."""
    text = f"{score.points:g} of {score.most:g} points"
    if score.bonus:
        text += f" + {score.bonus:g} bonus"
    if score.is_stale:
        text += " before your edit"
    return text


class _LectureRow(QStyledItemDelegate):
    """Paints a row in three columns: the number, the title and the points."""

    def __init__(self, view: LectureList) -> None:
        super().__init__(view)
        self._view = view

    def _title_area(self, row: QRect, metrics: QFontMetrics, score: Score | None) -> QRect:
        number_width = metrics.horizontalAdvance("00  ")
        points_width = 0 if score is None else metrics.horizontalAdvance(f" {score}")
        return row.adjusted(_PADDING + number_width, 0, -_PADDING - points_width, 0)

    def sizeHint(self, option: QStyleOptionViewItem, index: QModelIndex) -> QSize:  # noqa: N802
        viewport = self._view.viewport()
        assert viewport is not None
        metrics = option.fontMetrics
        area = self._title_area(viewport.rect(), metrics, index.data(_POINTS))
        title = self._view.lectures[index.row()].title
        title_height = metrics.boundingRect(area, _WRAPPED, title).height()
        return QSize(0, title_height + round(0.42 * metrics.height()))

    def paint(
        self, painter: QPainter | None, option: QStyleOptionViewItem, index: QModelIndex
    ) -> None:
        assert painter is not None
        theme = self._view.theme
        lecture = self._view.lectures[index.row()]
        score = index.data(_POINTS)
        painter.save()
        if option.state & QStyle.StateFlag.State_Selected:
            self._paint_selection(painter, option.rect)
        painter.setFont(option.font)
        painter.setPen(QColor(theme.text))
        title_area = self._title_area(option.rect, option.fontMetrics, score)
        painter.drawText(title_area, _WRAPPED, lecture.title)
        number_area = QRect(option.rect.topLeft(), title_area.bottomLeft())
        painter.drawText(number_area, _RIGHT, f"{lecture.number}\u00a0\u00a0")
        if score is not None:
            painter.setPen(QColor(theme.good if score.is_full else theme.muted))
            painter.drawText(option.rect.adjusted(0, 0, -_PADDING, 0), _RIGHT, str(score))
        painter.restore()

    def _paint_selection(self, painter: QPainter, row: QRect) -> None:
        theme = self._view.theme
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        if self._view.hasFocus():
            painter.setPen(pen(QColor(theme.inside), 2))
        else:
            painter.setPen(pen(QColor(theme.text), 1))
        painter.setBrush(QColor(theme.surface))
        painter.drawRoundedRect(QRectF(row).adjusted(1, 1, -1, -1), 6, 6)
