"""Carries out a `CollusionStrategy`: as faults in a timed run, or as steps of a step adversary."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING

from emulators.engine.events.envelopes import CLASS, FIELDS, ForgedEnvelope, RawEnvelope
from emulators.engine.events.model import Observer, RawEvent
from emulators.engine.scenarios.attack import AttackStep, Fault, ForgedMessage, MessageName
from emulators.engine.simulation.faults.attack_injector import AttackInjector
from emulators.engine.simulation.faults.message_forger import MessageForger
from emulators.search.stress.byzantine.collusion import CollusionStrategy, apply_field_changes
from emulators.search.stress.channels import fields_of, serial_of
from emulators.support.base.time_units import ROUND, ticks

if TYPE_CHECKING:
    from emulators.engine.simulation.simulation import Simulation

TIMED_COLLUSION_RATE = 0.7
"""The share of timed runs in which devices collude, if the model has Byzantine devices."""
STEP_COLLUSION_RATE = 0.8
"""The same for the runs of the step adversary."""
_PROMPT_DELIVERY_RATE = 0.9
"""The probability that the step adversary delivers the next forged message without waiting."""
_DELAYED_DELIVERY_RATE = 0.2
"""The same if the strategy delays its reactions."""


class TimedCollusionInjector:
    """Turns a collusion strategy into the faults of a timed run.

    `timeout` is the program's usual timeout in seconds. Creating the injector already plans the
    messages that the Byzantine devices send first.
    """

    def __init__(
        self,
        strategy: CollusionStrategy,
        run: Simulation,
        injector: AttackInjector,
        timeout: float,
    ) -> None:
        self._strategy = strategy
        self._run = run
        self._injector = injector
        self._timeout = ticks(timeout)
        self._reaction_delay = ticks((strategy.reaction_delay_share or 0) * timeout)
        self._gap_between_versions = self._timeout // 4 if strategy.delays_between_sides else 0
        self._send_forgeries(strategy.opening_messages(run), delay=0)

    def on_send(self, event: RawEvent) -> None:
        """Replace a Byzantine device's message with its lies, or react to an honest message.

        Forged messages are left alone, and so are those that the injector has given no name.
        """
        _, _, _, envelope = event
        name = self._injector.current_message
        if name is None or type(envelope) is ForgedEnvelope:
            return
        if name.sender in self._strategy.byzantine_devices:
            self._replace_with_versions(name, envelope)
        else:
            self._react_to_honest_message(name, envelope)

    def _react_to_honest_message(self, name: MessageName, envelope: RawEnvelope) -> None:
        """Send imitations of an honest message, and delay the message if it could expose a lie.

        The Byzantine devices tell different things to two sides of the honest devices. A message
        from one side to the other could reveal that, so some strategies hold it back.
        """
        strategy = self._strategy
        delay = self._reaction_delay
        if delay and self._run.in_rounds:
            delay = ROUND  # with rounds, a delayed reaction always comes one round later
        self._send_forgeries(strategy.react_to(envelope, self._run), delay)
        if not strategy.delays_between_sides:
            return
        if strategy.are_on_opposite_sides(name.sender, name.destination):
            self._injector.plan(Fault("hold", lasts=self._timeout, message=name))

    def _replace_with_versions(self, name: MessageName, envelope: RawEnvelope) -> None:
        """Replace a Byzantine device's message with the versions that its destination is to get.

        The message itself is changed into the first version, and any further version is sent as a
        forgery. If there is no version, the message is dropped.
        """
        versions = self._strategy.versions_for(name.kind, fields_of(envelope), name.destination)
        if not versions:
            self._injector.plan(Fault("lose", message=name))
            return
        first_version, *later_versions = versions
        for path, value in first_version.items():
            self._injector.plan(Fault("change", message=name, path=path, value=value))
        if later_versions:
            pattern = MessageForger.of(self._run).forged_message_of(envelope)
            forgeries = [apply_field_changes(pattern, changes) for changes in later_versions]
            self._send_forgeries(forgeries, self._gap_between_versions)

    def _send_forgeries(self, messages: Iterable[ForgedMessage], delay: int) -> None:
        """Plan to send forged messages `delay` ticks after the next tick."""
        time = self._run.scheduler.now + 1 + delay
        for message in messages:
            self._injector.plan(Fault("invent", at=time, invention=message))


class StepCollusionInjector(Observer):
    """An observer that works a collusion strategy into the steps of a step adversary."""

    def __init__(self, strategy: CollusionStrategy) -> None:
        self._strategy = strategy
        self._byzantine_messages: dict[int, RawEnvelope] = {}  # by serial number
        self._new_honest_messages: deque[RawEnvelope] = deque()

    def on_send(self, event: RawEvent) -> None:
        """Store a message that the code of a device has really sent."""
        _, _, sender, envelope = event
        if sender not in self._strategy.byzantine_devices:
            self._new_honest_messages.append(envelope)
        elif type(envelope) is not ForgedEnvelope:
            self._byzantine_messages[serial_of(envelope)] = envelope

    def apply_to(self, steps: Iterable[AttackStep], run: Simulation) -> Iterator[AttackStep]:
        """Yield the steps of a step adversary, with the Byzantine devices' lies worked in.

        A step that delivers a Byzantine device's message is replaced with steps that deliver its
        altered versions. Forged messages are delivered between the steps, in order, once their
        destination has started.
        """
        strategy = self._strategy
        forgeries = deque(strategy.opening_messages(run))
        # Steps have no common clock, so a delayed reaction is one that waits for more steps.
        is_delayed = bool(strategy.reaction_delay_share)
        delivery_rate = _DELAYED_DELIVERY_RATE if is_delayed else _PROMPT_DELIVERY_RATE
        started_devices: set[int] = set()
        for step in steps:
            started_devices.add(step.device)
            yield from self._replace_with_versions(step, run)
            while self._new_honest_messages:
                forgeries.extend(strategy.react_to(self._new_honest_messages.popleft(), run))
            while forgeries and forgeries[0].destination in started_devices:
                if strategy.rng.random() >= delivery_rate:
                    break  # The remaining forgeries wait for a later step.
                forgery = forgeries.popleft()
                yield AttackStep("receive", forgery.destination, invention=forgery)

    def _replace_with_versions(self, step: AttackStep, run: Simulation) -> Iterator[AttackStep]:
        """Yield a step as it is, or one step per version if it delivers a Byzantine message."""
        serials = step.messages
        envelope = self._byzantine_messages.get(serials[0]) if len(serials) == 1 else None
        if envelope is None:
            yield step
            return
        message_class = envelope[CLASS]
        fields = envelope[FIELDS]
        for changes in self._strategy.versions_for(message_class.__name__, fields, step.device):
            if changes:
                pattern = MessageForger.of(run).forged_message_of(envelope)
                forgery = apply_field_changes(pattern, changes)
                yield step._replace(messages=(), invention=forgery)
            else:
                yield step
