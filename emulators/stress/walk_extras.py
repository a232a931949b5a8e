"""Extras of a walk: lies and thread switches, which are put into its steps as they are taken."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from emulators.network.attack import Step
from emulators.runs.failure_model import Model
from emulators.stress.byzantine.conspiracy import Conspiracy, with_liars
from emulators.stress.byzantine.liars import OF_WALKS, WalkingLiars
from emulators.stress.races import Races
from emulators.stress.survey import Survey

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation


class WalkExtras:
    """The conspiracy and the races of one walk; false if it has neither."""

    def __init__(self, conspiracy: Conspiracy | None = None, races: Races | None = None) -> None:
        self._liars: Sequence[int] = conspiracy.liars if conspiracy else ()
        self._races = races
        self.observers = [WalkingLiars(conspiracy)] if conspiracy else []

    @classmethod
    def drawn(cls, model: Model, survey: Survey, seed: int) -> WalkExtras:
        """Return those of the walk with a seed."""
        races = Races.drawn(model, survey, seed) if survey.switch_points else None
        return cls(Conspiracy.drawn(model, survey, seed, OF_WALKS), races)

    def __bool__(self) -> bool:
        return bool(self._liars or self._races)

    def model_of(self, model: Model) -> Model:
        """Return the model that is left for the walk: a liar counts as a device that is down."""
        if not self._liars:
            return model
        crashes = max(0, model.most_crashes - len(self._liars))
        return replace(model, config=with_liars(model.config, self._liars), most_crashes=crashes)

    def steps(self, steps: Iterable[Step], run: Simulation) -> Iterable[Step]:
        """Return the steps of the walk with the extras."""
        for liars in self.observers:
            steps = liars.steps(steps, run)
        return self._races.steps(steps) if self._races else steps
