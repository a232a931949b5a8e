"""An endless loop or a flood is explained by the part that goes on, of which little is traced."""

import pytest

from emulators.engine.events.model import Event
from emulators.execution.properties import subjects as about
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.config import exercise_file
from emulators.support.base.errors import Failure
from emulators.support.base.source_locations import SourceLocation, display_path
from emulators.views.explanation import queries
from emulators.views.explanation.queries import explain
from tests.framework.views.explanation.programs import config_of, line_with

LOOPS = """
class Node(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        if IN_CONSTRUCTOR:
            self.work()

    def run(self):
        self.work()

    def work(self):
        total = 0
        for number in range(FINITE_TURNS):
            total += number
        tries = 1
        while tries > 0:
            tries = self.increase(tries)

    def increase(self, value):
        return value + 1
"""


@pytest.fixture
def traced(monkeypatch):
    """The number of statements that were traced for each explanation."""
    counts = []
    chain = queries.build_chain

    def count_and_chain(history, *arguments):
        counts.append(len(history.executions))
        return chain(history, *arguments)

    monkeypatch.setattr(queries, "build_chain", count_and_chain)
    return counts


def explain_loop(folder, code, function, turns=10, in_constructor=False):
    """Explain a run that the watchdog has interrupted in the line with some code."""
    text = LOOPS.replace("FINITE_TURNS", str(turns)).replace("IN_CONSTRUCTOR", str(in_constructor))
    config = config_of(folder, text)
    file = exercise_file(config)
    lines = file.read_text(encoding="utf-8").splitlines()
    number = next(number for number, line in enumerate(lines, start=1) if code in line)
    location = SourceLocation(display_path(str(file)), number, function)
    failure = Failure(0, "", "it loops", location, kind="endless_loop")
    event = Event("fail", 0, 0, failure)
    return explain(config, Violation("no_failure", "", failure.problem, (event,)))


@pytest.mark.slow
def test_a_long_loop_before_an_endless_one_does_not_get_the_blame(tmp_path, traced):
    why = explain_loop(tmp_path, "while tries", "work", turns=100_000)
    assert line_with(why, "while tries").values.endswith("> 0 is True")
    assert traced[0] < 10_000


@pytest.mark.parametrize("code", ["def increase", "return value"])
def test_a_loop_that_was_interrupted_in_a_call_is_found(tmp_path, traced, code):
    assert line_with(explain_loop(tmp_path, code, "increase"), "while tries")
    assert traced[0] < 10_000


def test_a_loop_in_a_constructor_is_shown(tmp_path):
    why = explain_loop(tmp_path, "while tries", "work", in_constructor=True)
    assert line_with(why, "while tries")


@pytest.mark.slow
def test_a_flood_is_shown_after_it_has_settled(tmp_path, traced):
    text = """
    class Node(Device):
        def run(self):
            level = 0
            while True:
                self.medium.send(Note(self.index, 1 - self.index, level))
                level = min(self.medium.wait_for_message().number + 1, 2000)
    """
    config = config_of(tmp_path, text, type="async", max_time=1e6)
    why = explain(config, Violation("effort", "", "", about=(about.message(90_000),)))
    assert "Note(number=2000)" in " ".join(why.text())
    assert traced[0] < 10_000
