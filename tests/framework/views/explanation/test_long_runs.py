"""A failure or a question late in a long run is explained from the stretches that matter."""

import cProfile
import pstats
from dataclasses import replace
from functools import partial

import pytest

from emulators.engine.scenarios.faults import Crash
from emulators.engine.scenarios.network import Network
from emulators.execution.properties import subjects as about
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.prepared_run import prepared
from emulators.views.explanation import queries
from emulators.views.explanation.queries import ask, explain
from emulators.views.explanation.tracing import planning, survey, tracer
from tests.framework.views.explanation.programs import config_of, explained, line_with, values_of

TURNS = 600
FAILURE = Violation("no_failure", "", "")
DEADLOCK = Violation("deadlock", "", "")


@pytest.fixture(autouse=True)
def small_limits(monkeypatch):
    """Let a run of a few hundred messages count as long."""
    monkeypatch.setattr(tracer, "MAX_EXECUTIONS", 500)
    monkeypatch.setattr(queries, "MAX_EXECUTIONS", 2_000)
    for name in (
        "_MAX_TICKS_FOR_WHOLE_RUN",
        "_TICKS_AFTER_SETUP",
        "_TICKS_BEFORE_GOAL",
        "_TICKS_AT_END",
        "_TICKS_AROUND_NAMED_EVENT",
    ):
        monkeypatch.setattr(planning, name, getattr(planning, name) // 50)


def ping_pong(folder, turn="pass", end="pass", **options):
    """Two devices that exchange a message and then run `turn`, again and again, and then `end`."""
    body = turn.replace("\n", "\n" + " " * 16)
    rest = end.replace("\n", "\n" + " " * 12)
    text = f"""
    class Node(Device):
        def __init__(self, index, number_of_devices, medium):
            super().__init__(index, number_of_devices, medium)
            self.x = 0
            self.table = {{}}

        def run(self):
            local = 0
            for turn in range({TURNS}):
                self.medium.send(Note(self.index, 1 - self.index, turn))
                note = self.medium.wait_for_message()
                {body}
            {rest}
    """
    return config_of(folder, text, **{"type": "async", "max_time": 1e6, **options})


@pytest.mark.slow
@pytest.mark.parametrize("when", [3, 300])
@pytest.mark.parametrize("timing", ["async", "sync"])
def test_an_old_write_is_found_from_a_late_assertion(tmp_path, when, timing):
    turn = f"if turn == {when}:\n    self.x = turn"
    why = explain(ping_pong(tmp_path, turn, "assert self.x == 0", type=timing), FAILURE)
    assert line_with(why, "assert").is_marked
    assert f"x = {when}, was 0" in line_with(why, "self.x = turn").values
    assert not why.notes


@pytest.mark.slow
@pytest.mark.parametrize("name", ["self.x", "local"])
def test_a_rare_update_is_found_behind_many_usual_ones(tmp_path, name):
    turn = f"{name} += 1\nif turn == 200:\n    {name} -= 3"
    why = explain(ping_pong(tmp_path, turn, f"assert {name} == {TURNS}"), FAILURE)
    assert "= 198" in line_with(why, "-= 3").values


@pytest.mark.slow
def test_the_write_of_the_item_that_is_read_is_found(tmp_path):
    turn = "self.table[turn] = turn - 250"
    why = explain(ping_pong(tmp_path, turn, "assert self.table[250]"), FAILURE)
    assert "table[250] = 0" in values_of(why, "turn - 250")[0]


@pytest.mark.slow
def test_a_statement_that_writes_after_it_has_waited_keeps_its_value(tmp_path):
    turn = """if turn == 300:
    self.medium.send(Note(self.index, 1 - self.index, -1))
    self.x = self.medium.wait_for_message().number or 1"""
    why = explain(ping_pong(tmp_path, turn, "assert not self.x", type="sync"), FAILURE)
    assert "x = -1, was 0" in line_with(why, ".number or 1").values


def test_a_failure_in_the_middle_of_a_run_is_traced_there(tmp_path):
    turn = "self.x += 1\nassert turn < 400 or self.index"
    why = explain(ping_pong(tmp_path, turn), FAILURE)
    assert "turn = 400" in values_of(why, "assert")[-1]


@pytest.mark.slow
@pytest.mark.parametrize("name", ["self.x", "local"])
def test_a_write_is_not_shown_if_a_gap_has_replaced_it(tmp_path, monkeypatch, name):
    monkeypatch.setattr(planning, "_OPTIONAL_TICKS_BUDGET", 0)
    turn = f"if turn == 0:\n    {name} = turn + 5\nif turn == 300:\n    {name} = 7"
    why = explain(ping_pong(tmp_path, turn, f"assert {name} == 0"), FAILURE)
    assert line_with(why, "assert").values.endswith("= 7")
    assert not [line for line in why.lines if f"{name.removeprefix('self.')} = 5" in line.values]


@pytest.mark.slow
def test_the_turns_of_a_loop_are_not_counted_across_a_gap(tmp_path):
    why = explain(ping_pong(tmp_path, end="assert turn == 0"), FAILURE)
    assert not [line for line in why.lines if "ran " in line.values]
    assert not [step for step in why.steps if "starts" in step.text and step.step > 2]


@pytest.mark.slow
@pytest.mark.parametrize("failure_kind", [None, "endless_loop"])
def test_the_tests_of_a_while_loop_are_not_counted_in_a_part_of_it(tmp_path, failure_kind):
    body = "local += 1" if failure_kind else "local += 1; assert local < 5000"
    config = ping_pong(tmp_path, end=f"while local >= 0:\n    {body}")
    why = explain(config, replace(FAILURE, failure_kind=failure_kind))
    assert values_of(why, "while local")
    assert not [line for line in why.lines if "in test" in line.values]


@pytest.mark.slow
def test_a_long_computation_is_followed_to_its_end(tmp_path):
    end = "for number in range(5000):\n    self.x += 1\nassert self.x < 0"
    why = explain(ping_pong(tmp_path, end=end), FAILURE)
    assert "x = 5000, was 4999" in line_with(why, "self.x += 1").values


@pytest.mark.slow
def test_large_comprehensions_do_not_crowd_out_the_cause(tmp_path):
    turn = "odd = [n for n in range(300) if n % 2]\nif turn == 300:\n    self.x = len(odd)"
    why = explain(ping_pong(tmp_path, turn, "assert self.x == 0"), FAILURE)
    assert "x = 150, was 0" in line_with(why, "len(odd)").values


@pytest.mark.slow
def test_the_message_that_a_violation_names_is_traced(tmp_path):
    def violation(trace, result):
        sends = [event for event in trace if event.kind == "send"]
        return Violation("p", "", "", (sends[700], sends[-1]), about=(about.message(sends[700]),))

    why = explained(ping_pong(tmp_path), violation)
    assert "Note(number=350)" in values_of(why, "medium.send")[-1]


RELAY = """
class Node(Device):
    def run(self):
        if self.index == 0:
            self.medium.send(Note(0, 1))
        while True:
            note = self.medium.wait_for_message()
            if note.number == 400:
                self.medium.send(Note(self.index, 2, 5000))
            if note.number < 900:
                self.medium.send(Note(self.index, 1 - self.index, note.number + 1))
"""


@pytest.mark.slow
def test_a_late_deadlock_says_where_each_device_waits(tmp_path):
    why = explain(config_of(tmp_path, RELAY, devices=4, type="async"), DEADLOCK)
    [line] = {line.line for line in why.lines if "wait_for_message" in line.code}
    assert why.steps[-1].text.startswith(f"At the end, device 0 waits in line {line}.")
    assert why.steps[-1].text.endswith("Devices 1, 2 and 3 wait there too.")
    assert "receives Note(number=900)" in " ".join(step.text for step in why.steps)


@pytest.mark.slow
def test_a_message_in_a_gap_is_neither_unsent_nor_unreceived(tmp_path, monkeypatch):
    monkeypatch.setattr(planning, "_OPTIONAL_TICKS_BUDGET", 0)
    stuck = replace(DEADLOCK, about=(about.device(2),))
    why = explain(config_of(tmp_path, RELAY, devices=3, type="async"), stuck)
    assert why.steps[-1].text.startswith("At the end, device 2 is waiting.")
    assert "message" not in why.steps[-1].text


@pytest.mark.slow
def test_a_message_after_the_cut_of_a_flood_is_not_called_unsent(tmp_path, monkeypatch):
    monkeypatch.setattr(queries, "_MAX_FLOOD_TICKS", 500)
    stuck = Violation("termination", "", "", at_end=True, about=(about.device(2),))
    why = explain(config_of(tmp_path, RELAY, devices=3, type="async"), stuck, has_flooded=True)
    assert "device 2 waits" in why.steps[-1].text
    assert "message" not in why.steps[-1].text


@pytest.mark.slow
def test_a_late_endless_loop_is_shown_with_its_cause(tmp_path):
    turn = "if turn == 300:\n    self.x = 1"
    config = ping_pong(tmp_path, turn, "while self.x:\n    local += 1")
    why = explain(config, Violation("no_failure", "", "", failure_kind="endless_loop"))
    assert "x = 1, was 0" in line_with(why, "self.x = 1").values
    assert "is busy" in why.steps[-1].text


@pytest.mark.slow
def test_an_answer_says_so_if_a_long_loop_hides_the_rest_of_the_run(tmp_path, monkeypatch):
    monkeypatch.setattr(survey, "MAX_TICKS_WITHOUT_WAIT", 2_000)
    end = "for number in range(5000):\n    local += 1\nself.x = 7"
    why = ask(ping_pong(tmp_path, end=end), about.value(0, "x"))
    assert why.notes[-1].endswith("is left out: a long loop begins there.")


@pytest.mark.slow
@pytest.mark.parametrize(("steps_before", "is_warned"), [(0, True), (1, False)])
def test_the_warning_about_a_long_loop_begins_with_its_step(
    tmp_path, monkeypatch, steps_before, is_warned
):
    monkeypatch.setattr(survey, "MAX_TICKS_WITHOUT_WAIT", 2_000)
    config = ping_pong(tmp_path, end="for number in range(5000):\n    local += 1\nself.x = 7")
    warning = ask(config, about.value(0, "x")).notes[-1]
    step = int("".join(filter(str.isdigit, warning)))
    why = ask(config, about.value(0, "x"), step - steps_before)
    assert (warning in why.notes) == is_warned


def test_a_run_that_is_too_long_even_for_a_survey_says_so(tmp_path, monkeypatch):
    monkeypatch.setattr(survey, "MAX_TICKS", 2_000)
    why = explain(ping_pong(tmp_path, end="assert False"), FAILURE)
    assert "statements before it gets there" in why.problem


@pytest.mark.slow
@pytest.mark.parametrize("step", [900, 2_000, None])
@pytest.mark.parametrize(
    "subject",
    [
        about.value(1, "x"),
        about.value(0, "table", 3),
        about.message(420),
        about.ignored(421),
        about.device(1),
        about.missing(0, "sleep"),
    ],
    ids=lambda subject: subject.kind,
)
def test_a_late_question_has_the_same_answer_as_with_a_whole_trace(
    tmp_path, monkeypatch, subject, step
):
    turn = "self.table[turn // 50] = turn\nif turn % 170 == 0:\n    self.x = note.number"
    config = ping_pong(tmp_path, turn)
    sparse = ask(config, subject, step)
    monkeypatch.setattr(tracer, "MAX_EXECUTIONS", 150_000)
    whole = ask(config, subject, step)
    assert not sparse.problem
    assert (sparse.sentence, sparse.step, sparse.steps) == (whole.sentence, whole.step, whole.steps)


@pytest.mark.slow
def test_a_value_that_a_restart_in_the_middle_has_lost_is_traced_to_it(tmp_path):
    text = """
    import time

    class Node(Device):
        def __init__(self, index, number_of_devices, medium):
            super().__init__(index, number_of_devices, medium)
            self.x = 0

        def run(self):
            while True:
                if 5 < time.monotonic() < 6:
                    self.x = 1
                time.sleep(0.05)
    """
    network = Network(crashes=(Crash(1, "300r", "310r"),))
    config = config_of(tmp_path, text, type="async", network=network, max_time=80)
    assert "lost in a restart" in ask(config, about.value(1, "x")).sentence


def test_a_flood_is_explained_without_a_word_about_tracing(tmp_path):
    config = ping_pong(tmp_path, max_messages=TURNS, checks=("termination",))
    with prepared(config, quiet=True) as run:
        [violation] = [checker.violation for checker in run.go().properties]
    why = explain(config, violation)
    assert values_of(why, "medium.send")
    assert "traced" not in " ".join(why.text())


@pytest.fixture
def replays(monkeypatch):
    """The kinds of tracers with which a run is repeated, in order."""
    names = []
    trace = queries.trace

    def record(tracer, *arguments):
        names.append(type(tracer).__name__)
        trace(tracer, *arguments)

    monkeypatch.setattr(queries, "trace", record)
    return names


def without_messages(folder, body):
    """Devices that run the lines of `body`, and send nothing."""
    lines = body.replace("\n", "\n" + " " * 8)
    return config_of(folder, f"class Node(Device):\n    def run(self):\n        {lines}")


@pytest.mark.parametrize(("turns", "second"), [(10, "Tracer"), (1_000, "SparseTracer")])
def test_a_run_is_repeated_only_twice_whatever_its_length(tmp_path, replays, turns, second):
    config = without_messages(
        tmp_path, f"for turn in range({turns}):\n    self.x = turn\nassert not self.x"
    )
    assert not explain(config, FAILURE).problem
    assert replays == ["Survey", second]


def test_a_long_comprehension_in_a_short_run_is_explained(tmp_path):
    config = without_messages(
        tmp_path, "odd = [n for n in range(1_000) if n % 2]\nself.x = 1\nassert not odd"
    )
    assert line_with(explain(config, FAILURE), "assert").is_marked


@pytest.mark.parametrize(
    "question",
    [
        partial(explain, violation=FAILURE),
        partial(ask, subject=about.value(0, "counts", "missing")),
    ],
    ids=["failure", "missing key"],
)
def test_tracing_a_growing_dictionary_takes_linear_work(tmp_path, monkeypatch, question):
    monkeypatch.setattr(tracer, "MAX_EXECUTIONS", 150_000)

    def count_calls(words):
        body = f"""self.counts = {{}}
for n in range({words}):
    self.counts[str(n)] = 1
assert not self.counts"""
        with cProfile.Profile() as profile:
            assert not question(without_messages(tmp_path, body)).problem
        return pstats.Stats(profile).total_calls

    assert count_calls(2_000) < 5 * count_calls(500)


def test_an_enum_key_is_found_by_its_name_in_a_large_dictionary(tmp_path):
    body = """import enum
Seat = enum.Enum("Seat", [f"S{n}" for n in range(100)])
self.table = dict.fromkeys(Seat, 0)
self.table[Seat.S99] = 7"""
    why = ask(without_messages(tmp_path, body), about.value(0, "table", "S99"))
    assert "7" in why.sentence
    assert line_with(why, "= 7").is_marked
