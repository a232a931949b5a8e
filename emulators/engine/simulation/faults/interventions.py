"""`Interventions`: the faults and cues that the user causes between two steps of a run.

Each has the same name and meaning as in a story. But a story plans a fault for the next tick, while
here it happens at once. So the user sees its effect, and can also affect a message in transit.

A *rule* is a "lose" or "hold" action that applies to all future messages that match it.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from functools import cached_property, partial
from heapq import heapify
from inspect import signature

from emulators.engine.events.envelopes import (
    ARRIVES,
    LOST_IN_TRANSIT,
    SENT,
    SERIAL,
    Envelope,
    RawEnvelope,
    as_envelope,
)
from emulators.engine.events.message_selectors import MessageRule
from emulators.engine.events.model import RawEvent
from emulators.engine.scenarios.actions import (
    LINK_BASE,
    Action,
    combine_partitions,
    partition_sides,
)
from emulators.engine.scenarios.attack import Cue
from emulators.engine.scenarios.message_parts import iter_message_parts, replace_part
from emulators.engine.simulation.faults import cues
from emulators.engine.simulation.faults.fault_injector import FaultInjector
from emulators.engine.simulation.faults.held_messages import HeldMessages
from emulators.engine.simulation.faults.step_completion import find_interrupted_task
from emulators.engine.simulation.faults.waiting_copies import WaitingCopies
from emulators.engine.simulation.port import ControlledPort, Port
from emulators.engine.simulation.simulation import Simulation
from emulators.engine.simulation.timing.interface import with_arrival_time
from emulators.support.base.errors import UsageError
from emulators.support.base.time_units import NEVER, ROUND, ticks


class Interventions:
    """Carries out the user's actions, each through the method that is named after its kind.

    A method that raises `UsageError` has changed nothing. The `subject` of an action is the serial
    number of a message or the index of a device.

    `sent` is a list of the events in which messages were sent, duplicated or changed, which the
    caller keeps up to date. `reopen` lets a run continue whose devices had all ended. `on_hold` is
    called when a rule has held back a message.
    """

    def __init__(
        self,
        run: Simulation,
        sent: list[RawEvent],
        reopen: Callable[[], object],
        on_hold: Callable[[], object],
    ) -> None:
        self._run = run
        self._sent = sent
        self._reopen = reopen
        self._on_hold = on_hold
        self._rules: list[Action] = []
        """The "lose" and "hold" actions that apply to all future messages that match them."""
        self._holds: dict[int, tuple[Action, RawEnvelope]] = {}
        """The cause and the envelope of each message that the user holds back, by serial number."""
        self._pauses: dict[int, Action] = {}  # the latest of each device
        self._self_ending_faults: list[Action] = []

    # -- messages

    def take_message(self, serial: int) -> tuple[Port, RawEnvelope]:
        """Take a message out of the network. Return the port of its destination and its envelope.

        If the user was holding it back, the messages that waited behind it move on.
        """
        port, envelope = self._remove_message(serial)
        if serial in self._holds:
            self._release_message(serial)
        return port, envelope

    def check_can_arrive(self, serial: int) -> None:
        """Raise `UsageError` if a fault keeps a message from being received next."""
        for envelope in self._run.in_transit():
            if envelope.serial != serial:
                continue
            if obstacle := self.explain_obstacle(envelope, self._is_held(serial)):
                raise UsageError(obstacle)

    def explain_obstacle(self, envelope: Envelope, is_held: bool) -> str | None:
        """Return why a message in transit cannot be received next, or None if it can."""
        run = self._run
        injector = run.fault_injector
        if injector is None:
            return None
        device = int(envelope.destination)
        if device in injector.paused_until and not run.old_rules.paused_device_may_go_on:
            return f"device {device} is paused, and receives nothing"
        is_blocked = is_held and injector.blocks(envelope.sender, device)
        if is_blocked and not run.old_rules.partition_spares_inboxes:
            return f"device {device} is down, or cut off from device {envelope.sender}"
        return None

    def drop(self, action: Action) -> None:
        """Lose a message that is in transit."""
        _, envelope = self.take_message(action.subject)
        self._run.record_loss(as_envelope(envelope).destination, envelope)

    def duplicate(self, action: Action) -> None:
        """Duplicate a message that is in transit."""
        run = self._run
        original = self._find_message(action.subject)
        copy = run.duplicate_message(original.destination, original)
        if self._lets_copies_wait:
            self._waiting_copies.add(copy)
            return
        port, queue, _ = run.transport.locate_message(action.subject)
        queue.append(copy)
        if not run.in_rounds:
            heapify(port.inbox)  # without rounds, an inbox is a heap by time of arrival

    def delay(self, action: Action) -> None:
        """Delay a message by a round or, without rounds, until after all other ones."""
        run = self._run
        serial = action.subject
        counts_from_now = run.old_rules.delay_counts_from_now
        if self.is_waiting_copy(serial):
            copy = self._find_message(serial)
            run.observers.emit("delay", copy.destination, copy)
            self._waiting_copies.postpone(serial)
            return
        if self._is_held(serial) and not counts_from_now:
            raise UsageError(f"message {serial} is held back, so a delay would hasten it")
        due_round = run.transport.due_rounds.get(serial, run.number_of_rounds + 1)
        is_on_its_way = any(
            raw[SERIAL] == serial for port in run.ports.values() for raw in port.arriving
        )
        port, envelope = self.take_message(serial)
        run.observers.emit("delay", as_envelope(envelope).destination, envelope)
        if not run.in_rounds:
            arrivals = [other.arrives for other in run.in_transit()]
            if not counts_from_now:
                arrivals.append(envelope[ARRIVES])
            envelope = with_arrival_time(envelope, max([run.scheduler.now, *arrivals]) + ROUND)
        elif is_on_its_way and not counts_from_now:
            run.transport.due_rounds[serial] = due_round + 1
            envelope = with_arrival_time(envelope, envelope[ARRIVES] + ROUND)
        run.timing.put(port, envelope)

    def repeat(self, action: Action) -> None:
        """Send a duplicate of any earlier message, even of one that was received long ago."""
        for _, _, _, raw in reversed(self._sent):  # newest first, in case it has been changed
            envelope = Envelope(*raw)
            if envelope.serial == action.subject:
                break
        else:
            raise UsageError(f"message {action.subject} has not been sent")
        run = self._run
        copy = run.duplicate_message(int(envelope.destination), envelope)
        is_in_transit = any(other.serial == envelope.serial for other in run.in_transit())
        if is_in_transit and self._lets_copies_wait:
            self._waiting_copies.add(copy)
        else:
            self._held_messages.forward(copy)

    @property
    def _lets_copies_wait(self) -> bool:
        """Whether a copy waits for its original. Under a schedule, the moves decide their order."""
        run = self._run
        if run.timing.is_scheduled or run.old_rules.copy_arrives_with_original:
            return False
        return run.is_user_acting

    @cached_property
    def _waiting_copies(self) -> WaitingCopies:
        """It is created lazily, because it needs a fault injector."""
        return WaitingCopies(self._injector)

    def is_waiting_copy(self, serial: int) -> bool:
        """Return whether a message is a copy that waits until its original has been received."""
        injector = self._run.fault_injector
        if injector is None or serial not in injector.held_by_serial:
            return False
        return serial in self._waiting_copies.serials

    def _is_held(self, serial: int) -> bool:
        """Return whether a message waits outside the network, for whatever reason."""
        return any(raw[SERIAL] == serial for raw in self._run.transport.held_messages())

    def _find_message(self, serial: int) -> Envelope:
        """Return a message that is in transit and not held, or raise `UsageError`."""
        if self.is_waiting_copy(serial):
            return as_envelope(self._injector.held_by_serial[serial])
        _, queue, position = self._run.transport.locate_message(serial)
        return as_envelope(queue[position])

    def _remove_message(self, serial: int) -> tuple[Port, RawEnvelope]:
        if self.is_waiting_copy(serial):
            self._waiting_copies.serials.remove(serial)
        return self._run.transport.remove_in_transit(serial)

    def change(self, action: Action) -> None:
        """Set a field of a message that is in transit or held back."""
        run = self._run
        serial = action.subject
        injector = run.fault_injector
        if injector is not None and serial in injector.held_by_serial:
            changed = _change_field(injector.held_by_serial[serial], action)
            injector.held_by_serial[serial] = changed
        else:
            _, queue, position = run.transport.locate_message(serial)
            changed = _change_field(queue[position], action)
            queue[position] = changed
        run.observers.emit("corrupt", int(changed.destination), changed)

    def lose(self, action: Action) -> None:
        """From now on, lose all messages that match the action."""
        self._add_rule(action)

    def hold(self, action: Action) -> None:
        """Hold back one message or, without a subject, all future ones that match the action.

        On a FIFO channel, the later messages wait behind a held one.
        """
        if not action.subject:  # serial numbers start at 1, so 0 names no message
            self._add_rule(action)
            return
        run = self._run
        serial = action.subject
        if serial in self._holds:
            raise UsageError(f"message {serial} is already held back")
        message = self._find_message(serial)
        sender = message.sender
        port = run.ports[message.destination]
        self._schedule_end(action, partial(self._end_rule_or_hold, action))
        self._intercept_messages()

        later_serials = sorted(
            envelope.serial
            for envelope in map(as_envelope, port.inbox + port.arriving)
            if envelope.sender == sender and envelope.serial > serial
        )
        self._hold_message(action, self._recall_message(serial))
        # The later messages on the channel enter it again, so that they queue behind this one.
        if run.is_fifo_channel(sender, port.index):
            for later_serial in later_serials:
                self._held_messages.forward(self._recall_message(later_serial))

    def release(self, action: Action) -> None:
        """Release one held message. Without a subject, release all, and end the "hold" rules."""
        if action.subject:
            if action.subject not in self._holds:
                raise UsageError(f"you are not holding back message {action.subject}")
            self._release_message(action.subject)
            return
        if not self.holds_messages:
            raise UsageError("you are not holding back any message")
        self._rules = [rule for rule in self._rules if rule.kind != "hold"]
        self._release_all_messages()

    def list_missing_repairs(self) -> list[tuple[str, int]]:
        """Return the actions that would end the pauses and holds, each with its subject.

        A fault that ends by itself before the run's limit needs none.
        """
        run = self._run
        repairs = []
        for index in sorted(self._injector.paused_by_user):
            may_run = not run.ports[index].ended or run.lifecycle.pending_restarts
            if may_run and self._pauses[index] not in self._self_ending_faults:
                repairs.append(("resume", index))
        if any(cause not in self._self_ending_faults for cause, _ in self._holds.values()):
            repairs.append(("release", 0))
        return repairs

    @property
    def holds_messages(self) -> bool:
        """Whether the user holds back a message, or has a rule that would."""
        return bool(self._holds) or any(rule.kind == "hold" for rule in self._rules)

    @cached_property
    def _held_messages(self) -> HeldMessages:
        """The store of held messages. It is created lazily, because it needs a fault injector."""
        return HeldMessages(self._injector, self._injector.transmit)

    def _intercept_messages(self) -> None:
        """Route every message that is sent from now on through `_apply_rules`."""
        self._injector.entry_point = self._apply_rules
        self._run.connect_ports()

    def _add_rule(self, rule: Action) -> None:
        """Apply a "lose" or "hold" action to all future messages that match it.

        Raises `UsageError` if it names a device that does not exist.
        """
        for device in (rule.sender, rule.destination):
            if device is not None:
                self._run.port_at(device)  # only to check the index
        self._schedule_end(rule, partial(self._end_rule_or_hold, rule))
        self._intercept_messages()
        self._rules.append(rule)

    @property
    def has_rules(self) -> bool:
        """Whether any "lose" or "hold" rule is in force."""
        return bool(self._rules)

    @property
    def loses_messages(self) -> bool:
        """Whether a "lose" rule is in force."""
        return any(rule.kind == "lose" for rule in self._rules)

    def rules_for(self, raw: RawEnvelope) -> list[Action]:
        """Return the user's "lose" and "hold" rules that match a message."""
        return [
            rule
            for rule in self._rules
            if MessageRule(rule.message, rule.sender, rule.destination).matches_envelope(raw)
        ]

    def _apply_rules(self, target: Port, raw: RawEnvelope) -> None:
        """Lose or hold a message if a rule says so, and otherwise pass it on to its channel."""
        matching_rules = self.rules_for(raw)
        if any(rule.kind == "lose" for rule in matching_rules):
            self._injector.lose(raw, LOST_IN_TRANSIT)
        elif matching_rules:  # all other rules are "hold" rules
            self._hold_message(matching_rules[0], raw)
            self._on_hold()
        elif self._held_messages.queues:  # it may have to wait behind a held message
            self._held_messages.forward(raw)
        else:
            self._injector.transmit(target, raw)

    def _recall_message(self, serial: int) -> RawEnvelope:
        """Take a message out of transit, and return an envelope that can enter a channel again."""
        _, raw = self._remove_message(serial)
        # A message that the user has picked to be received next has the arrival time -1. That
        # would give it a negative latency.
        return with_arrival_time(raw, max(raw[ARRIVES], raw[SENT]))

    def _hold_message(self, cause: Action, raw: RawEnvelope) -> None:
        """Hold back a message before its channel, because of the rule or action `cause`."""
        envelope = as_envelope(raw)
        self._holds[envelope.serial] = (cause, raw)
        self._run.observers.emit("delay", int(envelope.destination), raw)
        self._held_messages.hold(raw)
        self._held_messages.forward(raw)

    def _release_message(self, serial: int) -> None:
        """End the user's hold of a message."""
        _, envelope = self._holds.pop(serial)
        self._held_messages.release(envelope)

    def _release_all_messages(self) -> None:
        """End all of the user's holds, in the order in which they began."""
        for serial in list(self._holds):
            self._release_message(serial)

    def _end_rule_or_hold(self, action: Action) -> None:
        """End a rule or the hold of a single message, and release what it holds back.

        A rule is an action that applies to all future messages that match it.
        """
        self._rules = [rule for rule in self._rules if rule is not action]
        for serial, (cause, _) in list(self._holds.items()):
            if cause is action:
                self._release_message(serial)

    # -- devices

    def crash(self, action: Action) -> None:
        """Crash a device. It loses its inbox, and all that is sent to it until it restarts."""
        port = self._run.port_at(action.subject)
        if port.ended:
            raise UsageError(f"device {port.index} is not running")
        if action.seconds is not None:
            restart_time = self._schedule_end(action, lambda: self._injector.recover(port))
            # `back` is a function that says when the device comes back.
            self._injector.crash(port, back=lambda: restart_time)
        elif self._run.old_rules.user_crash_loses_no_messages:
            self._run.lifecycle.crash_and_continue(port)
        else:
            self._injector.crash(port, back=None)  # no restart is planned

    def restart(self, action: Action) -> None:
        """Restart a device. If it is running, it crashes first, but loses no messages."""
        port = self._run.port_at(action.subject)
        lifecycle = self._run.lifecycle
        if not port.ended:
            lifecycle.crash_and_continue(port)
        self._reopen()  # lets the run continue if all of its devices had ended
        lifecycle.restart(port)

    def pause(self, action: Action) -> None:
        """Pause a device. As in a scenario, it stops when it next sends, receives or waits."""
        port = self._run.port_at(action.subject)
        if port.ended or self._is_paused_by_user(port):
            raise UsageError(f"device {port.index} is not running")
        self._schedule_end(action, partial(self._end_timed_pause, action))
        assert isinstance(port, ControlledPort)  # as all ports of a run in steps are
        port.pause_injector = self._injector  # from now on, the port checks for pauses
        if action.after_step:
            port.task_ending_batch = find_interrupted_task(port)
        self._pauses[port.index] = action
        self._injector.pause_device(port.index)

    def _end_timed_pause(self, action: Action) -> None:
        """Resume a device, unless the user has ended that pause early and has begun another."""
        is_latest = self._pauses[action.subject] is action
        if is_latest or self._run.old_rules.paused_device_may_go_on:
            self._injector.resume_device(action.subject)

    def resume(self, action: Action) -> None:
        """Let a device continue that the user has paused."""
        port = self._run.port_at(action.subject)
        if not self._is_paused_by_user(port):
            raise UsageError(f"you have not paused device {port.index}")
        if not self._run.old_rules.paused_device_may_go_on:
            assert isinstance(port, ControlledPort)
            port.task_ending_batch = None  # If the run has not moved, the pause has no effect.
        self._injector.resume_device(port.index)

    def _is_paused_by_user(self, port: Port) -> bool:
        """Return whether the user, rather than the scenario, has paused a device."""
        injector = self._run.fault_injector
        return injector is not None and port.index in injector.paused_by_user

    def lift_restrictions(self) -> None:
        """End the user's rules, holds and pauses, under which no algorithm could make progress."""
        self._rules = []
        self._release_all_messages()
        injector = self._run.fault_injector
        if injector is not None:
            for index in sorted(injector.paused_by_user):
                injector.resume_device(index)

    def cue(self, action: Action) -> None:
        """Make a device call a public method of its class, in a new task."""
        run = self._run
        port = run.port_at(action.subject)
        name = action.method
        if port.main_task is None:
            raise UsageError(f"device {port.index} is down")
        method = cues.cued_method(port.device, name)
        if method is None:
            class_name = type(port.device).__name__
            raise UsageError(f"{name!r} is not a public method that {class_name} adds to Device")
        try:
            signature(method).bind(port.device, *action.arguments)
        except TypeError as error:
            raise UsageError(f"{name} cannot be called like that: {error}") from None
        run.timing.handle_user_action(action.step)
        cues.run_cue(run, Cue(run.scheduler.now, port.index, name, action.arguments))

    # -- the network

    def cut(self, action: Action) -> None:
        """Cut the link between two devices, or repair it if it is already cut."""
        # The subject names both ends of the link, as `first * LINK_BASE + second`.
        first, second = divmod(action.subject, LINK_BASE)
        for device in (first, second):
            self._run.port_at(device)  # only to check the index
        if first == second:
            raise UsageError(f"device {first} has no link to itself")
        self._injector.toggle_link(first, second)

    def partition(self, action: Action) -> None:
        """Lose all messages between groups of devices. A single group is cut off from the rest."""
        devices = [self._run.port_at(device).index for group in action.groups for device in group]
        sides = partition_sides(action.groups, self._run.ids)
        if len(set(devices)) < len(devices):
            raise UsageError("a device can be in only one group")
        if not sides or not all(sides):
            raise UsageError("a partition needs a device on each side")
        # The end is scheduled first, because that can fail, and then nothing may have changed.
        # The lambda reads `partition` only when the time is up.
        self._schedule_end(action, lambda: self._injector.heal(partition))
        partition = self._injector.start_partition(sides)

    def move(self, action: Action) -> None:
        """Move a device to the side of the partition on which the action's `destination` is.

        All current partitions are replaced by a single one with the new sides.
        """
        run = self._run
        device = run.port_at(action.subject).index
        other = run.port_at(action.destination or 0).index
        injector = run.fault_injector  # without one, there are no partitions
        groups = combine_partitions([] if injector is None else injector.partition_sides)
        if not any(other in group for group in groups):
            raise UsageError(f"device {other} is not on either side of a partition")
        if any(device in group and other in group for group in groups):
            raise UsageError(f"device {device} is already on the side of device {other}")

        sides = []
        for group in groups:
            members = set(group) - {device}
            if other in group:
                members.add(device)
            if members:
                sides.append(sorted(members))
        self._injector.heal_all()
        if len(sides) > 1:
            self._injector.start_partition(sides)

    def heal(self, action: Action) -> None:
        """End all partitions and all rules, and release the messages that the user holds back."""
        if not self.needs_healing:
            raise UsageError("there is nothing to heal: no partition, no rule, no held message")
        self._injector.heal_all()
        self._rules = []
        self._release_all_messages()

    @property
    def needs_healing(self) -> bool:
        """Whether there is a partition, a rule or a message that the user holds back."""
        injector = self._run.fault_injector
        return injector is not None and bool(injector.partition_sides or self._rules or self._holds)

    @property
    def _injector(self) -> FaultInjector:
        """The fault injector of the run. Reading this creates one if the run has none."""
        return self._run.ensure_fault_injector()

    def _schedule_end(self, action: Action, end: Callable[[], object]) -> int:
        """Schedule `end` for when the action's `seconds` are over, and return that time in ticks.

        For an action without a duration, do nothing and return 0. Raises `UsageError` if the action
        has a duration but the run has no clock.
        """
        run = self._run
        if action.seconds is None:
            return 0
        if run.timing.is_scheduled:  # a list of decisions drives the run, and not a clock
            raise UsageError("a run found by explore has no clock: end the fault yourself")
        run.timing.handle_user_action(action.step)  # from here on, all devices share one clock
        time = run.scheduler.now + ticks(action.seconds)
        self._injector.schedule_at(time, end)
        rounds = run.limits.rounds if run.in_rounds else None
        limit = min(run.scheduler.deadline, rounds * ROUND if rounds else NEVER)
        # Another fault has lifted the limit only for as long as it lasts.
        is_limit_lifted = run.lifecycle.stays_open and not run.is_live
        if time < limit and not is_limit_lifted:
            self._self_ending_faults.append(action)
        return time


def _change_field(raw: RawEnvelope, action: Action) -> Envelope:
    """Return a copy of an envelope in which the action's `field` has the action's `value`.

    Raises `UsageError` if the message has no such field.
    """
    envelope = Envelope(*raw)
    paths = {_dotted_name(path): path for path, _ in iter_message_parts(envelope.fields)}
    path = paths.get(_dotted_name(action.field.split(".")))
    if path is None:
        available = ", ".join(name for name in paths if "." not in name) or "none"
        raise UsageError(
            f"message {action.subject} has no field {action.field!r}; it has {available}"
        )
    fields = replace_part(envelope.fields, path, lambda old_value: action.value)
    return envelope._replace(fields=fields)


def _dotted_name(path: Iterable[str | int]) -> str:
    """Return the path to a part of a message as the user types it, without leading underscores."""
    return ".".join(str(part).lstrip("_") for part in path)
