"""The network that options of the command line describe."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

from emulators.base.usage_error import UsageError
from emulators.scenarios.config_table import (
    InvalidValue,
    read_device,
    read_time,
    short_repr,
)
from emulators.scenarios.faults import Crash, Partition
from emulators.scenarios.latency import Latency
from emulators.scenarios.network import Network, to_network
from emulators.scenarios.topology import TOPOLOGY_SHAPES, Topology, read_edge_file, read_topology


def network_from_options(
    network: str | Network | Mapping[str, Any] | None = None,
    topology: str | None = None,
    loss: float | None = None,
    duplicate: float | None = None,
    rounds: tuple[float, float] | None = None,
    crashes: Sequence[str] = (),
    cuts: Sequence[str] = (),
) -> Network | None:
    """Return the network that command-line options describe, or None without such options.

    `rounds` is a latency in rounds. Raises `UsageError` that names the option.
    """
    scenario = Network() if network is None else to_network(network)
    changes: dict[str, Any] = {"loss": loss, "duplicate": duplicate}
    changes = {name: value for name, value in changes.items() if value is not None}
    if topology is not None:
        changes["topology"] = _topology_from_option(topology)
    if rounds is not None:
        changes["latency"] = Latency("uniform", low=rounds[0], high=rounds[1])
    if crashes:
        changes["crashes"] = (*scenario.crashes, *map(_crash_from_option, crashes))
    if cuts:
        changes["partitions"] = (*scenario.partitions, *map(_cut_from_option, cuts))
    if not changes and network is None:
        return None
    return replace(scenario, **changes, explicit_keys=scenario.explicit_keys.union(changes))


def _topology_from_option(text: str) -> Topology:
    """Return the topology that ``--topology`` names: a shape, or a file of channels."""
    path = Path(text)
    if path.is_file() or (path.suffix and text.partition(":")[0] not in TOPOLOGY_SHAPES):
        return read_edge_file(path)
    try:
        return read_topology(text)
    except InvalidValue as error:
        raise UsageError(f"--topology: {short_repr(text)} is not {error}, nor a file") from None


def _crash_from_option(text: str) -> Crash:
    """Parse ``--crash DEVICE@WHEN[:RECOVERY]`` into a crash."""
    who, at, when = text.partition("@")
    moment, colon, recovery = when.partition(":")
    try:
        if not at:
            raise InvalidValue("DEVICE@WHEN[:RECOVERY]")
        device = read_device(int(who) if who.isdecimal() else who)
        return Crash(device, _time(moment), _time(recovery) if colon else None)
    except InvalidValue:
        raise UsageError(
            f"--crash: {short_repr(text)} is not DEVICE@WHEN[:RECOVERY], as in 2@5 (device 2 in "
            "round 5, or after 5 virtual seconds), 2@0.5s, 2@5:10 (restarts 10 later)"
        ) from None


def _cut_from_option(text: str) -> Partition:
    """Parse ``--cut A-B@WHEN[:HEAL]`` into a partition of two devices."""
    who, at, when = text.partition("@")
    one, _, other = who.partition("-")
    moment, colon, heal = when.partition(":")
    try:
        if not at or not one.isdecimal() or not other.isdecimal() or int(one) == int(other):
            raise InvalidValue("A-B@WHEN[:HEAL]")
        link = int(one), int(other)
        return Partition(link=link, start=_time(moment), heal=_time(heal) if colon else None)
    except InvalidValue:
        raise UsageError(
            f"--cut: {short_repr(text)} is not A-B@WHEN[:HEAL], as in 0-9@50 (the link between "
            "devices 0 and 9 in round 50, or after 50 virtual seconds), 0-9@50:80 (restored at 80)"
        ) from None


def _time(text: str) -> Any:
    try:
        return read_time(float(text))
    except ValueError:
        return read_time(text)
