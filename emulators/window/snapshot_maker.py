"""Takes snapshots: reads from a run how its devices, messages and properties stand."""

from __future__ import annotations

import contextlib
import inspect
import re
from dataclasses import replace
from types import ModuleType
from typing import Any

from emulators.course.declaration import Picture
from emulators.course.layout import MOST_DEVICES, Layout
from emulators.Device import WorkerDevice
from emulators.errors import SourceLocation, Unresponsive, safe_str
from emulators.page.run_data import (
    ending,
    light,
    waits_for,
)
from emulators.runs.run import (
    Result,
    Run,
    RunConfig,
)
from emulators.runs.stepper import Stepper
from emulators.runs.verdict import is_stuck, judgements_of, verdict_of
from emulators.window.block_tree import Block, blocks
from emulators.window.event_index import EventRows
from emulators.window.snapshot import (
    MOST_INSPECTED,
    BranchView,
    DeviceView,
    Light,
    MessageInTransit,
    Snapshot,
    State,
)
from emulators.window.step_reason import Effect, Lookahead, reason_of
from emulators.window.student_code_guards import StudentCalls

_STATE = re.compile(r"\bits state is \w+")
_WISHES = {"inside": "it is inside", "waiting": "it wants to enter itself"}
"""What the state of a device that enters critical sections means, by how it is marked."""
_RECENT = 500
"""Events among which a device's step before is looked for."""


class SnapshotMaker:
    """Creates snapshots, and marks the attributes that have changed since the last one."""

    def __init__(self) -> None:
        self.inspected = -1
        self.student_calls = StudentCalls()
        self.lookahead = Lookahead()
        self._layout = Layout(Picture())
        self._rows = EventRows(self.student_calls, self._layout)
        self._at = (0, -1)
        self._acts: int | None = None
        self._effect = Effect((), False)
        self._before: dict[int, State] = {}
        self._now: dict[int, State] = {}
        self._transit: dict[int, MessageInTransit] = {}

    def snapshot(self, config: RunConfig, stepper: Stepper, output: str, slow: bool) -> Snapshot:
        """Return the snapshot of a run at its present position.

        Only a `slow` run tells what a message changes.
        """
        emulator, rows, layout = stepper.emulator, self._rows, self._layout
        layout.picture, graph = config.declaration.picture, emulator.graph
        kept, new = rows.update(stepper.trace)
        if new or self._at != (stepper.branch.number, stepper.position):
            self._move(stepper, slow)
        result, stuck = result_so_far(config, stepper)
        verdict = verdict_of(result) if stepper.ended else None
        judged = [
            *map(light, verdict.judgements if verdict else judgements_of(result, result.todos))
        ]
        if verdict and stuck and all(name != "deadlock" for name, *_ in judged):
            judged.append(("deadlock", False, verdict.headline, ()))
        messages = (
            (event.kind, event.envelope.sender, event.envelope.destination)
            for event in stepper.trace
            if event.envelope is not None
        )
        return Snapshot(
            position=stepper.position,
            ended=stepper.ended,
            time=emulator.scheduler.now,
            round=emulator.number_of_rounds,
            synchronous=emulator.synchronous,
            kept=kept,
            events=new,
            devices=self._devices(stepper, rows),
            waiting=self._in_transit(stepper, rows),
            failures=tuple(failure.text for failure in emulator.failures),
            branches=_branches(stepper),
            branch=stepper.branch.number,
            output=output,
            seed=stepper.branch.seed,
            edges=layout.channels(emulator.devices) if graph is None else graph.edges,
            places=layout.places(emulator.devices) if graph is None else graph.places,
            splits=_splits(stepper),
            blocks=self._blocks(emulator.devices, rows.miners),
            rule=_rule(emulator.devices),
            reason=self._in_words(stepper, _reason(stepper)),
            silence=self._in_words(stepper, self._effect.silence),
            lights=tuple(
                Light(name, holds, text, rows.row_of(events[-1]) if events else -1)
                for name, holds, text, events in judged
            ),
            in_batch=self._effect.in_batch,
            ending=ending(verdict) if verdict else None,
            waits=tuple(waits_for(result, messages)) if stuck else (),
        )

    def _move(self, stepper: Stepper, slow: bool) -> None:
        """Store which device acts at the new position, and the effect of a received message."""
        at, last = (stepper.branch.number, stepper.position), stepper.last
        forwards = at == (self._at[0], self._at[1] + 1)
        self._at, self._before, self._now = at, self._now if forwards else {}, {}
        self._acts, self._effect = None, Effect((), False)
        if last is None or last.device is None:
            return
        if stepper.trace[-1].kind in (last.kind, "lose"):
            self._acts = last.device
        handles = slow and last.kind == "receive" and not stepper.ended
        if handles and (effect := self.lookahead.effect(stepper, last.device)):
            self._before.setdefault(last.device, self._state(stepper, last.device))
            self._effect, self._now[last.device] = effect, effect.state

    def _in_words(self, stepper: Stepper, reason: str) -> str:
        """Say what the state of a device that enters critical sections means."""
        last = stepper.last
        index = -1 if last is None or last.device is None else last.device
        if index < 0 or not isinstance(stepper.emulator.ports[index].device, WorkerDevice):
            return reason
        marks = self._rows.marks().get(index, set())
        wish = next((_WISHES[one] for one in _WISHES if one in marks), "")
        reason = _STATE.sub(wish or "it does not want to enter", reason)
        return reason.replace("it has requested already", wish or "its own request is still open")

    def _blocks(self, devices: list[Any], miners: dict[str, int]) -> tuple[Block, ...]:
        """Return the tree of all blocks, if the lecture's picture has chains."""
        if self._layout.picture.chain is None:
            return ()
        chains = map(self._layout.chain, devices[:MOST_DEVICES])
        with contextlib.suppress(Exception, Unresponsive):  # of student code
            return self.student_calls.call(
                type(devices[0]), "hash", lambda: blocks([*chains], miners)
            )
        return ()

    # -- devices

    def _devices(self, stepper: Stepper, rows: EventRows) -> tuple[DeviceView, ...]:
        marks = rows.marks()
        known = self._layout.roles([port.device for port in stepper.emulator.ports.values()])
        last = stepper.last
        closest = last.device if self.inspected < 0 and last is not None else self.inspected
        few = len(stepper.emulator.ports) <= MOST_INSPECTED
        found = tuple(
            self._device(stepper, at, marks.get(at, set()), known.get(at, ""), few or at == closest)
            for at in stepper.emulator.ports
        )
        rows.names.clear()
        rows.names.update({view.index: view.called for view in found if view.name or view.lies})
        return found

    def _device(
        self, stepper: Stepper, index: int, marks: set[str], role: str, closely: bool
    ) -> DeviceView:
        port = stepper.emulator.ports[index]
        looks = self._appearance(port.device)
        if looks.get("text", str(index)) == str(index) and role:
            looks["text"] = role
            if not role.startswith("node"):  # the number of a node is its address
                looks.setdefault("name", f"{role} {index}")
        state = self._now.get(index, ())
        if closely and not state:
            state = self._now[index] = self._state(stepper, index)
        return DeviceView(
            index=index,
            text=looks.get("text", str(index)),
            color=looks.get("color", ""),
            shape=looks.get("shape", ""),
            ended=port.ended,
            place=self._place(stepper, index) if closely else None,
            state=state,
            changed=_changed(self._before.get(index), state),
            acts=index == self._acts,
            enters=index == self._acts and self._effect.enters,
            marks=frozenset(marks if port.ended else marks - {"failed"}),
            legend=_legend(port.device) if closely else "",
            related=(self._layout.partners(port.device) or ()) if closely else (),
            name=looks.get("name", ""),
            lies=index in stepper.emulator.liars,
        )

    @staticmethod
    def _place(stepper: Stepper, index: int) -> SourceLocation | None:
        """Return the line at which a device waits, or has failed."""
        if not stepper.emulator.ports[index].ended:
            return stepper.place(index)
        failures = stepper.emulator.failures
        return next((one.place for one in failures if one.device == index), None)

    def _appearance(self, device: Any) -> dict[str, str]:
        """Return text, color and shape from a device's method `appearance`, if they are valid."""
        if device is None:
            return {}
        try:
            said = self.student_calls.call(type(device), "appearance", device.appearance)
            names = ("text", "color", "shape", "name")
            return {name: safe_str(said[name]) for name in names if said.get(name)}
        except (Exception, Unresponsive) as error:
            return {"text": f"appearance(): {safe_str(error)}"}

    def _state(self, stepper: Stepper, index: int) -> State:
        kind = type(stepper.emulator.ports[index].device)
        try:
            state = self.student_calls.call(kind, "state", lambda: stepper.state(index))
        except Unresponsive as error:
            return (("", f"the state cannot be shown: {error}"),)
        return tuple(state.items())

    # -- messages

    def _in_transit(self, stepper: Stepper, rows: EventRows) -> tuple[MessageInTransit, ...]:
        known, self._transit = self._transit, {}
        for one in stepper.waiting():
            before = known.get(one.serial)
            if before is None or before.ready != one.ready:
                row, ends = (
                    rows.sent.get(one.serial),
                    (one.envelope.sender, int(one.envelope.destination)),
                )
                before = MessageInTransit(
                    one.serial, *ends, row.text if row else "", one.ready, rows.names
                )
            self._transit[one.serial] = before
        return tuple(self._transit.values())


def _rule(devices: list[Any]) -> str:
    """Return the first sentence of the class of all devices, if there is only one."""
    kinds = {type(device) for device in devices}
    text = inspect.getdoc(kinds.pop()) or "" if len(kinds) == 1 else ""
    return " ".join(text.partition("\n\n")[0].split()).partition(". ")[0].removesuffix(".")


def _legend(device: Any) -> str:
    """Return how an exercise explains the text beside its devices, or an empty text."""
    own = getattr(type(device), "appearance", None)
    if getattr(own, "__module__", "emulators").startswith(("emulators.", "lectures.")):
        return ""
    return " ".join((inspect.getdoc(own) or "").split())


def _changed(before: State | None, now: State) -> dict[str, str]:
    if before is None or before is now:
        return {}
    old = dict(before)
    return {name: old.get(name, "") for name, value in now if old.get(name) != value}


def _splits(stepper: Stepper) -> tuple[tuple[tuple[int, ...], ...], ...]:
    fault_injector = stepper.emulator.fault_injector
    splits = [] if fault_injector is None else fault_injector.splits
    return tuple(tuple(map(tuple, groups)) for groups in splits)


def _branches(stepper: Stepper) -> tuple[BranchView, ...]:
    return tuple(
        BranchView(
            branch.number,
            0 if branch.parent is None else branch.parent.number,
            branch.at,
            branch.steps,
            branch.title,
        )
        for branch in stepper.branches()
    )


def _reason(stepper: Stepper) -> str:
    """Return in words why the last message was sent, if it answers a received one; else ""."""
    last = stepper.last
    if last is None or last.kind != "send" or last.device is None or stepper.ended:
        return ""
    trace = stepper.trace
    events = (trace[at] for at in range(len(trace) - 2, max(-1, len(trace) - _RECENT), -1))
    before = next((one for one in events if one.device == last.device), None)
    task = stepper.emulator.ports[last.device].main
    if before is None or before.kind != "receive" or not task or not task.coroutine:
        return ""
    return reason_of(task.coroutine.frame())


def result_so_far(config: RunConfig, stepper: Stepper) -> tuple[Result, bool]:
    """Return the result so far, and whether the run has ended because all wait for ever."""
    emulator = stepper.emulator
    config = replace(config, actions=tuple(stepper.branch.actions))
    run = Run(config, emulator, ModuleType(config.algorithm))
    if not stepper.ended:
        return Result(config, emulator, run.module, ""), False
    result = run.result()
    return result, is_stuck(result)
