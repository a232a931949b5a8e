"""Symmetric devices: fewer states, the same answers, and no claim is taken on trust."""

import pytest

from emulators.search.explore.answer import HOLDS, UNKNOWN
from tests.framework.search.explore.programs import paxos
from tests.framework.search.explore.search_helpers import ask, ask_about

CROWD = """
if self.index == 0:
    self.medium.broadcast(Note(0, 0, "well?"))
for _ in range(2):
    note = RECEIVES
    if self.index and note is not None:
        ANSWERS
"""
"""Device 0 asks all others, who answer it or each other; what they send has no index in it."""
ONE = 'self.medium.send(Note(self.index, note.source, "here"))'
ALL = 'note.text == "well?" and self.medium.broadcast(Note(self.index, 0, "here"))'


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("receives", ["self.medium.wait_for_message()", "self.medium.receive()"])
@pytest.mark.parametrize("answers", [ONE, ALL], ids=["one", "all"])
@pytest.mark.parametrize("fifo", [True, False])
def test_one_state_stands_for_all_that_are_the_same(receives, answers, fifo, tmp_path):
    source = CROWD.replace("RECEIVES", receives).replace("ANSWERS", answers)
    every, fewer = (
        ask_about(tmp_path, source, 4, symmetric=symmetric, fifo=fifo, strategy="bfs", checks=())
        for symmetric in ((), (1, 2, 3))
    )
    assert every.verdict == fewer.verdict
    assert fewer.states < 0.6 * every.states


@pytest.mark.very_slow
def test_acceptors_of_paxos_may_change_places(tmp_path):
    asked = {"checks": ("agreement",), "strategy": "bfs"}
    plain, fewer = (
        ask("OneShot", 5, 6, paxos(tmp_path), symmetric=symmetric, **asked)
        for symmetric in ((), (2, 3, 4))
    )
    assert plain.verdict == fewer.verdict == HOLDS
    assert 5 * fewer.states < plain.states


def test_who_is_not_symmetric_is_named(tmp_path):
    source = "if self.index == 2:\n    self.medium.send(Note(2, 0))\n"
    answer = ask_about(tmp_path, source, 3, symmetric=(1, 2), strategy="bfs")
    assert answer.verdict == UNKNOWN
    reason = "devices 1 and 2 are not symmetric: with the two exchanged, device 2 does not do what "
    assert answer.because == [f"{reason}device 1 does"]


def test_a_deadlock_that_only_exchanged_devices_have_is_not_reported(tmp_path):
    almost_two_laps = """
note = Note(self.index, (self.index + 1) % 3)
if self.index != 0:
    self.medium.wait_for_message()
self.medium.send(note)
if self.index != 2:
    self.medium.wait_for_message()
if self.index == 0:
    self.medium.send(Note(0, 1, "again"))
"""
    answer = ask_about(tmp_path, almost_two_laps, 3, symmetric=(1, 2), strategy="bfs")
    assert answer.verdict == UNKNOWN
    assert answer.because[0].startswith("devices 1 and 2 are not symmetric")


def test_a_violation_among_symmetric_devices_is_a_run_like_any_other(tmp_path):
    third = """
if self.index:
    self.medium.send(Note(self.index, 0))
    return
for _ in range(2):
    self.medium.wait_for_message()
assert self.medium.receive() is None
"""
    answer = ask_about(tmp_path, third, 4, symmetric=(1, 2, 3), strategy="bfs")
    assert answer.counterexample.violation.reason == "device 0 fails: AssertionError"
