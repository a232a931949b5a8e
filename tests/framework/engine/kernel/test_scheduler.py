"""The scheduler: one task at a time, in the order of virtual time, ties by serial number."""

import itertools
from contextvars import ContextVar

import pytest
from hypothesis import given
from hypothesis import strategies as st

from emulators.engine.kernel.decisions import Seeded
from emulators.engine.kernel.scheduler import Scheduler


def attached():
    scheduler = Scheduler(Seeded(1))
    scheduler.attach()
    return scheduler


@pytest.fixture
def scheduler():
    return attached()


def sleeping(scheduler, *programs):
    """Spawn a task for each list of durations; return the log of when which one went on."""
    log = []

    def sleep(name, durations):
        log.append((scheduler.now, name))
        for duration in durations:
            scheduler.pause(duration)
            log.append((scheduler.now, name))

    for name, durations in zip("abcde", programs, strict=False):
        scheduler.spawn(lambda name=name, durations=durations: sleep(name, durations), name)
    return log


PROGRAMS = st.lists(st.lists(st.integers(0, 5), max_size=6), min_size=1, max_size=5)


@pytest.mark.slow
@given(PROGRAMS)
def test_tasks_go_on_in_the_order_of_time_and_of_asking_also_in_single_steps(programs):
    scheduler = attached()
    asked = itertools.count()
    log = sleeping(scheduler, *programs)
    scheduler.run()
    queue = [(0, next(asked), name) for name, _ in enumerate(programs)]
    expected = []
    left = [list(durations) for durations in programs]
    while queue:
        now, _, name = first = min(queue)
        queue.remove(first)
        expected.append((now, "abcde"[name]))
        if left[name]:
            queue.append((now + left[name].pop(0), next(asked), name))
    assert log == expected
    stepped = attached()
    again = sleeping(stepped, *programs)
    while (due := stepped.next_due_time()) is not None:
        assert stepped.step()
        assert stepped.now == due
    assert not stepped.step()
    assert again == expected


# -- the loop


def test_a_stopped_scheduler_resumes_nobody_and_keeps_the_first_reason(scheduler):
    log = sleeping(scheduler, [1, 1, 1])
    scheduler.call_at(2, lambda: scheduler.stop("enough"))
    scheduler.run()
    scheduler.stop("too late")
    scheduler.run()
    assert (log, scheduler.stop_reason) == ([(0, "a"), (1, "a")], "enough")


def test_idle_is_asked_outside_every_task_before_the_clock_moves(scheduler):
    def idle():
        log.append(("idle", scheduler.now, scheduler.current_task()))
        if len(log) == 2:
            scheduler.spawn(lambda: log.append(("late", scheduler.now)), "late")
            return True
        return False

    log = sleeping(scheduler, [10])
    scheduler.on_idle = idle
    scheduler.run()
    idle_at = [("idle", time, None) for time in (0, 0, 10)]
    assert log == [(0, "a"), idle_at[0], ("late", 0), idle_at[1], (10, "a"), idle_at[2]]


# -- ends


# -- coroutines that are used again


def coroutine_after(scheduler, function):
    """Run a function as a task; return the coroutine that it had."""
    coroutine = scheduler.spawn(function, "a").coroutine
    scheduler.run()
    return coroutine


def test_the_coroutine_of_an_ended_task_runs_the_next_one(scheduler):
    scheduler.max_spare_coroutines = 1
    log = []
    first = coroutine_after(scheduler, lambda: log.append(1))
    assert coroutine_after(scheduler, lambda: log.append(2)) is first
    scheduler.kill_all()
    assert log == [1, 2]
    assert first.dead


def test_a_task_in_a_used_coroutine_can_be_killed_before_it_begins(scheduler):
    scheduler.max_spare_coroutines = 1
    log = []
    coroutine_after(scheduler, int)
    scheduler.kill(scheduler.spawn(lambda: log.append("killed"), "b"))
    coroutine_after(scheduler, lambda: log.append("next"))
    assert log == ["next"]


def test_a_task_does_not_inherit_the_context_of_the_one_before(scheduler):
    scheduler.max_spare_coroutines = 1
    variable = ContextVar("precision", default=28)
    log = []
    coroutine_after(scheduler, lambda: variable.set(2))
    coroutine_after(scheduler, lambda: log.append(variable.get()))
    assert log == [28]
