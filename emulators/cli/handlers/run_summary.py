"""A run in a terminal: its heading, and at its end results, statistics, failures and verdict."""

from __future__ import annotations

import sys
from dataclasses import replace
from typing import TYPE_CHECKING

from emulators.base.blame import OLD_RELEASE_BUG_HINT, REPORT_BUG_HINT
from emulators.base.errors import format_grouped_failures
from emulators.base.outcomes import format_not_implemented
from emulators.commands.run_result import RunResult
from emulators.events.text_output import colorize
from emulators.runs.config import OWN_CLOCKS_LABEL, REAL_PROCESS_TYPES, RunConfig
from emulators.runs.verdict import untouched_parts

if TYPE_CHECKING:
    from collections.abc import Iterable

    from emulators.base.errors import Failure
    from emulators.events.recording_reader import Recorded

_KINDS = {
    "stepping": "step by step",
    "process": "each in its own process",
    "zeromq": "each in its own process, with ZeroMQ",
}


def print_heading(config: RunConfig, recorded: Recorded | None) -> None:
    """Print which algorithm is going to run, and how."""
    kind = _KINDS.get(config.type, f"{config.type} network")
    kind = OWN_CLOCKS_LABEL if config.has_own_clocks else kind
    print(f"{config.heading}: {config.devices} devices, {kind}")
    if recorded is not None:
        print(f"Seed {config.seed}, replayed from {recorded.path}", flush=True)
    else:
        again = (
            ""
            if config.type in REAL_PROCESS_TYPES
            else f" (repeat this run with --seed {config.seed})"
        )
        print(f"Seed {config.seed}{again}", flush=True)
    for text in untouched_parts(config):
        print(colorize(format_not_implemented(text), "yellow", sys.stdout), flush=True)


def print_report(result: RunResult, show_all: bool = False, *, with_code: bool = True) -> None:
    """Print all that comes before the verdict of a run; failures go to standard error.

    `show_all` lists every property with what it examined, even if nothing is wrong with it, and
    tells every failure in full. Only a report `with_code` quotes lines of the program.
    """
    print(colorize("Results", "bold", sys.stdout), *result.format_results(), sep="\n")
    print(colorize("Statistics", "bold", sys.stdout))
    if result.run.config.type in REAL_PROCESS_TYPES:
        result.run.emulator.print_statistics()  # with the notes on the processes
    else:
        print(*result.format_statistics(), sep="\n")
    if lines := result.format_properties(show_all):
        print(colorize("Properties", "bold", sys.stdout), *lines, sep="\n")
    sys.stdout.flush()
    for departure in result.format_divergence():
        print(colorize(departure, "red", sys.stderr), file=sys.stderr)
    warnings = result.run.emulator.warnings
    for warning in format_grouped_failures(warnings) if with_code else _headlines(warnings):
        print(f"\n{warning}", file=sys.stderr)
    for line in [*result.explain_endless_run(), *result.format_limit_hint()]:
        print(line, flush=True)
    if with_code:
        _print_failures(result, show_all)
    else:
        _print_failures_without_code(result)


def _headlines(failures: Iterable[Failure]) -> list[str]:
    return list(dict.fromkeys(failure.headline for failure in failures))


def _print_failures_without_code(result: RunResult) -> None:
    """Print the violations and the failures, with the steps that lead to them."""
    chain_of_failure: list[str] = []
    for cause in result.causes:
        why = cause.why.without_code()
        if cause.failure is None:
            print("", *replace(cause, why=why).format_report(result.run), sep="\n", flush=True)
        else:
            chain_of_failure = [f"  {line}".rstrip() for line in why.text()]
    # Below its headline, the report of a failure quotes the program.
    headlines = [result.run.name_devices_in(line) for line in _headlines(result.failures)]
    lines = [*headlines[:1], *chain_of_failure, *headlines[1:]]
    # Hints about the program may quote its expressions, so only those about the framework remain.
    hints = {failure.hint for failure in result.failures}
    lines += [f"  try: {hint}" for hint in (OLD_RELEASE_BUG_HINT, REPORT_BUG_HINT) if hint in hints]
    for line in [*lines, *result.format_repeat_hint()]:
        print(line, file=sys.stderr, flush=True)


def _print_failures(result: RunResult, show_all: bool) -> None:
    """Print the most useful failure, then the others, and how to see them again."""
    is_violation = bool(result.causes) and not any(cause.failure for cause in result.causes)
    stream = sys.stdout if is_violation else sys.stderr
    for line in result.format_causes(show_all):
        print(line, file=stream, flush=True)
    reports = result.format_failures(show_all)
    if reports and (show_all or not any(cause.failure for cause in result.causes)):
        print(file=sys.stderr)
        if len(reports) > 1 and not result.causes:
            print(colorize(f"{len(reports)} failures", "red", sys.stderr), file=sys.stderr)
    for report in reports:
        print(report, file=sys.stderr, flush=True)
    for line in result.format_repeat_hint():
        print(line, file=stream)
