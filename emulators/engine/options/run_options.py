"""The options of a run, which every command that starts runs accepts as flags or arguments."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from emulators.engine.options import values
from emulators.engine.options.declaration import PathOption, option
from emulators.support.base.time_units import DEFAULT_LATENCY

PROGRAM_GROUP = "what to run"
"""The help group of the options that select the program, rather than its network or limits."""
REAL_PROCESSES = "processes"
"""Listed in `not_for` of an option that needs a simulated network."""


@dataclass(frozen=True, kw_only=True, init=False, repr=False, eq=False)
class ConfigOptions:
    """Options that are fields of every `RunConfig`, and are recorded unless they have the default.

    A new option belongs here: one field is its whole declaration.
    """

    latency: tuple[float, float] = option(
        DEFAULT_LATENCY,
        "how long a message is in transit: virtual seconds in async (default: 0:0.05), or rounds "
        "in sync (default: 1:1)",
        values.time_range,
        "LOW:HIGH",
        not_for=["explore"],
        column=14,
    )
    fifo: bool = option(
        False, "use FIFO channels: messages from A to B arrive in the order sent", column=13
    )
    load: str = option(
        "high",
        "demand for the critical section: high (nearly all devices want to enter; the default) or "
        "low (one at a time)",
        values.one_of("low", "high"),
        "LOAD",
        not_for=["explore", "stress", REAL_PROCESSES],
        column=10,
    )
    mix: tuple[str, ...] = option(
        (),
        "`long_backlog`, `equal_values` or other edge cases to include in the workload, "
        "separated by commas; with `stress`, each run picks its own unless you name some or pass "
        "`none`",
        values.names,
        "NAME",
        not_for=["explore", REAL_PROCESSES],
        column=19,
    )
    thread_switches: float = option(
        0.0,
        "the probability that a device switches to another of its threads at a lock or at start() "
        "(default: 0)",
        values.probability,
        "P",
        not_for=["explore", REAL_PROCESSES],
    )
    separate: tuple[str, ...] = option(
        (),
        "give each device its own copy of a global or class variable, such as `Node.log`, as if it "
        "ran in its own process; may be repeated",
        values.dotted_name,
        "VARIABLE",
        not_for=["explore", REAL_PROCESSES],
    )
    provided_harness: bool = option(
        False,
        "ignore your changes to the lecture's provided clients, gateways and applications, and run "
        "the template's version of them",
        not_for=[REAL_PROCESSES],
    )
    sandbox: bool = option(
        False,
        "run the program in an empty folder and under the rules of grading; the replay of a graded "
        "run always does",
        not_for=[REAL_PROCESSES],
    )
    max_rounds: int | None = option(
        None,
        "stop after R rounds; in async, a round is 0.1 virtual seconds",
        values.positive_number,
        "R",
        not_for=["explore"],
        key="rounds",
    )
    max_time: float | None = option(
        None,
        "stop after T virtual seconds (real seconds with real processes)",
        values.seconds,
        "T",
        not_for=["explore"],
        key="time",
    )
    max_messages: int | None = option(
        None,
        "stop after M messages have been sent",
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
        None, "the lecture number", values.whole_number, "N", group=PROGRAM_GROUP, column=1
    )
    algorithm: str | None = option(
        None,
        "the class to run, from the exercise file",
        None,
        "NAME",
        group=PROGRAM_GROUP,
        column=3,
    )
    type: str | None = option(
        None,
        "sync (in rounds), async (without rounds) or stepping (default: sync, or async if the "
        "algorithm needs clocks); process and zeromq run the devices in real processes",
        metavar="TYPE",
        group=PROGRAM_GROUP,
        column=4,
    )
    devices: int | None = option(
        None,
        "the number of devices (default: 3)",
        values.whole_number,
        "N",
        group=PROGRAM_GROUP,
        column=99,
    )
    seed: int | None = option(
        None,
        "repeat the run that printed this random seed",
        values.whole_number,
        "S",
        group=PROGRAM_GROUP,
        column=None,
    )
    checks: Sequence[str] = option(
        (),
        "a property that must hold, `all`, or `list` for names; `all` is what the algorithm "
        "promises. Name several as in `mutual_exclusion,fifo`, or use `none` for no verdict, or "
        "FILE.py:NAME for your own property",
        metavar="NAME",
        flags="--check",
        group=PROGRAM_GROUP,
        column=None,
    )
    settings: Mapping[str, Any] = option(
        {},
        "override a constant in the exercise file; may be repeated",
        values.setting,
        "NAME=VALUE",
        flags="--set",
        group=PROGRAM_GROUP,
        column=None,
    )
    exercises: PathOption = option(
        None,
        "the folder that contains the exercise files",
        values.path,
        "DIR",
        group=PROGRAM_GROUP,
        column=2,
    )
    file: PathOption = option(
        None,
        "use this file instead of a lecture's exercise file; no --lecture is needed",
        values.python_file,
        "FILE",
        group=PROGRAM_GROUP,
        column=2,
    )
    script: PathOption = option(
        None,
        "a file of commands for a lecture that accepts scripts, such as the bank",
        values.path,
        "FILE",
        group=PROGRAM_GROUP,
        column=98,
    )
    network: Any = option(
        None,
        "a network scenario: a TOML file, or one of the names that `--network list` shows",
        values.scenario,
        "FILE",
        column=11,
    )
    topology: str | None = option(
        None,
        "which devices are connected: complete (default), ring, line, star, grid, tree, tree:K "
        "(up to K children), random:P (each link exists with probability P), geometric:R (devices "
        "within distance R in a unit square), or a file with two device indices per line",
        None,
        "SHAPE",
        column=12,
    )
    loss: float | None = option(
        None, "drop each message with probability P", values.probability, "P", column=15
    )
    duplicate: float | None = option(
        None, "deliver each message twice with probability P", values.probability, "P", column=16
    )
    crashes: Sequence[str] = option(
        (),
        "crash a device, as in 2@5 for device 2 at time 5; with RECOVERY, as in 2@0.5s:1s, it "
        "restarts that much later. Times are in rounds for sync and in virtual seconds for async, "
        "unless they have the suffix r (rounds) or s (seconds); may be repeated",
        metavar="DEVICE@WHEN[:RECOVERY]",
        flags="--crash",
        column=17,
    )
    cuts: Sequence[str] = option(
        (),
        "cut the link between two devices at time WHEN and, if HEAL is given, restore it at time "
        "HEAL, as in 0-9@50 or 0-9@50:80; may be repeated",
        metavar="A-B@WHEN[:HEAL]",
        flags="--cut",
        column=18,
    )
