"""Functions that earlier releases had in the modules of the commands.

Each command had a `main` that took its arguments, and `run` had functions that print the `Result`
of a run. Here they are thin wrappers around today's commands.
"""

from __future__ import annotations

import argparse
import json
from collections.abc import Callable
from typing import Any, TextIO

from emulators.cli.host import Host
from emulators.cli.main import dispatch_command, get_exit_status
from emulators.cli.terminal.presenter import print_verdict, write_json
from emulators.cli.terminal.run_summary import print_report
from emulators.commands.run_result import RunResult, compute_exit_status
from emulators.properties.guard import raise_first_mistake
from emulators.runs.prepared_run import Result
from emulators.runs.verdict import RunVerdict


def _make_main(command: str) -> Callable[[list[str]], int]:
    """Return a function that runs this command with a list of command-line arguments."""

    def main(arguments: list[str]) -> int:
        """Run the command, and return the exit status. Raises `UsageError`."""
        return get_exit_status(dispatch_command([command, *arguments], Host(), options={}))

    return main


bank_main = _make_main("bank")
explore_main = _make_main("explore")
game_main = _make_main("game")
grade_main = _make_main("grade")
stress_main = _make_main("stress")
sweep_main = _make_main("sweep")
watch_main = _make_main("watch")


def print_all(
    result: Result, options: argparse.Namespace, verdict: RunVerdict | None = None
) -> None:
    """Print the results, statistics and failures of a run, and finally its verdict."""
    run_result = RunResult(result, verdict, is_replay=bool(options.replay))
    print_report(run_result)
    print_verdict(run_result.summary, run_result.shown_tone)
    if options.json_file is not None:
        write_json(options, run_result.as_dict())


def print_json(result: Result, stdout: TextIO) -> None:
    """Print the result of a run as JSON, and nothing else."""
    print(json.dumps(RunResult(result).as_dict(), indent=2), file=stdout)


def as_dict(result: Result, results: list[str]) -> dict[str, Any]:
    """Return the result of a run as a dictionary for JSON, with `results` as its output."""
    return {**RunResult(result).as_dict(), "results": results}


def status(result: Result) -> int:
    """Return the exit status of a run. Raises `PropertyMistake` if a property has a bug."""
    raise_first_mistake(result.emulator.properties)
    return compute_exit_status(result)
