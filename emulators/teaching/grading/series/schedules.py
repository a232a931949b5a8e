"""`Schedules`: a search through all orders of messages with the model checker, for a test case.

`_check_schedules` decides where the search starts. `_search` then looks for violations and for
goals, and falls back on runs if it cannot tell. Its answers either end the case, or become notes in
the case's coverage.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from emulators.Device import Device
from emulators.engine.inspection.check_code import find_reachable_names
from emulators.engine.simulation.watchdog import strict_watchdog_for_search
from emulators.execution.course.templates.stubs import may_be_abandoned
from emulators.execution.properties.mistakes import PropertyMistake
from emulators.execution.runs.config import NO_CHECKS, RunConfig, exercise_file
from emulators.execution.runs.fingerprint import take_fingerprint
from emulators.search.explore.answer import (
    BOUNDED,
    HOLDS,
    STATE_LIMITS,
    Counterexample,
    ExploreAnswer,
)
from emulators.search.explore.byzantine_values import with_byzantine_devices
from emulators.search.explore.explorer import Explorer
from emulators.search.explore.goals import search_for_goal
from emulators.search.explore.monitors.conditions import DOES_NOT_HOLD, ConditionError
from emulators.search.explore.monitors.missing_values import UnevaluatedCondition
from emulators.search.explore.report import format_state_count
from emulators.search.explore.run_search import check_fallback_runs, run_search
from emulators.search.explore.search_options import CAN_FINISH, LIVELOCK, SearchOptions
from emulators.support.base import outcomes
from emulators.support.base.errors import UsageError
from emulators.support.base.phrases import plural
from emulators.teaching.grading.current_case import CurrentCase
from emulators.teaching.grading.execution.builtin_checks import NO_FAILURE, NO_FAILURE_CHECK
from emulators.teaching.grading.execution.run_execution import graded_run
from emulators.teaching.grading.execution.unfinished_parts import is_todo_of_case
from emulators.teaching.grading.failures.evidence import build_page_data
from emulators.teaching.grading.failures.failure_order import classify_property, is_stall
from emulators.teaching.grading.failures.failure_summary import find_device_failure
from emulators.teaching.grading.failures.failure_tracing import add_story_note
from emulators.teaching.grading.failures.replay_commands import format_recording_command
from emulators.teaching.grading.outcome import (
    CouldNotRun,
    Evidence,
    Failed,
    FailureKind,
    NothingToCheck,
    TodoReached,
)
from emulators.teaching.grading.series.coverage import Coverage
from emulators.teaching.grading.series.idle_checks import has_demands
from emulators.teaching.grading.series.rules import list_violation_names
from emulators.teaching.grading.series.runs import Runs
from emulators.teaching.grading.series.search_arguments import Goal
from emulators.teaching.grading.series.story_ending import StoryEnding, tell_story

_SUBSTITUTE_RUNS = 10
"""How many ordinary runs replace a search that cannot tell."""


@dataclass
class Schedules:
    """A search through all schedules of an algorithm, as `Submission.schedules` returns it.

    Nothing runs until you call `satisfy`.
    """

    config: RunConfig
    recording: Path | None = None
    """The file to which a failing run is written."""
    case: CurrentCase | None = None
    options: dict[str, Any] = field(default_factory=dict)
    """The bounds of the search, as fields of `SearchOptions`."""
    coverage: Coverage = field(default_factory=Coverage)
    goals: Sequence[Goal] = ()
    story: Runs | None = None
    """The runs of the story at whose end the search starts."""
    byzantine: Sequence[int] = ()
    pages: bool = True
    """Whether the evidence can be played in an HTML page."""

    def satisfy(self, *checks: str, rules: Sequence[str] = ()) -> None:
        """Search all schedules. Raise `Failed` if one violates a property, or none reaches a goal.

        `checks` are names as after ``--check``, and `rules` work as in `Runs.satisfy`. Without any
        checks, invariants or goals, the search looks for a deadlock. Raises `CouldNotRun` if the
        file cannot be loaded or an incomplete search misses a goal, and `NotYetImplemented` if the
        search reaches a `todo`.
        """
        activity = self.coverage.activity
        check = self._check_schedules if activity.has_checked else self._make_first_check
        activity.has_checked = True
        self.coverage.rules.check(check, checks, rules, self.config)

    def _make_first_check(self, checks: Sequence[str]) -> None:
        """Check the schedules for a case that has checked nothing else, and may depend on them."""
        self._check_schedules(checks)
        if self._has_decided_anything(checks):
            return

        # The story may have led to where the properties have nothing to check. Runs without it
        # might not suit the case, so they come last, when the program has nothing to lose.
        options = SearchOptions(self.config, tuple(checks), **self.options)
        if self.story is not None and not options.prunes:
            self._check_ordinary_runs(options.run_properties)
        # With `Stage.reach`, the suite has said that a correct program may miss the situation.
        if not self._has_decided_anything(checks) and not self.coverage.situations.missed:
            activity = self.coverage.activity
            activity.has_checked = False
            reason = f"neither a search nor runs could tell ({self.coverage})"
            activity.undecided_search = NothingToCheck(reason)

    def _has_decided_anything(self, checks: Sequence[str]) -> bool:
        """Return whether the case has found out anything about what this search demands."""
        if NO_CHECKS in checks:
            return True
        if self.config.separate:  # The first test of the case has settled this.
            return True
        if self.story is not None and has_demands(self.story.story):
            return True
        options = SearchOptions(self.config, tuple(checks), goals=tuple(self.goals), **self.options)
        names = {condition.name for condition in options.conditions()}
        for check in options.run_properties:
            names.update(list_violation_names(check, self.config))
        return not names or not names.isdisjoint(self.coverage.judged)

    def _check_schedules(self, names: Sequence[str]) -> None:
        """Do the work of `satisfy` for one set of checks, without regard to rules."""
        checks = tuple(names)
        # Checks that are unknown or do not fit the options raise here, where that is a suite error.
        properties = SearchOptions(self.config, checks, **self.options).run_properties
        self.config.chosen_properties(properties)
        if self.goals and not checks:
            checks = (NO_CHECKS,)  # Otherwise the search would look for a deadlock.

        if self.story is not None:
            self._search_after_story(self.story, checks, properties)
        elif self.config.separate:
            self._check_ordinary_runs(properties)
        else:
            self._search(checks, ending=None)
            # Shared variables are detected only in an ordinary run.
            with contextlib.suppress(UsageError):
                graded_run(replace(self.config, max_time=10, max_messages=200))

    def _search_after_story(
        self, story: Runs, checks: tuple[str, ...], properties: Sequence[str]
    ) -> None:
        """Tell a story while checking `properties`, and search for `checks` from where it ends."""
        endings = tell_story(story, properties)
        if self.config.separate:
            # A search cannot give devices separate memory, and random schedules would not reach the
            # story's situation. So the story's own runs have to be enough.
            return
        if not endings:
            if self._awaits_message:
                with contextlib.suppress(CouldNotRun):
                    story.satisfy(NO_CHECKS)  # This reports the silence.
            note = "nothing was searched, because the story missed its situation"
            if self.goals:
                raise CouldNotRun(f"no goal was reached: {note}")
            self.coverage.note(note)
        for ending in endings:
            self._search(checks, ending)

    # -- one search

    def _search(self, checks: tuple[str, ...], ending: StoryEnding | None) -> None:
        """Search from the start or from the end of a story: for violations, and then for goals."""
        with _guard_search():
            options = self._build_options(checks, ending)
            _, answer = run_search(options)
        self._require_success(answer, options, ending)
        self.coverage.note(_describe_extent(answer, options))
        holding = [verdict for verdict in answer.judgements if verdict.outcome == outcomes.HOLDS]
        self.coverage.judged.update(verdict.name for verdict in holding)
        if not answer.is_conclusive:
            self._fall_back_on_runs(options, ending)

        # Report the invariants that could not be evaluated. Skip this if the program has called
        # `todo`, since its unwritten part may be what sets the attributes that they read.
        for name, unevaluated in answer.unevaluated.items():
            if not answer.todos and name not in self.coverage.judged:
                self._report_unevaluated(unevaluated, answer.is_complete)

        for goal in self.goals:
            self._require_goal(goal, options, ending)

    def _build_options(self, checks: tuple[str, ...], ending: StoryEnding | None) -> SearchOptions:
        """Return the options of a search, and create the folder for its recording."""
        if self.recording is not None:
            with contextlib.suppress(OSError):  # In a read-only folder, the verdict is the same.
                self.recording.parent.mkdir(parents=True, exist_ok=True)
        # The recording of a broken rule is the one that the report shows, so it must stay.
        recording = None if self.coverage.rules.broken else self.recording
        if ending is None:
            config = with_byzantine_devices(replace(self.config, is_graded=True), self.byzantine)
            return SearchOptions(config, checks, save=recording, **self.options)
        situation = ending.situation
        config = situation.build_search_config(self.config.type)
        return SearchOptions(config, checks, save=recording, situation=situation, **self.options)

    def _fall_back_on_runs(self, options: SearchOptions, ending: StoryEnding | None) -> None:
        """Check runs in place of a search that could not tell, for whatever reason."""
        if CAN_FINISH in options.checks:  # This is as much of it as a single run can show.
            options = replace(options, checks=(*options.checks, "deadlock"))
        elif not options.checks:  # Unlike a search, runs look for a deadlock only if asked to.
            options = replace(options, checks=tuple(options.quiescent_checks))
        with _guard_search():
            answer = check_fallback_runs(options)
        self._require_success(answer, options, ending)
        self.coverage.judged.update(answer.checked_in_walks)
        self.coverage.note(f"then {plural(answer.walks, 'random schedule')}")
        # Only an ordinary run lasts long enough to show that a program never ends. But it knows
        # neither the story nor the prunes, and would blame the program for what they rule out.
        if ending is None and answer.verdict != BOUNDED:
            self._check_ordinary_runs(self._choose_ordinary_checks(options))
        if options.timers is not None and not self._has_decided_anything(options.checks):
            # The limit only keeps a search finite, and a correct program may need more timeouts.
            self._fall_back_on_runs(replace(options, timers=None), ending)

    def _require_goal(self, goal: Goal, options: SearchOptions, ending: StoryEnding | None) -> None:
        """Search for a goal, and raise `NotPassed` unless some schedule reaches it."""
        with _guard_search():
            answer = search_for_goal(options, goal)
        self._raise_for_todos(answer.todos)
        if answer.counterexample is not None:
            raise self._build_failure(answer.counterexample, options, ending)
        if answer.unevaluated is not None and not answer.todos:
            self._report_unevaluated(answer.unevaluated, answer.is_complete)
        if not answer.is_reached:
            shortfall = "was incomplete"
            if answer.stop_reason in STATE_LIMITS:
                shortfall = "ran out of states"
            raise CouldNotRun(
                f"the search {shortfall}, and neither it nor a random run reached the goal: "
                f"{answer.goal}",
                details=(str(answer.unevaluated.error),) if answer.unevaluated else (),
            )
        [condition] = replace(options, checks=(), invariants=(), goals=(goal,)).conditions()
        self.coverage.judged.add(condition.name)
        self.coverage.note(f"some schedule reaches the goal: {answer.goal}")

    # -- what an answer means for the case

    def _require_success(
        self, answer: ExploreAnswer, options: SearchOptions, ending: StoryEnding | None
    ) -> None:
        """End the case as `Runs.satisfy` would, if the program is unfinished, wrong or silent."""
        self._raise_for_todos(answer.todos)
        example = answer.counterexample
        if example is not None:
            failure = find_device_failure(example.violation)
            is_unwritten = failure is not None and failure.error_name == "NotImplementedError"
            if is_unwritten or may_be_abandoned(exercise_file(self.config), self.config.algorithm):
                # This raises `NotYetImplemented` if the failing run needs the missing part.
                self._build_ordinary_runs().run_without_adversary(example.config, ())
            raise self._build_failure(example, options, ending)

        if self._awaits_message:
            with _guard_search():
                runs = Explorer(options).random_runs(_SUBSTITUTE_RUNS, record=False)
                has_sent = any(run.message_event_count for run in runs)
            if not has_sent:
                (self.story or self._build_ordinary_runs()).satisfy(NO_CHECKS)

    @property
    def _awaits_message(self) -> bool:
        """Whether the program has to send, but has not done so in any ordinary run of the case."""
        return self.case is not None and not self.case.given and not self.coverage.activity.has_sent

    def _raise_for_todos(self, reached_todos: Sequence[str]) -> None:
        todos = [text for text in reached_todos if is_todo_of_case(text, self.case)]
        if todos:
            raise TodoReached("; ".join(todos), todos, gist=todos[0])

    def _report_unevaluated(self, condition: UnevaluatedCondition, is_complete: bool) -> None:
        """Handle a goal or an invariant that could not be evaluated in any state of a search.

        If the search `is_complete` and the condition names something that cannot appear later, its
        error is raised, and the grader works out whether the program or the suite is to blame.
        So is that for an attribute which the device's code never mentions. Otherwise the error only
        becomes a caveat of the case.
        """
        error = condition.error
        if is_complete and not condition.may_appear_later:
            raise error
        if isinstance(error, AttributeError) and isinstance(error.obj, Device):
            spellings = {error.name, f"_{error.name}", "setattr"}
            if spellings.isdisjoint(find_reachable_names(type(error.obj))):
                raise error
        self.coverage.add_caveat(str(condition.error))

    # -- reporting a counterexample

    def _build_failure(
        self, counterexample: Counterexample, options: SearchOptions, ending: StoryEnding | None
    ) -> Failed:
        """Return the exception that ends a case whose search has found a counterexample."""
        violation = counterexample.violation
        invariant_names = [condition.name for condition in options.conditions()]
        if violation.property in invariant_names:
            reason = f"the invariant “{violation.property}” does not hold"
            if violation.reason != DOES_NOT_HOLD:  # It lists the values that were read.
                reason += f": {violation.reason}"
            violation = replace(violation, reason=reason)
            counterexample = replace(counterexample, violation=violation)

        failure = Failed(
            violation.reason,
            expected=NO_FAILURE if violation.property == NO_FAILURE_CHECK else violation.sentence,
            hint=violation.hint,
            evidence=self._build_evidence(counterexample, ending),
            check=violation.property,
        )
        failure.failure_kind = classify_property(violation.property)
        if is_stall(violation):
            failure.failure_kind = FailureKind.STALL
        return failure

    def _build_evidence(
        self, counterexample: Counterexample, ending: StoryEnding | None
    ) -> Evidence:
        config = counterexample.config
        origin = "in an order of events found by search"
        recording = counterexample.recording
        replay = format_recording_command(recording, config) if recording is not None else ""
        story = [] if ending is None else ending.steps
        # If a rule is already broken, the report shows the run of that rule instead.
        needs_page = self.pages and self.coverage.rules.broken is None
        return Evidence(
            run=f"{config.algorithm}, {config.devices} devices, {origin}",
            recording=recording,
            replay=replay,
            window=f"{replay} --gui" if replay else "",
            played=_build_page_data(counterexample) if needs_page else None,
            checks=config.checks,
            trace=lambda: add_story_note(counterexample.trace_causes(), story),
        )

    # -- ordinary runs, for what a search cannot show

    def _choose_ordinary_checks(self, options: SearchOptions) -> list[str]:
        """Return the properties for the ordinary runs that follow a search which could not tell."""
        properties = options.run_properties
        if options.timers is None and self.config.network is None:
            if LIVELOCK in options.checks and "termination" in self.config.promises:
                properties.append("termination")  # This is how a livelock shows in a run.
            return properties
        # Such runs may have more timeouts or faults than the search, so they only fill its gaps.
        return [
            check
            for check in properties
            if self.coverage.judged.isdisjoint(list_violation_names(check, self.config))
        ]

    def _check_ordinary_runs(self, properties: Sequence[str]) -> None:
        runs = self._build_ordinary_runs()
        if self.story is not None:
            configs = [replace(config, max_time=None) for config in runs.configs]
            runs = replace(runs, configs=configs, may_be_silent=True)
        with contextlib.suppress(CouldNotRun):  # `satisfy` sees to it that something was checked.
            runs.satisfy(*properties or [NO_CHECKS])

    def _build_ordinary_runs(self) -> Runs:
        configs = [replace(self.config, seed=seed) for seed in range(1, _SUBSTITUTE_RUNS + 1)]
        return Runs(configs, self.recording, self.case, coverage=self.coverage, pages=self.pages)


@contextlib.contextmanager
def _guard_search() -> Iterator[None]:
    """Context manager for a search: it stops endless loops, and translates errors for the grader.

    A file that cannot be used raises `CouldNotRun`.
    """
    try:
        with strict_watchdog_for_search():
            yield
    except PropertyMistake:  # This kind of `UsageError` is the suite's fault.
        raise
    except ConditionError as error:
        # As for any code of a suite, the grader works out whether the program is to blame.
        cause = error.__cause__ or error
        raise cause from None
    except UsageError as error:
        raise CouldNotRun(str(error)) from None


# -- what the report says


def _describe_extent(answer: ExploreAnswer, options: SearchOptions) -> str:
    """Return a phrase that says which schedules a search without a violation has covered."""
    schedules = f"schedules of {options.config.devices} devices"
    if options.situation is not None:
        schedules += " after the story"

    if not answer.holds:
        if answer.stop_reason in STATE_LIMITS:
            return f"a search of the {schedules} ran out of states too early to tell"
        return f"a search of the {schedules} was inconclusive"
    if options.states == 0:
        return f"{answer.walks:,} random {schedules}"
    if answer.stop_reason == "states":
        return f"some {schedules} (the search ran out of states after {answer.states:,})"
    states = format_state_count(answer.states)
    if answer.stop_reason == "work":
        return f"some {schedules} (the search reached its work limit after {states})"
    if not _has_covered_all_schedules(answer, options):
        return f"some {schedules} ({states})"
    if options.timers is None:
        return f"all {schedules}"
    if options.timers == 0:
        return f"all {schedules} without timeouts"
    return f"all {schedules} with at most {plural(options.timers, 'timeout')} per device"


def _has_covered_all_schedules(answer: ExploreAnswer, options: SearchOptions) -> bool:
    if options.situation is None:
        return answer.verdict == HOLDS
    # A search after a story always counts as bounded, so its verdict is of no use here.
    return answer.is_complete and not options.prunes and not options.skipped_properties


def _build_page_data(counterexample: Counterexample) -> dict[str, Any] | None:
    """Return the data with which a page plays a counterexample, or None if it does not repeat."""
    run = graded_run(counterexample.build_repeating_config())
    original = counterexample.fingerprint
    if original is not None and not take_fingerprint(run).matches(original):
        return None
    return build_page_data(replace(run, violations=[counterexample.violation]))
