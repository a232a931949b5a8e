"""A case can be written as a story, whose run is told, recorded and repeated."""

import json
from contextlib import closing

import pytest

from emulators.api.lectures import about
from emulators.api.suites import Failed, case
from emulators.engine.events.recording_reader import Recorded
from emulators.engine.scenarios.attack import Attack, Cue
from emulators.execution.course.declaration import NO_LECTURE
from emulators.execution.runs.run import RunConfig, config_of, prepared
from emulators.teaching.grading.cases.case import get_cases
from emulators.teaching.grading.execution.run_execution import graded_run
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.single_case import grade_case

PROGRAM = """
import random
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Word(MessageStub):
    def __init__(self, source, destination, text):
        super().__init__(source, destination)
        self.text = text

class Chat(Device):
    stable = ("heard",)

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.heard = []

    def run(self):
        while True:
            self.heard.append(self.medium.wait_for_message().text)

    def say(self, text):
        for other in self.medium.neighbors:
            self.medium.send(Word(self.index, other, text))
        return random.random()

    def stumble(self):
        return 1 / 0

    def _secret(self):
        self.say("secret")
"""


@pytest.fixture
def file(tmp_path):
    (tmp_path / "theirs").mkdir()
    (tmp_path / "theirs" / "exercise1.py").write_text(PROGRAM)
    return tmp_path / "theirs" / "exercise1.py"


def verdict(file, story, *judgements, types=("sync", "async"), **options):
    def test_it(submission):
        """It holds."""
        runs = submission.runs(story=story, devices=(3,), seeds=1, types=types, **options)
        runs.satisfy(*judgements)

    (made,) = get_cases(case("Chat")(test_it))
    return grade_case(made, Submission(1, file.parent, out=file.parent.parent, pages=False))


def heard(index, *texts):
    return lambda devices: any(
        device.index == index and device.heard == list(texts) for device in devices
    )


def cut_off(story):
    story.call("server", story.devices)
    story.show(lambda devices: str([device.heard for device in devices]))
    story.wait(1.23)
    story.cue(0, "say", "A")
    story.until(heard(2, "A"), within=1, expected="A is heard")
    story.cut([2])
    with story.told_as("B is said"):
        story.cue(0, "say", "B")
    story.until(heard(2, "A", "B"), within=5, expected="B is heard", otherwise="B is missing")


def test_a_failed_expectation_tells_the_story_so_far(file):
    found = verdict(file, cut_off)
    assert (found.outcome, found.expected) == (Outcome.FAILED, "Within 5 s, B is heard.")
    assert found.happened == "after 5 s of waiting, B is missing\n[[], ['A', 'B'], ['A']]"
    told = "\n".join(found.evidence.lines)
    assert "The case so far: A is heard; server 2 is cut off; B is said." in told


def subjects_of(file, story):
    """Return what the failure of a story is about."""
    submission = Submission(1, file.parent, algorithm="Chat")
    runs = submission.runs(story=story, devices=(3,), seeds=1, types=("async",))
    (config,) = runs.configs
    return graded_run(config, adversary=runs.adversary(config)).violations[0].about


@pytest.mark.parametrize(
    "story",
    [
        lambda story: story.expect(heard(2, "A"), "A is heard"),
        lambda story: story.until(heard(2, "A"), 1, "A is heard"),
        lambda story: story.throughout(heard(2, "A"), 1, "A is heard"),
    ],
)
def test_a_failure_is_about_what_its_condition_has_read(file, story):
    assert subjects_of(file, story) == (about.value(2, "heard"),)


def test_a_story_can_say_what_its_failure_is_about(file):
    def story(story):
        story.expect(True, "all is well", about=lambda devices: 1 / 0)
        story.expect(heard(2, "A"), "A is heard", about=lambda devices: about.device(len(devices)))

    assert subjects_of(file, story) == (about.device(3),)


def test_the_last_message_of_a_story_is_one_that_is_no_longer_in_transit(file):
    def story(story):
        story.cue(0, "say", "A")
        story.wait(1)
        story.cue(0, "say", "B")
        sent.extend(story.sent(lambda word: word.destination == 2))
        story.fail("no", "yes", about=story.about_last(lambda word: word.destination == 2))

    sent = []
    assert subjects_of(file, story) == (about.ignored(sent[0]),)


@pytest.mark.parametrize("kind", ["sync", "async"])
def test_the_run_of_a_story_is_repeated_without_it_and_replays(file, kind):
    def again(run):
        repeated = graded_run(run.config)
        same.append([event[:3] for event in repeated.trace] == [event[:3] for event in run.trace])

    same = []
    verdict(file, lambda story: (story.wait(3.21), story.cue(0, "say", "A"), story.wait(2)), again)
    assert same == [True, True]
    recording = verdict(file, cut_off, types=(kind,)).evidence.recording
    with closing(Recorded(recording)) as recorded:
        config = config_of(recorded.header, file.parent)
        with prepared(config, quiet=True, replay=recorded) as run:
            result = run.go()
    assert [device.heard for device in result.devices] == [[], ["A", "B"], ["A"]]
    assert not result.departure


def test_a_story_lets_a_device_time_out_early(file):
    file.write_text(
        PROGRAM.replace("wait_for_message().text", "wait_for_message(20) or self.say('?')")
    )

    def hurried(story):
        story.wait(1)
        story.time_out(0)
        story.expect(len(story.sent()) == 2, "device 0 has asked the others")
        story.fail("it ends here", "the story goes on")

    found = verdict(file, hurried, types=("async",))
    assert "device 0 times out early; device 0 has asked" in "\n".join(found.evidence.lines)


@pytest.mark.slow
def test_messages_are_lost_held_repeated_and_counted(file):
    def story(story):
        story.lose(lambda message: message.destination == 1, "words for 1")
        held = story.hold(lambda message: message.destination == 2, "words for 2")
        assert story.cue(0, "say", "A") < 1
        story.throughout(lambda devices: not any(other.heard for other in devices), 1, "it is calm")
        held.end()
        story.until(heard(2, "A"), within=1, expected="A comes late")
        story.heal()
        story.repeat(story.sent(lambda message: message.destination == 1), "old words")
        story.until(heard(1, "A"), within=1, expected="the copy comes")
        story.expect(len(story.sent()) == 2 and not story.sent(since=1), "two were sent")

    assert verdict(file, story).outcome is Outcome.PASSED


def test_a_device_crashes_between_two_sends(file):
    def story(story):
        story.crash_after(lambda message: message.text == "A", "an A")
        story.cue(0, "say", "A")
        story.cue(1, "say", "A")
        story.expect(len(story.sent()) == 3 and len(story.devices) == 2, "only the first crashes")

    assert verdict(file, story).outcome is Outcome.PASSED


def test_a_story_goes_on_while_all_devices_are_down(file):
    def story(story):
        story.crash(0, 1, 2)
        story.expect(story.devices == [] and story.cue(0, "say", "A") is None, "all are down")
        story.wait(20)
        story.restart(0, 1)
        story.cue(0, "say", "B")
        index = story.until(lambda devices: 0 if devices[1].heard else None, 1, "B is heard")
        story.expect(index == 0, "the index 0 counts as found")

    assert verdict(file, story).outcome is Outcome.PASSED


@pytest.mark.parametrize(
    "story",
    [
        lambda story: story.crash(7),
        lambda story: story.cue(0, "run"),
        lambda story: story.cue(0, "say", object()),
        lambda story: story.until(lambda devices: 1 / 0 if story.now else None, 1, "it holds"),
        lambda story: (story.lose(lambda message: 1 / 0, "all"), story.cue(0, "say", "A")),
        lambda story: story.expect(True, ""),
        lambda story: story.wait(10_000),
    ],
)
def test_a_mistake_in_a_story_is_a_suite_error(file, story):
    assert verdict(file, story).outcome is Outcome.SUITE_ERROR


def test_a_device_that_fails_ends_the_story(file):
    found = verdict(file, lambda story: (story.cue(0, "say", "A"), story.cue(1, "stumble"), 1 / 0))
    assert found.outcome is Outcome.FAILED
    assert "ZeroDivisionError" in found.happened


def test_a_flood_fails(file):
    found = verdict(
        file, lambda story: [story.cue(0, "say", "A") for _ in range(9)], max_messages=5
    )
    assert found.expected == "The devices need at most 5 messages."


def test_a_story_that_misses_its_situation_has_nothing_to_judge(file):
    def story(story):
        story.cue(0, "say", "A")
        story.nothing_to_judge("nobody has answered")

    assert "nothing to check: nobody has answered" in verdict(file, story).happened


@pytest.mark.parametrize("method", ["_secret", "run", "__init__", "heard", "medium.send", "other"])
def test_a_recording_calls_nothing_but_public_methods(file, method):
    attack = Attack(cues=(Cue(1, 0, method),), end=10, stays_open=True)
    run = graded_run(RunConfig(NO_LECTURE, "Chat", "async", 3, 1, file, attack=attack))
    assert list(run.trace) == []


def test_an_attack_without_a_story_is_written_as_ever():
    assert list(Attack().to_json()) == ["faults", "steps", "healed", "end"]
    attack = Attack(cues=(Cue(1, 0, "say", ("A", (1, None))),), alarms=(2,), stays_open=True)
    assert Attack.parse(json.loads(json.dumps(attack.to_json()))) == attack


def seeking(word, seeds):
    def story(stage):
        seeds.append(stage.random.random())
        stage.cue(0, "say", "late" if len(seeds) > 2 else "early")
        stage.reach(heard(1, word), 1, f"device 1 hears {word}")
        assert stage.sent()

    return story


@pytest.mark.slow
def test_a_situation_that_no_run_reaches_is_named_and_costs_no_points(file):
    said = verdict(file, seeking("nothing", []))
    assert said.outcome is Outcome.PASSED
    assert "not reached: device 1 hears nothing" in said.looked_at


@pytest.mark.slow
def test_a_story_is_told_on_further_seeds_until_it_reaches_its_situation(file):
    seeds = []
    said = verdict(file, seeking("late", seeds))
    assert "not reached" not in said.looked_at
    assert len(seeds) == 3
    assert seeds[2] not in seeds[:2]


# -- a case that reports a failure of its own, or a story that gives up


def says_a(story):
    story.cue(0, "say", "A")
    story.until(heard(2, "A"), within=1, expected="A is heard")


def raises_after_story(submission):
    """The steps break it."""
    submission.runs(story=says_a, devices=(3,), seeds=1).satisfy("none")
    raise Failed("it survives")


def asserts_after_story(submission):
    """The steps break it."""
    runs = submission.runs(story=says_a, devices=(3,), seeds=1)
    assert not runs.passes("none"), "it survives"


def raises_after_quiet_story(submission):
    """The steps break it."""
    if submission.quietly().runs(story=says_a, devices=(3,), seeds=1).passes("none"):
        raise Failed("it survives")


def raises_after_plain_run(submission):
    """The steps break it."""
    submission.runs(story=says_a, devices=(3,), seeds=1).satisfy("none")
    submission.runs(devices=(3,), seeds=1).first_run()
    raise Failed("it survives")


def grade_with(function, file):
    (chat_case,) = get_cases(case("Chat")(function))
    out = file.parent.parent
    submission = Submission(1, file.parent, out=out, pages=False, sound_cases=[chat_case.name])
    return grade_case(chat_case, submission)


@pytest.mark.parametrize(
    "function", [raises_after_story, asserts_after_story, raises_after_quiet_story]
)
def test_failure_after_story_shows_its_run(file, function):
    failure = grade_with(function, file)
    assert failure.happened.startswith("it survives")
    assert failure.evidence.recording.is_file()
    assert "A is heard" in "\n".join(failure.evidence.lines)


def test_failure_after_plain_run_shows_no_earlier_story(file):
    assert grade_with(raises_after_plain_run, file).evidence is None


@pytest.mark.parametrize(
    "story",
    [
        lambda story: story.fail("step 1 is impossible", "every step is possible"),
        lambda story: story.expect(False, "every step is possible", "step 1 is impossible"),
    ],
)
def test_story_keeps_its_reason_in_a_silent_run(file, story):
    assert verdict(file, story).happened == "step 1 is impossible"


def test_story_that_waits_in_vain_reports_silence(file):
    failure = verdict(file, lambda story: story.until(heard(2, "A"), 1, "A is heard"))
    assert failure.happened == "no device sends a message"
