"""One run with each device in an operating-system process of its own."""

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
from emulators.base.errors import Failure, UsageError
from emulators.base.files import AtomicWriter, temporary_folder
from emulators.bootstrap.virtualenv import format_pip_command
from emulators.Device import Device
from emulators.events.log_files import LogFileWriter
from emulators.events.recorder import deleted_file_error, write_recording
from emulators.events.recording_reader import Recorded
from emulators.events.statistics import Statistics
from emulators.events.text_output import supports_color
from emulators.kernel.decisions import ReplayDiverged, Seeded, draw_seed
from emulators.kernel.scheduler import Scheduler
from emulators.kernel.time_units import DEFAULT_LATENCY, ticks
from emulators.processes import child_process as pipes
from emulators.processes.history import (
    GlobalHistory,
    HistoryJournal,
    HistoryPart,
    write_history_part,
)
from emulators.processes.rendezvous import Hosts
from emulators.processes.separate_memory import derive_seed
from emulators.processes.supervisor import Supervisor, check_scenario_for_processes, plan_crashes
from emulators.properties.guard import PropertyGuard
from emulators.runs.config import NO_CHECKS, RunConfig, program_digest
from emulators.runs.default_checks import uncheckable_property
from emulators.runs.loaded_run import LoadedRun
from emulators.runs.prepared_run import open_recording_for_writing
from emulators.runs.recording_reader import with_recorded_decisions
from emulators.runs.run import Result, build_header, config_of
from emulators.runs.run import prepared as simulated
from emulators.runs.schedule import RealRunSchedule
from emulators.runs.validation import validate_config
from emulators.scenarios.latency import Latency
from emulators.scenarios.network import Network
from emulators.stand_ins.output_capture import suppress_output

_NOT_REPEATED = "the simulator could not repeat this run"
_SUMS = ("undeliverable", "lost", "duplicated", "bytes")


class RealRunStatistics(Statistics):
    """Statistics of a run in real processes: messages, frames that were dropped, real time. Its
    time is real; `dropped` counts frames by why they were dropped.

    `alone`: only one of the devices runs on this machine, and nothing is known of the others.
    """

    clock_label = "Real time"

    def __init__(self, number_of_devices: int, alone: bool = False) -> None:
        super().__init__(number_of_devices)
        self._alone = alone
        if alone:
            self.devices = 1
        self.dropped: Counter[str] = Counter()
        self._names: Counter[str] = Counter()

    def add(self, index: int, counted: dict[str, Any], dropped: dict[str, int]) -> None:
        """Add the statistics of one device."""
        self.sent += counted["messages"]
        self.received += counted["received"]
        for name in _SUMS:
            setattr(self, name, getattr(self, name) + counted[name])
        self.sent_by[index] += counted["messages"]
        self.received_by[index] += counted["received"]
        self.largest_inbox = max(self.largest_inbox, counted["largest_inbox"])
        self.time = max(self.time, ticks(counted["virtual_seconds"]))
        self.dropped.update(dropped)
        self._names.update(counted["by_type"])

    def by_type(self) -> dict[str, int]:
        """Return the number of messages sent, by class name."""
        return dict(sorted(self._names.items()))

    def as_dict(self) -> dict[str, Any]:
        """Return the statistics as a dictionary for JSON."""
        return {**super().as_dict(), "dropped": dict(self.dropped)}

    def format_lines(self) -> Iterable[str]:
        """Return the statistics as lines of text."""
        for line in super().format_lines():
            yield re.sub(r", not received -?\d+", "", line) if self._alone else line
        for reason, number in sorted(self.dropped.items()):
            yield f"Dropped {number}: {reason}"


@dataclass(frozen=True)
class LocalDevice:
    """The device that this machine runs, in a run on several machines."""

    hosts: Hosts
    index: int


class RealRun:
    """A run in real processes: starts it, and has its results afterwards.

    To whoever prints a result it looks as the emulator of a simulated run does. `replay_config`
    repeats it in the simulator, if something has gone wrong and the replay shows the same.
    """

    def __init__(
        self,
        config: RunConfig,
        here: LocalDevice | None,
        quiet: bool,
        record: AtomicWriter | None,
        logs: LogFileWriter | None,
    ) -> None:
        self._is_judged = _is_judged(config, here)
        self.config = config
        self._here = here
        self._record = record
        self._logs = logs
        self.seed = config.seed or 0
        self.limits = config.limits
        self.properties: list[PropertyGuard] = []
        self.warnings: list[Failure] = []
        self.standstill = False
        self.liars: set[int] = set()
        self.observers: list[object] = []
        self.devices: list[Device] = []
        self.statistics = RealRunStatistics(config.devices, alone=here is not None)
        self.replay_config: RunConfig | None = None
        self._quiet = quiet
        self._network = check_scenario_for_processes(_asked(config))
        planned = list(plan_crashes(self._network, config.devices, self.seed))
        self._keepers = {
            one.index for one in planned if one.recovery_time is not None and one.keeps_storage
        }
        indices = list(range(config.devices)) if here is None else [here.index]
        self.supervisor = Supervisor(
            "emulators.runs.device_process",
            self._job,
            indices,
            planned=[one for one in planned if one.index in indices],
            logged=(lambda event: None) if logs is None else logs.on_log,
            **self._journal(),
            most_time=self.limits.time,
            most_messages=self.limits.messages,
        )

    def _journal(self) -> dict[str, Any]:
        """Return who keeps the histories while the run is at work, if it is recorded in a file."""
        if (
            self._record is None
            or self._here is not None
            or not Path(self._record.file.name).is_file()
        ):
            return {}
        header = build_header(replace(self.config, real_run=RealRunSchedule([], 0)))
        return {"noted": HistoryJournal(self._record.file, header).add}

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
        """Name of the limit that stopped the run, such as ``time``; an empty text if none did."""
        return self.supervisor.stopped_by

    @property
    def all_terminated(self) -> bool:
        """Whether `run` of every device but the servers has returned, and none has failed."""
        clients = (child for child in self.supervisor.children.values() if child.lingers is None)
        return all(child.ended for child in clients) and not self.failures

    # -- running

    def _job(self, index: int) -> pipes.DeviceJob:
        config = self.config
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
            socket_folder=str(self.supervisor.socket_folder)
            if self.supervisor.socket_folder
            else None,
            transport=config.type,
            network=self._network.plain(),
            reports_storage=index in self._keepers,
            quiet=self._quiet,
            is_recorded=self._record is not None or self._is_judged,
            color=supports_color(sys.stdout),
            max_messages=self.limits.messages,
            rendezvous=self._meeting(),
        )

    def _meeting(self) -> pipes.RendezvousOptions | None:
        """Return the addresses and keys to find the devices on other machines, or None."""
        if self._here is None:
            return None
        hosts, index = self._here.hosts, self._here.index
        return pipes.RendezvousOptions(
            addresses=dict(enumerate(hosts.addresses)),
            keys=hosts.read_keys(index) if hosts.key_folder is not None else None,
            program_digest=program_digest(self.config),
        )

    def go(self) -> Result:
        """Run to the end, a limit or Ctrl-C, and return the result."""
        interrupted = False
        with self.supervisor.deferring_interrupts():
            try:
                self.supervisor.run()
            except KeyboardInterrupt:
                interrupted = True
            self.supervisor.stop("interrupted" if interrupted else self.stopped_by or "ended")
        self._count()
        ended = self._ended(interrupted)
        unwritten = self._written(ended.partition(":")[0])
        unwritten = unwritten or (self._logs.write_error if self._logs else "")
        if unwritten:
            problem = f"it could not be recorded to its end: {unwritten}"
            when = f"after {self.supervisor.elapsed:.1f} seconds"
            self.failures.append(Failure(None, when, problem))
        elif self._is_judged and not interrupted:
            try:
                self._judge(ended.partition(":")[0])
            except (UsageError, ReplayDiverged, OSError) as error:
                if not self.config.uses_default_checks:
                    raise
                self._give_up(f"{_NOT_REPEATED}: {error}")
        emulator: Any = self  # as far as a result is concerned
        return Result(self.config, emulator, ModuleType("exercise"), ended)

    def _written(self, ended: str) -> str:
        """Write the recording, if one was requested; return an error if it is incomplete."""
        if self._record is None:
            return ""
        file = self._record.file
        try:
            if Path(file.name).is_file():  # in the place of the journal
                file.seek(0)
                file.truncate()
            self._write(file, ended)
            if missing := deleted_file_error(file):
                return missing
            self._record.commit()
        except OSError as error:
            return error.strerror or str(error)
        return ""

    def _write(self, file: BinaryIO, ended: str) -> None:
        """Write the histories of all devices as one recording, or the part of this machine."""
        supervisor = self.supervisor
        if self._here is not None:
            index = self._here.index
            pieces = supervisor.histories.get((index, 0), [])
            header = build_header(replace(self.config, real_run=RealRunSchedule([], 0)))
            write_history_part(file, HistoryPart(index, header, ended, pieces))
            return
        merged = GlobalHistory(supervisor.histories, self.config.devices, supervisor.crashes)
        if missing := merged.truncate_at_missing_send():
            supervisor.notes.append(f"The recording ends at {missing}")
        told = RealRunSchedule([life.as_list() for life in merged.incarnations], merged.end_time)
        write_recording(
            file, build_header(replace(self.config, real_run=told)), merged.recording_lines(ended)
        )
        if problem := merged.find_inconsistency():
            supervisor.notes.append(f"The recording is out of order: {problem}")

    def _judge(self, ended: str) -> None:
        """Judge the recording of the run, which is written for that if nobody has asked for one."""
        if self._record is not None:
            self._replay(self._record.path)
            return
        with temporary_folder() as folder:
            with (folder / "run.jsonl").open("wb") as file:
                self._write(file, ended)
            self._replay(folder / "run.jsonl")

    def _replay(self, path: Path) -> None:
        """Replay the run in the simulator, to check its properties there."""
        with contextlib.closing(Recorded(path)) as recorded, suppress_output():
            config = replace(
                config_of(recorded.header, self.config.exercises), checks=self.config.checks
            )
            with simulated(config, quiet=True, replay=recorded) as made:
                result = made.go()
            if (result.violations or self.failures) and self._is_repeated_by(result):
                self.replay_config = with_recorded_decisions(result.config, recorded)
                self._order_failures([failure.device for failure in result.failures])
        self.properties = result.emulator.properties
        self.observers = [*result.emulator.observers]
        if result.departure and self.config.uses_default_checks:
            self._give_up(_NOT_REPEATED)
        elif result.departure:
            for guard in result.emulator.properties:
                guard.mark_inconclusive(_NOT_REPEATED, "--type async")
            self.supervisor.notes.append(
                f"The run that was checked differs from the real one: {result.departure}"
            )

    def _is_repeated_by(self, replay: Result) -> bool:
        """Return whether a replay has gone as this run has; no process dies in a replay."""
        failed = [{failure.device for failure in run.failures} for run in (self, replay)]
        return not replay.departure and replay.ended != "interrupted" and failed[0] == failed[1]

    def _order_failures(self, devices: list[int | None]) -> None:
        """Put the failures in the order of a replay, and not in that in which they were heard."""
        known = [*devices, *(failure.device for failure in self.failures)]
        self.failures.sort(key=lambda failure: known.index(failure.device))

    def _give_up(self, reason: str) -> None:
        """Note that no promise can be judged."""
        self.properties = [
            uncheckable_property(name, reason, "--type async") for name in self.config.promises
        ]

    def _count(self) -> None:
        supervisor = self.supervisor
        for child in (*supervisor.replaced_children, *supervisor.children.values()):
            dropped = child.stop_report.dropped if child.stop_report is not None else {}
            if child.statistics:
                self.statistics.add(child.index, child.statistics, dropped)
        self.statistics.elapsed = supervisor.elapsed
        self.statistics.crashes = len(supervisor.crashes)
        self.statistics.restarts = len(supervisor.replaced_children)

    def _ended(self, interrupted: bool) -> str:
        if interrupted:
            return "interrupted"
        if self.failures:
            return "failed"
        return {
            "time": f"limit: {self.limits.time or 0:g} seconds",
            "messages": f"limit: {self.limits.messages} messages",
        }.get(self.stopped_by, "done")

    # -- after the run

    def print_result(self) -> None:
        """Let every device print its result, in index order."""
        self.supervisor.print_results()

    def print_statistics(self) -> None:
        """Print the statistics, and which devices were missing."""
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
    """Context manager: create a run in real processes, and end all processes with it.

    `here` names the device that runs on this machine, None means all of them; `record` is the file
    into which the run is written, as one that the simulator runs again; `log` is the folder for
    what the devices of this machine log.
    Raises `UsageError` for everything that is wrong with the configuration or the exercise file.
    """
    validate_config(config)
    input_limits.check_limit(
        config.devices, input_limits.MAX_PROCESSES, "devices in real processes"
    )
    if config.type == "zeromq":
        _need_zeromq()
    config = replace(config, seed=_seed(here) if config.seed is None else config.seed)
    if (
        _is_judged(config, here) and not config.uses_default_checks
    ):  # a property that cannot be made is told before the run
        with suppress_output():
            LoadedRun(replace(config, type="async"), Scheduler(Seeded(0)))
    with contextlib.ExitStack() as stack:
        stack.enter_context(_broken_pipes_raise())
        file = None
        if record is not None:
            file = stack.enter_context(open_recording_for_writing(record))
        made = RealRun(config, here, quiet, file, None if log is None else LogFileWriter(log))
        stack.callback(made.supervisor.close)
        made.supervisor.start()
        announce(config)
        yield made


def _is_judged(config: RunConfig, here: LocalDevice | None) -> bool:
    """Return whether there are properties to check; unasked, only with all devices here."""
    if config.uses_default_checks:
        return here is None and bool(config.promises)
    return config.checks not in ((), (NO_CHECKS,))


@contextlib.contextmanager
def _broken_pipes_raise() -> Iterator[None]:
    """Context manager: writing to a process that has ended raises an exception."""
    before = None
    with contextlib.suppress(ValueError, AttributeError):  # in another thread; on Windows
        before = signal.signal(signal.SIGPIPE, signal.SIG_IGN)
    try:
        yield
    finally:
        if before is not None:
            signal.signal(signal.SIGPIPE, before)


def _seed(here: LocalDevice | None) -> int:
    """Return a random seed; on several machines, the same one computed from the addresses."""
    if here is None:
        return draw_seed()
    return derive_seed(0, ",".join(here.hosts.addresses)) & 0xFFFFFFFF


def _need_zeromq() -> None:
    try:
        import zmq  # noqa: F401
    except ImportError:
        raise UsageError(
            f"--type zeromq needs the package pyzmq; type: {format_pip_command('pyzmq')}"
        ) from None


def _asked(config: RunConfig) -> Network:
    """Return the network of a run, with latency and FIFO order from the options."""
    network = config.network or Network()
    if config.latency != DEFAULT_LATENCY:
        low, high = (f"{one}s" for one in config.latency)
        network = replace(network, latency=Latency("uniform", low=low, high=high))
    return replace(network, fifo=config.fifo or network.fifo)
