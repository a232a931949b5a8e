"""What all commands print alike: lines while they work, the page of a run, verdict and JSON."""

from __future__ import annotations

import argparse
import contextlib
import sys
from collections.abc import Iterator
from pathlib import Path

from emulators.base.outcomes import TERMINAL_COLORS
from emulators.bootstrap.progress import Progress
from emulators.cli.options.parser import write_json
from emulators.commands.listener import Listener
from emulators.commands.result import CommandResult
from emulators.events.text_output import colorize


class TerminalListener(Listener):
    """Listener that prints; with ``--quiet`` or ``--json`` it announces nothing."""

    def __init__(self, options: argparse.Namespace, scratch: Path | None = None) -> None:
        super().__init__(scratch or options.host.scratch, options.host.is_confined)
        self.options = options

    def announce(self, line: str) -> None:
        """Print what the command is about to do."""
        if not (self.options.quiet or self.options.json):
            print(line, flush=True)

    def on_counterexample(self, result: CommandResult) -> None:
        """Let the host know the verdict."""
        self.options.host.on_verdict(result)

    def tell(self, line: str) -> None:
        """Print a line of the report."""
        print(line, flush=True)

    def give_up(self, result: CommandResult) -> None:
        """Print the verdict, or the JSON."""
        conclude(result, self.options)


@contextlib.contextmanager
def temporary_recording(options: argparse.Namespace) -> Iterator[Path | None]:
    """Context manager: where to record the run for ``--html``; None without that option."""
    if options.html is None:
        yield None
        return
    from emulators.base.files import temporary_folder
    from emulators.export.formats import check_path

    check_path(options.html, ".html")
    with temporary_folder() as folder:
        yield folder / "run.jsonl"


def conclude(result: CommandResult, options: argparse.Namespace, has_page: bool = False) -> None:
    """Print the verdict of a command as its last line, or its JSON; write the files asked for."""
    try:
        if has_page and not _is_page_written(result, options):
            result.status = result.status or 1
    finally:
        options.host.on_result(result)
        if not options.json:
            print_verdict(result.summary, result.tone)
    if options.json or options.json_file:
        write_json(options, result.as_dict())


def print_verdict(text: str, tone: str) -> None:
    """Print a verdict in the color of its tone, after all else that was written."""
    sys.stderr.flush()
    print(colorize(text, TERMINAL_COLORS[tone], sys.stdout), flush=True)


def _is_page_written(result: CommandResult, options: argparse.Namespace) -> bool:
    """Write the page of ``--html``; return False if that has failed."""
    from emulators.export.formats import write_export
    from emulators.export.repeated_run import load_recorded_data

    page, run = options.html, result.recorded
    if run is None or not run.recording.is_file():
        print(f"No run to show, so {page} was not written", file=sys.stderr)
        return True
    with Progress("Repeating the run to export it"):
        data, divergence = load_recorded_data(
            run.recording, run.exercises, tuple(run.checks), for_text=False
        )
    try:
        write_export(data, page)
    except OSError as error:
        print(f"{page} could not be written: {error.strerror}", file=sys.stderr)
        return False
    print(f"HTML replay: {page}", file=sys.stderr if options.json else sys.stdout)
    if divergence:
        print(f"The HTML replay ends early: {divergence}", file=sys.stderr)
    return True
