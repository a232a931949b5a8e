"""List of the lectures, each with its points so far."""

from __future__ import annotations

from collections.abc import Iterable

from PyQt6.QtCore import QModelIndex, QRectF, QSize, Qt
from PyQt6.QtGui import QColor, QFont, QPainter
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
_STALE = "Your program or the lecture has changed since it was graded. Grade it again."


class LectureList(QListWidget):
    """The lectures of a course, in the order of `lectures`."""

    def __init__(self, lectures: Iterable[Lecture], theme: Theme) -> None:
        super().__init__()
        self.lectures, self.theme = [*lectures], theme
        describe_widget(self, "Lectures", "All lectures with their points")
        self.setItemDelegate(_Rows(self))
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        for lecture in self.lectures:
            QListWidgetItem(f"{lecture.number:\u2007>2}  {lecture.title}", self)

    def show_score(self, row: int, score: Score | None) -> None:
        """Show the points of a lecture."""
        item = self.item(row)
        assert item is not None
        told = [self.lectures[row].title, *([in_words(score)] if score else [])]
        item.setData(_POINTS, score)
        item.setToolTip(as_tooltip("\n".join(told + [_STALE] * bool(score and score.is_stale))))
        item.setData(Qt.ItemDataRole.AccessibleDescriptionRole, told[-1])


def in_words(score: Score) -> str:
    """Return points as a phrase."""
    bonus = f" + {score.bonus:g} bonus" * bool(score.bonus)
    return f"{score.points:g} of {score.most:g} points{bonus}{' before your edit' * score.is_stale}"


class _Rows(QStyledItemDelegate):
    def __init__(self, view: LectureList) -> None:
        super().__init__(view)
        self._view = view

    def sizeHint(self, option: QStyleOptionViewItem, index: QModelIndex) -> QSize:  # noqa: N802
        return QSize(0, round(1.7 * option.fontMetrics.height()))

    def paint(
        self, painter: QPainter | None, option: QStyleOptionViewItem, index: QModelIndex
    ) -> None:
        assert painter is not None
        theme, font, score = self._view.theme, QFont(option.font), index.data(_POINTS)
        is_current = bool(option.state & QStyle.StateFlag.State_Selected)
        painter.save()
        if is_current:
            has_focus = self._view.hasFocus()
            painter.setRenderHint(QPainter.RenderHint.Antialiasing)
            painter.setPen(pen(QColor(theme.inside if has_focus else theme.lane), 1 + has_focus))
            painter.setBrush(QColor(theme.surface))
            painter.drawRoundedRect(QRectF(option.rect).adjusted(1, 1, -1, -1), 6, 6)
        area, middle = option.rect.adjusted(6, 0, -6, 0), Qt.AlignmentFlag.AlignVCenter
        if score is not None:
            painter.setFont(font)
            painter.setPen(QColor(theme.good if score.is_full else theme.muted))
            painter.drawText(area, middle | Qt.AlignmentFlag.AlignRight, str(score))
            area.adjust(0, 0, -painter.fontMetrics().horizontalAdvance(f" {score}"), 0)
        font.setBold(is_current)
        painter.setFont(font)
        painter.setPen(QColor(theme.text))
        title = painter.fontMetrics().elidedText(
            index.data(), Qt.TextElideMode.ElideRight, area.width()
        )
        painter.drawText(area, middle, title)
        painter.restore()
