"""Command `export`: writes a recorded run as a page, a picture, a diagram or a table."""

from __future__ import annotations

import argparse
import os
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

from emulators.base.files import temporary_folder
from emulators.base.usage_error import UsageError, warn
from emulators.cli.options.parser import Parser, add_program, confirm, simple_parser
from emulators.cli.terminal.last_line import held_back
from emulators.options.values import path
from emulators.page.export_formats import FORMATS, check_path, left_out, recorded_data, svg, write
from emulators.start.progress import Progress


def main(arguments: list[str]) -> int:
    """Export a run; return 1 if the program does something else than the recording."""
    options = _parser().read(arguments)
    check_path(options.to, *FORMATS, ".png")
    data, divergence = _data(options.recording, options, options.to)
    try:
        if options.to.suffix.lower() == ".png":
            from emulators.start.bootstrap import ensure

            ensure("window")
            if os.name != "nt":  # where Qt would have no fonts
                os.environ["QT_QPA_PLATFORM"] = "offscreen"  # a picture needs no display
            from emulators.window.app import write_png

            warnings = [write_png(svg(data), options.to), left_out(data, options.to)]
        else:
            warnings = [write(data, options.to)]
    except OSError as error:
        raise UsageError(f"cannot write {options.to}: {error.strerror}") from None
    confirm(options, f"Written: {options.to}")
    for warning in filter(None, warnings):
        warn(warning)
    if divergence:
        print(f"Up to here only: {divergence}", file=sys.stderr)
    return 1 if divergence else 0


def with_page(options: argparse.Namespace, page: Path, command: Callable[[], int]) -> int:
    """Call `command`, write the run that it records as an HTML page; return the exit status."""
    check_path(page, ".html")
    with held_back():
        return _with_page(options, page, command)


def _with_page(options: argparse.Namespace, page: Path, command: Callable[[], int]) -> int:
    with temporary_folder() as folder:
        recording = options.record = options.record or folder / "run.jsonl"
        before = _identity(recording)
        status = command()
        if _identity(recording) in (None, before):
            print(f"No run to show, so {page} was not written", file=sys.stderr)
            return status
        data, divergence = _data(recording, options, page)
    try:
        write(data, page)
    except OSError as error:
        print(f"{page} could not be written: {error.strerror}", file=sys.stderr)
        return status or 1
    print(f"Page of the run: {page}", file=sys.stderr if options.json else sys.stdout)
    if divergence:
        print(f"The page ends early: {divergence}", file=sys.stderr)
    return status


def _data(recording: Path, options: argparse.Namespace, to: Path) -> tuple[dict[str, Any], str]:
    checks, for_page = tuple(options.checks), to.suffix.lower() == ".html"
    with Progress("Repeating the run, to export it"):
        return recorded_data(recording, options.exercises, checks, for_page=for_page)


def _identity(file: Path) -> tuple[int, int] | None:
    """Return a value that changes when a file is written; None if there is none."""
    return (file.stat().st_ino, file.stat().st_mtime_ns) if file.is_file() else None


def _parser() -> Parser:
    formats = "; ".join(f"{ending}  {text}" for ending, (text, _) in FORMATS.items())
    parser = simple_parser(
        "export",
        "Writes a recorded run as a file that others can open.",
        "0 done; 1 the program no longer does what was recorded",
        f"The ending of the file says what it is: {formats}; .png  the same as .svg.",
    )
    parser.add_argument("recording", type=path, metavar="RECORDING", help="made with --record FILE")
    parser.add_argument("--to", type=path, required=True, metavar="FILE", help="as in run.html")
    parser.add_argument(
        "--check",
        dest="checks",
        action="append",
        default=[],
        metavar="NAME",
        help="judge the page by a property, or by none (default: what the algorithm promises)",
    )
    add_program(parser)
    return parser
