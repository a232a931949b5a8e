"""The tree of a device's state, and what is marked in it."""

import enum
import queue
import sys
import threading
from collections import defaultdict, deque
from dataclasses import dataclass
from typing import NamedTuple

import pytest

from emulators.Device import WorkerDevice
from emulators.MessageStub import MessageStub
from emulators.views.visualization.narration.state_changes import (
    find_changed_lines,
    summarize_changes,
)
from emulators.views.visualization.narration.state_reader import DeviceStateReader

Phase = enum.Enum("Phase", "IDLE WANTED")


class Pair(NamedTuple):
    term: int
    value: object


@dataclass(slots=True)
class Acceptor:
    promised: int = 0
    accepted: object = None


class Spiteful:
    def __init__(self):
        self.__secret = 1

    def __repr__(self):
        raise RuntimeError


class Vote(MessageStub):
    def __init__(self, name):
        super().__init__(0, 1)
        self.name = name


class Mine(WorkerDevice):
    def __init__(self, **attributes):
        super().__init__(0, 3, None)
        vars(self).update(attributes)


def text(state):
    return "|".join(f"{'.' * line.depth}{line.name} {line.text}" for line in state.lines)


def shown(value):
    return text(DeviceStateReader().read(Mine(x=value), {}))


def ring():
    first = Acceptor()
    first.accepted = first
    return first


def waiting(entry):
    made = queue.Queue()
    made.put(entry)
    return made


@pytest.mark.parametrize(
    ("value", "lines"),
    [
        (Acceptor(4, Pair(2, "A")), "x Acceptor|.promised 4|.accepted Pair(term=2, value='A')"),
        ({16, 8, 1}, "x {1, 8, 16}"),
        ({"b", 2, "a"}, "x {2, 'a', 'b'}"),
        (deque([Phase.IDLE, (1,)]), "x [IDLE, (1,)]"),
        (defaultdict(set, {(1, 2): {3}}), "x {(1, 2): {3}}"),
        (Vote("Ada"), "x Vote(name='Ada'), from device 0 to device 1"),
        (Spiteful(), "x Spiteful|.secret 1"),
        (waiting("job"), "x ['job']"),
        (threading.Lock(), ""),
        (threading.Timer(1, print), ""),
        (Mine(), ""),
    ],
    ids=lambda value: type(value).__name__,
)
def test_a_value_is_shown_without_our_internals(value, lines):
    assert shown(value) == lines


@pytest.mark.parametrize(
    "value",
    [
        pytest.param(ring(), id="cycle"),
        pytest.param([ring()], id="nested cycle"),
        pytest.param(10**5000, id="huge number"),
        pytest.param(set(range(10_000)), id="huge set"),
    ],
)
def test_a_value_that_cannot_be_written_out_is_described(value, snapshot):
    assert shown(value).split("|") == snapshot


def test_of_a_huge_value_the_last_entries_are_shown(snapshot):
    lines = shown([list(range(1000))] * 100_000).split("|")
    assert lines[1].startswith(".[99997] ")
    assert lines[:2] == snapshot
    assert len(lines) <= 101


LONG = ["the first of all the entries"]


@pytest.mark.parametrize(
    ("before", "now", "marked"),
    [
        pytest.param([0, 2, 0], [0, 9, 0], ["x"], id="entry"),
        pytest.param([1, 2], [2, 3], ["x"], id="all entries"),
        pytest.param(LONG, [*LONG, "second"], ["[1]"], id="appended"),
        pytest.param(list(range(20)), list(range(1, 20)), ["x"], id="popped"),
        pytest.param(list(range(20)), list(range(1, 22)), ["[19]", "[20]"], id="shifted"),
        pytest.param(list(range(999)), list(range(1000)), ["[999]"], id="appended to many"),
        pytest.param([0] * 99, [1] + [0] * 98, ["x"], id="first of many"),
        pytest.param({1}, {1, 2}, ["x"], id="set"),
        pytest.param({"a": 1, "b": 2}, {"b": 2}, ["x"], id="dictionary"),
        pytest.param(Acceptor(1), Acceptor(4), ["promised"], id="field"),
        pytest.param(None, Acceptor(4), ["x"], id="new object"),
        pytest.param((1, "A"), (2, "A"), ["x"], id="tuple"),
        pytest.param([1], [True], ["x"], id="type"),
        pytest.param({Pair(1, 2)}, {Pair(1, 2)}, [], id="equal"),
    ],
)
def test_only_the_changed_leaf_is_marked(before, now, marked, snapshot):
    states = DeviceStateReader()
    device = Mine(other=0, x=before)
    first = states.read(device, {})
    device.x = now
    second = states.read(device, {})
    assert [
        second.lines[change.line].name for change in find_changed_lines(first, second)
    ] == marked
    summaries = list(summarize_changes(first, second))
    assert len(summaries) == len(marked)
    assert summaries == snapshot
    assert second.lines == DeviceStateReader().read(device, {}).lines


def test_a_change_within_a_value_is_seen_and_an_unchanged_state_is_the_same():
    states = DeviceStateReader()
    device = Mine(x=([Acceptor()],))
    first = states.read(device, {})
    assert states.read(device, {}) is first
    device.x[0][0].promised = 7
    assert summarize_changes(first, states.read(device, {})) == ("promised: 0 → 7",)


def test_each_call_of_a_function_has_its_own_variables():
    def down(self, votes, depth):
        if depth:
            return down(self, votes, depth - 1)
        return DeviceStateReader().read(self, {1: [sys._getframe(0), sys._getframe(1)]})

    device = Mine(votes=[1])
    call = "down() |.depth "
    assert text(down(device, device.votes, 1)) == f"votes [1]|{call}1|{call}0"


@pytest.mark.parametrize("new_row", [[1, "y"], [True, "x"], [1, "x", 0], [1]])
def test_a_row_of_a_table_that_changes_in_place_is_read_again(new_row):
    states = DeviceStateReader()
    device = Mine(table={0: [1, "x"]})
    states.read(device, {})
    device.table[0][:] = new_row
    assert text(states.read(device, {})) == f"table {{0: {new_row}}}"


def test_a_row_that_becomes_an_attribute_refers_to_it():
    states = DeviceStateReader()
    device = Mine(table={0: ["a long text, so that the row has a line of its own"]})
    states.read(device, {})
    device.row = device.table[0]
    table, entry, *_ = states.read(device, {}).lines
    assert (table.name, entry.name) == ("table", "[0]")
    assert "row" in entry.text
    assert "a long text" not in entry.text


def test_the_variable_of_a_comprehension_hides_that_of_an_enclosing_function():
    peer = "outer"

    def read():
        return DeviceStateReader().read(Mine(), {1: [sys._getframe(1)]})

    def greet():
        assert peer
        return [read() for peer in ["inner"]]

    assert ".peer 'inner'" in text(greet()[0])
