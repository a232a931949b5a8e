"""The requests that the menus of the devices offer, each with suggested values."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from emulators.engine.scenarios.workload import ClientRequest
from emulators.engine.simulation.live.requests import (
    RequestValue,
    accepted_requests,
    suggest_values,
)
from emulators.engine.simulation.simulation import Simulation
from emulators.support.base.errors import Unresponsive


class SuggestedRequest(NamedTuple):
    """A request that a device accepts, with the values that its menu suggests."""

    name: str
    request: ClientRequest
    values: tuple[RequestValue, ...]


SuggestionsByDevice = Mapping[int, Sequence[SuggestedRequest]]


def suggest_requests(run: Simulation) -> SuggestionsByDevice:
    """Return the requests of each device, with the values that its menu should suggest."""
    workload = run.workload()
    times_requested = Counter(run.requested_names)
    suggestions: dict[int, list[SuggestedRequest]] = {}
    for index, port in run.ports.items():
        for name, request in accepted_requests(port.device, workload).items():
            try:
                values = suggest_values(request, port.device, times_requested[name])
            except Exception, Unresponsive:  # The program lacks what the lecture reads.
                continue
            suggestions.setdefault(index, []).append(SuggestedRequest(name, request, values))
    return suggestions
