"""Builds a `Network` from command-line options such as ``--loss``, ``--crash`` and ``--cut``."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from emulators.engine.scenarios.config_table import (
    InvalidValue,
    TimeSpec,
    read_device,
    read_time,
    short_repr,
)
from emulators.engine.scenarios.faults import Crash, Partition
from emulators.engine.scenarios.latency import Latency
from emulators.engine.scenarios.network import Network, to_network
from emulators.engine.scenarios.topology import (
    TOPOLOGY_SHAPES,
    Topology,
    read_edge_file,
    read_topology,
)
from emulators.support.base.usage_error import UsageError
from emulators.support.base.user_paths import anchor_path


def network_from_options(
    network: str | Network | Mapping[str, Any] | None = None,
    topology: str | None = None,
    loss: float | None = None,
    duplicate: float | None = None,
    rounds: tuple[float, float] | None = None,
    crashes: Sequence[str] = (),
    cuts: Sequence[str] = (),
) -> Network | None:
    """Return the scenario `network` with the other options applied, or None if none is set.

    `rounds` is the lowest and the highest latency, in rounds. `crashes` and `cuts` are the texts of
    ``--crash`` and ``--cut``, which add to the scenario's own. Raises a `UsageError` that names the
    option if one is invalid.
    """
    scenario = Network() if network is None else to_network(network)
    changes: dict[str, Any] = {}
    if loss is not None:
        changes["loss"] = loss
    if duplicate is not None:
        changes["duplicate"] = duplicate
    if topology is not None:
        changes["topology"] = _parse_topology(topology)
    if rounds is not None:
        low, high = rounds
        changes["latency"] = Latency("uniform", low=low, high=high)
    if crashes:
        changes["crashes"] = (*scenario.crashes, *map(_parse_crash, crashes))
    if cuts:
        changes["partitions"] = (*scenario.partitions, *map(_parse_cut, cuts))

    if network is None and not changes:
        return None
    return replace(scenario, **changes, explicit_keys=scenario.explicit_keys.union(changes))


def _parse_topology(text: str) -> Topology:
    """Parse the value of ``--topology``, which is either a shape or a file of channels."""
    path = anchor_path(text)
    shape, _, _ = text.partition(":")
    # A shape such as "random:0.3" seems to have a file suffix too.
    looks_like_file = path.suffix != "" and shape not in TOPOLOGY_SHAPES
    if path.is_file() or looks_like_file:
        return read_edge_file(path)
    try:
        return read_topology(text)
    except InvalidValue as error:
        raise UsageError(f"--topology: {short_repr(text)} is not {error}, nor a file") from None


def _parse_crash(text: str) -> Crash:
    """Parse the value of ``--crash DEVICE@WHEN[:RECOVERY]``."""
    device_text, _, times = text.partition("@")
    try:
        crash_time, recovery = _parse_times(times)
        device = read_device(int(device_text) if device_text.isdecimal() else device_text)
    except InvalidValue:
        raise UsageError(
            f"--crash: {short_repr(text)} is not DEVICE@WHEN[:RECOVERY], as in 2@5 (device 2 in "
            "round 5, or after 5 virtual seconds), 2@0.5s, 2@5:10 (restarts 10 later)"
        ) from None
    return Crash(device, crash_time, recovery)


def _parse_cut(text: str) -> Partition:
    """Parse the value of ``--cut A-B@WHEN[:HEAL]`` into a partition of the link from A to B."""
    link_text, _, times = text.partition("@")
    try:
        start, heal = _parse_times(times)
        first, _, second = link_text.partition("-")
        if not first.isdecimal() or not second.isdecimal() or int(first) == int(second):
            raise InvalidValue("two different devices, such as 0-9")
        link = int(first), int(second)
    except InvalidValue:
        raise UsageError(
            f"--cut: {short_repr(text)} is not A-B@WHEN[:HEAL], as in 0-9@50 (the link between "
            "devices 0 and 9 in round 50, or after 50 virtual seconds), 0-9@50:80 (restored at 80)"
        ) from None
    return Partition(link=link, start=start, heal=heal)


def _parse_times(text: str) -> tuple[TimeSpec, TimeSpec | None]:
    """Parse ``TIME[:TIME]``, with None for a missing second time. Raises `InvalidValue`."""
    first, colon, second = text.partition(":")
    if not colon:
        return _parse_time(first), None
    return _parse_time(first), _parse_time(second)


def _parse_time(text: str) -> TimeSpec:
    """Parse a time: a number, or a text with a unit, such as ``0.5s``. Raises `InvalidValue`."""
    try:
        number = float(text)
    except ValueError:
        return read_time(text)
    return read_time(number)
