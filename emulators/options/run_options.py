"""The options of a run. Every command that makes runs has them, as flags and as arguments."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from emulators.kernel.time_units import LATENCY
from emulators.options import values
from emulators.options.declaration import PathOption, option

PROGRAM = "what to run"
"""The group of options that say what runs; the others are about its network and limits."""
PROCESSES = "processes"
"""In `not_for`: the option needs a simulated network."""


@dataclass(frozen=True, kw_only=True, init=False, repr=False, eq=False)
class ConfigOptions:
    """Options that are fields of every `RunConfig`, and are recorded unless they have the default.

    A new option belongs here: one field is its whole declaration.
    """

    latency: tuple[float, float] = option(
        LATENCY,
        "in transit: virtual seconds (0:0.05), or rounds in sync (1:1)",
        values.time_range,
        "LOW:HIGH",
        not_for=["explore"],
        column=14,
    )
    fifo: bool = option(False, "messages from A to B arrive in the order sent", column=13)
    load: str = option(
        "high",
        "who wants the critical section: high (default), nearly all; low, one at a time",
        values.one_of("low", "high"),
        "LOAD",
        not_for=["explore", "stress", PROCESSES],
        column=10,
    )
    mix: tuple[str, ...] = option(
        (),
        "long_backlog, equal_values or other corner cases of the workload; without it, each run "
        "of stress draws its own, and with none it does not",
        values.names,
        "CORNER",
        not_for=["explore", PROCESSES],
        column=19,
    )
    thread_switches: float = option(
        0.0,
        "probability that a thread lets others of its device run at a lock or at start()",
        values.probability,
        "P",
        not_for=["explore", PROCESSES],
    )
    max_rounds: int | None = option(
        None,
        "stop after R rounds of 0.1 s",
        values.positive_number,
        "R",
        not_for=["explore"],
        key="rounds",
    )
    max_time: float | None = option(
        None,
        "stop when the clock of the run shows T seconds",
        values.seconds,
        "T",
        not_for=["explore"],
        key="time",
    )
    max_messages: int | None = option(
        None,
        "stop at M messages",
        values.positive_number,
        "M",
        not_for=["explore"],
        key="messages",
    )


@dataclass(frozen=True, kw_only=True, init=False, repr=False, eq=False)
class RunOptions(ConfigOptions):
    """All options of a run. Those that are declared here are resolved for its `RunConfig`:
    the lecture has defaults for some, and several together make the network.
    """

    lecture: int | None = option(
        None, "number of the lecture", values.whole_number, "N", group=PROGRAM, column=1
    )
    algorithm: str | None = option(
        None, "class of the exercise file to run", None, "NAME", group=PROGRAM, column=3
    )
    type: str | None = option(
        None,
        "sync (default, unless the algorithm needs clocks), async, stepping; "
        "real processes: process, zeromq",
        metavar="TYPE",
        group=PROGRAM,
        column=4,
    )
    devices: int | None = option(
        None, "how many (default: 3)", values.whole_number, "N", group=PROGRAM, column=99
    )
    seed: int | None = option(
        None,
        "repeat a run: the number it printed",
        values.whole_number,
        "S",
        group=PROGRAM,
        column=None,
    )
    checks: Sequence[str] = option(
        (),
        "fail if a property is violated, as in mutual_exclusion,fifo; all: those promised; "
        "none: no verdict; list shows them; FILE.py:NAME: one of your own",
        metavar="NAME",
        flags="--check",
        group=PROGRAM,
        column=None,
    )
    settings: Mapping[str, Any] = option(
        {},
        "another value for a constant of the exercise file",
        values.setting,
        "NAME=VALUE",
        flags="--set",
        group=PROGRAM,
        column=None,
    )
    exercises: PathOption = option(
        None, "folder of the exercise files", values.path, "DIR", group=PROGRAM, column=2
    )
    file: PathOption = option(
        None,
        "one file in place of that of a lecture",
        values.python_file,
        "FILE",
        group=PROGRAM,
        column=2,
    )
    script: PathOption = option(
        None,
        "commands, for a lecture that takes some",
        values.path,
        "FILE",
        group=PROGRAM,
        column=98,
    )
    network: Any = option(
        None,
        "a scenario: a TOML file, or a name of --network list",
        values.scenario,
        "FILE",
        column=11,
    )
    topology: str | None = option(
        None, "complete, ring, line, star, grid, tree, random:P, FILE", None, "SHAPE", column=12
    )
    loss: float | None = option(None, "share of lost messages", values.probability, "P", column=15)
    duplicate: float | None = option(
        None, "share of messages that come twice", values.probability, "P", column=16
    )
    crashes: Sequence[str] = option(
        (),
        "stop a device, as 2@5 or 2@0.5s; back after RECOVERY",
        metavar="DEVICE@WHEN[:RECOVERY]",
        flags="--crash",
        column=17,
    )
    cuts: Sequence[str] = option(
        (),
        "cut the link of two devices, as 0-9@50; mended at HEAL",
        metavar="A-B@WHEN[:HEAL]",
        flags="--cut",
        column=18,
    )
