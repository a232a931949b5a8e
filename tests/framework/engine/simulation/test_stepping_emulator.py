"""One send or one receive per step; what a person does in between; two timing models in one run."""

import threading

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from emulators.AsyncEmulator import AsyncEmulator
from emulators.Device import Device, WorkerDevice
from emulators.engine.events.model import Trace
from emulators.engine.kernel.decisions import Seeded
from emulators.engine.scenarios.schedule_options import ScheduleOptions
from emulators.engine.simulation.timing.untimed import UntimedScheduler, create_untimed_emulator
from emulators.execution.runs.run import RunConfig, prepared
from emulators.support.base.errors import UsageError
from emulators.support.base.time_units import Limits
from emulators.SyncEmulator import SyncEmulator
from tests.exercise_runs import SOLUTIONS
from tests.framework.device_runs import Note, device, run
from tests.framework.stepping_helpers import LIMITS, Talker, accounts, stepper

few = settings(max_examples=20)
either = pytest.mark.parametrize("synchronous", [True, False], ids=["sync", "async"])
OF_MESSAGES = ("send", "receive", "undeliverable")
SWAPS = st.lists(st.integers(1, 9), max_size=8)


def seen(trace):
    """Every event with its message."""
    return [(*event[:3], str(event.envelope or event.subject)) for event in trace]


# -- steps


@either
@pytest.mark.parametrize("seed", range(3))
def test_a_step_is_one_send_or_one_receive_and_changes_nothing_in_the_order_of_things(
    seed, synchronous
):
    walked = stepper(devices=4, seed=seed, synchronous=synchronous)
    known = 0
    while walked.step() and not walked.ended:
        kinds = [event.kind for event in list(walked.trace)[known:]]
        assert sum(kind in OF_MESSAGES for kind in kinds) == 1
        assert kinds[-1] in OF_MESSAGES
        known = len(walked.trace)
    alone = run(SyncEmulator if synchronous else AsyncEmulator, Talker, 4, seed, limits=LIMITS)
    assert seen(walked.trace) == seen(alone.trace)


# -- picking


@few
@given(st.booleans(), st.integers(0, 200), st.integers(1, 25), st.integers(0, 99))
def test_a_picked_message_is_the_next_that_is_received(synchronous, seed, steps, number):
    walked = stepper(devices=4, seed=seed, synchronous=synchronous)
    walked.go_to(steps)
    ports = walked.emulator.ports
    living = [
        pending for pending in walked.waiting() if not ports[pending.envelope.destination].ended
    ]
    if walked.ended or not living:
        return
    picked = living[number % len(living)]
    target = picked.envelope.destination
    walked.act("pick", picked.serial)
    while walked.step():
        last = walked.last
        if ports[target].ended and last.device != target:
            return  # it ended without receiving anything
        if last.kind == "receive":
            assert last.envelope.serial == picked.serial
            return


# -- swapping the timing


@few
@given(st.booleans(), st.integers(0, 200), SWAPS, st.booleans())
def test_messages_that_wait_at_a_swap_are_not_stranded(synchronous, seed, swaps, chosen):
    @device
    def kind(self):
        self.got = []
        for number in range(6):
            self.medium.send(Note(self.index, (self.index + 1) % self.number_of_devices, number))
            self.medium.wait_for_next_round()
        before = (self.index - 1) % self.number_of_devices
        while len(self.got) < 6:
            if chosen:
                message = self.medium.wait_for_message_from([before])
            else:
                message = self.medium.wait_for_message(timeout=2)
            if message:
                self.got.append(message.text)

    walked = stepper(kind, seed=seed, synchronous=synchronous, limits=Limits(300, 30.0, 1000))
    for steps in swaps:
        walked.go_to(walked.position + steps)
        if not walked.ended:
            walked.act("swap")
    walked.finish()
    assert walked.emulator.all_terminated
    assert not walked.waiting()
    assert [sorted(made.got) for made in walked.emulator.devices] == [list(range(6))] * 3


@either
@pytest.mark.parametrize("at", [0, 1])
def test_who_waits_with_a_timeout_goes_on_after_a_swap(synchronous, at):
    @device
    def kind(self):
        if self.index == 0:
            self.medium.send(Note(0, 0))
            self.medium.wait_for_next_round()
            self.medium.send(Note(0, 0))
        else:
            self.got = self.medium.wait_for_message(timeout=3)

    walked = stepper(kind, devices=2, synchronous=synchronous)
    walked.go_to(at)
    walked.act("swap")
    walked.finish()
    assert walked.emulator.all_terminated
    assert walked.emulator.devices[1].got is None


# -- crashing and restarting


class Beacon(Device):
    """Tells the next device its turn, for ten turns."""

    def run(self):
        self.turn = 0
        while self.turn < 10:
            self.turn += 1
            self.medium.send(Note(self.index, (self.index + 1) % self.number_of_devices))
            self.medium.wait_for_next_round()
            self.medium.receive_all()


@pytest.mark.slow
@few
@given(st.booleans(), st.integers(0, 50), st.integers(0, 40), st.integers(0, 30), st.integers(0, 3))
def test_a_crash_stops_one_device_until_it_begins_anew(synchronous, seed, steps, pause, victim):
    walked = stepper(Beacon, 4, seed, synchronous)
    walked.go_to(steps)
    if walked.emulator.ports[victim].ended:
        return
    old = walked.emulator.ports[victim].device
    walked.act("crash", victim)
    crashed = len(walked.trace)
    walked.go_to(walked.position + pause)
    since = list(walked.trace)[crashed:]
    assert {event.kind for event in since if event.device == victim} <= {"lose"}
    back = not walked.ended
    if back:
        walked.act("restart", victim)
    walked.finish()
    turns = [made.turn for made in walked.emulator.devices if made is not old]
    assert turns == [10] * (4 if back else 3)
    assert not walked.emulator.failures
    assert (victim in [event.device for event in walked.trace.of("end")]) == back


@either
def test_a_device_that_was_crashed_by_hand_never_gets_what_was_sent_meanwhile(synchronous):
    walked = stepper(Beacon, 2, 1, synchronous)
    walked.act("crash", 1)
    walked.go_to(3)
    walked.act("restart", 1)
    walked.finish()
    fates = ("lose", "receive")
    lost, received = ([event.envelope.serial for event in walked.trace.of(kind)] for kind in fates)
    assert lost == [1, 2, 3]
    assert min(received) > 3


@either
def test_when_all_have_crashed_the_run_is_over(synchronous):
    walked = stepper(Beacon, 2, synchronous=synchronous)
    walked.go_to(3)
    walked.act("crash", 0)
    with pytest.raises(UsageError, match="device 0 is not running"):
        walked.act("crash", 0)
    walked.act("crash", 1)
    walked.step()
    assert walked.ended
    assert not walked.emulator.failures


def test_a_device_that_crashes_in_the_critical_section_leaves_it_free():
    class Worker(WorkerDevice):
        def run(self):
            for _ in range(5 * self.index):
                self.medium.send(Note(1, 1))
                self.medium.wait_for_next_round()
            self.do_work()

    walked = stepper(Worker, 2)
    walked.run_until(lambda event: 0 in walked.emulator.critical_section.inside)
    walked.act("crash", 0)
    walked.finish()
    assert [event.device for event in walked.trace.of("enter")] == [0, 1]
    assert not walked.emulator.failures


# -- dropping, delaying, duplicating


@either
@pytest.mark.parametrize(
    ("act", "times", "last"), [("drop", 0, False), ("delay", 1, True), ("duplicate", 2, False)]
)
def test_what_a_person_does_to_a_message_happens_to_it_alone(synchronous, act, times, last):
    @device
    def kind(self):
        if self.index == 0:
            for number in range(5):
                self.medium.send(Note(0, 1, number))
        else:
            while self.medium.wait_for_message(timeout=20):
                pass

    walked = stepper(kind, 2, synchronous=synchronous)
    walked.go_to(5)
    walked.step()
    chosen = walked.waiting()[0].envelope.fields["text"]
    walked.act(act, walked.waiting()[0].serial)
    accounts(walked)
    walked.finish()
    got = [event.message.text for event in walked.trace.of("receive")]
    assert sorted(got) == sorted([*({0, 1, 2, 3, 4} - {chosen}), *[chosen] * times])
    assert got[-1] == chosen or not last


LOCK = threading.Lock()


def test_a_global_variable_keeps_its_value_from_step_to_step():
    outside = LOCK

    class Replaces(Device):
        def run(self):
            global LOCK
            LOCK = mine = threading.Lock()
            self.medium.send(Note(self.index, 0))
            self.kept = LOCK is mine

    walked = stepper(Replaces, devices=1)
    while walked.step():
        assert LOCK is outside
    assert walked.emulator.devices[0].kept


def test_a_device_that_polls_during_a_swap_is_not_blamed_for_an_endless_loop():
    def work(self):
        for _ in range(4 if self.index == 0 else 0):
            self.medium.receive()
        self.medium.send(Note(self.index, 1, ""))

    walked = stepper(device(work), 2, synchronous=False)
    walked.step()
    walked.act("swap")
    walked.finish()
    assert walked.emulator.all_terminated


# -- where a schedule decides


def scheduled(seed):
    """Return a run in which two threads of each device receive, and its trace."""

    def work(self):
        def listen():
            for _ in range(9):
                self.medium.receive()

        self.medium.broadcast(Note(self.index, None, ""))
        threading.Thread(target=listen).start()
        listen()

    trace = Trace()
    scheduler = UntimedScheduler(Seeded(seed))
    options = {"scheduler": scheduler, "observers": [trace], "quiet": True}
    return create_untimed_emulator(3, device(work), plan=ScheduleOptions(), **options), trace


@pytest.mark.parametrize("seed", range(10))
def test_no_message_of_a_schedule_is_received_by_two_threads(seed):
    emulator, trace = scheduled(seed)
    emulator.run()
    received = [event.envelope.serial for event in trace.of("receive")]
    assert emulator.all_terminated
    assert len(received) == len(set(received)) > 0


@pytest.mark.parametrize("seed", range(5))
def test_a_picked_message_comes_next_in_a_schedule_too_and_a_swap_is_refused(seed):
    emulator, trace = scheduled(seed)
    emulator.advance(2)
    with pytest.raises(UsageError, match="has no clock"):
        emulator.act("swap")
    emulator.act("pick", 2)
    emulator.run()
    assert next(trace.of("receive")).envelope.serial == 2


def test_a_timeout_on_a_fast_clock_ends_in_steps_as_in_the_plain_run():
    config = RunConfig(3, "LamportClocks", "async", 3, 2, SOLUTIONS)
    times = []
    for way in (config, config.for_stepping()):
        with prepared(way, quiet=True, trace=True) as made:
            made.go()
            times.append([event.time for event in made.trace])
    assert times[0] == times[1]
