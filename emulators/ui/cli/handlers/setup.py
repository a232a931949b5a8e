"""The `setup` command: installs the packages for all commands, so that they work offline."""

from __future__ import annotations

import sys

from emulators.support.bootstrap.dependencies import ensure
from emulators.support.bootstrap.required_packages import PACKAGE_GROUPS
from emulators.ui.cli.options.parsed_options import print_unless_quiet
from emulators.ui.cli.options.parser import build_simple_parser


def main(arguments: list[str]) -> int:
    """Install the packages of an extra, or all that any command needs. Return the exit status."""
    parser = build_simple_parser(
        "setup", "Installs the packages for all commands, so that you can work offline later."
    )
    parser.add_argument(
        "extra",
        nargs="?",
        choices=PACKAGE_GROUPS,
        default="all",
        metavar="EXTRA",
        help="what to install: %(choices)s (default: all); see docs/how-to/package.md",
    )
    options = parser.read(arguments)
    ensure(options.extra)
    print_unless_quiet(
        options, f"The packages ({options.extra}) are installed for {sys.executable}"
    )
    return 0
