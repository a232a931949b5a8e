"""Main area of the window: divides its room among diagrams, state and code, answer and lists."""

from __future__ import annotations

from PyQt6.QtCore import QEvent, QObject, Qt, QTimer
from PyQt6.QtGui import QResizeEvent
from PyQt6.QtWidgets import QSplitter, QWidget

from emulators.visualization.description import NOBODY
from emulators.visualization.failure.wording import find_raising_device
from emulators.visualization.network.lane_table import measure_comfortable_height
from emulators.window.actions import Actions
from emulators.window.model.session import Session
from emulators.window.model.why_navigation import WhyNavigator
from emulators.window.views.network_view import NetworkView
from emulators.window.views.pictures import (
    DEFAULT_WIDTHS,
    EQUAL_WIDTHS,
    WIDE_NETWORK_WIDTHS,
    Pictures,
    divide,
)
from emulators.window.views.spacetime_view import SpaceTimeView
from emulators.window.views.why_pane import WhyPane
from emulators.window.widgets.basic import Card
from emulators.window.widgets.theme import LEAST_TYPE, MARGIN

_MOST_FOR_ANSWER = 0.45
"""Share of the height below the headline that an answer takes by itself."""
_SIDE_SHARE = 0.36
_LISTS_SHARE = 0.33
"""Shares of that height with which state and code, and the lists, open."""
_LEAST_NETWORK = 14.5
"""Lines that the network keeps above other panes: enough for six devices in a table."""
_CARD_EDGES = 0.5
_LEAST_USEFUL_PANE = 7.5
"""Lines that are left for a pane below the pictures, unless the area is too low for one."""
_COLUMN_SHARES = (13, 7)
"""Shares of the height for the diagram, and for state and code below it."""
_USUALLY, _NO_ROOM, _AT_ERROR = "usually", "without room", "at an error"
_LEAST_PART = 6
"""Lines to which diagrams, answer and lists shrink, so that a window stays within its screen."""
_SHOWN_OR_HIDDEN = (QEvent.Type.ShowToParent, QEvent.Type.HideToParent)
_NARROW = 70
"""Width, in sizes of the letters, of which a half is too little for a crowded network."""
_ROOMY = 56
"""Height of a window, in lines, that has room for an answer beside state and code."""


class MainArea(QSplitter):
    """The `pictures` above the `answer` to a question and the `lists`.

    State and code are the `side`. They stand below the `diagram`, or below both pictures if these
    can become one card. Where the area is too low for a pane below the pictures, the answer and
    the lists take the place of the diagram, so that they and the devices stay readable.
    """

    def __init__(
        self,
        session: Session,
        questions: WhyNavigator,
        actions: Actions,
        *,
        network: NetworkView,
        spacetime: SpaceTimeView,
        inspector: QWidget,
        why: WhyPane,
        panels: QWidget,
    ) -> None:
        super().__init__(Qt.Orientation.Vertical)
        self._session, self._questions, self._actions = session, questions, actions
        self._network, self._spacetime, self._why = network, spacetime, why
        self.is_lecture_view = False
        self._side_wishes: dict[str, bool] = {}
        self._is_crowded = False
        self._is_low = self._side_spans_both = False
        self._open_panes: list[QWidget] = []
        self.pictures = Pictures(session, network, spacetime)
        self.diagram = self.pictures.diagram
        self.side = Card(inspector)
        self.answer, self.lists = Card(why), Card(panels)
        divide(self, [self.pictures, self.answer, self.lists], [2, 1, 1])
        divide(self.pictures.column, [self.diagram, self.side], _COLUMN_SHARES)
        self.answer.hide()
        self.lists.hide()
        for part in (self.pictures, self.side, self.answer, self.lists):
            part.setMinimumHeight(_LEAST_PART * LEAST_TYPE)
        for pane in (self.answer, self.lists):  # Beside a table, they must not widen the window.
            pane.setMinimumWidth(_LEAST_PART * LEAST_TYPE)
        self.lists.installEventFilter(self)
        self.setContentsMargins(MARGIN, 2, MARGIN, 0)
        self._fitting = QTimer(self)  # waits until the pane has its width
        self._fitting.setSingleShot(True)
        self._fitting.timeout.connect(self._share_height)
        # A splitter crashes if a pane is taken from it while it resizes its children.
        self._placing = QTimer(self)
        self._placing.setSingleShot(True)
        self._placing.timeout.connect(self._place_panes)
        session.compared.connect(lambda found: self.make_room())
        network.crowded.connect(self._on_crowded, Qt.ConnectionType.QueuedConnection)
        questions.changed.connect(self._on_answer)
        session.code_toggled.connect(self._on_code_toggled)
        network.laid_out.connect(self._placing.start)
        why.more.toggled.connect(self._on_answer_enlarged)
        why.laid_out.connect(self._fitting.start)

    def show_lecture_view(self, on: bool) -> None:
        """Switch between the lecture view and the usual one.

        In the lecture view the pictures have the whole area, until `show_side` asks for more.
        Only a student's own program opens with its code.
        """
        self.is_lecture_view = on
        self._side_wishes.clear()
        self.pictures.show_lecture_view(on)
        self.make_room()

    def show_side(self, on: bool) -> None:
        """Show or hide state and code; the wish is kept for moments like this."""
        if on != self._wants_side:
            self._side_wishes[self._occasion] = on
        self.make_room()

    def forget_crowding(self) -> None:
        """Forget that the network was crowded, as another run is opened."""
        self._is_crowded = False

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Move the panes to where they have room."""
        super().resizeEvent(event)
        self._placing.start()

    def eventFilter(self, watched: QObject | None, event: QEvent | None) -> bool:  # noqa: N802
        """Share the height anew when the lists are opened or closed."""
        if event is not None and event.type() in _SHOWN_OR_HIDDEN:
            self.make_room()
        return False

    @property
    def _wants_side(self) -> bool:
        """Whether state and code are to be shown now."""
        occasion = self._occasion
        session = self._session
        if occasion in self._side_wishes:
            return self._side_wishes[occasion]
        if occasion == _USUALLY:
            return session.story is None and not (self.is_lecture_view and session.is_reference)
        return occasion == _AT_ERROR

    @property
    def _needs_room(self) -> bool:
        """Whether the diagram shows a failure or two branches, is shown to a hall, or has to share
        a low window with an answer, or in the lecture view with the lists.
        """
        snapshot, is_presented = self._session.snapshot, self._actions["present"].isChecked()
        is_focused = snapshot is not None and snapshot.step.is_focused
        height = (self.window() or self).height()
        has_lists = (self.is_lecture_view or self._is_low) and not self.lists.isHidden()
        is_shared = self._questions.answer is not None or has_lists
        is_tight = is_shared and height < _ROOMY * LEAST_TYPE
        return is_focused or self._spacetime.is_comparing or is_presented or is_tight

    @property
    def _occasion(self) -> str:
        """What decides whether state and code are shown. The line of an exception is, unless an
        answer has it.
        """
        snapshot, answer = self._session.snapshot, self._questions.answer
        is_error = snapshot is not None and find_raising_device(snapshot.step) != NOBODY
        is_answered = answer is not None and any(line.is_marked for line in answer.why.lines)
        if is_error and not is_answered and not self._spacetime.is_comparing:
            return _AT_ERROR
        return _NO_ROOM if self._needs_room else _USUALLY

    def make_room(self) -> None:
        """Fold state and code away while the diagram needs their room. In a presentation, above
        an answer, or in a narrow lecture view, a crowded network takes width from the diagram.
        """
        is_wanted = self._wants_side
        self._actions["side"].setChecked(is_wanted)
        is_enlarged = self._why.more.isChecked()
        has_answer = self._questions.answer is not None
        has_pane = has_answer or not self.lists.isHidden()
        gives_way = self._is_low and has_pane and not self._spacetime.is_comparing
        self.side.setVisible(is_wanted and not is_enlarged)
        self.pictures.setHidden(is_enlarged and not self._is_low)
        self.pictures.devices.setHidden(is_enlarged and self._is_low)
        self.pictures.show_diagram(not gives_way)
        self.pictures.share_column(is_wanted and self._is_low)

        is_tight = self._actions["present"].isChecked() or has_answer
        is_narrow = self.is_lecture_view and self.width() < _NARROW * LEAST_TYPE
        if self._is_crowded and (is_tight or is_narrow) and not (is_wanted or gives_way):
            self.pictures.share_width(WIDE_NETWORK_WIDTHS)
        else:
            self.pictures.share_width(EQUAL_WIDTHS if self.is_lecture_view else DEFAULT_WIDTHS)
        if self._panes() != self._open_panes:
            self._fitting.start()

    def _place_panes(self) -> None:
        """Put each pane below both pictures, or into the column of the diagram."""
        spare_lines = self.height() / LEAST_TYPE - self._least_picture_lines()
        is_low = self.isVisible() and spare_lines < _LEAST_USEFUL_PANE
        spans_both = self._network.lane_board is not None and not is_low
        if (is_low, spans_both) == (self._is_low, self._side_spans_both):
            return
        self._is_low = is_low
        self._side_spans_both = spans_both
        focused = self.focusWidget()
        column = self.pictures.column
        (self if spans_both else column).insertWidget(1, self.side)
        for pane in (self.answer, self.lists):
            (column if is_low else self).addWidget(pane)
        if focused is not None and focused.isVisible():
            focused.setFocus()
        diagram_share, pane_share = _COLUMN_SHARES
        shares = [diagram_share] + [pane_share] * (column.count() - 1)
        column.setSizes([1000 * share for share in shares])
        self.make_room()

    def _on_code_toggled(self, on: bool) -> None:
        if on:
            self.show_side(True)
        else:
            self.make_room()

    def _on_answer_enlarged(self, on: bool) -> None:
        if on:  # The pictures are about to go, and may have the keyboard.
            self._why.steps.setFocus()
        self.make_room()

    def _on_crowded(self) -> None:
        if not self._is_crowded:
            self._is_crowded = True
            self.make_room()

    def _on_answer(self) -> None:
        """Show the pane of an answer, or hide it."""
        is_shown = self._questions.answer is not None
        if not is_shown and self.answer.isAncestorOf(self.focusWidget()):
            self._network.setFocus()
        self.make_room()
        self.answer.setVisible(is_shown)

    def _panes(self) -> list[QWidget]:
        """Return the panes that are open below the pictures."""
        panes = (self.side, self.answer, self.lists)
        return [pane for pane in panes if pane.parentWidget() is self and not pane.isHidden()]

    def _share_height(self) -> None:
        """Give the panes below the pictures their height, as far as the pictures stay readable.

        An answer gets what it needs. Other panes that were open before keep their height.
        """
        panes = self._panes()
        if self._is_low:
            self._why.more.setVisible(True)
        if self.pictures.isHidden() or not self.isVisible():
            return
        total = sum(self.sizes())
        wishes: dict[QWidget | None, float] = {}
        for pane, share in ((self.side, _SIDE_SHARE), (self.lists, _LISTS_SHARE)):
            if pane in panes:
                wishes[pane] = pane.height() if pane in self._open_panes else share * total
        needed = self._why.needed_height + self.answer.height() - self._why.height()
        if self.answer in panes:
            wishes[self.answer] = min(needed, _MOST_FOR_ANSWER * (total - sum(wishes.values())))
        self._open_panes = panes

        spare = max(0.0, total - self._least_picture_lines() * LEAST_TYPE)
        scale = min(1.0, spare / max(1.0, sum(wishes.values())))
        least = _LEAST_PART * LEAST_TYPE
        heights = {pane: max(least, round(scale * wish)) for pane, wish in wishes.items()}
        heights[self.pictures] = total - sum(heights.values())
        self.setSizes([heights.get(self.widget(index), 0) for index in range(self.count())])
        if self.answer in panes:
            self._why.more.setVisible(needed > heights[self.answer])

    def _least_picture_lines(self) -> float:
        board = self._network.lane_board
        return _CARD_EDGES + (measure_comfortable_height(board) if board else _LEAST_NETWORK)
