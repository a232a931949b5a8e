"""A person who steps can do all that a story can, by the same words and with the same effect."""

import json

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from emulators.Device import Device
from emulators.engine.events.model import Trace
from emulators.engine.scenarios.actions import ACTION_KINDS, Action
from emulators.engine.scenarios.fault_kinds import FAULT_KINDS, MODEL_FAULTS
from emulators.engine.scenarios.network import Network
from emulators.engine.simulation.internal_options import InternalOptions
from emulators.execution.runs.run import RunConfig, in_steps, open_recording, save_recording
from emulators.execution.runs.stepping.action_syntax import ACTION_SYNTAX, parse_action
from emulators.execution.runs.stepping.stepper import Stepper
from emulators.MessageStub import MessageStub
from emulators.SteppingEmulator import SteppingEmulator
from emulators.support.base.errors import UsageError
from emulators.SyncEmulator import SyncEmulator
from emulators.teaching.grading.stories.stage import Stage
from emulators.teaching.grading.stories.story_runner import StoryRunner


class Tick(MessageStub):
    def __init__(self, sender, destination, count):
        super().__init__(sender, destination)
        self.count = count


class Ticker(Device):
    """Sends the numbers 0 to 3 to all others, one each second, and notes what it hears."""

    stable = ("count", "heard")

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.count, self.heard = 0, []

    def run(self):
        while self.now() < 6:
            if self.count < 4 and self.now() >= self.count + 0.5:
                self.count += 1
                for other in {0, 1, 2} - {self.index}:
                    self.medium.send(Tick(self.index, other, self.count - 1))
            while message := self.medium.receive():
                self.heard.append((message.source, message.count, int(self.now())))
            self.medium.wait_for_next_round()

    def now(self):
        return self.medium.now / (10 if self.medium._emulator.in_rounds else 1)

    def note(self, word):
        self.heard.append((-1, word, int(self.now())))


def effect(emulator, trace):
    """Return what each device has heard in which second, and the faults but for delays."""
    kinds = {event for kind in FAULT_KINDS.values() for event in kind.events} - {"delay"}
    faults = sorted((event.kind, event.device or 0) for event in trace.of(*kinds))
    return [sorted(device.heard) for device in emulator.devices], faults


def told(story, in_rounds):
    """Return the effect of a story that begins after the first messages have arrived."""

    def whole(stage):
        stage.wait(1.2)
        story(stage)
        stage.wait(6.5 - stage.now)

    trace = Trace()
    runner = StoryRunner(whole, Stage)
    kind = SyncEmulator if in_rounds else AsyncEmulator
    internal = InternalOptions(adversary=runner)
    emulator = kind(3, Ticker, seed=1, quiet=True, fifo=True, internal=internal, observers=[trace])
    emulator.run()
    runner.conclude()
    return effect(emulator, trace)


def stepper(in_rounds=False):
    def make(seed, actions, observers, program):
        options = {"seed": seed, "actions": actions, "observers": observers, "quiet": True}
        return SteppingEmulator(3, Ticker, synchronous=in_rounds, fifo=True, **options)

    return Stepper(make, 1)


def is_first(message):
    return (message.source, message.destination, message.count) == (0, 1, 0)


def is_second(message):
    return (message.source, message.destination, message.count) == (0, 1, 1)


def from_0_to_1(message):
    return (message.source, message.destination) == (0, 1)


def to_heard(count):
    """Return a move of a person: on until all messages with a number are received or gone."""

    def move(walk):
        def is_over(event):
            due = [pending for pending in walk.waiting() if not pending.is_held]
            ports = walk.emulator.ports.values()
            counts = (port.device.count for port in ports if not port.ended)
            return not due and min(counts) > count and event.kind == "receive"

        assert walk.run_until(is_over)

    return move


def to_second(walk):
    assert walk.run_until(lambda event: is_second(event.message))


def for_a_while(begin, seconds, end):
    return lambda stage: (begin(stage), stage.wait(seconds), end(stage))


def change_second(stage):
    stage._runner.rules.append(
        lambda event: is_second(event.message) and stage._runner.change(event, "count", 9)
    )


def heal(stage):
    stage.heal()


# by kind of fault: a story, and what a person does; {first} and {second} are those from 0 to 1
SAME = {
    "loss": [
        (lambda stage: stage.lose(is_second, "it"), [to_second, "lose {second}"]),
        (lambda stage: stage.lose(from_0_to_1, "they"), ["lose from 0 to 1"]),
        (
            for_a_while(lambda stage: stage.lose(from_0_to_1, "they"), 1, heal),
            ["lose Tick from 0 to 1", to_heard(1), "heal"],
        ),
    ],
    "duplicate": [
        (
            for_a_while(id, 0.4, lambda stage: stage.repeat(stage.sent(is_first), "it")),
            [to_heard(1), "repeat {first}"],
        )
    ],
    "delay": [
        (
            for_a_while(lambda stage: stage.hold(is_second, "it"), 1.5, heal),
            [to_second, "hold {second}", to_heard(2), "release {second}"],
        ),
        (
            for_a_while(lambda stage: stage.hold(is_second, "it"), 2, heal),
            [to_second, "hold {second} for 1.7"],
        ),
        (
            for_a_while(lambda stage: stage.hold(from_0_to_1, "they"), 1.5, heal),
            ["hold from 0 to 1", to_heard(2), "release"],
        ),
    ],
    "partition": [
        (lambda stage: stage.cut([0], [2]), ["cut 0 2"]),
        (lambda stage: stage.cut([0]), ["isolate 0"]),
        (lambda stage: stage.cut([0], [1], [2]), ["cut 0 | 1 | 2"]),
        (for_a_while(lambda stage: stage.cut([0, 1], [2]), 1, heal), ["cut 0 1|2 for 1.5"]),
        (
            for_a_while(lambda stage: stage.cut([2]), 1, heal),
            ["partition 0 1 | 2", to_heard(1), "heal"],
        ),
    ],
    "crash": [
        (lambda stage: stage.crash(1), ["crash 1"]),
        (lambda stage: stage.crash_after(is_second, "it"), [to_second, "crash 0"]),
    ],
    "restart": [
        (
            for_a_while(lambda stage: stage.crash(1), 1, lambda stage: stage.restart(1)),
            ["crash 1 for 1.5"],
        )
    ],
    "byzantine": [(change_second, [to_second, "change {second} count 9"])],
    "none": [
        (
            for_a_while(id, 0.6, lambda stage: stage.cue(2, "note", "A")),
            [to_heard(1), "cue 2 note A"],
        )
    ],
}
CASES = [
    pytest.param(story, moves, id=f"{fault}-{number}")
    for fault in (*MODEL_FAULTS, "none")
    for number, (story, moves) in enumerate(SAME[fault])
]


def stepped(moves, in_rounds):
    walk = stepper(in_rounds)
    for move in (to_heard(0), *moves):
        if callable(move):
            move(walk)
            continue
        sent = [event for event in walk.trace.of("send") if from_0_to_1(event.message)]
        serials = [event.envelope.serial for event in sent]
        walk.do(move.format(**dict(zip(("first", "second"), serials, strict=False))))
    walk.finish()
    return walk


@pytest.mark.sampled(every=8)
@pytest.mark.parametrize("in_rounds", [False, True], ids=["async", "sync"])
@pytest.mark.parametrize(("story", "moves"), CASES)
def test_a_story_and_a_person_get_the_same_effect_from_the_same_fault(story, moves, in_rounds):
    walk = stepped(moves, in_rounds)
    assert effect(walk.emulator, walk.trace) == told(story, in_rounds) != told(id, in_rounds)
    walk.close()


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize(("story", "moves"), CASES)
def test_going_back_undoes_an_action_and_going_on_repeats_it(story, moves):
    walk = stepped(moves, False)
    calm = stepper()
    events = list(walk.trace)
    before = walk.branch.actions[0].step - 1
    walk.go_to(before)
    calm.go_to(before)
    assert list(walk.trace) == list(calm.trace)
    walk.finish()
    assert list(walk.trace) == events
    walk.close()
    calm.close()


@pytest.mark.parametrize("kind", [AsyncEmulator, SyncEmulator])
def test_a_scenario_and_a_person_get_the_same_effect_from_a_pause(kind):
    trace = Trace()
    network = Network.parse({"pause": [{"device": 1, "from": "1.2s", "to": "2.2s"}]}, "")
    emulator = kind(3, Ticker, seed=1, quiet=True, fifo=True, network=network, observers=[trace])
    emulator.run()
    walk = stepped(["pause 1 for 1.5"], kind is SyncEmulator)
    assert effect(walk.emulator, walk.trace) == effect(emulator, trace)
    assert (1, 1, 2) in emulator.devices[0].heard
    walk.close()


def test_a_paused_device_goes_on_when_it_is_resumed_also_after_a_swap():
    walk = stepped(["pause 1", to_second, "swap", "swap", "resume 1"], False)
    assert len(walk.emulator.devices[1].heard) == 8
    walk.close()


def test_a_person_has_the_word_of_a_story_for_each_fault():
    words = {FAULT_KINDS[name].attacks[0] for name in MODEL_FAULTS}
    assert {*words, "heal", "release", "cue"} <= {*ACTION_KINDS} == {*ACTION_SYNTAX}
    assert all(hasattr(StoryRunner, word) for word in words)


@pytest.mark.parametrize("syntax", ACTION_SYNTAX.values(), ids=ACTION_SYNTAX)
def test_an_action_comes_out_of_its_stored_form_as_it_went_in(syntax):
    action = parse_action(syntax.example, 3)
    assert Action.parse(json.loads(json.dumps(action.to_json()))) == action


@pytest.mark.parametrize(
    ("line", "stored"),
    [
        ("lose 5", (0, "drop", 5)),
        ("cut 2 5", (0, "cut", 2_000_005)),
        ("crash 1", (0, "crash", 1)),
        ("isolate 1 for 2", (0, "partition", 0, {"groups": ((1,),), "seconds": 2.0})),
    ],
)
def test_an_action_that_a_release_has_is_stored_as_that_release_did(line, stored):
    assert parse_action(line).to_json() == stored


def test_a_held_message_that_is_lost_holds_up_no_other():
    walk = stepped([to_second, "hold {second}", to_heard(2), "lose {second}"], False)
    assert [count for sender, count, _ in walk.emulator.devices[1].heard if not sender] == [0, 2, 3]
    walk.close()


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("line", "problem"),
    [
        ("hold 99", "message 99 is not in transit"),
        ("lose 0", "message 0 is not in transit"),
        ("release 1", "you are not holding back message 1"),
        ("release", "you are not holding back any message"),
        ("repeat 99", "message 99 has not been sent"),
        ("change 1 colour 3", "message 1 has no field 'colour'; it has count"),
        ("change 1 count [1]", "change sets a number"),
        ("change 1 count 1e999", "change cannot take such a large number"),
        ("lose from 0 to 7", "there is no device 7"),
        ("lose from 0 from 1", "describes no messages"),
        ("lose 1 for 2", "drop takes no seconds"),
        ("crash 1 for -1", "crash lasts from 0 to"),
        ("crash 1 for nan", "crash lasts from 0 to"),
        ("partition 0 1 | 1 2", "a device can be in only one group"),
        ("isolate 0 1 2 for 1", "a partition needs a device on each side"),
        ("cut 0 1 2", "cut takes"),
        ("resume 1", "you have not paused device 1"),
        ("heal", "there is nothing to heal"),
        ("cue 0 run", "'run' is not a public method that Ticker adds to Device"),
        ("cue 0 note", "note cannot be called like that"),
        ("hael", "did you mean heal?"),
    ],
)
def test_an_impossible_action_is_refused_and_changes_nothing(line, problem):
    walk = stepper()
    calm = stepper()
    walk.go_to(1)
    with pytest.raises(UsageError, match=problem):
        walk.do(line)
    walk.finish()
    calm.finish()
    assert (list(walk.trace), walk.branch.actions) == (list(calm.trace), [])
    walk.close()
    calm.close()


def recording(path):
    config, walk = in_steps(RunConfig(0, "PingPong", "stepping", 3, seed=1, max_rounds=30))
    walk.go_to(2)
    for line in ("hold 1 for 0.3", "repeat 2", "isolate 2 for 0.5", "lose from 1", "heal"):
        walk.do(line)
    walk.finish()
    save_recording(config, walk, path)
    walk.close()
    return walk


def test_a_recording_keeps_the_actions(tmp_path):
    walk = recording(tmp_path / "run.jsonl")
    _, again = open_recording(tmp_path / "run.jsonl")
    assert (again.branch.actions, again.position) == (walk.branch.actions, walk.position)
    again.close()


@pytest.mark.parametrize("wrong", ['{"seconds":"long"}', '{"colour":1}', '{"seconds":-1}', "7"])
def test_a_recording_with_a_damaged_action_is_refused(tmp_path, wrong):
    recording(file := tmp_path / "run.jsonl")
    file.write_text(file.read_text("utf-8").replace('{"seconds":0.3}', wrong), "utf-8")
    with pytest.raises(UsageError, match="line 1 is damaged"):
        open_recording(file)
