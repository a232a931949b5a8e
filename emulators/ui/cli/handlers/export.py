"""The `export` command: converts a recording to a web page, slides, a diagram or a table."""

from __future__ import annotations

import argparse
import sys
from pathlib import Path
from typing import NamedTuple

from emulators.engine.options.values import output_path, path
from emulators.execution.runs.stepping.bookmark_file import read_bookmarks
from emulators.support.base.usage_error import UsageError, reporting_write_errors, warn
from emulators.support.bootstrap.progress import Progress
from emulators.ui.cli.options.flags import add_program_options
from emulators.ui.cli.options.parsed_options import print_unless_quiet
from emulators.ui.cli.options.parser import CommandParser, build_simple_parser
from emulators.ui.cli.slide_export import export_slides, prepare_painting
from emulators.views.export.formats import (
    FORMATS,
    SLIDE_FORMATS,
    TEXT_FORMATS,
    check_path,
    describe_omitted_events,
    write_export,
)
from emulators.views.export.repeated_run import load_recorded_data
from emulators.views.export.run_data import MAX_EVENTS, story_to_data
from emulators.views.export.saved_run import load_story
from emulators.views.export.svg_diagram import render_svg


class _ExportProblems(NamedTuple):
    """What the user should know about a file that has been written."""

    warnings: list[str]
    """Warnings to print. An empty string stands for no warning."""
    divergence: str = ""
    """How the program has diverged from the recording, if it has."""


def main(arguments: list[str]) -> int:
    """Run the `export` command. Return 1 if the program diverges from the recording, else 0."""
    options = _build_parser().read(arguments)
    check_path(options.to, *FORMATS, ".png", *SLIDE_FORMATS)
    if options.checks and options.to.suffix.lower() in TEXT_FORMATS:
        raise UsageError(f"--check is not for {options.to.suffix}, which shows no verdict")
    with reporting_write_errors(options.to):
        problems = _export_recording(options, options.to)
    print_unless_quiet(options, f"Written: {options.to}")
    for warning in problems.warnings:
        if warning:
            warn(warning)
    if problems.divergence:
        print(f"The export ends early: {problems.divergence}", file=sys.stderr)
        return 1
    return 0


def _export_recording(options: argparse.Namespace, target: Path) -> _ExportProblems:
    """Write the recording that `options` names to `target`, in the format of its suffix."""
    suffix = target.suffix.lower()
    recording = options.recording
    checks = tuple(options.checks)
    with Progress("Repeating the run to export it"):
        if suffix in SLIDE_FORMATS:
            story = load_story(recording, options.exercises, checks)
            warning = export_slides(story, target)
            return _ExportProblems([warning])
        if suffix == ".html" and read_bookmarks(recording).bookmarks:
            story = load_story(recording, options.exercises, checks)  # bookmarks become captions
            warning = write_export(story_to_data(story), target)
            return _ExportProblems([warning])
        run_data, divergence = load_recorded_data(
            recording,
            options.exercises,
            checks,
            for_page=suffix == ".html",
            most=sys.maxsize if suffix in TEXT_FORMATS else MAX_EVENTS,
            for_text=suffix in TEXT_FORMATS,
        )
    if suffix != ".png":
        warning = write_export(run_data, target)
        return _ExportProblems([warning], divergence)

    prepare_painting()  # this may install Qt, so it has to come before the import
    from emulators.ui.window.app import write_png

    image_warning = write_png(render_svg(run_data), target)
    return _ExportProblems([image_warning, describe_omitted_events(run_data, target)], divergence)


def _build_parser() -> CommandParser:
    descriptions = {suffix: file_format.description for suffix, file_format in FORMATS.items()}
    descriptions[".png"] = "the space-time diagram as an image"
    descriptions.update(SLIDE_FORMATS)
    format_list = ", ".join(f"{suffix} ({text})" for suffix, text in descriptions.items())
    parser = build_simple_parser(
        "export",
        "Converts a recording to an HTML replay, a diagram, slides or a table. The result can be "
        "opened without Exercise Runner.",
        "0 success; 1 the program diverged from the recording",
    )
    parser.main_flags = "--to --check --exercises --file"
    parser.add_argument(
        "recording", type=path, metavar="RECORDING", help="a recording made with `--record FILE`"
    )
    parser.add_argument(
        "--to",
        type=output_path,
        required=True,
        metavar="FILE",
        help=f"the file to write, whose extension selects the format: {format_list}",
    )
    parser.add_argument(
        "--check",
        dest="checks",
        action="append",
        default=[],
        metavar="NAME",
        help=(
            "the property to check in a replay, a diagram or slides, or `none` for no verdict "
            "(default: the properties that the algorithm promises)"
        ),
    )
    add_program_options(parser)
    return parser
