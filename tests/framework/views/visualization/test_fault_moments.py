"""A fault, its first effect and its end are key moments, also where a lecture declares none."""

from contextlib import closing
from dataclasses import replace

import pytest

from emulators.api.lectures import KeyMoments, Picture
from emulators.engine.events.wording import wording_of_effect
from emulators.engine.scenarios.attack import Attack, Fault, MessageName
from emulators.engine.scenarios.fault_kinds import FAULT_BY_EVENT
from emulators.engine.scenarios.network import Network
from emulators.execution.runs.config import DEFAULT_CHECKS
from emulators.execution.runs.run import RunConfig, in_steps, prepared
from emulators.support.base.time_units import ROUND
from emulators.views.export.repeated_run import run_with_recorder
from emulators.views.export.run_data import RunRecorder
from emulators.views.visualization.abbreviation import list_abbreviations
from emulators.views.visualization.annotation_search import seek_key_moment
from emulators.views.visualization.device_menu import explain_missing_request
from emulators.views.visualization.lookahead import Lookahead, NoChange
from emulators.views.visualization.sentences import format_user_action, to_plain_text
from tests.exercises.test_key_moments import SOLUTIONS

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
RESTARTED = "After its restart, device 1 receives Tick(n=5) from device 0"
RESUMED = "After its pause, device 1 receives Tick(n=0) from device 0"
REACHED = "Device 0 can reach device 1 again: Tick(n=5) arrives"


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


def assert_moments(config, *endings):
    moments = list_moments(tell(config))
    assert len(moments) == len(endings), moments
    for moment, ending in zip(moments, endings, strict=True):
        assert moment.endswith(ending)


@pytest.mark.parametrize(
    ("moves", "endings"),
    [
        ([1, "duplicate 1"], ["is duplicated", "receives a copy of Tick(n=0) from device 0"]),
        ([1, "delay 1"], ["is delayed", "Device 1 finally receives Tick(n=0) from device 0"]),
        (
            [1, "change 1 n 7"],
            ["Tick(n=0) from device 0 to device 1 is changed to Tick(n=7)", "changed in transit"],
        ),
        (
            [1, "hold 1", 4, "release"],
            ["is held back", "released", "finally receives Tick(n=0) from device 0"],
        ),
        (
            [1, "crash 1", 4, "restart 1"],
            ["Device 1 crashes", "is lost: device 1 has crashed", "Device 1 restarts", RESTARTED],
        ),
        (
            [1, "pause 1", 4, "resume 1"],
            ["Device 1 pauses", "to device 1, which is paused", "Device 1 resumes", RESUMED],
        ),
        (
            [1, "isolate 1", 4, "heal"],
            ["device 1 from devices 0 and 2", "is lost at the partition", "heals", REACHED],
        ),
        (
            [1, "cut 0 1", 4, "cut 0 1"],
            ["is cut", "is lost: the link is cut", "works again", REACHED],
        ),
    ],
    ids=lambda value: value[1] if value[0] == 1 else "",
)
def test_fault_of_the_user(config, moves, endings):
    assert_moments(act(config, *moves), *endings)


@pytest.mark.parametrize(
    ("is_held", "effect"), [(False, "lost at the partition"), (True, "from device 0 to device 1")]
)
def test_partition_of_a_scenario(config, is_held, effect):
    partition = {"groups": [[0], [1, 2]], "start": "5r", "heal": "15r", "hold": is_held}
    config = with_scenario(config, partition=[partition])
    beginning, first_effect, end, *_ = list_moments(tell(config))
    assert beginning.endswith("device 0 from devices 1 and 2")
    assert first_effect.endswith(effect)
    assert end == "The partition heals"


@pytest.mark.parametrize(
    ("algorithm", "effect"),
    [
        ("Ticker", "Device 1 finishes without receiving Tick(n=0) from device 0"),
        ("Repeater", "After the loss, device 0 sends Tick(n=0) to device 1 again"),
        ("Asker", "Still without Tick(n=0), device 1 sends Tick(n=1) to device 2"),
    ],
)
def test_loss_has_a_first_effect(config, algorithm, effect):
    story = tell(act(replace(config, algorithm=algorithm), 1, "lose 1"))
    assert to_plain_text(story.steps[-1].key_moment.sentence) == effect


def test_loss_has_no_effect_if_a_copy_has_arrived(config):
    story = tell(act(config, 1, "duplicate 1", "pick 2", 1, "lose 1"))
    assert to_plain_text(story.steps[-1].key_moment.sentence).endswith("is lost")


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
    assert aside.startswith("Tick(n=0) from device 0 to device 1 is lost")
    assert aside.endswith("Before that: device 0 ticks")


def test_healing_has_the_message_of_its_step_as_a_note(config):
    partition = {"groups": [[0], [1, 2]], "start": "5r", "heal": "15r"}
    story = tell(with_scenario(config, partition=[partition]))
    healing = story.steps[next(row.step for row in story.rows if row.kind == "heal")]
    assert to_plain_text(healing.above).startswith("Then: device 0 sends Tick")


def test_faults_of_one_step_share_its_headline(config):
    crashes = [{"device": 1, "at": "5r"}, {"device": 2, "at": "5r"}]
    story = tell(with_scenario(config, crash=crashes))
    assert list_moments(story)[0] == "Device 1 crashes. Device 2 crashes"


def test_copy_that_comes_too_late_is_told_when_its_destination_finishes():
    config = act(RunConfig(0, "PingPong", "sync", 3, seed=1), 1, "duplicate 1")
    ending = "Device 1 finishes without receiving a copy of ping from device 0"
    assert_moments(config, "is duplicated", ending)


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
    endings = ("is held back", "released", "finally receives Tick(n=1) from device 0")
    assert_moments(replace(config, attack=attack), *endings)


def test_lie_of_a_scenario(config):
    liar = {"device": 0, "behaviour": "corrupt"}
    lie, effect = list_moments(tell(with_scenario(config, byzantine=[liar])))
    assert lie.startswith("Device 0 (byzantine) lies: it sends Tick")
    assert effect.startswith("Device 1 receives a lie from device 0")


def test_lossy_scenario_has_few_key_moments(config):
    story = tell(with_scenario(config, loss=0.5))
    assert sum(row.kind == "lose" for row in story.rows) > 10
    assert sum(text.endswith("is lost") for text in list_moments(story)) == KeyMoments.max_per_topic


def test_sentence_of_the_lecture_follows_the_effect(config):
    class Ticks(KeyMoments):
        def describe(self, turn):
            for receipt in turn.received():
                if receipt.message.n == 0:
                    yield receipt, "device 1 has the first tick"

    story = tell(act(config, 1, "delay 1"), Ticks)
    assert list_moments(story)[-1] == "A late message arrives. Device 1 has the first tick"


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
    assert {"Tick(n=0)", "Tick(n=0) (copy)"} <= receipts


def test_abbreviation_of_a_copy_keeps_its_suffix():
    assert list_abbreviations("Promise number 2000 (copy)", 18, len) == ["Promise … (copy)"]


def test_hold_is_tagged_with_the_word_of_the_menu(config):
    rows = tell(act(config, 1, "hold 1")).rows
    assert [format_user_action(row) for row in rows if row.by_person] == [
        "you: hold back Tick(n=0)"
    ]


def test_deadlock_after_a_loss_marks_all_who_wait():
    config = RunConfig(4, "RicartAgrawala", "async", 3, seed=1, exercises=SOLUTIONS)
    failure = describe_end(act(config, 7, "lose 5")).failure
    assert to_plain_text(failure.sentence).startswith("All 3 devices wait forever")
    assert failure.devices == (0, 1, 2)
    assert failure.waits == ((0, 1), (0, 2), (1, 0), (2, 1))


def test_failure_names_the_delay_and_the_network_without_an_option():
    config = RunConfig(4, "Bully", "async", 4, seed=1, exercises=SOLUTIONS)
    failure = describe_end(act(config, 9, "delay 9", "timeout 2")).failure
    assert "after a delayed message and an early timeout" in to_plain_text(failure.sentence)
    assert failure.beyond.startswith("The checks of this exercise assume a synchronous network")


def test_end_names_the_property_that_had_nothing_to_check():
    config = RunConfig(19, "TwoPhaseCommit", "async", 3, seed=1, exercises=SOLUTIONS)
    assert "” had nothing to check (" in describe_end(act(config, 10, "lose 6")).detail


def test_menu_says_which_request_is_not_possible():
    config = RunConfig(19, "TwoPhaseCommit", "async", 3, seed=1, exercises=SOLUTIONS)
    note = explain_missing_request(tell(config).steps[10], 1)
    assert note.startswith("“Close the account” is not possible: it is too late")
