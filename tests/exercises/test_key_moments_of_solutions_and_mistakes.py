"""Key moments that no scene shows: those of other algorithms, and what is said of mistakes.

The key moments of the scenes are checked by tests/framework/ui/window/test_scenes.py.
"""

import re

import pytest

from emulators.engine.scenarios.network import Network
from emulators.engine.stand_ins.output_capture import suppress_output
from emulators.execution.runs.run import EXERCISES, RunConfig, prepared
from emulators.teaching.grading.mutants import load_mutants
from emulators.views.visualization.description import Step
from emulators.views.visualization.narration.narrator import Narrator
from emulators.views.visualization.sentences import to_plain_text
from tests.exercise_runs import SOLUTIONS
from tests.framework.views.visualization.sentence_facts import list_numbers

pytestmark = pytest.mark.slow


def key_moments(lecture, algorithm, devices, exercises=SOLUTIONS, seed=2, **options):
    """Return the sentences of the key moments in the first part of an asynchronous run."""
    options |= {"max_messages": 200, "max_time": 15.0}
    config = RunConfig(lecture, algorithm, "async", devices, seed, exercises, **options)
    narrator = Narrator()
    narrator.is_wanted = lambda number: False  # as in a jump, which is much quicker
    with suppress_output(), prepared(config, observers=[narrator], quiet=True) as run:
        narrator.watch(run.emulator, config.declared_lecture.picture)
        run.go()
        narrator.describe_pending_steps()
    steps = (
        narrator.key_moments.add_to(Step(number, 0)) for number in range(narrator.step_count + 1)
    )
    return [to_plain_text(step.sentence) for step in steps if step.sentence]


def mistake(lecture, name, folder):
    return next(mutant for mutant in load_mutants(lecture) if mutant.name == name).write(folder)


REASONS = [
    (2, "RipCommunication", 6, 18),
    (2, "LinkFailureRip", 6, 15),
    (3, "WallClocks", 3, 0),
    (3, "LamportClocks", 3, 0),
    (3, "Cristian", 3, 0),
    (3, "Ntp", 3, 0),
    (5, "BasicMulticast", 3, 19),
    (5, "FifoTOSEQMulticast", 3, 3),
    (5, "ISISMulticast", 3, 2),
    (7, "Bully", 4, 0),
    (7, "BullyWithLateFailure", 4, 1),
    (14, "MonitorDevice", 3, 0),
    (14, "SafeMonitorDevice", 3, 0),
    (14, "SafeBoundedBuffer", 3, 0),
    (14, "ReadersWriters", 3, 0),
]
"""Each run, and the index of the key moment that gives the reason."""


@pytest.mark.parametrize(
    ("lecture", "algorithm", "devices", "index"),
    REASONS,
    ids=[algorithm for _, algorithm, *_ in REASONS],
)
def test_a_key_moment_gives_its_reason(lecture, algorithm, devices, index, snapshot):
    assert key_moments(lecture, algorithm, devices)[index] == snapshot


@pytest.mark.parametrize(
    ("lecture", "name", "algorithm", "devices", "index"),
    [
        pytest.param(7, "announces_again_and_again", "Bully", 4, 1, id="two leaders"),
        pytest.param(8, "answers_at_once", "GfsNetwork", 7, 0, id="early confirmation"),
        pytest.param(9, "first_answer_is_enough", "MapReduceNetwork", 6, 0, id="early reduction"),
    ],
)
def test_a_mistake_is_described_as_it_happens(
    lecture, name, algorithm, devices, index, tmp_path, snapshot
):
    settings = {}
    if lecture == 9:
        settings = {"BOOKS_FOLDER": "tests/lectures/books", "RESULTS_FOLDER": str(tmp_path / "out")}
    exercises = mistake(lecture, name, tmp_path)
    sentences = key_moments(lecture, algorithm, devices, exercises, settings=settings)
    assert sentences[index] == snapshot


def test_a_content_that_only_a_relay_brings_is_a_key_moment(snapshot):
    network = Network.parse({"link": [{"from": 0, "to": 2, "loss": 1.0}]})
    sentences = key_moments(5, "ReliableMulticast", 3, network=network)
    relayed = next(sentence for sentence in sentences if "0#2" in sentence)
    assert set(list_numbers(relayed.replace("0#2", ""))) == {1, 2}
    assert relayed == snapshot


@pytest.mark.parametrize("algorithm", ["Retrying", "ExactlyOnce"])
def test_a_duplicate_from_the_network_is_recognized(algorithm, snapshot):
    network = Network.parse({"duplicate": 0.5})
    sentences = key_moments(17, algorithm, 3, network=network)
    # The duplicates of the first request are mixed with the key moments of the fault itself.
    duplicates = [sentence for sentence in sentences if "#3" in sentence or "#4" in sentence]
    assert len(duplicates) == 2
    assert duplicates == snapshot


def test_a_reply_says_how_often_its_call_was_executed(snapshot):
    network = Network.parse({"duplicate": 0.5})

    def list_replies(algorithm):
        # Each result begins with b1. A sentence with the number of a request is about a duplicate.
        sentences = key_moments(17, algorithm, 3, network=network)
        return [sentence for sentence in sentences if "b1" in sentence and "#" not in sentence]

    replies = list_replies("ExactlyOnce")
    without_results_and_devices = {re.sub(r"'\w+'|\d", "", reply) for reply in replies}
    assert len(without_results_and_devices) == 1
    assert [list_replies("Retrying")[0], replies[0]] == snapshot


@pytest.mark.parametrize(
    ("lecture", "algorithm", "devices"),
    [(1, "Gossip", 3), (7, "Bully", 3), (8, "GfsNetwork", 6), (12, "AodvNode", 4)],
)
def test_an_unfinished_template_has_no_key_moments(lecture, algorithm, devices):
    assert key_moments(lecture, algorithm, devices, EXERCISES) == []


PINGS = """
from exercises.demo import PingMessage, PingPong

class Ring(PingPong):
    def run(self):
        if self.index > 0:
            self.medium.wait_for_message()
        self.medium.send(PingMessage(self.index, (self.index + 1) % 3, True))
        self.medium.wait_for_message(timeout=5)

class AllAtOnce(PingPong):
    def run(self):
        self.medium.send(PingMessage(self.index, (self.index + 1) % 3, True))
        self.medium.wait_for_message()
"""


@pytest.mark.parametrize(("algorithm", "count"), [("Ring", 1), ("AllAtOnce", 0)])
def test_only_a_ping_that_is_passed_on_comes_back(algorithm, count, tmp_path, snapshot):
    (tmp_path / "demo.py").write_text(PINGS, encoding="utf-8")
    sentences = key_moments(0, algorithm, 3, tmp_path)
    assert len(sentences) == count
    assert sentences == snapshot
