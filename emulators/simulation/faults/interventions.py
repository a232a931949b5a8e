"""Interventions: carries out the faults and cues of a person, between two steps of a run.

Each has the word and the meaning that it has in a story. A story plans it for the next moment; here
it happens at once, so that the person sees it, and a message can be hit while it is in transit.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import cached_property, partial
from heapq import heapify
from inspect import signature
from operator import itemgetter

from emulators.base.errors import UsageError
from emulators.events.envelopes import Envelope, RawEnvelope
from emulators.events.model import RawEvent
from emulators.kernel.time_units import ROUND, ticks
from emulators.scenarios.actions import LINK_BASE, Action, combine_partitions, partition_sides
from emulators.scenarios.attack import Cue
from emulators.scenarios.message_parts import iter_message_parts, replace_part
from emulators.simulation.faults import cues
from emulators.simulation.faults.fault_injector import FaultInjector
from emulators.simulation.faults.held_messages import HeldMessages
from emulators.simulation.port import ControlledPort, Port
from emulators.simulation.simulation import Simulation


class Interventions:
    """Has a method for each kind of action. One that raises `UsageError` has changed nothing.

    `sent` are the events in which messages were sent, copied or changed. `reopen` lets a run go on
    whose devices had all ended.
    """

    def __init__(self, run: Simulation, sent: list[RawEvent], reopen: Callable[[], object]) -> None:
        self._run, self._sent, self._reopen = run, sent, reopen
        self._rules: list[Action] = []
        self._held: dict[int, tuple[Action, RawEnvelope]] = {}

    # -- messages

    def take_message(self, serial: int) -> tuple[Port, RawEnvelope]:
        """Take a message out of the network; if it was held, those behind it go on."""
        taken = self._run.transport.remove_in_transit(serial)
        if serial in self._held:
            self._let_go(serial)
        return taken

    def drop(self, action: Action) -> None:
        """Lose a message."""
        _, envelope = self.take_message(action.subject)
        self._run.record_loss(Envelope(*envelope).destination, envelope)

    def duplicate(self, action: Action) -> None:
        """Put a copy of a message beside it, which arrives when it does."""
        run = self._run
        port, place, number = run.transport.locate_message(action.subject)
        place.append(run.duplicate_message(Envelope(*place[number]).destination, place[number]))
        if not run.in_rounds:
            heapify(port.inbox)

    def delay(self, action: Action) -> None:
        """Delay a message by a round, or until after all others in transit."""
        run = self._run
        port, envelope = self.take_message(action.subject)
        run.observers.emit("delay", Envelope(*envelope).destination, envelope)
        if not run.in_rounds:
            latest = max((Envelope(*one).arrives for one in run.in_transit()), default=0)
            envelope = Envelope(*envelope)._replace(arrives=max(latest, run.scheduler.now) + ROUND)
        run.timing.put(port, envelope)

    def repeat(self, action: Action) -> None:
        """Send a copy of a message, however old it is."""
        known = (Envelope(*subject) for *_, subject in reversed(self._sent))
        envelope = next((one for one in known if one.serial == action.subject), None)
        if envelope is None:
            raise UsageError(f"message {action.subject} has not been sent")
        self._holding.forward(self._run.duplicate_message(int(envelope.destination), envelope))

    def change(self, action: Action) -> None:
        """Put a value into a field of a message."""
        run, serial = self._run, action.subject
        held = {} if run.fault_injector is None else run.fault_injector.held_by_serial
        place, key = (held, serial) if serial in held else run.transport.locate_message(serial)[1:]
        envelope = Envelope(*place[key])
        paths = {
            ".".join(str(part).lstrip("_") for part in path): path
            for path, _ in iter_message_parts(envelope.fields)
        }
        path = paths.get(".".join(part.lstrip("_") for part in action.field.split(".")))
        if path is None:
            there = ", ".join(name for name in paths if "." not in name) or "none"
            raise UsageError(f"message {serial} has no field {action.field!r}; it has {there}")
        fields = replace_part(envelope.fields, path, lambda part: action.value)
        place[key] = envelope._replace(fields=fields)
        run.observers.emit("corrupt", int(envelope.destination), place[key])

    def lose(self, action: Action) -> None:
        """Lose the messages of a rule from now on."""
        self._add_rule(action)

    def hold(self, action: Action) -> None:
        """Hold a message back, or those of a rule from now on. A FIFO channel keeps its order."""
        if not action.subject:
            self._add_rule(action)
            return
        run, serial = self._run, action.subject
        if run.fault_injector is not None and serial in run.fault_injector.held_by_serial:
            raise UsageError(f"message {serial} is already held back")
        port, place, number = run.transport.locate_message(serial)
        sender = Envelope(*place[number]).sender
        self._end_later(action, partial(self._end, action))
        self._intercept()
        behind = (Envelope(*one) for one in (*port.inbox, *port.arriving))
        later = [one for one in behind if one.sender == sender and one.serial > serial]
        self._keep(action, self._before_channel(serial))
        if run.is_fifo_channel(sender, port.index):
            for envelope in sorted(later, key=itemgetter(1)):
                self._holding.forward(self._before_channel(envelope.serial))

    def release(self, action: Action) -> None:
        """Let a held message go on; without one, all of them, and hold no further ones."""
        if action.subject:
            if action.subject not in self._held:
                raise UsageError(f"you are not holding back message {action.subject}")
            self._let_go(action.subject)
            return
        holds = [rule for rule in self._rules if rule.kind == "hold"]
        if not (holds or self._held):
            raise UsageError("you are not holding back any message")
        self._rules = [rule for rule in self._rules if rule not in holds]
        for serial in [*self._held]:
            self._let_go(serial)

    @cached_property
    def _holding(self) -> HeldMessages:
        return HeldMessages(self._network, self._network.transmit)

    def _intercept(self) -> None:
        """Let every message that is sent from now on pass the rules and the held messages."""
        self._network.entry_point = self._transmit
        self._run.connect_ports()

    def _add_rule(self, rule: Action) -> None:
        for device in (rule.sender, rule.destination):
            if device is not None:
                self._run.port_at(device)
        self._end_later(rule, partial(self._end, rule))
        self._intercept()
        self._rules.append(rule)

    def _transmit(self, target: Port, raw: RawEnvelope) -> None:
        envelope = Envelope(*raw)
        rules = [
            rule
            for rule in self._rules
            if rule.sender in (None, envelope.sender)
            and rule.destination in (None, target.index)
            and rule.message in ("", envelope.cls.__name__)
        ]
        if any(rule.kind == "lose" for rule in rules):
            self._network.lose(raw, "on its way")
        elif rules:
            self._keep(rules[0], raw)
        elif self._holding.queues:
            self._holding.forward(raw)
        else:
            self._network.transmit(target, raw)

    def _before_channel(self, serial: int) -> RawEnvelope:
        """Take a message in transit back to where it is sent."""
        envelope = Envelope(*self._run.transport.remove_in_transit(serial)[1])
        return envelope._replace(arrives=max(envelope.arrives, envelope.sent))  # -1 if picked

    def _keep(self, cause: Action, raw: RawEnvelope) -> None:
        envelope = Envelope(*raw)
        self._held[envelope.serial] = cause, raw
        self._run.observers.emit("delay", int(envelope.destination), raw)
        self._holding.hold(raw)
        self._holding.forward(raw)

    def _let_go(self, serial: int) -> None:
        self._holding.release(self._held.pop(serial)[1])

    def _end(self, action: Action) -> None:
        """End a rule or a hold, and let its messages go on."""
        self._rules = [rule for rule in self._rules if rule is not action]
        for serial in [serial for serial, (cause, _) in self._held.items() if cause is action]:
            self._let_go(serial)

    # -- devices

    def crash(self, action: Action) -> None:
        """Crash a device. It loses its inbox, and all that is sent to it until it restarts."""
        port = self._run.port_at(action.subject)
        if port.ended:
            raise UsageError(f"device {port.index} is not running")
        if action.seconds is not None:
            back = self._end_later(action, lambda: self._network.recover(port))
            self._network.crash(port, lambda: back)
        elif self._run.third_release:
            self._run.lifecycle.crash_and_continue(port)
        else:
            self._network.crash(port, None)

    def restart(self, action: Action) -> None:
        """Restart a device from its beginning. A running one crashes, and loses no message."""
        port, lifecycle = self._run.port_at(action.subject), self._run.lifecycle
        if not port.ended:
            lifecycle.crash_and_continue(port)
        self._reopen()
        lifecycle.restart(port)

    def pause(self, action: Action) -> None:
        """Let a device stand still from its next use of the medium on, as a scenario does."""
        port, network = self._run.port_at(action.subject), self._run.fault_injector
        if port.ended or (network is not None and port.index in network.paused_by_user):
            raise UsageError(f"device {port.index} is not running")
        self._end_later(action, lambda: self._network.resume_device(port.index))
        assert isinstance(port, ControlledPort)  # as all ports of a run in steps are
        port.pause_injector = self._network
        self._network.pause_device(port.index)

    def resume(self, action: Action) -> None:
        """Let a paused device go on."""
        port, network = self._run.port_at(action.subject), self._run.fault_injector
        if network is None or port.index not in network.paused_by_user:
            raise UsageError(f"you have not paused device {port.index}")
        network.resume_device(port.index)

    def lift_restrictions(self) -> None:
        """End the rules, the holds and the pauses, under which no promise could be kept."""
        self._rules = []
        for serial in [*self._held]:
            self._let_go(serial)
        if (network := self._run.fault_injector) is not None:
            for index in sorted(network.paused_by_user):
                network.resume_device(index)

    def cue(self, action: Action) -> None:
        """Let a device call a public method of its class, as a task of its own."""
        run, port, name = self._run, self._run.port_at(action.subject), action.method
        if port.main_task is None:
            raise UsageError(f"device {port.index} is down")
        method = cues.cued_method(port.device, name)
        if method is None:
            kind = type(port.device).__name__
            raise UsageError(f"{name!r} is not a public method that {kind} adds to Device")
        try:
            signature(method).bind(port.device, *action.arguments)
        except TypeError as error:
            raise UsageError(f"{name} cannot be called like that: {error}") from None
        run.timing.handle_user_action(action.step)
        cues.run_cue(run, Cue(run.scheduler.now, port.index, name, action.arguments), id)

    # -- the network

    def cut(self, action: Action) -> None:
        """Cut the link between two devices, or mend it."""
        one, other = (self._run.port_at(index).index for index in divmod(action.subject, LINK_BASE))
        if one == other:
            raise UsageError(f"device {one} has no link to itself")
        self._network.toggle_link(one, other)

    def partition(self, action: Action) -> None:
        """Lose all messages between groups of devices; one group is cut off from all others."""
        named = [self._run.port_at(device).index for group in action.groups for device in group]
        sides = partition_sides(action.groups, self._run.ids)
        if len({*named}) < len(named):
            raise UsageError("a device can be in only one group")
        if not (sides and all(sides)):
            raise UsageError("a partition needs a device on each side")
        self._end_later(action, lambda: self._network.heal(split))
        split = self._network.start_partition(sides)

    def move(self, action: Action) -> None:
        """Move a device to the side of the partition on which another one is."""
        run, network = self._run, self._run.fault_injector
        device, other = (
            run.port_at(end or 0).index for end in (action.subject, action.destination)
        )
        groups = combine_partitions(() if network is None else network.partition_sides)
        if not any(other in group for group in groups):
            raise UsageError(f"device {other} is not on either side of a partition")
        if any(device in group and other in group for group in groups):
            raise UsageError(f"device {device} is already on the side of device {other}")
        sides = [
            sorted({*group, device} if other in group else {*group} - {device}) for group in groups
        ]
        self._network.heal_all()
        if len(sides := [*filter(None, sides)]) > 1:
            self._network.start_partition(sides)

    def heal(self, action: Action) -> None:
        """End all partitions and all rules about messages, and let the held messages go on."""
        network = self._run.fault_injector
        if network is None or not (network.partition_sides or self._rules or self._held):
            raise UsageError("there is nothing to heal: no partition, no rule, no held message")
        network.heal_all()
        self._rules = []
        for serial in [*self._held]:
            self._let_go(serial)

    @property
    def _network(self) -> FaultInjector:
        return self._run.ensure_fault_injector()

    def _end_later(self, action: Action, end: Callable[[], object]) -> int:
        """Plan the end of a fault that lasts for some seconds; return its time in ticks."""
        run = self._run
        if action.seconds is None:
            return 0
        if run.timing.is_scheduled:
            raise UsageError("a run found by explore has no clock: end the fault yourself")
        run.timing.handle_user_action(action.step)  # from here on, all devices have one clock
        time = run.scheduler.now + ticks(action.seconds)
        self._network.schedule_at(time, end)
        return time
