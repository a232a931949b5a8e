"""One simulated run: `prepared` builds a `Run`, whose `go` returns a `Result`.

    with prepared(config) as run:
        result = run.go()

Recording and replaying are options of `prepared`. Both work on the run's source of decisions, and
both observe its events.
"""

from __future__ import annotations

import contextlib
import os
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, replace
from functools import cached_property, partial
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, Any, Literal

from emulators.Device import Device
from emulators.engine.events.log_files import LogFileWriter
from emulators.engine.events.model import Trace
from emulators.engine.events.statistics import Statistics
from emulators.engine.events.text_output import ConsolePrinter
from emulators.engine.kernel.decisions import DecisionSource, Recording, ReplayDiverged, Seeded
from emulators.engine.kernel.scheduler import Scheduler, activate_scheduler
from emulators.engine.simulation.simulation import Simulation
from emulators.engine.stand_ins.loader import ProgramCode, program_for
from emulators.engine.stand_ins.output_capture import capture_output
from emulators.execution.course.declaration import NO_LECTURE, Picture
from emulators.execution.properties.event_locator import EventLocator
from emulators.execution.properties.property import Property
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.config import REAL_PROCESS_TYPES, RunConfig
from emulators.execution.runs.loaded_run import LoadedRun, ensure_seed
from emulators.execution.runs.recording_header import build_header, config_of
from emulators.execution.runs.validation import validate_config
from emulators.support.base.errors import Failure, UsageError
from emulators.support.base.files import AtomicWriter
from emulators.support.base.old_rules import OldRules
from emulators.support.base.output_checks import check_output_file
from emulators.support.base.phrases import mentions_devices
from emulators.support.base.time_units import Limits
from emulators.support.base.usage_error import reporting_write_errors

if TYPE_CHECKING:  # imported where they are used, so that an ordinary run starts faster
    from emulators.engine.events.recorder import Recorder
    from emulators.engine.events.recording_reader import Recorded
    from emulators.engine.simulation.faults.adversary import Adversary
    from emulators.execution.runs.replay import Replay
    from emulators.execution.runs.stepping.bookmarks import Bookmark
    from emulators.support.base.device_names import Names

RunOutcome = Literal["done", "failed", "interrupted", "limit"]
"""How a run has ended, as its recording stores it. For a limit, `stopped_by` says which one."""


@dataclass
class Result:
    """The result of a run: how it ended, and its devices, failures, statistics and properties."""

    config: RunConfig
    emulator: Simulation
    module: ModuleType
    """The exercise file, as it was executed for this run."""
    outcome: RunOutcome | None
    """How the run has ended, or None for a stepped run that is not over yet."""
    departure: str = ""
    """Where a replay diverged from its recording, or an empty string."""

    @property
    def ended(self) -> str:
        """The `outcome` as text, which describes a limit as in ``limit: 100 rounds``."""
        if self.outcome == "limit":
            amount, unit = self.describe_limit()
            return f"limit: {amount} {unit}"
        return self.outcome or ""

    def describe_limit(self) -> tuple[str, str]:
        """Return the amount and the unit of the limit at which the run has ended."""
        limits = self.emulator.limits
        name = self.emulator.stopped_by
        if name != "time":
            return str(getattr(limits, name)), name
        real_run = self.config.real_run
        if real_run is None:
            is_real_time = self.config.type in REAL_PROCESS_TYPES
        else:
            is_real_time = real_run.stopped is not None
        return f"{limits.time or 0:g}", "seconds" if is_real_time else "virtual seconds"

    @property
    def devices(self) -> list[Device]:
        """The devices, in index order."""
        return self.emulator.devices

    @property
    def failures(self) -> list[Failure]:
        """The failures of devices, each as a report."""
        return self.emulator.failures

    @property
    def todos(self) -> list[str]:
        """The parts of the exercise that are not implemented yet."""
        return self.emulator.todos

    @property
    def excuses_deadlock(self) -> bool:
        """Whether a deadlock would not count, as the devices may wait for what is not written yet.

        The simulator still reports it if they block rather than poll: recordings contain that
        failure, and a test case about another part of the exercise must see it. A violation that a
        search has stored does count, because its replay is meant to reproduce it.
        """
        has_error = any(failure.kind != "deadlock" for failure in self.failures)
        return bool(self.todos) and not has_error and not self.has_stored_violation

    @property
    def counted_failures(self) -> list[Failure]:
        """The `failures` that make the run a failed one."""
        return [] if self.excuses_deadlock else self.failures

    @property
    def statistics(self) -> Statistics:
        """Totals of the run, such as the number of messages."""
        return self.emulator.statistics

    @property
    def properties(self) -> list[Property]:
        """The properties that were checked. The `violation` of each says whether it failed."""
        return [guard.checker for guard in self.emulator.properties]

    @property
    def source_locations(self) -> EventLocator:
        """The observer that knows the line of code and the round of each event, or an empty one."""
        for observer in self.emulator.observers:
            if isinstance(observer, EventLocator):
                return observer
        return EventLocator()

    @cached_property
    def device_names(self) -> Names:
        """What the devices are called in reports."""
        known_names: Names | None = getattr(self.emulator, "device_names", None)
        if known_names is not None:  # A run in real processes has no devices left to ask.
            return known_names
        from emulators.execution.runs.device_names import read_device_names

        # An emulator that a script or a notebook has created may belong to no lecture.
        has_lecture = self.config.lecture != NO_LECTURE
        picture = self.config.declared_lecture.picture if has_lecture else Picture()
        return read_device_names(self.emulator, picture)

    def name_devices_in(self, text: str) -> str:
        """Return a text about this run in which the devices are called by their names."""
        if not mentions_devices(text):  # A run that passes rarely needs the names.
            return text
        from emulators.support.base.device_names import with_names

        return with_names(text, self.device_names)

    @property
    def property_errors(self) -> list[tuple[str, Exception]]:
        """The exceptions that properties themselves raised, each with the property's name."""
        guards = self.emulator.properties
        return [(guard.name, guard.error) for guard in guards if guard.error is not None]

    @property
    def violations(self) -> list[Violation]:
        """The first violation of each property that was violated."""
        return [checker.violation for checker in self.properties if checker.violation is not None]

    @property
    def has_stored_violation(self) -> bool:
        """Whether the first property reports a violation that a search or a test case has found.

        `config.finding` cannot answer this, because each branch of a stepper has its own finding.
        """
        properties = self.properties
        # Only a `RecordedViolation` has `is_stored`, and it always comes first.
        return bool(properties) and getattr(properties[0], "is_stored", False)

    @property
    def outdated_failure(self) -> str | None:
        """The stored violation in one line, if the program has changed and nothing can check it."""
        if not self.has_stored_violation:
            return None
        stored: Any = self.properties[0]
        is_checked = any(checker.name == stored.name for checker in self.properties[1:])
        return stored.headline if stored.is_outdated and not is_checked else None

    @property
    def seed(self) -> int:
        """The seed of the run."""
        return self.emulator.seed


@dataclass
class Run:
    """A run that is ready to start. `recorder`, `replay` and `trace` are set if requested."""

    config: RunConfig
    emulator: Simulation
    module: ModuleType
    recorder: Recorder | None = None
    replay: Replay | None = None
    trace: Trace | None = None
    interrupted: bool = False

    def go(self) -> Result:
        """Run to the end, a limit or Ctrl-C, and return the result."""
        try:
            self.emulator.run()
        except KeyboardInterrupt:
            self.interrupted = True
        except ReplayDiverged, UsageError:
            # In a replay, both mean that the run has diverged, which the comparison below reports.
            # (A `UsageError` comes from a recorded action of the user that is no longer possible.)
            # Without a replay the caller must see them, such as a search whose schedule diverged.
            if self.replay is None:
                raise
        departure = ""
        if self.replay is not None and not self.interrupted:
            departure = self.replay.finish_comparison()
            # No recording has what `print_result` draws. The run's own seed would repeat its draws.
            self.emulator.scheduler.choices = Seeded(self.emulator.seed + 1)
        return self.result(self.interrupted, departure)

    def go_in_series(self) -> Result:
        """Like `go`, but re-raise `KeyboardInterrupt`, so that Ctrl-C ends a whole series."""
        result = self.go()
        if self.interrupted:
            raise KeyboardInterrupt
        return result

    def result(self, interrupted: bool = False, departure: str = "") -> Result:
        """Finish the run: do the final checks, close the recording, and return the result.

        `departure` describes where a replay diverged from its recording, and is empty if it did
        not. A run that diverged or was interrupted is incomplete, and gets no final checks. If an
        adversary chose the faults, they are stored in `self.config`.
        """
        emulator = self.emulator
        was_interrupted = interrupted or emulator.stopped_by == "interrupted"
        outcome = find_outcome(emulator.stopped_by, emulator.failures, was_interrupted)
        has_diverged = bool(departure)
        if not was_interrupted and not has_diverged:
            emulator.run_final_checks()

        if self.recorder is not None:
            self.recorder.close(outcome, emulator.scheduler.now)
            report_recording_error(emulator, self.recorder.write_error)
        for observer in emulator.observers:
            if isinstance(observer, LogFileWriter):
                report_recording_error(emulator, observer.write_error)

        # Store what an adversary did, so that the configuration of the result repeats the run.
        if emulator.attack_injector is not None and self.config.attack is None:
            self.config = replace(self.config, attack=emulator.attack_injector.attack)
        return Result(self.config, emulator, self.module, outcome, departure)

    def run_and_record(self) -> None:
        """Run only to write the recording. Raises `UsageError` if it cannot be written in full."""
        self.go_in_series()
        if self.recorder is not None and self.recorder.write_error:
            raise UsageError(f"the recording could not be written: {self.recorder.write_error}")


def find_outcome(stopped_by: str, failures: list[Failure], is_interrupted: bool) -> RunOutcome:
    """Return how a run has ended, in the simulator or in real processes."""
    if is_interrupted:
        return "interrupted"
    if failures:
        return "failed"
    return "limit" if stopped_by in Limits._fields else "done"


def report_recording_error(emulator: Simulation, fault: str) -> None:
    """Add a failure to a run if writing its recording has failed.

    `fault` is the text of the write error. If it is empty, nothing is added.
    """
    if fault:
        problem = f"it could not be recorded to its end: {fault}"
        failure = Failure(device=None, when=emulator.describe_time(), problem=problem)
        emulator.diagnostics.report(failure)


@contextlib.contextmanager
def prepared(
    config: RunConfig,
    *,
    observers: Iterable[object] = (),
    quiet: bool = False,
    record: Path | None = None,
    replay: Recorded | None = None,
    trace: bool = False,
    choices: Callable[[int], DecisionSource] = Seeded,
    properties: Iterable[Property] = (),
    announce: Callable[[RunConfig], object] = lambda config: None,
    program: ProgramCode | None = None,
    console: ConsolePrinter | None = None,
    adversary: Adversary | None = None,
    source_lines: bool = True,
) -> Iterator[Run]:
    """Context manager: construct the devices of a run, and close its files at the end.

    - `record` is a file to record the run to, and `replay` is a recording to repeat.
    - `trace` keeps all events in `Run.trace`.
    - `choices` creates the source of decisions from the seed.
    - `properties` are checked in addition to `config.checks`.
    - `announce` is called with the final configuration, just before the devices are constructed.
    - `program` caches the compiled files for the next run. Once it has some, the configuration is
      assumed to be valid.
    - `console` prints the run.
    - `adversary` injects faults. What it did becomes the `attack` in the result's configuration.
    - Without `source_lines`, a violation names no lines of code, which saves time.

    Raises `UsageError` for anything that is wrong with the configuration or the exercise file.
    """
    if not program:  # no cache, or an empty one: this is the first run of the program
        validate_config(config)
    if config.type in REAL_PROCESS_TYPES and replay is None:
        raise UsageError(f"--type {config.type} is for single runs: choose sync or async here")
    config, seed = ensure_seed(config)
    if adversary is not None and record is not None:
        # The header of a recording holds the whole attack, so it must be known in advance.
        config = _rehearse_attack(config, adversary, choices)
        adversary = None

    decisions = config.decision_source(choices(seed))
    replayer = None
    if replay is not None:
        config, replayer = _prepare_replay(config, replay)
        decisions = replayer.decision_source()
    # A `Recording` passes the decisions on to the scheduler, and keeps them for the recorder.
    recording = Recording(decisions) if record is not None else None
    scheduler = config.create_scheduler(recording or decisions)

    internal_observers: list[object] = []
    if replayer is not None:
        replayer.stop_run = partial(_stop_diverged_run, scheduler)
        internal_observers.append(replayer)
    event_trace = Trace() if trace else None
    if event_trace is not None:
        internal_observers.append(event_trace)
    all_observers = [*internal_observers, *observers]

    with contextlib.ExitStack() as stack:
        loaded = LoadedRun(config, scheduler, program_for(all_observers, program), properties)
        stack.enter_context(activate_scheduler(scheduler))
        recorder = None
        if record is not None and recording is not None:
            recorder = _open_recorder(stack, record, config, recording, replay)
            all_observers.insert(0, recorder)
        announce(config)
        emulator = loaded.build_emulator(
            all_observers,
            quiet=quiet,
            console=console,
            adversary=adversary,
            source_lines=source_lines,
        )
        if replayer is not None:
            # A replay reports a deadlock only at the point where the recording has a failure.
            emulator.deadlock_detector.may_stop = partial(replayer.expects, "fail")
        yield Run(config, emulator, loaded.module, recorder, replayer, event_trace)


def _rehearse_attack(
    config: RunConfig, adversary: Adversary, choices: Callable[[int], DecisionSource]
) -> RunConfig:
    """Run silently against an adversary, and return a configuration that repeats its attack."""
    with (
        capture_output(),
        prepared(config, quiet=True, choices=choices, adversary=adversary) as run,
    ):
        return run.go_in_series().config


def _prepare_replay(config: RunConfig, recorded: Recorded) -> tuple[RunConfig, Replay]:
    """Return the configuration for replaying a recording, and the `Replay` that drives it.

    The configuration gets the old rules that the recording needs.
    """
    from emulators.execution.runs.release_rules import detect_release_rules
    from emulators.execution.runs.replay import Replay, describe_possible_cause

    # This stores its result in the recording's header.
    detect_release_rules(recorded, partial(replay_silently, recorded, config.exercises))
    old_rules = OldRules.of_recording(recorded.header.release, recorded.header.options)
    replay = Replay(recorded)
    replay.possible_cause = describe_possible_cause(config, recorded)
    return replace(config, old_rules=old_rules), replay


def _stop_diverged_run(scheduler: Scheduler) -> None:
    """Stop a run that differs from its recording.

    If a device is running, this call never returns, so the device cannot carry on.
    """
    scheduler.stop("departed")
    if scheduler.current_task() is not None:
        scheduler.suspend()


def _open_recorder(
    stack: contextlib.ExitStack,
    path: Path,
    config: RunConfig,
    decisions: Recording,
    replay: Recorded | None,
) -> Recorder:
    """Return an observer that records the run to `path`. The file is closed with `stack`.

    Raises `UsageError` if that would overwrite `replay`, the recording that is being replayed.
    """
    from emulators.engine.events.recorder import Recorder

    if replay is not None and path.exists() and path.samefile(replay.path):
        raise UsageError(f"{path} cannot be both replayed and recorded to")
    writer = stack.enter_context(open_recording_for_writing(path))
    return Recorder(writer.file, build_header(config), decisions, writer.commit)


def check_recording_file(path: Path) -> None:
    """Raise `UsageError` now if a recording could not be written later. This changes no file."""
    if not os.path.isdir(path.parent):
        raise UsageError(f"cannot write {path}: there is no folder {path.parent}")
    check_output_file(path, path.suffix)  # A recording is recognized by its content alone.
    _refuse_other_file(path)


def open_recording_for_writing(
    path: Path, known_bookmarks: Iterable[Bookmark] = ()
) -> AtomicWriter:
    """Open a file for a recording. Raises `UsageError` rather than overwrite any other file.

    An earlier recording is kept as a copy if it has other bookmarks than the `known_bookmarks`.
    """
    from emulators.execution.runs.stepping.bookmark_file import back_up_bookmarks

    _refuse_other_file(path)
    back_up_bookmarks(path, known_bookmarks)
    with reporting_write_errors(path):
        return AtomicWriter(path, useful_in_part=True)


def _refuse_other_file(path: Path) -> None:
    from emulators.engine.events.recording_reader import is_recording

    with reporting_write_errors(path):
        has_content = path.is_file() and path.stat().st_size > 0
        if has_content and not is_recording(path):
            from emulators.execution.processes.history_files import (
                is_history_part,  # few runs need it
            )

            if not is_history_part(path):
                raise UsageError(f"{path} exists and is not a recording: choose another name")


def replay_silently(recorded: Recorded, exercises: Path) -> tuple[int | None, str]:
    """Replay a recording without output, and return how far it matches.

    Returns the number of matching events, and a description of the first difference, which is empty
    if there is none. The number is None if the exercise cannot be run.
    """
    with contextlib.suppress(UsageError, ReplayDiverged), capture_output():
        config = config_of(recorded.header, exercises)
        with prepared(config, quiet=True, replay=recorded) as run:
            departure = run.go().departure
            if run.replay is not None:
                return run.replay.matched_events, departure
    return None, ""
