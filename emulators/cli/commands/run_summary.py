"""Summary of a run, as text or JSON: its heading, results, statistics, failures and verdict."""

from __future__ import annotations

import argparse
import contextlib
import sys
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any, TextIO

from emulators.base.errors import devices, group_reports
from emulators.check.describe_violations import report_lines, verdict_as_dict
from emulators.check.guard import raise_mistake
from emulators.cli.caller import hand_over_score, hand_over_verdict, has_caller
from emulators.cli.options.parser import write_json
from emulators.cli.terminal.folded_output import FoldedOutput
from emulators.cli.terminal.last_line import print_last
from emulators.course.declaration import NO_LECTURE
from emulators.runs.advice import advice_on
from emulators.runs.config import OWN_CLOCKS, REAL
from emulators.runs.results import print_results
from emulators.runs.run import Result, RunConfig
from emulators.runs.verdict import Verdict, is_stuck, untouched_parts, verdict_of
from emulators.simulation.deadlock import explain_standstill
from emulators.simulation.simulation import Simulation
from emulators.stdlib.output_capture import TextCapture
from emulators.trace.console_and_log_files import colored

if TYPE_CHECKING:
    from emulators.trace.recording import Recorded


def print_all(result: Result, options: argparse.Namespace, verdict: Verdict | None = None) -> None:
    """Print the results, statistics and failures of a run, and at last its verdict."""
    if isinstance(sys.stdout, FoldedOutput):
        sys.stdout.end()
    print(colored("Results", "bold", sys.stdout))
    results = []
    if options.json_file is None:
        print_results(result.emulator)
    else:
        results = _results(result)
        sys.stdout.writelines(f"{line}\n" for line in results)
    print(colored("Statistics", "bold", sys.stdout))
    result.emulator.print_statistics()
    verdict = verdict or verdict_of(result)
    _print_properties(result, verdict)
    sys.stdout.flush()
    _print_reports(result)
    if result.ended.startswith("limit") and result.config.type not in REAL:
        for line in _why_without_end(result.emulator):
            print(line, flush=True)
    repeatable = not options.replay and not result.config.actions and result.config.type not in REAL
    if repeatable and (result.failures or (result.violations and not result.config.is_unasked)):
        print(f"Repeat this run with --seed {result.seed}", file=sys.stderr)
    if has_caller():
        hand_over_verdict(str(verdict), verdict.tone, *advice_on(result.emulator))
        _hand_over_score(result)
    print_last(str(verdict), verdict.tone)
    if options.json_file is not None:
        write_json(options, as_dict(result, results))


def _hand_over_score(result: Result) -> None:
    from emulators.course.layout import Layout

    if score := Layout(result.config.declaration.picture).score(result.devices):
        hand_over_score(str(score), score.tone)


def _print_properties(result: Result, verdict: Verdict) -> None:
    """Print what each property has found; unasked, only what the last line has no room for."""
    shown = verdict.judgements
    if result.config.is_unasked:
        is_reported = "deadlock" if result.failures else ""
        shown = [
            judgement
            for judgement in shown
            if (judgement.violation or judgement.hint) and judgement.name != is_reported
        ]
    if shown:
        print(colored("Properties", "bold", sys.stdout))
    for line in report_lines(shown, result.witness, result.emulator.liars):
        print(f"\t{line}")


def announce(config: RunConfig, recorded: Recorded | None) -> None:
    """Print which algorithm is going to run, and how."""
    kind = _KINDS.get(config.type, f"{config.type} network")
    kind = OWN_CLOCKS if config.has_own_clocks else kind
    print(f"{config.heading}: {config.devices} devices, {kind}")
    if recorded is not None:
        print(f"Seed {config.seed}, replayed from {recorded.path}", flush=True)
    else:
        again = "" if config.type in REAL else f" (repeat this run with --seed {config.seed})"
        print(f"Seed {config.seed}{again}", flush=True)
    for text in untouched_parts(config):
        print(colored(f"Not implemented yet: {text}", "yellow", sys.stdout), flush=True)


_KINDS = {
    "stepping": "step by step",
    "process": "each in a process of its own",
    "zeromq": "each in a process of its own, with ZeroMQ",
}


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
    """Return the exit status of a run: only properties that were asked for, or recorded, count.

    Raises `PropertyMistake`.
    """
    raise_mistake(result.emulator.properties)
    if result.ended == "interrupted":
        return 130
    is_refuted = (result.violations or result.faults) and not result.config.is_unasked
    is_as_found = result.config.finding is not None and result.properties[0].violation
    has_failed = result.failures or result.departure or is_as_found
    is_deadlock = result.emulator.stopped_by == "moves" and is_stuck(result)
    return 1 if has_failed or is_refuted or is_deadlock else 0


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
    config, verdict, liars = result.config, verdict_of(result), result.emulator.liars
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
            verdict_as_dict(judgement, result.witness, liars) for judgement in verdict.judgements
        ],
        "byzantine": sorted(liars),
        "verdict": verdict.as_dict(),
        "departure": result.departure,
    }
