"""`AtEachMessage`: repeats a run with a fault at one message after another, for a test case.

A run is deterministic, so it is the same as the one before up to the message at which a new fault
strikes. That is why a message can be identified by its position among the sends.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from emulators.engine.events.model import Event, RawEvent, Trace, as_event
from emulators.engine.simulation.faults.adversary import Adversary
from emulators.execution.runs.config import RunConfig
from emulators.teaching.grading.execution.graded_run import Judgement
from emulators.teaching.grading.outcome import NothingToCheck
from emulators.teaching.grading.series.runs import Runs

MAX_TARGETS = 60
"""Faults strike at most so many messages of a run, so that a flood does not take all the time."""

MessageFault = Callable[[Any, Event], object]
"""A function of an adversary and a send event, which injects a fault at that message."""
TargetFinder = Callable[[Trace], Iterable[Event]]


class _Striker(Trace):
    """Keeps the events of a run, and injects the faults of a plan at their positions."""

    def __init__(self, adversary: Adversary, plan: Mapping[int, MessageFault]) -> None:
        super().__init__()
        self._adversary = adversary
        self._plan = plan
        self._position = 0
        self.error: Exception | None = None
        """An exception in a fault. The run would take it for one of the framework."""

    def on_send(self, event: RawEvent) -> None:
        if fault := self._plan.get(self._position):
            try:
                fault(self._adversary, as_event(event))
            except Exception as error:
                self.error = error
        self._position += 1


@dataclass
class AtEachMessage:
    """Runs with a fault at each message, as `Submission.at_each_message` returns them."""

    runs: Runs
    fault_lists: Sequence[Sequence[MessageFault]]
    """The faults to try first, and those to try after each of them."""
    find_targets: TargetFinder | None

    def satisfy(self, *judgements: Judgement, **options: Any) -> None:
        """Perform the runs, and raise `Failed` for the first that fails, as `Runs.satisfy` does."""
        for config in self.runs.configs:
            plans: list[dict[int, MessageFault]] = [{}]
            while plans:
                plan = plans.pop()
                positions = self._check_plan(config, plan, judgements, options)
                if not plan and not positions:
                    raise NothingToCheck("no message is a target for the faults")
                if len(plan) < len(self.fault_lists):
                    faults = self.fault_lists[len(plan)]
                    longer = [plan | {at: fault} for at in positions for fault in faults]
                    plans += reversed(longer)

    def _check_plan(
        self,
        config: RunConfig,
        plan: Mapping[int, MessageFault],
        judgements: Sequence[Judgement],
        options: Mapping[str, Any],
    ) -> list[int]:
        """Check one run, and return the positions of the targets that come after its faults."""
        strikers = {}  # by seed, since a story that misses its situation is told with others

        def create_adversary(config: RunConfig) -> Adversary:
            adversary = self.runs.adversary(config) if self.runs.adversary else Adversary()
            adversary._accomplice = strikers[config.seed] = _Striker(adversary, plan)
            return adversary

        runs = replace(self.runs, configs=[config], adversary=create_adversary)
        try:
            runs.satisfy(*(judgements or ["all"]), **options)
        finally:  # A broken fault is the suite's mistake, even if the program has failed under it.
            for striker in strikers.values():
                if striker.error is not None:
                    raise striker.error

        striker = strikers[config.seed]
        sends = list(striker.of("send"))
        targets = self.find_targets(striker) if self.find_targets else sends
        serials = {target.envelope.serial for target in targets}
        later_positions = range(max(plan, default=-1) + 1, len(sends))
        return [at for at in later_positions if sends[at].envelope.serial in serials][:MAX_TARGETS]
