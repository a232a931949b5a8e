"""What the framework's own commands tell a `Simulation`, beside its published keywords."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Any, Protocol

from emulators.base.old_rules import NO_OLD_RULES, OLD_RULE_KEYS, OldRules
from emulators.base.source_locations import ProvidedCodeTest, never_provided
from emulators.events.text_output import ConsolePrinter
from emulators.options.run_options import ConfigOptions

if TYPE_CHECKING:  # what a plain run does not need is imported where it is used
    from emulators.scenarios.attack import Attack
    from emulators.simulation.faults.attack_injector import AttackInjector

    class _Attacker(Protocol):
        """What a simulation needs of an adversary."""

        def attach_to(self, run: Any, injector: AttackInjector) -> None:
            """Connect the adversary to a run, before the devices are constructed."""

        def begin(self) -> None:
            """Prepare for the run, whose devices are constructed but have not started."""


FORMER_KEYWORDS = (
    *("run_options", "console", "statistics", "within", "is_given", "adversary", "attack"),
    *("first_release", "second_release", "third_release", "fifth_release"),
)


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
    is_given: ProvidedCodeTest = never_provided
    """Recognizes provided code. Reports name the student's line that called it instead."""
    adversary: _Attacker | None = None
    """Causes faults as it sees fit."""
    attack: Attack | None = None
    """Repeats the faults of an earlier run."""
    old_rules: OldRules = NO_OLD_RULES

    def with_keywords(self, keywords: dict[str, Any]) -> InternalOptions:
        """Return a copy with the options that an older script passes as separate keywords."""
        changes = {}
        for name, value in keywords.items():
            if name not in FORMER_KEYWORDS:
                raise TypeError(f"the emulator got an unexpected keyword argument {name!r}")
            if name not in OLD_RULE_KEYS and value is not None:
                changes[name] = value
        old_rules = self.old_rules.with_keys(name for name in OLD_RULE_KEYS if keywords.get(name))
        return replace(self, old_rules=old_rules, **changes)
