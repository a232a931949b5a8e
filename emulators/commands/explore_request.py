"""The options of `explore`: what to check, which faults to allow, and how far to search."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from emulators.commands.request import ProgramRequest
from emulators.commands.run_request import OUTPUT_GROUP, declare_record_option
from emulators.engine.options import values
from emulators.engine.options.declaration import PathOption, option
from emulators.search.explore.fault_model import Faults
from emulators.search.explore.monitors.conditions import Predicate
from emulators.search.explore.search_options import STRATEGIES
from emulators.support.base.usage_error import UsageError, closest_match

SEARCH_ONLY_OPTIONS = ("budget", "strategy", "depth", "states", "jobs", "prunes", "stages")
"""The options that have no effect when ``--schedule`` selects a single schedule."""


def _declare_fault_limit(flag: str, help_text: str) -> Any:
    return option(0, help_text, values.natural_number, "N", flags=flag)


def _declare_conditions(flag: str, help_text: str) -> Any:
    """Declare the dataclass field of an option that takes a condition, and may be repeated."""
    # The default converter would turn a function into a string; this one lets it through.
    return option((), help_text, values.unwrap_numpy_scalar, "EXPR", flags=flag)


@dataclass(frozen=True, kw_only=True, repr=False, eq=False)
class ExploreRequest(ProgramRequest):
    """A request to search all schedules.

    A condition, such as a goal, is either a Python expression or a function of the devices.
    """

    command = "explore"
    what = "a search"
    helps = {  # noqa: RUF012
        "type": (
            "the network model: async, or sync for rounds (default: the model that the algorithm "
            "is designed for)"
        ),
        "seed": "the seed for random runs and for a random topology",
        "checks": (
            "the property to check, such as `mutual_exclusion` (default: all that the algorithm "
            "promises); also takes `can_finish`, `livelock`, FILE.py:NAME for your own property, "
            "a Python condition on `devices`, or `none` to look only for deadlocks and failures. "
            "`can_finish` and `livelock` need a search that no limit stops"
        ),
        "loss": "any P above 0 allows one lost message; to allow more, use --losses",
        "duplicate": "any P above 0 allows one duplicate; to allow more, use --duplicates",
        "crashes": (
            "let this particular device crash at any point and, if RECOVERY is given, restart; the "
            "times are ignored; may be repeated. To let any device crash, use --crashes"
        ),
        "cuts": (
            "allow one message on this link to be lost, unless --losses allows more; the times are "
            "ignored; may be repeated"
        ),
    }

    budget: float = option(
        60.0,
        "stop after this much real time; the default is 60, or 20 on the course website",
        values.seconds,
        "SECONDS",
        flags="--budget --time",
    )
    strategy: str = option(
        "auto",
        "how to search: bfs (breadth first, which finds a shortest counterexample), dfs (depth "
        "first, which reaches long runs sooner), random or pct (random runs, which find most bugs "
        "quickly but prove nothing), or auto (the default: bfs and random runs alternate, then "
        "bfs goes on to the end)",
        metavar="NAME",
    )
    depth: int | None = option(
        None,
        "follow each schedule for at most D moves; a move is one choice of the search, such as "
        "delivering or losing one message",
        values.positive_number,
        "D",
    )
    states: int | None = option(None, "stop after N distinct states", values.positive_number, "N")
    jobs: int = option(
        1,
        "the number of processes for a breadth-first search; more than one is worthwhile when "
        "there are millions of states (default: 1)",
        values.number_of_jobs,
        "K",
    )
    entries: int = option(
        2,
        "how many times each device wants to enter the critical section (default: 2)",
        values.positive_number,
        "N",
    )
    eager: bool = option(False, "every device wants to enter the critical section from the start")
    draws: int = option(
        4,
        "how many outcomes to try for each random choice; the search tries the first few and the "
        "last (default: 4)",
        values.positive_number,
        "N",
    )
    most_losses: int = _declare_fault_limit(
        "--losses", "allow up to N messages to be lost, at any point"
    )
    most_duplicates: int = _declare_fault_limit(
        "--duplicates", "allow up to N messages to be delivered twice"
    )
    most_crashes: int = _declare_fault_limit(
        "--crashes", "allow up to N devices to crash, at any point"
    )
    most_restarts: int = _declare_fault_limit(
        "--restarts",
        "allow up to N restarts, in which a device crashes and comes back with only its stable "
        "attributes and its inbox; a device whose `run` has returned does not restart",
    )
    victims: Sequence[int] | None = option(
        None,
        "the devices that may crash or restart, as in 0,1 (default: the devices that crash in the "
        "scenario, or else all devices)",
        values.devices,
        "DEVICES",
    )
    byzantine: Sequence[int] | None = option(
        None,
        "the Byzantine devices, as in 0,2; they may send each device the correct message, nothing, "
        "or any value that an honest device has sent",
        values.devices,
        "DEVICES",
    )
    symmetric: Sequence[int] | None = option(
        None,
        "interchangeable devices, as in 2,3,4; states that differ only by swapping them are "
        "searched once, and promised properties are checked only if --check names them",
        values.devices,
        "DEVICES",
    )
    invariants: Sequence[Predicate] = option(
        (), "conditions that must hold in every state", values.unwrap_numpy_scalar, flags=""
    )
    goals: Sequence[str | Predicate] = _declare_conditions(
        "--goal",
        "stop at the first state in which this Python condition on `devices` is true, and show "
        "the run that leads there",
    )
    prunes: Sequence[str | Predicate] = _declare_conditions(
        "--prune", "do not continue from states in which this condition is true"
    )
    stages: Sequence[str | Predicate] = _declare_conditions(
        "--stage",
        "guide the search: continue only the runs that make this condition true in the fewest "
        "moves, allowing two more for each fault and two more with --timeouts; may be repeated",
    )
    timeouts: bool = option(False, "let a timeout expire while a message is still in transit")
    timers: int | None = option(
        None,
        "let the timers and timeouts of each device expire at most N times, which keeps the search "
        "small for a program with heartbeats (default: no limit)",
        values.natural_number,
        "N",
    )
    replay: PathOption = option(
        None,
        "start from a step of this recording instead of from the beginning",
        values.path,
        "FILE",
        group=OUTPUT_GROUP,
    )
    step: int | None = option(
        None,
        "the step of the --replay recording at which to start, as the window and the terminal "
        "number it (default: where the recording stops)",
        values.natural_number,
        "N",
    )
    schedule: str | None = option(
        None, "run only this schedule, in the notation that a search prints", metavar="MOVES"
    )
    record: PathOption = declare_record_option()

    def __post_init__(self) -> None:
        if isinstance(self.crashes, int):
            raise UsageError(
                f"to allow that many crashes at any moment, write most_crashes={self.crashes}"
            )
        if self.max_time:
            raise UsageError(
                "--max-time limits the clock of a single run; use --budget to limit a search"
            )
        super().__post_init__()
        if self.step is not None and self.replay is None:
            raise UsageError("--step is a step of a recording: name that with --replay FILE")
        if self.byzantine and self.replay is not None:
            raise UsageError(
                "--byzantine cannot be combined with --replay: the recording says which devices "
                "are Byzantine"
            )
        if self.strategy not in STRATEGIES:
            message = (
                f"--strategy: there is no {self.strategy!r}; choose from {', '.join(STRATEGIES)}"
            )
            if suggestion := closest_match(self.strategy, STRATEGIES):
                message += f"; did you mean {suggestion}?"
            raise UsageError(message)

    @property
    def faults(self) -> Faults:
        """How many faults of each kind the search may inject into one run."""
        return Faults(
            losses=self.most_losses,
            duplicates=self.most_duplicates,
            crashes=self.most_crashes,
            restarts=self.most_restarts,
        )
