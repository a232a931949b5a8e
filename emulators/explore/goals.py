"""Decides whether some schedule reaches a goal.

A search for violations succeeds by finding nothing, which a program that does nothing achieves too.
A goal demands progress. A few random runs usually reach it, even where a breadth-first search would
never get that deep. Only a complete search can show that it is out of reach.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import NamedTuple

from emulators.base.phrases import plural
from emulators.explore.answer import UNKNOWN, Counterexample, ExploreAnswer
from emulators.explore.counterexample.schedule_replay import ScheduledRun, save_recording
from emulators.explore.explorer import Explorer
from emulators.explore.fault_model import Faults
from emulators.explore.monitors.conditions import Predicate
from emulators.explore.search_options import SearchOptions
from emulators.explore.untried import EARLY_TIMEOUTS
from emulators.properties.violation import Violation

UNREACHABLE_GOAL = "goal"
"""What an unreachable goal is called among the violations of a run."""
_RANDOM_RUNS = 5


class GoalAnswer(NamedTuple):
    """Whether a goal is reached. If not, and without a counterexample, that is left open."""

    goal: str
    """The goal in words."""
    is_reached: bool = False
    counterexample: Counterexample | None = None
    """A run in which a device fails, or any run if none reaches the goal."""
    stop_reason: str = ""
    """The limit that has stopped the search, as in `ExploreAnswer`."""
    todos: Sequence[str] = ()
    """The unfinished parts of the exercise that the search has reached instead of the goal."""


def search_for_goal(options: SearchOptions, goal: str | Predicate) -> GoalAnswer:
    """Look for a schedule that reaches `goal`, within the bounds of `options`.

    The checks of `options` are ignored. A counterexample is saved to `options.save`.
    """
    question = replace(options, checks=(), invariants=(), goals=(goal,), strategy="bfs", save=None)
    [condition] = question.conditions()
    if not question.prunes:  # A random run does not stop at a pruned state.
        for run in Explorer(question).random_runs(_RANDOM_RUNS):
            if run.has_triggered(condition.name):
                return GoalAnswer(condition.text, is_reached=True)

    answer = Explorer(question).search()
    if answer.is_complete and EARLY_TIMEOUTS in answer.left_out:
        # A timeout has waited until nothing else could happen. In a busy system, that is never.
        answer = Explorer(replace(question, timeouts=True)).search()
    example = answer.counterexample
    if example is not None and example.is_goal:
        return GoalAnswer(condition.text, is_reached=True)
    if example is None and answer.is_complete and not answer.todos:
        [run] = Explorer(replace(question, faults=Faults(), victims=())).random_runs(1)
        example = run.to_counterexample(_describe_missed_goal(run, answer, options.timers))
    if example is not None and options.save is not None:
        save_recording(example, (), options.save)
    return GoalAnswer(
        condition.text, counterexample=example, stop_reason=answer.stop_reason, todos=answer.todos
    )


def _describe_missed_goal(
    run: ScheduledRun, answer: ExploreAnswer, timers: int | None
) -> Violation:
    """Return the violation of a goal that is out of reach, with one run as an example."""
    [condition] = run.checks.conditions
    final_state = run.describe_final_state(condition)
    extent = f"a complete search of {plural(answer.states, 'state')}"
    if timers is not None:
        extent += f", with at most {plural(timers, 'timeout')} per device"
    hint = "one of the runs is shown; which message is never sent, or has no effect?"
    if answer.verdict == UNKNOWN:  # as when the goal reads an attribute that no device ever has
        hint = answer.because[0]
    return Violation(
        UNREACHABLE_GOAL,
        f"Some order of messages reaches the goal: {condition.text}.",
        f"no order of messages reaches the goal: {condition.text} ({extent})",
        hint=hint,
        at_end=True,
        about=final_state.about,
    )
