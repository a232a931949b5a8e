"""The main area of the window, which divides its space among the pictures and three panes.

The panes are the *side* pane with a device's state and code, the *answer* to a "why" question, and
the *lists*. Heights in this module that are given in lines count multiples of the smallest font.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from enum import Enum, auto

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
    DIAGRAM_HEIGHT_SHARE,
    EQUAL_WIDTHS,
    PANE_HEIGHT_SHARE,
    WIDE_NETWORK_WIDTHS,
    Pictures,
    WidthShares,
    fill_splitter,
    set_splitter_shares,
)
from emulators.window.views.spacetime_view import SpaceTimeView
from emulators.window.views.why_pane import WhyPane
from emulators.window.widgets.containers import Card
from emulators.window.widgets.fonts import MIN_LEGIBLE_SIZE
from emulators.window.widgets.theme import MARGIN

# The shares of the area's height with which the panes open.
_SIDE_SHARE = 0.36
_LISTS_SHARE = 0.33
_MAX_ANSWER_SHARE = 0.45

_MIN_NETWORK_LINES = 14.5
"""The height that the network keeps above the panes. It is enough for a table of six devices."""
_CARD_PADDING_LINES = 0.5
_MIN_USEFUL_PANE_LINES = 7.5
"""The area counts as low if less than this is left for a pane below the pictures."""
_MIN_PANE_SIZE = 6 * MIN_LEGIBLE_SIZE
"""The pixels to which pictures and panes can shrink, so that the window fits on its screen."""
_NARROW_WIDTH = 70 * MIN_LEGIBLE_SIZE
"""Below this many pixels, half of the width is too little for a crowded network."""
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

    The answer and the lists are below the pictures. The side pane is below the diagram, or below
    both pictures if those can be joined. If the area is too low for a pane below the pictures, the
    answer and the lists take the place of the diagram, so that they and the devices stay readable.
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
        self._session = session
        self._questions = questions
        self._actions = actions
        self._network = network
        self._spacetime = spacetime
        self._why = why

        self.is_lecture_view = False
        self._side_choices: dict[_SideContext, bool] = {}
        self._is_network_crowded = False
        self._is_low = False
        """Whether the area is too low for a pane below the pictures."""
        self._is_side_full_width = False
        self._sized_panes: list[QWidget] = []
        """The panes that were open below the pictures when the height was last divided."""

        self.pictures = Pictures(session, network, spacetime)
        self.diagram = self.pictures.diagram
        self.side = Card(inspector)
        self.answer = Card(why)
        self.lists = Card(panels)
        self._lay_out()

        # The height that a pane needs is known only once it has its width.
        self._height_timer = self._create_deferred_call(self._divide_height)
        # A splitter crashes if a pane is taken from it while it resizes its children.
        self._placement_timer = self._create_deferred_call(self._place_panes)
        self._connect_signals()

    def _lay_out(self) -> None:
        """Put the pictures and the panes into their initial places."""
        fill_splitter(self, {self.pictures: 2, self.answer: 1, self.lists: 1})
        fill_splitter(
            self.pictures.column, {self.diagram: DIAGRAM_HEIGHT_SHARE, self.side: PANE_HEIGHT_SHARE}
        )
        self.answer.hide()
        self.lists.hide()
        for widget in (self.pictures, self.side, self.answer, self.lists):
            widget.setMinimumHeight(_MIN_PANE_SIZE)
        for pane in (self.answer, self.lists):  # Beside a table, they must not widen the window.
            pane.setMinimumWidth(_MIN_PANE_SIZE)
        self.setContentsMargins(MARGIN, _TOP_MARGIN, MARGIN, 0)

    def _create_deferred_call(self, callback: Callable[[], None]) -> QTimer:
        """Return a timer whose `start` makes the event loop call `callback` once, later on."""
        timer = QTimer(self)
        timer.setSingleShot(True)
        timer.timeout.connect(callback)
        return timer

    def _connect_signals(self) -> None:
        self.lists.installEventFilter(self)
        self._session.compared.connect(lambda comparison: self.make_room())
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
        self.pictures.show_lecture_view(on)
        self.make_room()

    def show_side(self, on: bool) -> None:
        """Show or hide the side pane, and remember that choice for situations like this one."""
        if on != self._wants_side:
            self._side_choices[self._side_context] = on
        self.make_room()

    def forget_crowding(self) -> None:
        """Forget that the network was crowded. Call this when another run is opened."""
        self._is_network_crowded = False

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
        """Show or hide the answer pane. If it is hidden, pass its focus on to the network."""
        if not self._has_answer and self.answer.isAncestorOf(self.focusWidget()):
            self._network.setFocus()
        self.make_room()
        self.answer.setVisible(self._has_answer)

    # -- what is shown

    @property
    def _has_answer(self) -> bool:
        return self._questions.answer is not None

    @property
    def _is_presenting(self) -> bool:
        return self._actions["present"].isChecked()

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
        snapshot = self._session.snapshot
        shows_failure = snapshot is not None and snapshot.step.is_focused
        if shows_failure or self._spacetime.is_comparing or self._is_presenting:
            return True
        window = self.window()
        assert window is not None
        if window.height() >= _TALL_WINDOW_HEIGHT:
            return False
        lists_compete = not self.lists.isHidden() and (self.is_lecture_view or self._is_low)
        return self._has_answer or lists_compete

    def make_room(self) -> None:
        """Show or hide the side pane and the pictures as the situation requires, and size them."""
        wants_side = self._wants_side
        self._actions["side"].setChecked(wants_side)
        is_answer_enlarged = self._why.enlarge_button.isChecked()
        has_open_pane = self._has_answer or not self.lists.isHidden()
        pane_replaces_diagram = self._is_low and has_open_pane and not self._spacetime.is_comparing

        self.side.setVisible(wants_side and not is_answer_enlarged)
        # In a low area the answer is inside the pictures, so only the devices can be hidden.
        self.pictures.setHidden(is_answer_enlarged and not self._is_low)
        self.pictures.devices.setHidden(is_answer_enlarged and self._is_low)
        self.pictures.show_diagram(not pane_replaces_diagram)
        self.pictures.set_column_shared(wants_side and self._is_low)

        column_has_text = wants_side or pane_replaces_diagram
        self.pictures.share_width(self._choose_width_shares(column_has_text))
        if self._list_bottom_panes() != self._sized_panes:
            self._height_timer.start()

    def _choose_width_shares(self, column_has_text: bool) -> WidthShares:
        """Return the ratio of the pictures' widths.

        Where space is tight, a crowded network takes width from the diagram's column, unless a
        pane of text in that column needs it.
        """
        is_narrow = self.is_lecture_view and self.width() < _NARROW_WIDTH
        is_tight = self._is_presenting or self._has_answer or is_narrow
        if self._is_network_crowded and is_tight and not column_has_text:
            return WIDE_NETWORK_WIDTHS
        return EQUAL_WIDTHS if self.is_lecture_view else DEFAULT_WIDTHS

    # -- where the panes are

    @property
    def _min_picture_lines(self) -> float:
        """The height, in lines, that the pictures need in order to stay readable."""
        table = self._network.lane_board
        lines = _MIN_NETWORK_LINES if table is None else measure_comfortable_height(table)
        return _CARD_PADDING_LINES + lines

    def _place_panes(self) -> None:
        """Decide for each pane whether it goes below both pictures or into the diagram's column."""
        spare_lines = self.height() / MIN_LEGIBLE_SIZE - self._min_picture_lines
        is_low = self.isVisible() and spare_lines < _MIN_USEFUL_PANE_LINES
        is_side_full_width = self._network.lane_board is not None and not is_low
        if is_low != self._is_low or is_side_full_width != self._is_side_full_width:
            self._is_low = is_low
            self._is_side_full_width = is_side_full_width
            self._move_panes()
            self.make_room()

    def _move_panes(self) -> None:
        """Move each pane into the splitter that was chosen for it, and keep the keyboard focus."""
        focus_widget = self.focusWidget()
        column = self.pictures.column
        side_splitter = self if self._is_side_full_width else column
        side_splitter.insertWidget(1, self.side)  # This is directly below the picture.
        pane_splitter = column if self._is_low else self
        pane_splitter.addWidget(self.answer)
        pane_splitter.addWidget(self.lists)
        if focus_widget is not None and focus_widget.isVisible():
            focus_widget.setFocus()

        pane_count = column.count() - 1
        set_splitter_shares(column, [DIAGRAM_HEIGHT_SHARE] + [PANE_HEIGHT_SHARE] * pane_count)

    def _list_bottom_panes(self) -> list[QWidget]:
        """Return the panes that are open below both pictures."""
        panes = (self.side, self.answer, self.lists)
        return [pane for pane in panes if pane.parentWidget() is self and not pane.isHidden()]

    # -- how high the panes are

    def _divide_height(self) -> None:
        """Give the bottom panes the heights they want, as far as the pictures stay readable."""
        panes = self._list_bottom_panes()
        if self._is_low:
            self._why.enlarge_button.setVisible(True)
        if self.pictures.isHidden() or not self.isVisible():
            return
        total_height = sum(self.sizes())
        answer_padding = self.answer.height() - self._why.height()
        full_answer_height = self._why.needed_height + answer_padding
        wanted_heights = self._compute_wanted_heights(panes, total_height, full_answer_height)
        self._sized_panes = panes

        heights = self._fit_heights(wanted_heights, total_height)
        self._set_heights(heights)
        if self.answer in panes:
            is_answer_cut = full_answer_height > heights[self.answer]
            self._why.enlarge_button.setVisible(is_answer_cut)

    def _compute_wanted_heights(
        self, panes: Sequence[QWidget], total_height: int, full_answer_height: int
    ) -> dict[QWidget, float]:
        """Return the height in pixels that each of the open `panes` would like to have.

        The answer wants enough for its text. Another pane that was open before keeps its height.
        """
        heights: dict[QWidget, float] = {}
        for pane, initial_share in ((self.side, _SIDE_SHARE), (self.lists, _LISTS_SHARE)):
            if pane in panes:
                was_open = pane in self._sized_panes
                heights[pane] = pane.height() if was_open else initial_share * total_height
        if self.answer in panes:
            remaining_height = total_height - sum(heights.values())
            heights[self.answer] = min(full_answer_height, _MAX_ANSWER_SHARE * remaining_height)
        return heights

    def _fit_heights(
        self, wanted_heights: dict[QWidget, float], total_height: int
    ) -> dict[QWidget, int]:
        """Return the height in pixels of each pane and of the pictures.

        If the wanted heights leave the pictures too little to be readable, all panes shrink by the
        same factor. The pictures get whatever remains.
        """
        available_height = max(0.0, total_height - self._min_picture_lines * MIN_LEGIBLE_SIZE)
        wanted_total = sum(wanted_heights.values())
        scale = min(1.0, available_height / max(1.0, wanted_total))
        heights = {
            pane: max(_MIN_PANE_SIZE, round(scale * height))
            for pane, height in wanted_heights.items()
        }
        heights[self.pictures] = total_height - sum(heights.values())
        return heights

    def _set_heights(self, heights: dict[QWidget, int]) -> None:
        """Resize the children of the splitter. A child that is not in `heights` gets no space."""
        sizes = [0] * self.count()
        for widget, height in heights.items():
            sizes[self.indexOf(widget)] = height
        self.setSizes(sizes)
