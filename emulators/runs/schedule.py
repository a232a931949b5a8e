"""Schedules: what decides when things happen in a run. Each builds its emulator and scheduler."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, Any, Protocol

from emulators.AsyncEmulator import AsyncEmulator
from emulators.kernel.decisions import DecisionSource
from emulators.kernel.scheduler import Scheduler
from emulators.simulation.simulation import Simulation
from emulators.SyncEmulator import SyncEmulator

if TYPE_CHECKING:
    from emulators.scenarios.attack import Attack, AttackStep
    from emulators.simulation.timing.untimed import ScheduleOptions

EmulatorFactory = Callable[..., Simulation]
SIMULATED_TYPES = ("sync", "async", "stepping")
"""Types of networks that are simulated."""


def emulator_class(kind: str) -> type[Simulation]:
    """Return the emulator of a type of network. Most runs need none that steps."""
    if kind != "stepping":
        return {"sync": SyncEmulator, "async": AsyncEmulator}[kind]
    from emulators.simulation.stepping_emulator import SteppingEmulator

    return SteppingEmulator


class RunSchedule(Protocol):
    """Interface of a schedule."""

    def emulator_factory(self, kind: str) -> EmulatorFactory:
        """Return the constructor of an emulator with its timing, for a type of network."""

    def create_scheduler(self, choices: DecisionSource) -> Scheduler:
        """Return a new scheduler."""


class TimedSchedule:
    """The usual schedule: one virtual clock, and perhaps the faults of an `attack`."""

    def __init__(self, attack: Attack | None) -> None:
        self._attack = attack

    def emulator_factory(self, kind: str) -> EmulatorFactory:
        """Return the constructor of the ordinary emulator."""
        return partial(emulator_class(kind), attack=self._attack)

    def create_scheduler(self, choices: DecisionSource) -> Scheduler:
        """Return a scheduler on virtual time."""
        return Scheduler(choices)


class UntimedSchedule:
    """The schedule of a search: decisions choose what happens next, within a `plan`."""

    def __init__(self, plan: ScheduleOptions) -> None:
        self._plan = plan

    def emulator_factory(self, kind: str) -> EmulatorFactory:
        """Return the constructor of an emulator without time."""
        from emulators.simulation.timing.untimed import create_untimed_emulator

        return partial(create_untimed_emulator, plan=self._plan)

    def create_scheduler(self, choices: DecisionSource) -> Scheduler:
        """Return a scheduler without time."""
        from emulators.simulation.timing.untimed import UntimedScheduler

        return UntimedScheduler(choices)


class OwnClocksSchedule:
    """A schedule of `stress`: each device has its own clock, and `steps` say what happens."""

    def __init__(self, steps: tuple[AttackStep, ...]) -> None:
        self._steps = steps

    def emulator_factory(self, kind: str) -> EmulatorFactory:
        """Return the constructor of an emulator that follows the steps."""
        from emulators.simulation.timing.own_clocks import StepTiming

        return partial(emulator_class(kind), timing=partial(StepTiming, steps=self._steps))

    def create_scheduler(self, choices: DecisionSource) -> Scheduler:
        """Return a scheduler with a clock for each device."""
        from emulators.simulation.timing.own_clocks import OwnClocksScheduler

        return OwnClocksScheduler(choices)


@dataclass(frozen=True)
class RealRunSchedule:
    """The schedule of a recorded real run: when its devices started and crashed, and its end."""

    incarnations: list[list[Any]]
    end: int

    def emulator_factory(self, kind: str) -> EmulatorFactory:
        """Return the constructor of an emulator that repeats the real run."""
        from emulators.processes.replay_in_simulator import make_replay_emulator

        return partial(make_replay_emulator, in_steps=kind == "stepping")

    def create_scheduler(self, choices: DecisionSource) -> Scheduler:
        """Return a scheduler whose virtual time repeats the real one."""
        scheduler = Scheduler(choices)
        scheduler.in_real_time = True
        return scheduler
