"""The options of `stress`: which faults its adversary may cause, and how long it searches."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from emulators.commands.request import ProgramRequest
from emulators.commands.run_request import OUTPUT_GROUP, declare_record_option
from emulators.engine.options import values
from emulators.engine.options.declaration import PathOption, option, options_of
from emulators.engine.options.values import BadValue
from emulators.engine.scenarios.fault_kinds import MODEL_FAULTS
from emulators.execution.course.declaration import NO_LECTURE
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.prepared_run import check_recording_file
from emulators.support.base import input_limits
from emulators.support.base.usage_error import UsageError

_DEFAULT_BUDGET_SECONDS = 30.0
_MIN_DEVICES = 2
_FAULTS_BY_BOUND = {
    "victims": ("partition", "crash", "restart", "byzantine"),
    "cut_clients": ("partition",),
    "most_crashes": ("crash", "restart"),
    "most_liars": ("byzantine",),
    "longest_delay": ("delay", "duplicate"),
    "longest_outage": ("partition", "restart", "loss"),
}
"""The options that put a bound on the adversary, each with the faults to which it applies."""
_FAULT_MODEL_OPTIONS = ("faults", *_FAULTS_BY_BOUND)


def _parse_device_counts(value: object) -> range:
    """Convert a number, a text ``LOW:HIGH``, or a sequence to a range that includes both ends."""
    bounds = values.ensure_list(value)
    if len(bounds) > 1:
        bounds = [bounds[0], bounds[-1]]
    text = values.format_option_value(bounds, is_interval=True)
    low_text, colon, high_text = text.partition(":")
    low = values.whole_number(low_text)
    high = values.whole_number(high_text) if colon else low
    if low > high:
        raise BadValue(f"{value!r}: the lower value must come first, as in 3:5")
    if low < _MIN_DEVICES:
        raise BadValue(f"a network needs at least {_MIN_DEVICES} devices, not {low}")
    if high > input_limits.MAX_SEARCH_DEVICES:
        raise BadValue(f"at most {input_limits.MAX_SEARCH_DEVICES:,} devices")
    return range(low, high + 1)


def _parse_fault_names(value: object) -> tuple[str, ...]:
    """Convert a comma-separated text or a sequence to names of faults. "none" means no faults."""
    text = values.format_option_value(values.ensure_list(value))
    names = tuple(name.strip() for name in text.split(","))
    if "none" not in names:
        return names
    if len(names) > 1:
        raise BadValue("none cannot be combined with a fault")
    return ()


@dataclass(frozen=True, kw_only=True, repr=False, eq=False)
class StressRequest(ProgramRequest):
    """A request for runs against an adversary.

    A search tries several numbers of devices, so `sizes` takes the place of the option `devices`.
    """

    command = "stress"
    helps = {  # noqa: RUF012
        "type": (
            "the network model: async, or sync for rounds (default: async, unless the algorithm "
            "needs rounds)"
        ),
        "seed": "the random seed; the same seed gives the same runs (default: 0)",
        "checks": (
            "the property to check, such as `mutual_exclusion` (default: all that the algorithm "
            "promises); also takes FILE.py:NAME for your own property, or `none` to look only for "
            "deadlocks and failures"
        ),
    }

    sizes: range | None = option(
        None,
        "the number of devices, or a range LOW:HIGH; by default, the smallest sizes that the "
        "algorithm is designed for",
        _parse_device_counts,
        "N",
        flags="--devices",
    )
    faults: Sequence[str] | None = option(
        None,
        f"the faults that may happen: {', '.join(MODEL_FAULTS)}, or none "
        "(default: the faults that the algorithm must tolerate)",
        _parse_fault_names,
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
        f"stop after this much real time; the default is {_DEFAULT_BUDGET_SECONDS:g}, or 20 "
        "on the course website, or no limit with --runs. Shrinking takes extra time",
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
        if self.devices is not None:
            if self.sizes is not None:
                raise UsageError("devices cannot be combined with sizes")
            self._set("sizes", self.devices)
        self._set("devices", None)
        super().__post_init__()
        if self.type not in (None, "async", "sync"):
            raise UsageError(f"stress runs in the simulator: --type async or sync, not {self.type}")
        if self.shorten and self.seed is None and self.replay is None:
            raise UsageError(
                "--shorten needs the --seed of a failing run, or --replay with its recording"
            )
        if self.shrinks_single_run and self.sizes is not None and len(self.sizes) > 1:
            raise UsageError("--devices: shrinking a run needs a single number of devices")

    @property
    def shrinks_single_run(self) -> bool:
        """Whether to shrink the run of a seed or a recording instead of searching for one."""
        return self.shorten or self.replay is not None

    @property
    def time_limit(self) -> float | None:
        """The wall-clock seconds that the search may take, or None if only its runs are limited."""
        if self.runs is None and self.budget is None:
            return _DEFAULT_BUDGET_SECONDS
        return self.budget

    def run_options(self) -> dict[str, Any]:
        """Return the options shared with `run`. Only a single run has a fixed number of devices."""
        options = super().run_options()
        options["devices"] = self.sizes[0] if self.sizes and self.shrinks_single_run else None
        return options

    def get_fault_model_options(self) -> dict[str, Any]:
        """Return the given options that restrict the adversary, as keywords for `models_of`."""
        options = self.given_options()
        return {name: value for name, value in options.items() if name in _FAULT_MODEL_OPTIONS}

    def refuse_idle_bounds(self, config: RunConfig) -> None:
        """Raise `UsageError` for a bound on faults that a search of this program does not have."""
        faults = config.declared_algorithm.survives if self.faults is None else self.faults
        given_options = self.given_options()
        if config.lecture == NO_LECTURE:  # the bound also keeps its threads from being stalled
            given_options.pop("longest_delay", None)
        for name, bounded_faults in _FAULTS_BY_BOUND.items():
            value = given_options.get(name, False)
            if value is not False and set(bounded_faults).isdisjoint(faults or ()):
                raise UsageError(
                    f"{options_of(StressRequest)[name].flag} is about faults that this search does "
                    f"not have: add {' or '.join(bounded_faults)} to --faults"
                )

    def check(self) -> None:
        """Raise `UsageError` for options that cannot apply, or for an unwritable recording."""
        if self.shrinks_single_run:
            for name in ("runs", "budget", "cluster"):
                if name in self.given_options():
                    raise UsageError(f"--{name} is for a search, not for shrinking a single run")
        if self.record is not None:
            check_recording_file(self.record)
