"""A failed case records a short run, whose replay has the verdict of the case."""

import json
from collections import Counter
from contextlib import closing
from dataclasses import replace

import pytest

from emulators.api.lectures import about
from emulators.api.suites import case
from emulators.engine.events.recording_reader import Recorded
from emulators.execution.runs.recording_header import with_recorded_violation
from emulators.execution.runs.run import config_of, prepared
from emulators.execution.runs.verdict import judgements_of
from emulators.teaching.grading.cases.case import get_cases
from emulators.teaching.grading.mutants import load_mutants
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.single_case import grade_case

PROGRAM = """
import time
from emulators.Device import Device
from emulators.MessageStub import MessageStub

WORDS = 1000

class Word(MessageStub):
    def __init__(self, source, destination, number):
        super().__init__(source, destination)
        self.number = number

class Pairs(Device):
    '''Devices 0 and 1 count to each other, and so do 2 and 3, and so on.'''
    is_done = False

    def run(self):
        for number in range(WORDS):
            self.medium.send(Word(self.index, self.index ^ 1, number))
            time.sleep(0.2)
            self.medium.receive_all()
"""


def verdict(folder, *judgements, devices=2, **options):
    def test_it(submission):
        """It holds."""
        runs = submission.runs(types=("async",), devices=(devices,), seeds=1, **options)
        runs.satisfy(*judgements)

    (folder / "exercise1.py").write_text(PROGRAM)
    (made,) = get_cases(case("Pairs")(test_it))
    return grade_case(made, Submission(1, folder, out=folder, pages=False))


def events(found):
    lines = found.evidence.recording.read_text().splitlines()[1:]
    return Counter(json.loads(line)["e"] for line in lines)


def replayed(found, folder):
    """Return what the replay of a failed case says is wrong."""
    with closing(Recorded(found.evidence.recording)) as recorded:
        config = replace(config_of(recorded.header, folder), checks=found.evidence.checks)
        with prepared(
            with_recorded_violation(config, recorded.header), quiet=True, replay=recorded
        ) as run:
            result = run.go()
    assert not result.departure
    violated = [judgement.detail for judgement in judgements_of(result, ()) if judgement.violation]
    return [*violated, *(failure.headline for failure in result.failures)]


def never_counts_to(number, **options):
    def judge(run):
        """Device 0 does not count so far."""
        for event, word in run.messages():
            if (event.device, word.number) == (0, number):
                return run.wrong(f"it says {number}", event, **options)
        return None

    return judge


def test_the_run_of_a_function_ends_at_its_last_event(tmp_path):
    found = verdict(tmp_path, never_counts_to(5), max_time=10)
    assert events(found)["receive"] <= 10
    assert found.evidence.run.endswith("seed 1; fails in the first run with 2 devices")
    assert replayed(found, tmp_path) == [found.happened] == ["it says 5"]


@pytest.mark.parametrize("lack", [{"at_end": True}, {"about": about.missing(1, "Answer")}])
def test_a_run_that_lacks_something_does_not_end_at_its_last_event(tmp_path, lack):
    found = verdict(tmp_path, never_counts_to(0, **lack), settings={"WORDS": 8})
    assert events(found)["receive"] == 16


def all_are_done(run):
    """All devices are done."""
    return None if all(device.is_done for device in run.devices) else "nobody is done"


def test_an_endless_run_ends_where_it_repeats_itself(tmp_path):
    found = verdict(tmp_path, all_are_done, max_time=20)
    assert events(found)["receive"] < 12
    assert replayed(found, tmp_path) == ["nobody is done"]


def test_a_run_that_ends_by_itself_is_kept_if_nothing_in_its_beginning_shows_the_cause(tmp_path):
    found = verdict(tmp_path, all_are_done, settings={"WORDS": 30})
    assert events(found)["receive"] == 60


def test_a_fault_is_news_in_an_endless_run(tmp_path):
    crash = {"crash": [{"device": 3, "at": "2s"}]}
    found = verdict(tmp_path, all_are_done, devices=4, max_time=20, network=crash)
    assert events(found)["crash"] == 1
    assert events(found)["receive"] < 50


def test_a_story_gives_up_where_its_run_repeats_itself(tmp_path):
    def story(story):
        story.wait(1)
        story.until(lambda devices: devices[0].is_done, within=20, expected="it is done")

    found = verdict(tmp_path, story=story)
    assert 10 <= events(found)["receive"] < 20
    assert "The case so far: 1 s has passed." in found.evidence.lines
    reason = "after 20 s of waiting, it is still not true that it is done"
    assert replayed(found, tmp_path) == [reason]


def test_a_judgement_that_cannot_judge_a_short_run_keeps_the_long_one(tmp_path):
    def judge(run):
        """It looks at the twentieth message."""
        sends = list(run.trace.of("send"))
        return run.wrong(f"device {sends[19].device} goes on", sends[0])

    found = verdict(tmp_path, judge, settings={"WORDS": 10})
    assert (str(found.outcome), events(found)["receive"]) == ("failed", 20)


@pytest.mark.very_slow
def test_a_story_that_breaks_a_promise_is_shrunk_with_its_cues(tmp_path):
    (mutant,) = (known for known in load_mutants(18) if known.name == "heartbeat_is_not_checked")

    def story(story):
        def leader(devices):
            return next((device for device in devices if device.role == "leader"), None)

        old = story.until(leader, within=10, expected="a leader is elected")
        story.cut([next(device for device in story.devices if device is not old)])
        story.wait(2)
        story.cue(old, "submit", "A")
        story.wait(3)
        story.heal()
        story.wait(10)

    def test_it(submission):
        """It holds."""
        options = {"types": ("async",), "devices": (3,), "settings": {"PROPOSERS": 0}}
        submission.runs(story=story, seeds=1, **options).satisfy("append_rules")

    (made,) = get_cases(case("Replication")(test_it))
    found = grade_case(made, Submission(18, mutant.write(tmp_path), out=tmp_path, pages=False))
    assert events(found)["receive"] < 12
    assert replayed(found, tmp_path)[0].splitlines()[0] in found.happened


# -- smaller runs that a case names


def somebody_says_minus_one(run):
    """Somebody says -1."""
    said = [word.number for _, word in run.messages(of="Word")]
    return None if -1 in said else f"none of {len(said)} words is -1"


def at_most_fifty_words(run):
    """At most 50 words are said."""
    return "there are too many words" if run.statistics.sent > 50 else None


def words(number):
    return {"settings": {"WORDS": number}}


def test_a_smaller_run_is_shown_if_it_fails_alike(tmp_path):
    found = verdict(tmp_path, somebody_says_minus_one, **words(40), smaller=[words(3)])
    assert found.happened == "none of 6 words is -1"
    assert events(found)["receive"] == 6
    assert found.happened in replayed(found, tmp_path)[0]


def test_a_smaller_run_that_fails_otherwise_is_not_shown(tmp_path):
    judgements = at_most_fifty_words, somebody_says_minus_one
    found = verdict(tmp_path, *judgements, **words(40), smaller=[words(3)])
    assert found.happened == "there are too many words"


def test_a_smaller_run_that_the_program_does_not_allow_is_passed_over(tmp_path):
    smaller = [{"settings": {"LETTERS": 1}}, words(3)]
    found = verdict(tmp_path, somebody_says_minus_one, **words(40), smaller=smaller)
    assert found.happened == "none of 6 words is -1"


def test_a_smaller_run_costs_no_points(tmp_path):
    assert verdict(tmp_path, at_most_fifty_words, **words(3), smaller=[words(40)]).has_full_points
