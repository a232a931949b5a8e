"""Links: the lines between devices, such as channels, pointers and messages."""

from __future__ import annotations

import itertools
from collections.abc import Iterator, Sequence
from functools import lru_cache, partial

from msgspec import Struct
from msgspec.structs import replace

from emulators.visualization.description import NOBODY, EventRow, Mark, Network, Step
from emulators.visualization.drawing import Shape, measure_text
from emulators.visualization.network.cards import MAX_MEDIUM_NETWORK
from emulators.visualization.network.mark_tiles import MOST_DOTS, Company, rows_of
from emulators.visualization.partitions import Partition, combine_splits
from emulators.visualization.shapes import short_texts
from emulators.visualization.tiles import Tile, below, dot, fitted, flowed, lit, room_for, words

MOST_POINTERS = 8
"""Of more pointers only those are drawn that begin at the chosen device, or continue its route."""
_MOST_LOST, _MOST_CUTS = 24, 66
WIDEST_PILL, _LONG_PILL = 16.5, 29.0
"""The widths of the text of a message: among cards, and beside a table."""
_NARROW_PILL = 7.0
"""A wider text may take two lines."""


class Link(Struct, frozen=True):
    """A line from a device to another, in the style of its `pen`.

    Its `head` is ``open``, ``solid``, a ``cross`` or none, and comes after a share of the way, its
    `reach`. Links with the same `label` need only one. A message has the `row` of an event of it,
    counted back from the end of its step, -1 for the last: so steps that look alike share it.
    """

    source: int
    destination: int
    pen: Shape
    head: str = ""
    reach: float = 1.0
    label: Tile | None = None
    row: int = 0


class Saying(Struct, frozen=True):
    """What a message says: a bold text of a `width`, perhaps with a `second` line, and marks."""

    text: str
    width: float
    marks: Tile = Tile()
    second: str = ""


class Pill(Struct, frozen=True):
    """The ways to show a message, the fullest first. One that `holds` something has the hexagon."""

    sayings: tuple[Saying, ...] = ()
    holds: bool = False


Pointers = tuple[tuple[Mark, ...], ...]
"""The marks of the kind ``points``, by device."""


def _pen(ink: str, width: float, dash: str = "", opacity: float = 1.0) -> Shape:
    return Shape("curve", (), ink, width=width, dash=dash, opacity=opacity)


@lru_cache(maxsize=16)
def channels_of(network: Network) -> tuple[Link, ...]:
    """Return the channels that are drawn. Between groups only a topology keeps them, dotted."""
    count, edges = len(network.places), network.edges
    is_dense = edges is None or len(edges) > 2 * count
    usual = _pen("lane", 0.07) if is_dense else _pen("muted", 0.1, opacity=0.5)
    if edges is None:
        edges = tuple(
            itertools.combinations(range(count), 2) if count <= MAX_MEDIUM_NETWORK else ()
        )
    partition = combine_splits(network.splits, count)
    sides, cuts, links = partition.group_indices, {*partition.cuts}, []
    for a, b in () if network.ring else edges:
        if a in sides and b in sides and sides[a] != sides[b]:
            links += [] if is_dense else [Link(a, b, replace(usual, dash="dotted"))]
        elif (min(a, b), max(a, b)) not in cuts:
            links.append(Link(a, b, usual))
    return tuple(links)


def cuts_of(partition: Partition) -> tuple[Link, ...]:
    """Return the cut links, red and dashed."""
    return tuple(Link(a, b, _pen("bad", 0.13, "dashed")) for a, b in partition.cuts[:_MOST_CUTS])


@lru_cache(maxsize=256)
def arrows_of(pointers: Pointers) -> tuple[tuple[str, Link], ...]:
    """Return the pointers at other devices, each with its name; the new ones first."""
    found = []
    for source, marks in enumerate(pointers):
        for mark in marks:
            name = words(fitted(mark.name, 9), f"device {source}", anchor="middle")
            for index in mark.numbers:
                if index != source and index < len(pointers):
                    is_new = index in mark.new
                    pen = _pen(f"device {source}", 0.24 if is_new else 0.17, "dotted")
                    link = Link(source, index, pen, "open", label=lit(name, is_new))
                    found.append((not is_new, mark.name, link))
    return tuple((name, link) for _, name, link in sorted(found, key=lambda arrow: arrow[0]))


@lru_cache(maxsize=256)
def routes_of(pointers: Pointers) -> tuple[tuple[Link, ...], ...]:
    """Return for each device its pointers, and those of the same name that are the only way on."""
    onward: dict[tuple[int, str], list[Link]] = {}
    for name, link in arrows_of(pointers):
        onward.setdefault((link.source, name), []).append(link)

    def route(source: int, name: str) -> Iterator[Link]:
        links, seen = onward.get((source, name), []), {source}
        yield from links
        while len(links) == 1 and links[0].destination not in seen:
            seen.add(links[0].destination)
            links = onward.get((links[0].destination, name), [])
            yield from links if len(links) == 1 else ()

    return tuple(
        tuple(link for mark in marks for link in route(source, mark.name))
        for source, marks in enumerate(pointers)
    )


@lru_cache(maxsize=64)
def partners_of(related: tuple[tuple[int, ...], ...]) -> tuple[tuple[Link, ...], ...]:
    """Return for each device soft lines to those that it deals with."""
    return tuple(
        tuple(
            Link(source, index, _pen(f"device {source}", 0.45, opacity=0.13))
            for index in others
            if index != source and 0 <= index < len(related)
        )
        for source, others in enumerate(related)
    )


def waits_of(step: Step) -> tuple[Link, ...]:
    """Return who waits for whom."""
    waits = step.failure.waits if step.failure else ()
    label = words("waits for", "bad", True, "middle")
    return tuple(Link(a, b, _pen("bad", 0.22), "open", label=label) for a, b in waits)


def messages_of(step: Step, rows: Sequence[EventRow], together: bool) -> tuple[Link, ...]:
    """Return the messages at hand: that of a step or its broadcast, lost ones, the decisive one."""
    own = _one_for_each_channel(step.get_current_rows(together), rows)[::-1]
    last = range(min(step.rows, len(rows)) - 1, -1, -1)
    of_step = itertools.takewhile(lambda at: rows[at].step >= step.number, last)
    lost = [at for at in of_step if rows[at].kind == "lose"][:_MOST_LOST]
    focus = step.failure.focus if step.failure and step.is_focused else None
    decisive = focus.decisive if focus else -1
    links: dict[int, Link] = {}
    for at in (*own, decisive, *lost):
        if 0 <= at < len(rows) and rows[at].source in range(len(step.devices)):
            links[rows[at].message] = _message(rows[at], at - step.rows, at == decisive)
    return tuple(links.values())


def _one_for_each_channel(at_hand: Sequence[int], rows: Sequence[EventRow]) -> list[int]:
    """Return the last of some messages on each channel, and those that carry a thing."""
    known = [at for at in at_hand if 0 <= at < len(rows)]
    last = {*{get_endpoints(rows[at]): at for at in known}.values()}
    return [at for at in known if at in last or any(one.kind == "holds" for one in rows[at].marks)]


def get_endpoints(row: EventRow) -> tuple[int, int]:
    """Return the sender and the receiver of a message."""
    source, to = (NOBODY if end is None else end for end in (row.source, row.destination))
    return source, to


def _message(row: EventRow, back: int, is_decisive: bool) -> Link:
    source, to = get_endpoints(row)
    if row.kind in ("lose", "undeliverable"):
        label = words("lost" if row.kind == "lose" else "nobody there", "bad", True, "middle")
        return Link(source, to, _pen("bad", 0.22, "dashed"), "cross", 0.6, label, back)
    pen = _pen("bad", 0.34) if is_decisive else _pen(f"device {source}", 0.26)
    return Link(source, to, pen, "solid", 0.75 if row.kind == "send" else 1.0, row=back)


def _halves(text: str) -> Iterator[Saying]:
    """Return the ways to say a text in two lines."""
    breaks = [index for index, letter in enumerate(text) if letter == " "]
    name, bracket, _ = text.partition("(")
    if bracket and name.isidentifier():
        breaks.append(len(name))  # between a class and its fields
    for index in breaks:
        first, second = text[:index], text[index:].lstrip()
        yield Saying(first, max(room_for(first, True), room_for(second, True)), second=second)


@lru_cache(maxsize=4096)
def build_pill(text: str, marks: tuple[Mark, ...], devices: int) -> Pill:
    """Return what a message says. Its dots and other marks stand below the text."""
    measure = partial(measure_text, bold=True)
    long, usual, narrow = (
        short_texts(text, most, measure) for most in (_LONG_PILL, WIDEST_PILL, 11)
    )
    texts = dict.fromkeys((long[0], usual[0], narrow[0], narrow[-1]))
    sayings = [Saying(short, room_for(short, True)) for short in texts]
    halves = min(_halves(text), key=lambda said: said.width, default=None)
    if halves and measure(text) > _NARROW_PILL and halves.width <= WIDEST_PILL:
        sayings.insert(int(long[0] == text), halves)
    parts: list[Tile] = []
    for mark in [mark for mark in marks if mark.kind != "holds"][:2]:
        if mark.kind == "dots" and len(mark.numbers) <= MOST_DOTS:
            parts += flowed(map(dot, mark.numbers), WIDEST_PILL, 0.06)
        else:
            parts += rows_of(mark, WIDEST_PILL, Company(tuple(map(str, range(devices)))))
    if parts:
        first = (
            Saying(usual[0], room_for(usual[0], True))
            if any(map(str.isalpha, text))
            else Saying("", 0)
        )
        sayings.insert(0, replace(first, marks=below(parts, 0.5)))
    return Pill(tuple(sayings), any(mark.kind == "holds" for mark in marks))
