"""A story changes latency and loss in the middle of a run, and the run still replays."""

import json
import shutil

import pytest

from emulators.engine.scenarios.attack import Attack
from emulators.engine.scenarios.network import Network
from emulators.support.base.time_units import ROUND, seconds
from emulators.teaching.grading.execution.run_execution import graded_run
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.submission import Submission
from tests.framework.command_line import ROOT, command
from tests.framework.teaching.grading.test_short_runs import events
from tests.framework.teaching.grading.test_stories import PROGRAM, verdict

BOTH_TYPES = pytest.mark.parametrize("kind", ["sync", "async"])
COUNTING = """
    def count(self, destination, first, end):
        for number in range(first, end):
            self.medium.send(Word(self.index, destination, number))
"""


@pytest.fixture
def file(tmp_path):
    (tmp_path / "theirs").mkdir()
    (tmp_path / "theirs" / "exercise1.py").write_text(PROGRAM + COUNTING)
    return tmp_path / "theirs" / "exercise1.py"


def play(file, story, kind="async", scenario=None, **options):
    """Return the run of a story, after checking that its attack alone repeats it."""
    submission = Submission(1, file.parent, algorithm="Chat")
    network = scenario and Network.parse(scenario)
    runs = submission.runs(
        story=story, devices=(3,), seeds=1, types=(kind,), network=network, **options
    )
    (config,) = runs.configs
    run = graded_run(config, adversary=runs.adversary(config))
    attack = run.config.attack
    assert Attack.parse(json.loads(json.dumps(attack.to_json()))) == attack
    repeated = graded_run(run.config)
    assert [event[:3] for event in repeated.trace] == [event[:3] for event in run.trace]
    return run


def count(story, first, end, destination=1):
    """Let device 0 send some numbers, and wait until they have arrived."""
    story.cue(0, "count", destination, first, end)
    story.wait(5)


def latencies(run):
    """Return how long each number took, to the nearest round."""
    return {
        event.message.text: seconds(round((event.time - event.envelope.sent) / ROUND) * ROUND)
        for event in run.trace.of("receive")
    }


def to_device_2(message):
    return message.destination == 2


@BOTH_TYPES
@pytest.mark.parametrize("destination", [0, 1])
@pytest.mark.parametrize("scenario", [None, {"latency": "1s"}])
def test_a_latency_replaces_that_of_the_run_until_it_ends(file, kind, scenario, destination):
    def story(story):
        for number, latency in enumerate([3, 0.3]):
            rule = story.set_latency(latency)
            count(story, number, number + 1, destination)
            rule.end()
        count(story, 2, 3, destination)

    usual = 1 if scenario else pytest.approx(0, abs=0.1)
    assert latencies(play(file, story, kind, scenario)) == {0: 3, 1: 0.3, 2: usual}


@BOTH_TYPES
def test_latencies_are_drawn_from_the_range_by_the_seed(file, kind):
    def story(story):
        story.set_latency(1, 1.4)
        count(story, 0, 60)

    drawn = latencies(play(file, story, kind))
    assert set(drawn.values()) == {1, 1.1, 1.2, 1.3, 1.4}
    assert list(drawn) != sorted(drawn)
    assert drawn == latencies(play(file, story, kind))


@BOTH_TYPES
@pytest.mark.parametrize("destination", [0, 1])
@pytest.mark.parametrize(
    "options",
    [{"fifo": True}, {"scenario": {"fifo": True}}, {"scenario": {"link": [{"fifo": True}]}}],
)
def test_a_fifo_channel_keeps_its_order_also_after_the_rule(file, kind, options, destination):
    def story(story):
        rule = story.set_latency(0, 2)
        story.cue(0, "count", destination, 0, 10)
        rule.end()
        count(story, 10, 20, destination)

    assert play(file, story, kind, **options).devices[destination].heard == list(range(20))


def test_the_newest_rule_that_matches_counts(file):
    def story(story):
        story.set_latency(2)
        story.set_loss(1)
        story.set_loss(0)
        fast = story.set_latency(1, which=to_device_2, what="words for device 2")
        count(story, 0, 1, destination=1)
        count(story, 1, 2, destination=2)
        fast.end()
        count(story, 2, 3, destination=2)

    assert latencies(play(file, story)) == {0: 2, 1: 1, 2: 2}


@BOTH_TYPES
def test_a_loss_replaces_that_of_the_scenario_until_it_ends(file, kind):
    def story(story):
        rule = story.set_loss(0.25)
        count(story, 0, 200)
        rule.end()
        count(story, 200, 210)

    heard = play(file, story, kind, {"loss": 1}).devices[1].heard
    assert 130 < len(heard) < 170
    assert max(heard) < 200


def test_a_duplicate_travels_like_its_original(file):
    def story(story):
        story.set_loss(0)
        story.set_latency(2)
        count(story, 0, 1)

    run = play(file, story, scenario={"loss": 1, "duplicate": 1})
    durations = [seconds(event.time - event.envelope.sent) for event in run.trace.of("receive")]
    assert durations == [2, 2]


def test_a_message_to_oneself_is_treated_as_in_a_scenario(file):
    def story(story):
        story.set_loss(1)
        story.set_latency(2)
        count(story, 0, 1, destination=0)

    assert latencies(play(file, story, scenario={"delay_self": False})) == {0: 0}


def test_healing_ends_a_partition_but_not_the_conditions(file):
    def story(story):
        story.set_latency(2)
        story.set_loss(0)
        story.cut([1])
        count(story, 0, 1)
        story.heal()
        count(story, 1, 2)

    assert latencies(play(file, story, scenario={"loss": 1})) == {1: 2}


def test_the_end_of_a_latency_releases_no_held_message(file):
    def story(story):
        story.hold(to_device_2, "words for device 2")
        rule = story.set_latency(1)
        story.cue(0, "count", 2, 0, 1)
        rule.end()
        story.wait(5)

    assert latencies(play(file, story)) == {}


def test_a_slow_message_is_not_blamed_for_being_ignored(file):
    def story(story):
        story.set_latency(9)
        count(story, 0, 1, destination=2)
        story.expect(story.about_last(to_device_2) == [], "the word is in transit")

    assert not play(file, story).violations


@pytest.mark.parametrize(
    ("kind", "latency"), [("async", "0.15 to 2 s"), ("sync", "2 to 20 rounds")]
)
def test_the_report_tells_the_conditions(file, kind, latency):
    def story(story):
        story.set_latency(0.15, 2).end()
        story.set_loss(0.1, to_device_2, "the words for device 2").end()
        story.set_loss(0)

    assert [step.text for step in play(file, story, kind).story] == [
        f"from now on, messages take {latency}",
        f"messages no longer take {latency}",
        "from now on, the words for device 2 are lost with a probability of 10%",
        "the words for device 2 are no longer lost with a probability of 10%",
        "from now on, messages are not lost at random",
    ]


@pytest.mark.parametrize(
    ("story", "problem"),
    [
        (lambda story: story.set_latency(-1), "set_latency takes seconds from 0 to"),
        (lambda story: story.set_latency(float("inf")), "not inf"),
        (lambda story: story.set_latency("1:3"), "not '1:3'"),
        (lambda story: story.set_latency(2, 1), "2 is above 1"),
        (lambda story: story.set_loss(10), "a probability from 0 to 1, not 10"),
        (lambda story: story.set_loss(True), "not True"),
        (lambda story: story.set_loss(0.1, to_device_2), "pass both"),
        (lambda story: story.set_loss(0.1, what="the votes"), "pass both"),
    ],
)
def test_a_bad_argument_is_a_suite_error(file, story, problem):
    result = verdict(file, story)
    assert result.outcome is Outcome.SUITE_ERROR
    assert problem in result.happened


SUITE = '''

def bad_weather(story):
    story.set_latency(1, 2)
    story.set_loss(1, lambda message: message.source == 2, "the messages of device 2")
    story.until(lambda devices: devices[0].largest is None, 3, "the impossible happens")


@case("Largest", task="1")
def test_bad_weather(submission):
    """It fails."""
    submission.runs(story=bad_weather, devices=(3,), seeds=1, types=("async",)).satisfy("none")
'''


@pytest.mark.slow
def test_a_run_that_fails_in_grade_replays_with_its_conditions(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    course = shutil.copytree(ROOT / "tests/framework/data/own_course", tmp_path / "course")
    with (course / "tests" / "lectures" / "test_lecture42.py").open("a") as suite:
        suite.write(SUITE)
    options = ("--course", course, "--exercises", course / "tests" / "solutions")
    report = command("grade", "--lecture", 42, "--seeds", 1, *options).out
    assert "The case so far: from now on, messages take 1 to 2 s; from now on, the" in report
    assert "from device 2 to device 0 is lost" in report
    replay = command("--replay", tmp_path / "grading" / "42-bad-weather.jsonl", *options)
    assert "2 of 3 messages received, 1 lost" in replay.out
    assert "Stopped where the recording ends, but after 3 s" in replay.out


@pytest.mark.slow
@BOTH_TYPES
def test_a_failure_that_needs_the_latency_is_shrunk(file, kind):
    receive = "self.heard.append(self.medium.wait_for_message().text)"
    check = "assert self.heard[-1] != 0 or 99 not in self.heard"
    file.write_text(file.read_text().replace(receive, f"{receive}; {check}"))

    def story(story):
        story.set_loss(0.2, to_device_2, "words for device 2")
        story.set_latency(3, which=lambda word: word.text == 0, what="zeros")
        story.cue(0, "count", 1, 0, 1)
        story.cue(0, "count", 2, 1, 80)
        story.wait(1)
        count(story, 99, 100)

    result = verdict(file, story, types=(kind,))
    assert "AssertionError" in result.happened
    assert events(result)["receive"] == 2
