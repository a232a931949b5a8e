"""A loop that repeats its state is proven endless, and a loop that will end never is."""

import sys
import textwrap
from typing import Any

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from emulators.engine.simulation import watchdog
from emulators.engine.simulation.loop_proof import LoopProof
from emulators.engine.simulation.thread_interrupts import MainThreadCaller
from emulators.engine.stand_ins.output_capture import capture_output
from emulators.support.base.errors import EndlessLoop, Unresponsive
from tests.framework import device_runs

PROGRAM = """
import collections, dataclasses, enum, itertools, random, time

TURNS = 20_000
total = 0
Row = collections.namedtuple("Row", "hop distance")
State = enum.Enum("State", "WANTED HELD")

class Box:
    count = 0

    def append(self, item):
        self.count += 1
        if self.count > TURNS:
            raise StopIteration

    @property
    def level(self):
        return 0

    @level.setter
    def level(self, value):
        if value > TURNS:
            raise StopIteration

@dataclasses.dataclass
class Ticket:
    number: int = dataclasses.field(default_factory=itertools.count().__next__)

class Visit:
    def __init__(self, earlier=[]):
        earlier.append(0)
        if len(earlier) > TURNS:
            raise StopIteration

class Node:
    def __init__(self):
        self.known, self.log, self.tries, self.box = {0}, [], 0, Box()
        self.state, self.table = State.WANTED, {1: Row(1, 1)}

    def knows_all(self):
        return len(self.known) == 3

    def count(self):
        global total
        total += 1
        return total

    def run(self, begin):
        n, items, numbers = 0, [], iter([1] * TURNS)
        def step():
            nonlocal n
            n += 1
            return n
        begin()
"""
ENDLESS = {
    "empty": "while True:\n    pass",
    "in one line": "while True: pass",
    "with continue": "while True:\n    if not items:\n        continue",
    "with a call": "while not self.knows_all():\n    self.known.add(0)",
    "with a counter": "while not items:\n    self.tries += 1\n    n = n + 1",
    "with a growing list": "while n == 0:\n    self.log.append(n)",
    "with output": "while not items:\n    n += 1\n    print(f'try {n}')",
    "with an inner loop": "while n < 2:\n    for row in self.table.values():\n        n = row.hop",
    "with a generator": "while sum(key > 0 for key in self.table):\n    pass",
    "with an enumeration": "while self.state != State.HELD:\n    pass",
    "with two states": "while n < 2:\n    n = 1 - n",
}
FINITE = {
    "a counter": "while n < TURNS:\n    n += 1",
    "a counter by way of another": "while self.tries < TURNS:\n    n += 1\n    self.tries = n",
    "a global counter": "while self.count() < TURNS:\n    pass",
    "a closure": "while step() < TURNS:\n    pass",
    "a list's length": "while len(items) < TURNS:\n    items.append(0)",
    "a list's other name": "same = items\nwhile len(same) < TURNS:\n    items.append(0)",
    "an iterator": "while next(numbers, 0):\n    pass",
    "an inner iterator": "while True:\n for _ in numbers:\n  break\n else:\n  break",
    "an outer iterator": "for _ in [0] * TURNS:\n    n = 3\n    while n:\n        n -= 1",
    "a comprehension": "while not [0 for _ in [0] * TURNS]:\n    pass",
    "a generator": "while any(zero for zero in [0] * TURNS):\n    pass",
    "random numbers": "random.seed(1)\nwhile random.random() > 0.001:\n    pass",
    "a clock": "end = time.monotonic() + 0.05\nwhile time.monotonic() < end:\n    pass",
    "a method called append": "while True:\n    self.box.append(0)",
    "a setter": "while True:\n    n += 1\n    self.box.level = n",
    "a hidden attribute": "self.x = [1] * TURNS + [0]\nwhile vars(self)['x'].pop(0):\n    pass",
    "a default factory": "while Ticket().number < TURNS:\n    pass",
    "a constructor's default": "while True:\n    Visit()",
    "a pattern": "while True:\n self.tries += 1\n match self:\n  case Node(tries=9000): break",
    "a format string": "while '{0.tries}'.format(self) != '9000':\n    self.tries += 1",
    "a generator of its own": "own = random.Random(1)\nwhile own.random() > 0.001:\n    pass",
    "a set's next item": "pool = {0, 1, 2, 3}\nwhile pool.pop() != 3:\n    pool |= {0, 1, 2, 3}",
}


def run_with_proof(folder, loop):
    """Return whether a loop is proven endless. If the proof misses one, the watchdog ends it."""
    file = folder / "program.py"
    file.write_text(PROGRAM + textwrap.indent(loop, " " * 8), encoding="utf-8")
    program: dict[str, Any] = {}
    exec(compile(file.read_text(encoding="utf-8"), str(file), "exec"), program)
    proofs = []
    proof = LoopProof(lambda: True, lambda: proofs.append(True))
    outer_trace = sys.gettrace()
    try:
        with capture_output(), watchdog.Watchdog(Stalled()):
            program["Node"]().run(lambda: proof.start(sys._getframe(1)))
    except Unresponsive, StopIteration:
        pass
    finally:
        sys.settrace(outer_trace)
    return bool(proofs)


class Stalled:
    def progress(self):
        return 0


@pytest.mark.parametrize("loop", ENDLESS.values(), ids=ENDLESS)
def test_a_loop_that_repeats_its_state_is_proven_endless(tmp_path, monkeypatch, loop):
    monkeypatch.setattr(watchdog, "_proof_delay", float("inf"))
    assert run_with_proof(tmp_path, loop)


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize("loop", FINITE.values(), ids=FINITE)
def test_a_loop_that_ends_is_not_interrupted(tmp_path, monkeypatch, loop):
    monkeypatch.setattr(watchdog, "_proof_delay", float("inf"))
    assert not run_with_proof(tmp_path, loop)


def test_a_file_that_was_edited_since_the_last_proof_is_read_again(tmp_path, monkeypatch):
    monkeypatch.setattr(watchdog, "_proof_delay", float("inf"))
    assert run_with_proof(tmp_path, "while True:\n    n += 1\n    n += 1")
    assert not run_with_proof(tmp_path, "while True:\n    n += 1\n    if n > TURNS: break")


def test_no_second_call_of_the_main_thread_is_requested_during_the_first():
    caller = MainThreadCaller()
    calls = []

    def first(frame):
        calls.append(caller.is_busy)
        caller.request(calls.append)

    caller.request(first)
    while caller.is_busy:
        pass
    assert calls == [True]


@pytest.mark.slow
@pytest.mark.skipif(sys.gettrace() is not None, reason="the proof needs the trace function")
def test_each_device_in_an_endless_loop_fails_without_a_time_limit(monkeypatch):
    @device_runs.device
    def spinner(self):
        """Wait for a change that nobody can make."""
        while self.index < len(self.medium.ids):
            pass

    proofs = []
    note_proven_loop = watchdog.Watchdog._note_proven_loop

    def count_and_note(self):
        proofs.append(self)
        note_proven_loop(self)

    monkeypatch.setattr(watchdog.Watchdog, "_note_proven_loop", count_and_note)
    monkeypatch.setattr(watchdog, "STALL_TIMEOUT", float("inf"))
    watchdog.forget_endless_loops()
    assert device_runs.run(AsyncEmulator, spinner).problems == [str(EndlessLoop())] * 2
    assert len(proofs) == 2
    assert sys.gettrace() is None
