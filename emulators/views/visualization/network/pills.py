"""A pill is the rounded label that says what a message contains.

Like a card, it is prepared in several variants, and the layout takes the first one that fits.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache, partial

from msgspec import Struct
from msgspec.structs import replace

from emulators.views.visualization.abbreviation import list_abbreviations
from emulators.views.visualization.annotations import describe_annotation_value, has_held_item
from emulators.views.visualization.description import EventRow, Mark
from emulators.views.visualization.drawing import measure_text
from emulators.views.visualization.network.annotation_tiles import (
    DOT_GAP,
    MAX_DOTS,
    AnnotationContext,
    draw_annotation,
)
from emulators.views.visualization.tiles import (
    ALIGN_CENTER,
    Tile,
    draw_device_dot,
    flow_tiles,
    measure_rounded,
    stack_vertically,
)

MAX_PILL_WIDTH = 16.5
"""The maximum width of the text of a pill that stands among cards."""
_MAX_PILL_WIDTH_BESIDE_TABLE = 29.0
_NARROW_PILL_WIDTH = 11
_MAX_UNBROKEN_WIDTH = 7.0
"""A wider text also gets a variant with two lines."""
_MAX_ANNOTATIONS = 2


class Saying(Struct, frozen=True):
    """One variant of a pill: a `text`, perhaps with a `second` line, and `marks` below it.

    `width` is that of the text in bold.
    """

    text: str
    width: float
    marks: Tile = Tile()
    second: str = ""


class Pill(Struct, frozen=True):
    """The variants of the label of a message, the most complete one first.

    A message that `holds` something is drawn as a token while it is in transit. One that `is_copy`
    has a hollow sign, and a label even among many messages.
    """

    sayings: tuple[Saying, ...] = ()
    holds: bool = False
    is_copy: bool = False


def build_event_pill(event: EventRow, devices: int) -> Pill:
    """Return the pill for the message of an event, in a run with some number of devices."""
    pill = build_pill(event.text, event.marks, devices)
    return replace(pill, is_copy=True) if event.copy_of else pill


@lru_cache(maxsize=4096)
def build_pill(text: str, marks: tuple[Mark, ...], devices: int) -> Pill:
    """Prepare the variants of the label of a message. `devices` is the number of devices."""
    long_text = _abbreviate(text, _MAX_PILL_WIDTH_BESIDE_TABLE)[0]
    usual_text = _abbreviate(text, MAX_PILL_WIDTH)[0]
    narrow_texts = _abbreviate(text, _NARROW_PILL_WIDTH)
    distinct_texts = dict.fromkeys([long_text, usual_text, narrow_texts[0], narrow_texts[-1]])
    variants = [_make_one_line_variant(abbreviation) for abbreviation in distinct_texts]

    if two_lines := _make_two_line_variant(text):
        # Two complete lines are better than an abbreviation, but worse than one complete line.
        is_first_complete = long_text == text
        variants.insert(1 if is_first_complete else 0, two_lines)

    if annotation_rows := _draw_annotations(marks, devices):
        heading = _make_heading(text, marks)
        variants.insert(0, replace(heading, marks=stack_vertically(annotation_rows, ALIGN_CENTER)))
    return Pill(tuple(variants), holds=has_held_item(marks))


def _abbreviate(text: str, width: float) -> list[str]:
    return list_abbreviations(text, width, partial(measure_text, bold=True))


def _make_one_line_variant(text: str) -> Saying:
    return Saying(text, measure_rounded(text, bold=True))


def _make_two_line_variant(text: str) -> Saying | None:
    """Break a text where that makes it narrowest. Return None if that is needless or too wide."""
    if measure_text(text, bold=True) <= _MAX_UNBROKEN_WIDTH:
        return None
    break_indices = [index for index, character in enumerate(text) if character == " "]
    class_name, parenthesis, _ = text.partition("(")
    if parenthesis and class_name.isidentifier():
        break_indices.append(len(class_name))

    variants = [_break_text(text, index) for index in break_indices]
    fitting_variants = [variant for variant in variants if variant.width <= MAX_PILL_WIDTH]
    return min(fitting_variants, key=lambda variant: variant.width, default=None)


def _break_text(text: str, index: int) -> Saying:
    first_line = text[:index]
    second_line = text[index:].lstrip()
    width = max(measure_rounded(first_line, bold=True), measure_rounded(second_line, bold=True))
    return Saying(first_line, width, second=second_line)


def _make_heading(text: str, annotations: Sequence[Mark]) -> Saying:
    """Return the text above annotations. A set of dots, or no letters, would only repeat them."""
    for annotation in annotations[:_MAX_ANNOTATIONS]:
        if annotation.kind == "dots":
            text = text.removesuffix(f" {describe_annotation_value(annotation)}")
    if not any(character.isalpha() for character in text):
        return Saying("", 0)
    return _make_one_line_variant(_abbreviate(text, MAX_PILL_WIDTH)[0])


def _draw_annotations(annotations: Sequence[Mark], device_count: int) -> list[Tile]:
    """Draw a message's first annotations as rows. A small set of devices is just their dots."""
    visible_annotations = [annotation for annotation in annotations if annotation.kind != "holds"]
    rows: list[Tile] = []
    for annotation in visible_annotations[:_MAX_ANNOTATIONS]:
        if annotation.kind == "dots" and len(annotation.numbers) <= MAX_DOTS:
            dots = [draw_device_dot(device) for device in annotation.numbers]
            rows += flow_tiles(dots, MAX_PILL_WIDTH, DOT_GAP)
        else:
            labels = tuple(str(device) for device in range(device_count))
            rows += draw_annotation(annotation, MAX_PILL_WIDTH, AnnotationContext(labels))
    return rows
