"""The output that all commands share: announcements, the HTML replay, the verdict and JSON."""

from __future__ import annotations

import argparse
import contextlib
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from emulators.commands.listener import Listener
from emulators.commands.result import CommandResult
from emulators.engine.events.text_output import colorize
from emulators.support.base.outcomes import TERMINAL_COLORS
from emulators.support.base.usage_error import write_text
from emulators.support.bootstrap.progress import Progress
from emulators.ui.cli.command_table import EXIT_FAILURE


class TerminalListener(Listener):
    """A listener that prints what a command reports while it is running."""

    def __init__(self, options: argparse.Namespace, scratch: Path | None = None) -> None:
        """Create a listener that prints according to the parsed command-line `options`.

        `scratch` is the file in which to record a run for later display. By default, the host of
        the command chooses it.
        """
        host = options.host
        super().__init__(scratch or host.scratch, host.is_confined)
        self.options = options

    def announce(self, line: str) -> None:
        """Print what the command is about to do, except with ``--quiet`` or ``--json``."""
        if not (self.options.quiet or self.options.json):
            print(line, flush=True)

    def on_counterexample(self, result: CommandResult) -> None:
        """Pass the verdict to the host as soon as a search has found a failing run."""
        self.options.host.on_verdict(result)

    def tell(self, line: str) -> None:
        """Print a line of the report."""
        print(line, flush=True)

    def give_up(self, result: CommandResult) -> None:
        """Print the verdict or the JSON, just before the process ends because code is stuck."""
        conclude(result, self.options)


@contextlib.contextmanager
def temporary_recording(options: argparse.Namespace) -> Iterator[Path | None]:
    """Yield a temporary path for the recording that ``--html`` needs, or None if it is not set."""
    if options.html is None:
        yield None
        return
    from emulators.support.base.files import temporary_folder
    from emulators.views.export.formats import check_path

    check_path(options.html, ".html")
    with temporary_folder() as folder:
        yield folder / "run.jsonl"


def conclude(result: CommandResult, options: argparse.Namespace, writes_html: bool = False) -> None:
    """Finish a command: notify the host, print the verdict as the last line, and write the JSON.

    With `writes_html`, the HTML replay is written first. If that fails, so does the command.
    """
    try:
        if writes_html:
            _write_html_replay(result, options)
    finally:
        options.host.on_result(result)
        if not options.json:
            print_verdict(result.verdict_line, result.shown_tone)
    if options.json or options.json_file:
        write_json(options, result.as_dict())


def _write_html_replay(result: CommandResult, options: argparse.Namespace) -> None:
    """Export the result's run to the file of ``--html``. It is not an error if it has no run."""
    from emulators.views.export.formats import write_export
    from emulators.views.export.repeated_run import load_recorded_data

    html_file = options.html
    run = result.recorded
    if run is None or not run.recording.is_file():
        print(f"No run to show, so {html_file} was not written", file=sys.stderr)
        return
    with Progress("Repeating the run to export it"):
        run_data, divergence = load_recorded_data(
            run.recording, run.exercises, tuple(run.checks), for_text=False
        )
    try:
        write_export(run_data, html_file)
    except OSError as error:
        print(f"{html_file} could not be written: {error.strerror}", file=sys.stderr)
        if not result.status:
            result.status = EXIT_FAILURE
        return
    stream = sys.stderr if options.json else sys.stdout  # with --json, stdout has only the JSON
    print(f"HTML replay: {html_file}", file=stream)
    if divergence:
        print(f"The HTML replay ends early: {divergence}", file=sys.stderr)


def print_verdict(text: str, tone: str) -> None:
    """Print a verdict in the color for its tone, after any pending error output."""
    sys.stderr.flush()
    print(colorize(text, TERMINAL_COLORS[tone], sys.stdout), flush=True)


def write_json(options: argparse.Namespace, value: Any) -> None:
    """Print a value as JSON for ``--json``, or write it to the file of ``--json FILE``."""
    import json

    if options.json:
        print(json.dumps(value, indent=2))
    elif options.json_file is not None:
        write_text(options.json_file, json.dumps(value, indent=2) + "\n")
