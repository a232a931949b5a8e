"""Summary of a run, as text or JSON: its heading, results, statistics, failures and verdict."""

from __future__ import annotations

import argparse
import contextlib
import sys
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any, TextIO

from emulators.check.describe_violations import report_lines, verdict_as_dict
from emulators.check.guard import raise_mistake
from emulators.cli.folded_output import FoldedOutput
from emulators.cli.parser import write_json
from emulators.course.declaration import NO_LECTURE
from emulators.course.unfinished import UNTOUCHED, open_parts
from emulators.errors import devices, group_reports
from emulators.runs.config import REAL, exercise_file
from emulators.runs.run import Result, RunConfig
from emulators.simulation.deadlock import explain_standstill
from emulators.simulation.simulation import Simulation
from emulators.stdlib.loader import TextCapture
from emulators.trace.console_and_log_files import colored

if TYPE_CHECKING:
    from emulators.trace.recording import Recorded


def print_all(result: Result, options: argparse.Namespace) -> None:
    """Print the results, statistics and failures of a run, and at last how it ended."""
    if isinstance(sys.stdout, FoldedOutput):
        sys.stdout.end()
    print(colored("Results", "bold", sys.stdout))
    results = []
    if options.json_file is None:
        result.emulator.print_result()
    else:
        results = _results(result)
        sys.stdout.writelines(f"{line}\n" for line in results)
    print(colored("Statistics", "bold", sys.stdout))
    result.emulator.print_statistics()
    print_properties(result)
    sys.stdout.flush()
    _print_reports(result)
    for line in _verdict(result):
        print(colored(line, "bold", sys.stdout), flush=True)
    repeatable = not options.replay and not result.config.actions and result.config.type not in REAL
    if repeatable and (result.failures or result.violations):
        print(f"Repeat this run with --seed {result.seed}", file=sys.stderr)
    if options.json_file is not None:
        write_json(options, as_dict(result, results))


def print_properties(result: Result) -> None:
    """Print for each chosen property whether it holds, and how it was violated."""
    if not result.properties:
        return
    print(colored("Properties", "bold", sys.stdout))
    if result.ended == "interrupted":
        print("\tThe run was interrupted: what is to hold in the end was not judged")
    for line in report_lines(result.properties, result.witness, result.faults):
        print(f"\t{line}")


def announce(config: RunConfig, recorded: Recorded | None) -> None:
    """Print which algorithm is going to run, and how."""
    kind = _KINDS.get(config.type, f"{config.type} network")
    print(f"{config.heading}: {config.devices} devices, {kind}")
    if recorded is not None:
        print(f"Seed {config.seed}, replayed from {recorded.path}", flush=True)
    else:
        again = "" if config.type in REAL else f" (repeat this run with --seed {config.seed})"
        print(f"Seed {config.seed}{again}", flush=True)
    for text in open_parts(exercise_file(config), config.algorithm):
        if UNTOUCHED in text:
            print(colored(f"Not implemented yet: {text}", "yellow", sys.stdout), flush=True)


_KINDS = {
    "stepping": "step by step",
    "process": "each in a process of its own",
    "zeromq": "each in a process of its own, with ZeroMQ",
}
_MORE = {
    "rounds": "--max-rounds",
    "virtual": "--max-time",
    "seconds": "--max-time",
    "messages": "--max-messages",
}


def _verdict(result: Result) -> Iterator[str]:
    """Return in words how a run has ended. Where it has failed, its reports say that."""
    emulator = result.emulator
    if result.ended == "interrupted":
        yield "Interrupted: these are the results so far"
    elif result.ended.startswith("limit"):
        number, _, unit = result.ended.removeprefix("limit: ").partition(" ")
        must_end = "termination" in result.config.promises
        stopped = "Not finished: stopped" if must_end else "Stopped"
        shown = f"{int(number):,}" if number.isdecimal() else number
        yield f"{stopped} after {shown} {unit} ({_MORE[unit.split()[0]]} sets another limit)"
        if result.config.type not in REAL:
            yield from _why_without_end(emulator)
    elif result.failures:
        failed = {one.device for one in result.failures if one.fatal and one.device is not None}
        if emulator.stopped_by == "fault":
            yield "Stopped by a fault of the framework: nothing is known about your program"
        elif failed and emulator.stopped_by in ("time", "failure"):
            have = "has" if len(failed) == 1 else "have"
            yield f"Stopped: {devices(failed)} {have} failed, and the others did not end"
    elif not (result.violations or result.departure or result.todos):
        yield "Finished"
    if result.violations:
        yield f"Violated: {', '.join(one.property for one in result.violations)}"
    if result.todos and result.ended != "interrupted":
        yield f"Not implemented yet: {'; '.join(result.todos)}"


def _why_without_end(emulator: Simulation) -> Iterator[str]:
    """Return in words why a run did not end: all devices wait, or some send without end."""
    if emulator.standstill:
        yield f"Nothing happens any more: {explain_standstill(emulator)[0]}"
        return
    counted = emulator.statistics
    pairs = enumerate(zip(counted.sent_by, counted.received_by, strict=True))
    senders = [index for index, (sent, received) in pairs if sent > max(_MANY, 10 * received)]
    if senders:
        last, place = emulator.findings.last_sender or (None, None)
        where = f" ({place.file}, line {place.line})" if place and last in senders else ""
        ends = "sends" if len(senders) == 1 else "send"
        yield f"{devices(senders).capitalize()} {ends} without end{where}"


_MANY = 90
"""Messages of a device that receives next to nothing, from which on it sends without end."""


def _print_reports(result: Result) -> None:
    if result.departure:
        print(colored(f"Replay: {result.departure}", "red", sys.stderr), file=sys.stderr)
    for report in group_reports(result.emulator.warnings):
        print(f"\n{report}", file=sys.stderr)
    if result.failures:
        print(file=sys.stderr)
        reports = group_reports(result.failures)
        if len(reports) > 1:
            print(colored(f"{len(reports)} failures", "red", sys.stderr), file=sys.stderr)
        for report in reports:
            print(report, file=sys.stderr)


def status(result: Result) -> int:
    """Return the exit status for the result of a run. Raises `PropertyMistake`."""
    raise_mistake(result.emulator.properties)
    if result.ended == "interrupted":
        return 130
    return 1 if result.failures or result.departure or result.violations or result.faults else 0


def print_json(result: Result, stdout: TextIO) -> None:
    """Print the result of a run as JSON, and nothing else."""
    results = _results(result)
    import json

    print(json.dumps(as_dict(result, results), indent=2), file=stdout)


def _results(result: Result) -> list[str]:
    """Return the lines that `print_result` of all devices prints."""
    printed = TextCapture()
    with contextlib.redirect_stdout(printed):
        result.emulator.print_result()
    return printed.getvalue().splitlines()


def as_dict(result: Result, results: list[str]) -> dict[str, Any]:
    """Return the result of a run as a dictionary for JSON."""
    config = result.config
    return {
        "lecture": None if config.lecture == NO_LECTURE else config.lecture,
        "algorithm": config.algorithm,
        "type": config.type,
        "devices": config.devices,
        "seed": result.seed,
        "ended": result.ended,
        "results": results,
        "statistics": result.statistics.as_dict(),
        "todos": result.todos,
        "failures": [
            {
                "device": failure.device,
                "when": failure.when,
                "problem": failure.problem,
                "file": failure.place.file if failure.place else None,
                "line": failure.place.line if failure.place else None,
                "hint": failure.hint,
            }
            for failure in result.failures
        ],
        "properties": [
            verdict_as_dict(one, result.witness, result.faults) for one in result.properties
        ],
        "departure": result.departure,
    }
