"""One run from its beginning to its end: prepared from a configuration, run, and its result."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING

from emulators.base.errors import Failure, UsageError
from emulators.base.files import AtomicWriter
from emulators.Device import Device
from emulators.events.log_files import LogFileWriter
from emulators.events.model import Trace
from emulators.events.statistics import Statistics
from emulators.events.text_output import ConsolePrinter
from emulators.kernel.decisions import DecisionSource, Recording, ReplayDiverged, Seeded
from emulators.kernel.scheduler import Scheduler, activate_scheduler
from emulators.properties.event_locator import EventLocator
from emulators.properties.property import Property
from emulators.properties.violation import Violation
from emulators.runs.config import REAL_PROCESS_TYPES, RunConfig
from emulators.runs.loaded_run import LoadedRun, ensure_seed
from emulators.runs.recording_header import build_header, config_of
from emulators.runs.validation import validate_config
from emulators.simulation.simulation import Simulation
from emulators.stand_ins.loader import ProgramCode
from emulators.stand_ins.output_capture import capture_output

if TYPE_CHECKING:  # what a plain run does not need is imported where it is used
    from emulators.events.recorder import Recorder
    from emulators.events.recording_reader import Recorded
    from emulators.runs.replay import Replay
    from emulators.simulation.faults.adversary import Adversary


@dataclass
class Result:
    """Result of a run: how it ended, its devices, failures, statistics and properties. `ended`
    is ``done``, ``failed``, ``interrupted`` or ``limit: …``.
    """

    config: RunConfig
    emulator: Simulation
    module: ModuleType
    ended: str
    departure: str = ""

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
    def statistics(self) -> Statistics:
        """Totals of the run, such as the number of messages."""
        return self.emulator.statistics

    @property
    def properties(self) -> list[Property]:
        """The properties that were checked; `violation` of each says how it was violated."""
        return [safe.checker for safe in self.emulator.properties]

    @property
    def source_locations(self) -> EventLocator:
        """The observer that knows the line of code and the round of each event."""
        watching = (
            observer for observer in self.emulator.observers if isinstance(observer, EventLocator)
        )
        return next(watching, EventLocator())

    @property
    def property_errors(self) -> list[tuple[str, Exception]]:
        """Exceptions that were raised by properties themselves, each with the property's name."""
        judges = self.emulator.properties
        return [(judge.name, judge.error) for judge in judges if judge.error is not None]

    @property
    def violations(self) -> list[Violation]:
        """The first violation of each property that was violated."""
        return [judge.violation for judge in self.properties if judge.violation is not None]

    @property
    def seed(self) -> int:
        """The seed of the run."""
        return self.emulator.seed


@dataclass
class Run:
    """A prepared run: an emulator with all devices constructed, and its recording."""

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
        except ReplayDiverged:
            if self.replay is None:  # of a schedule, whose search has to hear of it
                raise
            # outside every task; the replay knows of it
        except UsageError:  # what a person did then cannot be done now: the run has departed
            if self.replay is None:
                raise
        departure = ""
        if self.replay is not None and not self.interrupted:
            departure = self.replay.finish_comparison()
        return self.result(self.interrupted, departure)

    def go_in_series(self) -> Result:
        """Run, and raise KeyboardInterrupt again so that a series of runs ends with it."""
        result = self.go()
        if self.interrupted:
            raise KeyboardInterrupt
        return result

    def result(self, interrupted: bool = False, departure: str = "") -> Result:
        """Close the recording, and return the result so far."""
        ended = self._ended(interrupted or self.emulator.stopped_by == "interrupted")
        if ended != "interrupted" and not departure:
            self.emulator.run_final_checks()
        if self.recorder is not None:
            self.recorder.close(ended.partition(":")[0], self.emulator.scheduler.now)
        logs = (
            observer for observer in self.emulator.observers if isinstance(observer, LogFileWriter)
        )
        for writer in (self.recorder, *logs):
            if writer is not None:
                report_recording_error(self.emulator, writer.write_error)
        if self.emulator.attack_injector is not None and self.config.attack is None:
            self.config = replace(self.config, attack=self.emulator.attack_injector.attack)
        return Result(self.config, self.emulator, self.module, ended, departure)

    def run_and_record(self) -> None:
        """Run, only to write the recording. Raises `UsageError` if it is incomplete."""
        self.go_in_series()
        if self.recorder is not None and self.recorder.write_error:
            raise UsageError(f"the recording could not be written: {self.recorder.write_error}")

    def _ended(self, interrupted: bool) -> str:
        if interrupted:
            return "interrupted"
        if self.emulator.failures:
            return "failed"
        limits = self.emulator.limits
        return {
            "rounds": f"limit: {limits.rounds} rounds",
            "time": f"limit: {limits.time or 0:g} virtual seconds",
            "messages": f"limit: {limits.messages} messages",
        }.get(self.emulator.stopped_by, "done")


def report_recording_error(emulator: Simulation, fault: str) -> None:
    """Report that the recording of a run is incomplete, if there was an error."""
    if fault:
        problem = f"it could not be recorded to its end: {fault}"
        emulator.diagnostics.report(Failure(None, emulator.describe_time(), problem))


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

    It is judged by `properties` and those that `config.checks` names; `console` prints it.
    `program` keeps the code of the files for the next run; where it has some, the configuration is
    taken for checked. What an `adversary` does is the `attack` in the configuration of the result.
    Without `source_lines` a violation names no lines of code, which saves time.
    Raises `UsageError` for everything that is wrong with the configuration or the exercise file.
    """
    if not program:
        validate_config(config)
    if config.type in REAL_PROCESS_TYPES and replay is None:
        raise UsageError(f"--type {config.type} is for single runs: choose sync or async here")
    config, seed = ensure_seed(config)
    if adversary is not None and record is not None:  # a recording begins with the attack
        config, adversary = _attacked(config, adversary, choices), None
    source = config.decision_source(choices(seed))
    replayed = None
    if replay is not None:
        from emulators.runs.release_rules import COMPATIBILITY_OPTIONS, detect_release_rules
        from emulators.runs.replay import Replay

        detect_release_rules(replay, partial(replay_silently, replay, config.exercises))
        config = replace(
            config, **{name: replay.header.options[name] for name in COMPATIBILITY_OPTIONS}
        )
        replayed = Replay(replay)
        source = replayed.decision_source()
    recording = Recording(source) if record is not None else None
    scheduler = config.create_scheduler(recording or source)
    if replayed is not None:
        replayed.stop_run = lambda: _leave(scheduler)
    kept = Trace() if trace else None
    watched = [*(observer for observer in (replayed, kept) if observer is not None), *observers]
    with contextlib.ExitStack() as stack:
        loaded = LoadedRun(config, scheduler, program, properties)
        stack.enter_context(activate_scheduler(scheduler))
        recorder = None
        if record is not None and recording is not None:
            from emulators.events.recorder import Recorder

            if replay is not None and record.exists() and record.samefile(replay.path):
                raise UsageError(f"{record} cannot be both replayed and recorded to")
            target = stack.enter_context(open_recording_for_writing(record))
            recorder = Recorder(target.file, build_header(config), recording, target.commit)
            watched.insert(0, recorder)
        announce(config)
        emulator = loaded.build_emulator(
            watched, quiet=quiet, console=console, adversary=adversary, source_lines=source_lines
        )
        if replayed is not None:
            emulator.deadlock_detector.may_stop = lambda: replayed.expects("fail")
        yield Run(config, emulator, loaded.module, recorder, replayed, kept)


def _attacked(
    config: RunConfig, adversary: Adversary, choices: Callable[[int], DecisionSource]
) -> RunConfig:
    """Do a run silently; return its configuration with what an adversary has done."""
    with (
        capture_output(),
        prepared(config, quiet=True, choices=choices, adversary=adversary) as run,
    ):
        return run.go_in_series().config


def _leave(scheduler: Scheduler) -> None:
    """Stop a run that differs from its recording."""
    scheduler.stop("departed")
    if scheduler.current_task() is not None:
        scheduler.suspend()


def open_recording_for_writing(path: Path) -> AtomicWriter:
    """Open a file for a recording. Raises `UsageError` if it contains something else."""
    from emulators.events.recording_reader import is_recording

    try:
        if path.is_file() and path.stat().st_size and not is_recording(path):
            raise UsageError(f"{path} exists and is not a recording: choose another name")
        return AtomicWriter(path, useful_in_part=True)
    except OSError as error:
        raise UsageError(f"cannot write {path}: {error.strerror}") from None


def replay_silently(recorded: Recorded, exercises: Path) -> tuple[int | None, str]:
    """Replay a recording silently; return how many events agree, and where the next one differs.

    The number is None if the exercise cannot be run.
    """
    with contextlib.suppress(UsageError, ReplayDiverged), capture_output():
        config = config_of(recorded.header, exercises)
        with prepared(config, quiet=True, replay=recorded) as run:
            departure = run.go().departure
            if run.replay is not None:
                return run.replay.matched_events, departure
    return None, ""
