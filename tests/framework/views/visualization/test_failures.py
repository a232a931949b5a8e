"""Every way to fail has its step, one sentence, and a focus; the window and the page agree."""

import re
from dataclasses import replace

import pytest

from emulators.engine.scenarios.network import Network
from emulators.execution.runs.run import RunConfig
from emulators.views.visualization.failure.waits import RequestLog
from tests.framework.command_line import ROOT, command
from tests.framework.views.export.window_and_page_texts import in_window, page_of, story_in, words
from tests.framework.views.visualization import diagrams
from tests.framework.views.visualization.sentence_facts import describes_event, list_numbers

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


@pytest.mark.parametrize(
    ("algorithm", "check", "event"),
    [
        pytest.param("Relay", ":one_leader", ("receive", "Word"), id="function"),
        pytest.param("Relay", ":Odd", ("receive", "Word"), id="property"),
        pytest.param("Clumsy", "none", ("receive", "Word"), id="exception"),
        pytest.param("Stale", "linearizable", ("invoke", "read"), id="history"),
    ],
)
def test_a_failure_opens_at_the_step_that_leads_to_it(relay, algorithm, check, event, snapshot):
    story, failure = opened(relay(algorithm, check))
    row = story.rows[story.steps[failure.step].event]
    assert (row.device, row.kind, row.text) == (2, *event)
    assert 2 in failure.devices
    _, note = failure.focus.notes[-1]
    assert (words(failure.sentence), note) == snapshot
    assert list_numbers(words(story.steps[-1].sentence)) == [failure.step]


def test_the_end_of_a_failed_run_points_to_the_failure(relay, snapshot):
    story, _ = opened(relay("Clumsy", "none"))
    assert words(story.steps[-1].sentence) == snapshot


@pytest.mark.parametrize("check", [":one_leader", ":Odd"])
def test_a_light_is_there_from_the_beginning_and_turns_red_at_the_failure(relay, check):
    story, failure = opened(relay("Relay", check))
    for steps in (story.steps, in_window(relay("Relay", check))[0]):
        seen = [(step.lights[0].holds, step.failure) for step in steps]
        assert seen[: failure.step] == [(None, None)] * failure.step
        assert set(seen[failure.step :]) == {(False, failure)}


def test_a_stuck_run_blames_the_device_that_did_not_pass_the_message_on(relay, snapshot):
    file = relay("Swallowing", "none").exercises
    run = command("--file", file, "--algorithm", "Swallowing", "--type", "async", "--devices", 3)
    _, *turns = re.split(r"(?m)^ +\d\. ", run.out + run.err)
    *_, blamed_turn, _wait = (" ".join(turn.split()) for turn in turns)
    assert list_numbers(blamed_turn) == [0, 2]
    assert blamed_turn == snapshot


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
    headline = words(story.steps[failure.step].sentence)
    assert describes_event(headline, "respond")
    assert "read" in headline
    assert list_numbers(headline) == [2, 7]


def test_the_end_leaves_to_the_lights_what_they_say(snapshot):
    config = RunConfig(0, "PingPong", "async", 2, 1, ROOT / "exercises", checks=("termination",))
    end = story_in(page_of(config)).steps[-1]
    assert end.detail == ""
    assert words(end.sentence) == snapshot


@pytest.mark.slow
def test_a_run_that_is_stuck_after_a_loss_shows_the_lost_message(snapshot):
    config = RunConfig(4, "RicartAgrawala", "async", 2, 1, ROOT / "exercises")
    story, failure = opened(replace(config, network=Network(loss=0.2)))
    lost = story.rows[failure.focus.decisive]
    assert lost.kind == "lose"
    assert lost.text in words(failure.sentence)
    assert words(failure.sentence) == snapshot


@pytest.mark.slow
def test_devices_that_wait_for_each_other_are_named_as_a_circle(snapshot):
    _, failure = opened(RunConfig(4, "Maekawa", "async", 4, 1, ROOT / "exercises"))
    waiters, awaited = zip(*failure.waits, strict=True)
    assert set(failure.devices) <= set(waiters) & set(awaited)
    assert words(failure.sentence) == snapshot
    assert awaited == (*waiters[1:], waiters[0])


@pytest.mark.slow
@pytest.mark.parametrize("fault", [("--crash", "1@1"), ("--loss", 1)], ids=["crash", "loss"])
def test_the_verdict_of_a_run_that_is_stuck_names_what_has_happened_to_it(fault, snapshot):
    run = ("--lecture", 4, "--algorithm", "RicartAgrawala", "--devices", 2, "--seed", 1, "--quiet")
    assert command(*run, "--type", "async", *fault).out.splitlines()[-1] == snapshot


def test_a_timeout_after_a_loss_blames_the_lost_message(relay, snapshot):
    config = replace(relay("Impatient", ":one_leader"), network=Network.parse({"loss": 1.0}))
    story = story_in(page_of(config))
    failure = story.steps[-1].failure
    assert story.rows[failure.focus.decisive].kind == "lose"
    assert "Word" in words(failure.sentence)
    assert words(failure.sentence) == snapshot


@pytest.mark.slow
def test_the_verdict_counts_the_messages_that_a_partition_has_lost(snapshot):
    run = ("--lecture", 4, "--algorithm", "RicartAgrawala", "--devices", 2, "--seed", 1, "--quiet")
    verdict = command(*run, "--type", "async", "--cut", "0-1@0").out.splitlines()[-1]
    assert 2 in list_numbers(verdict)
    assert verdict == snapshot
