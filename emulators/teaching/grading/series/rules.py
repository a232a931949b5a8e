"""Tells the rules of a lecture's text apart from the guarantees of its algorithm.

A rule says how the text does something, such as the order in which a token serves requests. A
program may break it and still be correct, so a broken rule does not end a case. It is put aside,
and the case goes on with the guarantees alone. If they hold, the case keeps most of its points.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace

from emulators.execution.properties.property import Property
from emulators.execution.runs.config import NO_CHECKS, RunConfig
from emulators.search.stress.model import resolve_check_names
from emulators.support.base.errors import UsageError
from emulators.teaching.grading.execution.builtin_checks import BUILTIN_CHECKS
from emulators.teaching.grading.execution.graded_run import Judgement
from emulators.teaching.grading.outcome import CouldNotRun, Failed


@dataclass
class RuleTracker:
    """Checks the rules of one case, and remembers whether one of them is broken."""

    broken: Failed | None = None
    """The first failure of a rule in the case."""
    excuse: str | None = None
    """The suite's reason for counting a failure only as a broken rule, if it has given one."""

    def check[Check: Judgement](
        self,
        satisfy: Callable[[Sequence[Check | str]], None],
        guarantees: Sequence[Check],
        rules: Sequence[Check],
        config: RunConfig,
        fallback: Sequence[Check] = (),
    ) -> None:
        """Call `satisfy` with all checks, and again without the rules if one of them is broken.

        `satisfy` performs a series with the checks that it is given, and raises `Failed` if one
        fails. Once a rule is broken, the checks in `fallback` take the place of the rules. `config`
        is any run of the series, and is used to look up the names of properties. A broken rule
        is stored in `broken` instead of being raised.
        """
        if not rules:
            satisfy(guarantees)
            return
        rule_names: set[str] = set()
        for rule in rules:
            rule_names.update(list_violation_names(rule, config))
        pure_guarantees = _remove_rules(guarantees, rule_names, config)

        was_broken = self.broken is not None
        if not was_broken:
            try:
                satisfy([*rules, *pure_guarantees])
                return  # Both the rules and the guarantees hold.
            except Failed as failure:
                if failure.check not in rule_names:
                    raise  # A guarantee has failed, which ends the case.
                self.broken = failure
            except CouldNotRun:
                # A rule that cannot be checked must not cost more than a broken rule, so the
                # guarantees decide, if there are any.
                if not pure_guarantees:
                    raise

        # A broken guarantee says more about the harm than the fallback does, so when a rule has
        # just failed, the guarantees are first checked alone.
        if not was_broken or not fallback:
            satisfy(pure_guarantees or [NO_CHECKS])
        if fallback and self.broken is not None:
            satisfy([*fallback, *pure_guarantees])

    @contextmanager
    def treat_failure_as_rule(self, excuse: str | None = None) -> Iterator[None]:
        """Context manager: a check that fails in the block only counts as a broken rule."""
        try:
            yield
        except Failed as failure:
            if failure.check in BUILTIN_CHECKS:  # An exception in a device is never just a rule.
                raise
            if self.broken is None:
                self.broken = failure
            if self.excuse is None:
                self.excuse = excuse


def list_violation_names(check: Judgement, config: RunConfig) -> list[str]:
    """Return the names that a check's violations carry. A name such as ``all`` has several."""
    if isinstance(check, str):
        return [factory.kind.name for factory, _ in config.chosen_properties([check])]
    if isinstance(check, (Property, type)):
        return [getattr(check, "name", "")]
    return [getattr(check, "__name__", "")]


def _remove_rules[Check: Judgement](
    checks: Sequence[Check], rule_names: set[str], config: RunConfig
) -> list[Check | str]:
    """Return the checks with names such as ``all`` expanded, and without those that are rules."""
    remaining: list[Check | str] = []
    for check in checks:
        if not isinstance(check, str):
            remaining.append(check)
            continue
        try:
            for name in resolve_check_names(replace(config, checks=(check,))):
                is_rule = rule_names.issuperset(list_violation_names(name, config))
                if not is_rule:
                    remaining.append(name)
        except UsageError:  # A search knows more checks, and each series reports an unknown one.
            remaining.append(check)
    return remaining
