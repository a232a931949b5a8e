"""Command `export`: writes a recorded run as a page, slides, a picture, a diagram or a table."""

from __future__ import annotations

import argparse
import sys
from pathlib import Path

from emulators.base.usage_error import UsageError, warn
from emulators.bootstrap.progress import Progress
from emulators.cli.options.parser import (
    CommandParser,
    add_program_options,
    build_simple_parser,
    print_unless_quiet,
)
from emulators.cli.slide_export import export_slides, prepare_painting
from emulators.export.formats import (
    FORMATS,
    SLIDE_FORMATS,
    TEXT_FORMATS,
    check_path,
    describe_omitted_events,
    write_export,
)
from emulators.export.repeated_run import load_recorded_data
from emulators.export.run_data import story_to_data
from emulators.export.saved_run import load_story
from emulators.export.svg_diagram import render_svg
from emulators.options.values import path
from emulators.runs.stepping.bookmark_file import read_bookmarks


def main(arguments: list[str]) -> int:
    """Export a run; return 1 if the program does something else than the recording."""
    options = _parser().read(arguments)
    check_path(options.to, *FORMATS, ".png", *SLIDE_FORMATS)
    try:
        warnings, divergence = _write(options, options.to)
    except OSError as error:
        raise UsageError(f"cannot write {options.to}: {error.strerror}") from None
    print_unless_quiet(options, f"Written: {options.to}")
    for warning in filter(None, warnings):
        warn(warning)
    if divergence:
        print(f"The export ends early: {divergence}", file=sys.stderr)
    return 1 if divergence else 0


def _write(options: argparse.Namespace, to: Path) -> tuple[list[str], str]:
    """Write the file; return warnings, and where the program diverges from the recording."""
    ending, run = to.suffix.lower(), (options.recording, options.exercises, tuple(options.checks))
    with Progress("Repeating the run to export it"):
        if ending in SLIDE_FORMATS:
            return [export_slides(load_story(*run), to)], ""
        if ending == ".html" and read_bookmarks(options.recording).bookmarks:
            return [write_export(story_to_data(load_story(*run)), to)], ""
        data, divergence = load_recorded_data(
            *run, for_page=ending == ".html", for_text=ending in TEXT_FORMATS
        )
    if ending != ".png":
        return [write_export(data, to)], divergence
    prepare_painting()
    from emulators.window.app import write_png

    return [write_png(render_svg(data), to), describe_omitted_events(data, to)], divergence


def _parser() -> CommandParser:
    kinds = {ending: kind.description for ending, kind in FORMATS.items()} | SLIDE_FORMATS
    formats = ", ".join(f"{ending} ({text})" for ending, text in kinds.items())
    parser = build_simple_parser(
        "export",
        "Converts a recording to an HTML replay, a diagram, slides or a table. The result can be "
        "opened without Exercise Runner.",
        "0 success; 1 the program diverged from the recording",
        f"The extension of the output file selects the format: {formats} or .png (the space-time "
        "diagram as an image).",
    )
    parser.add_argument(
        "recording", type=path, metavar="RECORDING", help="a recording made with `--record FILE`"
    )
    parser.add_argument(
        "--to",
        type=path,
        required=True,
        metavar="FILE",
        help="the file to write, such as run.html; its extension selects the format",
    )
    parser.add_argument(
        "--check",
        dest="checks",
        action="append",
        default=[],
        metavar="NAME",
        help=(
            "the property to check in an HTML replay, or `none` for no verdict (default: the "
            "properties that the algorithm promises)"
        ),
    )
    add_program_options(parser)
    return parser
