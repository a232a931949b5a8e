"""Systems of clients and servers: their roles, requests and replies, and how their runs end."""

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from emulators.Device import Device
from emulators.engine.scenarios.network import Network
from emulators.execution.properties.textbook.deadlock_and_termination import Termination
from emulators.requests import reply, request
from emulators.support.base.time_units import seconds
from emulators.System import System
from tests.framework.device_runs import Note, both, run


class Echo(Device):
    serves, time_unit = True, "seconds"

    def run(self):
        while True:
            note = self.medium.wait_for_message()
            reply(self, note, Note(self.index, note.source, (self.index, note.text)))


class Beating(Echo):
    lingers = 1.0

    def run(self):
        beat = self.medium.timer(lambda: beat.start(0.1))
        beat.start(0.1)
        super().run()


def system(work, server=Echo):
    def ask(self, text="", **options):
        answer = request(self, Note(self.index, 0, text), 0.3, **options)
        return answer and answer.text

    def live(self):
        self.got = work(self)

    client = type("Client", (Device,), {"time_unit": "seconds", "run": live, "ask": ask})
    return type("Both", (System,), {"roles": {server: ..., client: 1}})


def faults(**table):
    return {"network": Network.parse(table)}


def length(ran):
    return seconds(ran.simulation.scheduler.now)


# -- roles


def test_devices_get_their_roles_in_order_and_find_each_other_by_a_base_class():
    ran = run(AsyncEmulator, system(lambda self: self.medium.ids_of(Echo), Beating), 4)
    assert [type(device).__name__ for device in ran.devices] == [*["Beating"] * 3, "Client"]
    assert ran.devices[3].got == [0, 1, 2]


@pytest.mark.parametrize(
    ("roles", "words"),
    [
        ({Echo: ..., Beating: 3}, "needs at least 4 devices (1 × Echo, 3 × Beating)"),
        ({Echo: 1, Beating: 1}, "needs 2 devices"),
        ({Echo: ..., Beating: ...}, "one role"),
        ({Echo: "3"}, "needs device classes and how many there are of each"),
        ([Echo], "needs device classes and how many there are of each"),
    ],
)
def test_roles_that_do_not_fit_are_told(roles, words):
    assert words in run(AsyncEmulator, type("Odd", (System,), {"roles": roles}), 3).problems[0]


# -- requests


@both
def test_each_request_gets_its_own_answer_despite_losses_and_duplicates(emulator):
    kind = system(lambda self: [self.ask(number)[1] for number in range(10)])
    ran = run(emulator, kind, **faults(loss=0.3, duplicate=0.5))
    assert ran.devices[1].got == list(range(10))


def test_a_request_gives_up_after_its_attempts():
    ran = run(AsyncEmulator, system(lambda self: self.ask(attempts=3)), **faults(loss=1))
    assert (ran.devices[1].got, ran.times("send")) == (None, [0, 300_000, 600_000])


def test_a_refused_answer_sends_the_request_to_the_next_server_at_once():
    kind = system(lambda self: self.ask(to=[0, 1, 2], accepts=lambda note: note.source == 2))
    ran = run(AsyncEmulator, kind, 4)
    assert (ran.devices[3].got, len(ran.times("send"))) == ((2, ""), 6)


def test_a_request_that_all_refuse_waits_before_the_next_turn():
    kind = system(lambda self: self.ask(to=[0], attempts=2, accepts=lambda note: False))
    assert run(AsyncEmulator, kind).times("send")[2] == 300_000


def test_other_messages_go_to_a_function_and_are_never_lost_in_silence():
    def work(self, **options):
        self.medium.send(Note(1, 1, "other"))
        return self.ask(to=[1], attempts=1, **options)

    heard = []
    run(AsyncEmulator, system(lambda self: work(self, others=heard.append)))
    assert "other" in [note.text for note in heard]
    assert "which is not a reply" in run(AsyncEmulator, system(work)).problems[0]


def test_a_restarted_client_does_not_use_the_number_of_a_request_again():
    crash = [{"device": 1, "at": "0.0001s", "recovery": "0.0001s"}]
    ran = run(AsyncEmulator, system(lambda self: self.ask()), **faults(crash=crash))
    sent = [event.message for event in ran.trace.of("send") if event.device == 1]
    assert [note.request_id for note in sent] == [1, 2]


# -- the end


@both
def test_a_run_ends_well_when_only_waiting_servers_are_left(emulator):
    ends = Termination()
    ran = run(emulator, system(lambda self: self.ask()), properties=[ends])
    assert (ran.problems, ran.simulation.stopped_by, ends.violation) == ([], "", None)
    assert length(ran) < 0.5


@both
def test_servers_with_heartbeats_linger_after_the_last_client(emulator):
    ran = run(emulator, system(lambda self: self.medium.wait_for_message(2), Beating))
    assert (ran.simulation.stopped_by, length(ran)) == ("", pytest.approx(3, abs=0.11))


@both
def test_servers_linger_after_the_last_fault(emulator):
    crash = [{"device": 0, "at": "4s", "recovery": "2s"}]
    ran = run(emulator, system(lambda self: None, Beating), **faults(crash=crash))
    assert (ran.times("restart"), length(ran)) == ([6_000_000], pytest.approx(7, abs=0.11))


@both
def test_a_client_that_waits_for_ever_is_a_deadlock_without_the_server(emulator):
    ran = run(emulator, system(lambda self: self.medium.wait_for_message()))
    assert ran.simulation.deadlocked
    assert list(ran.simulation.standing) == [1]


class Relay(Device):
    """Passes one message on to the next device. Device 0 begins."""

    serves, has_heard = True, False

    def run(self):
        if self.index == 0:
            self.medium.send(Note(0, 1))
        while True:
            if self.medium.receive() is None:
                self.medium.wait_for_next_round()
            elif self.index + 1 < self.number_of_devices:
                self.medium.send(Note(self.index, self.index + 1))
            else:
                self.has_heard = True


@both
@pytest.mark.parametrize(("devices", "latency"), [(5, 2), (100, None)])
def test_servers_are_not_stopped_while_a_message_makes_its_way(emulator, devices, latency):
    network = {"latency": {"value": f"{latency}s"}} if latency else {}
    assert run(emulator, Relay, devices, **faults(**network)).devices[-1].has_heard


def test_servers_with_heartbeats_linger_longer_on_slow_links():
    class Chatty(Relay):
        def run(self):
            while True:
                self.medium.send(Note(self.index, 1 - self.index))
                self.medium.receive_all()
                self.medium.wait_for_next_round()

    ran = run(AsyncEmulator, Chatty, 2, **faults(latency={"value": "0.3s"}))
    assert (ran.simulation.stopped_by, length(ran)) == ("", pytest.approx(6, abs=0.11))
