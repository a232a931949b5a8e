"""Runs an algorithm with each device in a process of its own, as the command line says; also the
commands for several machines: `keys` before the run, and `join` for its recordings.
"""

from __future__ import annotations

import argparse
import contextlib
import signal
import sys
from dataclasses import replace
from pathlib import Path

from emulators import input_limits
from emulators.cli.option_types import whole_number
from emulators.cli.parser import confirm, simple_parser
from emulators.cli.run_summary import announce, print_all, print_json, status
from emulators.cli.terminal_output import ENDINGS, handling
from emulators.processes.history import DAMAGE, GlobalHistory, join_parts
from emulators.processes.rendezvous import Hosts, public_file, secret_file, write_keys
from emulators.runs.config import RunConfig
from emulators.runs.prepared_run import open_for_writing
from emulators.runs.run_in_processes import LocalDevice, prepared
from emulators.start.file_locations import command
from emulators.trace.recording import write_recording
from emulators.usage_error import UsageError


def run_real(options: argparse.Namespace, config: RunConfig) -> int:
    """Run an algorithm in real processes, print its results, and return the exit status."""
    config, here = _here(options, config)
    if options.json:
        return _run_as_json(options, config, here)
    interrupt = dict.fromkeys(ENDINGS, signal.default_int_handler)
    with (
        handling(interrupt),
        prepared(
            config,
            here,
            quiet=options.quiet,
            record=options.record,
            log=options.log,
            announce=lambda config: _announce(config, here),
        ) as made,
    ):
        result = made.go()
        print_all(result, options)
    return status(result)


def _announce(config: RunConfig, here: LocalDevice | None) -> None:
    announce(config, None)
    if here is not None:
        address = here.hosts.addresses[here.index].removeprefix("tcp://")
        print(f"Device {here.index} runs here, at {address}", flush=True)


def _here(options: argparse.Namespace, config: RunConfig) -> tuple[RunConfig, LocalDevice | None]:
    """Return the configuration, and the device that ``--hosts`` and ``--index`` name, or None."""
    if options.hosts is None and options.index is None:
        return config, None
    if config.type != "zeromq" or options.hosts is None or options.index is None:
        raise UsageError("--hosts FILE and --index I belong together, with --type zeromq")
    if config.checks:
        raise UsageError(
            "--check judges runs that are all on one machine: record this one with --record, join "
            f"the parts with {command()} join, and judge the replay"
        )
    hosts = Hosts.load(options.hosts)
    many = len(hosts.addresses)
    if options.devices not in (None, many):
        raise UsageError(f"{options.hosts} has {many} devices, not {options.devices}")
    if not 0 <= options.index < many:
        raise UsageError(f"--index: there is no device {options.index}; there are 0 to {many - 1}")
    return replace(config, devices=many), LocalDevice(hosts, options.index)


def _run_as_json(options: argparse.Namespace, config: RunConfig, here: LocalDevice | None) -> int:
    stdout = sys.stdout
    with (
        contextlib.redirect_stdout(sys.stderr),
        handling(dict.fromkeys(ENDINGS, signal.default_int_handler)),
        prepared(config, here, quiet=True, record=options.record, log=options.log) as made,
    ):
        result = made.go()
        print_json(result, stdout)
    return status(result)


def refuse_virtual(options: argparse.Namespace) -> None:
    """Raise `UsageError` for options that are impossible in a run with real time."""
    for name, why in _VIRTUAL.items():
        if getattr(options, name):
            raise UsageError(
                f"--{name.replace('_', '-')} does not work with real processes, {why}. Record the "
                f"run (--record FILE), then replay it (--replay FILE --{name.replace('_', '-')} …)"
            )


_VIRTUAL = {
    "pace": "which wait for nobody",
    "gui": "which do not stop to be looked at",
    "remote": "which do not stop to be looked at",
    "check_determinism": "of which no two runs are the same",
}


def make_keys(arguments: list[str]) -> int:
    """Create the key files for the devices; return the exit status."""
    parser = simple_parser(
        "keys",
        "Makes a pair of CURVE keys for each device of a run on several machines.",
    )
    parser.add_argument("folder", type=Path, metavar="DIR", help="where the keys go")
    parser.add_argument("--devices", type=whole_number, required=True, metavar="N", help="how many")
    options = parser.read(arguments)
    if options.devices < 2:
        raise UsageError(f"a network needs at least 2 devices, not {options.devices}")
    input_limits.at_most(options.devices, input_limits.PROCESSES, "devices in real processes")
    write_keys(options.folder, options.devices)
    last = options.devices - 1
    confirm(options, f"Public keys, for every machine: {public_file(options.folder, 0)} … {last}")
    confirm(
        options,
        f"Secret keys, each only for its own machine: {secret_file(options.folder, 0)} … {last}",
    )
    if sys.platform == "win32":
        print("Windows lets everybody read them who may read the folder: keep it in your own one")
    confirm(options, f'In hosts.toml: keys = "{options.folder.as_posix()}"')
    return 0


def join_recordings(arguments: list[str]) -> int:
    """Merge the recordings of several machines into one; return the exit status."""
    parser = simple_parser(
        "join",
        "Makes one recording of what several machines have recorded.",
    )
    parser.add_argument("file", type=Path, metavar="FILE", help="the recording to write")
    parser.add_argument("parts", type=Path, nargs="+", metavar="PART", help="one of each device")
    options = parser.read(arguments)
    if options.file in options.parts:
        raise UsageError(f"join: {options.file} is a part; the recording comes first")
    header, ended, histories = join_parts(options.parts)
    try:
        merged = GlobalHistory(histories, header.devices, [])
    except DAMAGE:
        raise UsageError("join: a part is damaged: record the run again") from None
    header.options |= {"lives": [life.as_list() for life in merged.lives], "end": merged.end}
    with open_for_writing(options.file) as target:
        write_recording(target.file, header, merged.lines(ended))
        target.finish()
    if problem := merged.find_inconsistency():
        raise UsageError(f"join: the parts do not fit together: {problem}")
    confirm(
        options,
        f"{options.file}: {len(merged.items)} decisions and events of {header.devices} devices",
    )
    confirm(options, f"Run it again: {command('--replay', options.file)}")
    return 0
