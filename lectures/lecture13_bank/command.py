"""Command `bank`: runs the finished bank of lecture 13, each node in a process of its own."""

from __future__ import annotations

from pathlib import Path

from emulators.base.usage_error import UsageError
from emulators.cli.commands.listing import print_if_asked
from emulators.cli.commands.run import run
from emulators.cli.options.parser import Parser
from emulators.cli.options.run_options import STATUSES, add_options_of_run
from emulators.options.values import path
from emulators.start.file_locations import IN_BROWSER, command


def main(arguments: list[str]) -> int:
    """Run the command `bank`, and return the exit status."""
    about = "Runs the finished bank of lecture 13, each node in a process of its own."
    parser = Parser("bank", about, f"{STATUSES}, or the script has a mistake")
    parser.add_argument("file", nargs="?", type=path, metavar="SCRIPT", help="what the bank does")
    types = "process (default), zeromq; simulated: sync, async, stepping"
    add_options_of_run(parser, type=types, devices="how many: the nodes, and 2 more")
    program = Path(__file__).with_name("finished")
    parser.set_defaults(exercises=program, lecture=13, algorithm="Bank", type="process", quiet=True)
    options = parser.read(arguments)
    if options.exercises == program and not program.is_dir():
        network = "async" if IN_BROWSER else "process"
        own = command("--lecture", 13, "--algorithm", "Bank", "--type", network)
        raise UsageError(f"the finished bank is a solution, and not in this copy; run yours: {own}")
    options.script = options.script or options.file
    if options.script is None and options.json_file and options.json_file.suffix != ".json":
        raise UsageError(f"--json would overwrite {options.json_file}; a script comes before it")
    return 0 if print_if_asked(options) else run(options)
