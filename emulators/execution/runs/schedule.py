"""The four ways to decide when things happen in a run.

Each schedule creates an emulator and a scheduler that belong together. `RunConfig.schedule` picks
one. All but the ordinary schedule import their timing only when it is used, to keep the start fast.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, Any, Protocol

from emulators.AsyncEmulator import AsyncEmulator
from emulators.engine.kernel.decisions import DecisionSource
from emulators.engine.kernel.scheduler import Scheduler
from emulators.engine.simulation.simulation import Simulation
from emulators.SyncEmulator import SyncEmulator

if TYPE_CHECKING:
    from emulators.engine.events.header_schema import StopReason
    from emulators.engine.scenarios.attack import AttackStep
    from emulators.engine.scenarios.schedule_options import ScheduleOptions

EmulatorFactory = Callable[..., Simulation]
SIMULATED_TYPES = ("sync", "async", "stepping")
"""The types of network that are simulated, as opposed to run in real processes."""


def emulator_class(network_type: str) -> type[Simulation]:
    """Return the emulator class for a simulated type of network."""
    if network_type == "stepping":
        # Imported here, because most runs do not step.
        from emulators.engine.simulation.stepping_emulator import SteppingEmulator

        return SteppingEmulator
    return {"sync": SyncEmulator, "async": AsyncEmulator}[network_type]


class RunSchedule(Protocol):
    """Creates the emulator and the scheduler for one way of timing a run."""

    def emulator_factory(self, network_type: str) -> EmulatorFactory:
        """Return the constructor of an emulator with this schedule's timing."""

    def create_scheduler(self, choices: DecisionSource) -> Scheduler:
        """Return a new scheduler that takes its decisions from `choices`."""


class TimedSchedule:
    """The ordinary schedule: one virtual clock. Only this one injects the faults of an attack."""

    def emulator_factory(self, network_type: str) -> EmulatorFactory:
        """Return the constructor of the ordinary emulator."""
        return emulator_class(network_type)

    def create_scheduler(self, choices: DecisionSource) -> Scheduler:
        """Return a scheduler on virtual time."""
        return Scheduler(choices)


class UntimedSchedule:
    """The schedule of a search: decisions choose what happens next, within a `plan`."""

    def __init__(self, plan: ScheduleOptions) -> None:
        self._plan = plan

    def emulator_factory(self, network_type: str) -> EmulatorFactory:
        """Return the constructor of an emulator without time, whatever the `network_type` is."""
        from emulators.engine.simulation.timing.untimed import create_untimed_emulator

        return partial(create_untimed_emulator, plan=self._plan)

    def create_scheduler(self, choices: DecisionSource) -> Scheduler:
        """Return a scheduler without time."""
        from emulators.engine.simulation.timing.untimed import UntimedScheduler

        return UntimedScheduler(choices)


class OwnClocksSchedule:
    """A schedule of `stress`: each device has its own clock, and `steps` say what happens."""

    def __init__(self, steps: tuple[AttackStep, ...]) -> None:
        self._steps = steps

    def emulator_factory(self, network_type: str) -> EmulatorFactory:
        """Return the constructor of an emulator that follows the steps."""
        from emulators.engine.simulation.timing.own_clocks import StepTiming

        return partial(emulator_class(network_type), timing=partial(StepTiming, steps=self._steps))

    def create_scheduler(self, choices: DecisionSource) -> Scheduler:
        """Return a scheduler with a clock for each device."""
        from emulators.engine.simulation.timing.own_clocks import OwnClocksScheduler

        return OwnClocksScheduler(choices)


@dataclass(frozen=True)
class RealRunSchedule:
    """The schedule that repeats a recorded run in real processes."""

    incarnations: list[list[Any]]
    """When each device started and crashed, in the form that a recording's header stores."""
    end: int
    """The time at which the run ended, in ticks."""
    stopped: StopReason | None = None
    """Why its processes were stopped, or None in a recording of an earlier release."""

    def emulator_factory(self, network_type: str) -> EmulatorFactory:
        """Return the constructor of an emulator that repeats the real run."""
        from emulators.execution.processes.replay_in_simulator import make_replay_emulator

        in_steps = network_type == "stepping"
        return partial(make_replay_emulator, in_steps=in_steps, stopped=self.stopped)

    def create_scheduler(self, choices: DecisionSource) -> Scheduler:
        """Return a scheduler whose virtual time repeats the real one."""
        scheduler = Scheduler(choices)
        scheduler.in_real_time = True
        return scheduler
