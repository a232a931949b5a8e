"""Threads switch at locks and at start(): in `stress`, in `explore`, and by an option."""

from pathlib import Path

import pytest

from emulators.api.scripts import explore, run
from emulators.execution.course.declaration import NO_LECTURE
from emulators.execution.runs.config import RunConfig
from emulators.search.stress.counterexamples import record_to_file
from emulators.search.stress.model import models_of
from emulators.search.stress.narrative import narrate_run
from emulators.search.stress.search import stress

PROGRAMS = Path(__file__).with_name("threaded_programs.py")
GUARDS = ["Lock", "RLock", "Condition", "Semaphore", "Executor", "Queue", "Listener"]


def search(guard, right=False, runs=150, **options):
    config = RunConfig(NO_LECTURE, f"With{guard}", exercises=PROGRAMS, settings={"IS_RIGHT": right})
    return stress(models_of(config, devices=[2], **options), runs=runs, effort=2_000)


@pytest.mark.sampled(every=7)
@pytest.mark.parametrize("guard", GUARDS)
def test_a_lost_update_is_found_and_replayed(guard, tmp_path):
    find = search(guard).find
    assert {*find.run.size.faults} == {"switch"}
    record_to_file(find.run.config, file := tmp_path / "find.jsonl")
    assert run(file=PROGRAMS, replay=file).failures


@pytest.mark.sampled(every=7)
@pytest.mark.parametrize("guard", GUARDS)
def test_a_guarded_update_is_not_lost(guard):
    assert search(guard, right=True, runs=20).found is None


@pytest.mark.slow
def test_threads_of_an_executor_switch_where_none_may_stand_still():
    assert search("Executor", types=["sync"]).find


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("options", [{"types": ["sync"]}, {"faults": ["delay"]}], ids=str)
def test_a_find_has_only_the_switch_that_it_needs(options):
    find = search("Lock", **options).find
    (line,) = narrate_run(find.run.config).format_fault_lines()
    assert find.run.size.faults == {"switch": 1}
    assert "switches threads: thread 1 runs before the main thread" in line


@pytest.mark.slow
def test_no_thread_stands_still_where_delays_have_a_bound():
    assert search("Listener", runs=40, faults=["delay"], longest_delay=0.1).found is None


@pytest.mark.parametrize("right", [False, True])
def test_explore_tries_the_switches(right):
    options = {"file": PROGRAMS, "devices": 2, "settings": {"IS_RIGHT": right}}
    assert (explore("WithLock", **options).counterexample is None) == right


@pytest.mark.parametrize(("probability", "seen"), [(0, [2, 2, 2]), (1, [0, 1, 2])])
def test_an_option_lets_a_new_thread_begin_at_once(probability, seen, tmp_path):
    file = tmp_path / "run.jsonl"
    run("Starter", file=PROGRAMS, thread_switches=probability, record=file)
    assert run(file=PROGRAMS, replay=file).devices[0].seen == seen


def test_a_schedule_without_steps_for_switch_points_still_shows_its_failure():
    schedule = "0 0:1 1 2 0:1<2 0:1<1 0"  # as release c191c3ae prints it
    assert explore("CountsOnOrder", file=PROGRAMS, devices=3, schedule=schedule).counterexample
