"""`Stress`: a series of runs against the adversary of the `stress` command, for a test case.

Properties that are given by name meet the full adversary, as in that command. Any other check needs
a `GradedRun`, and so gets ordinary runs against a milder adversary.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from functools import partial

from emulators.engine.simulation.faults.adversary import Adversary
from emulators.engine.simulation.watchdog import strict_watchdog
from emulators.execution.properties.mistakes import PropertyMistake
from emulators.execution.runs.config import NO_CHECKS
from emulators.execution.runs.failure_model import FailureModel
from emulators.search.stress.counterexamples import shrink_failure
from emulators.search.stress.model import resolve_check_names
from emulators.search.stress.series import FoundFailure, Series, StressTally, split_into_series
from emulators.search.stress.series_runner import SeriesRunner
from emulators.search.stress.shrink import Shrinker, checks_that_detect
from emulators.search.stress.trial import Defect
from emulators.support.base.cannot_tell import CannotTell
from emulators.support.base.deadlock_rules import UNPROVED_HINT
from emulators.support.base.errors import UsageError
from emulators.support.base.phrases import listed
from emulators.teaching.grading.execution.graded_run import GradedRun, Judgement
from emulators.teaching.grading.failures.closeness import FurtherRuns
from emulators.teaching.grading.failures.short_runs import MAX_SHRINKABLE_MESSAGES
from emulators.teaching.grading.outcome import CouldNotRun, Failed, TodoReached
from emulators.teaching.grading.series.coverage import (
    explain_lack_of_checks,
    format_run_count,
    format_size_range,
)
from emulators.teaching.grading.series.long_runs import LOWER_LIMITS_NOTE, LongRuns
from emulators.teaching.grading.series.runs import Runs

SEED = 0
"""The seed of every case's adversary, so that a submission always gets the same verdict."""


@dataclass
class Stress:
    """Runs against an adversary, as `Submission.stress` returns them. Call `satisfy` on it."""

    models: Sequence[FailureModel]
    """The configurations and the faults from which the adversary chooses for each run."""
    first: int
    """How many runs of the adversary's fixed sequence are skipped."""
    runs: int
    """How many runs are performed."""
    plain: Runs
    """A series without runs, which knows the case and reports a failure in the usual way."""

    def satisfy(
        self,
        *judgements: Judgement,
        each: bool = False,
        rules: Sequence[Judgement] = (),
        fallback: Sequence[Judgement] = (),
    ) -> None:
        """Perform the runs, and raise `Failed` if one of them fails a check.

        Without `judgements`, the promises of the algorithm are checked. Everything else works as in
        `Runs.satisfy`.
        """
        self.plain.coverage.activity.has_checked = True
        config = self.models[0].config
        guarantees = judgements or config.promises
        check_series = partial(self._check_series, each=each)
        self.plain.coverage.rules.check(check_series, guarantees, rules, config, fallback)

    def _check_series(self, judgements: Sequence[Judgement], each: bool) -> None:
        """Do the work of `satisfy` for one set of checks, without regard to rules."""
        names = tuple(judgement for judgement in judgements if isinstance(judgement, str))
        properties = resolve_check_names(replace(self.models[0].config, checks=names))
        has_only_names = len(names) == len(judgements)
        try:
            with strict_watchdog():
                if has_only_names and self._try_full_adversary(properties, each):
                    return
                self._check_timed_runs(judgements or properties, each)
        except PropertyMistake:  # This kind of `UsageError` is the suite's fault.
            raise
        except UsageError as error:
            raise CouldNotRun(str(error)) from None

    def _build_models(self, checks: tuple[str, ...]) -> list[FailureModel]:
        return [
            replace(model, config=replace(model.config, checks=checks)) for model in self.models
        ]

    def _describe_adversary(self) -> str:
        faults = sorted(self.models[0].faults)
        fault_list = listed(faults) if faults else "no faults"
        return f"against an adversary ({fault_list})"

    # -- ordinary runs against a milder adversary

    def _check_timed_runs(self, judgements: Sequence[Judgement], each: bool) -> None:
        """Apply the checks to ordinary runs, against a milder adversary than that of `stress`.

        Each run has one clock for all devices, recovers from its faults, and continues to its end.
        So these runs also suit checks that read times or the final state of a run.
        """
        models = self._build_models(checks=())
        series = Series(models, SEED, offset=self.first, runs=self.runs)
        configs = []
        factories_by_seed: dict[int | None, Callable[[], Adversary]] = {}
        for create_adversary in SeriesRunner(models).timed_adversaries(series):
            config = create_adversary().config
            configs.append(config)
            factories_by_seed[config.seed] = create_adversary
        configs.sort(key=lambda config: config.devices)

        runs = replace(
            self.plain, configs=configs, adversary=lambda config: factories_by_seed[config.seed]()
        )
        runs.satisfy(*judgements, each=each)
        self.plain.coverage.note(f"{len(configs)} of the runs {self._describe_adversary()}")

    # -- runs against the full adversary

    def _try_full_adversary(self, properties: tuple[str, ...], each: bool) -> bool:
        """Check properties as the `stress` command does, and return whether that has decided them.

        Return True if the properties hold, and raise `NotPassed` if they do not. Return False if a
        `todo` has stopped the runs of a case that is about certain methods only. Such a case may
        not need the missing part, so the caller has to check ordinary runs instead.
        """
        models = self._build_models(properties)
        tally = self._perform_all_runs(models)
        minds_deadlock = "deadlock" in properties or properties in ((), (NO_CHECKS,))
        if tally.deadlock_doubt and minds_deadlock:
            raise CannotTell(tally.deadlock_doubt, UNPROVED_HINT)

        case = self.plain.case
        if tally.todos and case is not None and case.parts:
            return False
        has_checked_enough = explain_lack_of_checks(tally.judged, tally.unjudged, each) is None
        if tally.todos or not tally.messages or not has_checked_enough:
            # If the program does too little even without faults, an ordinary run says best why.
            calm_config = replace(models[0].config, checks=(), seed=1)
            replace(self.plain, configs=[calm_config]).satisfy(*properties, each=each)
        if tally.todos:
            raise TodoReached("; ".join(tally.todos), tally.todos)
        coverage = self.plain.coverage
        coverage.note(
            f"{format_run_count(tally.runs)} of {format_size_range(tally.sizes)} devices "
            f"{self._describe_adversary()}"
        )
        if tally.eased:
            coverage.note(
                f"in {tally.eased} of them it eased off so that there was something to judge"
            )
        coverage.add_judgements(tally.judged, tally.unjudged)
        return True

    def _perform_all_runs(self, models: Sequence[FailureModel]) -> StressTally:
        """Perform and count the runs, up to the first `todo`. Raises `Failed` if one fails."""
        # Long delays would replace some of the runs that a suite's points depend on.
        runner = SeriesRunner(models, full_length=True, long_delays=False)
        tally = StressTally()
        long_runs = LongRuns(self.runs)
        self._perform_remaining_runs(runner, tally, long_runs)
        # If the runs are too costly, the call above stops early, and we go on with lower limits. If
        # a run then fails, repeat it and perform the rest with the full limits.
        if long_runs.should_lower_limits:
            self._perform_with_lower_limits(runner, tally, long_runs)
            self._perform_remaining_runs(runner, tally)
        return tally

    def _perform_remaining_runs(
        self, runner: SeriesRunner, tally: StressTally, long_runs: LongRuns | None = None
    ) -> None:
        """Perform the runs that `tally` does not count yet, as one series."""
        remaining_runs = self.runs - tally.runs
        series = Series(runner.models, SEED, offset=self.first + tally.runs, runs=remaining_runs)
        self._perform_series(series, runner, tally, long_runs)

    def _perform_series(
        self,
        series: Series,
        runner: SeriesRunner,
        tally: StressTally,
        long_runs: LongRuns | None = None,
    ) -> None:
        """Perform runs, and add them to `tally`. Raises `Failed` for one that fails.

        Stop early at a `todo`, or once `long_runs` asks for lower limits.
        """
        trials = runner.iter_trials(series, tally, go_on=lambda: not tally.todos)
        for run_number, model, trial, defect in trials:
            simulation = trial.emulator
            # As in the other runs of a case, a deadlock counts only if a property minds it.
            if defect is not None and not (defect.is_deadlock and simulation.properties):
                failure = FoundFailure(run_number, model, trial.config, defect.signature)
                raise self._blame(failure, defect, simulation.sent, runner)
            if long_runs is None or simulation.timing.has_own_clocks:
                continue
            # Under faults that the algorithm does not claim to survive, an endless run is normal.
            survivable_faults = model.config.declared_algorithm.survives or ()
            has_to_end = set(model.faults).issubset(survivable_faults)
            stopped_by = simulation.stopped_by if has_to_end else ""
            long_runs.add_run(model.config, stopped_by, simulation.sent, simulation.scheduler.now)
            if long_runs.should_lower_limits:
                return

    def _perform_with_lower_limits(
        self, runner: SeriesRunner, tally: StressTally, long_runs: LongRuns
    ) -> None:
        """Perform the remaining runs with lower limits, and add them to `tally` while they pass.

        The first that does not is left uncounted, so the caller repeats it with its full limits.
        """
        models = [
            replace(model, config=long_runs.lower_limits(model.config)) for model in runner.models
        ]
        while tally.runs < self.runs and not tally.todos:
            result = runner.run_series(Series(models, SEED, offset=self.first + tally.runs, runs=1))
            if result.failure is not None or result.tally.deadlock_doubt:
                return
            tally.add(result.tally)
            self.plain.coverage.note(LOWER_LIMITS_NOTE)

    # -- reporting what the full adversary has found

    def _blame(
        self, failure: FoundFailure, defect: Defect, messages: int, runner: SeriesRunner
    ) -> Failed:
        """Return the `Failed` for a run in which the adversary has found a defect.

        `messages` is how many that run has sent. Raises `CouldNotRun` if it cannot be reproduced.
        """
        config = failure.config
        if messages <= MAX_SHRINKABLE_MESSAGES and not defect.is_costly:
            reproduction = Shrinker(failure.model, runner.program).reproduce(config)
            if reproduction is None:
                raise CouldNotRun(
                    "a run fails, but not when it is repeated: is the program deterministic?"
                )
            config = reproduction.config
            defect = reproduction.defect

        checks = checks_that_detect(config.checks, defect)
        run = self.plain.run_without_adversary(replace(config, checks=()), checks)
        return self.plain.blame(
            run,
            context=self._describe_closeness(failure, run),
            violation=None if run.violations else defect.violation,
            share=(1, failure.run_number),
            shrink=partial(shrink_failure, failure, runner),
        )

    def _describe_closeness(self, failure: FoundFailure, failed_run: GradedRun) -> str:
        """Say in which run the program has failed, and whether it also fails with no adversary."""
        text = f"fails in run {failure.run_number} against an adversary"
        if not self.plain.shown:
            return text
        perform_run = partial(self.plain.run_without_adversary, judgements=failed_run.judgements)
        calm_config = replace(failure.model.config, checks=())
        calm_runs = FurtherRuns(failed_run, perform_run).try_without_scenario(calm_config)
        if not calm_runs:
            return text
        if any(run.has_failed for run in calm_runs):
            return f"{text}, and also without one"
        return f"{text}, passes {len(calm_runs)} runs without one"


@dataclass
class CommandStress(Stress):
    """The very runs with which the `stress` command begins, for a check that awards no points.

    Unlike those of a suite, they include long delays, and end as soon as the devices are idle.
    """

    first: int = field(default=0, init=False)
    max_messages: int
    """No further series begins once the runs have received more messages than this."""

    def _perform_all_runs(self, models: Sequence[FailureModel]) -> StressTally:
        runner = SeriesRunner(models)
        tally = StressTally()
        for series in split_into_series(models, SEED, self.runs):
            self._perform_series(series, runner, tally)
            if tally.todos or tally.messages > self.max_messages:
                break
        return tally
