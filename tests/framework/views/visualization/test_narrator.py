"""What the description of a step says: its marks, its moment and its sentences."""

import random
import sys
import textwrap
from contextlib import closing

import pytest

from emulators.execution.runs.run import RunConfig, in_steps
from emulators.views.export.repeated_run import run_again
from emulators.views.visualization.lookahead import Lookahead
from emulators.views.visualization.narration.state_reader import DeviceStateReader
from tests.framework.views.visualization.sentence_facts import list_named_messages

PROGRAM = """
import random, time
from collections import defaultdict
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Hello(MessageStub):
    def __str__(self):
        return "Hello"

class Shown(Device):
    heard = 0
    @property
    def lucky(self):
        return random.random() < 2
    def run(self):
{run}
    def appearance(self):
        return {appearance}
"""
GREETS = """
if self.index == 0:
    for other in (1, 2):
        self.medium.send(Hello(0, other))
else:
    self.medium.wait_for_message()
    self.heard += 1
    self.medium.wait_for_message(timeout=1)
    self.heard = 9
    self.medium.send(Hello(self.index, 0))
"""
HEARD = '{"values": {"heard": self.heard}}'


@pytest.fixture
def program(tmp_path):
    def program(appearance=HEARD, run=GREETS):
        source = PROGRAM.format(run=textwrap.indent(run, " " * 8), appearance=appearance)
        (tmp_path / "exercise1.py").write_text(source, encoding="utf-8")
        return RunConfig(1, "Shown", "async", 3, seed=1, exercises=tmp_path)

    return program


def steps(config, numbers):
    config, stepper = in_steps(config)
    with closing(stepper), closing(Lookahead()) as lookahead:
        return [lookahead.describe_step(config, stepper, number) for number in numbers]


def words(sentence):
    return "".join(part.text for part in sentence)


def marks(program, appearance):
    return steps(program(appearance), [0])[0].devices[0].marks


@pytest.mark.parametrize(
    ("appearance", "seen"),
    [
        ('{"role": "leader", "bold": True}', {"text": "leader", "bold": True}),
        ('{"values": {"term": None}}', {"name": "term", "text": "–"}),
        ('{"values": {"balance": 12345.5}}', {"text": "12345.5"}),
        ('{"dots": {"knows": {2, 0}}}', {"numbers": (0, 2)}),
        ('{"pips": {"votes": (2, 5)}}', {"numbers": (2, 5)}),
        ('{"cells": {"log": ("ABC", 2)}}', {"numbers": (2,)}),
        ('{"cells": {"log": list(range(1000))}}', {"numbers": (), "skipped": 800}),
        ('{"points": {"vote": 2}}', {"numbers": (2,)}),
        ('{"points": {"vote": None}}', {"numbers": ()}),
        ('{"holds": ["token"]}', {"kind": "holds", "name": "token"}),
    ],
)
def test_plain_data_becomes_a_mark(program, appearance, seen):
    (mark,) = marks(program, appearance)
    assert {name: getattr(mark, name) for name in seen} == seen


@pytest.mark.parametrize(
    ("appearance", "fact"),
    [
        pytest.param('{"pips": {"votes": 2}}', '{"votes": (2, 5)}', id="pips"),
        pytest.param('{"dots": {"knows": ["a"]}}', "dots", id="dots of texts"),
        pytest.param('{"value": {"term": 2}}', "values", id="misspelled"),
        pytest.param('{"dots": {"yes": {0: True, 1: False}}}', "dots", id="dots of a dictionary"),
        pytest.param('{"points": {"vote": 7}}', "7", id="unknown device"),
        pytest.param("self.medium.send(Hello(0, 1))", "appearance", id="send"),
        pytest.param("__import__('sys').exit()", "SystemExit", id="exit"),
        pytest.param('"leader"', "appearance", id="no dictionary"),
    ],
)
def test_a_wrong_mark_is_told_beside_its_device(program, appearance, fact, snapshot):
    text = steps(program(appearance), [0])[0].devices[0].text
    assert fact in text
    assert text == snapshot


def test_a_step_shows_what_its_message_changes_and_not_what_a_later_timeout_does(program):
    told = [step for step in steps(program(), range(1, 7)) if step.actor == 1]
    assert [step.devices[1].marks[0].text for step in told] == ["1", "9"]
    assert all(step.devices[1].marks[0].changed and step.changes_mark for step in told)


def test_a_change_is_marked_for_one_step_only(program):
    received, after = steps(program(), [3, 4])
    assert after.actor != received.actor
    assert not after.devices[received.actor].marks[0].changed


def test_messages_sent_in_a_row_are_one_broadcast(program, snapshot):
    first, last = steps(program(), [1, 2])
    assert (first.is_inner, last.is_inner) == (True, False)
    assert len(last.broadcast.rows) == 2
    assert words(last.broadcast.sentence) == snapshot


@pytest.mark.slow
def test_a_step_is_the_same_however_one_has_come_to_it(program):
    config = program(run="for _ in range(20):" + textwrap.indent(GREETS, "    "))
    forwards = steps(config, range(90))
    order = random.Random(1).sample(range(90), 12)
    assert steps(config, order) == [forwards[number] for number in order]


def test_an_appearance_that_draws_numbers_and_reads_the_clock_leaves_the_run_alone(program):
    run = "self.medium.send(Hello(self.index, random.randrange(3)))\n" * 5
    restless = '{"values": {"luck": random.random(), "time": time.time()}}'
    calm = run_again(program(run=run))[0]
    assert run_again(program(restless, run))[0]["events"] == calm["events"]


def test_describing_a_run_needs_no_trace_function(program, monkeypatch):
    monkeypatch.delattr(sys, "settrace")
    assert steps(program(), [3])[0].changes_mark
    assert run_again(program())[0]["story"]


def test_the_state_has_no_variable_of_the_tracer(program):
    (step,) = steps(program(), [2])
    assert [line.name for line in step.devices[0].state] == ["run()", "other"]


def test_an_appearance_reads_the_clock_of_the_run(program):
    (end,) = steps(program('{"values": {"now": int(time.monotonic())}}'), [99])
    assert end.devices[0].marks[0].text == "1"


def test_a_send_shows_the_local_variables_of_its_line(program):
    (step,) = steps(program(), [2])
    assert ("other", "2") in [(line.name, line.text) for line in step.devices[0].state]


def test_a_program_that_does_not_repeat_itself_is_shown_as_it_really_runs(program, tmp_path):
    counts = f"""
with open({str(tmp_path / "count")!r}, "a") as file:
    file.write("x")
    count = file.tell()
for _ in range(count):
    self.medium.send(Hello(self.index, 0))
"""
    config, stepper = in_steps(program(run=counts))
    with closing(stepper), closing(Lookahead()) as lookahead:
        while stepper.step():
            step = lookahead.describe_step(config, stepper, stepper.position)
            assert (step.number, step.is_end) == (stepper.position, stepper.ended)
            assert step.is_end or step.actor == stepper.last.device


def test_messages_with_equal_values_of_different_types_have_their_own_texts(program):
    run = """
for value in (1, True, 1.0) if self.index == 0 else ():
    message = Hello(0, 1)
    message.value = value
    self.medium.send(message)
"""
    said = [list_named_messages(step.sentence) for step in steps(program(run=run), [1, 2, 3])]
    assert said == [["Hello(value=1)"], ["Hello(value=True)"], ["Hello(value=1.0)"]]


def test_a_device_that_answers_is_inspected_once_at_its_send(program, monkeypatch):
    run = """
if self.index == 0:
    self.medium.send(Hello(0, 1))
elif self.index == 1:
    self.medium.wait_for_message()
    self.is_sending = True
    self.medium.send(Hello(1, 0))
    self.is_sending = False
"""
    readings = []
    read = DeviceStateReader.read

    def count_and_read(reader, device, stacks):
        readings.append(getattr(device, "is_sending", False))
        return read(reader, device, stacks)

    monkeypatch.setattr(DeviceStateReader, "read", count_and_read)
    run_again(program(run=run))
    assert readings.count(True) == 1
