"""Command `export`: writes a recorded run as a page, a picture, a diagram or a table."""

from __future__ import annotations

import argparse
import os
import sys
from pathlib import Path
from typing import Any

from emulators.base.usage_error import UsageError, warn
from emulators.cli.options.parser import Parser, add_program, confirm, simple_parser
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


def _data(recording: Path, options: argparse.Namespace, to: Path) -> tuple[dict[str, Any], str]:
    checks, for_page = tuple(options.checks), to.suffix.lower() == ".html"
    with Progress("Repeating the run, to export it"):
        return recorded_data(recording, options.exercises, checks, for_page=for_page)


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
