"""Times keep their meaning when a stepped run switches between sync and async."""

import contextlib
import time
from math import ceil

import pytest

from emulators.Device import Device
from emulators.engine.scenarios.actions import Action
from emulators.engine.scenarios.network import Network
from emulators.execution.runs.prepared_run import replay_silently
from emulators.execution.runs.recording_reader import read_recording
from emulators.execution.runs.run import RunConfig, prepared
from emulators.support.base.old_rules import OldRules
from emulators.support.base.time_units import ROUND, Limits, seconds
from tests.exercise_runs import SOLUTIONS
from tests.framework.device_runs import Note, device
from tests.framework.recordings import as_old_recording
from tests.framework.stepping_helpers import stepper

LIMITS = Limits(rounds=300, time=30.0)
either = pytest.mark.parametrize("synchronous", [True, False], ids=["sync", "async"])


class Chatter(Device):
    """Sends the other device one of 30 numbered messages in each round, and notes the time."""

    time_unit = "seconds"

    def run(self):
        self.heard = []
        self.times = []
        while len(self.heard) < 30 or len(self.times) < 30:
            if len(self.times) < 30:
                self.medium.send(Note(self.index, 1 - self.index, len(self.times)))
            self.times.append(self.medium.now)
            self.heard += [message.text for message in self.medium.receive_all()]
            self.medium.wait_for_next_round()


def swapped(steps, synchronous, scenario, **options):
    """Return a finished run of two chatters that has swapped at each of these steps."""
    network = Network.parse(scenario)
    walk = stepper(Chatter, 2, synchronous=synchronous, network=network, limits=LIMITS, **options)
    for step in steps:
        walk.go_to(step)
        walk.act("swap")
    walk.finish()
    return walk


def times_of(walk, kind):
    return [seconds(event.time) for event in walk.trace if event.kind == kind]


def rounds_in_transit(walk):
    """Return how many rounds the messages have taken that were sent after the last swap."""
    events = list(walk.trace)
    last_swap = max(number for number, event in enumerate(events) if event.kind == "swap")
    sent = {event.envelope.serial for event in events[last_swap:] if event.kind == "send"}
    received = [event.envelope for event in events if event.kind == "receive"]
    # A message that is sent in the middle of a round has a part of that round behind it.
    return {ceil((e.arrives - e.sent) / ROUND) for e in received if e.serial in sent}


@either
@pytest.mark.parametrize("steps", [(9,), (0, 9), (9, 14, 20), (9, 9)])
@pytest.mark.parametrize(
    "scenario",
    [
        {"fifo": True},
        {"fifo": True, "latency": "0s:1s"},
        {
            "latency": "0s:3s",
            "link": [{"from": 0, "to": 1, "both": True, "fifo": True}],
            "partition": [{"groups": [[0], [1]], "heal": "1s", "hold": True}],
        },
    ],
    ids=["fifo", "slow", "held"],
)
def test_fifo_channels_deliver_everything_in_order(scenario, steps, synchronous):
    walk = swapped(steps, synchronous, scenario)
    assert [chatter.heard for chatter in walk.emulator.devices] == [list(range(30))] * 2


@pytest.mark.parametrize("steps", [(0,), (4, 8)])
@pytest.mark.parametrize(
    ("synchronous", "scenario", "options"),
    [
        (True, {"latency": 3}, {}),
        (True, {"link": [{"from": "all", "to": "all", "latency": "3:3"}]}, {}),
        (False, {"latency": 0.3}, {}),
        (False, {}, {"latency": (0.3, 0.3)}),
    ],
)
def test_a_latency_stays_as_long_as_it_was(synchronous, scenario, options, steps):
    assert rounds_in_transit(swapped(steps, synchronous, scenario, **options)) == {3}


@pytest.mark.parametrize("steps", [(), (2,), (2, 10), (2, 10, 14)])
@pytest.mark.parametrize(("synchronous", "start", "end"), [(True, 11, 16), (False, 1.0, 1.5)])
def test_faults_begin_and_end_when_they_would_have(synchronous, start, end, steps):
    scenario = {
        "partition": [{"groups": [[0], [1]], "start": start, "heal": end}],
        "pause": [{"device": 0, "from": start, "to": end}],
        "crash": [{"device": 1, "at": start, "recovery": end - start}],
    }
    walk = swapped(steps, synchronous, scenario)
    for kinds, expected in (("partition pause crash", 1.0), ("heal resume restart", 1.5)):
        for kind in kinds.split():
            assert times_of(walk, kind) == [pytest.approx(expected, abs=0.11)], kind


def test_a_device_that_is_paused_at_a_swap_does_not_hold_up_the_rounds():
    walk = swapped([5], False, {"pause": [{"device": 0, "from": 0, "to": 2}]})
    sends = [event for event in walk.trace if event.kind == "send" and event.time < 20 * ROUND]
    assert {event.device for event in sends} == {1}
    assert len(sends) > 15


@pytest.mark.parametrize("steps", [(0, 60), (20, 60, 70, 90)])
def test_a_clock_in_seconds_is_not_set_back(steps):
    for chatter in swapped(steps, True, {}).emulator.devices:
        times = [round(now, 6) for now in chatter.times]
        assert times == sorted(times)


def test_slow_rounds_do_not_use_up_the_rounds_that_are_left():
    def sleep_and_send(self):
        for number in range(8):
            self.medium.send(Note(self.index, self.index, number))
            self.medium.wait_for_next_round()
            if number < 3:
                time.sleep(2)

    walk = stepper(device(sleep_and_send), 2, limits=Limits(rounds=40))
    walk.go_to(9)
    walk.act("swap")
    walk.finish()
    assert walk.emulator.all_terminated


def test_a_recording_in_which_a_swap_stalled_the_channels_still_replays(tmp_path):
    path = tmp_path / "run.jsonl"
    swaps = (Action(0, "swap"), Action(12, "swap"))
    rules = OldRules.of_recording("1.3", {})
    config = RunConfig(
        13, "Bank", "stepping", 4, 1, SOLUTIONS, actions=swaps, max_rounds=20, old_rules=rules
    )
    with prepared(config, quiet=True, record=path) as run:
        run.run_and_record()
    path.write_bytes(as_old_recording(path.read_bytes()))
    with contextlib.closing(read_recording(path, SOLUTIONS)) as recorded:
        assert recorded.header.options["fifth_release"]
        assert replay_silently(recorded, SOLUTIONS) == (recorded.event_count, "")
