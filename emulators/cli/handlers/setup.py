"""The `setup` command: installs the packages for all commands, so that they work offline."""

from __future__ import annotations

import sys

from emulators.bootstrap.dependencies import ensure
from emulators.cli.options.parsed_options import print_unless_quiet
from emulators.cli.options.parser import build_simple_parser


def main(arguments: list[str]) -> int:
    """Install all packages that any command may need, and return the exit status."""
    parser = build_simple_parser(
        "setup", "Installs the packages for all commands, so that you can work offline later."
    )
    options = parser.read(arguments)
    ensure("all")
    print_unless_quiet(options, f"The packages of all commands are installed for {sys.executable}")
    return 0
