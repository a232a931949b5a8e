"""One device on a real clock, with the test in the place of the network."""

from collections import Counter
from types import ModuleType

import msgspec
import pytest

from emulators.Device import Device
from emulators.engine.scenarios.network import Network
from emulators.execution.processes.codec import ClassRegistry, Codec
from emulators.execution.processes.real_timing import ProcessSetup
from emulators.execution.processes.separate_memory import IsolatedDeviceFactory, LoadedExercise
from emulators.MessageStub import MessageStub
from emulators.support.base import deadlock_rules

MODULE = ModuleType("exercise1")
Note = type("Note", (MessageStub,), {"__module__": "exercise1", "__qualname__": "Note"})
MODULE.Note = Note
CODEC = Codec(ClassRegistry(lambda: [MODULE]))


class Wire:
    """Hands in what the test wants to arrive, and keeps what is sent."""

    address = "nowhere"

    def __init__(self, arriving):
        self.arriving = arriving
        self.dropped = Counter()
        self.sent = []
        self.waits = []

    def send(self, destination, data):
        self.sent.append((destination, msgspec.msgpack.decode(data)))
        return True

    def wait(self, timeout):
        self.waits.append(timeout)
        arrived, self.arriving = self.arriving, []
        assert arrived or timeout is not None, "it waits for ever"
        return arrived

    def ignored(self, *_):
        """Do nothing where a real one has sockets."""

    connect = wake = flush = close = ignored


def frame(text, number=1, sent=0, delay=0, clock=None):
    """Return a message as it arrives."""
    fields = {"_source": 1, "_destination": 0, "text": text}
    message = msgspec.Raw(CODEC.encode(Note, fields))
    return msgspec.msgpack.encode((number, sent, delay, message, clock))


def run(work, *arriving, **options):
    """Run device 0 of two, with something on its way to it."""
    wire = Wire(list(arriving))
    kind = type("Kind", (Device,), {"run": work, "__module__": "exercise1"})
    apart = IsolatedDeviceFactory(lambda: LoadedExercise(kind, lambda: [MODULE]), 1)
    setup = ProcessSetup(0, wire, 1, on_end=lambda: made.scheduler.stop("ended"), **options)
    made = setup.build(2, apart, quiet=True).simulation
    made.run()
    assert made.failures == []
    return made, wire


def heard(*arriving, **options):
    """Return the texts that device 0 gets until it has got nothing for a while, and the wire."""
    texts = []

    def listen(device):
        while (message := device.medium.wait_for_message(0.01)) is not None:
            texts.append(message.text)

    _, wire = run(listen, *arriving, **options)
    return texts, wire


@pytest.mark.slow
@pytest.mark.parametrize(
    ("faults", "texts"),
    [(Network(), [*range(2, 20), 1]), (Network(fifo=True), list(range(1, 20)))],
    ids=["a delayed message is overtaken", "not on a fifo channel"],
)
def test_what_arrives_at_once_is_received_in_order(faults, texts):
    # The delay is in microseconds, and far longer than a busy machine pauses the test.
    frames = [(1, frame(1, 1, delay=250_000)), *((1, frame(n, n)) for n in range(2, 20))]
    received = []

    def listen(device):
        received.extend(device.medium.wait_for_message(10).text for _ in frames)

    run(listen, *frames, faults=faults)
    assert received == texts


def test_a_device_that_waits_to_enter_at_the_limit_does_not_call_that_a_deadlock(monkeypatch):
    monkeypatch.setattr(deadlock_rules, "QUIET_PERIOD", 0)

    def wait_to_enter(device):
        simulation = device.medium._emulator
        simulation.ask(0)
        simulation.scheduler.stop("time")
        device.medium.wait_for_message()

    simulation, _ = run(wait_to_enter)
    assert not simulation.deadlocked


DROPPED = {
    "garbage": (1, b"\xc1garbage"),
    "nothing": (1, b""),
    "a list that is too short": (1, msgspec.msgpack.encode([1, 2])),
    "a sender that does not exist": (7, frame("x")),
    "a time that is no time": (1, frame("x", sent=-5)),
    "a delay without end": (1, frame("x", delay=2**62)),
    "a greeting on one machine": (1, frame("x", number=0)),
    "the clock of another run": (1, frame("x", clock=[1, 2, 3])),
    "an unknown class": (1, msgspec.msgpack.encode((1, 0, 0, ["Evil", {}], None))),
}


@pytest.mark.parametrize("wrong", DROPPED.values(), ids=DROPPED.keys())
def test_what_is_no_message_is_dropped_and_counted(wrong):
    texts, wire = heard(wrong, (1, frame("right", 2)))
    assert texts == ["right"]
    assert wire.dropped == {"frames that are not messages of this exercise": 1}
