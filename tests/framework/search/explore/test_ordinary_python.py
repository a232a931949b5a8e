"""Ordinary Python does not stand in the way of a search, and what devices share is still found."""

import sys

import pytest

from emulators.search.explore.answer import HOLDS, UNKNOWN, VIOLATED
from tests.framework.search.explore.search_helpers import ask_about

WITH_DATACLASS = """
from dataclasses import dataclass, field
{}

@dataclass
class Vote(MessageStub):
    value: object
    seen: list = field(default_factory=list)

class Program(Device):
    def run(self):
        self.medium.send(Vote(self.index, 1 - self.index, {}))
        self.vote = self.medium.wait_for_message()
"""
HARMLESS = [
    ("", "random.randrange(2)"),
    ("from random import *", "choice('ab')"),
    ("import math, json\nfrom typing import *\nfrom uuid import uuid4", "math.inf"),
    ("class Kind(enum.IntFlag):\n    A = 1\n    B = 2", "Kind.A | Kind.B"),
    ("from typing import NamedTuple\nclass Pair(NamedTuple):\n    left: int = 0", "Pair()"),
    ("@dataclass(frozen=True, slots=True)\nclass Entry:\n    term: int", "Entry(1)"),
    ("@dataclass(slots=True)\nclass Entry:\n    term: int", "Entry(1)"),
    ("import abc\nclass Role(abc.ABC): pass", "Role()"),
    ("import datetime\nTIMEOUTS = {0: datetime.timedelta(1)}", "TIMEOUTS[0]"),
]
SHARED = [
    ("VOTES = []", "VOTES.append(1)"),
    ("VOTES = []", "globals().update(VOTES=[self.index])"),
    ("random.seed(1)", "random.random()"),
    ("DICE = random.Random(1)", "DICE.random()"),
]
if sys.version_info >= (3, 15):
    HARMLESS.append(("TIMEOUTS = frozendict(vote=1)", "TIMEOUTS"))
    SHARED.append(("VOTES = frozendict(yes=[])", "VOTES['yes'].append(1)"))


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(("head", "value"), HARMLESS)
def test_what_no_device_changes_is_not_shared(head, value, tmp_path):
    answer = ask_about(tmp_path, WITH_DATACLASS.format(head, value), strategy="bfs")
    assert (answer.verdict, answer.because) == (HOLDS, [])


@pytest.mark.parametrize(("head", "value"), SHARED)
def test_what_devices_change_is_shared(head, value, tmp_path):
    answer = ask_about(tmp_path, WITH_DATACLASS.format(head, value), strategy="bfs")
    assert answer.verdict == UNKNOWN
    assert answer.because[0].startswith("devices share exercises.demo.")


@pytest.mark.parametrize(
    ("body", "verdict"),
    [
        ("assert board.turn == 0", HOLDS),
        ("board.votes.append(self.index)", UNKNOWN),
        ("board.turn += 1; assert board.turn <= 2", HOLDS),
        ("board.turn += 1; assert board.turn == self.index + 1", VIOLATED),
    ],
)
def test_a_module_that_run_imports_is_searched_like_any_other(body, verdict, tmp_path):
    (tmp_path / "board.py").write_text("votes = []\nturn = 0")
    assert ask_about(tmp_path, f"import board\n{body}", strategy="bfs").verdict == verdict


WAITING = """
class Program(Device):
    def run(self):
        self.leads = self.index == 0
        self.medium.send(Note(self.index, 1 - self.index))
        while True:
            note = self.medium.wait_for_message({0})
            self.wait()
            self.wait_and_return()

    def wait(self):
        self.medium.wait_for_message({0})

    def wait_and_return(self):
        wait_for_message = self.medium.wait_for_message
        return wait_for_message({0})
"""
ARGUMENTS = [
    "timeout=1 if self.leads else 2",
    "1 if self.leads else 2 if self.index is not None else 3",
    "self.index or 2",
    "timeout=self.leads and 1 or not self.index",
    "max(1, min(self.index or 3, 2 if 0 < self.index < 2 else 1))",
    "1 if any(number for number in [size for size in (0, 1)]) else 2",
    "*[1], **{}",
]


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("arguments", ARGUMENTS)
@pytest.mark.parametrize("timeouts", [False, True])
def test_the_arguments_of_a_wait_hide_nothing(arguments, timeouts, tmp_path):
    source = WAITING.format(arguments)
    answer = ask_about(tmp_path, source, strategy="bfs", states=500, timeouts=timeouts)
    assert (answer.verdict, answer.because) == (HOLDS, [])


def test_waits_of_different_lengths_differ_for_a_device_that_reads_the_clock(tmp_path):
    source = "self.medium.wait_for_message(random.choice([1, 5, 2]))\nassert self.medium.now < 5"
    assert ask_about(tmp_path, source, strategy="bfs").verdict == VIOLATED


def test_an_operation_may_return_a_list(tmp_path):
    source = (
        "from emulators.operations import invoke, respond\n"
        "invoke(self, 'read')\n"
        "respond(self, [self.index])\n"
        "self.medium.send(Note(self.index, 1 - self.index))\n"
    )
    answer = ask_about(tmp_path, source, checks=("linearizable=register",))
    assert "reads (0,), which was never written" in answer.counterexample.violation.reason
