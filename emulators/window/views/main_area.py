"""Main area of the window: divides its room among diagrams, state and code, answer and lists."""

from __future__ import annotations

from collections.abc import Sequence

from PyQt6.QtCore import Qt, QTimer
from PyQt6.QtWidgets import (
    QSplitter,
    QWidget,
)

from emulators.visualization.description import NOBODY
from emulators.visualization.failure.wording import raiser_of
from emulators.window.actions import Actions
from emulators.window.model.session import Session
from emulators.window.model.why_navigation import Questions
from emulators.window.views.network_view import NetworkView
from emulators.window.views.spacetime_view import SpaceTimeView
from emulators.window.views.why_pane import WhyPane
from emulators.window.widgets.basic import Card
from emulators.window.widgets.theme import LEAST_TYPE, MARGIN

_MOST_FOR_ANSWER = 0.45
"""Share of the height below the headline that an answer takes by itself."""
_USUAL, _WIDE = (6, 7), (3, 2)
"""Shares of the width for the network and the diagram; the latter if the network is crowded."""
_LEAST_NETWORK = 14.5
"""Lines that the network keeps beside an answer: enough for six devices in a table."""
_USUALLY, _NO_ROOM, _AT_ERROR = "usually", "without room", "at an error"
_LEAST_PART = 6
"""Lines to which diagrams, answer and lists shrink, so that a window stays within its screen."""
_ROOMY = 56
"""Height of a window, in lines, that has room for an answer beside state and code."""


class MainArea(QSplitter):
    """The `pictures` above the `answer` to a question and the `lists`.

    The pictures are the network and the `diagram`; below that, state and code are the `side`.
    """

    def __init__(
        self,
        session: Session,
        questions: Questions,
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
        self._wants_side = {_USUALLY: session.story is None, _NO_ROOM: False, _AT_ERROR: True}
        self.is_lecture_view = False
        self._is_crowded = False
        self._shares: tuple[int, int] = _USUAL
        self.diagram, self.side = Card(spacetime), Card(inspector)
        self.answer, self.lists = Card(why), Card(panels)
        right, self.pictures = QSplitter(Qt.Orientation.Vertical), QSplitter()
        parts = [self.pictures, self.answer, self.lists]
        _divide(right, [self.diagram, self.side], [13, 7])
        _divide(self.pictures, [Card(network), right], _USUAL)
        _divide(self, parts, [2, 1, 1])
        self.answer.hide()
        self.lists.hide()
        for part in parts:
            part.setMinimumHeight(_LEAST_PART * LEAST_TYPE)
        self.setContentsMargins(MARGIN, 2, MARGIN, 0)
        self._fitting = QTimer(self)  # waits until the pane has its width
        self._fitting.setSingleShot(True)
        self._fitting.timeout.connect(self._fit_answer)
        session.compared.connect(lambda found: self.make_room())
        network.crowded.connect(self._on_crowded, Qt.ConnectionType.QueuedConnection)
        questions.changed.connect(self._on_answer)
        why.more.toggled.connect(self.pictures.setHidden)
        why.laid_out.connect(self._fitting.start)

    def show_lecture_view(self, on: bool) -> None:
        """Switch between the lecture view and the usual one.

        In the lecture view the pictures have the whole area, until `show_side` asks for more.
        """
        self.is_lecture_view = on
        self._wants_side[_USUALLY] = not on and self._session.story is None
        self.make_room()

    def show_side(self, on: bool) -> None:
        """Show or hide state and code; the wish is kept for moments like this."""
        self._wants_side[self._occasion] = on
        self.make_room()

    def forget_crowding(self) -> None:
        """Forget that the network was crowded, as another run is opened."""
        self._is_crowded = False

    @property
    def _needs_room(self) -> bool:
        """Whether the diagram shows a failure or two branches, is shown to a hall, or has to share
        a low window with an answer.
        """
        snapshot, is_presented = self._session.snapshot, self._actions["present"].isChecked()
        is_focused = snapshot is not None and snapshot.step.is_focused
        height = (self.window() or self).height()
        is_low = self._questions.answer is not None and height < _ROOMY * LEAST_TYPE
        return is_focused or self._spacetime.is_comparing or is_presented or is_low

    @property
    def _occasion(self) -> str:
        """What decides whether state and code are shown. The line of an exception is, unless an
        answer has it.
        """
        snapshot, answer = self._session.snapshot, self._questions.answer
        is_error = snapshot is not None and raiser_of(snapshot.step) != NOBODY
        is_answered = answer is not None and any(line.is_marked for line in answer.why.lines)
        if is_error and not is_answered and not self._spacetime.is_comparing:
            return _AT_ERROR
        return _NO_ROOM if self._needs_room else _USUALLY

    def make_room(self) -> None:
        """Fold state and code away while the diagram needs their room. In a presentation, or
        above an answer, a crowded network takes width from the diagram.
        """
        is_wanted = self._wants_side[self._occasion]
        self._actions["side"].setChecked(is_wanted)
        self.side.setVisible(is_wanted)
        is_tight = self._actions["present"].isChecked() or self._questions.answer is not None
        shares = _WIDE if self._is_crowded and is_tight and not is_wanted else _USUAL
        if shares != self._shares:  # or else the person's own division stays
            self._shares = shares
            self.pictures.setSizes([1000 * share for share in shares])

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

    def _fit_answer(self) -> None:
        """Make the pane of an answer as high as that needs."""
        if self.answer.isHidden() or self.pictures.isHidden():
            return
        pictures, answer, lists = self.sizes()
        both = pictures + answer
        most = round(min(_MOST_FOR_ANSWER * both, both - _LEAST_NETWORK * LEAST_TYPE))
        needed = self._why.needed_height + self.answer.height() - self._why.height()
        height = min(most, needed)
        self._why.more.setVisible(needed > most)
        self.setSizes([pictures + answer - height, height, lists])


def _divide(splitter: QSplitter, widgets: Sequence[QWidget], shares: Sequence[int]) -> None:
    """Divide the space of a splitter among widgets, in proportion to `shares`."""
    for number, (widget, share) in enumerate(zip(widgets, shares, strict=True)):
        splitter.addWidget(widget)
        splitter.setStretchFactor(number, share)
    splitter.setSizes([1000 * share for share in shares])
    splitter.setHandleWidth(8)
    splitter.setChildrenCollapsible(False)
