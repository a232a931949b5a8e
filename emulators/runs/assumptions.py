"""Assumptions of an algorithm that a person's actions have broken: the bounds of its faults.

Faults that it is not meant to survive at all are named by `unpromised`.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator
from itertools import islice

from emulators.base.errors import UsageError
from emulators.base.phrases import devices
from emulators.course.declaration import NO_LECTURE, Assumptions
from emulators.events.model import Observer, Trace, is_step_event
from emulators.kernel.time_units import seconds, ticks
from emulators.runs.config import RunConfig
from emulators.runs.failure_model import FailureModel, build_failure_model
from emulators.scenarios.actions import LINK_BASE, Action, partition_sides
from emulators.simulation.simulation import Simulation


class SteppedRunObserver(Observer):
    """Observer that keeps the events of a run in steps, and the `kind` of its devices."""

    def __init__(self, kind: object) -> None:
        self.device_class, self.trace = kind, Trace()
        self.on_event = self.trace.on_event


def describe_broken_assumptions(config: RunConfig, run: Simulation, has_failed: bool) -> str:
    """Return in words what an algorithm may assume, and is not true of a run with actions.

    The order and the delay of messages are only looked at in a run that `has_failed`.
    """
    events = next((seen for seen in run.observers if isinstance(seen, SteppedRunObserver)), None)
    if events is None or config.lecture == NO_LECTURE:
        return ""
    declared, trace = config.declared_algorithm, events.trace
    faults = frozenset(declared.survives or ())
    try:
        model = build_failure_model(
            config, events.device_class, faults, None, declared.assumes or Assumptions()
        )
    except UsageError:  # a program with other roles: nobody knows which devices may fail
        return ""
    broken = [*(_of_messages(model, run, trace) if has_failed else ())]
    if survived := {action.fault_name for action in config.actions} & model.faults - {"delay"}:
        broken += _of_faults(model, survived, run, trace)
    words = ", and that ".join(broken)
    return words and f"{config.algorithm} may assume that {words}, which is not true in this run"


def _of_messages(model: FailureModel, run: Simulation, trace: Trace) -> Iterator[str]:
    """Return the bounds on the order and the delay of messages that a run goes beyond."""
    config, bound = model.config, model.longest_delay
    if channel := _overtaken(run, trace):
        yield "messages from device {} to device {} keep their order".format(*channel)
    if {action.kind for action in config.actions} & {"pick", "hold", "pause"} or config.plan:
        if config.declared_algorithm.in_rounds or bound == 0:
            yield "no message is held back for another"
        elif bound is not None and _longest_delay(trace) > ticks(bound):
            yield f"no message takes longer than {bound:g} s"
    # To a device that times out early, all messages are late by as much; and its clock jumps.
    if bound is not None and (ahead := max(port.ticks_ahead for port in run.ports.values())):
        if config.declared_algorithm.needs_clocks or not bound:
            yield "no device times out early"
        elif ahead > ticks(bound):
            yield f"no device times out more than {bound:g} s early"


def _longest_delay(trace: Trace) -> int:
    """Return the most ticks that have passed between the sending of a message and its receipt."""
    sent = {event.envelope.serial: event.time for event in trace.of("send")}
    received = ((event.envelope.serial, event.time) for event in trace.of("receive"))
    return max((time - sent[serial] for serial, time in received if serial in sent), default=0)


def _overtaken(run: Simulation, trace: Trace) -> tuple[int, int] | None:
    """Return a FIFO channel on which a picked message was received before an earlier one."""
    picked = {event.envelope.serial for event in trace.of("pick")}
    in_transit: dict[tuple[int, int], list[int]] = defaultdict(list)
    for event in trace.of("send", "receive", "lose") if picked else ():
        serial, channel = event.envelope.serial, (event.envelope.sender, event.envelope.destination)
        waiting = in_transit[channel]
        if event.kind == "send":
            waiting.append(serial)
        elif serial in waiting:
            is_early = event.kind == "receive" and serial in picked and serial != waiting[0]
            if is_early and run.is_fifo_channel(*channel):
                return channel
            waiting.remove(serial)
    return None


def _of_faults(
    model: FailureModel, kinds: set[str], run: Simulation, trace: Trace
) -> Iterator[str]:
    """Return the bounds that actions go beyond, whose `kinds` of fault the algorithm survives."""
    actions = [action for action in model.config.actions if action.fault_name in kinds]
    counts = Counter(event.kind for event in trace.of("lose", "partition", "heal"))
    if any(_hits_others(action, {*model.victims}, model.config.devices) for action in actions):
        who = f"only {devices(model.victims)}" if model.victims else "no device"
        yield f"{who} can crash or be cut off"
    if kinds & {"crash", "restart"} and _most_down(trace) > model.most_crashes:
        yield f"at most {model.most_crashes} of the devices can be down at a time"
    by_hand = sum(action.kind == "drop" for action in actions)
    losses = counts["lose"] if any(action.kind == "lose" for action in actions) else by_hand
    if model.most_losses is not None and losses > model.most_losses:
        yield f"at most {model.most_losses} of the messages can be lost"
    outage = max(_outages(trace, run.scheduler.now), default=0)
    is_split = "partition" in kinds and counts["partition"] > counts["heal"]
    if model.longest_outage is not None and outage > ticks(model.longest_outage):
        yield f"a cut link, or a device that restarts, is back within {model.longest_outage:g} s"
    elif is_split and not run.is_live:
        yield "a cut link is eventually restored"
    before = islice(filter(is_step_event, trace), max(action.step for action in actions))
    time = max((event[1] for event in before), default=0)
    if model.faults_until is not None and seconds(time) > model.faults_until:
        yield f"no fault begins after {model.faults_until:g} s"


def _hits_others(action: Action, victims: set[int], devices: int) -> bool:
    """Return whether an action crashes or cuts off a device that is none of the `victims`."""
    if action.fault_name != "partition" or action.kind == "move":
        return action.fault_name in ("crash", "restart") and action.subject not in victims
    ends = [[end] for end in divmod(action.subject, LINK_BASE)]
    sides = partition_sides(action.groups or ends, range(devices))
    return sum(not victims.issuperset(side) for side in sides) > 1


def _most_down(trace: Trace) -> int:
    """Return how many devices were down at one time, at most."""
    down: set[int] = set()
    most = 0
    for event in trace.of("crash", "restart"):
        (down.add if event.kind == "crash" else down.discard)(event.device)
        most = max(most, len(down))
    return most


def _outages(trace: Trace, end: int) -> Iterator[int]:
    """Return in ticks how long the network was not whole, and devices were down that came back."""
    crashed: dict[int, int] = {}
    cuts: list[int] = []
    for kind, time, device, _ in trace.of("crash", "restart", "partition", "heal"):
        if kind == "crash":
            crashed[device] = time
        elif kind == "restart":
            yield time - crashed.pop(device, time)
        elif kind == "partition":
            cuts.append(time)
        elif cuts:
            yield time - cuts.pop()
    yield from (end - time for time in cuts)
