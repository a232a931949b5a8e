"""Answers "can anything go wrong from here?" for the window and the stepping terminal.

This is `explore` from the current step of a stepper. A counterexample is the run so far plus one
action, which holds the schedule of the search. So it opens as a branch, like any other action.
"""

from __future__ import annotations

from dataclasses import dataclass

from emulators.commands.explore_options import build_search_options, get_current_situation
from emulators.commands.explore_request import ExploreRequest
from emulators.engine.stand_ins.output_capture import suppress_output
from emulators.execution.runs.config import NO_CHECKS, RunConfig
from emulators.execution.runs.stepping.breakpoints import violated_property_names
from emulators.execution.runs.stepping.stepper import Stepper
from emulators.search.explore import budget
from emulators.search.explore.answer import UNVIOLATED, Counterexample, ExploreAnswer
from emulators.search.explore.counterexample.schedule_replay import choose_violation_to_store
from emulators.search.explore.report import format_state_count, format_verdict
from emulators.search.explore.run_search import run_search
from emulators.search.explore.search.strategies import ProgressCallback
from emulators.support.base.outcomes import GOOD, count_properties
from emulators.support.base.phrases import listed
from emulators.support.base.usage_error import UsageError

SEARCH_SECONDS = 20.0
"""The time budget. It is shorter than that of `explore`, because somebody is waiting."""
_MAX_NAMED_PROPERTIES = 5


def search_from_here(
    config: RunConfig, stepper: Stepper, progress: ProgressCallback, check: str = ""
) -> BranchAnswer:
    """Search the schedules that can follow the current step. The stepper stays where it is.

    `check` is an argument of ``explore --check``. By default, the search checks what the algorithm
    promises and what the run checks. Raises `UsageError` if no search can start here.
    """
    situation = get_current_situation(config, stepper)
    emulator = stepper.emulator
    if not check and (emulator.failures or violated_property_names(emulator)):
        raise UsageError("this run has already gone wrong; go back before you search")
    if stepper.has_outdated_program():
        # The search would load the new program, and its schedule would not fit this run.
        raise UsageError("the program has changed since this run began; restart it to search")

    checks: tuple[str, ...] = ()
    if check:
        checks = (check,)
    elif config.checks == (NO_CHECKS,):
        checks = config.checks
    request = ExploreRequest(checks=checks, budget=SEARCH_SECONDS)
    try:
        with budget.time_limit(SEARCH_SECONDS):
            options = build_search_options(request, situation, config.checks)
            _, answer = run_search(options, progress)
    except KeyboardInterrupt:
        answer = ExploreAnswer("", stop_reason="interrupted")
    return BranchAnswer(stepper.position, answer)


def open_counterexample(config: RunConfig, stepper: Stepper, example: Counterexample) -> None:
    """Continue the run with the schedule of a counterexample, in a new branch, up to its end."""
    assert example.replay_config is not None  # Only a search from the start can lack one.
    checked_names = [guard.name for guard in stepper.emulator.properties]
    with suppress_output():
        violation = choose_violation_to_store(example, config, checked_names)
        stepper.follow_search(example.replay_config.actions, violation)


@dataclass(frozen=True)
class BranchAnswer:
    """The answer of a search that has started at `step`."""

    step: int
    answer: ExploreAnswer

    def format_lines(self) -> list[str]:
        """Return the answer in a few words, followed by the violation or else by the bounds."""
        answer = self.answer
        if answer.counterexample is not None:
            headline = f"Yes, this can go wrong from step {self.step}: see the new branch"
            return [headline, format_verdict(answer, with_names=False)]
        if answer.interrupted:
            return [f"The search from step {self.step} was canceled"]
        if not answer.holds:
            return [format_verdict(answer)]

        states = format_state_count(answer.states)
        if answer.stop_reason or answer.verdict == UNVIOLATED:
            headline = f"Nothing was found from step {self.step} in {states}, but there are more"
        else:
            headline = f"Nothing goes wrong from step {self.step} within these bounds ({states})"

        checked = [verdict.name for verdict in answer.judgements if verdict.tone == GOOD]
        unchecked = [verdict.name for verdict in answer.judgements if verdict.tone != GOOD]
        checks_line = f"Checked: {_format_property_names(checked)}."
        if unchecked:
            checks_line += f" Not decided: {_format_property_names(unchecked)}."

        lines = [headline, checks_line]
        if answer.because:
            lines.append(f"Bounds: {'; '.join(answer.because)}.")
        if answer.left_out:
            lines.append(f"Not tried: {listed(answer.left_out)}.")
        return lines


def _format_property_names(names: list[str]) -> str:
    """List a few properties by name. If there are none or many, give only their number."""
    if 0 < len(names) <= _MAX_NAMED_PROPERTIES:
        return listed(names)
    return count_properties(len(names))
