"""Story: a run in words, with one line for each step of a device."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import compress, groupby
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.base.errors import Unresponsive, safe_str
from emulators.base.phrases import listed
from emulators.events.envelopes import ForgedEnvelope, RawEnvelope
from emulators.events.model import Observer, RawEvent
from emulators.events.text_output import format_device_index
from emulators.kernel.scheduler import Resumable, Task
from emulators.kernel.time_units import seconds
from emulators.properties.describe_events import describe_event, describe_message
from emulators.runs.config import RunConfig
from emulators.scenarios.attack import Attack
from emulators.stand_ins.loader import ProgramCode
from emulators.stress.channels import CLOCK_READ_TICKS
from emulators.stress.moves import cue_calls_of
from emulators.stress.trial import Trial
from emulators.visualization.marks import marks_of
from emulators.visualization.narration.guarded_calls import beside_run

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation

_FIRST, _LAST = 20, 50
"""Lines that are shown of a long story."""
_LONGEST_MESSAGE = 140
_AT_ONCE = 5 * CLOCK_READ_TICKS
"""Ticks that still belong to a step: reading the clock takes a moment."""
LOCAL_WAIT_TEXT = "on its clock"
_LOST, _HELD = " (lost)", " (held back)"
_LONG_WAIT = 200 * CLOCK_READ_TICKS
"""A device with its own clock that gets a message after so long may have been waiting for it."""
_DEEDS = frozenset(
    {"ask", "enter", "leave", "cut", "invoke", "respond", "refuse", "undeliverable", "end"}
)
_OF_NETWORK = frozenset({"partition", "heal", "pause", "resume", "restart", "timeout"})


class NarrativeLine(NamedTuple):
    """A step of a `device`, or something that the network does.

    `when` is empty where each device has its own clock. `state` is the text of the device's
    `appearance`, if the step has changed it. A step `has_fault` if it tells of one.
    """

    when: str
    device: int | None
    text: str
    state: str = ""
    has_fault: bool = False


class RunNarrative(NamedTuple):
    """The `lines` of a run, and how many of its messages are `unreceived` when it ends."""

    lines: Sequence[NarrativeLine]
    unreceived: int

    def format_lines(self, in_full: bool = False) -> Iterator[str]:
        """Return the lines as text, with numbers; of a long story its beginning and its end."""
        left_out = 0 if in_full else len(self.lines) - _FIRST - _LAST
        for number, text in enumerate(self._numbered(), start=1):
            if left_out < 10 or not _FIRST < number <= _FIRST + left_out:
                yield text
            elif number == _FIRST + 1:
                yield f"       ... {left_out:,} more steps (--show-all prints them)"

    def format_fault_lines(self) -> list[str]:
        """Return the lines that tell of a fault as text, with their numbers."""
        return [*compress(self._numbered(), (line.has_fault for line in self.lines))]

    def _numbered(self) -> Iterator[str]:
        width = max((len(line.when) for line in self.lines), default=0)
        for number, line in enumerate(self.lines, start=1):
            when = f"{line.when:>{width}}  " * bool(width)
            yield f"{number:5}  {when}{line.text}" + f"  [{line.state}]" * bool(line.state)


def narrate_run(config: RunConfig) -> RunNarrative:
    """Do a run as far as its first flaw, and return its story. Raises `UsageError`."""
    narrator = _Narrator(config.attack or Attack())
    trial = Trial(config, ProgramCode(), observers=[narrator]).build()
    narrator.watch(trial.emulator)
    trial.run()
    return narrator.story()


@dataclass
class _Step:
    """What a device does at one moment: words, and messages whose fate is not known yet."""

    time: int
    when: str
    device: int | None
    deeds: list[str | RawEnvelope] = field(default_factory=list)
    state: str = ""
    has_fault: bool = False


class _Narrator(Observer):
    """Observer that puts the events of a run together into steps."""

    def __init__(self, attack: Attack) -> None:
        self._has_own_clocks = attack.steps is not None
        self._run: Simulation | None = None
        self._steps: list[_Step] = []
        self._round = 0
        self._begun: set[int] = set()
        self._ran_at: dict[int, int] = {}
        self._clocks: dict[int, int] = {}
        self._woken: int | None = None
        self._states: dict[int, str] = {}
        self._is_mute = False
        self._sent: dict[int, tuple[RawEnvelope, str]] = {}
        self._originals: dict[int, int] = {}
        self._received: set[int] = set()
        self._lost: dict[int, str] = {}
        self._cues = cue_calls_of(attack)
        self._held = {fault.message for fault in attack.faults if fault.kind == "hold"}

    def watch(self, run: Simulation) -> None:
        """Set the run, once its devices are constructed."""
        self._run = run
        self._states = {device: self._state_of(device) for device in run.ids}
        run.scheduler.after_step.insert(0, self._after_step)

    def _state_of(self, device: int) -> str:
        assert self._run is not None
        try:
            subject = self._run.device_at(device)
            with beside_run(self._run.scheduler):
                looks = {} if self._is_mute or subject is None else subject.appearance()
            return _one_line(safe_str(looks.get("text") or _in_words(looks)))
        except (Exception, Unresponsive) as error:  # the window says what is wrong with it
            self._is_mute = isinstance(error, Unresponsive)
            return self._states.get(device, "")

    def _after_step(self, item: Resumable | None) -> None:
        if isinstance(item, Task) and self._run is not None:
            self._note_state(item.owner.index, self._run.scheduler.now)
            self._woken = item.owner.index
            self._begun.add(item.owner.index)
            self._ran_at[item.owner.index] = self._run.scheduler.now

    def _note_state(self, device: int, time: int) -> None:
        if (state := self._state_of(device)) != self._states[device]:
            self._states[device] = self._step_of(device, time).state = state

    def _when(self, time: int) -> str:
        when = f"round {self._round}" if self._round else f"{seconds(time):.3f} s"
        return "" if self._has_own_clocks else when

    def _begin(self, device: int | None, time: int, *deeds: str) -> _Step:
        self._steps.append(_Step(time, self._when(time), device, [*deeds]))
        if self._has_own_clocks and self._run is not None and device is not None:
            before, self._clocks[device] = (
                self._clocks.get(device, 0),
                self._run.scheduler.local_time(),
            )
            waited = self._clocks[device] - before
            if waited >= _LONG_WAIT and deeds and deeds[0].startswith("receives"):
                self._steps[-1].deeds.insert(0, f"waits {seconds(waited):.3g} s {LOCAL_WAIT_TEXT}")
        return self._steps[-1]

    def _step_of(self, device: int, time: int) -> _Step:
        """Return the present step of a device; without one, the device has acted by itself."""
        for last in self._steps[-1:]:
            if last.device == device and time - last.time <= _AT_ONCE:
                return last
        cause = "times out" if device in self._begun else "begins"
        if self._ran_at.get(device) == time:  # another of its threads
            cause = "continues"
        return self._begin(device, time, *([] if self._round else [cause]))

    def on_event(self, event: RawEvent) -> None:
        """Add an event to the last step, or begin a new one with it."""
        kind, time, device, subject = event
        if kind == "round":
            self._round = subject
        elif kind == "receive":
            self._note_state(device, time)
            text, notes = self._reception(subject)
            step = self._begin(device, time, text + f" ({'; '.join(notes)})" * bool(notes))
            step.has_fault = bool(notes)
        elif kind == "duplicate":
            self._originals[subject[1]] = self._original(subject.original)
        elif kind == "lose":
            self._lost[subject[1]] = getattr(subject, "reason", "")
        elif kind == "crash" and self._run is not None and self._run.lifecycle.is_crashing_mid_step:
            step = self._step_of(device, time)
            step.deeds.append("crashes right after that")
            step.has_fault = True
        else:
            self._note_deed(event)

    def _note_deed(self, event: RawEvent) -> None:
        """Add an event that is about no message."""
        kind, time, device, subject = event
        if kind == "log" and subject in self._cues:
            self._begin(device, time, subject)
        elif kind == "crash" or kind in _OF_NETWORK:
            self._begin(device, time, _deed(event)).has_fault = True
        elif kind in _DEEDS:
            self._step_of(device, time).deeds.append(_deed(event))
        elif kind == "fail" and device is not None:
            self._step_of(device, time).deeds.append(f"fails: {_one_line(subject.problem)}")

    def on_send(self, event: RawEvent) -> None:
        """Add a message to the step of its sender; a made-up one is told where it arrives."""
        _, time, device, envelope = event
        if type(envelope) is ForgedEnvelope:
            self._sent[envelope[1]] = envelope, self._when(time)
            return
        step = self._step_of(device, time)
        step.deeds.append(envelope)
        self._sent[envelope[1]] = envelope, step.when

    def on_switch(self, event: RawEvent) -> None:
        """Add a switch between threads to the step of their device, with its line."""
        assert self._run is not None
        step, place = self._step_of(event[2], event[1]), self._run.diagnostics.current_location()
        step.deeds.append(_deed(event) + (f" (line {place.line})" if place else ""))
        step.has_fault = True

    def _original(self, serial: int) -> int:
        return self._originals.get(serial, serial)

    def _reception(self, envelope: RawEnvelope) -> tuple[str, list[str]]:
        """Return in words that a message is received, and the faults that have hit it."""
        serial, text = self._original(envelope[1]), _one_line(describe_message(envelope))
        sent, when = self._sent[serial]
        is_first_copy = serial != envelope[1] and serial not in self._received
        notes = [
            *["again"] * (serial in self._received),
            *[f"a copy, from {when}" if when else "a copy"] * is_first_copy,
            *["a lie: made up"] * (type(sent) is ForgedEnvelope),
            *_lies(sent[5], envelope[5]),
            *[f"late: sent {'in' if self._round else 'at'} {when}"] * self._is_held(serial),
        ]
        self._received.add(serial)
        return f"receives {text}", notes

    def _is_held(self, serial: int) -> bool:
        injector = self._run.attack_injector if self._run else None
        return injector is not None and injector.message_names[serial] in self._held

    def story(self) -> RunNarrative:
        """Return the story of the run, which is over."""
        assert self._run is not None
        scheduler, lines = self._run.scheduler, []
        if self._woken is not None and scheduler.stop_reason == "moves":  # the flaw needs no event
            self._step_of(self._woken, scheduler.now)
        for step in self._steps:
            who = (
                ""
                if step.device is None
                else f"device {format_device_index(step.device, self._run.liars)} "
            )
            deeds = ", ".join(self._words(step.deeds)) or "continues"
            fates = (self._fate(deed[1]) for deed in step.deeds if not isinstance(deed, str))
            has_fault = step.has_fault or not {_LOST, _HELD}.isdisjoint(fates)
            lines.append(
                NarrativeLine(step.when, step.device, f"{who}{deeds}", step.state, has_fault)
            )
        return RunNarrative(lines, len(self._sent.keys() - self._received))

    def _words(self, deeds: list[str | RawEnvelope]) -> Iterator[str]:
        for is_text, alike in groupby(deeds, key=lambda deed: isinstance(deed, str)):
            row: list[Any] = [*alike]
            yield from row if is_text else [self._sends(row)]

    def _fate(self, serial: int) -> str | None:
        """Return what to say of a message where it is sent; None if it is only counted."""
        if serial in self._received:
            return ""
        if (reason := self._lost.get(serial)) is not None:
            return _LOST if reason in ("", "on its way") else f" (lost: {reason})"
        return _HELD if self._is_held(serial) else None

    def _sends(self, envelopes: list[RawEnvelope]) -> str:
        """Return who gets which kind of message."""
        groups: dict[tuple[str, str], list[int]] = {}
        for _, serial, _, destination, kind, *_ in envelopes:
            if (fate := self._fate(serial)) is not None:
                groups.setdefault((kind.__name__, fate), []).append(int(destination))
        named = (
            f"{name} to {', '.join(map(str, to))}{fate.replace('(', '(each ', len(to) > 1)}"
            for (name, fate), to in groups.items()
        )
        rest = len(envelopes) - sum(map(len, groups.values()))
        if not groups:
            return f"sends {rest} message{'s' * (rest > 1)} (not received)"
        return f"sends {listed(named)}" + f" (+{rest} not received)" * bool(rest)


def _deed(event: RawEvent) -> str:
    return _one_line(describe_event(event).removeprefix(f"device {event[2]} "))


def _lies(sent: dict[str, Any], arrived: dict[str, Any]) -> Iterator[str]:
    """Return what the fields were that have been changed on the way."""
    for name, value in sent.items():
        if arrived.get(name) is not value:
            yield f"a lie: {name.lstrip('_')} was {_one_line(safe_str(value))}"


def _one_line(text: str) -> str:
    text = " ".join(text.split())
    return text if len(text) <= _LONGEST_MESSAGE else f"{text[: _LONGEST_MESSAGE - 3]}..."


def _in_words(appearance: object) -> str:
    """Return the role, the values and the cells of a device; final cells stand before a bar."""
    parts = []
    for mark in marks_of(appearance):
        if mark.kind in ("role", "values"):
            parts.append(mark.text if mark.kind == "role" else f"{mark.name} {mark.text}")
        elif mark.kind == "cells" and mark.cells:
            texts = [cell.text for cell in mark.cells]
            if (final := sum(mark.numbers) - mark.skipped) > 0:
                texts.insert(final, "|")
            parts.append(" ".join(filter(None, (mark.name, *texts))))
    return ", ".join(parts)
