"""Finds the bounds on faults that the user exceeded while stepping through a run.

An exercise is checked under faults only within bounds, such as one crash at a time. If a run fails
beyond them, its verdict says so, because that may be no bug. Kinds of faults that are not tested at
all are the subject of `untolerated_faults`.

The `_broken_...` functions yield phrases that complete "the checks assume that ...".
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator
from itertools import islice

from emulators.engine.events.model import Observer, Trace, is_step_event
from emulators.engine.scenarios.actions import LINK_BASE, Action, partition_sides
from emulators.engine.simulation.simulation import Simulation
from emulators.execution.course.declaration import Assumptions
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.failure_model import FailureModel, build_failure_model
from emulators.execution.runs.untolerated_faults import NO_OVERTAKING
from emulators.support.base.errors import UsageError
from emulators.support.base.phrases import devices
from emulators.support.base.time_units import seconds, ticks

_DELAYING_ACTIONS = ("pick", "hold", "pause")
"""The kinds of actions with which the user can make a message arrive late."""


class SteppedRunObserver(Observer):
    """Observer that keeps the `trace` and the `device_class` of a stepped run, for its verdict."""

    def __init__(self, device_class: object) -> None:
        self.device_class = device_class
        self.trace = Trace()
        self.on_event = self.trace.on_event


def list_broken_assumptions(config: RunConfig, run: Simulation) -> list[str]:
    """Return the bounds that the user's actions exceeded. Each continues "the checks assume"."""
    observer = find_stepped_run_observer(run)
    if observer is None:
        return []
    declared = config.declared_algorithm
    faults = frozenset(declared.survives or ())
    assumptions = declared.assumes or Assumptions()
    try:
        model = build_failure_model(
            config, observer.device_class, faults, requested_victims=None, assumes=assumptions
        )
    except UsageError:  # the program has other roles, so it is unknown which devices may fail
        return []

    broken = list(_broken_message_assumptions(model, run, observer.trace))
    injected_faults = {action.fault_name for action in config.actions}
    # Delays belong to the assumptions about messages, which are handled above.
    tolerated_faults = (injected_faults & model.faults) - {"delay"}
    if tolerated_faults:
        broken += _broken_fault_bounds(model, tolerated_faults, run, observer.trace)
    return [f"that {phrase}" for phrase in broken]


def find_stepped_run_observer(run: Simulation) -> SteppedRunObserver | None:
    """Return the observer with the trace of a run, or None if the run is not in steps."""
    for observer in run.observers:
        if isinstance(observer, SteppedRunObserver):
            return observer
    return None


def _broken_message_assumptions(
    model: FailureModel, run: Simulation, trace: Trace
) -> Iterator[str]:
    """Yield the assumptions about message order, delays and timeouts that a run broke."""
    config = model.config
    max_delay = model.longest_delay  # None if there is no bound

    reordered_channel = _find_reordered_channel(run, trace)
    if reordered_channel is not None:
        sender, destination = reordered_channel
        yield f"messages from device {sender} to device {destination} keep their order"

    has_delaying_action = any(action.kind in _DELAYING_ACTIONS for action in config.actions)
    if has_delaying_action or config.becomes_untimed:  # a search may delay any message
        if config.declared_algorithm.in_rounds or max_delay == 0:
            yield NO_OVERTAKING
        elif max_delay is not None and _longest_delay(trace) > ticks(max_delay):
            yield f"no message takes longer than {max_delay:g} s"

    # When a device times out early, its clock jumps ahead, and all messages seem late by as much.
    if max_delay is None:
        return
    ticks_ahead = max(port.ticks_ahead for port in run.ports.values())
    if ticks_ahead == 0:
        return
    if config.declared_algorithm.needs_clocks or max_delay == 0:
        yield "no device times out early"
    elif ticks_ahead > ticks(max_delay):
        yield f"no device times out more than {max_delay:g} s early"


def _longest_delay(trace: Trace) -> int:
    """Return the longest time, in ticks, between the sending of a message and its receipt."""
    send_times = {event.envelope.serial: event.time for event in trace.of("send")}
    delays = [
        event.time - send_times[event.envelope.serial]
        for event in trace.of("receive")
        if event.envelope.serial in send_times
    ]
    return max(delays, default=0)


def _find_reordered_channel(run: Simulation, trace: Trace) -> tuple[int, int] | None:
    """Return a FIFO channel on which a message that the user picked overtook an earlier one.

    A channel is a pair of sender and destination. Returns None if there is no such channel.
    """
    picked_serials = {event.envelope.serial for event in trace.of("pick")}
    if not picked_serials:
        return None
    in_transit: dict[tuple[int, int], list[int]] = defaultdict(list)
    for event in trace.of("send", "receive", "lose"):
        serial = event.envelope.serial
        channel = (event.envelope.sender, event.envelope.destination)
        queue = in_transit[channel]
        if event.kind == "send":
            queue.append(serial)
        elif serial in queue:
            overtook = event.kind == "receive" and serial != queue[0]
            if overtook and serial in picked_serials and run.is_fifo_channel(*channel):
                return channel
            queue.remove(serial)
    return None


def _broken_fault_bounds(
    model: FailureModel, fault_names: set[str], run: Simulation, trace: Trace
) -> Iterator[str]:
    """Yield the bounds on faults that the user's actions exceeded.

    `fault_names` are the kinds of faults that the user injected and that the checks allow.
    """
    actions = [action for action in model.config.actions if action.fault_name in fault_names]

    victims = set(model.victims)
    if any(_affects_non_victim(action, victims, model.config.devices) for action in actions):
        allowed_victims = f"only {devices(victims)}" if victims else "no device"
        yield f"{allowed_victims} can crash or be cut off"

    has_crashes = "crash" in fault_names or "restart" in fault_names
    if has_crashes and _max_devices_down(trace) > model.most_crashes:
        yield f"at most {model.most_crashes} of the devices can be down at a time"

    if model.most_losses is not None and _count_losses(actions, trace) > model.most_losses:
        yield f"at most {model.most_losses} of the messages can be lost"
    elif "loss" in fault_names and _has_endless_loss(model.config) and not run.is_live:
        yield "a message that is sent again and again eventually arrives"

    longest_outage = max(_outage_durations(trace, run.scheduler.now), default=0)
    counts = Counter(event.kind for event in trace.of("partition", "heal"))
    is_still_partitioned = "partition" in fault_names and counts["partition"] > counts["heal"]
    if model.longest_outage is not None and longest_outage > ticks(model.longest_outage):
        yield f"a cut link, or a device that restarts, is back within {model.longest_outage:g} s"
    elif is_still_partitioned and not run.is_live:  # a live run goes on, so the user may heal it
        yield "a cut link is eventually restored"

    last_fault_time = _time_of_last_action(actions, trace)
    if model.faults_until is not None and seconds(last_fault_time) > model.faults_until:
        yield f"no fault begins after {model.faults_until:g} s"


def _affects_non_victim(action: Action, victims: set[int], device_count: int) -> bool:
    """Return whether an action crashes or cuts off a device that is assumed never to fail.

    `victims` are the devices that may fail.
    """
    if action.fault_name in ("crash", "restart"):
        return action.subject not in victims
    if action.fault_name != "partition":
        return False
    if action.kind == "move":  # only moves a device to another side of an existing partition
        return False
    # An action without groups cuts a single link, whose two ends are encoded in its subject.
    one_end, other_end = divmod(action.subject, LINK_BASE)
    link_ends = [[one_end], [other_end]]
    sides = partition_sides(action.groups or link_ends, range(device_count))
    # Separating victims from the rest is allowed, but separating two other devices is not.
    sides_with_non_victims = [side for side in sides if not victims.issuperset(side)]
    return len(sides_with_non_victims) > 1


def _max_devices_down(trace: Trace) -> int:
    down: set[int] = set()
    max_down = 0
    for event in trace.of("crash", "restart"):
        if event.kind == "crash":
            down.add(event.device)
        else:
            down.discard(event.device)
        max_down = max(max_down, len(down))
    return max_down


def _count_losses(actions: list[Action], trace: Trace) -> int:
    """Return how many messages were lost through the user's actions."""
    # A "drop" loses one message. A "lose" is a rule, so only the trace shows how many it hit.
    if any(action.kind == "lose" for action in actions):
        return len(list(trace.of("lose")))
    return sum(1 for action in actions if action.kind == "drop")


def _has_endless_loss(config: RunConfig) -> bool:
    """Return whether a rule of the user's loses messages until the run ends."""
    for action in reversed(config.actions):
        if action.kind == "heal":
            return False
        if action.kind == "lose" and action.seconds is None:
            return True
    return False


def _time_of_last_action(actions: list[Action], trace: Trace) -> int:
    """Return the time, in ticks, at which the user took the last of the actions.

    An action stores no time, only the number of steps that came before it. The time of the
    preceding step is therefore used. `actions` must not be empty.
    """
    step_count = max(action.step for action in actions)
    all_steps = (event for event in trace if is_step_event(event))
    earlier_steps = islice(all_steps, step_count)
    return max((event.time for event in earlier_steps), default=0)


def _outage_durations(trace: Trace, end_time: int) -> Iterator[int]:
    """Yield the duration, in ticks, of each partition and of each crash that ended in a restart.

    A partition that never healed lasts until `end_time`.
    """
    crash_times: dict[int, int] = {}
    partition_times: list[int] = []
    for event in trace.of("crash", "restart", "partition", "heal"):
        if event.kind == "crash":
            crash_times[event.device] = event.time
        elif event.kind == "restart":
            yield event.time - crash_times.pop(event.device, event.time)
        elif event.kind == "partition":
            partition_times.append(event.time)
        elif event.kind == "heal" and partition_times:
            yield event.time - partition_times.pop()
    for start_time in partition_times:
        yield end_time - start_time
