"""Texts in the space-time diagram: which are written, in which order, and near what.

What comes first gets the best place. player/src/diagram_annotations.ts is its twin.
"""

from __future__ import annotations

import math
import re
from collections import defaultdict
from collections.abc import Sequence
from itertools import chain, takewhile

from emulators.visualization.causes import CONCURRENT
from emulators.visualization.diagram.arrows import CURRENT, DECISIVE, MANY_ARROWS, ORDINARY, Line
from emulators.visualization.diagram.axis import operation_text
from emulators.visualization.diagram.events import Bar, rows_by_point
from emulators.visualization.diagram.labels import (
    WIDEST,
    Label,
    Labels,
    Places,
    Style,
    along,
    around,
    either,
    within,
)
from emulators.visualization.diagram.visible import MIN_LABELLED_COLUMN, VisibleEvents, ink_of
from emulators.visualization.drawing import measure_text
from emulators.visualization.history import RECEIVED, Arrow
from emulators.visualization.sentences import deed_of, names_of, words_of
from emulators.visualization.shapes import Box, Point

_WRONG = Style("on_color", "bad", "bad", bold=True)
_PARTITION = Style("bad", bold=True, is_one_line=True)
_ACTION = Style("text", "lit", bold=True)
_LEGEND = "◄ past · ► future · ○ concurrent"
_SHARES = 0.0, 0.25, 0.5, 0.75, 1.0
_MAX_AT_HAND = 3
_MAX_OF_A_KIND = 6
_MAX_TRIES = 10
_MAX_TRIES_IF_CROWDED = 4
"""How many labels of messages are tried in a diagram that scrolls. A crowded one has few gaps."""
_CALM = 6
"""With so many labels of messages in it, only broadcasts get further ones."""
_MAX_BROADCASTS = 3
_MAX_SINGLES = 2
"""How often the same label is written. Equal single messages of one column share it."""
_IF_TOLERABLE = 3.0
_IF_POSSIBLE = 6.0
"""How much a label may cost."""
_A_FAINT_LINE = 0.3
_A_FEW_LINES = 3.0
"""What an optional label may cover in a diagram that scrolls, and an action's at its point."""


class Annotations:
    """Writes the texts of a diagram into `labels`. `messages` has the boxes of those of arrows."""

    def __init__(
        self,
        visible: VisibleEvents,
        labels: Labels,
        lines: Sequence[Line],
        spots: dict[int, Point],
        bars: Sequence[Bar],
    ) -> None:
        self.messages: list[tuple[Box, Arrow]] = []
        self._visible = visible
        self._grid = visible.grid
        self._rows = visible.history.rows
        self._labels = labels
        self._spots = spots
        self._bars = bars
        self._has_room = self._grid.is_fitted or self._grid.axis.column >= MIN_LABELLED_COLUMN
        self._optional_covering = math.inf if self._grid.is_fitted else _A_FAINT_LINE
        self._is_crowded = len(lines) > MANY_ARROWS
        self._written: defaultdict[tuple[str, int], list[int]] = defaultdict(list)
        """For each text that is written, the columns in which its messages were sent."""
        self._sends: dict[tuple[int, float], list[Line]] = {}
        """The arrows that leave each point."""
        for line in lines:
            if line.relation != CONCURRENT:
                point = line.arrow.source, visible.history.columns.positions[line.arrow.start]
                self._sends.setdefault(point, []).append(line)

    def write(self, cuts: dict[str, list[Point]]) -> None:
        """Write all texts, the most important first."""
        self._legend()
        crowded_bars = [bar for bar in self._bars if not self._write_into(bar)]
        self._failure_notes()
        unlabelled = self._messages_at_hand()
        self._partitions()
        self._actions()
        for bar in reversed(crowded_bars):
            self._write_beside(bar)
        self._clocks()
        self._snapshots(cuts)
        self._crashes()
        if self._has_room:
            self._other_messages(unlabelled)

    def _near(self, point: Point, reach: float, cost: float = 0.0) -> Places:
        return around(Box.around(point, 0, 2 * reach), 0.12, 0.75, cost=cost)

    # -- messages

    def _text_of(self, line: Line) -> str:
        """Return what a message says. One that has arrived as another one says both."""
        sent = self._rows[line.arrow.start].text
        got = self._rows[line.arrow.end or 0].text if line.fate == RECEIVED else sent
        return sent if got == sent else f"{got} instead of {sent}"

    def _text_with_sender(self, line: Line) -> str:
        """Return what a message says and who has sent it, for an arrow whose tail is cut off."""
        devices = self._visible.step.devices
        if not 0 <= line.arrow.source < len(devices):
            return self._text_of(line)
        sender = devices[line.arrow.source]
        return f"{self._text_of(line)}, from {sender.name or sender.label}"

    def _places_of(self, line: Line, is_at_point: bool) -> Places:
        """Return the places for a message: at the point that sends it, or else along its arrow."""
        is_at_point = is_at_point and line.has_tail
        if line.rise:
            on_arrow = around(Box(*line.middle, 0, line.rise), 0.25, 0.9)
        else:
            on_arrow = along(line.tail, line.tip, 0.8 if is_at_point else 0.0)
        return either(self._near(line.tail, 0.35), on_arrow) if is_at_point else on_arrow

    def _write_message(self, line: Line, label: Label) -> bool:
        box = self._labels.add(label)
        if box is not None:
            self.messages.append((box, line.arrow))
            column = self._visible.column(line.arrow.start)
            self._written[self._repeat_key(label.text, line)].append(column)
        return box is not None

    def _repeat_key(self, text: str, line: Line) -> tuple[str, int]:
        """Return what is equal for labels that repeat each other. A fitted diagram can be long."""
        return text, self._visible.column(line.arrow.start) if self._grid.is_fitted else 0

    def _messages_at_hand(self) -> list[list[Line]]:
        """Label the messages that stand out. Return the arrows of each point that has no label."""
        unlabelled = []
        weighty = []
        for lines in self._sends.values():
            chosen = [line for line in lines if line.weight != ORDINARY]
            if not chosen:
                unlabelled.append(lines)
                continue
            is_uniform = len(set(map(self._text_of, lines))) == 1
            weighty += [(line, is_uniform) for line in chosen]
            if self._grid.is_fitted and not is_uniform:
                texts = set(map(self._text_of, chosen))
                unlabelled += [[line] for line in lines if self._text_of(line) not in texts]

        current = self._rows[self._visible.current].message if self._visible.current >= 0 else 0
        weighty.sort(key=lambda pair: (-pair[0].weight, pair[0].arrow.message != current))
        done: set[tuple[str, int]] = set()
        for line, is_uniform in weighty:
            text = self._text_of(line)
            ink = ink_of(line.arrow.source)
            key = text, 0 if line.weight == CURRENT else line.arrow.group
            if key in done or (len(done) >= _MAX_AT_HAND and not self._grid.is_fitted):
                continue
            done.add(key)
            style = Style(ink, outline=ink)
            if line.weight == DECISIVE:
                text = f"✗ {text}"
                style = _WRONG
            elif line.weight == CURRENT:
                style = Style("on_color", ink, ink, bold=True)
            places = self._places_of(line, is_uniform)
            self._write_message(line, Label(text, style, places, anchor=line.middle))
        return unlabelled

    def _other_messages(self, points: list[list[Line]]) -> None:
        """Label broadcasts, and then single messages where there is room; the latest first."""
        device = self._visible.choices.device

        def order(lines: list[Line]) -> tuple[bool, bool, int]:
            first = lines[0]
            ends = [first.arrow.source] + [line.arrow.destination for line in lines]
            is_broadcast = len(lines) > 1 and first.has_tail
            return not is_broadcast, device not in ends, -first.arrow.start

        wanted = chain.from_iterable(map(self._texts_of, sorted(points, key=order)))
        max_tries = _MAX_TRIES_IF_CROWDED if self._is_crowded else _MAX_TRIES
        tries = 0
        for text, lines, is_whole_point in wanted:
            is_broadcast = len(lines) > 1 and is_whole_point and lines[0].has_tail
            if not self._grid.is_fitted:
                is_enough = len(self.messages) >= _CALM and not is_broadcast
                if is_enough or tries >= max_tries:
                    return
            column = self._visible.column(lines[0].arrow.start)
            columns = self._written[self._repeat_key(text, lines[0])]
            if is_broadcast and len(columns) < _MAX_BROADCASTS:
                tries += 1
                self._label_broadcast(text, lines, is_repeated=bool(columns))
            elif not is_broadcast and len(columns) < _MAX_SINGLES and column not in columns:
                tries += 1
                self._label_single(text, lines[-1], is_whole_point)

    def _texts_of(self, lines: list[Line]) -> list[tuple[str, list[Line], bool]]:
        """Return the texts for the arrows of a point, and whether each speaks for all of them."""
        if not (self._grid.is_fitted or lines[0].has_tail):
            # Of what comes from before the left edge, only a late message is long enough.
            lines = [line for line in lines if line.tip.x - line.tail.x > self._grid.axis.column]
            return [(self._text_with_sender(line), [line], False) for line in lines[-1:]]
        by_text = {self._text_of(line): line for line in lines}
        if len(by_text) == 1:
            return [(self._text_of(lines[0]), lines, True)]
        common = _common_words(list(by_text))
        if common and not self._grid.is_fitted:
            return [(f"{common} …", lines, True)]
        return [(text, [line], False) for text, line in by_text.items()]

    def _optional(self, text: str, style: Style, places: Places) -> Label:
        return Label(text, style, places, _IF_TOLERABLE, max_covering=self._optional_covering)

    def _label_broadcast(self, text: str, lines: list[Line], is_repeated: bool) -> None:
        """Label a broadcast at its point, or else beside the outermost arrows of its fan."""
        line = lines[0]
        style = Style(ink_of(line.arrow.source), bold=True)
        places = self._near(line.tail, 0.35)
        if not self._is_crowded:
            fan = sorted(lines, key=lambda line: line.tip.y)
            places = either(
                places, *(along(edge.tail, edge.tip, 0.8) for edge in (fan[0], fan[-1]))
            )
        if is_repeated:
            self._write_message(line, self._optional(text, style, places))
            return
        label = Label(text, style, places, _IF_POSSIBLE)
        words = text.split()
        if not self._write_message(line, label) and len(words) > 1:
            self._write_message(line, label._replace(text=f"{words[0].rstrip(',:;')} …"))

    def _label_single(self, text: str, line: Line, is_at_point: bool) -> None:
        style = Style(ink_of(line.arrow.source))
        places = self._places_of(line, is_at_point)
        self._write_message(line, self._optional(text, style, places))

    # -- operations

    def _bar_text(self, bar: Bar) -> str:
        text = operation_text(self._visible.history, bar.span, self._grid.axis.count)
        return f"✗ {text}" if bar.is_wrong else text

    def _write_into(self, bar: Bar) -> bool:
        """Write an operation into its bar, and return whether it has had room there."""
        box = bar.box
        text = self._bar_text(bar)
        if measure_text(text, True) > WIDEST:
            return False
        style = Style("on_color" if bar.is_filled else bar.ink, "", bold=True, is_one_line=True)
        right = box.x + box.width - (0.6 if bar.answer is None else 0.1)
        shares = (0.0, 0.1, 0.5) if bar.answer is None else (0.5, 1.0, 0.0)
        places = within(box.x + 0.1, right, box.center.y, shares)
        if self._labels.add(Label(text, style, places, inside=box)) is None:
            return False
        if bar.answer is None and self._grid.is_fitted:
            places = within(box.x, right, box.center.y, (1.0,))
            label = Label("not finished", style._replace(bold=False), places, inside=box)
            if self._labels.add(label) is None:
                self._labels.add(Label("not finished", Style("muted"), around(box, 0.15)))
        return True

    def _write_beside(self, bar: Bar) -> None:
        if not self._has_room:
            return
        places = around(bar.box, 0.15, 0.8)
        is_needed = self._grid.is_fitted or self._visible.current in bar.rows
        anchor = Point(bar.box.center.x, bar.box.y) if is_needed else None
        style = Style(bar.ink, bold=True)
        self._labels.add(Label(self._bar_text(bar), style, places, _IF_POSSIBLE, anchor))
        if bar.answer is None and self._grid.is_fitted:
            self._labels.add(Label("not finished", Style("muted"), places))

    # -- events

    def _failure_notes(self) -> None:
        """Call out what happens in the guilty events. One without a message always has a note."""
        focus = self._visible.focus
        bars = {row: bar for bar in self._bars for row in bar.rows}
        notes = dict(focus.notes)
        for row in (focus.decisive, *focus.guilty):
            if row in self._spots and row not in bars and not self._rows[row].message:
                names = names_of(self._visible.step.devices)
                notes.setdefault(row, words_of(self._rows[row], names))
        for row in sorted(notes, key=lambda row: (row != focus.decisive, row)):
            text = notes[row]
            is_decisive = row == focus.decisive
            if row in bars:
                style = Style("bad", bold=True) if is_decisive else Style("text")
                box = bars[row].box
                anchor = Point(box.center.x, box.y)
                self._labels.add(Label(text, style, around(box, 0.2), anchor=anchor))
            elif row in self._spots:
                style = Style("text", outline="bad" if row in focus.guilty else "muted")
                if is_decisive:
                    text = f"✗ {text}"
                    style = _WRONG
                spot = self._spots[row]
                self._labels.add(Label(text, style, self._near(spot, 0.7), anchor=spot))

    def _partitions(self) -> None:
        """Name partitions on their lines, the latest first. A healed one may stay unnamed."""
        grid = self._grid
        device_labels = [view.label for view in self._visible.step.devices]
        for span in reversed(self._visible.partitions[-_MAX_OF_A_KIND:]):
            left, right = grid.extent(span)
            borders = grid.borders(span.partition)
            is_healed = grid.axis.end_of(span) < grid.axis.count
            if is_healed and left <= grid.left and (not borders or right - left < 2):
                continue
            start = Point(left, grid.height_of(span.partition))
            places = either(
                within(left + 0.5, right - 0.3, start.y, _SHARES),
                self._near(start, 0.3, 0.5),
            )
            label = Label(
                span.partition.format_name(device_labels), _PARTITION, places, anchor=start
            )
            if is_healed and not grid.is_fitted:
                label = label._replace(max_cost=_IF_TOLERABLE, anchor=None)
            self._labels.add(label)

    def _actions(self) -> None:
        """Say what the person has done, the latest first. A partition has its name instead."""
        done: set[tuple[int, str]] = set()
        for row in reversed(self._spots):
            event = self._rows[row]
            text = deed_of(event) if event.by_person else ""
            if not text or (event.step, text) in done:
                continue
            spot = self._spots[row]
            label = Label(text, _ACTION, self._near(spot, 0.5), anchor=spot)
            if len(done) >= _MAX_AT_HAND and not self._grid.is_fitted:
                label = label._replace(max_cost=_IF_POSSIBLE, anchor=None)
            elif not self._is_crowded:
                label = label._replace(max_covering=_A_FEW_LINES)
            done.add((event.step, text))
            self._labels.add(label)

    def _snapshots(self, cuts: dict[str, list[Point]]) -> None:
        for text, points in cuts.items():
            seen = [point for point in points if self._grid.left <= point.x <= self._grid.width]
            places = either(*(self._near(point, 0.9) for point in seen))
            self._labels.add(Label(text, Style("inside", bold=True), places))

    def _crashes(self) -> None:
        """Name the crashes that no other label names."""
        grid = self._grid
        for span in self._visible.spans:
            is_noted = grid.is_fitted and span.start in self._visible.focus.guilty
            is_action = self._rows[span.start].by_person and span.start in self._spots
            left, right = grid.extent(span)
            if span.kind == "crashed" and right - left > 2 and not (is_noted or is_action):
                start = Point(left + min(2.5, (right - left) / 2), grid.y(span.device) or 0.0)
                self._labels.add(
                    Label("crashed", Style("bad"), self._near(start, 0.1), _IF_POSSIBLE)
                )

    def _clocks(self) -> None:
        """Write at each point the clock of its selected event, or else that of its last one."""
        choices = self._visible.choices
        if choices.clock is None or not self._has_room:
            return
        for point, rows in reversed(rows_by_point(self._spots).items()):
            shown = [choices.row] if choices.row in rows else reversed(rows)
            text = next(filter(None, map(choices.clock, shown)), "").replace(" ", "·")
            if text and measure_text(text) <= WIDEST:
                self._labels.add(Label(text, Style("text"), self._near(point, 0.35)))

    def _legend(self) -> None:
        if self._visible.choices.relation is None:
            return
        area = self._labels.area
        edges = (area.y + area.height - 0.65, area.y + 0.65)
        places = either(*(within(area.x, area.x + area.width, y, _SHARES) for y in edges))
        self._labels.add(Label(_LEGEND, Style("text", "line", is_one_line=True), places))


def _common_words(texts: Sequence[str]) -> str:
    """Return the words with which all texts begin, up to any bracket."""
    columns = zip(*(text.split() for text in texts), strict=False)
    shared = takewhile(lambda words: len(set(words)) == 1, columns)
    common = " ".join(words[0] for words in shared)
    before_brackets = re.split(r" ?[(\[{]", common)[0]
    return before_brackets.rstrip(",:;")
