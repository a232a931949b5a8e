"""Decides whether some schedule reaches a goal.

A search for violations succeeds by finding nothing, which a program that does nothing achieves too.
A goal demands progress. A few random runs usually reach it, even where a breadth-first search would
never get that deep. Only a complete search can show that it is out of reach.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import chain
from typing import NamedTuple

from emulators.execution.properties.violation import Violation
from emulators.search.explore.answer import Counterexample, ExploreAnswer
from emulators.search.explore.counterexample.schedule_replay import ScheduledRun, save_recording
from emulators.search.explore.explorer import Explorer
from emulators.search.explore.fault_model import Faults
from emulators.search.explore.monitors.conditions import Predicate
from emulators.search.explore.monitors.missing_values import UnevaluatedCondition
from emulators.search.explore.search_options import SearchOptions
from emulators.search.explore.untried import EARLY_TIMEOUTS
from emulators.support.base.phrases import plural

UNREACHABLE_GOAL = "goal"
"""What an unreachable goal is called among the violations of a run."""
_RANDOM_RUNS = 5
_RUNS_WITHOUT_LIMIT = 40
"""How many random runs may exceed a limit on timers, before a goal counts as out of reach."""


class GoalAnswer(NamedTuple):
    """The result of looking for a goal.

    If the goal is not reached and there is no counterexample, the question remains undecided.
    """

    goal: str
    """The goal in words."""
    is_reached: bool = False
    counterexample: Counterexample | None = None
    """A run in which a device fails, or any run if none reaches the goal."""
    stop_reason: str = ""
    """The limit that has stopped the search, as in `ExploreAnswer`."""
    todos: Sequence[str] = ()
    """The unfinished parts of the exercise that the search has reached instead of the goal."""
    unevaluated: UnevaluatedCondition | None = None
    """What is wrong with the goal, if it names a device or an attribute that never existed."""
    is_complete: bool = False
    """Whether the search has visited every state without reaching the goal."""


def search_for_goal(options: SearchOptions, goal: str | Predicate) -> GoalAnswer:
    """Look for a schedule that reaches `goal`, within the bounds of `options`.

    The checks of `options` are ignored. A counterexample is saved to `options.save`.
    """
    question = replace(options, checks=(), invariants=(), goals=(goal,), strategy="bfs")
    [condition] = question.conditions()
    was_evaluated = False  # whether some random run has had all the values that the goal reads

    def any_reaches_goal(runs: Iterator[ScheduledRun]) -> bool:
        nonlocal was_evaluated
        for run in runs:
            if run.has_triggered(condition.name):
                return True
            was_evaluated |= run.checks.conditions[0].missing_values.is_evaluated
        return False

    if any_reaches_goal(Explorer(question).random_runs(_RANDOM_RUNS, record=False)):
        return GoalAnswer(condition.text, is_reached=True)

    answer = Explorer(question).search()
    if answer.is_complete and EARLY_TIMEOUTS in answer.left_out:
        # Timeouts expired only when nothing else could happen, which in a busy system is never.
        # The goal may need one, so search again with timeouts that can expire at any time.
        answer = Explorer(replace(question, timeouts=True)).search()
    example = answer.counterexample
    if example is not None and example.is_goal:
        return GoalAnswer(condition.text, is_reached=True)
    is_missed = example is None and answer.is_complete and not answer.todos
    if example is None:
        further_runs = _runs_beyond_timer_limit(question)
        if not answer.is_complete:
            further_runs = chain(Explorer(question).fallback_runs(record=False), further_runs)
        if any_reaches_goal(further_runs):
            return GoalAnswer(condition.text, is_reached=True)

    unevaluated = None if was_evaluated else answer.unevaluated.get(condition.name)
    if unevaluated is not None and unevaluated.may_appear_later:
        unevaluated = None  # A goal whose value has not come about is simply not reached.
    if is_missed and unevaluated is None:
        # No run reaches the goal, so any run serves as the counterexample.
        without_faults = replace(question, faults=Faults(), victims=(), prunes=())
        [run] = Explorer(without_faults).random_runs(1)
        example = run.to_counterexample(_build_missed_goal_violation(run, answer, options))
    if example is not None and options.save is not None:
        save_recording(example, (), options.save)
    return GoalAnswer(
        condition.text,
        counterexample=example,
        stop_reason=answer.stop_reason,
        todos=answer.todos,
        unevaluated=unevaluated,
        is_complete=answer.is_complete,
    )


def _runs_beyond_timer_limit(question: SearchOptions) -> Iterator[ScheduledRun]:
    """Yield random runs in which timers may expire any number of times.

    The limit on timers only keeps a search finite, and a correct program may need more timeouts.
    Half of the runs allow early timeouts. Nothing is yielded if the search had no such limit.
    """
    if question.timers is None:
        return
    for allows_early_timeouts in (False, True):
        unlimited = replace(question, timers=None, timeouts=allows_early_timeouts)
        yield from Explorer(unlimited).random_runs(_RUNS_WITHOUT_LIMIT // 2, record=False)


def _build_missed_goal_violation(
    run: ScheduledRun, answer: ExploreAnswer, options: SearchOptions
) -> Violation:
    """Return the violation of a goal that is out of reach, with one run as an example."""
    [condition] = run.checks.conditions
    final_state = run.describe_final_state(condition)
    extent = f"a complete search of {plural(answer.states, 'state')}"
    if options.prunes:
        extent += ", without those that the case prunes"
    if options.timers is not None:
        extent += f", with at most {plural(options.timers, 'timeout')} per device"
        extent += f", and {_RUNS_WITHOUT_LIMIT} random runs without that limit"
    return Violation(
        UNREACHABLE_GOAL,
        f"Some order of messages reaches the goal: {condition.text}.",
        f"no order of messages reaches the goal: {condition.text} ({extent})",
        hint="the run that is shown is only one example",
        at_end=True,
        about=final_state.about,
    )
