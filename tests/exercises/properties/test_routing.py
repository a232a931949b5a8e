"""Routing: shortest tables, messages that arrive, no circles, neighbors only."""

from itertools import pairwise

import pytest

from emulators.MessageStub import MessageStub
from emulators.support.base.cannot_tell import Missing
from tests.exercise_runs import run
from tests.framework.execution.properties.histories import asked, device, guilty, reason, verdict

pytestmark = pytest.mark.slow
LINE = {0: [1], 1: [0, 2], 2: [1]}
TABLES = {0: {1: (1, 1), 2: (1, 2)}, 1: {0: (0, 1), 2: (2, 1)}, 2: {1: (1, 1), 0: (1, 2)}}


class DataMessage(MessageStub):
    """As in lecture 12."""


def line(**changed):
    """Three devices in a line, with their tables; a row of device 0 can be changed."""
    tables = {index: dict(table) for index, table in TABLES.items()}
    if "row" in changed:
        tables[0][2] = changed["row"]
    return [
        device(i, neighbors=LINE[i], routing_table=tables[i], forward_path={}) for i in range(3)
    ]


@pytest.mark.parametrize(
    ("row", "answer"),
    [
        ((1, 2), ""),
        ({"a": 2, "b": 1}, ""),
        ((2, 1), "device 0 has device 2 at distance 1, but the shortest is 2"),
        ((1, 3), "device 0 has device 2 at distance 3, but the shortest is 2"),
        ((2, 2), "device 0 routes to device 2 via device 2, which is not its neighbor"),
        (None, "device 0 has no row for device 2, which is 2 links away"),
        (7, "the row of device 0 for device 2 is 7, not a next hop and a distance"),
    ],
)
def test_a_wrong_row_is_named(row, answer):
    assert verdict(asked("shortest_routes", 2), devices=line(row=row)) == answer


def hop(kind, sender, to, serial):
    return (kind, sender, to, serial, {"last": 2, "data": "hello"}, DataMessage)


def test_a_message_that_stays_on_the_way_is_named():
    history = [hop("send", 0, 1, 1), hop("receive", 0, 1, 1)]
    checker = asked("delivery", 2)
    reason = "a message for device 2 never arrives: it came as far as device 1"
    assert verdict(checker, history) == reason
    assert guilty(checker) == ["receive 1"]
    assert not verdict(
        asked("delivery", 2), [*history, hop("send", 1, 2, 2), hop("receive", 1, 2, 2)]
    )
    assert not verdict(asked("delivery", 2), history[:1])  # it may arrive yet
    assert verdict(asked("delivery", 2), [history[0], hop("lose", 0, 1, 1)])


def hops(*ways):
    """Equal messages that go these ways, one after the other."""
    links = [link for way in ways for link in pairwise(way)]
    return [hop(kind, *link, n) for n, link in enumerate(links) for kind in ("send", "receive")]


def test_a_lost_message_is_not_made_up_for_by_an_equal_one_of_another_device():
    for ways in [(0, 1), (3, 2)], [(3, 2), (0, 1)], [(0, 1), (3, 1, 2)]:
        assert verdict(asked("delivery", 2), hops(*ways)).endswith("came as far as device 1")
    assert not verdict(asked("delivery", 2), hops((0, 1, 2), (3, 1, 2)))


def test_a_message_that_is_repeated_or_flooded_has_to_arrive_only_once():
    assert not verdict(asked("delivery", 2), hops((0, 1), (0, 3, 2)))
    assert not verdict(asked("delivery", 2), hops((0, 1, 2), (1, 3)))


def test_equal_messages_are_in_a_loop_only_if_one_goes_around():
    straight = [(0, 1, 2)] * 5
    assert not verdict(asked("no_loops", 12), hops(*straight, (1, 2), (0, 1, 0, 1, 2)), line())
    assert verdict(asked("no_loops", 12), hops(*straight, (0, 1) * 8), line())


def test_a_message_that_takes_one_link_three_times_is_in_a_loop():
    checker = asked("no_loops", 12)
    history = hops((0, 1) * 3)
    assert reason(checker, history) == ("device 0 sends the same message to device 1 a third time")
    assert guilty(checker) == ["send 0", "send 0"]
    assert not verdict(asked("no_loops", 12), hops((0, 1, 0, 2)), line())  # the route has changed


def test_who_is_not_there_is_nobodys_neighbor():
    assert "device 3" in verdict(asked("neighbors_only", 12), [("undeliverable", 2, 3, 1)], line())


def test_without_a_word_on_neighbors_the_network_says_who_they_are():
    checks = ("neighbors_only",)
    assert run(12, "AodvNode", "sync", 5, checks=checks, max_rounds=20).violations == []
    assert run(1, "Gossip", "sync", 5, checks=checks).violations == []
    (found,) = run(1, "ImprovedGossip", "sync", 5, solution=True, checks=checks).violations
    assert "which is not its neighbor" in found.reason


def test_next_hops_that_point_at_each_other_are_a_loop():
    paths = [{2: 1}, {2: 0}, {}]
    devices = [device(index, forward_path=path) for index, path in enumerate(paths)]
    assert verdict(asked("no_loops", 12), devices=devices) == (
        "the next hops of devices 0 and 1 toward device 2 lead in a circle: 0 - 1 - 0"
    )


def test_a_table_with_another_name_cannot_be_judged():
    devices = [device(i, neighbors=LINE[i], routes=TABLES[i]) for i in range(3)]
    with pytest.raises(Missing, match="routing_table"):
        verdict(asked("shortest_routes", 2), devices=devices)


def test_data_that_never_left_has_not_arrived():
    assert verdict(asked("delivery", 12), hops((0, 1, 2))) == (
        "the data of devices 1 and 2 never left (1 of 3 arrived)"
    )


def test_data_for_which_a_crash_has_left_no_way_is_exempt():
    judge = asked("delivery", 12)
    back = [(kind, 2, 1, 9, {"last": 0, "data": "hi"}, DataMessage) for kind in ("send", "lose")]
    assert not verdict(judge, [("crash", 1), *hops((0, 1)), *back], line())
    assert (sorted(judge.exempt()), judge.not_judged()) == ([0, 1, 2], "no data had a route")


@pytest.mark.parametrize(
    ("lecture", "algorithm", "name"),
    [(2, "RipCommunication", "shortest_routes"), (12, "AodvNode", "delivery")],
)
def test_a_right_program_that_is_stopped_early_is_not_judged(lecture, algorithm, name):
    judge = asked(name, lecture)
    run(lecture, algorithm, "sync", 8, solution=True, properties=[judge], max_rounds=2)
    assert not judge.violation
    assert "in transit" in judge.not_judged()


def test_a_failed_link_need_not_leave_the_list_of_neighbors():
    ring = [device(i, neighbors=list({0, 1, 2} - {i}), routing_table=TABLES[i]) for i in range(3)]
    assert not verdict(asked("shortest_routes", 2, "LinkFailureRip"), devices=ring)
    assert verdict(asked("shortest_routes", 2), devices=ring)
