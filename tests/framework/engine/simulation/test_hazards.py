"""What happens to devices and between them at the moments of a scenario."""

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from emulators.Device import Device
from emulators.engine.scenarios.byzantine import Liar
from emulators.engine.scenarios.network import Network
from emulators.support.base.errors import UsageError
from emulators.support.base.time_units import ROUND, Limits
from emulators.SyncEmulator import SyncEmulator
from tests.framework.device_runs import Note, both, device, run

LIMITS = Limits(rounds=60, time=6.0)


def over(emulator, kind, devices=3, seed=1, **network):
    return run(emulator, kind, devices, seed, limits=LIMITS, network=Network.parse(network))


@device
def chatters(self):
    """Sends to all others and receives, in each round."""
    for number in range(30):
        self.medium.broadcast(Note(self.index, None, number))
        self.medium.wait_for_next_round()
        self.medium.receive_all()


def rounds_of(ran, kind, index):
    """Return the rounds in which a device did something."""
    now = 0
    found = []
    for event in ran.trace:
        if event.kind == "round":
            now = event.subject
        elif event.kind == kind and event.device == index:
            found.append(now)
    return found


# -- crash


@pytest.mark.parametrize("at", [10, 0])
def test_a_crash_in_a_round_comes_before_what_the_device_does_in_it(at):
    ran = over(SyncEmulator, chatters, crash=[{"device": 1, "at": at}])
    assert max(rounds_of(ran, "send", 1), default=0) == max(at - 1, 0)
    assert {event.device for event in ran.trace.of("end")} == {0, 2}
    assert over(AsyncEmulator, chatters, crash=[{"device": 1, "at": 0}]).times("crash") == [0]


@both
@pytest.mark.parametrize(("inbox", "kept"), [("lost", 0), ("kept", 1)])
def test_an_inbox_may_be_kept_over_a_crash(emulator, inbox, kept):
    @device
    def sends(self):
        if self.index == 0:
            self.medium.send(Note(0, 1))
        else:
            for _ in range(40):
                self.medium.wait_for_next_round()
            self.got = self.medium.receive_all()

    crash = {"device": 1, "at": "10r", "recovery": "5r", "inbox": inbox}
    ran = over(emulator, sends, crash=[crash])
    assert (len(ran.devices[1].got), ran.simulation.statistics.lost) == (kept, 1 - kept)


class Remembers(Device):
    stable = ("log", "term")

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.log, self.forgotten = [], []

    def run(self):
        for _ in range(8):
            self.log.append(self.medium.now)
            self.forgotten.append(self.medium.now)
            self.medium.wait_for_next_round()


@pytest.mark.parametrize(("storage", "length"), [("stable", 12), ("none", 8)])
def test_what_a_class_declares_as_stable_survives_a_crash(storage, length):
    crash = {"device": 0, "at": 5, "recovery": 3, "storage": storage}
    restarted = over(SyncEmulator, Remembers, crash=[crash]).devices[0]
    assert (len(restarted.log), len(restarted.forgotten)) == (length, 8)


@pytest.mark.parametrize(
    ("network", "complaint"),
    [
        ({"crash": [{"device": 3, "at": 1}]}, "the devices are 0 to 2"),
        ({"byzantine": [{"device": 1, "class": Note}]}, "Note extends neither Device nor Liar"),
    ],
)
def test_a_device_and_a_class_that_do_not_exist_are_refused(network, complaint):
    with pytest.raises(UsageError, match=complaint):
        over(SyncEmulator, chatters, **network)


# -- partition


@both
@pytest.mark.parametrize("hold", [False, True])
def test_what_crosses_a_partition_is_lost_or_waits_for_the_healing(emulator, hold):
    split = {"groups": [[0, 1]], "start": "3r", "heal": "8r", "hold": hold}
    ran = over(emulator, chatters, partition=[split])
    begin = ran.times("partition")[0]
    end = ran.times("heal")[0]
    crossing = [event.envelope.arrives for event in ran.trace.of("receive") if event.device == 2]
    assert [time for time in crossing if begin < time < end] == []
    assert min(crossing) < begin < end < max(crossing)
    assert end - begin == 5 * ROUND
    assert (ran.simulation.statistics.lost == 0) == hold
    if emulator is SyncEmulator:
        rounds = set(rounds_of(ran, "receive", 2))
        assert rounds.isdisjoint(range(3, 8))
        assert {2, 9} <= rounds


# -- pause


def test_a_device_that_pauses_misses_its_rounds_until_its_last_pause_is_over():
    pauses = [{"device": 1, "from": 5, "to": 12}, {"device": 1, "from": 7, "to": 9}]
    sent = set(rounds_of(over(SyncEmulator, chatters, pause=pauses), "send", 1))
    assert sent.isdisjoint(range(5, 12))
    assert {4, 12} <= sent


def test_a_slow_device_takes_part_in_every_third_round_or_waits_longer():
    slow = [{"device": 1, "factor": 3}]
    rounds = rounds_of(over(SyncEmulator, chatters, pause=slow), "send", 1)
    assert sorted(set(rounds))[:4] == [1, 4, 7, 10]
    ran = over(AsyncEmulator, chatters, pause=slow)
    end = {event.device: event.time for event in ran.trace.of("end")}
    assert end[1] > 2 * max(end[0], end[2])


# -- byzantine devices


class Echo(Liar):
    def sends(self, message):
        return [message, message]


class Imposter(Device):
    def run(self):
        self.medium.send(Note(self.index, 0, "imposter"))


@both
@pytest.mark.parametrize(
    ("how", "sent"),
    [({"behaviour": "silent"}, 0), ({"class": Echo}, 120), ({"class": Imposter}, 1)],
)
def test_a_byzantine_device_sends_what_its_behaviour_or_class_says(emulator, how, sent):
    ran = over(emulator, chatters, byzantine=[{"device": 1, **how}])
    assert ran.simulation.statistics.sent_by == [60, sent, 60]
