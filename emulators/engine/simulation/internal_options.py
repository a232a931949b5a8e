"""What the framework's own commands tell a `Simulation`, beside its published keywords."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Protocol

from emulators.engine.events.text_output import ConsolePrinter
from emulators.engine.options.run_options import ConfigOptions
from emulators.support.base.old_rules import NO_OLD_RULES, OldRules
from emulators.support.base.source_locations import ProvidedCodeTest, never_provided

if TYPE_CHECKING:  # what a plain run does not need is imported where it is used
    from emulators.engine.scenarios.attack import Attack
    from emulators.engine.simulation.faults.attack_injector import AttackInjector

    class _Attacker(Protocol):
        """What a simulation needs of an adversary."""

        def attach_to(self, run: Any, injector: AttackInjector) -> None:
            """Connect the adversary to a run, before the devices are constructed."""

        def begin(self) -> None:
            """Prepare for the run, whose devices are constructed but have not started."""


@dataclass(frozen=True)
class InternalOptions:
    """The options of a simulation that no script needs."""

    run_options: ConfigOptions = field(default_factory=ConfigOptions)
    """The options of the command, which every part may read."""
    console: ConsolePrinter | None = None
    """Replaces the printer that `quiet` and `reports` configure."""
    statistics: bool = True
    """Whether messages and rounds are counted."""
    within: Callable[[], AbstractContextManager[None]] = nullcontext
    """Returns a context manager in which all code of the devices runs."""
    sandbox: AbstractContextManager[None] | None = None
    """Confines the devices' code and its checks to a working folder. It is entered many times."""
    is_given: ProvidedCodeTest = never_provided
    """Recognizes provided code. Reports name the student's line that called it instead."""
    adversary: _Attacker | None = None
    """Causes faults as it sees fit."""
    attack: Attack | None = None
    """Repeats the faults of an earlier run."""
    old_rules: OldRules = NO_OLD_RULES
