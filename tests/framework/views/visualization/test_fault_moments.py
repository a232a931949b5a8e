"""A fault, its first effect and its end are key moments, also where a lecture declares none."""

from contextlib import closing
from dataclasses import replace

import pytest

from emulators.api.lectures import KeyMoments, Picture
from emulators.engine.events.wording import COPY_SUFFIX, format_action_title, wording_of_effect
from emulators.engine.scenarios.attack import Attack, Fault, MessageName
from emulators.engine.scenarios.fault_kinds import FAULT_BY_EVENT
from emulators.engine.scenarios.network import Network
from emulators.execution.runs.config import DEFAULT_CHECKS
from emulators.execution.runs.run import RunConfig, in_steps, prepared
from emulators.support.base.outcomes import NOTHING_TO_JUDGE
from emulators.support.base.time_units import ROUND
from emulators.views.export.repeated_run import run_with_recorder
from emulators.views.export.run_data import RunRecorder
from emulators.views.visualization.abbreviation import list_abbreviations
from emulators.views.visualization.annotation_search import seek_key_moment
from emulators.views.visualization.device_menu import explain_missing_request
from emulators.views.visualization.lookahead import Lookahead, NoChange
from emulators.views.visualization.sentences import format_user_action, to_plain_text
from tests.exercises.test_key_moments import SOLUTIONS
from tests.framework.views.visualization.sentence_facts import (
    describes_event,
    has_template,
    list_named_devices,
)

PROGRAM = """
from emulators.api.students import Device, MessageStub

class Tick(MessageStub):
    def __init__(self, source, destination, n):
        super().__init__(source, destination)
        self.n = n

class Ticker(Device):
    def run(self):
        for count in range(40):
            if self.index == 0:
                self.medium.send(Tick(0, 1, count))
            self.medium.receive_all()
            self.medium.wait_for_next_round()

class Repeater(Device):
    def run(self):
        for _ in range(9):
            if self.index == 0:
                self.medium.send(Tick(0, 1, 0))
            self.medium.receive_all()
            self.medium.wait_for_next_round()

class Asker(Device):
    def run(self):
        if self.index == 0:
            self.medium.send(Tick(0, 1, 0))
        self.medium.wait_for_next_round()
        if self.index == 1:
            self.medium.send(Tick(1, 2, 1))
"""
SECOND_TICK = MessageName(0, 1, "Tick", 2)


@pytest.fixture(params=["sync", "async"])
def config(request, tmp_path):
    (tmp_path / "exercise1.py").write_text(PROGRAM, encoding="utf-8")
    return RunConfig(1, "Ticker", request.param, 3, seed=1, exercises=tmp_path)


def tell(config, key_moments=None):
    recorder = RunRecorder(explains=True)
    with prepared(config, observers=[recorder], quiet=True) as run:
        recorder.watch(run.emulator, Picture(key_moments=key_moments))
        return recorder.build_story(run.go())


def act(config, *moves):
    """Return a run with actions. A number among them stands for so many steps."""
    stepping_config, stepper = in_steps(config)
    with closing(stepper):
        for move in moves:
            if isinstance(move, int):
                stepper.go_to(stepper.position + move)
            else:
                stepper.do(move)
        return replace(stepping_config, actions=tuple(stepper.branch.actions))


def describe_end(config):
    config, stepper = in_steps(replace(config, checks=(DEFAULT_CHECKS,)))
    with closing(stepper), closing(Lookahead()) as lookahead:
        stepper.finish()
        return lookahead.describe_step(config, stepper, stepper.position)


def with_scenario(config, **tables):
    return replace(config, network=Network.parse(tables))


def list_moments(story):
    steps = [step for step in story.steps if step.is_key_moment and not step.is_end]
    assert all(step.sentence == step.key_moment.sentence for step in steps)
    return [to_plain_text(step.sentence) for step in steps]


@pytest.mark.parametrize(
    ("moves", "wording", "count"),
    [
        pytest.param([1, "duplicate 1"], "duplicate", 2, id="duplicate"),
        pytest.param([1, "delay 1"], "delay", 2, id="delay"),
        pytest.param([1, "change 1 n 7"], "corrupt:from", 2, id="change"),
        pytest.param([1, "hold 1", 4, "release"], "delay:hold", 3, id="hold"),
        pytest.param([1, "crash 1", 4, "restart 1"], "crash", 4, id="crash"),
        pytest.param([1, "pause 1", 4, "resume 1"], "pause", 4, id="pause"),
        pytest.param([1, "isolate 1", 4, "heal"], "partition", 4, id="isolate"),
        pytest.param([1, "cut 0 1", 4, "cut 0 1"], "partition:link", 4, id="cut"),
    ],
)
def test_fault_of_the_user(config, moves, wording, count, snapshot):
    moments = list_moments(tell(act(config, *moves)))
    assert len(moments) == count
    assert describes_event(moments[0], wording)
    assert moments == snapshot


@pytest.mark.parametrize("is_held", [False, True], ids=["lost", "held"])
def test_partition_of_a_scenario(config, is_held, snapshot):
    partition = {"groups": [[0], [1, 2]], "start": "5r", "heal": "15r", "hold": is_held}
    config = with_scenario(config, partition=[partition])
    beginning, first_effect, end, *_ = list_moments(tell(config))
    assert describes_event(beginning, "partition")
    assert describes_event(end, "heal")
    assert (beginning, first_effect) == snapshot


@pytest.mark.parametrize("algorithm", ["Ticker", "Repeater", "Asker"])
def test_loss_has_a_first_effect(config, algorithm, snapshot):
    story = tell(act(replace(config, algorithm=algorithm), 1, "lose 1"))
    effect = story.steps[-1].key_moment
    assert effect.step > 1
    assert "Tick(n=0)" in to_plain_text(effect.sentence)
    assert to_plain_text(effect.sentence) == snapshot


def test_loss_has_no_effect_if_a_copy_has_arrived(config):
    story = tell(act(config, 1, "duplicate 1", "pick 2", 1, "lose 1"))
    assert story.steps[-1].key_moment.step == next(
        row.step for row in story.rows if row.kind == "lose"
    )


@pytest.mark.parametrize(("fault", "repair"), [("pause", "resume"), ("crash", "restart")])
def test_repaired_device_loses_its_flag_at_once(config, fault, repair):
    story = tell(act(config, 1, f"{fault} 0", 1, f"{repair} 0"))
    step = next(row.step for row in story.rows if row.kind == repair)
    assert story.steps[step].devices[0].flags == ()


def test_partition_names_its_losses_beside_the_sentence_of_the_lecture(config):
    class Sends(KeyMoments):
        def describe(self, turn):
            for send in turn.sent():
                yield send, "device 0 ticks"

    aside = to_plain_text(tell(act(config, 1, "isolate 1"), Sends).steps[1].above)
    assert describes_event(aside, "lose")
    assert "Tick(n=0)" in aside
    assert aside.endswith("device 0 ticks")


def test_healing_has_the_message_of_its_step_as_a_note(config, snapshot):
    partition = {"groups": [[0], [1, 2]], "start": "5r", "heal": "15r"}
    story = tell(with_scenario(config, partition=[partition]))
    healing = story.steps[next(row.step for row in story.rows if row.kind == "heal")]
    assert describes_event(to_plain_text(healing.above), "send")
    assert to_plain_text(healing.above) == snapshot


def test_faults_of_one_step_share_its_headline(config, snapshot):
    crashes = [{"device": 1, "at": "5r"}, {"device": 2, "at": "5r"}]
    story = tell(with_scenario(config, crash=crashes))
    step = next(step for step in story.steps if step.is_key_moment)
    assert list_named_devices(step.sentence) == [1, 2]
    assert list_moments(story)[0] == snapshot


def test_copy_that_comes_too_late_is_told_when_its_destination_finishes(snapshot):
    config = act(RunConfig(0, "PingPong", "sync", 3, seed=1), 1, "duplicate 1")
    duplication, effect = list_moments(tell(config))
    assert describes_event(duplication, "duplicate")
    assert describes_event(effect, "end:unreceived")
    assert effect == snapshot


def test_search_passes_a_fault_from_before_the_first_step(config):
    config, stepper = in_steps(config)
    with closing(stepper), closing(Lookahead()) as lookahead:
        stepper.do("crash 2")
        assert lookahead.describe_step(config, stepper, 0).is_key_moment
        with pytest.raises(NoChange):
            list(seek_key_moment(config, stepper))


def test_export_shows_a_fault_from_before_the_first_step_at_step_0(config):
    recorder = RunRecorder()
    with run_with_recorder(act(config, "crash 2"), recorder) as result:
        assert recorder.build_story(result).steps[0].is_key_moment


def test_hold_of_an_adversary(config):
    attack = Attack(faults=(Fault("hold", lasts=5 * ROUND, message=SECOND_TICK),))
    hold, release, effect = list_moments(tell(replace(config, attack=attack)))
    assert describes_event(hold, "delay:hold")
    assert describes_event(release, "delay:released")
    assert has_template(effect, wording_of_effect("delay", "receive").sentence)
    assert "Tick(n=1)" in effect


def test_lie_of_a_scenario(config, snapshot):
    liar = {"device": 0, "behaviour": "corrupt"}
    lie, effect = list_moments(tell(with_scenario(config, byzantine=[liar])))
    assert describes_event(lie, "corrupt:lie")
    assert (lie, effect) == snapshot


def test_lossy_scenario_has_few_key_moments(config):
    story = tell(with_scenario(config, loss=0.5))
    assert sum(row.kind == "lose" for row in story.rows) > 10
    losses = [text for text in list_moments(story) if describes_event(text, "lose")]
    assert len(losses) == KeyMoments.max_per_topic


def test_sentence_of_the_lecture_follows_the_effect(config, snapshot):
    class Ticks(KeyMoments):
        def describe(self, turn):
            for receipt in turn.received():
                if receipt.message.n == 0:
                    yield receipt, "device 1 has the first tick"

    story = tell(act(config, 1, "delay 1"), Ticks)
    moment = list_moments(story)[-1]
    assert moment.endswith("1 has the first tick")
    assert moment == snapshot


def test_search_and_jump_agree_with_the_story(config):
    config = act(config, 1, "duplicate 1", 30, "crash 1", 4, "restart 1", 6, "hold all", 5, "heal")
    expected = [step for step in tell(config).steps if step.is_key_moment]
    config, stepper = in_steps(config)
    with closing(stepper):
        for step in expected:
            *_, number = seek_key_moment(config, stepper)
            stepper.go_to(number)
            with closing(Lookahead()) as lookahead:
                shown = lookahead.describe_step(config, stepper, number, hurried=True)
            assert (shown.key_moment, shown.sentence) == (step.key_moment, step.sentence)


@pytest.mark.parametrize("fault", FAULT_BY_EVENT)
def test_every_fault_has_a_sentence_for_its_effect(fault):
    assert "{message}" in wording_of_effect(fault, "send").sentence


def test_copy_is_labeled_as_one_even_after_a_latency(config):
    story = tell(with_scenario(config, duplicate=1.0, latency="2r:3r"))
    receipts = {row.text for row in story.rows if row.kind == "receive"}
    assert {"Tick(n=0)", f"Tick(n=0){COPY_SUFFIX}"} <= receipts


def test_abbreviation_of_a_copy_keeps_its_suffix():
    width = len(f"Promise …{COPY_SUFFIX}") + 2
    abbreviations = list_abbreviations(f"Promise number 2000{COPY_SUFFIX}", width, len)
    assert abbreviations == [f"Promise …{COPY_SUFFIX}"]


def test_hold_is_tagged_with_the_word_of_the_menu(config):
    rows = tell(act(config, 1, "hold 1")).rows
    (label,) = (format_user_action(row) for row in rows if row.by_person)
    assert label.endswith(f"{format_action_title('hold').lower()} Tick(n=0)")


def test_deadlock_after_a_loss_marks_all_who_wait(snapshot):
    config = RunConfig(4, "RicartAgrawala", "async", 3, seed=1, exercises=SOLUTIONS)
    failure = describe_end(act(config, 7, "lose 5")).failure
    assert to_plain_text(failure.sentence) == snapshot
    assert failure.devices == (0, 1, 2)
    assert failure.waits == ((0, 1), (0, 2), (1, 0), (2, 1))


def test_failure_names_the_delay_and_the_network_without_an_option(snapshot):
    config = RunConfig(4, "Bully", "async", 4, seed=1, exercises=SOLUTIONS)
    failure = describe_end(act(config, 9, "delay 9", "timeout 2")).failure
    assert failure.follows_user_fault
    assert "--" not in failure.beyond
    assert (to_plain_text(failure.sentence), failure.beyond) == snapshot


def test_end_names_the_property_that_had_nothing_to_check(snapshot):
    config = RunConfig(19, "TwoPhaseCommit", "async", 3, seed=1, exercises=SOLUTIONS)
    end = describe_end(act(config, 10, "lose 6"))
    idle_lights = [light for light in end.lights if light.outcome == NOTHING_TO_JUDGE]
    assert any(light.name in end.detail for light in idle_lights)
    assert end.detail == snapshot


def test_menu_says_which_request_is_not_possible(snapshot):
    config = RunConfig(19, "TwoPhaseCommit", "async", 3, seed=1, exercises=SOLUTIONS)
    step = tell(config).steps[10]
    reasons = {(refusal.device, refusal.action): refusal.reason for refusal in step.refusals}
    note = explain_missing_request(step, 1)
    assert reasons[1, "request close"] in note
    assert note == snapshot
