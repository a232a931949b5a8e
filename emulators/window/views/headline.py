"""The headline of the window: one large sentence, one small line, and the last key moment.

The three share a height that stays the same from step to step, so that the pictures below do not
jump. A long sentence gets smaller type or a second line, and the notes of the small line give way.
Only what cannot be read otherwise, such as a long error message, makes the headline higher.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from math import ceil
from typing import NamedTuple

from PyQt6.QtCore import QEvent, Qt
from PyQt6.QtGui import QMouseEvent
from PyQt6.QtWidgets import QVBoxLayout, QWidget

from emulators.base.outcomes import BAD
from emulators.visualization.description import KeyMoment, Part, Sentence, Step
from emulators.visualization.failure.wording import is_failure_step, promote_failure_to_headline
from emulators.visualization.sentences import to_plain_text
from emulators.visualization.story import Caption
from emulators.window.model.session import Session
from emulators.window.model.snapshot import Snapshot
from emulators.window.views import headline_text
from emulators.window.widgets.basic import changes_room, signal
from emulators.window.widgets.text_block import (
    Span,
    TextBlock,
    TextRow,
    fitted,
    line_height,
    spans_of,
)
from emulators.window.widgets.theme import LEAST_TYPE, MARGIN, as_tooltip, blend

_LOADING = Step(0, 0, sentence=(Part("Loading …"),))
_NO_RUN = Step(
    0, 0, sentence=(Part("The run cannot start"),), detail="Fix it and press Space", tone=BAD
)
_MAX_SIZE = 64.0
_FULL_VIEW_SCALE = 0.84
"""The full view has smaller type, which leaves more room for its panes."""
_NOTE_SCALE, _KEY_MOMENT_SCALE = 0.56, 0.6
_MIN_LEAD_SIZE = 20
"""Pixels below which a sentence no longer looks like a headline."""
_ONE_LINE_SCALE = 0.75
"""A text stays in one line as long as it can keep this share of its size."""
_PADDING = 3

Styled = Callable[[float], list[Span]]
"""A text that can be set in any size."""


class _Sizes(NamedTuple):
    """The sizes of the letters in pixels, if there is room for them."""

    lead: float
    note: float
    key_moment: float


class Headline(QWidget):
    """Says what happens at the present step.

    The `lead` is the step's sentence, and the `note` its caption or its reason. In a presentation
    and on a slide, a caption leads and the sentence is the note. Below them stand the last
    `key_moment`, and the program's last `output` before a failure.
    """

    double_clicked = signal()

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._session = session
        self._step = _LOADING
        self._is_lecture_view = False
        self._editor_height = 0
        self._measured_for: object = None
        self._usual_height = 0.0
        steps = session.story.steps if session.story else ()
        self._key_moments = {step.key_moment for step in steps if step.key_moment}
        self.lead = TextRow(self)
        self.note = TextRow(self)
        self.key_moment = TextRow(self)
        self.output = TextRow(self)
        self.setAccessibleName("Current step")
        self.key_moment.setAccessibleDescription("The last key moment")
        session.moved.connect(self._on_moved)
        session.failed.connect(self._on_failed)
        session.theme_changed.connect(self._lay_out)

    @property
    def text(self) -> str:
        """The sentence of the step as plain text."""
        return to_plain_text(self._sentence)

    @property
    def caption(self) -> str:
        """The caption, question or answer that is shown, or an empty text."""
        styled = self._styled_caption()
        spans = styled(LEAST_TYPE) if styled else []
        return "".join(span.text for span in spans).removeprefix(headline_text.STAR).strip()

    @property
    def spoken_text(self) -> str:
        """The step as a screen reader should say it."""
        text = f"Step {self._step.number}: {self.text}"
        return f"{text}. {self.caption}" if self.caption else text

    def show_lecture_view(self, on: bool) -> None:
        """Switch between the lecture view and the full view."""
        self._is_lecture_view = on
        self._lay_out()

    def add_editor(self, editor: QWidget) -> None:
        """Take the fields in which a caption is typed. They stand in place of the small lines."""
        layout = QVBoxLayout(self)
        layout.setContentsMargins(0, 0, 0, _PADDING)
        layout.setSizeConstraint(QVBoxLayout.SizeConstraint.SetNoConstraint)
        layout.addWidget(editor, 0, Qt.AlignmentFlag.AlignBottom)

    def make_room_for_editor(self, height: int) -> None:
        """Leave the bottom free for the fields of a caption. A height of 0 takes it back."""
        self._editor_height = height
        self._lay_out()

    def show_step(self, step: Step) -> None:
        """Show the sentences of a step."""
        self._step = step
        self._lay_out()

    def event(self, event: QEvent | None) -> bool:
        """Adapt the letters to another width or font."""
        if changes_room(event):
            self._lay_out()
        return super().event(event)

    def mouseDoubleClickEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Ask for the fields in which the caption is changed."""
        if self.caption:
            self.double_clicked.emit()

    def _on_moved(self, snapshot: Snapshot) -> None:
        self.show_step(promote_failure_to_headline(snapshot.step, self._session.events))

    def _on_failed(self, text: str) -> None:
        """Say that there is no run yet, if the exercise file could not be loaded."""
        if self._session.snapshot is None:
            self.show_step(_NO_RUN)

    # -- the texts

    @property
    def _sentence(self) -> Sentence:
        broadcast = self._session.step_filter.broadcasts and self._step.broadcast
        return (broadcast or self._step).sentence

    def _styled_sentence(self, size: float, bold: bool = True) -> list[Span]:
        theme = self._session.theme
        return spans_of(self._sentence, theme, size, theme.of_tone(self._step.tone), bold)

    def _styled_caption(self) -> Styled | None:
        snapshot = self._session.snapshot
        if snapshot is None or snapshot.caption is None or self._editor_height:
            return None
        return self._style_caption(snapshot.caption, snapshot.is_answered)

    def _style_caption(self, caption: Caption, is_answered: bool) -> Styled:
        theme = self._session.theme
        leads = self._session.is_presented
        return partial(headline_text.caption_spans, caption, is_answered, theme, leads)

    # -- fitting them in

    @property
    def _width(self) -> float:
        return self.width() - 2.0 * MARGIN

    @property
    def _sizes(self) -> _Sizes:
        lead = min(_MAX_SIZE, max(1.5 * self.fontInfo().pixelSize(), 0.029 * self.width()))
        if not (self._is_lecture_view or self._session.is_presented):
            lead *= _FULL_VIEW_SCALE
        return _Sizes(
            lead, max(LEAST_TYPE, _NOTE_SCALE * lead), max(LEAST_TYPE, _KEY_MOMENT_SCALE * lead)
        )

    def _fit_line(self, styled: Styled, size: float) -> TextBlock:
        """Return a text in one line, or in as many as it needs in the smallest type."""
        return fitted(styled, size, self.font(), self._width)

    def _fit_lead(self, styled: Styled, height: float) -> TextBlock:
        """Return the large sentence in one line if it stays large there, or else in a height."""
        size = self._sizes.lead
        size *= min(1.0, (height + 0.5) / line_height(self.font(), size))
        block = self._fit_line(styled, size)
        if block.lines > 1 or block.size < _ONE_LINE_SCALE * self._sizes.lead:
            block = fitted(styled, size, self.font(), self._width, height)
        return block

    def _fit_key_moment(self, moment: KeyMoment) -> TextBlock:
        styled = partial(headline_text.key_moment_spans, moment, self._session.theme)
        return self._fit_line(styled, self._sizes.key_moment)

    def _fit_notes(self, notes: list[Sentence], keeps_all: bool) -> TextBlock | None:
        """Return as many of the last notes as fit into one line, but at least one."""
        block = None
        for first in range(len(notes)):
            styled = partial(headline_text.note_spans, notes[first:], self._session.theme)
            block = self._fit_line(styled, self._sizes.note)
            if block.lines == 1 or keeps_all:
                break
        return block

    def _height_for_all_steps(self) -> float:
        """Return a height that has room for every caption and key moment that is known."""
        snapshot = self._session.snapshot
        sizes = self._sizes
        font = self.font()
        captions = snapshot.captions if snapshot else ()
        state = (captions, self.width(), sizes, font, self._session.is_presented)
        if state != self._measured_for:
            self._measured_for = state
            note_heights = [
                self._fit_line(self._style_caption(caption, is_answered), sizes.note).height
                for caption in captions
                for is_answered in (False, True)
            ]
            key_heights = [self._fit_key_moment(moment).height for moment in self._key_moments]
            self._usual_height = (
                line_height(font, sizes.lead)
                + max([line_height(font, sizes.note), *note_heights])
                + max([line_height(font, sizes.key_moment), *key_heights])
                + 2 * _PADDING
            )
        return self._usual_height

    def _fit_lead_and_note(self, height: float) -> tuple[TextBlock, TextBlock | None]:
        """Divide a height between the large sentence and the small line."""
        step = self._step
        caption = self._styled_caption()
        styled_lead: Styled = self._styled_sentence
        note_must_stay = step.is_end or is_failure_step(step)
        if self._editor_height:
            note = None
        elif caption is None:
            note = self._fit_notes(headline_text.notes_of(step), note_must_stay)
        elif self._session.is_presented:
            styled_lead = caption
            note = self._fit_line(partial(self._styled_sentence, bold=False), self._sizes.note)
        else:
            note_must_stay = True
            note = self._fit_line(caption, self._sizes.note)

        room = height - (note.height if note else 0)
        lead = self._fit_lead(styled_lead, room)
        if (lead.size < _MIN_LEAD_SIZE or lead.height > room) and not note_must_stay:
            return self._fit_lead(styled_lead, height), None
        return lead, note

    def _lay_out(self) -> None:
        step = self._step
        usual_height = self._height_for_all_steps()
        room = usual_height - self._editor_height
        key_moment = None
        if step.key_moment is not None and not self._is_key_step and not self._editor_height:
            key_moment = self._fit_key_moment(step.key_moment)
            room -= key_moment.height + 2 * _PADDING
        printed = headline_text.output_spans(step, self._session.theme, LEAST_TYPE)
        output = TextBlock(printed, self.font(), self._width) if printed else None

        bottom = self._place_lead_and_note(room)
        bottom = self.key_moment.place(key_moment, max(bottom, room) + _PADDING, self._highlight)
        bottom = self.output.place(output, bottom)
        self.setFixedHeight(ceil(max(usual_height + _PADDING, bottom + self._editor_height)))

        self.setAccessibleDescription(self.spoken_text)
        self.setToolTip(as_tooltip("\n".join(map(to_plain_text, headline_text.notes_of(step)))))

    def _place_lead_and_note(self, room: float) -> float:
        """Center the large sentence and the small line in a height, and return where they end."""
        lead, note = self._fit_lead_and_note(room)
        # An ordinary sentence stands at the same place, whatever its size and with or without note.
        lead_slot = max(lead.height, line_height(self.font(), self._sizes.lead))
        note_slot = note.height if note else line_height(self.font(), self._sizes.note)
        top = max(0.0, (room - lead_slot - note_slot) / 2)
        if note is not None:
            lead_slot = max(lead.height, min(lead_slot, room - note.height))
        caption_leads = self._session.is_presented and bool(self.caption)
        is_key_moment = self._is_key_step and not caption_leads and not is_failure_step(self._step)
        highlight = self._highlight if is_key_moment else ""
        self.lead.place(lead, top + (lead_slot - lead.height) / 2, highlight)
        return self.note.place(note, top + lead_slot)

    @property
    def _is_key_step(self) -> bool:
        """Whether the sentence of the step is itself the key moment."""
        moment = self._step.key_moment
        return moment is not None and moment.step == self._step.number

    @property
    def _highlight(self) -> str:
        theme = self._session.theme
        return blend(theme.window, theme.lit, 0.7)
