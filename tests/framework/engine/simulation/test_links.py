"""What channels do to messages, in both types of network."""

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from emulators.Device import Device
from emulators.engine.scenarios.network import Network
from emulators.support.base.time_units import Limits
from emulators.SyncEmulator import SyncEmulator
from tests.framework.device_runs import Note, both, device, run

MANY = 2000
LONG = Limits(rounds=2 * MANY, time=1e6)


@device
def sends_many(self):
    """Device 0 sends to device 1, a note in each round; then everybody listens for a while."""
    for number in range(MANY if self.index == 0 else 0):
        self.medium.send(Note(0, 1, number))
        self.medium.wait_for_next_round()
    self.got = []
    while (note := self.medium.wait_for_message(50)) is not None:
        self.got.append(note.text)


def sends_one(to):
    """Return devices that send one note each, and wait for their own."""

    @device
    def kind(self):
        self.medium.send(Note(self.index, (self.index + to) % self.number_of_devices, self.index))
        self.got = self.medium.wait_for_message(30)
        self.when = self.medium.now

    return kind


to_the_next = sends_one(1)
to_itself = sends_one(0)


def over(emulator, kind, devices=2, **network):
    """Run devices over a network that is given by its keys."""
    return run(emulator, kind, devices, limits=LONG, network=Network.parse(network))


@pytest.mark.sampled(every=2)
@both
def test_messages_are_lost_doubled_and_corrupted_as_often_as_the_network_says(emulator):
    chances = {"loss": 0.05, "duplicate": 0.2, "corrupt": [{"probability": 0.1}]}
    counted = over(emulator, sends_many, **chances).simulation.statistics
    assert counted.lost / counted.sent == pytest.approx(0.05, rel=0.3)
    assert counted.duplicated / counted.sent == pytest.approx(0.2, rel=0.15)
    assert counted.corrupted / (counted.sent + counted.duplicated) == pytest.approx(0.1, rel=0.2)
    assert counted.received == counted.sent + counted.duplicated - counted.lost


@pytest.mark.parametrize(
    ("emulator", "when", "spared"), [(SyncEmulator, 5, 2), (AsyncEmulator, 4.0, 0.0)]
)
def test_messages_take_as_long_as_the_latency_says(emulator, when, spared):
    for kind in (to_the_next, to_itself):
        assert [device.when for device in over(emulator, kind, latency=4).devices] == [when, when]
    ran = over(emulator, to_itself, latency=4, delay_self=False)
    assert [device.when for device in ran.devices] == [spared, spared]


@pytest.mark.sampled(every=3)
@both
@pytest.mark.parametrize("fifo", [{}, {"fifo": True}, {"link": [{"from": 0, "fifo": True}]}])
def test_messages_overtake_where_latencies_vary_unless_a_channel_is_fifo(emulator, fifo):
    got = over(emulator, sends_many, latency="1r:5r", **fifo).devices[1].got
    assert sorted(got) == list(range(MANY))
    assert (got == sorted(got)) == bool(fifo)


@both
@pytest.mark.parametrize(
    ("links", "lost"),
    [
        ([{"from": 1, "to": 2, "loss": 1}], {1}),
        ([{"loss": 1}, {"from": [0, 1], "to": 1, "loss": 0}], {1, 2}),  # the later one counts
        ([{"from": 1, "to": 0, "both": True, "loss": 1}], {0}),
    ],
)
def test_a_link_takes_the_place_of_what_holds_for_all(emulator, links, lost):
    ran = over(emulator, to_the_next, 3, link=links)
    assert {event.envelope.sender for event in ran.trace.of("lose")} == lost


# -- corruption


@both
def test_a_field_is_replaced_by_a_given_value_on_its_way(emulator):
    replaced = {"probability": 1, "field": "text", "values": [7]}
    ran = over(emulator, to_the_next, corrupt=[replaced])
    assert [device.got.text for device in ran.devices] == [7, 7]
    assert [event.message.text for event in ran.trace.of("send")] == [0, 1]
    assert [event.message.text for event in ran.trace.of("corrupt")] == [7, 7]
    ran = over(emulator, to_the_next, corrupt=[{**replaced, "message": "Vote"}])
    assert ran.simulation.statistics.corrupted == 0


@both
@pytest.mark.parametrize("value", [True, 3, 2.5, "text", b"bytes", [1, 2], (1, 2)])
def test_without_values_the_content_becomes_another_of_its_kind(emulator, value):
    @device
    def sends(self):
        self.medium.send(Note(self.index, 1 - self.index, value))
        self.got = self.medium.wait_for_message().text

    got = over(emulator, sends, corrupt=[{"probability": 1}]).devices[1].got
    assert type(got) is type(value)
    assert got != value


# -- topology


@both
def test_a_message_to_no_neighbor_is_undeliverable_and_reported(emulator):
    @device
    def sends(self):
        for to in (2, 2, None, [1]) if self.index == 0 else ():
            self.medium.send(Note(0, to))

    ran = over(emulator, sends, 4, topology="line")
    assert ran.problems == [
        "it sent a message to device 2, which is not a neighbor: Note(text='')",
        "the destination is None: Note(text='')",
        "it sent a message to device [1], which does not exist: Note(text='')",
    ]
    failure = ran.simulation.failures[0]
    assert not failure.fatal
    assert failure.place.source == "self.medium.send(Note(0, to))"
    assert failure.hint == "self.medium.neighbors lists the devices that it can reach: 1"
    assert ran.simulation.statistics.undeliverable == 4


def test_a_destination_that_is_none_is_followed_to_the_method_that_returned_it():
    class Router(Device):
        def next_hop(self):
            pass

        def run(self):
            hop = self.next_hop()
            self.medium.send(Note(self.index, hop))

    (failure,) = over(SyncEmulator, Router, 2).simulation.failures
    assert failure.hint.startswith("make next_hop() in line")
    assert f"comes from self.next_hop() in line {failure.place.line - 1}" in failure.hint
