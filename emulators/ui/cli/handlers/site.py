"""The `site` command: builds the course as a web site that runs Python in the browser."""

from __future__ import annotations

import sys
import webbrowser
from collections.abc import Sequence
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from emulators.engine.options.values import path
from emulators.support.base.files import temporary_folder
from emulators.support.base.usage_error import UsageError, warn
from emulators.support.bootstrap.file_locations import command
from emulators.support.bootstrap.progress import Progress
from emulators.support.bootstrap.status_line import hide_status_line
from emulators.teaching.grading.cases.suite_files import warn_of_outdated_copy
from emulators.teaching.handout.missing_files import find_missing_files
from emulators.teaching.handout.site_content import collect_site_content
from emulators.teaching.handout.site_edition import (
    build_edition,
    check_folder,
    prepare_page_files,
    read_site_lectures,
    write_edition,
)
from emulators.teaching.handout.site_python import build_python_files
from emulators.teaching.handout.student_files import collect_student_files
from emulators.teaching.handout.suite_checks import check_own_solutions
from emulators.teaching.handout.template_points import check_templates_are_unsolved
from emulators.ui.cli.options.chosen_lectures import (
    add_lecture_options,
    format_lectures,
    select_lectures,
)
from emulators.ui.cli.options.parsed_options import print_unless_quiet
from emulators.ui.cli.options.parser import CommandParser, build_simple_parser


def main(arguments: list[str]) -> int:
    """Build the site, and with ``--open`` serve it until Ctrl-C. Return the exit status."""
    options = _build_parser().read(arguments)
    if options.folder is None and not options.open:
        raise UsageError(f"site needs a folder or --open, as in: {command('site', 'my-course')}")
    with temporary_folder() as scratch_folder:
        folder: Path = options.folder or scratch_folder / "site"
        check_folder(folder)
        numbers = select_lectures(options.lectures, options.withdraw, read_site_lectures(folder))
        try:
            byte_count = write_site(folder, numbers)
        except OSError as error:
            failed_path = error.filename or folder
            raise UsageError(f"cannot write {failed_path}: {error.strerror or error}") from None
        megabytes = byte_count / 1e6
        contents = f"{format_lectures(numbers)} ({megabytes:.1f} MB, for any web server)"
        print_unless_quiet(options, f"The course is in {folder.resolve()}: {contents}")
        for number in numbers:
            warn_of_outdated_copy(number)
        with hide_status_line():
            if options.open:
                _serve_and_open(folder)
    return 0


def _build_parser() -> CommandParser:
    parser = build_simple_parser(
        "site",
        "Builds a static website for the course, with the lectures, an editor, and Python running "
        "in the browser. Any web server can host it, and students' code never leaves their "
        "browser.",
    )
    parser.add_argument(
        "folder", type=path, nargs="?", metavar="FOLDER", help="the folder to write the site to"
    )
    add_lecture_options(parser)
    parser.add_argument(
        "--open",
        action="store_true",
        help="serve the site on this computer and open it in a browser",
    )
    return parser


def write_site(folder: Path, numbers: Sequence[int] | None = None) -> int:
    """Write the site for the lectures in `numbers`, or for all. Return its size in bytes."""
    if not numbers:
        numbers = select_lectures()
    with Progress("Collecting the files for students"):
        student_files, warnings = collect_student_files(numbers)
    check_templates_are_unsolved(student_files)
    warnings.extend(find_missing_files(numbers, student_files))
    check_own_solutions(numbers)
    course, content_files = collect_site_content(numbers, student_files)
    python_files = build_python_files(student_files, folder)
    page_files = prepare_page_files(student_files)
    files = build_edition(course, python_files | page_files | content_files)
    write_edition(folder, files)
    for warning in warnings:
        warn(warning)
    return sum(len(content) for content in files.values())


def _serve_and_open(folder: Path) -> None:
    """Serve a folder on a free local port, open it in a browser, and wait for Ctrl-C."""
    handler = partial(_SiteRequestHandler, directory=folder)
    with ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        address = f"http://127.0.0.1:{server.server_port}/"
        print(f"Serving it at {address}; press Ctrl-C to stop", flush=True)
        webbrowser.open(address)
        try:
            server.serve_forever()
        except KeyboardInterrupt:
            print(file=sys.stderr)  # ends the line on which the terminal has echoed ^C


class _SiteRequestHandler(SimpleHTTPRequestHandler):
    """Serves the files of a site without logging each request."""

    # The system's own table can have wrong types for these, which a browser would refuse.
    extensions_map = SimpleHTTPRequestHandler.extensions_map | {
        ".js": "text/javascript",
        ".css": "text/css",
    }

    def log_message(self, format: str, *args: Any) -> None:  # noqa: A002 - as in the base class
        """Suppress the log line that the base class prints for each request."""
