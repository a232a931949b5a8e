"""The headline of the window: one large sentence, one small note, and the last key moment.

The three share a height that stays the same from step to step, so that the pictures below do not
jump. A long sentence gets a smaller font or a second line, and the note makes room for it. Only a
text that could not be read otherwise, such as a long error message, makes the headline higher.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from math import ceil
from typing import NamedTuple

from PyQt6.QtCore import QEvent, Qt
from PyQt6.QtGui import QMouseEvent
from PyQt6.QtWidgets import QVBoxLayout, QWidget

from emulators.support.base.outcomes import BAD
from emulators.ui.window.model.session import Session
from emulators.ui.window.model.snapshot import Snapshot
from emulators.ui.window.views.headline_text import (
    STAR,
    list_notes,
    style_caption,
    style_key_moment,
    style_notes,
    style_output,
)
from emulators.ui.window.widgets.fonts import MIN_LEGIBLE_SIZE
from emulators.ui.window.widgets.labels import to_tooltip_html
from emulators.ui.window.widgets.paint_tools import blend
from emulators.ui.window.widgets.qt_helpers import affects_text_layout, signal
from emulators.ui.window.widgets.text_block import (
    Span,
    TextBlock,
    TextRow,
    estimate_line_height,
    fit_text_block,
    style_parts,
)
from emulators.ui.window.widgets.theme import MARGIN
from emulators.views.visualization.description import KeyMoment, Part, Sentence, Step
from emulators.views.visualization.failure.wording import (
    is_failure_step,
    promote_failure_to_headline,
)
from emulators.views.visualization.sentences import to_plain_text
from emulators.views.visualization.story import Caption

_LOADING_STEP = Step(number=0, rows=0, sentence=(Part("Loading …"),))

# The font size of the lead grows with the window's font and with its width, up to a limit.
_LEAD_SIZE_PER_FONT_SIZE = 1.5
_LEAD_SIZE_PER_WIDTH = 0.029
_MAX_LEAD_SIZE = 64.0
_MIN_LEAD_SIZE = 20
"""Below this many pixels, a sentence no longer looks like a headline."""
_FULL_VIEW_SCALE = 0.84
"""The full view has a smaller font, which leaves more room for its panes."""
_NOTE_SCALE = 0.56
_KEY_MOMENT_SCALE = 0.6
_MIN_ONE_LINE_SCALE = 0.75
"""The lead stays on one line as long as it can keep this share of its size."""

_MAX_STRIP_SHARE = 0.5
"""The share of its height that the headline gives up for the strip of a failure."""

_PADDING = 3
_ROUNDING_SLACK = 0.5
_HIGHLIGHT_STRENGTH = 0.7

ScalableText = Callable[[float], list[Span]]
"""A function that returns a styled text for any font size in pixels."""


class _FontSizes(NamedTuple):
    """The font sizes, in pixels, that the lines of the headline have if there is room."""

    lead: float
    note: float
    key_moment: float


class Headline(QWidget):
    """Says what happens at the current step.

    The `lead` is the step's sentence, and the `note` is its caption or its reason. In a
    presentation and on a slide, a caption is the lead and the sentence is the note. Below them are
    the last `key_moment`, and the program's last `output` before a failure.
    """

    double_clicked = signal()

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._session = session
        self._step = _LOADING_STEP
        self._is_lecture_view = False
        self._editor_height = 0
        self._strip_height = 0
        self._steady_height = 0.0
        self._steady_height_key: object = None
        """The inputs for which `_steady_height` was measured."""
        story_steps = session.story.steps if session.story else ()
        self._known_key_moments = {step.key_moment for step in story_steps if step.key_moment}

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
        """The caption, question or answer that is shown, or "" if there is none."""
        scalable_caption = self._get_current_caption()
        if scalable_caption is None:
            return ""
        text = "".join(span.text for span in scalable_caption(MIN_LEGIBLE_SIZE))
        return text.removeprefix(STAR).strip()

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
        """Put the caption editor at the bottom. While it is open, it replaces the small lines."""
        layout = QVBoxLayout(self)
        layout.setContentsMargins(0, 0, 0, _PADDING)
        layout.setSizeConstraint(QVBoxLayout.SizeConstraint.SetNoConstraint)
        layout.addWidget(editor, alignment=Qt.AlignmentFlag.AlignBottom)

    def make_room_for_editor(self, height: int) -> None:
        """Keep this many pixels at the bottom free for the caption editor, or 0 once it closes."""
        self._editor_height = height
        self._lay_out()

    def make_room_for_strip(self, height: int) -> None:
        """Leave the line of the last key moment to a strip of this height, or take it back at 0."""
        if height != self._strip_height:
            self._strip_height = height
            self._lay_out()

    def show_step(self, step: Step) -> None:
        """Show the sentence and the notes of a step."""
        self._step = step
        self._lay_out()

    def event(self, event: QEvent | None) -> bool:
        """Lay out the texts again when the width or the font changes."""
        if affects_text_layout(event):
            self._lay_out()
        return super().event(event)

    def mouseDoubleClickEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Report a double click if a caption is shown, so that the window can open its editor."""
        if self.caption:
            self.double_clicked.emit()

    def _on_moved(self, snapshot: Snapshot) -> None:
        self.show_step(promote_failure_to_headline(snapshot.step, self._session.events))

    def _on_failed(self, message: str) -> None:
        if self._session.snapshot is None:
            reason, _, _ = message.partition("\n")
            advice = "The run cannot start. Change the command, or fix the program and press Space"
            self.show_step(Step(0, rows=0, sentence=(Part(reason),), detail=advice, tone=BAD))

    # -- placing the texts

    def _lay_out(self) -> None:
        """Fit and place all lines for the current step, and set the height of the headline."""
        step = self._step
        # The lead and its note keep enough height, however high the strip is.
        steady_height = self._get_steady_height()
        steady_height -= min(self._strip_height, _MAX_STRIP_SHARE * steady_height)
        upper_height = steady_height - self._editor_height  # This is for the lead and the note.
        key_moment_block = None
        key_moment = step.key_moment
        if key_moment is not None and step.is_end and key_moment.step < step.number:
            key_moment = None  # It would distract from the result.
        if step.is_key_moment and not step.is_end:
            key_moment = None  # It is the headline, or the note below an action.
        if self._strip_height:
            key_moment = None
        if key_moment is not None and not self._is_key_step and not self._is_editing:
            key_moment_block = self._fit_key_moment(key_moment)
            upper_height -= key_moment_block.height + 2 * _PADDING

        note_bottom = self._place_lead_and_note(upper_height)
        key_moment_top = max(note_bottom, upper_height) + _PADDING
        output_top = self.key_moment.show_block(
            key_moment_block, key_moment_top, self._highlight_color
        )
        spans = style_output(step, self._session.theme, MIN_LEGIBLE_SIZE)
        output_block = TextBlock(spans, self.font(), self._text_width) if spans else None
        bottom = self.output.show_block(output_block, output_top)
        self.setFixedHeight(ceil(max(steady_height + _PADDING, bottom + self._editor_height)))

        self.setAccessibleDescription(self.spoken_text)
        # The tooltip has even the notes that were dropped.
        notes = [to_plain_text(note) for note in list_notes(step)]
        self.setToolTip(to_tooltip_html("\n".join(notes)))

    def _get_steady_height(self) -> float:
        """Return the height that the headline keeps at all steps. It is measured only if needed."""
        session = self._session
        captions = () if session.snapshot is None else session.snapshot.captions
        key = (captions, self.width(), self._font_sizes, self.font(), session.is_presented)
        if key != self._steady_height_key:
            self._steady_height_key = key
            self._steady_height = self._measure_steady_height(captions)
        return self._steady_height

    def _measure_steady_height(self, captions: Sequence[Caption]) -> float:
        """Return a height that suffices at every step, so that the pictures below never jump.

        It is the sum of one line of the lead, the tallest caption, and the tallest known key
        moment.
        """
        sizes = self._font_sizes
        note_height = estimate_line_height(self.font(), sizes.note)
        for caption in captions:
            for is_answered in (False, True):
                text = self._make_scalable_caption(caption, is_answered=is_answered)
                note_height = max(note_height, self._fit_on_one_line(text, sizes.note).height)

        key_moment_height = estimate_line_height(self.font(), sizes.key_moment)
        for key_moment in self._known_key_moments:
            key_moment_height = max(key_moment_height, self._fit_key_moment(key_moment).height)

        lead_height = estimate_line_height(self.font(), sizes.lead)
        return lead_height + note_height + key_moment_height + 2 * _PADDING

    def _place_lead_and_note(self, height: float) -> float:
        """Place the lead and the note within a height, and return the y at which they end."""
        lead, note = self._fit_lead_and_note(height)
        # The lead has a slot of its usual height at the top, so that it does not jump when its
        # font shrinks, or when the lines below it come and go.
        lead_slot = max(lead.height, estimate_line_height(self.font(), self._font_sizes.lead))
        if note is not None:  # A high note takes what the lead does not use of its slot.
            lead_slot = max(lead.height, min(lead_slot, height - note.height))

        lead_top = (lead_slot - lead.height) / 2
        background = self._highlight_color if self._is_lead_highlighted else ""
        self.lead.show_block(lead, lead_top, background)
        return self.note.show_block(note, lead_slot)

    @property
    def _is_lead_highlighted(self) -> bool:
        """Whether the lead is the sentence of a key moment, other than a failure."""
        is_lead_a_caption = self._session.is_presented and bool(self.caption)
        return self._is_key_step and not is_lead_a_caption and not is_failure_step(self._step)

    # -- fitting the texts

    def _fit_lead_and_note(self, height: float) -> tuple[TextBlock, TextBlock | None]:
        """Lay out the large text (the lead) and the small note below it, within `height` pixels.

        The note is None if there is none, or if it is not essential and would leave the lead too
        little height.
        """
        caption = self._get_current_caption()
        note_size = self._font_sizes.note
        lead_text: ScalableText = self._style_sentence
        is_note_essential = self._step.is_end or is_failure_step(self._step)
        if self._is_editing:
            note = None
        elif caption is None:
            note = self._fit_notes(list_notes(self._step), keeps_all=is_note_essential)
        elif self._session.is_presented:
            lead_text = caption
            note = self._fit_on_one_line(partial(self._style_sentence, bold=False), note_size)
        else:
            is_note_essential = True
            note = self._fit_on_one_line(caption, note_size)

        height_for_lead = height if note is None else height - note.height
        lead = self._fit_lead(lead_text, height_for_lead)
        is_lead_squeezed = lead.size < _MIN_LEAD_SIZE or lead.height > height_for_lead
        if is_lead_squeezed and not is_note_essential:
            return self._fit_lead(lead_text, height), None
        return lead, note

    def _fit_lead(self, text: ScalableText, height: float) -> TextBlock:
        """Lay out the lead within `height` pixels.

        A single line is preferred. If that would need too small a font, the text wraps instead.
        """
        preferred_size = self._font_sizes.lead
        line_height = estimate_line_height(self.font(), preferred_size)
        height_ratio = (height + _ROUNDING_SLACK) / line_height
        max_size = preferred_size * min(1.0, height_ratio)
        block = self._fit_on_one_line(text, max_size)
        if block.line_count > 1 or block.size < _MIN_ONE_LINE_SCALE * preferred_size:
            return fit_text_block(text, max_size, self.font(), self._text_width, height)
        return block

    def _fit_notes(self, notes: Sequence[Sentence], *, keeps_all: bool) -> TextBlock | None:
        """Return the notes as one block, or None if there are none.

        If `keeps_all` is false, notes are dropped from the front until the rest fit on a line or
        only one is left.
        """
        block = None
        for dropped_count in range(len(notes)):
            text = partial(style_notes, notes[dropped_count:], self._session.theme)
            block = self._fit_on_one_line(text, self._font_sizes.note)
            if keeps_all or block.line_count == 1:
                break
        return block

    def _fit_key_moment(self, key_moment: KeyMoment) -> TextBlock:
        text = partial(style_key_moment, key_moment, self._session.theme)
        return self._fit_on_one_line(text, self._font_sizes.key_moment)

    def _fit_on_one_line(self, text: ScalableText, max_size: float) -> TextBlock:
        """Shrink a text until it fits on one line. In the smallest font, it wraps instead."""
        return fit_text_block(text, max_size, self.font(), self._text_width)

    @property
    def _font_sizes(self) -> _FontSizes:
        size_by_font = _LEAD_SIZE_PER_FONT_SIZE * self.fontInfo().pixelSize()
        size_by_width = _LEAD_SIZE_PER_WIDTH * self.width()
        lead_size = min(_MAX_LEAD_SIZE, max(size_by_font, size_by_width))
        if not (self._is_lecture_view or self._session.is_presented):
            lead_size *= _FULL_VIEW_SCALE
        return _FontSizes(
            lead=lead_size,
            note=max(MIN_LEGIBLE_SIZE, _NOTE_SCALE * lead_size),
            key_moment=max(MIN_LEGIBLE_SIZE, _KEY_MOMENT_SCALE * lead_size),
        )

    @property
    def _text_width(self) -> float:
        return self.width() - 2.0 * MARGIN

    # -- the texts

    @property
    def _is_editing(self) -> bool:
        return self._editor_height > 0

    @property
    def _is_key_step(self) -> bool:
        """Whether the headline is itself the last key moment."""
        step = self._step
        if step.key_moment is None:
            return False
        return step.is_key_moment and step.key_moment.sentence == step.sentence

    @property
    def _sentence(self) -> Sentence:
        broadcast = self._step.broadcast
        if broadcast is not None and self._session.step_filter.broadcasts:
            return broadcast.sentence
        return self._step.sentence

    def _style_sentence(self, size: float, bold: bool = True) -> list[Span]:
        theme = self._session.theme
        ink = theme.bad if self._step.tone == BAD else theme.text
        return style_parts(self._sentence, theme, size, ink, bold)

    def _get_current_caption(self) -> ScalableText | None:
        """Return the caption of the step, or None if it has none or that is being edited."""
        snapshot = self._session.snapshot
        if snapshot is None or snapshot.caption is None or self._is_editing:
            return None
        return self._make_scalable_caption(snapshot.caption, is_answered=snapshot.is_answered)

    def _make_scalable_caption(self, caption: Caption, *, is_answered: bool) -> ScalableText:
        """Return a caption for any font size. In a presentation it is the lead, and so bold."""
        session = self._session
        return partial(
            style_caption,
            caption,
            session.theme,
            is_answered=is_answered,
            bold=session.is_presented,
        )

    @property
    def _highlight_color(self) -> str:
        """The background of a key moment."""
        theme = self._session.theme
        return blend(theme.window, theme.lit, _HIGHLIGHT_STRENGTH)
