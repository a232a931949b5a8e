"""Each command as a function of its words, and a run's result in the forms of the terminal."""

from __future__ import annotations

import argparse
import json
from collections.abc import Callable
from typing import Any, TextIO

from emulators.cli.handlers.run_summary import print_report
from emulators.cli.host import Host
from emulators.cli.main import perform, status_of
from emulators.cli.options.parser import write_json
from emulators.cli.terminal.presenter import print_last
from emulators.commands import run_result
from emulators.commands.run_result import RunResult
from emulators.properties.guard import raise_first_mistake
from emulators.runs.prepared_run import Result
from emulators.runs.verdict import RunVerdict


def _main_of(command: str) -> Callable[[list[str]], int]:
    def main(arguments: list[str]) -> int:
        """Run the command, and return the exit status. Raises `UsageError`."""
        return status_of(perform([command, *arguments], Host(), {}))

    return main


bank_main, explore_main, game_main, grade_main, stress_main, sweep_main, watch_main = map(
    _main_of, ("bank", "explore", "game", "grade", "stress", "sweep", "watch")
)


def print_all(
    result: Result, options: argparse.Namespace, verdict: RunVerdict | None = None
) -> None:
    """Print the results, statistics and failures of a run, and at last its verdict."""
    print_report(ended := RunResult(result, verdict, bool(options.replay)))
    print_last(ended.summary, ended.tone)
    if options.json_file is not None:
        write_json(options, ended.as_dict())


def print_json(result: Result, stdout: TextIO) -> None:
    """Print the result of a run as JSON, and nothing else."""
    print(json.dumps(RunResult(result).as_dict(), indent=2), file=stdout)


def as_dict(result: Result, results: list[str]) -> dict[str, Any]:
    """Return the result of a run as a dictionary for JSON."""
    return {**RunResult(result).as_dict(), "results": results}


def status(result: Result) -> int:
    """Return the exit status of a run. Raises `PropertyMistake`."""
    raise_first_mistake(result.emulator.properties)
    return run_result.status_of(result)
