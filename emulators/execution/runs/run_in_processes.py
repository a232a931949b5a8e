"""Runs each device in an operating-system process of its own.

A `Supervisor` starts the processes (see `device_process`) and collects their histories. No process
sees the whole run, so it cannot be checked while it goes on. Instead, the histories are merged into
a recording afterward, and the run takes its verdict from the replay of that in the simulator.
"""

from __future__ import annotations

import contextlib
import signal
import sys
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path
from types import ModuleType
from typing import Any, BinaryIO

from emulators.Device import Device
from emulators.engine.events.header_schema import StopReason
from emulators.engine.events.log_files import LogFileWriter
from emulators.engine.events.recorder import deleted_file_error, write_recording
from emulators.engine.events.recording import RecordingHeader
from emulators.engine.events.recording_reader import Recorded
from emulators.engine.events.statistics import Statistics
from emulators.engine.events.text_output import supports_color
from emulators.engine.kernel.decisions import ReplayDiverged, Seeded, draw_seed
from emulators.engine.kernel.scheduler import Scheduler
from emulators.engine.scenarios.latency import Latency
from emulators.engine.scenarios.network import Network
from emulators.engine.simulation.simulation import Simulation
from emulators.engine.stand_ins.output_capture import suppress_output
from emulators.execution.processes import pipe_messages as pipes
from emulators.execution.processes.history import GlobalHistory
from emulators.execution.processes.history_files import (
    HistoryJournal,
    HistoryPart,
    check_part_header,
    write_history_part,
)
from emulators.execution.processes.hosts import Hosts
from emulators.execution.processes.separate_memory import derive_seed
from emulators.execution.processes.supervisor import (
    Supervisor,
    check_scenario_for_processes,
    plan_crashes,
)
from emulators.execution.properties.guard import PropertyGuard
from emulators.execution.runs.config import NO_CHECKS, RunConfig, program_digest
from emulators.execution.runs.default_checks import uncheckable_property
from emulators.execution.runs.fingerprint import RunFingerprint, take_fingerprint
from emulators.execution.runs.loaded_run import LoadedRun
from emulators.execution.runs.prepared_run import Result, find_outcome, open_recording_for_writing
from emulators.execution.runs.prepared_run import prepared as prepared_in_simulator
from emulators.execution.runs.recording_header import build_header, config_of
from emulators.execution.runs.recording_reader import with_recorded_decisions
from emulators.execution.runs.schedule import RealRunSchedule
from emulators.execution.runs.signal_handlers import handle_signals
from emulators.execution.runs.validation import validate_config
from emulators.support.base import input_limits
from emulators.support.base.device_names import Names
from emulators.support.base.errors import DEADLOCK_PROBLEM, Failure, UsageError
from emulators.support.base.files import AtomicWriter, temporary_folder
from emulators.support.base.phrases import plural
from emulators.support.base.source_locations import SourceLocation
from emulators.support.base.time_units import DEFAULT_LATENCY, ticks
from emulators.support.bootstrap.virtualenv import format_pip_command

_NOT_REPEATED = "the simulator could not repeat this run"
_SEED_MASK = 0xFFFFFFFF


class RealRunStatistics(Statistics):
    """The statistics of a run in real processes, summed over its devices. Times are real.

    `dropped` counts the frames that were dropped, by reason. `alone` means that only one device
    runs on this machine, so that nothing is known about the others.
    """

    clock_label = "Real time"

    def __init__(self, number_of_devices: int, alone: bool = False) -> None:
        """`alone` means that this machine runs only one of the devices, and counts only that."""
        super().__init__(number_of_devices)
        self._alone = alone
        if alone:
            self.devices = 1
        self.dropped: Counter[str] = Counter()
        self._sent_by_type: Counter[str] = Counter()

    def add(self, index: int, counted: dict[str, Any], dropped: dict[str, int]) -> None:
        """Add what the process of device `index` has reported to the totals.

        `counted` has its statistics, and `dropped` the number of frames it dropped, by reason.
        """
        self.sent += counted["messages"]
        self.received += counted["received"]
        self.undeliverable += counted["undeliverable"]
        self.lost += counted["lost"]
        self.duplicated += counted["duplicated"]
        self.bytes += counted["bytes"]
        self.sent_by[index] += counted["messages"]
        self.received_by[index] += counted["received"]
        self.largest_inbox = max(self.largest_inbox, counted["largest_inbox"])
        self.time = max(self.time, ticks(counted["virtual_seconds"]))
        self.dropped.update(dropped)
        self._sent_by_type.update(counted["by_type"])

    def adopt_counts(self, replayed: Statistics) -> None:
        """Take the counts of a replay, which include what a process did just before its crash."""
        self.sent = replayed.sent
        self.received = replayed.received
        self.undeliverable = replayed.undeliverable
        self.lost = replayed.lost
        self.duplicated = replayed.duplicated
        self.crashes = replayed.crashes
        self.restarts = replayed.restarts
        self.bytes = replayed.bytes
        self.sent_by = replayed.sent_by
        self.received_by = replayed.received_by
        self._sent_by_type = Counter(replayed.by_type())

    def by_type(self) -> dict[str, int]:
        """Return the number of messages sent, by class name."""
        return dict(sorted(self._sent_by_type.items()))

    def as_dict(self) -> dict[str, Any]:
        """Return the statistics as a dictionary for JSON."""
        return {**super().as_dict(), "dropped": dict(self.dropped)}

    def _format_received(self) -> str:
        if self._alone:  # The messages that one device receives are not those that it has sent.
            return f"{plural(self.sent, 'message')} sent, {self.received:,} received"
        return super()._format_received()


@dataclass(frozen=True)
class LocalDevice:
    """The device that this machine runs, in a run on several machines."""

    hosts: Hosts
    index: int


@dataclass
class _NotReplayed:
    """What a result needs of a `Simulation`, for a run that the simulator has not repeated."""

    properties: list[PropertyGuard] = field(default_factory=list)
    warnings: list[Failure] = field(default_factory=list)
    in_steps: bool = False
    standstill: bool = False
    deadlock_doubt: str | None = None
    standing: dict[int, SourceLocation | None] = field(default_factory=dict)
    liars: set[int] = field(default_factory=set)
    observers: list[object] = field(default_factory=list)
    devices: list[Device] = field(default_factory=list)
    device_names: Names = field(default_factory=dict)


class RealRun:
    """A run in real processes, which also holds its results afterward.

    It takes the place of the `Simulation` in a `Result`. It has what only the processes know: the
    real time, their failures and the results that they print. Every other attribute is that of the
    run's replay, so the two have the same verdict.

    If the run went wrong and its replay shows the same, `replay_config` is the configuration of
    that replay.
    """

    def __init__(
        self,
        config: RunConfig,
        here: LocalDevice | None,
        quiet: bool,
        record: AtomicWriter | None,
        logs: LogFileWriter | None,
    ) -> None:
        """`here` is this machine's device in a run on several machines, and otherwise None."""
        self.config = config
        self.replay_config: RunConfig | None = None
        self.replay_fingerprint: RunFingerprint | None = None
        self._stopped: StopReason = "interrupted"
        self._replay: Result | None = None
        self._simulation: Simulation | _NotReplayed = _NotReplayed()
        self._local_device = here
        self._quiet = quiet
        self._recording = record
        self._logs = logs

        self.seed = config.seed or 0
        self.limits = config.limits
        self.statistics = RealRunStatistics(config.devices, alone=here is not None)

        self._network = check_scenario_for_processes(_requested_network(config))
        crashes = list(plan_crashes(self._network, config.devices, self.seed))
        self._restarting_with_storage = {
            crash.index
            for crash in crashes
            if crash.recovery_time is not None and crash.keeps_storage
        }
        local_indices = list(range(config.devices)) if here is None else [here.index]
        journal = self._open_journal()
        self.supervisor = Supervisor(
            "emulators.execution.runs.device_process",
            self._create_job,
            local_indices,
            planned=[crash for crash in crashes if crash.index in local_indices],
            # The callbacks for each logged line, and for each new piece of a device's history.
            logged=_ignore if logs is None else logs.on_log,
            noted=_ignore if journal is None else journal.add,
            most_time=self.limits.time,
            most_messages=self.limits.messages,
        )

    def __getattr__(self, name: str) -> Any:
        return getattr(self._simulation, name)

    def _open_journal(self) -> HistoryJournal | None:
        """Return a journal that saves the histories as they arrive, in case the run is killed.

        Returns None unless all devices run here and the run is being recorded to a regular file.
        """
        if self._recording is None or self._local_device is not None:
            return None
        if not Path(self._recording.file.name).is_file():
            return None
        return HistoryJournal(self._recording.file, self._provisional_header())

    def _provisional_header(self) -> RecordingHeader:
        """Return a header for histories that are not merged yet, so their schedule is unknown."""
        empty_schedule = RealRunSchedule(incarnations=[], end=0)
        return build_header(replace(self.config, real_run=empty_schedule))

    @property
    def failures(self) -> list[Failure]:
        """The failures of devices, each as a report."""
        return self.supervisor.failures

    @property
    def todo_locations(self) -> dict[str, SourceLocation]:
        """The line of each of the `todos`."""
        replayed = {} if self._replay is None else self._replay.emulator.todo_locations
        return replayed | self.supervisor.todo_locations  # A replay does not call `print_result`.

    @property
    def todos(self) -> list[str]:
        """The parts of the exercise that are not implemented yet."""
        return list(self.todo_locations)

    @property
    def stopped_by(self) -> str:
        """The limit that stopped the run, such as ``time``, or an empty string."""
        if self._replay is not None:
            return self._replay.emulator.stopped_by
        return "" if self.supervisor.stopped_by == "standstill" else self.supervisor.stopped_by

    @property
    def all_terminated(self) -> bool:
        """Whether every device except the servers has ended, and none has failed."""
        if self._replay is not None:
            return self._replay.emulator.all_terminated and not self.failures
        clients = (child for child in self.supervisor.children.values() if child.lingers is None)
        have_ended = not self.supervisor.stopped_by or all(child.ended for child in clients)
        return have_ended and not self.failures

    # -- running

    def _create_job(self, index: int) -> pipes.DeviceJob:
        """Return the first order for a device's process, which has all that it needs to start."""
        config = self.config
        socket_folder = self.supervisor.socket_folder
        return pipes.DeviceJob(
            index=index,
            config={
                "lecture": config.lecture,
                "algorithm": config.algorithm,
                "devices": config.devices,
                "exercises": str(config.exercises.resolve()),
                "settings": repr(config.settings),
            },
            seed=str(self.seed),
            devices=config.devices,
            secret=self.supervisor.secret,
            socket_folder=str(socket_folder) if socket_folder else None,
            transport=config.type,
            network=self._network.plain(),
            reports_storage=index in self._restarting_with_storage,
            quiet=self._quiet,
            is_recorded=self._recording is not None or self._local_device is None,
            color=supports_color(sys.stdout),
            max_messages=self.limits.messages and min(self.limits.messages, pipes.MAX_INTEGER),
            rendezvous=self._rendezvous_options(),
        )

    def _rendezvous_options(self) -> pipes.RendezvousOptions | None:
        """Return the addresses and keys of the other machines, or None if all devices run here."""
        if self._local_device is None:
            return None
        hosts = self._local_device.hosts
        keys = None if hosts.key_folder is None else hosts.read_keys(self._local_device.index)
        return pipes.RendezvousOptions(
            addresses=dict(enumerate(hosts.addresses)),
            keys=keys,
            program_digest=program_digest(self.config),
        )

    def go(self) -> Result:
        """Run to the end, a limit or Ctrl-C, then record and check the run. Return its result."""
        interrupted = self._run_processes()
        self._collect_statistics()
        try:
            if not interrupted and self._needs_replay():
                self._replay_in_simulator()
        finally:
            outcome = find_outcome(self.stopped_by, self.failures, interrupted)
            write_error = self._save_recording(outcome)
        if not write_error and self._logs is not None:
            write_error = self._logs.write_error
        if write_error:
            problem = f"it could not be recorded to its end: {write_error}"
            self.failures.append(self._run_failure(problem))
            outcome = find_outcome(self.stopped_by, self.failures, interrupted)

        config = self.config
        if self._replay is not None:
            config = replace(config, real_run=self._replay.config.real_run)
        emulator: Any = self  # a `RealRun` has what a result needs of a `Simulation`
        empty_module = ModuleType("exercise")  # the real modules were in the devices' processes
        return Result(config, emulator, empty_module, outcome)

    def _run_failure(self, problem: str) -> Failure:
        when = f"after {self.supervisor.elapsed:.1f} seconds"
        return Failure(device=None, when=when, problem=problem)

    def _run_processes(self) -> bool:
        """Let the devices run, then stop them. Return whether Ctrl-C interrupted the run."""
        interrupted = False
        with self.supervisor.deferring_interrupts():
            try:
                self.supervisor.run()
            except KeyboardInterrupt:
                interrupted = True
            stopped_by = "interrupted" if interrupted else self.supervisor.stopped_by
            self._stopped = self._find_stop_reason(stopped_by)
            self.supervisor.stop(stopped_by or "ended")
        return interrupted

    def _find_stop_reason(self, stopped_by: str) -> StopReason:
        if stopped_by == "interrupted" or not self.supervisor.has_begun:
            return "interrupted"
        if not stopped_by:
            return "ended"
        if stopped_by == "standstill":
            return "standstill"
        return "fault_pending" if self.supervisor.expects_fault else "limit"

    def _collect_statistics(self) -> None:
        """Sum up the statistics of all processes, including those that a restart has replaced."""
        supervisor = self.supervisor
        for child in (*supervisor.replaced_children, *supervisor.children.values()):
            if child.statistics:
                dropped = child.stop_report.dropped if child.stop_report is not None else {}
                self.statistics.add(child.index, child.statistics, dropped)
        self.statistics.elapsed = supervisor.elapsed
        self.statistics.crashes = len(supervisor.crashes)
        self.statistics.restarts = len(supervisor.replaced_children)

    # -- recording

    def _save_recording(self, outcome: str) -> str:
        """Write the recording, if one was requested. Return the error, or an empty string."""
        if self._recording is None:
            return ""
        file = self._recording.file
        try:
            if Path(file.name).is_file():  # discard the journal that was kept there during the run
                file.seek(0)
                file.truncate()
            self._write_histories(file, outcome)
            if problem := deleted_file_error(file):
                return problem
            self._recording.commit()
        except OSError as error:
            return error.strerror or str(error)
        return ""

    def _write_histories(self, file: BinaryIO, outcome: str) -> None:
        """Write the whole run as a recording, or on one of several machines only its part."""
        if self._local_device is None:
            self._write_merged_histories(file, outcome)
            return
        index = self._local_device.index
        histories = {number: pieces for (_, number), pieces in self.supervisor.histories.items()}
        first_history = histories.pop(0, [])
        part = HistoryPart(index, self._provisional_header(), outcome, first_history)
        part.pieces_after_restarts = histories
        part.kill_times = {number: time for _, number, time in self.supervisor.crashes}
        write_history_part(file, part)

    def _write_merged_histories(self, file: BinaryIO, outcome: str) -> None:
        header = self._provisional_header()
        header.options |= self._history.header_options(self._stopped)
        write_recording(file, header, self._history.recording_lines(outcome))

    @cached_property
    def _history(self) -> GlobalHistory:
        """The histories of all devices, merged. The supervisor's notes name any flaws in it."""
        supervisor = self.supervisor
        history = GlobalHistory(supervisor.histories, self.config.devices, supervisor.crashes)
        if missing_send := history.truncate_at_missing_send():
            supervisor.notes.append(f"The recording ends at {missing_send}")
        if problem := history.find_inconsistency():
            supervisor.notes.append(f"The recording is out of order: {problem}")
        return history

    # -- the replay

    def _needs_replay(self) -> bool:
        """Return whether the simulator has something to check or to decide, and can do so."""
        if self._local_device is not None:  # the other histories are on other machines
            return False
        return self._stopped != "ended" or self.config.checks != (NO_CHECKS,)

    def _replay_in_simulator(self) -> None:
        """Replay the run and adopt the replay's verdict, or else say why it cannot be checked."""
        try:
            with temporary_folder() as folder:
                path = folder / "run.jsonl"
                with path.open("wb") as file:
                    self._write_merged_histories(file, outcome="limit")
                replay = self._replay_recording(path)
        except (UsageError, ReplayDiverged, OSError) as error:
            if _has_chosen_checks(self.config):
                raise
            # Checks that nobody asked for must not turn a finished run into an error.
            self._give_up_replay(f"{_NOT_REPEATED}: {error}")
            return
        if replay.outcome == "interrupted":
            self._give_up_replay("the check was interrupted", replay)
        elif replay.departure:
            self._give_up_replay(_NOT_REPEATED, replay)

    def _replay_recording(self, path: Path) -> Result:
        """Replay a recording of this run. If that works to the end, adopt what it has found."""
        with contextlib.closing(Recorded(path)) as recorded, suppress_output():
            recorded_config = config_of(recorded.header, self.config.exercises)
            config = replace(recorded_config, checks=self.config.checks)
            with prepared_in_simulator(config, quiet=True, replay=recorded) as run:
                replay = run.go()
            if replay.departure or replay.outcome == "interrupted":
                return replay

            self._replay = replay
            self._simulation = replay.emulator
            self.device_names = replay.device_names
            self.statistics.adopt_counts(replay.statistics)
            self.failures.extend(
                failure for failure in replay.failures if failure.kind == "deadlock"
            )
            # The replay has no failure for a process that has died, so it cannot explain one.
            devices_in_replay = [failure.device for failure in replay.failures]
            failed_devices = {failure.device for failure in self.failures}
            if failed_devices == set(devices_in_replay) and (replay.violations or self.failures):
                self.replay_config = with_recorded_decisions(replay.config, recorded)
                self.replay_fingerprint = take_fingerprint(replay.emulator)
                # The reports of the processes have arrived in an arbitrary order.
                self.failures.sort(key=lambda failure: devices_in_replay.index(failure.device))
        return replay

    def _give_up_replay(self, reason: str, replay: Result | None = None) -> None:
        """Make the verdict of each property "cannot tell", and report devices that are stuck."""
        if replay is not None and _has_chosen_checks(self.config):
            guards = replay.emulator.properties
            for guard in guards:
                guard.mark_inconclusive(reason, hint="--type async")
            self._simulation = _NotReplayed(guards, observers=list(replay.emulator.observers))
            if replay.departure:
                self.supervisor.notes.append(
                    f"The run that was checked differs from the real one: {replay.departure}"
                )
        elif self.config.uses_default_checks:
            names = self.config.promises
            guards = [uncheckable_property(name, reason, hint="--type async") for name in names]
            self._simulation = _NotReplayed(guards)

        if self._stopped == "standstill":
            # Each process has asked its own simulation whether its device should have ended.
            details = [
                f"device {index} waits" + (f" at {location}" if location else "")
                for child in self.supervisor.children.values()
                if child.stop_report is not None
                for index, location in child.stop_report.unfinished.items()
            ]
            if details:
                failure = self._run_failure(DEADLOCK_PROBLEM)
                self.failures.append(replace(failure, kind="deadlock", details=details))

    # -- after the run

    def print_result(self, devices: Iterable[Device] | None = None) -> None:
        """Let the processes of some `devices` of the replay print their results, or all of them."""
        indices = None if devices is None else [device._id for device in devices]
        self.supervisor.print_results(indices)

    def list_notes(self) -> list[str]:
        """Return what only real processes can add to the statistics, such as missing devices."""
        dropped = sorted(self.statistics.dropped.items())
        return [f"Dropped {count}: {reason}" for reason, count in dropped] + self.supervisor.notes

    def print_statistics(self) -> None:
        """Print all statistics, and the notes on the processes."""
        for line in (*self.statistics.format_lines(), *self.list_notes()):
            print(f"\t{line}")


@contextlib.contextmanager
def prepared_in_processes(
    config: RunConfig,
    here: LocalDevice | None = None,
    *,
    quiet: bool = False,
    record: Path | None = None,
    log: Path | None = None,
    announce: Callable[[RunConfig], object] = lambda config: None,
) -> Iterator[RealRun]:
    """Context manager: start the processes of a run, and end all of them with the block.

    - `here` is the device to run on this machine. With None, all devices run here.
    - `record` is a file to record the run to, in a form that the simulator can replay.
    - `log` is the folder for the log files of this machine's devices.
    - `announce` is called with the final configuration once the processes have started.

    Raises `UsageError` for anything that is wrong with the configuration or the exercise file.
    """
    validate_config(config)
    input_limits.check_limit(
        config.devices, input_limits.MAX_PROCESSES, "devices in real processes"
    )
    if config.type == "zeromq":
        input_limits.check_limit(config.devices, input_limits.MAX_HOSTS, "devices over ZeroMQ")
        try:
            import zmq  # noqa: F401
        except ImportError:
            raise UsageError(
                f"--type zeromq needs the package pyzmq; type: {format_pip_command('pyzmq')}"
            ) from None
    if config.seed is None:
        config = replace(config, seed=_choose_seed(here))
    if here is not None and record is not None:
        check_part_header(build_header(config))
    if _has_chosen_checks(config):
        # Load the run once in the simulator, to report a bad property now and not after the run.
        with suppress_output():
            simulated_config = replace(config, type="async")
            LoadedRun(simulated_config, Scheduler(Seeded(0)))  # nothing runs, so any seed will do

    with contextlib.ExitStack() as stack:
        # Writing to a process that has ended must raise, instead of killing this one.
        stack.enter_context(handle_signals({"SIGPIPE": signal.SIG_IGN}))
        recording = None
        if record is not None:
            recording = stack.enter_context(open_recording_for_writing(record))
        logs = None if log is None else LogFileWriter(log)
        run = RealRun(config, here, quiet, recording, logs)
        stack.callback(run.supervisor.close)
        run.supervisor.start()
        announce(config)
        yield run


def _ignore(*arguments: object) -> None:
    """Do nothing. This is the callback for reports that nobody needs."""


def _has_chosen_checks(config: RunConfig) -> bool:
    return bool(config.checks) and config.checks != (NO_CHECKS,) and not config.uses_default_checks


def _choose_seed(local_device: LocalDevice | None) -> int:
    """Return a seed for a run that has none. It is random if all devices run on this machine.

    A run on several machines has a `local_device`. They all need the same seed, so each derives it
    from the list of their addresses.
    """
    if local_device is None:
        return draw_seed()
    addresses = ",".join(local_device.hosts.addresses)
    return derive_seed(0, addresses) & _SEED_MASK


def _requested_network(config: RunConfig) -> Network:
    """Return the scenario of a run, with its ``--latency`` and ``--fifo`` options merged in."""
    network = config.network or Network()
    if config.latency != DEFAULT_LATENCY:  # the user has chosen a latency
        low, high = config.latency
        network = replace(network, latency=Latency("uniform", low=f"{low}s", high=f"{high}s"))
    return replace(network, fifo=config.fifo or network.fifo)
