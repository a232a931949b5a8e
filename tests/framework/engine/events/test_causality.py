"""Clocks of a trace agree with what could have caused what."""

import itertools

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from emulators.engine.events.causality import (
    concurrent,
    happened_before,
    lamport_clocks,
    vector_clocks,
)
from tests.framework.device_runs import Note, both, device, run


def traced(emulator, seed, devices=3):
    @device
    def kind(self):
        for number in range(4):
            self.medium.send(Note(self.index, (self.index + number) % self.number_of_devices))
            self.medium.wait_for_next_round()
            self.medium.receive()

    return list(run(emulator, kind, devices, seed).trace)


def causes(events):
    """Return the pairs of places where the first event happened before the second."""
    direct = set()
    latest = {}
    sends = {}
    for place, event in enumerate(events):
        if event.device is None:
            continue
        if event.device in latest:
            direct.add((latest[event.device], place))
        latest[event.device] = place
        if event.kind == "send":
            sends[event.envelope.serial] = place
        if event.kind == "receive":
            direct.add((sends[event.envelope.serial], place))
    for middle, first, second in itertools.product(range(len(events)), repeat=3):
        if (first, middle) in direct and (middle, second) in direct:
            direct.add((first, second))
    return direct


@pytest.mark.sampled(every=2)
@both
@settings(max_examples=6)
@given(seed=st.integers(0, 1000))
def test_clocks_tell_exactly_what_happened_before_what(emulator, seed):
    events = traced(emulator, seed)
    before = causes(events)
    times = list(lamport_clocks(events))
    clocks = list(vector_clocks(events))
    assert all(times[first] < times[second] for first, second in before)
    placed = [place for place, event in enumerate(events) if event.device is not None]
    for first, second in itertools.product(placed, repeat=2):
        assert happened_before(clocks[first], clocks[second]) == ((first, second) in before)
        unordered = first != second and not {(first, second), (second, first)} & before
        assert concurrent(clocks[first], clocks[second]) == unordered
    beside = {place for place, _ in enumerate(events)} - set(placed)  # such as a new round
    assert all((times[place], len(clocks[place])) == (0, 0) for place in beside)
