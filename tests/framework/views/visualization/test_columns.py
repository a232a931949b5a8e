"""Which events of the space-time diagram share a point or a column, and what stays in order."""

import itertools
import random

import pytest
from msgspec.structs import replace

from emulators.execution.course.catalog import current_course
from emulators.support.base.time_units import ticks
from emulators.views.export.captioned_run import load_captioned_run
from emulators.views.visualization.history import RECEIVED, EventIndex
from tests.framework.views.visualization.diagrams import history_of, story

ROUND = ("round", None, "Round 1")


def positions(*events, times=()):
    """Return the positions of the events of four devices, which happen at some seconds."""
    rows = story(4, *events).rows
    if times:
        rows = [replace(row, time=ticks(time)) for row, time in zip(rows, times, strict=True)]
    history = EventIndex(4)
    history.extend(rows)
    return history.columns.positions


def test_a_broadcast_its_replies_and_what_follows_are_three_points():
    broadcast = [("send", to, 0, to, "Prepare") for to in (1, 2)]
    replies = [("receive", 1), ("send", 3, 1, 0, "yes"), ("receive", 2), ("send", 4, 2, 0, "no")]
    collected = [("receive", 3), ("receive", 4), ("send", 5, 0, 3, "Accept")]
    assert positions(*broadcast, *replies, *collected) == [0, 0, 1, 1, 1, 1, 2, 2, 2]


def test_a_receipt_after_a_send_has_its_own_point_in_the_same_column():
    sends = ("send", 1, 0, 2, "a"), ("send", 2, 1, 2, "a")
    *_, first, _, second = positions(*sends, ("receive", 1), ("send", 3, 2, 3, "b"), ("receive", 2))
    assert 1 == first < second < 2


def test_different_requests_keep_their_order_of_arrival():
    sends = ("send", 1, 0, 2, "a"), ("send", 2, 1, 2, "b")
    *_, first, second = positions(*sends, ("receive", 2), ("receive", 1))
    assert first < second


@pytest.mark.parametrize("between", [(), (ROUND,)])
def test_the_arrows_of_an_overtaken_message_and_its_overtaker_cross(between):
    sends = ("send", 1, 0, 1, "a"), ("send", 2, 0, 1, "a")
    found = positions(*between, *sends, *between, ("receive", 2), ("receive", 1))
    assert found[len(between)] < found[len(between) + 1] < found[-2] < found[-1]


def test_each_round_is_one_column():
    sends = ("send", 1, 0, 1, "a"), ("send", 2, 2, 3, "b")
    assert positions(ROUND, *sends, ROUND, ("receive", 1), ROUND, ("receive", 2)) == [
        0,
        0,
        0,
        1,
        1,
        2,
        2,
    ]


PING_PONG = ("send", 1, 0, 1, "a"), ("receive", 1), ("send", 2, 1, 0, "b"), ("receive", 2)


def test_an_event_after_a_pause_stands_after_all_before_it():
    found = positions(*PING_PONG, ("send", 3, 2, 3, "c"), times=(0, 0.02, 0.02, 0.04, 1))
    assert found[-1] == 3


def test_a_message_that_was_held_back_arrives_after_all_that_is_long_past():
    events = ("send", 3, 2, 3, "c"), *PING_PONG, ("receive", 3)
    assert positions(*events, times=(0, 0, 0.02, 0.02, 0.04, 1))[-1] == 3


def test_an_asynchronous_event_is_never_left_of_an_earlier_one():
    found = positions(("send", 3, 2, 3, "c"), *PING_PONG, ("receive", 3), ("send", 4, 3, 2, "d"))
    assert found == sorted(found)


@pytest.mark.parametrize(
    "action", [("crash", 2), ("timeout", 2), ("request", 2, "go"), ("partition", None, "0 | 1")]
)
def test_nothing_changes_places_with_an_action_or_a_fault(action):
    *before, acted, after = positions(("send", 3, 0, 3, "c"), *PING_PONG, action, ("receive", 3))
    assert max(before) <= acted <= after


@pytest.mark.parametrize(("begin", "end"), [("invoke", "respond"), ("enter", "leave")])
def test_intervals_overlap_in_the_diagram_only_if_they_do_in_time(begin, end):
    _, ended, begun, _ = positions((begin, 0), (end, 0), (begin, 1), (end, 1))
    assert ended < begun
    _, begun, ended, _ = positions((begin, 0), (begin, 1), (end, 0), (end, 1))
    assert begun < ended


def assert_truthful(history):
    found = history.columns.positions
    for lane in history.lanes:
        assert all(found[row] <= found[later] for row, later in itertools.pairwise(lane))
    for arrow in history.arrows:
        assert arrow.fate != RECEIVED or found[arrow.origin] < found[arrow.end]
    assert all(history.columns.rows_by_column)


@pytest.mark.sampled(every=7)
@pytest.mark.parametrize("lecture", range(22))
def test_arrows_point_to_the_right_and_lanes_keep_their_order(lecture):
    assert_truthful(history_of(load_captioned_run(current_course()[lecture])))


def random_events(rng):
    in_transit = []
    others = "crash", "restart", "timeout", "invoke", "respond", "enter", "leave", "cut", "log"
    for serial in range(1, 150):
        choice = rng.random()
        if choice < 0.4 or not in_transit:
            in_transit.append(serial)
            yield "send", serial, rng.randrange(4), rng.randrange(4), rng.choice("ab")
        elif choice < 0.8:
            message = in_transit.pop(rng.randrange(len(in_transit)))
            yield "receive" if choice < 0.75 else "lose", message
        elif choice < 0.9:
            yield rng.choice(others), rng.randrange(4)
        else:
            yield rng.choice(("partition", "heal", "round", "swap")), None, "0 1 | 2 3"


@pytest.mark.parametrize("seed", range(20))
def test_any_run_is_truthful_and_going_back_leaves_no_trace(seed):
    rng = random.Random(seed)
    rows = story(4, *random_events(rng)).rows
    times = itertools.accumulate(rng.choice((0, 0, 10_000, 300_000)) for _ in rows)
    rows = [replace(row, time=time) for row, time in zip(rows, times, strict=True)]
    history = EventIndex(4)
    history.extend(rows)
    assert_truthful(history)
    before = repr(
        (history.columns.positions, history.columns.rows_by_column, history.arrows, history.spans)
    )
    count = rng.randrange(len(rows))
    history.truncate(count)
    history.extend(rows[count:])
    after = repr(
        (history.columns.positions, history.columns.rows_by_column, history.arrows, history.spans)
    )
    assert after == before


def test_a_duplicate_arrives_at_a_point_of_its_own():
    sends = ("send", 1, 0, 1, "a"), ("send", 2, 0, 1, "a")
    rows = list(story(2, *sends, ("receive", 1), ("receive", 2), ("send", 3, 1, 0, "b")).rows)
    rows[1] = replace(rows[1], kind="duplicate")
    history = EventIndex(2)
    history.extend(rows)
    original, copy, answer = history.columns.positions[2:]
    assert 1 == original < copy == answer


def test_duplicate_may_lack_its_original():
    rows = list(story(2, ("send", 1, 0, 1, "a"), ("receive", 1)).rows)
    rows[0] = replace(rows[0], kind="duplicate")
    history = EventIndex(2)
    history.extend(rows)
    duplicate, receipt = history.columns.positions
    assert duplicate <= receipt
