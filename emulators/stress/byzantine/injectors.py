"""Liars: a conspiracy at work, in a run with one clock or in a walk."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING

from emulators.events.envelopes import ForgedEnvelope, RawEnvelope
from emulators.events.model import Observer, RawEvent
from emulators.kernel.time_units import ROUND, ticks
from emulators.scenarios.attack import AttackStep, Fault, ForgedMessage
from emulators.simulation.faults.attack_injector import AttackInjector
from emulators.simulation.faults.message_forger import MessageForger
from emulators.stress.byzantine.collusion import CollusionStrategy, apply_field_changes

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation

TIMED_COLLUSION_RATE, STEP_COLLUSION_RATE = 0.7, 0.8
"""The share of runs that have a conspiracy, where devices may lie."""


class TimedCollusionInjector:
    """Turns the strategy of a conspiracy into faults; `timeout` is the usual one, in seconds."""

    def __init__(
        self,
        conspiracy: CollusionStrategy,
        run: Simulation,
        injector: AttackInjector,
        timeout: float,
    ) -> None:
        self._conspiracy, self._run, self._injector = conspiracy, run, injector
        self._timeout, self._delay = (
            ticks(timeout),
            ticks((conspiracy.reaction_delay_share or 0) * timeout),
        )
        self._gap = self._timeout // 4 * conspiracy.delays_between_sides  # between two stories
        self._invent(conspiracy.first_inventions(run), 0)

    def on_send(self, event: RawEvent) -> None:
        """Change or omit the message of a liar, or answer that of an honest device."""
        conspiracy, name, envelope = self._conspiracy, self._injector.current_message, event[3]
        if name is None or type(envelope) is ForgedEnvelope:
            return
        if name.sender not in conspiracy.byzantine_devices:
            delay = ROUND if self._delay and self._run.in_rounds else self._delay
            self._invent(conspiracy.react_to(envelope, self._run), delay)
            if conspiracy.delays_between_sides and conspiracy.are_on_opposite_sides(
                name.sender, name.destination
            ):
                self._injector.plan(Fault("hold", None, self._timeout, name))
            return
        versions = conspiracy.versions_for(name.kind, envelope[5], name.destination)
        if not versions:
            self._injector.plan(Fault("lose", message=name))
            return
        for path, word in versions[0].items():
            self._injector.plan(Fault("change", message=name, path=path, value=word))
        if versions[1:]:
            pattern = MessageForger.of(self._run).forged_message_of(envelope)
            self._invent(
                (apply_field_changes(pattern, version) for version in versions[1:]), self._gap
            )

    def _invent(self, inventions: Iterable[ForgedMessage], delay: int) -> None:
        time = self._run.scheduler.now + 1 + delay
        for invention in inventions:
            self._injector.plan(Fault("invent", time, invention=invention))


class StepCollusionInjector(Observer):
    """Observer that puts the lies of a conspiracy into the steps of a walk."""

    def __init__(self, conspiracy: CollusionStrategy) -> None:
        self._conspiracy = conspiracy
        self._of_liars: dict[int, RawEnvelope] = {}
        self._heard: list[RawEnvelope] = []

    def on_send(self, event: RawEvent) -> None:
        """Note a message that a device has really sent."""
        envelope = event[3]
        if event[2] not in self._conspiracy.byzantine_devices:
            self._heard.append(envelope)
        elif type(envelope) is not ForgedEnvelope:
            self._of_liars[envelope[1]] = envelope

    def apply_to(self, steps: Iterable[AttackStep], run: Simulation) -> Iterator[AttackStep]:
        """Return the steps with lies in place of what liars send, and with others out of turn."""
        conspiracy, luck = self._conspiracy, self._conspiracy.rng
        unsaid, haste = (
            [*conspiracy.first_inventions(run)],
            0.2 if conspiracy.reaction_delay_share else 0.9,
        )
        begun: set[int] = set()
        for step in steps:
            begun.add(step.device)
            yield from self._told(step, run)
            while self._heard:
                unsaid += conspiracy.react_to(self._heard.pop(0), run)
            while unsaid and unsaid[0].destination in begun and luck.random() < haste:
                yield AttackStep("receive", unsaid[0].destination, invention=unsaid.pop(0))

    def _told(self, step: AttackStep, run: Simulation) -> Iterator[AttackStep]:
        envelope = self._of_liars.get(step.messages[0]) if len(step.messages) == 1 else None
        if envelope is None:
            yield step
            return
        for version in self._conspiracy.versions_for(
            envelope[4].__name__, envelope[5], step.device
        ):
            if version:
                invention = apply_field_changes(
                    MessageForger.of(run).forged_message_of(envelope), version
                )
                yield step._replace(messages=(), invention=invention)
            else:
                yield step
