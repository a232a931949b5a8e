"""Runs an algorithm with each device in a process of its own, as the command line says."""

from __future__ import annotations

import argparse
import contextlib
import signal
import sys
from dataclasses import replace

from emulators.base.usage_error import UsageError
from emulators.cli.commands.run_summary import announce, print_all, print_json, status
from emulators.processes.rendezvous import Hosts
from emulators.runs.config import NO_CHECKS, UNASKED, RunConfig
from emulators.runs.run import Result
from emulators.runs.run_in_processes import LocalDevice, RealRun, prepared
from emulators.runs.signal_handlers import ENDINGS, handling
from emulators.start.file_locations import command
from emulators.start.progress import Progress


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
        result = _go(made)
        print_all(result, options)
    return status(result)


def _go(made: RealRun) -> Result:
    """Do a run, and show how many messages its processes have reported."""
    supervisor = made.supervisor

    def how_far() -> str:
        children = [*supervisor.children.values()]
        sent = sum(child.counted.get("messages", 0) for child in children)
        return "judging its end" if supervisor.elapsed else f"{sent:,} messages"

    with Progress("Running", details=how_far):
        return made.go()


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
    if config.checks not in ((UNASKED,), (NO_CHECKS,)):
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
        result = _go(made)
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
