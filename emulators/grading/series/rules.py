"""Tells the rules of a lecture's text apart from the guarantees of its algorithm.

A rule says how the text does something, such as the order in which a token serves requests. A
program may break it and still be correct, so a broken rule does not end a case. It is put aside,
and the case goes on with the guarantees alone. If they hold, the case keeps most of its points.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from typing import TypeVar

from emulators.grading.execution.graded_run import FAILS, Judgement
from emulators.grading.outcome import CouldNotRun, Failed
from emulators.properties.property import Property
from emulators.runs.config import NO_CHECKS, RunConfig
from emulators.stress.model import resolve_check_names

Check = TypeVar("Check", bound=Judgement)
_CHECKS_OF_EVERY_RUN = (FAILS, "effort", "messages")
"""A failure of one of these is never just a broken rule."""


@dataclass
class Rules:
    """The rules that one case checks. `broken` is the first failure of one of them."""

    broken: Failed | None = None

    def check(
        self,
        satisfy: Callable[[Sequence[Check | str]], None],
        guarantees: Sequence[Check],
        rules: Sequence[Check],
        config: RunConfig,
        fallback: Sequence[Check] = (),
    ) -> None:
        """Call `satisfy` with all checks, and again without the rules if one of them is broken.

        `config` is one of the runs, which knows what the names of properties mean. The checks in
        `fallback` take the place of the rules once one of them is broken.
        """
        if not rules:
            satisfy(guarantees)
            return
        rule_names = {name for rule in rules for name in list_violation_names(rule, config)}
        remaining = _without(rule_names, guarantees, config)
        if self.broken is None:
            try:
                satisfy([*rules, *remaining])
            except Failed as failure:
                if failure.check not in rule_names:
                    raise
                self.broken = failure
            except CouldNotRun:  # a rule that cannot be judged must not cost more than a broken one
                if not remaining:
                    raise
            else:
                return
            # A broken guarantee says more about the harm than the fallback does, so it goes first.
            satisfy(remaining or [NO_CHECKS])
        elif not fallback:
            satisfy(remaining or [NO_CHECKS])
        if fallback and self.broken is not None:
            satisfy([*fallback, *remaining])

    @contextmanager
    def in_block(self) -> Iterator[None]:
        """Context manager: a check that fails in the block counts as a broken rule."""
        try:
            yield
        except Failed as failure:
            if failure.check in _CHECKS_OF_EVERY_RUN:
                raise
            self.broken = self.broken or failure


def list_violation_names(check: Judgement, config: RunConfig) -> list[str]:
    """Return the names that the violations of a check carry."""
    if isinstance(check, str):
        return [factory.kind.name for factory, _ in config.chosen_properties([check])]
    is_property = isinstance(check, (Property, type))
    return [getattr(check, "name" if is_property else "__name__", "")]


def _without(rule_names: set[str], checks: Sequence[Check], config: RunConfig) -> list[Check | str]:
    """Return the checks without the rules that a name such as ``all`` includes."""
    remaining: list[Check | str] = []
    for check in checks:
        if not isinstance(check, str):
            remaining.append(check)
            continue
        names = resolve_check_names(replace(config, checks=(check,)))
        remaining += [
            name for name in names if not rule_names.issuperset(list_violation_names(name, config))
        ]
    return remaining
