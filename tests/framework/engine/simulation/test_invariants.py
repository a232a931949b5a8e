"""Each invariant of the engine notices a planted bug, and nothing that a program does breaks it."""

import json
from contextlib import suppress

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from emulators.engine.events.model import Observer
from emulators.engine.kernel.scheduler import Scheduler
from emulators.engine.scenarios.network import Crash, Network
from emulators.engine.simulation.device_lifecycle import DeviceLifecycle
from emulators.engine.simulation.faults.fault_injector import FaultInjector
from emulators.engine.simulation.port import Port
from emulators.engine.simulation.timing.event_timing import EventTiming
from emulators.engine.simulation.timing.round_timing import RoundTiming
from emulators.engine.simulation.transport import Transport
from emulators.SteppingEmulator import SteppingEmulator
from emulators.support.base.errors import Unresponsive
from emulators.SyncEmulator import SyncEmulator
from tests.framework.command_line import PING, ROOT, command, in_one_process
from tests.framework.device_runs import Note, both, device, run

ONE_FATE = "every message has exactly one fate"
CRASH = Network(crashes=(Crash(1, at="1r", recovery="1r"),))


def report(invariant):
    return f'a bug in the framework, not in your program: the invariant "{invariant}" is broken'


@device
def chatter(self):
    """Send for a while, without ever receiving, and once more on the way out."""
    try:
        for _ in range(8):
            self.medium.send(Note(self.index, 1 - self.index))
            self.medium.wait_for_next_round()
    finally:
        self.medium.send(Note(self.index, 1 - self.index))


def do_nothing(*arguments, **keywords):
    pass


def twice(method):
    def call_twice(*arguments, **keywords):
        method(*arguments, **keywords)
        method(*arguments, **keywords)

    return call_twice


def set_clock_back(timing, port, task):
    timing.scheduler.now -= 1
    timing.scheduler.pause(0)


def resume_unannounced(scheduler):
    if scheduler.ready:
        scheduler.ready.popleft().resume()
    else:
        scheduler.suspend()


def put_last_in_inbox(timing, port, envelope):
    port.inbox.insert(0, envelope)


def put_unannounced(timing, port, envelope):
    port.arriving.append(envelope)


PLANTED_BUGS = [
    ("time never goes back", AsyncEmulator, EventTiming, "wait_for_round", set_clock_back),
    (
        "only the current task runs",
        SyncEmulator,
        Scheduler,
        "yield_until_ready",
        resume_unannounced,
    ),
    (ONE_FATE, AsyncEmulator, FaultInjector, "lose", do_nothing),
    (ONE_FATE, AsyncEmulator, Transport, "record_loss", twice(Transport.record_loss)),
    (
        "an inbox is ordered by time of arrival",
        AsyncEmulator,
        EventTiming,
        "put",
        put_last_in_inbox,
    ),
    (
        "a round delivers the mail of every device",
        SyncEmulator,
        RoundTiming,
        "put",
        put_unannounced,
    ),
    (
        "a round counts exactly the running devices",
        SyncEmulator,
        RoundTiming,
        "join_round",
        twice(RoundTiming.join_round),
    ),
    ("a crashed device takes no step", AsyncEmulator, Port, "disconnect_medium", do_nothing),
    (
        "a device that is down does not crash",
        AsyncEmulator,
        DeviceLifecycle,
        "crash",
        twice(DeviceLifecycle.crash),
    ),
    (
        "a running device does not restart",
        AsyncEmulator,
        DeviceLifecycle,
        "restart",
        twice(DeviceLifecycle.restart),
    ),
    (
        "only an expected restart comes due",
        SyncEmulator,
        DeviceLifecycle,
        "expect_restart",
        do_nothing,
    ),
]


@both
def test_the_invariants_hold_without_a_planted_bug(emulator):
    assert run(emulator, chatter, network=CRASH).problems == []


@pytest.mark.parametrize(("invariant", "emulator", "owner", "method", "bug"), PLANTED_BUGS)
def test_a_broken_invariant_is_our_bug(invariant, emulator, owner, method, bug, monkeypatch):
    monkeypatch.setattr(owner, method, bug)
    simulation = run(emulator, chatter, network=CRASH).simulation
    failure = simulation.failures[0]
    assert (failure.problem, failure.ours, failure.device) == (report(invariant), True, None)
    assert simulation.stopped_by == "fault"


def test_an_action_that_breaks_an_invariant_is_reported_at_once(monkeypatch):
    monkeypatch.setattr(Transport, "record_loss", do_nothing)
    emulator = SteppingEmulator(2, chatter, seed=1, quiet=True)
    emulator.advance(1)
    emulator.act("drop", 1)
    emulator.close()
    assert [failure.problem for failure in emulator.failures] == [report(ONE_FATE)]


@pytest.fixture
def _vanishing_messages(monkeypatch):
    monkeypatch.setattr(EventTiming, "put", do_nothing)
    monkeypatch.setattr(RoundTiming, "put", do_nothing)


@pytest.mark.slow
@pytest.mark.usefixtures("_vanishing_messages")
def test_a_broken_invariant_replaces_the_verdict_of_a_run():
    status, out, err = command(*PING)
    assert status == 1
    assert report(ONE_FATE) in err
    assert out.endswith("Stopped by a bug in the framework: this says nothing about your program\n")
    assert "wait for a message" not in err  # the deadlock that the bug has caused


@pytest.mark.slow
@pytest.mark.usefixtures("_vanishing_messages")
def test_a_broken_invariant_fails_no_case_of_a_submission(tmp_path):
    path = tmp_path / "report.json"
    options = ("--exercises", ROOT / "tests" / "solutions", "--out", tmp_path, "--json", path)
    in_one_process("grade", "--lecture", 1, "--seeds", 1, *options)
    outcomes = {case["outcome"] for case in json.loads(path.read_text("utf-8"))["cases"]}
    assert "framework error" in outcomes
    assert "failed" not in outcomes


def call_with_full_stack(function):
    """Call a function at each of the deepest levels of the stack, so that it fails at each line."""

    def descend():
        try:
            height = descend() + 1
        except RecursionError:
            height = 0
        if height < 25:
            with suppress(RecursionError):
                function()
        return height

    descend()


CALLS = {
    "send": lambda medium: medium.send(Note(0, 0)),
    "send to nobody": lambda medium: medium.send(Note(0, 9)),
    "receive": lambda medium: medium.receive(),
    "wait_for_message": lambda medium: medium.wait_for_message(1),
    "wait_for_message_from": lambda medium: medium.wait_for_message_from([0]),
    "wait_for_next_round": lambda medium: medium.wait_for_next_round(),
}


@pytest.mark.parametrize("emulator", [SyncEmulator, AsyncEmulator, SteppingEmulator])
@pytest.mark.parametrize("call", CALLS)
def test_a_full_stack_breaks_no_invariant(emulator, call):
    @device
    def overflower(self):
        for _ in range(30):
            self.medium.send(Note(self.index, 0))
        for _ in range(10):
            self.medium.wait_for_next_round()
        if self.index == 0:
            call_with_full_stack(lambda: CALLS[call](self.medium))

    assert not [problem for problem in run(emulator, overflower).problems if "invariant" in problem]


@both
@pytest.mark.parametrize("method", ["put", "take"])
def test_an_interrupt_of_the_watchdog_breaks_no_invariant(emulator, method, monkeypatch):
    def interrupt(timing, port, *envelope):
        if method == "take":
            port.inbox.pop()
        raise Unresponsive

    @device
    def catcher(self):
        with suppress(BaseException):
            self.medium.send(Note(0, 0))
            self.medium.wait_for_message()

    monkeypatch.setattr(EventTiming, method, interrupt)
    monkeypatch.setattr(RoundTiming, method, interrupt)
    assert run(emulator, catcher, devices=1).problems == []


@both
def test_a_run_that_stops_within_a_send_breaks_no_invariant(emulator):
    class Stopper(Observer):
        def on_send(self, event):
            simulation.scheduler.stop("moves")
            simulation.scheduler.suspend()

    simulation = emulator(2, chatter, seed=1, quiet=True, observers=[Stopper()])
    simulation.run()
    assert (simulation.stopped_by, simulation.failures) == ("moves", [])


def test_a_stable_property_that_sends_breaks_no_invariant():
    class Saver(chatter):
        stable = ("value",)

        @property
        def value(self):
            self.medium.send(Note(self.index, 0))

    assert run(SyncEmulator, Saver, network=Network(crashes=(Crash(1, at="1r"),))).problems == []


@both
def test_a_setattr_that_waits_breaks_no_invariant(emulator):
    class Hesitant(chatter):
        def __setattr__(self, name, value):
            if name == "_finished" and value:
                self.medium.wait_for_next_round()
            super().__setattr__(name, value)

    assert run(emulator, Hesitant).problems == []


@pytest.mark.parametrize(
    ("caught", "problems"),
    [((), {"it uses the medium of a device that has stopped"}), (BaseException, set())],
)
def test_a_hook_that_sends_for_a_crashed_device_breaks_no_invariant(caught, problems):
    sends = {}

    class Proxy(chatter):
        def before_round(self):
            sends.setdefault(self.index, self.medium.send)
            for send in [*sends.values()] * 5:
                with suppress(caught):
                    send(Note(send.__self__.index, 0))

    network = Network(crashes=(Crash(1, at="3r"),))
    assert set(run(SyncEmulator, Proxy, network=network).problems) == problems
