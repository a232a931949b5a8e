"""Tells a story once, to find the situation from which a search goes on."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import NamedTuple

from emulators.explore.situation import Situation
from emulators.grading.execution.graded_run import GradedRun
from emulators.grading.outcome import NothingToCheck
from emulators.grading.series.runs import Runs
from emulators.grading.stories.story_runner import StoryRunner
from emulators.runs.config import RunConfig
from emulators.simulation.faults.adversary import Adversary


class StoryEnding(NamedTuple):
    """The situation at the end of a story, and the story in words."""

    situation: Situation
    lines: list[str]


def tell_story(runs: Runs, checks: Sequence[str]) -> list[StoryEnding]:
    """Perform the runs of a story, and return the endings of those that reached its situation.

    The runs are judged like those of any story, so this raises `Failed` if an expectation or one of
    the `checks` fails on the way.
    """
    create_runner: Callable[[RunConfig], Adversary] | None = runs.adversary
    assert create_runner is not None
    runners: list[Adversary] = []
    endings: list[StoryEnding] = []

    def create_and_keep_runner(config: RunConfig) -> Adversary:
        runners.append(create_runner(config))
        return runners[-1]

    def keep_ending(run: GradedRun) -> None:
        # A function among the checks is called only if the story has come to its end.
        runner = runners[-1]
        assert isinstance(runner, StoryRunner)
        if all(run.reached.values()):
            endings.append(StoryEnding(Situation.after_story(run.config, runner.drops), run.story))

    observed_runs = replace(runs, adversary=create_and_keep_runner, may_be_silent=True)
    try:
        observed_runs.satisfy(*checks, keep_ending)
    except NothingToCheck:
        return []
    return endings
