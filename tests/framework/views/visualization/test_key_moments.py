"""Key moments: how a lecture declares them, and that they do not depend on the way to a step."""

from contextlib import closing

import pytest

from emulators.api.lectures import KeyMoments, Picture
from emulators.engine.stand_ins.loader import PROJECT_ROOT
from emulators.execution.runs.run import RunConfig, in_steps, prepared
from emulators.views.export import stored_story
from emulators.views.export.run_data import RunRecorder
from emulators.views.visualization.annotation_search import seek_annotation
from emulators.views.visualization.lookahead import Lookahead
from emulators.views.visualization.sentences import to_plain_text
from emulators.views.visualization.step_filter import StepFilter
from tests.framework.views.visualization.sentence_facts import describes_event

SOLUTIONS = PROJECT_ROOT / "tests" / "solutions"
PAXOS = RunConfig(6, "PAXOS", "sync", 3, 2, SOLUTIONS)
RAFT = RunConfig(18, "Replication", "async", 4, 1, SOLUTIONS)


def story_with(key_moments, config=PAXOS):
    recorder = RunRecorder(most=200)
    with prepared(config, observers=[recorder], quiet=True) as run:
        recorder.watch(run.emulator, Picture(key_moments=key_moments))
        return recorder.build_story(run.go())


class FirstPromise(KeyMoments):
    def read(self, device):
        return device._acceptor._promised_id

    def describe(self, turn):
        if turn.actor == 1 and turn.before == -1 != turn.after:
            yield turn.received()[0], f"device 1 goes from {turn.before} to {turn.after}"


@pytest.mark.slow
def test_a_key_moment_is_the_headline_of_its_step_and_stays_until_the_end():
    story = story_with(FirstPromise)
    moment = story.steps[-1].key_moment
    step = story.steps[moment.step]
    assert to_plain_text(moment.sentence) == "Device 1 goes from -1 to 2"
    assert step.sentence == moment.sentence
    assert describes_event(to_plain_text(step.above), "receive")
    assert {step.key_moment for step in story.steps[: moment.step]} == {None}
    assert {step.key_moment for step in story.steps[moment.step :]} == {moment}


@pytest.mark.slow
def test_a_stored_story_keeps_its_key_moments():
    story = story_with(FirstPromise)
    restored = stored_story.unpack_story(stored_story.pack_story(story, story.steps))
    assert restored.steps[-1].key_moment == story.steps[-1].key_moment


class EveryReceipt(KeyMoments):
    max_per_topic = 2

    def describe(self, turn):
        for receipt in turn.received():
            yield receipt, "mail has come", "mail"


def test_a_repeat_of_a_topic_is_a_headline_but_no_key_moment():
    steps = story_with(EveryReceipt).steps
    headlines = [step.number for step in steps if to_plain_text(step.sentence) == "Mail has come"]
    assert len(headlines) > 2
    assert {step.key_moment.step for step in steps if step.key_moment} == set(headlines[:2])


def test_a_lecture_that_raises_gets_one_warning_and_no_key_moment(capsys):
    class Broken(KeyMoments):
        def describe(self, turn):
            yield turn.last, turn.device.no_such_attribute

    assert story_with(Broken).steps[-1].key_moment is None
    assert capsys.readouterr().err.count("no_such_attribute") == 1


@pytest.mark.slow
@pytest.mark.parametrize("config", [PAXOS, RAFT], ids=["in batches", "one by one"])
def test_a_jump_shows_the_same_key_moment_as_single_steps(config):
    config, stepper = in_steps(config)
    with closing(stepper), closing(Lookahead()) as lookahead:
        stepped = {
            number: lookahead.describe_step(config, stepper, number) for number in range(1, 61)
        }
        targets = {step.key_moment.step for step in stepped.values() if step.key_moment}
        assert len(targets) > 1
        for number in {*targets, 60}:
            with closing(Lookahead()) as fresh:
                jumped = fresh.describe_step(config, stepper, number, hurried=True)
            assert jumped.key_moment == stepped[number].key_moment


@pytest.mark.slow
def test_the_next_change_and_until_stop_at_a_key_moment_that_changes_no_mark():
    config, stepper = in_steps(PAXOS)
    with closing(stepper), closing(Lookahead()) as lookahead:
        *_, number = seek_annotation(config, stepper, "key moment")
        step = lookahead.describe_step(config, stepper, number)
        assert step.is_key_moment
        assert not any(mark.changed for view in step.devices for mark in view.marks)
        assert StepFilter(changes=True).stops_at(step, lookahead.rows[step.event])


@pytest.mark.slow
def test_the_search_for_a_role_does_not_stop_again_within_its_announcement():
    config, stepper = in_steps(RunConfig(7, "Bully", "sync", 5, 1, SOLUTIONS))
    leaders = []
    with closing(stepper):
        stepper.do("isolate 3 4")
        for _ in range(2):
            *_, number = seek_annotation(config, stepper, "leader")
            stepper.go_to(number)
            leaders.append(stepper.last.device)
    assert leaders == [2, 4]
