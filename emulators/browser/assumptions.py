"""Assumptions of an algorithm that a student's actions have broken: the bounds of its faults.

Faults that it is not meant to survive at all are named by the verdict of every run.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence

from emulators.base.errors import devices
from emulators.kernel.time_units import seconds, ticks
from emulators.network.actions import LINK, Action, sides_of
from emulators.picture.description import EventRow
from emulators.runs.config import RunConfig
from emulators.runs.prepared_run import Result
from emulators.runs.unpromised import beyond_model
from emulators.stress.model import Model, models_of


def is_unforeseen(config: RunConfig) -> bool:
    """Return whether an action in a run is a fault that its algorithm is not meant to survive."""
    return any(beyond_model(config, action) for action in config.actions)


def broken_assumptions(result: Result, rows: Sequence[EventRow]) -> Iterator[str]:
    """Return in words what the algorithm may assume, and is not true of the run with these rows."""
    config = result.config
    (model,) = models_of(config, devices=[config.devices], constants={})
    kinds = {action.kind for action in config.actions}
    if channel := _overtaken(result, rows):
        yield "messages from device {} to device {} keep their order".format(*channel)
    if kinds & {"pick", "hold", "pause"} or config.plan is not None:
        bound = model.longest_delay
        if config.declared.in_rounds or bound == 0:
            yield "no message is held back for another"
        elif bound is not None and _longest_delay(rows) > ticks(bound):
            yield f"no message takes longer than {bound:g} s"
    survived = {action.fault for action in config.actions} & model.faults - {"delay"}
    if survived:
        yield from _of_faults(model, survived, result, rows)


def _longest_delay(rows: Sequence[EventRow]) -> int:
    """Return the most ticks that have passed between the sending of a message and its receipt."""
    sent = {row.message: row.time for row in rows if row.kind == "send"}
    received = (row for row in rows if row.kind == "receive" and row.message in sent)
    return max((row.time - sent[row.message] for row in received), default=0)


def _overtaken(result: Result, rows: Sequence[EventRow]) -> tuple[int, int] | None:
    """Return a FIFO channel on which a picked message was received before an earlier one."""
    picked = {row.message for row in rows if row.kind == "pick"}
    in_transit: dict[tuple[int, int], list[int]] = defaultdict(list)
    for row in rows:
        if row.source is None or row.destination is None:
            continue
        channel = row.source, row.destination
        waiting = in_transit[channel]
        if row.kind == "send":
            waiting.append(row.message)
        elif row.kind in ("receive", "lose") and row.message in waiting:
            is_early = row.kind == "receive" and row.message in picked and row.message != waiting[0]
            if is_early and result.emulator.keeps_order(*channel):
                return channel
            waiting.remove(row.message)
    return None


def _of_faults(
    model: Model, kinds: set[str], result: Result, rows: Sequence[EventRow]
) -> Iterator[str]:
    """Return the bounds that actions go beyond, whose `kinds` of fault the algorithm survives."""
    actions = [action for action in result.config.actions if action.fault in kinds]
    if any(_hits_others(action, {*model.victims}, result.config.devices) for action in actions):
        who = f"only {devices(model.victims)}" if model.victims else "no device"
        yield f"{who} can crash or be cut off"
    if kinds & {"crash", "restart"} and _most_down(rows) > model.most_crashes:
        yield f"at most {model.most_crashes} of the devices can be down at a time"
    by_hand = sum(action.kind == "drop" for action in actions)
    has_rule = any(action.kind == "lose" for action in actions)
    losses = sum(row.kind == "lose" for row in rows) if has_rule else by_hand
    if model.most_losses is not None and losses > model.most_losses:
        yield f"at most {model.most_losses} of the messages can be lost"
    outages = [*_outages(rows, result.emulator.scheduler.now)]
    changes = [row.kind for row in rows if row.kind in ("partition", "heal")]
    if model.longest_outage is not None and max(outages, default=0) > ticks(model.longest_outage):
        yield f"a cut link, or a device that restarts, is back within {model.longest_outage:g} s"
    elif "partition" in kinds and changes.count("partition") > changes.count("heal"):
        yield "a cut link is mended at some time"
    last = max(action.step for action in actions)
    time = max((row.time for row in rows if row.step <= last), default=0)
    if model.faults_until is not None and seconds(time) > model.faults_until:
        yield f"no fault begins after {model.faults_until:g} s"


def _hits_others(action: Action, victims: set[int], devices: int) -> bool:
    """Return whether an action crashes or cuts off a device that is none of the `victims`."""
    if action.fault != "partition":
        return action.fault in ("crash", "restart") and action.subject not in victims
    ends = [[end] for end in divmod(action.subject, LINK)]
    sides = sides_of(action.groups or ends, range(devices))
    return sum(not victims.issuperset(side) for side in sides) > 1


def _most_down(rows: Sequence[EventRow]) -> int:
    """Return how many devices were down at one time, at most."""
    down: set[int | None] = set()
    most = 0
    for row in rows:
        if row.kind == "crash":
            down.add(row.device)
        elif row.kind == "restart":
            down.discard(row.device)
        most = max(most, len(down))
    return most


def _outages(rows: Sequence[EventRow], end: int) -> Iterator[int]:
    """Return in ticks how long the network was not whole, and devices were down that came back."""
    crashed: dict[int | None, int] = {}
    cuts: list[int] = []
    for row in rows:
        if row.kind == "crash":
            crashed[row.device] = row.time
        elif row.kind == "restart":
            yield row.time - crashed.pop(row.device, row.time)
        elif row.kind == "partition":
            cuts.append(row.time)
        elif row.kind == "heal" and cuts:
            yield row.time - cuts.pop()
    yield from (end - time for time in cuts)
