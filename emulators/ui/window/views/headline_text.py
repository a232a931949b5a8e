"""Words and styles the lines of the headline. Each `size` is a font size in pixels."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import groupby

from emulators.ui.window.widgets.text_block import Span, style_parts
from emulators.ui.window.widgets.theme import Theme
from emulators.views.visualization.description import KeyMoment, Part, Sentence, Step
from emulators.views.visualization.failure.wording import is_failure_step, label_printed_lines
from emulators.views.visualization.narration.headline import NOTE_SEPARATOR
from emulators.views.visualization.story import Caption

STAR = "★"
"""The symbol of a bookmark."""
_MAX_CLOCK_LENGTH = 16
"""A step's detail of up to this many characters, such as its round, fits beside the slider."""
_OUTPUT_GAP = " " * 5


def get_clock_text(step: Step) -> str:
    """Return a step's round or time for the label beside the slider, or "" if it has neither.

    The text is the step's `detail`, unless the detail is too long or is part of a verdict.
    """
    is_verdict = step.is_end or is_failure_step(step)
    if is_verdict or len(step.detail) > _MAX_CLOCK_LENGTH:
        return ""
    return step.detail


def list_notes(step: Step) -> list[Sentence]:
    """Return the notes that go below the sentence of a step. The last is the most important."""
    groups = groupby(step.above, key=lambda part: part == NOTE_SEPARATOR)
    notes = [tuple(parts) for is_separator, parts in groups if not is_separator]
    if notes:
        # The last note is worded to lead up to the sentence, but here it comes after it.
        *first_parts, last_part = notes[-1]
        text = last_part.text.removesuffix(":")
        notes[-1] = (*first_parts, Part(text, last_part.device, last_part.is_message))
    if step.detail and not get_clock_text(step):
        notes.append((Part(step.detail),))
    return notes


def style_notes(notes: Sequence[Sentence], theme: Theme, size: float) -> list[Span]:
    """Return some notes as one muted line, with separators between them."""
    parts: list[Part] = []
    for note in notes:
        if parts:
            parts.append(NOTE_SEPARATOR)
        parts.extend(_remove_message_tints(note))
    return style_parts(parts, theme, size, theme.muted)


def _remove_message_tints(sentence: Sentence) -> list[Part]:
    """Return a sentence whose messages get no background."""
    return [Part(part.text) for part in sentence]


def style_caption(
    caption: Caption, theme: Theme, size: float, *, is_answered: bool, bold: bool
) -> list[Span]:
    """Return a caption after a star. For a question, return either it or its answer."""
    if not caption.answer:
        title = ""
        text = caption.text
    elif is_answered:
        title = "Answer: "
        text = caption.answer
    else:
        title = "Guess first: "
        text = caption.text
    return [
        Span(f"{STAR} {title}", size, theme.inside, bold=True),
        Span(text, size, theme.text, bold=bold),
    ]


def style_key_moment(key_moment: KeyMoment, theme: Theme, size: float) -> list[Span]:
    """Return the sentence of an earlier key moment, after the number of its step."""
    heading = Span(f"Step {key_moment.step}: ", size, theme.text, bold=True)
    sentence = style_parts(_remove_message_tints(key_moment.sentence), theme, size, theme.text)
    return [heading, *sentence]


def style_output(step: Step, theme: Theme, size: float) -> list[Span]:
    """Return the last lines that the program has printed before a failure, side by side."""
    parts: list[Part] = []
    for label, text in label_printed_lines(step):
        parts.append(label)
        parts.append(Part(text + _OUTPUT_GAP))
    return style_parts(parts, theme, size, theme.text)
