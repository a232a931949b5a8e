"""Prints the heading of a run, and its final report: results, statistics and failures."""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING, TextIO

from emulators.commands.run_result import RunResult
from emulators.engine.events.text_output import colorize
from emulators.execution.runs.config import OWN_CLOCKS_LABEL, REAL_PROCESS_TYPES, RunConfig
from emulators.support.base.blame import OLD_RELEASE_BUG_HINT, REPORT_BUG_HINT
from emulators.support.base.errors import format_grouped_failures

if TYPE_CHECKING:
    from collections.abc import Iterable

    from emulators.engine.events.recording_reader import Recorded
    from emulators.support.base.errors import Failure

_LABEL_BY_NETWORK_TYPE = {
    "stepping": "step by step",
    "process": "each in its own process",
    "zeromq": "each in its own process, with ZeroMQ",
}


def print_heading(config: RunConfig, recorded: Recorded | None) -> None:
    """Print which algorithm is going to run, and how.

    `recorded` is the recording if the run is a replay.
    """
    if config.has_own_clocks:
        network_label = OWN_CLOCKS_LABEL
    else:
        network_label = _LABEL_BY_NETWORK_TYPE.get(config.type, f"{config.type} network")
    print(f"{config.heading}: {config.devices} devices, {network_label}")

    seed_line = f"Seed {config.seed}"
    if recorded is not None:
        seed_line += f", replayed from {recorded.path}"
    elif config.type not in REAL_PROCESS_TYPES:  # a seed cannot repeat real processes
        seed_line += f" (repeat this run with --seed {config.seed})"
    print(seed_line, flush=True)


def print_report(result: RunResult, show_all: bool = False, *, with_code: bool = True) -> None:
    """Print everything that comes before the verdict of a run. Failures go to standard error.

    `show_all` prints all statistics, even the properties that hold, and every failure in full. If
    `with_code` is false, the report quotes no lines of the program.
    """
    print(colorize("Results", "bold", sys.stdout), *result.format_results(), sep="\n")
    statistics = result.format_statistics(show_all)
    print(colorize("Statistics", "bold", sys.stdout), *statistics, sep="\n")
    if property_lines := result.format_properties(show_all):
        print(colorize("Properties", "bold", sys.stdout), *property_lines, sep="\n")
    sys.stdout.flush()
    for line in result.format_divergence():
        print(colorize(line, "red", sys.stderr), file=sys.stderr)
    warnings = result.list_warnings()
    warning_texts = format_grouped_failures(warnings) if with_code else _list_headlines(warnings)
    for text in warning_texts:
        print(f"\n{text}", file=sys.stderr)
    _print_lines(result.explain_endless_run(), sys.stdout)
    _print_lines(result.format_limit_hint(), sys.stdout)

    if not with_code:
        _print_failures_without_code(result)
        return
    has_only_violations = bool(result.causes) and not result.failures
    stream = sys.stdout if has_only_violations else sys.stderr
    _print_lines(result.format_problems(show_all), stream)
    _print_lines(result.format_repeat_hint(), stream)


def _print_failures_without_code(result: RunResult) -> None:
    """Print the violations and failures, and the turns that led to them, but no program code."""
    # A run that passes does not need this module.
    from emulators.views.explanation.report_helpers import format_failure_chain

    failure_explanation: list[str] = []
    for cause in reversed(result.causes):
        if cause.failure is None:  # a violated property, rather than a failed device
            report_lines = cause.without_code().format_report(result.run)
            print("", *report_lines, sep="\n", flush=True)
        else:
            failure_explanation = ["", *format_failure_chain(cause.why.without_code())]

    # Only the headlines are used, because the rest of a failure's report quotes the program.
    headlines = [result.run.name_devices_in(line) for line in _list_headlines(result.failures)]
    # The explanation is about the first failure, so it goes right above that headline.
    lines = headlines[1:] + failure_explanation + headlines[:1]
    # Hints about the program may quote its expressions, unlike those about a bug in the framework.
    hints = {failure.hint for failure in result.failures}
    lines += [f"  try: {hint}" for hint in (OLD_RELEASE_BUG_HINT, REPORT_BUG_HINT) if hint in hints]
    lines.extend(result.format_repeat_hint())
    _print_lines(lines, sys.stderr)


def _print_lines(lines: Iterable[str], stream: TextIO) -> None:
    """Print and flush each line, so that stdout and stderr stay in order in a terminal."""
    for line in lines:
        print(line, file=stream, flush=True)


def _list_headlines(failures: Iterable[Failure]) -> list[str]:
    return list(dict.fromkeys(failure.headline for failure in failures))
