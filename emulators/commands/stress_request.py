"""The options of `stress`: which faults its adversary may cause, and how long it searches."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from emulators.base import input_limits
from emulators.base.files import AtomicWriter
from emulators.base.usage_error import UsageError
from emulators.commands.request import ProgramRequest
from emulators.commands.run_request import OUTPUT_GROUP, declare_record_option
from emulators.options import values
from emulators.options.declaration import PathOption, option
from emulators.options.values import BadValue
from emulators.runs.prepared_run import open_recording_for_writing
from emulators.scenarios.fault_kinds import MODEL_FAULTS

_BUDGET = 30.0


def _sizes(text: object) -> range:
    numbers = values.ensure_list(text)
    low, colon, high = values.format_option_value(numbers[:1] + numbers[1:][-1:], True).partition(
        ":"
    )
    first, last = map(values.whole_number, (low, high if colon else low))
    if first > last:
        raise BadValue(f"{text!r}: the lower value must come first, as in 3:5")
    if first < 2:
        raise BadValue(f"a network needs at least 2 devices, not {first}")
    if last > input_limits.MAX_SEARCH_DEVICES:
        raise BadValue(f"at most {input_limits.MAX_SEARCH_DEVICES:,} devices")
    return range(first, last + 1)


def _faults(text: object) -> tuple[str, ...]:
    names = tuple(
        name.strip() for name in values.format_option_value(values.ensure_list(text)).split(",")
    )
    if "none" in names and len(names) > 1:
        raise BadValue("none cannot be combined with a fault")
    return () if "none" in names else names


@dataclass(frozen=True, kw_only=True, repr=False, eq=False)
class StressRequest(ProgramRequest):
    """A request for runs against an adversary. `sizes` are several numbers of `devices`."""

    command = "stress"
    helps = {  # noqa: RUF012
        "type": (
            "the network model: async, or sync for rounds (default: async, unless the algorithm "
            "needs rounds)"
        ),
        "seed": "the random seed; the same seed gives the same runs (default: 0)",
        "checks": (
            "the properties to check, such as `mutual_exclusion`, or FILE.py:NAME for your own "
            "property. Use `none` to look only for deadlocks and failures (default: all the "
            "properties that the algorithm promises)"
        ),
    }

    sizes: range | None = option(
        None,
        "the number of devices, or a range LOW:HIGH (default: the smallest system sizes that the "
        "algorithm is designed for)",
        _sizes,
        "N",
        flags="--devices",
    )
    faults: Sequence[str] | None = option(
        None,
        f"the faults that may happen: {', '.join(MODEL_FAULTS)}, or none "
        "(default: the faults that the algorithm must tolerate)",
        _faults,
        "NAME,NAME…",
    )
    victims: Sequence[int] | None = option(
        None,
        "the devices that may crash, lie or be cut off (default: the lecture's setting, or else "
        "all devices)",
        values.devices,
        "I,I…",
    )
    cut_clients: bool = option(
        False, "allow a partition to also cut the links of devices that are not victims"
    )
    most_crashes: int | None = option(
        None,
        "how many victims may be down at the same time (default: the lecture's setting, or else "
        "fewer than half, but at least one)",
        values.natural_number,
        "N",
    )
    most_liars: int | None = option(
        None,
        "how many victims may lie (default: the lecture's setting, or else fewer than a third)",
        values.natural_number,
        "N",
    )
    longest_delay: float | None = option(
        None,
        "how long a message may be held back, in virtual seconds (default: the lecture's setting, "
        "or else no limit)",
        values.seconds,
        "SECONDS",
    )
    longest_outage: float | None = option(
        None,
        "how long a device may be cut off or down, or a link may lose every message, in virtual "
        "seconds (default: the lecture's setting, or else no limit)",
        values.seconds,
        "SECONDS",
    )
    runs: int | None = option(
        None, "stop after N runs (default: no limit)", values.positive_number, "N"
    )
    budget: float | None = option(
        None,
        "stop the search after this many seconds of wall-clock time; shrinking takes extra time "
        f"(default: {_BUDGET:g}, or 20 on the course website; no limit with --runs)",
        values.seconds,
        "SECONDS",
        flags="--budget --time",
    )
    jobs: int | None = option(
        None, "the number of processes (default: one per core)", values.number_of_jobs, "K"
    )
    cluster: str | None = option(
        None, "search on the workers of this Dask scheduler", metavar="ADDRESS"
    )
    shorten: bool = option(
        False,
        "instead of searching, shrink the failing run that --seed selects; you must also pass "
        "that run's other options",
    )
    record: PathOption = declare_record_option()
    replay: PathOption = option(
        None,
        "instead of searching, shrink the failing run in this recording",
        values.path,
        "FILE",
        group=OUTPUT_GROUP,
    )

    def __post_init__(self) -> None:
        if self.sizes is None and self.devices is not None:
            self._set("sizes", self.devices)
        self._set("devices", None)
        super().__post_init__()
        if self.type not in (None, "async", "sync"):
            raise UsageError(f"stress runs in the simulator: --type async or sync, not {self.type}")
        if self.shorten and self.seed is None and self.replay is None:
            raise UsageError(
                "--shorten needs the --seed of a failing run, or --replay with its recording"
            )
        if self.is_of_one_run and len(self.sizes or ()) > 1:
            raise UsageError("--devices: shrinking a run needs a single number of devices")

    @property
    def is_of_one_run(self) -> bool:
        """Whether a given run is to be shrunk, without a search."""
        return self.shorten or self.replay is not None

    @property
    def seconds(self) -> float | None:
        """The real time of the search, or None if only its runs are limited."""
        return _BUDGET if self.runs is None and self.budget is None else self.budget

    def run_options(self) -> dict[str, Any]:
        """Return the options of a run that it has; the number of devices only for a given run."""
        devices = self.sizes[0] if self.sizes and self.is_of_one_run else None
        return super().run_options() | {"devices": devices}

    def bounds(self) -> dict[str, Any]:
        """Return the faults and bounds that are given, as `models_of` takes them."""
        names = {"faults", "victims", "cut_clients", "most_crashes", "most_liars"}
        names |= {"longest_delay", "longest_outage"}
        return {name: value for name, value in self.given_options().items() if name in names}

    def check(self) -> None:
        """Warn of options without an effect. Raises `UsageError` if it could not be recorded."""
        if self.is_of_one_run:
            self.warn_of(("runs", "budget", "jobs", "cluster"), "when shrinking a single run")
        elif self.cluster:
            self.warn_of(["jobs"], "with --cluster")
        if self.record is not None:
            check_writable(self.record, is_recording=True)


def check_writable(path: Path, is_recording: bool = False) -> None:
    """Raise `UsageError` now for a file that could not be written after the search."""
    if path.is_dir():
        raise UsageError(f"cannot write {path}: it is a folder")
    if not path.parent.is_dir():
        raise UsageError(f"cannot write {path}: there is no folder {path.parent}")
    try:
        if path.is_file() or not path.exists():  # else it is a pipe, which is opened once
            with (
                open_recording_for_writing(path)
                if is_recording and path.exists()
                else AtomicWriter(path)
            ):
                pass
    except OSError as error:
        raise UsageError(f"cannot write {path}: {error.strerror}") from None
