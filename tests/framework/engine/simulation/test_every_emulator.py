"""What a device may rely on, whatever emulator runs it."""

import threading
import time

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from emulators.Device import Device, WorkerDevice
from emulators.SteppingEmulator import SteppingEmulator
from emulators.support.base.time_units import Limits
from emulators.SyncEmulator import SyncEmulator
from tests.framework.device_runs import Note, device, run

every = pytest.mark.parametrize("emulator", [SyncEmulator, AsyncEmulator, SteppingEmulator])
SHORT = Limits(rounds=10, time=1.0)


# -- building and running


@every
def test_devices_are_built_in_index_order_before_anything_runs_and_run_once(emulator):
    log = []

    class Kind(Device):
        def __init__(self, index, number_of_devices, medium):
            super().__init__(index, number_of_devices, medium)
            log.append(f"built {index} of {number_of_devices}")
            medium.send(Note(index, 1 - index, "early"))

        def run(self):
            log.append(self.medium.wait_for_message().text)

    ran = run(emulator, Kind)
    ran.simulation.run()
    assert log == ["built 0 of 2", "built 1 of 2", "early", "early"]
    assert ran.problems == []


@every
def test_anything_that_makes_devices_is_a_kind(emulator):
    first = device(lambda self: None)
    second = device(lambda self: None)

    class Network:
        def __new__(cls, index, number_of_devices, medium):
            return (first if index == 0 else second)(index, number_of_devices, medium)

    assert [type(made) for made in run(emulator, Network, 3).devices] == [first, second, second]
    assert type(run(emulator, lambda *given: first(*given), 1).devices[0]) is first


@device
def chatter(self):
    for number in range(10):
        self.medium.send(Note(self.index, number % self.number_of_devices, number))
        while self.medium.receive() is not None:
            pass
        self.medium.wait_for_next_round()


# -- messages


@every
def test_sender_receiver_and_trace_share_nothing(emulator):
    @device
    def kind(self):
        for number in range(2):  # the first message of a class takes another way
            note = Note(self.index, self.index, number)
            if self.index:
                note.text = [number]
            self.medium.send(note)
            got = self.medium.wait_for_message()
            if self.index:
                note.text.append("sender")
                got.text.append("receiver")
            note.text = got.text = "changed"

    for event in run(emulator, kind).trace.of("send", "receive"):
        number = (event.envelope.serial - 1) // 2
        assert event.message.text == ([number] if event.device else number)


@every
@pytest.mark.parametrize("nobody", [2, -1, None, "1", 0.5, [1], (0, 1)])
def test_a_message_to_nobody_is_counted_never_delivered_and_reported_once(emulator, nobody):
    @device
    def kind(self):
        if self.index == 0:
            self.medium.send(Note(0, nobody))
            self.medium.send(Note(0, nobody))
        else:
            for _ in range(5):
                self.medium.wait_for_next_round()
            self.got = self.medium.receive_all()

    ran = run(emulator, kind)
    assert ran.devices[1].got == []
    assert ran.simulation.statistics.undeliverable == 2
    assert [event.kind for event in ran.trace.of("send", "undeliverable")] == ["undeliverable"] * 2
    (problem,) = ran.problems
    told = (
        "the destination is None" if nobody is None else f"device {nobody!r}, which does not exist"
    )
    assert told in problem
    assert ran.simulation.all_terminated


@every
def test_a_whole_number_of_another_type_is_an_address_too(emulator):
    @device
    def kind(self):
        if self.index == 0:
            self.medium.send(Note(0, self.number_of_devices / 2, "half"))
            self.medium.send(Note(0, True, "true"))
        elif self.index < 3:
            self.got = self.medium.wait_for_message().text

    assert [made.got for made in run(emulator, kind, 4).devices[1:3]] == ["true", "half"]


def order_of_ten(emulator, seed, **options):
    @device
    def kind(self):
        if self.index == 0:
            for number in range(10):
                self.medium.send(Note(0, 1, number))
        else:
            self.got = [self.medium.wait_for_message().text for _ in range(10)]

    return run(emulator, kind, seed=seed, **options).devices[1].got


@pytest.mark.slow
@every
def test_every_message_may_come_first_unless_channels_are_fifo(emulator):
    orders = [order_of_ten(emulator, seed) for seed in range(80)]
    assert {order[0] for order in orders} == set(range(10))
    assert all(order_of_ten(emulator, seed, fifo=True) == list(range(10)) for seed in range(20))


# -- where a device may not wait


@every
@pytest.mark.parametrize("call", ["wait_for_next_round", "wait_for_message"])
def test_waiting_in_a_constructor_is_refused(emulator, call):
    class Kind(Device):
        def __init__(self, index, number_of_devices, medium):
            super().__init__(index, number_of_devices, medium)
            getattr(medium, call)()

    assert "only inside run()" in run(emulator, Kind, 1).simulation.failures[0].hint


@every
def test_results_are_printed_in_index_order_whatever_one_of_them_does(emulator, capsys):
    class Kind(Device):
        def run(self):
            self.medium.wait_for_next_round()

        def print_result(self):
            if self.index == 1:
                raise ValueError("oops")
            if self.index == 2:
                self.medium.wait_for_next_round()
            print(self.index, self.medium.ids, self.medium.now > 0)

    simulation = run(emulator, Kind, 4).simulation
    simulation.print_result()
    assert capsys.readouterr().out == "0 [0, 1, 2, 3] True\n3 [0, 1, 2, 3] True\n"
    first, second = (failure.problem for failure in simulation.failures)
    assert first == "ValueError: oops"
    assert "waited on by code outside its run()" in second


# -- the end of a run


@device
def waits(self):
    while True:
        self.medium.wait_for_next_round()


@every
@pytest.mark.parametrize(
    ("to", "limits", "reason"),
    [
        (0, Limits(messages=25), "messages"),
        (99, Limits(messages=25), "messages"),
        (None, Limits(time=3.0), "time"),
    ],
)
def test_a_run_stops_at_its_limit(emulator, to, limits, reason):
    @device
    def sends(self):
        while True:
            self.medium.send(Note(self.index, to))

    ran = run(emulator, waits if to is None else sends, limits=limits)
    assert ran.simulation.stopped_by == reason
    assert ran.simulation.statistics.sent == (limits.messages or 0)
    assert ran.simulation.scheduler.now <= 3_000_000
    assert not ran.simulation.all_terminated


@every
@pytest.mark.parametrize("call", ["wait_for_next_round", "wait_for_message"])
def test_finally_blocks_run_at_the_end_and_send_nothing(emulator, call):
    log = []

    @device
    def kind(self):
        try:
            while True:
                getattr(self.medium, call)()
        finally:
            log.append(self.index)
            self.medium.send(Note(self.index, 0))
            log.append("came back")

    assert run(emulator, kind, 3, limits=SHORT).simulation.statistics.sent == 0
    assert sorted(log) == [0, 1, 2]


@every
def test_the_critical_section_is_not_left_by_the_end_of_a_run(emulator):
    class Kind(WorkerDevice):
        def run(self):
            while True:
                self.do_work()

    ran = run(emulator, Kind, 1, limits=Limits(rounds=2, time=0.01))
    assert [event.kind for event in ran.trace.of("enter", "leave")] == ["enter"]


def locks_itself_out(self):
    lock = threading.Lock()
    lock.acquire()
    lock.acquire()


CALLS = {
    "waits": lambda self: self.medium.wait_for_next_round(),
    "polls": lambda self: self.medium.receive(),
    "listens": lambda self: self.medium.wait_for_message(),
    "sleeps": lambda self: time.sleep(1),
    "reads the clock": lambda self: time.time(),
    "locks itself out": locks_itself_out,
    "draws": lambda self: (self.has_work, self.medium.wait_for_next_round()),
    "logs": lambda self: (self.medium.log("again"), self.medium.wait_for_next_round()),
    "sends": lambda self: (self.medium.send(Note(0, 0)), self.medium.wait_for_next_round()),
}


@pytest.mark.sampled(every=3)
@every
@pytest.mark.parametrize("does", CALLS.values(), ids=CALLS)
def test_a_device_that_swallows_every_exception_does_not_keep_the_run_alive(emulator, does):
    class Kind(WorkerDevice):
        swallowed = 0

        def run(self):
            while True:
                try:
                    does(self)
                except:  # noqa: E722
                    self.swallowed += 1

    ran = run(emulator, Kind, 1, limits=SHORT)
    assert not ran.simulation.all_terminated
    assert ran.devices[0].swallowed < 10_000  # it was left where it stood
    assert ran.simulation.scheduler.now <= 1_000_000
    sent = ran.simulation.statistics.sent
    ran.simulation.print_result()
    assert ran.simulation.statistics.sent == sent == len(list(ran.trace.of("send")))


# -- the critical section


@pytest.mark.sampled(every=3)
@every
def test_work_is_there_until_it_is_done_and_takes_one_to_four_rounds(emulator):
    class Kind(WorkerDevice):
        def run(self):
            while not self.has_work:
                self.medium.wait_for_next_round()
            assert all(self.has_work for _ in range(20))
            before = self.medium.now
            self.do_work()
            self.took = self.medium.now - before

    took = {run(emulator, Kind, 1, seed=seed).devices[0].took for seed in range(40)}
    if emulator is AsyncEmulator:
        assert 0.01 <= min(took) < max(took) <= 0.4
    else:
        assert took == {1, 2, 3, 4}


# -- one run in another, one beside another


@every
@pytest.mark.parametrize("inner", [SyncEmulator, AsyncEmulator])
def test_a_device_can_run_a_network_of_its_own_which_changes_nothing_outside(emulator, inner):
    def talk(self, within):
        for _ in range(3):
            self.medium.send(Note(self.index, 1 - self.index))
            if within:
                assert run(inner, chatter, 2).simulation.all_terminated
            self.medium.wait_for_next_round()

    alone = run(emulator, device(lambda self: talk(self, within=False)))
    around = run(emulator, device(lambda self: talk(self, within=True)))
    assert around.events == alone.events


# -- real threads from outside

REAL = {"Thread": threading.Thread}  # kept where no stand-in takes its place


def in_a_real_thread(function):
    """Return what a function raised in a real thread, or None."""
    raised = [None]

    def body():
        try:
            function()
        except BaseException as error:
            raised.append(error)

    thread = REAL["Thread"](target=body)
    thread.start()
    thread.join()
    return raised[-1]


USES = {
    "send": lambda made: made.medium.send(Note(0, 1)),
    "receive": lambda made: made.medium.receive(),
    "wait_for_next_round": lambda made: made.medium.wait_for_next_round(),
    "wait_for_message": lambda made: made.medium.wait_for_message(1),
    "set_timer": lambda made: made.medium.set_timer(1, print),
    "log": lambda made: made.medium.log("text"),
    "do_work": lambda made: made.do_work(),
}


@pytest.mark.sampled(every=3)
@every
@pytest.mark.parametrize("use", USES.values(), ids=USES)
def test_a_real_thread_from_outside_is_refused_and_changes_nothing(emulator, use):
    class Worker(WorkerDevice):
        meddled = True

        def run(self):
            chatter.run(self)
            if self.meddled:
                in_a_real_thread(lambda: use(self))
            chatter.run(self)

    simulation = emulator(2, Worker, seed=1, quiet=True)
    for outside in (lambda: use(simulation.devices[0]), simulation.run):
        assert "real thread" in str(in_a_real_thread(outside))
    alone = type("Alone", (Worker,), {"meddled": False})
    assert run(emulator, Worker).events == run(emulator, alone).events


@every
def test_a_network_made_in_a_constructor_can_be_run_in_run(emulator):
    class Kind(Device):
        def __init__(self, index, number_of_devices, medium):
            super().__init__(index, number_of_devices, medium)
            self.inner = emulator(2, chatter, seed=1, quiet=True)

        def run(self):
            self.medium.wait_for_next_round()
            self.inner.run()
            self.medium.wait_for_next_round()

    ran = run(emulator, Kind, 2)
    assert ran.simulation.all_terminated
    assert all(made.inner.all_terminated for made in ran.devices)
