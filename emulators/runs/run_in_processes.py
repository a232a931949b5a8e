"""Runs each device in an operating-system process of its own.

A `Supervisor` starts the processes (see `device_process`) and collects their histories. No process
sees the whole run, so properties cannot be checked while it goes on. Instead, the histories are
merged into a recording afterward, and the properties are checked on its replay in the simulator.
"""

from __future__ import annotations

import contextlib
import re
import signal
import sys
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from types import ModuleType
from typing import Any, BinaryIO

from emulators.base import input_limits
from emulators.base.device_names import Names
from emulators.base.errors import Failure, UsageError
from emulators.base.files import AtomicWriter, temporary_folder
from emulators.base.time_units import DEFAULT_LATENCY, ticks
from emulators.bootstrap.virtualenv import format_pip_command
from emulators.Device import Device
from emulators.events.log_files import LogFileWriter
from emulators.events.recorder import deleted_file_error, write_recording
from emulators.events.recording import RecordingHeader
from emulators.events.recording_reader import Recorded
from emulators.events.statistics import Statistics
from emulators.events.text_output import supports_color
from emulators.kernel.decisions import ReplayDiverged, Seeded, draw_seed
from emulators.kernel.scheduler import Scheduler
from emulators.processes import pipe_messages as pipes
from emulators.processes.history import GlobalHistory
from emulators.processes.history_files import HistoryJournal, HistoryPart, write_history_part
from emulators.processes.hosts import Hosts
from emulators.processes.separate_memory import derive_seed
from emulators.processes.supervisor import Supervisor, check_scenario_for_processes, plan_crashes
from emulators.properties.guard import PropertyGuard
from emulators.runs.config import NO_CHECKS, RunConfig, program_digest
from emulators.runs.default_checks import uncheckable_property
from emulators.runs.loaded_run import LoadedRun
from emulators.runs.prepared_run import Result, open_recording_for_writing

# In this module, `prepared` must remain the former name of `prepared_in_processes`.
from emulators.runs.prepared_run import prepared as prepared_in_simulator
from emulators.runs.recording_header import build_header, config_of
from emulators.runs.recording_reader import with_recorded_decisions
from emulators.runs.schedule import RealRunSchedule
from emulators.runs.validation import validate_config
from emulators.scenarios.latency import Latency
from emulators.scenarios.network import Network
from emulators.stand_ins.output_capture import suppress_output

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

    def by_type(self) -> dict[str, int]:
        """Return the number of messages sent, by class name."""
        return dict(sorted(self._sent_by_type.items()))

    def as_dict(self) -> dict[str, Any]:
        """Return the statistics as a dictionary for JSON."""
        return {**super().as_dict(), "dropped": dict(self.dropped)}

    def format_lines(self) -> Iterable[str]:
        """Yield the statistics as lines of text."""
        for line in super().format_lines():
            if self._alone:  # "sent minus received" means nothing for a single device
                yield re.sub(r", not received -?\d+", "", line)
            else:
                yield line
        for reason, count in sorted(self.dropped.items()):
            yield f"Dropped {count}: {reason}"


@dataclass(frozen=True)
class LocalDevice:
    """The device that this machine runs, in a run on several machines."""

    hosts: Hosts
    index: int


class RealRun:
    """A run in real processes, which also holds its results afterward.

    It takes the place of the `Simulation` in a `Result`, so it has the same attributes as far as
    printing a result needs them. If the run went wrong and its replay in the simulator shows the
    same, `replay_config` is the configuration of that replay.

    `here` is the device of this machine in a run on several machines, and otherwise None.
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
        self.device_names: Names = {}
        """The names from the replay, if the run went wrong. The real devices cannot be asked."""
        self._has_checks = _has_checks(config, here)
        self._local_device = here
        self._quiet = quiet
        self._recording = record
        self._logs = logs

        # These mirror the attributes of `Simulation`.
        self.seed = config.seed or 0
        self.limits = config.limits
        self.properties: list[PropertyGuard] = []
        self.warnings: list[Failure] = []
        self.standstill = False
        self.liars: set[int] = set()
        self.observers: list[object] = []
        self.devices: list[Device] = []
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
            "emulators.runs.device_process",
            self._create_job,
            local_indices,
            planned=[crash for crash in crashes if crash.index in local_indices],
            # The callbacks for each logged line, and for each new piece of a device's history.
            logged=_ignore if logs is None else logs.on_log,
            noted=_ignore if journal is None else journal.add,
            most_time=self.limits.time,
            most_messages=self.limits.messages,
        )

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
    def todos(self) -> list[str]:
        """The parts of the exercise that are not implemented yet."""
        return self.supervisor.todos

    @property
    def stopped_by(self) -> str:
        """The limit that stopped the run, such as ``time``, or an empty string."""
        return self.supervisor.stopped_by

    @property
    def all_terminated(self) -> bool:
        """Whether every device except the servers has ended, and none has failed."""
        # `lingers` is how long a server keeps running after the clients. For a client it is None.
        clients = (child for child in self.supervisor.children.values() if child.lingers is None)
        return all(child.ended for child in clients) and not self.failures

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
            seed=self.seed,
            devices=config.devices,
            secret=self.supervisor.secret,
            socket_folder=str(socket_folder) if socket_folder else None,
            transport=config.type,
            network=self._network.plain(),
            reports_storage=index in self._restarting_with_storage,
            quiet=self._quiet,
            is_recorded=self._recording is not None or self._has_checks,
            color=supports_color(sys.stdout),
            max_messages=self.limits.messages,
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
        ended = self._describe_end(interrupted)
        outcome = ended.partition(":")[0]  # "limit: 10 seconds" is recorded as "limit"

        write_error = self._save_recording(outcome)
        if not write_error and self._logs is not None:
            write_error = self._logs.write_error
        if write_error:
            problem = f"it could not be recorded to its end: {write_error}"
            when = f"after {self.supervisor.elapsed:.1f} seconds"
            self.failures.append(Failure(device=None, when=when, problem=problem))
        elif self._has_checks and not interrupted:
            self._check_properties(outcome)

        emulator: Any = self  # a `RealRun` has what a result needs of a `Simulation`
        empty_module = ModuleType("exercise")  # the real modules were in the devices' processes
        return Result(self.config, emulator, empty_module, ended)

    def _run_processes(self) -> bool:
        """Let the devices run, then stop them. Return whether Ctrl-C interrupted the run."""
        interrupted = False
        with self.supervisor.deferring_interrupts():
            try:
                self.supervisor.run()
            except KeyboardInterrupt:
                interrupted = True
            if interrupted:
                self.supervisor.stop("interrupted")
            else:
                self.supervisor.stop(self.stopped_by or "ended")
        return interrupted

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

    def _describe_end(self, interrupted: bool) -> str:
        """Return how the run ended, as the text for `Result.ended`."""
        if interrupted:
            return "interrupted"
        if self.failures:
            return "failed"
        if self.stopped_by == "time":
            return f"limit: {self.limits.time or 0:g} seconds"
        if self.stopped_by == "messages":
            return f"limit: {self.limits.messages} messages"
        return "done"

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
        first_incarnation = 0
        records = self.supervisor.histories.get((index, first_incarnation), [])
        write_history_part(file, HistoryPart(index, self._provisional_header(), outcome, records))

    def _write_merged_histories(self, file: BinaryIO, outcome: str) -> None:
        """Merge the histories of all devices into one recording, and note any flaws in it."""
        supervisor = self.supervisor
        history = GlobalHistory(supervisor.histories, self.config.devices, supervisor.crashes)
        if missing_send := history.truncate_at_missing_send():
            supervisor.notes.append(f"The recording ends at {missing_send}")
        incarnations = [incarnation.as_list() for incarnation in history.incarnations]
        schedule = RealRunSchedule(incarnations, history.end_time)
        header = build_header(replace(self.config, real_run=schedule))
        write_recording(file, header, history.recording_lines(outcome))
        if problem := history.find_inconsistency():
            supervisor.notes.append(f"The recording is out of order: {problem}")

    # -- checking

    def _check_properties(self, outcome: str) -> None:
        """Check the properties on the run's recording, or on a temporary one if it has none."""
        try:
            if self._recording is not None:
                self._check_by_replay(self._recording.path)
            else:
                with temporary_folder() as folder:
                    path = folder / "run.jsonl"
                    with path.open("wb") as file:
                        self._write_histories(file, outcome)
                    self._check_by_replay(path)
        except (UsageError, ReplayDiverged, OSError) as error:
            if not self.config.uses_default_checks:
                raise
            # Checks that nobody asked for must not turn a finished run into an error.
            self._mark_promises_uncheckable(f"{_NOT_REPEATED}: {error}")

    def _check_by_replay(self, path: Path) -> None:
        """Replay a recording of this run in the simulator, and adopt the replay's properties.

        If the run went wrong and the replay reproduces that, also set `replay_config`. If the
        replay diverges from the recording, the verdicts become "cannot tell".
        """
        with contextlib.closing(Recorded(path)) as recorded, suppress_output():
            recorded_config = config_of(recorded.header, self.config.exercises)
            config = replace(recorded_config, checks=self.config.checks)
            with prepared_in_simulator(config, quiet=True, replay=recorded) as run:
                replay = run.go()
            went_wrong = replay.violations or self.failures
            if went_wrong and self._is_reproduced_by(replay):
                self.replay_config = with_recorded_decisions(replay.config, recorded)
                self._sort_failures_like(replay)
                self.device_names = replay.device_names
        self.properties = replay.emulator.properties
        self.observers = list(replay.emulator.observers)

        has_diverged = bool(replay.departure)
        if not has_diverged:
            return
        if self.config.uses_default_checks:
            self._mark_promises_uncheckable(_NOT_REPEATED)
            return
        for guard in self.properties:
            guard.mark_inconclusive(_NOT_REPEATED, hint="--type async")
        self.supervisor.notes.append(
            f"The run that was checked differs from the real one: {replay.departure}"
        )

    def _is_reproduced_by(self, replay: Result) -> bool:
        """Return whether a replay has repeated this run, with the same devices failing.

        A replay can differ because the simulator does not repeat the death of a process.
        """
        if replay.departure or replay.ended == "interrupted":
            return False
        failed_here = {failure.device for failure in self.failures}
        failed_in_replay = {failure.device for failure in replay.failures}
        return failed_here == failed_in_replay

    def _sort_failures_like(self, replay: Result) -> None:
        """Sort the failures into the order that they have in a replay.

        Until then, they are in the order in which their reports arrived, which is arbitrary.
        """
        # `index` finds the first occurrence, so devices that did not fail in the replay come last.
        device_order = [failure.device for failure in replay.failures + self.failures]
        self.failures.sort(key=lambda failure: device_order.index(failure.device))

    def _mark_promises_uncheckable(self, reason: str) -> None:
        """Replace the properties by placeholders that say why no promise could be checked."""
        self.properties = [
            uncheckable_property(name, reason, hint="--type async") for name in self.config.promises
        ]

    # -- after the run

    def print_result(self) -> None:
        """Let every device print its result, in index order."""
        self.supervisor.print_results()

    def print_statistics(self) -> None:
        """Print the statistics, and the supervisor's notes, such as which devices were missing."""
        for line in (*self.statistics.format_lines(), *self.supervisor.notes):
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
        _require_zeromq()
    if config.seed is None:
        config = replace(config, seed=_choose_seed(here))
    if _has_checks(config, here) and not config.uses_default_checks:
        # Load the run once in the simulator, to report a bad property now and not after the run.
        with suppress_output():
            simulated_config = replace(config, type="async")
            LoadedRun(simulated_config, Scheduler(Seeded(0)))  # nothing runs, so any seed will do

    with contextlib.ExitStack() as stack:
        stack.enter_context(_ignore_sigpipe())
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


def _has_checks(config: RunConfig, local_device: LocalDevice | None) -> bool:
    """Return whether a run has properties to check.

    The default checks are skipped in a run on several machines, where this one has a single device.
    """
    if config.uses_default_checks:
        return local_device is None and bool(config.promises)
    return bool(config.checks) and config.checks != (NO_CHECKS,)


@contextlib.contextmanager
def _ignore_sigpipe() -> Iterator[None]:
    """Within the block, writing to a process that has ended raises instead of killing this one."""
    previous_handler = None
    # Only the main thread may set a handler (ValueError), and Windows has no SIGPIPE.
    with contextlib.suppress(ValueError, AttributeError):
        previous_handler = signal.signal(signal.SIGPIPE, signal.SIG_IGN)
    try:
        yield
    finally:
        if previous_handler is not None:
            signal.signal(signal.SIGPIPE, previous_handler)


def _choose_seed(local_device: LocalDevice | None) -> int:
    """Return a seed for a run that has none. It is random if all devices run on this machine.

    A run on several machines has a `local_device`. They all need the same seed, so each derives it
    from the list of their addresses.
    """
    if local_device is None:
        return draw_seed()
    addresses = ",".join(local_device.hosts.addresses)
    return derive_seed(0, addresses) & _SEED_MASK


def _require_zeromq() -> None:
    try:
        import zmq  # noqa: F401
    except ImportError:
        raise UsageError(
            f"--type zeromq needs the package pyzmq; type: {format_pip_command('pyzmq')}"
        ) from None


def _requested_network(config: RunConfig) -> Network:
    """Return the scenario of a run, with its ``--latency`` and ``--fifo`` options merged in."""
    network = config.network or Network()
    if config.latency != DEFAULT_LATENCY:  # the user has chosen a latency
        low, high = config.latency
        network = replace(network, latency=Latency("uniform", low=f"{low}s", high=f"{high}s"))
    return replace(network, fifo=config.fifo or network.fifo)
