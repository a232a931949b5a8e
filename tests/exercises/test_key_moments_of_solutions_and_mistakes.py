"""Key moments that no scene shows: those of other algorithms, and what is said of mistakes.

The key moments of the scenes are checked by tests/framework/ui/window/test_scenes.py.
"""

import pytest

from emulators.engine.scenarios.network import Network
from emulators.engine.stand_ins.output_capture import suppress_output
from emulators.execution.runs.run import EXERCISES, RunConfig, prepared
from emulators.teaching.grading.mutants import load_mutants
from emulators.views.visualization.description import Step
from emulators.views.visualization.narration.narrator import Narrator
from emulators.views.visualization.sentences import to_plain_text
from tests.exercise_runs import SOLUTIONS

pytestmark = pytest.mark.content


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


@pytest.mark.parametrize(
    ("lecture", "algorithm", "devices", "part"),
    [
        (2, "RipCommunication", 6, "The packet from device 5 reaches device 2 in 3 hops"),
        (2, "LinkFailureRip", 6, "distance to device 5 rises from 2 to 6"),
        (3, "WallClocks", 3, "although the send was stamped"),
        (3, "LamportClocks", 3, "clock jumps from 2 to 4: the message has stamp 3"),
        (3, "Cristian", 3, "by -2.015 s: the error is at most half the round trip of 0.160 s"),
        (3, "Ntp", 3, "after 4 round trips to the server"),
        (5, "BasicMulticast", 3, "Device 1 delivers 0#9 before 0#8, although that was sent first"),
        (5, "FifoTOSEQMulticast", 3, "before 0#1, which came first: the sequencer decides"),
        (5, "ISISMulticast", 3, "before 0#1, which came first: the votes decide"),
        (7, "Bully", 4, "Device 3 becomes the leader: no device is larger"),
        (7, "BullyWithLateFailure", 4, "Device 2 starts again: device 3 answered, but no leader"),
        (14, "MonitorDevice", 3, "brings the count 1 from device 0, and device 1 makes it 2"),
        (14, "SafeMonitorDevice", 3, "the count 1 from device 0, and device 2 makes it 2"),
        (14, "SafeBoundedBuffer", 3, "takes item 1: the buffer has come with the token"),
        (14, "ReadersWriters", 3, "must wait: its condition is false"),
    ],
)
def test_a_key_moment_gives_its_reason(lecture, algorithm, devices, part):
    assert any(part in sentence for sentence in key_moments(lecture, algorithm, devices))


@pytest.mark.parametrize(
    ("lecture", "name", "algorithm", "devices", "part"),
    [
        (7, "announces_again_and_again", "Bully", 4, "Device 2 leads as well as device 3"),
        (8, "answers_at_once", "GfsNetwork", 7, "although it is on only 1 of 3 replicas"),
        (9, "first_answer_is_enough", "MapReduceNetwork", 6, "from only 1 of 2 mappers"),
    ],
)
def test_a_mistake_is_described_as_it_happens(lecture, name, algorithm, devices, part, tmp_path):
    settings = {}
    if lecture == 9:
        settings = {"BOOKS_FOLDER": "tests/lectures/books", "RESULTS_FOLDER": str(tmp_path / "out")}
    exercises = mistake(lecture, name, tmp_path)
    sentences = key_moments(lecture, algorithm, devices, exercises, settings=settings)
    assert any(part in sentence for sentence in sentences)


def test_a_content_that_only_a_relay_brings_is_a_key_moment():
    network = Network.parse({"link": [{"from": 0, "to": 2, "loss": 1.0}]})
    sentences = key_moments(5, "ReliableMulticast", 3, network=network)
    assert "Device 2 delivers 0#2 because device 1 has relayed it" in sentences


@pytest.mark.parametrize(
    ("algorithm", "ending"),
    [("Retrying", "executes it again"), ("ExactlyOnce", "replies without executing it again")],
)
def test_a_duplicate_from_the_network_is_recognized(algorithm, ending):
    network = Network.parse({"duplicate": 0.5})
    sentences = key_moments(17, algorithm, 3, network=network)
    duplicates = [sentence for sentence in sentences if "is a duplicate" in sentence]
    assert duplicates
    assert all(sentence.endswith(ending) for sentence in duplicates)


def test_a_reply_says_how_often_its_call_was_executed():
    network = Network.parse({"duplicate": 0.5})
    twice = "has executed that call 2 times"
    assert any(twice in sentence for sentence in key_moments(17, "Retrying", 3, network=network))
    assert not any("times" in text for text in key_moments(17, "ExactlyOnce", 3, network=network))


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


@pytest.mark.parametrize(
    ("algorithm", "sentences"),
    [("Ring", ["The ping is back at device 0, after 3 hops"]), ("AllAtOnce", [])],
)
def test_only_a_ping_that_is_passed_on_comes_back(algorithm, sentences, tmp_path):
    (tmp_path / "demo.py").write_text(PINGS, encoding="utf-8")
    assert key_moments(0, algorithm, 3, tmp_path) == sentences
