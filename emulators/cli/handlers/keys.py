"""The command `keys`: makes the key files for a run on several machines."""

from __future__ import annotations

import sys
from pathlib import Path

from emulators.base import input_limits
from emulators.base.usage_error import UsageError
from emulators.cli.options.parser import build_simple_parser, print_unless_quiet
from emulators.options.values import whole_number
from emulators.processes.hosts import public_key_file, secret_key_file, write_keys


def main(arguments: list[str]) -> int:
    """Create the key files for the devices; return the exit status."""
    parser = build_simple_parser(
        "keys",
        "Generates a CURVE key pair for each device in a run on several machines.",
    )
    parser.add_argument("folder", type=Path, metavar="DIR", help="the folder to write the keys to")
    parser.add_argument(
        "--devices", type=whole_number, required=True, metavar="N", help="the number of devices"
    )
    options = parser.read(arguments)
    if options.devices < 2:
        raise UsageError(f"a network needs at least 2 devices, not {options.devices}")
    input_limits.check_limit(
        options.devices, input_limits.MAX_PROCESSES, "devices in real processes"
    )
    write_keys(options.folder, options.devices)
    last = options.devices - 1
    print_unless_quiet(
        options, f"Public keys, for every machine: {public_key_file(options.folder, 0)} … {last}"
    )
    print_unless_quiet(
        options,
        "Secret keys, each for its own machine only: "
        f"{secret_key_file(options.folder, 0)} … {last}",
    )
    if sys.platform == "win32":
        print(
            "On Windows, anyone who can read the folder can read the keys: keep it inside your "
            "user folder"
        )
    print_unless_quiet(options, f'In hosts.toml: keys = "{options.folder.as_posix()}"')
    return 0
