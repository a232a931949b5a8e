"""Lecture 1: the conversation of the template, and how many messages are enough."""

from itertools import combinations, permutations

import pytest

from benchmarks.runaways import load_runaways
from tests.exercise_runs import run
from tests.framework.command_line import command
from tests.framework.teaching.grading.suites import judging
from tests.solutions.exercise1 import telephone_calls

pytestmark = pytest.mark.slow
KINDS = ("sync", "async")
SIZES = (2, 3, 50)


def sent(result):
    return [event.message for event in result.trace if event.kind == "send"]


def solved(algorithm, kind, devices, seed=1):
    return run(1, algorithm, kind, devices=devices, seed=seed, solution=True)


def fewest(pairs, two_ways):
    """The fewest messages (or calls, where both sides speak) by trying all, for few devices."""
    number = 1 + max(max(pair) for pair in pairs)
    everything = (1 << number) - 1
    states = {tuple(1 << device for device in range(number))}
    steps = 0
    while (everything,) * number not in states:
        states = {after(state, pair, two_ways) for state in states for pair in pairs}
        steps += 1
    return steps


def after(state, pair, two_ways):
    speaker, listener = pair
    known = list(state)
    known[listener] |= state[speaker]
    if two_ways:
        known[speaker] |= state[listener]
    return tuple(known)


# -- the template


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("size", SIZES)
def test_the_template_has_one_conversation_and_says_what_is_missing(kind, size):
    result = run(1, "Gossip", kind, devices=size, seed=size)
    assert (result.ended, result.failures) == ("done", [])
    assert result.todos == ["Gossip.run: continue until every device knows every secret"]
    for device in result.devices:
        assert device._secrets == {device.index, (device.index - 1) % size}


def test_the_results_say_who_knows_how_much():
    output = run(1, "Gossip", "sync", devices=3, seed=1).output
    assert "Device 1: knows 2 of 3 secrets: 0, 1" in output


# -- the reference solutions


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("algorithm", ["ImprovedGossip", "ImprovedRingGossip"])
def test_the_improved_solutions_need_2n_minus_2_messages(algorithm, kind):
    for size in (2, 3, 10, 50):
        result = solved(algorithm, kind, size, seed=size)
        assert len(sent(result)) == 2 * size - 2
        assert all(d._secrets == set(range(size)) for d in result.devices), size


@pytest.mark.parametrize("kind", KINDS)
def test_telephones_need_2n_minus_4_calls_of_two_messages_from_four_devices_on(kind):
    for size in (4, 5, 10, 50):
        result = solved("TelephoneGossip", kind, size, seed=size)
        assert len(telephone_calls(size)) == 2 * size - 4
        assert len(sent(result)) == 2 * (2 * size - 4)
        assert all(d._secrets == set(range(size)) for d in result.devices), size


def test_telephones_need_2n_minus_3_calls_for_two_and_three_devices():
    assert [len(telephone_calls(size)) for size in (2, 3)] == [1, 3]


# -- what the lecture says about the smallest numbers


@pytest.mark.parametrize("size", [2, 3, 4])
def test_no_plan_needs_fewer_than_2n_minus_2_messages(size):
    pairs = list(permutations(range(size), 2))
    assert fewest(pairs, two_ways=False) == 2 * size - 2


@pytest.mark.parametrize("size", [2, 3, 4])
def test_no_plan_needs_fewer_calls_than_the_telephones(size):
    pairs = list(combinations(range(size), 2))
    assert fewest(pairs, two_ways=True) == len(telephone_calls(size))


# -- the suite

KNOCKING = """
from emulators.MessageStub import MessageStub
from exercises.exercise1 import Gossip as Template

class Knock(MessageStub):
    def __init__(self, sender, destination):
        super().__init__(sender, destination)
        self.loudness = sender

class Gossip(Template):
    def run(self):
        for other in self.medium.neighbors:
            self.medium.send(Knock(self.index, other))
        for _ in self.medium.neighbors:
            self.medium.wait_for_message()
"""


def test_a_number_in_a_message_of_the_students_design_is_not_called_a_secret(tmp_path):
    (tmp_path / "exercise1.py").write_text(KNOCKING, encoding="utf-8")
    graded = judging(1, tmp_path, seeds=1, evidence=False)
    verdict = graded.grade(graded.cases["everybody_knows_everything"])
    assert verdict.happened == "device 0 has only 1 of 3 secrets in _secrets"


@pytest.mark.very_slow
@pytest.mark.parametrize(
    ("name", "points"),
    [("endless_ping_pong", [2, 1, 0, 1]), ("sends_without_waiting", [0, 0, 0, 0])],
)
def test_a_flood_loses_only_the_points_for_what_it_gets_wrong(tmp_path, name, points):
    load_runaways()[name].write(tmp_path)
    graded = judging(1, tmp_path, evidence=False)
    cases = [case for case in graded.cases.values() if case.algorithm == "Gossip"]
    assert [graded.grade(case).points for case in cases] == points


FORGETS_LATE = """
        for count in range(10**9):
            self.tell(self.listen())
            if count >= 300 and self.number_of_devices > 3:
                self._secrets = {self.index}

    def tell("""


@pytest.mark.very_slow
def test_a_flood_that_forgets_its_secrets_late_in_larger_networks_is_caught(tmp_path):
    load_runaways()["endless_ping_pong"]._replace(new=FORGETS_LATE[1:]).write(tmp_path)
    graded = judging(1, tmp_path, evidence=False)
    assert "did not keep it" in graded.grade(graded.cases["fifty_devices"]).happened


INVENTS_LATE = """
        for count in range(10**9):
            self.tell(self.listen())
            if count >= 300:
                self._secrets.add(99)

    def tell("""


def test_a_flood_that_invents_a_secret_late_is_caught(tmp_path):
    load_runaways()["endless_ping_pong"]._replace(new=INVENTS_LATE[1:]).write(tmp_path)
    graded = judging(1, tmp_path, evidence=False)
    assert "passes on 99" in graded.grade(graded.cases["no_secret_comes_from_nowhere"]).happened


@pytest.mark.very_slow
def test_a_report_that_follows_only_a_part_of_a_flood_does_not_claim_to_count_it(tmp_path):
    load_runaways()["sends_without_waiting"].write(tmp_path)
    options = ("--lecture", 1, "--algorithm", "Gossip", "--type", "async", "--devices", 2)
    assert "to device 1 (at least " in command(*options, "--exercises", tmp_path).out
