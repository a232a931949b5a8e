"""Small widgets that several panels use."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from functools import partial
from html import escape

from PyQt6.QtCore import (
    QEvent,
    QMargins,
    QPoint,
    QRect,
    QRectF,
    QSize,
    Qt,
    QTimer,
    pyqtSignal,
)
from PyQt6.QtGui import (
    QColor,
    QFont,
    QFontMetrics,
    QGuiApplication,
    QKeyEvent,
    QPainter,
    QPaintEvent,
    QPalette,
)
from PyQt6.QtWidgets import (
    QFrame,
    QGridLayout,
    QHBoxLayout,
    QLabel,
    QLineEdit,
    QMenu,
    QPlainTextEdit,
    QPushButton,
    QScrollArea,
    QSizePolicy,
    QTabBar,
    QTabWidget,
    QToolButton,
    QWidget,
)

from emulators.window.widgets.theme import (
    LEAST_TYPE,
    MARGIN,
    Theme,
    as_tooltip,
    blend,
    pen,
    sized,
    text_width,
)


def describe_widget(widget: QWidget, name: str, description: str) -> None:
    """Tell screen readers what a widget is."""
    widget.setAccessibleName(name)
    widget.setAccessibleDescription(description)


def changes_room(event: QEvent | None) -> bool:
    """Return whether a widget has to lay out its text anew after an event."""
    kinds = (QEvent.Type.Resize, QEvent.Type.FontChange, QEvent.Type.Show)
    return event is not None and event.type() in kinds


def fit_to_screen(window: QWidget, width: int, height: int) -> None:
    """Give a window a size, or as much of it as fits on its screen together with a frame."""
    screen = window.screen()
    if screen is not None and QGuiApplication.platformName() != "offscreen":
        room = screen.availableGeometry().size() - _FRAME
        width, height = min(width, room.width()), min(height, room.height())
    window.resize(width, height)


_FRAME = QSize(16, 48)
"""Room for the border and the title of a window, whose size is known only once it is shown."""
_ENTER = (Qt.Key.Key_Return, Qt.Key.Key_Enter)
FOCUS_MARK_WIDTH = 3
_TAB = 4
_TAB_PADDING = 16
_LONGEST_PREPOSITION = 2
_MOST_LINES = 5
"""Lines of a banner below its first one."""


def claim_keys(event: QEvent | None, keys: Collection[Qt.Key]) -> bool:
    """If Qt asks whether a widget needs one of these keys more than its window does, say yes."""
    if not isinstance(event, QKeyEvent) or event.type() != QEvent.Type.ShortcutOverride:
        return False
    if event.key() not in keys:
        return False
    event.accept()
    return True


class LineEdit(QLineEdit):
    """Text field that keeps the usual meaning of Tab and Return."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setClearButtonEnabled(True)

    def event(self, event: QEvent | None) -> bool:
        """Handle Tab and Return here, so that they trigger no action of the window."""
        if claim_keys(event, (Qt.Key.Key_Tab, *_ENTER)):
            return True
        return super().event(event)

    def keyPressEvent(self, event: QKeyEvent | None) -> None:  # noqa: N802
        """Leave the field with Escape."""
        if event is not None and event.key() == Qt.Key.Key_Escape:
            self.clearFocus()
            return
        super().keyPressEvent(event)
        if event is not None and event.key() in _ENTER:
            event.accept()  # it is not the window's, too


class Button(QPushButton):
    """Button that Return presses, too; with Shift where Return is a key of the window."""

    def keyPressEvent(self, event: QKeyEvent | None) -> None:  # noqa: N802
        """Press the button with Return."""
        if event is not None and event.key() in _ENTER:
            self.click()
        else:
            super().keyPressEvent(event)


class FlatButton(Button):
    """Button with round corners. A click leaves the keyboard focus where it is.

    Only the keyboard gives it the focus. Space, Return and Tab stay keys of the window even then,
    so Shift+Return presses it, and the arrow keys move on. One that `is_strong` is dark, and one
    that `is_lit` shows that something is switched on.
    """

    def __init__(self, text: str, tip: str, parent: QWidget | None = None) -> None:
        super().__init__(text, parent)
        self.is_strong = self.is_lit = False
        self.widest_text = ""
        """The button is wide enough for this text too, so that it keeps its size."""
        self.setToolTip(tip)
        self.setFocusPolicy(Qt.FocusPolicy.TabFocus)

    def sizeHint(self) -> QSize:  # noqa: N802
        """Return the size of the text with some room around it."""
        line = self.fontMetrics().height()
        texts = (self.text(), self.widest_text)
        width = max(text_width(self.font(), text, self.is_strong) for text in texts)
        return QSize(round(max(width, 1.2 * line) + 1.3 * line), line + 14)

    def minimumSizeHint(self) -> QSize:  # noqa: N802
        """Return the usual size, so that the text is never cut."""
        return self.sizeHint()

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the button in the colors of its palette."""
        colors, font = self.palette(), QFont(self.font())
        ground, ink = colors.button().color(), colors.buttonText().color()
        edge = QColor(blend(ground.name(), ink.name(), 0.35))
        if self.is_strong and self.isEnabled():
            ground, ink, edge = ink, ground, ink
        elif self.is_lit:
            ground, ink = colors.highlight().color(), colors.highlightedText().color()
        if self.isDown():
            ground = QColor(blend(ground.name(), ink.name(), 0.15))
        font.setBold(self.is_strong)
        # The face shrinks, so that the focus mark stands clear of it in any color.
        inset = 4.5 if self.hasFocus() else 0.5
        with QPainter(self) as painter:
            painter.setRenderHint(QPainter.RenderHint.Antialiasing)
            painter.setPen(pen(ground if self.hasFocus() else edge))
            painter.setBrush(ground)
            face = QRectF(self.rect()).adjusted(inset, inset, -inset, -inset)
            painter.drawRoundedRect(face, 5, 5)
            painter.setPen(ink)
            painter.setFont(font)
            painter.drawText(self.rect(), Qt.AlignmentFlag.AlignCenter, self.text())
            if self.hasFocus():
                paint_focus_mark(painter, self)


def paint_focus_mark(painter: QPainter, widget: QWidget) -> None:
    """Paint the mark of the keyboard focus along the edge of a widget."""
    inset = FOCUS_MARK_WIDTH / 2
    painter.setRenderHint(QPainter.RenderHint.Antialiasing)
    painter.setPen(pen(widget.palette().highlight().color(), FOCUS_MARK_WIDTH))
    painter.setBrush(Qt.BrushStyle.NoBrush)
    painter.drawRoundedRect(QRectF(widget.rect()).adjusted(inset, inset, -inset, -inset), 6, 6)


class Card(QWidget):
    """Sheet with round corners on which a view lies."""

    def __init__(self, view: QWidget) -> None:
        super().__init__()
        layout = QHBoxLayout(self)
        layout.setContentsMargins(4, 4, 4, 4)
        layout.addWidget(view)

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the sheet and its edge."""
        with QPainter(self) as painter:
            painter.setRenderHint(QPainter.RenderHint.Antialiasing)
            painter.setPen(pen(self.palette().midlight().color()))
            painter.setBrush(self.palette().base())
            painter.drawRoundedRect(QRectF(self.rect()).adjusted(0.5, 0.5, -0.5, -0.5), 10, 10)


class TextTabs(QTabWidget):
    """Pages whose tabs are plain words; that of the shown page is underlined."""

    def __init__(self) -> None:
        super().__init__()
        self.setTabBar(_TextTabBar())
        self.setDocumentMode(True)
        self.setUsesScrollButtons(False)

    def event(self, event: QEvent | None) -> bool:
        """Give the tabs the smallest legible type if they have no room in larger type."""
        if changes_room(event) and isinstance(bar := self.tabBar(), _TextTabBar):
            font = self.font()
            fits = bar.least_width(font) <= self.width()
            bar.setFont(font if fits else sized(font, LEAST_TYPE))
        return super().event(event)

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint no frame."""


class _TextTabBar(QTabBar):
    """A tab without room for its title shows one word of that, and is never cut."""

    def tabSizeHint(self, index: int) -> QSize:  # noqa: N802
        return self._size_for(self.tabText(index))

    def minimumTabSizeHint(self, index: int) -> QSize:  # noqa: N802
        return self._size_for(self._short_title(index))

    def tabLayoutChange(self) -> None:  # noqa: N802
        if self.expanding():
            self.setExpanding(False)

    def shown_text(self, index: int) -> str:
        """Return as much of the title of a tab as it shows."""
        title = self.tabText(index)
        fits = self._size_for(title).width() <= self.tabRect(index).width()
        return title if fits else self._short_title(index)

    def least_width(self, font: QFont) -> int:
        """Return the width that the short titles of all tabs need in a font."""
        words = map(self._short_title, range(self.count()))
        return sum(QFontMetrics(font).horizontalAdvance(word) + _TAB_PADDING for word in words)

    def _short_title(self, index: int) -> str:
        """Return the first word of a title, or "Transit" for "In transit"."""
        first, *others = self.tabText(index).split(" ")
        if others and len(first) <= _LONGEST_PREPOSITION:
            return others[0].capitalize()
        return first.rstrip(",")

    def _size_for(self, text: str) -> QSize:
        metrics = self.fontMetrics()
        return QSize(metrics.horizontalAdvance(text) + _TAB_PADDING, metrics.height() + 5)

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        colors = self.palette()
        with QPainter(self) as painter:
            for index in range(self.count()):
                area = self.tabRect(index).adjusted(4, 0, 0, -2)
                text = self.shown_text(index)
                is_chosen = index == self.currentIndex() and self.count() > 1
                painter.setPen((colors.text() if is_chosen else colors.placeholderText()).color())
                painter.drawText(area, Qt.AlignmentFlag.AlignVCenter, text)
                if is_chosen:
                    width = self.fontMetrics().horizontalAdvance(text)
                    painter.fillRect(area.x(), area.bottom(), width, 2, colors.text())


class OutputText(QPlainTextEdit):
    """Text area for the output of a run."""

    def __init__(self, description: str, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setReadOnly(True)
        self.setUndoRedoEnabled(False)
        describe_widget(self, "Output", description)
        self._fit()

    def changeEvent(self, event: QEvent | None) -> None:  # noqa: N802
        """Adapt the width of tabs when the font changes."""
        super().changeEvent(event)
        if event is not None and event.type() == QEvent.Type.FontChange:
            self._fit()

    def _fit(self) -> None:
        self.setTabStopDistance(_TAB * self.fontMetrics().horizontalAdvance(" "))


class Banner(QFrame):
    """Strip that shows an error or a remark."""

    ground_margins = QMargins(MARGIN, 0, MARGIN, 4)
    text_margins = QMargins(14, 4, 4, 4)
    first_line_size = "+1"

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        describe_widget(self, "Message", "What went wrong, or a remark")
        self.label = QLabel(self)
        self.label.setWordWrap(True)
        self.label.setTextFormat(Qt.TextFormat.RichText)
        self.label.setTextInteractionFlags(Qt.TextInteractionFlag.TextSelectableByMouse)
        self.label.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Preferred)
        button = QToolButton(self)
        button.setText("✕")
        button.setAutoRaise(True)
        button.setAccessibleName("Close the message")
        button.setToolTip("Close (Esc)")
        button.clicked.connect(self.hide)
        layout = QHBoxLayout(self)
        layout.setContentsMargins(self.ground_margins + self.text_margins)
        layout.addWidget(self.label, 1)
        layout.addWidget(button, 0, Qt.AlignmentFlag.AlignTop)
        self._bad, self._text = True, ""
        self._timer = QTimer(self)
        self._timer.setSingleShot(True)
        self._timer.timeout.connect(self.hide)
        self.hide()

    @property
    def text(self) -> str:
        """The visible text, or an empty one."""
        return "" if self.isHidden() else self._text

    def say(self, text: str, theme: Theme, bad: bool = True) -> None:
        """Show a text; a remark disappears after some time."""
        self._bad, self._text = bad, text
        first, *others = escape(text).split("\n")
        if len(others) > _MOST_LINES:
            others[_MOST_LINES - 1 :] = [f"… hover for {len(others) - _MOST_LINES + 1} more lines"]
        rest = "".join(f"\n{line}" for line in others)
        self.label.setToolTip(as_tooltip(text))
        first = f"<font size='{self.first_line_size}'>{first}</font>"
        self.label.setText(f"<p style='white-space:pre-wrap'>{first}{rest}")
        self.dress(theme)
        self.show()
        if bad:
            self._timer.stop()
        else:
            self._timer.start(20_000)

    def dress(self, theme: Theme) -> None:
        """Set the colors of a theme."""
        color = theme.bad if self._bad else theme.inside
        colors = QPalette()
        colors.setColor(QPalette.ColorRole.Window, QColor(blend(theme.surface, color, 0.13)))
        self.setPalette(colors)

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the colored ground."""
        with QPainter(self) as painter:
            area = self.rect().marginsRemoved(self.ground_margins)
            paint_strip(painter, area, self.palette().window().color())


def paint_strip(painter: QPainter, area: QRect, ground: QColor) -> None:
    """Paint the ground of a remark, with round corners."""
    painter.setRenderHint(QPainter.RenderHint.Antialiasing)
    painter.setPen(Qt.PenStyle.NoPen)
    painter.setBrush(ground)
    painter.drawRoundedRect(area, 7, 7)


def table_of(content: Iterable[Iterable[str | QWidget]], title: str) -> QScrollArea:
    """Return a table of texts and widgets, with a list for each row."""
    inside, area = QWidget(), QScrollArea()
    grid = QGridLayout(inside)
    for row, elements in enumerate(content):
        for column, one in enumerate(elements):
            grid.addWidget(QLabel(one) if isinstance(one, str) else one, row, column)
    area.setWindowTitle(title)
    area.setWidgetResizable(True)
    area.setWidget(inside)
    return area


signal = partial(pyqtSignal, arguments=())
"""``pyqtSignal``; the types that PyQt 6.12 ships ask for names of arguments, which nobody reads."""


def open_menu(menu: QMenu, place: QPoint) -> None:
    """Show a menu at a point of the screen, unless it has nothing to offer."""
    menu.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
    if menu.isEmpty():
        menu.deleteLater()
    else:
        menu.popup(place)
