"""Command `setup`: installs the packages of all commands, so that later no network is needed."""

from __future__ import annotations

import sys

from emulators.bootstrap.dependencies import ensure
from emulators.cli.options.parser import build_simple_parser, print_unless_quiet


def main(arguments: list[str]) -> int:
    """Run the command `setup`, and return the exit status."""
    about = "Installs the packages for all commands, so that you can work offline later."
    options = build_simple_parser("setup", about).read(arguments)
    ensure("all")
    print_unless_quiet(options, f"The packages of all commands are installed for {sys.executable}")
    return 0
