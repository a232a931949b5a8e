"""Networks with all marks. As a program it writes some to two files, for the player's tests."""

import itertools
import json
import math
import random
import sys
from pathlib import Path
from types import SimpleNamespace

from msgspec import to_builtins
from msgspec.structs import replace

from emulators.engine.scenarios.topology import circle
from emulators.execution.course.declaration import Picture, Score
from emulators.execution.course.layout import LectureLayout, column, row
from emulators.views.visualization.annotations import flag_changes, parse_annotations
from emulators.views.visualization.block_tree import build_block_tree
from emulators.views.visualization.description import (
    DeviceView,
    EventRow,
    Failure,
    Focus,
    Network,
    Step,
)
from emulators.views.visualization.drawing import measure_text
from emulators.views.visualization.network.board import BoardBuilder
from emulators.views.visualization.network.curves import Curve
from emulators.views.visualization.network.lane_board import LaneBoardBuilder
from emulators.views.visualization.network.lane_table import LaneTable, fit_table
from emulators.views.visualization.network.layout import NetworkPicture, compute_positions
from emulators.views.visualization.network.layout_canvas import crosses
from emulators.views.visualization.network.link_layout import Flight
from emulators.views.visualization.network.pills import build_event_pill
from emulators.views.visualization.packing import pack_description
from emulators.views.visualization.shapes import Box, Point
from emulators.views.visualization.tiles import shift_shapes

HALLS = [(32.2, 27.0), (35.4, 33.0), (42.0, 41.0)]
"""Sizes of the frame in em: in the page and the window at 1280 x 720, and at 1920 x 1080."""
CARDS = [(1232, 465), (912, 289), (1872, 800)]
"""Sizes of the lecture view's card in pixels: at 1280 x 720, at scale 2, and at 1920 x 1080."""
ARRANGEMENTS = ["circle", "row", "column", "grid", "map", "ring"]
WORDS = ["A", "x=17", "leader", "candidate", "4: blue", "a rather long text, with W and M in it"]


def network(arrangement, count, dice=random):
    if arrangement == "ring":
        addresses = [None, *dice.sample(range(64), count - 1)]
        layout = LectureLayout(
            Picture(address=lambda device: device.id, addresses=lambda device: 64)
        )
        devices = [SimpleNamespace(id=address) for address in addresses]
        return Network(layout.positions(devices), ring=tuple(layout.ring_fractions(devices)))
    places = {
        "circle": lambda: circle(count),
        "row": lambda: row(range(count)),
        "column": lambda: column(range(count)),
        "grid": lambda: compute_positions(count, "grid"),
        "map": lambda: [(dice.random(), dice.random()) for _ in range(count)],
    }
    return Network(tuple(places[arrangement]()))


def step_of(appearances, arrangement="circle", **fields):
    views = (
        DeviceView(at, str(at), marks=parse_annotations(said))
        for at, said in enumerate(appearances)
    )
    return Step(
        1, 0, devices=tuple(views), network=network(arrangement, len(appearances)), **fields
    )


def _all_marks(dice, count):
    log = [(dice.choice(WORDS[:3]), f"term {at // 9}") for at in range(dice.choice((0, 3, 50)))]
    return parse_annotations(
        {
            "role": dice.choice(WORDS),
            "bold": dice.random() < 0.5,
            "holds": ["token"] if dice.random() < 0.3 else [],
            "values": {name: dice.choice(WORDS) for name in ("term", "promised", "a", "b")},
            "dots": {"knows": dice.sample(range(count), dice.randrange(count))},
            "pips": {"votes": (dice.randrange(count), count)},
            "cells": {"log": (log, dice.randrange(9))},
            "points": {"vote": dice.randrange(count)},
        }
    )


def busy(seed, count, arrangement):
    """Return a step in which everything happens, its rows, and the messages on their way."""
    dice = random.Random(seed)
    views = []
    for index in range(count):
        flags = dice.choice([(), (), (), ("crashed",), ("liar",), ("inside",)])
        marks = _all_marks(dice, count)
        marks = flag_changes(_all_marks(dice, count), marks) if index == 1 else marks
        condition = "" if flags == ("liar",) else "".join(flags)
        views.append(DeviceView(index, str(index), f"node {index}", flags, condition, marks))
    rows = [
        EventRow(
            *(at, kind, 0, 1, 1, dice.choice(WORDS), 0, at + 1),
            *(dice.randrange(count), dice.randrange(count), "Message"),
            parse_annotations(dice.choice([{}, {"holds": "token"}, {"dots": {"knows": [0, 2]}}])),
            copy_of=1 if at == 2 else 0,
        )
        for at, kind in enumerate(["send", "send", "send", "receive", "lose"])
    ]
    failure = Failure("wrong", (), 1, (0, 2), Focus((), (), decisive=3), ((0, 2), (2, 0)))
    chains = []
    if seed % 4 == 3:
        chains = [[("0", ""), (f"{index % 3}a", "0")] for index in range(count)]
    step = Step(
        *(1, len(rows), 3, 1),
        devices=tuple(views),
        network=network(arrangement, count, dice),
        blocks=build_block_tree(chains, {}),
        failure=failure,
        is_focused=seed % 2 == 0,
    )
    return step, rows, [Flight(sent.source, sent.destination, sent.row) for sent in rows[:3]]


def parted(step, *splits):
    """Return a step with some partitions."""
    return replace(step, network=replace(step.network, splits=splits))


def picture_of(step, rows=(), flights=(), size=HALLS[1], **options):
    pills = [build_event_pill(event, len(step.devices)) for event in rows]
    board = BoardBuilder().build(step, rows, len(flights))
    return NetworkPicture(board, size, flights, pills.__getitem__, rows=step.rows, **options)


def lane_table_of(board, card, **options):
    em, table = fit_table(board, *card, 16, 16)
    return LaneTable(board, table, card[1] / em, **options)


def shapes(picture, **wanted):
    found = (shape for piece in picture.pieces for shape in shift_shapes(piece.shapes, *piece.at))
    return [shape for shape in found if all(getattr(shape, key) == wanted[key] for key in wanted)]


def texts(picture):
    return [shape.text for shape in shapes(picture, kind="text")]


def box_of(text):
    width = measure_text(text.text, text.bold) * text.size
    left = text.at[0] - width * {"start": 0, "middle": 0.5, "end": 1}[text.anchor]
    return Box(left, text.at[1] - text.size / 2, width, text.size).inflate(-0.02)


def defects_of(picture, size):
    """Return the texts that are tiny, leave a frame, overlap, or lie on another device's disc."""
    boxes = [(box_of(shape), shape) for shape in shapes(picture, kind="text") if shape.text]
    discs = [piece.box for piece in picture.pieces if piece.device >= 0]
    defects = [f"tiny: {shape.text}" for _, shape in boxes if shape.size < 1]
    frame = Box(0, 0, *size)
    defects += [f"clipped: {shape.text}" for box, shape in boxes if not box.is_inside(frame)]
    for (box, shape), (other_box, other) in itertools.combinations(boxes, 2):
        if box.overlaps(other_box):
            defects.append(f"overlap: {shape.text} and {other.text}")
    for disc, (box, shape) in itertools.product(discs, boxes):
        if box.overlaps(disc.inflate(-0.3)) and math.dist(box.center, disc.center) > 0.1:
            defects.append(f"on a disc: {shape.text}")
    return defects


def crossed_marks(picture):
    """Return the names of the marks through which the arrow of a message goes."""
    curves = shapes(picture, kind="curve", opacity=1, dash="")
    arrows = [curve for curve in curves if curve.width > 0.25]
    ways = [Curve(*map(Point, arrow.at[::2], arrow.at[1::2], strict=False)) for arrow in arrows]
    lines = [(way.at(part / 12), way.at((part + 1) / 12)) for way in ways for part in range(12)]
    areas = picture.iter_annotation_areas()
    return [name for box, _, name in areas if any(crosses(ln, box.inflate(-0.2)) for ln in lines)]


def _case(seed, count, arrangement, size):
    step, rows, flights = busy(seed, count, arrangement)
    splits = []
    if seed % 2 == 1:
        splits.append(((1,), (0, *range(2, count))))
    if seed % 3 == 0:
        splits.append(((0,), (2,)))
    step = parted(step, *splits)
    pills = [build_event_pill(event, count) for event in rows]
    pieces = picture_of(step, rows, flights, size, selected=2).pieces
    return {
        "given": pack_description((BoardBuilder().build(step, rows, len(flights)), pills)),
        "size": size,
        "flights": flights,
        "pieces": to_builtins([piece._asdict() for piece in pieces]),
    }


def _lane_case(seed, count, card):
    step = parted(busy(seed, count, "circle")[0], *[((1,), (0, *range(2, count)))] * (seed % 2))
    board = LaneBoardBuilder().build(
        replace(step, score=Score(3, 5, "so far") if seed == 4 else None)
    )
    pieces = lane_table_of(board, card, selected=2).pieces
    return {
        "given": pack_description(board),
        "card": card,
        "pieces": to_builtins([piece._asdict() for piece in pieces]),
    }


if __name__ == "__main__":
    cases = [(count, name) for count in (3, 10, 25) for name in ARRANGEMENTS]
    found = [_case(seed, *case, HALLS[seed % 4 % 3]) for seed, case in enumerate(cases)]
    found += [_case(seed, 5, "column", (33.0, low)) for seed, low in enumerate((12.5, 14.5, 21.0))]
    Path(sys.argv[1]).write_text(json.dumps(found), encoding="utf-8")
    tables = [_lane_case(seed, 3 + seed // 2, card) for seed in (0, 1, 4, 5) for card in CARDS]
    Path(sys.argv[2]).write_text(json.dumps(tables), encoding="utf-8")
