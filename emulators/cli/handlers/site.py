"""Command `site`: writes the course as a web site, in which Python runs in the browser."""

from __future__ import annotations

import sys
import webbrowser
from collections.abc import Sequence
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from emulators.base.files import temporary_folder
from emulators.base.usage_error import UsageError, warn
from emulators.bootstrap.file_locations import PROGRAM_NAME
from emulators.bootstrap.progress import Progress
from emulators.bootstrap.status_line import hide_status_line
from emulators.cli.options.chosen_lectures import (
    add_lectures_option,
    format_lectures,
    select_lectures,
)
from emulators.cli.options.parser import CommandParser, build_simple_parser, print_unless_quiet
from emulators.handout.missing_files import find_missing_files
from emulators.handout.site_content import collect_site_content
from emulators.handout.site_edition import (
    build_edition,
    check_folder,
    select_page_files,
    write_edition,
)
from emulators.handout.site_python import build_python_files
from emulators.handout.student_files import collect_student_files
from emulators.handout.template_points import find_solved_templates
from emulators.options.values import path


def main(arguments: list[str]) -> int:
    """Write the site, and show it in a browser if that was asked for."""
    options = _parser().read(arguments)
    if options.folder is None and not options.open:
        raise UsageError(f"site needs a folder, as in: {PROGRAM_NAME} site my-course; or --open")
    numbers = select_lectures(options.lectures)
    with temporary_folder() as temporary:
        folder: Path = options.folder or temporary / "site"
        check_folder(folder)
        try:
            size = write_site(folder, numbers)
        except OSError as error:
            where = error.filename or folder
            raise UsageError(f"cannot write {where}: {error.strerror or error}") from None
        what = f"{format_lectures(numbers)}, {size / 1e6:.1f} MB for any web server"
        print_unless_quiet(options, f"The course is in {folder.resolve()}: {what}")
        for warning in find_solved_templates(numbers):
            warn(warning)
        with hide_status_line():
            return _serve(folder) if options.open else 0


def write_site(folder: Path, numbers: Sequence[int] | None = None) -> int:
    """Write the site with some lectures or all, and return how many bytes its files have."""
    numbers = numbers or select_lectures(None)
    with Progress("Collecting the files for students"):
        given, warnings = collect_student_files(numbers)
    course, content = collect_site_content(numbers, given)
    files = build_edition(course, build_python_files(given) | select_page_files(given) | content)
    write_edition(folder, files)
    for warning in (*warnings, *find_missing_files(numbers, given)):
        warn(warning)
    return sum(map(len, files.values()))


class _Handler(SimpleHTTPRequestHandler):
    extensions_map = SimpleHTTPRequestHandler.extensions_map | {
        ".js": "text/javascript",
        ".css": "text/css",
    }

    def log_message(self, format: str, *args: Any) -> None:  # noqa: A002 - its name there
        """Print nothing for each request."""


def _serve(folder: Path) -> int:
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(_Handler, directory=folder)) as server:
        address = f"http://127.0.0.1:{server.server_port}/"
        print(f"Serving it at {address}; press Ctrl-C to stop", flush=True)
        webbrowser.open(address)
        try:
            server.serve_forever()
        except KeyboardInterrupt:
            print(file=sys.stderr)
    return 0


def _parser() -> CommandParser:
    parser = build_simple_parser(
        "site",
        "Builds a static website for the course, with the lectures, an editor, and Python running "
        "in the browser. Any web server can host it, and students' code never leaves their "
        "browser.",
    )
    parser.add_argument(
        "folder", type=path, nargs="?", metavar="FOLDER", help="the folder to write the site to"
    )
    add_lectures_option(parser)
    parser.add_argument(
        "--open",
        action="store_true",
        help="serve the site on this computer and open it in a browser",
    )
    return parser
