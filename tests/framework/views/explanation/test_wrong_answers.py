"""A wrong answer leads to the step that last wrote the state from which it was computed."""

from dataclasses import replace

import pytest

from emulators.engine.events.model import Event
from emulators.engine.scenarios.faults import Crash
from emulators.engine.scenarios.network import Network
from emulators.execution.properties import subjects as about
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.config import program_digest
from emulators.execution.runs.recorded_violation import serialize_violation
from emulators.views.explanation import chain, slicing, timeline
from emulators.views.explanation.queries import explain
from tests.framework.views.explanation.programs import config_of, explained, line_with, values_of

STORE = """
from emulators.api.students import invoke, respond

class Node(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.table = {}
        self.is_open = False

    def run(self):
        if self.index == 0:
            return self.use_store()
        while True:
            self.handle(self.medium.wait_for_message().number)

    def use_store(self):
        invoke(self, "read")
        for command in (("put", "x", 1), ("put", "x", 2), ("put", "y", 3), ("open",), ("get", "x")):
            self.medium.send(Note(0, 1, command))
            self.medium.wait_for_message(5)
        self.medium.send(Note(0, 1, ("get", "x", "now")))
        answer = self.medium.wait_for_message()
        respond(self, answer.number)

    def handle(self, command):
        if command[0] == "put":
            self.put(command[1], command[2])
        elif command[0] == "open":
            self.is_open = True
        elif self.is_open and len(command) == 3:
            value = self.look_up(command[1])
            self.medium.send(Note(1, 0, value))

    def put(self, key, value):
        self.table[key] = value

    def look_up(self, key):
        entry = self.table.get(key)
        return entry
"""


@pytest.fixture(autouse=True)
def long_run(monkeypatch):
    monkeypatch.setattr(timeline, "_MAX_STEPS_IN_SHORT_RUN", 0)


def wrong_response(trace, _):
    [response] = trace.of("respond")
    return Violation("p", "", "", at_end=True, about=(about.event(response),))


def wrong_field(trace, _):
    *_, answer = trace.of("send")
    return Violation("p", "", "", at_end=True, about=(about.message(answer, "number"),))


@pytest.mark.parametrize("violation", [wrong_response, wrong_field])
def test_a_wrong_answer_shows_the_last_write_of_its_item(tmp_path, violation):
    why = explained(config_of(tmp_path, STORE), violation)
    [values] = values_of(why, "self.table[key] = value")
    assert values.endswith("table['x'] = 2, was 1")
    assert line_with(why, "self.put(")


def test_a_wrong_answer_shows_the_restart_that_erased_its_state(tmp_path):
    network = Network(crashes=(Crash(1, "13r", "1r"),))
    why = explained(config_of(tmp_path, STORE, network=network), wrong_response)
    [effect] = [step.effect for step in why.steps if "restarts" in step.text]
    assert effect == "table = {}, was {'x': 2, 'y': 3}: lost in the restart"


STEPS = """
class Node(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.initial = 7

    def run(self):
        if self.index == 1:
            return
        self.old = 1
        self.same = 3
        self.medium.wait_for_next_round()
        self.items = [self.old + 1]
        self.medium.wait_for_next_round()
        self.same = 3
        self.medium.wait_for_next_round()
        {}

    def answer(self, value):
        self.medium.send(Note(0, 1, value))
"""


@pytest.mark.parametrize(
    ("code", "attribute"),
    [
        ("self.answer(self.old)", "old"),
        ("self.answer([self.old, self.items])", "items"),
        ("self.answer(self.old + self.same)", "old"),
        ("self.answer(self.initial)", None),
        ("self.copy = self.old; self.answer(self.copy)", "old"),
        ("for item in self.items: self.answer(item)", "items"),
        ("if self.items: self.answer(self.old)", "old"),
        ("self.answer([item + 1 for item in self.items])", "items"),
        ("self.answer((lambda: self.items)())", "items"),
    ],
)
def test_the_last_write_is_the_latest_change_that_flows_into_the_answer(
    tmp_path, monkeypatch, code, attribute
):
    attributes = []

    def find_last_write(graph, answer):
        write = slicing.find_last_write(graph, answer)
        attributes.append(write and write.key)
        return write

    monkeypatch.setattr(chain, "find_last_write", find_last_write)
    explained(config_of(tmp_path, STEPS.format(code)), wrong_field)
    assert attributes == [attribute]


SENDS_TWICE = """
class Node(Device):
    def run(self):
        for word in ("first", "second"):
            self.send(word)

    def send(self, word):
        self.word = word
"""


def test_of_two_calls_at_one_time_the_step_shows_the_violating_call(tmp_path):
    config = config_of(tmp_path, SENDS_TWICE)
    call = Event("call", 0, 0, ("send", "first"))
    violation = Violation("p", "", "", (call,), at_end=True, about=(about.event(call),))
    finding = serialize_violation(violation, program_digest(config))  # makes the calls events
    why = explain(replace(config, finding=finding), violation)
    assert "calls send('first')" in why.steps[-1].text
