"""Stories to draw. As a program it writes their diagrams to a file, for the player's tests."""

import itertools
import json
import sys
from pathlib import Path

import msgspec
from msgspec.structs import replace

from emulators.execution.course.catalog import current_course
from emulators.views.export.captioned_run import load_captioned_run
from emulators.views.export.html_page import PLAYER_EVENT_KINDS
from emulators.views.visualization.causes import build_relation_lookup
from emulators.views.visualization.description import DeviceView, EventRow, Failure, Focus, Step
from emulators.views.visualization.diagram.grid import Viewport, build_grid
from emulators.views.visualization.diagram.layout import Diagram, DiagramChoices
from emulators.views.visualization.history import EventIndex
from emulators.views.visualization.story import assemble_story

HALL = Viewport(42, 24)
PHONE = Viewport(24, 20)


def story(devices, *events, name=""):
    """Return a story in which each event is a step: its kind, its device, and its text; for a
    message, its kind, its number, and when it is sent also source, destination and text.
    A duplicate has its own number and that of its original.
    """
    rows = []
    sent = {}
    for row, (kind, subject, *more) in enumerate(events):
        if kind == "send":
            source, to, text = more
            sent[subject] = EventRow(row, kind, 0, source, row, text, 0, subject, source, to)
        if kind == "duplicate":
            (original,) = more
            text = f"{sent[original].text} (copy)"
            sent[subject] = replace(sent[original], message=subject, text=text, copy_of=original)
        if kind in ("send", "receive", "lose", "delay", "duplicate"):
            event = sent[subject]
            device = event.source if kind == "send" else event.destination
            rows.append(replace(event, row=row, kind=kind, device=device, step=row))
        else:
            rows.append(EventRow(row, kind, 0, subject, row, *more))
    views = tuple(DeviceView(at, str(at), name and f"{name} {at}") for at in range(devices))
    steps = tuple(Step(row, row + 1, row, devices=views) for row in range(len(rows)))
    return assemble_story("", "", steps, rows)


def failing(told, focus):
    """Return a story whose last step shows a failure."""
    last = replace(told.steps[-1], failure=Failure("wrong", (), 0, (), focus), is_focused=True)
    return replace(told, steps=(*told.steps[:-1], last))


def history_of(told):
    history = EventIndex(len(told.steps[-1].devices))
    history.extend(told.rows)
    return history


def drawn(told, number=-1, viewport=HALL, device=-1, causes=False):
    """Return the diagram of a step as the window draws it, which knows no later event."""
    step = told.steps[number]
    history = history_of(replace(told, rows=told.rows[: step.rows]))
    relation = build_relation_lookup(history, step.event) if causes else None
    grid = build_grid(history, step, viewport, device)
    return Diagram(history, step, grid, DiagramChoices(device, relation=relation))


def aligned(viewport, devices):
    """Return a viewport whose lanes continue the rows of a table."""
    spacing = min(5.0, (viewport.height - 2.4) / devices)
    return viewport._replace(lane_ys={at: 1.9 + (at + 0.5) * spacing for at in range(devices)})


def talk(devices, count):
    """Return rounds in which two messages are sent; some are lost, and some are long."""
    for number in range(1, count, 2):
        yield "round", None, f"Round {number // 2}"
        for serial in (number, number + 1):
            text = f"Vote {serial}" + ", and a lot more" * (serial % 4)
            yield "send", serial, 7 * serial % devices, 3 * serial**2 % devices, text
        yield from (("lose" if number % 5 == 0 else "receive", number + 1), ("receive", number))


def all_to_all(devices, rounds):
    """Return rounds in which each device receives a message from every other, and broadcasts."""
    serials = itertools.count(1)
    inboxes = {}
    for number in range(rounds):
        yield "round", None, f"Round {number}"
        arrived, inboxes = inboxes, {device: [] for device in range(devices)}
        for source in range(devices):
            for serial in arrived.get(source, ()):
                yield "receive", serial
            for destination in range(devices):
                if destination != source:
                    inboxes[destination].append(next(serials))
                    yield "send", inboxes[destination][-1], source, destination, f"Hi {number}"


def relay(hops):
    """Return the events in which devices 0 and 1 pass a message back and forth."""
    for hop in range(hops):
        yield from (("send", hop + 2, hop % 2, 1 - hop % 2, "ball"), ("receive", hop + 2))


MESH = story(6, *all_to_all(6, 5))
HEALED = story(
    2,
    *(("partition", None, "0 | 1"), ("round", None, "Round 1"), ("round", None, "Round 7")),
    *(("send", 1, 0, 1, "Hi"), ("lose", 1), ("heal", None, "0 | 1"), ("idle", None)),
)
HELD = story(3, ("send", 1, 1, 2, "Hi"), *relay(40))
TALK = story(
    5,
    *(("enter", 1), ("cut", 0, "1"), ("partition", None, "0 | 1"), ("cut", 2, "1"), ("crash", 4)),
    *(("heal", None, "0 | 1"), ("leave", 1), ("invoke", 2, "read"), ("restart", 4)),
    *talk(5, 40),
    *(("respond", 2, "7"), ("end", 3)),
)
CROWD = story(40, *talk(40, 60))
STORM = story(14, *all_to_all(14, 2))
CONFLICT = failing(
    TALK, Focus((0, *range(45, 59)), (0, 1, 2, 3), (0, 52), 58, "Folded: 9", ((52, "decides A"),))
)
NEARBY = failing(TALK, Focus((20, 23, 56, 58), (0, 1, 2, 3), (58,), 58))
DISTANT = failing(TALK, Focus((0, 102, 106), (0, 1, 2, 3), (0,), 106))
REGISTER = failing(
    story(
        4,
        *(("invoke", 1, "write 101"), ("respond", 1), ("invoke", 2, "write 201")),
        *(("invoke", 3, "read"), ("respond", 3, "201"), ("invoke", 1, "read")),
        ("respond", 1, "101"),
        name="client",
    ),
    Focus((*range(7),), (1, 2, 3), (4, 6), 6, "Folded: 64 messages", ((6, "fits no order"),)),
)
_TWO_FACED = story(
    3, ("send", 1, 0, 1, "yes"), ("send", 2, 0, 2, "yes"), ("receive", 1), ("receive", 2)
)
LIE = replace(_TWO_FACED, rows=(*_TWO_FACED.rows[:-1], replace(_TWO_FACED.rows[-1], text="no")))
GIVEN_UP = failing(
    story(
        2, ("invoke", 1, "write 101"), *relay(20), *[("invoke", 1, "read")] * 2, ("respond", 1, "7")
    ),
    Focus((0, 42, 43), (1,), (43,), 43),
)
_SPLIT = story(
    5,
    *(("send", 1, 1, 0, "ping"), ("partition", None, "1 2 | 0 3 4"), ("lose", 1)),
    *(("request", 1, "submit X"), ("timeout", 4), ("send", 2, 4, 1, "vote"), ("lose", 2)),
    *(("crash", 3), ("heal", None, "1 2 | 0 3 4"), ("partition", None, "3 | 4"), ("restart", 3)),
)
PLAYED = replace(_SPLIT, rows=tuple(replace(row, by_person=not row.message) for row in _SPLIT.rows))
DISTURBED = story(
    4,
    *(("round", None, "Round 1"), ("send", 1, 0, 3, "ping"), ("duplicate", 2, 1)),
    *(("send", 3, 3, 1, "up"), ("pause", 2), ("send", 4, 1, 2, "wake"), ("round", None, "Round 2")),
    *(("duplicate", 5, 1), ("delay", 3), ("duplicate", 6, 3), ("receive", 1), ("receive", 2)),
    *(("round", None, "Round 3"), ("lose", 6), ("swap", None), ("send", 7, 0, 1, "late")),
    *(("pause", 3, "2 times slower"), ("receive", 7), ("resume", 2), ("receive", 3)),
)
# Each event follows the one that its step is about, as an action of the user does.
INTERRUPTED = replace(
    DISTURBED,
    rows=tuple(replace(row, by_person=row.kind in ("delay", "lose")) for row in DISTURBED.rows),
    steps=tuple(replace(step, event=step.event - 1, held=(4,)) for step in DISTURBED.steps),
)


def cases(told):
    """Return some ways to look at a story, each with the shapes that are seen."""
    stride = 1 if told is DISTURBED or told is INTERRUPTED else 13
    for number in range(len(told.steps) - 1, 0, -stride):
        scrolled = HALL._replace(first=number / 20, is_unfolded=True)
        for viewport, device, causes in (
            (HALL, -1, False),
            (PHONE, 2, False),
            (scrolled, 3, True),
            (aligned(HALL, len(told.steps[-1].devices)), -1, False),
            (scrolled._replace(zoom=0.03, first=0), -1, False),
        ):
            shapes = drawn(told, number, viewport, device, causes).shapes
            yield number, viewport._asdict(), device, causes, shapes


if __name__ == "__main__":
    lectures = [load_captioned_run(current_course()[number]) for number in range(22)]
    stories = TALK, CROWD, CONFLICT, REGISTER, LIE, GIVEN_UP, PLAYED, MESH, HELD, HEALED
    stories += STORM, DISTANT, NEARBY, DISTURBED, INTERRUPTED, *lectures
    found = [
        ({**msgspec.to_builtins(told), "kinds": PLAYER_EVENT_KINDS}, list(cases(told)))
        for told in stories
    ]
    Path(sys.argv[1]).write_text(json.dumps(msgspec.to_builtins(found)), encoding="utf-8")
