"""The `keys` command: generates the key files for a run on several machines."""

from __future__ import annotations

import sys
from pathlib import Path

from emulators.engine.options.values import path, whole_number
from emulators.execution.processes.hosts import public_key_file, secret_key_file, write_keys
from emulators.support.base import input_limits
from emulators.support.base.usage_error import UsageError
from emulators.support.base.user_paths import format_portably
from emulators.ui.cli.options.parsed_options import print_unless_quiet
from emulators.ui.cli.options.parser import build_simple_parser


def main(arguments: list[str]) -> int:
    """Write a key pair for each device, explain how to use them, and return the exit status."""
    parser = build_simple_parser(
        "keys", "Generates the encryption keys (CURVE) for a run on several machines."
    )
    parser.add_argument("folder", type=path, metavar="DIR", help="the folder to write the keys to")
    parser.add_argument(
        "--devices", type=whole_number, required=True, metavar="N", help="the number of devices"
    )
    options = parser.read(arguments)

    folder: Path = options.folder
    device_count: int = options.devices
    if device_count < 2:
        raise UsageError(f"a network needs at least 2 devices, not {device_count}")
    input_limits.check_limit(device_count, input_limits.MAX_HOSTS, "devices over ZeroMQ")
    write_keys(folder, device_count)

    last_index = device_count - 1
    print_unless_quiet(
        options,
        f"Public keys, for every machine: {public_key_file(folder, 0)} … {last_index}",
        f"Secret keys, each for its own machine only: {secret_key_file(folder, 0)} … {last_index}",
    )
    if sys.platform == "win32":
        print(
            "On Windows, anyone who can read the folder can read the keys: keep it inside your "
            "user folder"
        )
    print_unless_quiet(options, f'In hosts.toml: keys = "{format_portably(folder)}"')
    return 0
