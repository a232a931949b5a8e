"""The wording and styling of the lines of the headline, for any size of type."""

from __future__ import annotations

from itertools import groupby

from emulators.visualization.description import KeyMoment, Part, Sentence, Step
from emulators.visualization.failure.wording import is_failure_step, label_printed_lines
from emulators.visualization.narration.aside import NOTE_SEPARATOR
from emulators.visualization.story import Caption
from emulators.window.widgets.text_block import Span, spans_of
from emulators.window.widgets.theme import Theme

STAR = "★"
_MAX_CLOCK_LENGTH = 16
"""A step's detail of up to this many characters, such as its round, fits beside the slider."""


def clock_of(step: Step) -> str:
    """Return the short detail of an ordinary step: its round or its time."""
    is_verdict = step.is_end or is_failure_step(step)
    return "" if is_verdict or len(step.detail) > _MAX_CLOCK_LENGTH else step.detail


def notes_of(step: Step) -> list[Sentence]:
    """Return the notes that go with the headline of a step. The last is the most important."""
    groups = groupby(step.above, lambda part: part == NOTE_SEPARATOR)
    notes = [tuple(parts) for is_separator, parts in groups if not is_separator]
    if notes:
        # A reason ends with a colon, which leads nowhere below the headline.
        *first_parts, last = notes[-1]
        notes[-1] = (*first_parts, Part(last.text.removesuffix(":"), last.device, last.is_message))
    if step.detail and not clock_of(step):
        notes.append((Part(step.detail),))
    return notes


def note_spans(notes: list[Sentence], theme: Theme, size: float) -> list[Span]:
    """Return notes in one quiet line. A message has its sender's color, but no colored ground."""
    parts: list[Part] = []
    for note in notes:
        if parts:
            parts.append(NOTE_SEPARATOR)
        parts += [Part(part.text, part.device) for part in note]
    return spans_of(parts, theme, size, theme.muted)


def caption_spans(
    caption: Caption, is_answered: bool, theme: Theme, bold: bool, size: float
) -> list[Span]:
    """Return a caption, a question or its answer."""
    title = ""
    if caption.answer:
        title = "Answer: " if is_answered else "Guess first: "
    text = caption.answer if caption.answer and is_answered else caption.text
    return [
        Span(f"{STAR} {title}", size, theme.inside, bold=True),
        Span(text, size, theme.text, bold),
    ]


def key_moment_spans(moment: KeyMoment, theme: Theme, size: float) -> list[Span]:
    """Return an earlier key moment, after the number of its step."""
    parts = [Part(part.text, part.device) for part in moment.sentence]
    step = Span(f"Step {moment.step}: ", size, theme.text, bold=True)
    return [step, *spans_of(parts, theme, size, theme.text)]


def output_spans(step: Step, theme: Theme, size: float) -> list[Span]:
    """Return what the program has printed last before a failure, side by side."""
    parts: list[Part] = []
    for label, text in label_printed_lines(step):
        parts += [label, Part(f"{text}     ")]
    return spans_of(parts, theme, size, theme.text)
