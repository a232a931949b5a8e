"""Cards show the condition and the annotations of a device beside its disc.

How much space a card gets is known only in the layout. So each card is drawn in several *variants*.
The first `FULL_VARIANT_COUNT` are complete, and differ only in width. The others *fold* more and
more entries, which means that they leave them out.

The larger a network is, the less its cards show: in a small one everything, in a medium one the
first annotation, and in a crowd only alarms and held items.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache

from msgspec import Struct

from emulators.views.visualization.description import DeviceView, Mark
from emulators.views.visualization.drawing import Shape, get_device_color
from emulators.views.visualization.network.annotation_tiles import (
    AnnotationContext,
    draw_annotation,
)
from emulators.views.visualization.network.discs import draw_disc
from emulators.views.visualization.tiles import (
    Rows,
    Tile,
    draw_badge,
    draw_text,
    draw_wrapped_text,
    fade,
    flow_tiles,
    highlight,
    measure_rounded,
)

MAX_SMALL_NETWORK = 6
MAX_MEDIUM_NETWORK = 12
"""The numbers of devices up to which a network is small or medium. A larger one is a crowd."""

WIDE_CARD = 11.8
NARROW_CARD = 7.3
FLAT_CARD = 18.0
"""The widths of the variants. In a flat card, the entries stand side by side."""
FULL_VARIANT_COUNT = 3

ALARM_COLORS = {"crashed": "bad", "failed": "bad", "liar": "bad", "paused": "muted"}
"""The flags of a device that are shown as badges, with their colors."""

_MAX_BACKGROUND_VALUES = 3
_MAX_ENTRIES_WHEN_FOLDED = 5

# The kinds of entries that are not annotations. An annotation's entry has that annotation's kind.
_ALARM = "alarm"
_STATUS = "status"
_WAITING = "waits"
_TEXT = "text"
_LEADING_KINDS = (_ALARM, _STATUS, _WAITING, "role", "holds")
"""The kinds of entries that come before the ordinary annotations."""


class Card(Struct, frozen=True):
    """The drawings of one device.

    `ink` is its color where there is only space for a dot instead of its `disc`. `front` are the
    variants for a device that acts, is selected or is blamed for a failure. `back` are those for a
    device in the background.
    """

    disc: tuple[Shape, ...]
    ink: str
    front: tuple[Rows, ...] = ()
    back: tuple[Rows, ...] = ()


class CardFace(Struct, frozen=True):
    """The contents of a card: those fields of a `DeviceView` that are written beside its disc.

    `kind` is a word such as ``client``, or empty if it would tell nothing new.
    """

    kind: str = ""
    flags: tuple[str, ...] = ()
    condition: str = ""
    marks: tuple[Mark, ...] = ()
    text: str = ""
    changes: tuple[str, ...] = ()
    is_down: bool = False


class CardEntry(Struct, frozen=True):
    """One item on a card, such as an annotation. It is shown or folded as a whole."""

    kind: str
    rows: Rows


@lru_cache(maxsize=256)
def get_device_kind(view: DeviceView) -> str:
    """Return the name of a device without its label, such as ``client`` for ``client 3``."""
    return view.name.removesuffix(f" {view.label}")


def is_kind_redundant(view: DeviceView) -> bool:
    """Return whether the kind of a device is just ``device``, or repeats its label or its role."""
    roles = [annotation.text for annotation in view.marks if annotation.kind == "role"]
    return get_device_kind(view).lower() in ("device", view.label, *roles)


def list_alarms(flags: Sequence[str]) -> list[str]:
    """Return those flags of a device that are shown as badges, such as ``crashed``."""
    return [flag for flag in ALARM_COLORS if flag in flags]


# -- A card and its variants


def build_card(
    view: DeviceView, face: CardFace, company: AnnotationContext, radius: float, is_guilty: bool
) -> Card:
    """Draw the disc of a device and all variants of its card.

    `company` describes the other devices. A device that `is_guilty` is blamed for a failure.
    """
    if is_guilty:
        ink = "bad"
    elif alarms := list_alarms(view.flags):
        ink = ALARM_COLORS[alarms[0]]
    else:
        ink = get_device_color(view.index)
    disc = draw_disc(view, radius, is_acting=False, is_guilty=is_guilty)
    front, back = draw_variants(face, company)
    return Card(disc, ink, front, back)


@lru_cache(maxsize=4096)
def draw_variants(
    face: CardFace, company: AnnotationContext
) -> tuple[tuple[Rows, ...], tuple[Rows, ...]]:
    """Return the variants of a card for the front, and those for the background.

    `company` describes all devices. The more there are, the less a card in the background shows.
    """
    drawer = _VariantDrawer(face, company)
    all_indices = list(range(len(drawer.kinds)))
    front = drawer.draw_variants(all_indices, counts_folded=True)

    device_count = len(company.labels)
    if device_count <= MAX_SMALL_NETWORK:
        value_indices = [index for index in all_indices if drawer.kinds[index] == "values"]
        surplus_indices = value_indices[_MAX_BACKGROUND_VALUES:]
        indices = [index for index in all_indices if index not in surplus_indices]
        if not surplus_indices:
            return front, front
        return front, drawer.draw_variants(indices, counts_folded=True)
    if device_count <= MAX_MEDIUM_NETWORK:
        indices = _select_for_medium_network(drawer.kinds)
        return front, drawer.draw_variants(indices, counts_folded=False)
    return front, drawer.draw_crowd_variants()


def _select_for_medium_network(kinds: Sequence[str]) -> list[int]:
    """Return the indices of a card's entries up to and including its first ordinary annotation.

    The dashed disc already shows that a device waits, so that entry stays only if it is alone.
    """
    leading_count = sum(1 for kind in kinds if kind in _LEADING_KINDS)
    indices = list(range(min(len(kinds), leading_count + 1)))
    without_waiting = [index for index in indices if kinds[index] != _WAITING]
    if not without_waiting:
        return indices
    return without_waiting


class _VariantDrawer:
    """Draws the variants of one card. Its entries are identified by their indices in `kinds`."""

    def __init__(self, face: CardFace, context: AnnotationContext) -> None:
        is_medium_network = MAX_SMALL_NETWORK < len(context.labels) <= MAX_MEDIUM_NETWORK
        self._stacked_widths = (
            (NARROW_CARD, WIDE_CARD) if is_medium_network else (WIDE_CARD, NARROW_CARD)
        )
        self._entries_by_width = {
            width: draw_entries(face, width, context)
            for width in (WIDE_CARD, NARROW_CARD, FLAT_CARD)
        }
        self.kinds = [entry.kind for entry in self._entries_by_width[WIDE_CARD]]
        # A device with annotations gives up its kind first, and that does not count as folding.
        self._dispensable_indices: set[int] = set()
        if face.kind and face.marks:
            self._dispensable_indices.add(self.kinds.index(_STATUS))

    def draw_variants(self, indices: Sequence[int], counts_folded: bool) -> tuple[Rows, ...]:
        """Draw the entries at `indices` in each width, and then fewer and fewer of them.

        With `counts_folded`, each variant says how many entries it leaves out, as in ``+3 more``.
        Dispensable entries are not counted.
        """
        if not self.kinds:
            return ()
        full_variants = [
            self._draw_variant(indices, width, counts_folded)
            for width in (*self._stacked_widths, FLAT_CARD)
        ]
        essential_indices = [index for index in indices if index not in self._dispensable_indices]
        max_count = min(len(indices) - 1, _MAX_ENTRIES_WHEN_FOLDED)
        min_count = 0 if counts_folded else 1
        folded_variants = []
        for count in range(max_count, min_count - 1, -1):
            for width in self._stacked_widths:
                variant = self._draw_variant(essential_indices[:count], width, counts_folded)
                if variant not in folded_variants:
                    folded_variants.append(variant)
        return tuple(full_variants + folded_variants)

    def _draw_variant(self, indices: Sequence[int], width: float, counts_folded: bool) -> Rows:
        """Draw a version of the card that has the given width and only the entries at `indices`.

        The other entries are "folded" away. If `counts_folded` is set, a note such as ``+3 more``
        says how many they are. Dispensable entries are left out without being counted.
        """
        folded_count = 0
        if counts_folded:
            shown_or_dispensable = self._dispensable_indices.union(indices)
            folded_count = len(self.kinds) - len(shown_or_dispensable)
        entries = [self._entries_by_width[width][index] for index in indices]
        rows = stack_entries(entries, folded_count, width)
        return flow_tiles(rows, width, gap=0.9) if width == FLAT_CARD else rows

    def draw_crowd_variants(self) -> tuple[Rows, ...]:
        """Draw the only variant for the background of a crowd, or none if nothing is urgent."""
        entries = self._entries_by_width[NARROW_CARD]
        urgent_entries = [entry for entry in entries if entry.kind in (_ALARM, "holds")]
        if not urgent_entries:
            return ()
        return (stack_entries(urgent_entries, folded=0, width=NARROW_CARD),)


# -- The entries on a card


def draw_entries(face: CardFace, width: float, company: AnnotationContext) -> list[CardEntry]:
    """Draw everything on a card, the most important first. `company` describes the devices."""

    def make_value_entry(kind: str, rows: Rows) -> CardEntry:
        return CardEntry(kind, tuple(fade(row) for row in rows) if face.is_down else rows)

    def draw(annotation: Mark) -> CardEntry:
        return make_value_entry(annotation.kind, draw_annotation(annotation, width, company))

    entries = []
    for flag in list_alarms(face.flags):
        # The condition may say more than the flag: "failed at line 9".
        text = face.condition if face.condition.startswith(flag) else flag
        entries.append(CardEntry(_ALARM, draw_badge(text, width, ALARM_COLORS[flag], bold=True)))
    if face.kind:
        entries.append(CardEntry(_STATUS, draw_wrapped_text(face.kind, width, "muted", most=2)))
    entries += [draw(mark) for mark in face.marks if mark.kind == "role"]
    entries += [draw(mark) for mark in face.marks if mark.kind == "holds"]
    if _needs_condition(face):
        entries.append(_draw_condition(face, width))
    entries += [draw(mark) for mark in face.marks if mark.kind not in ("role", "holds")]
    if face.text:
        entries.append(make_value_entry(_TEXT, draw_wrapped_text(face.text, width, most=4)))
    for change in face.changes:
        lines = draw_wrapped_text(change, width, most=2)
        entries.append(make_value_entry(_TEXT, tuple(highlight(line) for line in lines)))
    return entries


def _needs_condition(face: CardFace) -> bool:
    """Return whether a device has a condition that neither its role nor an alarm already states."""
    if not face.condition:
        return False
    is_role = any(
        annotation.kind == "role" and annotation.text == face.condition for annotation in face.marks
    )
    is_alarm = any(face.condition.startswith(flag) for flag in list_alarms(face.flags))
    return not is_role and not is_alarm


def _draw_condition(face: CardFace, width: float) -> CardEntry:
    """Draw a condition such as ``waits for a message``, or its first word if it is too wide."""
    text = face.condition
    if measure_rounded(text) > width:
        text = text.split()[0]
    if "inside" in face.flags:
        return CardEntry(_STATUS, draw_wrapped_text(text, width, "inside", bold=True))
    kind = _WAITING if "waiting" in face.flags else _STATUS
    return CardEntry(kind, draw_wrapped_text(text, width, "muted"))


def stack_entries(entries: list[CardEntry], folded: int, width: float) -> Rows:
    """Return the rows of some entries, followed by a count of the omitted ones: ``+3 more``.

    `folded` is the number of omitted entries.
    """
    rows: list[Tile] = []
    for entry in entries:
        rows.extend(entry.rows)
    first_kinds = [entry.kind for entry in entries[:2]]
    if first_kinds == [_STATUS, "role"]:  # "server" and "leader" share a line if they fit
        rows[:2] = flow_tiles(rows[:2], width)
    if folded:
        counter = draw_text(f"+{folded} more", "muted")
        last_line = [counter]
        if rows:  # The counter joins the last row if there is space.
            last_line.insert(0, rows.pop())
        rows.extend(flow_tiles(last_line, width, gap=0.6))
    return tuple(rows)


# -- A card as text


def describe_card(view: DeviceView) -> str:
    """Return everything that a device's card shows as text, with one item on each line."""
    lines = [view.name, view.condition]
    if "liar" in view.flags:
        lines.append("liar")
    lines.append(view.text)
    lines.extend(_describe_annotation(annotation) for annotation in view.marks)
    lines.extend(view.changes)
    distinct_lines = dict.fromkeys(line for line in lines if line)
    return "\n".join(distinct_lines)


def _describe_annotation(annotation: Mark) -> str:
    """Return a line such as ``votes: 2 of 5`` or ``holds token``."""
    if annotation.kind == "holds":
        return f"holds {annotation.name}"
    if cell_texts := " ".join(cell.text for cell in annotation.cells):
        return f"{annotation.name}: {cell_texts}"
    if annotation.text:
        return f"{annotation.name}: {annotation.text}"
    separator = " of " if annotation.kind == "pips" else ", "
    numbers = separator.join(str(number) for number in annotation.numbers)
    return f"{annotation.name}: {numbers}"
