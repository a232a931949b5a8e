"""The main area of the window, which divides its space among the pictures and three panes.

The panes are the *side* pane with a device's state and code, the *answer* to a "why" question, and
the *lists*. Heights in this module that are given in lines count multiples of the smallest font.
"""

from __future__ import annotations

from enum import Enum, auto

from PyQt6.QtCore import QEvent, QObject, Qt
from PyQt6.QtGui import QResizeEvent
from PyQt6.QtWidgets import QSplitter, QWidget

from emulators.ui.window.actions import Actions
from emulators.ui.window.model.session import Session
from emulators.ui.window.model.why_navigation import WhyNavigator
from emulators.ui.window.views.inspector import CODE_SHARE, STATE_SHARE, Inspector
from emulators.ui.window.views.network_view import NetworkView
from emulators.ui.window.views.pictures import (
    EQUAL_WIDTHS,
    WIDE_NETWORK_WIDTHS,
    Pictures,
    fill_splitter,
    set_splitter_shares,
)
from emulators.ui.window.views.spacetime_view import SpaceTimeView
from emulators.ui.window.views.why_pane import WhyPane
from emulators.ui.window.widgets.containers import Card
from emulators.ui.window.widgets.fonts import MIN_LEGIBLE_SIZE
from emulators.ui.window.widgets.qt_helpers import create_delayed_call
from emulators.ui.window.widgets.theme import MARGIN
from emulators.views.visualization.description import NOBODY
from emulators.views.visualization.failure.wording import find_raising_device
from emulators.views.visualization.network.lane_table import measure_comfortable_height

# The shares of the area's height with which the panes open.
_LISTS_SHARE = 0.33
_MAX_ANSWER_SHARE = 0.45
# The shares of its width that the column beside the pictures takes.
_STATE_COLUMN_SHARE = 0.25
_CODE_COLUMN_SHARE = 0.4
_MAX_CODE_COLUMN_SHARE = 0.52  # On a laptop, the code needs half, give or take the font.

_PANE_COLUMN_WIDTH = 36 * MIN_LEGIBLE_SIZE
_MIN_PICTURES_WIDTH = 34 * MIN_LEGIBLE_SIZE
"""Below this many pixels, the devices and the diagram are not both readable."""

_MIN_NETWORK_LINES = 14.5
"""The height that the network keeps above the panes. It is enough for a table of six devices."""
_CARD_PADDING_LINES = 0.5
_MIN_LISTS_HEIGHT = 10 * MIN_LEGIBLE_SIZE
_MIN_USEFUL_PANE_LINES = 7.5
"""The area counts as low if less than this is left for each pane below the pictures."""
_MIN_PANE_SIZE = 6 * MIN_LEGIBLE_SIZE
"""The pixels to which pictures and panes can shrink, so that the window fits on its screen."""
_NARROW_WIDTH = 70 * MIN_LEGIBLE_SIZE
"""Below this many pixels, half of the width is too little for a crowded network, and the lists
have no room beside the side pane."""
_TALL_WINDOW_HEIGHT = 56 * MIN_LEGIBLE_SIZE
"""From this many pixels on, a window has room for the side pane and another one."""
_TOP_MARGIN = 2
_VISIBILITY_EVENTS = (QEvent.Type.ShowToParent, QEvent.Type.HideToParent)


class _SideContext(Enum):
    """A situation that has its own default for the side pane, and remembers the user's choice."""

    NORMAL = auto()
    SHORT_OF_SPACE = auto()
    AT_EXCEPTION = auto()


class MainArea(QSplitter):
    """Arranges the `pictures`, and the panes `side`, `answer` and `lists`.

    The side pane is in a column to the right of the pictures, and the other two are below them.
    If the area is too low for that, they join the column. Beside code, the lists always do, so
    that Tab does not move the pictures. Unless the window is tall, they then replace the state.
    Every change of the situation ends in `make_room`.
    """

    def __init__(
        self,
        session: Session,
        questions: WhyNavigator,
        actions: Actions,
        *,
        network: NetworkView,
        spacetime: SpaceTimeView,
        inspector: Inspector,
        why: WhyPane,
        panels: QWidget,
    ) -> None:
        super().__init__()
        self._session = session
        self._questions = questions
        self._actions = actions
        self._network = network
        self._spacetime = spacetime
        self._inspector = inspector
        self._why = why

        self.is_lecture_view = False
        self._side_choices: dict[_SideContext, bool] = {}
        self._is_network_crowded = False
        self._widths = (0, 0)
        """The widths of the pictures and the column, apart from the user's adjustment."""
        self._sized_panes: list[QWidget] = []
        """The panes that were open below the pictures when the height was last divided."""

        self.pictures = Pictures(session, network, spacetime)
        self.diagram = self.pictures.diagram
        self.side = Card(inspector)
        self.answer = Card(why)
        self.lists = Card(panels)
        self._stack = QSplitter(Qt.Orientation.Vertical)
        """Holds the pictures and the panes below them."""
        self._column = QSplitter(Qt.Orientation.Vertical)
        self._lay_out()

        # The height that a pane needs is known only once it has its width.
        self._height_timer = create_delayed_call(self, self._divide_height)
        # A splitter crashes if a pane is taken from it while it resizes its children.
        self._placement_timer = create_delayed_call(self, self.make_room)
        self._connect_signals()

    def _lay_out(self) -> None:
        fill_splitter(self._stack, {self.pictures: 2, self.answer: 1, self.lists: 1})
        fill_splitter(self._column, {self.side: 1})
        fill_splitter(self, {self._stack: 1, self._column: 1})
        self.answer.hide()
        self.lists.hide()
        for widget in (self.pictures, self.side, self.answer, self.lists):
            widget.setMinimumSize(_MIN_PANE_SIZE, _MIN_PANE_SIZE)
        self.setMinimumHeight(2 * _MIN_PANE_SIZE)  # Opening a pane must not enlarge the window.
        self.setContentsMargins(MARGIN, _TOP_MARGIN, MARGIN, 0)

    def _connect_signals(self) -> None:
        self.lists.installEventFilter(self)
        self._session.compared.connect(self.make_room)
        self._session.code_toggled.connect(self._on_code_toggled)
        self._questions.changed.connect(self._on_answer_changed)
        # This is queued because the network emits it in the middle of its layout.
        self._network.crowded.connect(self._on_network_crowded, Qt.ConnectionType.QueuedConnection)
        self._network.laid_out.connect(self._placement_timer.start)
        self._why.enlarge_button.toggled.connect(self._on_answer_enlarged)
        self._why.laid_out.connect(self._height_timer.start)

    def show_lecture_view(self, on: bool) -> None:
        """Switch between the lecture view and the full view, and reset the side pane's choices."""
        self.is_lecture_view = on
        self._side_choices.clear()
        self._network.opens_menu_at_once = on
        self.make_room()

    def show_side(self, on: bool) -> None:
        """Show or hide the side pane, and remember that choice for situations like this one."""
        if on != self._wants_side:
            self._side_choices[self._side_context] = on
        self.make_room()

    def forget_crowding(self) -> None:
        """Forget that the network was crowded. Call this when another run is opened."""
        self._is_network_crowded = False

    # -- where the panes are, and how large

    def make_room(self) -> None:
        """Show, place and size the panes and the pictures as the situation requires."""
        wants_side = self._wants_side
        self._actions["side"].setChecked(wants_side)
        is_answer_enlarged = self._why.enlarge_button.isChecked()
        shows_side = wants_side and not is_answer_enlarged
        shows_code = shows_side and self._session.shows_code
        self.side.setVisible(shows_side)
        self.pictures.setHidden(is_answer_enlarged)

        spare_lines = (self.height() - self._min_picture_height) / MIN_LEGIBLE_SIZE
        pane_count = sum(not pane.isHidden() for pane in (self.answer, self.lists))
        is_low = spare_lines < pane_count * _MIN_USEFUL_PANE_LINES and not is_answer_enlarged
        self._move_pane(self.answer, self._column if is_low else self._stack)
        self._move_pane(self.lists, self._column if is_low or shows_code else self._stack)
        has_pane_in_column = bool(self._list_open_panes(self._column))
        self._column.setVisible(shows_side or has_pane_in_column)
        self._inspector.tabs.setHidden(
            shows_code and has_pane_in_column and not self._is_window_tall
        )

        self._divide_width(shows_code=shows_code, has_pane_in_column=has_pane_in_column)
        if self._list_open_panes(self._stack) != self._sized_panes:
            self._height_timer.start()

    def _move_pane(self, pane: QWidget, splitter: QSplitter) -> None:
        if pane.parentWidget() is splitter:
            return
        focus_widget = self.focusWidget()
        splitter.show()  # A hidden widget could not keep the focus.
        splitter.insertWidget(1 if pane is self.answer else splitter.count(), pane)
        if focus_widget is not None and focus_widget.isVisible():
            focus_widget.setFocus()
        pane_count = self._column.count() - 1
        set_splitter_shares(self._column, [CODE_SHARE] + [STATE_SHARE] * pane_count)

    def _list_open_panes(self, splitter: QSplitter) -> list[QWidget]:
        panes = (self.answer, self.lists)
        return [pane for pane in panes if pane.parentWidget() is splitter and not pane.isHidden()]

    def _divide_width(self, *, shows_code: bool, has_pane_in_column: bool) -> None:
        width = self.contentsRect().width() - self.handleWidth()
        if self._column.isHidden():
            column_width = 0
        elif shows_code:
            max_width = min(round(_MAX_CODE_COLUMN_SHARE * width), width - _MIN_PICTURES_WIDTH)
            column_width = min(self._inspector.width_for_code, max_width)
            column_width = max(column_width, round(_CODE_COLUMN_SHARE * width))
        else:
            column_width = round(_STATE_COLUMN_SHARE * width)
        if has_pane_in_column:
            column_width = max(column_width, min(_PANE_COLUMN_WIDTH, width // 2))
        pictures_width = width - column_width

        pane_replaces_diagram = has_pane_in_column and pictures_width < _MIN_PICTURES_WIDTH
        self.pictures.show_diagram(self._spacetime.is_comparing or not pane_replaces_diagram)
        if (pictures_width, column_width) != self._widths:
            self._widths = (pictures_width, column_width)
            self.forget_crowding()  # The network reports it again if it still applies.
            self.setSizes(self._widths)

        is_tight = self._is_presenting or self._has_answer or pictures_width < _NARROW_WIDTH
        needs_wide_network = self._is_network_crowded and is_tight
        self.pictures.share_width(WIDE_NETWORK_WIDTHS if needs_wide_network else EQUAL_WIDTHS)

    def _divide_height(self) -> None:
        """Give the bottom panes the heights they want, as far as the pictures stay readable."""
        if self.pictures.isHidden() or not self.isVisible():
            return
        panes = self._list_open_panes(self._stack)
        total_height = sum(self._stack.sizes())
        answer_padding = self.answer.height() - self._why.height()
        full_answer_height = self._why.needed_height + answer_padding

        wanted_heights: dict[QWidget, float] = {}
        if self.lists in panes:
            was_open = self.lists in self._sized_panes
            initial_height = max(_MIN_LISTS_HEIGHT, _LISTS_SHARE * total_height)
            wanted_heights[self.lists] = self.lists.height() if was_open else initial_height
        if self.answer in panes:
            max_height = _MAX_ANSWER_SHARE * (total_height - sum(wanted_heights.values()))
            wanted_heights[self.answer] = min(full_answer_height, max_height)
        self._sized_panes = panes

        # If that leaves the pictures too little, both panes shrink by the same factor.
        available_height = max(0.0, total_height - self._min_picture_height)
        scale = min(1.0, available_height / max(1.0, sum(wanted_heights.values())))
        sizes = [0] * self._stack.count()
        for pane, height in wanted_heights.items():
            sizes[self._stack.indexOf(pane)] = max(_MIN_PANE_SIZE, round(scale * height))
        sizes[self._stack.indexOf(self.pictures)] = total_height - sum(sizes)
        self._stack.setSizes(sizes)
        self._why.enlarge_button.setVisible(full_answer_height > self.answer.height())

    @property
    def _min_picture_height(self) -> float:
        """The height, in pixels, that the pictures need in order to stay readable."""
        table = self._network.lane_board
        lines = _MIN_NETWORK_LINES if table is None else measure_comfortable_height(table)
        return (_CARD_PADDING_LINES + lines) * MIN_LEGIBLE_SIZE

    # -- what is shown

    @property
    def _has_answer(self) -> bool:
        return self._questions.answer is not None

    @property
    def _is_presenting(self) -> bool:
        return self._actions["present"].isChecked()

    @property
    def _is_window_tall(self) -> bool:
        window = self.window()
        assert window is not None
        return window.height() >= _TALL_WINDOW_HEIGHT

    @property
    def _wants_side(self) -> bool:
        """Whether the side pane should be shown now, by the user's choice or else by default."""
        context = self._side_context
        if context in self._side_choices:
            return self._side_choices[context]
        if context is _SideContext.AT_EXCEPTION:
            return True
        if context is _SideContext.SHORT_OF_SPACE or self._session.story is not None:
            return False
        # In the lecture view, only a student's own program opens with its code.
        return not (self.is_lecture_view and self._session.is_reference)

    @property
    def _side_context(self) -> _SideContext:
        """The current situation, as far as it matters for showing the side pane."""
        if self._has_unexplained_exception and not self._spacetime.is_comparing:
            return _SideContext.AT_EXCEPTION
        if self._is_short_of_space:
            return _SideContext.SHORT_OF_SPACE
        return _SideContext.NORMAL

    @property
    def _has_unexplained_exception(self) -> bool:
        """Whether a device has raised an exception at this step, and no answer shows the line."""
        snapshot = self._session.snapshot
        if snapshot is None or find_raising_device(snapshot.step) == NOBODY:
            return False
        answer = self._questions.answer
        return answer is None or not any(line.is_marked for line in answer.why.lines)

    @property
    def _is_short_of_space(self) -> bool:
        """Whether the diagram needs the space that the side pane would take."""
        if self._spacetime.is_comparing or self._is_presenting:
            return True
        if self._is_window_tall:
            return False
        snapshot = self._session.snapshot
        shows_failure = snapshot is not None and snapshot.step.is_focused
        lists_need_column = not self.lists.isHidden() and self.width() < _NARROW_WIDTH
        return shows_failure or self._has_answer or lists_need_column

    # -- events

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Move the panes to where they have room."""
        super().resizeEvent(event)
        self._placement_timer.start()

    def eventFilter(self, watched: QObject | None, event: QEvent | None) -> bool:  # noqa: N802
        """Divide the space again when the lists are opened or closed."""
        if event is not None and event.type() in _VISIBILITY_EVENTS:
            self.make_room()
        return False

    def _on_code_toggled(self, shows_code: bool) -> None:
        if shows_code:
            self.show_side(True)
        else:
            self.make_room()

    def _on_answer_enlarged(self, is_enlarged: bool) -> None:
        if is_enlarged:  # The pictures are about to be hidden, and may have the focus.
            self._why.steps.setFocus()
        self.make_room()

    def _on_network_crowded(self) -> None:
        if not self._is_network_crowded:
            self._is_network_crowded = True
            self.make_room()

    def _on_answer_changed(self) -> None:
        if not self._has_answer and self.answer.isAncestorOf(self.focusWidget()):
            self._network.setFocus()
        self.answer.setVisible(self._has_answer)
        self.make_room()
