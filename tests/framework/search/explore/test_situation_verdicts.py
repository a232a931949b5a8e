"""What a search from a situation remembers of the way there, and what it claims."""

import gc
from dataclasses import replace

import pytest

from emulators.engine.kernel.coroutines import GreenletCoroutine
from emulators.engine.scenarios.attack import Attack
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.run_in_steps import open_recording
from emulators.search.explore.answer import BOUNDED, UNKNOWN, VIOLATED
from emulators.search.explore.counterexample.shrink import shrink_random_run
from emulators.search.explore.explorer import Explorer
from emulators.search.explore.fault_model import Faults
from emulators.search.explore.goals import search_for_goal
from emulators.search.explore.report import format_report
from emulators.search.explore.run_search import run_search
from emulators.search.explore.search_options import SearchOptions
from emulators.search.explore.situation import Situation
from emulators.support.base.errors import UsageError
from emulators.support.base.time_units import ROUND
from emulators.teaching.grading.mutants import SOLUTIONS
from tests.framework.search.explore import search_helpers, test_what_properties_see
from tests.framework.search.explore.situations import (
    branch,
    options_from,
    run_every_schedule,
    search_from,
    situations,
    written,
)
from tests.framework.search.explore.test_what_properties_see import CHRONICLES, noted

RACE = ["send, note, send, listen", "listen, listen, send"]
IN_ORDER = "device[1].got[0] != (0, 1)"


def program(folder, source, devices=2, **options):
    """Return the run of a class `Program`, or of what its `run` does."""
    config = RunConfig(0, "Program", "async", devices, 1, search_helpers.written(folder, source))
    return replace(config, **options)


# -- properties


@pytest.mark.slow
@pytest.mark.parametrize(
    "actions",
    [(), ((0, "crash 1 for 0.15"),), ((0, "crash 1"),), ((1, "duplicate 1"),)],
    ids=["untouched", "restart", "crash", "duplicate"],
)
def test_a_property_sees_the_same_histories_as_in_the_runs(actions, tmp_path):
    file = tmp_path / "chronicles.py"
    file.write_text(CHRONICLES.format(module=test_what_properties_see.__name__), encoding="utf-8")
    # The network is quiet while device 0 waits for its timeout, and again at the end.
    config = written(tmp_path, ["send, listen for a time, send", "listen, listen"])
    for situation in situations(branch(config, *actions)):
        options = options_from(situation, checks=(f"{file}:Everything",), timeouts=True)
        in_runs = noted(lambda: run_every_schedule(options, look=len))  # noqa: B023
        assert noted(Explorer(options).search) == in_runs, situation.description


STALE_READ = """
from emulators.operations import invoke, respond

class Program(Device):
    def run(self):
        if self.index == 0:
            invoke(self, "write", 1)
            respond(self)
            self.medium.send(Note(0, 1, "start"))
            self.medium.wait_for_message()
            self.medium.send(Note(0, 1, {result}))
        else:
            self.medium.wait_for_message()
            invoke(self, "read")
            self.medium.send(Note(1, 0))
            respond(self, self.medium.wait_for_message().text)
"""


@pytest.mark.slow
@pytest.mark.parametrize(("result", "verdict"), [(1, BOUNDED), (None, VIOLATED)])
def test_finished_and_open_operations_count_for_linearizability(result, verdict, tmp_path):
    config = program(tmp_path, STALE_READ.format(result=result))
    for situation in situations(config):
        assert search_from(situation, checks=("linearizable",)).verdict == verdict


def test_a_device_that_is_in_the_critical_section_stays_there(tmp_path):
    source = """
class Program(WorkerDevice):
    def run(self):
        if self.index == 0:
            self.medium._emulator.enter(0)
            self.medium.send(Note(0, 1))
        self.medium.wait_for_message()
        self.medium._emulator.enter(1)
"""
    answer = search_from(Situation.at_step(program(tmp_path, source), 1), checks=("none",))
    assert "critical section at the same time" in answer.counterexample.violation.reason


@pytest.mark.slow
def test_the_calls_that_an_application_has_made_count(tmp_path):
    (tmp_path / "once.py").write_text(
        """
from emulators.execution.properties.property import Property

class Once(Property):
    calls = ("deliver",)
    has_delivered = False

    def on_call(self, event):
        if self.has_delivered:
            self.violated("it is delivered twice", event)
        self.has_delivered = True
"""
    )
    source = """
class Application:
    def deliver(self, text):
        pass

class Program(Device):
    def run(self):
        self.medium.send(Note(self.index, 1))
        while self.index == 1:
            Application().deliver(self.medium.wait_for_message().text)
"""
    for situation in situations(program(tmp_path, source)):
        assert search_from(situation, checks=(f"{tmp_path / 'once.py'}:Once",)).verdict == VIOLATED


@pytest.mark.slow
def test_a_violation_on_the_way_is_reported_as_such(tmp_path):
    config = program(tmp_path, STALE_READ.format(result=None))
    first, *_, last = (search_from(start, checks=("linearizable",)) for start in situations(config))
    assert "has already happened" in "\n".join(format_report(last))
    assert "has already happened" not in "\n".join(format_report(first))


@pytest.mark.slow
def test_a_violation_that_only_the_search_sees_is_traced():
    config = RunConfig(5, "TOSEQMulticast", "async", 2, 1, SOLUTIONS, settings={"CONTENTS": 1})
    situation = Situation.at_step(branch(config, (0, "crash 0")), 0)
    example = search_from(situation, checks=("validity",)).counterexample
    assert not example.is_seen_by_run
    why = example.trace_causes()
    assert not why.problem
    assert why.steps


# -- live runs and shared variables


@pytest.mark.slow
def test_a_request_of_a_live_run_is_carried_out_in_the_search():
    config = RunConfig(4, "Centralised", "async", 3, 1, SOLUTIONS)
    config = branch(config, (0, "live"), (0, "request 1 enter"), (0, "request 2 enter"))
    options = options_from(Situation.at_step(config, 0), checks=("deadlock", "can_finish"))
    answer = Explorer(options).search()
    assert answer.holds, answer.because
    assert answer.is_complete
    assert answer.states > 10


@pytest.mark.slow
def test_a_live_election_can_begin_in_the_search():
    config = RunConfig(7, "Bully", "sync", 2, 1, SOLUTIONS)
    config = branch(config, (0, "live"), (1, "request 0 start"))
    assert search_from(Situation.at_step(config, 3), states=30).verdict == BOUNDED


@pytest.mark.slow
def test_a_shared_variable_has_the_value_that_it_had_in_the_run(tmp_path):
    config = written(tmp_path, ["count, send, listen, count", "listen, count, send"])
    for situation in situations(config):
        for count, is_reached in ((3, True), (4, False)):
            goal = f"{count} in device[0].got"
            assert search_for_goal(options_from(situation), goal).is_reached == is_reached


@pytest.mark.parametrize("statement", ["Program.shared = []", "Program.shared.append(self)"])
def test_an_object_that_the_devices_share_is_refused(statement, tmp_path):
    source = f"""
class Program(Device):
    shared = []
    def run(self):
        {statement}
        self.medium.send(Note(self.index, self.index))
        self.medium.wait_for_message()
"""
    answer = search_from(Situation.at_step(program(tmp_path, source), 1))
    assert answer.verdict == UNKNOWN
    assert "devices share Program.shared" in answer.because[0]


# -- counterexamples


@pytest.mark.slow
@pytest.mark.parametrize(
    "asked",
    [{}, {"in_rounds": True}, {"strategy": "dfs"}, {"strategy": "random"}, {"jobs": 2}],
    ids=str,
)
def test_a_counterexample_replays_from_its_recording(asked, tmp_path):
    situation = Situation.at_step(written(tmp_path, RACE, type="sync"), 1)
    run_search(options_from(situation, checks=(IN_ORDER,), save=tmp_path / "found.jsonl", **asked))
    _, stepper = open_recording(tmp_path / "found.jsonl", tmp_path)
    assert stepper.emulator.devices[1].got[0] == (0, 1)
    stepper.close()


@pytest.mark.parametrize("lock", ["Lock", "RLock"])
def test_a_crash_during_a_wait_for_a_condition_is_no_failure(lock, tmp_path):
    source = f"""
condition = threading.Condition(threading.{lock}())
def hold():
    with condition:
        self.medium.wait_for_message()
with condition:
    threading.Thread(target=hold).start()
    condition.wait()
"""
    options = SearchOptions(program(tmp_path, source), ("none",), faults=Faults(crashes=1))
    assert not any(run.violations for run in Explorer(options).random_runs(10))


def test_a_livelock_after_the_situation_is_found(tmp_path):
    source = """
self.medium.send(Note(self.index, 1 - self.index))
while True:
    self.medium.wait_for_message()
    self.medium.send(Note(self.index, 1 - self.index))
"""
    answer = search_from(Situation.at_step(program(tmp_path, source), 5), checks=("livelock",))
    assert answer.counterexample.violation.property == "livelock"


def test_a_random_run_from_a_situation_is_shrunk_after_the_situation_only(tmp_path):
    options = options_from(Situation.at_step(written(tmp_path, RACE), 1), checks=(IN_ORDER,))
    run = next(run for run in Explorer(options).random_runs(20) if run.violations)
    assert str(shrink_random_run(run).schedule) == "1 1<0.1"


def test_a_search_in_rounds_can_start_in_the_round_in_which_a_story_ends(tmp_path):
    story = Attack(stays_open=True, end=ROUND + 1)
    *_, last = situations(written(tmp_path, RACE, type="sync", attack=story))
    assert search_from(last, in_rounds=True).is_complete


def test_a_step_beyond_the_end_of_the_run_is_refused(tmp_path):
    with pytest.raises(UsageError, match="the run is over before"):
        search_from(Situation.at_step(written(tmp_path, RACE), 99))


def test_a_search_leaves_no_suspended_device_behind(tmp_path):
    def count_suspended():
        gc.collect()
        return sum(type(item) is GreenletCoroutine and bool(item) for item in gc.get_objects())

    config = written(tmp_path, ["timer, thread, send, await event, join", "listen, listen, listen"])
    before = count_suspended()
    assert search_from(Situation.at_step(config, 1), faults=Faults(crashes=1)).states > 10
    assert count_suspended() <= before


# -- the cost

COUNTS_ROUNDS = """
self.rounds = 0
for text in range({messages}):
    self.medium.send(Note(self.index, 1 - self.index, text))
while True:
    self.got = [message.text for message in self.medium.receive_all()]
    self.rounds += 1
    self.medium.wait_for_next_round()
"""


@pytest.mark.slow
def test_a_limit_on_states_also_limits_the_steps_of_the_devices(tmp_path):
    situation = Situation.at_step(program(tmp_path, COUNTS_ROUNDS.format(messages=6)), 12)
    answer = search_from(situation, checks=("none",), states=10)
    assert (answer.stop_reason, answer.is_complete) == ("work", False)
    assert answer.steps <= 1_040
    assert "--states" in answer.because[0]


def test_a_random_run_from_a_situation_ends_when_the_devices_only_poll(tmp_path):
    situation = Situation.at_step(program(tmp_path, COUNTS_ROUNDS.format(messages=2)), 4)
    for run in Explorer(options_from(situation, timers=0)).random_runs(4):
        kinds = [step.kind for step in run.schedule.steps]
        assert kinds.count("message") == 4
        assert len(kinds) < 100


# -- goals


@pytest.mark.slow
def test_a_goal_behind_a_timeout_is_reached_although_others_never_rest(tmp_path):
    source = """
self.has_timed_out = False
if self.index == 2:
    self.has_timed_out = self.medium.wait_for_message(1) is None
elif self.index == 0:
    self.medium.send(Note(0, 1))
while True:
    self.medium.wait_for_message()
    self.medium.send(Note(self.index, 1 - self.index))
"""
    options = SearchOptions(program(tmp_path, source, devices=3))
    assert search_for_goal(options, "device[2].has_timed_out").is_reached


def test_a_goal_that_may_depend_on_the_clock_is_left_open(tmp_path):
    source = """
self.is_late = False
self.medium.send(Note(self.index, self.index))
self.medium.wait_for_message()
self.is_late = self.medium.now > 0
"""
    answer = search_for_goal(SearchOptions(program(tmp_path, source)), "device[0].is_late")
    assert answer.counterexample is None


def test_the_clock_that_times_the_retries_of_a_request_leaves_no_goal_open(tmp_path):
    source = """
from emulators.requests import request
self.is_answered = False
if self.index == 0:
    self.is_answered = request(self, Note(0, 1), timeout=1, attempts=2) is not None
"""
    answer = search_for_goal(SearchOptions(program(tmp_path, source)), "device[0].is_answered")
    assert "no order of messages reaches the goal" in answer.counterexample.violation.reason


def test_a_goal_that_may_depend_on_the_order_of_timers_is_left_open(tmp_path):
    source = """
self.fired = ""
def fire(name):
    self.fired += name
self.medium.set_timer(1, lambda: fire("a"))
self.medium.send(Note(self.index, 1 - self.index))
self.medium.wait_for_message()
self.medium.set_timer(0.99, lambda: fire("b"))
self.medium.wait_for_message()
"""
    goal = "device[0].fired == 'ab'"
    assert search_for_goal(SearchOptions(program(tmp_path, source)), goal).counterexample is None


def test_a_search_in_rounds_is_not_complete_if_a_device_sleeps(tmp_path):
    answer = Explorer(SearchOptions(written(tmp_path, ["sleep", ""], type="sync"))).search()
    assert (answer.verdict, answer.is_complete) == (BOUNDED, False)


@pytest.mark.slow
def test_a_missed_goal_names_the_limit_on_timeouts(tmp_path):
    options = SearchOptions(written(tmp_path, ["timer, await event", "listen"]), timers=0)
    answer = search_for_goal(options, "len(device[1].got) > 5")
    assert "at most 0 timeouts per device" in answer.counterexample.violation.reason


# -- which states are equal, with or without a situation


def test_a_timer_that_draws_leaves_its_device_inspectable(tmp_path):
    answer = search_helpers.ask_about(
        tmp_path,
        "self.medium.set_timer(1, lambda: random.randrange(2))\nself.medium.wait_for_message(2)",
    )
    assert "cannot be inspected" not in " ".join(answer.because)


@pytest.mark.parametrize("value", [0, 1])
def test_a_task_that_was_just_woken_keeps_its_variables(value, tmp_path):
    source = f"""
event = threading.Event()
drawn = random.randrange(2)
self.medium.set_timer(1, event.set)
event.wait()
assert drawn != {value}
"""
    assert search_helpers.ask_about(tmp_path, source, strategy="bfs").verdict == VIOLATED


@pytest.mark.parametrize("value", [0, 1])
def test_a_thread_that_has_not_begun_keeps_its_arguments(value, tmp_path):
    source = f"""
class Program(Device):
    def run(self):
        self.has_started = False
        threading.Thread(target=self.check, args=(random.randrange(2),)).start()
        self.has_started = True
        self.medium.wait_for_message()

    def check(self, drawn):
        assert drawn != {value} or not self.has_started
"""
    answer = search_helpers.ask_about(tmp_path, source, strategy="bfs", checks=("none",))
    assert answer.verdict == VIOLATED
