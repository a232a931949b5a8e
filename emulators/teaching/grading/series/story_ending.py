"""Tells a story once, to find the situation from which a search goes on."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import NamedTuple

from emulators.engine.simulation.faults.adversary import Adversary
from emulators.execution.runs.config import RunConfig
from emulators.search.explore.situation import Situation
from emulators.teaching.grading.execution.graded_run import GradedRun
from emulators.teaching.grading.outcome import NothingToCheck
from emulators.teaching.grading.series.runs import Runs
from emulators.teaching.grading.stories.situations import StoryStep
from emulators.teaching.grading.stories.story_runner import StoryRunner


class StoryEnding(NamedTuple):
    """The situation at the end of a story, and the story's last steps."""

    situation: Situation
    steps: list[StoryStep]


def tell_story(runs: Runs, checks: Sequence[str]) -> list[StoryEnding]:
    """Perform the runs of a story, and return the endings of those that reached its situation.

    The runs are checked like those of any story, so this raises `Failed` if an expectation or one
    of the `checks` fails on the way.
    """
    create_runner = runs.adversary
    assert create_runner is not None
    current_runner: Adversary | None = None
    endings: list[StoryEnding] = []

    def create_and_remember_runner(config: RunConfig) -> Adversary:
        nonlocal current_runner
        current_runner = create_runner(config)
        return current_runner

    def record_ending(run: GradedRun) -> None:
        # This is passed to `satisfy` as a check that never fails. Checks are called right after
        # each run, and only if its story has come to its end, which is when there is an ending.
        assert isinstance(current_runner, StoryRunner)
        if all(run.reached.values()):
            config = replace(run.config, is_graded=True)
            situation = Situation.after_story(config, current_runner.drop_filter)
            endings.append(StoryEnding(situation, run.story))
            # A rule that stays in force may be meant for the messages of the search.
            lasting_rules = current_runner.drop_filters
            run.story_faults = [
                fault for fault in run.story_faults if fault.rule not in lasting_rules
            ]

    # A finished run does not refer to its story's runner, but `record_ending` needs to know which
    # messages that runner was still dropping. So the runner is remembered when it is created.
    observed_runs = replace(runs, adversary=create_and_remember_runner, may_be_silent=True)
    try:
        observed_runs.satisfy(*checks, record_ending)
    except NothingToCheck:
        return []
    return endings
