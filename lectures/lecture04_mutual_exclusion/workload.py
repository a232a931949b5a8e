"""Workload of the elections of lectures 4 and 7. Every `WorkerDevice` takes ``enter`` anyway."""

from typing import Any

from emulators.api.lectures import ClientRequest, Workload, attribute, index_of, live

_ALL, _NOBODY = -1, -2


def _can_start_alone(device: object) -> bool:
    has_method = hasattr(device, "start_election") or hasattr(device, "_pass_on")
    return has_method and live.defines(device, "STARTER")


def _refuses(device: object) -> str:
    index = index_of(device)
    if live.defines(device, "FAILED") and live.defined(device, "FAILED") == index:
        return f"device {index} does nothing, because FAILED is set to its index"
    if attribute(device, "leader") is not None:
        return f"device {index} already knows its leader"
    takes_part = attribute(device, "election") is True or attribute(device, "participated") is True
    return f"device {index} is already taking part in an election" * takes_part


def _elect(device: Any) -> None:
    live.set_constant(device, "STARTER", _NOBODY)
    if hasattr(device, "start_election"):
        device.start_election()
    else:  # Chang and Roberts
        device._participated = True
        device._pass_on(index_of(device), False)


def _start_all(device: object) -> None:
    live.set_constant(device, "STARTER", _ALL)


ELECTION_WORKLOAD = Workload(
    {
        "elect": ClientRequest(
            _elect,
            to=_can_start_alone,
            words="start an election",
            refuses=_refuses,
            begins_run=True,
            before_run=False,
        ),
        "start": ClientRequest(_start_all, words="let all devices start", begins_run=True),
    },
    from_start=True,
)
