"""Properties of real runs: of small devices, and of the lectures."""

import pytest

from emulators.Device import Device, WorkerDevice
from emulators.execution.properties.textbook.deadlock_and_termination import Termination
from emulators.execution.runs.prepared_run import prepared
from emulators.MessageStub import MessageStub
from emulators.search.stress.repetition import truncate_config
from emulators.support.base.time_units import Limits, ticks
from tests.exercise_runs import run as run_lecture
from tests.framework.device_runs import both, run
from tests.framework.execution.properties.histories import asked
from tests.framework.views.explanation.programs import config_of


class Short(Device):
    def run(self):
        pass


class Listening(Device):
    """Waits for a message; device 1 ends at once."""

    def run(self):
        if self.index != 1:
            self.medium.wait_for_message()


class Greedy(WorkerDevice):
    """Enters without asking anybody."""

    def run(self):
        self.do_work()


class Polite(WorkerDevice):
    """Asks, and then waits for somebody else to go first."""

    def run(self):
        while not self.has_work:
            self.medium.wait_for_next_round()
        while True:
            self.wait()

    def wait(self):
        self.medium.wait_for_next_round()


class Talking(Polite):
    """The same, but somebody still sends."""

    def wait(self):
        self.medium.send(MessageStub(self.index, 0))
        self.medium.receive()
        self.medium.wait_for_next_round()


SILENCE = "wait for the critical section, no device is inside, and no message is in transit"


class Stuck(Polite):
    """The same, but nothing can come."""

    def wait(self):
        self.medium.wait_for_message()


@both
@pytest.mark.parametrize(
    ("name", "kind", "told", "events"),
    [
        ("mutual_exclusion", Greedy, "while device 0 is inside", ["enter 0", "enter 1"]),
        ("everyone_enters", Stuck, "asks for the critical section and waits forever", ["ask 1"]),
        ("deadlock", Listening, "devices 0 and 2 wait forever, and no message can arrive", []),
        ("deadlock", Polite, SILENCE, ["ask 0", "ask 1", "ask 2"]),
        ("deadlock", Talking, "", []),
        ("termination", Talking, "devices 0, 1 and 2 had not ended when the run was over", []),
        ("termination", Short, "", []),
    ],
)
def test_a_run_is_judged_by_its_events_and_its_end(emulator, name, kind, told, events):
    checker = asked(name)
    ran = run(emulator, kind, 3, properties=[checker], limits=Limits(rounds=100, time=10.0))
    ran.simulation.run_final_checks()
    violation = checker.violation
    assert (violation is None) == (told == "")
    if violation is not None:
        assert told in violation.reason
        assert [f"{event_kind} {index}" for event_kind, _, index, _ in violation.events] == events
        if kind is Talking:
            place = "device 0 was at tests/framework/execution/properties/test_runs.py, line"
            assert place in violation.hint


class Echoing(Device):
    def run(self):
        while True:
            self.medium.send(MessageStub(self.index, 1 - self.index))
            self.medium.wait_for_message()


class Counting(Device):
    def run(self):
        self.medium.send(MessageStub(self.index, 1 - self.index))
        while True:
            self.medium.wait_for_next_round()
            self.count = getattr(self, "count", 0) + 1


@both
@pytest.mark.parametrize(
    ("kind", "ending"),
    [
        (Echoing, "in run; the run reached its limit while messages were still being sent"),
        (Counting, "in run when the run reached its limit"),
        (Listening, "in run"),
    ],
)
def test_the_hint_for_a_running_device_fits_how_the_run_ended(emulator, kind, ending):
    checker = Termination()
    ran = run(emulator, kind, 2, properties=[checker], limits=Limits(rounds=30, time=3.0))
    ran.simulation.run_final_checks()
    assert checker.violation.hint.endswith(ending)


def test_the_beginning_of_an_endless_run_is_still_sending(tmp_path):
    text = """
    class Node(Device):
        def run(self):
            while True:
                self.medium.send(Note(self.index, 1 - self.index))
                self.medium.wait_for_message()
    """
    config = config_of(tmp_path, text, type="async")
    with prepared(truncate_config(config, ticks(0.5)), quiet=True) as prepared_run:
        assert prepared_run.go().emulator.is_still_sending


# -- lectures


@pytest.mark.parametrize(
    ("traitor", "devices", "violated"),
    [(-1, 4, []), (2, 4, []), (2, 3, ["agreement", "byzantine_integrity"])],
)
def test_a_traitor_named_by_the_exercise_is_not_judged(traitor, devices, violated):
    checks = ("agreement,byzantine_integrity",)
    settings = {"TRAITOR": traitor}
    ran = run_lecture(6, "SingleByzantine", "sync", devices, 3, settings=settings, checks=checks)
    assert [violation.property for violation in ran.violations] == violated
