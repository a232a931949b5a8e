"""The command `run`: one run of an algorithm, or the replay of a recording.

A run takes place in the simulator, unless its type asks for real processes. A replay is always
simulated. If a run fails, its result gets a function that repeats the run to trace the cause.
"""

from __future__ import annotations

import contextlib
import signal
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING

from emulators.commands.configuration import build_run_config, prepare_data
from emulators.commands.listener import Listener
from emulators.commands.result import RecordedRun
from emulators.commands.run_request import RunRequest
from emulators.commands.run_result import RunResult
from emulators.engine.events.log_files import LogFileWriter
from emulators.engine.events.text_output import ConsolePrinter
from emulators.execution.properties.guard import raise_first_mistake
from emulators.execution.runs.config import DEFAULT_CHECKS, NO_CHECKS, REAL_PROCESS_TYPES, RunConfig
from emulators.execution.runs.default_checks import with_default_checks
from emulators.execution.runs.fingerprint import RunFingerprint, take_fingerprint
from emulators.execution.runs.prepared_run import Result, Run, prepared
from emulators.execution.runs.recording_header import with_recorded_violation
from emulators.execution.runs.recording_reader import (
    raise_if_damaged,
    read_recording,
    with_recorded_decisions,
)
from emulators.execution.runs.signal_handlers import (
    TERMINATION_SIGNALS,
    handle_signals,
    interruptible,
)
from emulators.execution.runs.stuck_code import finish_if_stuck, on_stuck_code, print_stuck_code
from emulators.support.base.time_units import seconds
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.file_locations import SCRIPT_BY_TEMP_FILE, command
from emulators.support.bootstrap.progress import Progress

if TYPE_CHECKING:
    from pathlib import Path

    from emulators.engine.events.recording_reader import Recorded
    from emulators.engine.stand_ins.loader import ProgramCode
    from emulators.execution.properties.violation import Violation
    from emulators.execution.runs.run_in_processes import LocalDevice, RealRun
    from emulators.views.explanation.answer import Why


class RunListener(Listener):
    """A listener that is notified of the stages of a run, and decides what the run prints."""

    is_quiet = True
    """Whether the run leaves out the messages that the devices exchange."""
    console: ConsolePrinter | None = None
    """What prints the messages of a simulated run, or None for the default."""
    observers: Sequence[object] = ()
    """Objects that are notified of every event of a simulated run."""

    def on_begin(self, config: RunConfig, recorded: Recorded | None) -> None:
        """Receive the final configuration, before the devices are constructed."""

    def on_start(self, run: Run) -> None:
        """Receive a simulated run whose devices exist but have not started yet."""

    def on_end(self, result: RunResult) -> None:
        """Receive the result while the program is still loaded."""


def run(request: RunRequest, listener: RunListener | None = None) -> RunResult:
    """Run an algorithm, and check the properties that it promises or that the request names.

    Raises `UsageError` for invalid input, and `ReplayDiverged` if a replay diverges from its
    recording before the first event.
    """
    if listener is None:
        listener = RunListener()
    with request.in_course(), on_stuck_code(print_stuck_code), open_replay(request) as recorded:
        config = build_run_config(request, recorded)
        if recorded is not None:
            config = with_recorded_violation(config, recorded.header)
        if not request.properties:
            config = with_default_checks(config)
        prepare_data(config)

        record_path = request.record
        if record_path is None and _get_reusable_replay(request) is None:
            record_path = listener.scratch
        if config.type in REAL_PROCESS_TYPES and recorded is None:
            result = _run_in_processes(request, config, record_path, listener)
        else:
            result = _run_in_simulator(request, config, record_path, recorded, listener)
        raise_first_mistake(result.run.emulator.properties)
        return result


@contextlib.contextmanager
def open_replay(request: RunRequest) -> Iterator[Recorded | None]:
    """Open the recording that a request replays. The `with` block gets None for a new run."""
    if request.replay is None:
        yield None
        return
    with Progress("Reading the recording"):
        recorded = read_recording(request.replay, request.program)
    with (
        contextlib.closing(recorded),
        _using_lectures_as_in_run(recorded.header.options.get("graded")),
    ):
        yield recorded


def _using_lectures_as_in_run(is_graded: bool | None) -> contextlib.AbstractContextManager[None]:
    """Return the context for repeating a run. Grading has ignored any edits in `lectures`."""
    if not is_graded:
        return contextlib.nullcontext()
    from emulators.execution.course.edited_lectures import using_original_lectures

    return using_original_lectures()


def _get_reusable_replay(request: RunRequest) -> Path | None:
    """Return the file that is replayed, or None for a new run or a pipe, which is read once."""
    if request.replay is not None and request.replay.is_file():
        return request.replay
    return None


# -- runs in the simulator


def _run_in_simulator(
    request: RunRequest,
    config: RunConfig,
    record_path: Path | None,
    recorded: Recorded | None,
    listener: RunListener,
) -> RunResult:
    """Simulate a new run, or replay `recorded`, and notify the listener of each stage."""
    log_writers = [LogFileWriter(request.log)] if request.log else []
    # Loading fills this cache, so that tracing runs the same code even if the file has changed.
    program: ProgramCode = {}

    def report_stuck_run(partial_outcome: Result) -> None:
        partial_result = _build_result(request, partial_outcome, record_path)
        listener.on_end(partial_result)
        listener.give_up(partial_result)

    with prepared(
        config,
        observers=[*request.observers, *log_writers, *listener.observers],
        quiet=listener.is_quiet,
        record=record_path,
        replay=recorded,
        announce=lambda final_config: listener.on_begin(final_config, recorded),
        console=listener.console,
        properties=request.properties,
        adversary=request.adversary,
        program=program,
    ) as simulation:
        listener.on_start(simulation)
        with interruptible(simulation), finish_if_stuck(simulation, report_stuck_run):
            outcome = run_with_progress(simulation, recorded)
        if recorded is not None and outcome.departure:
            raise_if_damaged(config, recorded)

        result = _build_result(request, outcome, record_path)
        if result.failed:
            repeat_config = outcome.config
            if recorded is not None:
                repeat_config = with_recorded_decisions(repeat_config, recorded)
            result.explain = partial(
                _trace_violation,
                request,
                repeat_config,
                take_fingerprint(outcome.emulator),
                program=program,
            )
            result.repeat_command = _format_repeat_command(request, outcome.seed)
        listener.on_end(result)
    return result


def run_with_progress(simulation: Run, recorded: Recorded | None = None) -> Result:
    """Execute a prepared run, or the replay of `recorded`, while showing a status line."""
    title = "Running" if recorded is None else "Replaying"
    # The status line polls the run, so that the run spends no time on reporting.
    with Progress(title, details=lambda: _describe_progress(simulation, recorded)):
        return simulation.go()


def _describe_progress(simulation: Run, recorded: Recorded | None) -> str:
    emulator = simulation.emulator
    if emulator.closed:
        return "checking the final state"
    if recorded is not None and simulation.replay is not None:
        return f"{simulation.replay.matched_events:,} of {recorded.event_count:,} events"

    limits = simulation.config.limits
    messages = f"{_format_count(emulator.statistics.sent, limits.messages)} messages"
    if emulator.in_rounds:
        return f"round {_format_count(emulator.number_of_rounds, limits.rounds)}, {messages}"
    now = seconds(emulator.scheduler.now)
    return f"{_format_count(now, limits.time)} virtual s, {messages}"


def _format_count(count: float, limit: float | None) -> str:
    """Format a count along with its limit if it has one, as in ``120/1,000``."""
    return f"{count:,.0f}" if limit is None else f"{count:,.0f}/{limit:,.10g}"


# -- runs in real processes


def _run_in_processes(
    request: RunRequest, config: RunConfig, record_path: Path | None, listener: RunListener
) -> RunResult:
    """Run each device in its own process, or only this machine's device with ``--hosts``."""
    from emulators.execution.runs import run_in_processes

    if request.observers or request.properties or request.adversary:
        raise UsageError("observers, properties and an adversary need a simulated network")
    local_device = _find_local_device(request, config)
    if local_device is not None:
        config = replace(config, devices=len(local_device.hosts.addresses))

    def announce(final_config: RunConfig) -> None:
        listener.on_begin(final_config, None)
        if local_device is not None:
            address = local_device.hosts.addresses[local_device.index].removeprefix("tcp://")
            listener.announce(f"Device {local_device.index} runs here, at {address}")

    ctrl_c_handlers = dict.fromkeys(TERMINATION_SIGNALS, signal.default_int_handler)
    with (
        handle_signals(ctrl_c_handlers),
        run_in_processes.prepared_in_processes(
            config,
            local_device,
            quiet=listener.is_quiet,
            record=record_path,
            log=request.log,
            announce=announce,
        ) as real_run,
    ):
        with Progress("Running", details=lambda: _describe_process_progress(real_run)):
            outcome = real_run.go()
        result = _build_result(request, outcome, record_path)
        if result.failed and real_run.replay_config is not None:
            original = real_run.replay_fingerprint
            result.explain = partial(_trace_violation, request, real_run.replay_config, original)
            result.repeat_command = _format_repeat_command(request, outcome.seed)
        listener.on_end(result)
    return result


def _find_local_device(request: RunRequest, config: RunConfig) -> LocalDevice | None:
    """Return the device that ``--hosts`` and ``--index`` select, or None without those options.

    Raises `UsageError` if they do not fit the other options.
    """
    from emulators.execution.processes.hosts import Hosts
    from emulators.execution.runs.run_in_processes import LocalDevice

    if request.hosts is None or request.index is None:
        return None
    if config.checks not in ((DEFAULT_CHECKS,), (NO_CHECKS,)):
        raise UsageError(
            "--check works only for runs on a single machine: record this one with --record, join "
            f"the parts with {command()} join, and check the replay"
        )
    hosts = Hosts.load(request.hosts)
    device_count = len(hosts.addresses)
    if request.devices not in (None, device_count):
        raise UsageError(f"{request.hosts} has {device_count} devices, not {request.devices}")
    if not 0 <= request.index < device_count:
        raise UsageError(
            f"--index: there is no device {request.index}; the devices are 0 to {device_count - 1}"
        )
    return LocalDevice(hosts, request.index)


def _describe_process_progress(real_run: RealRun) -> str:
    supervisor = real_run.supervisor
    if supervisor.elapsed:  # set when the processes have ended
        return "checking the final state"
    children = list(supervisor.children.values())  # a copy, as the status line has its own thread
    message_count = sum(child.statistics.get("messages", 0) for child in children)
    return f"{message_count:,} messages"


# -- the result of either kind of run


def _build_result(request: RunRequest, outcome: Result, record_path: Path | None) -> RunResult:
    """Wrap the outcome of a run in a `RunResult` that refers to its recording, if there is one."""
    result = RunResult(outcome, is_replay=request.replay is not None)
    recording = _get_reusable_replay(request) or record_path
    if recording is not None:
        result.recorded = RecordedRun(recording, request.program, request.checks)
    return result


def _trace_violation(
    request: RunRequest,
    config: RunConfig,
    original: RunFingerprint | None,
    violation: Violation,
    program: ProgramCode | None = None,
) -> Why:
    """Repeat a run in the simulator with tracing, and return the explanation of a violation.

    `program` is the compiled code of the `original` run, if known.
    """
    from emulators.views.explanation.queries import explain

    if config.type in REAL_PROCESS_TYPES:
        config = replace(config, type="async")
    with (
        request.in_course(),
        _using_lectures_as_in_run(config.is_graded),
        Progress("Tracing the run"),
    ):
        return explain(config, violation, original=original, program=program)


def _format_repeat_command(request: RunRequest, seed: int) -> str:
    """Return a command line that repeats a run, or an empty string if that is impossible."""
    # Only a script can pass these, so no command line repeats the run.
    if request.properties or request.adversary or str(request.program) in SCRIPT_BY_TEMP_FILE:
        return ""
    without_output = request.without("record", "log")
    if request.replay:
        return without_output.command_line() if _get_reusable_replay(request) else ""
    if request.type not in REAL_PROCESS_TYPES:
        return replace(without_output, seed=seed).command_line()

    # A seed does not determine a run in real processes, so only its recording can repeat it.
    if request.record is None:
        return ""
    replay = RunRequest(
        replay=request.record,
        file=request.file,
        exercises=request.exercises,
        checks=request.checks,
    )
    return replay.command_line()
