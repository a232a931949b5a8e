"""`Schedules`: a search through all orders of messages, as a case of a suite requires it."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, fields, replace
from functools import partial
from pathlib import Path
from typing import Any

from emulators.base import outcomes
from emulators.base.errors import UsageError
from emulators.base.phrases import plural
from emulators.base.usage_error import closest_match
from emulators.explanation.answer import Why
from emulators.explore.answer import HOLDS, STATE_LIMITS, Counterexample, ExploreAnswer
from emulators.explore.byzantine_values import with_byzantine_devices
from emulators.explore.goals import GoalAnswer, search_for_goal
from emulators.explore.monitors.conditions import DOES_NOT_HOLD, ConditionError, Predicate
from emulators.explore.monitors.missing_values import UnevaluatedCondition
from emulators.explore.report import format_state_count
from emulators.explore.run_search import run_search
from emulators.explore.search_options import SearchOptions
from emulators.grading.cases.current_case import CurrentCase
from emulators.grading.execution.graded_run import FAILS
from emulators.grading.execution.run_execution import graded_run
from emulators.grading.failures.evidence import replay_of, with_story
from emulators.grading.failures.failure_order import kind_of_property
from emulators.grading.outcome import CouldNotRun, Evidence, Failed, NotYetImplemented
from emulators.grading.series.coverage import Coverage
from emulators.grading.series.runs import NO_FAILURE, Runs, is_todo_of_case
from emulators.grading.stories.story_ending import StoryEnding, tell_story
from emulators.properties.mistakes import PropertyMistake
from emulators.runs.config import NO_CHECKS
from emulators.runs.run import RunConfig
from emulators.simulation.watchdog import strict_watchdog_for_search

_ORDINARY_RUNS = 10
_BRIEF: dict[str, Any] = {"max_time": 10, "max_messages": 200}
_SET_BY_GRADER = ("config", "checks", "save", "situation")
"""The fields of `SearchOptions` that a suite cannot choose."""
_OTHER_KEYWORDS = (
    *("algorithm", "type", "devices", "settings", "network", "fifo", "byzantine"),
    *("story", "story_type", "decisions"),
)
"""The keywords of `Submission.schedules` that are no such fields."""

Goal = str | Predicate
"""A condition on the devices, as a text such as ``devices[0].leader == 2`` or as a function."""


@dataclass
class Schedules:
    """A search through all schedules of an algorithm, as `Submission.schedules` returns it.

    Nothing runs until you call `satisfy`.
    """

    config: RunConfig
    recording: Path | None = None
    """The file for a run that fails."""
    case: CurrentCase | None = None
    asked: dict[str, Any] = field(default_factory=dict)
    """The bounds of the search, as fields of `SearchOptions`."""
    coverage: Coverage = field(default_factory=Coverage)
    goals: Sequence[Goal] = ()
    story: Runs | None = None
    """The runs of the story at whose end the search starts."""
    byzantine: Sequence[int] = ()

    def satisfy(self, *checks: str, rules: Sequence[str] = ()) -> None:
        """Search all schedules. Raise `Failed` if one violates a property, or none reaches a goal.

        `checks` are names as after ``--check``, and `rules` work as in `Runs.satisfy`. Without any
        checks, invariants or goals, the search looks for a deadlock. Raises `CouldNotRun` if the
        file cannot be loaded, and `NotYetImplemented` if the program misses a goal and has
        called `todo`.
        """
        self.coverage.rules.check(self._satisfy, checks, rules, self.config)

    def _satisfy(self, names: Sequence[str]) -> None:
        checks = tuple(names)
        # Checks that are unknown or do not fit the options raise here, where that is a suite error.
        properties = SearchOptions(self.config, checks, **self.asked).run_properties
        self.config.chosen_properties(properties)
        if self.goals and not checks:
            checks = (NO_CHECKS,)

        endings = [] if self.story is None else tell_story(self.story, properties)
        if self.config.separate:
            self._satisfy_in_ordinary_runs(properties)
        elif self.story is None:
            self._search(checks, ending=None)
            with contextlib.suppress(UsageError):
                graded_run(replace(self.config, **_BRIEF))  # shows the variables that devices share
        elif not endings:
            note = self.coverage.add_caveat if self.goals else self.coverage.note
            note("nothing was searched, because the story missed its situation")
        else:
            for ending in endings:
                self._search(checks, ending)

    def _search(self, checks: tuple[str, ...], ending: StoryEnding | None) -> None:
        """Search from the start or from the end of a story: for violations, and then for goals."""
        with _as_verdict():
            options = self._options(checks, ending)
            _, answer = run_search(options)
        if answer.counterexample is not None:
            raise _failure(answer.counterexample, options, ending)
        self.coverage.note(_describe_extent(answer, options))
        if not answer.todos:  # An unfinished program may lack anything.
            has_seen_everything = answer.is_complete and options.timers is None
            for unevaluated in answer.unevaluated.values():
                self._report_unevaluated(unevaluated, has_seen_everything)
        if ending is not None:
            # The story alone may have given these properties nothing to check.
            checked = [
                verdict.name for verdict in answer.judgements if verdict.outcome == outcomes.HOLDS
            ]
            self.coverage.add_judgements(checked, unjudged={})

        for goal in self.goals:
            self._require_goal(goal, options, ending)

    def _require_goal(self, goal: Goal, options: SearchOptions, ending: StoryEnding | None) -> None:
        with _as_verdict():
            answer = search_for_goal(options, goal)
        todos = [text for text in answer.todos if is_todo_of_case(text, self.case)]
        if todos:
            raise NotYetImplemented("; ".join(todos), gist=todos[0])
        if answer.counterexample is not None:
            raise _failure(answer.counterexample, options, ending)
        if answer.unevaluated is not None and not answer.todos:
            self._report_unevaluated(answer.unevaluated, answer.is_complete)
        if answer.is_reached:
            self.coverage.note(f"some schedule reaches the goal: {answer.goal}")
        else:
            self.coverage.add_caveat(_describe_open_goal(answer))

    def _report_unevaluated(self, condition: UnevaluatedCondition, is_complete: bool) -> None:
        """Raise the error of a condition that names something which cannot exist, or else note it.

        As for any code of a suite, the grader then works out whether the program is to blame.
        """
        if is_complete and not condition.may_appear_later:
            raise condition.error
        self.coverage.add_caveat(str(condition.error))

    def _options(self, checks: tuple[str, ...], ending: StoryEnding | None) -> SearchOptions:
        if self.recording is not None:
            with contextlib.suppress(OSError):  # a read-only folder: the verdict is the same
                self.recording.parent.mkdir(parents=True, exist_ok=True)
        # The recording of a broken rule is the one that the report shows.
        recording = None if self.coverage.rules.broken else self.recording
        if ending is None:
            config = with_byzantine_devices(self.config, self.byzantine)
            return SearchOptions(config, checks, save=recording, **self.asked)
        situation = ending.situation
        config = situation.search_config(self.config.type)
        return SearchOptions(config, checks, save=recording, situation=situation, **self.asked)

    def _satisfy_in_ordinary_runs(self, checks: Sequence[str]) -> None:
        """Check some random schedules, because a search cannot give devices separate memory."""
        if self.story is not None:
            return  # Its runs have been checked, and ordinary ones would not reach its situation.
        configs = [replace(self.config, seed=seed) for seed in range(1, _ORDINARY_RUNS + 1)]
        with contextlib.suppress(CouldNotRun):  # an inconclusive search passes too
            Runs(configs, self.recording, self.case, coverage=self.coverage).satisfy(*checks)


def check_search_options(
    config: RunConfig, options: Mapping[str, Any], goals: Sequence[Goal], has_story: bool
) -> None:
    """Raise `TypeError` or `ValueError`, which are suite errors, for options that make no sense."""
    # Earlier releases passed any field of `SearchOptions` on, so those are still accepted.
    known = [option.name for option in fields(SearchOptions) if option.name not in _SET_BY_GRADER]
    for name in options:
        if name not in known:
            suggestion = closest_match(name, [*known, *_OTHER_KEYWORDS])
            advice = f"did you mean {suggestion}?" if suggestion else "see the reference for suites"
            raise TypeError(f"schedules has no keyword {name!r}; {advice}")
    if has_story and options["symmetric"]:
        raise ValueError("schedules: after a story, the devices are not symmetric")
    try:
        SearchOptions(config, goals=tuple(goals), **options)
    except UsageError as error:
        raise ValueError(f"schedules: {error}") from None


def named_conditions(
    conditions: Sequence[Goal] | Mapping[str, Predicate], keyword: str
) -> list[Goal]:
    """Return the goals or invariants of a case, with a name for each function in the report.

    `keyword` is the argument of `schedules` that has them. Raises `TypeError` for anything else.
    """
    if isinstance(conditions, Mapping):
        return [
            _with_description(function, description, keyword)
            for description, function in conditions.items()
        ]
    if isinstance(conditions, str) or callable(conditions):
        raise TypeError(f"{keyword} takes a list of conditions, or a dictionary that names each")
    named: list[Goal] = []
    for number, condition in enumerate(conditions, start=1):
        if isinstance(condition, str) or getattr(condition, "__name__", "") not in ("", "<lambda>"):
            named.append(condition)
        else:
            description = f"condition {number} of the case is true"
            named.append(_with_description(condition, description, keyword))
    return named


def _with_description(function: Predicate, description: str, keyword: str) -> Predicate:
    if not callable(function):
        raise TypeError(f"{keyword}: expected a function of the devices, not {function!r}")
    described = partial(function)
    described.__doc__ = description
    return described


@contextlib.contextmanager
def _as_verdict() -> Iterator[None]:
    """Context manager for a search, in which a file that cannot be used raises `CouldNotRun`."""
    try:
        with strict_watchdog_for_search():
            yield
    except PropertyMistake:
        raise
    except ConditionError as error:
        # As for any code of a suite, the grader works out whether the program is to blame.
        raise error.__cause__ or error from None
    except UsageError as error:
        raise CouldNotRun(str(error)) from None


def _describe_extent(answer: ExploreAnswer, options: SearchOptions) -> str:
    """Return what a search that has found nothing wrong has seen."""
    schedules = f"schedules of {options.config.devices} devices"
    if options.situation is not None:
        schedules += " after the story"
    has_run_out = answer.stop_reason in STATE_LIMITS
    if not answer.holds:
        outcome = "ran out of states too early to tell" if has_run_out else "was inconclusive"
        return f"a search of the {schedules} {outcome}"
    if options.states == 0:
        return f"{answer.walks:,} random {schedules}"
    if answer.stop_reason == "states":
        return f"some {schedules} (the search ran out of states after {answer.states:,})"
    if answer.stop_reason == "work":
        states = format_state_count(answer.states)
        return f"some {schedules} (the search ran out of steps after {states})"
    if not _covers_all_schedules(answer, options):
        return f"some {schedules} ({format_state_count(answer.states)})"
    if options.timers is None:
        return f"all {schedules}"
    if options.timers == 0:
        return f"all {schedules} without timeouts"
    return f"all {schedules} with at most {plural(options.timers, 'timeout')} per device"


def _covers_all_schedules(answer: ExploreAnswer, options: SearchOptions) -> bool:
    if options.situation is None:
        return answer.verdict == HOLDS
    # The verdict does not tell, because a situation always counts as one of its bounds.
    return answer.is_complete and not options.prunes and not options.skipped_properties


def _describe_open_goal(answer: GoalAnswer) -> str:
    """Return why a search could not tell whether a goal can be reached."""
    if answer.stop_reason in STATE_LIMITS:
        return f"the search ran out of states before it reached the goal: {answer.goal}"
    return f"an incomplete search did not reach the goal: {answer.goal}"


def _failure(example: Counterexample, options: SearchOptions, ending: StoryEnding | None) -> Failed:
    violation = example.violation
    if any(invariant.name == violation.property for invariant in options.conditions()):
        values = "" if violation.reason == DOES_NOT_HOLD else f": {violation.reason}"
        reason = f"the invariant “{violation.property}” does not hold{values}"
        violation = replace(violation, reason=reason)
        example = replace(example, violation=violation)
    sentence = NO_FAILURE if violation.property == FAILS else violation.sentence
    evidence = _evidence(example, ending)
    failure = Failed(violation.reason, sentence, violation.hint, evidence, check=violation.property)
    failure.failure_kind = kind_of_property(violation.property)
    return failure


def _evidence(example: Counterexample, ending: StoryEnding | None) -> Evidence:
    config = example.config
    recording = example.recording
    replay = replay_of(recording, config) if recording is not None else ""
    schedule = "one of all schedules" if ending is None else "one of all schedules after the story"

    def trace() -> Why:
        return with_story(example.trace_causes(), () if ending is None else ending.lines)

    return Evidence(
        run=f"{config.algorithm}, {schedule}, {config.devices} devices",
        recording=recording,
        replay=replay,
        window=f"{replay} --gui" if replay else "",
        checks=config.checks,
        trace=trace,
    )
