"""Runs of a submission against the adversary of `stress`, as a case requires them."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import partial

from emulators.base.errors import UsageError
from emulators.base.phrases import listed
from emulators.grading.execution.graded_run import GradedRun, Judgement
from emulators.grading.failures.closeness import FurtherRuns
from emulators.grading.failures.short_runs import LONGEST
from emulators.grading.outcome import CouldNotRun, Failed, NotYetImplemented
from emulators.grading.series.long_runs import CUT_SHORT, LongRuns
from emulators.grading.series.runs import Runs
from emulators.properties.mistakes import PropertyMistake
from emulators.runs.failure_model import FailureModel
from emulators.simulation.watchdog import strict_watchdog
from emulators.stress.counterexamples import shrink_failure
from emulators.stress.model import resolve_check_names
from emulators.stress.series import FoundFailure, Series, StressTally
from emulators.stress.series_runner import SeriesRunner
from emulators.stress.shrink import Shrinker, checks_that_detect
from emulators.stress.trial import Defect

SEED = 0
"""That of every case: the same submission gets the same verdict."""


@dataclass
class Stress:
    """So many `runs` in some `models`, after the `first` so many of the search.

    `plain` has no run yet; it reports a failure as the runs of any case do.
    """

    models: Sequence[FailureModel]
    first: int
    runs: int
    plain: Runs

    def satisfy(
        self,
        *judgements: Judgement,
        each: bool = False,
        rules: Sequence[Judgement] = (),
        fallback: Sequence[Judgement] = (),
    ) -> None:
        """Do the runs, and raise `Failed` for one that violates a judgement, or else a promise.

        With a judgement that is no name, each run has one clock, heals, and goes on to its end.
        `each`, `rules`, `fallback` and the exceptions are those of `Runs.satisfy`.
        """
        config = self.models[0].config
        guarantees = judgements or config.promises
        self.plain.coverage.rules.check(
            partial(self._satisfy, each=each), guarantees, rules, config, fallback
        )

    def _satisfy(self, judgements: Sequence[Judgement], each: bool) -> None:
        names = tuple(name for name in judgements if isinstance(name, str))
        checks = resolve_check_names(replace(self.models[0].config, checks=names))
        try:
            with strict_watchdog():
                if len(names) < len(judgements) or not self._search(checks, each):
                    self._timed_runs(judgements or checks, each)
        except PropertyMistake:
            raise
        except UsageError as error:
            raise CouldNotRun(str(error)) from None

    def _judged_by(self, checks: tuple[str, ...]) -> list[FailureModel]:
        return [
            replace(model, config=replace(model.config, checks=checks)) for model in self.models
        ]

    def _timed_runs(self, judgements: Sequence[Judgement], each: bool) -> None:
        models = self._judged_by(())
        makers = SeriesRunner(models).timed_adversaries(Series(models, SEED, self.first, self.runs))
        made = [(make().config, make) for make in makers]
        by_seed = {config.seed: make for config, make in made}
        configs = sorted((config for config, _ in made), key=lambda run: run.devices)
        runs = replace(self.plain, configs=configs, adversary=lambda config: by_seed[config.seed]())
        runs.satisfy(*judgements, each=each)
        self.plain.coverage.note(f"{len(configs)} of the runs {self._against()}")

    def _search(self, checks: tuple[str, ...], each: bool) -> bool:
        """Do the runs; return False if they stop at an open part that the case may not need."""
        models = self._judged_by(checks)
        attacker = SeriesRunner(models, full_length=True)
        tally, long_runs = StressTally(), LongRuns(self.runs)
        self._attack(attacker, tally, long_runs)
        if long_runs.cuts:
            self._attack_briefly(attacker, tally, long_runs)
            self._attack(attacker, tally)
        if tally.todos and self.plain.case is not None and self.plain.case.parts:
            return False
        idle = [reason for name, reason in tally.unjudged.items() if name not in tally.judged]
        if tally.todos or not tally.messages or (idle and (each or not tally.judged)):
            calm = replace(models[0].config, checks=(), seed=1)
            replace(self.plain, configs=[calm]).satisfy(*checks, each=each)  # says more
        if tally.todos:
            raise NotYetImplemented("; ".join(tally.todos))
        self._note(tally)
        return True

    def _rest(self, models: Sequence[FailureModel], tally: StressTally) -> Series:
        return Series(models, SEED, self.first + tally.runs, self.runs - tally.runs)

    def _attack(
        self, attacker: SeriesRunner, tally: StressTally, long_runs: LongRuns | None = None
    ) -> None:
        """Do the runs that are left, until `long_runs` wants them cut short. Raises `Failed`."""
        rest = self._rest(attacker.models, tally)
        for number, model, trial, flaw in attacker.iter_trials(
            rest, tally, lambda: not tally.todos
        ):
            run = trial.emulator
            if flaw is not None:
                found = FoundFailure(number, model, trial.config, flaw.signature)
                raise self._blame(found, flaw, run.sent, attacker)
            if long_runs is not None and not run.timing.has_own_clocks:
                has_to_end = model.faults <= {*(model.config.declared_algorithm.survives or ())}
                stopped_by = run.stopped_by if has_to_end else ""
                long_runs.note(model.config, stopped_by, run.sent, run.scheduler.now)
                if long_runs.cuts:
                    return

    def _attack_briefly(
        self, attacker: SeriesRunner, tally: StressTally, long_runs: LongRuns
    ) -> None:
        """Do the beginnings of the runs that are left; count those before one that has a flaw."""
        models = [replace(model, config=long_runs.cut(model.config)) for model in attacker.models]
        while tally.runs < self.runs and not tally.todos:
            _, brief, found = attacker.run_series(self._rest(models, tally)._replace(runs=1))
            if found is not None:
                return
            tally.add(brief)
            self.plain.coverage.note(CUT_SHORT)

    def _note(self, tally: StressTally) -> None:
        sizes = " to ".join(map(str, sorted({min(tally.sizes), max(tally.sizes)})))
        coverage = self.plain.coverage
        coverage.note(
            f"{tally.runs} run{'s' * (tally.runs > 1)} of {sizes} devices {self._against()}"
        )
        if tally.eased:
            coverage.note(
                f"in {tally.eased} of them it eased off so that there was something to judge"
            )
        coverage.add_judgements(tally.judged, tally.unjudged)

    def _against(self) -> str:
        faults = sorted(self.models[0].faults)
        return f"against an adversary ({listed(faults) if faults else 'no faults'})"

    def _blame(
        self, found: FoundFailure, flaw: Defect, messages: int, attacker: SeriesRunner
    ) -> Failed:
        config = found.config
        if messages <= LONGEST and not flaw.is_costly:
            failing = Shrinker(found.model, attacker.program).reproduce(config)
            if failing is None:
                raise CouldNotRun(
                    "a run fails, but not when it is repeated: is the program deterministic?"
                )
            config, flaw = failing.config, failing.defect
        run = self.plain.run_without_adversary(
            replace(config, checks=()), checks_that_detect(config.checks, flaw)
        )
        return self.plain.blame(
            run,
            self._describe_closeness(found, run),
            None if run.violations else flaw.violation,
            share=(1, found.run_number),
            shrink=partial(shrink_failure, found, attacker),
        )

    def _describe_closeness(self, found: FoundFailure, failed: GradedRun) -> str:
        """Say in which run the adversary has succeeded, and whether the failure needs one."""
        text = f"fails in run {found.run_number} against an adversary"
        if not self.plain.shown:
            return text
        further = FurtherRuns(
            failed, partial(self.plain.run_without_adversary, judgements=failed.judgements)
        )
        ordinary = further.without_scenario(replace(found.model.config, checks=()))
        if not ordinary:
            return text
        if any(run.has_failed for run in ordinary):
            return f"{text}, and also without one"
        return f"{text}, passes {len(ordinary)} runs without one"
