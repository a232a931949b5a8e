"""Command `run`: one run of an algorithm, or the replay of a recording."""

from __future__ import annotations

import contextlib
import signal
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, Any

from emulators.base.time_units import seconds
from emulators.base.usage_error import UsageError
from emulators.bootstrap.file_locations import SCRIPT_BY_TEMP_FILE, command
from emulators.bootstrap.progress import Progress
from emulators.commands.configuration import build_run_config, prepare_data
from emulators.commands.listener import Listener
from emulators.commands.result import RecordedRun
from emulators.commands.run_request import RunRequest
from emulators.commands.run_result import RunResult
from emulators.events.log_files import LogFileWriter
from emulators.events.text_output import ConsolePrinter
from emulators.properties.guard import raise_first_mistake
from emulators.runs.config import DEFAULT_CHECKS, NO_CHECKS, REAL_PROCESS_TYPES, RunConfig
from emulators.runs.default_checks import with_default_checks
from emulators.runs.prepared_run import Result, Run, prepared
from emulators.runs.recording_header import with_recorded_violation
from emulators.runs.recording_reader import (
    raise_if_damaged,
    read_recording,
    with_recorded_decisions,
)
from emulators.runs.signal_handlers import TERMINATION_SIGNALS, handle_signals, interruptible
from emulators.runs.stuck_code import finish_if_stuck, on_stuck_code, print_stuck_code

if TYPE_CHECKING:
    from pathlib import Path

    from emulators.events.recording_reader import Recorded
    from emulators.explanation.answer import Why
    from emulators.properties.violation import Violation
    from emulators.runs.run_in_processes import LocalDevice, RealRun
    from emulators.stand_ins.loader import ProgramCode


class RunListener(Listener):
    """Hears of a run. Unless it `is_quiet`, the run prints its messages, on a `console`."""

    is_quiet = True
    console: ConsolePrinter | None = None
    observers: Sequence[object] = ()

    def on_begin(self, config: RunConfig, recorded: Recorded | None) -> None:
        """Hear which run it is, before its devices are constructed."""

    def on_start(self, run: Run) -> None:
        """Hear of a simulated run that has its devices, and is about to start."""

    def on_end(self, result: RunResult) -> None:
        """Hear the result, while the program is still loaded."""


def run(request: RunRequest, listener: RunListener | None = None) -> RunResult:
    """Run an algorithm, and judge it by what it promises unless `checks` are given.

    Raises `UsageError`, and `ReplayDiverged` if a replay departs before its first event.
    """
    listener = listener or RunListener()
    with request.in_course(), on_stuck_code(print_stuck_code), open_replay(request) as recorded:
        config = build_run_config(request, recorded)
        config = with_recorded_violation(config, recorded.header) if recorded else config
        config = config if request.properties else with_default_checks(config)
        prepare_data(config)
        record = request.record or (None if _kept_replay(request) else listener.scratch)
        if config.type in REAL_PROCESS_TYPES and recorded is None:
            result = _in_processes(request, config, record, listener)
        else:
            result = _simulated(request, config, record, recorded, listener)
        raise_first_mistake(result.run.emulator.properties)
        return result


@contextlib.contextmanager
def open_replay(request: RunRequest) -> Iterator[Recorded | None]:
    """Context manager: the recording that a request replays, or None."""
    if request.replay is None:
        yield None
        return
    with Progress("Reading the recording"):
        recorded = read_recording(request.replay, request.program)
    with contextlib.closing(recorded):
        yield recorded


def _kept_replay(request: RunRequest) -> Path | None:
    """Return the recording that is replayed, unless it is a pipe, which can be read only once."""
    return request.replay if request.replay and request.replay.is_file() else None


def _result(request: RunRequest, result: Result, record: Path | None) -> RunResult:
    made = RunResult(result, is_replay=request.replay is not None)
    if file := _kept_replay(request) or record:
        made.recorded = RecordedRun(file, request.program, request.checks)
    return made


def _explained(
    request: RunRequest,
    config: RunConfig,
    violation: Violation,
    program: ProgramCode | None = None,
    messages: int = 0,
) -> Why:
    """Repeat a run, and return the chain of one of its violations."""
    from emulators.explanation.queries import explain

    simulated = replace(config, type="async") if config.type in REAL_PROCESS_TYPES else config
    with request.in_course(), Progress("Tracing the run"):
        return explain(simulated, violation, program=program, messages=messages)


def _again(request: RunRequest, seed: int) -> str:
    """Return the command that repeats a run, or an empty text if there is none."""
    # Only a script can pass these, so no command line repeats the run.
    if request.properties or request.adversary or str(request.program) in SCRIPT_BY_TEMP_FILE:
        return ""
    plain = request.without("record", "log")
    if request.replay:
        return plain.command_line() if _kept_replay(request) else ""
    if request.type not in REAL_PROCESS_TYPES:
        return replace(plain, seed=seed).command_line()
    program: dict[str, Any] = {
        "file": request.file,
        "exercises": request.exercises,
        "checks": request.checks,
    }
    return RunRequest(replay=request.record, **program).command_line() if request.record else ""


def _simulated(
    request: RunRequest,
    config: RunConfig,
    record: Path | None,
    recorded: Recorded | None,
    listener: RunListener,
) -> RunResult:
    logs = [LogFileWriter(request.log)] if request.log else []
    program: ProgramCode = {}
    with prepared(
        config,
        observers=[*request.observers, *logs, *listener.observers],
        quiet=listener.is_quiet,
        record=record,
        replay=recorded,
        announce=lambda config: listener.on_begin(config, recorded),
        console=listener.console,
        properties=request.properties,
        adversary=request.adversary,
        program=program,
    ) as made:
        listener.on_start(made)

        def give_up(so_far: Result) -> None:
            result = _result(request, so_far, record)
            listener.on_end(result)
            listener.give_up(result)

        with interruptible(made), finish_if_stuck(made, give_up):
            ended = go(made, recorded)
        if recorded is not None and ended.departure:
            raise_if_damaged(config, recorded)
        result = _result(request, ended, record)
        if result.failed:
            same = with_recorded_decisions(ended.config, recorded) if recorded else ended.config
            sent = ended.statistics.sent
            result.explain = partial(_explained, request, same, program=program, messages=sent)
            result.again = _again(request, ended.seed)
        listener.on_end(result)
    return result


def go(made: Run, recorded: Recorded | None = None) -> Result:
    """Do a run, and show how far it is. Only the status line looks, so that costs it nothing."""
    emulator, limits = made.emulator, made.config.limits

    def how_far() -> str:
        messages = f"{_of_limit(emulator.statistics.sent, limits.messages)} messages"
        if emulator.closed:
            return "checking the final state"
        if recorded is not None and made.replay is not None:
            return f"{made.replay.matched_events:,} of {recorded.event_count:,} events"
        if emulator.in_rounds:
            return f"round {_of_limit(emulator.number_of_rounds, limits.rounds)}, {messages}"
        now = seconds(emulator.scheduler.now)
        return f"{_of_limit(now, limits.time)} virtual s, {messages}"

    with Progress("Running" if recorded is None else "Replaying", details=how_far):
        return made.go()


def _of_limit(count: float, limit: float | None) -> str:
    return f"{count:,.0f}" if limit is None else f"{count:,.0f}/{limit:,.10g}"


def _in_processes(
    request: RunRequest, config: RunConfig, record: Path | None, listener: RunListener
) -> RunResult:
    from emulators.runs import run_in_processes

    if request.observers or request.properties or request.adversary:
        raise UsageError("observers, properties and an adversary need a simulated network")
    config, here = _here(request, config)

    def announce(config: RunConfig) -> None:
        listener.on_begin(config, None)
        if here is not None:
            address = here.hosts.addresses[here.index].removeprefix("tcp://")
            listener.announce(f"Device {here.index} runs here, at {address}")

    with (
        handle_signals(dict.fromkeys(TERMINATION_SIGNALS, signal.default_int_handler)),
        run_in_processes.prepared_in_processes(
            config, here, quiet=listener.is_quiet, record=record, log=request.log, announce=announce
        ) as made,
    ):
        with Progress("Running", details=lambda: _reported(made)):
            ended = made.go()
        result = _result(request, ended, record)
        if result.failed and made.replay_config is not None:
            result.explain = partial(_explained, request, made.replay_config)
            result.again = _again(request, ended.seed)
        listener.on_end(result)
    return result


def _reported(made: RealRun) -> str:
    """Return how many messages the processes of a run have reported."""
    children = [*made.supervisor.children.values()]
    sent = sum(child.statistics.get("messages", 0) for child in children)
    return "checking the final state" if made.supervisor.elapsed else f"{sent:,} messages"


def _here(request: RunRequest, config: RunConfig) -> tuple[RunConfig, LocalDevice | None]:
    """Return the configuration, and the device that ``--hosts`` and ``--index`` name, or None."""
    from emulators.processes.hosts import Hosts
    from emulators.runs.run_in_processes import LocalDevice

    if request.hosts is None or request.index is None:
        return config, None
    if config.checks not in ((DEFAULT_CHECKS,), (NO_CHECKS,)):
        raise UsageError(
            "--check works only for runs on a single machine: record this one with --record, join "
            f"the parts with {command()} join, and check the replay"
        )
    hosts = Hosts.load(request.hosts)
    many = len(hosts.addresses)
    if request.devices not in (None, many):
        raise UsageError(f"{request.hosts} has {many} devices, not {request.devices}")
    if not 0 <= request.index < many:
        raise UsageError(
            f"--index: there is no device {request.index}; the devices are 0 to {many - 1}"
        )
    return replace(config, devices=many), LocalDevice(hosts, request.index)
