"""What is counted: messages, bytes, rounds, inboxes, in all, per device and per type."""

import tracemalloc
from enum import Enum

from emulators.engine.events.statistics import estimated_size
from emulators.SyncEmulator import SyncEmulator
from tests.framework.device_runs import Note, device, run


class Large(Note):
    pass


@device
def sender(self):
    """Device 0 sends five messages to device 1, which takes two of them, and one to nobody."""
    if self.index == 0:
        for kind, text in [(Note, "")] * 3 + [(Large, "x" * 100)] * 2:
            self.medium.send(kind(0, 1, text))
        self.medium.send(Note(0, 9))
    self.medium.wait_for_next_round()
    self.medium.wait_for_next_round()
    for _ in range(2):
        self.medium.receive()


def test_a_run_is_counted_in_all_per_device_and_per_type():
    counted = run(SyncEmulator, sender, 3).simulation.statistics
    lines = list(counted.format_lines())
    assert counted.as_dict()["virtual_seconds"] == 0.2
    assert counted.elapsed > 0
    assert any(f"took {counted.elapsed:.3f} s" in line for line in lines)
    assert [line for line in lines if "took" not in line] == [
        "2 of 6 messages received, 1 addressed to nobody",
        "3 rounds, 2.0 messages each",
        "280 bytes, 47 per message",
        "At most 5 messages waiting for a device",
        "  Large: 2",
        "  Note: 4",
        "  Device 0: sent 6, received 0",
        "  Device 1: sent 0, received 2",
        "  Device 2: sent 0, received 0",
    ]


class Holder:
    def __init__(self):
        self.values = [1, 2]


def total(value):
    """Return the bytes of a message that carries a value."""

    @device
    def sends(self):
        self.medium.send(Note(0, 0, value))

    return run(SyncEmulator, sends, 1).simulation.statistics.bytes


def test_a_value_has_the_size_of_a_compact_encoding():
    sizes = [(None, 1), (True, 1), (5, 8), (2.5, 8), ("hello", 5), (b"ab", 2), ([1, 2], 16)]
    sizes += [({"a": 1}, 9), ({1, 2, 3}, 24), ((1, "x"), 9), (Holder(), 6 + 16)]
    for value, number in sizes:
        assert total(value) - total(None) == number - 1
    endless = [1]
    endless.append(endless)
    assert total(endless) > total([1])


def test_a_member_of_an_enum_has_the_size_of_a_number_whatever_its_name():
    kinds = Enum("Kind", "GO A_REQUEST_WITH_A_LONG_NAME")
    assert {total(kind) for kind in kinds} == {total(1)}


def test_large_messages_do_not_stay_in_memory_until_their_size_is_asked_for():
    @device
    def floods(self):
        for _ in range(200):
            self.medium.send(Note(0, 0, "x" * 100_000))

    counted = run(SyncEmulator, floods, 1).simulation.statistics
    assert len(counted._unsized) < 40
    assert len(counted.first_sends) < 40
    assert counted.bytes == 200 * total("x" * 100_000)


def test_measuring_shared_rows_takes_little_memory():
    table = [[0] * 100] * 100
    tracemalloc.start()
    size = estimated_size([table] * 50)
    _, peak = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    assert size == 8 * 100 * 100 * 50
    assert peak < 1_000_000
