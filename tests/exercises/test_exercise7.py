"""Lecture 7: who starts an election, and what messages say."""

import pytest

import exercises.exercise7 as template
from emulators.AsyncEmulator import AsyncEmulator
from emulators.engine.events.model import Trace
from emulators.SyncEmulator import SyncEmulator
from tests.exercise_runs import SOLUTIONS, run
from tests.framework.teaching.grading.suites import judging, told
from tests.solutions import exercise7 as solutions

pytestmark = pytest.mark.slow


def leaders(result):
    return [device._leader for device in result.devices]


def elect(network, devices, seed=1, observers=()):
    """Run the reference with the template's constants as they are now."""
    emulator = network(devices, solutions.Bully, seed=seed, quiet=True, observers=observers)
    emulator.run()
    assert emulator.failures == []
    return emulator


@pytest.mark.parametrize("network", [SyncEmulator, AsyncEmulator])
@pytest.mark.parametrize("starter", [-1, 2, 4])
def test_anybody_may_start_the_election(monkeypatch, network, starter):
    monkeypatch.setattr(template, "STARTER", starter)
    emulator = elect(network, devices=5)
    assert emulator.all_terminated
    assert leaders(emulator) == [4] * 5


def test_an_election_starts_although_the_device_that_should_start_it_has_failed(monkeypatch):
    monkeypatch.setattr(template, "FAILED", 0)
    assert leaders(elect(AsyncEmulator, devices=4)) == [None, 3, 3, 3]


def test_the_largest_starter_needs_only_to_announce_itself(monkeypatch):
    monkeypatch.setattr(template, "STARTER", 5)
    trace = Trace()
    elect(SyncEmulator, devices=6, observers=[trace])
    votes = [event.message for event in trace.of("send")]
    assert len(votes) == 5
    assert all(vote.decided() and vote.vote() == 5 for vote in votes)


def test_messages_can_be_read():
    vote = run(7, "Bully", "sync", devices=2, seed=1, max_rounds=1).module.Vote
    assert str(vote(0, 3, 0, False)) == "Vote 0 -> 3: election"
    assert str(vote(3, 0, 3, False)) == "Vote 3 -> 0: answer"
    assert str(vote(3, 0, 3, True)) == "Vote 3 -> 0: coordinator is 3"


HEARTBEATS = """
    def run(self):
        super().run()
        while self._leader == self.index:
            self.announce()
            for _ in range(50):
                self.medium.wait_for_next_round()

    def start_election(self) -> None:"""
KEEPS_LISTENING = """
    def run(self):
        super().run()
        while True:
            self.handle_vote(self.medium.wait_for_message())

    def start_election(self) -> None:"""
LATE_ELECTION = """
        if self._is_asked and not self._election and self._silence > 12:
            self.start_election()
        elif self._election and not self._shut_up"""
VARIANTS = {
    "the leader sends heartbeats": {"\n    def start_election(self) -> None:": HEARTBEATS},
    "the devices keep listening": {"\n    def start_election(self) -> None:": KEEPS_LISTENING},
    "a device that is asked waits before it starts its own election": {
        "    def start_election(": "    _is_asked = False\n\n    def start_election(",
        "if not self._election:\n                self.start_election()": "self._is_asked = True",
        "\n        if self._election and not self._shut_up": LATE_ELECTION,
    },
}


@pytest.mark.parametrize("variant", VARIANTS)
def test_a_safe_variant_breaks_only_rules_and_keeps_three_quarters(variant, tmp_path):
    source = (SOLUTIONS / "exercise7.py").read_text(encoding="utf-8")
    for old, new in VARIANTS[variant].items():
        source = source.replace(old, new)
    (tmp_path / "exercise7.py").write_text(source, encoding="utf-8")
    verdicts = list(judging(7, tmp_path, evidence=False).grade_all())
    assert all(verdict.has_full_points or verdict.only_rule for verdict in verdicts), told(verdicts)
    assert 3.75 <= sum(verdict.points for verdict in verdicts) < 5
