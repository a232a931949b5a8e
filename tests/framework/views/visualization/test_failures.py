"""Every way to fail has its step, one sentence, and a focus; the window and the page agree."""

from dataclasses import replace

import pytest

from emulators.engine.scenarios.network import Network
from emulators.execution.runs.run import RunConfig
from emulators.views.visualization.failure.waits import RequestLog
from tests.framework.command_line import ROOT, command
from tests.framework.views.export.window_and_page_texts import in_window, page_of, story_in, words
from tests.framework.views.visualization import diagrams

PROGRAM = '''
from emulators.execution.properties.property import Property
from emulators.Device import Device
from emulators.MessageStub import MessageStub
from emulators.operations import invoke, respond


class Word(MessageStub):
    def __str__(self):
        return f"Word {self.source} -> {self.destination}"


class Application:
    def deliver(self, content):
        pass


class Relay(Device):
    """A word goes round twice."""

    leads = False

    def run(self):
        if self.index == 0:
            self.pass_on()
        for _ in range(2):
            self.medium.wait_for_message()
            self.hear()
            self.pass_on()

    def pass_on(self):
        self.medium.send(Word(self.index, (self.index + 1) % self.number_of_devices))

    def hear(self):
        self.leads = self.index > 0
        Application().deliver(self.index)

    def print_result(self):
        pass


class Clumsy(Relay):
    def hear(self):
        return 1 // (self.index - 2)


class Impatient(Relay):
    def run(self):
        self.leads = self.index == 0
        if self.leads:
            self.pass_on()
        elif self.index == 1:
            self.leads = self.medium.wait_for_message(timeout=2) is None


class Stale(Relay):
    def hear(self):
        for _ in range(25):
            invoke(self, "read")
            respond(self, 7 if self.index == 2 else None)


class Swallowing(Relay):
    def run(self):
        if self.index == 0:
            self.pass_on()
        for _ in range(2 if self.index == 1 else 1):
            self.medium.wait_for_message()
            if self.index != 0:
                self.pass_on()


def one_leader(devices):
    return sum(device.leads for device in devices) <= 1


class Odd(Property):
    """Only odd numbers are delivered."""

    calls = ("deliver",)

    def on_call(self, event):
        if event.subject[1] % 2 == 0:
            self.violated(f"device {event.device} delivers an even number\\nin detail", event)
'''


@pytest.fixture
def relay(tmp_path):
    file = tmp_path / "relay.py"
    file.write_text(PROGRAM, encoding="utf-8")

    def config(algorithm, check):
        check = f"{file}{check}" if check.startswith(":") else check
        return RunConfig(0, algorithm, "async", 3, 1, file, checks=(check,))

    return config


def opened(config):
    """Return the page of a run, and the failure at which it opens."""
    story = story_in(page_of(config))
    assert story.steps[story.start].is_focused
    return story, story.steps[story.start].failure


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("algorithm", "check", "sentence", "note"),
    [
        (
            "Relay",
            ":one_leader",
            "“One leader” is false when device 2 has leads True and device 1 has leads True",
            "goes wrong here",
        ),
        ("Relay", ":Odd", "Device 2 delivers an even number", "deliver 2"),
        ("Clumsy", "none", "Device 2 fails in line 44 of relay.py: ZeroDivisionError", "fails"),
        ("Stale", "linearizable", "Device 2 reads 7, which was never written", "fits no order"),
    ],
)
def test_a_failure_opens_at_the_step_that_leads_to_it(relay, algorithm, check, sentence, note):
    story, failure = opened(relay(algorithm, check))
    step = "invokes read" if algorithm == "Stale" else "receives Word from device 1"
    assert story.words[story.steps[failure.step].event] == f"Device 2 {step}"
    assert words(failure.sentence).startswith(sentence)
    assert 2 in failure.devices
    assert failure.focus.notes[-1][1].startswith(note)
    assert words(story.steps[-1].sentence) == f"The run went wrong at step {failure.step}"


@pytest.mark.parametrize("check", [":one_leader", ":Odd"])
def test_a_light_is_there_from_the_beginning_and_turns_red_at_the_failure(relay, check):
    story, failure = opened(relay("Relay", check))
    for steps in (story.steps, in_window(relay("Relay", check))[0]):
        seen = [(step.lights[0].holds, step.failure) for step in steps]
        assert seen[: failure.step] == [(None, None)] * failure.step
        assert set(seen[failure.step :]) == {(False, failure)}


def test_a_stuck_run_blames_the_device_that_did_not_pass_the_message_on(relay):
    file = relay("Swallowing", "none").exercises
    run = command("--file", file, "--algorithm", "Swallowing", "--type", "async", "--devices", 3)
    report = " ".join((run.out + run.err).split())
    assert "from device 2, and returns from run(). It never sent anything after" in report


def test_a_cycle_of_waits_leads_through_the_voters():
    requests = [(0, 1), (0, 2), (3, 1), (3, 2)]
    told = diagrams.story(
        4,
        *(("ask", 0), ("ask", 3)),
        *(("send", serial, *ends, "request") for serial, ends in enumerate(requests, 1)),
        *(("send", 5, 1, 0, "grant"), ("send", 6, 2, 3, "grant"), ("receive", 5), ("receive", 6)),
    )
    cycle = [(wait, event.text) for wait, event in RequestLog([0, 3], told.rows).find_cycle()]
    assert cycle == [((0, 2), "request"), ((2, 3), "grant"), ((3, 1), "request"), ((1, 0), "grant")]


@pytest.mark.slow
def test_an_answer_is_told_with_its_operation(relay):
    story, failure = opened(relay("Stale", "linearizable"))
    assert words(story.steps[failure.step].sentence) == "Device 2's read returns 7"


def test_the_end_leaves_to_the_lights_what_they_say():
    config = RunConfig(0, "PingPong", "async", 2, 1, ROOT / "exercises", checks=("termination",))
    end = story_in(page_of(config)).steps[-1]
    assert (words(end.sentence), end.detail) == ("Finished: device 0 got 1 of 1 pongs", "")


@pytest.mark.slow
def test_a_run_that_is_stuck_after_a_loss_shows_the_lost_message():
    config = RunConfig(4, "RicartAgrawala", "async", 2, 1, ROOT / "exercises")
    story, failure = opened(replace(config, network=Network(loss=0.2)))
    lost = story.rows[failure.focus.decisive]
    assert lost.kind == "lose"
    assert f"forever, after {lost.text} from device {lost.source} to" in words(failure.sentence)


@pytest.mark.slow
def test_devices_that_wait_for_each_other_are_named_as_a_circle():
    _, failure = opened(RunConfig(4, "Maekawa", "async", 4, 1, ROOT / "exercises"))
    waiters, awaited = zip(*failure.waits, strict=True)
    assert set(failure.devices) <= set(waiters) & set(awaited)
    assert "each wait for the" in words(failure.sentence)
    assert awaited == (*waiters[1:], waiters[0])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "note"),
    [(("--crash", "1@1"), "; device 1 crashed"), (("--loss", 1), " other message were lost")],
)
def test_the_verdict_of_a_run_that_is_stuck_names_what_has_happened_to_it(fault, note):
    run = ("--lecture", 4, "--algorithm", "RicartAgrawala", "--devices", 2, "--seed", 1, "--quiet")
    assert note in command(*run, "--type", "async", *fault).out.splitlines()[-1]


def test_a_timeout_after_a_loss_blames_the_lost_message(relay):
    config = replace(relay("Impatient", ":one_leader"), network=Network.parse({"loss": 1.0}))
    story = story_in(page_of(config))
    failure = story.steps[-1].failure
    assert story.rows[failure.focus.decisive].kind == "lose"
    assert words(failure.sentence).endswith("after Word from device 0 was lost")


@pytest.mark.slow
def test_the_verdict_counts_the_messages_that_a_partition_has_lost():
    run = ("--lecture", 4, "--algorithm", "RicartAgrawala", "--devices", 2, "--seed", 1, "--quiet")
    verdict = command(*run, "--type", "async", "--cut", "0-1@0").out.splitlines()[-1]
    assert "2 messages were lost in a partition" in verdict
