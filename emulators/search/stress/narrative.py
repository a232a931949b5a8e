"""Repeats a failing run in order to list its events.

The list is that of the model checker, `event_list`. This module adds what only the runs of an
adversary have, such as a clock for each device, and the state of each device after it has acted.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

from emulators.engine.events.envelopes import DESTINATION
from emulators.engine.events.model import CHANGE, Observer, RawEvent
from emulators.engine.inspection.read_only import beside_run
from emulators.engine.kernel.scheduler import Resumable, Task
from emulators.engine.scenarios.fault_kinds import MESSAGE_FAULT_EVENTS
from emulators.engine.stand_ins.loader import ProgramCode
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.device_names import read_device_names
from emulators.execution.runs.fingerprint import RunFingerprint, strip_incidentals, take_fingerprint
from emulators.search.explore.counterexample.event_list import EventLine, EventLog, number_events
from emulators.search.stress.channels import CLOCK_READ_TICKS
from emulators.search.stress.trial import Trial
from emulators.support.base.device_names import Names
from emulators.support.base.errors import Unresponsive, safe_str
from emulators.support.base.time_units import seconds
from emulators.views.visualization.annotations import get_kind, parse_annotations

if TYPE_CHECKING:
    from emulators.engine.simulation.simulation import Simulation

_MAX_STATE_LENGTH = 140
_LONG_WAIT_TICKS = 200 * CLOCK_READ_TICKS
"""If a device's own clock advances this far before a message arrives, the wait is mentioned."""


class RunNarrative(NamedTuple):
    """The `lines` of a run, one for each event, and what else its repetition has shown."""

    lines: Sequence[EventLine]
    names: Names
    """What the devices are called in the lines."""
    reasons: Sequence[str]
    """Why the run violates each of the properties that it violates."""
    fingerprint: RunFingerprint
    has_long_wait: bool
    """Whether some device has waited long for a message, on a clock of its own."""

    def format_fault_lines(self) -> list[str]:
        """Return the lines of the faults, with the numbers that they have in the run."""
        texts = number_events(self.lines)
        return [text for text, line in zip(texts, self.lines, strict=True) if line.is_fault]


def narrate_run(config: RunConfig) -> RunNarrative:
    """Perform a run up to its first defect, and describe it. May raise `UsageError`."""
    narrator = _EventNarrator(config)
    trial = Trial(config, ProgramCode(), observers=[narrator]).build()
    run = trial.emulator
    narrator.watch(run)
    run.observe(run.statistics)  # A trial does not count by itself.
    trial.run()

    names = read_device_names(run, config.declared_lecture.picture)
    violations = [guard.checker.violation for guard in run.properties]
    return RunNarrative(
        lines=narrator.log.describe(names),
        names=names,
        reasons=[strip_incidentals(violation.reason) for violation in violations if violation],
        fingerprint=take_fingerprint(run),
        has_long_wait=narrator.has_long_wait,
    )


class _EventNarrator(Observer):
    """An observer that writes the events of a run into its `log`."""

    def __init__(self, config: RunConfig) -> None:
        self.log = EventLog(config, shows_time=not config.has_own_clocks)
        self.has_long_wait = False
        self._has_own_clocks = config.has_own_clocks
        self._run: Simulation | None = None
        self._local_time_of_last_event: dict[int, int] = {}
        self._latest_lines: dict[int, EventLine] = {}
        """By device, what it has done last. Only events since the scheduler's last step count."""
        self._states: dict[int, str] = {}
        self._is_appearance_stuck = False

    def watch(self, run: Simulation) -> None:
        """Attach the narrator to a run whose devices are constructed."""
        self._run = run
        self._states = {device: self._describe_state(device) for device in run.ids}
        run.scheduler.after_step.insert(0, self._after_step)

    # -- events

    def on_event(self, event: RawEvent) -> None:
        """Add an event to the log."""
        kind, _, device, _ = event
        if kind == "receive":  # Any change so far belongs to an earlier event.
            self._record_state_change(device)
        line = self.log.add(event)
        is_at_device = device is not None and kind not in MESSAGE_FAULT_EVENTS
        if line is None or self._run is None or not is_at_device:
            return

        self._latest_lines[device] = line
        if kind == "switch":
            line.location = self._run.diagnostics.current_location()
        if self._has_own_clocks and kind != "log":
            now = self._run.scheduler.local_time()
            waited = now - self._local_time_of_last_event.get(device, 0)
            self._local_time_of_last_event[device] = now
            # The device may have given up on this very message.
            if kind == "receive" and waited >= _LONG_WAIT_TICKS:
                line.note = f"after {seconds(waited):.3g} s on its clock"
                self.has_long_wait = True

    def on_fault_notice(self, notice: RawEvent) -> None:
        """Add a message that the adversary holds back, for which a run has no event."""
        _, time, _, (fault, envelope) = notice
        if fault == "hold":
            self.log.add(("delay", time, envelope[DESTINATION], envelope))

    # -- the states of the devices

    def _describe_state(self, index: int) -> str:
        """Return a device's `appearance` as one line, or its previous text if that method fails.

        The result is empty if there is no such device. It is also empty once an `appearance` has
        hung in an endless loop, because none is called again.
        """
        assert self._run is not None
        device = self._run.device_at(index)
        if self._is_appearance_stuck or device is None:
            return ""
        try:
            with beside_run(self._run.scheduler):
                appearance = device.appearance()
            # Formatting can fail too, because the student's method may return anything.
            return _one_line(safe_str(appearance.get("text") or _format_appearance(appearance)))
        except (Exception, Unresponsive) as error:
            # A broken `appearance` is not the bug being narrated. The graphical window, which
            # draws the devices, reports it when the student opens the run there.
            self._is_appearance_stuck = isinstance(error, Unresponsive)
            return self._states.get(index, "")

    def _after_step(self, item: Resumable | None) -> None:
        if isinstance(item, Task):
            self._record_state_change(item.owner.index)
        self._latest_lines.clear()

    def _record_state_change(self, device: int) -> None:
        """Add a new state to what its device has just done, or else give it a line of its own."""
        assert self._run is not None
        state = self._describe_state(device)
        if state == self._states[device]:
            return
        self._states[device] = state
        line = self._latest_lines.get(device)
        if line is None:
            line = self.log.add((CHANGE, self._run.scheduler.now, device, None))
            assert line is not None
            line.location = None  # The line that has changed the state is over by now.
        line.state = state


def _one_line(text: str) -> str:
    text = " ".join(text.split())
    if len(text) <= _MAX_STATE_LENGTH:
        return text
    return text[: _MAX_STATE_LENGTH - len("...")] + "..."


def _format_appearance(appearance: object) -> str:
    """Return a summary of a device's annotations, such as ``leader, term 4, log a b | c``."""
    summaries = [get_kind(mark).summarize(mark) for mark in parse_annotations(appearance)]
    return ", ".join(summary for summary in summaries if summary is not None)
