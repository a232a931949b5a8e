"""A lecture declares the corner cases of its workload, and each run draws its own mix of them."""

import json

import pytest

from tests.framework.command_line import command

GIVEN = """
import random
import time
from emulators.api.lectures import mix
from emulators.api.students import Device, MessageStub

class Deposit(MessageStub):
    def __init__(self, source, destination, amount):
        super().__init__(source, destination)
        self.amount = amount

class BaseClient(Device):
    time_unit = "seconds"

    def work(self, deposits):
        for number in range(deposits):
            time.sleep(mix.pause(random.uniform(0.1, 0.3)))
            amount = mix.value(100 * self.index + number + 2)
            self.medium.send(Deposit(self.index, mix.node(self.index % 2, (0, 1)), amount))
            print(f"at {self.medium.now:.3f}: {amount}")
"""
TEMPLATE = """
from emulators.api.students import Device, System
from lectures.lecture42_till.given import BaseClient

DEPOSITS = 2

class Client(BaseClient):
    def run(self):
        self.work(DEPOSITS)

class Server(Device):
    serves = True

    def run(self):
        seen = []
        while True:
            message = self.medium.wait_for_message()
            assert not (MISTAKE)
            seen.append(message.amount)

class Till(System):
    roles = {Server: 2, Client: ...}
"""
DECLARATION = """
from emulators.api.lectures import Assumptions, Corner, Lecture

CORNERS = {
    "long_backlog": Corner(constants={"DEPOSITS": 12, "NOT_THERE": 1}),
    "equal_values": Corner(),
    "empty_values": Corner(),
    "equal_times": Corner(),
    "one_node": Corner(),
    "two_digit_indices": Corner(devices=11, share=0.1),
}
LECTURE = Lecture(
    "Till", promises=("termination",), assumes=Assumptions(devices=(4, 4), corners=CORNERS)
)
"""
SUITE = '''
from emulators.api.suites import case

@case("Till")
def test_it(submission):
    """No server fails."""
    submission.runs(devices=(4,), seeds=10).satisfy("termination")
'''
MISTAKES = {
    "long backlog": "len(seen) > 10 and self.number_of_devices == 4",
    "equal values": "message.amount == 1",
    "empty values": "not message.amount",
    "one node": "message.source % 2 != self.index",
    "11 devices": "str(message.source) < '2'",
}
PHRASES = {"long backlog": "many requests in a row", "one node": "all requests to one node"}


@pytest.fixture
def till(tmp_path):
    def options(mistake="False", declaration=DECLARATION):
        files = {
            "exercises/exercise42.py": TEMPLATE.replace("MISTAKE", mistake),
            "lectures/lecture42_till/given.py": GIVEN,
            "lectures/lecture42_till/__init__.py": declaration,
            "tests/lectures/test_lecture42.py": SUITE,
        }
        for name, text in files.items():
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_text(text)
        return "--course", tmp_path, "--lecture", 42, "--algorithm", "Till"

    return options


RUN = ("--type", "async", "--devices", 4, "--seed", 1, "--quiet")
SEARCH = ("--runs", 40, "--jobs", 1)


@pytest.mark.slow
@pytest.mark.parametrize("corner", MISTAKES)
def test_stress_finds_a_mistake_that_needs_a_corner_and_names_the_corner(till, corner):
    found = command("stress", *till(MISTAKES[corner]), *SEARCH)
    assert found.status == 1
    assert PHRASES.get(corner, corner) in found.out


@pytest.mark.slow
def test_without_a_mix_no_run_has_a_corner(till):
    options = till(" or ".join(MISTAKES.values()))
    assert command(*options, *RUN).status == 0
    assert command("stress", *options, *SEARCH, "--mix", "none").status == 0


@pytest.mark.slow
def test_stress_says_how_many_runs_had_each_corner(till):
    corners = json.loads(command("stress", *till(), *SEARCH, "--json").out)["corners"]
    assert len(corners) == 6
    assert all(0 < runs < 25 for runs in corners.values())


@pytest.mark.slow
def test_a_corner_overrules_nothing_that_was_chosen(till):
    options = till(f"{MISTAKES['long backlog']} or {MISTAKES['11 devices']}")
    assert command("stress", *options, *SEARCH, "--devices", 4, "--set", "DEPOSITS=2").status == 0


def test_with_equal_times_clients_act_at_the_same_instant(till):
    said = command(*till(), *RUN, "--mix", "equal_times").out
    assert said.count("at 0.500") == said.count("at 1.000") == 2


def test_a_recording_keeps_its_mix(till, tmp_path):
    options = till(MISTAKES["empty values"])
    file = tmp_path / "run.jsonl"
    assert command(*options, *RUN, "--mix", "long_backlog,empty_values", "--record", file).status
    assert "AssertionError" in str(command(*options[:2], "--replay", file))


def test_the_runs_of_a_case_draw_their_mixes(till):
    graded = command("grade", *till(MISTAKES["empty values"])[:4], "--full", "--jobs", 1)
    assert graded.status == 1
    assert "empty values" in graded.out


def test_an_unknown_corner_is_refused(till):
    refused = command(*till(), *RUN, "--mix", "equal_value")
    assert refused.status == 2
    assert "did you mean equal_values?" in refused.err


def test_a_corner_of_the_wrong_kind_is_a_mistake_in_the_declaration(till):
    refused = command(*till(declaration=DECLARATION.replace("share=0.1", "share=7")), *RUN)
    assert refused.status == 2
    assert "corners" in refused.err
