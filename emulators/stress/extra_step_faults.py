"""Extras of a walk: lies and thread switches, which are put into its steps as they are taken."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from emulators.runs.failure_model import FailureModel
from emulators.scenarios.attack import AttackStep
from emulators.stress.byzantine.collusion import CollusionStrategy, add_byzantine_devices
from emulators.stress.byzantine.injectors import STEP_COLLUSION_RATE, StepCollusionInjector
from emulators.stress.calibration import Calibration
from emulators.stress.thread_races import RaceInjector

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation


class ExtraStepFaults:
    """The conspiracy and the races of one walk; false if it has neither."""

    def __init__(
        self, conspiracy: CollusionStrategy | None = None, races: RaceInjector | None = None
    ) -> None:
        self._liars: Sequence[int] = conspiracy.byzantine_devices if conspiracy else ()
        self._races = races
        self.observers = [StepCollusionInjector(conspiracy)] if conspiracy else []

    @classmethod
    def from_seed(cls, model: FailureModel, survey: Calibration, seed: int) -> ExtraStepFaults:
        """Return those of the walk with a seed."""
        races = RaceInjector.from_seed(model, survey, seed) if survey.switch_points else None
        return cls(CollusionStrategy.from_seed(model, survey, seed, STEP_COLLUSION_RATE), races)

    def __bool__(self) -> bool:
        return bool(self._liars or self._races)

    def remaining_model(self, model: FailureModel) -> FailureModel:
        """Return the model that is left for the walk: a liar counts as a device that is down."""
        if not self._liars:
            return model
        crashes = max(0, model.most_crashes - len(self._liars))
        return replace(
            model, config=add_byzantine_devices(model.config, self._liars), most_crashes=crashes
        )

    def apply_to(self, steps: Iterable[AttackStep], run: Simulation) -> Iterable[AttackStep]:
        """Return the steps of the walk with the extras."""
        for liars in self.observers:
            steps = liars.apply_to(steps, run)
        return self._races.add_switches(steps) if self._races else steps
