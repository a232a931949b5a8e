"""A quick snapshot shows a device as it was, and notices every change."""

import copy
import threading
from collections import defaultdict, deque
from dataclasses import dataclass

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from emulators.Device import Device
from emulators.EmulatorStub import EmulatorStub
from emulators.execution.properties.snapshots.plain_snapshot import PlainSnapshot, SnapshotCache
from emulators.Medium import Medium


@dataclass
class Box:
    content: object


def holding(**attributes):
    device = type("Holder", (Device,), {})(0, 2, Medium(0, object.__new__(EmulatorStub)))
    vars(device).update(attributes)
    return device


VALUES = st.recursive(
    st.integers(0, 3) | st.sets(st.integers(0, 3)),
    lambda parts: st.one_of(
        st.lists(parts, max_size=3),
        st.tuples(parts, parts),
        st.builds(Box, parts),
        st.builds(deque, st.lists(parts, max_size=2)),
        st.dictionaries(st.text(max_size=1), parts, max_size=2).map(lambda t: defaultdict(list, t)),
    ),
    max_leaves=8,
)


def changeable(value):
    """Return a function for each part of a value that changes it in place."""
    if isinstance(value, Box):
        return [lambda: setattr(value, "content", "new"), *changeable(value.content)]
    if isinstance(value, set):
        return [lambda: value.add("new")]
    if isinstance(value, dict):
        return [lambda: value.update(new=1), *changeable(tuple(value.values()))]
    own = [lambda: value.append("new")] if isinstance(value, (list, deque)) else []
    return (
        own + [change for part in value for change in changeable(part)]
        if value not in range(4)
        else []
    )


@pytest.mark.very_slow
@settings(max_examples=25, deadline=None, derandomize=True)
@given(VALUES, st.integers(0, 20))
def test_a_change_at_any_depth_is_noticed_and_leaves_earlier_snapshots_alone(value, place):
    lens = SnapshotCache()
    device = holding(kept=[value])
    before = copy.deepcopy(device.kept)
    first = lens.snapshot(0, device)
    assert isinstance(first, PlainSnapshot)
    assert lens.snapshot(0, device) is first
    changes = changeable(device.kept)
    changes[place % len(changes)]()
    second = lens.snapshot(0, device)
    assert second.key != first.key
    assert (first.copy().kept, second.copy().kept) == (before, device.kept)


def test_to_change_a_copy_changes_neither_the_device_nor_the_next_copy():
    device = holding(log=[Box([1])])
    snapshot = SnapshotCache().snapshot(0, device)
    snapshot.copy().log[0].content.append(2)
    assert device.log == snapshot.copy().log == [Box([1])]


def test_what_can_change_is_copied_when_it_joins_what_cannot():
    lens = SnapshotCache()
    device = holding(log=[(1, 2)], last=None)
    lens.snapshot(0, device)
    device.last = [4]
    assert lens.snapshot(0, device).copy().last is not device.last
    device.log.append([3])
    snapshot = lens.snapshot(0, device)
    device.log[1].clear()
    assert snapshot.copy().log == [(1, 2), [3]]


def test_a_device_that_is_no_tree_of_plain_data_is_copied_all_the_same():
    device = holding(lock=threading.Lock(), part=Box(None))
    device.part.content = device
    copied = SnapshotCache().snapshot(0, device).copy()
    assert copied.part.content is copied


def test_a_device_that_shares_a_part_for_a_moment_is_quick_to_look_at_again():
    entry = Box(1)
    lens = SnapshotCache()
    device = holding(outbox=[entry, entry])
    first, second = lens.snapshot(0, device).copy().outbox
    assert first is second
    device.outbox.clear()
    assert isinstance(lens.snapshot(0, device), PlainSnapshot)


def test_only_the_named_attributes_count_whatever_the_others_hold():
    lens = SnapshotCache(("log", "vote"))
    device = holding(log=[Box(1)], lock=threading.Lock(), deadline=0)
    first = lens.snapshot(0, device)
    device.deadline = 1
    assert lens.snapshot(0, device) is first
    device.vote = None
    second = lens.snapshot(0, device)
    device.log[0].content = 2
    seen = [vars(snapshot.copy()) for snapshot in (first, second, lens.snapshot(0, device))]
    assert seen == [{"log": [Box(1)]}, *({"log": [Box(n)], "vote": None} for n in (1, 2))]


def test_a_named_attribute_that_is_computed_follows_what_it_is_computed_from():
    lens = SnapshotCache(("term",))
    device = holding(disk={"term": 1})
    type(device).term = property(lambda self: self.disk["term"])
    first = lens.snapshot(0, device)
    device.disk["term"] = 2
    assert (first.copy().term, lens.snapshot(0, device).copy().term) == (1, 2)
