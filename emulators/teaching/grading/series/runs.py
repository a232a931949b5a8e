"""`Runs`: a series of runs of a submission, and the ways in which a test case checks them.

The class begins with the methods that suites call. The main one is `satisfy`: `_check_series`
performs its runs in batches of one size, and picks the best failure of the first batch that has
one. `_blame_in_comparison` compares that run with others, and `blame` turns it into a `Failed`.
"""

from __future__ import annotations

import linecache
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import groupby
from math import inf
from pathlib import Path
from types import FrameType

from emulators.engine.simulation.faults.adversary import Adversary
from emulators.execution.properties.assertions import SEQUENCE, is_failed_check
from emulators.execution.properties.mistakes import mistake_in_frame
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.config import NO_CHECKS, RunConfig
from emulators.support.base.cannot_tell import CannotTell
from emulators.support.base.errors import Unresponsive
from emulators.teaching.grading.current_case import CurrentCase
from emulators.teaching.grading.dropped_results import UNUSED_ANSWER, UNUSED_RUNS, require_use
from emulators.teaching.grading.execution.builtin_checks import EFFORT_CHECK, NO_FAILURE_CHECK
from emulators.teaching.grading.execution.case_run import explain_silence, run_for_case
from emulators.teaching.grading.execution.graded_run import Answer, GradedRun, Judgement
from emulators.teaching.grading.execution.run_execution import Repair, graded_run
from emulators.teaching.grading.execution.unfinished_parts import raise_if_unfinished
from emulators.teaching.grading.failures.closeness import (
    FurtherRuns,
    TriedRun,
    build_comparison_key,
    count_failures,
    describe_closeness,
    is_due_to_scenario,
)
from emulators.teaching.grading.failures.evidence import (
    build_evidence,
    build_page_data,
    describe_run,
)
from emulators.teaching.grading.failures.failure_order import (
    add_flood,
    add_wrong_address,
    classify_failed_run,
    list_violations_despite_stall,
)
from emulators.teaching.grading.failures.failure_summary import build_failure
from emulators.teaching.grading.failures.failure_tracing import prepare_tracing
from emulators.teaching.grading.failures.short_runs import (
    ShrinkFunction,
    estimate_shown_length,
    shorten_run,
)
from emulators.teaching.grading.outcome import (
    Evidence,
    Failed,
    FailureKind,
    NothingToCheck,
    NotPassed,
)
from emulators.teaching.grading.series.coverage import Coverage, explain_lack_of_checks
from emulators.teaching.grading.series.idle_checks import explain_idle_checks, list_checks_of_end
from emulators.teaching.grading.series.rules import list_violation_names
from emulators.teaching.grading.series.run_batches import EconomicalRunner, run_batch
from emulators.teaching.grading.series.run_limits import Budget, build_limit_options
from emulators.teaching.grading.stories.situations import Situations
from emulators.teaching.grading.stories.story_runner import STORY, StoryRunner

__roles__ = ("takes_suite_calls", "runs_program")

_DEFAULT_CONTEXT = "the first run that fails"


@dataclass
class Runs:
    """A series of runs, smallest first, as `Submission.runs` returns it.

    Nothing runs until you use the series. Call `satisfy`, or loop over the series and `assert`
    something about each finished `GradedRun`. Such a loop raises `Failed` for a run in which a
    device fails, and the case fails if no run sends a message. It shows the first failing run as it
    is, whereas `satisfy` looks for the shortest.

    `first + second` joins two series into one, so that a check needs something to check in only one
    of them. Neither may have a story or an adversary, and both must have the same `with_checks`.
    The `judged_apart` and `smaller` of the first apply to all runs.
    """

    configs: list[RunConfig]
    """The configuration of each run."""
    recording: Path | None = None
    """The file to which the shortest failing run is written."""
    case: CurrentCase | None = None
    shown: bool = True
    """Whether a failure comes with its run as evidence."""
    judged_apart: str = ""
    """A function of the program whose exceptions do not count, because a check is more precise."""
    always: tuple[Judgement, ...] = ()
    """Checks that apply to every run, after the others."""
    repair: Repair | None = None
    """Runs with a repair have no recording, because no command could replay them."""
    coverage: Coverage = field(default_factory=Coverage)
    adversary: Callable[[RunConfig], Adversary] | None = None
    """A function that creates the adversary of a run."""
    pages: bool = True
    """Whether the evidence can be played in an HTML page."""
    evidence_builder: Callable[[GradedRun, str], Evidence] | None = None
    """A function that replaces `build_evidence`. It takes the failed run and the context."""
    until_failure: bool = False
    """Whether the first failing run is reported, rather than the shortest."""
    smaller: Sequence[Callable[[], Runs]] = ()
    """Functions that return runs which may be shown instead of a long one."""
    may_be_silent: bool = False
    """Whether the case passes even if no run sends a message, because a search follows."""
    story: object = None
    """The function that the `adversary` plays, if it is a story."""
    endless_pilots: list[GradedRun] | None = None
    """The pilot runs that have used up their limits, which later cases need not repeat."""

    def __len__(self) -> int:
        return len(self.configs)

    def __iter__(self) -> Iterator[GradedRun]:
        """Perform and yield the runs one by one. Raises `Failed` for a run that fails."""
        for run in self._iter_passing_runs():
            seen = self.coverage.activity.hand_to_case(run, self)
            seen.in_loop_until = inf
            try:
                yield run
            except GeneratorExit:
                # Only the order tells whether a `break` or a failed `assert` has ended the loop.
                seen.in_loop_until = next(SEQUENCE)
                raise
            seen.in_loop_until = 0

    def _iter_passing_runs(self) -> Iterator[GradedRun]:
        for run in run_batch(self.configs, self._bind_checks(()), self.coverage):
            if run.violations:
                raise self.blame(run)
            yield run

    def __add__(self, other: Runs) -> Runs:
        if self.adversary is not None or other.adversary is not None:
            raise ValueError("runs with a story or an adversary cannot be joined")
        if self.always != other.always:
            raise ValueError("runs with different checks cannot be joined: call with_checks last")
        return replace(self, configs=self.configs + other.configs)

    def with_limits(self, limits: Budget) -> Runs:
        """Return the same runs with other limits. Those that `limits` omits stay as they are."""
        require_use(UNUSED_RUNS)
        configs = [
            replace(config, **build_limit_options(limits, config.devices))
            for config in self.configs
        ]
        return replace(self, configs=configs)

    def with_checks(self, *judgements: Judgement) -> Runs:
        """Return the same runs with checks that apply to each of them, after all other checks.

        Such a check may also just collect the runs, or clean up after them.
        """
        require_use(UNUSED_RUNS)
        return replace(self, always=(*self.always, *judgements))

    def satisfy(
        self,
        *judgements: Judgement,
        each: bool = False,
        rules: Sequence[Judgement] = (),
        fallback: Sequence[Judgement] = (),
    ) -> None:
        """Perform the runs, and raise `Failed` if one of them fails a check. Each check is a
        `Judgement`, as in `runs.satisfy("termination", everybody_agrees)`. Unless a story makes
        the demands, there has to be a check. Pass `"none"` if it is enough that no device fails.

        - `each`: by default, the outcome is *not tested* if no check has anything to check in any
          run. With `each=True`, that is the outcome even if just one of the checks never has.
        - `rules`: checks of how the lecture's text does something, which a correct variant of the
          algorithm might break. If one of them fails, the runs are repeated without them, and the
          case goes on. If nothing else fails, it keeps three quarters of its points. The other
          checks of the case must therefore be enough to fail a program that skips the algorithm.
        - `fallback`: weaker checks that replace the rules once the case has seen a broken one, such
          as the invariant that a rule protects. They count as guarantees.

        Whatever the checks are, a run fails if a device raises an exception, loops endlessly, or
        enters an occupied critical section. The case also fails if no run sends a message, unless
        it tests provided code. A run whose devices never terminate, or are all waiting, is accepted
        unless you check `"termination"`. The outcome is *not implemented yet* if a run calls a
        `todo` that is not just left over, or raises `NotImplementedError`, or if a failing run has
        called a method that is still an earlier template's stub.

        After a failure, the remaining runs with the same number of devices are still performed,
        unless they are long. The shortest failing run is reported, with its explanation and the
        command that replays it. A run with an exception is preferred, and one that merely does not
        end, or stalls, comes last. A few runs of other sizes show whether the size matters. A long
        run is shrunk first, which works best if it violates a property that the algorithm promises.
        """
        self._note_checks((*judgements, *rules, *self.always), caller=sys._getframe(1))
        # In a recording, "none" would keep a replay from showing what a story has found.
        judgements = tuple(check for check in judgements if check != NO_CHECKS)
        check_series = partial(self._check_series, each=each)
        self.coverage.rules.check(check_series, judgements, rules, self.configs[0], fallback)

    def passes(
        self, *judgements: Judgement, each: bool = False, until_failure: bool = False
    ) -> bool:
        """Check the runs as `satisfy` does, but return False instead of raising `Failed`.

        No run is shrunk or recorded. With `until_failure`, the first run that fails is the last.
        """
        probe = replace(self, shown=False, until_failure=until_failure or self.until_failure)
        self.coverage.activity.has_asked_passes = True
        try:
            probe._check_series(judgements, each)
        except Failed:
            require_use(UNUSED_ANSWER)
            return False
        return True

    def first_run(self) -> GradedRun:
        """Perform only the first run, and return it. Raises `Failed` if a device fails in it."""
        run = next(self._iter_passing_runs())
        self.coverage.activity.hand_to_case(run, self)
        return run

    def pilot(self) -> GradedRun | None:
        """Perform the first run to see how the program behaves, before you choose further runs.

        Returns None if a device fails in it. Leave it to the further runs to report that.
        """
        known_runs = self.endless_pilots
        if known_runs is None or self.always or self.repair or self.adversary:
            known_runs = []  # The configuration does not determine such a run.
        for known_run in known_runs:
            if known_run.config == self.configs[0]:
                run = replace(known_run, violations=[], possible_slips=[])
                self.coverage.add(run)
                self.coverage.activity.hand_to_case(run, self)
                return run

        try:
            run = replace(self, shown=False).first_run()
        except Failed:
            return None
        # Each case has its own view of failures and unfinished parts.
        if run.stopped_by and not run.failures and not run.todos:
            known_runs.append(run)
        return run

    def floods(self, check: Callable[[GradedRun], Answer] | None = None) -> bool:
        """Return whether the `pilot` run shows a program for which full-length runs are too costly.

        By default, that is so if the run does not end by itself. If correct programs need not end,
        pass a `check` that only a flood fails. A run in which a device fails is not a flood.
        """
        run = self.pilot()
        if run is None:
            return False
        if check is None:
            return run.ended != "done"
        try:
            return bool(check(run))
        except AssertionError as error:
            if not is_failed_check(error):
                raise
            return True

    def observe(self, *judgements: Judgement) -> GradedRun:
        """Perform the first run outside the case, and return it whatever goes wrong in it.

        Look at `run.failures` for failed devices, and at `run.violations` for failed checks. The
        report does not count the run. Raises `UsageError` if the file cannot be loaded.
        """
        config = self.configs[0]
        checks = (*judgements, *self.always)
        adversary = self._create_adversary(config)
        run = graded_run(config, checks, repair=self.repair, adversary=adversary)
        self.coverage.activity.add(run)
        self.coverage.activity.hand_to_case(run, self)
        return run

    def satisfy_only(self, judgement: Judgement, context: str = _DEFAULT_CONTEXT) -> None:
        """`observe` the first run, and raise `Failed` only if it fails this one check.

        Use it to expose a shortcut in a run that even a correct program need not survive, so that
        exceptions in the devices must not count. `context` tells the student what is special about
        the run.
        """
        self.coverage.activity.has_checked = True
        run = self.observe(judgement)
        names = list_violation_names(judgement, run.config)
        for violation in run.violations:
            if violation.property in names:
                raise self.blame(run, context, violation)

    def satisfy_once(self, check: Callable[[GradedRun], Answer]) -> None:
        """`observe` the runs until one passes a check, and raise `Failed` if none does.

        Use it to require that a situation arises at all, if a correct program may miss it in any
        single run. Exceptions in the devices do not count.
        """
        self.coverage.activity.has_checked = True
        for config in self.configs[1:]:
            run = replace(self, configs=[config]).observe(check)
            names = list_violation_names(check, config)
            if not any(violation.property in names for violation in run.violations):
                return
        # The first run comes last, because it is the smallest, and so the best example.
        self.satisfy_only(check, "as in all others")

    def blame(
        self,
        run: GradedRun,
        context: str = _DEFAULT_CONTEXT,
        violation: Violation | None = None,
        shortens: bool = True,
        share: tuple[int, int] | None = None,
        shrink: ShrinkFunction | None = None,
    ) -> Failed:
        """Return a `Failed` that has one of the runs as its evidence, as in
        `raise runs.blame(run, violation=run.wrong("the ring needs more rounds than the star"))`.

        Prefer this to a bare `Failed`, which has no run that the student could replay.

        - `context`: how the run was chosen. The report shows it after the run's name.
        - `violation`: what is wrong with the run. By default, that is its own first violation.
        - `shortens`: whether a shorter run may be shown instead. That never happens if you pass a
          `violation`, because the grader could not find it again in another run.
        - `share`: the number of runs that have failed, and the number of all runs.
        - `shrink` is for the framework's own use.
        """
        require_use("this failure is built, but not raised: write raise before it, or use assert")
        if violation is not None:
            run.violations.insert(0, violation)
        elif shortens:
            run = self._shorten(run, shrink)
        run.violations[0] = add_wrong_address(run)
        run.violations[0] = add_flood(run)
        return build_failure(run, self._collect_evidence(run, context, share))

    # -- single runs, for the framework

    def run_with_adversary(self, config: RunConfig, judgements: Sequence[Judgement]) -> GradedRun:
        """Perform one run, with a new adversary or story if the series has one."""
        run = self._run(config, judgements, self._create_adversary(config))
        self.coverage.activity.latest_story = None if self.story is None else (run, self)
        if run.exposed is not None:
            broken_run = replace(run, violations=[run.exposed])
            context = "the run that breaks it"
            show_run = partial(self._collect_evidence, broken_run, context, share=None)
            self.coverage.exposed = (run.exposed, show_run)
        return run

    def run_without_adversary(
        self, config: RunConfig, judgements: Sequence[Judgement]
    ) -> GradedRun:
        """Perform one run whose faults are all in its configuration, such as a recorded attack."""
        return self._run(config, judgements, adversary=None)

    def retell_story(self, run: GradedRun, deadline: int) -> GradedRun:
        """Repeat the story of a run, but give up on its last expectation at the tick `deadline`."""
        # Drop the recorded attack and checks, since the story and the judgements recreate them.
        config = replace(run.config, attack=None, checks=())
        runner = self._create_adversary(config)
        assert isinstance(runner, StoryRunner)
        runner.deadlines[run.expects_since] = deadline
        return self._run(config, run.judgements, runner)

    def iter_smaller_runs(
        self, judgements: Sequence[Judgement]
    ) -> Iterator[tuple[GradedRun, Runs]]:
        """Perform the `smaller` runs, and yield each with the series that it belongs to.

        A series that this program cannot run is skipped.
        """
        for build_series in self.smaller:
            with suppress(NotPassed, CannotTell):
                smaller = build_series()
                series = replace(self, configs=smaller.configs, adversary=smaller.adversary)
                for config in series.configs:
                    yield series.run_with_adversary(config, judgements), series

    def _bind_checks(self, judgements: Sequence[Judgement]) -> Callable[[RunConfig], GradedRun]:
        return partial(self.run_with_adversary, judgements=(*judgements, *self.always))

    def _create_adversary(self, config: RunConfig) -> Adversary | None:
        return None if self.adversary is None else self.adversary(config)

    def _run(
        self, config: RunConfig, judgements: Sequence[Judgement], adversary: Adversary | None
    ) -> GradedRun:
        return run_for_case(
            config,
            judgements,
            case=self.case,
            judged_apart=self.judged_apart,
            repair=self.repair,
            adversary=adversary,
        )

    # -- checking the whole series

    def _note_checks(self, checks: Sequence[Judgement], caller: FrameType) -> None:
        """Record for the case whether a call of `satisfy` can fail, and what it cannot check."""
        activity = self.coverage.activity
        problem = explain_idle_checks(checks, self.story, self.configs[0])
        if problem is None:
            activity.has_checked = True
        else:
            activity.idle_call = mistake_in_frame(problem, caller)
            # A computed list of checks may be empty, and a story may collect something for its
            # case. Whether such a case has checked anything shows only when it is over.
            line = linecache.getline(caller.f_code.co_filename, caller.f_lineno)
            if self.story is None and self._must_send and "satisfy()" in line:
                raise activity.idle_call
        if self.story is not None and not self.may_be_silent:
            for name in list_checks_of_end(checks, self.configs[0]):
                self.coverage.add_caveat(f"a story has stopped its runs before {name} was checked")

    def _check_series(self, judgements: Sequence[Judgement], each: bool) -> None:
        """Do the work of `satisfy` for one set of checks, without regard to rules."""
        # Raise for an unknown name here, where it counts as a suite error.
        self.configs[0].chosen_properties(name for name in judgements if isinstance(name, str))

        tally = _SeriesTally(self._has_scenario, judged=self._find_credited_checks(judgements))
        runner = EconomicalRunner(self._bind_checks(judgements), self.coverage, len(self))
        for batch in self._iter_batches(tally.situations):
            runs = run_batch(batch, runner.run, self.coverage)
            if failed_runs := self._collect_failed_runs(runs, tally):
                raise self._blame_best_run(failed_runs, tally, judgements)

        if self._must_send and not tally.has_sent:
            assert tally.last_run is not None
            raise self.blame_silence(tally.last_run)
        idle_reason = explain_lack_of_checks(tally.judged, tally.unjudged, each)
        if idle_reason is not None:
            raise NothingToCheck(idle_reason)
        self._get_passed_runs(judgements).extend(tally.runs)

    def _find_credited_checks(self, judgements: Sequence[Judgement]) -> set[str]:
        """Return the names of the `judgements` that need not find anything to check in this series.

        This applies only to provided code, which may be stuck by design in some series. It is then
        enough that an earlier series of the case has given the check something to examine.
        """
        if self.case is None or not self.case.given:
            return set()
        names = {
            judgement if isinstance(judgement, str) else getattr(judgement, "name", "")
            for judgement in judgements
        }
        return names & self.coverage.judged

    def _iter_batches(self, situations: Situations) -> Iterator[list[RunConfig]]:
        """Yield the runs of each size together, and then extra runs while a situation is missed."""
        for _, same_size in groupby(self.configs, key=lambda config: config.devices):
            yield list(same_size)
        for config in situations.iter_extra_runs(self.configs):
            yield [config]

    def _collect_failed_runs(
        self, runs: Iterator[GradedRun], tally: _SeriesTally
    ) -> list[GradedRun]:
        """Add the runs to `tally`, and return those that fail."""
        failed_runs = []
        for run in runs:
            tally.add(run)
            if run.violations:
                failed_runs.append(run)
                if self.until_failure:
                    break
        return failed_runs

    def _blame_best_run(
        self, failed_runs: Sequence[GradedRun], tally: _SeriesTally, judgements: Sequence[Judgement]
    ) -> Failed:
        """Return the `Failed` for the run that is best to report.

        If that is a stall, it still decides the points, since a case may excuse other failures. But
        any violation of these runs is shown in its place.
        """
        best_run = min(failed_runs, key=self._rank_failure)
        failure = self._blame_in_comparison(best_run, tally, judgements)
        if failure.failure_kind is not FailureKind.STALL:
            return failure

        runs = [replace(run, violations=list_violations_despite_stall(run)) for run in failed_runs]
        if violating_runs := [run for run in runs if run.violations]:
            shown_run = min(violating_runs, key=self._rank_failure)
            failure.shown_instead = self._blame_in_comparison(shown_run, tally, judgements)
        return failure

    def _rank_failure(self, run: GradedRun) -> tuple[FailureKind, int]:
        """Return a key by which to choose the failing run that is blamed: the lower, the better.

        The kind counts even if no run is shown, because a case may award points by what has failed.
        """
        length = estimate_shown_length(run) if self.shown else run.length
        return classify_failed_run(run), length

    def _get_passed_runs(self, judgements: Sequence[Judgement]) -> list[TriedRun]:
        """Return the list of the case's passed runs that can be compared with this series."""
        key = (build_comparison_key(self.configs[0]), tuple(judgements))
        return self.coverage.get_passed_runs(key)

    @property
    def _has_scenario(self) -> bool:
        return self.adversary is not None or self.configs[0].network is not None

    @property
    def _must_send(self) -> bool:
        """Whether the case fails if none of these runs sends a message."""
        return self.case is not None and not self.case.given and not self.may_be_silent

    # -- reporting a failure

    def blame_assertion(self, run: GradedRun, violation: Violation) -> Failed:
        """Return the failure for an `assert` in a case's own code, unless work is unfinished."""
        if self.case is not None:
            violation = replace(
                violation, property=f"test_{self.case.name}", sentence=self.case.sentence
            )
        run.violations.insert(0, violation)
        raise_if_unfinished(run, run.failures, self.case, self.repair)
        return self.blame(run, "the failed check uses this run", shortens=False)

    def blame_silence(self, run: GradedRun) -> Failed:
        """Return the failure of a series in which no run sends a message, with `run` as an example.

        Raises `NotYetImplemented` instead if unfinished work explains the silence.
        """
        run.violations.append(explain_silence(run))
        raise_if_unfinished(run, failures=[], case=self.case, repair=self.repair)
        if run.violations[0].property == NO_FAILURE_CHECK:
            context = "no run sends a message"
        else:
            context = "nor in any other run"  # This continues "no device sends a message".
        return self.blame(run, context, share=(len(self), len(self)))

    def show_failure_of_case(self, run: GradedRun, violation: Violation) -> Evidence | None:
        """Return a run as evidence of a failure that the case itself has raised after that run."""
        # The case may have made the run quietly, because it expected the run to fail.
        series = replace(self, shown=True)
        run = replace(run, violations=[violation])
        return series._collect_evidence(run, "the last run of the case", share=None)

    def _blame_in_comparison(
        self, run: GradedRun, tally: _SeriesTally, judgements: Sequence[Judgement]
    ) -> Failed:
        """Return the `Failed` for a run, with a note on the runs in which the program passes.

        The run is shortened for the report. If the series has sent no message at all, that silence
        is reported in place of the violation.
        """
        # Silence is the likely cause of a failed check, or of a wait in vain. It does not explain
        # an exception, and a story that gives up at once may not have let anybody send.
        violation = run.violations[0]
        is_error = violation.property in (NO_FAILURE_CHECK, EFFORT_CHECK)
        has_own_reason = is_error or (violation.property == STORY and not violation.is_timeout)
        is_silent = self._must_send and not tally.has_sent and not has_own_reason
        silence = explain_silence(run) if is_silent else None

        tried = self._collect_comparable_runs(run, tally, judgements)
        shown_run = run if is_silent else self._shorten(run)
        if shown_run.config.devices != run.config.devices:
            tried.append(TriedRun.from_run(shown_run, self._has_scenario))
        failure = self.blame(
            shown_run,
            context=describe_closeness(tried),
            violation=silence,
            shortens=False,
            share=(count_failures(tried), len(tried)),
        )

        # The case's hint is about its special network, so it fits only if that is to blame.
        is_network_to_blame = self.adversary is None and is_due_to_scenario(tried)
        needs_hint = not failure.hint and failure.failure_kind is not FailureKind.ERROR
        if self.case is not None and is_network_to_blame and needs_hint:
            failure.hint = self.case.hint
        return failure

    def _collect_comparable_runs(
        self, failed_run: GradedRun, tally: _SeriesTally, judgements: Sequence[Judgement]
    ) -> list[TriedRun]:
        """Return the runs of this series, of similar earlier ones, and a few that are tried now."""
        if failed_run.story:  # Each story checks something else.
            return list(tally.runs)
        tried = self._get_passed_runs(judgements) + tally.runs
        if self._needs_evidence:
            perform_run = self._bind_checks(judgements)
            tried += FurtherRuns(failed_run, perform_run).try_variants(
                self.configs, tried, has_adversary=self.adversary is not None
            )
        return tried

    @property
    def _needs_evidence(self) -> bool:
        """Whether a failure needs full evidence.

        If a rule is already broken, the report shows the run of that rule instead.
        """
        return self.shown and self.coverage.rules.broken is None

    def _shorten(self, run: GradedRun, shrink: ShrinkFunction | None = None) -> GradedRun:
        """Return a shorter version of a failed run, unless the student could not replay it."""
        if not self._needs_evidence or self.repair:
            return run
        try:
            short_run = shorten_run(run, self, shrink)
        except Unresponsive:  # A variant that stalls must not replace the failure.
            return run
        short_run.flood = run.flood  # It may end before the messages have piled up.
        return short_run

    def _collect_evidence(
        self, run: GradedRun, context: str, share: tuple[int, int] | None
    ) -> Evidence | None:
        """Return only as much evidence as the report will use."""
        if not self.shown:
            return None
        trace = prepare_tracing(run, self.repair)
        if not self._needs_evidence:
            # The report has just one line on this run, but that needs the names of its devices.
            return Evidence(describe_run(run.config), trace=trace)
        if self.repair:
            page_data = build_page_data(run, self.repair) if self.pages else None
            evidence = Evidence(f"{describe_run(run.config)}; {context}", played=page_data)
        elif self.evidence_builder is not None:
            evidence = self.evidence_builder(run, context)
        else:
            evidence = build_evidence(run, context, self.recording, page=self.pages)
        return replace(evidence, share=share, trace=trace)


@dataclass
class _SeriesTally:
    """What the runs of one call of `satisfy` have shown so far."""

    has_scenario: bool
    judged: set[str]
    """The names of the checks that have had something to check."""
    unjudged: dict[str, str] = field(default_factory=dict)
    """For each check that had nothing to check in some run, the latest reason."""
    runs: list[TriedRun] = field(default_factory=list)
    situations: Situations = field(default_factory=Situations)
    has_sent: bool = False
    """Whether any run has sent a message."""
    last_run: GradedRun | None = None

    def add(self, run: GradedRun) -> None:
        self.runs.append(TriedRun.from_run(run, self.has_scenario))
        self.situations.add(run.reached)
        self.judged.update(run.judged)
        self.unjudged |= run.unjudged
        if run.statistics.sent:
            self.has_sent = True
        self.last_run = run
