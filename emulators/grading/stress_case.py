"""Runs of a submission against the adversary of `stress`, as a case requires them."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

from emulators.check.mistakes import PropertyMistake
from emulators.errors import UsageError, listed
from emulators.grading.graded_run import Judgement
from emulators.grading.runs import EFFORT, Runs
from emulators.grading.verdict import CouldNotRun, Failed, NotYetImplemented
from emulators.stress.finds import made_short
from emulators.stress.model import Model, named_checks
from emulators.stress.series import Attacker, Found, Series, Tally
from emulators.stress.shorten import Shortener, only
from emulators.stress.storm import Storm

SEED = 0
"""That of every case: the same submission gets the same verdict."""


@dataclass
class Stress:
    """So many `runs` in some `models`, after the `first` so many of the search.

    `plain` has no run yet; it reports a failure as the runs of any case do.
    """

    models: Sequence[Model]
    first: int
    runs: int
    plain: Runs

    def satisfy(self, *judgements: Judgement, each: bool = False) -> None:
        """Do the runs, and raise `Failed` for one that violates a judgement, or else a promise.

        With a judgement that is no name, each run has one clock, heals, and goes on to its end.
        Raises `Failed`, `NotYetImplemented` or `CouldNotRun`, as `Runs.satisfy` does.
        """
        names = tuple(name for name in judgements if isinstance(name, str))
        checks = named_checks(replace(self.models[0].config, checks=names))
        try:
            if len(names) == len(judgements):
                self._search(checks, each)
            else:
                self._storms(judgements, each)
        except PropertyMistake:
            raise
        except UsageError as error:
            raise CouldNotRun(str(error)) from None

    def _judged_by(self, checks: tuple[str, ...]) -> list[Model]:
        return [
            replace(model, config=replace(model.config, checks=checks)) for model in self.models
        ]

    def _storms(self, judgements: Sequence[Judgement], each: bool) -> None:
        models = self._judged_by(())
        makers = Attacker(models).storms(Series(models, SEED, self.first, self.runs))
        storms: dict[int | None, Storm] = {(storm := make()).config.seed: storm for make in makers}
        configs = sorted((storm.config for storm in storms.values()), key=lambda run: run.devices)
        runs = replace(self.plain, configs=configs, adversary=lambda config: storms[config.seed])
        runs.satisfy(*judgements, each=each)
        self.plain.coverage.note(f"{len(configs)} of the runs {self._against()}")

    def _search(self, checks: tuple[str, ...], each: bool) -> None:
        models = self._judged_by(checks)
        attacker = Attacker(models)
        _, tally, found = attacker.do(Series(models, SEED, self.first, self.runs))
        if found is not None:
            raise self._blame(found, attacker)
        idle = [reason for name, reason in tally.unjudged.items() if name not in tally.judged]
        if tally.todos or not tally.messages or (idle and (each or not tally.judged)):
            calm = replace(models[0].config, checks=(), seed=1)
            replace(self.plain, configs=[calm]).satisfy(*checks, each=each)  # says more
        if tally.todos:
            raise NotYetImplemented("; ".join(tally.todos))
        self._note(tally)

    def _note(self, tally: Tally) -> None:
        sizes = " to ".join(map(str, sorted({min(tally.sizes), max(tally.sizes)})))
        coverage = self.plain.coverage
        coverage.note(
            f"{tally.runs} run{'s' * (tally.runs > 1)} of {sizes} devices {self._against()}"
        )
        coverage.add_judgements(tally.judged, tally.unjudged)

    def _against(self) -> str:
        faults = sorted(self.models[0].faults)
        return f"against an adversary ({listed(faults) if faults else 'no faults'})"

    def _blame(self, found: Found, attacker: Attacker) -> Failed:
        find = made_short(found, attacker, EFFORT) if self.plain.shown else None
        failing = (
            find.run if find else Shortener(found.model, attacker.program).measured(found.config)
        )
        if failing is None:
            raise CouldNotRun(
                "a run fails, but not when it is repeated: is the program deterministic?"
            )
        violation = failing.flaw.violation
        checks = only(failing.config.checks, failing.flaw)
        run = self.plain.one(replace(failing.config, checks=()), checks)
        context = f"run {found.number} against an adversary fails{find.shortening if find else ''}"
        return self.plain.blame(run, context, None if run.violations else violation, shortens=False)
