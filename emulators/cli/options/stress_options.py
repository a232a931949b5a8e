"""Command-line options of `stress`, and the models of faults that they describe."""

from __future__ import annotations

import argparse
from pathlib import Path
from typing import Any

from emulators.base import input_limits
from emulators.base.files import Replacement
from emulators.base.usage_error import UsageError, warn
from emulators.cli.caller import caller
from emulators.cli.options.options_to_config import config_from, prepare_data
from emulators.cli.options.parser import Parser, add_budget, warn_of_ignored
from emulators.cli.options.run_options import OF_ONE_RUN, add_options_of_run, check_options_of_many
from emulators.network.fault_kinds import FAULTS
from emulators.options import values as types
from emulators.runs.prepared_run import open_for_writing
from emulators.stress.model import Model, models_of

_REFUSED = (*(name for name in OF_ONE_RUN if name != "replay"), "load")
_IGNORED = ("log", "hosts", "index")
_OF_SEARCH = ("runs", "budget", "jobs", "cluster")
_ASSUMED = ("most_crashes", "most_liars", "longest_delay")
_TYPES = ("async", "sync")


def usual_budget() -> float:
    """Return the real seconds of a search that has no other limit."""
    return caller().budget or 30.0


def parser() -> Parser:
    """Return the parser for the command-line options of `stress`."""
    whole = Parser(
        "stress",
        "Lets an adversary look for a run that breaks a promise, and makes that run short.",
        "0 not broken; 1 a run fails; 3 cannot tell",
    )
    group = add_options_of_run(
        whole,
        "the adversary",
        (*_REFUSED, *_IGNORED),
        type="async, or sync for rounds (default: what the algorithm is made for)",
        seed="the same seed gives the same runs (default: 0)",
        checks="a property, as in mutual_exclusion; FILE.py:NAME: one of your own; "
        "none: deadlocks and failures only (default: all that the algorithm promises)",
        quiet="the answer only: no steps of a run that was found",
        show_all="every step of a long run that was found",
        record="write a run that was found to a file; also --save, --out",
        replay="do not search: make this recording of a failing run short",
        html="write a page that plays a run that was found",
    )
    add: Any = group.add_argument
    add(
        "--devices",
        dest="sizes",
        type=_sizes,
        metavar="N",
        help="how many, or LOW:HIGH (default: what the algorithm is meant for)",
    )
    add(
        "--faults",
        type=_faults,
        metavar="NAME,NAME…",
        help=f"{', '.join(FAULTS)}, or none (default: what the algorithm is to survive)",
    )
    add(
        "--victims",
        type=types.devices,
        metavar="I,I…",
        help="devices that may crash, lie or be cut off (default: as declared, or all)",
    )
    add(
        "--most-crashes",
        type=types.natural_number,
        metavar="N",
        help="victims that are down at one time",
    )
    add("--most-liars", type=types.natural_number, metavar="N", help="victims that lie")
    add(
        "--longest-delay",
        type=types.seconds,
        metavar="SECONDS",
        help="how long a message may be held back, in virtual time",
    )
    add("--runs", type=types.positive_number, metavar="N", help="at most N runs")
    add_budget(
        group,
        f"real time for the search (default: {usual_budget():g}, or no limit with --runs)",
        type=types.seconds,
    )
    add(
        "--jobs",
        type=types.positive_number,
        metavar="K",
        help="processes (default: one for each core)",
    )
    add("--cluster", metavar="ADDRESS", help="search on the workers of this Dask scheduler")
    add(
        "--shorten",
        action="store_true",
        help="do not search: make the failing run of --seed short; give the options of that run",
    )
    whole.set_defaults(devices=None)
    return whole


def _sizes(text: str) -> range:
    low, colon, high = text.partition(":")
    first, last = map(types.whole_number, (low, high if colon else low))
    if first > last:
        raise argparse.ArgumentTypeError(f"{text!r}: the lowest comes first, as in 3:5")
    if first < 2:
        raise argparse.ArgumentTypeError(f"a network needs at least 2 devices, not {first}")
    if last > input_limits.SEARCHED_DEVICES:
        raise argparse.ArgumentTypeError(f"at most {input_limits.SEARCHED_DEVICES:,} devices")
    return range(first, last + 1)


def _faults(text: str) -> tuple[str, ...]:
    names = tuple(name.strip() for name in text.split(","))
    if "none" in names and len(names) > 1:
        raise argparse.ArgumentTypeError("none cannot be combined with a fault")
    return () if "none" in names else names


def check_options(options: argparse.Namespace) -> None:
    """Raise `UsageError` for options that do not go together, or a file that cannot be written."""
    check_options_of_many(options, "stress", _REFUSED, _IGNORED)
    if options.type not in (None, *_TYPES):
        raise UsageError(f"stress runs in the simulator: --type async or sync, not {options.type}")
    if options.shorten or options.replay:
        _check_one_run(options)
    elif options.cluster:
        warn_of_ignored(options, ["jobs"], "with --cluster")
    input_limits.at_most(options.jobs or 1, input_limits.PROCESSES, "processes in --jobs")
    for path in filter(None, (options.record, options.html, options.json_file)):
        _check_writable(path, is_recording=path is options.record)


def _check_one_run(options: argparse.Namespace) -> None:
    warn_of_ignored(options, _OF_SEARCH, "where one run is made short")
    if options.seed is None and options.replay is None:
        raise UsageError(
            "--shorten needs the --seed of a failing run, or --replay with its recording"
        )
    if options.sizes is not None:
        if len(options.sizes) > 1:
            raise UsageError("--devices: the run that is made short has one number of devices")
        options.devices = options.sizes[0]


def _check_writable(path: Path, is_recording: bool) -> None:
    """Raise `UsageError` now for a file that could not be written after the search."""
    if path.is_dir():
        raise UsageError(f"cannot write {path}: it is a folder")
    if not path.parent.is_dir():
        raise UsageError(f"cannot write {path}: there is no folder {path.parent}")
    try:
        if path.is_file() or not path.exists():  # else it is a pipe, which is opened once
            with open_for_writing(path) if is_recording and path.exists() else Replacement(path):
                pass
    except OSError as error:
        raise UsageError(f"cannot write {path}: {error.strerror}") from None


def bounds_from(options: argparse.Namespace) -> dict[str, Any]:
    """Return the faults and bounds that were typed, as `models_of` takes them."""
    given = {name: getattr(options, name) for name in ("faults", "victims", *_ASSUMED)}
    return {name: value for name, value in given.items() if value is not None}


def models_from(options: argparse.Namespace) -> list[Model]:
    """Return the models in which to attack the algorithm. Raises `UsageError`."""
    typed = argparse.Namespace(**vars(options))
    typed.type = options.type or "async"
    config = config_from(typed, None, "stress")
    if options.type is None and config.declared.in_rounds:
        typed.type = "sync"
        config = config_from(typed, None, "stress")
    prepare_data(config)
    models = models_of(config, devices=options.sizes, types=[config.type], **bounds_from(options))
    most = models[-1].config.devices
    if max(options.victims or [0]) >= most:
        raise UsageError(
            f"--victims: there is no device {max(options.victims)}; there are 0 to {most - 1}"
        )
    if "byzantine" in models[0].faults and not any(model.most_liars for model in models):
        warn("no device may lie with so few victims: --most-liars allows it")
    return models
