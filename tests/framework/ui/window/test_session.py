"""Everything a button does, without a window; what runs in which thread."""

import gc
import re
import threading

import pytest

from emulators.engine.simulation import watchdog
from emulators.execution.runs.run import in_steps, save_recording
from emulators.support.base.errors import Unresponsive
from emulators.ui.window.model.garbage_collector import get_garbage_collector
from emulators.ui.window.model.run_thread import RunThread
from emulators.ui.window.model.session import NO_SELECTION, Session
from tests.framework.ui.window.window_helpers import (
    LOOP,
    TALK,
    Heard,
    config,
    sending,
    settled,
    wait,
)
from tests.framework.views.visualization.sentence_facts import list_numbers

ONE_WAITS = """
from emulators.api.students import Device, todo

class Talker(Device):
    def run(self):
        if self.index == 0:
            STATEMENT
        else:
            self.medium.wait_for_message()
"""


@pytest.fixture
def session(begin):
    return begin()


def test_dragging_through_the_run_shows_where_it_ends(session):
    seen = {}
    session.moved.connect(lambda snapshot: seen.setdefault(snapshot.position, list(session.events)))
    session.request("go_to", 6)
    settled(session)
    for position in (*range(1, 15), 3, 9, 6):
        session.request("go_to", position)
    settled(session)
    assert session.snapshot.position == 6
    assert session.events == seen[6]


@pytest.mark.parametrize(
    ("keys", "position"),
    [(["step"] * 9, 2), (["step", "step", "back", "step"], 2), (["step", "back", "step"] * 3, 3)],
    ids=["held", "changed", "alternating"],
)
def test_a_busy_run_skips_only_steps_that_repeat_the_last_two(keys, position, tmp_path):
    session = Session(config(tmp_path))
    for key in keys:  # they all wait, since the run is not loaded yet
        session.request(key)
    session.start()
    settled(session)
    assert session.close()
    assert session.snapshot.position == position


def test_a_step_in_the_other_direction_is_no_repeat(tmp_path):
    thread = RunThread(config(tmp_path))
    numbers = [thread.request("go_to_change", forwards) for forwards in (True, True, False)]
    assert numbers == [1, 2, 3]


def test_running_stops_when_it_is_told_to(session):
    running = Heard(session.running)
    session.run(200)
    wait(lambda: session.snapshot.position >= 3, session.moved)
    session.pause()
    settled(session)
    assert running.values == [True, False]
    assert not session.snapshot.ended
    session.toggle_running()
    session.set_speed(0)
    wait(lambda: session.snapshot.ended, session.moved)
    settled(session)
    assert not session.is_running


def test_what_cannot_be_done_is_said_in_one_line(session, snapshot):
    failed = Heard(session.failed)
    session.request("act", "drop", 99)
    session.request("run_until", "device[")
    session.request("add_breakpoint", "1 +")
    session.request("open", "/nowhere/run.jsonl")
    settled(session)
    assert len(failed.values) == 4
    assert list_numbers(failed.values[0]) == [99]
    assert failed.values[0] == snapshot
    assert all("\n" not in text and "Traceback" not in text for text in failed.values)


def test_selecting_an_event_selects_its_device_and_message(session):
    session.request("go_to", 6)
    settled(session)
    selected = Heard(session.selected)
    devices = Heard(session.device_selected)
    row = next(event.row for event in session.events if event.kind == "send" and event.device == 2)
    session.select(row)
    assert (selected.values, devices.values) == ([row], [2])
    assert session.selected_message == session.events[row].message
    session.request("go_to", 1)
    settled(session)
    assert session.selected_row == NO_SELECTION


# -- student code that does not do what it should


@pytest.fixture
def impatient(monkeypatch):
    monkeypatch.setattr(watchdog, "STALL_TIMEOUT", 0.5)
    monkeypatch.setattr(watchdog, "_MIN_CPU_SECONDS", 0.1)


@pytest.mark.slow
@pytest.mark.usefixtures("impatient")
@pytest.mark.parametrize(
    ("old", "new", "expected_text"),
    [
        ('return f"Hello', 'while True: pass\n        return f"', "Hello(text=0)"),
        (
            "def print_result",
            "def appearance(self): Endless().__repr__()\n    def print_result",
            str(Unresponsive()),
        ),
        ("self.leader = None", "self.leader = Endless(4711)", "4711"),
    ],
    ids=["the text of a message", "appearance", "an attribute"],
)
def test_a_text_that_never_comes_back_does_not_hold_the_window(begin, old, new, expected_text):
    endless = "\nclass Endless(int):\n    def __repr__(self):\n        while True: pass\n"
    session = begin(TALK.replace(old, new) + endless)
    session.request("go_to", 3)
    settled(session)
    shown = [event.text for event in session.events]
    for device in session.snapshot.devices:
        shown += [device.text, *(line.text for line in device.state)]
    assert len([text for text in shown if expected_text in text]) == 3
    assert session.snapshot.failures == ()


@pytest.mark.parametrize(("statement", "failures"), [("todo('greet')", 0), ("pass", 1)])
def test_a_deadlock_is_no_failure_after_a_todo(begin, statement, failures):
    session = begin(ONE_WAITS.replace("STATEMENT", statement), devices=2)
    session.request("go_to", 99)
    settled(session)
    assert len(session.snapshot.failures) == failures


@pytest.mark.usefixtures("impatient")
@pytest.mark.very_slow
def test_an_endless_loop_is_reported_and_closing_in_the_middle_of_one_ends_the_thread(begin):
    session = begin(LOOP, devices=2)
    before = threading.active_count()
    session.step()
    settled(session)
    assert list_numbers(session.snapshot.failures[0])[0] == 0  # the device
    assert re.search(r"exercise1\.py\D+\d", session.snapshot.failures[0])
    session.request("restart")
    session.step()
    wait(session.find_current_line)
    assert session.close()
    assert threading.active_count() < before + 1


@pytest.mark.slow
@pytest.mark.usefixtures("impatient")
@pytest.mark.parametrize(
    ("source", "facts"),
    [
        ("while True: pass\nclass Talker: pass", r"exercise1\.py\D+1\b"),
        ("class Talker(", r"exercise1\.py\D+1\b"),
        ("1 / 0\nclass Talker: pass", "ZeroDivisionError"),
        ("Talker = 3", "Talker"),
    ],
    ids=["endless", "syntax", "exception", "no class"],
)
def test_a_file_that_cannot_be_loaded_is_said_and_mending_it_helps(app, tmp_path, source, facts):
    session = Session(config(tmp_path, source))
    failed = Heard(session.failed)
    session.start()
    settled(session)
    assert re.search(facts, failed.values[0])
    assert session.snapshot is None
    config(tmp_path)
    session.request("restart")
    settled(session)
    assert session.snapshot is not None
    assert session.close()


# -- cyclic garbage: what belongs to Qt is never destroyed in the thread of a run

WASTE = TALK.replace(
    "class Talker(Device):",
    """class Cycle:
    dead = 0
    def __init__(self):
        self.me = self
    def __del__(self):
        Cycle.dead += 1

class Talker(Device):""",
).replace(
    "for number in range(5):",
    """for number in range(100_000):
            if Cycle.dead > 200_000:
                return
            [Cycle() for _ in range(1000)]""",
)


class Cycle:
    """Stands for a part of a window that nobody needs any more."""

    def __init__(self, destroyed_in):
        self.me = self
        self.destroyed_in = destroyed_in

    def __del__(self):
        self.destroyed_in.add(threading.current_thread())


@pytest.mark.slow
def test_garbage_is_destroyed_in_the_thread_of_the_window_while_a_run_goes_on(begin):
    session = begin(WASTE, devices=2, max_rounds=100_000, max_messages=100_000)
    seen = set()
    session.moved.connect(lambda snapshot: [Cycle(seen) for _ in range(100)])
    session.request("finish")
    settled(session)
    assert "ended" in session.snapshot.devices[0].flags
    assert session.snapshot.position < 100_000
    assert session.close()
    gc.collect()
    assert seen == {threading.current_thread()}


def test_python_collects_again_when_the_last_run_has_ended(begin):
    get_garbage_collector().release()  # that of all these tests
    try:
        runs = [begin() for _ in range(2)]
        seen = [gc.isenabled()]
        for session in runs:
            assert session.close()
            assert session.close()
            seen.append(gc.isenabled())
        assert seen == [False, False, True]
    finally:
        get_garbage_collector().hold()


def test_a_window_that_starts_with_a_recording_of_another_program_says_only_that(
    app, tmp_path, monkeypatch, snapshot
):
    monkeypatch.chdir(tmp_path)
    recording = tmp_path / "run.jsonl"
    recorded_config, stepper = in_steps(config(tmp_path))
    stepper.go_to(4)
    save_recording(recorded_config, stepper, recording)
    stepper.close()

    session = Session(config(tmp_path, sending((2, 1, "other"))), recording)
    problems = Heard(session.failed)
    missing = Heard(session.program_missing)
    session.start()
    wait(lambda: not session.is_busy)
    session.close()
    assert missing.values == [str(recording)]
    (problem,) = problems.values
    assert problem.replace(str(recording), recording.name) == snapshot
