"""An exception of the framework or of an observer is never reported as a device's failure."""

import json
import time

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from emulators.Device import WorkerDevice
from emulators.engine.events.model import Observer
from tests.framework.command_line import PING, ROOT, command, write_exercise
from tests.framework.device_runs import Note, both, device, run

OURS = "a bug in the framework, not in your program"
SOLUTIONS = ("--exercises", ROOT / "tests" / "solutions")


class Announcer(WorkerDevice):
    def run(self):
        if self.index == 0:
            self.ask_to_work()
            self.begin_work()
            self.medium.send(Note(0, 1))
            self.end_work()


@both
def test_a_device_may_ask_enter_and_send_at_one_time(emulator):
    assert run(emulator, Announcer).problems == []


@device
def greeter(self):
    self.medium.log("hello")
    self.medium.send(Note(self.index, 1 - self.index))
    self.medium.wait_for_message()


@both
@pytest.mark.parametrize("kind", ["send", "receive", "log", "end", "event"])
def test_an_observer_that_raises_is_named_once_and_changes_nothing(emulator, kind, capsys):
    broken = type("Broken", (Observer,), {f"on_{kind}": lambda self, event: 1 / 0})
    made = emulator(2, greeter, seed=1, quiet=True, observers=[broken()])
    made.run()
    (failure,) = made.failures
    assert failure.device is None
    assert "a bug in the observer Broken, not in a device: ZeroDivisionError" in failure.text
    assert failure.text in capsys.readouterr().err
    assert (made.statistics.sent, made.statistics.received) == (2, 2)


def break_function(monkeypatch, name, error="KeyError(7)"):
    """Let a function of the framework raise an exception, in a line of its own file."""
    module = name.rsplit(".", 2)[0] if name.split(".")[-2][0].isupper() else name.rsplit(".", 1)[0]
    file = ROOT / f"{module.replace('.', '/')}.py"
    names = {}
    exec(compile(f"def broken(*_): raise {error}", str(file), "exec"), names)
    monkeypatch.setattr(name, names["broken"])


@pytest.mark.parametrize("error", ["KeyError(7)", "TypeError('odd')", "AttributeError('odd')"])
@pytest.mark.parametrize(
    "name",
    [
        "emulators.engine.simulation.timing.event_timing.EventTiming.put",
        "emulators.engine.simulation.timing.event_timing.EventTiming.take",
        "emulators.engine.events.statistics.Statistics.on_send",
    ],
)
def test_an_exception_in_the_engine_is_called_ours(name, error, monkeypatch):
    break_function(monkeypatch, name, error)
    status, out, _ = command(*PING, "--type", "async", "--json")
    (failure,) = json.loads(out)["failures"]
    assert (status, failure["device"]) == (1, None)
    assert failure["problem"].startswith(OURS)
    assert "emulators/" in failure["file"]


@pytest.mark.parametrize(
    ("name", "arguments"),
    [
        (
            "emulators.search.explore.device.isolated_device.IsolatedDevice._reaches",
            ("explore", *PING),
        ),
        ("emulators.engine.simulation.timing.round_timing.RoundTiming.begin", PING),
    ],
)
def test_every_command_says_a_fault_of_ours_without_a_traceback(name, arguments, monkeypatch):
    break_function(monkeypatch, name)
    status, out, err = command(*arguments)
    assert status == 1
    assert f"{OURS}: KeyError: 7" in err
    assert "Traceback" not in err
    assert "fails" not in out


def test_a_fault_of_ours_fails_no_case_of_a_submission(monkeypatch, tmp_path):
    break_function(monkeypatch, "emulators.engine.simulation.port.Port.deliver")
    report = tmp_path / "report.json"
    command("grade", "--lecture", 7, *SOLUTIONS, "--seeds", 1, "--out", tmp_path, "--json", report)
    outcomes = {case["outcome"] for case in json.loads(report.read_text("utf-8"))["cases"]}
    assert "framework error" in outcomes
    assert "failed" not in outcomes


def recursion(self):
    self.medium.send(Note(self.index, self.index))
    recursion(self)


MISTAKES = {
    "a timeout that is text": lambda self: self.medium.wait_for_message("1"),
    "a timeout without end": lambda self: self.medium.wait_for_message(float("inf")),
    "a number for senders": lambda self: self.medium.wait_for_message_from(1 - self.index),
    "a delay that is None": lambda self: self.medium.set_timer(None, print),
    "a timer without a function": lambda self: self.medium.set_timer(0, None),
    "a timer whose built-in function fails": lambda self: self.medium.set_timer(0, [].pop),
    "a log with a number for a name": lambda self: self.medium.log("x", 3),
    "an argument too many": lambda self: self.medium.receive(1),
    "a sleep for a text": lambda self: time.sleep("1"),
    "a recursion without end": recursion,
}


@both
@pytest.mark.parametrize("mistake", MISTAKES)
def test_a_wrong_call_remains_the_failure_of_its_device(emulator, mistake):
    def work(self):
        self.medium.send(Note(self.index, 1 - self.index))
        self.medium.wait_for_next_round()
        self.medium.wait_for_next_round()
        if self.index == 0:
            if "timeout" in mistake:
                self.medium.receive()
            MISTAKES[mistake](self)
        self.medium.wait_for_next_round()

    assert [failure.device for failure in run(emulator, device(work)).simulation.failures] == [0]


def test_a_method_without_self_remains_the_failure_of_its_device():
    failures = run(AsyncEmulator, device(lambda: None)).simulation.failures
    assert [failure.device for failure in failures] == [0, 1]


EARLY = """
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Application:
    def deliver(self, content):
        pass

class Early(Device):
    built = []

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        Application().deliver("own")
        Early.built.append(index)

    def run(self):
        self.medium.log(Early.built)
"""


@pytest.mark.slow
def test_a_check_does_not_change_the_replay_of_a_real_run(tmp_path):
    write_exercise(tmp_path, EARLY, "exercise5.py")
    options = ("--exercises", tmp_path, "--lecture", 5)
    file = tmp_path / "run.jsonl"
    command(*options, "--algorithm", "Early", "--type", "process", "--devices", 2, "--record", file)
    _, out, err = command(*options, "--replay", file, "--check", "integrity")
    assert "something else" not in err
    assert out.count("[0, 1]") == 2
